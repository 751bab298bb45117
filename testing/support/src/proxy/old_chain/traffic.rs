//! A busy token's transfers in each skipped block. Strangers pass one unit round in a circle, so no balance changes.

use alloy::primitives::{Address, B256, Bloom, Log, keccak256, logs_bloom};

/// 250 a second, at Base's pace.
const TRANSFERS_PER_BLOCK: u64 = 50;

#[derive(Clone)]
pub(super) struct Traffic {
    pub logs: Vec<Log>,
    pub bloom: Bloom,
}

impl Traffic {
    pub fn of(token: Address) -> Self {
        let event = keccak256("Transfer(address,address,uint256)");
        let stranger =
            |index: u64| Address::from_word(keccak256(format!("stranger {}", index % TRANSFERS_PER_BLOCK))).into_word();
        let transfer = |index| {
            Log::new_unchecked(token, vec![event, stranger(index), stranger(index + 1)], B256::with_last_byte(1).into())
        };
        let logs: Vec<Log> = (0..TRANSFERS_PER_BLOCK).map(transfer).collect();
        Self { bloom: logs_bloom(&logs), logs }
    }
}
