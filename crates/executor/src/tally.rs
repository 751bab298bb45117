//! What this executor has done. It outlasts restarts if there is a file for it.

use std::sync::Arc;

use alloy::primitives::U256;
use ditto_core::telemetry::status::MissedTurn;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_runtime::store::{StoreError, TableDefinition, Writer};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::Mutex as AsyncMutex;

use crate::hindrance::Hindrance;
use crate::receipt::Brought;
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
    /// Own turns that are over.
    pub turns: u64,
    pub missed_turns: u64,
    pub last_missed: Option<MissedTurn>,
}

impl Totals {
    /// Whether the executor has had a part. If it has none now, it left.
    #[must_use]
    pub fn took_part(&self) -> bool {
        self.transactions > 0 || self.turns > 0
    }

    fn end(&mut self, Ended { epoch, slot, missed }: Ended) {
        self.turns += 1;
        if let Some(why) = missed {
            self.missed_turns += 1;
            self.last_missed = Some(MissedTurn { epoch, slot, at: now(), reason: why.to_string() });
        }
    }

    /// The totals with the turns that the clock says have passed while no block comes. The blocks to come decide.
    #[must_use]
    pub fn while_silent(mut self, by_clock: Option<(ByClock, Hindrance)>) -> Self {
        if let Some((told, why)) = by_clock {
            for (epoch, slot) in told.missed {
                self.end(Ended { epoch, slot, missed: Some(why.clone()) });
            }
        }
        self
    }
}

/// The totals, shared with whoever reports them. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Tally {
    totals: Arc<Mutex<Totals>>,
    writer: Option<Writer>,
    /// Held while they are written.
    writing: Arc<AsyncMutex<()>>,
}

impl Default for Tally {
    /// Begins now, and is forgotten at the end.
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
    /// Goes on with the totals of this file.
    ///
    /// # Errors
    /// When the database fails.
    pub fn kept_in(writer: Writer) -> Result<Self, StoreError> {
        let kept = writer.store().get(TOTALS, (), |json| serde_json::from_slice::<Totals>(json).ok())?.flatten();
        Ok(Self { writer: Some(writer), ..kept.map_or_else(Self::default, Self::from) })
    }

    #[must_use]
    pub fn read(&self) -> Totals {
        self.lock().clone()
    }

    /// Adds a confirmed transaction.
    pub fn add(&self, brought: &Brought, block: u64) {
        let mut totals = self.lock();
        totals.transactions += 1;
        totals.succeeded += brought.succeeded.len() as u64;
        totals.failed += brought.failed.len() as u64;
        totals.refused += brought.refused.len() as u64;
        totals.earned = totals.earned.saturating_add(brought.earned);
        totals.spent = totals.spent.saturating_add(brought.spent);
        if !brought.succeeded.is_empty() {
            totals.last_run = Some(block);
        }
        drop(totals);
        self.save();
    }

    /// Adds a turn that is over.
    pub fn end(&self, ended: Ended) {
        self.lock().end(ended);
        self.save();
    }

    /// Writes them, without waiting: runs are more important than their record.
    fn save(&self) {
        if self.writer.is_none() {
            return;
        }
        // While the disk is slow, the next change writes this one, too.
        if let Ok(writing) = self.writing.clone().try_lock_owned() {
            let tally = self.clone();
            tokio::spawn(async move {
                tally.keep().await;
                drop(writing);
            });
        }
    }

    /// Writes them, and returns when they are on the disk.
    pub async fn keep(&self) {
        let Some(writer) = &self.writer else { return };
        let totals = self.totals.clone();
        let written = writer.write(move |tx| {
            // The latest ones, whatever order the changes come in. They always serialise.
            let json = serde_json::to_vec(&*locked(&totals)).unwrap_or_default();
            tx.open_table(TOTALS)?.insert((), json.as_slice())?;
            Ok(())
        });
        if let Err(error) = written.await {
            tracing::warn!(%error, "cannot keep what this executor has done");
        }
    }

    fn lock(&self) -> MutexGuard<'_, Totals> {
        locked(&self.totals)
    }
}

fn locked(totals: &Mutex<Totals>) -> MutexGuard<'_, Totals> {
    totals.lock()
}

fn now() -> u64 {
    SystemClock.now_ms() / 1_000
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::Address;

    use super::*;
    use crate::checks::Checks;

    #[tokio::test]
    async fn earnings_and_missed_turns_outlast_a_restart() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Checks::open(directory.path(), 1, Address::ZERO, Address::ZERO, 0).unwrap();
        let tally = Tally::kept_in(open().writer()).unwrap();
        let brought = Brought { earned: U256::MAX, ..Brought::default() };
        tally.add(&brought, 7);
        tally.end(Ended { epoch: 1, slot: 2, missed: None });
        tally.end(Ended { epoch: 1, slot: 5, missed: Some(Hindrance::Twin) });
        tally.keep().await;
        let silent = (ByClock { missed: vec![(1, 6), (1, 7)], on_duty: false }, Hindrance::Late);
        assert_eq!(tally.read().while_silent(Some(silent)).missed_turns, 3);
        let before = tally.read();
        assert_eq!((before.turns, before.missed_turns, before.earned), (2, 1, U256::MAX));
        assert!(before.last_missed.as_ref().unwrap().reason.contains("another process"));
        // Whoever writes still has the file open.
        drop(tally.writing.clone().lock_owned().await);
        drop(tally);
        assert_eq!(Tally::kept_in(open().writer()).unwrap().read(), before);
    }
}
