//! A manifest, a published workflow, an endpoint and a network for this crate's tests.

#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256, Uint};
use alloy::sol_types::{SolCall, SolValue};
use alloy::transports::http::reqwest::Url;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{CallsAt, ChainConfig, ContractsConfig, MockTransport, Rpc, StoragePrice};
use ditto_evaluator::{Diagnostic, rendered};
use ditto_protocol::edition::EditionStarts;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::registry::triggers::{KIND_INTERVAL, KIND_LIMIT};
use futures::future::BoxFuture;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::chain::block::{Block, Rules};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::dry_run::script_run::ScriptResult;
use crate::model::manifest::Manifest;
use crate::model::outcome::Attempt;
use crate::status::{Facts, Report};

pub(crate) const GLAMSTERDAM: StoragePrice = StoragePrice(110_020);

pub(crate) const MODULE: Address = Address::repeat_byte(1);
pub(crate) const ENTRY_POINT: Address = Address::repeat_byte(3);
pub(crate) const NOW: u64 = 1_000;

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
pub(crate) fn twice() -> Registered {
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
    Registered {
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

struct Endpoint<F>(F);

impl<F> std::fmt::Debug for Endpoint<F> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Endpoint")
    }
}

impl<F: Fn(&str, &Value) -> Result<Value, Value> + Send + Sync + 'static> MockTransport for Endpoint<F> {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        let reply = |request: &Value| {
            let answer = match request["method"].as_str().unwrap() {
                "eth_chainId" => Ok(json!("0x1")),
                method => self.0(method, &request["params"]),
            };
            match answer {
                Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
                Err(error) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": error }),
            }
        };
        let answer: Value = match serde_json::from_str(&body).unwrap() {
            Value::Array(requests) => requests.iter().map(reply).collect(),
            request => reply(&request),
        };
        Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
    }
}

/// A client without a connection. `answer` gets each request's method and parameters.
pub(crate) fn endpoint(answer: impl Fn(&str, &Value) -> Result<Value, Value> + Send + Sync + 'static) -> Rpc {
    let mut config = ChainConfig::new(vec!["http://127.0.0.1:1".into()]);
    config.evm.calls = CallsAt::Node;
    Rpc::with_transport(1, &config, Arc::new(Endpoint(answer))).unwrap()
}

/// A network with [`MODULE`] and [`ENTRY_POINT`], at the time [`NOW`].
pub(crate) fn network(rpc: Rpc) -> Network {
    Network {
        rpc: Arc::new(rpc),
        contracts: ContractsConfig {
            attestation_center: Address::ZERO,
            obls: Address::ZERO,
            hook: Address::ZERO,
            validator_module: MODULE,
            registry: Address::ZERO,
            entry_point: ENTRY_POINT,
        },
        schedule: None,
        first_block: 0,
        block: Block { number: 1, hash: B256::ZERO, timestamp: NOW, base_fee_per_gas: None, rules: Rules::default() },
        operator: None,
        chains: [].into(),
        account: None,
        flags: String::new(),
    }
}

/// The announcement of a network on chain 1 whose editions have these first slots.
pub(crate) fn announcement(starts: EditionStarts) -> String {
    let line = |(edition, first): (u32, Option<u64>)| {
        Some(format!("#: network.{} = {}\n", EditionStarts::key(edition), first?))
    };
    let editions = String::from_iter(starts.iter().filter_map(line));
    format!("{editions}[network]\nname = \"n\"\n[chains.1]\npin_lag_seconds = 16\n")
}

/// The target and the data in the parameters of an `eth_call`.
pub(crate) fn call_data(params: &Value) -> (Address, Vec<u8>) {
    let call = &params[0];
    let data = Bytes::deserialize(call.get("data").unwrap_or(&call["input"])).unwrap();
    (Address::deserialize(&call["to"]).unwrap(), data.into())
}

/// An endpoint's answer to a call that returns this value.
pub(crate) fn returned<C: SolCall>(value: &C::Return) -> Result<Value, Value> {
    Ok(json!(Bytes::from(C::abi_encode_returns(value))))
}

/// An endpoint's error for a call that reverts.
pub(crate) fn revert(data: &[u8]) -> Value {
    json!({ "code": 3, "message": "execution reverted", "data": alloy::hex::encode_prefixed(data) })
}

/// The report of a workflow that has never executed.
pub(crate) fn report(found: Registered, facts: Facts) -> Report {
    let network = network(endpoint(|_, _| Ok(Value::Null)));
    Report::decide(WorkflowStatus::new(&network, found), facts)
}

/// A script's dry run without calls.
pub(crate) fn dry_run(problems: Vec<Diagnostic>) -> ScriptResult {
    let attempt = Attempt {
        block: 1,
        outcome: Outcome::Calls(Vec::new()),
        calls: Vec::new(),
        works: problems.is_empty(),
        problems: rendered(&problems),
        tells: true,
        warnings: Vec::new(),
        watching: Vec::new(),
        has_broken_condition: false,
    };
    ScriptResult {
        attempt,
        problems,
        warnings: Vec::new(),
        renews: false,
        spent: None,
        items: Vec::new(),
        has_begun: false,
        run_wei: None,
        gas: None,
        is_incomplete: false,
        is_empty: false,
    }
}
