//! An operator's part in running vaults' workflows at a `DittoEntryPoint`.

use alloy::primitives::{Address, U256};
use anstream::println;
use chrono::DateTime;
use ditto_chain::Stall;
use ditto_executor::config::ExecutorConfig;
use ditto_executor::skip_reason::SkipReason;
use ditto_host::Untrusted;
use ditto_host::terminal::{BOLD, DIM, WARNING, hanging};
use ditto_telemetry::status::ExecutorStatus;
use serde_json::{Value, json};

use super::{ether, flag_row, row};
use crate::commands::executor::{ExecutorTarget, latest_head};

/// The executor's state, from the chain and from the running process.
pub struct VaultsStatus<'a> {
    target: &'a ExecutorTarget,
    signer: Address,
    standing: ditto_executor::status::ExecutorStatus,
    /// The on-chain problem that prevents runs, if any.
    skip_reason: Option<SkipReason>,
    /// The local executor's statistics, if it has this signer.
    running: Option<ExecutorStatus>,
}

impl<'a> VaultsStatus<'a> {
    /// Reads the state at the latest block. `still` is set if the chain has stalled; turns are then computed from the
    /// clock.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn read(
        target: &'a ExecutorTarget,
        signer: Address,
        config: &ExecutorConfig,
        running: Option<ExecutorStatus>,
        still: Option<Stall>,
    ) -> anyhow::Result<Self> {
        let (node, heads, _following) = target.follow(signer).await?;
        let head = latest_head(&heads)?;
        let present = still.map_or(head.number, |still| still.expected.max(head.number));
        let standing = ditto_executor::status::ExecutorStatus::read(&node, head, present).await?;
        let skip_reason = SkipReason::foreseen(&standing.now, config, signer);
        let running = running.filter(|running| running.executor == signer.to_string());
        Ok(Self { target, signer, standing, skip_reason, running })
    }

    pub fn as_json(&self) -> Value {
        let ditto_executor::status::ExecutorStatus { now, operator, stake, turns, money, .. } = &self.standing;
        let mut report = json!({
            "chain": self.target.chain, "entry_point": self.target.entry_point, "block": now.head.number,
            "operator": operator, "registered": operator.is_some(), "signer": self.signer, "active": now.active,
            "stake": stake.map(|stake| stake.to_string()), "on_duty": self.standing.is_on_duty(), "balance_wei": now.balance.to_string(),
            "epoch": now.epoch.number,
            "slots": { "own": turns.own.len(), "of": turns.of, "next": self.standing.next_turn() },
            "earned_wei": money.earned.to_string(), "spent_wei": money.spent.to_string(), "last_run": money.last_run,
            "hindered": self.skip_reason.as_ref().map(ToString::to_string),
        });
        if let Some(running) = &self.running {
            report["counted"] = json!(running);
            report["missed_turns"] = json!(running.missed_turns);
        }
        report
    }

    pub fn print(&self) {
        let ExecutorTarget { chain, entry_point, .. } = self.target;
        println!("{BOLD}Executor of vaults' workflows{BOLD:#}  {DIM}at {entry_point}, chain {chain}{DIM:#}\n");
        let ditto_executor::status::ExecutorStatus { now, operator, stake, turns, money, .. } = &self.standing;
        let block = now.head.number;
        let Some(operator) = operator else {
            row("signer", &self.signer.to_string(), "no operator's delegated signer");
            if self.running.as_ref().is_some_and(ExecutorStatus::took_part) {
                println!(
                    "\nthe operator has left, or has another signer there: take `executor.entry_point` out of the configuration, or configure \
                     that signer's key"
                );
                return;
            }
            println!(
                "\n{WARNING}not registered{WARNING:#}: `ditto-operator register --node-url URL --contract-addr {entry_point}`, then `set-signer`"
            );
            return;
        };
        row("registered", &operator.to_string(), "the operator");
        row("signer", &self.signer.to_string(), "");
        flag_row("active", now.active, "it activates itself when it runs, or by `ditto-operator activate`");
        row("stake", &stake.unwrap_or_default().to_string(), "delegated, as the contract weighs it");
        row("balance", &ether(now.balance), "the signer's, for gas");
        if now.epoch.number == 0 {
            row("epoch", "none yet", "`ditto-operator arrange` begins the first one");
        } else {
            row("epoch", &now.epoch.number.to_string(), &format!("since block {}; now {block}", now.epoch.startBlock));
            let next = match self.standing.next_turn() {
                _ if self.standing.is_on_duty() => "on duty now".to_owned(),
                Some(first) => format!("the next one in {} blocks", first.saturating_sub(self.standing.present)),
                None => "no more in this epoch".to_owned(),
            };
            let next = match self.standing.passed() {
                0 => next,
                passed => format!("by the clock, {passed} passed without a block here, and {next}"),
            };
            row("my slots", &format!("{} of {}", turns.own.len(), turns.of), &next);
            row("earned", &ether(money.earned), "in this epoch, from vaults");
            row("spent", &ether(money.spent), "in this epoch, for gas");
            let last = money.last_run.map_or_else(|| "none in this epoch".to_owned(), |run| format!("block {run}"));
            let ago = money.last_run.map_or_else(String::new, |run| format!("{} blocks ago", block - run));
            row("last run", &last, &ago);
        }
        match &self.running {
            Some(running) => print_totals(running),
            None => {
                row("all in all", "unknown", "the executor that runs with this signer knows it, and none answers here")
            }
        }
        // For a running executor, this is already printed above.
        if self.running.is_none()
            && let Some(why) = &self.skip_reason
        {
            println!("\n{WARNING}it cannot run anything{WARNING:#}: {}", hanging(&why.to_string(), 2));
        }
    }
}

/// Prints the figures that only the running executor has: sums over all epochs, and missed turns.
fn print_totals(running: &ExecutorStatus) {
    let time = |seconds: u64| {
        let at = i64::try_from(seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
        at.map_or_else(String::new, |at| at.format("%Y-%m-%d %H:%M UTC").to_string())
    };
    let amount = |wei: &str| wei.parse::<U256>().map_or_else(|_| "?".to_owned(), ether);
    let since = format!("since {}; {} spent", time(running.since), amount(&running.spent_wei));
    row("all earned", &amount(&running.earned_wei), &since);
    let missed = format!("{} of {} turns", running.missed_turns, running.turns);
    match &running.last_missed {
        None => row("missed", &missed, ""),
        Some(last) => {
            row(
                "missed",
                &missed,
                &format!("the last one {}, epoch {}, slot {}", time(last.at), last.epoch, last.slot),
            );
            println!("  {:<12} {}", "", hanging(&Untrusted(&last.reason).to_string(), 15));
        }
    }
}
