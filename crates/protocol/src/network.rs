//! The `[network]` table: rules that all nodes of a network must share.
//!
//! Two nodes with different rules would compute different operations and always disagree. So all rules are hashed
//! into [`NetworkConfig::id`], whose first bytes are part of the name of the p2p network
//! ([`NetworkConfig::realm`]).

mod batch_bytes;
mod batch_gas;
mod changes;
mod route;
mod starts;
mod timing;

use std::collections::BTreeSet;
use std::sync::Arc;

use alloy_core::primitives::{Address, B256, keccak256};
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};

pub use self::batch_bytes::{
    COMPRESSED_BATCH_BYTES, SMALL_BATCH_BYTES, compressed_bytes, compressed_bytes_alone, largest_transaction,
};
pub use self::batch_gas::{batched_gas, gas_excess};
pub use self::changes::{
    ChainChange, Change, Changes, added_chains, adopt_founding_chains, announced_chains, knows_rules, reads_chain,
    set_rules_unknown_from,
};
pub use self::route::{Route, adopt_route, announced_route, await_route};
pub use self::timing::{PAUSE_SLOTS, PinTimes};
use crate::clock::{Slot, SlotSchedule};
use crate::contracts::TargetChain;
use crate::edition::EditionStarts;
#[cfg(not(target_family = "wasm"))]
use crate::operators::Settling;
use crate::task::Task;

/// The founding rules of a network. Read those that a [`Change`] can set through [`Self::at`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NetworkConfig {
    /// The network's name, such as `mainnet` or `devnet-7`: 1 to 55 bytes.
    pub name: String,
    /// EIP-155 id of the target chain, where operations execute.
    pub target_chain: u64,
    /// Unix time at which slot 0 begins, in seconds.
    pub genesis_seconds: u64,
    /// Length of a slot, in seconds.
    pub slot_seconds: u64,
    /// The task definition under which operations are proposed.
    #[serde(default = "NetworkConfig::default_task_definition")]
    pub task_definition: u16,
    /// The address that submits certificates: the aggregator's.
    #[schemars(with = "String")]
    pub aggregator: Address,
    /// Milliseconds between the turns of fallback performers. The performer of rank r waits r times this long after its
    /// last result of the slot, and then proposes the tasks that nobody has proposed. Others ignore its proposals until
    /// the same delay has passed since the slot's start.
    #[serde(default = "NetworkConfig::default_fallback_delay")]
    pub fallback_delay_ms: u64,
    /// Number of operators that may propose in a slot: the elected performer and its fallbacks.
    #[serde(default = "NetworkConfig::default_ranks")]
    pub ranks: usize,
    /// Number of slots for which an operation is valid, beginning with the one in which it was proposed.
    #[serde(default = "NetworkConfig::default_validity")]
    pub validity_slots: u64,
    /// Most attempts to execute a run of a workflow with `overlap`, including the first one. Other workflows are
    /// retried for as long as their `late_hours` allow.
    #[serde(default = "NetworkConfig::default_attempts")]
    pub attempts: u64,
    /// Number of slots for which an event without an execution can still trigger a workflow with `overlap`. It does not
    /// limit other workflows.
    #[serde(default = "NetworkConfig::default_event_catch_up")]
    pub event_catch_up_slots: u64,
    /// Blocks of the target chain after which a new operator set comes into force: more than the chain needs for
    /// finality, so that all nodes agree on the set at every pin.
    #[serde(default = "NetworkConfig::default_set_settles")]
    pub set_settles_blocks: u64,
    /// Most tasks in a batch, up to 256.
    #[serde(default = "NetworkConfig::default_batch")]
    pub batch_tasks: usize,
    /// Most gas of a batch's transaction, as computed by [`NetworkConfig::transaction_gas`]. A transaction may use
    /// at most 16,777,216 (EIP-7825).
    #[serde(default = "NetworkConfig::default_batch_gas")]
    pub batch_gas: u64,
    /// Least gas for an operation's validation. The target chain's default applies if it is higher.
    #[serde(default = "NetworkConfig::default_verification_gas")]
    pub verification_gas: u64,
    /// Gas paid to the submitter for what the EntryPoint cannot measure: calldata, and the operation's share of the
    /// verification. The target chain's default applies if it is higher.
    #[serde(default = "NetworkConfig::default_pre_verification_gas")]
    pub pre_verification_gas: u64,
    /// Tip that operations offer the block's proposer, in wei per gas. The target chain's default applies if it is
    /// higher. A policy with a lower fee cap is refused.
    #[serde(default = "NetworkConfig::default_priority_fee")]
    pub priority_fee_wei: u64,
    /// The first slot of the protocol's second edition; unset: none. No edition begins before the previous one. Nodes
    /// need the first slots of earlier editions to read the past.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_2_from: Option<Slot>,
    /// The first slot of the third edition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_3_from: Option<Slot>,
    /// The first slot of the fourth edition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_4_from: Option<Slot>,
    /// The first slot of the fifth edition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_5_from: Option<Slot>,
    /// The first slot of the sixth edition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_6_from: Option<Slot>,
    /// The first slot of the seventh edition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_7_from: Option<Slot>,
    /// The first slot of the eighth edition, in which this release works.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_8_from: Option<Slot>,
    /// The first slot of the ninth edition, in which this release stops. Governance announces it with a later release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_9_from: Option<Slot>,
    /// Seconds after which a new operator set takes over. They replace [`Self::set_settles_blocks`] for sets that are
    /// committed from `edition_2_from` on, so that a chain with a new time between blocks changes nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_settles_seconds: Option<u64>,
    /// Replaces both `verification_gas` and the target chain's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_2_verification_gas: Option<u64>,
    /// Replaces both `pre_verification_gas` and the target chain's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_2_pre_verification_gas: Option<u64>,
    /// Replaces both `priority_fee_wei` and the target chain's default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition_2_priority_fee_wei: Option<u64>,
    /// The announced rules. An optional rule that is not set here has its announced value.
    #[serde(skip)]
    pub adopted: Adopted,
}

