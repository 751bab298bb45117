//! Votes for messages that this operator has not computed yet: others' nodes may be faster.

use std::collections::BTreeMap;

use ditto_protocol::operators::OperatorSet;
use ditto_stake::{Vote, VoteError};

/// Most votes of one member that are kept for a round. A round has fewer messages.
const OF_ONE: usize = 8;

/// Checked votes of this round and of the one before. Nobody can fill another one's places, except with votes that the
/// other one signed in earlier rounds; and those of this round are sent again.
#[derive(Debug, Default)]
pub struct Early {
    now: BTreeMap<(u32, u16), Vec<Vote>>,
    before: BTreeMap<(u32, u16), Vec<Vote>>,
}

/// What became of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kept {
    /// It is new.
    Yes,
    /// It was there.
    Known,
    /// Its member has as many already.
    Full,
}

impl Early {
    /// Keeps a vote of a member of `set`, after checking its signature.
    ///
    /// # Errors
    /// When it does not count.
    pub fn keep(&mut self, vote: Vote, set: &OperatorSet) -> Result<Kept, VoteError> {
        let member = (vote.set, vote.member);
        let [kept, before] = [&self.now, &self.before].map(|votes| votes.get(&member).map_or(&[][..], Vec::as_slice));
        // Both cost nothing, unlike checking a signature.
        if kept.iter().chain(before).any(|known| known.digest == vote.digest) {
            return Ok(Kept::Known);
        }
        if kept.len() >= OF_ONE {
            return Ok(Kept::Full);
        }
        vote.check(set)?;
        self.now.entry(member).or_default().push(vote);
        Ok(Kept::Yes)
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
