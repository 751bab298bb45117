//! Verifies a deployment: its code, wiring, delays and rights.

use std::path::Path;

use alloy::primitives::Address;
use ditto_announcement::{Announced, foreign_power_source};
use ditto_chain::released;
use ditto_host::Untrusted;
use ditto_protocol::edition::EDITION;
use ditto_service::doctor::{Finding, Findings};
use ditto_stake::unlisted_strategies;
use revm::bytecode::opcode::PUSH32;
use tokio::runtime::Handle;

use crate::bindings::{AttestationCenter, AvsGovernance, ChallengeManager, OBLS, Safe, Slasher};
use crate::contracts::{Contract, Kind};
use crate::deployment::{Deployment, LINKS, read_address};
use crate::error::{Error, Result};
use crate::layout::ENTRY_POINT;
use crate::origin::Origin;
use crate::planner::Planner;
use crate::spec::Spec;
use crate::timing::{self, Timing};
use crate::units::{date, duration};
use crate::{editions, gas_terms, govern, operators, pending, quorum, setup};

const SETTINGS: &str = "settings";
const EIGENLAYER: &str = "EigenLayer";
const CORRECT_FILE: &str = "governance must correct the network's file, and run `apply`";

const DISTRUST: &str = "do not use this network until its governance has explained this";

type Section<'a> = &'a (dyn Fn(&mut Planner, &Deployment, &mut Findings) -> Result<()> + Sync);
type SettingsCheck = fn(&mut Planner, &Deployment, &Announced, &mut Findings) -> Result<()>;

/// A network's file, with which the chain is compared.
pub struct File {
    pub name: String,
    pub spec: Spec,
    /// Only a file that the user has named makes a difference a failure.
    pub is_named: bool,
}

pub fn run(planner: &mut Planner, deployment: &Deployment, file: Option<&File>) -> Result<Vec<Finding>> {
    let compare = |planner: &mut Planner, _: &Deployment, findings: &mut Findings| match file {
        Some(file) => check_file(planner, file, findings),
        None => Ok(()),
    };
    let sections: [(&'static str, Section<'_>); 7] = [
        ("code", &check_code),
        ("wiring", &check_wiring),
        (SETTINGS, &check_settings),
        (EIGENLAYER, &check_eigenlayer),
        ("rights", &check_rights),
        ("pending", &check_pending),
        ("file", &compare),
    ];
    let mut findings = Findings::default();
    check_each(planner, &sections, &mut findings, |planner, &(name, section), findings| {
        match section(planner, deployment, findings) {
            Err(error @ Error::Interface { .. }) => findings.fail(name, "interface", error.to_string(), DISTRUST),
            result => result?,
        }
        Ok(())
    })?;
    Ok(findings.list())
}

/// Checks the items at the same time, and adds their findings in order, up to the first error.
fn check_each<I: Sync>(
    planner: &mut Planner,
    items: &[I],
    findings: &mut Findings,
    check: impl Fn(&mut Planner, &I, &mut Findings) -> Result<()> + Sync,
) -> Result<()> {
    let checked = planner.concurrently(items, |planner, item| {
        let mut own = Findings::default();
        let result = check(planner, item, &mut own);
        Ok((own.list(), result))
    })?;
    for (own, result) in checked {
        findings.extend(own);
        result?;
    }
    Ok(())
}

fn check_file(planner: &mut Planner, file: &File, findings: &mut Findings) -> Result<()> {
    // The other checks must not see this plan's steps, and its notes are not shown.
    let mut branch = planner.branch()?;
    let detail = match setup::plan(&mut branch, &file.spec, Path::new("")) {
        Ok(()) => branch.steps().iter().map(|step| step.what.as_str()).collect::<Vec<_>>().join("; "),
        Err(error) => error.to_string(),
    };
    let differs = format!("it differs from the chain: {detail}");
    let fix = "see `ditto-network plan`";
    if detail.is_empty() {
        findings.ok("file", &file.name, "it matches the chain");
    } else if file.is_named {
        findings.fail("file", &file.name, differs, fix);
    } else {
        findings.warn("file", &file.name, differs, fix);
    }
    Ok(())
}