/// The announced rules from the last check. Clones share them, so that an announcement reaches every part of a
/// running node.
#[derive(Clone, Debug, Default)]
pub struct Adopted {
    /// The announced `[network]` table, of which only the optional rules apply.
    table: Arc<RwLock<Option<NetworkConfig>>>,
    /// The announced changes of rules.
    changes: Arc<RwLock<Changes>>,
    route: Arc<RwLock<route::RouteState>>,
    /// The chains that the announcement has a table for; `None` without an announcement.
    founding_chains: Arc<RwLock<Option<BTreeSet<u64>>>>,
    /// The first slot whose rules depend on an announcement that the node could not verify.
    rules_unknown_from: Arc<RwLock<Option<Slot>>>,
}

/// Announcements do not affect whether two configurations are equal.
impl PartialEq for Adopted {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Adopted {}

impl NetworkConfig {
    fn default_task_definition() -> u16 {
        1
    }

    fn default_fallback_delay() -> u64 {
        500
    }

    fn default_ranks() -> usize {
        3
    }

    fn default_validity() -> u64 {
        3
    }

    fn default_attempts() -> u64 {
        3
    }

    // Six attempts after the first one, with the other defaults: six minutes of twelve-second slots.
    fn default_event_catch_up() -> u64 {
        30
    }

    // A little more than two epochs, because Ethereum finalizes within 64 to 96 slots.
    fn default_set_settles() -> u64 {
        128
    }

    fn default_batch() -> usize {
        32
    }

    fn default_batch_gas() -> u64 {
        16_000_000
    }

    fn default_verification_gas() -> u64 {
        100_000
    }

    fn default_pre_verification_gas() -> u64 {
        60_000
    }

    fn default_priority_fee() -> u64 {
        1_000_000
    }

    /// The network's slots.
    #[must_use]
    pub fn schedule(&self) -> SlotSchedule {
        SlotSchedule { genesis_seconds: self.genesis_seconds, slot_seconds: self.slot_seconds }
    }

    /// Whether a key of the table is optional. A node that does not set such a rule follows the announcement, and the
    /// rule is no part of [`Self::id`].
    #[must_use]
    pub fn is_optional_rule(key: &str) -> bool {
        let is_edition = EditionStarts::default().iter().any(|(edition, _)| key == EditionStarts::key(edition));
        is_edition
            || matches!(
                key,
                "set_settles_seconds"
                    | "edition_2_verification_gas"
                    | "edition_2_pre_verification_gas"
                    | "edition_2_priority_fee_wei"
            )
    }

