//! Checks that the stake on L1 gives this operator voting power, in networks where power follows stake.

use alloy::primitives::{Address, B256};
use anyhow::Context;
use ditto_announcement::{Deployer, Review, noticed_on_l1};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};
use ditto_host::terminal::with_causes;
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Heads;
use ditto_stake::bindings::governance::AvsGovernance::slasherCall;
use ditto_stake::bindings::handler::InternalTaskHandler::{isConvictedCall, oblsCall};
use ditto_stake::convictions::{Conviction, challenges, convictions};
use ditto_stake::{L1Block, L1State, add_barred, read_registered};

use crate::commands::leaving::clock;
use crate::commands::stake::next_step;
use crate::config::{OperatorConfig, StakeConfig};
use crate::duties::stake::own_key;
use crate::keyring::Keys;
use crate::membership::{L1, NoSeat, Position, announced, target_chain};

const SECTION: &str = "stake";

/// Checks L1, this operator's registration there, and that stake gives power on the target chain.
pub async fn examine(findings: &mut Findings, config: &OperatorConfig, keys: Option<&Keys>, heads: &Heads) {
    let Some(stake) = &config.stake else {
        if heads.contains_key(&config.network.target_chain) {
            check_missing_table(findings, config).await;
        }
        return;
    };
    let own = keys.map(|keys| own_key(&keys.consensus.public()));
    if let Some((rpc, mut l1)) = check_l1(findings, config, stake).await {
        if let Err(error) = add_barred(&mut l1, &rpc, stake.governance, own.into_iter().collect()).await {
            findings.skip(SECTION, "standing on L1", error.to_string());
        }
        // The latest block only refines the advice, so the finalized one stands in if it cannot be read.
        let latest = async { read_registered(&rpc, stake.governance, L1Block::latest(&rpc).await?).await }.await;
        let next = step_to_join(config, own).await.unwrap_or_else(|error| {
            findings.skip(SECTION, "next step on L1", with_causes(&error));
            None
        });
        check_registration(findings, &l1, latest.as_ref().unwrap_or(&l1), keys, next.as_deref());
        match read_deployer(config, heads).await {
            Ok(deployer) => check_governance(findings, &rpc, deployer, stake.governance, &l1).await,
            Err(error) => {
                let detail = format!("needs the network's announcement on the target chain: {error}");
                findings.skip(SECTION, "slasher", detail);
            }
        }
    }
    if let Some((rpc, handler, block)) = check_power_source(findings, config, heads).await {
        match find_conviction(&rpc, handler, own, block).await {
            Ok(None) => findings.ok(SECTION, "convictions", "this operator is not convicted"),
            Ok(Some(own)) => {
                let what = match own.fault {
                    0 => "two approvals for one occurrence",
                    1 => "two proposals",
                    2 => "voting against a quorum",
                    _ => "a proposal that a quorum rejected",
                };
                let fix = match own.fault {
                    0 | 1 => {
                        "Stop it: two processes may have its key, or an old journal was restored. If our software was at fault, \
                         governance can refuse the conviction: docs/reference/runbook.md#dittoconvicted"
                    }
                    _ => {
                        "Its votes still count. Compare its endpoint with another one, and ask governance to refuse the \
                         conviction before it is final: docs/operator/stake.md#the-optional-penalties"
                    }
                };
                let detail = format!("convicted of {what} in slot {}; final from {}", own.slot, clock(own.finalFrom));
                findings.fail(SECTION, "convictions", detail, fix);
            }
            Err(error) => findings.skip(SECTION, "convictions", error.to_string()),
        }
    }
}

/// Warns if the network announces stake, which the configuration leaves out.
async fn check_missing_table(findings: &mut Findings, config: &OperatorConfig) {
    // The section "network" reports an announcement that cannot be read.
    let Ok(addresses) = announced(config).await else { return };
    let Some((chain, governance)) = addresses.l1_chain.zip(addresses.avs_governance) else { return };
    let detail =
        "the network has stake on L1, and without this table the operator certifies no operator sets or earnings";
    let fix = format!(
        "Add `[stake]` with `governance = \"{governance}\"`, `chain = {chain}` and that chain's endpoints in `rpc`. Then follow \
         `ditto-operator stake status`."
    );
    findings.warn(SECTION, "[stake]", detail, fix);
}

async fn read_deployer(config: &OperatorConfig, heads: &Heads) -> anyhow::Result<Deployer> {
    let (rpc, contracts) = target_chain(config)?;
    let head = heads.get(&config.network.target_chain).context("no node of that chain answers")?;
    Ok(Deployer::read(&rpc, contracts.attestation_center, head.hash).await?)
}

/// The conviction for which this key's operator is jailed, if there is one.
async fn find_conviction(
    rpc: &Rpc,
    handler: Address,
    own: Option<B256>,
    block: B256,
) -> Result<Option<Conviction>, RpcError> {
    let Some(manager) = challenges(rpc, handler, block).await? else { return Ok(None) };
    let all = convictions(rpc, manager, 1, block).await?;
    let last = all.into_iter().map(|(_, conviction)| conviction).rfind(|conviction| Some(conviction.keyHash) == own);
    let Some(last) = last else { return Ok(None) };
    // Governance may have refused the conviction, or it has passed to L1.
    let jailed = rpc.call(handler, &isConvictedCall { controller: last.operator }, block).await?;
    Ok(jailed.then_some(last))
}

