//! Governance actions that are not keys of the file.

use alloy::dyn_abi::{JsonAbiExt, Specifier};
use alloy::eips::eip7702::constants::EIP7702_DELEGATION_DESIGNATOR;
use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, U256, keccak256};

use crate::bindings::{AvsGovernance, Erc20, InternalTaskHandler, OBLS, Ownable, StakerPayments};
use crate::contracts::{Contract, Kind};
use crate::deployment::Deployment;
use crate::error::{Error, Result, require};
use crate::fork::Message;
use crate::planner::Planner;
use crate::units::ether;
use crate::{operators, quorum};

/// Values of AvsGovernance's `Standing`.
const ADMITTED: u8 = 1;
const BARRED: u8 = 2;

/// Sets these operators' powers, and commits a set if it would differ from the latest one.
pub fn power(planner: &mut Planner, deployment: &Deployment, powers: &[(Address, U96)]) -> Result<()> {
    let obls = deployment.require(Kind::Obls)?;
    let source = deployment.manual_power_source(planner)?;
    require!(source.is_some(), "power", "power follows stake on this network; change the table [stake] instead");
    let mut changed = Vec::new();
    for (index, &(controller, power)) in powers.iter().enumerate() {
        let key = controller.to_string();
        require!(powers[..index].iter().all(|other| other.0 != controller), key, "name each operator once");
        let member = planner.read(obls, OBLS::operatorOfCall { controller })?.member;
        require!(
            !member.signer.is_zero(),
            key,
            "this is not a registered controller; `ditto-network operators` lists them"
        );
        if member.power != power {
            changed.push((controller, power));
        }
    }
    if !changed.is_empty() {
        let (controllers, powers) = changed.into_iter().unzip();
        planner.call_as(source, "set voting power", obls, OBLS::setVotingPowerCall { controllers, powers })?;
    }
    let mut next = Vec::new();
    for index in 0..planner.read(obls, OBLS::operatorCountCall {})?.saturating_to::<u64>() {
        let controller = planner.read(obls, OBLS::operatorAtCall { index: U256::from(index) })?;
        let operator = planner.read(obls, OBLS::operatorOfCall { controller })?;
        if operator.active && !operator.jailed {
            next.push(operator.member);
        }
    }
    let id = planner.read(obls, OBLS::currentSetIdCall {})?;
    let is_live = id != 0 && planner.read(obls, OBLS::countsFromCall { setId: id })? != u64::MAX;
    if is_live && planner.read(obls, OBLS::membersOfCall { setId: id })? == next {
        return Ok(());
    }
    let id = id + 1;
    let delay = notice(planner, obls)?;
    planner.call_as(source, &format!("commit operator set {id}"), obls, OBLS::commitSetCall {})?;
    planner.delay_last(delay);
    for member in next {
        planner.note(format!("set {id} gives {} a power of {}", member.controller, member.power));
    }
    if let Ok(announced) = &deployment.announced {
        let network = &announced.network;
        let wait = network
            .set_settles_seconds
            .map_or_else(|| format!("{} blocks", network.set_settles_blocks), crate::units::duration);
        planner.note(format!("nodes use a set no sooner than {wait} after its commit"));
    }
    quorum::note_announced(planner, deployment)
}

/// The timelock, in seconds, of a new quorum rule and of a set that does not follow stake.
pub(crate) fn notice(planner: &mut Planner, obls: Contract) -> Result<u64> {
    planner.read(obls, OBLS::noticeSecondsCall {})
}

