//! Measures two limits that nodes do not report: the gas of a call, and the depth of their state.

use alloy::eips::eip7825::MAX_TX_GAS_LIMIT_OSAKA;
use alloy::primitives::{Address, B256, Bytes, U256, address, bytes};
use ditto_chain::mirror::FULL_GAS;
use ditto_chain::{EthCall, LATEST, Request, Rpc, RpcError, StateOverrides, StoragePrice};

use super::finding::Findings;

pub(super) const SECTION: &str = "chains";
/// An unused address, where test code is placed.
pub(super) const UNUSED_ADDRESS: Address = address!("d177000000000000000000000000000000000001");
/// Returns its remaining gas: GAS, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN.
const RETURNS_GAS: Bytes = bytes!("5a60005260206000f3");
/// Below every cap. A call with this gas shows what is charged before the code runs.
const LITTLE_GAS: u64 = 1_000_000;
/// Above the usual caps.
const AMPLE_GAS: u64 = 1_000_000_000;
/// The blocks behind its head whose state a default geth serves.
const USUAL_DEPTH: u64 = 128;
/// A fast chain makes up to this many blocks between two requests, so the measured depth can be that much too low.
const DEPTH_TOLERANCE: u64 = 8;
/// The factor by which the search goes deeper, so that an archive node needs few requests.
const DEPTH_GROWTH: u64 = 16;

/// Reports the most gas that the node gives a call, and returns it.
pub(super) async fn gas_cap(findings: &mut Findings, rpc: &Rpc, what: &str, block: B256) -> Option<u64> {
    let overhead = match gas_left(rpc, LITTLE_GAS).await {
        Ok(left) => LITTLE_GAS.saturating_sub(left),
        Err(error) => {
            findings.skip(SECTION, what, format!("its gas cap, which takes state overrides to measure: {error}"));
            return None;
        }
    };
    // geth silently lowers the gas to its cap. Other nodes may refuse the call.
    let mut asked = AMPLE_GAS;
    let mut left = gas_left(rpc, asked).await;
    if left.is_err() {
        asked = FULL_GAS;
        left = gas_left(rpc, asked).await;
    }
    let fix = format!(
        "Raise its cap to {FULL_GAS} or more (geth: `--rpc.gascap`). Heavy reads and dry runs fail until then."
    );
    let cap = match left {
        Ok(left) => left.saturating_add(overhead),
        Err(error) => {
            findings.warn(SECTION, what, format!("a call with {asked} gas: {error}"), fix);
            return None;
        }
    };
    // Since Glamsterdam, some clients put further gas into a reservoir that code cannot see (EIP-8037).
    let hides_rest = cap == MAX_TX_GAS_LIMIT_OSAKA && rpc.storage_price(block).await.is_ok_and(StoragePrice::is_dear);
    if cap >= asked || hides_rest {
        findings.ok(SECTION, what, format!("its gas cap for calls is at least {cap}"));
    } else if cap >= FULL_GAS {
        findings.ok(SECTION, what, format!("its gas cap for calls is {cap}"));
    } else {
        findings.warn(SECTION, what, format!("its gas cap for calls is {cap}, but reads need {FULL_GAS}"), fix);
    }
    Some(cap)
}

async fn gas_left(rpc: &Rpc, gas: u64) -> Result<u64, RpcError> {
    let call = EthCall::new(UNUSED_ADDRESS, []).with_gas(gas);
    let code = StateOverrides::default().with_code(UNUSED_ADDRESS, &RETURNS_GAS);
    let word: B256 = rpc.ask_for(Request::execute_with(&call, LATEST, &code)).await?;
    Ok(U256::from_be_bytes(word.0).saturating_to())
}

/// The smallest depth at which a read has failed.
struct Refusal {
    depth: u64,
    error: RpcError,
}

