//! Conditions that fire once for each crossing.
//!
//! A crossing is *armed* until its workflow acts. When the value has returned, an operation without calls arms it again.
//! So the workflow's executions are its whole memory, and all operators agree on it.

use ditto_protocol::clock::Slot;

use crate::registry::Workflow;
pub use crate::registry::crossing_option::CrossingOption;
use crate::registry::options::Options;
use crate::registry::triggers::{Comparison, Condition, Trigger};

/// A checked crossing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Crossing {
    /// The index of the condition among the triggers.
    pub trigger: u8,
    /// The same call, with the comparison that re-arms it. The two never hold together, and neither does after a revert.
    pub rearm: Condition,
}

/// Why a crossing is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CrossingError {
    #[error("only an `onchain` trigger has crossings")]
    NoCondition,
    #[error("re-arming would discard the waiting events: remove the event trigger, or keep a flag in `state`")]
    Events,
    #[error("ONE_OF has no crossings: use another comparison")]
    OneOf,
    #[error("`rearm_at` needs a comparison with GREATER_THAN or LESS_THAN: leave it out")]
    Unordered,
    #[error("the condition still holds at `rearm_at`: choose a value on the other side of the threshold")]
    WrongSide,
}

impl Workflow {
    /// Its crossing, if it has one.
    #[must_use]
    pub fn crossing(&self) -> Option<Crossing> {
        self.options.as_ref().ok()?.crossing.as_ref()?.resolve(self.triggers()).ok()
    }

    /// Whether its crossing is armed, given the slots of its last success with calls, and of its last one of any kind.
    #[must_use]
    pub fn is_armed(&self, acted: Option<Slot>, last: Option<Slot>) -> bool {
        let has_acted = match &self.options {
            Ok(Options { armed_from: Some(first), .. }) => acted >= Some(first.get()),
            // A success that is only known as a count may belong to the present crossing.
            options => acted.is_some() || options.as_ref().is_ok_and(|options| options.earlier.count > 0),
        };
        !has_acted || last > acted
    }
}

impl CrossingOption {
    /// Checks it against a workflow's triggers.
    ///
    /// # Errors
    /// When they do not fit.
    pub fn resolve(self, triggers: &[Trigger]) -> Result<Crossing, CrossingError> {
        use Comparison::{Equal, GreaterThan, GreaterThanOrEqual, LessThan, LessThanOrEqual, NotEqual, OneOf};
        let Some(Trigger::Condition(condition)) = triggers.get(usize::from(self.trigger)) else {
            return Err(CrossingError::NoCondition);
        };
        if triggers.iter().any(|trigger| matches!(trigger, Trigger::Event(_))) {
            return Err(CrossingError::Events);
        }
        let comparison = match (condition.comparison, self.rearm_at) {
            (OneOf, _) => return Err(CrossingError::OneOf),
            (Equal | NotEqual, Some(_)) => return Err(CrossingError::Unordered),
            (Equal, None) => NotEqual,
            (NotEqual, None) => Equal,
            (LessThanOrEqual, None) => GreaterThan,
            (GreaterThanOrEqual, None) => LessThan,
            (LessThan | LessThanOrEqual, _) => GreaterThanOrEqual,
            (GreaterThan | GreaterThanOrEqual, _) => LessThanOrEqual,
        };
        let mut rearm = Condition { comparison, ..Condition::clone(condition) };
        if let Some(level) = self.rearm_at {
            if (Condition { position: 0, ..Condition::clone(condition) }).holds(level.as_slice()) {
                return Err(CrossingError::WrongSide);
            }
            rearm.operands = vec![level.into()];
        }
        Ok(Crossing { trigger: self.trigger, rearm })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::{Address, B256, Bytes, I256};

    use super::*;
    use crate::registry::triggers::Reading;

    fn word(number: i64) -> B256 {
        I256::try_from(number).unwrap().into_raw().into()
    }

    #[test]
    fn only_successes_from_armed_from_on_disarm() {
        let earlier = crate::registry::options::Successes { count: 1, last: 1 };
        let with = |armed_from| Workflow {
            options: Ok(Options { earlier, armed_from: std::num::NonZero::new(armed_from), ..Options::default() }),
            ..Workflow::bare(1)
        };
        assert_eq!([None, Some(6), Some(7)].map(|acted| with(7).is_armed(acted, acted)), [true, true, false]);
        assert!(with(7).is_armed(Some(7), Some(8)) && !with(0).is_armed(None, None));
    }

    #[test]
    fn firing_and_rearming_exclude_each_other() {
        use Comparison::*;
        // For the values -2 to 2 and a threshold of 0: f fires, r re-arms.
        for (comparison, level, expected) in [
            (LessThan, None, Ok("ffrrr")),
            (LessThan, Some(0), Ok("ffrrr")),
            (LessThan, Some(2), Ok("ff--r")),
            (LessThanOrEqual, None, Ok("fffrr")),
            (LessThanOrEqual, Some(2), Ok("fff-r")),
            (GreaterThan, None, Ok("rrrff")),
            (GreaterThan, Some(-1), Ok("rr-ff")),
            (GreaterThanOrEqual, None, Ok("rrfff")),
            (GreaterThanOrEqual, Some(-2), Ok("r-fff")),
            (Equal, None, Ok("rrfrr")),
            (NotEqual, None, Ok("ffrff")),
            (LessThan, Some(-1), Err(CrossingError::WrongSide)),
            (GreaterThanOrEqual, Some(0), Err(CrossingError::WrongSide)),
            (Equal, Some(1), Err(CrossingError::Unordered)),
            (OneOf, None, Err(CrossingError::OneOf)),
        ] {
            let (target, data, operands) = (Address::ZERO, Bytes::new(), vec![word(0).into()]);
            let fire =
                Condition { chain_id: 1, target, data, position: 1, reading: Reading::Signed, comparison, operands };
            let option = CrossingOption { trigger: 0, rearm_at: level.map(word) };
            let zones = option.resolve(&[Trigger::Condition(fire.clone().into())]).map(|Crossing { rearm, .. }| {
                assert!(!rearm.holds(&[]), "a revert does not re-arm");
                let results = (-2..=2).map(|value| [word(9).0, word(value).0].concat());
                let zone = |result: Vec<u8>| {
                    ["-", "r", "f", "both"][2 * usize::from(fire.holds(&result)) + usize::from(rearm.holds(&result))]
                };
                results.map(zone).collect::<String>()
            });
            assert_eq!(zones, expected.map(str::to_owned), "{comparison:?} {level:?}");
        }
    }
}
