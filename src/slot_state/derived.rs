//! Everything that planning remembers of the target chain's recent blocks, and the one place that drops it when a
//! reorganisation replaces them.
//!
//! Each slot keeps the [`Derived`] of its own pin's chain, so a check that ends after a reorganisation cannot write into
//! the new one. A cache in `plan`, `scheduler`, `due` or `index` belongs here unless its key determines its value on
//! every chain; a test lists those.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

use alloy::eips::BlockNumHash;
use ditto_chain::Rpc;
use ditto_daemon::cache::Cache;
use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, WorkflowId};
use parking_lot::Mutex;

use crate::slot_state::in_flight::{InFlight, REPLACEABLE_SLOTS};

/// Most entries of each cache, in some 10 MB.
const MAX_CACHED: usize = 262_144;

type ByWorkflow<T> = Cache<WorkflowId, T, MAX_CACHED>;

/// A reorganisation can change results, and can give a workflow's id to another one.
#[derive(Debug, Default)]
pub(crate) struct Derived {
    /// Whether executions succeeded.
    pub outcomes: Cache<Occurrence, bool, MAX_CACHED>,
    /// Serial workflows whose count is used up or whose operations revert, for good. They stay in the registry.
    pub ended: ByWorkflow<()>,
    /// Whether workflows with `overlap` were suspended at their last check.
    pub suspended: ByWorkflow<bool>,
    /// The last operations of runs that have several, as checks have found them.
    pub parts: ByWorkflow<Option<LastPart>>,
    /// The last slot in which a workflow had a result here that starts a back-off.
    pub results: ByWorkflow<Slot>,
}

/// The last successful operation of a run that has several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LastPart {
    pub slot: Slot,
    /// Whether it left events or items.
    pub is_unfinished: bool,
}

/// A slot's [`Derived`].
#[derive(Debug, Default)]
pub struct DerivedCell(OnceLock<Arc<Derived>>);

impl DerivedCell {
    /// `None` until the slot's plan has begun.
    pub(crate) fn get(&self) -> Option<Arc<Derived>> {
        self.0.get().cloned()
    }
}

/// Follows the pins of the target chain.
#[derive(Default)]
pub(crate) struct Lineage(Mutex<State>);

#[derive(Default)]
struct State {
    derived: Arc<Derived>,
    /// The pins of the last plans, in order.
    pins: VecDeque<(Slot, BlockNumHash)>,
}

impl Lineage {
    /// A slot's [`Derived`], or the newest one if the slot's plan has not begun.
    pub(crate) fn derived(&self, cell: Option<&DerivedCell>) -> Arc<Derived> {
        cell.and_then(DerivedCell::get).unwrap_or_else(|| self.0.lock().derived.clone())
    }

    /// Moves to a slot's pin. Unless that is known to descend from the last one, this drops what was derived, undoes the
    /// records of the replaced pins, and returns the workflows that had such records.
    pub(crate) async fn follow(
        &self,
        rpc: &Rpc,
        pin: (Slot, BlockNumHash),
        cell: &DerivedCell,
        in_flight: &InFlight,
        until: Deadline,
    ) -> Option<Vec<WorkflowId>> {
        let (pin_slot, pin_block) = pin;
        let earlier: Vec<_> = self.0.lock().pins.iter().rev().copied().collect();
        let mut first_replaced = None;
        let mut is_ancestry_known = true;
        for (slot, block) in earlier {
            match until.within(rpc.is_ancestor(block, pin_block)).await {
                Some(Ok(true)) => break,
                Some(Ok(false)) => first_replaced = Some(slot),
                // The ancestry is unknown. That suffices to drop the caches, but not to undo records, whose due times
                // would be attempted again.
                Some(Err(_)) | None => {
                    is_ancestry_known = false;
                    break;
                }
            }
        }
        let is_reorganised = first_replaced.is_some() || !is_ancestry_known;
        let state = &mut *self.0.lock();
        if is_reorganised {
            state.derived = Arc::default();
        }
        let keep_before = first_replaced.unwrap_or(Slot::MAX);
        state.pins.retain(|(slot, _)| *slot < keep_before && slot + REPLACEABLE_SLOTS >= pin_slot && *slot < pin_slot);
        if is_ancestry_known {
            state.pins.push_back(pin);
        }
        cell.0.get_or_init(|| state.derived.clone());
        if !is_reorganised {
            return None;
        }
        Some(first_replaced.map_or_default(|first| in_flight.forget_from(first)))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    /// The caches that need no dropping, because their keys name the content, or each hit is checked against
    /// the pin.
    const INDEPENDENT: [&str; 3] = ["blocks.rs", "due_slots.rs", "trailers.rs"];

    fn with_caches(directory: &Path, found: &mut Vec<String>) {
        for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            match std::fs::read_to_string(entry.path()) {
                Ok(source) if source.contains("cache::Cache") || source.contains("moka::") => found.push(name),
                Ok(_) => {}
                Err(_) => with_caches(&entry.path(), found),
            }
        }
    }

    #[test]
    fn a_new_cache_of_planning_belongs_to_derived() {
        let mut found = Vec::new();
        for directory in ["src/pipeline/plan", "src/scheduler", "src/due", "src/index"] {
            with_caches(&Path::new(env!("CARGO_MANIFEST_DIR")).join(directory), &mut found);
        }
        found.sort();
        assert_eq!(found, INDEPENDENT, "put a cache into `Derived`, unless no reorganisation can make an entry wrong");
    }
}
