//! Builds a slot's operations with the real stage and a real anvil. Its contracts are replacements that return one
//! constant each, which is enough for a dry-run.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use alloy::primitives::{Address, B256, Bytes, FixedBytes, U256, Uint, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;
use ditto_chain::{Batcher, ChainConfig, ContractsConfig, Head, Rpc};
use ditto_daemon::stage::{Deadline, Handler, Inbox, Pipeline, StageConfig};
use ditto_operator::observe::history::History;
use ditto_operator::observe::slot_stats::SlotStats;
use ditto_operator::pipeline::Finish;
use ditto_operator::pipeline::build::Build;
use ditto_operator::pipeline::messages::{Due, Simulated, SlotContext};
use ditto_operator::pipeline::simulate::Runs;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::task::Occurrence;
use ditto_sandbox::{Busy, Call, Job, Limits, Outcome, Reads, Report};
use ditto_workflow::dry_run::DryRuns;
use ditto_workflow::policy::{Policy, Rule};
use ditto_workflow::reads::SlotReads;
use ditto_workflow::registry::Workflow;
use serde_json::json;

use crate::proxy::{Anvil, CHAIN, Proxy};

const MODULE: Address = Address::repeat_byte(0x11);
const ENTRY_POINT: Address = Address::repeat_byte(0x12);
const REGISTRY: Address = Address::repeat_byte(0x13);
const HOOK: Address = Address::repeat_byte(0x14);
const SESSION: Address = Address::repeat_byte(0x15);
const TARGET: Address = Address::repeat_byte(0x16);
/// Base fee of the slot's pin.
const BASE_FEE: u128 = 1_000_000_000;

/// Code that always returns these bytes.
fn returns(bytes: &[u8]) -> String {
    let size = u16::try_from(bytes.len()).unwrap().to_be_bytes();
    // PUSH2 size, PUSH2 15, PUSH1 0, CODECOPY, PUSH2 size, PUSH1 0, RETURN; and the bytes.
    let code = [&[0x61][..], &size, &[0x61, 0, 15, 0x60, 0, 0x39, 0x61], &size, &[0x60, 0, 0xf3], bytes].concat();
    alloy::hex::encode_prefixed(code)
}

/// A chain with such contracts, and the proxy that counts the requests.
pub struct Fixture {
    pub anvil: Anvil,
    pub proxy: Proxy,
    pub rpc: Arc<Rpc>,
    network: Arc<NetworkConfig>,
    context: Arc<SlotContext>,
}

impl Fixture {
    pub async fn start() -> Self {
        let anvil = Anvil::start(0).await;
        let policy = Policy {
            rules: vec![Rule { target: TARGET, selector: FixedBytes::ZERO, maxValue: U256::ZERO }],
            maxValuePerOp: U256::ZERO,
            maxCallGas: 500_000,
            maxFeePerGas: 100 * BASE_FEE,
        }
        .abi_encode();
        let session = Session {
            sessionKey: SESSION,
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
            policyHash: keccak256(&policy),
        };
        for (at, code) in [
            (MODULE, returns(&session.abi_encode())),
            (ENTRY_POINT, returns(&[0; 32])),
            (REGISTRY, returns(&(Bytes::from(policy),).abi_encode_params())),
        ] {
            anvil.ask("anvil_setCode", json!([at, code])).await;
        }
        let block = anvil.mine(10).await;
        let proxy = Proxy::start(&anvil).await;
        let mut config = ChainConfig::new(vec![proxy.url.as_str().into()]);
        config.timeout_ms = 30_000;
        let rpc = Arc::new(Rpc::new(CHAIN, &config).unwrap());
        // The check of the chain does not belong to a slot.
        rpc.ask(ditto_chain::Request::block(0)).await.unwrap();
        let mut network: NetworkConfig = serde_json::from_value(json!({
            "name": "test", "target_chain": CHAIN, "genesis_seconds": 1, "slot_seconds": 12, "aggregator": HOOK,
        }))
        .unwrap();
        EditionStarts::since(0).configure(&mut network);
        let timestamp = 1_000;
        let head = Head { number: block.number, hash: block.hash, parent: B256::ZERO, timestamp, base_fee: BASE_FEE };
        let pins = vec![Pin { chain_id: CHAIN, number: block.number, hash: block.hash }];
        let context = Arc::new(SlotContext {
            slot: 100,
            terms: network.terms(),
            funds: Default::default(),
            room: Arc::default(),
            start_seconds: 1_201,
            head,
            pins_hash: hash_pins(&pins),
            set: Arc::new(OperatorSet::new(1, Vec::new(), B256::ZERO)),
            ranks: Vec::new(),
            own_rank: None,
            own_index: None,
            electorate: None,
            own_eligibility: ditto_protocol::committee::Eligibility::Attests,
            reads: Arc::new(SlotReads::new(Arc::new(BTreeMap::new()), &pins)),
            pins,
            extension: Default::default(),
            round_trip: Default::default(),
            end: Deadline::none(),
            proposed_until: Deadline::none(),
            early_until: None,
            gate: Arc::default(),
            sponsors: Arc::default(),
            bytes: Default::default(),
            derived: Default::default(),
            nonces: Default::default(),
            hints: Arc::default(),
            unplanned: None,
            finished: Default::default(),
            results_until: Deadline::none(),
            expected_by: u64::MAX,
            votes_until: Deadline::none(),
        });
        Self { anvil, proxy, rpc, network: Arc::new(network), context }
    }

