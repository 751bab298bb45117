//! A cache of the cursors that the module has logged.

use std::collections::HashMap;

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_runtime::eviction::keep_most;
use parking_lot::Mutex;

use crate::pipeline::cursor::Cursor;

/// Most cursors, in some 30 MB. A missing one costs a request.
const MAX_CURSORS: usize = 262_144;

/// The last cursor of each publication. An occurrence has only one certified operation, so no reorganisation makes
/// an entry wrong.
#[derive(Default)]
pub(crate) struct Cursors(Mutex<HashMap<(Address, WorkflowId), (Slot, Cursor)>>);

impl Cursors {
    pub(crate) fn get(&self, account: Address, execution: Occurrence) -> Option<Cursor> {
        let all = self.0.lock();
        all.get(&(account, execution.workflow))
            .filter(|(slot, _)| *slot == execution.slot)
            .map(|(_, cursor)| cursor.clone())
    }

    /// Stores and returns the content of a `CursorRecorded` log of the module.
    pub(crate) fn note(&self, topics: &[B256], data: &[u8]) -> Option<(Occurrence, Cursor)> {
        let CursorRecorded { account, sessionNonce, cursor } =
            CursorRecorded::decode_raw_log(topics.iter().copied(), data).ok()?;
        let [code, workflow, ..] = sessionNonce.into_limbs();
        let (slot, cursor) = (Share::read(code).0, Cursor::decode(&cursor));
        let mut all = self.0.lock();
        if all.len() >= MAX_CURSORS {
            let mut keep = keep_most();
            all.retain(|_, _| keep());
        }
        all.insert((account, workflow), (slot, cursor.clone()));
        Some((Occurrence { workflow, slot }, cursor))
    }
}
