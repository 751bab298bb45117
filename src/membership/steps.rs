//! Plans an operator's transactions on L1. Except for a deposit, a plan has only what is still missing, so an
//! interrupted command can be repeated.

use alloy::primitives::utils::format_units;
use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use anyhow::{Context, bail, ensure};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{EthCall, LATEST, RpcError};
use ditto_protocol::bls::SecretKey;
use ditto_stake::NOT_AN_OPERATOR;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::payments::StakerPayments;
use ditto_tx::sender::Intent;

use super::l1::{Holding, Position};
use super::{eigenlayer as eigen, registration};

/// One transaction of the controller, its admin or the delegated signer.
pub struct Step {
    pub intent: Intent,
    pub(crate) function: &'static str,
    /// It would revert before the previous step is mined, so it cannot be estimated in advance.
    pub(crate) needs_previous: bool,
    /// If the operator has admins at EigenLayer, one of them must send it.
    pub(super) needs_admin: bool,
}

pub(super) fn step<C: SolCall>(what: impl Into<String>, to: Address, call: C) -> Step {
    let intent = Intent { what: what.into(), to, value: U256::ZERO, data: call.abi_encode().into() };
    let function = C::SIGNATURE.split('(').next().unwrap_or_default();
    Step { intent, function, needs_previous: false, needs_admin: false }
}

pub(super) fn admin_step(what: impl Into<String>, to: Address, call: impl SolCall) -> Step {
    Step { needs_admin: true, ..step(what, to, call) }
}

impl Position {
    /// Registers the keys at L1's OBLS, or updates the signer there, and makes the controller an EigenLayer operator.
    ///
    /// # Errors
    /// When the controller has registered another consensus key.
    pub fn register(
        &self,
        consensus: &SecretKey,
        signer: Address,
        allocation_delay: u32,
        metadata: &str,
    ) -> anyhow::Result<Vec<Step>> {
        let l1 = &self.l1;
        let mut steps = Vec::new();
        let call = registration(consensus, signer, self.controller, l1.rpc.chain(), l1.obls);
        match &self.key {
            None => steps.push(step(format!("register the consensus key and the signer {signer}"), l1.obls, call)),
            Some(member) if member.key != call.key => {
                bail!(
                    "`keys.consensus`: {} has registered another key on L1, which cannot be replaced",
                    self.controller
                )
            }
            Some(member) if member.signer != signer => {
                steps.push(step(
                    format!("make {signer} the delegated signer"),
                    l1.obls,
                    OBLS::setSignerCall { signer },
                ));
            }
            Some(_) => {}
        }
        if !self.is_eigenlayer_operator {
            let call = eigen::registerAsOperatorCall {
                approver: Address::ZERO,
                allocationDelay: allocation_delay,
                metadata: metadata.to_owned(),
            };
            steps.push(step(
                "become an EigenLayer operator, permanently and open to all delegators",
                l1.delegation,
                call,
            ));
        }
        Ok(steps)
    }

    /// The strategy of a deposit, and its amount in the token's smallest unit.
    pub(crate) fn parse_deposit(&self, strategy: Option<Address>, tokens: &str) -> anyhow::Result<(&Holding, U256)> {
        let [holding] = self.select_holdings(strategy)?[..] else {
            bail!("choose a `--strategy`: {}", self.strategy_list())
        };
        let amount = parse_amount(tokens, holding.decimals).with_context(|| {
            format!(
                "`--amount`: write a positive number of tokens with at most {} decimals, such as 1.5",
                holding.decimals
            )
        })?;
        Ok((holding, amount))
    }

