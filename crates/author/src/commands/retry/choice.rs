//! Decides which of the selected items one transaction of the owner can pay or settle.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use alloy::primitives::Address;
use anyhow::{Context, ensure};
use ditto_evaluator::{Failure, Simulator, item_meter_call, totals_after};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use ditto_tx::Pool;
use ditto_tx::sender::Payer;

use crate::chain::items::terms::Terms;
use crate::chain::items::{Item, Ledger, Outcome, Run, Stage};
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::published::Registered;
use crate::chain::residence::Residence;
use crate::chain::simulator::Assumed;
use crate::model::decoder::Decoder;
use crate::model::units::date;

/// Most items of one transaction. Their guard is a contract's initcode, which has at most 48 KiB (EIP-3860).
const MAX_ITEMS: usize = 100;
/// The gas for the items' calls. With their guard and nonces, they stay below a transaction's 16.7 million (EIP-7825),
/// except for Glamsterdam's gas for storage.
const GAS: u64 = 8_000_000;
/// An item's call data and its part of the guard. Its nonce also takes a new storage slot.
const ITEM_GAS: u64 = 20_000;
/// The guard's contract, validation and the EntryPoint, at Glamsterdam's prices.
const FIXED_GAS: u64 = 1_000_000;
const NO_ROOM: &str = "it does not fit this transaction";
const NO_CALLS: &str = "its calls are not recorded; pay it by hand, and record that with `--settled`";

pub(super) struct Choice<'a> {
    pub chosen: Vec<(&'a Run, &'a Item)>,
    /// The items that are left out, each with the reason.
    pub left: Vec<(&'a Item, String)>,
}

impl<'a> Choice<'a> {
    /// Chooses the items that operators cannot execute any more, even after a reorganisation.
    pub(super) async fn finalized(
        network: &Network,
        account: Address,
        items: Vec<(&'a Run, &'a Item)>,
    ) -> anyhow::Result<Self> {
        let mut choice = Self { chosen: items, left: Vec::new() };
        if choice.chosen.is_empty() {
            return Ok(choice);
        }
        let number = nodes::finalized(&network.rpc).await.context("the endpoint does not name the finalized block")?;
        let finalized = nodes::block(&network.rpc, At::Number(number)).await?;
        let read = nodes::block(&network.rpc, At::Number(network.block.number)).await?;
        ensure!(read.hash == network.block.hash, "nothing was sent: the chain has reorganised, so run this again");
        let elsewhere = Residence::read(network, account).await?.warning();
        choice.refuse(|run, item| match (item.operation, run.stage) {
            (Some(skip), _) => (skip.block > number).then(|| format!("its block {} is not finalized yet", skip.block)),
            (None, Stage::Closed { at }) if at <= finalized.timestamp => elsewhere.map(str::to_owned),
            (None, Stage::Closed { at }) => Some(format!("its run ended at {}, which is not finalized yet", date(at))),
            (None, Stage::Open { until }) => Some(format!("operators can still pay it, until {}", date(until))),
            (None, Stage::Handled | Stage::Unknown) => Some("operators may still pay it".to_owned()),
        });
        Ok(choice)
    }

    /// Leaves out the rows whose address a later sheet has replaced.
    pub(super) fn keep_current_addresses(&mut self, ledger: &Ledger) {
        self.refuse(|run, item| {
            let address = ledger.new_address(run, item)?;
            Some(format!(
                "the sheet has replaced its address by {address}. To pay that one, record the row with `--item KEY \
                 --settled`, and then pay by hand. `--item KEY` alone pays the old address"
            ))
        });
    }

    /// Leaves out the items that may not be owed any more, or never were. `listed` has the keys of the workflow's present list,
    /// unless its script could not run.
    pub(super) fn keep_certainly_owed(&mut self, ledger: &Ledger, listed: Option<&[String]>) {
        self.refuse(|run, item| {
            Some(format!("{}. To pay it anyway, name it with `--item`", doubt(ledger, listed, run, item)?))
        });
    }

