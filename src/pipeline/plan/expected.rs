//! Names the state that a slot's operations will read, so that it is fetched with other state.

use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::Sender;
use ditto_evm::Place;
use ditto_protocol::userop::lane_keys;

use super::Plan;
use super::due::Candidate;
use crate::pipeline::messages::SlotContext;

/// Where EntryPoint v0.7 has its table of nonces, by account and lane. Elsewhere, nothing is won and nothing lost.
const NONCES: U256 = U256::ONE;

impl Plan {
    /// Each operation has a nonce, and reads much what its account's last one read, or other accounts of their own. Without this,
    /// every few of them would cost a request.
    pub(super) fn expect(&self, due: &[Candidate], context: &SlotContext) {
        let places = due.iter().flat_map(|Candidate { workflow, occurrence, .. }| {
            let lane = workflow.lane(*occurrence, context.edition);
            let nonce = |key| Place::Slot(self.contracts.entry_point, place(workflow.account, key));
            let nonces = lane_keys(self.contracts.validator_module, lane).map(nonce);
            nonces.into_iter().chain([Place::Account(workflow.account)])
        });
        let senders = due.iter().map(|due| Sender { account: due.workflow.account, key: due.workflow.session_key });
        let node = self.chains[&self.network.target_chain].rpc();
        node.expect(context.head.hash, places);
        node.expect_senders(context.head.hash, senders);
    }
}

/// The storage slot of a nonce.
fn place(account: Address, key: U256) -> U256 {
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
        assert_eq!(place(account, U256::from(9)), U256::from_be_bytes(expected.0));
    }
}
