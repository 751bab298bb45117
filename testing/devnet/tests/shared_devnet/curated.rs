//! A curator keeps a workflow up to date. An account that follows it changes by itself, after the notice period that its
//! owner signed, and not before.

use serde_json::{Value, json};

use super::chain::ask;
use super::harness::SharedDevnet;
use super::money::workflow;

/// Seconds: enough to check the state before an update.
const NOTICE: u64 = 40;

/// The block times of the token's transfers to an address.
fn paid(shared: &SharedDevnet, to: &str) -> Vec<u64> {
    let transfer = "0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef";
    let to = format!("0x{:0>64}", &to[2..]);
    let filter = json!([{ "fromBlock": "0x0", "address": shared.token, "topics": [transfer, null, to] }]);
    let number = |value: &Value| u64::from_str_radix(&value.as_str().unwrap()[2..], 16).unwrap();
    let time = |log: &Value| {
        number(&ask(&shared.rpc, "eth_getBlockByNumber", &json!([log["blockNumber"], false]))["timestamp"])
    };
    ask(&shared.rpc, "eth_getLogs", &filter).as_array().unwrap().iter().map(time).collect()
}

pub fn an_update_reaches_followers_after_their_notice_period(shared: &SharedDevnet) {
    let (key, token) = (shared.key(), shared.token.clone());
    let (old, new) = ("0x00000000000000000000000000000000000000a1", "0x00000000000000000000000000000000000000a2");
    let pays = format!("\"{old}\", \"1\"");
    workflow(shared, "strategy", "", &[(&token, "transfer(address,uint256)", &pays)]);
    // Another author may have published the same policy already.
    shared.edit("strategy", "100 gwei", "101 gwei");
    let curate = format!("ditto-operator workflow curate --name vault --key {key} --json");
    let first = shared.json("strategy", &curate);
    assert_eq!(first["steps"].as_array().unwrap().len(), 3, "code, policy, version: {first:#}");
    assert_eq!(shared.json("strategy", &curate)["steps"], json!([]), "it is the last version already");

    let curator = first["curator"].as_str().unwrap();
    let follow = format!("[follow]\ncurator = \"{curator}\"\nname = \"vault\"\nnotice = {NOTICE}");
    workflow(shared, "open", &follow, &[]);
    let refused = super::said(&shared.sh("open", "ditto-operator workflow publish --dry-run"));
    assert!(refused.contains("the chain would enforce nothing"), "{refused}");
    super::money::follower(shared, "follower", &follow);
    let (id, output) = shared.publish("follower");
    assert!(output.contains("transfer(address,uint256) of") && output.contains("version 1 of"), "{output}");
    shared.eventually("the first payment", || paid(shared, old).first().copied());

    shared.edit("strategy", old, new);
    shared.json("strategy", &curate);
    let status = format!("ditto-operator workflow status {id} --json");
    let follows = || shared.json("follower", &format!("{status} --no-run"))["follows"].clone();
    let announced = shared.json("follower", &status)["follows"].clone();
    let next = &announced["announced"][0];
    assert_eq!((&announced["version"], &next["version"]), (&json!(1), &json!(2)), "{announced:#}");
    assert_eq!(next["run"]["works"], true, "the update is tried before it applies: {announced:#}");
    let from = next["from"].as_u64().unwrap();
    super::money::follower(shared, "newcomer", &follow);
    let newcomer = shared.json("newcomer", "ditto-operator workflow publish --dry-run --json --accept duplicate");
    assert_eq!(newcomer["follows"]["version"], 2, "a new follower starts at the latest version: {newcomer:#}");
    let payments = shared.eventually("the first payment by the new version", || {
        Some(paid(shared, new)).filter(|payments| !payments.is_empty())
    });
    assert!(payments.iter().all(|time| *time >= from), "{payments:?} before {from}");
    assert!(paid(shared, old).iter().any(|time| *time + NOTICE > from), "the old version went on until then");
    assert_eq!((&follows()["version"], &follows()["announced"]), (&json!(2), &json!([])));
    let versions = shared.json("follower", &format!("ditto-operator workflow curated {curator}/vault --json"));
    assert_eq!(versions["versions"].as_array().unwrap().len(), 2, "{versions:#}");
    let shown = shared.done("follower", &format!("ditto-operator workflow curated {curator}/vault --version 2"));
    assert!(shown.to_lowercase().contains(new), "{shown}");
}
