//! Whole networks of the built binaries, whose nodes die, lie and lose stake. `make e2e` builds them and runs these tests,
//! one after the other.
//!
//! A network costs about a minute, so each test checks many things. Checks that need no real process use simulated
//! networks: `testing/sim/`.

#![allow(clippy::unwrap_used, clippy::print_stdout)]

mod delegators_guide;
mod no_nodes;
mod verification;
mod workers;

use std::collections::HashSet;
use std::io::{BufRead, BufReader, Lines};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde_json::Value;

/// A running devnet with short slots.
struct Devnet {
    process: Child,
    lines: Lines<BufReader<ChildStdout>>,
    printed: String,
    /// Its report, and the directory `network` with its nodes' configurations, state and logs.
    dir: tempfile::TempDir,
}

impl Devnet {
    fn start(name: &str, arguments: &[&str]) -> Self {
        Self::start_with(name, arguments, &[])
    }

    fn start_with(name: &str, arguments: &[&str], variables: &[(&str, &str)]) -> Self {
        let mut dir = tempfile::Builder::new().prefix(&format!("ditto-{name}-")).tempdir().unwrap();
        // Until the end: a failure in between needs the logs.
        dir.disable_cleanup(true);
        println!("{name}: configurations and logs are in {}", dir.path().display());
        for program in ["ditto-operator", "ditto-aggregator", "ditto-byzantine"] {
            assert!(built(program).is_file(), "{program} is not built; run `make e2e`");
        }
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-devnet"));
        command.args(["--seed", name, "--report"]).arg(dir.path().join("report.json"));
        command.arg("--dir").arg(dir.path().join("network"));
        // Under Prometheus, scripts/monitoring.sh names the file in which to list the nodes. (The nodes read variables that
        // begin with `DITTO_` as configuration.)
        if let Some(targets) = std::env::var_os("SCRAPE_TARGETS") {
            command.arg("--targets").arg(PathBuf::from(targets).join(name).with_extension("json"));
        }
        let mut process =
            command.args(arguments).envs(variables.iter().copied()).stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(process.stdout.take().unwrap()).lines();
        Self { process, lines, printed: String::new(), dir }
    }

    /// Reads its output, up to a line with this mark or to the end.
    fn read_until(&mut self, mark: &str) {
        for line in self.lines.by_ref().map_while(Result::ok) {
            println!("{line}");
            self.printed += &line;
            self.printed += "\n";
            if line.contains(mark) {
                return;
            }
        }
    }

    fn report(&self) -> Value {
        let report = std::fs::read_to_string(self.dir.path().join("report.json")).unwrap();
        serde_json::from_str(&report).unwrap()
    }

    /// Kills its nodes, and leaves its chains.
    fn without_nodes(&self) {
        let pid = self.process.id();
        let children = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap();
        let is_node = |pid: &&str| {
            let name = std::fs::read_to_string(format!("/proc/{pid}/comm"));
            name.is_ok_and(|name| name.starts_with("ditto-"))
        };
        Command::new("kill").arg("-KILL").args(children.split_whitespace().filter(is_node)).status().unwrap();
    }

    /// Waits for its end, and removes its files. It must have found every occurrence executed once.
    fn end(mut self) {
        self.read_until("\n");
        assert!(self.process.wait().unwrap().success(), "the report shows no fault, yet the devnet failed");
        self.dir.disable_cleanup(false);
    }
}

impl Drop for Devnet {
    fn drop(&mut self) {
        // As Ctrl-C does, so that it ends its nodes. It may have ended already.
        if matches!(self.process.try_wait(), Ok(None)) {
            Command::new("kill").args(["-INT", &self.process.id().to_string()]).status().ok();
            self.process.wait().ok();
        }
    }
}

fn built(program: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_BIN_EXE_ditto-devnet")).with_file_name(program)
}

fn number(report: &Value, field: &str) -> u64 {
    report[field].as_u64().unwrap_or_else(|| panic!("no {field} in {report:#}"))
}

/// The devnet fails unless the second chain's lone run covers its batch and pays the service fee.
#[test]
#[ignore = "needs all binaries: `make e2e`"]
fn one_stake_serves_a_second_chain_and_a_lone_run_pays_its_way() {
    let mut devnet =
        Devnet::start("second-target", &["--second-target", "--operators=3", "--workflows=1", "--slots=2"]);
    devnet.read_until("made a payment on chain 31338");
    assert_served(&devnet.report());
    devnet.end();
}

