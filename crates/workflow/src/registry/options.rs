//! An author's options, besides triggers and limits.
//!
//! The registry has no field for them, so they are part of the published arguments, under a key that scripts do not
//! see: `{"amount": "5", "$ditto": {"late_hours": 48}}`.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;

use ditto_protocol::clock::Slot;
use ditto_protocol::paymaster::{MAX_PAYMASTER_DATA, Paymaster};
use ditto_protocol::task::WorkflowId;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::feeds::{self, Source};
use crate::registry::crossing_option::CrossingOption;

/// The arguments' key for operators.
pub const KEY: &str = "$ditto";
/// Most earlier publications that one may continue. Each needs a read when executions are counted.
pub const MAX_REPLACES: usize = 16;
/// Longest delay of a due run, in hours: chains have stopped for half an hour, and people fix problems within a
/// day.
pub const MAX_LATE_HOURS: u64 = 72;
/// The *run options*: how runs treat failures, old events and competition. They are the last fields of [`Options`].
const RUN_KEYS: [&str; 6] =
    ["skip_failures", "unexpired_since", "tip_wei", "spare_call_gas", "pause_after_reverts", "drain_events"];

/// An author's options. Rare ones are boxed, because an operator keeps those of every workflow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    /// Earlier publications of the same account that this one continues: their executions count as its own.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replaces: Vec<WorkflowId>,
    /// Successes that the registry does not know, from an earlier deployment of the contracts. They count as its
    /// own.
    #[serde(skip_serializing_if = "Successes::is_none")]
    pub earlier: Successes,
    /// Whether several operations may be in flight at once, each with its own occurrence, which is made up for when
    /// it was missed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub overlap: bool,
    /// Whether one of its event triggers is enough. Cannot be combined with `overlap`, which requires all of them in
    /// one slot.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub any_event: bool,
    /// For how many hours a missed schedule or event still triggers the workflow.
    pub late_hours: u64,
    /// The contract that pays for its operations instead of the account. The session's policy must name it, too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Paymaster>,
    /// Its author's name for it, which has no effect.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The runs that it takes over from the publications that it replaces.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_null")]
    pub takes_over: Option<Box<Takeover>>,
    /// Whether its runs keep [state](crate::state).
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "not_empty")]
    pub state: bool,
    /// The condition that fires once for each crossing.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub crossing: Option<Box<CrossingOption>>,
    /// Its sources of signed values, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "not_empty")]
    pub feeds: BTreeMap<String, Source>,
    /// The feeds that must have a new value for it to be due.
    #[serde(skip_serializing_if = "BTreeSet::is_empty", deserialize_with = "not_empty")]
    pub feed_triggers: BTreeSet<String>,
    /// Its events and conditions count only in finalized blocks of at least this age. With 0, they do not wait.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub finality_seconds: Option<u16>,
    /// Like `finality_seconds`, but the blocks need not be finalized.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub confirmation_seconds: Option<u16>,
    /// Successes before this slot, and those in `earlier`, do not disarm its crossing.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub armed_from: Option<NonZero<Slot>>,
    /// Whether an event or item whose calls fail is skipped. Otherwise the run waits for it.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "not_empty")]
    pub skip_failures: bool,
    /// The Unix time up to which the replaced version's events had expired. Later ones keep waiting after an edit.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub unexpired_since: Option<u64>,
    /// The tip of its operations, in wei per gas.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub tip_wei: Option<u64>,
    /// Call gas beyond the usual margin, for calls whose gas depends on a market.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "not_empty")]
    pub spare_call_gas: Option<u64>,
    /// Whether consecutive reverts cause a growing pause instead of a suspension.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "not_empty")]
    pub pause_after_reverts: bool,
    /// Whether the events that a run cannot handle begin the next run. Otherwise that needs a later event.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "not_empty")]
    pub drain_events: bool,
}

/// The Unix times from which a new version's triggers count, in place of its publication.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Takeover {
    /// For its schedules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub due_since: Option<u64>,
    /// For its event triggers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub events_since: Option<u64>,
}

/// Refuses `null`, so that an absent option has only one spelling.
fn not_null<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Box<Takeover>>, D::Error> {
    Box::deserialize(deserializer).map(Some)
}

/// The successes of a workflow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Successes {
    /// Number of successes.
    pub count: u64,
    /// Time of the last one, in Unix seconds.
    pub last: u64,
}

impl Successes {
    fn is_none(&self) -> bool {
        *self == Self::default()
    }
}

