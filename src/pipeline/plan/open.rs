//! Step 1: opens a slot. Reads the operator set, the quorum rule and the terms at the slot's pins, and elects the
//! performers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{
    ChainConfig, ContractsConfig, Head, Heads, RpcError, SetError, SetReader, routine_call, slot_opens, task_rule,
};
use ditto_daemon::stage::{Deadline, Outcome};
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::committee::{Electorate, Eligibility};
use ditto_protocol::edition::OutsideEdition;
use ditto_protocol::election::performers;
use ditto_protocol::network::{NetworkConfig, announced_chains, reads_chain};
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::proposed_pins;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::terms::Terms;
use ditto_workflow::reads::ReadCache;
use ditto_workflow::slot::Chains;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::Level;

use crate::observe::slot_stats::SlotStats;
use crate::pipeline::at_pin::terms_at;
use crate::slashing_protection::Journal;
use crate::slot_state::context::SlotContext;
use crate::slot_state::delay::Delay;

/// An operation that begins later than this part of the slot is too late for the last rank's proposal.
const LAST_START_PERCENT: u64 = 120;

/// Why a slot has no plan. Its occurrences return with the next attempt.
#[derive(Debug, thiserror::Error)]
pub(super) enum NoPlan {
    /// The operator waits, so this is no fault.
    #[error(transparent)]
    OutsideEdition(#[from] OutsideEdition),
    #[error("{0}")]
    NoPin(String),
    #[error(
        "this operator has not read the announcement recently enough to know the slot's rules: see the check `announcement`"
    )]
    NoRules,
    #[error("it has ended, and later slots are waiting")]
    Behind,
    #[error(transparent)]
    Set(#[from] SetError),
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

impl NoPlan {
    /// Whether the cause is an endpoint, which may answer a moment later.
    pub(super) fn is_transient(&self) -> bool {
        matches!(self, Self::Rpc(_) | Self::Set(SetError::Rpc(_)))
    }

    /// The stage's outcome, for its metrics.
    pub(super) fn outcome(&self) -> Outcome {
        match self {
            Self::OutsideEdition(_) => "outside_edition",
            Self::NoPin(_) | Self::Behind => "no_pin",
            Self::Set(_) => "no_set",
            Self::Rpc(_) | Self::NoRules => "rpc",
        }
    }

    /// Distinguishes faults in the log. Being behind has the outcome of a missing pin, but is another fault.
    pub(super) fn fault(&self) -> &'static str {
        match self {
            Self::Behind => "behind",
            _ => self.outcome(),
        }
    }

    /// The level and the text with which a new fault is logged. `trouble` says why no endpoint answers, if none does.
    ///
    /// Skipping a slot to catch up is normal, unless the endpoints are down.
    pub(super) fn log_entry(&self, trouble: Option<&str>) -> (Level, String) {
        match (self, trouble) {
            (Self::Behind, None) => (Level::INFO, self.to_string()),
            (Self::Behind, Some(trouble)) => (Level::WARN, format!("{self}; {trouble}")),
            _ => (Level::WARN, self.to_string()),
        }
    }
}

/// Opens slots.
pub struct Opener {
    /// The network's rules.
    pub network: Arc<NetworkConfig>,
    /// The chains' configuration.
    pub configs: Arc<BTreeMap<u64, ChainConfig>>,
    /// Ditto's contracts on the target chain.
    pub contracts: ContractsConfig,
    /// The slots' clock.
    pub clock: SlotClock,
    /// The chains' endpoints.
    pub chains: Arc<Chains>,
    /// The chains' heads.
    pub heads: Arc<BTreeMap<u64, Heads>>,
    /// Cache of chain reads.
    pub reads: Arc<ReadCache>,
    /// Operator sets.
    pub sets: SetReader,
    /// The peers that the p2p network admits, by the operator set.
    pub admitted: AcceptedSets,
    /// Notified when the operator set changes, so that peers are checked again.
    pub set_changed: Arc<Notify>,
    /// This operator's consensus key.
    pub own_key: PublicKey,
    /// The slashing-protection journal, which signs nothing for some slots after a start.
    pub journal: Journal,
    /// Statistics of recent slots.
    pub stats: Arc<SlotStats>,
}

impl Opener {
    /// The delay of a slot whose plan begins now.
    pub(super) fn delay(&self, slot: Slot) -> Delay {
        let lateness = Duration::from_millis(self.clock.since_ms(slot));
        Delay::new(&self.network, slot, lateness, self.round_trip(self.network.target_chain))
    }

    pub(super) fn round_trip(&self, chain: u64) -> Duration {
        ditto_chain::round_trip(self.chains[&chain].rpc())
    }

    /// Opens a slot at these pins.
    pub(super) async fn open(
        &self,
        slot: Slot,
        head: Head,
        pins: Vec<Pin>,
        delay: Delay,
    ) -> Result<SlotContext, NoPlan> {
        let target = &self.chains[&self.network.target_chain];
        if let Some(heads) = self.heads.get(&self.network.target_chain) {
            slot_opens(heads, head);
        }
        let reading = async {
            futures::try_join!(
                async { self.sets.accepted(&head).await.map_err(NoPlan::from) },
                async { self.rule(&head).await.map_err(NoPlan::from) },
                async { terms_at(&self.network, target.rpc(), slot, &head).await.map_err(NoPlan::from) },
            )
        };
        // Later, the slot's results are not used, and the next slot must not wait for an endpoint's pause.
        let timeout = self.clock.until(slot, delay.last_proposal(&self.network).as_millis() as u64);
        let read = tokio::time::timeout(timeout, reading).await;
        let ((set, earlier_sets), rule, terms) = read.unwrap_or_else(|_| Err(NoPlan::NoPin(self.why_no_head())))?;
        // Former members stay admitted as long as their earlier votes count.
        if self.admitted.replace(std::iter::once(set.clone()).chain(earlier_sets).collect()) {
            tracing::info!(set = set.id, members = set.members.len(), "the admitted operators have changed");
            // Once for every set, because waiting for governance may take days.
            if set.by_key(&self.own_key).is_none() {
                tracing::warn!(slot, set = set.id, "this operator is not in the current set: it only watches");
            }
            self.set_changed.notify_one();
        }
        let context = SlotContext { terms, ..self.context(slot, head, pins, set, &rule, delay) };
        measure_power(&context.set, context.own_index);
        Ok(context)
    }

