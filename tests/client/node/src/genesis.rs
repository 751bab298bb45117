//! A chain with Ethereum's id, rules and system contracts.

use alloy_eips::{eip2935, eip4788, eip7002, eip7251, eip8282};
use ethrex_common::types::Genesis;
use ethrex_common::{Address, H256};
use ethrex_vm::system_contracts as system;
use serde_json::{Map, json};

pub const GAS_LIMIT: u64 = 60_000_000;
/// The first account of the test mnemonic.
const FUNDED: &str = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266";
const DEPLOYMENT_PROXY: &str = "0x4e59b44847b379578588920ca78fbf26c0b4956c";
/// Behaves as the deterministic deployment proxy: `CREATE2` with the calldata's first word as the salt and the rest as the
/// code. It returns the address's 20 bytes, or reverts.
const DEPLOYMENT_PROXY_CODE: &str = "0x602036038060205f375f35905f34f5806016575f5ffd5b5f526014600cf3";

pub fn genesis(timestamp: u64, fork: u64) -> serde_json::Result<Genesis> {
    let contracts = [
        (system::BEACON_ROOTS_ADDRESS, &eip4788::BEACON_ROOTS_CODE),
        (system::HISTORY_STORAGE_ADDRESS, &eip2935::HISTORY_STORAGE_CODE),
        (system::WITHDRAWAL_REQUEST_PREDEPLOY_ADDRESS, &eip7002::WITHDRAWAL_REQUEST_PREDEPLOY_CODE),
        (system::CONSOLIDATION_REQUEST_PREDEPLOY_ADDRESS, &eip7251::CONSOLIDATION_REQUEST_PREDEPLOY_CODE),
        (system::BUILDER_DEPOSIT_CONTRACT_ADDRESS, &eip8282::BUILDER_DEPOSIT_CONTRACT_CODE),
        (system::BUILDER_EXIT_CONTRACT_ADDRESS, &eip8282::BUILDER_EXIT_CONTRACT_CODE),
    ];
    let deployed = |code: String| json!({ "balance": "0x0", "nonce": "0x1", "code": code });
    let mut accounts: Map<_, _> =
        contracts.iter().map(|(at, code)| (format!("{:#x}", at.address), deployed(code.to_string()))).collect();
    accounts.insert(DEPLOYMENT_PROXY.into(), deployed(DEPLOYMENT_PROXY_CODE.into()));
    accounts.insert(FUNDED.into(), json!({ "balance": format!("{:#x}", 10_u128.pow(24)) }));

    let mut config = json!({
        "chainId": 1,
        "amsterdamTime": fork,
        "terminalTotalDifficulty": "0x0",
        "terminalTotalDifficultyPassed": true,
        "depositContractAddress": system::DEPOSIT_CONTRACT_ADDRESS.address,
    });
    let by_block = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london";
    let keys = by_block.split(' ').map(|name| format!("{name}Block"));
    for key in keys.chain(["shanghai", "cancun", "prague", "osaka", "bpo1", "bpo2"].map(|name| format!("{name}Time"))) {
        config[key] = 0.into();
    }
    serde_json::from_value(json!({
        "config": config,
        "alloc": accounts,
        "coinbase": Address::zero(),
        "difficulty": "0x0",
        "gasLimit": format!("{GAS_LIMIT:#x}"),
        "nonce": "0x0",
        "mixHash": H256::zero(),
        "timestamp": format!("{timestamp:#x}"),
    }))
}
