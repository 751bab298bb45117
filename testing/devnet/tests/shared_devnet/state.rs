//! State between runs, crossings and time zones, from the manifest to the payment.

use alloy::primitives::{Address, Bytes, I256};
use alloy::sol_types::SolCall;
use ditto_devnet::bindings::oracle::DemoOracle;
use ditto_protocol::clock::{Clock, SystemClock};
use serde_json::{Value, json};

use super::chain::{deploy, sent};
use super::harness::SharedDevnet;
use super::money::{warned, workflow};

const NAME: &str = "order";
const TRAILING_STOP: &str = r#"
import { encodeFunctionData, erc20Abi, parseAbi } from "viem";
const abi = parseAbi(["function latestAnswer() view returns (int256)"]);
export default {
  async run(ctx) {
    const { oracle, token, payee, percent } = ctx.args;
    const price = await ctx.chain(31337).readContract({ address: oracle, abi, functionName: "latestAnswer" });
    const high = ctx.state?.high ?? 0n;
    if (price > high) return { state: { high: price } };
    if (price * 100n > high * BigInt(percent)) return;
    const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [payee, high] });
    return { calls: [{ to: token, data }], state: { high, sold: true } };
  },
};"#;

/// A workflow that pays a token, and a price that begins at 100.
struct Order<'a> {
    shared: &'a SharedDevnet,
    oracle: String,
    payee: Address,
}

impl<'a> Order<'a> {
    fn new(shared: &'a SharedDevnet, top: &str) -> Self {
        let payee = shared.account.parse::<Address>().unwrap().create(0);
        workflow(shared, NAME, top, &[(&shared.token, "transfer(address,uint256)", &format!("\"{payee}\", \"1\""))]);
        Self { shared, payee, oracle: deploy(&shared.rpc, &format!("{}{:064x}", DemoOracle::BYTECODE, 100)) }
    }

    fn publish(&self, flags: &str) -> Value {
        self.shared.json(NAME, &format!("ditto-operator workflow publish --json --key {} {flags}", self.shared.key()))
    }

    fn set_price(&self, price: i64) {
        let data = DemoOracle::setCall { answer: I256::try_from(price).unwrap() }.abi_encode();
        sent(&self.shared.rpc, json!({ "to": self.oracle, "gas": "0x20000", "data": Bytes::from(data) }));
    }

    /// Waits until a field of the status has this value.
    fn until(&self, field: &str, value: impl Into<Value>) -> Value {
        let value = value.into();
        self.shared.eventually(&format!("{field} = {value}"), || {
            let status = self.shared.json(NAME, &format!("ditto-operator workflow status {NAME} --no-run --json"));
            (status[field] == value).then_some(status)
        })
    }

    fn paid(&self) -> u128 {
        self.shared.devnet.wait(self.shared.devnet.tokens(self.payee))
    }
}

pub fn a_trailing_stop_remembers_its_high_and_sells_once(shared: &SharedDevnet) {
    let order = Order::new(shared, "state = true\ncount = 1");
    let (token, Order { oracle, payee, .. }) = (&shared.token, &order);
    std::fs::write(shared.dir.path().join(NAME).join("workflow.ts"), TRAILING_STOP).unwrap();
    super::money::limit_script(shared, NAME);
    shared.edit(
        NAME,
        &format!("[[steps]]\ntarget = \"{token}\"\nabi = \"transfer(address,uint256)\"\nargs = [\"{payee}\", \"1\"]"),
        &format!("[args]\noracle = \"{oracle}\"\ntoken = \"{token}\"\npayee = \"{payee}\"\npercent = 50"),
    );
    let run = shared.tried(NAME, r#"--state '{"high": "300n"}'"#);
    assert!(run["state"]["after"] == r#"{"high":"300n","sold":true}"# && run["policy"]["allowed"] == true, "{run:#}");

    order.publish("");
    order.until("saved_state", r#"{"high":"100n"}"#);
    order.set_price(150);
    let status = order.until("saved_state", r#"{"high":"150n"}"#);
    assert!(status["executed"] == 0 && status["uncounted"] == 2 && status["state"] == "active", "{status:#}");

    // Only the edited version sells at this price, and only if it knows the high.
    order.set_price(120);
    shared.edit(NAME, "percent = 50", "percent = 90");
    assert!(warned(&order.publish(""), r#"saved state {"high":"150n"}"#));
    assert_eq!(order.until("state", "done")["saved_state"], r#"{"high":"150n","sold":true}"#);
    order.publish("--reset-state");
    order.until("saved_state", Value::Null);
    assert_eq!(order.paid(), 150);
}

pub fn a_condition_pays_once_for_each_crossing(shared: &SharedDevnet) {
    let order = Order::new(shared, "count = 2");
    let trigger = format!(
        "rearm_at = 120\nonchain = {{ target = \"{}\", abi = \"latestAnswer() returns (int256)\", args = [], chainId = 31337, \
         onchainCondition = {{ condition = \"LESS_THAN\", value = 110 }} }}",
        order.oracle
    );
    shared.edit(NAME, "every = 1", &trigger);
    assert!(!warned(&order.publish(""), "again and again"));
    order.until("armed", false);

    // Neither an edit nor a price between the two levels arms it.
    order.set_price(119);
    shared.edit(NAME, "value = 110", "value = 105");
    order.publish("");
    order.set_price(90);
    let config = &shared.devnet.network.config;
    std::thread::sleep(std::time::Duration::from_secs(2 * config.attempt_every() * config.slot_seconds));
    order.set_price(120);
    assert_eq!((order.until("armed", true)["uncounted"].as_u64(), order.paid()), (Some(1), 1));

    order.set_price(104);
    order.until("state", "done");
    assert_eq!(order.paid(), 2);
}

pub fn a_schedule_follows_its_time_zone(shared: &SharedDevnet) {
    let order = Order::new(shared, "count = 1");
    // Tokyo is always nine hours ahead of UTC.
    let hour = SystemClock.now_ms() / 3_600_000 + 9;
    let schedule = format!("* {},{} 1-30,L * *", hour % 24, (hour + 1) % 24);
    shared.edit(NAME, "every = 1", &format!("cron = \"{schedule}\"\ntime_zone = \"Asia/Tokyo\""));
    order.publish("--accept schedule_too_often");
    shared.eventually("the payment", || (order.paid() == 1).then_some(()));
    assert_eq!(order.until("state", "done")["triggers"][0], format!("by the clock: {schedule} (Asia/Tokyo)"));
}
