//! An owner cancels orders, and pays what the network could not. Nothing is paid late or twice.

use alloy::primitives::{Address, U256};
use serde_json::{Value, json};

use super::chain::{ask, deploy};
use super::harness::{SharedDevnet, published};
use super::money::{limit_script, workflow};
use super::said;

const TRANSFER: &str = "transfer(address,uint256)";
/// Creates a contract that accepts every call, and logs nothing.
const SILENT_TOKEN: &str = "0x60015ff3";
/// Longer than an operation can be in flight.
const QUIET_BLOCKS: u64 = 15;
const TOP_UP: u64 = 1_000;

fn status(shared: &SharedDevnet, dir: &str, id: u64) -> Value {
    shared.json(dir, &format!("ditto-operator workflow status {id} --json"))
}

fn quantity(shared: &SharedDevnet, method: &str, params: &Value) -> u64 {
    serde_json::from_value::<U256>(ask(&shared.rpc, method, params)).unwrap().to()
}

fn let_blocks_pass(shared: &SharedDevnet) {
    let head = || quantity(shared, "eth_blockNumber", &json!([]));
    let end = head() + QUIET_BLOCKS;
    shared.eventually("further blocks", || (head() >= end).then_some(()));
}

/// Cancels a workflow that pays a token to `payee` in every run, and returns what it has paid.
fn cancel_while_paying(shared: &SharedDevnet, dir: &str, id: u64, payee: Address) -> u128 {
    let paid = || shared.devnet.wait(shared.devnet.tokens(payee));
    shared.eventually("a payment", || (paid() > 0).then_some(()));
    shared.done(dir, &format!("ditto-operator workflow cancel {id} --key {} --yes", shared.key()));
    let at_return = paid();
    let_blocks_pass(shared);
    assert_eq!(paid(), at_return);
    at_return
}

pub fn nothing_is_paid_after_a_cancellation_and_no_count_is_inherited_silently(shared: &SharedDevnet) {
    let (first, second) = (Address::repeat_byte(0xd1), Address::repeat_byte(0xd2));
    let publish = format!("ditto-operator workflow publish --key {} --yes", shared.key());
    workflow(shared, "order", "count = 500", &[(&shared.token, TRANSFER, &format!("\"{first}\", \"1\""))]);
    // Versions that share a session have no derived limits.
    limit_script(shared, "order");
    let (id, _) = shared.publish("order");
    let paid = cancel_while_paying(shared, "order", id, first);
    assert_eq!(status(shared, "order", id)["session_open"], false);

    let refused = shared.sh("order", &publish);
    assert!(!refused.status.success() && said(&refused).contains("inherits_count"), "{}", said(&refused));
    let continued = shared.json("order", &format!("{publish} --keep-state --json"));
    assert_eq!(continued["remaining_runs"], json!(500 - paid), "{continued:#}");

    // A second version shares the session, which therefore stays open.
    shared.edit("order", &first.to_string(), &second.to_string());
    let beside = published(&shared.done("order", &format!("{publish} --keep-earlier --accept duplicate")));
    cancel_while_paying(shared, "order", beside, second);
    assert_eq!(status(shared, "order", beside)["session_open"], true);
    shared.done("order", &format!("ditto-operator workflow revoke --key {} --yes", shared.key()));
}

pub fn a_transfer_without_a_log_is_unconfirmed_in_every_view(shared: &SharedDevnet) {
    let token = deploy(&shared.rpc, SILENT_TOKEN);
    let payment = format!("\"{}\", \"1\"", Address::repeat_byte(0xd3));
    workflow(shared, "silent", "count = 1", &[(&token, TRANSFER, &payment)]);
    let (id, _) = shared.publish("silent");
    shared.eventually("its run", || (status(shared, "silent", id)["state"] == "done").then_some(()));
    let_blocks_pass(shared);
    let done = status(shared, "silent", id);
    assert_eq!((&done["executed"], &done["executions"][0]["ended"]), (&json!(1), &json!("unconfirmed")), "{done:#}");
    let commands = [format!("status {id}"), "list".to_owned(), "watch --once".to_owned()];
    let commands = commands.map(|command| format!("ditto-operator workflow {command}"));
    let pages = [format!("workflow/{id}"), format!("account/{}", shared.account)];
    let pages = pages.map(|path| format!("curl -s {}/{path}", shared.page.trim_end_matches('/')));
    for view in commands.iter().chain(&pages) {
        let shown = said(&shared.sh("silent", view));
        assert!(shown.contains("unconfirmed") && !shown.contains("succeeded"), "{view}: {shown}");
    }
}

/// Publishes a script that tops up a wallet whenever it is empty.
fn publish_monitor(shared: &SharedDevnet, wallet: Address) -> u64 {
    workflow(shared, "monitor", "on_failure = \"skip\"\ncode = \"workflow.ts\"", &[]);
    shared.edit("monitor", "every = 1", "every = 15");
    let limits = format!(
        "max_fee_per_gas = \"100 gwei\"\nmax_fees_per_day = \"10 ether\"\nmax_value = \"1 gwei\"\n[[policy.allow]]\n\
         target = \"{wallet}\"\nmax_value = \"1 gwei\"\nbudget = {{ per_day = \"1 ether\" }}"
    );
    shared.edit("monitor", "max_fee_per_gas = \"100 gwei\"", &limits);
    let script = format!(
        r#"export default {{
  async run(ctx: any) {{
    if ((await ctx.chain(31337).getBalance("{wallet}")) > 0n) return;
    return {{ items: [{{ key: "wallet", calls: [{{ to: "{wallet}", value: {TOP_UP}n }}] }}] }};
  }},
}};"#
    );
    std::fs::write(shared.dir.path().join("monitor/workflow.ts"), script).unwrap();
    shared.publish("monitor").0
}

pub fn a_list_that_never_began_is_reported_and_paid_once(shared: &SharedDevnet) {
    let wallet = Address::repeat_byte(0xd4);
    let balance = || quantity(shared, "eth_getBalance", &json!([wallet, "latest"]));
    ask(&shared.rpc, "anvil_setCode", &json!([wallet, "0x5f5ffd"]));
    let id = publish_monitor(shared, wallet);
    let missed = shared.eventually("the report of its debt", || {
        Some(status(shared, "monitor", id)).filter(|status| status["given_up"][0]["items"] == json!(["wallet"]))
    });
    assert_eq!(missed["executed"], 0, "{missed:#}");
    assert!(!shared.sh("monitor", &format!("ditto-operator workflow status {id} --check")).status.success());

    // Otherwise operators would pay the wallet as soon as it accepts ether.
    shared.done("monitor", &format!("ditto-operator workflow cancel {id} --key {} --yes", shared.key()));
    ask(&shared.rpc, "anvil_setCode", &json!([wallet, "0x"]));
    let_blocks_pass(shared);
    let retry = format!("ditto-operator workflow retry {id} --key {} --yes", shared.key());
    let earlier = missed["given_up"][0]["text"].as_str().unwrap().split_once("--due ").unwrap().1;
    let earlier = format!("{retry} --due {}", earlier.split_once('`').unwrap().0);
    shared.done("monitor", &retry);
    assert_eq!(balance(), TOP_UP);
    shared.done("monitor", &retry);
    let refused = said(&shared.sh("monitor", &earlier));
    assert!(refused.contains("no longer returns this key"), "{refused}");
    assert_eq!(balance(), TOP_UP);
}
