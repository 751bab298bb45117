//! `workflow retry`: the owner pays unpaid items, or records that they are settled.
//!
//! By default, the command selects the latest run or missed due time, and names the others that have unpaid items. With
//! an earlier version's number, it selects that version's latest run. For a workflow with events, it selects all runs.

mod choice;

use std::collections::BTreeSet;

use anyhow::{Context, ensure};
use chrono::{DateTime, Utc};
use clap::Args;
use ditto_evaluator::Key;
use ditto_host::terminal::{DIM, WARNING};
use ditto_host::{Untrusted, counted};
use ditto_protocol::task::WorkflowId;
use serde_json::json;

use self::choice::Choice;
use crate::chain::block::Rules;
use crate::chain::cache::Cache;
use crate::chain::chosen::Chosen;
use crate::chain::items::{Item, Ledger, Outcome, Run, Stage};
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::{revision, run_report};
use crate::commands::sending::{OwnerCalls, OwnerFlags, nothing, send};
use crate::dry_run::attempt;
use crate::model::decoder::Decoder;
use crate::model::tokens::Units;
use crate::model::units::timestamp;
use crate::status::open_items::{self, Missed, Unnamed};
use crate::system::{eprintln, println};

/// Most other runs that are named: a year of monthly ones.
const NAMED_RUNS: usize = 12;

#[derive(Args)]
pub(crate) struct RetryOptions {
    /// The workflow's number, or its name
    id: Chosen,
    /// Only the item with this key, even if it may have been paid otherwise, or has a new address. Repeatable
    #[arg(long = "item", value_name = "KEY", allow_hyphen_values = true)]
    items: Vec<String>,
    /// The items of the run with this due time, as `status --csv` writes it. Default: the latest run with items, or all
    /// runs of a workflow with events
    #[arg(long, value_name = "TIME")]
    due: Option<DateTime<Utc>>,
    /// Pay nothing, and record that the items were paid by hand or are no longer owed. This cannot be undone
    #[arg(long)]
    settled: bool,
    #[command(flatten)]
    flags: OwnerFlags,
}

impl RetryOptions {
    fn is_explicit(&self) -> bool {
        self.settled || self.due.is_some() || !self.items.is_empty()
    }

    /// Whether to leave out an item that its owner may have paid by hand, without a record. Until such payments could be
    /// recorded, owners were advised to make them for all but skipped items. So only an explicit selection pays it.
    fn withholds(&self, run: &Run, outcome: Outcome, rules: &Rules) -> bool {
        !self.is_explicit() && outcome != Outcome::Skipped && run.due < rules.starts.hand_payments_since()
    }
}

