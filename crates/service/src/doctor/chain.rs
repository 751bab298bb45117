//! Checks each chain endpoint separately: whether it is on the right chain, keeps up, and supports the methods that
//! an operator needs.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::eips::eip7825::MAX_TX_GAS_LIMIT_OSAKA;
use alloy::primitives::{Address, B256, Bytes, bytes};
use ditto_chain::{
    CallsAt, ChainConfig, ContractsConfig, EthCall, Head, LATEST, LogFilter, Obstacle, OwnCalls, Request, Rpc,
    RpcError, StateOverrides, at, obstacle, stall,
};
use ditto_protocol::clock::{Clock, SystemClock};
use futures::future::join_all;

use crate::doctor::finding::Findings;
use crate::doctor::limits::{self, SECTION, UNUSED_ADDRESS};

/// The configured chains, by EIP-155 id.
pub type Chains = BTreeMap<u64, ChainConfig>;
/// The newest block of each chain, from its most advanced node.
pub type Heads = BTreeMap<u64, Head>;
/// The seconds from each such block to its reading, by this machine's clock. A chain whose nodes receive no new blocks has none.
pub type HeadAges = BTreeMap<u64, i64>;
/// An endpoint that is this many blocks behind another one of the same chain lags.
const MAX_LAG_BLOCKS: u64 = 3;
/// A run may last a second and needs several reads in that time.
const GOOD_LATENCY: Duration = Duration::from_millis(250);
/// The range of logs that the check tries. Searches adapt to smaller limits, but then take many more requests.
const LOG_RANGE: u64 = 2_000;
/// Returns the number 42: PUSH1 42, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
const ANSWERS_42: Bytes = bytes!("602a60005260206000f3");

/// The result of checking one endpoint.
struct EndpointReport {
    /// The endpoint's name in findings.
    label: String,
    findings: Findings,
    head: Option<Head>,
    /// `None` if it receives no new blocks.
    head_age: Option<i64>,
}

impl EndpointReport {
    fn unusable(label: String, findings: Findings) -> Self {
        Self { label, findings, head: None, head_age: None }
    }
}

/// Checks each endpoint separately. `target`: the chain on which operations execute.
pub async fn examine(findings: &mut Findings, chains: &Chains, target: u64) -> (Heads, HeadAges) {
    let mut heads = Heads::new();
    let mut ages = HeadAges::new();
    for (id, chain) in chains {
        let contracts = if *id == target { chain.contracts } else { None };
        let nodes = (0..chain.rpc.len()).map(|index| check_endpoint(*id, chain, index, contracts));
        let nodes = join_all(nodes).await;
        let newest = nodes.iter().filter_map(|node| node.head).max_by_key(|head| head.number);
        if let Some(age) = nodes.iter().filter_map(|node| node.head_age).min() {
            ages.insert(*id, age);
        }
        for node in nodes {
            findings.extend(node.findings.list());
            if let (Some(head), Some(newest)) = (node.head, newest)
                && head.number + MAX_LAG_BLOCKS < newest.number
            {
                let detail = format!("it is {} blocks behind the other nodes", newest.number - head.number);
                findings.warn(SECTION, node.label, detail, "Let it catch up, or take it out of `rpc`.");
            }
        }
        if chain.rpc.len() == 1 {
            let fix = format!("Add a second endpoint to `chains.{id}.rpc`, in case this one fails.");
            findings.warn(SECTION, format!("chain {id}"), "it has one node only", fix);
        }
        if let Some(newest) = newest {
            heads.insert(*id, newest);
        }
    }
    (heads, ages)
}

