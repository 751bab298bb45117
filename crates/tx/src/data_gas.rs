//! Arbitrum takes the cost of publishing a transaction on Ethereum out of its gas limit, before anything executes.

use ditto_protocol::Chain;
use ditto_protocol::terms::DataPrice;

use crate::fees::Fees;

/// Allows for 20 gwei per unit of Ethereum's calldata, of which a byte has 16. Unused gas costs nothing.
const MOST_WEI_PER_BYTE: u128 = 320_000_000_000;
/// Nitro's allowance for a transaction's signature and other fields.
const ENVELOPE_BYTES: u128 = 140;
/// Arbitrum's base fee has never been below 0.01 gwei.
const LEAST_BASE_FEE: u128 = 10_000_000;

/// The gas that a transaction or call with this much data needs on a chain, beyond that of its execution.
#[must_use]
pub fn data_gas(chain: u64, bytes: usize, base_fee: u128) -> u64 {
    if Chain::by_id(chain).and_then(|chain| chain.data_price) != Some(DataPrice::Arbitrum) {
        return 0;
    }
    let wei = (bytes as u128 + ENVELOPE_BYTES) * MOST_WEI_PER_BYTE;
    u64::try_from(wei / base_fee.max(LEAST_BASE_FEE)).unwrap_or(u64::MAX)
}

/// [`data_gas`] for a transaction with these fees, which offer twice the base fee.
#[must_use]
pub fn offered_data_gas(chain: u64, bytes: usize, fees: Fees) -> u64 {
    data_gas(chain, bytes, u128::from(fees.max.saturating_sub(fees.priority) / 2))
}

#[cfg(test)]
mod tests {
    use alloy::consensus::{Transaction, TxEnvelope};
    use alloy::eips::Decodable2718;
    use alloy::signers::local::PrivateKeySigner;

    use crate::{Account, Call, Fees};

    #[test]
    fn even_a_cancellation_gets_gas_for_its_data_on_arbitrum() {
        let limit = |chain| {
            let account = Account::new(PrivateKeySigner::random(), chain, []);
            let fees = Fees { max: 40_000_000, priority: 0 };
            let signed = account.sign_call(0, &Call::cancel(account.address()), fees, 0)?;
            Some(TxEnvelope::decode_2718_exact(&signed.raw).ok()?.gas_limit())
        };
        assert_eq!([1, 8_453, 42_161].map(limit), [21_000, 21_000, 21_000 + 140 * 16_000].map(Some));
    }
}