pub(crate) async fn run(options: &RetryOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let _cache = Cache::open(&network);
    let found = published::find(&network, options.id.id(&network).await?).await?;
    let account = found.workflow.account;
    let mut decoder = Decoder::standard();
    // The code only provides names for calls and errors, so a failed read leaves them in hexadecimal.
    if let Ok(code) = published::code(&network, &found).await {
        decoder.learn_code(&String::from_utf8_lossy(&code));
    }
    let mut ledger = Ledger::read(&network, &found, usize::MAX).await?;
    let has_events = found.for_operators().has_events();
    let asked = options.due.map(|due| slot_start(&network, due.timestamp().unsigned_abs()));
    Box::pin(name_missed_list(&network, &mut ledger, found.id, asked)).await?;
    // A later run of a list may have paid what an earlier one left, so only its owner can choose an earlier run.
    let latest = if has_events { None } else { ledger.latest(found.id).map(|run| run.due) };
    let due = asked.or(latest);
    let is_chosen = |run: &Run| due.map_or(has_events, |due| run.due == due) && !run.is_bare();
    for run in ledger.runs.iter_mut().filter(|run| is_chosen(run) && matches!(run.stage, Stage::Closed { .. })) {
        if let Err(failed @ Unnamed::Failed(_)) =
            open_items::name(&network, &found, ledger.nonces, run, attempt::scripts(&[])).await?
        {
            warn(&failed.to_string());
        }
    }
    let (runs, others): (Vec<&Run>, Vec<&Run>) = ledger.runs.iter().partition(|run| is_chosen(run));
    let unknown = "nothing was sent: the endpoint does not show all of the workflow's history";
    ensure!(!runs.is_empty() || !ledger.is_incomplete, unknown);
    let is_withheld = |run: &Run, outcome| options.withholds(run, outcome, &network.block.rules);
    let mut items = selected(options, &runs)?;
    if let Some((run, _)) = items.iter().find(|(run, item)| is_withheld(run, item.outcome)) {
        let due = timestamp(run.due);
        warn(&format!(
            "this run has given up items. If you have not paid them by hand, select them with `--due {due}`"
        ));
    }
    items.retain(|(run, item)| !is_withheld(run, item.outcome));
    let selects_all = options.items.is_empty() && !runs.iter().any(|run| is_withheld(run, Outcome::GivenUp));
    let mut choice = Choice::finalized(&network, account, items).await?;
    let pays_list = !has_events && !options.settled && !choice.chosen.is_empty();
    let listed = if pays_list { Box::pin(present_keys(&network, &found, &ledger)).await } else { None };
    if pays_list && options.items.is_empty() {
        choice.keep_certainly_owed(&ledger, listed.as_deref());
    }
    if options.settled {
        choice.keep_fitting(&network, account).await;
    } else {
        if options.items.is_empty() {
            choice.keep_current_addresses(&ledger);
        }
        Box::pin(choice.keep_payable(&network, &found, &ledger, &decoder)).await?;
        warn_of_old_addresses(&choice, &ledger);
    }
    if !flags.json {
        decoder.units = Units::on(network.rpc.chain());
        let called = choice.chosen.iter().flat_map(|(_, item)| item.calls.iter().map(|call| call.to.into()));
        decoder.units.learn(&network.rpc, network.block.hash, called).await;
        show(&choice, options.settled, &decoder);
    } else if choice.chosen.is_empty() {
        // No report follows that could give the reasons.
        for (item, reason) in &choice.left {
            warn(&left_out(item, reason));
        }
    }
    warn_of_other_runs(&ledger, &others);
    let unpaid = runs.iter().map(|run| run.unpaid()).sum::<usize>() - choice.chosen.len();
    let (verb, done) = if options.settled { ("settle", "settled") } else { ("pay", "paid") };
    if choice.chosen.is_empty() {
        let left = choice.left.len().max(if selects_all { unpaid } else { 0 });
        ensure!(runs.iter().all(|run| run.rest() != Outcome::Unknown), unknown);
        ensure!(left == 0, "nothing was sent: {} cannot be {done} now", counted(left, "item"));
        ensure!(!ledger.is_incomplete || options.due.is_some(), unknown);
        return nothing(flags, "no selected item is left for the owner to pay", account);
    }
    if let Some(listed) = &listed {
        warn_of_removed_items(&choice, listed);
    }
    let mut calls = Vec::new();
    // A file may execute after the network's next run, which may pay the same keys.
    if pays_list
        && options.items.is_empty()
        && choice.chosen.iter().any(|(run, _)| !run.is_sheet)
        && let Some(current) = ledger.current()
    {
        calls.push(revision::without_further_operation(&network, account, current).await?);
    }
    calls.extend(ledger.nonces.spend(&network, &choice.chosen, options.settled).await?);
    let what = format!("{verb} {} of workflow {}", counted(choice.chosen.len(), "unpaid item"), found.id);
    let next = match unpaid {
        0 => "No unpaid item of this run is left.".to_owned(),
        left if choice.left.is_empty() => format!("{} left, which this did not select.", counted(left, "unpaid item")),
        left => format!("{} left; run this again when that has changed.", counted(left, "unpaid item")),
    } + " Files that were prepared for this workflow are void now.";
    let keys: Vec<String> = choice.chosen.iter().map(|(_, item)| item.key.to_string()).collect();
    let left = choice.left.iter().map(|(item, reason)| json!({ "key": item.key.to_string(), "reason": reason }));
    let fields = [(done, json!(keys)), ("left", left.collect())];
    send(&network, flags, OwnerCalls { account, what: &what, calls, next: &next, fields: &fields, once: false }).await
}