/// Why the options are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionsError {
    /// They do not have the form of [`Options`].
    #[error("`{KEY}` in the arguments: {0}")]
    Shape(String),
    /// Too many earlier publications.
    #[error("`{KEY}.replaces` names {0} workflows; at most {MAX_REPLACES} are allowed")]
    Replaces(usize),
    /// Out of range.
    #[error("`{KEY}.late_hours` is {0}; it must be 0 to {MAX_LATE_HOURS}")]
    Late(u64),
    /// No contract has this address, or the data is too long.
    #[error("`{KEY}.paymaster`: a contract's address, and at most {MAX_PAYMASTER_DATA} bytes of data")]
    Paymaster,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            replaces: Vec::new(),
            takes_over: None,
            state: false,
            crossing: None,
            earlier: Successes::default(),
            overlap: false,
            any_event: false,
            late_hours: 24,
            paymaster: None,
            name: String::new(),
            feeds: BTreeMap::new(),
            feed_triggers: BTreeSet::new(),
            finality_seconds: None,
            confirmation_seconds: None,
            armed_from: None,
            skip_failures: false,
            unexpired_since: None,
            tip_wei: None,
            spare_call_gas: None,
            pause_after_reverts: false,
            drain_events: false,
        }
    }
}

impl Options {
    /// Reads the options from published arguments. Arguments without them, or that are not an object, give the
    /// defaults.
    ///
    /// # Errors
    /// When the options are invalid.
    pub fn read(args: &str) -> Result<Self, OptionsError> {
        let Some(value) = arguments(args).and_then(|mut args| args.remove(KEY)) else { return Ok(Self::default()) };
        let options: Self = serde_json::from_value(value).map_err(|error| OptionsError::Shape(error.to_string()))?;
        if options.overlap && options != options.clone().without_run_options() {
            let problem = "skipping, `unexpired_since`, a tip, spare gas and pauses cannot be combined with `overlap`";
            return Err(OptionsError::Shape(problem.to_owned()));
        }
        if options.replaces.len() > MAX_REPLACES {
            return Err(OptionsError::Replaces(options.replaces.len()));
        }
        if options.late_hours > MAX_LATE_HOURS {
            return Err(OptionsError::Late(options.late_hours));
        }
        if options.overlap && options.takes_over.is_some() {
            return Err(OptionsError::Shape("`takes_over` cannot be combined with `overlap`".to_owned()));
        }
        if options.overlap && (options.state || options.crossing.is_some()) {
            return Err(OptionsError::Shape("`state` and `crossing` cannot be combined with `overlap`".to_owned()));
        }
        if options.overlap && options.finality_seconds.max(options.confirmation_seconds) > Some(0) {
            let problem = "`finality_seconds` and `confirmation_seconds` must be 0 with `overlap`";
            return Err(OptionsError::Shape(problem.to_owned()));
        }
        // A paymaster that cannot be encoded would not be the same for all operators.
        if options.paymaster.as_ref().is_some_and(|paymaster| Paymaster::decode(&paymaster.encode()).is_none()) {
            return Err(OptionsError::Paymaster);
        }
        feeds::check(&options.feeds, &options.feed_triggers, options.overlap)
            .map_err(|error| OptionsError::Shape(error.to_string()))?;
        Ok(options)
    }

    /// Writes the options into arguments; defaults do not change them. `None` when the arguments are not an object.
    #[must_use]
    pub fn write(&self, args: &str) -> Option<String> {
        if *self == Self::default() {
            return Some(args.to_owned());
        }
        let mut args = if args.is_empty() { Map::new() } else { arguments(args)? };
        let mut written = serde_json::to_value(self).ok()?;
        // Run options alone are published without the default of `late_hours`. Other bytes would make `publish` replace
        // an unchanged workflow.
        if self.clone().without_run_options() == Self::default() {
            written.as_object_mut()?.retain(|key, _| RUN_KEYS.contains(&key.as_str()));
        }
        args.insert(KEY.to_owned(), written);
        Some(Value::Object(args).to_string())
    }

    fn without_run_options(self) -> Self {
        Self {
            skip_failures: false,
            unexpired_since: None,
            tip_wei: None,
            spare_call_gas: None,
            pause_after_reverts: false,
            drain_events: false,
            ..self
        }
    }
}

/// The arguments for a script: without the operators' key, and otherwise byte for byte as published.
#[must_use]
pub fn for_script(args: &str) -> String {
    let mut object = arguments(args).unwrap_or_default();
    if object.remove(KEY).is_some() { Value::Object(object).to_string() } else { args.to_owned() }
}

/// As [`not_null`], for any value that means the same as the key's absence.
fn not_empty<'de, D: serde::Deserializer<'de>, T: Deserialize<'de> + Default + PartialEq>(
    deserializer: D,
) -> Result<T, D::Error> {
    let items = T::deserialize(deserializer)?;
    if items == T::default() {
        Err(serde::de::Error::custom("leave out an option that is empty or false"))
    } else {
        Ok(items)
    }
}

