//! The package's plans that take funds out of an account, and end its access to a wallet.

use alloy::primitives::{Address, Bytes};
use anyhow::{bail, ensure};
use ditto_workflow::policy;
use serde::Deserialize;

use super::owner::non_zero;
use super::planned::{Planned, Transaction};
use crate::chain::network::Network;
use crate::chain::open_grants::{self, OpenGrant};
use crate::chain::{assets, cost, revision};
use crate::model::amount::Amount;
use crate::model::grant::Grant;
use crate::model::manifest::ManifestError;
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::send::exit::Exit;
use crate::send::transfer;

/// One type for all three plans keeps the module small. The package checks which keys each one takes.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Parameters {
    account: Address,
    /// The connected wallet.
    from: Option<Address>,
    to: Option<Address>,
    token: Option<Address>,
    /// `None` is everything.
    amount: Option<Amount>,
    #[serde(default)]
    tokens: Vec<Address>,
    end_grants: Option<bool>,
    contexts: Option<Vec<Bytes>>,
}

pub(super) async fn send(network: &Network, parameters: Parameters) -> anyhow::Result<Planned> {
    let Parameters { account, to, token, amount, .. } = parameters;
    let Network { rpc, contracts, block, .. } = network;
    let to = non_zero("to", to.unwrap_or_default())?;
    transfer::check_recipient(network, account, token, to)?;
    let balance = match token {
        None => cost::funds(rpc, contracts.entry_point, block.hash, account).await?.1,
        Some(token) => match assets::balances(network, account, &[token]).await?.pop() {
            Some((_, balance)) => balance,
            None => bail!(ManifestError::new("token", "it does not answer as an ERC-20 token")),
        },
    };
    let mut units = Units::on(rpc.chain());
    units.learn(rpc, block.hash, token).await;
    let in_words = |amount| sentence::amount(token, amount, &units);
    let value = amount.map_or(balance, |amount| amount.0);
    ensure!(amount.is_none() || !value.is_zero(), ManifestError::new("amount", "write more than 0"));
    ensure!(value <= balance, ManifestError::new("amount", format!("the account has only {}", in_words(balance))));
    let mut calls = Vec::new();
    if !value.is_zero() {
        let payment = [transfer::call(token, to, value)];
        if let Some(failure) = transfer::failure(network, account, &payment[0]).await? {
            bail!("cannot send {}: {failure}", in_words(value));
        }
        calls = revision::once(network, account, &policy::account::execute(&payment)).await?;
        calls.extend(payment);
    }
    Planned::for_calls(network, account, &calls, format!("You send {} from the account to {to}.", in_words(value)))
        .await
}

pub(super) async fn close(network: &Network, parameters: Parameters) -> anyhow::Result<Planned> {
    let Parameters { account, to, tokens, end_grants, .. } = parameters;
    let exit = Box::pin(Exit::plan(network, account, to, &tokens)).await?;
    let (from, groups) = exit.transactions(network).await?;
    let mut details = exit.to_json();
    if let [stop, _] = &groups[..] {
        details["separate"] = stop.len().into();
    }
    let transactions = groups.into_iter().flatten().map(Transaction::from).collect();
    let mut plan =
        Planned { from, transactions, details, permits: exit.sentences(), ..Planned::unsent(account, &exit.calls()) };
    let open = plan.add_grants(&exit.grants, end_grants.unwrap_or(true));
    Ok(plan.with_warnings([exit.warnings(), open].concat()))
}

pub(super) async fn end_grants(network: &Network, parameters: Parameters) -> anyhow::Result<Planned> {
    let Parameters { account, from, contexts, .. } = parameters;
    let mut grants = if contexts.is_none() { open_grants::read_all(network, account).await? } else { Vec::new() };
    for context in contexts.unwrap_or_default() {
        let grant = Grant::read(&context).map_err(|why| ManifestError::new("contexts", why.to_string()))?;
        if grants.iter().all(|listed| listed.grant.hash() != grant.hash()) {
            grants.extend(OpenGrant::read(network, grant, Vec::new()).await?);
        }
    }
    let from = from.or(grants.first().map(OpenGrant::wallet)).unwrap_or(account);
    let mut plan = Planned { account, from, ..Planned::default() };
    let open = plan.add_grants(&grants, true);
    Ok(plan.with_warnings(open))
}
