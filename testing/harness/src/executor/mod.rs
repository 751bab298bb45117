//! A chain with the entry point, executors and vaults.

pub mod turns;

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, Bytes, U64, U256, address};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use ditto_chain::{Batcher, ChainConfig, Heads, Request, Rpc};
use ditto_daemon::stage::Pipeline;
use ditto_executor::checks::{Checks, Records};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::contracts::DittoEntryPoint as Dep;
use ditto_executor::node::Node;
use ditto_executor::pipeline::{self, Parts};
use ditto_executor::status::ExecutorStatus;
use ditto_executor::tally::{Tally, Totals};
use ditto_executor::turn::Turn;
use ditto_executor::verdict::{self, Idle};
use ditto_fixtures::entry_point::{self, RecurringCall};
use ditto_support::{anvil, wait};
use ditto_telemetry::{Check, Readiness};
use ditto_tx::{Account, Broadcast, Private};
use serde_json::{Value, json};
use tokio_util::sync::{CancellationToken, DropGuard};

pub const CHAIN: u64 = 31_337;
pub const GWEI: u64 = 1_000_000_000;
pub const SLOT: u64 = 10;
/// Owns contracts and vaults.
pub const OWNER: Address = address!("0000000000000000000000000000000000000a11");
const RESTAKING: Address = address!("0000000000000000000000000000000000000e15");
const PATIENCE: Duration = Duration::from_secs(60);

pub struct Anvil {
    _process: anvil::Anvil,
    pub url: String,
    rpc: Rpc,
}

fn chain_config(url: &str) -> ChainConfig {
    serde_json::from_value(json!({ "rpc": [url], "poll_ms": 10, "timeout_ms": 10_000 })).unwrap()
}

impl Anvil {
    /// Starts an anvil that mines only on demand.
    fn start() -> Self {
        let process =
            anvil::Anvil::start("--hardfork prague --gas-limit 60000000 --no-mining --accounts 1 --auto-impersonate");
        Self { rpc: Rpc::new(CHAIN, &chain_config(&process.url)).unwrap(), url: process.url.clone(), _process: process }
    }

    pub async fn ask<T: serde::de::DeserializeOwned>(&self, method: &'static str, params: Value) -> T {
        let answer =
            self.rpc.ask(Request::raw(method, &params)).await.unwrap_or_else(|error| panic!("{method}: {error}"));
        serde_json::from_str(answer.get()).unwrap_or_else(|error| panic!("{method}: {error} in {answer}"))
    }

    pub async fn mine(&self) {
        self.ask::<Value>("evm_mine", json!([])).await;
    }

    pub async fn balance(&self, account: Address) -> U256 {
        self.ask("eth_getBalance", json!([account, "latest"])).await
    }

    pub async fn set_balance(&self, account: Address, wei: U256) {
        self.ask::<Value>("anvil_setBalance", json!([account, wei])).await;
    }

    /// Transactions that are not mined.
    pub async fn pending(&self) -> u64 {
        self.ask::<Value>("txpool_status", json!([])).await["pending"]
            .as_str()
            .map_or(0, |count| u64::from_str_radix(count.trim_start_matches("0x"), 16).unwrap())
    }

    /// The base fee of the next block.
    pub async fn next_base_fee(&self, wei: u64) {
        self.ask::<Value>("anvil_setNextBlockBaseFeePerGas", json!([U64::from(wei)])).await;
    }

    pub async fn number(&self) -> u64 {
        self.ask::<U64>("eth_blockNumber", json!([])).await.to()
    }

    pub async fn nonce(&self, account: Address) -> u64 {
        self.ask::<U64>("eth_getTransactionCount", json!([account, "latest"])).await.to()
    }
}

/// The deployed contracts.
pub struct Fixture {
    pub anvil: Anvil,
    pub dep: Address,
    pub signers: Vec<PrivateKeySigner>,
}

impl Fixture {
    /// Deploys everything, with this many executors of equal stake.
    pub async fn new(executors: u8) -> Self {
        Self::with(executors, entry_point::entry_point(OWNER, RESTAKING)).await
    }

    /// The same with the `DittoEntryPoint` as it was before its revision.
    pub async fn before_the_revision(executors: u8) -> Self {
        Self::with(executors, entry_point::earlier_entry_point(OWNER, RESTAKING)).await
    }

    /// Deploys the revision for the same executors, and returns the earlier entry point.
    pub async fn revise(&mut self) -> Address {
        let earlier = self.dep;
        self.add_entry_point(entry_point::entry_point(OWNER, RESTAKING)).await;
        earlier
    }

