//! The pipeline's configuration: the tables that both daemons have, and their defaults.

use std::time::Duration;

use ditto_chain::{Heads, RpcUrl};
use ditto_daemon::stage::StageConfig;
use ditto_daemon::store::WriterConfig;
use ditto_protocol::network::Route;
use serde::{Deserialize, Serialize};

/// The tables that configure the pipeline, wherever it runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tuning {
    pub stages: StagesConfig,
    /// Limits on messages from peers.
    pub collection: CollectionConfig,
    /// Timing of vote verification, and bans.
    pub verification: VerificationConfig,
    /// How certificates are submitted.
    pub submission: SubmissionConfig,
    pub ledger: LedgerConfig,
    /// Storage of proven faults.
    pub evidence: EvidenceConfig,
}

/// The `[standby]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StandbyConfig {
    /// 0: this is the network's aggregator, with its key. From 1 on: a standby. It collects the same votes with the
    /// key of an operator's delegated signer, and after the contract's deadline submits what the aggregator and the
    /// standbys before it have not.
    pub rank: u64,
    /// Delay between consecutive standbys, in seconds of the chain's time.
    pub step_seconds: u64,
}

impl Default for StandbyConfig {
    fn default() -> Self {
        Self { rank: 0, step_seconds: 2 }
    }
}

/// The `[stages]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StagesConfig {
    /// Messages from peers.
    pub collect: StageConfig,
    /// Votes to check; `workers` are threads.
    pub verify: StageConfig,
    /// Requests to attesters; `workers` are gossiped at once.
    pub ask: StageConfig,
    /// Verified votes; `workers` batches are recorded at once, and share disk syncs.
    pub aggregate: StageConfig,
    /// Certificates; `workers` are prepared at once.
    pub submit: StageConfig,
    /// Transactions that wait for their receipts. It always has one worker.
    pub confirm: StageConfig,
    /// Milliseconds that a shutdown waits for the stages to drain.
    pub drain_ms: u64,
}

impl Default for StagesConfig {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(2, std::num::NonZero::get);
        Self {
            // Eight votes from each of a thousand attesters; a vote is under 1 KB.
            collect: StageConfig::waiting(8_192, 1),
            verify: StageConfig::waiting(8_192, cores),
            ask: StageConfig::waiting(256, 4),
            aggregate: StageConfig::waiting(256, 32),
            // A certificate waits for those before it in its proposal, which must not queue behind it.
            submit: StageConfig::waiting(256, 32),
            confirm: StageConfig::waiting(256, 1),
            drain_ms: 10_000,
        }
    }
}

/// The `[collection]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CollectionConfig {
    /// Most known batches; further ones are refused and counted.
    pub max_batches: usize,
    /// Most different proposals accepted from one performer for one slot. More than one is a fault, but the honest
    /// half of the network may have seen the second one first.
    pub max_proposals_per_performer: usize,
    /// Most votes kept for unknown batches.
    pub parked_votes: usize,
    /// Most of them from one peer.
    pub parked_votes_per_peer: usize,
    /// Milliseconds for which such a vote is kept.
    pub park_ms: u64,
    /// Most gossiped votes accepted in one attester's name for one batch: they name an author without proof.
    pub gossiped_votes_per_attester: u8,
    /// How many slots a proposal may be ahead of this node's clock.
    pub slots_ahead: u64,
}

impl Default for CollectionConfig {
    fn default() -> Self {
        Self {
            max_batches: 1_024,
            max_proposals_per_performer: 2,
            parked_votes: 4_096,
            parked_votes_per_peer: 256,
            park_ms: 2_000,
            gossiped_votes_per_attester: 3,
            slots_ahead: 1,
        }
    }
}

/// The `[verification]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct VerificationConfig {
    /// Milliseconds that votes with a quorum wait for more votes: the more members sign, the fewer keys the
    /// contract must subtract. If everybody has voted, there is no wait.
    pub group_timer_ms: u64,
    /// Votes submitted beyond the quorum, in case operators are jailed before the transaction is mined.
    pub margin_votes: usize,
    /// Milliseconds that single tasks may have a quorum that no whole verdict vector has, before attesters are
    /// asked to vote in parts. Once everybody has voted, `group_timer_ms` applies instead.
    pub split_after_ms: u64,
    /// Milliseconds to wait for the answers before attesters are asked once more about the same tasks, in smaller
    /// parts. Once everybody who was asked has answered, there is no wait. Each part costs a round of votes and a
    /// transaction, so this is longer than an answer takes on a busy machine.
    pub split_again_after_ms: u64,
    /// Milliseconds of an operator's first ban for an invalid vote; each further ban is twice as long.
    pub ban_ms: u64,
    /// Longest ban, in milliseconds.
    pub ban_max_ms: u64,
    /// Milliseconds after a ban until the next one counts as the first again.
    pub ban_forget_ms: u64,
}

