//! Closes an account: ends its sessions, cancels its workflows, and returns its funds.
//!
//! Ending the sessions must not depend on the rest. A token can refuse a transfer, and a last run can lower a balance
//! after the plan was made. So the account makes the other calls in ERC-7579's try mode, or in later transactions.

use alloy::primitives::{Address, U256};
use anyhow::{bail, ensure};
use ditto_chain::Intent;
use ditto_chain::bindings::registry::WorkflowRegistry::cancelCall;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_sandbox_api::Call;
use ditto_workflow::policy;
use serde_json::{Value, json};

use crate::chain::index::{self, Publication};
use crate::chain::network::Network;
use crate::chain::open_grants::{self, OpenGrant};
use crate::chain::residence::Residence;
use crate::chain::wallet::{Maker, Wallet};
use crate::chain::{assets, cost, owners, revision};
use crate::model::amount::Amount;
use crate::model::manifest::ManifestError;
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::send::{direct, onchain, stopping, transfer};

/// Most balances, and most allowances, that are read. Each takes a request.
const MAX_READS: usize = 1_000;
/// The byte of `execute`'s call data that selects the try mode, and its value.
const EXECUTION_TYPE: usize = 5;
const TRY: u8 = 1;

#[derive(Default)]
pub(crate) struct Exit {
    pub account: Address,
    /// The recipient of the funds.
    pub to: Address,
    /// The calls that end the sessions.
    pub stop: Vec<Call>,
    /// The transfers and the cancellations.
    pub returns: Vec<Call>,
    /// One call that tries all of `returns`, if the account can make it.
    attempt: Option<Call>,
    /// The grants that stay open, unless their wallets end them.
    pub grants: Vec<OpenGrant>,
    /// The tokens that were found.
    pub tokens: Vec<Address>,
    /// Whether ether and tokens stay in the account, so that only the deposit is withdrawn.
    keeps_funds: bool,
    /// The deposit that is withdrawn.
    deposit: U256,
    returned: Vec<Value>,
    /// The funds whose transfer would fail now.
    stuck: Vec<Value>,
    allowances: Vec<Value>,
    warnings: Vec<Diagnostic>,
    units: Units,
}

impl Exit {
    /// Plans the closing. `tokens` are looked for besides those that the workflows name.
    pub(crate) async fn plan(
        network: &Network,
        account: Address,
        to: Option<Address>,
        tokens: &[Address],
    ) -> anyhow::Result<Self> {
        let Network { rpc, contracts, block, .. } = network;
        let accounts = [account];
        let (wallet, owners, revocation, (mut grants, unread), named) = futures::join!(
            Wallet::read(rpc, account, block.hash),
            owners::direct(rpc, block.hash, &accounts),
            stopping::revoke(network, account),
            open_grants::or_warning(network, account),
            workflows(network, account)
        );
        let wallet = wallet?;
        let revocation = revocation?;
        if !wallet.has_code && revocation.residence == Residence::Elsewhere {
            onchain::check_account(network, account).await?;
        }
        let owner = owners?.concat().first().map(|owner| owner.address);
        let is_plain = wallet.delegate.is_some() || !wallet.has_code;
        // Other makers' accounts are wallets of their own, which are emptied only on request.
        let default_recipient = if wallet.maker == Maker::Other && !is_plain { owner } else { None };
        let recipient = to.or(default_recipient);
        let keeps_funds = is_plain || wallet.maker == Maker::Safe || recipient.is_none();
        let to = recipient.unwrap_or(account);
        ensure!(
            !to.is_zero() && to != contracts.entry_point,
            ManifestError::new("to", format!("funds that are sent to {to} are lost"))
        );
        open_grants::release(&mut grants, &|_| true);
        let warnings = Vec::from_iter(unread);
        let mut exit =
            Self { account, to, keeps_funds, grants, warnings, units: Units::on(rpc.chain()), ..Self::default() };
        if revocation.residence == Residence::Elsewhere {
            exit.warnings.extend(Code::SessionOpen.warnings(revocation.residence.warning()));
        }
        let (publications, mut named) = named.unwrap_or_else(|error| {
            exit.warn_incomplete(&format!("its workflows cannot be read ({error})"));
            Default::default()
        });
        for token in tokens {
            named.retain(|other| other != token);
            named.insert(0, *token);
        }
        if named.len() > MAX_READS {
            named.truncate(MAX_READS);
            exit.warn_incomplete("its workflows name too many addresses");
        }
        exit.add_funds(network, &named, tokens).await?;
        exit.add_allowances(network, owner, &named).await;
        let running = publications.iter().filter(|one| !one.cancelled);
        exit.returns.extend(running.map(|one| revision::call(contracts.registry, &cancelCall { id: one.id })));
        let has_sessions = revocation.sessions > 0 || revocation.residence.old_sessions(network, account).await? > 0;
        // Wallet apps refuse a call with data to the wallet's own address.
        if wallet.is_modular && !is_plain && !exit.returns.is_empty() {
            let mut data = policy::account::execute(&exit.returns).to_vec();
            data[EXECUTION_TYPE] = TRY;
            let attempt = Call { to: account.into(), value: [0; 32], data };
            if transfer::failure(network, account, &attempt).await?.is_none() {
                exit.attempt = Some(attempt);
            }
        }
        if has_sessions || exit.attempt.is_some() {
            exit.stop = revocation.calls;
        }
        Ok(exit)
    }

