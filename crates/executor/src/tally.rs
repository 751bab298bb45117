//! This executor's totals. They survive restarts if a database file is configured.

use std::sync::Arc;

use alloy::primitives::U256;
use ditto_daemon::store::{StoreError, TableDefinition, Writer};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_telemetry::status::MissedTurn;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex as AsyncMutex;

use crate::receipt::TxOutcome;
use crate::skip_reason::SkipReason;
use crate::turn::{ByClock, Ended};

/// The only entry: [`Totals`] as JSON.
const TOTALS: TableDefinition<'static, (), &[u8]> = TableDefinition::new("totals");

/// Counts of confirmed transactions, and of turns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Totals {
    /// When counting began, in Unix seconds.
    pub since: u64,
    pub transactions: u64,
    pub succeeded: u64,
    pub failed: u64,
    pub refused: u64,
    /// Wei from vaults.
    pub earned: U256,
    /// Wei for gas.
    pub spent: U256,
    /// Block of the last run.
    pub last_run: Option<u64>,
    /// Number of its finished turns.
    pub turns: u64,
    pub missed_turns: u64,
    pub last_missed: Option<MissedTurn>,
}

impl Totals {
    /// Whether the executor has ever taken part. If so, and it has no role now, it has left.
    #[must_use]
    pub fn took_part(&self) -> bool {
        self.transactions > 0 || self.turns > 0
    }

    fn end(&mut self, ended: Ended) {
        let Ended { epoch, slot, missed } = ended;
        self.turns += 1;
        if let Some(why) = missed {
            self.missed_turns += 1;
            self.last_missed = Some(MissedTurn { epoch, slot, at: now(), reason: why.to_string() });
        }
    }

    /// The totals including the turns that passed, by the clock, while no block arrived. Later blocks correct this.
    #[must_use]
    pub fn while_silent(mut self, by_clock: Option<(ByClock, SkipReason)>) -> Self {
        if let Some((estimate, why)) = by_clock {
            for (epoch, slot) in estimate.missed {
                self.end(Ended { epoch, slot, missed: Some(why.clone()) });
            }
        }
        self
    }
}

/// Shared handle to the totals. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Tally {
    totals: Arc<Mutex<Totals>>,
    writer: Option<Writer>,
    /// Held during a background save.
    writing: Arc<AsyncMutex<()>>,
}

impl Default for Tally {
    /// Starts at zero, and is not persisted.
    fn default() -> Self {
        Self::from(Totals { since: now(), ..Totals::default() })
    }
}

impl From<Totals> for Tally {
    fn from(totals: Totals) -> Self {
        Self { totals: Arc::new(Mutex::new(totals)), writer: None, writing: Arc::default() }
    }
}

impl Tally {
    /// Continues from the totals in this file.
    ///
    /// # Errors
    /// When the database fails.
    pub fn kept_in(writer: Writer) -> Result<Self, StoreError> {
        let kept = writer.store().get(TOTALS, (), |json| serde_json::from_slice::<Totals>(json).ok())?.flatten();
        Ok(Self { writer: Some(writer), ..kept.map_or_else(Self::default, Self::from) })
    }

    #[must_use]
    pub fn read(&self) -> Totals {
        self.totals.lock().clone()
    }

    /// Adds a confirmed transaction.
    pub fn add(&self, outcome: &TxOutcome, block: u64) {
        let mut totals = self.totals.lock();
        totals.transactions += 1;
        totals.succeeded += outcome.succeeded.len() as u64;
        totals.failed += outcome.failed.len() as u64;
        totals.refused += outcome.refused.len() as u64;
        totals.earned = totals.earned.saturating_add(outcome.earned);
        totals.spent = totals.spent.saturating_add(outcome.spent);
        if !outcome.succeeded.is_empty() {
            totals.last_run = Some(block);
        }
        drop(totals);
        self.save();
    }

    /// Adds a turn that is over.
    pub fn end(&self, ended: Ended) {
        self.totals.lock().end(ended);
        self.save();
    }

    /// Saves the totals in the background, so that runs never wait for the disk.
    fn save(&self) {
        if self.writer.is_none() {
            return;
        }
        // If the disk is slow, the next save includes this change.
        if let Ok(writing) = self.writing.clone().try_lock_owned() {
            let tally = self.clone();
            tokio::spawn(async move {
                tally.keep().await;
                drop(writing);
            });
        }
    }

    /// Saves the totals, and waits until they are on disk.
    pub async fn keep(&self) {
        let Some(writer) = &self.writer else { return };
        let totals = self.totals.clone();
        let written = writer.write(move |tx| {
            // Always write the latest totals, whatever the order of the changes. Serialisation cannot fail.
            let json = serde_json::to_vec(&*totals.lock()).unwrap_or_default();
            tx.open_table(TOTALS)?.insert((), json.as_slice())?;
            Ok(())
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot save the executor's totals");
        }
    }
}

fn now() -> u64 {
    SystemClock.now_ms() / 1_000
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::Address;
    use ditto_fixtures::stores::assert_reads_released;

    use super::*;
    use crate::checks::Checks;

    #[tokio::test]
    async fn earnings_and_missed_turns_outlast_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Checks::open(directory.path(), 1, Address::ZERO, Address::ZERO, 0).unwrap();
        let tally = Tally::kept_in(open().writer()).unwrap();
        let outcome = TxOutcome { earned: U256::MAX, ..TxOutcome::default() };
        tally.add(&outcome, 7);
        tally.end(Ended { epoch: 1, slot: 2, missed: None });
        tally.end(Ended { epoch: 1, slot: 5, missed: Some(SkipReason::Twin) });
        tally.keep().await;
        let silent = (ByClock { missed: vec![(1, 6), (1, 7)], on_duty: false }, SkipReason::Late);
        assert_eq!(tally.read().while_silent(Some(silent)).missed_turns, 3);
        let before = tally.read();
        assert_eq!((before.turns, before.missed_turns, before.earned), (2, 1, U256::MAX));
        assert!(before.last_missed.as_ref().unwrap().reason.contains("another process"));
        // The writer still has the file open.
        drop(tally.writing.clone().lock_owned().await);
        drop(tally);
        assert_eq!(Tally::kept_in(open().writer()).unwrap().read(), before);
    }

    #[test]
    fn reads_the_rows_of_earlier_releases() {
        assert_reads_released("checks", TOTALS);
    }
}
