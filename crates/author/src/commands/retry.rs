//! `workflow retry`: the owner makes the recorded calls of skipped items.
//!
//! Each payment raises a nonce of its own at the EntryPoint, and reverts unless that nonce is still zero. So an item is
//! paid once, even if a file with the calls is executed twice.

use std::sync::Arc;

use alloy::primitives::U256;
use anyhow::{Context, ensure};
use chrono::{DateTime, Utc};
use clap::Args;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Limits, limitsOfCall};
use ditto_core::terminal::{DIM, WARNING};
use ditto_evaluator::internal::{Key, Simulator, Spent, amounts, item_meter_call};
use ditto_sandbox_api::Call;
use ditto_tx::internal::Pool;
use ditto_tx::sender::Payer;
use ditto_workflow::policy::Policy;
use serde_json::json;

use crate::chain::chosen::Chosen;
use crate::chain::items::{Item, Run, Runs};
use crate::chain::network::Network;
use crate::chain::published::{self, Found};
use crate::chain::simulator::Assumed;
use crate::chain::{nodes, revision};
use crate::commands::sending::{Extras, OwnerFlags, nothing, send_and_report};
use crate::model::decoder::Decoder;
use crate::model::tokens::Units;
use crate::model::units::{counted, timestamp};
use crate::system::{eprintln, println};
use crate::trial::{open_items, report};

/// Most items of one transaction. Their guard is a contract's initcode, which has at most 48 KiB (EIP-3860).
const MAX_ITEMS: usize = 100;
/// The gas for the items' calls. With their guard and nonces, they stay below a transaction's 16.7 million (EIP-7825),
/// except for Glamsterdam's gas for storage.
const GAS: u64 = 8_000_000;
/// An item's call data and its part of the guard. Its nonce also takes a new storage slot.
const ITEM_GAS: u64 = 20_000;
/// The guard's contract, validation and the EntryPoint, at Glamsterdam's prices.
const FIXED_GAS: u64 = 1_000_000;

#[derive(Args)]
pub(crate) struct RetryOptions {
    /// The workflow's number, or its name
    id: Chosen,
    /// Pay only the item with this key. Repeatable
    #[arg(long = "item", value_name = "KEY", allow_hyphen_values = true)]
    items: Vec<String>,
    /// Pay the items of the run with this due time, as `status --csv` writes it. Default: the latest run with items, or
    /// all runs of a workflow with events
    #[arg(long, value_name = "TIME")]
    due: Option<DateTime<Utc>>,
    #[command(flatten)]
    flags: OwnerFlags,
}

/// The skipped items, by whether they are paid now.
#[derive(Default)]
struct Choice<'a> {
    paid: Vec<(&'a Item, &'a [Call])>,
    /// With the reason.
    left: Vec<(&'a Item, String)>,
}

pub(crate) async fn run(options: &RetryOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let found = published::find(&network, options.id.id(&network).await?).await?;
    let account = found.workflow.account;
    let mut known = Decoder::standard();
    if let Ok(code) = published::code(&network, &found).await {
        known.learn_code(&String::from_utf8_lossy(&code));
    }
    let all = Runs::since(&network, &found, 0).await?;
    let runs = chosen_runs(&network, &found, &all, options.due)?;
    let keys: Vec<Key> = options.items.iter().map(|key| Key::new(key)).collect();
    for key in &keys {
        let is_known = runs.iter().flat_map(|run| &run.items).any(|item| item.key == *key && item.skipped.is_some());
        ensure!(
            is_known,
            "--item: {:?} was not skipped in this run; `workflow status --csv FILE` lists all items",
            key.to_string()
        );
    }
    let choice = choose(&network, &found, &runs, &keys, &known).await?;
    if !flags.json {
        known.units = Units::on(network.rpc.chain());
        let called = choice.paid.iter().flat_map(|(_, calls)| calls.iter().map(|call| call.to.into()));
        known.units.learn(&network.rpc, network.block.hash, called).await;
        show(&choice, &known);
    }
    if found.for_operators().events().next().is_none() {
        warn_of_later_runs(&choice, &all);
        Box::pin(warn_of_removed_keys(&network, &found, &choice)).await;
    }
    if choice.paid.is_empty() {
        ensure!(
            choice.left.is_empty(),
            "nothing was sent: {} cannot be paid now",
            counted(choice.left.len(), "skipped item")
        );
        return nothing(flags, "no skipped item is unpaid", account);
    }
    let payments: Vec<_> = choice.paid.iter().map(|(item, _)| item.payment).collect();
    let mut calls = revision::each_once(&network, account, &payments).await?;
    calls.extend(choice.paid.iter().flat_map(|(_, calls)| calls.iter().cloned()));
    let what = format!("pay {} of workflow {}", counted(choice.paid.len(), "skipped item"), found.id);
    let unpaid = runs.iter().map(|run| run.count("skipped")).sum::<usize>() - choice.paid.len();
    let next = match unpaid {
        0 => "No skipped item of this run is left.".to_owned(),
        left if choice.left.is_empty() => {
            format!("{} left, which `--item` did not select.", counted(left, "skipped item"))
        }
        left => format!("{} left; run this again when that has changed.", counted(left, "skipped item")),
    };
    let paid: Vec<String> = choice.paid.iter().map(|(item, _)| item.key.to_string()).collect();
    let left = choice.left.iter().map(|(item, reason)| json!({ "key": item.key.to_string(), "reason": reason }));
    let fields = [("paid", json!(paid)), ("left", left.collect())];
    send_and_report(&network, flags, account, &what, calls, &next, Extras { fields: &fields, once: false }).await
}