/// Checks that every honest occurrence was executed exactly once.
fn assert_served(report: &Value) {
    assert!(number(report, "due_expected") > 0);
    assert_eq!(number(report, "executed"), number(report, "due_expected"));
    assert_eq!(number(report, "executed_twice"), 0);
    assert_eq!(number(report, "lost"), 0);
    assert_eq!(number(report, "unexpected"), 0);
    assert_eq!(report["money"]["unexplained"], 0, "the amounts do not add up: {:#}", report["money"]);
}

/// Checks that the aggregator has evidence against one operator only, and that its own command accepts every proof.
fn assert_the_liar_is_proven(directory: &Path) {
    let listed = Command::new(built("ditto-aggregator"))
        .args(["evidence", "--json", "--config"])
        .arg(directory.join("network/aggregator.toml"))
        .output()
        .unwrap();
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    let lines: Vec<Value> =
        String::from_utf8_lossy(&listed.stdout).lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(!lines.is_empty(), "the liar contradicted itself in every slot");
    assert!(lines.iter().all(|line| line["proof"] == "good"), "{lines:#?}");
    let accused: HashSet<&str> = lines.iter().filter_map(|line| line["evidence"]["operator"].as_str()).collect();
    assert_eq!(accused.len(), 1, "only the liar is accused: {accused:?}");
}

/// Checks the report of a network whose active operators are all honest.
fn assert_all_agree(report: &Value) {
    assert_eq!(number(report, "due"), number(report, "due_expected"), "operators and devnet agree on what is due");
    assert_eq!(number(report, "simulated"), number(report, "due_expected"));
    assert_eq!(number(report, "rejected"), 0);
    assert!(report["latency_ms"]["due_to_executed"]["p50"].is_u64());
    assert!(report["latency_ms"]["proposed_to_quorum"]["p50"].is_u64());
    // A certificate costs some 225,000 gas, and 3,400 for each of its operations.
    let gas = &report["gas"];
    let (certificates, operations) = (gas["transactions"].as_f64().unwrap(), gas["operations"].as_f64().unwrap());
    let verification = gas["verification_per_operation"].as_f64().unwrap() * operations;
    assert!(verification <= 240_000.0 * certificates + 4_000.0 * operations, "{gas:#}");
    assert!(gas["validation_per_operation"].as_f64().unwrap() <= 40_000.0, "{gas:#}");
    // The report shows where the time goes, by process and by stage.
    let time = &report["time"];
    let (aggregator, simulate) = (&time["by_process"]["aggregator"], &time["by_stage"]["simulate"]);
    assert!(aggregator.as_f64().unwrap() > 0.0 && simulate["served_seconds"].as_f64().unwrap() > 0.0, "{time:#}");
}

/// Operators are registered with stake, active and paid; one lies, is convicted and slashed, one gets more stake, one loses
/// all of it. Beside them a workflow is hostile, another one's deposit runs out, and the aggregator is killed
/// repeatedly, then permanently. Finally a staker delegates by the delegators' guide.
#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn workflows_survive_liars_and_crashes_and_power_follows_stake() {
    let slots = ["--slots", "18", "--move-stake-at", "4", "--kill-aggregator", "3", "--lose-aggregator-at", "14"];
    let workflows = ["--workflows", "4", "--hostile-workflow", "--runs-dry-after", "3"];
    let operators = ["--byzantine", "1", "--private", "--keep"];
    let mut devnet = Devnet::start("life", &[&slots[..], &workflows, &operators].concat());
    devnet.read_until("ditto-operator workflow list");
    let report = devnet.report();
    assert_served(&report);

    // Operators with equal power decided the first slots, and sets that follow from their stake the others.
    let by_set = report["batches_by_set"].as_object().unwrap();
    assert!(by_set.contains_key("1") && by_set.len() > 1, "{by_set:?}");
    let stake = &report["stake"];
    assert_eq!(number(stake, "honest_slashed"), 0);
    let of = |field: &str| -> Vec<u64> {
        stake["operators"].as_array().unwrap().iter().map(|operator| number(operator, field)).collect()
    };
    let ether = 1_000_000_000_000_000_000;
    assert_eq!(of("slashed_wei"), [0, 0, 0, ether / 10], "{stake:#}");
    assert_eq!(of("stake_wei"), [0, ether, 2 * ether, ether - ether / 10], "{stake:#}");
    assert_eq!(of("power"), [0, 1_000, 2_000, 0], "power follows stake, and who is barred has none");
    assert!(of("earned_wei")[1..3].iter().all(|earned| *earned > 0), "{stake:#}");
    assert_the_liar_is_proven(devnet.dir.path());

    // Its ledger survived, and operators submit when it is gone.
    let audit = &report["aggregator"];
    assert!(devnet.printed.contains("the aggregator is killed, and started again"));
    assert_eq!((number(audit, "kills"), number(audit, "decided_twice")), (4, 0), "{audit:#}");
    assert!(number(&audit["tasks"], "executed") > 0, "the aggregator worked in between: {audit:#}");
    let by = audit["taken_over_by"].as_object().unwrap();
    assert!(devnet.printed.contains("; 0 through the public pool"), "they use the announced builder, too");
    assert!(!by.is_empty() && by.keys().all(|name| name.starts_with("operator-")), "{audit:#}");

    // The hostile workflow ran and failed, each time in one of the two ways that it was written for.
    let due = number(&report["hostile"], "due");
    assert_eq!(due, 6, "in every third slot");
    let outcomes = report["hostile"]["outcomes"].as_object().unwrap();
    let failed: u64 = outcomes.iter().filter(|(outcome, _)| *outcome != "calls").filter_map(|(_, n)| n.as_u64()).sum();
    assert!(failed >= due, "{outcomes:?}");

    devnet.without_nodes();
    delegators_guide::works_word_for_word(&devnet.printed);
    Command::new("kill").args(["-INT", &devnet.process.id().to_string()]).status().unwrap();
    devnet.end();
}