    /// Records this operator's rank in a slot, and whether it attests.
    pub(super) fn record_role(&self, context: &SlotContext) {
        let slot = context.slot;
        let attests = context.own_eligibility == Eligibility::Attests
            && self.journal.opens().is_ok_and(|first| first <= slot)
            && !self.network.contradicts(slot);
        self.stats.set_extension(context.extension);
        self.stats.note(slot, |counts| {
            counts.rank = context.own_rank;
            counts.attests = attests;
        });
        let chains = self.configs.keys().copied().chain(announced_chains(&self.network).into_keys());
        let mut read = chains.filter(|chain| reads_chain(&self.network, *chain, slot));
        let unpinned = read.find(|chain| !context.pins.iter().any(|pin| pin.chain_id == *chain));
        self.stats.participation.planned(slot, context.own_eligibility, unpinned);
    }

    /// Records a slot without a plan. The last known set shows whether this operator was a performer in it.
    pub(super) fn record_missed(&self, slot: Slot) {
        metrics::counter!("ditto_operator_slots_missed_total").increment(1);
        let accepted = self.admitted.get();
        let set = accepted.current().and_then(|set| Some((set, set.by_key(&self.own_key)?.0)));
        let rank = set.and_then(|(set, own)| {
            performers(set, slot, self.network.at(slot).ranks).iter().position(|rank| *rank == own)
        });
        self.stats.note(slot, |counts| {
            counts.rank = rank;
            counts.missed = true;
        });
    }

    /// Why the target chain cannot be read.
    fn why_no_head(&self) -> String {
        let heads = self.heads.get(&self.network.target_chain);
        heads.map_or_else(|| "the target chain is not followed".into(), |heads| heads.lacking(self.clock.now_ms()))
    }

    /// The attesters and the quorum, by governance's settings at the pin.
    async fn rule(&self, head: &Head) -> Result<TaskRule, RpcError> {
        let id = self.network.task_definition;
        let target = &self.chains[&self.network.target_chain];
        let call = AttestationCenter::taskDefinitionCall { id };
        let definition = routine_call(target.rpc(), self.contracts.attestation_center, &call, head.hash).await?;
        Ok(task_rule(id, &definition))
    }

    fn context(
        &self,
        slot: Slot,
        head: Head,
        pins: Vec<Pin>,
        set: Arc<OperatorSet>,
        rule: &TaskRule,
        delay: Delay,
    ) -> SlotContext {
        let ranks = performers(&set, slot, self.network.at(slot).ranks);
        let own_index = set.by_key(&self.own_key).map(|(index, _)| index);
        let electorate = Electorate::new(&set, rule, slot);
        let slot_ms = self.network.slot_seconds * 1_000;
        let validity = slot_ms * self.network.validity_in(slot);
        let extended = |ms| Deadline::after(self.clock.until(slot, ms + delay.extension.as_millis() as u64));
        let last_result = delay.last_result(&self.network, slot);
        SlotContext {
            slot,
            terms: Terms::default(),
            start_seconds: self.network.schedule().start_seconds(slot),
            head,
            pins_hash: hash_pins(&proposed_pins(&pins, self.network.target_chain)),
            reads: Arc::new(self.reads.slot(slot, &pins)),
            own_rank: own_index.and_then(|own| ranks.iter().position(|ranked| *ranked == own)),
            own_index,
            funds: Default::default(),
            room: Arc::default(),
            own_eligibility: own_index.map_or(Eligibility::Powerless, |own| electorate.eligibility(own)),
            electorate: Some(electorate),
            ranks,
            pins,
            set,
            extension: delay.extension,
            round_trip: delay.round_trip,
            end: extended(slot_ms),
            proposed_until: extended(slot_ms * LAST_START_PERCENT / 100),
            results_until: Deadline::after(self.clock.until(slot, last_result.as_millis() as u64)),
            expected_by: delay.expected_by(&self.network, slot),
            votes_until: Deadline::after(self.clock.until(slot, validity)),
            early_until: None,
            gate: Arc::default(),
            bytes: Default::default(),
            derived: Default::default(),
            nonces: Default::default(),
            hints: Arc::default(),
            sponsors: Arc::default(),
            unplanned: None,
            finished: CancellationToken::new(),
        }
    }
}

/// Exports the weight of this operator's vote. A power has up to 96 bits; a double is exact enough for a graph.
#[allow(clippy::cast_precision_loss)]
fn measure_power(set: &OperatorSet, own_index: Option<usize>) {
    let own = own_index.and_then(|index| set.members.get(index)).map_or(0, |member| member.power);
    metrics::gauge!("ditto_operator_set_id").set(f64::from(set.id));
    metrics::gauge!("ditto_operator_own_power").set(own as f64);
    metrics::gauge!("ditto_operator_total_power").set(set.total_power as f64);
}

#[cfg(test)]
pub(super) mod tests;