    /// The stage with this endpoint.
    pub fn stage(&self, node: Batcher) -> Stage {
        let mut pipeline = Pipeline::new("test", Duration::from_secs(1));
        let sizes = StageConfig::waiting(4_096, 1);
        let (propose, proposed) = pipeline.queue("propose", &sizes);
        let (judge, judged) = pipeline.queue("judge", &sizes);
        let contracts = ContractsConfig {
            attestation_center: HOOK,
            obls: HOOK,
            hook: HOOK,
            validator_module: MODULE,
            registry: REGISTRY,
            entry_point: ENTRY_POINT,
        };
        let build = Build {
            network: self.network.clone(),
            contracts,
            domain: SigningDomain { chain_id: CHAIN, attestation_center: HOOK, entry_point: ENTRY_POINT },
            engine: B256::ZERO,
            dry_runs: DryRuns::start(&node, contracts, HOOK),
            sandbox: Arc::new(NoScripts),
            costs: Arc::new(ditto_operator::load::costs::Costs::new(1)),
            node,
            policies: Default::default(),
            call_gas: Default::default(),
            abstain: Default::default(),
            finish: Finish {
                in_flight: Arc::default(),
                stats: Arc::new(SlotStats::new(History::default())),
                propose,
                judge,
            },
        };
        Stage { build, _held: (proposed, judged) }
    }

    /// A finished run with one call, with its own workflow and account.
    pub async fn run(&self, id: u64) -> Simulated {
        let account = Address::from_word(B256::from(U256::from(0xacc0_0000 + id)));
        // STOP: every call of the account succeeds.
        self.anvil.ask("anvil_setCode", json!([account, "0x00"])).await;
        let workflow = Workflow {
            id,
            account,
            code_hash: B256::ZERO,
            session_key: SESSION,
            triggers: Ok(Vec::new()),
            trigger_hash: B256::ZERO,
            script_args: OnceLock::new(),
            predecessors: Vec::new(),
            args: "{}".into(),
            options: Ok(ditto_workflow::registry::options::Options::default()),
            valid_after: 0,
            valid_until: 0,
            published_at: 0,
        };
        let due = Due {
            context: self.context.clone(),
            occurrence: Occurrence { workflow: id, slot: self.context.slot },
            workflow: Arc::new(workflow),
            code: Arc::from(&b""[..]),
            due_slot: self.context.slot,
            permit: None,
            evidence: Arc::from(&[][..]),
            events: ditto_operator::pipeline::messages::Events::default(),
        };
        let call = Call { to: TARGET.into(), value: [0; 32], data: Vec::new() };
        Simulated { due, outcome: Ok(Outcome::Calls(vec![call])), reads: B256::ZERO, permit: None }
    }
}

/// The stage. Its results stay in queues that nobody reads.
pub struct Stage {
    build: Build,
    _held: (
        Inbox<ditto_operator::pipeline::messages::ProposeInput>,
        Inbox<ditto_operator::pipeline::messages::JudgeInput>,
    ),
}

impl Stage {
    /// Sets the `[abstain]` table.
    pub fn abstain(&mut self, table: serde_json::Value) {
        self.build.abstain = serde_json::from_value(table).unwrap();
    }

    /// Builds one operation, and returns its result.
    pub async fn build(&self, run: Simulated) -> &'static str {
        self.build.handle(run, Deadline::none()).await
    }
}

/// The runs here have no events, so no script runs again.
struct NoScripts;

impl Runs for NoScripts {
    fn limits_of(&self, _workflow: &str) -> Limits {
        Limits::default()
    }

    fn submit(&self, _job: Job, _reads: Arc<dyn Reads>, _done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy> {
        Err(Busy)
    }
}
