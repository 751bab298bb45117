//! `init`, `plan`, `apply`, `check` and `sources`.

use std::process::{Command, Stdio};

use alloy::primitives::utils::parse_ether;
use alloy::primitives::{Address, Bytes, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_keys::keystore::{KeyKind, SecretSource, SecretStorage};
use ditto_network::spec_file;
use serde_json::{Value, json};

use crate::chain::{Chain, Process, eventually, read_json};
use crate::founder::{Founder, REPOSITORY, column, succeed};
use crate::safe::Safe;

const APPLY: &str = "apply --key founder.json --yes";

#[test]
fn mistakes_are_refused_before_anything_is_sent() {
    let founder = Founder::new(1);
    let init = format!("init --founder {0} --aggregator {0} --preset", founder.address);
    founder.refused(APPLY, "`ditto-network init`");
    founder.refused(&format!("{init} base"), "`--preset`");
    founder.init("ethereum", founder.address);
    founder.refused(&format!("{init} ethereum"), "exists already");
    let other = Chain::start(5);
    founder.refused(&format!("{APPLY} --node-url {}", other.url), "`network.target_chain`");
    founder.refused(&format!("{APPLY} --entry-point-artifact none"), "npm install");
    founder.refuses_edit("approve = [2, 3]", "approve = [1, 3]", "`task_definitions.1`");
    founder.refuses_edit("slot_blocks = 8", "slot_blocks = 2", "`slot_blocks`");
    founder.refuses_edit("fixed_gas = 120000", "fixed_gas = 900000", "`vaults.ceilings`");
    founder.refused("apply --key founder.json", "`--yes`");
    founder.key("stranger");
    founder.refused("apply --key stranger --yes", &format!("only {}", founder.address));
    founder.chain.control("anvil_setBalance", json!([founder.address, "0x38d7ea4c68000"]));
    founder.refused(APPLY, "has 0.001 ether");
}

#[test]
fn a_killed_apply_resumes_without_repeating_a_transaction() {
    let founder = Founder::new(1);
    let (chain, address) = (&founder.chain, founder.address);
    founder.init("ethereum", address);
    let steps = founder.run("plan")["steps"].as_array().unwrap().len() as u64;
    chain.control("evm_setAutomine", json!([false]));
    // Each run is killed with a transaction in the mempool. That is mined while the next run starts, plans or waits.
    for step in 1..=steps {
        let _run = Process(founder.command(APPLY).stdout(Stdio::null()).spawn().unwrap());
        std::thread::sleep(std::time::Duration::from_millis(step % 4 * 200));
        if step > 1 {
            chain.control("evm_mine", json!([]));
        }
        eventually("the next transaction", || (chain.nonce(address, "pending") >= step).then_some(()));
    }
    chain.control("evm_mine", json!([]));
    founder.assert_converged();
    assert_eq!(chain.nonce(address, "pending"), steps);
}

#[test]
fn a_safe_founds_a_network_whose_sources_compile_to_its_code() {
    let founder = Founder::new(1);
    let safe = Safe::deploy(&founder.chain);
    founder.init("ethereum", safe.address);
    for file in column(&founder.run("apply --safe-file batch.json")["safe_files"], "path") {
        safe.execute(founder.path(&file));
    }
    founder.assert_converged();

    succeed(founder.command("sources --from").arg(format!("{REPOSITORY}/contracts")));
    let index = read_json(founder.path("sources/contracts.json"));
    assert_eq!(index.as_array().unwrap().len(), 14);
    // Through the IR, solc's output can depend on unrelated files in its input, so each contract needs the check.
    for identifier in column(&index, "contractIdentifier") {
        let (path, name) = identifier.split_once(':').unwrap();
        let input = std::fs::File::open(founder.path(&format!("sources/{name}.json"))).unwrap();
        let output = succeed(Command::new(format!("{REPOSITORY}/scripts/solc")).arg("--standard-json").stdin(input));
        let compiled = &serde_json::from_str::<Value>(&output).unwrap()["contracts"][path][name];
        let deployed = read_json(format!("{REPOSITORY}/abi/{name}.json"));
        assert!(compiled["evm"]["bytecode"]["object"] == deployed["bytecode"].as_str().unwrap()[2..], "{name}");
        assert!(compiled["metadata"].as_str().unwrap().contains(index[0]["compilerVersion"].as_str().unwrap()));
    }
}

#[test]
fn check_finds_what_differs_and_apply_repairs_it() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.send("apply");
    founder.send(&format!("power {}=1", founder.register(1)));
    let (center, registry) = (founder.contract("AttestationCenter"), founder.contract("WorkflowRegistry"));
    let check = format!("check --file none --contract-addr {center}");
    assert!(founder.run(&check).to_string().contains("a single key holds"));
    founder.refused(&format!("check --contract-addr {registry}"), "not the expected AttestationCenter");
    founder.refuses_edit(
        "deadline_seconds = 18",
        "deadline_seconds = 24",
        "`aggregator_deadline_seconds`: it cannot change",
    );
    founder.refuses_edit("[network]\n", "[network]\nbatch_tasks = 8\n", "changes.SLOT.batch_tasks");
    founder.refuses_edit("slot_seconds = 12", "slot_seconds = 24", "restore 12");
    founder.refuses_edit("target_chain = 1", "target_chain = 5", "`network.target_chain`");
    founder.refuses_edit("pin_lag_seconds = 1", "pin_lag_seconds = 20", "The chain has: pin_lag_seconds = 1");
    succeed(founder.command("check").env("DITTO_CONTRACT_ADDR", center.to_string()).current_dir("/"));
    let mistyped = founder.command("check --file none").env("DITTO_CONTRACT_ADDR", center.to_string()).output();
    assert!(!mistyped.unwrap().status.success());
    founder.refused("schedule batch_tasks=8 --after 5", "slots of notice");
    founder.refused("call AttestationCenter.announce typo=1 --key founder.json --yes", "typo");

    founder.send("call OBLS.setGraceSeconds 1");
    founder.refused(&check, "`sets.grace_seconds`");
    founder.chain.send(founder.address, center, AttestationCenter::announceCall { text: "typo = 1".into() });
    founder.refused(&check, "typo");
    assert_eq!(column(&founder.send("apply")["steps"], "delay_seconds"), ["604800", "0"]);
    founder.chain.skip_days(7);
    founder.run(&check);

    let mut code = founder.chain.request::<Bytes>("eth_getCode", json!([registry, "latest"])).to_vec();
    code[100] ^= 1;
    founder.chain.control("anvil_setCode", json!([registry, Bytes::from(code)]));
    founder.refused(&format!("{check} --json"), &format!("{registry} does not have this release's code"));
}