    /// Keeps as many items as one transaction can settle.
    pub(super) async fn keep_fitting(&mut self, network: &Network, account: Address) {
        let gas = self.chosen.iter().take(MAX_ITEMS).map(|_| ITEM_GAS + network.block.rules.storage.0);
        let count = count_fitting(gas, gas_limit(network, account).await).min(self.chosen.len());
        self.left.extend(self.chosen.drain(count..).map(|(_, item)| (item, NO_ROOM.to_owned())));
    }

    /// Keeps the items that their own version permits, that work now, and that fit one transaction.
    pub(super) async fn keep_payable(
        &mut self,
        network: &Network,
        found: &Registered,
        ledger: &Ledger,
        decoder: &Decoder,
    ) -> anyhow::Result<()> {
        let Network { rpc, contracts, block, .. } = network;
        let account = found.workflow.account;
        self.refuse(|_, item| item.calls.is_empty().then(|| NO_CALLS.to_owned()));
        let permits = Permits::read(network, found, ledger, &self.chosen).await?;
        // A refused item must not use up the funds in the trial of the others.
        self.refuse(|run, item| permits.refusal(run, item, &[]));
        let Some(Terms { policy, limits }) = permits.by_version.values().next() else { return Ok(()) };
        let policy = Arc::new(policy.clone());
        let chain = Assumed { rpc, block, contracts: *contracts, policy, limits: limits.clone(), session: None };
        let gas_limit = gas_limit(network, account).await;
        let mut untried = std::mem::take(&mut self.chosen);
        // Failing items have no effect, so the search continues behind them until some can be paid.
        while !untried.is_empty() && self.chosen.is_empty() {
            let calls: Vec<&[Call]> = untried.iter().take(MAX_ITEMS).map(|(_, item)| &item.calls[..]).collect();
            let outcomes = chain.try_items(account, &item_meter_call(&calls, GAS, None)).await?;
            ensure!(!outcomes.is_empty(), "the endpoint gives a call too little gas to try an item");
            let overhead = ITEM_GAS + block.rules.storage.0;
            let gas = outcomes.iter().take(calls.len()).map(|outcome| {
                if outcome.ok { outcome.gasUsed.saturating_to::<u64>().saturating_add(overhead) } else { 0 }
            });
            let count = count_fitting(gas, gas_limit);
            for ((run, item), outcome) in untried.drain(..count).zip(outcomes) {
                if outcome.returnedFalse {
                    self.left.push((item, "the token still returns false".to_owned()));
                } else if !outcome.ok {
                    self.left.push((item, format!("it still reverts: {}", decoder.revert(&outcome.reason))));
                } else if let Some(refusal) = permits.refusal(run, item, &self.chosen) {
                    self.left.push((item, refusal));
                } else {
                    self.chosen.push((run, item));
                }
            }
        }
        self.left.extend(untried.into_iter().map(|(_, item)| (item, NO_ROOM.to_owned())));
        Ok(())
    }

    fn refuse(&mut self, reason: impl Fn(&Run, &Item) -> Option<String>) {
        for (run, item) in std::mem::take(&mut self.chosen) {
            match reason(run, item) {
                Some(reason) => self.left.push((item, reason)),
                None => self.chosen.push((run, item)),
            }
        }
    }
}

/// Why an unpaid item may not be owed. A script may return one debt in every run until it is paid, as for a top-up, or a new
/// one under the same key, as in billing. Only its owner knows which. A sheet's row is owed for each payday.
fn doubt(ledger: &Ledger, listed: Option<&[String]>, run: &Run, item: &Item) -> Option<&'static str> {
    let is_listed = listed.map(|keys| keys.contains(&item.key.to_string()));
    let has_open_run = ledger.may_be_due || ledger.runs.iter().any(Run::is_open);
    if run.is_from_present {
        Some("the script could not run on the state of its due time, so it is from the present list")
    } else if run.is_sheet {
        None
    } else if ledger.is_executed_later(run, item) {
        Some("a later run has executed this key")
    } else if is_listed != Some(false) && has_open_run {
        Some("operators may pay this key in a run that is due now")
    } else if is_listed != Some(true) && run.first.is_none() {
        Some("the script no longer returns this key, so it may have been paid otherwise")
    } else if ledger.may_be_paid_elsewhere(run, item) {
        Some("you may have paid or settled this key in another run")
    } else {
        None
    }
}