/// Checks L1's endpoints, and returns its client and its state at the last finalized block.
async fn check_l1(findings: &mut Findings, config: &OperatorConfig, stake: &StakeConfig) -> Option<(Rpc, L1State)> {
    let chain = stake.chain;
    let governance = stake.governance;
    let what = format!("L1, chain {chain}");
    let fix = "Correct `stake.rpc` and `stake.chain`.";
    // The configuration was checked, so there are endpoints.
    let rpc = match Rpc::new(chain, &stake.l1(&config.chains)?) {
        Ok(rpc) => rpc,
        Err(error) => {
            findings.fail(SECTION, what, error.to_string(), fix);
            return None;
        }
    };
    let state = match rpc.chain_id().await {
        Ok(found) if found != chain => {
            findings.fail(SECTION, what, format!("its node is on chain {found}"), fix);
            return None;
        }
        Ok(_) => async { read_registered(&rpc, governance, L1Block::finalized(&rpc).await?).await }.await,
        Err(error) => Err(error),
    };
    match state {
        Ok(state) => {
            let number = state.block.number;
            let count = state.stakes.len();
            let detail =
                format!("AvsGovernance at {governance} has {count} operators, at the finalized block {number}");
            findings.ok(SECTION, what, detail);
            Some((rpc, state))
        }
        Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => {
            let fix = "Your network's announcement has its chain and address: `stake.chain`, `stake.governance`. \
                       If it was deployed in the last 20 minutes, wait until its block is finalized.";
            findings.fail(
                SECTION,
                what,
                format!("there is no AvsGovernance at {governance} in the finalized block"),
                fix,
            );
            None
        }
        Err(error) => {
            let fix = "Until its node answers, this operator does not help to certify the next operator sets.";
            findings.fail(SECTION, what, error.to_string(), fix);
            None
        }
    }
}

/// The next step of this key's operator, if it has registered on L1 and has not joined.
async fn step_to_join(config: &OperatorConfig, own: Option<B256>) -> anyhow::Result<Option<String>> {
    let Some(own) = own else { return Ok(None) };
    let Some(l1) = L1::connect(config).await? else { return Ok(None) };
    let position = l1.position_by_key(own).await?;
    if !position.is_candidate() {
        return Ok(None);
    }
    Ok(Some(next_step(&position, config).await))
}

/// Checks this operator's registration and power on L1. Only the finalized state counts. `next` is from
/// [`step_to_join`].
fn check_registration(
    findings: &mut Findings,
    l1: &L1State,
    latest: &L1State,
    keys: Option<&Keys>,
    next: Option<&str>,
) {
    let what = "registration on L1";
    let Some(keys) = keys else { return findings.skip(SECTION, what, "needs the right keys") };
    let own = own_key(&keys.consensus.public());
    if l1.barred.contains(&own) {
        let fix = "It was slashed, or governance excluded it. Ask the network's governance.";
        return findings.fail(SECTION, what, "barred: this operator is jailed, and no set takes it in", fix);
    }
    let power = |state: &L1State| state.stakes.iter().find(|stake| stake.key == own).map(|stake| stake.power);
    match power(l1) {
        None | Some(0) if power(latest) > Some(0) => {
            let fix = "Wait until L1 finalizes the block, which takes about 15 minutes on Ethereum.";
            findings.warn(SECTION, what, "its stake has power, but is not finalized yet", fix);
        }
        None => {
            if let Some(next) = next {
                let detail = "its key is registered, but it has not joined";
                return findings.fail(SECTION, what, detail, format!("Next: {next}"));
            }
            let fix = "This is expected after `stake leave`. \
                       If this operator has joined there and not left, `keys.consensus` is probably the wrong key: restore the registered one. \
                       A new operator begins with `ditto-operator stake register`, from its own address and never from an admin.";
            findings.fail(SECTION, what, "AvsGovernance knows no operator with this consensus key", fix);
        }
        Some(0) => {
            let fix = "Allocate more stake to it: powers below the network's minimum count nothing.";
            findings.fail(SECTION, what, "registered, and its stake gives no power", fix);
        }
        Some(power) => {
            findings.ok(SECTION, what, format!("its stake has power {power} in the finalized block"));
        }
    }
}

