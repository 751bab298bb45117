//! Answers to direct votes, sent immediately and before the vote is verified.

use libp2p::PeerId;
use libp2p::request_response::ResponseChannel;
use tokio::sync::{mpsc, oneshot};

/// The receiver has the vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteReceipt {
    /// Queued; not yet verified.
    Accepted,
    /// The receiver already has this vote.
    Duplicate,
}

/// Why the receiver refuses a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VoteRefusal {
    /// The sender has not authenticated on this connection.
    #[error("the receiver has not admitted this node")]
    NotAuthenticated,
    /// The sender exceeds its rate limit.
    #[error("too many votes per second")]
    RateLimited,
    /// The receiver's queue is full; try again or gossip.
    #[error("the receiver is busy")]
    Busy,
    /// The receiver does not collect votes, or not for this proposal.
    #[error("the receiver does not collect such votes")]
    Unwanted,
    /// The bytes cannot be decoded as a vote.
    #[error("the vote is malformed")]
    Malformed,
    /// Too late for its slot.
    #[error("the vote is too late")]
    Late,
    /// An unknown code, from a newer version.
    #[error("refused for a reason this version does not know")]
    Other,
}

pub(super) type VoteAnswer = Result<VoteReceipt, VoteRefusal>;

pub(super) fn encode(answer: VoteAnswer) -> Vec<u8> {
    vec![match answer {
        Ok(VoteReceipt::Accepted) => 0,
        Ok(VoteReceipt::Duplicate) => 1,
        Err(VoteRefusal::NotAuthenticated) => 2,
        Err(VoteRefusal::RateLimited) => 3,
        Err(VoteRefusal::Busy) => 4,
        Err(VoteRefusal::Unwanted) => 5,
        Err(VoteRefusal::Malformed) => 6,
        Err(VoteRefusal::Late) => 7,
        Err(VoteRefusal::Other) => 255,
    }]
}

pub(super) fn decode(bytes: &[u8]) -> VoteAnswer {
    match bytes {
        [0] => Ok(VoteReceipt::Accepted),
        [1] => Ok(VoteReceipt::Duplicate),
        [2] => Err(VoteRefusal::NotAuthenticated),
        [3] => Err(VoteRefusal::RateLimited),
        [4] => Err(VoteRefusal::Busy),
        [5] => Err(VoteRefusal::Unwanted),
        [6] => Err(VoteRefusal::Malformed),
        [7] => Err(VoteRefusal::Late),
        _ => Err(VoteRefusal::Other),
    }
}

/// A label from a fixed set.
pub(super) fn label(answer: &VoteAnswer) -> &'static str {
    match answer {
        Ok(VoteReceipt::Accepted) => "accepted",
        Ok(VoteReceipt::Duplicate) => "duplicate",
        Err(VoteRefusal::NotAuthenticated) => "not_authenticated",
        Err(VoteRefusal::RateLimited) => "rate_limited",
        Err(VoteRefusal::Busy) => "busy",
        Err(VoteRefusal::Unwanted) => "unwanted",
        Err(VoteRefusal::Malformed) => "malformed",
        Err(VoteRefusal::Late) => "late",
        Err(VoteRefusal::Other) => "other",
    }
}

/// An answer on its way to the service task.
#[derive(Debug)]
pub(super) struct Answered {
    pub from: PeerId,
    pub channel: ResponseChannel<Vec<u8>>,
    pub answer: VoteAnswer,
}

/// The obligation to answer a vote. Answer soon, because the sender waits; dropping it answers *busy*.
#[derive(Debug)]
pub struct VoteReply(Option<ReplyRoute>);

#[derive(Debug)]
enum ReplyRoute {
    /// The permit was taken when the vote arrived, so the answer always has room.
    Network(mpsc::OwnedPermit<Answered>, PeerId, ResponseChannel<Vec<u8>>),
    Detached(oneshot::Sender<VoteAnswer>),
}

impl VoteReply {
    pub(super) fn new(permit: mpsc::OwnedPermit<Answered>, from: PeerId, channel: ResponseChannel<Vec<u8>>) -> Self {
        Self(Some(ReplyRoute::Network(permit, from, channel)))
    }

    /// A reply without a connection, and the channel that receives the answer: for tests.
    #[must_use]
    pub fn detached() -> (Self, oneshot::Receiver<VoteAnswer>) {
        let (sender, receiver) = oneshot::channel();
        (Self(Some(ReplyRoute::Detached(sender))), receiver)
    }

    pub fn answer(mut self, answer: Result<VoteReceipt, VoteRefusal>) {
        self.send(answer);
    }

    /// Answers that the vote is queued.
    pub fn accept(self) {
        self.answer(Ok(VoteReceipt::Accepted));
    }

    /// Answers that the vote is a duplicate.
    pub fn duplicate(self) {
        self.answer(Ok(VoteReceipt::Duplicate));
    }

    /// Refuses the vote.
    pub fn refuse(self, why: VoteRefusal) {
        self.answer(Err(why));
    }

    fn send(&mut self, answer: VoteAnswer) {
        match self.0.take() {
            Some(ReplyRoute::Network(permit, from, channel)) => {
                permit.send(Answered { from, channel, answer });
            }
            Some(ReplyRoute::Detached(sender)) => {
                // The test may have stopped waiting.
                sender.send(answer).ok();
            }
            None => {}
        }
    }
}

impl Drop for VoteReply {
    fn drop(&mut self) {
        self.send(Err(VoteRefusal::Busy));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_survive_the_wire() {
        use VoteRefusal::*;
        let refusals = [NotAuthenticated, RateLimited, Busy, Unwanted, Malformed, Late, Other].map(Err);
        for answer in refusals.into_iter().chain([Ok(VoteReceipt::Accepted), Ok(VoteReceipt::Duplicate)]) {
            assert_eq!(decode(&encode(answer)), answer);
        }
        assert_eq!(decode(&[]), Err(Other));
    }

    #[test]
    fn a_forgotten_vote_is_answered_busy() {
        let (reply, mut answer) = VoteReply::detached();
        drop(reply);
        assert_eq!(answer.try_recv().unwrap(), Err(VoteRefusal::Busy));
        let (reply, mut answer) = VoteReply::detached();
        reply.accept();
        assert_eq!(answer.try_recv().unwrap(), Ok(VoteReceipt::Accepted));
    }
}
