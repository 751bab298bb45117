//! After publishing, an author pauses a workflow, finds out why it does nothing, and gets a message when it fails.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use super::chain;
use super::harness::SharedDevnet;
use serde_json::{Value, json};

/// Receives a webhook's messages.
fn webhook() -> (String, Receiver<Value>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/secret-path", listener.local_addr().unwrap());
    let (sender, messages) = channel();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let (mut text, mut part) = (Vec::new(), [0; 4_096]);
            let message = loop {
                let read = stream.read(&mut part).unwrap();
                text.extend_from_slice(&part[..read]);
                let body = text.windows(4).position(|four| four == b"\r\n\r\n").map(|at| &text[at + 4..]);
                if let Some(message) = body.and_then(|body| serde_json::from_slice(body).ok()) {
                    break message;
                }
                assert!(read > 0, "{}", String::from_utf8_lossy(&text));
            };
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").unwrap();
            if sender.send(message).is_err() {
                return;
            }
        }
    });
    (url, messages)
}

pub fn a_published_workflow_is_paused_explained_and_watched(shared: &SharedDevnet) {
    let (key, network, account) = (shared.key(), shared.network(), &shared.account);
    shared.done("", &format!("ditto-operator workflow new pay --network {network} --account {account}"));
    // Sends some of the token in each slot, three times in total.
    let somebody = "0x00000000000000000000000000000000000000fe";
    let steps = format!(
        "count = 3\n[[triggers]]\nevery = 1\n[[steps]]\ntarget = \"{}\"\nabi = \"transfer(address,uint256)\"\nargs = [\"{somebody}\", \"7\"]\n",
        shared.token
    );
    shared.edit("pay", "code = \"workflow.ts\"\n", "");
    let path = shared.dir.path().join("pay/workflow.toml");
    let text = std::fs::read_to_string(&path).unwrap();
    let (from, to) = (text.find("# When the workflow runs").unwrap(), text.find("# The chains it reads").unwrap());
    // The policy allows another function. Only a run detects this mistake.
    let policy = format!(
        "[policy]\nmax_fee_per_gas = \"100 gwei\"\n[[policy.allow]]\ntarget = \"{}\"\ncall = \"approve(address,uint256)\"\n",
        shared.token
    );
    std::fs::write(&path, format!("{}{steps}{policy}{}", &text[..from], &text[to..])).unwrap();
    let (id, _) = shared.publish("pay");

    let status = shared.sh("pay", &format!("ditto-operator workflow status {id}"));
    let output = super::said(&status);
    assert!(!status.status.success() && output.contains("no rule allows transfer(address,uint256)"), "{output}");
    // The operator reports the reason within a slot or two.
    let asked = format!("ditto-operator workflow status {id} --json --operator {}", shared.page);
    shared.eventually("why nothing came of it", || {
        let output = shared.json("pay", &asked);
        let reason = output["runs"][0]["reason"].as_str()?.to_owned();
        reason.contains("no rule allows").then_some(())
    });

    // A watcher reports once that the run is missing, and once that all is well again.
    let (url, messages) = webhook();
    let state = shared.dir.path().join("watched.json");
    let watch =
        format!("ditto-operator workflow watch {id} --once --state {} --webhook {url} --patience 4", state.display());
    let missed = shared.eventually("that it was missed", || {
        assert!(!super::said(&shared.sh("pay", &watch)).contains("secret-path"));
        messages.recv_timeout(Duration::from_millis(100)).ok()
    });
    assert_eq!((&missed["trouble"], &missed["workflow"]), (&json!("missed"), &json!(id)), "{missed:#}");
    assert!(missed["text"].as_str().unwrap().contains("no rule allows"), "{missed:#}");
    shared.sh("pay", &watch);
    assert!(messages.recv_timeout(Duration::from_millis(100)).is_err(), "once");

    // The workflow is paused before it is corrected, and the edit does not resume it.
    let paused = shared.done("pay", &format!("ditto-operator workflow pause {id} --key {key} --yes"));
    assert!(paused.contains(&format!("workflow resume {id}")), "{paused}");
    shared.edit("pay", "approve(address,uint256)", "transfer(address,uint256)");
    let output = shared.done("pay", &format!("ditto-operator workflow publish --key {key} --yes"));
    assert!(output.contains("is paused"), "{output}");
    let listed = shared.json("pay", "ditto-operator workflow list --json");
    let of =
        |id: u64| listed["workflows"].as_array().unwrap().iter().find(|one| one["workflow"] == id).cloned().unwrap();
    assert_eq!((&of(id)["state"], &of(id)["name"]), (&json!("paused"), &json!("pay")), "{listed:#}");
    assert_eq!(of(id)["executed"], 0, "{listed:#}");

    shared.done("pay", &format!("ditto-operator workflow resume {id} --key {key} --yes"));
    let done = shared.eventually("three payments", || {
        let status = shared.json("pay", &format!("ditto-operator workflow status {id} --json"));
        (status["state"] == "done").then_some(status)
    });
    assert_eq!(done["executed"], 3, "{done:#}");
    // A workflow that has executed `count` times is neither active nor due.
    let again = shared.done("pay", &format!("ditto-operator workflow publish --key {key} --yes"));
    assert!(again.contains("as often as its `count` allows"), "{again}");
    // It stays in the list for a day.
    let listed = shared.json("pay", "ditto-operator workflow list --json");
    let listed = listed["workflows"].as_array().unwrap().iter().find(|one| one["workflow"] == id).unwrap();
    assert!(listed["state"] == "done" && listed["ended"].is_u64(), "{listed:#}");
}

