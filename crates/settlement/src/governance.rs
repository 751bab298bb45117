//! Reads the accepted operator sets and the quorum rule from the target chain.
//!
//! [`Governance`] holds the last state; [`follow`] updates it with every head. If the chain cannot be read, the
//! last state remains in force, and the readiness checks say why.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{
    ContractsConfig, Head, Heads, Rpc, RpcError, SetError, SetReader, Settling, next_opened, routine_call, task_rule,
};
use ditto_p2p::Network;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::quorum::TaskRule;
use ditto_telemetry::Check;
use parking_lot::{Mutex, RwLock};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::ledger::Ledger;

/// Pause after a failed update.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Slots after which an idle standby reads at the head, because its operator has opened none.
const UNOPENED_SLOTS: u64 = 4;
/// Most electorates that are kept: those of the open slots under both accepted sets, and some more.
const MAX_ELECTORATES: usize = 64;

/// The last known sets and quorum rule. Cheap to clone; clones share the state.
#[derive(Clone, Debug, Default)]
pub struct Governance {
    sets: AcceptedSets,
    rule: Arc<RwLock<Option<TaskRule>>>,
    electorates: Arc<Mutex<Electorates>>,
}

/// Cached electorates by slot and set id, each with the set from which it was computed. Every vote needs one.
type Electorates = BTreeMap<(Slot, u32), (Arc<OperatorSet>, Arc<Electorate>)>;

impl Governance {
    /// Starts without a rule, so no vote counts until one is set.
    #[must_use]
    pub fn new(sets: AcceptedSets) -> Self {
        Self { sets, rule: Arc::default(), electorates: Arc::default() }
    }

    #[must_use]
    pub fn sets(&self) -> &AcceptedSets {
        &self.sets
    }

    /// The quorum rule; `None` until it is read, or while the task definition is inactive.
    #[must_use]
    pub fn rule(&self) -> Option<TaskRule> {
        *self.rule.read()
    }

    /// The operators whose votes count for the tasks of a slot under an accepted set; `None` if the set is not
    /// accepted, or there is no rule.
    #[must_use]
    pub fn electorate(&self, set_id: u32, slot: Slot) -> Option<(Arc<OperatorSet>, Arc<Electorate>)> {
        let rule = self.rule()?;
        let set = self.sets.get().set(set_id)?.clone();
        // Without a cap on attesters, all slots have the same electorate.
        let key = (if rule.max_attesters == 0 { 0 } else { slot }, set_id);
        let mut cache = self.electorates.lock();
        if let Some((source, electorate)) = cache.get(&key)
            && Arc::ptr_eq(source, &set)
            && *electorate.rule() == rule
        {
            return Some((set, electorate.clone()));
        }
        let electorate = Arc::new(Electorate::new(&set, &rule, slot));
        if cache.len() >= MAX_ELECTORATES {
            // Removes those of a replaced rule, then the oldest slot's.
            cache.retain(|_, (_, electorate)| *electorate.rule() == rule);
            if cache.len() >= MAX_ELECTORATES {
                cache.pop_first();
            }
        }
        cache.insert(key, (set.clone(), electorate.clone()));
        Some((set, electorate))
    }

    /// Replaces the accepted sets, of which the first is in force. Returns `false` if they are unchanged.
    fn accept(&self, sets: Vec<Arc<OperatorSet>>) -> bool {
        if let Some(current) = sets.first() {
            metrics::gauge!("ditto_aggregator_operator_set_id").set(f64::from(current.id));
        }
        self.sets.replace(sets)
    }

    pub fn set_rule(&self, rule: Option<TaskRule>) {
        *self.rule.write() = rule;
    }
}

