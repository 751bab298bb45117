//! Keeps a budget's number across edits.
//!
//! The module records a day's spending by session and budget number, even after the session is revoked. A budget that
//! changed its number would start from zero, or inherit what another asset has spent.

use alloy::primitives::{Address, B256, FixedBytes, U256, keccak256};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Budget, Limits, SessionLimited, spentOfCall};
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::chain::block::Block;
use crate::chain::logs::{logs, session_events};
use crate::chain::network::Network;
use crate::chain::session_id::SessionId;
use crate::model::limits::daily::Spending;
use crate::model::limits::encoded::MAX_BUDGETS;

const DAY: u64 = 86_400;
/// Most requests for earlier limits, if an endpoint does not return them at once.
const MAX_REQUESTS: usize = 64;

/// What a budget limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Subject {
    /// The target, the function and the argument with the amount.
    call: (Address, FixedBytes<4>, u16),
    /// The hash of the other arguments' bounds, which tell several budgets for one call apart.
    bounds: B256,
}

/// The state of one budget number in the module.
#[derive(Clone, Copy, Debug, Default)]
struct Counter {
    /// The daily budget that had the number last.
    subject: Option<Subject>,
    /// Whether it has spending today.
    spent: bool,
}

/// Today's spending under the first `budgets` numbers.
pub(crate) async fn spent_today(
    rpc: &Rpc,
    module: Address,
    block: &Block,
    session: SessionId,
    budgets: usize,
) -> Result<Vec<U256>, RpcError> {
    let SessionId { account, session_key } = session;
    let read = |budget| async move {
        let spent = rpc.call(module, &spentOfCall { account, sessionKey: session_key, budget }, block.hash).await?;
        Ok(if spent.day >= U256::from(block.timestamp / DAY) { spent.amount } else { U256::ZERO })
    };
    try_join_all((1..=u8::MAX).take(budgets).map(read)).await
}

/// Renumbers the budgets of `wanted` for a session that has the limits `current`. Returns a warning if today's
/// spending cannot be carried over exactly.
pub(crate) async fn keep(
    network: &Network,
    session: SessionId,
    current: &Limits,
    wanted: &mut Limits,
) -> Result<Option<String>, RpcError> {
    if (0..MAX_BUDGETS).all(|index| subject(wanted, index).is_none()) {
        return Ok(None);
    }
    let (counters, _) = read_counters(network, session, current).await?;
    let is_exact = renumber(wanted, &counters);
    Ok((!is_exact).then(|| {
        "today's spending cannot be matched with the budgets: until 00:00 UTC, a new budget may count another one's"
            .to_owned()
    }))
}

/// What a session that has the limits `current` has spent today, for each daily budget that it has or had.
pub(crate) async fn spending(
    network: &Network,
    session: SessionId,
    current: &Limits,
) -> Result<Vec<(Spending, U256)>, RpcError> {
    let (counters, spent) = read_counters(network, session, current).await?;
    let named = |(counter, spent): (&Counter, U256)| {
        let (target, selector, argument) = counter.subject?.call;
        Some((Spending::of(target, selector, argument), spent))
    };
    Ok(counters.iter().zip(spent).filter_map(named).collect())
}

/// The state of each budget number, and today's spending under it.
async fn read_counters(
    network: &Network,
    session: SessionId,
    current: &Limits,
) -> Result<([Counter; MAX_BUDGETS], Vec<U256>), RpcError> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let spent = spent_today(rpc, contracts.validator_module, block, session, MAX_BUDGETS).await?;
    let mut counters: [Counter; MAX_BUDGETS] =
        std::array::from_fn(|index| Counter { subject: subject(current, index), spent: !spent[index].is_zero() });
    // Spending without a budget: that was removed today, or the session was revoked.
    let is_orphan = |counter: &Counter| counter.spent && counter.subject.is_none();
    if counters.iter().any(is_orphan) {
        let module = contracts.validator_module;
        let filter = session_events(&[module], &[SessionLimited::SIGNATURE_HASH], session.account, session.session_key);
        // If the search fails, the counters stay unexplained, which causes the warning.
        let found =
            logs(rpc, &filter, (*first_block, block.number), MAX_REQUESTS).await.map_or_default(|found| found.logs);
        for event in found.iter().rev().filter_map(|log| SessionLimited::decode_log(&log.inner).ok()) {
            for (index, counter) in counters.iter_mut().enumerate().filter(|(_, counter)| is_orphan(counter)) {
                counter.subject = subject(&event.limits, index);
            }
        }
    }
    Ok((counters, spent))
}

/// The subject of a daily budget. Other budgets record nothing, so their numbers do not matter.
fn subject(limits: &Limits, index: usize) -> Option<Subject> {
    limits.budgets.get(index).filter(|budget| !budget.maxPerDay.is_zero())?;
    let rule = limits.rules.iter().find(|rule| usize::from(rule.budget) == index + 1)?;
    let others: Vec<_> =
        rule.arguments.iter().filter(|argument| argument.number != rule.amountArgument).cloned().collect();
    let bounds = keccak256((others, rule.recipients.clone()).abi_encode());
    Some(Subject { call: (rule.target, rule.selector, rule.amountArgument), bounds })
}

