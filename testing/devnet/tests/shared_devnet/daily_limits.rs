//! The daily limits that `publish` derives for steps, and requires of a script.

use alloy::primitives::Address;
use serde_json::json;

use super::harness::SharedDevnet;
use super::money::workflow;
use super::said;

const TRANSFER: &str = "transfer(address,uint256)";

pub fn every_new_workflow_s_day_is_limited(shared: &SharedDevnet) {
    let command = format!("ditto-operator workflow publish --key {} --json", shared.key());
    let publish = |dir| shared.json(dir, &command);
    let payee = Address::repeat_byte(0xda);
    let wait_for = |total| {
        shared.eventually("the payment", || (shared.devnet.wait(shared.devnet.tokens(payee)) == total).then_some(()));
    };

    workflow(shared, "order", "count = 1", &[(&shared.token, TRANSFER, &format!("\"{payee}\", \"70\""))]);
    let first = publish("order");
    let limits = first["session_limits"].to_string();
    assert!(limits.contains("in all 70 of `1` a day") && limits.contains("0.75 ether a day"), "{first:#}");
    wait_for(70);
    assert_eq!(publish("order")["steps"], json!([]));

    // The day has spent more than the new version's own limit.
    shared.edit("order", "count = 1", "count = 2");
    shared.edit("order", "\"70\"", "\"5\"");
    publish("order");
    wait_for(75);
    assert_eq!(publish("order")["steps"], json!([]), "the raised limit stays");

    // With "unlimited", the session is that of an earlier release.
    let unlimited = ["max_fees_per_day = \"unlimited\"", "budget.per_day = \"unlimited\""];
    workflow(shared, "script", "valid_after = 4000000000", &[(&shared.token, TRANSFER, "")]);
    let step = format!("[[steps]]\ntarget = \"{}\"\nabi = \"{TRANSFER}\"\nargs = []", shared.token);
    shared.edit("script", &step, "");
    std::fs::write(shared.dir.path().join("script/workflow.ts"), "export default { run() {} };").unwrap();
    for (table, key) in ["[policy]", "[[policy.allow]]"].into_iter().zip(unlimited) {
        shared.edit("script", table, &format!("{table}\n{key}"));
    }
    publish("script");
    for key in unlimited {
        shared.edit("script", key, "");
    }
    assert_eq!(publish("script")["steps"], json!([]), "a published workflow stays as it is");
    shared.edit("script", "every = 1", "every = 2");
    let refused = shared.sh("script", "ditto-operator workflow publish --unsigned out.json");
    assert!(!refused.status.success() && said(&refused).contains("`max_fees_per_day`"), "{}", said(&refused));
    assert!(!shared.dir.path().join("script/out.json").exists());
}
