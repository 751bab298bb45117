//! The options that the fifth and sixth editions add under [`KEY`]. They have their own type, because the fields of
//! [`Options`](super::options::Options) are released.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The arguments' key for operators.
pub const KEY: &str = "$ditto";
/// The keys of [`RunOptions`].
const KEYS: [&str; 6] =
    ["skip_failures", "unexpired_since", "tip_wei", "spare_call_gas", "pause_after_reverts", "drain_events"];

/// How a workflow's runs treat failures, old events and competition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RunOptions {
    /// Whether an event or item whose calls fail is skipped. Otherwise the run waits for it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skip_failures: bool,
    /// The Unix time up to which the replaced version's events had expired. Later ones keep waiting after an edit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unexpired_since: Option<u64>,
    /// The tip of its operations, in wei per gas. Publications from before the seventh edition offer it only on a crowded pin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tip_wei: Option<u64>,
    /// Call gas beyond the usual margin, for calls whose gas depends on a market.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spare_call_gas: Option<u64>,
    /// Whether consecutive reverts cause a growing pause instead of a suspension.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pause_after_reverts: bool,
    /// Whether the events that a run cannot handle begin the next run. Otherwise that needs a later event.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub drain_events: bool,
}

impl RunOptions {
    /// Whether it has an option for competing in a market.
    #[must_use]
    pub fn has_urgency(&self) -> bool {
        self.tip_wei.is_some() || self.spare_call_gas.is_some() || self.pause_after_reverts
    }

    /// The options in published arguments; the defaults if they are invalid, in which case the workflow is never due.
    #[must_use]
    pub fn read(args: &str) -> Self {
        // Most workflows have none, and their arguments need no parsing.
        if !KEYS.iter().any(|key| args.contains(key)) {
            return Self::default();
        }
        let arguments: Option<Value> = serde_json::from_str(args).ok();
        let options = arguments.as_ref().and_then(|arguments| arguments.get(KEY));
        options.and_then(|options| Self::deserialize(options).ok()).unwrap_or_default()
    }

    /// Removes these options from the value of [`KEY`], and checks them.
    pub(super) fn take(options: &mut Value) -> Result<Self, serde_json::Error> {
        let Some(options) = options.as_object_mut() else { return Ok(Self::default()) };
        let taken: Map<String, Value> = KEYS.iter().filter_map(|key| options.remove_entry(*key)).collect();
        let taken = Value::Object(taken);
        let read = Self::deserialize(&taken)?;
        // Earlier releases refuse these keys with any value, so a default must not read as their absence.
        if serde_json::to_value(read)? != taken {
            return Err(serde::de::Error::custom("leave out an option that is empty or false"));
        }
        Ok(read)
    }

    /// Adds the options to published arguments. `None` when the arguments are not an object.
    #[must_use]
    pub fn write(&self, args: &str) -> Option<String> {
        if *self == Self::default() {
            return Some(args.to_owned());
        }
        let mut args: Map<String, Value> =
            if args.is_empty() { Map::new() } else { serde_json::from_str(args).ok()? };
        let Ok(Value::Object(own)) = serde_json::to_value(self) else { return None };
        args.entry(KEY).or_insert_with(|| Map::new().into()).as_object_mut()?.extend(own);
        Some(Value::Object(args).to_string())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_protocol::network::Edition;

    use super::*;
    use crate::registry::Workflow;
    use crate::registry::options::{Options, for_script};

    #[test]
    fn they_travel_beside_the_other_options_and_need_the_fifth_edition() {
        let options = Options { late_hours: 3, ..Options::default() };
        let own = RunOptions { skip_failures: true, unexpired_since: Some(7), ..RunOptions::default() };
        let args = own.write(&options.write(r#"{"amount":"5"}"#).unwrap()).unwrap();
        assert_eq!(Options::read(&args).unwrap(), options);
        assert_eq!(for_script(&args), r#"{"amount":"5"}"#);
        let workflow = Workflow { args, ..Workflow::bare(1) };
        assert_eq!(RunOptions::from_workflow(&workflow), own);
        assert!(workflow.is_known_in(Edition::Five) && !workflow.is_known_in(Edition::Four));
    }

    #[test]
    fn the_options_for_urgency_and_draining_need_the_sixth_edition() {
        for option in
            [r#""tip_wei":3"#, r#""spare_call_gas":3"#, r#""pause_after_reverts":true"#, r#""drain_events":true"#]
        {
            let workflow = Workflow { args: format!(r#"{{"$ditto":{{{option}}}}}"#), ..Workflow::bare(1) };
            assert!(Options::read(&workflow.args).is_ok());
            assert!(workflow.is_known_in(Edition::Six) && !workflow.is_known_in(Edition::Five), "{option}");
        }
    }

    #[test]
    fn a_scripts_own_argument_is_no_option() {
        let workflow = Workflow { args: r#"{"skip_failures":true}"#.into(), ..Workflow::bare(1) };
        assert_eq!(RunOptions::from_workflow(&workflow), RunOptions::default());
    }

    #[test]
    fn invalid_values_invalidate_all_options() {
        let invalid =
            [r#""skip_failures":false"#, r#""unexpired_since":null"#, r#""skip_failures":true,"overlap":true"#];
        for options in invalid {
            assert!(Options::read(&format!(r#"{{"$ditto":{{{options}}}}}"#)).is_err(), "{options}");
        }
    }
}
