//! Estimates the gas of publishing from the chain's price of storage, for steps that the endpoint cannot estimate yet.

use ditto_chain::StoragePrice;

use crate::send::gas_limit;

/// Gas per stored byte: 200 as contract code, and the rest for call data, memory and the event.
const PER_BYTE: u64 = 230;

/// What bounds a large transaction under Glamsterdam.
pub(crate) const LIMITS: &str = "A transaction must fit a block and the endpoint's gas cap (geth's `--rpc.gascap`, 50,000,000 \
    by default), and gas above 14,000,000 pays only for storage. Split the work, or use an endpoint with a higher cap";

/// Storing code or a policy.
pub(crate) fn content(storage: StoragePrice, bytes: usize) -> u64 {
    estimate(storage, 200_000, bytes)
}

/// The account's calls that open a session and publish a workflow: two contracts and about ten slots.
pub(crate) fn operation(storage: StoragePrice, bytes: usize) -> u64 {
    estimate(storage, 550_000, bytes)
}

/// A deposit: one slot and an event.
pub(crate) fn deposit(storage: StoragePrice) -> u64 {
    40_000 + storage.0
}

fn estimate(storage: StoragePrice, fixed: u64, bytes: usize) -> u64 {
    if !storage.is_dear() {
        return fixed + PER_BYTE * bytes as u64;
    }
    let per_byte = PER_BYTE + gas_limit::state_byte(storage);
    (fixed.saturating_mul(storage.0) / StoragePrice::CHEAP.0).saturating_add(per_byte.saturating_mul(bytes as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_upload_fits_a_transaction() {
        // The selector, the offset and the length.
        let bytes = 4 + 2 * 32 + crate::model::project::MAX_UPLOAD;
        assert!(content(StoragePrice::CHEAP, bytes) <= ditto_tx::sender::TRANSACTION_GAS);
    }

    #[test]
    fn estimates_cover_the_prices_of_glamsterdam() {
        let storage = StoragePrice(110_020);
        assert!(content(storage, 10_000) > 10_000 * 1_530);
        // Measured for the template's session and workflow.
        assert!(operation(storage, 1_348) > 1_872_438);
    }
}
