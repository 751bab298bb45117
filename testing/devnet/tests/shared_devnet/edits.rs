//! An author corrects a failing payment, and later changes its policy through an endpoint without old logs.

use alloy::primitives::{Address, U64, keccak256};
use ditto_devnet::endpoint::{self, Faults};
use ditto_protocol::clock::{Clock, SystemClock};
use serde_json::json;

use super::chain::{ask, deploy, sent};
use super::harness::SharedDevnet;
use super::money::{warned, workflow};

pub fn an_edit_keeps_the_open_run_and_the_spent_budget(shared: &SharedDevnet) {
    let (devnet, payee) = (&shared.devnet, Address::repeat_byte(0xb3));
    let run = |command: &str| shared.json("wages", &format!("ditto-operator workflow {command} --json"));
    let publish = |more: &str| run(&format!("publish --key {} {more}", shared.key()));
    let day = || SystemClock.now_ms() / 86_400_000;
    let first_day = day();

    // The amount exceeds the budget, so the event waits.
    let source = deploy(&shared.rpc, &emitter());
    workflow(shared, "wages", "", &[(&shared.token, "transfer(address,uint256)", &format!("\"{payee}\", \"10000\""))]);
    let event = format!("event = {{ signature = \"Due()\", contractAddress = \"{source}\", chainId = 31337 }}");
    shared.edit("wages", "[[policy.allow]]", "[[policy.allow]]\nbudget = { amount = 1, per_day = 100 }");
    shared.edit("wages", "[policy]", "[policy]\nmax_fees_per_day = \"unlimited\"");
    shared.edit("wages", "every = 1", &event);
    publish("");
    sent(&shared.rpc, json!({ "to": source }));
    assert_eq!(run("list")["workflows"][0]["failing"], true);

    shared.edit("wages", "\"10000\"", "\"100\"");
    let corrected = publish("");
    assert!(warned(&corrected, "takes over the events"), "{corrected:#}");
    shared.eventually("the payment", || (devnet.wait(devnet.tokens(payee)) == 100).then_some(()));
    let status = run("status wages");
    assert!(status["hindrances"] == json!([]) && status["run"]["works"] != false, "the event is paid: {status:#}");

    let other = format!("[[policy.allow]]\ntarget = \"{payee}\"\nbudget = {{ per_day = 5 }}\n[[policy.allow]]");
    shared.edit("wages", "[[policy.allow]]", &other);
    shared.edit("wages", &event, "cron = \"7 9 1 1 *\"");
    let pruned =
        devnet.wait(endpoint::start(&shared.rpc, Faults { pruned_logs: Some(17), ..Faults::default() })).unwrap();
    let head = || serde_json::from_value::<U64>(ask(&shared.rpc, "eth_blockNumber", &json!([]))).unwrap().to::<u64>();
    // The payment came at least ten blocks after the publication.
    let paid = head();
    shared.eventually("the publication to be pruned", || (head() > paid + 7).then_some(()));
    let edited = publish(&format!("--rpc {} --accept edit_drops_work", pruned.url));
    assert!(warned(&edited, "pruned"), "{edited:#}");

    let list = run("list");
    let [only] = &list["workflows"].as_array().unwrap()[..] else { panic!("the old version still runs: {list:#}") };
    let status = run("status wages");
    assert!(status["run"]["problems"].to_string().contains("used up") || day() != first_day, "{status:#}");
    let is_due_today = status["next"][0]["at"].as_u64().unwrap() / 86_400 == day();
    assert!(only["failing"] == false || is_due_today, "the budget renews before the next run: {list:#}");

    shared.edit("wages", "cron = \"7 9 1 1 *\"", "every = 1");
    publish("--accept edit_pays_again");
    for list in [run("list"), run("list --no-run")] {
        let only = &list["workflows"][0];
        let is_spent = only["failing"] == true && only["hindrances"].to_string().contains("used up");
        assert!(is_spent || (SystemClock.now_ms() + 60_000) / 86_400_000 != first_day, "{list:#}");
    }
}

/// Creates a contract that emits `Due()` at every call: `PUSH32 topic, PUSH0, PUSH0, LOG1`.
fn emitter() -> String {
    format!("0x60248060095f395ff37f{:x}5f5fa1", keccak256("Due()"))
}