    /// Deposits the controller's own tokens. `tokens` is a decimal number of whole ones.
    ///
    /// # Errors
    /// When the strategy or the amount is wrong, or the endpoint does not answer.
    pub async fn deposit(&self, strategy: Option<Address>, tokens: &str) -> anyhow::Result<Vec<Step>> {
        let l1 = &self.l1;
        let owner = self.controller;
        let (holding, amount) = self.parse_deposit(strategy, tokens)?;
        let token =
            holding.token_for(strategy).context("`--strategy`: validators' ether is restaked through an EigenPod")?;
        let balance = l1.call(token, eigen::balanceOfCall { owner }).await?;
        ensure!(
            balance >= amount,
            "`--amount`: {owner} has only {} of the token {token}",
            format_units(balance, holding.decimals)?
        );
        let spender = l1.call(l1.delegation, eigen::strategyManagerCall {}).await?;
        // The deposit cannot be estimated before its approval has been paid for.
        ensure!(
            l1.call(spender, eigen::strategyIsWhitelistedForDepositCall { strategy: holding.strategy }).await?,
            "`--strategy`: {} is off EigenLayer's deposit whitelist, and takes no deposits",
            holding.strategy
        );
        let allowance = l1.call(token, eigen::allowanceCall { owner, spender }).await?;
        let mut steps = Vec::new();
        if allowance < amount {
            // Tokens such as USDT change an allowance only from zero.
            if !allowance.is_zero() {
                steps.push(step("reset the allowance", token, eigen::approveCall { spender, amount: U256::ZERO }));
            }
            steps.push(step(
                format!("allow EigenLayer to take {tokens} tokens"),
                token,
                eigen::approveCall { spender, amount },
            ));
        }
        let call = eigen::depositIntoStrategyCall { strategy: holding.strategy, token, amount };
        let before = format_units(holding.own_shares, holding.decimals)?;
        steps.push(step(
            format!("deposit {tokens} of the token {token}, in addition to {before} own shares"),
            spender,
            call,
        ));
        for step in steps.iter_mut().skip(1) {
            step.needs_previous = true;
        }
        Ok(steps)
    }

    /// Joins the network's operator set.
    #[must_use]
    pub fn join(&self) -> Vec<Step> {
        if self.in_operator_set {
            return Vec::new();
        }
        let join = eigen::Join { avs: self.l1.governance, sets: vec![self.l1.set().id], data: Bytes::new() };
        let call = eigen::registerForOperatorSetsCall { operator: self.controller, join };
        vec![admin_step("join the network; the allocated stake becomes slashable", self.l1.allocations, call)]
    }

    /// Sets the operator's share of what the network pays its stakers. `percent` is a decimal number.
    pub(crate) async fn split(&self, sender: Address, percent: &str) -> anyhow::Result<Vec<Step>> {
        let split = parse_basis_points(percent)
            .context("`--percent`: write 0 to 100 with at most two decimals, such as 7.5")?;
        self.require_operator()?;
        let (coordinator, current) =
            self.current_split().await?.context("the network does not pay stakers, so there is nothing to split")?;
        let call = eigen::setOperatorSetSplitCall { operator: self.controller, set: self.l1.set(), split };
        // Skip an unchanged split only if the call would succeed: while another value is pending, EigenLayer refuses it,
        // and the user must see that error.
        let probe = EthCall::function(coordinator, &call).sent_by(sender);
        if split == current && self.l1.rpc.execute(&probe, LATEST).await.is_ok() {
            return Ok(Vec::new());
        }
        let hours = self.l1.call(coordinator, eigen::activationDelayCall {}).await?.div_ceil(3_600);
        let [new, old] = [split, current].map(|points| f64::from(points) / 100.0);
        Ok(vec![admin_step(
            format!("keep {new}% of the stakers' pay instead of {old}%, after {hours} hours"),
            coordinator,
            call,
        )])
    }

    /// EigenLayer's RewardsCoordinator and the operator's share there, in basis points; `None` if stakers are not paid.
    pub(crate) async fn current_split(&self) -> Result<Option<(Address, u16)>, RpcError> {
        let l1 = &self.l1;
        let payments = match l1.call(l1.governance, AvsGovernance::stakerPaymentsCall {}).await {
            Ok(Address::ZERO) | Err(RpcError::Reverted(_)) => return Ok(None),
            payments => payments?,
        };
        let coordinator = l1.call(payments, StakerPayments::coordinatorCall {}).await?;
        let split = eigen::getOperatorSetSplitCall { operator: self.controller, set: l1.set() };
        Ok(Some((coordinator, l1.call(coordinator, split).await?)))
    }

    /// Ends the registrations and the allocations. An allocation with a pending change must wait for that.
    pub(crate) fn leave(&self) -> Vec<Step> {
        let l1 = &self.l1;
        let operator = self.controller;
        let mut steps = Vec::new();
        if self.in_operator_set {
            let leave = eigen::Leave { operator, avs: l1.governance, sets: vec![l1.set().id] };
            steps.push(admin_step(
                "leave the network",
                l1.allocations,
                eigen::deregisterFromOperatorSetsCall { leave },
            ));
        }
        if self.by_signature {
            steps.push(step(
                "leave the network",
                l1.governance,
                AvsGovernance::deregisterOperatorFromAVSCall { operator },
            ));
        }
        let settled = self.holdings.iter().filter(|holding| holding.allocation.pending == 0).collect();
        steps.extend(self.modify_allocations("deallocate the operator's and its delegators' stake", settled, 0));
        if self.key.is_some() {
            steps.push(step("deregister the consensus key", l1.obls, OBLS::deregisterCall {}));
        }
        steps
    }