/// The policies and limits that items must satisfy. They are checked here, because the module does not check the
/// owner's calls, and did not check those that a skip has recorded.
struct Permits {
    by_version: BTreeMap<WorkflowId, Terms>,
    present: Option<Terms>,
    privileged: [Address; 4],
}

/// The version that ended an item's run, and the one that skipped it or else began the run. An edit in between may have
/// lowered the limits below what the run had spent.
fn versions(run: &Run, item: &Item) -> [WorkflowId; 2] {
    let operation = item.operation.as_ref().or(run.operations.first());
    [run.version, operation.map_or(run.version, |operation| operation.occurrence.workflow)]
}

impl Permits {
    async fn read(
        network: &Network,
        found: &Registered,
        ledger: &Ledger,
        items: &[(&Run, &Item)],
    ) -> anyhow::Result<Self> {
        let mut by_version = BTreeMap::new();
        for version in items.iter().flat_map(|(run, item)| versions(run, item)) {
            if let Entry::Vacant(entry) = by_version.entry(version) {
                entry.insert(Terms::for_version(network, found, ledger, version).await?);
            }
        }
        let contracts = &network.contracts;
        let privileged = [found.workflow.account, contracts.entry_point, contracts.validator_module, contracts.hook];
        Ok(Self { by_version, present: Terms::present(network, found).await?, privileged })
    }

    /// Why an item cannot be paid beside the `chosen` ones.
    fn refusal(&self, run: &Run, item: &Item, chosen: &[(&Run, &Item)]) -> Option<String> {
        let beside = chosen.iter().filter(|(other, _)| std::ptr::eq(*other, run)).map(|(_, item)| *item);
        let paid = run.with(Outcome::PaidLater).chain(beside).chain([item]);
        let together: Vec<Call> = paid.flat_map(|item| &item.calls).cloned().collect();
        // The owner may have widened the policy for an item that it forbade.
        let was_forbidden = item.skipped.as_ref().is_some_and(|skipped| skipped.failure == Failure::NotAllowed);
        let own = versions(run, item).map(|version| &self.by_version[&version]);
        let present = if was_forbidden { self.present.as_ref() } else { None };
        let mut refusal = None;
        for Terms { policy, limits } in own.into_iter().chain(present) {
            refusal = Some(match policy.check(&item.calls, &self.privileged) {
                Err(breach) => format!("the policy refuses it: {breach}"),
                Ok(_) if totals_after(policy, limits, &run.spent, &together).is_ok() => return None,
                Ok(_) => "the limits of its version do not allow it in this run".to_owned(),
            });
        }
        refusal
    }
}

async fn gas_limit(network: &Network, account: Address) -> u64 {
    let base_fee = network.block.base_fee_per_gas.unwrap_or_default();
    let tip = Payer::new(network.rpc.clone(), account, base_fee).await.fees().priority;
    Pool::new(&network.rpc).cap.planned_gas(base_fee, tip.into())
}

