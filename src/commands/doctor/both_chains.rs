//! Compares the operator's registrations on the target chain and on L1. An operator that has left only the target chain
//! keeps its power on L1, where its silence can block a quorum.

use alloy::primitives::B256;
use alloy::sol_types::SolCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_host::terminal::with_causes;
use ditto_service::doctor::Findings;

use crate::commands::stake::next_step;
use crate::config::OperatorConfig;
use crate::duties::stake::own_key;
use crate::keyring::Keys;
use crate::membership::L1;
use crate::transactions::ContractView;

const SECTION: &str = "stake";
const WHAT: &str = "both chains";

pub async fn examine(findings: &mut Findings, config: &OperatorConfig, keys: &Keys) {
    if let Err(error) = compare(findings, config, own_key(&keys.consensus.public())).await {
        findings.skip(SECTION, WHAT, with_causes(&error));
    }
}

async fn compare(findings: &mut Findings, config: &OperatorConfig, key: B256) -> anyhow::Result<()> {
    let Some(l1) = L1::connect(config).await? else { return Ok(()) };
    // The key identifies the operator; its controllers may differ.
    let controller_call = OBLS::controllerOfKeyCall::new((key,));
    let target = ContractView::connect(config).await?;
    let signer = target.operator(target.ask(&controller_call).await?).await?.map(|found| found.member.signer);
    let position = l1.position_by_key(key).await?;
    super::stake::check_member_stake(findings, config, &position).await;
    let mut warn = |detail: &str, fix: &str| findings.warn(SECTION, WHAT, detail, fix);
    match (signer, position.is_member()) {
        (None, true) => warn(
            "registered on L1, but not on the target chain: it keeps its vote on L1, and its delegators' stake stays slashable",
            "To leave, run `ditto-operator stake leave`. To join, run `ditto-operator register`.",
        ),
        (Some(_), false) if position.is_candidate() => warn(
            "its key is registered on both, but it has not joined on L1",
            &format!("Next: {}", next_step(&position, config).await),
        ),
        (Some(_), false) => warn(
            "registered on the target chain, but not on L1",
            "To leave, run `ditto-operator deregister`. To join, follow `ditto-operator stake status`.",
        ),
        (Some(_), true) if signer != position.key.as_ref().map(|member| member.signer) => warn(
            "the delegated signers on the two chains differ",
            "Run `ditto-operator stake register` with the new `keys.signer`.",
        ),
        (None, false) if position.counted => warn(
            "it has left both, but a set on L1 still counts its vote",
            "Keep the operator running until this warning ends.",
        ),
        (None, false) if position.is_candidate() => warn(
            "its key is registered only on L1, where it has not joined",
            "Run `ditto-operator register`, and follow `ditto-operator stake status`.",
        ),
        (None, false) => findings.ok(SECTION, WHAT, "registered on neither, and no set on L1 counts it"),
        (Some(_), true) => findings.ok(SECTION, WHAT, "registered on both, with the same signer"),
    }
    Ok(())
}
