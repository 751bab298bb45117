//! An author edits an event workflow between backlogs, cancels it and publishes it again. The reference model
//! judges what the chain then shows.

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::providers::Provider;
use alloy::rpc::types::{Filter, Log};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry::{WorkflowCancelled, WorkflowPublished};
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_devnet::anvil::CHAIN_ID;
use ditto_model::{Action, Block, Effect, Event, Execution, History, Patience, Version, Workflow};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_protocol::task::Share;
use serde_json::json;

use super::chain::{deploy, sent};
use super::harness::SharedDevnet;

const ORDER: &str = "Order(uint256 indexed shop, uint256 id)";
/// Pays the ids of its events, two bytes each.
const SCRIPT: &str = r#"import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";
export default defineWorkflow({ run(ctx) {
  const ids = ctx.events.map((event) => event.data.slice(-4)).join("");
  const abi = parseAbi(["function pay(bytes ids)"]);
  return [{ to: "SHOPS", data: encodeFunctionData({ abi, functionName: "pay", args: [`0x${ids}`] }) }];
} });
"#;

struct Author<'a> {
    shared: &'a SharedDevnet,
    shops: Address,
    /// The manifest's text before and after the part that changes.
    frame: (String, String),
    actions: Vec<(u64, Action)>,
}

pub fn edits_between_backlogs_pay_what_the_model_owes(shared: &SharedDevnet) {
    let mut author = Author::new(shared);
    let first_slot = author.slot();

    // The interval applies to the whole backlog. A wider filter does not bring back the events before its end.
    author.publish(&[1], Version { interval: 3_600, ..Version::default() });
    author.order(2, 1..201);
    author.order(1, 201..801);
    author.wait_for(800);
    author.publish(&[1, 2], Version { count: 2, ..Version::default() });

    // So does the count, which then holds back later events until the filter is narrowed.
    author.order(1, 801..1_321);
    author.wait_for(1_320);
    author.order(2, 1_321..1_351);
    let id = author.publish(&[2], Version::default());
    author.wait_for(1_350);

    author.cancel(id);
    author.order(2, 1_351..1_356);
    author.publish(&[2], Version::default());
    author.order(2, 1_356..1_357);
    author.wait_for(1_356);

    // Other stories share the processors, so a run may wait long. None may be owed at the end.
    let (history, now) = (author.history(), author.slot());
    for (healthy, slots) in [(first_slot..now, 100), (now..now + 1, 0)] {
        assert_eq!(history.judge(&history.workflows[0], &Patience { healthy, slots, max_age: u64::MAX }), Ok(()));
    }
    let paid: Vec<usize> = history.workflows[0].executions.iter().map(|one| one.events.len()).collect();
    assert_eq!(paid, [500, 100, 500, 20, 30, 1]);
    steps_leave_unconfirmed_events(&author);
}

/// One execution of steps covers all waiting events, but none in a block that is still too young.
fn steps_leave_unconfirmed_events(author: &Author<'_>) {
    const SECONDS: u64 = 12;
    let Author { shared, shops, .. } = author;
    let path = shared.dir.path().join("orders/workflow.toml");
    let text = std::fs::read_to_string(&path).unwrap().replace("\ncode = ", "\n# code = ");
    let step = format!("[[steps]]\ntarget = \"{shops}\"\nabi = \"pay(bytes ids)\"\nargs = [\"0xffff\"]\n");
    std::fs::write(path, format!("confirmation_seconds = {SECONDS}\n{text}\n{step}")).unwrap();
    shared.publish("orders");
    author.order(2, 1_357..1_358);
    author.wait_for(0xffff);
    let account: Address = shared.account.parse().unwrap();
    let last =
        author.logs(Filter::new().event_signature(CursorRecorded::SIGNATURE_HASH).topic1(account)).pop().unwrap();
    let cursor = CursorRecorded::decode_log(&last.inner).unwrap().data.cursor;
    let handled = u64::from_be_bytes(cursor[8..16].try_into().unwrap()) - 1;
    let block = shared.devnet.wait(shared.devnet.provider().get_block_by_number(handled.into()).into_future());
    assert!(block.unwrap().unwrap().header.timestamp + SECONDS <= last.block_timestamp.unwrap());
}

impl<'a> Author<'a> {
    fn new(shared: &'a SharedDevnet) -> Self {
        let (network, account, shops) = (shared.network(), &shared.account, deploy(&shared.rpc, &shops()));
        shared.done("", &format!("ditto-operator workflow new orders --network {network} --account {account}"));
        let project = shared.dir.path().join("orders");
        std::fs::write(project.join("workflow.ts"), SCRIPT.replace("SHOPS", &shops)).unwrap();
        let text = std::fs::read_to_string(project.join("workflow.toml")).unwrap();
        let (from, to) = (text.find("# When the workflow runs").unwrap(), text.find("# The chains it reads").unwrap());
        let frame = (text[..from].to_owned(), text[to..].to_owned());
        Self { shared, shops: shops.parse().unwrap(), frame, actions: Vec::new() }
    }

