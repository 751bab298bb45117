//! The command line.

use std::path::PathBuf;

use clap::Parser;
use clap::builder::ArgPredicate;

use crate::anvil::BLOCK_GAS;

/// Creating and publishing more would take a quarter of an hour.
pub const MOST_WORKFLOWS: u64 = 5_000;

/// Run a whole Ditto network on this machine, and check that every due occurrence is executed exactly once.
#[derive(Clone, Debug, Parser)]
#[command(name = "ditto-devnet", version)]
pub struct Options {
    /// Number of counted slots.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    pub slots: u64,
    /// Number of operators, each a separate process.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=64))]
    pub operators: u64,
    /// Number of smart accounts; each publishes one workflow. With --find-limit: the most to try, 1,024 by default.
    #[arg(long, default_value_t = 24, default_value_if("find_limit", ArgPredicate::IsPresent, "1024"))]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=MOST_WORKFLOWS))]
    pub workflows: u64,
    /// Find the number of workflows that this machine sustains: increase it until not all are executed in time, and
    /// confirm the last good number in a new network.
    #[arg(long, conflicts_with_all = ["vaults", "keep", "setup_only", "kill_elected_at", "kill_aggregator", "standby"])]
    #[arg(conflicts_with_all = ["lose_aggregator_at", "move_stake_at", "mute_aggregator", "rest_at"])]
    pub find_limit: bool,
    /// Measure overload beyond that limit, given as --workflows: run the limit, then two, five and ten times as many
    /// workflows, each for --slots slots, and then the limit again.
    #[arg(long, conflicts_with_all = ["find_limit", "vaults", "keep", "setup_only", "kill_elected_at", "kill_aggregator"])]
    #[arg(conflicts_with_all = ["standby", "lose_aggregator_at", "move_stake_at", "mute_aggregator", "rest_at"])]
    pub overload: bool,
    /// Measure the processor time of one operator with 1, 2, 4 and 8 simulation workers, each for --slots slots, on this
    /// many idle scripts that read the clock.
    #[arg(long, value_name = "SCRIPTS", conflicts_with_all = ["find_limit", "overload", "keep", "setup_only"])]
    #[arg(value_parser = clap::value_parser!(u64).range(100..=1_000_000))]
    pub measure_workers: Option<u64>,
    /// Count the blocks from this many changes to their executions, for events, conditions and scripts, beside a keeper
    /// bot.
    #[arg(long, value_name = "CHANGES", conflicts_with_all = ["find_limit", "overload", "measure_workers", "keep", "setup_only"])]
    #[arg(value_parser = clap::value_parser!(u16).range(1..))]
    pub reaction: Option<u16>,
    /// Milliseconds between two blocks during that measurement, for chains with several in a second.
    #[arg(long, value_name = "MS", requires = "reaction", conflicts_with = "block_seconds")]
    #[arg(value_parser = clap::value_parser!(u64).range(50..1_000))]
    pub block_ms: Option<u64>,
    /// Change nothing that the --watchers watch during that measurement.
    #[arg(long, requires = "reaction")]
    pub still_watchers: bool,
    /// Delay every message between two nodes by this many milliseconds.
    #[arg(long, value_name = "MS", conflicts_with = "keep", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub link_ms: Option<u64>,
    /// The round trip from the nodes, and from the keeper bot of --reaction, to the chain's endpoint, in milliseconds.
    #[arg(long, value_name = "MS", conflicts_with_all = ["measure_workers", "full_chain", "wrong_node"])]
    #[arg(value_parser = clap::value_parser!(u64).range(2..=2_000))]
    pub endpoint_ms: Option<u64>,
    /// That endpoint has each block only this many milliseconds after the chain.
    #[arg(long, value_name = "MS", requires = "endpoint_ms", value_parser = clap::value_parser!(u64).range(1..=12_000))]
    pub block_delay_ms: Option<u64>,
    /// Announce a local block builder that loses every fifth block, and check that all batches reach the chain through it.
    #[arg(long, conflicts_with_all = ["full_chain", "reaction"])]
    pub private: bool,
    /// After the counted slots, add a second target chain to the stake on L1, with a workflow that watches the first one.
    #[arg(long, conflicts_with_all = ["byzantine", "dissenting", "standby", "link_ms", "mute_aggregator", "full_chain"])]
    pub second_target: bool,
    /// Give the operators only the processor time that the chain and the aggregator leave, as if these had machines of their own.
    /// Otherwise overloaded operators slow the chain down. Other programs on this machine come first, too.
    #[arg(long)]
    pub chain_first: bool,
    /// Number of further workflows that watch a token and never act. Except on a full chain, 1% of them see a change in
    /// each slot. Default: none, or an untouched one for each account with --age-days.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(..=100_000))]
    pub watchers: Option<u64>,
    /// Number of vaults, whose workflows the operators run at a DittoEntryPoint.
    #[arg(long, default_value_t = 0, value_name = "N", value_parser = clap::value_parser!(u64).range(..=1_000))]
    pub vaults: u64,
    /// Length of a slot, in seconds.
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    pub slot_seconds: u64,
    /// Measure this machine first, and lengthen the slots if it is too slow or too busy for a network of the demo's size.
    #[arg(long, conflicts_with_all = ["find_limit", "overload", "measure_workers", "pin_lag_seconds"])]
    pub fit_slots: bool,
    /// The gas limit of the chain's one-second blocks.
    #[arg(long, default_value_t = BLOCK_GAS, value_name = "GAS")]
    #[arg(value_parser = clap::value_parser!(u64).range(30_000_000..=1_000_000_000))]
    pub block_gas: u64,
    /// Seconds between a slot's pin and its start. Default: the shortest that the blocks allow or, with
    /// irregular blocks or a faulty endpoint, a second more than a slot.
    #[arg(long, value_name = "SECONDS")]
    pub pin_lag_seconds: Option<u64>,
    /// Seed of all keys: the same seed gives the same network. Two on one machine need different seeds.
    #[arg(long, default_value = "ditto")]
    pub seed: String,
    /// Write the report as JSON to this file.
    #[arg(long)]
    pub report: Option<PathBuf>,
    /// Keep running after the counted slots, until Ctrl-C.
    #[arg(long)]
    pub keep: bool,
    /// Directory for configurations, keys, state and logs. Default: a temporary directory, removed after a
    /// successful run, unless `--keep` is given.
    #[arg(long)]
    pub dir: Option<PathBuf>,
    /// Directory of `ditto-operator` and `ditto-aggregator`. Default: next to this executable.
    #[arg(long)]
    pub bin_dir: Option<PathBuf>,
    /// Path of anvil. Default: npm's (`node_modules/@foundry-rs`), then the one in PATH.
    #[arg(long)]
    pub anvil: Option<PathBuf>,
    /// Print only errors.
    #[arg(long)]
    pub quiet: bool,
    /// End with a summary that fits one screen, without the tables of time, gas and payments.
    #[arg(long)]
    pub brief: bool,
    /// Log filter of the nodes, as in `telemetry.log.filter`. The default includes the outcome of each task and
    /// batch, for the analysis of failed runs.
    #[arg(long, value_name = "FILTER", default_value = "info,ditto_operator=debug,ditto_aggregator=debug")]
    pub log: String,
    /// Seconds until operators and aggregator must be ready.
    #[arg(long, default_value_t = 60)]
    pub ready_seconds: u64,
    /// Kill (SIGKILL) the operator elected for this counted slot, from 0, just before the slot starts.
    #[arg(long, value_name = "SLOT")]
    pub kill_elected_at: Option<u64>,
    /// Kill (SIGKILL) an executor of vaults' workflows early in its turn, in this counted slot, from 0, or soon after.
    #[arg(long, value_name = "SLOT", requires = "vaults")]
    pub kill_executor_at: Option<u64>,
    /// Kill the aggregator (SIGKILL) this often during the counted slots, while it works and while it recovers, and
    /// restart it each time.
    #[arg(long, default_value_t = 0, value_name = "N")]
    pub kill_aggregator: u64,
    /// Start a second aggregator as standby, with the first operator's delegated signer. Otherwise only the
    /// operators replace the aggregator.
    #[arg(long)]
    pub standby: bool,
    /// Kill the aggregator at the start of this counted slot, from 0, without a restart: from then on a standby or
    /// the operators submit.
    #[arg(long, value_name = "SLOT")]
    pub lose_aggregator_at: Option<u64>,
    /// Start a second chain with the operators' stake, and move it at the start of this counted slot, from 0: the first
    /// operator loses all of it, the last honest one gets twice as much. The operators certify the resulting powers.
    #[arg(long, value_name = "SLOT", conflicts_with_all = ["standby", "dissenting"])]
    pub move_stake_at: Option<u64>,
    /// Number of that chain's blocks for which withdrawn stake can still be slashed. On Ethereum 100800 (14 days).
    #[arg(long, default_value_t = 10, value_name = "BLOCKS", value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub unbonding_blocks: u32,
    /// Start this many of the operators from `ditto-byzantine`, which lies, withholds and equivocates. Unless there is a
    /// standby, a second chain has the operators' stake, and convicted operators are slashed.
    #[arg(long, default_value_t = 0, value_name = "N")]
    pub byzantine: u64,
    /// Start this many more from `ditto-byzantine` that each reject another third of the workflows, and are
    /// otherwise honest: the votes on a batch disagree, and it must be decided in parts.
    #[arg(long, default_value_t = 0, value_name = "N", value_parser = clap::value_parser!(u64).range(0..=3))]
    pub dissenting: u64,
    /// Make the aggregator accept votes but submit nothing, by setting its maximum fee too low: the operators must
    /// submit.
    #[arg(long)]
    pub mute_aggregator: bool,
    #[command(flatten)]
    pub congestion: crate::congestion::CongestionOptions,
    /// Make blocks at irregular times: up to two seconds after the previous one, sometimes after four.
    #[arg(long, conflicts_with = "rest_at")]
    pub late_blocks: bool,
    /// Stop the chain at the start of this counted slot, from 0, for a while.
    #[arg(long, value_name = "SLOT")]
    pub rest_at: Option<u64>,
    /// Seconds for which the chain stops.
    #[arg(long, default_value_t = 8, value_name = "SECONDS", requires = "rest_at")]
    pub rest_seconds: u64,
    /// Make the first operator's RPC node return wrong values: every balance is one wei too high.
    #[arg(long)]
    pub wrong_node: bool,
    #[command(flatten)]
    pub endpoint: crate::endpoint::Faults,
    /// Found the network and publish its workflows this many days before the nodes start.
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u64).range(1..=3_650))]
    #[arg(conflicts_with_all = ["vaults", "byzantine", "move_stake_at", "setup_only"])]
    pub age_days: Option<u64>,
    /// Seconds between two blocks, once the workflows are published. Slots should be at least as long.
    #[arg(long, default_value_t = 1, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=60))]
    #[arg(conflicts_with_all = ["late_blocks", "rest_at"])]
    pub block_seconds: u64,
    /// Publish another workflow, whose account has a deposit for about this many operations. Its occurrences are
    /// not counted.
    #[arg(long, value_name = "OPERATIONS")]
    pub runs_dry_after: Option<u64>,
    /// Limit the attesters: for every slot, this many seats are drawn among the operators, by stake, and only their
    /// owners vote. 0: no limit.
    #[arg(long, default_value_t = 0, value_name = "SEATS", value_parser = clap::value_parser!(u16).range(..=256))]
    pub max_attesters: u16,
    /// Publish another workflow, which alternates between an endless loop and an error. Its occurrences are not
    /// counted.
    #[arg(long)]
    pub hostile_workflow: bool,
    /// Write the running nodes to this file, for Prometheus (`file_sd_configs`). Its directory must exist.
    #[arg(long, value_name = "FILE")]
    pub targets: Option<PathBuf>,
    /// Prepare chain, contracts, operators, accounts and workflows, print the addresses, and start no node.
    #[arg(long)]
    pub setup_only: bool,
    /// More of the operators' `[sandbox]` table, for tests.
    #[arg(skip)]
    pub sandbox: toml::Table,
    /// The first operators' `[workers]` tables.
    #[arg(skip)]
    pub workers: Vec<toml::Table>,
}