fn check_code(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    for contract in deployment.all() {
        let Contract { kind, chain, address } = contract;
        let origin = deployment.origin(planner, contract)?;
        if kind == Kind::Registry && is_inherited(planner, deployment, contract)? {
            findings.ok("code", kind.name(), format!("{address} is unmodified, and serves the preceding network too"));
        } else if let Some(origin @ Origin { earlier: Some(earlier), .. }) = &origin {
            let found = format!("{address} = {} is of release {}", origin.creation(), earlier.release);
            match &earlier.fault {
                Some(fault) => findings.warn("code", kind.name(), format!("{}\n{found}", fault.detail), fault.fix),
                None => findings.ok("code", kind.name(), found),
            }
        } else if !matches_template(&planner.fork(chain)?.code(address)?, &kind.artifact().deployed_bytecode) {
            let fix = "run `check` of the release that deployed it; if that fails too, do not use this network";
            findings.fail("code", kind.name(), format!("{address} does not have this release's code"), fix);
        } else if let Some(origin) = &origin {
            findings.ok("code", kind.name(), format!("{address} = {}", origin.creation()));
        } else {
            let detail = format!("{address} has this release's code, but an unknown constructor wrote its storage");
            findings.fail("code", kind.name(), detail, "verify its creation transaction in an explorer");
        }
    }
    let center = deployment.require(Kind::Center)?;
    let remote = planner.fork(center.chain)?.remote();
    if let Some(detail) =
        Handle::current().block_on(foreign_power_source(&remote.rpc, center.address, remote.head.hash))?
    {
        findings.warn("code", "power source", detail, DISTRUST);
    }
    if let Some(chain) = deployment.unreachable_l1 {
        findings.warn(
            "code",
            "L1",
            "its contracts were not checked",
            format!("give a node of chain {chain} with `--l1-url`"),
        );
    }
    Ok(())
}

/// Whether the registry has a release's code, and the network that this one succeeds announces it.
fn is_inherited(planner: &mut Planner, deployment: &Deployment, registry: Contract) -> Result<bool> {
    let mut contract = deployment.require(Kind::Module)?;
    for getter in ["predecessor", "hook", "attestationCenter"] {
        let Some(address) = read_address(planner, contract, getter)?.filter(|address| !address.is_zero()) else {
            return Ok(false);
        };
        contract.address = address;
    }
    let is_shared = Deployment::find(planner, contract.address)?.get(Kind::Registry) == Some(registry);
    let remote = planner.fork(registry.chain)?.remote();
    let code =
        Handle::current().block_on(released(&remote.rpc, "WorkflowRegistry", registry.address, remote.head.hash))?;
    Ok(is_shared && code.is_some())
}

/// Compares runtime code with the compiler's template, in which each immutable is a `PUSH32` of zero.
fn matches_template(code: &[u8], template: &[u8]) -> bool {
    if code.len() != template.len() {
        return false;
    }
    let mut masked = code.to_vec();
    for (at, window) in template.windows(33).enumerate() {
        if window[0] == PUSH32 && window[1..] == [0; 32] {
            masked[at + 1..at + 33].fill(0);
        }
    }
    masked == template
}

