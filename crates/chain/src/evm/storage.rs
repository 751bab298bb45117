//! Reads known storage slots without running a call: from the state of local calls, or together from the node.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_evm::{State, StateKey};
use tokio_util::task::AbortOnDropHandle;

use super::Evm;
use super::load::load;
use crate::endpoint::Endpoint;

impl Evm {
    /// The values of these slots; `None` leaves them to the node.
    pub(crate) async fn stored(
        self: &Arc<Self>,
        endpoints: &Arc<[Endpoint]>,
        block: B256,
        contract: Address,
        slots: &[U256],
    ) -> Option<Vec<U256>> {
        let source = self.source(endpoints);
        let pinned = self.loaded(&source, block).await.ok()?;
        let read = || {
            let view = pinned.view(pinned.base.get()?.as_ref().ok()?);
            let values: Vec<U256> = slots.iter().map(|slot| view.slot(contract, *slot)).collect::<Option<_>>()?;
            pinned.recent.record_finished(pinned.take_reads(view), pinned.number, false);
            (!pinned.is_discarded()).then_some(values)
        };
        if let Some(values) = read() {
            return Some(values);
        }
        let keys = slots.iter().map(|slot| StateKey::Slot(contract, *slot)).collect();
        let evm = self.clone();
        let at = pinned.clone();
        // Spawned, because other calls wait for its load, and the caller may stop polling.
        AbortOnDropHandle::new(tokio::spawn(async move { evm.load_missing(&source, &at, keys).await })).await.ok()?;
        read()
    }

    /// The values of these slots at any block, even if the node runs the calls. `None` if no endpoint delivers them.
    pub(crate) async fn load_slots(
        &self,
        endpoints: &Arc<[Endpoint]>,
        block: B256,
        contract: Address,
        slots: &[U256],
    ) -> Option<Vec<U256>> {
        let keys = slots.iter().map(|slot| StateKey::Slot(contract, *slot)).collect();
        let Ok(loaded) = load(&self.source(endpoints), block, &keys, Vec::new(), &self.codes).await else {
            return None;
        };
        slots.iter().map(|slot| loaded.layer.slots.get(&(contract, *slot)).copied()).collect()
    }
}
