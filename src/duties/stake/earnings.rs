//! Computes the operators' earnings, as one more message of a round.
//!
//! Adding up an epoch's certificates may take longer than a round, so it runs in the background. The result is the same
//! whenever it is computed: operators that are ready later sign it in a later round.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use ditto_chain::{Batcher, RpcError, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::SigningDomain;
use ditto_stake::bindings::handler::InternalTaskHandler::rewardsCall;
use ditto_stake::proofs::ProofReader;
use ditto_stake::rewards::{Books, Certifiable};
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
    computed: Mutex<Option<Computed>>,
}

/// The earnings up to an epoch's end, or the computation.
struct Computed {
    rewards: Address,
    epoch: u64,
    state: State,
}

enum State {
    Running(JoinHandle<Result<Option<Certifiable>, ReadError>>),
    Done(Certifiable),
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
    pub async fn books(&self, handler: Address, block: B256) -> Result<Option<Books>, RpcError> {
        let rewards = self.chain.rpc().call(handler, &rewardsCall {}, block).await?;
        Ok((!rewards.is_zero()).then(|| Books {
            chain: self.chain.clone(),
            sets: self.sets.clone(),
            domain: self.domain,
            schedule: self.schedule,
            rewards,
        }))
    }

    /// The message for a round, if an epoch was over at `over_by`, is not certified yet, and its earnings are computed.
    ///
    /// # Errors
    /// When there is no answer, or the chain has not finalized so much.
    pub async fn message(&self, books: Books, over_by: u64, valid_until: u64) -> Result<Option<Message>, ReadError> {
        let rewards = books.rewards;
        let mut computed = self.computed.lock().await;
        let Some(epoch) = books.due(over_by).await? else {
            *computed = None;
            return Ok(None);
        };
        if computed.as_ref().is_none_or(|known| (known.rewards, known.epoch) != (rewards, epoch)) {
            let running = tokio::spawn(async move { books.next(over_by, 0).await });
            *computed = Some(Computed { rewards, epoch, state: State::Running(running) });
        }
        let Some(known) = computed.as_mut() else { return Ok(None) };
        if let State::Running(running) = &mut known.state {
            let Ok(ended) = tokio::time::timeout(TIMEOUT, running).await else { return Ok(None) };
            match ended.unwrap_or(Ok(None)) {
                Ok(Some(found)) => known.state = State::Done(found),
                // The next round tries again.
                other => {
                    *computed = None;
                    return other.map(|_| None);
                }
            }
        }
        let State::Done(found) = &known.state else { return Ok(None) };
        let mut found = found.clone();
        found.root.validUntil = valid_until;
        Ok(Some(Message::Rewards(found)))
    }
}