fn check_wiring(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    let links = LINKS.iter().filter_map(|&(from, getter, to)| Some((from, getter, deployment.get(to)?.address)));
    let mut correct = 0;
    for (from, getter, expected) in
        links.chain([Kind::Center, Kind::Hook].map(|kind| (kind, "entryPoint", ENTRY_POINT)))
    {
        let Some(contract) = deployment.get(from) else { continue };
        let what = format!("{}.{getter}", from.name());
        match read_address(planner, contract, getter)? {
            Some(found) if found == expected => correct += 1,
            Some(Address::ZERO) => findings.warn("wiring", what, "not set yet", "wait for its delay, or run `apply`"),
            Some(found) => findings.fail("wiring", what, format!("{found} instead of {expected}"), DISTRUST),
            None => findings.fail("wiring", what, "cannot be read", DISTRUST),
        }
    }
    if let Some(slasher) = deployment.get(Kind::Slasher) {
        let center = deployment.require(Kind::Center)?;
        let slots = deployment.slots;
        let own = (center.chain, center.address, slots.genesis_seconds, slots.slot_seconds);
        let targets = planner.read(slasher, Slasher::targetsCall {})?;
        if !targets.iter().any(|target| {
            (target.chainId, target.attestationCenter, target.genesis, u64::from(target.slotSeconds)) == own
        }) {
            findings.fail("wiring", "L1.Slasher.targets", "double signing on this network cannot be slashed", DISTRUST);
        }
    }
    findings.ok("wiring", "references", format!("{correct} are correct"));
    Ok(())
}

fn check_settings(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    let announced = match &deployment.announced {
        Ok(announced) => announced,
        Err(problem) => {
            findings.fail(SETTINGS, "announcement", Untrusted(problem).to_string(), CORRECT_FILE);
            return Ok(());
        }
    };
    let checks: [SettingsCheck; 4] = [check_announcement, check_quorum, check_other_definitions, check_operators];
    check_each(planner, &checks, findings, |planner, check, findings| check(planner, deployment, announced, findings))
}

fn check_announcement(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
    findings: &mut Findings,
) -> Result<()> {
    let center = deployment.require(Kind::Center)?;
    let network = &announced.network;
    let slot = planner.current_slot(deployment.slots)?;
    let aggregator =
        announced.changes.range(..=slot).rev().find_map(|(_, change)| change.aggregator).unwrap_or(network.aggregator);
    findings.ok(
        SETTINGS,
        "announcement",
        format!("network {:?} in slot {slot}, with the aggregator {aggregator}", network.name),
    );
    if let Some(keys) = editions::missing_keys(network.editions()) {
        let detail = format!("edition {EDITION} is not announced, so nodes of this release wait");
        let fix = format!("governance must set {keys} to the slot of the hard fork, and run `apply`");
        findings.warn(SETTINGS, "edition", detail, fix);
    }
    if let Some(warning) = gas_terms::warning(planner, center)? {
        findings.warn(SETTINGS, "gas terms", warning, format!("governance must {}", gas_terms::remedy()));
    }
    Ok(())
}

fn read_rule(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
) -> Result<AttestationCenter::TaskDefinition> {
    let id = announced.network.task_definition;
    planner.read(deployment.require(Kind::Center)?, AttestationCenter::taskDefinitionCall { id })
}

fn check_quorum(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
    findings: &mut Findings,
) -> Result<()> {
    let network = &announced.network;
    let rule = read_rule(planner, deployment, announced)?;
    if rule.active {
        let among =
            if rule.maxAttesters == 0 { "the power".to_owned() } else { format!("{} seats", rule.maxAttesters) };
        findings.ok(
            SETTINGS,
            "quorum",
            format!("more than {}/{} of {among}", rule.approveNumerator, rule.approveDenominator),
        );
    } else {
        findings.fail(
            SETTINGS,
            "quorum",
            format!("task definition {} is not active", network.task_definition),
            CORRECT_FILE,
        );
    }
    if let Some(warning) = crate::spec::small_committee(rule.maxAttesters) {
        findings.warn(SETTINGS, "committee", warning, CORRECT_FILE);
    }
    Ok(())
}

/// The contract accepts certificates under any active definition, not only the one that honest nodes use.
fn check_other_definitions(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
    findings: &mut Findings,
) -> Result<()> {
    let center = deployment.require(Kind::Center)?;
    let network = &announced.network;
    let events =
        crate::logs::events::<AttestationCenter::TaskDefinitionSet>(planner, center, deployment.first_block())?;
    if crate::logs::are_pruned(planner, center.chain, deployment.first_block())? {
        let detail = "the endpoint lacks old logs, so other active definitions may be missing here";
        findings.warn(SETTINGS, "task definitions", detail, "use an endpoint that keeps all logs");
    }
    let latest: std::collections::BTreeMap<_, _> =
        events.into_iter().map(|event| (event.id, event.definition)).collect();
    for (id, other) in latest.into_iter().filter(|(id, other)| other.active && *id != network.task_definition) {
        let fix = "make sure that you trust this quorum too";
        findings.warn(
            SETTINGS,
            format!("task definition {id}"),
            format!("is also active: {}", quorum::in_words(&other)),
            fix,
        );
    }
    Ok(())
}

