//! What nodes take from an announcement that governance has changed.

use alloy::primitives::Address;
use ditto_announcement::{Announcement, NOTICE_SLOTS, earliest_edition_start};
use ditto_chain::RpcUrl;
use ditto_chain::bindings::attestation_center::AttestationCenter::{announceCall, announcementCall};
use ditto_config::Layers;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::network::NetworkConfig;
use serde_json::{Value, json};

use crate::founder::{Founder, REPOSITORY, column};
use crate::safe::Safe;

const APPLY: &str = "apply --key founder.json --yes";
/// The slots of a day on Ethereum.
const DAY: u64 = 7_200;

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
    edition: u32,
}

/// An edition's line in a network file.
fn line(edition: u32, from: u64) -> String {
    format!("{} = {from}\n", EditionStarts::key(edition))
}

/// The lines of a fork in this slot, for a network that lacks the last two editions.
fn fork(from: u64) -> String {
    line(EDITION - 1, from) + &line(EDITION, from)
}

/// The last edition's line in the file of such a network.
fn last_line() -> String {
    line(EDITION - 2, 0)
}

/// The same line, followed by these.
fn with_lines(lines: &str) -> String {
    last_line() + lines
}

/// A deployed network that lacks the last two editions, as an earlier release founded it. It has no operator set yet, so it
/// gives no notice.
fn without_fork() -> Founder {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.edit(&fork(0), &fork(DAY));
    founder.send("apply");
    founder.edit(&fork(DAY), "");
    founder.send("apply");
    founder
}

impl Network {
    fn found() -> Self {
        let founder = Founder::new(1);
        founder.init("ethereum", founder.address);
        founder.send("apply");
        Self::with_operator(founder)
    }

    /// Commits the first operator set, from which on the network gives notice.
    fn with_operator(founder: Founder) -> Self {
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
        network.schedule().slot_at_ms(self.founder.chain.time() * 1_000).unwrap()
    }

    fn used(&self) -> Result<Used, String> {
        let (config, network) = self.started()?;
        let slot = self.slot(&network);
        let registry = serde_json::from_value(config["chains"]["1"]["contracts"]["registry"].clone()).unwrap();
        let edition = network.edition(slot);
        Ok(Used { registry, tip: network.at(slot).terms().priority_fee_wei, edition })
    }
}