    /// Publishes a version with these limits that watches these shops, and returns its id.
    fn publish(&mut self, topics: &[u64], limits: Version) -> u64 {
        let (shops, (head, tail)) = (self.shops, &self.frame);
        let set = |(key, value): (&str, u64)| if value == 0 { String::new() } else { format!("{key} = {value}\n") };
        let top = [("count", limits.count), ("interval", limits.interval)].map(set).concat();
        let names: Vec<String> = topics.iter().map(u64::to_string).collect();
        let manifest = format!(
            "{head}late_hours = 0\n{top}[[triggers]]\nevent.signature = \"{ORDER}\"\nevent.contractAddress = \"{shops}\"\n\
             event.chainId = {CHAIN_ID}\nevent.filter = {{ shop = {names:?} }}\n[policy]\nmax_fee_per_gas = \"100 gwei\"\n\
             max_fees_per_day = \"100 ether\"\n[[policy.allow]]\ntarget = \"{shops}\"\ncall = \"pay(bytes)\"\n{tail}"
        );
        std::fs::write(self.shared.dir.path().join("orders/workflow.toml"), manifest).unwrap();
        let (prepared, (id, _)) = (SystemClock.now_ms() / 1_000, self.shared.publish("orders"));
        let version =
            Version { filters: vec![ditto_model::Filter { chain: CHAIN_ID, topics: topics.into() }], ..limits };
        self.record(WorkflowPublished::SIGNATURE_HASH, id, Action::Publish { id, version, prepared });
        id
    }

    fn cancel(&mut self, id: u64) {
        self.shared.done("orders", &format!("ditto-operator workflow cancel {id} --key {} --yes", self.shared.key()));
        self.record(WorkflowCancelled::SIGNATURE_HASH, id, Action::Cancel);
    }

    /// Records an action at the time of the registry's event.
    fn record(&mut self, event: B256, id: u64, action: Action) {
        let registry = self.shared.devnet.network.contracts.registry;
        let logs = self.logs(Filter::new().address(registry).event_signature(event).topic1(U256::from(id)));
        self.actions.push((logs[0].block_timestamp.unwrap(), action));
    }

    fn order(&self, shop: u64, ids: std::ops::Range<u64>) {
        let data = alloy::hex::encode_prefixed((shop, ids.start, ids.end).abi_encode());
        sent(&self.shared.rpc, json!({ "to": self.shops, "data": data, "gas": "0x200000" }));
    }

    fn wait_for(&self, id: u64) {
        let is_paid = || self.executions().iter().any(|one| one.events.contains(&id)).then_some(());
        self.shared.eventually(&format!("the payment of order {id}"), is_paid);
    }

    fn logs(&self, filter: Filter) -> Vec<Log> {
        self.shared.devnet.wait(self.shared.devnet.provider().get_logs(&filter.from_block(0))).unwrap()
    }

    fn slot(&self) -> u64 {
        self.shared.devnet.network.config.schedule().slot_at_ms(SystemClock.now_ms()).unwrap()
    }

    /// The account's operations. The module's event names the occurrence, and the shops' log has the paid ids.
    fn executions(&self) -> Vec<Execution> {
        let account: Address = self.shared.account.parse().unwrap();
        let operations = self.logs(Filter::new().event_signature(CursorRecorded::SIGNATURE_HASH).topic1(account));
        let payments = self.logs(Filter::new().address(self.shops));
        let execution = |log: &Log| {
            let [number, id, ..] = CursorRecorded::decode_log(&log.inner).unwrap().sessionNonce.into_limbs();
            let payment = payments.iter().find(|paid| paid.transaction_hash == log.transaction_hash);
            let ids = payment.map(|paid| alloy::primitives::Bytes::abi_decode(&paid.data().data[4..]).unwrap());
            let events = ids.iter().flat_map(|ids| ids.chunks(2)).map(|id| u16::from_be_bytes([id[0], id[1]]).into());
            Execution {
                id,
                slot: Share::read(number).0,
                time: log.block_timestamp.unwrap(),
                is_canonical: true,
                effect: if payment.is_some() { Effect::Paid } else { Effect::Reverted },
                events: events.collect(),
                state: None,
                part: ditto_model::Part::default(),
            }
        };
        operations.iter().map(execution).collect()
    }

    fn history(&self) -> History {
        let orders = self.logs(Filter::new().address(self.shops).event_signature(order_topic()));
        let block = |log: &Log| {
            let [topic, id] = [&log.topics()[1][..], &log.data().data[..]].map(|word| U256::from_be_slice(word).to());
            Block { time: log.block_timestamp.unwrap(), events: vec![Event { id, topic }], value: 0 }
        };
        let network = &self.shared.devnet.network;
        let (actions, executions) = (self.actions.clone(), self.executions());
        History {
            genesis: network.config.genesis_seconds,
            slot_seconds: network.config.slot_seconds,
            pin_lag: network.pin_lag_seconds,
            period: network.config.attempt_every(),
            chains: [(CHAIN_ID, orders.iter().map(block).collect())].into(),
            workflows: vec![Workflow { actions, executions, ..Workflow::default() }],
            ..History::default()
        }
    }
}

fn order_topic() -> B256 {
    keccak256("Order(uint256,uint256)")
}

/// Creates a contract that emits `Order(shop, id)` for each id if it gets the words `shop, first, end`. It logs any other
/// call data as it is.
fn shops() -> String {
    let (other, first, next) = ("36606014601057365f5f37365fa00000", "5b602035", "60205fa2600101806040351160145700");
    format!("0x604b8060095f395ff3{other}{first}5b805f525f357f{:x}{next}", order_topic())
}
