//! `/status`: the state of a node in one JSON object. Both binaries use this format, and `top` reads it. Field
//! names contain the unit; unknown values are omitted. Amounts of wei and voting power are decimal strings, because
//! they may exceed the numbers of a JSON parser.

use std::collections::BTreeMap;

use ditto_chain::Head;
pub use ditto_daemon::health::CheckStatus;
pub use ditto_daemon::stage::StageStatus;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The response of `/status`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Status {
    /// `ditto-operator` or `ditto-aggregator`.
    pub binary: String,
    /// Its version.
    pub version: String,
    pub uptime_seconds: u64,
    /// Whether it can do its work.
    pub ready: bool,
    /// The readiness checks by name, with a reason where one fails.
    pub checks: BTreeMap<String, CheckStatus>,
    /// The readiness checks of an operator's standby for the aggregator; empty if it is not a standby. Voting does not
    /// depend on them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub standby: BTreeMap<String, CheckStatus>,
    pub network: String,
    /// The hash of the network's rules: nodes with different ids refuse each other.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network_id: Option<String>,
    /// EIP-155 id of the chain on which workflows execute.
    pub target_chain: u64,
    /// The id of the simulation engine: operators with different ids do not vote on each other's proposals.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub engine_id: Option<String>,
    /// The current slot by this machine's clock; `None` before slot 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slot: Option<u64>,
    /// Time since the slot's start.
    pub slot_elapsed_ms: u64,
    pub slot_seconds: u64,
    /// This operator's role in this slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleStatus>,
    /// The next slot in which this operator is the performer, if it is within the next 1,024 slots and the operator
    /// set stays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_turn: Option<TurnStatus>,
    /// The operator set in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operator_set: Option<SetStatus>,
    /// The configured chains, by id.
    pub chains: Vec<ChainStatus>,
    /// Connected and admitted peers, as `operator 0x…`, `aggregator 0x…` or `standby 0x…`.
    pub peers: Vec<String>,
    /// The addresses on which it listens for peers.
    pub listen: Vec<String>,
    /// The account that pays for transactions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceStatus>,
    /// The stages, in the order of the pipeline.
    pub stages: Vec<StageStatus>,
    /// The last vote of this operator, delivered or not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_vote: Option<Done>,
    /// The last certificate that this aggregator made, or that this operator saw on the chain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_certificate: Option<Done>,
    /// The last mined transaction of this aggregator, or of this operator as standby.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_submission: Option<Done>,
    /// How this operator follows the stake on L1, if it certifies operator sets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stake: Option<StakeStatus>,
    /// This operator's earnings, if the network pays operators.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub income: Option<IncomeStatus>,
    /// The executor of vaults' workflows, if this operator runs one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub executor: Option<ExecutorStatus>,
    /// The last slots, oldest first: a list for the operator, an object by slot for the aggregator.
    pub slots: Value,
    /// Fields of one binary only: public keys, addresses, open batches.
    #[serde(flatten)]
    pub more: Map<String, Value>,
}

/// The workflows in an operator's last plan: `workflows` in [`Status::more`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WorkflowsStatus {
    pub awake: usize,
    pub asleep: usize,
    /// Those that wait for their turn to be checked.
    pub queued: usize,
    /// How each chain with watched reads was followed: `access_lists`, `traces`, `reloading` or `polling`.
    pub changes: BTreeMap<u64, String>,
}

/// An operator's role in a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RoleStatus {
    /// `performer` (it may propose, by its rank), `attester`, or `watcher`: not in the operator set, or without power.
    pub name: String,
    /// The rank of a performer; 0 proposes first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rank: Option<usize>,
}

/// The next turn as performer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TurnStatus {
    pub slot: u64,
    pub in_seconds: u64,
}

/// The operator set in force.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SetStatus {
    pub id: u32,
    /// Its members.
    pub members: usize,
    /// Their total voting power.
    pub power: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_index: Option<usize>,
    /// This operator's voting power; 0 when it is jailed or not a member.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_power: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ChainStatus {
    /// EIP-155 id.
    pub id: u64,
    /// The latest block; `None` until an endpoint has answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head: Option<u64>,
    /// That block's age by this machine's clock. A high value means that the chain, its endpoint or the clock is
    /// wrong.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head_age_seconds: Option<u64>,
}