#[test]
fn a_registry_and_a_fee_wait_seven_days_and_an_edition_stays() {
    let network = Network::found();
    let (chain, before) = (&network.founder.chain, network.used().unwrap());
    let registry = crate::replacing::through_deployer(&network.founder, "WorkflowRegistry", Vec::new());
    let without_editions = (4..=EDITION).fold(network.with_registry(registry), |text, edition| {
        let announced = format!("#: network.{}", line(edition, 0));
        assert!(text.contains(&announced));
        text.replace(&announced, "")
    });
    let hostile = without_editions + "#: changes.0.priority_fee_wei = 45000000000\n";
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
    assert_eq!(network.used().unwrap(), Used { registry, tip: 45_000_000_000, edition: EDITION });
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
fn a_fork_gets_seven_days_of_notice_and_names_its_timer() {
    let network = Network::with_operator(without_fork());
    let founder = &network.founder;
    let keys = format!("`network.{}`, `network.{}`", EditionStarts::key(EDITION - 1), EditionStarts::key(EDITION));
    assert!(founder.run("check").to_string().contains(&format!("must set {keys} to the slot of the hard fork")));

    let slots = network.started().unwrap().1.schedule();
    let earliest = earliest_edition_start(slots, founder.chain.time()) + NOTICE_SLOTS;
    for from in [0, earliest - 1] {
        founder.refuses_edit(&last_line(), &with_lines(&fork(from)), "the fork raises the prices");
    }
    founder.refuses_edit(&last_line(), &with_lines(&fork(DAY)), &format!("The earliest slot is {earliest},"));
    founder.edit(&last_line(), &with_lines(&fork(earliest)));
    let notes = founder.send("apply")["notes"].to_string();
    let timer = format!("`systemd-run --on-calendar=@{} apt-get install -y FILE`", slots.start_seconds(earliest));
    assert!(notes.contains(&timer), "{notes}");
    assert!(!founder.run("check").to_string().contains("hard fork"));

    founder.chain.skip_days(6);
    founder.assert_converged();
    founder.refuses_edit(&fork(earliest), &fork(earliest - 1), "the fork raises the prices");
    assert_eq!(network.used().unwrap().edition, EDITION - 2);
    founder.chain.skip_days(2);
    let (_, rules) = network.started().unwrap();
    assert_eq!([earliest - 1, earliest].map(|slot| rules.edition(slot)), [EDITION - 2, EDITION]);
}

#[test]
fn a_successor_inherits_the_notice_that_a_fork_was_announced_without() {
    let network = Network::with_operator(without_fork());
    let founder = &network.founder;
    let announced: String = fork(100).lines().map(|line| format!("#: network.{line}\n")).collect();
    network.announce(&format!("{}{announced}", network.text));
    founder.chain.skip_days(1);
    assert!(founder.pending().contains(&"AttestationCenter.edition".to_owned()));

    std::fs::remove_file(founder.path("network.toml")).unwrap();
    founder.run(&format!(
        "init --succeeds {} --name next --founder {1} --aggregator {1}",
        network.center, founder.address
    ));
    let written = ditto_network::spec_file::load(&founder.path("network.toml")).unwrap();
    let begins = written.network.editions().get(EDITION).unwrap();
    assert!(begins >= DAY, "it begins with the successor, and not in slot {begins}");
    founder.send("apply");
}

#[test]
fn a_fork_needs_no_seven_days_on_a_network_without_notice() {
    let founder = without_fork();
    founder.refuses_edit(&last_line(), &with_lines(&fork(0)), "slots of notice");
    founder.edit(&last_line(), &with_lines(&fork(DAY)));
    assert!(founder.send("apply")["notes"].to_string().contains("systemd-run"));
}

#[test]
fn a_safe_cannot_announce_a_fork_after_its_notice_should_have_begun() {
    let Network { founder, .. } = Network::with_operator(without_fork());
    let safe = Safe::deploy(&founder.chain);
    founder.send(&format!("handover --to {} --safe-file accept.json", safe.address));
    safe.execute(founder.path("accept.json"));
    founder.edit(&last_line(), &with_lines(&fork(8 * DAY)));
    founder.run("apply --safe-file fork.json");
    assert!(!safe.reverts(founder.path("fork.json")));
    founder.chain.skip_days(1);
    assert!(safe.reverts(founder.path("fork.json")));
}

#[test]
fn editions_that_this_release_cannot_serve_are_not_announced() {
    let later = "announce a later one with the release that has its rules";
    let missing = format!("set `network.{}`", EditionStarts::key(EDITION));
    let new = Founder::new(1);
    new.init("ethereum", new.address);
    new.refuses_edit(&fork(0), &(fork(0) + &line(EDITION + 1, DAY)), later);
    new.edit(&line(EDITION, 0), "");
    new.refused(APPLY, &missing);

    let founder = without_fork();
    founder.refuses_edit(&last_line(), &with_lines(&(fork(DAY) + &line(EDITION + 1, DAY))), later);
    founder.refuses_edit(&last_line(), &with_lines(&line(EDITION - 1, DAY)), &missing);
}

#[test]
fn a_fork_is_postponed_and_withdrawn_until_it_is_too_late() {
    let network = Network::with_operator(without_fork());
    let founder = &network.founder;
    let notes_contain = |expected: &[&str]| {
        let notes = founder.send("apply")["notes"].to_string();
        for expected in expected {
            assert!(notes.contains(expected), "{expected}: {notes}");
        }
        founder.assert_converged();
    };
    founder.edit(&last_line(), &with_lines(&fork(8 * DAY)));
    founder.send("apply");
    founder.edit(&fork(8 * DAY), "");
    notes_contain(&[&format!("edition {EDITION} is withdrawn"), "stop the timer"]);

    founder.edit(&last_line(), &with_lines(&fork(8 * DAY)));
    founder.send("apply");
    let needs_previous = format!("needs an `{}` at or before it", EditionStarts::key(EDITION - 1));
    founder.refuses_edit(&line(EDITION - 1, 8 * DAY), &line(EDITION - 1, 10 * DAY), &needs_previous);
    // A later slot needs no new notice.
    founder.chain.skip_days(7);
    founder.edit(&fork(8 * DAY), &fork(10 * DAY));
    let time = network.started().unwrap().1.schedule().start_seconds(10 * DAY);
    let timer = format!("--on-calendar=@{time} ");
    notes_contain(&[
        &format!("edition {EDITION} moves to"),
        "release 1.0.0-rc.1",
        "on chain by",
        "stop the timer",
        &timer,
    ]);

    founder.chain.skip_days(2);
    assert_eq!(network.used().unwrap().edition, EDITION - 2);
    founder.chain.skip_days(1);
    assert_eq!(network.used().unwrap().edition, EDITION);
    founder.refuses_edit(&fork(10 * DAY), &fork(90 * DAY), "has begun");
}
