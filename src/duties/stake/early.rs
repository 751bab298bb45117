//! Buffers votes for messages that this operator has not computed yet: other operators' nodes may be faster.

use std::collections::BTreeMap;

use ditto_protocol::operators::OperatorSet;
use ditto_stake::{Vote, VoteError};

/// Most votes of one member that are kept for a round. A round has fewer messages.
const MAX_PER_MEMBER: usize = 8;

/// Verified votes of this round and the previous one. An attacker can fill a member's quota only by replaying its votes
/// from earlier rounds, and the votes of this round are resent.
#[derive(Debug, Default)]
pub struct Early {
    now: BTreeMap<(u32, u16), Vec<Vote>>,
    before: BTreeMap<(u32, u16), Vec<Vote>>,
}

/// The result of buffering a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Buffered {
    /// It is new.
    Yes,
    /// It was already buffered.
    Known,
    /// Its member's quota is full.
    Full,
}

impl Early {
    /// Keeps a vote of a member of `set`, after checking its signature.
    ///
    /// # Errors
    /// When it does not count.
    pub fn keep(&mut self, vote: Vote, set: &OperatorSet) -> Result<Buffered, VoteError> {
        let member = (vote.set, vote.member);
        let [kept, before] = [&self.now, &self.before].map(|votes| votes.get(&member).map_or(&[][..], Vec::as_slice));
        // Both cost nothing, unlike checking a signature.
        if kept.iter().chain(before).any(|known| known.digest == vote.digest) {
            return Ok(Buffered::Known);
        }
        if kept.len() >= MAX_PER_MEMBER {
            return Ok(Buffered::Full);
        }
        vote.check(set)?;
        self.now.entry(member).or_default().push(vote);
        Ok(Buffered::Yes)
    }

    /// All votes.
    pub fn votes(&self) -> impl Iterator<Item = &Vote> {
        self.before.values().chain(self.now.values()).flatten()
    }

    /// A round begins: forgets the votes of the one before the last.
    pub fn next_round(&mut self) {
        self.before = std::mem::take(&mut self.now);
    }
}
