//! Prefetches the nonces that the recheck of sleeping workflows will need, in the batch request that opens a slot.

use std::collections::HashMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::{Rpc, routine_calls};
use parking_lot::Mutex;

/// An account, and a key of its nonces in the EntryPoint.
pub(super) type NonceKey = (Address, U256);

/// Nonces at the last pin. They are found only by its hash, so a reorganisation cannot make them wrong.
#[derive(Default)]
pub(super) struct EarlyNonces(Mutex<HashMap<(B256, NonceKey), U256>>);

impl EarlyNonces {
    /// Replaces the stored nonces with those of `keys` at a block.
    pub(super) async fn read(&self, rpc: &Arc<Rpc>, entry_point: Address, keys: Vec<NonceKey>, block: B256) {
        let call = |(sender, key): &NonceKey| getNonceCall { sender: *sender, key: key.wrapping_to() };
        let calls: Vec<getNonceCall> = keys.iter().map(call).collect();
        // After an error nothing is stored, so the check reads the nonces again and reports the cause.
        let nonces = routine_calls(rpc, entry_point, &calls, block).await.unwrap_or_default();
        *self.0.lock() = keys.into_iter().map(|key| (block, key)).zip(nonces).collect();
    }

    /// An account's nonces, if all of them were read at this block.
    pub(super) fn get(&self, account: Address, keys: &[U256], block: B256) -> Option<Vec<U256>> {
        let nonces = self.0.lock();
        keys.iter().map(|key| nonces.get(&(block, (account, *key))).copied()).collect()
    }
}
