//! A cache of the cursors that the module has logged.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};

use crate::cache::Cache;
use crate::pipeline::cursor::Cursor;

/// Most cursors, in some 30 MB. A missing one costs a request.
const MAX_CURSORS: usize = 262_144;

/// The last cursor of each publication. An occurrence has only one certified operation, so no reorganisation makes
/// an entry wrong.
#[derive(Default)]
pub(crate) struct Cursors(Cache<(Address, WorkflowId), (Slot, Cursor), MAX_CURSORS>);

impl Cursors {
    pub(crate) fn get(&self, account: Address, execution: Occurrence) -> Option<Cursor> {
        self.0.get(&(account, execution.workflow)).filter(|(slot, _)| *slot == execution.slot).map(|(_, cursor)| cursor)
    }

    /// Stores and returns the content of a `CursorRecorded` log of the module.
    pub(crate) fn note(&self, topics: &[B256], data: &[u8]) -> Option<(Occurrence, Cursor)> {
        let CursorRecorded { account, sessionNonce, cursor } =
            CursorRecorded::decode_raw_log(topics.iter().copied(), data).ok()?;
        let [code, workflow, ..] = sessionNonce.into_limbs();
        let (slot, cursor) = (Share::read(code).0, Cursor::decode(&cursor));
        self.0.insert((account, workflow), (slot, cursor.clone()));
        Some((Occurrence { workflow, slot }, cursor))
    }
}