pub fn an_edit_reports_its_due_time_and_operations_in_flight(shared: &SharedDevnet) {
    let (network, account) = (shared.network(), &shared.account);
    shared.done("", &format!("ditto-operator workflow new pay --network {network} --account {account}"));
    let path = shared.dir.path().join("pay/workflow.toml");
    let text = std::fs::read_to_string(&path).unwrap().replace("code = \"workflow.ts\"\n", "");
    let (from, to) = (text.find("# When the workflow runs").unwrap(), text.find("# The chains it reads").unwrap());
    let pays = format!(
        "[[triggers]]\nevery = 1\n[[steps]]\ntarget = \"{0}\"\nabi = \"transfer(address,uint256)\"\n\
         args = [\"0x00000000000000000000000000000000000000fe\", \"7\"]\n[policy]\nmax_fee_per_gas = \"100 gwei\"\n\
         [[policy.allow]]\ntarget = \"{0}\"\ncall = \"transfer(address,uint256)\"\n",
        shared.token
    );
    std::fs::write(&path, format!("{}{pays}{}", &text[..from], &text[to..])).unwrap();
    // The plan needs no key.
    let planned = shared.done("pay", "ditto-operator workflow publish --dry-run");
    assert!(planned.contains("publish the workflow") && planned.contains("pays at most"), "{planned}");
    let (old, _) = shared.publish("pay");
    let status =
        |id: u64| shared.json("pay", &format!("ditto-operator workflow status {id} --json --no-run --last 100"));
    let before = shared.eventually("a payment", || Some(status(old)).filter(|status| status["executed"] != 0));

    shared.edit("pay", "\"7\"", "\"8\"");
    let (new, output) = shared.publish("pay");
    assert!(output.contains(&format!("an operation of workflow {old} is in flight")), "{output}");
    let edited = status(new);
    let due = |status: &Value| status["next"][0]["slot"].as_u64().unwrap();
    let shown = output.split_once("(slot ").and_then(|(_, rest)| rest.split(')').next()?.parse::<u64>().ok()).unwrap();
    // `validity_slots` is 3 by default, and two slots more are between two attempts.
    assert!(shown >= due(&before) + 5 && due(&edited) >= shown, "{output}\n{edited:#}");
    let done =
        shared.eventually("a payment of the edit", || Some(status(new)).filter(|status| status["executed"] != 0));
    let of = |executions: &Value, id: u64| executions.as_array().unwrap().iter().all(|one| one["workflow"] == id);
    assert!(of(&done["executions"], new) && of(&done["earlier_executions"], old), "{done:#}");
    assert!(done["executed_earlier"].as_u64() >= before["executed"].as_u64(), "{done:#}");
    let first = done["executions"].as_array().unwrap().last().unwrap()["slot"].as_u64().unwrap();
    assert!(first >= shown, "{output}\n{done:#}");
}

pub fn an_automation_compatible_contract_works_unchanged(shared: &SharedDevnet) {
    let (network, account, rpc) = (shared.network(), &shared.account, &shared.rpc);
    let artifact: Value = serde_json::from_str(include_str!("../../../../abi/DemoUpkeep.json")).unwrap();
    let contract = chain::deploy(rpc, artifact["bytecode"].as_str().unwrap());
    let asked = format!(
        "ditto-operator workflow import upkeep {contract} --network {network} --account {account} --max-fee-per-gas 100gwei"
    );
    let made = shared.done("", &asked);
    assert!(!made.contains("warning"), "{made}");
    let dir = format!("upkeep-{}", contract[2..10].to_lowercase());
    let idle = shared.tried(&dir, "");
    assert_eq!(idle["outcome"], "nothing_to_do", "{idle:#}");
    let ask = alloy::hex::encode(&alloy::primitives::keccak256("ask(uint256)")[..4]);
    chain::sent(rpc, json!({ "to": contract, "data": format!("0x{ask}{:0>64}", 5) }));
    let due = shared.tried(&dir, "");
    assert_eq!((&due["outcome"], &due["trial"]["works"]), (&json!("calls"), &json!(true)), "{due:#}");
    let (id, _) = shared.publish(&dir);
    let status = shared.eventually("its upkeep", || {
        let status = shared.json(&dir, &format!("ditto-operator workflow status {id} --json"));
        (status["executed"].as_u64()? > 0).then_some(status)
    });
    assert_eq!(
        (&status["executed"], &status["executions"][0]["ended"]),
        (&json!(1), &json!("succeeded")),
        "{status:#}"
    );
}