#[test]
fn test_networks_are_founded() {
    for (chain, preset) in
        [(11_155_111, "sepolia"), (560_048, "hoodi"), (84_532, "base-sepolia"), (11_155_420, "optimism-sepolia")]
    {
        let founder = Founder::new(chain);
        founder.init(preset, founder.address);
        assert!(!column(&founder.run("plan")["steps"], "what").is_empty());
    }
}

#[test]
fn a_rehearsal_on_a_test_chain_has_no_notice_and_no_low_balance() {
    let founder = Founder::new(11_155_111);
    founder.send("found --nodes-password-file nodes.password --light");
    founder.send(&format!("power {}=100", founder.register(1)));
    assert_eq!(column(&founder.run("operators"), "power"), ["100", "100"]);
    founder.run("check --file network.toml");

    let rules = include_str!("../../../grafana/prometheus/alerts.yml");
    let expression = rules.lines().skip_while(|line| !line.ends_with("alert: DittoBalanceLow")).nth(1).unwrap();
    let threshold = parse_ether(expression.rsplit_once("< ").unwrap().1).unwrap();
    let aggregator = spec_file::load(&founder.path("network.toml")).unwrap().network.aggregator;
    assert!(founder.chain.request::<U256>("eth_getBalance", json!([aggregator, "latest"])) > threshold);
}

