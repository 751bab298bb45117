//! Transactions from an account whose key anvil holds.

use std::process::Command;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Value, json};

use super::harness::LONG;

/// The result of a JSON-RPC request.
pub fn ask(rpc: &str, method: &str, params: &Value) -> Value {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params }).to_string();
    let output =
        Command::new("curl").args(["-sf", "-H", "content-type: application/json", "-d", "@-", rpc]).stdin_of(&body);
    let answer: Value = serde_json::from_slice(&output).unwrap();
    assert!(answer["error"].is_null(), "{method}: {answer:#}");
    answer["result"].clone()
}

/// anvil gives two transactions of one account the same nonce if they come at the same time.
static SENDING: Mutex<()> = Mutex::new(());

/// Sends a transaction, and waits for the receipt.
pub fn sent(rpc: &str, mut transaction: Value) -> Value {
    transaction["from"] = ask(rpc, "eth_accounts", &json!([]))[0].clone();
    let hash = {
        let _alone = SENDING.lock();
        ask(rpc, "eth_sendTransaction", &json!([transaction]))
    };
    let begin = Instant::now();
    while begin.elapsed() < LONG {
        let receipt = ask(rpc, "eth_getTransactionReceipt", &json!([hash]));
        if !receipt.is_null() {
            assert_eq!(receipt["status"], "0x1", "{receipt:#}");
            return receipt;
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    panic!("no receipt of {hash}")
}

/// Deploys a contract, and returns its address.
pub fn deploy(rpc: &str, bytecode: &str) -> String {
    sent(rpc, json!({ "data": bytecode }))["contractAddress"].as_str().unwrap().to_owned()
}

/// Bytecode may be longer than an argument.
trait Fed {
    fn stdin_of(&mut self, text: &str) -> Vec<u8>;
}

impl Fed for Command {
    fn stdin_of(&mut self, text: &str) -> Vec<u8> {
        use std::io::Write;
        use std::process::Stdio;
        let mut child = self.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        child.wait_with_output().unwrap().stdout
    }
}
