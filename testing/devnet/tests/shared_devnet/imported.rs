//! An imported Ditto workflow document executes, beside a workflow whose limits are too strict; the operators' tools
//! explain both.

use std::path::Path;
use std::process::Command;

use alloy::primitives::Address;
use ditto_devnet::{anvil, nodes};
use ditto_operator::observe::history::{Event, trace};
use serde_json::{Value, json};

use super::harness::{SharedDevnet, bin_dir, published};

/// How an operator's run of a workflow ended, according to its history; `None` when it has not run yet.
fn outcome(state_dir: &Path, workflow: u64) -> Option<String> {
    let lines = trace(state_dir, workflow, None).ok()?;
    lines.into_iter().find_map(|line| match line.event {
        Event::Simulated { outcome, .. } => Some(outcome),
        _ => None,
    })
}

/// Output of `ditto-operator trace …` next to this running operator.
fn traced(shared: &SharedDevnet, operator: &str, arguments: &[&str]) -> String {
    let mut command = Command::new(bin_dir().join("ditto-operator"));
    let config = shared.devnet.dir.join(format!("{operator}.toml"));
    let output = shared.devnet.run(command.arg("trace").arg("--config").arg(config).args(arguments));
    String::from_utf8(output.stdout).unwrap()
}

fn events(output: &str) -> Vec<Value> {
    output.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

pub fn a_document_executes_and_is_explained(shared: &SharedDevnet) {
    // A single payment of a token, in two steps, to a new recipient.
    let (devnet, somebody) = (&shared.devnet, Address::repeat_byte(0xfe));
    let owner = devnet.network.accounts.iter().find(|account| account.address.to_string() == shared.account).unwrap();
    let document = json!({
        "workflow": {
            "owner": owner.owner.address(), "triggers": [], "count": 1,
            "jobs": [{ "id": "pay", "chainId": anvil::CHAIN_ID, "session": "none", "steps": [
                { "target": shared.token, "abi": "transfer(address,uint256)", "args": [somebody, "41"], "value": "0" },
                { "target": shared.token, "abi": "transfer(address,uint256)", "args": [somebody, "1"], "value": "0" },
            ] }],
        },
        "metadata": { "createdAt": 1_700_000_000_000_u64, "version": "1.0.0" },
    });
    std::fs::write(shared.dir.path().join("payment.json"), document.to_string()).unwrap();
    let import = format!("import payment.json --network {} --account {}", shared.network(), shared.account);
    shared.done("", &format!("ditto-operator workflow {import}"));
    shared.done("payment", "ditto-operator workflow check --json");
    let ran = shared.tried("payment", "");
    assert_eq!(
        (&ran["outcome"], &ran["declared"], &ran["trial"]["works"]),
        (&json!("calls"), &json!(true), &json!(true))
    );
    assert_eq!(ran["policy"]["allowed"], true, "{ran:#}");
    let publish = format!("ditto-operator workflow publish --key {} --yes --keep-earlier", shared.key());
    let id = published(&shared.done("payment", &publish));

    devnet.wait(devnet.eventually("the payment", async || (devnet.tokens(somebody).await == 42).then_some(())));

    // Its status from the chain alone, for a user who runs no operator.
    let status = shared.eventually("the payment's status", || {
        let status =
            shared.json("", &format!("ditto-operator workflow status {id} --json --network {}", shared.network()));
        (status["executed"] == 1).then_some(status)
    });
    assert_eq!(
        (&status["state"], &status["executions"][0]["ended"]),
        (&json!("done"), &json!("succeeded")),
        "{status:#}"
    );
    assert!(status["executions"][0]["cost_wei"].is_string(), "{status:#}");
    is_explained(shared, &format!("{id}@{}", status["executions"][0]["slot"]));
}

/// Checks the operators' traces of the payment, and of the network's own workflows, of which the first is allowed no
/// reads.
fn is_explained(shared: &SharedDevnet, payment: &str) {
    let devnet = &shared.devnet;
    let names: Vec<&str> = devnet.nodes.operators.iter().map(|node| node.name.as_str()).collect();
    // The operator that proposed it has the whole trace.
    let (name, paid) = shared.eventually("the payment's trace", || {
        let traces = names.iter().map(|name| (*name, events(&traced(shared, name, &["--json", payment]))));
        let whole = ["due", "found", "proposed", "judged", "certified", "executed"];
        let is_whole = |events: &[Value]| whole.iter().all(|what| events.iter().any(|event| event["what"] == *what));
        traces.into_iter().find(|(_, events)| is_whole(events))
    });
    // The same event may be recorded several times, when a first attempt was too late; one of them must match.
    let of = |what: &str, field: &str| -> Vec<Value> {
        paid.iter().filter(|event| event["what"] == what).map(|event| event[field].clone()).collect()
    };
    assert!(of("judged", "verdict").contains(&json!("approve")), "{paid:#?}");
    assert_eq!(of("certified", "signers")[0], 2);
    assert!(of("judged", "proposal").contains(&of("certified", "proposal")[0]), "{paid:#?}");
    assert!(of("proposed", "operation").contains(&of("executed", "operation")[0]), "{paid:#?}");
    assert!(of("certified", "transaction").contains(&of("executed", "transaction")[0]), "{paid:#?}");
    // When its operation is no longer valid, the history has the outcome, and no endpoint is queried.
    let ended = shared.eventually("the payment's end in the history", || {
        let traces = events(&traced(shared, name, &["--json", "--offline", payment]));
        traces.into_iter().find(|event| event["what"] == "executed")
    });
    assert!(of("executed", "transaction").contains(&ended["transaction"]), "{ended:#}");

    let state_dir = devnet.dir.join(name);
    let both = shared.eventually("both runs", || Some((outcome(&state_dir, 1)?, outcome(&state_dir, 2)?)));
    assert_eq!(both, ("too_many_reads".to_owned(), "calls".to_owned()));
    // The latest run may still be in progress.
    shared.eventually("the other one's trace", || {
        let traces = traced(shared, name, &["1"]);
        let whole = ["simulated   too_many_reads", "built       refused: threw", "the chain does not show it executed"];
        whole.iter().all(|part| traces.contains(part)).then_some(())
    });
    let url = format!("{}/status", devnet.nodes.operators[0].http);
    shared.eventually("a certificate in /status", || {
        let status: Value = serde_json::from_str(&shared.done("", &format!("curl -sf {url}"))).unwrap();
        status["last_certificate"]["slot"].as_u64().and(status["workflows"]["asleep"].as_u64())
    });
    let log = |name: &str| std::fs::read_to_string(devnet.dir.join(format!("{name}.log"))).unwrap();
    assert_lines_belong_together(&log(name), &log(nodes::AGGREGATOR));
}

/// Checks that log lines of one task and of one batch name it, that a batch has the same name in both logs, and
/// that a slot without problems takes one line at `info`.
fn assert_lines_belong_together(operator: &str, aggregator: &str) {
    let failed = |line: &str| line.contains("task{slot=") && line.contains(" task=1@") && line.contains("a run failed");
    assert!(operator.lines().any(failed), "{operator}");
    let proposed = |line: &str| Some(line.split_once(" batch{slot=")?.1.split_once("}: proposed ")?.0.to_owned());
    let whole = |batch: String| {
        let mut steps = ["batch proposed", "batch certified", "submitted", "submission mined"].into_iter();
        steps.all(|step| aggregator.contains(&format!(" batch{{slot={batch}}}: {step} ")))
    };
    assert!(operator.lines().filter_map(proposed).any(whole), "{operator}\n{aggregator}");
    for (log, of_a_slot) in [(operator, "slot ended"), (aggregator, "slot settled")] {
        let info_lines: Vec<&str> = log.lines().filter(|line| line.contains(" INFO ")).collect();
        assert!(info_lines.windows(2).any(|pair| pair.iter().all(|line| line.contains(of_a_slot))), "{log}");
    }
}