/// Jails or releases an operator. Where power follows stake, this happens on L1, and operators certify the change.
pub fn set_jailed(planner: &mut Planner, deployment: &Deployment, controller: Address, jailed: bool) -> Result<()> {
    let obls = deployment.require(Kind::Obls)?;
    let what = format!("{} {controller}", if jailed { "jail" } else { "release" });
    let registered = planner.read(obls, OBLS::operatorOfCall { controller })?;
    // An operator that has left has its key only in the sets.
    let mut members = operators::set_in_force(planner, obls)?.into_iter().chain([registered.member.clone()]);
    let key = members.find(|member| member.controller == controller && !member.key.is_empty()).map(|member| member.key);
    if let Some(source) = deployment.manual_power_source(planner)? {
        require!(
            key.is_some() || registered.jailed,
            controller.to_string(),
            "it is not a registered controller; `ditto-network operators` lists them"
        );
        if registered.jailed != jailed {
            planner.call_as(Some(source), &what, obls, OBLS::setJailedCall { controller, jailed })?;
        }
        return quorum::note_announced(planner, deployment);
    }
    // The consensus key identifies an operator across chains.
    let avs = deployment.require(Kind::Avs)?;
    let by_key = OBLS::controllerOfKeyCall { keyHash: keccak256(key.unwrap_or_default()) };
    let on_l1 = planner.read(deployment.require(Kind::L1Obls)?, by_key)?;
    let operator = if on_l1.is_zero() { controller } else { on_l1 };
    let has_joined = planner.read(avs, AvsGovernance::keyHashOfCall { operator })? != B256::ZERO;
    require!(
        has_joined,
        controller.to_string(),
        "it never joined on L1; `ditto-network operators` lists the controllers"
    );
    let is_barred = planner.read(avs, AvsGovernance::standingOfCall { operator })? == BARRED;
    if is_barred != jailed {
        let standing = if jailed { BARRED } else { ADMITTED };
        planner.set_announced(&what, avs, AvsGovernance::setStandingCall { operator, standing })?;
        planner.note("the change reaches the target chain once L1 has finalized it and operators have certified it");
    }
    let handler = deployment.require(Kind::Handler)?;
    if !jailed
        && planner
            .try_read(handler, InternalTaskHandler::convictedUntilCall { controller })?
            .is_some_and(|until| !until.is_zero())
    {
        let owner = planner.owner(obls)?;
        planner.call_as(
            Some(owner),
            &format!("end the conviction of {controller}"),
            handler,
            InternalTaskHandler::releaseCall { controller },
        )?;
    }
    Ok(())
}

/// Allows an operator to join on L1.
pub fn admit(planner: &mut Planner, deployment: &Deployment, operator: Address) -> Result<()> {
    let avs = deployment.require(Kind::Avs)?;
    match planner.read(avs, AvsGovernance::standingOfCall { operator })? {
        ADMITTED => Ok(()),
        BARRED => Err(Error::invalid(operator.to_string(), "it is jailed; use `ditto-network release`")),
        _ => planner.call(
            &format!("admit {operator}"),
            avs,
            AvsGovernance::setStandingCall { operator, standing: ADMITTED },
        ),
    }
}

/// Offers every contract to a new owner, which accepts them and takes over the power source.
pub fn handover(planner: &mut Planner, deployment: &Deployment, to: Address, l1_to: Option<Address>) -> Result<()> {
    deployment.require_l1()?;
    if let Err(problem) = &deployment.announced {
        return Err(Error::invalid(
            "announcement",
            format!("run `apply` first, so that no contract is missed: {problem}"),
        ));
    }
    let mut offered = Vec::new();
    for contract in deployment.with_other_revisions().filter(|contract| contract.kind.is_ownable()) {
        let (flag, new_owner) = if contract.kind.is_on_l1() { ("--l1-to", l1_to.unwrap_or(to)) } else { ("--to", to) };
        let name = contract.kind.name();
        let chain = contract.chain;
        require!(
            is_contract(planner, chain, new_owner)?,
            flag,
            "{new_owner} is not a contract on chain {chain}; deploy the Safe there first"
        );
        if planner.owner(contract)? != new_owner
            && planner.try_read(contract, Ownable::pendingOwnerCall {})? != Some(new_owner)
        {
            planner.call(
                &format!("hand over {name}"),
                contract,
                Ownable::transferOwnershipCall { newOwner: new_owner },
            )?;
        }
        if planner.owner(contract)? != new_owner {
            offered.push((contract, new_owner));
        }
    }
    for (contract, new_owner) in offered {
        planner.call_as(
            Some(new_owner),
            &format!("accept {}", contract.kind.name()),
            contract,
            Ownable::acceptOwnershipCall {},
        )?;
    }
    if deployment.manual_power_source(planner)?.is_some_and(|source| source != to) {
        planner.call(
            "take over the power source",
            deployment.require(Kind::Obls)?,
            OBLS::setPowerSourceCall { powerSource_: to },
        )?;
    }
    if let Some(handler) = deployment.get(Kind::Handler) {
        let rescuer = planner.read(handler, InternalTaskHandler::rescuerCall {})?;
        if !rescuer.is_zero() && rescuer != to {
            planner.note(format!(
                "`stake.rescuer` is still {rescuer}; name the new governance in the file, and run `apply`"
            ));
        }
    }
    Ok(())
}

/// An account with an EIP-7702 delegation has code, but its key still controls it.
pub(crate) fn is_contract(planner: &mut Planner, chain: u64, address: Address) -> Result<bool> {
    let code = planner.fork(chain)?.code(address)?;
    Ok(!code.is_empty() && !code.starts_with(&EIP7702_DELEGATION_DESIGNATOR))
}