    /// Completes the withdrawals that are due, or else queues the controller's own tokens.
    pub(crate) fn withdraw(&self, strategy: Option<Address>) -> anyhow::Result<Vec<Step>> {
        let mut holdings = self.select_holdings(strategy)?;
        let token = |queued: &Address| holdings.iter().find(|holding| holding.strategy == *queued)?.token_for(strategy);
        let due = self.withdrawals.iter().filter(|(_, due)| *due <= self.block_number());
        let steps: Vec<Step> = due
            .filter_map(|(withdrawal, _)| {
                let tokens = withdrawal.strategies.iter().map(token).collect::<Option<_>>()?;
                let call =
                    eigen::completeQueuedWithdrawalCall { withdrawal: withdrawal.clone(), tokens, asTokens: true };
                Some(step(
                    format!("receive the tokens queued in block {}", withdrawal.startBlock),
                    self.l1.delegation,
                    call,
                ))
            })
            .collect();
        holdings.retain(|holding| holding.token.is_some() && !holding.own_shares.is_zero());
        if !steps.is_empty() || holdings.is_empty() {
            return Ok(steps);
        }
        ensure!(
            !self.is_member() || strategy.is_some(),
            "run `ditto-operator stake leave` first, or the operator keeps its delegators' vote. To stay, name one `--strategy`"
        );
        let (strategies, shares) = holdings.iter().map(|holding| (holding.strategy, holding.own_shares)).unzip();
        let call =
            eigen::queueWithdrawalsCall { all: vec![eigen::Queue { strategies, shares, withdrawer: self.controller }] };
        Ok(vec![step(
            "queue the withdrawal of the controller's own tokens, also from other services",
            self.l1.delegation,
            call,
        )])
    }

    pub(super) fn require_operator(&self) -> anyhow::Result<()> {
        ensure!(self.is_eigenlayer_operator, "{}: {NOT_AN_OPERATOR}", self.controller);
        Ok(())
    }

    /// The strategy with this address or token, or all.
    pub(super) fn select_holdings(&self, wanted: Option<Address>) -> anyhow::Result<Vec<&Holding>> {
        ensure!(!self.holdings.is_empty(), "the network's governance has not weighted any strategy yet");
        let matches = |holding: &&Holding| {
            wanted.is_none() || [Some(holding.strategy), holding.token, holding.underlying].contains(&wanted)
        };
        let found: Vec<_> = self.holdings.iter().filter(matches).collect();
        ensure!(!found.is_empty(), "`--strategy`: the network accepts only {}", self.strategy_list());
        Ok(found)
    }

    fn strategy_list(&self) -> String {
        self.holdings.iter().map(|holding| holding.strategy.to_string()).collect::<Vec<_>>().join(", ")
    }
}

fn parse_amount(text: &str, decimals: u8) -> Option<U256> {
    parse_decimal(text, decimals).filter(|amount| !amount.is_zero())
}

fn parse_basis_points(percent: &str) -> Option<u16> {
    u16::try_from(parse_decimal(percent.strip_suffix('%').unwrap_or(percent), 2)?)
        .ok()
        .filter(|points| *points <= 10_000)
}

/// Parses a decimal number exactly. `parse_units` would accept a sign, and cut off extra decimals.
fn parse_decimal(text: &str, decimals: u8) -> Option<U256> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let digits = format!("{whole}{fraction}{}", "0".repeat(usize::from(decimals).checked_sub(fraction.len())?));
    let is_plain = digits.bytes().all(|byte| byte.is_ascii_digit());
    if !is_plain || (whole.is_empty() && fraction.is_empty()) {
        return None;
    }
    U256::from_str_radix(&digits, 10).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentage_may_be_zero_but_not_empty() {
        assert_eq!(["0", "7.5", "100%"].map(parse_basis_points), [0, 750, 10_000].map(Some));
        assert_eq!(["", "%", ".", "100.01", "7,5", "1.234"].map(parse_basis_points), [None; 6]);
    }

    #[test]
    fn an_amount_is_read_exactly_or_refused() {
        assert_eq!(parse_amount("1.5", 6), Some(U256::from(1_500_000)));
        for wrong in ["", ".", "0", "-1", "1,5", "1e3", "0x10", "1.2.3", "1.0000001", "1.00000é", &"9".repeat(77)] {
            assert_eq!(parse_amount(wrong, 6), None, "{wrong}");
        }
    }
}