    fn warn_incomplete(&mut self, why: &str) {
        let unknown = Code::EndpointIncomplete.warning(format!("more tokens or allowances may remain, because {why}"));
        self.warnings.push(unknown.remedy(Join::Colon, "name the tokens, and close it again"));
    }

    async fn add_funds(&mut self, network: &Network, named: &[Address], required: &[Address]) -> anyhow::Result<()> {
        let Network { rpc, contracts, block, .. } = network;
        let balances = assets::balances(network, self.account, named).await?;
        self.tokens = balances.iter().map(|(token, _)| *token).collect();
        if let Some(wrong) = required.iter().find(|token| !self.tokens.contains(token)) {
            let message = format!("{wrong} does not answer as an ERC-20 token, so nothing of it is returned");
            self.warnings.push(Code::FundsRemain.warning(message));
        }
        if self.tokens.contains(&self.to) && self.to != self.account {
            bail!(ManifestError::new("to", format!("funds that are sent to the token {} are lost", self.to)));
        }
        self.units.learn(rpc, block.hash, self.tokens.clone()).await;
        let (deposit, ether) = cost::funds(rpc, contracts.entry_point, block.hash, self.account).await?;
        if !self.keeps_funds {
            transfer::check_recipient(network, self.account, None, self.to)?;
            let mut all = Vec::from_iter(balances.into_iter().map(|(token, amount)| (Some(token), amount)));
            all.push((None, ether));
            for (token, amount) in all {
                if !amount.is_zero()
                    && self.add_call(network, transfer::call(token, self.to, amount), token, amount).await
                {
                    self.returned.push(self.funds(token, amount));
                }
            }
        }
        if !deposit.is_zero()
            && self.add_call(network, stopping::withdraw(network, deposit, self.to, deposit)?, None, deposit).await
        {
            self.deposit = deposit;
        }
        Ok(())
    }

    /// Adds a call that moves these funds, or else reports that they stay. Returns whether it was added.
    async fn add_call(&mut self, network: &Network, call: Call, token: Option<Address>, amount: U256) -> bool {
        let failure = transfer::failure(network, self.account, &call).await;
        let Some(failure) = failure.unwrap_or_else(|error| Some(error.to_string())) else {
            self.returns.push(call);
            return true;
        };
        let message = format!("{} cannot be returned now ({failure})", sentence::amount(token, amount, &self.units));
        self.warnings.push(
            Code::FundsRemain
                .warning(message)
                .remedy(Join::Colon, "close the account again later, or name another recipient"),
        );
        self.stuck.push(self.funds(token, amount));
        false
    }

    fn funds(&self, token: Option<Address>, amount: U256) -> Value {
        json!({ "token": token, "amount": Amount(amount), "text": sentence::amount(token, amount, &self.units) })
    }