async fn check_endpoint(
    id: u64,
    chain: &ChainConfig,
    index: usize,
    contracts: Option<ContractsConfig>,
) -> EndpointReport {
    let mut alone = chain.clone();
    alone.rpc = vec![chain.rpc[index].clone()];
    let mut findings = Findings::default();
    let what = format!("chain {id}, node {index}");
    // The second client demands proofs of its answers' blocks.
    let (rpc, proving) = match Rpc::new(id, &alone).and_then(|rpc| Ok((rpc, Rpc::new(id, &alone)?))) {
        Ok(clients) => clients,
        Err(error) => {
            findings.fail(SECTION, what.clone(), error.to_string(), format!("Correct `chains.{id}.rpc`."));
            return EndpointReport::unusable(what, findings);
        }
    };
    let began = Instant::now();
    let chain_id = rpc.chain_id().await;
    let latency = began.elapsed();
    match chain_id {
        Ok(found) if found == id => {}
        Ok(found) => {
            let fix = format!("Give a node of chain {id} in `chains.{id}.rpc`.");
            findings.fail(SECTION, what.clone(), format!("it is on chain {found}"), fix);
            return EndpointReport::unusable(what, findings);
        }
        Err(error) => {
            findings.fail(SECTION, what.clone(), error.to_string(), remedy(obstacle(&rpc)));
            return EndpointReport::unusable(what, findings);
        }
    }
    let head = match read_head(&rpc).await {
        Ok(head) => head,
        Err(error) => {
            findings.fail(SECTION, what.clone(), format!("no newest block: {error}"), "Is it still synchronising?");
            return EndpointReport::unusable(what, findings);
        }
    };
    let age = (SystemClock.now_ms() / 1_000).wrapping_sub(head.timestamp).cast_signed();
    let took = latency.as_millis();
    let detail = format!("answers in {took} ms, at block {}", head.number);
    let stall = stall(&rpc).await;
    if let Some(stall) = stall {
        let fix = "Compare with an explorer. If the chain advances, this node is frozen: restart it, or use another one. If the explorer has \
                   the same block, the chain has stalled: there is nothing to fix here.";
        findings.fail(SECTION, what.clone(), format!("{stall}; it {detail}"), fix);
    } else if latency > GOOD_LATENCY {
        let fix = "A run has one second for all its reads: use a nearby node, preferably your own.";
        findings.warn(SECTION, what.clone(), detail, fix);
    } else {
        findings.ok(SECTION, what.clone(), detail);
    }
    let [mut methods, mut calls, mut depth, mut proof]: [Findings; 4] = Default::default();
    futures::join!(
        check_methods(&mut methods, &rpc, &what, &head, contracts),
        check_calls(&mut calls, &rpc, &what, &head, chain.evm.calls),
        limits::state_depth(&mut depth, &rpc, &what, head.number),
        check_block_proof(&mut proof, proving, &what, chain),
    );
    findings.extend([methods, calls, depth, proof].into_iter().flat_map(Findings::list).collect());
    EndpointReport { label: what, findings, head: Some(head), head_age: stall.is_none().then_some(age) }
}

async fn check_calls(findings: &mut Findings, rpc: &Rpc, what: &str, head: &Head, calls: CallsAt) {
    // Operators ask at the pin, and some nodes prove only their head.
    let parent = rpc.header(head.number.saturating_sub(1).into());
    let (gas_cap, parent) = futures::join!(limits::gas_cap(findings, rpc, what, head.hash), parent);
    // The test of the chain's rules needs this much gas. With less, the node would seem to have had a fork.
    if gas_cap.is_none_or(|cap| cap >= MAX_TX_GAS_LIMIT_OSAKA) {
        check_own_calls(findings, rpc, what, parent.map_or(head.hash, |parent| parent.hash), calls).await;
    }
}

/// Reads state as operators do, with the proof of its block.
async fn check_block_proof(findings: &mut Findings, rpc: Rpc, what: &str, chain: &ChainConfig) {
    let rpc = match Arc::new(rpc).with_block_proofs(chain).await {
        Ok(rpc) => rpc,
        Err(error) => {
            return findings.fail(SECTION, what, error.to_string(), "Operators do not start without one of these.");
        }
    };
    let reading = async { rpc.ask(Request::call(UNUSED_ADDRESS, &[], read_head(&rpc).await?.hash)).await };
    if let Err(error) = reading.await {
        let fix = "Operators take state only with that proof: use a current node with batches and state overrides.";
        findings.fail(SECTION, what, format!("the proof of an answer's block: {error}"), fix);
    }
}

/// Advice for an endpoint that does not answer.
fn remedy(obstacle: Option<Obstacle>) -> &'static str {
    match obstacle {
        Some(Obstacle::RateLimit) => {
            "Wait, ask its provider for more, or ask it for less with `requests_per_second` in `[chains.ID.limits]`."
        }
        Some(Obstacle::Denied) => "Correct the key in the URL: the provider refuses this one.",
        Some(Obstacle::HostName) => {
            "Restart the node with this name in `--http.vhosts`, or write its IP address in the URL."
        }
        Some(Obstacle::WebPage) => "Copy the URL again: the host is there, and this is not its JSON-RPC.",
        Some(Obstacle::PlainHttp) => "Correct the URL's scheme.",
        Some(Obstacle::Certificate) => "Do what it says, or use another endpoint until then.",
        Some(Obstacle::Timeout) => "Is a firewall in between, or the node overloaded? `timeout_ms` sets the timeout.",
        None => "Is it running, and is the URL right? No other check is possible until it answers.",
    }
}