/// Returns whether every budget has exactly its own spending.
fn renumber(limits: &mut Limits, counters: &[Counter; MAX_BUDGETS]) -> bool {
    let subjects: Vec<Option<Subject>> = (0..limits.budgets.len()).map(|index| subject(limits, index)).collect();
    let mut positions: Vec<Option<usize>> = vec![None; subjects.len()];
    // An unchanged budget keeps its number. Then one with other bounds gets a remaining number of the same call.
    for is_unchanged in [true, false] {
        for (index, new) in subjects.iter().enumerate().filter_map(|(index, new)| Some((index, (*new)?))) {
            let is_own = |old: Subject| if is_unchanged { old == new } else { old.call == new.call };
            let own = (0..MAX_BUDGETS).filter(|position| counters[*position].subject.is_some_and(is_own));
            let free = own.filter(|position| !positions.contains(&Some(*position)));
            positions[index] = positions[index].or(free.min_by_key(|position| !counters[*position].spent));
        }
    }
    let mut new: Vec<usize> = (0..subjects.len()).filter(|index| positions[*index].is_none()).collect();
    new.sort_by_key(|index| subjects[*index].is_none());
    let mut is_exact = true;
    for index in new {
        let is_daily = subjects[index].is_some();
        let rank = |position: &usize| match counters[*position] {
            _ if !is_daily => 0,
            // Unexplained spending may be its own, and paying late is better than paying twice.
            Counter { subject: None, spent: true } => 0,
            Counter { subject: None, spent: false } => 1,
            // The old budget may still be spent before the edit is mined.
            Counter { subject: Some(_), spent: false } => 2,
            Counter { subject: Some(_), spent: true } => 3,
        };
        positions[index] = (0..MAX_BUDGETS).filter(|position| !positions.contains(&Some(*position))).min_by_key(rank);
        is_exact &= !(is_daily && positions[index].is_some_and(|position| counters[position].spent));
    }
    let positions: Vec<usize> = positions.into_iter().flatten().collect();
    let unused = Budget { maxPerOperation: U256::ZERO, maxPerDay: U256::ZERO };
    let mut budgets = vec![unused; positions.iter().max().map_or(0, |last| last + 1)];
    for (budget, position) in limits.budgets.drain(..).zip(&positions) {
        budgets[*position] = budget;
    }
    limits.budgets = budgets;
    for rule in limits.rules.iter_mut().filter(|rule| rule.budget != 0) {
        // At most 8.
        rule.budget = positions[usize::from(rule.budget) - 1] as u8 + 1;
    }
    is_exact
}

#[cfg(test)]
mod tests {
    use ditto_chain::bindings::validator_module::DittoValidatorModule::CallRule;
    use proptest::prelude::*;

    use super::*;
    use crate::model::limits::encoded::fee_rule;

    /// One budget for each token, in this order. Token 0 has no daily limit.
    fn limits(tokens: &[u8]) -> Limits {
        let rules = tokens.iter().zip(1..).map(|(token, number)| CallRule {
            target: Address::with_last_byte(*token),
            ..fee_rule(U256::ZERO, number)
        });
        let budgets = tokens.iter().map(|token| Budget { maxPerOperation: U256::ONE, maxPerDay: U256::from(*token) });
        Limits { rules: rules.collect(), budgets: budgets.collect() }
    }

    fn all_spent(limits: &Limits) -> [Counter; MAX_BUDGETS] {
        std::array::from_fn(|index| subject(limits, index)).map(|subject| Counter { subject, spent: subject.is_some() })
    }

    fn tokens() -> impl Strategy<Value = Vec<u8>> {
        prop::sample::subsequence((0..8).collect::<Vec<u8>>(), 1..=8).prop_shuffle()
    }

    proptest! {
        #[test]
        fn spending_stays_with_its_token(before in tokens(), after in tokens()) {
            let old = limits(&before);
            let mut new = limits(&after);
            let mut again = limits(&after);
            assert!(renumber(&mut new, &all_spent(&old)));
            for (rule, token) in new.rules.iter().zip(&after).filter(|(_, token)| **token != 0) {
                let index = usize::from(rule.budget) - 1;
                assert_eq!(new.budgets[index].maxPerDay, U256::from(*token));
                assert_eq!(subject(&old, index), subject(&new, index).filter(|_| before.contains(token)));
            }
            renumber(&mut again, &all_spent(&new));
            assert_eq!(again, new, "publishing again changes nothing");
        }
    }

    #[test]
    fn spending_stays_with_its_recipient() {
        let to = |recipients: &[u8]| {
            let mut limits = limits(&vec![1; recipients.len()]);
            for (rule, recipient) in limits.rules.iter_mut().zip(recipients) {
                rule.recipients = vec![Address::with_last_byte(*recipient)];
            }
            limits
        };
        for (recipients, numbers) in
            [(&[8, 7][..], &[2, 1][..]), (&[9, 8], &[1, 2]), (&[9, 8, 7], &[3, 2, 1]), (&[8], &[2])]
        {
            let mut new = to(recipients);
            assert!(renumber(&mut new, &all_spent(&to(&[7, 8]))));
            assert_eq!(Vec::from_iter(new.rules.iter().map(|rule| rule.budget)), numbers);
        }
    }

    #[test]
    fn inherited_spending_is_reported() {
        assert!(!renumber(&mut limits(&[9]), &all_spent(&limits(&[1, 2, 3, 4, 5, 6, 7, 8]))));
    }
}
