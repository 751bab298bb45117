//! Signs the messages of a round, and counts the other operators' votes.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::Address;
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_p2p::{Acceptance, MessageToken, PublishError, Topic, Transport};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::operators::OperatorSet;
use ditto_stake::{Certified, Domain, Message, RemoteMessages, Round, Vote, VoteError};

use super::early::{Buffered, EarlyVotes};
use super::{Due, Report};

/// Rounds whose votes are counted: an operator that is a little late may still complete the one before.
const OPEN_ROUNDS: usize = 2;
/// How often a vote is resent in a round, for operators that had not computed the message or were not connected.
const COPIES: u8 = 7;

/// The messages of a round. All operators compute the same ones.
#[derive(Clone, Debug)]
pub struct Planned {
    pub round: u64,
    /// Where the messages are valid.
    pub domain: Domain,
    /// The set in force, whose members certify.
    pub set: Arc<OperatorSet>,
    /// The messages derived from the chains. The stage does not inspect them.
    pub messages: Vec<Message>,
    /// The messages that the same members certify for L1.
    pub on_l1: Option<RemoteMessages>,
    /// The messages that are sent without a signature.
    pub ready: Vec<Certified>,
}

/// An item of the stage.
#[derive(Debug)]
pub enum Input {
    Planned(Planned),
    /// A gossiped vote.
    Heard {
        vote: Vote,
        /// The message is forwarded when this is answered.
        token: MessageToken,
    },
}

/// The stage that signs a round's messages and counts the votes on them.
pub struct Certify {
    key: SecretKey,
    signer: Address,
    /// Delay between one sender and the next.
    step: Duration,
    /// Pause before votes are sent again.
    resend_interval: Duration,
    transport: Arc<dyn Transport>,
    commit: Outbox<Due>,
    report: Report,
    /// The last rounds, the newest one last.
    open: VecDeque<OpenRound>,
    early: EarlyVotes,
}

/// A round whose votes are still counted.
struct OpenRound {
    number: u64,
    round: Round,
    /// The messages that need no signature, until they are passed on.
    ready: Vec<Certified>,
    /// This operator's own votes.
    votes: Vec<Vote>,
    /// How often the votes were resent, and when they are resent next.
    copies: u8,
    next_copy: Instant,
}

impl Certify {
    /// Creates the stage for the operator with these keys. `round` is a round's length; `step` the delay between one sender and
    /// the next.
    #[must_use]
    pub fn new(
        (key, signer): (SecretKey, Address),
        (round, step): (Duration, Duration),
        transport: Arc<dyn Transport>,
        commit: Outbox<Due>,
        report: Report,
    ) -> Self {
        let resend_interval = round / u32::from(COPIES);
        Self {
            key,
            signer,
            step,
            resend_interval,
            transport,
            commit,
            report,
            open: VecDeque::new(),
            early: EarlyVotes::default(),
        }
    }

    async fn begin(&mut self, planned: Planned) -> Outcome {
        let Planned { round: number, domain, set, messages, on_l1, ready } = planned;
        let is_idle = messages.is_empty() && on_l1.is_none();
        let mut round = Round::new(set, messages, &domain);
        if let Some(on_l1) = on_l1 {
            round = round.and(on_l1);
        }
        let votes = round.sign(&self.key);
        for vote in self.early.votes() {
            // A buffered vote may fail to count: it may be for another message, or by a member of another set.
            round.count(vote).ok();
        }
        self.early.next_round();
        let next_copy = Instant::now() + self.resend_interval;
        self.open.push_back(OpenRound { number, round, ready, votes, copies: 0, next_copy });
        while self.open.len() > OPEN_ROUNDS {
            let Some(old) = self.open.pop_front() else { break };
            if old.round.lacks_quorum() {
                self.report.not_certified();
                tracing::warn!(
                    round = old.number,
                    "no quorum has certified this operator's messages: other operators read different state, or are silent"
                );
            } else if !old.round.is_over() {
                self.report.idle();
                tracing::debug!(
                    round = old.number,
                    "too few operators share this operator's verdict on another operator"
                );
            }
        }
        self.publish().await;
        self.queue_certified().await;
        if is_idle {
            self.report.idle();
            return "idle";
        }
        "signed"
    }