/// A later run of a list may have paid what an earlier one skipped, so only its owner can choose an earlier run.
fn chosen_runs<'a>(
    network: &Network,
    found: &Found,
    all: &'a Runs,
    due: Option<DateTime<Utc>>,
) -> anyhow::Result<Vec<&'a Run>> {
    let schedule =
        network.schedule.context("the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`")?;
    let with_items = all.runs.iter().filter(|run| !run.items.is_empty());
    let Some(due) = due else {
        let has_events = found.for_operators().events().next().is_some();
        return Ok(if has_events { with_items.collect() } else { with_items.rev().take(1).collect() });
    };
    let due = due.timestamp().unsigned_abs();
    let runs: Vec<&Run> = with_items.filter(|run| schedule.start_seconds(run.due) == due).collect();
    ensure!(
        !runs.is_empty(),
        "--due: no run with items was due at {}; `workflow status --csv FILE` lists them",
        timestamp(due)
    );
    Ok(runs)
}

async fn choose<'a>(
    network: &Network,
    found: &Found,
    runs: &[&'a Run],
    keys: &[Key],
    known: &Decoder,
) -> anyhow::Result<Choice<'a>> {
    let Network { rpc, contracts, block, .. } = network;
    let account = found.workflow.account;
    let mut choice = Choice::default();
    if !runs.iter().any(|run| run.count("skipped") > 0) {
        return Ok(choice);
    }
    let policy = found
        .policy
        .as_ref()
        .context("the workflow has no session, so its recorded calls cannot be checked against a policy")?;
    let request = limitsOfCall { account, sessionKey: found.workflow.sessionKey };
    let limits = rpc.call(contracts.validator_module, &request, block.hash).await?;
    let finalized = nodes::finalized(rpc).await.context("the endpoint does not name the finalized block")?;
    let privileged = [account, contracts.entry_point, contracts.validator_module, contracts.hook];
    let mut allowed = Vec::new();
    for run in runs {
        for (item, calls) in
            skipped(run).filter(|(item, _)| !item.is_paid_later && (keys.is_empty() || keys.contains(&item.key)))
        {
            let refusal = if item.block > finalized {
                // After a reorganisation, operators may execute it after all.
                Some(format!("its block {} is not finalized yet", item.block))
            } else if calls.is_empty() {
                Some(
                    "its calls are not recorded; make them with `workflow account send`, or from the wallet".to_owned(),
                )
            } else {
                // The module checked only the calls that executed.
                policy.check(calls, &privileged).err().map(|breach| format!("the policy refuses it: {breach}"))
            };
            match refusal {
                Some(refusal) => choice.left.push((item, refusal)),
                None => allowed.push((*run, item, calls)),
            }
        }
    }
    let chain = Assumed { rpc, block, contracts: *contracts, policy: Arc::new(policy.clone()), limits, session: None };
    let base_fee = block.base_fee_per_gas.unwrap_or_default();
    let tip = Payer::new(rpc.clone(), account, base_fee).await.fees().priority;
    let most_gas = Pool::of(rpc).cap.planned_gas(base_fee, tip.into());
    let mut tried = 0;
    // Failing items have no effect, so the search continues behind them until some can be paid.
    while tried < allowed.len() && choice.paid.is_empty() {
        let next = &allowed[tried..allowed.len().min(tried + MAX_ITEMS)];
        let calls: Vec<&[Call]> = next.iter().map(|(.., calls)| *calls).collect();
        let mut outcomes = chain.try_items(account, &item_meter_call(&calls, GAS, None)).await?;
        ensure!(!outcomes.is_empty(), "the endpoint gives a call too little gas to try an item");
        let overhead = ITEM_GAS + block.rules.storage.0;
        let gas = outcomes.iter().map(|outcome| match outcome.ok {
            true => outcome.gasUsed.saturating_to::<u64>().saturating_add(overhead),
            false => 0,
        });
        let count = fitting(gas, most_gas);
        outcomes.truncate(count);
        tried += outcomes.len();
        for ((run, item, calls), outcome) in next.iter().zip(outcomes) {
            let is_paid =
                |other: &Item| other.is_paid_later || choice.paid.iter().any(|(paid, _)| paid.payment == other.payment);
            let earlier = skipped(run).filter(|(other, _)| is_paid(other)).flat_map(|(_, calls)| calls);
            let together: Vec<Call> = earlier.chain(*calls).cloned().collect();
            if outcome.returnedFalse {
                choice.left.push((item, "the token still returns false".to_owned()));
            } else if !outcome.ok {
                choice.left.push((item, format!("it still reverts: {}", known.revert(&outcome.reason))));
            } else if !is_within(&run.spent, &together, policy, &chain.limits) {
                choice.left.push((item, "the session's limits do not allow it in this run".to_owned()));
            } else {
                choice.paid.push((item, calls));
            }
        }
    }
    choice
        .left
        .extend(allowed[tried..].iter().map(|(_, item, _)| (*item, "it does not fit this transaction".to_owned())));
    Ok(choice)
}

