//! Checks the executor of vaults' workflows: whether the contract is right, and whether this signer can work there.

use std::sync::Arc;

use alloy::primitives::utils::format_ether;
use alloy::primitives::{Address, U256};
use ditto_chain::{Head, Rpc, RpcError};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::prices::asked;
use ditto_executor::situation::{Role, Situation};
use ditto_executor::skip_reason::SkipReason;
use ditto_executor::status::operator_of;
use ditto_executor::{probe, unprofitable_terms};
use ditto_service::doctor::Findings;
use ditto_telemetry::status::ExecutorStatus;

use crate::commands::executor::{ExecutorTarget, NotConnected};

const SECTION: &str = "vaults";

/// Checks each `DittoEntryPoint`, and the signer's status there. `running` has the running executor's statistics.
pub async fn examine(
    findings: &mut Findings,
    target: &ExecutorTarget,
    config: &ExecutorConfig,
    signer: Option<Address>,
    head: Option<&Head>,
    running: Option<&ExecutorStatus>,
) {
    examine_one(findings, target, config, signer, head, running).await;
    if let Some(entry_point) = config.earlier_entry_point {
        let earlier = ExecutorTarget { entry_point, ..target.clone() };
        examine_one(findings, &earlier, config, signer, head, None).await;
    }
}

async fn examine_one(
    findings: &mut Findings,
    target: &ExecutorTarget,
    config: &ExecutorConfig,
    signer: Option<Address>,
    head: Option<&Head>,
    running: Option<&ExecutorStatus>,
) {
    let entry_point = target.entry_point;
    let (Some(signer), Some(head)) = (signer, head) else {
        return findings.skip(SECTION, "DittoEntryPoint", "needs the signer's key and a node of the target chain");
    };
    // Its endpoints are already checked.
    let Ok(rpc) = Rpc::new(target.chain, &target.endpoints) else { return };
    let read = async {
        let node = target.connect(Arc::new(rpc), signer).await?;
        let situation = Situation::read(&node, *head).await.map_err(NotConnected::Node)?;
        let operator = operator_of(&node, head).await.map_err(NotConnected::Node)?;
        let simulated = match asked(&situation, config) {
            Some(fees) => probe(&node, &situation, fees).await,
            None => Ok(()),
        };
        Ok::<_, NotConnected>((situation, operator, simulated))
    };
    match read.await {
        Ok((situation, operator, simulated)) => {
            let detail = format!(
                "at {entry_point}, with {} active executors and {} workflows",
                situation.executors, situation.workflows
            );
            findings.ok(SECTION, "DittoEntryPoint", detail);
            check_simulation(findings, simulated);
            if let Some(why) = asked(&situation, config).and_then(|fees| unprofitable_terms(&situation, &fees)) {
                findings.warn(SECTION, "terms", why, "Nothing to fix here: tell the network's governance.");
            }
            if operator.is_none()
                && running.is_some_and(|running| running.took_part() && running.executor == signer.to_string())
            {
                let detail = format!("the operator of {signer} has left, or has another signer there");
                let fix = "Take `executor.entry_point` out of the configuration, or configure that signer's key.";
                return findings.warn(SECTION, "registration", detail, fix);
            }
            check_registration(findings, target, signer, operator);
            if operator.is_some() {
                check_activity(findings, config, &situation);
            }
            check_funds(findings, config, signer, &situation);
        }
        Err(NotConnected::Elsewhere(why)) => {
            findings.fail(SECTION, "DittoEntryPoint", why.cause(), sentence(&why.remedy()));
        }
        Err(error) => findings.skip(SECTION, "DittoEntryPoint", error.to_string()),
    }
}

fn check_simulation(findings: &mut Findings, simulated: Result<(), RpcError>) {
    const WHAT: &str = "simulation";
    match simulated {
        Ok(()) => findings.ok(SECTION, WHAT, "the node simulates the next block"),
        Err(error) => {
            let why = SkipReason::NotSimulated(error.to_string());
            findings.fail(SECTION, WHAT, why.cause(), sentence(&why.remedy()));
        }
    }
}

fn check_registration(
    findings: &mut Findings,
    target: &ExecutorTarget,
    signer: Address,
    operator: Option<(Address, U256)>,
) {
    const WHAT: &str = "registration";
    let flags = format!("--node-url URL --contract-addr {}", target.entry_point);
    match operator {
        None => {
            let fix = format!(
                "With the operator's own key: `ditto-operator register {flags} --send`, then `ditto-operator set-signer {flags} \
                 --address {signer} --send`. The DittoEntryPoint has its own registration. If the operator has left, take \
                 `executor.entry_point` out of the configuration."
            );
            findings.fail(SECTION, WHAT, format!("{signer} is no operator's delegated signer there"), fix);
        }
        Some((operator, stake)) if stake.is_zero() => {
            let fix = "Delegate stake to the operator: without it, it gets no turns.";
            findings.fail(
                SECTION,
                WHAT,
                format!("{signer} is the signer of {operator}, which has no stake that counts"),
                fix,
            );
        }
        Some((operator, stake)) => {
            findings.ok(SECTION, WHAT, format!("{signer} is the signer of {operator}, with a stake of {stake}"));
        }
    }
}

fn check_activity(findings: &mut Findings, config: &ExecutorConfig, situation: &Situation) {
    const WHAT: &str = "activity";
    if !situation.active {
        let fix = if config.activates {
            "A running executor activates itself. If it runs, the check `executor` above says why it does not."
        } else {
            "`ditto-operator activate` with the DittoEntryPoint's address, or `executor.activates = true`."
        };
        findings.warn(SECTION, WHAT, "inactive: it gets no turns from the next epoch on", fix);
        return;
    }
    match situation.role {
        Role::NotExecutor => findings.ok(SECTION, WHAT, "active: it gets turns from the next epoch on"),
        Role::Waiting => {
            findings.ok(SECTION, WHAT, format!("active, and waits for its turn in epoch {}", situation.epoch.number))
        }
        Role::OnDuty | Role::Ending => findings.ok(SECTION, WHAT, "active, and on duty now"),
    }
}

fn check_funds(findings: &mut Findings, config: &ExecutorConfig, signer: Address, situation: &Situation) {
    const WHAT: &str = "funds";
    match SkipReason::foreseen(situation, config, signer) {
        None => findings.ok(
            SECTION,
            WHAT,
            format!(
                "{signer} has {} ether, enough to run workflows with the lowest gas limits",
                format_ether(situation.balance)
            ),
        ),
        Some(why @ SkipReason::TooDear { .. }) => findings.warn(SECTION, WHAT, why.cause(), sentence(&why.remedy())),
        Some(why) => findings.fail(SECTION, WHAT, why.cause(), sentence(&why.remedy())),
    }
}

/// Capitalises the text, and adds a full stop.
fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| format!("{}{}.", first.to_uppercase(), letters.as_str()))
}
