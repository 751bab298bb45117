//! A manifest and a published workflow for this crate's tests.

#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, B256, U256, Uint};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_workflow::registry::triggers::{KIND_INTERVAL, KIND_LIMIT};

use crate::chain::published::Found;
use crate::model::manifest::Manifest;

pub(crate) const GOOD: &str = r#"
    name = "top-up"
    target_chain = 31337
    account = "0x00000000000000000000000000000000000000aa"
    valid_until = 2030-01-31T12:00:00Z
    [[triggers]]
    cron = "0 * * * *"
    [args]
    amount = "5"
    [policy]
    max_value = "0.1 ether"
    max_fee_per_gas = "100 gwei"
    [[policy.allow]]
    target = "0x0000000000000000000000000000000000000001"
    max_value = "0.1 ether"
    [[policy.allow]]
    target = "0x0000000000000000000000000000000000000002"
    call = "transfer(address to, uint256 amount)"
    [network]
    genesis_seconds = 1700000000
    slot_seconds = 2
    [chains.31337]
    rpc = ["http://127.0.0.1:1"]
"#;

pub(crate) fn load(text: &str) -> Result<Manifest, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    Manifest::load(file.path(), &[]).map(|loaded| loaded.value).map_err(|error| error.to_string())
}

/// A workflow that is due in every slot, at most twice, with an open session.
pub(crate) fn twice() -> Found {
    let trigger = |kind, data: Vec<u8>| WorkflowRegistry::Trigger { kind, data: data.into() };
    let triggers =
        vec![trigger(KIND_INTERVAL, (1_u64, 0_u64).abi_encode()), trigger(KIND_LIMIT, (2_u64, 0_u64).abi_encode())];
    let (account, key) = (Address::ZERO, Address::repeat_byte(7));
    let workflow = WorkflowRegistry::Workflow {
        account,
        codeHash: B256::ZERO,
        sessionKey: key,
        triggers,
        args: Vec::new().into(),
        validAfter: Uint::ZERO,
        validUntil: Uint::ZERO,
    };
    let session = DittoValidatorModule::Session {
        sessionKey: key,
        validAfter: Uint::ZERO,
        validUntil: Uint::ZERO,
        policyHash: B256::ZERO,
    };
    let (deposit, balance) = (U256::ZERO, U256::ZERO);
    Found {
        id: 5,
        workflow,
        cancelled: false,
        published_at: 0,
        session: Some(session),
        policy: None,
        deposit,
        balance,
        paymaster: None,
    }
}
