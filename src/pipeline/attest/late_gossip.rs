//! Prevents the aggregator from withholding votes: if it has not submitted what it received by the contract's
//! deadline, this operator gossips its vote, so that others can submit.
//!
//! After the deadline, the chain shows the outcome of the batches that this operator voted on. A vote is finished
//! when all its approved operations are, whichever batch they were executed in. Any other vote is gossiped, and
//! also sent to the operators that submit first: a gossiped vote names its author without proof, so an attacker
//! could flood the network with forged votes and keep the real ones out.
//!
//! Under overload, operators that are behind abstain, and operations stay open for lack of a quorum. Gossiping all
//! votes on them would keep every operator behind. So an overloaded operator does not publish a vote with an
//! abstention, and gossips other votes only if none of the first standbys accepts them.
//!
//! Behind a remote endpoint, votes can come after the aggregator's deadline. The aggregator then gets a second and
//! three round trips before the standbys are called, unless those would run out of time. Calling them earlier would save
//! some runs while the aggregator is down, but they would often repeat a working one's batch, and pay for the revert.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{Head, Heads, Rpc, RpcError, routine_calls};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{PublishError, Topic, Transport};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::verdict::Verdict;
use ditto_settlement::batch::AccountNonce;
use ditto_settlement::submit::ContractDeadline;
use ditto_telemetry::spans;
use futures::future::join_all;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::resend::Sent;
use crate::load::control::LoadControl;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{Ballot, FIRST_STANDBYS};
use crate::slot_state::delay::REMOTE;

/// How long the first standbys may take to answer before a vote is gossiped: a round trip on a busy machine.
const STANDBY_TIMEOUT: Duration = Duration::from_secs(1);
/// The time from a vote to its block, excluding round trips to the endpoint.
const SUBMISSION: Duration = Duration::from_secs(1);
/// The aggregator's round trips: its simulation, its transaction, and one by which other operators' votes may be later.
const AGGREGATOR_ROUND_TRIPS: u32 = 3;
/// A takeover's round trips: this module's check, and a standby's check for pending transactions, its simulation and
/// its transaction.
const STANDBY_ROUND_TRIPS: u32 = 4;

/// Publishes the votes that the aggregator has not submitted in time.
pub struct Reveal {
    /// Our votes.
    pub sent: Sent,
    /// Sends votes to others.
    pub transport: Arc<dyn Transport>,
    /// The target chain.
    pub rpc: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// The contract that knows which tasks are done.
    pub attestation_center: Address,
    /// Start times of slots.
    pub schedule: SlotSchedule,
    /// The other operators.
    pub sets: AcceptedSets,
    /// This operator's delegated signer.
    pub own: Address,
    /// The time from which others may submit.
    pub deadline: ContractDeadline,
    /// Records which batches are certified on the chain.
    pub stats: Arc<SlotStats>,
    /// Reports whether the operator is overloaded.
    pub load: Arc<LoadControl>,
}

