//! What nodes take from an announcement that governance has changed.

use alloy::primitives::Address;
use ditto_chain::RpcUrl;
use ditto_chain::bindings::attestation_center::AttestationCenter::{announceCall, announcementCall};
use ditto_core::config::Layers;
use ditto_core::onchain_config::Announcement;
use ditto_protocol::network::{Edition, NetworkConfig};
use serde_json::{Value, json};

use crate::founder::{Founder, REPOSITORY, column};

struct Network {
    founder: Founder,
    center: Address,
    text: String,
}

/// What a node without a file uses if it starts now.
#[derive(Debug, PartialEq)]
struct Used {
    registry: Address,
    tip: u64,
    edition: Edition,
}

impl Network {
    fn found() -> Self {
        let founder = Founder::new(1);
        founder.init("ethereum", founder.address);
        founder.send("apply");
        founder.send(&format!("power {}=1", founder.register(1)));
        let center = founder.contract("AttestationCenter");
        Self { text: founder.chain.read(center, announcementCall {}), center, founder }
    }

    fn announce(&self, text: &str) {
        self.founder.chain.send(self.founder.address, self.center, announceCall { text: text.to_owned() });
    }

    fn with_registry(&self, registry: Address) -> String {
        let old = self.founder.contract("WorkflowRegistry").to_string().to_lowercase();
        assert!(self.text.contains(&old));
        self.text.replace(&old, &registry.to_string())
    }

    /// The configuration and the rules of a node without a file that starts now.
    fn started(&self) -> Result<(Value, NetworkConfig), String> {
        let chain = &self.founder.chain;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let announcement =
            runtime.block_on(Announcement::read(&RpcUrl::from(chain.url.as_str()), self.center)).unwrap();
        let mut layers = Layers::new();
        announcement.lay(&mut layers).map_err(|error| error.to_string())?;
        let config: Value = layers.load().unwrap().value;
        let network: NetworkConfig = serde_json::from_value(config["network"].clone()).unwrap();
        announcement.adopt(&network);
        Ok((config, network))
    }

    fn slot(&self, network: &NetworkConfig) -> u64 {
        let head: Value = self.founder.chain.request("eth_getBlockByNumber", json!(["latest", false]));
        let now = u64::from_str_radix(&head["timestamp"].as_str().unwrap()[2..], 16).unwrap();
        network.schedule().slot_at_ms(now * 1_000).unwrap()
    }

    fn used(&self) -> Result<Used, String> {
        let (config, network) = self.started()?;
        let slot = self.slot(&network);
        let registry = serde_json::from_value(config["chains"]["1"]["contracts"]["registry"].clone()).unwrap();
        let edition = network.edition(slot);
        Ok(Used { registry, tip: network.at(slot).terms(edition).priority_fee_wei, edition })
    }
}

#[test]
fn a_registry_and_a_fee_wait_seven_days_and_an_edition_stays() {
    let network = Network::found();
    let (chain, before) = (&network.founder.chain, network.used().unwrap());
    let registry = crate::replacing::through_deployer(&network.founder, "WorkflowRegistry", Vec::new());
    let hostile = network
        .with_registry(registry)
        .replace("#: network.edition_4_from = 0\n#: network.edition_5_from = 0\n#: network.edition_6_from = 0\n", "")
        .replace("#: network.edition_7_from = 0\n", "")
        + "#: changes.0.priority_fee_wei = 45000000000\n";
    let is_reported = |name: &str| network.founder.pending().contains(&format!("AttestationCenter.{name}"));

    // Neither a text that stood briefly, nor one that nodes skip, starts the notice.
    for text in [&hostile, &network.text, "[network]\nname = 'incomplete'"] {
        network.announce(text);
    }
    chain.skip_days(8);
    network.announce(&hostile);
    for days in [0, 3, 3] {
        chain.skip_days(days);
        assert_eq!(network.used().unwrap(), before);
        assert!(is_reported("registry") && is_reported("fees"));
        // Other changes do not interrupt it.
        network.announce(&format!("{hostile}#: changes.{}.ranks = 2\n", 1_000_000 + days));
    }
    chain.skip_days(1);
    assert_eq!(network.used().unwrap(), Used { registry, tip: 45_000_000_000, edition: Edition::NEWEST });
    assert!(!is_reported("registry") && !is_reported("fees"));

    network.announce(&hostile.replace("45000000000", "7"));
    // A minute, in which running nodes read the text.
    chain.skip_days(0);
    assert_eq!(network.used().unwrap().tip, 7, "a lower fee needs no notice");
}

#[test]
fn a_history_that_is_too_long_to_read_stays_reported() {
    let network = Network::found();
    let hostile = format!("{}#: changes.0.priority_fee_wei = 45000000000\n", network.text);
    for _ in 0..257 {
        network.announce(&hostile);
    }
    assert_eq!(network.founder.pending(), ["AttestationCenter.announcement"]);
    assert!(network.used().unwrap_err().contains("does not return the one before it"));
}

#[test]
fn a_rule_for_past_slots_applies_only_to_later_ones() {
    let network = Network::found();
    network.founder.chain.skip_days(1);
    network.announce(&format!("{}#: changes.1.event_catch_up_slots = 77\n", network.text));
    assert_eq!(network.founder.pending(), ["AttestationCenter.announcement"]);
    let (_, rules) = network.started().unwrap();
    let is_changed = |slot| rules.at(slot).event_catch_up_slots == 77;
    let now = network.slot(&rules);
    assert!(!is_changed(1) && !is_changed(now) && is_changed(now + 10));
}

