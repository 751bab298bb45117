//! What a careful owner asks about money: what is signed, what it costs, who can take something later, and how
//! everything ends.

use serde_json::{Value, json};

use super::chain::deploy;
use super::town::Town;

/// A contract that accepts calls only in trials, where gas has no price: `if (tx.gasprice != 0) revert()`.
const ONLY_IN_TRIALS: &str = "0x693a156008575f5ffd5b005f52600a6016f3";

/// Creates a workflow that makes these calls in every slot.
pub fn workflow(town: &Town, name: &str, top: &str, steps: &[(&str, &str, &str)]) {
    let (network, account) = (town.network(), &town.account);
    town.done("", &format!("ditto-operator workflow new {name} --network {network} --account {account}"));
    let path = town.dir.path().join(name).join("workflow.toml");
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

fn wei(value: &Value) -> u128 {
    value.as_str().unwrap().parse().unwrap()
}

fn warned(report: &Value, part: &str) -> bool {
    report["warnings"].as_array().unwrap().iter().any(|warning| warning.as_str().unwrap().contains(part))
}

pub fn an_owner_knows_what_is_signed_and_can_end_all_of_it(town: &Town) {
    let (key, token) = (town.key(), town.token.clone());
    let spender = "0x00000000000000000000000000000000000000fe";
    let unlimited = format!("\"{spender}\", \"{}\"", alloy::primitives::U256::MAX);
    let top = "count = 1\nvalid_until = 2040-01-01T00:00:00Z";
    workflow(town, "once", top, &[(&token, "approve(address,uint256)", &unlimited)]);

    let planned = town.json("once", "ditto-operator workflow publish --dry-run --json");
    assert_eq!(planned["permits"]["limited_by_chain"], false, "{planned:#}");
    assert_eq!(planned["run"]["paid_by"].as_str().unwrap().to_lowercase(), town.account.to_lowercase());
    assert!(wei(&planned["deposit_wei"]) > 0 && wei(&planned["account_pays_wei"]) > 0, "{planned:#}");
    assert!(wei(&planned["run"]["most_wei"]) > 10 * wei(&planned["run"]["usual_wei"]), "{planned:#}");
    assert!(warned(&planned, "no limits on the chain") && warned(&planned, spender), "{planned:#}");
    let high = "ditto-operator workflow publish --dry-run --json --set 'policy.max_fee_per_gas=\"100000 gwei\"'";
    assert!(warned(&town.json("once", high), "one run may cost the account"));

    // The estimate is what the run then costs.
    let (id, _) = town.publish("once");
    let done = town.eventually("its only run", || {
        let status = town.json("once", &format!("ditto-operator workflow status {id} --json --no-run"));
        (status["state"] == "done").then_some(status)
    });
    let (paid, usual) = (wei(&done["executions"][0]["cost_wei"]), wei(&planned["run"]["usual_wei"]));
    assert!(paid < 2 * usual && usual < 2 * paid, "it cost {paid}, and {usual} was expected");

    // Its session outlives it until somebody closes it.
    assert_eq!(done["session_until"], 2_208_988_800_u64 + 3_600, "{done:#}");
    let open = || town.json("once", "ditto-operator workflow list --json")["sessions_left_open"].clone();
    assert_eq!(open(), json!([id]));
    let told = town.done("once", &format!("ditto-operator workflow cancel {id} --key {key} --yes"));
    assert!(told.contains("Its session ends by itself"), "{told}");
    assert_eq!(open(), json!([]));

    let told = town.done("once", &format!("ditto-operator workflow revoke --key {key} --yes"));
    assert!(told.contains("ditto-operator workflow withdraw"), "{told}");
    let to = "0x00000000000000000000000000000000000000aa";
    town.done("once", &format!("ditto-operator workflow withdraw --key {key} --yes --to {to}"));
    let again = town.done("once", &format!("ditto-operator workflow withdraw --key {key} --yes"));
    assert!(again.contains("no deposit"), "{again}");
}

pub fn a_workflow_that_rests_runs_again_when_it_is_published_again(town: &Town) {
    let contract = deploy(&town.rpc, ONLY_IN_TRIALS);
    workflow(town, "failing", "", &[(&contract, "poke()", "")]);
    let (old, _) = town.publish("failing");
    let status = |id: u64| town.json("failing", &format!("ditto-operator workflow status {id} --json --no-run"));
    let resting = town.eventually("that it rests", || Some(status(old)).filter(|status| status["state"] == "resting"));
    assert_eq!(resting["executed"], 5, "{resting:#}");

    let (new, told) = town.publish("failing");
    assert!(told.contains(&format!("cancel workflow {old}, which rests")), "{told}");
    town.eventually("that it runs again", || (status(new)["executed"].as_u64()? > 0).then_some(()));
}
