//! Describes revert data, which any contract may have written, for the log and the ledger.
use alloy::primitives::{B256, U256};
use alloy::sol_types::{Revert, SolError};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::obls::OBLS;
use ditto_settlement::submit::call;

pub(super) fn examples() -> Vec<Vec<u8>> {
    vec![
        Revert::from("why").abi_encode(),
        AttestationCenter::AlreadyDone { proposal: B256::repeat_byte(1), index: 7 }.abi_encode(),
        OBLS::SignersNotEntitled { signers: U256::from(3), entitled: U256::from(2) }.abi_encode(),
    ]
}

pub(super) fn run(data: &[u8]) {
    let reason = call::reason(data);
    assert!(reason.chars().count() <= 300 && !reason.chars().any(char::is_control), "{reason:?}");
    assert!(!(call::is_done(data) && call::lost_power(data)), "{reason}");
}