async fn read_head(rpc: &Rpc) -> Result<Head, RpcError> {
    let block = rpc.header(LATEST).await?;
    let base_fee = block.base_fee();
    Ok(Head { number: block.number, hash: block.hash, parent: B256::ZERO, timestamp: block.timestamp, base_fee })
}

/// Tries the methods that operators need.
async fn check_methods(
    findings: &mut Findings,
    rpc: &Rpc,
    what: &str,
    head: &Head,
    contracts: Option<ContractsConfig>,
) {
    let block = at(head.hash);
    let mut supported = Vec::new();
    let pair = vec![Request::chain_id(), Request::balance(UNUSED_ADDRESS, block)];
    let call = EthCall::new(UNUSED_ADDRESS, []);
    let (answers, called) = futures::join!(rpc.ask_all(pair), rpc.execute(&call, block));
    let fix = "Operators read in JSON-RPC batches, at blocks by hash (EIP-1898): use a node that takes both.";
    match answers.into_iter().find_map(Result::err) {
        None if rpc.refuses_batches() => findings.fail(SECTION, what, "it refuses all batches".to_owned(), fix),
        None => supported.push("batches"),
        Some(error) => findings.fail(SECTION, what, format!("a batch with a read by block hash: {error}"), fix),
    }
    let full = (0..rpc.batch()).map(|_| Request::balance(UNUSED_ADDRESS, block)).collect();
    let refused = rpc.ask_all(full).await.into_iter().find_map(Result::err);
    let taken = rpc.taken_at_once();
    let configured = rpc.batch();
    if let Some(error) = refused {
        let fix = format!("Lower `chains.{}.batch`, or use a node that takes as many.", rpc.chain());
        findings.warn(SECTION, what, format!("a batch of {configured}: {error}"), fix);
    } else if taken < configured && !rpc.refuses_batches() {
        let write = to_write(&format!("chains.{}.batch", rpc.chain()), &taken);
        let fix = format!("{write}. A node that takes more answers a slot's reads sooner.");
        findings.warn(SECTION, what, format!("it takes {taken} requests in a batch; {configured} are configured"), fix);
    }
    match called {
        Ok(_) => supported.push("eth_call by block hash"),
        Err(error) => {
            let fix = "Use a node that takes EIP-1898 block ids in eth_call.";
            findings.fail(SECTION, what, format!("eth_call by block hash: {error}"), fix);
        }
    }
    // Only the target chain needs more than reads.
    let Some(contracts) = contracts else {
        findings.ok(SECTION, what, format!("can do {}", supported.join(", ")));
        return;
    };
    let with_code = StateOverrides::default().with_code(UNUSED_ADDRESS, &ANSWERS_42);
    let wanted = LOG_RANGE.min(rpc.limits().log_blocks.max(1));
    let mut code_findings = Findings::default();
    let (overridden, log_range, ()) = futures::join!(
        rpc.ask_for::<Bytes>(Request::execute_with(&call, block, &with_code)),
        find_log_range(rpc, contracts.registry, head.number, wanted),
        check_code(&mut code_findings, rpc, what, head, contracts),
    );
    match overridden {
        Ok(answer) if answer.last() == Some(&42) && answer.len() == 32 => supported.push("state overrides"),
        Ok(answer) => {
            let fix = "Dry runs override contract code: use a node that takes state overrides in eth_call.";
            findings.fail(SECTION, what, format!("it ignores state overrides (it answered {answer})"), fix);
        }
        Err(error) => {
            let fix = "Dry runs override contract code: use a node that takes state overrides in eth_call.";
            findings.fail(SECTION, what, format!("state overrides in eth_call: {error}"), fix);
        }
    }
    let logs = match log_range {
        Ok((blocks, None)) => Some(format!("eth_getLogs over {blocks} blocks")),
        Ok((blocks, Some(refusal))) => {
            let detail = format!("eth_getLogs over {wanted} blocks: {refusal}. Over {blocks} blocks it works");
            let fix = format!("Searches adapt to this limit. A node that allows {LOG_RANGE} needs fewer requests.");
            findings.warn(SECTION, what, detail, fix);
            None
        }
        Err(error) => {
            let fix = "Operators find workflows and events by eth_getLogs: use a node that has it.";
            findings.fail(SECTION, what, format!("eth_getLogs: {error}"), fix);
            None
        }
    };
    supported.extend(logs.as_deref());
    findings.ok(SECTION, what, format!("can do {}", supported.join(", ")));
    findings.extend(code_findings.list());
}

