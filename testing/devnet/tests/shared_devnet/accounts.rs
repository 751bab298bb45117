//! Owners create accounts, take their funds out, and sign with a wallet of their own.

use alloy::primitives::{Address, U256};
use alloy::providers::Provider;
use alloy::rpc::types::TransactionRequest;
use ditto_devnet::endpoint::{self, Faults};
use serde_json::{Value, json};

use super::chain::ask;
use super::harness::SharedDevnet;
use super::money::workflow;

pub fn an_account_is_created_and_emptied_without_paying_twice(shared: &SharedDevnet) {
    let devnet = &shared.devnet;
    let late = devnet
        .wait(endpoint::start(&shared.rpc, Faults { late_logs: 1, late_receipts: 1, ..Faults::default() }))
        .unwrap();
    let flags = format!("--network {} --node-url {} --key {} --json", shared.network(), late.url, shared.key());
    let run = |command: &str| shared.json("", &format!("ditto-operator workflow account {command} {flags}"));
    let (first, second) = (run("new --deposit '1 ether'"), run("new --deposit '1 ether'"));
    assert_eq!(first["transactions"].as_array().unwrap().len(), 2, "{first:#}");
    assert_eq!((&second["account"], &second["transactions"]), (&first["account"], &json!([])));

    let account: Address = first["account"].as_str().unwrap().parse().unwrap();
    let tokens = format!("send --account {} --to {account} --token {} --amount 1.5", shared.account, shared.token);
    assert_eq!(run(&tokens)["transaction"], run(&tokens)["earlier_transaction"]);
    run(&format!("{tokens} --again"));
    assert_eq!(devnet.wait(devnet.tokens(account)), 3 * 10_u128.pow(18));

    let payee = Address::repeat_byte(0xb1);
    ask(&shared.rpc, "anvil_setBalance", &json!([account, U256::from(77)]));
    run(&format!("send --account {account} --to {payee} --amount all"));
    assert_eq!(ask(&shared.rpc, "eth_getBalance", &json!([payee, "latest"])), json!(U256::from(77)));
}

/// Runs `tests/wallets`, which needs ethers and a browser.
pub fn existing_wallets_work_from_the_command_line_and_the_page(shared: &SharedDevnet) {
    let output = std::process::Command::new("node")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/wallets/main.mjs"))
        .arg(super::harness::bin_dir())
        .args([&shared.network(), &shared.rpc, &shared.page])
        .current_dir(shared.dir.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", super::said(&output));
}

pub fn a_wallet_publishes_and_cancels_from_files(shared: &SharedDevnet) {
    let arguments = format!("\"{}\", \"1\"", Address::repeat_byte(0xb2));
    workflow(shared, "cold", "count = 1", &[(&shared.token, "transfer(address,uint256)", &arguments)]);
    let export = |command: &str| -> Value {
        shared.done("cold", &format!("ditto-operator workflow {command} out.json"));
        serde_json::from_slice(&std::fs::read(shared.dir.path().join("cold/out.json")).unwrap()).unwrap()
    };
    let sign = |file: &Value| {
        for transaction in file["transactions"].as_array().unwrap() {
            ask(&shared.rpc, "anvil_impersonateAccount", &json!([transaction["from"]]));
            let request: TransactionRequest = serde_json::from_value(transaction.clone()).unwrap();
            let hash = *shared.devnet.wait(shared.devnet.provider().send_transaction(request)).unwrap().tx_hash();
            let receipt =
                || Some(ask(&shared.rpc, "eth_getTransactionReceipt", &json!([hash]))).filter(Value::is_object);
            assert_eq!(shared.eventually("the receipt", receipt)["status"], "0x1");
        }
    };
    let state = || shared.json("cold", "ditto-operator workflow status cold --json --no-run")["state"].clone();
    let publication = export("publish --unsigned");
    sign(&publication);
    let again = serde_json::from_value(publication["transactions"][0].clone()).unwrap();
    assert!(shared.devnet.wait(shared.devnet.provider().send_transaction(again)).is_err(), "its nonce is used");
    shared.eventually("its only run", || (state() == "done").then_some(()));

    let batch = export("cancel cold --safe-file");
    assert_eq!(batch["transactions"][0]["to"], shared.account);
    sign(&export("cancel cold --unsigned"));
    assert_eq!(state(), "cancelled");
}