impl Default for VerificationConfig {
    fn default() -> Self {
        Self {
            group_timer_ms: 60,
            margin_votes: 1,
            split_after_ms: 400,
            split_again_after_ms: 2_000,
            ban_ms: 600_000,
            ban_max_ms: 86_400_000,
            ban_forget_ms: 604_800_000,
        }
    }
}

/// The `[submission]` table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SubmissionConfig {
    /// Highest fee offered, in wei per gas. If this key is not set, the default limits only the part of a fee that
    /// operations do not repay. If it is set, nothing is submitted above this base fee, unless `max_fee_is_net` is
    /// true.
    pub max_fee_wei: u64,
    /// Whether `max_fee_wei` limits only the part of a fee that operations do not repay. Default: true, unless
    /// `max_fee_wei` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_fee_is_net: Option<bool>,
    /// Lowest priority fee, in wei per gas.
    pub min_priority_fee_wei: u64,
    /// By how many percent a replacement's fees exceed those of the replaced transaction. Nodes require at least
    /// 10.
    pub fee_bump_percent: u64,
    /// Milliseconds after which an unmined transaction is replaced, if a block has left it out.
    pub stuck_ms: u64,
    /// Milliseconds between rebroadcasts of an unmined transaction.
    pub rebroadcast_ms: u64,
    /// Confirmations before a transaction's outcome counts, whoever sent it: the deepest reorganisation of the
    /// chain that is handled. 0: the receipt counts.
    pub confirmations: u64,
    /// Milliseconds between two checks for receipts.
    pub poll_ms: u64,
    /// Extra gas beyond what the contract requires, in percent; unused gas is not paid.
    pub gas_margin_percent: u64,
    /// Most unmined transactions. reth's pool accepts 16 from one sender.
    pub max_in_flight: u64,
    /// Most submission attempts per certificate.
    pub max_attempts: u32,
    /// Milliseconds until a certificate that could not be sent (it would revert, funds are missing, fees are too
    /// high) is tried again.
    pub retry_ms: u64,
    /// If an endpoint's latest block is older than this many seconds, the endpoint is behind: nothing is simulated
    /// there, and the next one is used. Longer than the chain's longest pause between two blocks.
    pub max_head_age_seconds: u64,
    /// Seconds of the chain's time after an operation's validity until it is written off.
    pub reorg_margin_seconds: u64,
    /// A batch whose operations pay less than this share of its submission cost, in percent, waits. 0: no batch
    /// waits, for chains where a transaction costs next to nothing.
    pub worth_percent: u64,
    /// Slots that such a batch waits, if at least one slot of validity remains after that; then it is submitted.
    pub wait_slots: u64,
    /// Relays (http or https) that receive the transactions instead of the chain's endpoints: the first that
    /// answers. Reads still use the chain's endpoints.
    #[serde(deserialize_with = "ditto_chain::urls")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub rpc: Vec<RpcUrl>,
    /// Block builders (http or https) that each receive the transactions as bundles. Default: those that the network
    /// announces, unless `rpc` is set. An empty list uses none.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "ditto_chain::optional_urls")]
    #[schemars(extend("type" = ["array", "string"]))]
    pub builders: Option<Vec<RpcUrl>>,
    /// A batch that this many blocks have left out of its bundles goes to `rpc` or the public pool. Default: never or,
    /// with the announced builders, as announced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_after_blocks: Option<u64>,
}

impl Default for SubmissionConfig {
    fn default() -> Self {
        Self {
            max_fee_wei: 200_000_000_000,
            max_fee_is_net: None,
            min_priority_fee_wei: 1_000_000,
            fee_bump_percent: 15,
            stuck_ms: 6_000,
            rebroadcast_ms: 2_000,
            confirmations: 0,
            poll_ms: 250,
            gas_margin_percent: 15,
            max_in_flight: 16,
            max_attempts: 3,
            retry_ms: 1_000,
            max_head_age_seconds: 60,
            reorg_margin_seconds: 2,
            worth_percent: 0,
            wait_slots: 1,
            rpc: Vec::new(),
            builders: None,
            public_after_blocks: None,
        }
    }
}

/// The `[ledger]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LedgerConfig {
    /// Slots for which an ended task is kept.
    pub keep_slots: u64,
    /// Most tasks kept; the oldest ended ones are removed first. The default takes about a gigabyte, which is read at
    /// every start.
    pub keep_tasks: u64,
    /// Most changes per disk sync, and most that wait.
    pub writer: WriterConfig,
}

impl Default for LedgerConfig {
    fn default() -> Self {
        // Two weeks of two-second slots. About a gigabyte, which every start reads.
        Self { keep_slots: 604_800, keep_tasks: 2_000_000, writer: WriterConfig::default() }
    }
}