/// Why sets or rule could not be read.
#[derive(Debug, thiserror::Error)]
enum ReadError {
    #[error("the endpoint is on chain {found}; `chains.{expected}.rpc` must point to chain {expected}")]
    WrongChain { found: u64, expected: u64 },
    #[error("task definition {id} is not active in the AttestationCenter; see `network.task_definition`")]
    Inactive { id: u16 },
    #[error(transparent)]
    Sets(#[from] SetError),
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

/// Dependencies of [`follow`].
pub struct Following {
    /// The target chain.
    pub rpc: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// The target chain's contracts.
    pub contracts: ContractsConfig,
    /// The time for which a new operator set settles before it takes over.
    pub settling: Settling,
    /// The task definition whose rule is read.
    pub task_definition: u16,
    /// Notified when the sets change.
    pub network: Network,
    /// Readiness check: whether the chain answers.
    pub chain_check: Check,
    /// Readiness check: whether the sets are known.
    pub set_check: Check,
}

/// An operator's standby. Without a batch, it reads at the pins of the operator's slots, which needs no request of its own.
/// Proposals name the set at such a pin. With a batch, it follows the head, where the contract checks certificates.
pub(crate) struct OperatorsStandby {
    pub ledger: Ledger,
    pub slot_seconds: u64,
}

impl OperatorsStandby {
    /// Waits for the next block to read after this one.
    async fn next_block(&self, heads: &mut Heads, last: Head) -> Option<Head> {
        let pins = heads.clone();
        let opened = async {
            loop {
                let pin = next_opened(&pins).await;
                if pin.number > last.number {
                    return pin;
                }
            }
        };
        let until = Instant::now() + Duration::from_secs(UNOPENED_SLOTS.saturating_mul(self.slot_seconds));
        let needed = async {
            loop {
                let head = next_head(heads).await;
                if self.ledger.open_batches() > 0 || Instant::now() >= until {
                    return head;
                }
            }
        };
        tokio::select! {
            biased;
            head = needed => head,
            pin = opened => Some(pin),
        }
    }
}

/// Waits for a head with a new timestamp.
async fn next_head(heads: &mut Heads) -> Option<Head> {
    if !heads.next_second().await {
        std::future::pending::<()>().await;
    }
    heads.latest()
}

/// Updates `governance` with every head until `stop`.
pub(crate) async fn follow(
    mut following: Following,
    standby: Option<OperatorsStandby>,
    governance: Governance,
    stop: CancellationToken,
) {
    let sets = SetReader::new(following.rpc.clone(), following.contracts.obls, following.settling);
    let mut is_chain_id_checked = false;
    let mut last: Option<Head> = None;
    let mut last_warning = String::new();
    let mut block = following.heads.latest();
    loop {
        let refreshed = match block {
            Some(head) if last != Some(head) => {
                last = Some(head);
                Some(following.refresh(&sets, &governance, head, &mut is_chain_id_checked).await)
            }
            Some(_) => None,
            None => {
                let reason = format!("no endpoint of chain {} answered yet", following.rpc.chain());
                following.chain_check.not_ready(reason);
                None
            }
        };
        match refreshed {
            Some(Ok(())) => {
                last_warning.clear();
                following.chain_check.ready();
                following.set_check.ready();
            }
            Some(Err(error)) => {
                let reason = error.to_string();
                match &error {
                    ReadError::Sets(SetError::Rpc(_)) | ReadError::Rpc(_) | ReadError::WrongChain { .. } => {
                        following.chain_check.not_ready(&*reason);
                    }
                    _ => {
                        following.chain_check.ready();
                        if governance.sets().get().current().is_none() || governance.rule().is_none() {
                            following.set_check.not_ready(&*reason);
                        }
                    }
                }
                // Each reason is logged once, not every second.
                if last_warning != reason {
                    tracing::warn!(%error, "cannot read operator sets and rules; trying again");
                    last_warning = reason;
                }
                last = None;
            }
            None => {}
        }
        let wait = async {
            let Some(last) = last else {
                tokio::time::sleep(RETRY_DELAY).await;
                return following.heads.latest();
            };
            match &standby {
                Some(standby) => standby.next_block(&mut following.heads, last).await,
                None => next_head(&mut following.heads).await,
            }
        };
        block = tokio::select! {
            () = stop.cancelled() => return,
            block = wait => block,
        };
    }
}

impl Following {
    async fn refresh(
        &self,
        sets: &SetReader,
        governance: &Governance,
        head: Head,
        is_chain_id_checked: &mut bool,
    ) -> Result<(), ReadError> {
        if !*is_chain_id_checked {
            let found = self.rpc.chain_id().await?;
            let expected = self.rpc.chain();
            if found != expected {
                return Err(ReadError::WrongChain { found, expected });
            }
            *is_chain_id_checked = true;
        }
        let call = AttestationCenter::taskDefinitionCall { id: self.task_definition };
        let read_definition = routine_call(&self.rpc, self.contracts.attestation_center, &call, head.hash);
        let (definition, accepted) = tokio::join!(read_definition, sets.accepted(&head));
        let definition = definition?;
        let rule = task_rule(self.task_definition, &definition);
        governance.set_rule(definition.active.then_some(rule));
        if !definition.active {
            return Err(ReadError::Inactive { id: self.task_definition });
        }
        let (current, previous) = accepted?;
        if governance.accept(std::iter::once(current.clone()).chain(previous).collect()) {
            let members = current.members.len();
            let power = current.total_power;
            tracing::info!(set = current.id, members, power, "operator set in force");
            self.network.recheck();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use ditto_telemetry::measured;

    use super::*;
    use crate::testing::{SLOT, operator_set};

    #[test_fork::test]
    fn an_electorate_is_cached_until_the_set_or_rule_changes() {
        let (sets, set) = (AcceptedSets::new(), operator_set(&[1; 9]));
        let governance = Governance::new(sets.clone());
        assert!(governance.electorate(1, SLOT).is_none());
        let in_force = || measured("ditto_aggregator_operator_set_id", &[]) as u64;
        assert_eq!(in_force(), 0);
        assert!(governance.accept(vec![set.clone()]) && !governance.accept(vec![set.clone()]));
        assert_eq!(in_force(), 1);
        assert!(governance.electorate(1, SLOT).is_none(), "the quorum rule is not known yet");
        let rule = TaskRule { max_attesters: 4, ..TaskRule::default() };
        governance.set_rule(Some(rule));
        let electorate = |slot| governance.electorate(1, slot).unwrap().1;
        let first = electorate(SLOT);
        assert!(Arc::ptr_eq(&first, &electorate(SLOT)));
        assert!(governance.electorate(2, SLOT).is_none(), "the operator set is another one");
        let others = (1..200).filter(|slot| electorate(SLOT + slot).seats() != first.seats()).count();
        assert!(others > 150, "every slot has its own committee");
        assert!(governance.electorates.lock().len() <= MAX_ELECTORATES);

        let jailed = first.seats().unwrap()[0];
        sets.replace(vec![Arc::new(set.without(|index| index == jailed))]);
        assert_eq!(electorate(SLOT).seats(), first.seats());
        assert_eq!((electorate(SLOT).weight(jailed), electorate(SLOT).total()), (0, 4 - first.weight(jailed)));
        governance.set_rule(Some(TaskRule::default()));
        assert_eq!(electorate(SLOT).seats(), None);
        assert!(Arc::ptr_eq(&electorate(SLOT), &electorate(SLOT + 1)), "without a cap all slots have the same");
    }
}