impl Options {
    /// Whether power follows stake, so that operators certify internal messages: to move stake, to slash liars, or to
    /// judge a killed executor. A standby sends from an operator's account.
    #[must_use]
    pub fn has_stake(&self) -> bool {
        let judges = self.kill_executor_at.is_some() && self.dissenting == 0;
        self.second_target || self.move_stake_at.is_some() || (!self.standby && (self.byzantine > 0 || judges))
    }

    /// Seconds between a slot's pin and its start.
    #[must_use]
    pub fn pin_lag(&self) -> u64 {
        let is_regular = !self.late_blocks && self.slot_seconds.is_multiple_of(self.block_seconds);
        let is_prompt = self.endpoint == crate::endpoint::Faults::default();
        let may_be_short = is_regular && is_prompt;
        // A pin among several blocks of one second needs a successor.
        let shortest = u64::from(self.block_seconds > 1 || self.block_ms.is_some());
        self.pin_lag_seconds.unwrap_or(if may_be_short { shortest } else { self.slot_seconds + 1 })
    }

    /// The seconds by which slots begin after a multiple of their length. Pin times are then those of blocks. Where it
    /// is possible, a full minute is also the time of the block that executes its slot.
    pub(crate) fn slot_offset(&self) -> u64 {
        match self.pin_lag() {
            0 => u64::from(self.slot_seconds == 2 && self.block_seconds == 1),
            lag if lag < self.block_seconds => lag,
            _ => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_pin_lag_is_short_only_where_blocks_are_on_time() {
        let lag = |arguments: &[&str]| Options::parse_from([&["ditto-devnet"], arguments].concat()).pin_lag();
        assert_eq!((lag(&[]), lag(&["--slot-seconds", "12"])), (0, 0));
        assert_eq!(lag(&["--slot-seconds", "12", "--block-seconds", "12"]), 1);
        assert_eq!(lag(&["--late-blocks"]), 3);
        assert_eq!(lag(&["--pin-lag-seconds", "1"]), 1);
    }

    #[test]
    fn a_search_tries_many_workflows_by_default() {
        let most = |arguments: &[&str]| Options::parse_from([&["ditto-devnet"], arguments].concat()).workflows;
        assert_eq!((most(&[]), most(&["--find-limit"])), (24, 1_024));
        assert_eq!(most(&["--find-limit", "--workflows", "64"]), 64);
    }
}