fn arguments(args: &str) -> Option<Map<String, Value>> {
    serde_json::from_str(args).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::{Address, Bytes};

    use super::*;

    #[test]
    fn options_travel_in_arguments_and_scripts_do_not_see_them() {
        let earlier = Successes { count: 3, last: 1_790_000_000 };
        let options = Options {
            replaces: vec![4, 2],
            takes_over: Some(Takeover { due_since: Some(1_790_000_060), events_since: None }.into()),
            state: true,
            crossing: Some(CrossingOption { trigger: 1, rearm_at: None }.into()),
            earlier,
            overlap: false,
            any_event: true,
            late_hours: 48,
            paymaster: Some(Paymaster {
                address: Address::repeat_byte(7),
                verification_gas: 60_000,
                post_op_gas: 0,
                data: Bytes::new(),
            }),
            name: "rent".into(),
            feeds: [("nav".into(), Source::Signer(Address::repeat_byte(8)))].into(),
            feed_triggers: ["nav".into()].into(),
            finality_seconds: Some(900),
            confirmation_seconds: Some(0),
            armed_from: NonZero::new(7),
            skip_failures: true,
            unexpired_since: Some(7),
            tip_wei: Some(3),
            spare_call_gas: Some(0),
            pause_after_reverts: true,
            drain_events: true,
        };
        let args = options.write(r#"{"amount":"5"}"#).unwrap();
        assert_eq!(Options::read(&args).unwrap(), options);
        assert_eq!(for_script(&args), r#"{"amount":"5"}"#);
        assert_eq!(Options::read(&options.write("").unwrap()).unwrap(), options, "declared calls have no arguments");
        assert_eq!(options.write("[1]"), None);
    }

    #[test]
    fn arguments_without_options_stay_as_they_were_published() {
        for args in ["", "{ \"b\": 1.0, \"a\": 2 }", "[1]", "null", "{"] {
            assert_eq!(Options::read(args).unwrap(), Options::default(), "{args}");
            assert_eq!(for_script(args), args);
            assert_eq!(Options::default().write(args).as_deref(), Some(args));
        }
    }

    #[test]
    fn late_hours_is_written_unless_there_are_only_run_options() {
        let skipping = Options { skip_failures: true, ..Options::default() };
        assert_eq!(skipping.write("").unwrap(), r#"{"$ditto":{"skip_failures":true}}"#);
        let named = Options { name: "rent".into(), ..skipping };
        assert_eq!(named.write("").unwrap(), r#"{"$ditto":{"late_hours":24,"name":"rent","skip_failures":true}}"#);
    }

    #[test]
    fn a_scripts_own_argument_is_no_option() {
        assert_eq!(Options::read(r#"{"skip_failures":true}"#).unwrap(), Options::default());
    }

    #[test]
    fn an_escaped_key_names_the_same_option() {
        assert_eq!(Options::read(r#"{"$ditto":{"tip\u005fwei":3}}"#).unwrap().tip_wei, Some(3));
    }

    #[test]
    fn invalid_options_are_named_in_the_error() {
        for (options, cause) in [
            (r#"{"overlaps":true}"#, "overlaps"),
            (r#"{"late_hours":73}"#, "0 to 72"),
            (r#"{"replaces":[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17]}"#, "at most 16"),
            (
                r#"{"paymaster":{"address":"0x0000000000000000000000000000000000000000","verification_gas":1}}"#,
                "address",
            ),
            ("7", "invalid type"),
            (r#"{"state":false}"#, "leave out"),
            (r#"{"crossing":null}"#, "leave out"),
            (r#"{"state":true,"overlap":true}"#, "cannot be combined"),
            (r#"{"finality_seconds":900,"overlap":true}"#, "must be 0"),
            (r#"{"confirmation_seconds":24,"overlap":true}"#, "must be 0"),
            (r#"{"finality_seconds":null}"#, "leave out"),
            (r#"{"skip_failures":false}"#, "leave out"),
            (r#"{"pause_after_reverts":false}"#, "leave out"),
            (r#"{"drain_events":false}"#, "leave out"),
            (r#"{"unexpired_since":null}"#, "leave out"),
            (r#"{"tip_wei":null}"#, "leave out"),
            (r#"{"spare_call_gas":null}"#, "leave out"),
            (r#"{"tip_wei":"3"}"#, "invalid type"),
            (r#"{"tip_wei":3.0}"#, "invalid type"),
            (r#"{"skip_failures":true,"overlap":true}"#, "cannot be combined"),
            (r#"{"tip_wei":0,"overlap":true}"#, "cannot be combined"),
            (r#"{"tip\u005fwei":3,"overlap":true}"#, "cannot be combined"),
            (r#"{"takes_over":null}"#, "invalid type"),
            (r#"{"takes_over":{},"overlap":true}"#, "cannot be combined"),
        ] {
            let message = Options::read(&format!(r#"{{"$ditto":{options}}}"#)).unwrap_err().to_string();
            assert!(message.contains(cause), "{message}");
        }
    }
}
