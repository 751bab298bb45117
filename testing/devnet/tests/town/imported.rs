//! A document as users of Ditto have it executes, beside a workflow whose limits are too strict; and what the operators'
//! own tools say about both.

use std::path::Path;
use std::process::Command;

use alloy::primitives::Address;
use ditto_devnet::{anvil, nodes};
use ditto_operator::observe::history::{Event, trace};
use serde_json::{Value, json};

use super::town::{Town, bin_dir, published};

/// How an operator's run of a workflow ended, according to its history; `None` when it has not run yet.
fn outcome(state_dir: &Path, workflow: u64) -> Option<String> {
    let lines = trace(state_dir, workflow, None).ok()?;
    lines.into_iter().find_map(|line| match line.event {
        Event::Simulated { outcome, .. } => Some(outcome),
        _ => None,
    })
}

/// Output of `ditto-operator trace …` next to this running operator.
fn traced(town: &Town, operator: &str, arguments: &[&str]) -> String {
    let mut command = Command::new(bin_dir().join("ditto-operator"));
    let config = town.devnet.dir.join(format!("{operator}.toml"));
    let output = town.devnet.run(command.arg("trace").arg("--config").arg(config).args(arguments));
    String::from_utf8(output.stdout).unwrap()
}

fn events(told: &str) -> Vec<Value> {
    told.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

pub fn a_document_executes_and_is_explained(town: &Town) {
    // A single payment of a token, in two steps, to a new recipient.
    let (devnet, somebody) = (&town.devnet, Address::repeat_byte(0xfe));
    let owner = devnet.network.accounts.iter().find(|account| account.address.to_string() == town.account).unwrap();
    let document = json!({
        "workflow": {
            "owner": owner.owner.address(), "triggers": [], "count": 1,
            "jobs": [{ "id": "pay", "chainId": anvil::CHAIN_ID, "session": "none", "steps": [
                { "target": town.token, "abi": "transfer(address,uint256)", "args": [somebody, "41"], "value": "0" },
                { "target": town.token, "abi": "transfer(address,uint256)", "args": [somebody, "1"], "value": "0" },
            ] }],
        },
        "metadata": { "createdAt": 1_700_000_000_000_u64, "version": "1.0.0" },
    });
    std::fs::write(town.dir.path().join("payment.json"), document.to_string()).unwrap();
    let import = format!("import payment.json --network {} --account {}", town.network(), town.account);
    town.done("", &format!("ditto-operator workflow {import}"));
    town.done("payment", "ditto-operator workflow check --json");
    let ran = town.tried("payment", "");
    assert_eq!(
        (&ran["outcome"], &ran["declared"], &ran["trial"]["works"]),
        (&json!("calls"), &json!(true), &json!(true))
    );
    assert_eq!(ran["policy"]["allowed"], true, "{ran:#}");
    let publish = format!("ditto-operator workflow publish --key {} --yes --keep-earlier", town.key());
    let id = published(&town.done("payment", &publish));

    devnet.wait(devnet.eventually("the payment", async || (devnet.tokens(somebody).await == 42).then_some(())));

    // What the chain says about it, to somebody who runs no operator.
    let status = town.eventually("the payment's status", || {
        let status = town.json("", &format!("ditto-operator workflow status {id} --json --network {}", town.network()));
        (status["executed"] == 1).then_some(status)
    });
    assert_eq!(
        (&status["state"], &status["executions"][0]["ended"]),
        (&json!("done"), &json!("succeeded")),
        "{status:#}"
    );
    assert!(status["executions"][0]["cost_wei"].is_string(), "{status:#}");
    is_explained(town, &format!("{id}@{}", status["executions"][0]["slot"]));
}

/// What the operators say about the payment, and about the network's own workflows, of which the first is allowed no
/// reads.
fn is_explained(town: &Town, payment: &str) {
    let devnet = &town.devnet;
    let names: Vec<&str> = devnet.nodes.operators.iter().map(|node| node.name.as_str()).collect();
    // The one that proposed it has the whole story.
    let (name, paid) = town.eventually("the payment's trace", || {
        let told = names.iter().map(|name| (*name, events(&traced(town, name, &["--json", payment]))));
        let whole = ["due", "found", "proposed", "judged", "certified", "executed"];
        let is_whole = |events: &[Value]| whole.iter().all(|what| events.iter().any(|event| event["what"] == *what));
        told.into_iter().find(|(_, events)| is_whole(events))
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
    let ended = town.eventually("the payment's end in the history", || {
        let told = events(&traced(town, name, &["--json", "--offline", payment]));
        told.into_iter().find(|event| event["what"] == "executed")
    });
    assert!(of("executed", "transaction").contains(&ended["transaction"]), "{ended:#}");

    let state_dir = devnet.dir.join(name);
    let both = town.eventually("both runs", || Some((outcome(&state_dir, 1)?, outcome(&state_dir, 2)?)));
    assert_eq!(both, ("too_many_reads".to_owned(), "calls".to_owned()));
    // The latest run may still be in progress.
    town.eventually("the other one's trace", || {
        let told = traced(town, name, &["1"]);
        let whole = ["simulated   too_many_reads", "built       refused: threw", "the chain does not show it executed"];
        whole.iter().all(|part| told.contains(part)).then_some(())
    });
    let url = format!("{}/status", devnet.nodes.operators[0].http);
    town.eventually("a certificate in /status", || {
        let status: Value = serde_json::from_str(&town.done("", &format!("curl -sf {url}"))).unwrap();
        status["last_certificate"]["slot"].as_u64()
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
        let told: Vec<&str> = log.lines().filter(|line| line.contains(" INFO ")).collect();
        assert!(told.windows(2).any(|pair| pair.iter().all(|line| line.contains(of_a_slot))), "{log}");
    }
}