/// How many of the first items fit a transaction with this gas limit, with the estimate's margin. At least one.
fn count_fitting(items: impl Iterator<Item = u64>, gas_limit: u64) -> usize {
    let room = gas_limit.saturating_sub(FIXED_GAS) / 4 * 3;
    let remaining = items.scan(room, |room, gas| room.checked_sub(gas).map(|rest| *room = rest));
    remaining.count().max(1)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
    use ditto_evaluator::{Key, Spent};
    use ditto_workflow::policy::{Policy, Rule};

    use super::*;

    #[test]
    fn a_high_fee_leaves_items_for_another_transaction() {
        let count = |gas_limit| count_fitting([250_000; MAX_ITEMS].into_iter(), gas_limit);
        assert_eq!([u64::MAX, 9_000_000, 0].map(count), [MAX_ITEMS, 24, 1]);
    }

    #[test]
    fn a_scripts_item_is_paid_unnamed_only_if_nothing_else_can_have_paid_it() {
        let run = |due, first, outcome| {
            let (key, calls) = (Key::new("a"), Vec::new());
            let item = Item { key, outcome, calls, operation: None, skipped: None, payment: Address::ZERO };
            Run { due, first, items: vec![item], ..Run::default() }
        };
        let skipped = || run(1, Some(1), Outcome::Skipped);
        let missed = || run(1, None, Outcome::Missed);
        let open = || Run { due: 2, stage: Stage::Open { until: 9 }, ..Run::default() };
        let is_paid = |runs: Vec<Run>, is_listed: bool| {
            let mut ledger = Ledger::default();
            ledger.runs = runs;
            let listed = Vec::from_iter(is_listed.then(|| "a".to_owned()));
            doubt(&ledger, Some(&listed), &ledger.runs[0], &ledger.runs[0].items[0]).is_none()
        };
        assert!(is_paid(vec![skipped()], false) && is_paid(vec![missed()], true));
        assert!(!is_paid(vec![missed()], false));
        assert!(!is_paid(vec![Run { is_from_present: true, ..missed() }], true));
        assert!(!is_paid(vec![skipped(), run(2, Some(2), Outcome::Executed)], true));
        assert!(is_paid(vec![Run { is_sheet: true, ..skipped() }, run(2, Some(2), Outcome::Executed)], true));
        assert!(!is_paid(vec![missed(), open()], true) && is_paid(vec![skipped(), open()], false));
        assert!(!is_paid(vec![skipped(), run(2, Some(2), Outcome::PaidLater)], false));
        assert!(!is_paid(vec![missed(), run(2, None, Outcome::PaidLater)], true));

        let mut unannounced = Ledger::default();
        unannounced.may_be_due = true;
        let run = skipped();
        assert!(doubt(&unannounced, Some(&["a".to_owned()]), &run, &run.items[0]).is_some());
        assert!(doubt(&unannounced, Some(&[]), &run, &run.items[0]).is_none());
    }

    #[test]
    fn a_later_payment_counts_with_what_its_run_has_spent_under_its_own_version() {
        let terms = |wei: u64| {
            let rules = vec![Rule { target: Address::repeat_byte(1), selector: [0; 4].into(), maxValue: U256::MAX }];
            let policy = Policy { rules, maxValuePerOp: U256::from(wei), maxCallGas: 0, maxFeePerGas: 0 };
            Terms { policy, limits: Limits { rules: Vec::new(), budgets: Vec::new() } }
        };
        let item = |wei: u64, outcome| Item {
            key: Key::default(),
            outcome,
            calls: vec![Call { to: [1; 20], value: U256::from(wei).to_be_bytes(), data: Vec::new() }],
            operation: None,
            skipped: None,
            payment: Address::ZERO,
        };
        let permits =
            Permits { by_version: [(0, terms(10))].into(), present: Some(terms(99)), privileged: [Address::ZERO; 4] };
        let items = vec![item(2, Outcome::PaidLater), item(9, Outcome::Settled)];
        let run = Run { items, spent: Spent { value: U256::from(5), ..Spent::default() }, ..Run::default() };
        let three = item(3, Outcome::GivenUp);
        assert_eq!(permits.refusal(&run, &three, &[]), None);
        assert!(permits.refusal(&run, &item(1, Outcome::GivenUp), &[(&run, &three)]).is_some());
    }
}