/// Checks that the configured contracts exist.
async fn check_code(findings: &mut Findings, rpc: &Rpc, what: &str, head: &Head, contracts: ContractsConfig) {
    let named = [
        ("attestation_center", contracts.attestation_center),
        ("obls", contracts.obls),
        ("hook", contracts.hook),
        ("validator_module", contracts.validator_module),
        ("registry", contracts.registry),
        ("entry_point", contracts.entry_point),
    ];
    let answers = rpc.ask_all(named.iter().map(|(_, address)| Request::code(*address, at(head.hash))).collect()).await;
    for ((name, address), answer) in named.into_iter().zip(answers) {
        match rpc.decode::<Bytes>(Some(answer)) {
            Ok(code) if code.is_empty() => {
                let fix =
                    format!("Correct `chains.{}.contracts.{name}`; your network's announcement has it.", rpc.chain());
                findings.fail(SECTION, what, format!("there is no contract at {address} ({name})"), fix);
            }
            Ok(_) => {}
            Err(error) => findings.skip(SECTION, what, format!("cannot read the code of {address} ({name}): {error}")),
        }
    }
}

/// Checks whether the node serves the state for local EVM calls. A failure matters only if they are configured.
async fn check_own_calls(findings: &mut Findings, rpc: &Rpc, what: &str, block: B256, calls: CallsAt) {
    let is_configured = calls == CallsAt::Auto;
    let chain = rpc.chain();
    match rpc.own_calls(block).await {
        Ok(OwnCalls::Run { proofs }) => match proofs {
            Err(error) if is_configured => {
                let detail = format!("it does not prove the state on which calls run here (eth_getProof): {error}");
                let fix = "It works, but a false state is found later: only by comparing some answers. A node with eth_getProof for its \
                           latest blocks is better; reth needs `--rpc.eth-proof-window`.";
                findings.warn(SECTION, what, detail, fix);
            }
            proofs => {
                let proved = if proofs.is_ok() { ", and serves proofs (eth_getProof)" } else { "" };
                let used =
                    if is_configured { "" } else { &format!(" (`chains.{chain}.evm.calls = \"auto\"` uses it)") };
                findings.ok(SECTION, what, format!("delivers the state for calls in this process{proved}{used}"));
            }
        },
        Ok(OwnCalls::UnknownChain) => {}
        Ok(OwnCalls::UnknownRules) if is_configured => {
            let detail = "it runs calls by rules that this release does not know, as after a fork of the chain";
            findings.warn(
                SECTION,
                what,
                detail,
                "Look for an update. Until then the node runs all calls, which costs more requests.",
            );
        }
        Ok(OwnCalls::NoState(error)) | Err(error) if is_configured => {
            let detail = format!("it does not deliver the state for calls in this process: {error}");
            let fix = "It runs them itself then, which costs more requests. Use a node that takes state overrides in eth_call.";
            findings.warn(SECTION, what, detail, fix);
        }
        Ok(OwnCalls::UnknownRules | OwnCalls::NoState(_)) | Err(_) => {}
    }
}

/// The most blocks, up to `wanted`, whose logs the node returns at once, and its reason for not returning more. It is
/// found by halving, as operators do.
async fn find_log_range(
    rpc: &Rpc,
    registry: Address,
    last: u64,
    wanted: u64,
) -> Result<(u64, Option<RpcError>), RpcError> {
    let mut blocks = wanted;
    let mut refusal = None;
    loop {
        let from = last.saturating_sub(blocks - 1);
        match rpc.ask(LogFilter::new([registry]).in_blocks(from..=last).unchecked_request()).await {
            Ok(_) => return Ok((blocks, refusal)),
            // Only an error returned by the node can be about the range.
            Err(error @ RpcError::Node { .. }) if blocks > 1 => {
                blocks /= 2;
                refusal.get_or_insert(error);
            }
            Err(error) => return Err(refusal.unwrap_or(error)),
        }
    }
}

/// The instruction to set a key in a configuration file: `chains.1.batch` is `batch` in `[chains.1]`.
pub(super) fn to_write(key: &str, value: &impl std::fmt::Display) -> String {
    match key.rsplit_once('.') {
        Some((table, name)) => format!("In `[{table}]`, write `{name} = {value}`"),
        None => format!("At the top of the file, write `{key} = {value}`"),
    }
}