    /// Reads the allowances between the account and everybody whom its workflows name, in both directions.
    async fn add_allowances(&mut self, network: &Network, owner: Option<Address>, named: &[Address]) {
        let account = self.account;
        let others = owner.iter().chain(named.iter().filter(|other| Some(**other) != owner));
        let mut asked = Vec::new();
        for other in others.filter(|other| **other != account) {
            if asked.len() >= MAX_READS {
                self.warn_incomplete("its workflows name too many possible spenders");
                break;
            }
            asked.extend(self.tokens.iter().flat_map(|token| [[*token, account, *other], [*token, *other, account]]));
        }
        let amounts = match assets::allowances(network, &asked).await {
            Ok(amounts) => amounts,
            Err(error) => return self.warn_incomplete(&format!("allowances cannot be read ({error})")),
        };
        for ([token, owner, spender], amount) in asked.into_iter().zip(amounts) {
            let Some(amount) = amount.filter(|amount| !amount.is_zero()) else { continue };
            let text = format!(
                "{spender} may still take {} ({token}) from {owner}",
                sentence::amount(Some(token), amount, &self.units)
            );
            self.warnings
                .push(Code::ApprovalRemains.warning(&text).remedy(Join::Colon, "approving 0 ends that allowance"));
            self.allowances.push(
                json!({ "token": token, "owner": owner, "spender": spender, "amount": Amount(amount), "text": text }),
            );
        }
    }

    /// All calls, as one batch of the account.
    pub(crate) fn calls(&self) -> Vec<Call> {
        match &self.attempt {
            // An estimate of gas ignores failures in try mode. With the stop last, it has to cover the transfers too.
            Some(attempt) => [std::slice::from_ref(attempt), &self.stop].concat(),
            None => [&self.stop[..], &self.returns].concat(),
        }
    }

    /// The sender, and its transactions in groups. No two groups may share an atomic batch.
    pub(crate) async fn transactions(&self, network: &Network) -> anyhow::Result<(Address, Vec<Vec<Intent>>)> {
        let parts = match self.attempt {
            Some(_) => vec![("close the account", self.calls())],
            None => vec![
                ("end all sessions", self.stop.clone()),
                ("return the funds, and cancel the workflows", self.returns.clone()),
            ],
        };
        let mut sender = self.account;
        let mut groups = Vec::new();
        for (what, calls) in parts {
            let (from, intents) = direct::account_calls(network, self.account, what, &calls).await?;
            groups.push(if from == self.account { direct::plain_intents(what, &calls) } else { intents });
            sender = from;
        }
        Ok((sender, groups))
    }

    /// What the owner confirms.
    pub(crate) fn sentences(&self) -> Vec<String> {
        if self.stop.is_empty() && self.returns.is_empty() {
            return Vec::new();
        }
        let mut sentences = vec!["All workflows end, and operators can do nothing more for this account.".to_owned()];
        let mut funds =
            Vec::from_iter(self.returned.iter().filter_map(|funds| funds["text"].as_str()).map(str::to_owned));
        if !self.deposit.is_zero() {
            funds.push(format!("the gas deposit of about {}", Amount(self.deposit).rounded()));
        }
        if !funds.is_empty() {
            sentences.push(format!("{} gets {}.", self.to, funds.join(" and ")));
        }
        if self.keeps_funds {
            sentences.push("The wallet keeps its ether and tokens.".to_owned());
        }
        sentences
    }

    /// The amounts that cannot be returned now, as text.
    pub(crate) fn stuck(&self) -> impl Iterator<Item = &str> {
        self.stuck.iter().filter_map(|funds| funds["text"].as_str())
    }

    /// What remains, except for the grants.
    pub(crate) fn warnings(&self) -> Vec<Diagnostic> {
        self.warnings.clone()
    }

    pub(crate) fn to_json(&self) -> Value {
        json!({
            "to": self.to, "deposit": Amount(self.deposit), "returned": self.returned, "stuck": self.stuck,
            "allowances": self.allowances, "tokens": self.tokens,
        })
    }
}

/// All of the account's publications, and the addresses that they name.
async fn workflows(network: &Network, account: Address) -> anyhow::Result<(Vec<Publication>, Vec<Address>)> {
    let publications = index::published(network, account).await?;
    let named = assets::named(network, account, &publications).await?;
    Ok((publications, named))
}