/// Has the script name the items of the due time that was `asked` for, or else of the latest one, if its run never began.
async fn name_missed_list(
    network: &Network,
    ledger: &mut Ledger,
    id: WorkflowId,
    asked: Option<u64>,
) -> anyhow::Result<()> {
    let recorded = ledger.latest(id).map(|run| (run.due, run.unpaid()));
    let due = asked.or(ledger.last_missed_list().filter(|missed| recorded.is_none_or(|(due, _)| due < *missed)));
    let Some(run) = ledger.runs.iter_mut().find(|run| run.is_missed_list() && Some(run.due) == due) else {
        return Ok(());
    };
    let missed = match Missed::at_due_time(network, run, attempt::scripts(&[])).await {
        Ok(missed) => missed,
        Err(error) => {
            warn(&format!("the script could not run on the state at {} ({error:#})", timestamp(run.due)));
            // The present list is a guess, which must not take the place of recorded items.
            if asked.is_none() && recorded.is_some_and(|(_, unpaid)| unpaid > 0) {
                return Ok(());
            }
            run.is_from_present = true;
            let unknown = format!("the script cannot name the items that were due at {}", timestamp(run.due));
            Missed::at_present(network, run, attempt::scripts(&[])).await.context(unknown)?
        }
    };
    if let Missed::List(list) = missed {
        run.name(network, ledger.nonces, list).await?;
    }
    Ok(())
}

/// A run's due time is the start of the slot that contains its schedule's time.
fn slot_start(network: &Network, time: u64) -> u64 {
    let Some(schedule) = network.schedule else { return time };
    schedule.slot_at_ms(time.saturating_mul(1_000)).map_or(time, |slot| schedule.start_seconds(slot))
}

/// The owed items that the flags select. Open ones count only if they are asked for, and are then refused.
fn selected<'a>(options: &RetryOptions, runs: &[&'a Run]) -> anyhow::Result<Vec<(&'a Run, &'a Item)>> {
    ensure!(
        options.due.is_none() || !runs.is_empty(),
        "--due: no run with items was due at that time; `workflow status --csv FILE` lists them"
    );
    let keys = BTreeSet::from_iter(options.items.iter().map(|key| Key::new(key)));
    let mut items = Vec::from_iter(runs.iter().flat_map(|run| run.items.iter().map(move |item| (*run, item))));
    items.retain(|(_, item)| item.outcome != Outcome::Executed && (keys.is_empty() || keys.contains(&item.key)));
    for key in &keys {
        ensure!(
            items.iter().any(|(_, item)| item.key == *key),
            "--item: {:?} was not skipped or given up in this run; `workflow status --csv FILE` lists all items",
            key.to_string()
        );
    }
    items.retain(|(_, item)| item.outcome.is_unpaid() || (options.is_explicit() && item.outcome == Outcome::Open));
    Ok(items)
}

fn warn(text: &str) {
    eprintln!("{WARNING}warning{WARNING:#}: {text}");
}

fn warn_of_other_runs(ledger: &Ledger, others: &[&Run]) {
    for run in others.iter().rev().filter(|run| run.unpaid() > 0).take(NAMED_RUNS) {
        warn(&format!(
            "`--due {}` selects another run, with {}",
            timestamp(run.due),
            counted(run.unpaid(), "unpaid item")
        ));
    }
    for open in ledger.runs.iter().filter_map(open_items::in_words) {
        warn(&open);
    }
}

/// Such rows are chosen only if `--item` names them.
fn warn_of_old_addresses(choice: &Choice<'_>, ledger: &Ledger) {
    for (run, item) in &choice.chosen {
        if let Some(address) = ledger.new_address(run, item) {
            warn(&format!(
                "this pays {:?} at its old address, which the sheet has replaced by {address}. To use the new one, add \
                 `--settled`, and then pay by hand",
                item.key.to_string()
            ));
        }
    }
}

