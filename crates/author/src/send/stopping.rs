//! The calls with which an owner pauses, resumes, cancels, revokes and withdraws. An invalid value gives a
//! [`ManifestError`] with its key.
//!
//! They work on every network, whatever its edition, and also on the contracts of 0.1 to 0.3.

use alloy::primitives::{Address, U256};
use alloy::sol;
use anyhow::{Context, bail};
use ditto_chain::RpcError;
use ditto_chain::bindings::registry::WorkflowRegistry::cancelCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    Session, revokeAllSessionsCall, revokeSessionCall, sessionKeysOfCall,
};
use ditto_sandbox_api::Call;

use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::published::Registered;
use crate::chain::residence::Residence;
use crate::chain::revision;
use crate::model::amount::Amount;
use crate::model::manifest::ManifestError;
use crate::model::session::NEVER;
use crate::model::units::date;
use crate::send::closing::Closing;
use crate::send::direct::call_from;

sol! {
    function withdrawTo(address payable withdrawAddress, uint256 withdrawAmount) external;
}

pub(crate) struct Pause {
    /// They are needed even if it is paused already, because they void what was prepared to resume it.
    pub calls: Vec<Call>,
    /// When the workflow resumes by itself.
    pub until: Option<u64>,
    /// Whether the session is already paused until that time.
    pub is_unchanged: bool,
}

pub(crate) async fn pause(network: &Network, found: &Registered, until: Option<u64>) -> anyhow::Result<Pause> {
    let account = found.workflow.account;
    let session = session(network, found).await?;
    let wrong = |problem: String| ManifestError::new("until", problem);
    let begin = match until {
        Some(until) if until <= network.block.timestamp => bail!(wrong(format!("{} is in the past", date(until)))),
        // The value is in milliseconds, or not a time.
        Some(until) if until >= NEVER / 1_000 => {
            bail!(wrong("this looks like milliseconds; write Unix seconds".into()))
        }
        until => until.unwrap_or(NEVER),
    };
    // A pause that lasts until the session's end is the same as one without an end.
    let end = session.validUntil.to::<u64>();
    let [current, begin] =
        [session.validAfter.to(), begin].map(|time| if (1..=time).contains(&end) { NEVER } else { time });
    let calls = if begin < current {
        revision::start_at(network, account, session, begin).await?
    } else {
        revision::pause_until(network, account, session, begin).await?
    };
    Ok(Pause { calls, until: (begin != NEVER).then_some(begin), is_unchanged: begin == current })
}

/// No calls if it is not paused.
pub(crate) async fn resume(network: &Network, found: &Registered) -> anyhow::Result<Vec<Call>> {
    let session = session(network, found).await?;
    if session.validAfter.to::<u64>() <= network.block.timestamp {
        return Ok(Vec::new());
    }
    Ok(revision::start_at(network, found.workflow.account, session, 0).await?)
}

/// The workflow's session, or an error that says why there is none to pause or resume.
async fn session<'a>(network: &Network, found: &'a Registered) -> anyhow::Result<&'a Session> {
    let problem = match &found.session {
        _ if found.cancelled => format!("workflow {} is cancelled", found.id),
        Some(session) => return Ok(session),
        None => match Residence::read(network, found.workflow.account).await?.warning() {
            Some(warning) => warning.to_owned(),
            None => format!("the account has no session for workflow {}, so nothing executes for it", found.id),
        },
    };
    bail!(ManifestError::new("id", problem))
}

/// No calls if it is cancelled, and its session needs no closing.
pub(crate) async fn cancel(network: &Network, found: &Registered, closing: &Closing) -> anyhow::Result<Vec<Call>> {
    let cancels = (!found.cancelled).then(|| revision::call(network.contracts.registry, &cancelCall { id: found.id }));
    let account = found.workflow.account;
    let key = found.workflow.sessionKey;
    let closes = closing.ends().then(|| revoke_session(network, key));
    if found.cancelled && closes.is_none() {
        return Ok(Vec::new());
    }
    // Otherwise an older file could still open the session. An earlier module has no revision that closing advances.
    let needs_guard = closes.is_none() || revision::read(network, account, key).await?.is_none();
    let guard = if needs_guard { revision::guard(network, account, key).await? } else { Vec::new() };
    Ok(guard.into_iter().chain(cancels).chain(closes).collect())
}

/// The call that ends one session at once.
pub(crate) fn revoke_session(network: &Network, key: Address) -> Call {
    revision::call(network.contracts.validator_module, &revokeSessionCall { sessionKey: key })
}

/// The end of all of an account's sessions.
pub(crate) struct Revocation {
    pub calls: Vec<Call>,
    pub sessions: usize,
    /// Whether the calls also end sessions that are opened before they execute. The module of 0.1 cannot.
    pub ends_all: bool,
    pub residence: Residence,
}

pub(crate) async fn revoke(network: &Network, account: Address) -> anyhow::Result<Revocation> {
    let module = network.contracts.validator_module;
    let keys = session_keys(network, module, account).await?;
    let all = revoke_all(network, module, account).await?;
    let ends_all = all.is_some();
    let mut calls = all.map_or_else(|| revoke_each(module, &keys), |all| vec![all]);
    let residence = Residence::read(network, account).await?;
    if let Residence::Predecessor(old) = residence {
        match revoke_all(network, old, account).await? {
            Some(all) => calls.push(all),
            None => calls.extend(revoke_each(old, &session_keys(network, old, account).await?)),
        }
    }
    if residence != Residence::Here || revision::read(network, account, Address::ZERO).await?.is_none() {
        calls.push(revision::supersede(network, Address::ZERO));
    }
    Ok(Revocation { calls, sessions: keys.len(), ends_all, residence })
}

async fn session_keys(network: &Network, module: Address, account: Address) -> anyhow::Result<Vec<Address>> {
    let keys = network.rpc.call(module, &sessionKeysOfCall { account }, network.block.hash).await;
    keys.context("cannot read the account's sessions from the validator module")
}

/// The call that ends all sessions at a module; `None` for that of 0.1, which lacks the function.
async fn revoke_all(network: &Network, module: Address, account: Address) -> Result<Option<Call>, RpcError> {
    let all = revision::call(module, &revokeAllSessionsCall {});
    let tried = call_from(&network.rpc, account, module, &all.data.clone().into(), network.block.hash).await;
    Ok(optional(tried)?.map(|_| all))
}

fn revoke_each(module: Address, keys: &[Address]) -> Vec<Call> {
    keys.iter().map(|key| revision::call(module, &revokeSessionCall { sessionKey: *key })).collect()
}

/// The call that takes an amount out of this deposit.
pub(crate) fn withdraw(network: &Network, deposit: U256, to: Address, amount: U256) -> anyhow::Result<Call> {
    let entry_point = network.contracts.entry_point;
    let (key, problem) = if to == entry_point {
        ("to", format!("{to} is the EntryPoint, where the deposit is now, and nobody could take it out again"))
    } else if amount.is_zero() {
        ("amount", "name more than 0, or leave it out for the whole deposit".to_owned())
    } else if amount > deposit {
        ("amount", format!("the account's deposit is {}, which is less than {}", Amount(deposit), Amount(amount)))
    } else {
        return Ok(revision::call(entry_point, &withdrawToCall { withdrawAddress: to, withdrawAmount: amount }));
    };
    bail!(ManifestError::new(key, problem))
}