    /// Stores the announced table for all clones of these rules. Returns whether it is new.
    pub fn adopt_table(&self, announced: &Self) -> bool {
        let announced = Some(Self { adopted: Adopted::default(), ..announced.clone() });
        let mut table = self.adopted.table.write();
        let is_new = *table != announced;
        *table = announced;
        is_new
    }

    /// An optional rule's configured value, or else its announced one.
    pub(crate) fn optional_rule(&self, rule: impl Fn(&Self) -> Option<u64>) -> Option<u64> {
        rule(self).or_else(|| self.adopted.table.read().as_ref().and_then(&rule))
    }

    fn announced_editions(&self) -> EditionStarts {
        self.adopted.table.read().as_ref().map_or_default(EditionStarts::configured)
    }

    /// The editions' first slots: the configured ones, or else the announced ones.
    #[must_use]
    pub fn editions(&self) -> EditionStarts {
        EditionStarts::configured(self).or(self.announced_editions())
    }

    /// The edition of the protocol for a slot.
    #[must_use]
    pub fn edition(&self, slot: Slot) -> u32 {
        self.editions().edition(slot)
    }

    /// Whether the configured edition for a slot differs from the announced one, so that this node's votes do not count.
    #[must_use]
    pub fn contradicts(&self, slot: Slot) -> bool {
        let own = self.editions();
        self.announced_editions().or(own).edition(slot) != own.edition(slot)
    }

    /// The configured `set_settles_seconds`, or else the announced value.
    #[must_use]
    pub fn set_settles_seconds(&self) -> Option<u64> {
        self.optional_rule(|rules| rules.set_settles_seconds)
    }

    /// The delay before a new operator set takes over.
    #[must_use]
    #[cfg(not(target_family = "wasm"))]
    pub fn settling(&self) -> Settling {
        let since = self.editions().timed_settling_since().map(|from| self.schedule().start_seconds(from));
        Settling { blocks: self.set_settles_blocks, seconds: self.set_settles_seconds().zip(since) }
    }

    /// keccak256 over the rules, the target chain's contracts and its pin lag: equal on two nodes that can work
    /// together.
    ///
    /// The optional rules are left out, so the id stays the same when governance announces one.
    #[must_use]
    pub fn id(&self, target: impl Into<TargetChain>) -> B256 {
        let target = target.into();
        let mut founding = Self {
            edition_2_verification_gas: None,
            edition_2_pre_verification_gas: None,
            edition_2_priority_fee_wei: None,
            set_settles_seconds: None,
            ..self.clone()
        };
        EditionStarts::default().configure(&mut founding);
        // Numbers, strings and addresses always serialize.
        keccak256(serde_json::to_vec(&(founding, target.contracts, target.pin_lag_seconds)).unwrap_or_default())
    }

    /// The name of the p2p network, like a fork digest. It contains the start of [`Self::id`], so nodes with other
    /// rules notice this when they connect, instead of disagreeing in every slot.
    #[must_use]
    pub fn realm(&self, target: impl Into<TargetChain>) -> String {
        format!("{}.{}", self.name, alloy_core::hex::encode(&self.id(target)[..4]))
    }

    /// Most gas that submitting these tasks can take: the gas that the hook requires for the operations' limits,
    /// including the part that calls withhold (EIP-150), verification, and calldata at its highest price. Nodes
    /// that build, judge and submit batches all use this result.
    #[must_use]
    pub fn transaction_gas(tasks: &[Task]) -> u64 {
        tasks.iter().map(Self::task_gas).fold(Self::BATCH_OVERHEAD, u64::saturating_add)
    }

    /// A task's part of [`Self::transaction_gas`].
    #[must_use]
    pub fn task_gas(task: &Task) -> u64 {
        let limits = task.op.gas();
        let calldata =
            Self::calldata_gas(&task.op.call_data).saturating_add(Self::calldata_gas(&task.op.paymaster_and_data()));
        limits.saturating_add(limits / 15).saturating_add(calldata).saturating_add(Self::TASK_OVERHEAD)
    }

    /// Highest cost of an operation's call data in the transaction: EIP-2028's price of a non-zero byte, for every
    /// byte.
    #[must_use]
    pub fn calldata_gas(call_data: &[u8]) -> u64 {
        (call_data.len() as u64).saturating_mul(Self::CALLDATA_BYTE)
    }