#[test]
fn the_file_withdraws_a_fee_that_was_announced_by_hand() {
    let network = Network::found();
    network.announce(&format!("{}#: changes.0.priority_fee_wei = 45000000000\n", network.text));
    assert_eq!(network.founder.pending(), ["AttestationCenter.fees"]);
    network.founder.send("apply");
    assert!(network.founder.pending().is_empty());
}

#[test]
fn a_foreign_power_source_is_reported_whatever_it_answers() {
    let (Network { founder, .. }, source) = (Network::found(), Address::repeat_byte(0x50));
    // It first returns 2^32 - 1 for every call, and later loops.
    founder.chain.control("anvil_setCode", json!([source, "0x63ffffffff5f5260205ff3"]));
    founder.send(&format!("call OBLS.setPowerSource {source}"));
    founder.chain.control("anvil_setCode", json!([source, "0x5b5f56"]));
    assert!(founder.run("pending").to_string().contains("NOT an unmodified handler"));
}

#[test]
fn a_registry_with_other_code_is_never_used() {
    let network = Network::found();
    let before = network.used().unwrap();
    network.announce(&network.with_registry(network.founder.contract("Curators")));
    assert_eq!(network.used().unwrap(), before);
    network.founder.chain.skip_days(7);
    assert!(network.used().unwrap_err().contains("does not have the code of any release"));
}

#[test]
fn a_registry_of_unknown_origin_is_never_used() {
    let network = Network::found();
    // Its code is genuine, but a constructor could have written its storage.
    let registry = network.founder.chain.deploy(format!("{REPOSITORY}/abi/WorkflowRegistry.json"), &[]);
    network.announce(&network.with_registry(registry));
    assert!(network.founder.run("pending").to_string().contains("has NOT created"));
    network.founder.chain.skip_days(7);
    assert!(network.used().unwrap_err().contains("was not created by the network's deployer"));
}

#[test]
fn a_scheduled_fee_is_reported_until_it_applies() {
    let Network { founder, .. } = Network::found();
    let [lower, higher] = [1, 45_000_000_000_u64].map(|tip| founder.run(&format!("schedule priority_fee_wei={tip}")));
    assert!(higher["from"].as_u64().unwrap() - lower["from"].as_u64().unwrap() >= 7 * 86_400);
    founder.send("apply");
    founder.send(&format!("call ProtocolFees.setTreasury {}", founder.address));
    for (days, is_pending) in [(0, true), (6, true), (2, false)] {
        founder.chain.skip_days(days);
        let pending = founder.run("pending");
        let fee = pending.as_array().unwrap().iter().find(|change| change["name"] == "AttestationCenter.fees");
        assert_eq!(fee.map(|fee| &fee["from"]), is_pending.then_some(&higher["from"]));
        assert_eq!(column(&pending, "name").contains(&"ProtocolFees.automation_fee".to_owned()), is_pending);
    }
}

#[test]
fn the_contracts_tests_try_every_power_in_the_manuals_table() {
    let read = |path: &str| std::fs::read_to_string(format!("{REPOSITORY}/{path}")).unwrap();
    let (manual, tests) = (read("docs/spec/contracts.md"), read("contracts/test/Powers.t.sol"));
    let rows = manual.lines().skip_while(|line| !line.starts_with("| Contract | Call |"));
    let (mut contract, mut listed) = ("", std::collections::BTreeSet::new());
    for row in rows.take_while(|line| line.starts_with('|')) {
        let mut cells = row.split('|').skip(1).map(|cell| cell.split('`').skip(1).step_by(2));
        contract = cells.next().unwrap().next().unwrap_or(contract);
        listed.extend(cells.next().unwrap().map(|call| format!("{contract}_{call}")));
    }
    let tried = tests.split("function test_").skip(1).map(|rest| rest.split('(').next().unwrap().to_owned());
    assert_eq!(listed, tried.filter(|name| !name.ends_with("_renounceOwnership")).collect());
}

#[test]
fn an_edition_is_postponed_and_withdrawn_until_it_is_too_late() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.edit("edition_5_from = 0\nedition_6_from = 0\nedition_7_from = 0\n", "");
    founder.send("apply");
    founder.send(&format!("power {}=1", founder.register(1)));
    let center = founder.contract("AttestationCenter");
    let network = Network { text: String::new(), center, founder };
    let founder = &network.founder;

    // A day has 7,200 slots.
    founder.edit("edition_4_from = 0", "edition_4_from = 0\nedition_5_from = 5000\nedition_6_from = 5000");
    founder.send("apply");
    founder.refuses_edit(
        "edition_5_from = 5000",
        "edition_5_from = 10000",
        "needs an `edition_5_from` at or before it",
    );
    founder.edit("edition_5_from = 5000\nedition_6_from = 5000", "edition_5_from = 10000");
    let notes = founder.send("apply")["notes"].to_string();
    for expected in ["edition 5 moves to", "aggregator of release 1.0.0-rc.1", "edition 6 is withdrawn", "on chain by"]
    {
        assert!(notes.contains(expected), "{expected}: {notes}");
    }
    founder.assert_converged();
    founder.chain.skip_days(1);
    assert_eq!(network.used().unwrap().edition, Edition::Four);
    founder.chain.skip_days(1);
    assert_eq!(network.used().unwrap().edition, Edition::Five);
    founder.refuses_edit("edition_5_from = 10000", "edition_5_from = 90000", "has begun");
}
