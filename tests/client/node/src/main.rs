//! ethrex as a development node: one block in every second, and Glamsterdam at a chosen time.
//!
//! Usage: `ethrex-dev-node PORT SECONDS_UNTIL_THE_FORK`. Blocks, state, the pool and the RPC methods are ethrex's. This program
//! stands in for the consensus client, and replaces `eth_call` (`calls.rs`).

mod calls;
mod genesis;

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result};
use axum::extract::{DefaultBodyLimit, State};
use axum::{Json, Router, routing};
use ethrex_blockchain::Blockchain;
use ethrex_blockchain::fork_choice::apply_fork_choice;
use ethrex_blockchain::payload::{BuildPayloadArgs, create_payload};
use ethrex_common::types::ELASTICITY_MULTIPLIER;
use ethrex_common::{Address, Bytes, H256, H512};
use ethrex_p2p::types::{Node, NodeRecord};
use ethrex_rpc::utils::RpcRequest;
use ethrex_rpc::{ClientVersion, NodeData, RpcApiContext, RpcErr, RpcNamespace, RpcRequestWrapper};
use ethrex_storage::{EngineType, Store};
use serde_json::Value;

/// geth's limit.
const MAX_REQUEST_BYTES: usize = 5 << 20;

fn now() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

#[tokio::main]
async fn main() -> Result<()> {
    let argument = |index| std::env::args().nth(index).context("usage: ethrex-dev-node PORT SECONDS_UNTIL_THE_FORK");
    let (port, until_fork): (u16, u64) = (argument(1)?.parse()?, argument(2)?.parse()?);
    let start = now().as_secs() - 1;
    let mut store = Store::new("", EngineType::InMemory)?;
    store.add_initial_state(genesis::genesis(start, start + until_fork)?).await?;
    let chain = Arc::new(Blockchain::default_with_store(store.clone()));
    chain.set_synced();

    let routes = Router::new().route("/", routing::post(serve)).layer(DefaultBodyLimit::max(MAX_REQUEST_BYTES));
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    tokio::spawn(axum::serve(listener, routes.with_state(context(&store, &chain))).into_future());
    loop {
        let timestamp = now().as_secs() + 1;
        tokio::time::sleep(Duration::from_secs(timestamp).saturating_sub(now())).await;
        produce(&store, &chain, timestamp).await?;
    }
}

/// Builds a block from the pool, executes it again as an importing node does, and makes it final.
async fn produce(store: &Store, chain: &Blockchain, timestamp: u64) -> Result<()> {
    let parent = store.get_block_header(store.get_latest_block_number().await?)?.context("there is no head")?;
    let arguments = BuildPayloadArgs {
        parent: parent.hash(),
        timestamp,
        fee_recipient: Address::repeat_byte(0xfe),
        random: parent.hash(),
        withdrawals: Some(Vec::new()),
        beacon_root: Some(H256::zero()),
        slot_number: store.get_chain_config().is_amsterdam_activated(timestamp).then_some(parent.number + 1),
        version: 3,
        elasticity_multiplier: ELASTICITY_MULTIPLIER,
        gas_ceil: genesis::GAS_LIMIT,
    };
    let built = chain.build_payload(create_payload(&arguments, store, Bytes::new())?)?;
    let (block, hash) = (built.payload.clone(), built.payload.hash());
    chain.add_block(built.payload)?;
    if let Some(list) = &built.block_access_list {
        store.store_block_access_list(hash, list)?;
    }
    apply_fork_choice(store, hash, hash, hash, None).await?;
    Ok(chain.remove_block_transactions_from_pool(&block)?)
}

fn context(store: &Store, chain: &Arc<Blockchain>) -> RpcApiContext {
    let [name, version, branch, commit, system, rustc] =
        ["ethrex", "24.0.0", "dev", "node", std::env::consts::ARCH, "stable"].map(str::to_owned);
    RpcApiContext {
        storage: store.clone(),
        blockchain: chain.clone(),
        active_filters: Arc::default(),
        syncer: None,
        peer_handler: None,
        node_data: NodeData {
            jwt_secret: Bytes::new(),
            local_p2p_node: Node::new(Ipv4Addr::LOCALHOST.into(), 0, 0, H512::zero()),
            local_node_record: NodeRecord::default(),
            client_version: ClientVersion::new(name, version, branch, commit, system, rustc),
            extra_data: Bytes::new(),
        },
        gas_tip_estimator: Arc::default(),
        log_filter_handler: None,
        gas_ceil: genesis::GAS_LIMIT,
        block_worker_channel: tokio::sync::mpsc::unbounded_channel().0,
        ws: None,
        allowed_namespaces: Arc::new(
            [RpcNamespace::Eth, RpcNamespace::Net, RpcNamespace::Web3, RpcNamespace::Debug].into(),
        ),
    }
}

async fn serve(State(context): State<RpcApiContext>, Json(body): Json<RpcRequestWrapper>) -> Json<Value> {
    Json(match body {
        RpcRequestWrapper::Single(request) => answer(request, &context).await,
        RpcRequestWrapper::Multiple(requests) => {
            let mut answers = Vec::new();
            for request in requests {
                answers.push(answer(request, &context).await);
            }
            answers.into()
        }
    })
}

async fn answer(request: RpcRequest, context: &RpcApiContext) -> Value {
    let result = result(&request, context).await;
    if let Err(error) = &result {
        eprintln!("{}: {error}", request.method);
    }
    ethrex_rpc::rpc_response(request.id, result).unwrap_or_default()
}

async fn result(request: &RpcRequest, context: &RpcApiContext) -> Result<Value, RpcErr> {
    if let (method @ ("eth_call" | "eth_estimateGas"), Some(parameters)) = (request.method.as_str(), &request.params)
        && let Some(call) = calls::Call::parse(&context.storage, parameters).await?
        && (method == "eth_call" || call.is_from_contract())
    {
        return if method == "eth_call" { call.output() } else { call.estimate() };
    }
    ethrex_rpc::map_http_requests(request, context.clone()).await
}