/// Sends ether to a contract, from `payer` or else from its owner.
pub fn fund(
    planner: &mut Planner,
    deployment: &Deployment,
    kind: Kind,
    payer: Option<Address>,
    wei: U256,
) -> Result<()> {
    let mut contract = deployment.require(kind)?;
    // AvsGovernance pays the bounties.
    if kind == Kind::Challenges {
        contract = deployment.require(Kind::Avs)?;
    }
    let from = payer.unwrap_or(planner.owner(contract)?);
    let message = Message { from, to: contract.address, value: wei, ..Message::default() };
    planner.transact(
        &format!("fund {}", contract.kind.name()),
        contract.chain,
        format!("{} to {}", ether(wei), contract.address),
        message,
    )
}

/// Sets how many of the payer's tokens may be paid to stakers.
pub fn allow_staker_pay(planner: &mut Planner, deployment: &Deployment, amount: U256) -> Result<()> {
    let payments = deployment.require(Kind::StakerPayments)?;
    let from = planner.read(payments, StakerPayments::payerCall {})?;
    let to = planner.read(payments, StakerPayments::tokenCall {})?;
    let data = alloy::sol_types::SolCall::abi_encode(&Erc20::approveCall { spender: payments.address, amount }).into();
    let shown = format!("{to}.approve({}, {amount})", payments.address);
    planner.transact(
        "allow payments to stakers",
        payments.chain,
        shown,
        Message { from, to, data, ..Message::default() },
    )
}

/// Plans any call of governance, given as `Contract.function` and its arguments in Solidity's notation. An address
/// in place of the name also reaches a contract that was replaced.
pub fn call(planner: &mut Planner, deployment: &Deployment, path: &str, arguments: &[String]) -> Result<()> {
    let (name, function) = path.rsplit_once('.').unwrap_or((path, ""));
    let addressed = deployment.with_other_revisions().find(|contract| name.parse() == Ok(contract.address));
    let named = Kind::ALL.iter().copied().find(|kind| kind.name() == name);
    let kind = named.or(addressed.map(|contract| contract.kind)).ok_or_else(|| {
        let names: Vec<_> = deployment.all().map(|contract| contract.kind.name()).collect();
        Error::invalid(path, format!("write CONTRACT.function with one of {}", names.join(", ")))
    })?;
    let mutating_functions = || {
        kind.artifact()
            .abi
            .functions()
            .filter(|candidate| candidate.state_mutability.as_str().is_none_or(|word| word == "payable"))
    };
    let function = mutating_functions().find(|candidate| candidate.name == function).ok_or_else(|| {
        Error::invalid(
            path,
            format!(
                "use one of {}",
                mutating_functions().map(|candidate| candidate.name.as_str()).collect::<Vec<_>>().join(", ")
            ),
        )
    })?;
    require!(arguments.len() == function.inputs.len(), path, "give the arguments of {}", function.full_signature());
    let mut values = Vec::new();
    for (input, text) in function.inputs.iter().zip(arguments) {
        if input.ty == "address" {
            ditto_config::address::parse_address(text).map_err(|problem| Error::invalid(&input.name, problem))?;
        }
        values.push(
            input.resolve().and_then(|ty| ty.coerce_str(text)).map_err(|error| Error::invalid(&input.name, error))?,
        );
    }
    let contract = match addressed {
        Some(contract) => contract,
        None => deployment.require(kind)?,
    };
    if function.name == "proposeNextHook" && values.first().and_then(|hook| hook.as_address()) != Some(Address::ZERO) {
        planner.note(
            "this AttestationCenter works only with its present hook, so nothing executes through it once the new hook is \
             applied; to replace both, found a successor with `init --succeeds`",
        );
    }
    if kind == Kind::Center
        && function.name == "announce"
        && let Some(text) = values.first().and_then(|text| text.as_str())
    {
        let current = crate::announcement::check_text(planner, contract, deployment.slots, text)?;
        crate::expiry::guard(planner, contract, deployment.get(Kind::Deployer), deployment.slots, &current, text)?;
    }
    let data = function.abi_encode_input(&values).map_err(|error| Error::invalid(path, error))?;
    let sender = governor(planner, deployment, contract)?;
    planner.call_encoded(Some(sender), &format!("call {path}"), contract, data)
}

/// The account that governs a contract. Some contracts obey the owner of another.
pub(crate) fn governor(planner: &mut Planner, deployment: &Deployment, contract: Contract) -> Result<Address> {
    planner.owner(match contract.kind {
        kind if kind.is_ownable() => contract,
        kind if kind.is_on_l1() => deployment.require(Kind::Avs)?,
        Kind::Handler => deployment.require(Kind::Obls)?,
        _ => deployment.require(Kind::Center)?,
    })
}