/// The keys of the workflow's present list; `None` if its script cannot run.
async fn present_keys(network: &Network, found: &Registered, ledger: &Ledger) -> Option<Vec<String>> {
    if let Some(sheet) = ledger.latest_sheet() {
        return Some(sheet.keys().map(Key::to_string).collect());
    }
    let keys = open_items::present_keys(network, found).await;
    keys.inspect_err(|error| warn(&format!("the script could not run, so its present list is unknown ({error:#})")))
        .ok()
}

/// An edit may have replaced an unpaid item by one with another key.
fn warn_of_removed_items(choice: &Choice<'_>, listed: &[String]) {
    for (_, item) in &choice.chosen {
        let key = item.key.to_string();
        if !listed.contains(&key) {
            warn(&format!(
                "{key:?} is no longer in the workflow's list. If another item replaced it, this pays it in addition"
            ));
        }
    }
}

fn show(choice: &Choice<'_>, settles: bool, decoder: &Decoder) {
    for (run, item) in &choice.chosen {
        let name = format!("{:?}, due at {}", item.key.to_string(), timestamp(run.due));
        if settles {
            println!("  {DIM}settle{DIM:#} {name}, without a payment");
            continue;
        }
        for call in run_report::of_calls(&item.calls, decoder) {
            println!("  {DIM}pay{DIM:#}    {name}: {}", run_report::in_words(&call));
        }
    }
    for (item, reason) in &choice.left {
        println!("  {WARNING}left{WARNING:#}   {}", left_out(item, reason));
    }
}

fn left_out(item: &Item, reason: &str) -> String {
    format!("{:?}: {}", item.key.to_string(), Untrusted(reason))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use clap::{Command, FromArgMatches};
    use ditto_protocol::clock::{Slot, SlotSchedule};
    use ditto_protocol::edition::EditionStarts;

    use super::*;

    const SCHEDULE: SlotSchedule = SlotSchedule { genesis_seconds: 1_000, slot_seconds: 10 };

    /// A network that was founded with release 1.0.0-rc.1, which followed the fifth edition.
    fn old_network(fork: Option<Slot>, now: Slot) -> Rules {
        let editions = EditionStarts::from_fn(|edition| if edition <= 5 { Some(0) } else { fork });
        Rules::without_terms(1).with_editions(editions, SCHEDULE, now)
    }

    /// Whether `retry` with these flags leaves out an item of the run that was due in this slot.
    fn withholds(flags: &[&str], due: Slot, outcome: Outcome, rules: &Rules) -> bool {
        let command = RetryOptions::augment_args(Command::new("retry"));
        let matches = command.try_get_matches_from([&["retry", "1"], flags].concat()).unwrap();
        let run = Run { due: SCHEDULE.start_seconds(due), ..Run::default() };
        RetryOptions::from_arg_matches(&matches).unwrap().withholds(&run, outcome, rules)
    }

    #[test]
    fn a_plain_retry_does_not_pay_what_was_given_up_before_payments_by_hand_were_recorded() {
        let rules = old_network(Some(100), 200);
        for outcome in [Outcome::GivenUp, Outcome::Missed] {
            assert!(withholds(&[], 99, outcome, &rules));
            assert!(!withholds(&[], 100, outcome, &rules));
            assert!(!withholds(&[], 99, outcome, &Rules::without_terms(1)), "a new network");
        }
        assert!(!withholds(&[], 99, Outcome::Skipped, &rules));
    }

    #[test]
    fn before_the_fork_every_run_may_have_been_paid_by_hand() {
        for fork in [None, Some(100)] {
            assert!(withholds(&[], 50, Outcome::GivenUp, &old_network(fork, 50)));
        }
    }

    #[test]
    fn an_explicit_selection_includes_old_runs() {
        let rules = old_network(Some(100), 200);
        for flags in [&["--item", "a"][..], &["--due", "1970-01-01T00:33:10Z"], &["--settled"]] {
            assert!(!withholds(flags, 99, Outcome::GivenUp, &rules), "{flags:?}");
        }
    }
}
