//! Simulation workers with a real `nats-server`.
//!
//! Every execution needs both operators. The first one's worker reads wrong balances, and so reports every script as
//! idle. So the second one must find each run despite its failing workers, and the first must run what is proposed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::providers::Provider;
use alloy::rpc::types::Filter;
use clap::Parser;
use ditto_devnet::nodes::{self, Node};
use ditto_devnet::options::Options;
use ditto_devnet::process::Children;
use ditto_devnet::setup::{self, Network};
use ditto_devnet::targets::Targets;
use ditto_devnet::{anvil, workers, wrong_node};
use ditto_protocol::clock::{SlotClock, SystemClock};
use rustix::process::{Pid, Signal, kill_process};
use tokio::time::sleep;

const PATIENCE: Duration = Duration::from_secs(90);
/// Slots with faults, and the scripts that act in each of them.
const SLOTS: u64 = 10;
const PER_SLOT: u64 = 6;
/// A busy machine may cost any network a slot. A fault that workers do not survive costs one in every round.
const ROUNDS: usize = 3;

async fn shows(node: &Node, path: &str, text: &str) {
    let began = Instant::now();
    loop {
        let page = workers::page(node, path).await;
        if page.contains(text) {
            return;
        }
        assert!(began.elapsed() < PATIENCE, "{path} of {} lacks {text:?}: {page}", node.name);
        sleep(Duration::from_millis(200)).await;
    }
}

fn signal(children: &mut Children, name: &str, signal: Signal) {
    kill_process(Pid::from_raw(children.get(name).unwrap().pid().cast_signed()).unwrap(), signal).unwrap();
}

fn restart(children: &mut Children, name: &str) {
    children.kill(name);
    children.reap(name);
    children.restart(name).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
async fn failing_and_wrong_workers_cost_no_run() {
    let mut directory = tempfile::Builder::new().prefix("ditto-workers-").tempdir().unwrap();
    directory.disable_cleanup(true);
    let (dir, children) = (directory.path(), &mut Children::default());
    println!("configurations and logs are in {}", dir.display());
    let mut options =
        Options::parse_from(["ditto-devnet", "--operators", "2", "--workflows", "6", "--seed", "workers"]);
    options.bin_dir = Some(super::built(""));
    let chain = anvil::start(children, None, dir).await.unwrap();
    options.workers = ["other-broker", "broker"].map(|name| workers::broker(children, dir, name).unwrap()).into();
    let mut network = setup::prepare(chain, &options).await.unwrap();
    let nodes = nodes::start(children, &options, dir, &network, None).unwrap();
    let [misled, operator] = &nodes.operators[..] else { unreachable!() };
    let scraped = std::env::var_os("SCRAPE_TARGETS").map(|to| PathBuf::from(to).join("workers.json"));
    let _scraped = scraped.map(|path| Targets::write(&path, &nodes).unwrap());

    let wrong = wrong_node::start(&network.chain.url).await.unwrap();
    let mut start =
        |name: &str, of: &Node, settings: &[&str]| workers::start(children, &options, dir, name, of, settings).unwrap();
    start("wrong", misled, &[&format!(r#"chains.31337.rpc=["{}"]"#, wrong.url), "chains.31337.evm.calls=node"]);
    for name in ["frozen", "killed", "steady"] {
        start(name, operator, &[]);
    }
    let refused = [
        ("other-engine", "sandbox.limits.reads=63".to_owned(), "engine id"),
        ("other-token", format!("workers.token.file={}/other-broker.token", dir.display()), "refuses the token"),
        ("other-certificate", format!("workers.ca_file={}/other-broker.pem", dir.display()), "certificate"),
    ];
    let refused = refused.map(|(name, setting, why)| (start(name, operator, &[&setting]), why));
    nodes::ready(children, &nodes, PATIENCE).await.unwrap();
    shows(operator, "/health/ready", "worker other-engine is refused: the worker has engine id").await;
    shows(operator, "/metrics", "ditto_workers_available 3\n").await;
    let findings = doctor(&dir.join("operator-1.toml"));
    assert!(findings.contains("ready, with this operator's engine") && findings.contains("refused: "), "{findings}");
    for (worker, why) in refused {
        shows(&worker, "/health/ready", why).await;
        children.kill(&worker.name);
    }
    shows(misled, "/metrics", "ditto_workers_available 1\n").await;

    for round in 1.. {
        let (slots, late) = run_with_faults(&mut network, children, operator).await;
        shows(operator, "/metrics", "ditto_workers_available 3\n").await;
        println!("executed in slots {slots:?}; scripts taken back after each fault: {late:?}");
        if slots.into_iter().eq((0..SLOTS * PER_SLOT).map(|number| number / PER_SLOT)) && !late.contains(&0) {
            break;
        }
        assert!(round < ROUNDS, "runs were delayed, or a fault met no work");
    }
    assert!(workers::runs(misled, "idle").await > 0 && workers::runs(operator, "active").await > 0);
    assert_eq!(workers::runs(misled, "active").await, 0, "the wrong worker found work");
    children.end().await;
    directory.disable_cleanup(false);
}

fn doctor(config: &Path) -> String {
    let output =
        Command::new(super::built("ditto-operator")).args(["doctor", "--json", "--config"]).arg(config).output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

/// Returns the sorted slots of the executions, counted from the first, and the scripts that each fault left unanswered.
async fn run_with_faults(network: &mut Network, children: &mut Children, operator: &Node) -> (Vec<u64>, Vec<u64>) {
    let clock = SlotClock::new(network.config.schedule(), Arc::new(SystemClock));
    let (first, provider) = (clock.current().unwrap() + 5, network.chain.provider.clone());
    let filter = Filter::new().address(network.demo.counter).from_block(provider.get_block_number().await.unwrap() + 1);
    workers::publish(network, SLOTS * PER_SLOT, |number| Some(first + number / PER_SLOT)).await.unwrap();
    let mut late = Vec::new();
    for (slot, name, fault) in [(0, "frozen", Signal::STOP), (2, "killed", Signal::KILL), (4, "broker", Signal::STOP)] {
        sleep(clock.until(first + slot, 0)).await;
        let before = workers::runs(operator, "late").await;
        signal(children, name, fault);
        sleep(clock.until(first + slot + 2, 0)).await;
        late.push(workers::runs(operator, "late").await - before);
    }
    restart(children, "broker");
    restart(children, "killed");
    signal(children, "frozen", Signal::CONT);
    let began = Instant::now();
    loop {
        let logs = provider.get_logs(&filter).await.unwrap();
        // An occurrence's number ends with eight bytes of workflow and eight of slot.
        let field =
            |at: usize| logs.iter().map(move |log| u64::from_be_bytes(log.topics()[2][at..at + 8].try_into().unwrap()));
        assert_eq!(field(16).collect::<BTreeSet<_>>().len(), logs.len(), "a workflow executed twice");
        if logs.len() as u64 == SLOTS * PER_SLOT {
            let mut slots: Vec<u64> = field(24).map(|slot| slot - first).collect();
            slots.sort_unstable();
            return (slots, late);
        }
        assert!(began.elapsed() < PATIENCE, "only {} scripts executed", logs.len());
        sleep(Duration::from_millis(500)).await;
    }
}
