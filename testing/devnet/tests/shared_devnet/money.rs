//! An owner's questions about money: the signed permissions, their cost, the allowances that remain, and how to revoke
//! everything.

use serde_json::{Value, json};

use super::chain::deploy;
use super::harness::SharedDevnet;

/// A contract that accepts calls only in dry runs, where gas has no price: `if (tx.gasprice != 0) revert()`.
const ONLY_IN_DRY_RUNS: &str = "0x693a156008575f5ffd5b005f52600a6016f3";

/// Creates a workflow that makes these calls in every slot.
pub fn workflow(shared: &SharedDevnet, name: &str, top: &str, steps: &[(&str, &str, &str)]) {
    let (network, account) = (shared.network(), &shared.account);
    shared.done("", &format!("ditto-operator workflow new {name} --network {network} --account {account}"));
    let path = shared.dir.path().join(name).join("workflow.toml");
    let text = std::fs::read_to_string(&path).unwrap().replace("code = \"workflow.ts\"\n", "");
    let (from, to) = (text.find("# When the workflow runs").unwrap(), text.find("# The chains it reads").unwrap());
    let mut middle = format!("{top}\n[[triggers]]\nevery = 1\n");
    for (target, abi, args) in steps {
        middle += &format!("[[steps]]\ntarget = \"{target}\"\nabi = \"{abi}\"\nargs = [{args}]\n");
    }
    middle += "[policy]\nmax_fee_per_gas = \"100 gwei\"\n";
    for (target, abi, _) in steps {
        middle += &format!("[[policy.allow]]\ntarget = \"{target}\"\ncall = \"{abi}\"\n");
    }
    std::fs::write(&path, format!("{}{middle}{}", &text[..from], &text[to..])).unwrap();
}

/// Adds the daily limits that a [`workflow`] needs once a script replaces its transfer.
pub fn limit_script(shared: &SharedDevnet, name: &str) {
    shared.edit(name, "[policy]", "[policy]\nmax_fees_per_day = \"10 ether\"");
    shared.edit(name, "[[policy.allow]]", "[[policy.allow]]\nbudget = { amount = 1, per_day = \"1 ether\" }");
}

/// Creates a workflow that leaves its calls to the curator in `follow`.
pub fn follower(shared: &SharedDevnet, name: &str, follow: &str) {
    workflow(shared, name, follow, &[]);
    shared.edit(name, "[policy]", "[policy]\nenforce_on_chain = false");
}

fn wei(value: &Value) -> u128 {
    value.as_str().unwrap().parse().unwrap()
}

pub fn warned(report: &Value, part: &str) -> bool {
    report["warnings"].as_array().unwrap().iter().any(|warning| warning.as_str().unwrap().contains(part))
}

pub fn an_owner_knows_what_is_signed_and_can_end_all_of_it(shared: &SharedDevnet) {
    let (key, token) = (shared.key(), shared.token.clone());
    let spender = "0x00000000000000000000000000000000000000fe";
    let unlimited = format!("\"{spender}\", \"{}\"", alloy::primitives::U256::MAX);
    let top = "count = 1\nvalid_until = 2040-01-01T00:00:00Z";
    workflow(shared, "once", top, &[(&token, "approve(address,uint256)", &unlimited)]);

    let planned = shared.json("once", "ditto-operator workflow publish --dry-run --json");
    assert_eq!(planned["permits"]["limited_by_chain"], true, "{planned:#}");
    assert_eq!(planned["run"]["paid_by"].as_str().unwrap().to_lowercase(), shared.account.to_lowercase());
    assert!(wei(&planned["deposit_wei"]) > 0 && wei(&planned["account_pays_wei"]) > 0, "{planned:#}");
    assert!(wei(&planned["run"]["most_wei"]) > 10 * wei(&planned["run"]["usual_wei"]), "{planned:#}");
    assert!(!warned(&planned, "no limits on the chain") && warned(&planned, spender), "{planned:#}");
    let high = "ditto-operator workflow publish --dry-run --json --set 'policy.max_fee_per_gas=\"100000 gwei\"'";
    assert!(warned(&shared.json("once", high), "one run may cost the account"));

    // The estimate is what the run then costs.
    let (id, _) = shared.publish("once");
    let done = shared.eventually("its only run", || {
        let status = shared.json("once", &format!("ditto-operator workflow status {id} --json --no-run"));
        (status["state"] == "done").then_some(status)
    });
    let (paid, usual) = (wei(&done["executions"][0]["cost_wei"]), wei(&planned["run"]["usual_wei"]));
    // Other stories' runs may share its batch.
    let busy = wei(&planned["run"]["busy_wei"]);
    assert!(busy < usual && paid < 2 * usual && busy < 2 * paid, "it cost {paid}, and {busy} to {usual} was expected");

    // Its session stays open until it is revoked.
    assert_eq!(done["session_until"], 2_208_988_800_u64 + 3_600, "{done:#}");
    let open = || shared.json("once", "ditto-operator workflow list --json")["sessions_left_open"].clone();
    assert_eq!(open(), json!([id]));
    let output = shared.done("once", &format!("ditto-operator workflow cancel {id} --key {key} --yes"));
    let cancelled = shared.json("once", &format!("ditto-operator workflow status {id} --json --no-run"));
    assert_eq!(cancelled["session_open"], false, "{output}");
    assert_eq!(open(), json!([]));

    let output = shared.done("once", &format!("ditto-operator workflow revoke --key {key} --yes"));
    assert!(output.contains("ditto-operator workflow withdraw"), "{output}");
    let to = "0x00000000000000000000000000000000000000aa";
    shared.done("once", &format!("ditto-operator workflow withdraw --key {key} --yes --to {to}"));
    let again = shared.done("once", &format!("ditto-operator workflow withdraw --key {key} --yes"));
    assert!(again.contains("no deposit"), "{again}");
}

pub fn a_suspended_workflow_runs_again_when_republished(shared: &SharedDevnet) {
    let contract = deploy(&shared.rpc, ONLY_IN_DRY_RUNS);
    workflow(shared, "failing", "", &[(&contract, "poke()", "")]);
    let (old, _) = shared.publish("failing");
    let status = |id: u64| shared.json("failing", &format!("ditto-operator workflow status {id} --json --no-run"));
    let resting =
        shared.eventually("that it rests", || Some(status(old)).filter(|status| status["state"] == "resting"));
    assert_eq!(resting["executed"], 5, "{resting:#}");

    let (new, output) = shared.publish("failing");
    assert!(output.contains(&format!("cancel workflow {old}, which is suspended")), "{output}");
    shared.eventually("that it runs again", || (status(new)["executed"].as_u64()? > 0).then_some(()));
}