impl ChainStatus {
    /// The status of a chain with this latest block, at `now_ms` (Unix time).
    #[must_use]
    pub fn of(id: u64, head: Option<Head>, now_ms: u64) -> Self {
        Self {
            id,
            head: head.map(|head| head.number),
            head_age_seconds: head.map(|head| (now_ms / 1_000).saturating_sub(head.timestamp)),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BalanceStatus {
    pub address: String,
    /// Its balance in wei.
    pub wei: String,
    /// Time since it was read.
    pub age_seconds: u64,
}

/// An operator's part in certifying the powers that follow from stake on L1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StakeStatus {
    /// The last finalized block of L1 that it read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub l1_block: Option<u64>,
    /// Age of the block of L1 whose stakes the certified powers correspond to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub followed_age_seconds: Option<u64>,
    /// The power of this operator's stake, whether or not it wins a seat; absent when it is not registered on L1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub power: Option<String>,
    /// Rounds in a row for which no quorum signed what this operator signed.
    pub rounds_without_quorum: u64,
    /// Convictions of operators that governance can still refuse.
    pub refusable_convictions: u64,
    /// Final convictions for which L1 has not slashed yet.
    pub unslashed_convictions: u64,
    /// This operator is convicted, or barred on L1: its votes do not count.
    pub convicted: bool,
    /// Why it signed nothing in the last round.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub abstains: Option<String>,
}

/// An operator's earnings, as certified by the operators.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct IncomeStatus {
    /// The account that earns: the operator's controller.
    pub account: String,
    /// Total earnings.
    pub earned_wei: String,
    /// The unpaid part, which `ditto-operator rewards claim` claims.
    pub claimable_wei: String,
    /// The last certified epoch; 0 before the first.
    pub epoch: u64,
    /// Certified epochs in a row in which others earned and this operator did not, since its start.
    pub unpaid_epochs: u64,
    /// Epochs that are over and not certified.
    pub uncertified_epochs: u64,
    /// How many more epochs of average earnings the contract can pay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub funded_epochs: Option<u64>,
}

/// An executor's state at a `DittoEntryPoint`, and its activity since `since`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExecutorStatus {
    /// The delegated signer.
    pub executor: String,
    pub entry_point: String,
    /// Whether it is on duty now.
    pub on_duty: bool,
    /// The beginning of the counts, in Unix seconds. They outlast restarts if it has a state directory.
    pub since: u64,
    /// Confirmed transactions.
    pub transactions: u64,
    /// Workflows in them, by result.
    pub succeeded: u64,
    pub failed: u64,
    pub refused: u64,
    pub earned_wei: String,
    pub spent_wei: String,
    /// Block of the last success.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_run: Option<u64>,
    /// This executor's completed turns.
    pub turns: u64,
    /// Turns without a transaction, although a workflow was due or could not be checked.
    pub missed_turns: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_missed: Option<MissedTurn>,
}

impl ExecutorStatus {
    /// Whether the executor has ever been active at its entry point. If it is not now, it has left.
    #[must_use]
    pub fn took_part(&self) -> bool {
        self.transactions > 0 || self.turns > 0
    }
}

/// A missed turn.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MissedTurn {
    pub epoch: u32,
    /// The slot in that epoch, from 0.
    pub slot: u64,
    /// When it was over, in Unix seconds.
    pub at: u64,
    /// The reason and the suggested fix.
    pub reason: String,
}

/// The last action of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Done {
    /// Its slot, if it belongs to one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slot: Option<u64>,
    /// Its subject: a batch's id, a transaction's hash.
    pub what: String,
    /// Its result: `direct`, `gossiped`, `unasked`, `refused` or `undelivered` for a vote; the number of signers
    /// for a certificate; `mined` or `reverted` for a transaction.
    pub outcome: String,
    /// How long ago.
    pub age_seconds: u64,
}