/// Checks with every block of the target chain, until `stop`.
pub async fn follow(mut reveal: Reveal, stop: CancellationToken) {
    loop {
        let changed = async {
            // The heads end with the process.
            if !reveal.heads.changed().await {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            () = stop.cancelled() => return,
            () = changed => {}
        }
        let Some(head) = reveal.heads.latest() else { continue };
        tokio::select! {
            () = stop.cancelled() => return,
            checked = reveal.check_votes(head) => if let Err(error) = checked {
                tracing::debug!(%error, "cannot read the state of our votes; trying again");
            }
        }
    }
}

impl Reveal {
    async fn check_votes(&self, head: Head) -> Result<(), RpcError> {
        let deadline = self.deadline.seconds(&self.rpc, self.attestation_center).await?;
        let interval = self.heads.followed_by(1).map_or(0, |parent| head.timestamp.saturating_sub(parent.timestamp));
        let late =
            late_slots(&self.sent, head.timestamp, Duration::from_secs(interval), ditto_chain::round_trip(&self.rpc));
        let is_past_deadline = |slot| {
            self.schedule.start_seconds(slot).saturating_add(deadline) <= head.timestamp && !late.contains(&slot)
        };
        // Includes finished votes, because an operation may be executed as part of another batch of ours.
        let past = self.sent.past(is_past_deadline);
        if past.is_empty() {
            return Ok(());
        }
        let ballots: Vec<&Arc<Ballot>> = past.iter().map(|(ballot, _)| ballot).collect();
        let finished = self.read_finished(&ballots, head).await?;
        self.handle_votes(&past, &finished).await;
        Ok(())
    }

    /// Handles the votes concurrently, so that an operator that accepts a vote without answering does not delay the
    /// others.
    ///
    /// Votes on parts come last, because a collector takes the first vote that arrives for the one on the whole batch.
    async fn handle_votes(&self, past: &[(Arc<Ballot>, bool)], finished: &HashSet<B256>) {
        let mut batches = HashSet::new();
        let (whole, parts): (Vec<_>, Vec<_>) = past
            .iter()
            .partition(|(ballot, _)| batches.insert(ballot.id) || !ballot.verdicts.0.contains(&Verdict::Abstain));
        for votes in [whole, parts] {
            join_all(votes.into_iter().map(|(ballot, handled)| self.handle_vote(ballot, *handled, finished))).await;
        }
    }

    async fn handle_vote(&self, ballot: &Arc<Ballot>, is_handled: bool, finished: &HashSet<B256>) {
        if is_finished(ballot, finished) {
            self.stats.certified(ballot.slot, ballot.id);
            self.sent.seen_to(ballot);
        } else if !is_handled && self.publish_vote(ballot).instrument(spans::batch(ballot.slot, ballot.id)).await {
            self.sent.seen_to(ballot);
        }
    }

    /// Reads which operations of these votes are finished on the chain, and returns their hashes.
    async fn read_finished(&self, ballots: &[&Arc<Ballot>], head: Head) -> Result<HashSet<B256>, RpcError> {
        let batches: BTreeSet<BatchId> = ballots.iter().map(|ballot| ballot.id).collect();
        let call = |batch: &BatchId| AttestationCenter::doneCall { proposal: batch.proposal, index: batch.index };
        let calls: Vec<_> = batches.iter().map(call).collect();
        let bits = routine_calls(&self.rpc, self.attestation_center, &calls, head.hash).await?;
        let done: BTreeMap<BatchId, U256> = batches.into_iter().zip(bits).collect();
        Ok(settled(ballots, &done))
    }

    /// Publishes a vote to the other operators; `false` when that must be tried again.
    async fn publish_vote(&self, ballot: &Ballot) -> bool {
        let is_overloaded = self.load.has_recently_deferred();
        if is_overloaded && ballot.verdicts.0.contains(&Verdict::Abstain) {
            return true;
        }
        let published = if is_overloaded {
            let sent = tokio::time::timeout(STANDBY_TIMEOUT, self.send_to_standbys(ballot)).await;
            // A timeout counts as a refusal, so the vote is gossiped.
            matches!(sent, Ok(true)) || self.gossip(ballot).await
        } else {
            let gossiped = self.gossip(ballot).await;
            if gossiped {
                // Operators that are not connected, or are not standbys, get the vote by gossip.
                self.send_to_standbys(ballot).await;
            }
            gossiped
        };
        metrics::counter!("ditto_operator_votes_revealed_total").increment(u64::from(published));
        published
    }

    /// Gossips a vote, unless that was done before; `false` when it must be tried again.
    async fn gossip(&self, ballot: &Ballot) -> bool {
        if !ballot.gossiped.load(Ordering::Relaxed) {
            match self.transport.publish(Topic::Votes, ballot.bytes.clone()).await {
                Ok(()) | Err(PublishError::Duplicate) => ballot.gossiped.store(true, Ordering::Relaxed),
                Err(error) => {
                    tracing::debug!(%error, "cannot gossip a vote yet");
                    return false;
                }
            }
        }
        tracing::info!("aggregator missed its deadline; gossiping our vote");
        true
    }

    /// Sends a vote to the operators that submit first. `true` if one of them accepts it.
    async fn send_to_standbys(&self, ballot: &Ballot) -> bool {
        let sets = self.sets.get();
        let Some(set) = sets.set(ballot.batch.proposal.setId) else { return false };
        let standbys = set.standbys(ballot.slot).take(FIRST_STANDBYS).filter(|member| member.signer != self.own);
        let sends =
            standbys.map(|member| self.transport.send_vote_to(member.controller.into_array(), ballot.bytes.clone()));
        join_all(sends).await.iter().any(Result::is_ok)
    }
}

/// The slots whose votes came too late for a block of this time. Behind remote endpoints, standbys would otherwise race a
/// working aggregator, and pay for transactions that revert. The next check comes only after the `block_interval`.
fn late_slots(sent: &Sent, block_seconds: u64, block_interval: Duration, round_trip: Duration) -> HashSet<Slot> {
    if round_trip < REMOTE {
        return HashSet::new();
    }
    let submission = SUBMISSION + AGGREGATOR_ROUND_TRIPS * round_trip;
    let takeover = block_interval + SUBMISSION + STANDBY_ROUND_TRIPS * round_trip;
    sent.cast_after(Duration::from_secs(block_seconds).saturating_sub(submission), takeover)
}

/// The operations that are finished when the chain has settled these tasks of batches. Only one operation is
/// executed for a nonce, so operations of other slots with the same nonce are finished too.
fn settled(ballots: &[&Arc<Ballot>], done: &BTreeMap<BatchId, U256>) -> HashSet<B256> {
    let tasks = || {
        let tasks_of = |ballot: &'_ Arc<Ballot>| {
            let nonces = ballot.batch.tasks.iter().map(AccountNonce::of);
            let done = done.get(&ballot.id).copied().unwrap_or_default();
            let tasks = ballot.hashes.iter().zip(nonces).enumerate();
            tasks.map(|(index, (hash, nonce))| (*hash, nonce, done.bit(index))).collect::<Vec<_>>()
        };
        ballots.iter().flat_map(move |ballot| tasks_of(ballot))
    };
    let used: HashSet<AccountNonce> = tasks().filter(|(_, _, done)| *done).map(|(_, nonce, _)| nonce).collect();
    tasks().filter(|(_, nonce, _)| used.contains(nonce)).map(|(hash, _, _)| hash).collect()
}