/// How many of the first items fit a transaction with this gas limit, with the estimate's margin. At least one.
fn fitting(items: impl Iterator<Item = u64>, most_gas: u64) -> usize {
    let room = most_gas.saturating_sub(FIXED_GAS) / 4 * 3;
    let remaining = items.scan(room, |room, gas| room.checked_sub(gas).map(|rest| *room = rest));
    remaining.count().max(1)
}

fn skipped(run: &Run) -> impl Iterator<Item = (&Item, &[Call])> {
    run.items.iter().filter_map(|item| Some((item, &item.skipped.as_ref()?.calls[..])))
}

/// Whether a run stays within `max_value` and `per_run` if it also makes these calls.
fn is_within(spent: &Spent, calls: &[Call], policy: &Policy, limits: &Limits) -> bool {
    let Ok(amounts) = amounts(limits, calls) else { return false };
    let value = calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(spent.value, U256::saturating_add);
    let fits = |(index, amount): (usize, &U256)| {
        amount.saturating_add(spent.budgets.get(index).copied().unwrap_or_default())
            <= limits.budgets[index].maxPerOperation
    };
    value <= policy.maxValuePerOp && amounts.iter().enumerate().all(fits)
}

/// Only the owner knows whether a later run's item with the same key was another payment, as in a payroll.
fn warn_of_later_runs(choice: &Choice<'_>, all: &Runs) {
    for (item, _) in &choice.paid {
        let mut later = all.runs.iter().flat_map(|run| &run.items).filter(|other| other.block > item.block);
        if let Some(other) = later.find(|other| other.key == item.key && other.skipped.is_none()) {
            let key = item.key.to_string();
            let transaction = other.transaction;
            eprintln!(
                "{WARNING}warning{WARNING:#}: a later run executed {key:?} in {transaction}. This pays it in addition"
            );
        }
    }
}

/// An edit may have replaced a skipped item, for example to correct its address.
async fn warn_of_removed_keys(network: &Network, found: &Found, choice: &Choice<'_>) {
    if choice.paid.is_empty() {
        return;
    }
    let Some(listed) = open_items::present_keys(network, found).await else {
        eprintln!("{WARNING}warning{WARNING:#}: the script could not run, so these items may have left its list");
        return;
    };
    for key in choice.paid.iter().map(|(item, _)| item.key.to_string()).filter(|key| !listed.contains(key)) {
        eprintln!(
            "{WARNING}warning{WARNING:#}: {key:?} is no longer in the workflow's list. If another item replaced it, \
             this pays it in addition"
        );
    }
}

fn show(choice: &Choice<'_>, known: &Decoder) {
    for (item, calls) in &choice.paid {
        for call in report::of_calls(calls, known) {
            println!("  {DIM}pay{DIM:#}    {:?}: {}", item.key.to_string(), report::in_words(&call));
        }
    }
    for (item, reason) in &choice.left {
        println!("  {WARNING}left{WARNING:#}   {:?}: {}", item.key.to_string(), reason.replace(char::is_control, " "));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_high_fee_leaves_items_for_another_transaction() {
        let count = |most_gas| fitting([250_000; MAX_ITEMS].into_iter(), most_gas);
        assert_eq!([u64::MAX, 9_000_000, 0].map(count), [MAX_ITEMS, 24, 1]);
    }

    #[test]
    fn a_later_payment_counts_with_what_its_run_has_spent() {
        let policy = Policy { rules: Vec::new(), maxValuePerOp: U256::from(10), maxCallGas: 0, maxFeePerGas: 0 };
        let limits = Limits { rules: Vec::new(), budgets: Vec::new() };
        let spent = Spent { value: U256::from(7), ..Spent::default() };
        let pay = |wei: u64| [Call { to: [1; 20], value: U256::from(wei).to_be_bytes(), data: Vec::new() }];
        assert!(is_within(&spent, &pay(3), &policy, &limits));
        assert!(!is_within(&spent, &pay(4), &policy, &limits));
    }
}