/// Reports how many blocks behind its head the node serves state, to within one percent.
pub(super) async fn state_depth(findings: &mut Findings, rpc: &Rpc, what: &str, head: u64) {
    // Nodes may keep the genesis state although they have dropped later ones.
    let deepest = head.saturating_sub(1);
    let mut served = 0;
    let mut refused: Option<Refusal> = None;
    loop {
        let depth = match &refused {
            None if served == deepest => break,
            None => served.saturating_mul(DEPTH_GROWTH).max(2 * USUAL_DEPTH).min(deepest),
            Some(refusal) if refusal.depth - served <= (served / 100).max(1) => break,
            Some(refusal) => served.midpoint(refusal.depth),
        };
        match read_at_depth(rpc, depth).await {
            Ok(()) => served = depth,
            Err(error @ RpcError::Node { .. }) => refused = Some(Refusal { depth, error }),
            // A rate limit or a timeout says nothing about the state.
            Err(error) => return findings.skip(SECTION, what, format!("its state {depth} blocks back: {error}")),
        }
    }
    let Some(Refusal { error, .. }) = refused else {
        return findings.ok(SECTION, what, format!("serves the state of all {head} blocks"));
    };
    let detail = format!("serves state {served} blocks back; beyond that, {error}");
    if served + DEPTH_TOLERANCE < USUAL_DEPTH {
        let fix = format!(
            "Workflows rely on {USUAL_DEPTH} blocks, and operators abstain on what they cannot read. Wait if the node has just \
             synchronised; otherwise let it keep more state."
        );
        findings.warn(SECTION, what, detail, fix);
    } else {
        findings.ok(SECTION, what, detail);
    }
}

/// Asks for the head each time, because it moves during the search.
async fn read_at_depth(rpc: &Rpc, depth: u64) -> Result<(), RpcError> {
    let block = rpc.block_number().await?.saturating_sub(depth);
    rpc.balance(UNUSED_ADDRESS, block.into()).await.map(drop)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::Arc;

    use alloy::primitives::U64;
    use ditto_chain::{Host, hosted};
    use futures::future::BoxFuture;
    use serde_json::{Value, json};

    use super::super::finding::Status;
    use super::*;

    const HEAD: u64 = 20_000_000;
    const GETH: Node = Node { cap: 50_000_000, refuses_more: false, depth: 128 };

    #[derive(Debug)]
    struct Node {
        cap: u64,
        refuses_more: bool,
        depth: u64,
    }

    impl Node {
        fn result(&self, request: &Value) -> Result<Value, &'static str> {
            let number = |value: &Value| serde_json::from_value::<U64>(value.clone()).unwrap().to::<u64>();
            let params = &request["params"];
            match request["method"].as_str().unwrap() {
                "eth_blockNumber" => Ok(json!(U64::from(HEAD))),
                "eth_call" if self.refuses_more && number(&params[0]["gas"]) > self.cap => Err("too much gas"),
                "eth_call" => Ok(json!(B256::from(U256::from(number(&params[0]["gas"]).min(self.cap) - 21_002)))),
                "eth_getBalance" if HEAD - number(&params[1]) > self.depth => Err("historical state is not available"),
                _ => Ok(json!("0x1")),
            }
        }
    }

    impl Host for Node {
        fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
            let one = |request: &Value| match self.result(request) {
                Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
                Err(text) => {
                    json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32000, "message": text } })
                }
            };
            let body: Value = serde_json::from_str(&body).unwrap();
            let answer = body.as_array().map_or_else(|| one(&body), |batch| batch.iter().map(one).collect());
            Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
        }
    }

    #[tokio::test]
    async fn both_limits_are_measured_and_a_refusal_is_quoted() {
        for (node, status, part) in [
            (GETH, Status::Ok, "is 50000000"),
            (Node { cap: 30_000_000, ..GETH }, Status::Ok, "is 30000000"),
            (Node { cap: 25_000_000, ..GETH }, Status::Warn, "is 25000000"),
            (Node { refuses_more: true, ..GETH }, Status::Ok, "at least 30000000"),
            (Node { cap: 10_000_000, refuses_more: true, ..GETH }, Status::Warn, "too much gas"),
            (GETH, Status::Ok, "state 128 blocks back"),
            (Node { depth: 16, ..GETH }, Status::Warn, "state 16 blocks back"),
            (Node { depth: 0, ..GETH }, Status::Warn, "historical state is not available"),
            (Node { depth: HEAD, ..GETH }, Status::Ok, "all 20000000 blocks"),
        ] {
            let rpc = hosted(1, Arc::new(node)).unwrap();
            let mut findings = Findings::default();
            gas_cap(&mut findings, &rpc, "node", B256::ZERO).await;
            state_depth(&mut findings, &rpc, "node", HEAD).await;
            let found = findings.list();
            assert!(found.iter().any(|one| one.status == status && one.detail.contains(part)), "{part}: {found:?}");
        }
    }
}