    /// Gossips our votes of the newest round.
    async fn publish(&self) {
        let Some(open) = self.open.back() else { return };
        // Gossip drops duplicates, and a message may be the same in the next round. So each copy gets its own number.
        let copy = (open.number % 32) as u8 * (COPIES + 1) + open.copies;
        for vote in &open.votes {
            match self.transport.publish(Topic::Internal, vote.to_bytes(copy).to_vec()).await {
                Ok(()) | Err(PublishError::Duplicate) => {}
                Err(error) => tracing::debug!(round = open.number, %error, "a vote is not gossiped yet"),
            }
        }
    }

    /// Counts or buffers a vote. Only new votes are forwarded, so a peer cannot make this node repeat old ones.
    fn count_vote(&mut self, vote: Vote) -> (Outcome, Acceptance) {
        for open in self.open.iter_mut().rev() {
            match open.round.count(&vote) {
                Ok(true) => return ("counted", Acceptance::Accept),
                Ok(false) => return ("known", Acceptance::Ignore),
                Err(VoteError::Unknown(_)) => {}
                Err(error) => return classify_error(error),
            }
        }
        let Some(open) = self.open.iter().rev().find(|open| open.round.set().id == vote.set) else {
            return ("no_member", Acceptance::Ignore);
        };
        match self.early.insert(vote, open.round.set()) {
            Ok(Buffered::New) => ("kept", Acceptance::Accept),
            Ok(Buffered::Known) => ("known", Acceptance::Ignore),
            Ok(Buffered::Full) => ("too_many", Acceptance::Ignore),
            Err(error) => classify_error(error),
        }
    }

    /// Passes on certified messages, to be sent in this operator's turn.
    async fn queue_certified(&mut self) {
        for open in &mut self.open {
            let mut certified = open.round.certified();
            if !certified.is_empty() && open.round.is_over() {
                self.report.certified();
            }
            certified.append(&mut open.ready);
            if certified.is_empty() {
                continue;
            }
            // The order changes with the round. An operator without power has no turn.
            let Some(rank) = open.round.set().standby_rank(open.number, self.signer) else { continue };
            let wait = self.step.saturating_mul(u32::try_from(rank).unwrap_or(u32::MAX));
            for certified in certified {
                tracing::info!(round = open.number, rank, what = certified.message.name(), "ready to be sent");
                self.commit.offer(Due { certified, at: Instant::now() + wait }, Deadline::none()).await;
            }
        }
    }
}

/// A forged vote is its sender's fault, because every node checks before forwarding. Nodes may briefly disagree about
/// membership.
fn classify_error(error: VoteError) -> (Outcome, Acceptance) {
    match error {
        VoteError::Invalid(_) => ("forged", Acceptance::Reject),
        VoteError::Stranger(_) | VoteError::OtherSet(_) | VoteError::Unknown(_) => ("no_member", Acceptance::Ignore),
    }
}

impl Actor for Certify {
    type Item = Input;
    const OUTCOMES: &'static [Outcome] =
        &["idle", "signed", "counted", "known", "kept", "too_many", "no_member", "forged"];

    async fn handle(&mut self, item: Input, _deadline: Deadline) -> Outcome {
        match item {
            Input::Planned(planned) => self.begin(planned).await,
            Input::Heard { vote, token } => {
                // A signature takes a millisecond, and peers that send forged ones are banned soon.
                let (outcome, acceptance) = self.count_vote(vote);
                self.transport.report(token, acceptance);
                if outcome == "counted" {
                    self.queue_certified().await;
                }
                outcome
            }
        }
    }

    fn next_tick(&self) -> Option<Instant> {
        let open = self.open.back().filter(|open| !open.round.is_over() && open.copies < COPIES)?;
        Some(open.next_copy)
    }

    async fn tick(&mut self) {
        if let Some(open) = self.open.back_mut() {
            open.copies += 1;
            open.next_copy = Instant::now() + self.resend_interval;
        }
        self.publish().await;
    }
}

#[cfg(test)]
mod tests;