fn check_operators(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
    findings: &mut Findings,
) -> Result<()> {
    let obls = deployment.require(Kind::Obls)?;
    let members = operators::set_in_force(planner, obls)?;
    if members.is_empty() {
        findings.warn(
            SETTINGS,
            "operators",
            "no set is in force, so the delays are not final",
            "governance must run `power`",
        );
        return Ok(());
    }
    findings.ok(SETTINGS, "operators", format!("{} are in the set", members.len()));
    let rule = read_rule(planner, deployment, announced)?;
    let weaknesses = quorum::weaknesses(planner, obls, &members, &rule, announced.p2p.whitelist.as_deref())?;
    if rule.active {
        for quorum::Weakness { is_fatal, detail, fix } in weaknesses {
            if is_fatal {
                findings.fail(SETTINGS, "voters", detail, fix);
            } else {
                findings.warn(SETTINGS, "voters", detail, fix);
            }
        }
    }
    check_delays(planner, deployment, announced, findings)
}

fn check_delays(
    planner: &mut Planner,
    deployment: &Deployment,
    announced: &Announced,
    findings: &mut Findings,
) -> Result<()> {
    let center = deployment.require(Kind::Center)?;
    let obls = deployment.require(Kind::Obls)?;
    let mut conviction = None;
    if let Some(manager) = deployment.get(Kind::Challenges) {
        let challengeable = planner.read(manager, ChallengeManager::challengeableForCall {})?;
        conviction = Some(challengeable.saturating_add(planner.read(manager, ChallengeManager::refusableForCall {})?));
    }
    let settle = planner.read(obls, OBLS::settleSecondsCall {})?;
    let grace = planner.read(obls, OBLS::graceSecondsCall {})?;
    let deadline = planner.read(center, AttestationCenter::aggregatorDeadlineCall {})?.into();
    let has_stake = deployment.get(Kind::Handler).is_some();
    let notice = govern::notice(planner, obls)?;
    if notice != 0
        && let Some(l1) = deployment.get(Kind::L1Obls)
        && govern::notice(planner, l1)? == 0
    {
        findings.warn(
            SETTINGS,
            "stake",
            "its terms and weights can change without notice",
            "set `stake.settle_seconds`",
        );
    }
    let wait = if deployment.manual_power_source(planner)?.is_some() { notice } else { settle };
    if notice < ditto_announcement::NOTICE_SECONDS {
        let detail = format!("governance can take control of sessions after {}", duration(notice));
        findings.warn(SETTINGS, "notice", detail, "keep only test funds here, or watch it with `workflow watch`");
    }
    match (Timing { announced, deadline, settle, grace, has_stake, conviction }).check() {
        Ok(()) => findings.ok(
            SETTINGS,
            "delays",
            format!("new sets wait {}; old ones stay for {}", duration(wait), duration(grace)),
        ),
        Err(error) => findings.fail(SETTINGS, "delays", error.to_string(), CORRECT_FILE),
    }
    Ok(())
}

