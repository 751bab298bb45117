//! Finds the workflows that a new answer may wake.
//!
//! The thresholds on one word are sorted, so a new price wakes only the conditions that lie between it and the old one.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included};

use alloy::primitives::U256;
use ditto_chain::mirror::QueryId;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::triggers::{Condition, Reading};

use super::answer::Answer;

/// The part of an answer that a workflow depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Whole,
    Word { position: u8, is_signed: bool },
}

/// A read, the part of its answer that matters, a threshold for that part, and the subscriber.
type Key = (QueryId, Part, U256, WorkflowId);

#[derive(Default)]
pub(super) struct Subscribers(BTreeSet<Key>);

impl Subscribers {
    /// Subscribes a workflow to the changes that matter to a condition; without one, to all.
    pub(super) fn add(&mut self, query: QueryId, condition: Option<&Condition>, workflow: WorkflowId) {
        self.0.extend(keys(query, condition, workflow));
    }

    pub(super) fn remove(&mut self, query: QueryId, condition: Option<&Condition>, workflow: WorkflowId) {
        for key in keys(query, condition, workflow) {
            self.0.remove(&key);
        }
    }

    pub(super) fn has(&self, query: QueryId) -> bool {
        self.workflows(query).next().is_some()
    }

    /// One of a read's subscribers. Consecutive numbers reach all of them.
    pub(super) fn round_robin(&self, query: QueryId, number: usize) -> Option<WorkflowId> {
        self.workflows(query).nth(number.checked_rem(self.workflows(query).count())?)
    }

    /// A read's subscribers, with duplicates.
    fn workflows(&self, query: QueryId) -> impl Iterator<Item = WorkflowId> {
        self.0.range((query, Part::Whole, U256::ZERO, 0)..).take_while(move |key| key.0 == query).map(|key| key.3)
    }

    /// Appends the workflows for which the new answer may mean something else than the old one.
    pub(super) fn affected(&self, query: QueryId, old: &Answer, new: &Answer, woken: &mut Vec<WorkflowId>) {
        let mut after = Included((query, Part::Whole, U256::ZERO, 0));
        let end = Excluded((query + 1, Part::Whole, U256::ZERO, 0));
        while let Some(&(_, part, ..)) = self.0.range((after, end)).next() {
            after = Excluded((query, part, U256::MAX, WorkflowId::MAX));
            let word = |answer: &Answer| match part {
                Part::Word { position, is_signed } => answer.word(position).map(|word| sortable(word, is_signed)),
                Part::Whole => None,
            };
            let (low, high) = match word(old).zip(word(new)) {
                Some((old, new)) if old == new => continue,
                Some((old, new)) => (old.min(new), old.max(new)),
                None => (U256::ZERO, U256::MAX),
            };
            woken.extend(self.0.range((query, part, low, 0)..=(query, part, high, WorkflowId::MAX)).map(|key| key.3));
        }
    }
}

fn keys(query: QueryId, condition: Option<&Condition>, workflow: WorkflowId) -> Vec<Key> {
    let Some(condition) = condition.filter(|condition| condition.reading != Reading::Dynamic) else {
        return vec![(query, Part::Whole, U256::ZERO, workflow)];
    };
    let is_signed = condition.reading == Reading::Signed;
    let part = Part::Word { position: condition.position, is_signed };
    let operands = condition.operands.iter().filter_map(|operand| U256::try_from_be_slice(operand));
    operands.map(|operand| (query, part, sortable(operand, is_signed), workflow)).collect()
}

/// Maps signed words to unsigned ones in the same order.
fn sortable(word: U256, is_signed: bool) -> U256 {
    if is_signed { word ^ (U256::ONE << 255_usize) } else { word }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, Bytes};
    use alloy::sol_types::SolValue;
    use ditto_workflow::registry::triggers::Comparison;
    use proptest::prelude::*;

    use super::*;

    fn condition(position: u8, reading: Reading, comparison: Comparison, operands: &[i64]) -> Condition {
        let operands = operands.iter().map(|operand| operand.abi_encode().into()).collect();
        Condition { chain_id: 1, target: Address::ZERO, data: Bytes::new(), position, reading, comparison, operands }
    }

    fn woken(conditions: &[Condition], old: &[u8], new: &[u8]) -> Vec<WorkflowId> {
        let (mut subscribers, mut woken) = (Subscribers::default(), Vec::new());
        for (id, condition) in (0..).zip(conditions) {
            subscribers.add(7, Some(condition), id);
            subscribers.add(8, None, id);
        }
        subscribers.affected(7, &Answer::Returned(old.into()), &Answer::Returned(new.into()), &mut woken);
        woken
    }

    #[test]
    fn a_new_price_wakes_only_the_thresholds_that_it_crosses() {
        let all: Vec<_> =
            (-500..500).map(|bound| condition(0, Reading::Signed, Comparison::LessThan, &[bound])).collect();
        assert_eq!(woken(&all, &1_i64.abi_encode(), &(-1_i64).abi_encode()), [499, 500, 501]);
    }

    fn any_condition() -> impl Strategy<Value = Condition> {
        use Comparison::{Equal, GreaterThan, GreaterThanOrEqual, LessThan, LessThanOrEqual, NotEqual, OneOf};
        let comparisons = vec![Equal, GreaterThan, LessThan, GreaterThanOrEqual, LessThanOrEqual, NotEqual, OneOf];
        let readings = prop::sample::select(vec![Reading::Signed, Reading::Unsigned]);
        (0_u8..2, readings, prop::sample::select(comparisons), [-4_i64..4, -4..4]).prop_map(
            |(at, reading, how, operands)| {
                condition(at, reading, how, if how == OneOf { &operands } else { &operands[..1] })
            },
        )
    }

    fn any_answer() -> impl Strategy<Value = Vec<u8>> {
        prop::collection::vec(-4_i64..4, 0..3).prop_map(|words| words.iter().flat_map(SolValue::abi_encode).collect())
    }

    proptest! {
        #[test]
        fn every_condition_whose_result_changes_is_woken(
            all in prop::collection::vec(any_condition(), 1..20), old in any_answer(), new in any_answer(),
        ) {
            let woken = woken(&all, &old, &new);
            for (id, condition) in (0..).zip(&all) {
                prop_assert!(condition.holds(&old) == condition.holds(&new) || woken.contains(&id));
            }
        }
    }
}
