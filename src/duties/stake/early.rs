//! Buffers votes for messages that this operator has not computed yet: other operators' nodes may be faster.

use std::collections::BTreeMap;

use ditto_protocol::operators::OperatorSet;
use ditto_stake::{Vote, VoteError};

/// Most votes of one member that are kept for a round. A round has fewer messages.
const MAX_PER_MEMBER: usize = 8;

/// Verified votes of this round and the previous one. An attacker can fill a member's quota only by replaying its votes
/// from earlier rounds, and the votes of this round are resent.
#[derive(Debug, Default)]
pub struct EarlyVotes {
    /// By operator set and member.
    current: BTreeMap<(u32, u16), Vec<Vote>>,
    previous: BTreeMap<(u32, u16), Vec<Vote>>,
}

/// The result of buffering a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Buffered {
    /// It is new.
    New,
    /// It was already buffered.
    Known,
    /// Its member's quota is full.
    Full,
}

impl EarlyVotes {
    /// Keeps a vote of a member of `set`, after checking its signature.
    ///
    /// # Errors
    /// When it does not count.
    pub fn insert(&mut self, vote: Vote, set: &OperatorSet) -> Result<Buffered, VoteError> {
        let member = (vote.set, vote.member);
        let [kept, previous] =
            [&self.current, &self.previous].map(|votes| votes.get(&member).map_or(&[][..], Vec::as_slice));
        // These two checks come first, because they are much cheaper than checking a signature.
        if kept.iter().chain(previous).any(|buffered| buffered.digest == vote.digest) {
            return Ok(Buffered::Known);
        }
        if kept.len() >= MAX_PER_MEMBER {
            return Ok(Buffered::Full);
        }
        vote.check(set)?;
        self.current.entry(member).or_default().push(vote);
        Ok(Buffered::New)
    }

    /// All votes.
    pub fn votes(&self) -> impl Iterator<Item = &Vote> {
        self.previous.values().chain(self.current.values()).flatten()
    }

    /// Starts a new round, and drops the votes that are now two rounds old.
    pub fn next_round(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }
}