/// Checks that all of a member's stake is allocated, and that its power suffices to enter the operator set.
pub(super) async fn check_member_stake(findings: &mut Findings, config: &OperatorConfig, position: &Position) {
    if !position.is_member() {
        return;
    }
    for unallocated in position.unallocated() {
        let fix = "Until then its delegators share in the pay, without risk and without adding to the vote.";
        findings.warn(SECTION, "allocation", unallocated.to_string(), fix);
    }
    // `check_registration` reports a stake without power.
    if position.power == 0 {
        return;
    }
    let what = "seat";
    let seat = match position.seat(config).await {
        Ok(seat) => seat,
        Err(error) => return findings.skip(SECTION, what, with_causes(&error)),
    };
    match seat.check() {
        Ok(()) => findings.ok(SECTION, what, format!("it has power {}, and a seat needs {}", seat.power, seat.needed)),
        Err(no_seat) => {
            let fix = match no_seat {
                NoSeat::TooSmall { .. } => "Add stake, or run `ditto-operator stake leave`.",
                NoSeat::Full { .. } => "Wait for a free seat, or run `ditto-operator stake leave`.",
            };
            findings.warn(SECTION, what, no_seat.to_string(), fix);
        }
    }
}

/// Checks that the slasher in force and a proposed one need proofs, and lists governance's pending changes on L1.
async fn check_governance(findings: &mut Findings, rpc: &Rpc, deployer: Deployer, governance: Address, l1: &L1State) {
    const FIX: &str = "Ask the network's governance. To leave in time, run `ditto-operator stake leave`.";
    let read = async {
        let slasher = rpc.call(governance, &slasherCall {}, l1.block.hash).await?;
        let review = deployer.slasher(rpc, governance, slasher, l1.block.hash).await?;
        Ok::<_, RpcError>((review, noticed_on_l1(rpc, deployer, governance).await?))
    };
    let what = "slasher";
    match read.await {
        Ok((Review { is_verified, detail }, changes)) => {
            if is_verified {
                findings.ok(SECTION, what, detail)
            } else {
                findings.warn(SECTION, what, detail, FIX)
            }
            for change in changes {
                findings.warn(SECTION, "announced", change.detail, FIX);
            }
        }
        Err(error) => findings.skip(SECTION, what, error.to_string()),
    }
}

/// Checks that the target chain takes powers from certified sets. Returns the client, the handler and the block.
async fn check_power_source(
    findings: &mut Findings,
    config: &OperatorConfig,
    heads: &Heads,
) -> Option<(Rpc, Address, B256)> {
    let what = "power source";
    let target = config.network.target_chain;
    let (Some(head), Some(contracts)) = (heads.get(&target), config.contracts()) else {
        findings.skip(SECTION, what, "needs a node of the target chain");
        return None;
    };
    let rpc = Rpc::new(target, &config.chains[&target]).ok()?;
    let read = async {
        let handler = rpc.call(contracts.obls, &OBLS::powerSourceCall {}, head.hash).await?;
        Ok::<_, RpcError>((handler, rpc.call(handler, &oblsCall {}, head.hash).await))
    };
    match read.await {
        Ok((handler, Ok(obls))) if obls == contracts.obls => {
            findings.ok(SECTION, what, format!("the InternalTaskHandler at {handler}, which operators certify"));
            return Some((rpc, handler, head.hash));
        }
        // A key or another contract reverts, or answers something else.
        Ok((source, Ok(_) | Err(RpcError::Reverted(_) | RpcError::Shape { .. }))) => {
            let fix = "Keep `[stake]`, and join on L1. Governance switches to stake once more than two thirds of the power \
                       have done both.";
            findings.warn(SECTION, what, format!("{source} is no InternalTaskHandler: stake gives no power yet"), fix);
        }
        Ok((_, Err(error))) | Err(error) => findings.skip(SECTION, what, error.to_string()),
    }
    None
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::signers::local::PrivateKeySigner;
    use ditto_protocol::bls::SecretKey;
    use ditto_service::doctor::Status;
    use ditto_stake::Stake;

    use super::*;

    #[test]
    fn the_power_of_an_operator_s_stake_is_reported() {
        let keys = Keys {
            consensus: SecretKey::derive(&[1; 32]).unwrap(),
            signer: PrivateKeySigner::from_bytes(&B256::repeat_byte(2)).unwrap().into(),
        };
        let own = own_key(&keys.consensus.public());
        let block = L1Block { number: 1, hash: B256::ZERO, timestamp: 1 };
        let findings_for = |stakes: Vec<Stake>, barred: Vec<B256>| {
            let (mut findings, state) = (Findings::default(), L1State { block, members: 4, stakes, barred });
            check_registration(&mut findings, &state, &state, Some(&keys), None);
            let found = findings.list().remove(0);
            (found.status, found.detail)
        };
        let stake = |key, power| vec![Stake { key, power }];
        let (status, detail) = findings_for(stake(own, 250), vec![]);
        assert!(status == Status::Ok && detail.contains("power 250"), "{detail}");
        assert_eq!(findings_for(stake(own, 0), vec![]).0, Status::Fail);
        assert_eq!(findings_for(stake(B256::ZERO, 250), vec![]).0, Status::Fail, "somebody else");
        assert!(findings_for(stake(own, 250), vec![own]).1.contains("barred"));

        let [finalized, latest] =
            [vec![], stake(own, 250)].map(|stakes| L1State { block, members: 4, stakes, barred: vec![] });
        let mut findings = Findings::default();
        check_registration(&mut findings, &finalized, &latest, Some(&keys), None);
        assert_eq!(findings.list()[0].status, Status::Warn);
    }
}
