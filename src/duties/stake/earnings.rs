//! Computes the operators' earnings, as one more message of a round.
//!
//! Adding up an epoch's certificates may take longer than a round, so it runs in the background. The result is the same
//! whenever it is computed: operators that are ready later sign it in a later round. Only the choice of how much the funds
//! cover depends on the round's block.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use ditto_chain::{Batcher, RpcError, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::EditionStarts;
use ditto_stake::bindings::handler::InternalTaskHandler::rewardsCall;
use ditto_stake::bindings::treasury::Rewards::{freeCall, lastCertifiedCall};
use ditto_stake::proofs::ProofReader;
use ditto_stake::rewards::{RewardsReader, Roots};
use ditto_stake::{Message, ReadError};
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

/// Longest time that a round waits for the computation.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Computes the operators' earnings.
pub struct Earnings {
    chain: Batcher,
    sets: Arc<SetReader>,
    /// The AttestationCenter whose certificates are paid.
    domain: SigningDomain,
    schedule: SlotSchedule,
    computed: Mutex<Option<Computation>>,
}

/// The candidates for the next root, or their computation.
struct Computation {
    inputs: Inputs,
    state: State,
}

/// A change of any of these needs a new computation.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Inputs {
    rewards: Address,
    certified: u64,
    due: u64,
}

enum State {
    Running(JoinHandle<Result<Roots, ReadError>>),
    Done(Roots),
}

impl Earnings {
    /// Reads this chain's certificates. `schedule` is that of its slots.
    #[must_use]
    pub fn new(chain: Batcher, obls: Address, domain: SigningDomain, schedule: SlotSchedule) -> Self {
        let sets = Arc::new(SetReader::new(chain.rpc().clone(), obls, 0));
        Self { chain, sets, domain, schedule, computed: Mutex::default() }
    }

    /// A reader of proofs for the same chain and signing domain.
    pub(crate) fn proof_reader(&self, obls: Address) -> ProofReader {
        ProofReader { chain: self.chain.clone(), obls, domain: self.domain, schedule: self.schedule }
    }

    /// The books of the contract that pays operators, as the target chain names it at a block; `None` if there is none.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn books(&self, handler: Address, block: B256) -> Result<Option<RewardsReader>, RpcError> {
        let rewards = self.chain.rpc().call(handler, &rewardsCall {}, block).await?;
        Ok((!rewards.is_zero()).then(|| RewardsReader {
            chain: self.chain.clone(),
            sets: self.sets.clone(),
            domain: self.domain,
            schedule: self.schedule,
            rewards,
        }))
    }

    /// The message for a round, if an epoch was over at `over_by`, is not certified yet, and its earnings are computed.
    /// The funds are read at the round's `block`, on which all operators agree.
    ///
    /// # Errors
    /// When there is no answer, or the chain has not finalized so much.
    pub async fn message(
        &self,
        books: RewardsReader,
        editions: EditionStarts,
        block: B256,
        over_by: u64,
        valid_until: u64,
    ) -> Result<Option<Message>, ReadError> {
        let rpc = self.chain.rpc();
        let rewards = books.rewards;
        let mut computed = self.computed.lock().await;
        let Some(due) = books.due(over_by).await? else {
            *computed = None;
            return Ok(None);
        };
        let certified = rpc.call(rewards, &lastCertifiedCall {}, block).await?.epoch;
        let inputs = Inputs { rewards, certified, due };
        if computed.as_ref().is_none_or(|computation| computation.inputs != inputs) {
            let running = async move { books.roots(over_by, editions).await };
            *computed = Some(Computation { inputs, state: State::Running(tokio::spawn(running)) });
        }
        let Some(computation) = computed.as_mut() else { return Ok(None) };
        if let State::Running(running) = &mut computation.state {
            let Ok(ended) = tokio::time::timeout(TIMEOUT, running).await else { return Ok(None) };
            match ended {
                Ok(Ok(roots)) => computation.state = State::Done(roots),
                // After a failure, the next round starts the computation again.
                Ok(Err(error)) => {
                    *computed = None;
                    return Err(error);
                }
                // The task panicked or was cancelled.
                Err(_) => {
                    *computed = None;
                    return Ok(None);
                }
            }
        }
        let State::Done(roots) = &computation.state else { return Ok(None) };
        let funds = rpc.call(rewards, &freeCall {}, block).await?.saturating_to();
        if let Some(lacking_wei @ 1..) = roots.cost().checked_sub(funds) {
            tracing::warn!(%rewards, lacking_wei, "Rewards cannot pay the next epochs, at most 16, in full; the rest stays owed");
        }
        Ok(roots.within(funds, valid_until).map(Message::Rewards))
    }
}