#[test]
fn found_writes_only_keystores_and_keeps_an_earlier_releases_keys() {
    let founder = Founder::new(31_337);
    founder.refused("found --key founder.json --yes", "`--nodes-password-file FILE`");
    let submitter = founder.key("nodes/submitter.key");
    let found = "found --password-file nodes.password --light";
    founder.send(found);
    assert_eq!(spec_file::load(&founder.path("network.toml")).unwrap().network.aggregator, submitter);

    let config: toml::Table = std::fs::read_to_string(founder.path("nodes/operator.toml")).unwrap().parse().unwrap();
    for (name, kind) in [("signer", KeyKind::Ecdsa), ("consensus", KeyKind::Bls)] {
        let source: SecretSource = config["keys"][name].clone().try_into().unwrap();
        assert_eq!(source.kept(), Some(SecretStorage::Keystore));
        source.load_key(name, kind).unwrap();
    }
    assert_eq!(std::fs::read_dir(founder.path("nodes")).unwrap().count(), 5, "three keys and two configurations");
    assert_eq!(column(&founder.send(found)["steps"], "what"), [""; 0]);
}

#[test]
fn a_further_target_borrows_a_preset_only_if_it_has_none() {
    let mut founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    let add = format!("add-target --aggregator {}", founder.address);
    founder.chain = Chain::start(8_453);
    founder.refused(&format!("{add} --preset anvil"), "`--node-url` is on chain 8453");

    founder.chain = Chain::start(31_338);
    founder.refused(&format!("{add} --read-chain 999"), "chain 999 has no preset");
    founder.run(&format!("{add} --preset optimism --read-chain 1 --read-chain 1 --read-chain 31338"));
    let target = &spec_file::load(&founder.path("network.toml")).unwrap().targets[&31_338];
    assert_eq!(target.network.set_settles_blocks, 900);
    assert_eq!(target.sets.settle_seconds, 86_400);
    assert_eq!(target.chains[&1].pin_lag_seconds, 16);
}

/// Its contracts would count the parent chain's blocks.
#[test]
fn an_unknown_chain_of_arbitrums_kind_is_refused() {
    let founder = Founder::new(31_337);
    founder.init("anvil", founder.address);
    founder.chain.control("anvil_setCode", json!([Address::with_last_byte(0x64), "0xfe"]));
    founder.refused("plan", "cannot be a target");
}

#[test]
fn plan_says_who_pays_whom_and_a_change_adds_a_chain_to_read() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    let notes = founder.run("plan")["notes"].to_string();
    assert!(notes.contains("covers its costs at any load") && notes.contains("Operators earn nothing"), "{notes}");
    founder.send("apply");
    founder.send(&format!("power {}=100", founder.register(1)));
    founder.refuses_edit(
        "[p2p]",
        "[chains.8453]\npin_lag_seconds = 30\n[p2p]",
        "`changes.SLOT.chains.8453.pin_lag_seconds`",
    );
    founder.run("schedule chains.8453.pin_lag_seconds=30");
    assert!(founder.send("apply")["notes"].to_string().contains("chains.8453.pin_lag_seconds = 30"));
    assert_eq!(founder.pending()[0], "AttestationCenter.pin_lag");
}

#[test]
fn check_fails_if_no_quorum_can_form_or_the_named_file_differs() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.send("apply");
    let planned = founder.send(&format!("power {}=100", founder.register(1)));
    assert!(planned["notes"].to_string().contains("can approve alone"), "{planned:#}");
    founder.run("check --file network.toml");
    founder.edit("minimum_power = 0", "minimum_power = 1000");
    founder.refused("check --file network.toml", "differs from the chain");
    founder.run("check");
    assert!(founder.send("apply")["notes"].to_string().contains("nothing can execute"));
    founder.refused("check", "approval needs a power of 1000");
    founder.chain.skip_days(7);
    founder.send("apply");
    founder.refused("check", "approval needs a power of 1000");
}