/// The `[evidence]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EvidenceConfig {
    /// Most proofs stored per operator and kind of fault, in files. A further one replaces a proof that is a day old, or is
    /// only counted.
    pub per_operator: usize,
    /// Most bytes of all stored proofs together. A proof then replaces those of less serious faults.
    pub max_bytes: u64,
}

impl Default for EvidenceConfig {
    fn default() -> Self {
        // A vote on 256 tasks takes about 100 kB.
        Self { per_operator: 16, max_bytes: 64 * 1024 * 1024 }
    }
}

impl SubmissionConfig {
    /// Sets the defaults that depend on whether a source has set `max_fee_wei`.
    pub fn resolve(&mut self, is_max_fee_set: bool) {
        if !is_max_fee_set {
            self.max_fee_is_net.get_or_insert(true);
        }
    }

    /// The highest fee of a transaction whose operations repay this much. Both are in wei per gas.
    pub(crate) fn ceiling(&self, repaid: u128) -> u64 {
        let repaid = if self.max_fee_is_net == Some(true) { repaid } else { 0 };
        self.max_fee_wei.saturating_add(u64::try_from(repaid).unwrap_or(u64::MAX))
    }

    /// Refuses values that are well-formed but cannot work; returns the key and the reason.
    ///
    /// # Errors
    /// The first such value.
    pub fn check(&self) -> Result<(), (&'static str, &'static str)> {
        let at_least_one = [
            ("submission.max_fee_wei", self.max_fee_wei),
            ("submission.poll_ms", self.poll_ms),
            ("submission.max_attempts", u64::from(self.max_attempts)),
            ("submission.max_in_flight", self.max_in_flight),
            ("submission.retry_ms", self.retry_ms),
            ("submission.stuck_ms", self.stuck_ms),
            ("submission.rebroadcast_ms", self.rebroadcast_ms),
            ("submission.max_head_age_seconds", self.max_head_age_seconds),
        ];
        if let Some((key, _)) = at_least_one.iter().find(|(_, value)| *value == 0) {
            return Err((key, "zero; give at least 1"));
        }
        if self.fee_bump_percent < 10 {
            return Err((
                "submission.fee_bump_percent",
                "nodes refuse a replacement that pays less than 10 percent more",
            ));
        }
        if self.confirmations > Heads::DEEPEST {
            return Err(("submission.confirmations", "more blocks than this node remembers; give at most 255"));
        }
        let is_http = |url: &RpcUrl| url.expose().starts_with("http://") || url.expose().starts_with("https://");
        let builders = self.builders.as_deref().unwrap_or_default();
        for (key, urls) in [("submission.rpc", &self.rpc[..]), ("submission.builders", builders)] {
            if !urls.iter().all(is_http) {
                return Err((key, "an entry is not an http(s) URL; it is not shown, because it may hold a credential"));
            }
        }
        if self.min_priority_fee_wei > self.max_fee_wei {
            return Err(("submission.min_priority_fee_wei", "more than `max_fee_wei` beside it; lower it"));
        }
        Ok(())
    }

    /// This node's builders and fallback, given the announced ones. `None` while it waits for those.
    pub(crate) fn route(&self, announced: Option<Route>) -> Option<Route> {
        let route = if let Some(urls) = &self.builders {
            Route { builders: urls.iter().map(|url| url.expose().to_owned()).collect(), public_after_blocks: None }
        } else if self.rpc.is_empty() {
            announced?
        } else {
            // Configured relays replace the announced builders.
            Route { builders: Vec::new(), public_after_blocks: None }
        };
        Some(Route { public_after_blocks: self.public_after_blocks.or(route.public_after_blocks), ..route })
    }

    pub(crate) fn poll(&self) -> Duration {
        Duration::from_millis(self.poll_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nodes_own_route_replaces_the_announced_one_and_its_fallback() {
        let of = |builder: Option<&str>, public_after_blocks| Route {
            builders: builder.into_iter().map(str::to_owned).collect(),
            public_after_blocks,
        };
        for (own, expected) in [
            ("{}", of(Some("https://a"), Some(2))),
            (r#"{"public_after_blocks":1}"#, of(Some("https://a"), Some(1))),
            (r#"{"builders":"https://b/KEY"}"#, of(Some("https://b/KEY"), None)),
            (r#"{"builders":[]}"#, of(None, None)),
            (r#"{"rpc":["https://relay"]}"#, of(None, None)),
        ] {
            let route =
                serde_json::from_str(own).map(|own: SubmissionConfig| own.route(Some(of(Some("https://a"), Some(2)))));
            assert_eq!(route.ok().flatten(), Some(expected), "{own}");
        }
        assert_eq!(SubmissionConfig::default().route(None), None);
    }
}