    async fn with(executors: u8, creation: Bytes) -> Self {
        let anvil = Anvil::start();
        anvil.set_balance(OWNER, U256::from(GWEI) * U256::from(GWEI) * U256::from(1_000_000)).await;
        // Answers `operatorSaltIsSpent` with false, and every other question with [1e18]: one strategy with one share.
        let code = "0x5f3560e01c63374823b514156020025f526001602052670de0b6b3a764000060405260605ff3";
        anvil.ask::<Value>("anvil_setCode", json!([RESTAKING, code])).await;
        let signers = (0..executors).map(|_| PrivateKeySigner::random()).collect();
        let mut fixture = Self { anvil, dep: Address::ZERO, signers };
        fixture.add_entry_point(creation).await;
        fixture
    }

    async fn add_entry_point(&mut self, creation: Bytes) {
        let fees = self.deploy(entry_point::protocol_fees(OWNER)).await;
        self.dep = self.deploy(creation).await;
        self.call(OWNER, self.dep, entry_point::initialize(OWNER, fees)).await;
        self.call(OWNER, self.dep, entry_point::start(SLOT, 10, RESTAKING, RESTAKING)).await;
        for (byte, signer) in (0xb0..).zip(&self.signers) {
            let operator = Address::repeat_byte(byte);
            for account in [operator, signer.address()] {
                self.anvil.set_balance(account, U256::from(GWEI) * U256::from(GWEI)).await;
            }
            let signature = Dep::SignatureWithSaltAndExpiry {
                signature: Bytes::new(),
                salt: Default::default(),
                expiry: U256::ZERO,
            };
            self.send(operator, self.dep, Dep::registerOperatorToAVSCall { operator, operatorSignature: signature })
                .await;
            self.send(operator, self.dep, Dep::setDelegatedSignerCall { newDelegatedSigner: signer.address() }).await;
            self.send(signer.address(), self.dep, Dep::activateExecutorCall {}).await;
        }
    }

    async fn transact(&self, call: Value) -> Value {
        let hash: String = self.anvil.ask("eth_sendTransaction", json!([call])).await;
        self.anvil.mine().await;
        let receipt: Value = self.anvil.ask("eth_getTransactionReceipt", json!([hash])).await;
        assert_eq!(receipt["status"], "0x1", "{call} {receipt}");
        receipt
    }

    pub async fn send<C: SolCall>(&self, from: Address, to: Address, call: C) {
        self.call(from, to, call.abi_encode().into()).await;
    }

    async fn call(&self, from: Address, to: Address, data: Bytes) {
        self.transact(json!({ "from": from, "to": to, "data": data, "gas": "0x7a1200" })).await;
    }

    pub async fn view<C: SolCall>(&self, call: C) -> C::Return {
        let call = json!([{ "to": self.dep, "data": Bytes::from(call.abi_encode()) }, "latest"]);
        C::abi_decode_returns(&self.anvil.ask::<Bytes>("eth_call", call).await).unwrap()
    }

    /// The present epoch's number.
    pub async fn epoch(&self) -> u32 {
        self.view(Dep::currentEpochCall {}).await.number
    }

    /// Whether this executor is on duty in the next block.
    pub async fn is_on_duty(&self, index: usize) -> bool {
        self.is_on_duty_in(1, index).await
    }

    /// Whether it is in the one after so many.
    pub async fn is_on_duty_in(&self, blocks: u64, index: usize) -> bool {
        let block = U256::from(self.anvil.number().await + blocks);
        self.view(Dep::isValidExecutorCall { blockNumber: block, executor: self.signers[index].address() }).await
    }

    /// Number of active workflows.
    pub async fn active(&self) -> u64 {
        self.view(Dep::getAmountActiveWorkflowsCall {}).await.to()
    }

    async fn deploy(&self, creation: Bytes) -> Address {
        let receipt = self.transact(json!({ "from": OWNER, "data": creation, "gas": "0xe4e1c0" })).await;
        receipt["contractAddress"].as_str().unwrap().parse().unwrap()
    }

    /// A vault that pays one wei to `payee`, once, when `next` has passed.
    pub async fn vault(&self, payee: Address, next: u64, max_price: u64) -> Address {
        self.vault_that_pays(1, payee, next, max_price).await
    }

    /// The same, so many times, with 30 years in between.
    pub async fn vault_that_pays(&self, times: u32, payee: Address, next: u64, max_price: u64) -> Address {
        let vault = self.deploy(entry_point::vault(OWNER, self.dep)).await;
        self.anvil.set_balance(vault, U256::from(GWEI) * U256::from(GWEI)).await;
        let call = RecurringCall {
            target: payee,
            value: alloy::primitives::Uint::from(1),
            next: alloy::primitives::Uint::from(next),
            every: 1_000_000_000,
            left: times,
            data: Bytes::new(),
        };
        self.call(OWNER, vault, entry_point::schedule(call, max_price)).await;
        vault
    }

