//! Names the state that a slot's operations will read, so that it is fetched with other state.

use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::{ContractsConfig, Rpc, Sender};
use ditto_evm::StateKey;
use ditto_protocol::userop::nonce_keys;

use super::due::Candidate;
use crate::pipeline::messages::SlotContext;

/// The storage slot of the table of nonces in EntryPoint v0.7. A wrong value would only make the hint useless.
const NONCES: U256 = U256::ONE;

/// Each operation reads its nonce, and much the same state as its account's last one. Without this hint, every few
/// operations would cost a request.
pub(super) fn expect(node: &Rpc, contracts: ContractsConfig, due: &[Candidate], context: &SlotContext) {
    let entries = due.iter().flat_map(|Candidate { workflow, occurrence, .. }| {
        let lane = workflow.lane(*occurrence, context.edition);
        let nonce = |key| StateKey::Slot(contracts.entry_point, nonce_slot(workflow.account, key));
        let nonces = nonce_keys(contracts.validator_module, lane).map(nonce);
        nonces.into_iter().chain([StateKey::Account(workflow.account)])
    });
    let senders = due.iter().map(|due| Sender { account: due.workflow.account, key: due.workflow.session_key });
    node.expect(context.head.hash, entries);
    node.expect_senders(context.head.hash, senders);
}

/// The storage slot of a nonce.
fn nonce_slot(account: Address, key: U256) -> U256 {
    let lanes = keccak256((account, NONCES).abi_encode());
    keccak256((key, lanes).abi_encode()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonce_is_where_solidity_puts_it() {
        let (account, word) = (Address::repeat_byte(7), |byte: u8| U256::from(byte).to_be_bytes::<32>());
        let lanes = keccak256([account.into_word().as_slice(), &word(1)].concat());
        let expected = keccak256([&word(9)[..], lanes.as_slice()].concat());
        assert_eq!(nonce_slot(account, U256::from(9)), U256::from_be_bytes(expected.0));
    }
}