    /// Gas of the transaction itself, signature, pairing and the call to the hook: 420,000 measured for a batch of
    /// one, rounded up.
    const BATCH_OVERHEAD: u64 = 500_000;
    /// Gas for hashing, copying and passing on one operation, and for the calldata around it.
    const TASK_OVERHEAD: u64 = 65_000;
    /// EIP-2028: price of a non-zero byte.
    const CALLDATA_BYTE: u64 = 16;

    /// Largest size of these tasks' transaction, signed and encoded, in bytes.
    #[must_use]
    pub fn transaction_bytes(tasks: &[Task]) -> usize {
        tasks.iter().map(Self::task_bytes).fold(Self::BATCH_BYTES, usize::saturating_add)
    }

    /// A task's part of [`Self::transaction_bytes`].
    #[must_use]
    pub fn task_bytes(task: &Task) -> usize {
        // Padded to whole words.
        let paymaster = task.op.paymaster_and_data().len().next_multiple_of(32);
        task.op.call_data.len().saturating_add(Self::OPERATION_BYTES).saturating_add(paymaster)
    }

    /// The largest transaction that endpoints accept into their mempools, in geth and reth. A larger one would
    /// never be sent, and would block every later nonce.
    pub const TRANSACTION_BYTES: usize = 128 * 1024;
    /// Most gas of a transaction (EIP-7825).
    pub const TRANSACTION_GAS: u64 = 1 << 24;
    /// The proposal, 64 batch hashes, a certificate of the largest set, and the transaction around them: 3,400,
    /// rounded up.
    const BATCH_BYTES: usize = 4 * 1024;
    /// ABI encoding of an operation without its call data: 16 words, its proof, its verdict, and the padding.
    pub const OPERATION_BYTES: usize = 16 * 32 + 32 + 1 + 31;

    /// Whether a batch is within the network's limits, and its transaction within those of endpoints.
    #[must_use]
    pub fn fits(&self, tasks: &[Task]) -> bool {
        tasks.len() <= self.batch_tasks
            && batch_gas::gas_excess(self, tasks).is_none()
            && Self::transaction_bytes(tasks) <= largest_transaction(self)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy_core::primitives::b256;

    use super::*;

    pub(super) fn network() -> NetworkConfig {
        serde_json::from_value(serde_json::json!({
            "name": "test", "target_chain": 31_337, "genesis_seconds": 1_700_000_000, "slot_seconds": 2,
            "aggregator": Address::repeat_byte(7),
        }))
        .unwrap()
    }

    #[test]
    fn optional_rules_leave_the_network_id_as_the_first_release_computes_it() {
        let target = TargetChain { contracts: None, pin_lag_seconds: 1 };
        let mut announced = NetworkConfig { set_settles_seconds: Some(1_800), ..network() };
        EditionStarts::from_fn(|_| Some(9)).configure(&mut announced);
        assert_eq!(announced.id(target), network().id(target));
        let first_release = b256!("e5b7ea3c2a4e15add9bc2bc49b9f641181d542dcccd0f6263f2483d659ce2799");
        assert_eq!(network().id(target), first_release);
    }

    #[test]
    fn sets_settle_by_seconds_only_where_they_are_announced_with_the_second_edition() {
        let settling = |edition_2_from, set_settles_seconds| {
            NetworkConfig { edition_2_from, set_settles_seconds, ..network() }.settling().seconds
        };
        assert_eq!([settling(None, Some(60)), settling(Some(9), None)], [None, None]);
        assert_eq!(settling(Some(9), Some(60)), Some((60, 1_700_000_018)));
    }

    #[test]
    fn announced_rules_apply_to_all_clones_unless_the_file_overrides_them() {
        let (silent, set) = (network(), NetworkConfig { edition_2_from: Some(9), ..network() });
        let stage = silent.clone();
        let announced = NetworkConfig { edition_2_from: Some(7), edition_2_priority_fee_wei: Some(5), ..network() };
        assert!(silent.adopt_table(&announced) && !silent.adopt_table(&announced));
        set.adopt_table(&announced);
        assert_eq!(stage.terms().priority_fee_wei, 5);
        assert_eq!(EditionStarts::configured(&stage), EditionStarts::default());
        assert_eq!([stage.edition(6), stage.edition(7)], [1, 2]);
        assert_eq!([set.edition(7), set.edition(9)], [1, 2]);
        assert_eq!([6, 7, 8, 9].map(|slot| set.contradicts(slot)), [false, true, true, false]);
        assert!(!silent.contradicts(7) && !network().contradicts(7));
    }
}