    /// An executor's status, read from the chain.
    pub async fn status(&self, index: usize) -> ExecutorStatus {
        let rpc = Arc::new(Rpc::new(CHAIN, &chain_config(&self.anvil.url)).unwrap());
        let stop = CancellationToken::new();
        let mut heads = Heads::follow(rpc.clone(), Duration::from_millis(10), stop.clone());
        assert!(heads.changed().await);
        let signer = self.signers[index].address();
        let node = Node::connect(Batcher::start(rpc, 100), self.dep, signer).await.unwrap();
        let head = heads.latest().unwrap();
        let status = ExecutorStatus::read(&node, head, head.number).await.unwrap();
        stop.cancel();
        status
    }

    /// The operators that left a turn idle according to these records, as of the latest block.
    pub async fn idle(&self, records: &Records) -> Vec<Idle> {
        let rpc = Arc::new(Rpc::new(CHAIN, &chain_config(&self.anvil.url)).unwrap());
        let block: Value = self.anvil.ask("eth_getBlockByNumber", json!(["latest", false])).await;
        let number: U64 = serde_json::from_value(block["number"].clone()).unwrap();
        let until = BlockNumHash { number: number.to(), hash: serde_json::from_value(block["hash"].clone()).unwrap() };
        let idle = verdict::idle(records, &Batcher::start(rpc, 100), self.dep, until).await.unwrap();
        idle.into_iter().collect()
    }

    /// The operator of a signer.
    pub async fn operator(&self, index: usize) -> Address {
        self.view(Dep::getAssignedOperatorCall { delegatedSigner: self.signers[index].address() }).await
    }

    /// The checks that an executor stored in this directory.
    pub fn checks(&self, index: usize, directory: Option<&Path>) -> Option<Checks> {
        directory.map(|path| Checks::open(path, CHAIN, self.dep, self.signers[index].address(), 1 << 20).unwrap())
    }

    /// Starts the pipeline of an executor.
    pub async fn executor(&self, index: usize) -> Running {
        self.executor_that_keeps(index, None).await
    }

    /// The same; it keeps its checks of others' turns in this directory.
    pub async fn executor_that_keeps(&self, index: usize, directory: Option<&Path>) -> Running {
        self.executor_with(index, directory, ExecutorConfig::default()).await
    }

    /// The same with a configuration.
    pub async fn executor_with(&self, index: usize, directory: Option<&Path>, config: ExecutorConfig) -> Running {
        let builders = config.builders.iter().map(|url| url.expose().to_owned()).collect();
        let route = ditto_protocol::network::Route { builders, public_after_blocks: config.public_after_blocks };
        let rpc = Arc::new(Rpc::new(CHAIN, &chain_config(&self.anvil.url)).unwrap());
        let stop = CancellationToken::new();
        let heads = Heads::follow(rpc.clone(), Duration::from_millis(10), stop.clone());
        let signer = self.signers[index].clone();
        let node = Node::connect(Batcher::start(rpc.clone(), 100), self.dep, signer.address()).await.unwrap();
        let (tally, records) = (Tally::default(), Records::default());
        let checks = self.checks(index, directory);
        if let Some(checks) = &checks {
            records.show(checks);
        }
        let (ready, copy) = (Readiness::new(), Readiness::new());
        let alone = copy.check("alone");
        alone.ready();
        let account = Arc::new(Account::new(signer.clone(), CHAIN, []));
        let parts = Parts {
            config: ExecutorConfig { confirmations: 0, ..config },
            node,
            heads,
            turn: Turn::new(ready.check("executor"), alone.clone(), signer.address()),
            account: account.clone(),
            fills_gaps: true,
            broadcast: Broadcast::public(rpc).bundling(account, move || Some(route.clone())),
            tally: tally.clone(),
            flying: Default::default(),
            checks,
        };
        Running { tally, ready, alone, records, pipeline: pipeline::start(parts), _stop: stop.drop_guard() }
    }

    /// Mines blocks until the condition holds.
    pub async fn mine_until(&self, what: &str, mut holds: impl AsyncFnMut() -> bool) {
        let started = Instant::now();
        while !holds().await {
            assert!(started.elapsed() < PATIENCE, "waited in vain until {what}");
            self.anvil.mine().await;
            // The executor needs a moment between two blocks, as on any chain.
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Waits, without making blocks.
    pub async fn wait_until(&self, what: &str, holds: impl AsyncFnMut() -> bool) {
        wait::eventually(what, holds).await;
    }
}

/// A running executor.
pub struct Running {
    tally: Tally,
    /// Its check `executor`.
    pub ready: Readiness,
    /// Fails while a copy runs.
    pub alone: Check,
    pub records: Records,
    pub pipeline: Pipeline,
    _stop: DropGuard,
}

impl Running {
    pub fn totals(&self) -> Totals {
        self.tally.read()
    }
}