#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn other_operators_replace_a_killed_one_and_vaults_lose_nothing() {
    let arguments = ["--slots", "16", "--workflows", "4", "--vaults", "24", "--kill-executor-at", "3"];
    let mut devnet = Devnet::start("vaults", &arguments);
    devnet.read_until("Every due occurrence was executed on the chain exactly once.");
    assert!(devnet.printed.contains("is killed: it is on duty for vaults until block"));
    let report = devnet.report();
    assert_served(&report);
    assert_all_agree(&report);
    let vaults = &report["vaults"];
    assert_eq!((number(vaults, "due"), number(vaults, "executed")), (24, 24), "{vaults:#}");
    assert_eq!((number(vaults, "executed_twice"), number(vaults, "lost")), (0, 0), "{vaults:#}");
    assert!(vaults["executors_net_wei"].as_i64().unwrap() > 0, "vaults pay more than the gas: {vaults:#}");
    assert!(number(&vaults["killed"], "taken_over") > 0, "nothing fell due in the dead one's turn: {vaults:#}");
    let is_noticed = vaults["killed"]["judged_idle"] == true || vaults["killed"]["turn_taken_over"] == true;
    assert!(is_noticed, "neither a verdict nor a takeover: {vaults:#}");
    // In one of thirty runs, the dead one is elected for no slot.
    let killed = &report["killed"];
    assert!(killed.is_null() || killed["rank"].as_u64() >= Some(1), "a fallback performed: {killed}");
    devnet.end();
}

/// The devnet fails unless every change is paid once.
#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn reactions_are_measured_beside_a_keeper_bot() {
    let arguments = "--reaction 2 --operators 2 --workflows 8 --link-ms 50";
    let mut devnet = Devnet::start("reaction", &arguments.split(' ').collect::<Vec<_>>());
    devnet.read_until("| keeper bot | 2 |");
    // The report is written after the table.
    assert!(devnet.process.wait().unwrap().success());
    let report = devnet.report();
    assert_eq!(report.as_array().unwrap().iter().filter(|row| number(row, "value") >= 1).count(), 3, "{report:#}");
    devnet.end();
}

/// The devnet's verdict covers wasted transactions, the submitter's income, losses and double executions.
#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn a_full_chain_slows_the_network_down() {
    let arguments = "--operators 1 --workflows 160 --slots 6 --full-chain 8000000 --higher-tips 40 --lower-tips";
    let mut devnet = Devnet::start("full-chain", &arguments.split(' ').collect::<Vec<_>>());
    devnet.read_until("The chain was full");
    assert!(devnet.printed.contains(" 0 refused by the pool"));
    let report = devnet.report();
    assert!(number(&report, "executed") > 160 && number(&report, "chain_full") > 0);
    assert_eq!(number(&report, "lost"), 0);
    devnet.end();
}

#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn a_year_old_network_works_with_slow_blocks_and_an_imperfect_endpoint() {
    let arguments = "--operators 2 --workflows 22 --slots 2 --slot-seconds 12 --block-seconds 12 --age-days 365 \
                     --late-logs 1 --late-receipts 1 --lagging-backend 2";
    let mut devnet = Devnet::start("aged", &arguments.split_whitespace().collect::<Vec<_>>());
    devnet.read_until("\n");
    let report = devnet.report();
    assert_served(&report);
    assert!(number(&report, "first_slot") > 365 * 86_400 / 12);
    devnet.end();
}
