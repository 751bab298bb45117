//! A paymaster pays for an account's operations.

use alloy::primitives::{Address, B256, U256, address, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use serde_json::json;

use super::chain::{ask, deploy, sent};
use super::harness::SharedDevnet;

/// EntryPoint v0.7 has this address on every chain.
const ENTRY_POINT: Address = address!("0000000071727De22E5E9d8BAf0edAc6f37da032");

alloy::sol! {
    /// The paymaster of ERC-4337's authors that takes its own token from accounts.
    function mintTokens(address recipient, uint256 amount) external;
    function deposit() external payable;
    function balanceOf(address account) external view returns (uint256);
}

/// Deploys the paymaster, with a deposit of one ether.
fn paymaster(rpc: &str) -> String {
    let creation = ditto_fixtures::npm::account_abstraction("LegacyTokenPaymaster").unwrap();
    let arguments = (Address::ZERO, "GAS".to_owned(), ENTRY_POINT).abi_encode_params();
    let code = format!("{creation}{}", alloy::hex::encode(arguments));
    let contract = deploy(rpc, &code);
    let deposit = alloy::hex::encode_prefixed(depositCall {}.abi_encode());
    sent(rpc, json!({ "to": contract, "data": deposit, "value": "0xde0b6b3a7640000" }));
    contract
}

/// Removes all funds with which an account could pay for gas.
fn drain_funds(rpc: &str, account: Address) {
    ask(rpc, "anvil_setBalance", &json!([account, "0x0"]));
    // The EntryPoint's first variable maps accounts to structures that begin with the deposit.
    let slot = keccak256((account, U256::ZERO).abi_encode());
    ask(rpc, "anvil_setStorageAt", &json!([ENTRY_POINT, slot, B256::ZERO]));
}

pub fn a_paymaster_pays_for_an_account_without_ether(shared: &SharedDevnet) {
    let (rpc, network) = (&shared.rpc, shared.network());
    let account: Address = shared.account.parse().unwrap();
    let paymaster = paymaster(rpc);

    shared.done("", &format!("ditto-operator workflow new pay --network {network} --account {account}"));
    shared.edit("pay", "code = \"workflow.ts\"\n", "");
    let path = shared.dir.path().join("pay/workflow.toml");
    let text = std::fs::read_to_string(&path).unwrap();
    let (from, to) = (text.find("# When the workflow runs").unwrap(), text.find("# The chains it reads").unwrap());
    let pays = format!(
        "count = 2\n[[triggers]]\nevery = 1\n[[steps]]\ntarget = \"{0}\"\nabi = \"transfer(address,uint256)\"\n\
         args = [\"0x00000000000000000000000000000000000000fe\", \"7\"]\n[policy]\nmax_fee_per_gas = \"100 gwei\"\n\
         [paymaster]\naddress = \"{paymaster}\"\nverification_gas = 60000\npost_op_gas = 60000\n\
         [[policy.allow]]\ntarget = \"{0}\"\ncall = \"transfer(address,uint256)\"\n",
        shared.token
    );
    std::fs::write(&path, format!("{}{pays}{}", &text[..from], &text[to..])).unwrap();

    // The paymaster takes tokens for gas, and the account has none yet.
    let refused = shared.sh("pay", "ditto-operator workflow run");
    let output = super::said(&refused).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(!refused.status.success() && output.contains("would not pay: \"TokenPaymaster: no balance\""), "{output}");
    let tokens = U256::from(10_u128.pow(18));
    let mint = mintTokensCall { recipient: account, amount: tokens }.abi_encode();
    sent(rpc, json!({ "to": paymaster, "data": alloy::hex::encode_prefixed(mint) }));
    let run = shared.json("pay", "ditto-operator workflow run --json");
    assert_eq!(run["trial"]["works"], true, "{run:#}");
    assert_eq!(run["cost"]["paymaster"]["deposit_wei"], "1000000000000000000", "{run:#}");

    // The account pays for the publication, which opens the session.
    let (id, _) = shared.publish("pay");
    drain_funds(rpc, account);
    let done = shared.eventually("two payments", || {
        let status = shared.json("pay", &format!("ditto-operator workflow status {id} --json"));
        (status["state"] == "done").then_some(status)
    });
    assert_eq!((&done["executed"], &done["deposit_wei"]), (&json!(2), &json!("0")), "{done:#}");
    let executions = done["executions"].as_array().unwrap();
    // At least one of them was decided after the account had lost everything.
    assert!(executions.iter().all(|one| one["ended"] == "succeeded"), "{done:#}");
    let paid: U256 = executions.iter().map(|one| one["cost_wei"].as_str().unwrap().parse::<U256>().unwrap()).sum();
    let left: U256 = done["paymaster"]["deposit_wei"].as_str().unwrap().parse().unwrap();
    assert_eq!(left + paid, tokens, "the paymaster's deposit paid for both: {done:#}");
    let balance = alloy::hex::encode_prefixed(balanceOfCall { account }.abi_encode());
    let held: U256 = ask(rpc, "eth_call", &json!([{ "to": paymaster, "data": balance }, "latest"]))
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    assert!(held < tokens, "the paymaster took its token from the account");
}