/// Checks what the contracts assume about EigenLayer, and cannot enforce.
fn check_eigenlayer(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    let Some(avs) = deployment.get(Kind::Avs) else { return Ok(()) };
    // `check_code` reports an earlier release's contract, which has no cap.
    if let Some(cap) = planner.try_read(avs, AvsGovernance::slashCapCall {})? {
        let percent = cap as f64 / 1e16;
        findings.ok(
            EIGENLAYER,
            "slash cap",
            format!("slashers can take at most {percent}% of an operator's stake in 18 days"),
        );
    }
    if let Some(manager) = read_address(planner, avs, "allocationManager")? {
        let seconds = timing::unbonding(planner, avs.chain, manager)?;
        match timing::short_unbonding(seconds) {
            Some(warning) => findings.warn(EIGENLAYER, "deallocation", warning, "keep only test funds here"),
            None => findings.ok(EIGENLAYER, "deallocation", format!("stake stays slashable for {}", duration(seconds))),
        }
    }
    let remote = planner.fork(avs.chain)?.remote();
    for strategy in Handle::current().block_on(unlisted_strategies(&remote.rpc, avs.address, remote.head.hash))? {
        let detail = format!(
            "{strategy} is off the deposit whitelist, so its stakers are not paid; with the contracts of 1.0.0-rc.3, nobody's are"
        );
        findings.warn(
            EIGENLAYER,
            "whitelist",
            detail,
            "governance must remove it from `stake.weights`, and run `apply`",
        );
    }
    Ok(())
}

fn check_rights(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    let mut holders = std::collections::BTreeMap::<_, Vec<String>>::new();
    let is_manual = deployment.manual_power_source(planner)?.is_some();
    if !is_manual {
        findings.ok("rights", "OBLS.powerSource", "stake, as certified by the operators");
    }
    for contract in deployment.with_other_revisions() {
        let getters = [
            ("owner", contract.kind.is_ownable()),
            ("powerSource", contract.kind == Kind::Obls && is_manual),
            ("rescuer", Some(contract) == deployment.get(Kind::Handler)),
        ];
        for (getter, _) in getters.into_iter().filter(|(_, applies)| *applies) {
            if let Some(holder) = read_address(planner, contract, getter)? {
                holders.entry((contract.chain, holder)).or_default().push(format!("{}.{getter}", contract.kind.name()));
            }
        }
    }
    check_each(planner, &Vec::from_iter(holders), findings, |planner, holder, findings| {
        let &((chain, address), ref rights) = holder;
        let what = format!("{address} on chain {chain}");
        let rights = rights.join(", ");
        if address.is_zero() {
            findings.ok("rights", "nobody", rights);
        } else if govern::is_contract(planner, chain, address)? {
            findings.ok("rights", what, format!("{} holds {rights}", describe_contract(planner, chain, address)?));
        } else {
            findings.warn("rights", what, format!("a single key holds {rights}"), "governance should run `handover`");
        }
        Ok(())
    })
}

fn describe_contract(planner: &mut Planner, chain: u64, address: Address) -> Result<String> {
    let owners = planner.probe(chain, address, &Safe::getOwnersCall {}, 0)?;
    Ok(match owners.zip(planner.probe(chain, address, &Safe::getThresholdCall {}, 0)?) {
        Some((owners, threshold)) => format!("a contract that reports being a {threshold}-of-{} Safe", owners.len()),
        None => "a contract".to_owned(),
    })
}

fn check_pending(planner: &mut Planner, deployment: &Deployment, findings: &mut Findings) -> Result<()> {
    for change in pending::list(planner, deployment)? {
        // Anybody can apply a proposed task definition, so one that would halt the network is a failure already.
        if let Some(next) = change.task_definition()
            && let Ok(announced) = &deployment.announced
            && next.id == announced.network.task_definition
        {
            let obls = deployment.require(Kind::Obls)?;
            let members = operators::set_in_force(planner, obls)?;
            let whitelist = announced.p2p.whitelist.as_deref();
            let weaknesses = quorum::weaknesses(planner, obls, &members, &next.definition, whitelist)?;
            if let Some(fatal) = weaknesses.into_iter().find(|weakness| weakness.is_fatal) {
                findings.fail(
                    "pending",
                    &change.name,
                    format!("from {}, {}", date(change.from), fatal.detail),
                    fatal.fix,
                );
            }
        }
        findings.warn(
            "pending",
            change.name,
            change.detail,
            format!("review it; it can apply from {}", date(change.from)),
        );
    }
    Ok(())
}
