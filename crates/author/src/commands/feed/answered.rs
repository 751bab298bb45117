//! The answers to recent webhook messages that had an idempotency key, so that a sender's retry is not signed again.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::path::PathBuf;

use alloy::primitives::B256;
use anyhow::Context;
use serde::{Deserialize, Serialize};

/// More than three days of messages at the default period. Senders retry for up to three days.
const KEPT: usize = 5_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Answer {
    /// The hashes of the message's key, and of the signed text.
    pub key: B256,
    pub text: B256,
    pub from: u64,
    pub until: u64,
}

pub(super) struct Answered {
    path: PathBuf,
    answers: VecDeque<Answer>,
}

impl Answered {
    pub(super) fn open(path: PathBuf) -> anyhow::Result<Self> {
        let answers = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(VecDeque::new()),
            read => read.map_err(anyhow::Error::from).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
        };
        let answers =
            answers.with_context(|| format!("cannot read {}; without it, retries are signed again", path.display()))?;
        Ok(Self { path, answers })
    }

    pub(super) fn get(&self, key: B256) -> Option<Answer> {
        self.answers.iter().find(|answer| answer.key == key).copied()
    }

    /// Remembers an answer, even if it cannot be stored.
    pub(super) fn add(&mut self, answer: Answer) -> anyhow::Result<()> {
        if self.answers.len() >= KEPT {
            self.answers.pop_front();
        }
        self.answers.push_back(answer);
        ditto_core::keystore::replace(&self.path, &serde_json::to_vec(&self.answers)?).with_context(|| {
            format!("cannot write {}; after a restart, a retry would be signed again", self.path.display())
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn answers_survive_a_restart_and_the_oldest_is_dropped() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Answered::open(dir.path().join("keys")).unwrap();
        let answer = |byte| Answer { key: B256::repeat_byte(byte), text: B256::ZERO, from: 1, until: 2 };
        let mut answered = open();
        answered.answers.extend(std::iter::once(answer(1)).chain(std::iter::repeat_n(answer(2), KEPT - 1)));
        answered.add(answer(3)).unwrap();
        assert_eq!([1, 3].map(|byte| open().get(B256::repeat_byte(byte))), [None, Some(answer(3))]);
    }
}