/// Whether the chain has finished everything that this vote approves. Rejections are never submitted.
fn is_finished(ballot: &Ballot, finished: &HashSet<B256>) -> bool {
    let mut approved =
        ballot.hashes.iter().zip(&ballot.verdicts.0).filter(|(_, verdict)| **verdict == Verdict::Approve);
    approved.all(|(hash, _)| finished.contains(hash))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Mutex;
    use std::time::Instant;

    use ditto_chain::ChainConfig;
    use ditto_daemon::stage::Deadline;
    use ditto_p2p::{Acceptance, MessageToken, PeerId, SendError, VoteReceipt, VoteRefusal};
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::operators::{Member, OperatorSet};
    use ditto_protocol::proposal::ProposedBatch;
    use ditto_protocol::task::Task;
    use ditto_protocol::verdict::VerdictVector;
    use futures::future::BoxFuture;

    use super::*;
    use crate::load::control::Deferral;
    use crate::pipeline::attest::ballot;

    #[test]
    fn a_late_vote_waits_for_a_later_block_while_standbys_have_time() {
        let mut task = ditto_fixtures::task(1, 7);
        task.terms.valid_until = 10_000;
        let plain = Arc::into_inner(ballot(7, vec![1])).unwrap();
        let batch = Arc::new(ProposedBatch { tasks: vec![task], ..(*plain.batch).clone() });
        let sent = Sent::default();
        sent.note(Arc::new(Ballot { batch, ..plain }), Deadline::after(Duration::from_secs(1_000)));
        let late = |block, interval, round_trip| {
            late_slots(&sent, block, Duration::from_secs(interval), Duration::from_millis(round_trip)).contains(&7)
        };
        let waits = |block, round_trip| late(block, 2, round_trip);
        assert!(!late(9_002, 1_000, 500), "the next block would come too late");
        assert!(waits(9_002, 500));
        assert!(!waits(9_100, 500), "the aggregator has had its time");
        assert!(!waits(9_000, 0), "the endpoint is local");
        assert!(!waits(9_002, 300_000), "standbys need the remaining time");
    }

    /// Records gossip. Peers answer a vote with the given result, or never.
    #[derive(Default)]
    struct Peers(Mutex<Vec<Vec<u8>>>, Option<fn() -> Result<VoteReceipt, SendError>>);

    impl Transport for Peers {
        fn publish(&self, _: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
            self.0.lock().unwrap().push(bytes);
            Box::pin(async { Ok(()) })
        }
        fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            Box::pin(std::future::pending())
        }
        fn send_vote_to(&self, _: [u8; 20], _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            match self.1 {
                Some(answer) => Box::pin(async move { answer() }),
                None => Box::pin(std::future::pending()),
            }
        }
        fn report(&self, _: MessageToken, _: Acceptance) {}
        fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
    }

    /// In a network with one other operator.
    fn reveal(peers: Arc<Peers>, stop: &CancellationToken) -> Reveal {
        let sets = AcceptedSets::new();
        let member = Member {
            controller: Address::repeat_byte(1),
            signer: Address::repeat_byte(1),
            power: 1,
            key: SecretKey::derive(&[1; 32]).unwrap().public(),
        };
        sets.replace(vec![Arc::new(OperatorSet::new(1, vec![member], B256::ZERO))]);
        let rpc = Arc::new(Rpc::new(1, &ChainConfig::new(vec!["http://127.0.0.1:9".into()])).unwrap());
        Reveal {
            sent: Sent::default(),
            transport: peers,
            heads: Heads::follow(rpc.clone(), Duration::from_secs(60), stop.clone()),
            rpc,
            attestation_center: Address::ZERO,
            schedule: SlotSchedule { genesis_seconds: 0, slot_seconds: 2 },
            sets,
            own: Address::ZERO,
            deadline: ContractDeadline::default(),
            stats: Arc::default(),
            load: LoadControl::with_permits(1, Duration::from_secs(2)),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_overloaded_operator_gossips_only_votes_that_no_standby_accepts() {
        let accepts = || Ok(VoteReceipt::Duplicate);
        let refuses = || Err(SendError::Refused(VoteRefusal::Unwanted));
        for (peers, is_overloaded, gossiped) in [
            (Peers(Mutex::default(), Some(accepts)), true, 0),
            (Peers(Mutex::default(), Some(refuses)), true, 1),
            (Peers::default(), true, 1),
            (Peers(Mutex::default(), Some(accepts)), false, 1),
        ] {
            let (peers, stop) = (Arc::new(peers), CancellationToken::new());
            let reveal = reveal(peers.clone(), &stop);
            if is_overloaded {
                reveal.load.note_shortage(0, Deferral::NoTime);
            }
            assert!(reveal.publish_vote(&ballot(7, vec![1])).await);
            assert_eq!(peers.0.lock().unwrap().len(), gossiped);
            stop.cancel();
        }
    }

    #[tokio::test]
    async fn only_an_overloaded_operator_withholds_a_vote_with_an_abstention() {
        for (is_overloaded, gossiped) in [(true, 0), (false, 1)] {
            let peers = Arc::new(Peers(Mutex::default(), Some(|| Err(SendError::Silent))));
            let stop = CancellationToken::new();
            let reveal = reveal(peers.clone(), &stop);
            if is_overloaded {
                reveal.load.note_shortage(0, Deferral::NoTime);
            }
            let verdicts = VerdictVector(vec![Verdict::Approve, Verdict::Abstain]);
            assert!(reveal.publish_vote(&Ballot { verdicts, ..Arc::into_inner(ballot(7, vec![1])).unwrap() }).await);
            assert_eq!(peers.0.lock().unwrap().len(), gossiped);
            stop.cancel();
        }
    }

    #[tokio::test]
    async fn an_unresponsive_operator_does_not_delay_votes_to_other_operators() {
        let (mute, stop) = (Arc::new(Peers::default()), CancellationToken::new());
        let reveal = reveal(mute.clone(), &stop);
        let until = Deadline::at(Instant::now() + Duration::from_secs(600));
        let votes = (1..=4).map(|byte| {
            let mut vote = Arc::into_inner(ballot(7, vec![byte])).unwrap();
            (vote.hashes, vote.verdicts) = (Arc::from([B256::ZERO]), VerdictVector::from_bytes(&[0]).unwrap());
            let vote = Arc::new(vote);
            reveal.sent.note(vote.clone(), until);
            (vote, false)
        });
        let votes: Vec<_> = votes.collect();
        let over = HashSet::new();
        let seeing = std::pin::pin!(reveal.handle_votes(&votes, &over));
        assert!(futures::poll!(seeing).is_pending(), "the votes wait for the nodes' answers");
        assert_eq!(mute.0.lock().unwrap().len(), 4);
        stop.cancel();
    }

    #[tokio::test]
    async fn a_vote_on_a_part_waits_until_the_whole_vote_is_delivered() {
        let mute = Arc::new(Peers::default());
        let stop = CancellationToken::new();
        let reveal = reveal(mute.clone(), &stop);
        let votes = [(1, Verdict::Approve), (2, Verdict::Abstain)].map(|(byte, second)| {
            let plain = Arc::into_inner(ballot(7, vec![1])).unwrap();
            let verdicts = VerdictVector(vec![Verdict::Approve, second]);
            (Arc::new(Ballot { verdicts, hashes: Arc::from([B256::ZERO; 2]), bytes: vec![byte], ..plain }), false)
        });
        let over = HashSet::new();
        assert!(futures::poll!(std::pin::pin!(reveal.handle_votes(&votes, &over))).is_pending());
        assert_eq!(*mute.0.lock().unwrap(), [vec![1]]);
        stop.cancel();
    }

    #[test]
    fn operations_of_other_slots_with_a_used_nonce_are_finished_too() {
        let operation = |nonce: u64, calls: u8| {
            let mut task = ditto_fixtures::task(1, 7);
            (task.op.nonce, task.op.call_data) = (U256::from(nonce), vec![calls].into());
            task
        };
        let vote = |slot, tasks: Vec<(u8, Task)>| {
            let mut vote = Arc::into_inner(ballot(slot, vec![1])).unwrap();
            vote.hashes = tasks.iter().map(|(hash, _)| B256::with_last_byte(*hash)).collect();
            let batch = Arc::into_inner(vote.batch).unwrap();
            vote.batch = Arc::new(ProposedBatch { tasks: tasks.into_iter().map(|(_, task)| task).collect(), ..batch });
            Arc::new(vote)
        };
        let first = vote(7, vec![(1, operation(5, 1)), (2, operation(6, 1))]);
        let next = vote(8, vec![(3, operation(5, 2)), (4, operation(9, 2))]);
        // The chain has executed the first slot's first task.
        let done = BTreeMap::from([(first.id, U256::ONE), (next.id, U256::ZERO)]);
        let over = settled(&[&first, &next], &done);
        assert_eq!(over, [1, 3].map(B256::with_last_byte).into());
    }

    #[test]
    fn a_vote_is_finished_when_every_operation_that_it_approves_is() {
        let hash = B256::with_last_byte;
        let mut vote = Arc::into_inner(ballot(7, vec![1])).unwrap();
        vote.hashes = Arc::from([hash(1), hash(2), hash(3), hash(4)]);
        vote.verdicts = VerdictVector::from_bytes(&[0, 255, 0, 3]).unwrap();
        let over = |hashes: &[u8]| is_finished(&vote, &hashes.iter().map(|byte| hash(*byte)).collect());
        assert!(!over(&[]) && !over(&[1, 2]) && !over(&[2, 3]));
        assert!(over(&[1, 3]) && over(&[1, 2, 3]), "operations that it does not approve do not matter");
    }
}
