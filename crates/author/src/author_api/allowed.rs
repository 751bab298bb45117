//! Says what a session's limits allow, without selectors, arguments or raw amounts.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CallRule;

use crate::author_api::balances::ether;
use crate::chain::network::Network;
use crate::chain::permissions::{self, Permissions};
use crate::chain::session_id::SessionId;
use crate::model::decoder::Decoder;
use crate::model::erc20::approveCall;
use crate::model::grant::MANAGER;
use crate::model::limits::ETHER;
use crate::model::limits::phrase::{fixed_values, token_action};
use crate::model::sentence::{self, short};

/// Longer lists are only counted.
const LISTED: usize = 3;

pub(crate) struct Allowed {
    pub permissions: Permissions,
    account: Address,
    registry: Address,
}

impl Allowed {
    pub(crate) async fn read(network: &Network, session: SessionId, decoder: Decoder) -> Result<Self, RpcError> {
        let permissions = Permissions::read(network, session, decoder).await?;
        let mut allowed = Self { permissions, account: session.account, registry: network.contracts.registry };
        let tokens =
            Vec::from_iter(allowed.permissions.limits.rules.iter().filter_map(|rule| allowed.swapped(rule)).flatten());
        allowed.permissions.decoder.units.learn(&network.rpc, network.block.hash, tokens).await;
        Ok(allowed)
    }

    /// What a script is for, as far as its limits show: `swap WETH for USDC`.
    pub(crate) fn purpose(&self) -> Option<String> {
        // Fees, grants, saved state and approvals only serve the script's other calls.
        let is_auxiliary = |rule: &CallRule| {
            [Address::ZERO, MANAGER, self.registry].contains(&rule.target) || rule.selector == approveCall::SELECTOR
        };
        let rules = self.permissions.limits.rules.iter().filter(|rule| !is_auxiliary(rule));
        let mut actions = Vec::from_iter(rules.map(|rule| self.action(rule)));
        actions.dedup();
        (1..=LISTED).contains(&actions.len()).then(|| sentence::list(actions))
    }

    /// `send USDC to 0x3333…3333`.
    pub(crate) fn action(&self, rule: &CallRule) -> String {
        if let Some([sold, bought]) = self.swapped(rule) {
            let recipients = self.position(rule, "recipient").map(|word| fixed(rule, word));
            let others = recipients.filter(|recipients| *recipients != [self.account]);
            let proceeds = others.map_or_default(|others| format!(" that goes to {}", self.parties(others)));
            return format!("swap {} for {}{proceeds}", self.token(sold), self.token(bought));
        }
        if rule.target.is_zero() {
            return "pay network fees".to_owned();
        }
        if rule.target == MANAGER {
            return "take funds from your wallet, within the spending limits that it gave this account".to_owned();
        }
        if rule.selector.is_zero() {
            return format!("send ether to {}", short(rule.target));
        }
        let parties = |word| self.parties(fixed(rule, word));
        if let Some(action) = token_action(rule.selector.0, &self.token(rule.target), parties) {
            return action;
        }
        match self.permissions.decoder.name(rule.selector.0) {
            Some("saveState") if rule.target == self.registry => "remember values between runs".to_owned(),
            Some(name) => format!("use “{name}” of the contract {}", short(rule.target)),
            None => format!("use a function of the contract {}", short(rule.target)),
        }
    }

    /// The limits whose unit is known.
    pub(crate) fn limits(&self, rule: &CallRule) -> Vec<String> {
        let mut all = Vec::new();
        let words = self.permissions.decoder.words(rule.selector.0);
        for argument in &rule.arguments {
            let is_number = words.get(usize::from(argument.number)).is_some_and(|(_, kind)| kind.starts_with("uint"));
            let (bound, value) =
                if argument.most == U256::MAX { ("at least", argument.least) } else { ("at most", argument.most) };
            if is_number && let Some(amount) = self.amount(rule, argument.number, value) {
                all.push(format!("{bound} {amount} each time"));
            }
        }
        let index = usize::from(rule.budget).checked_sub(1);
        let budget =
            index.and_then(|index| self.permissions.limits.budgets.get(index).zip(self.permissions.today.get(index)));
        if !rule.maxValue.is_zero() && (budget.is_none() || !rule.target.is_zero()) {
            all.push(format!("at most {} each time", ether(rule.maxValue)));
        }
        let Some((budget, today)) = budget else { return all };
        let amounts = [budget.maxPerOperation, budget.maxPerDay, *today]
            .map(|value| self.amount(rule, rule.amountArgument, value));
        if let [Some(per_run), Some(per_day), Some(used)] = amounts {
            if budget.maxPerOperation != budget.maxPerDay {
                all.push(format!("at most {per_run} a run"));
            }
            if !budget.maxPerDay.is_zero() {
                all.push(format!("at most {per_day} a day, with {used} used today"));
            }
        } else {
            all.push("within a budget".to_owned());
        }
        all
    }

    fn amount(&self, rule: &CallRule, word: u16, value: U256) -> Option<String> {
        if word == ETHER || rule.target.is_zero() {
            return Some(ether(value));
        }
        let decoder = &self.permissions.decoder;
        let token = permissions::token(rule, word, decoder).filter(|token| decoder.units.here(*token).is_some())?;
        Some(sentence::amount(Some(token), value, &decoder.units))
    }

    /// The tokens that a swap sells and buys, if the rule fixes both.
    fn swapped(&self, rule: &CallRule) -> Option<[Address; 2]> {
        let only = |name| <[Address; 1]>::try_from(fixed(rule, self.position(rule, name)?)).ok();
        Some([only("tokenIn")?[0], only("tokenOut")?[0]])
    }

    fn position(&self, rule: &CallRule, argument: &str) -> Option<u16> {
        self.permissions.decoder.words(rule.selector.0).iter().position(|(name, _)| name == argument)?.try_into().ok()
    }

    fn token(&self, token: Address) -> String {
        let symbol = self.permissions.decoder.units.here(token).and_then(|unit| unit.symbol.clone());
        symbol.unwrap_or_else(|| format!("the token {}", short(token)))
    }

    fn parties(&self, addresses: Vec<Address>) -> String {
        let name = |address| if address == self.account { "this account".to_owned() } else { short(address) };
        match addresses.len() {
            0 => "anybody".to_owned(),
            1..=LISTED => Vec::from_iter(addresses.into_iter().map(name)).join(" or "),
            count => format!("{count} listed addresses"),
        }
    }
}

/// The addresses to which a rule limits an argument; empty if it does not.
fn fixed(rule: &CallRule, word: u16) -> Vec<Address> {
    let values = fixed_values(rule, word).unwrap_or_default();
    values.into_iter().map(|value| Address::from_word(value.into())).collect()
}
