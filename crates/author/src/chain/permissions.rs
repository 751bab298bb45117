//! What a published workflow may do, read from the chain and with amounts in token units.

use alloy::primitives::{Address, U256};
use ditto_chain::RpcError;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, CallRule, Limits, limitsOfCall};
use ditto_evaluator::{Code, Diagnostic};
use ditto_sandbox_api::Call;

use crate::chain::network::Network;
use crate::chain::reverts::SpentLimit;
use crate::chain::session_id::SessionId;
use crate::chain::{daily_budgets, numbering};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::limits::inner_call::InnerCall;
use crate::model::limits::{ETHER, onchain};
use crate::model::tokens::{Units, counts_token};

/// A session's limits on the chain.
pub(crate) struct Permissions {
    /// Without rules if the session has no limits.
    pub limits: Limits,
    /// Each budget's spending since midnight (UTC).
    pub today: Vec<U256>,
    /// Whether that includes the calls of operations that reverted.
    charges_reverts: bool,
    /// With the units of the tokens that the rules name.
    pub decoder: Decoder,
}

/// Why a session's limits refuse a run.
#[derive(Default)]
pub(crate) struct Refusal {
    /// After the spending since midnight (UTC).
    pub today: Option<Diagnostic>,
    /// The limit behind `today`, if only today's spending prevents the run.
    pub spent: Option<SpentLimit>,
    /// Even with unspent budgets.
    pub on_any_day: Option<String>,
}

impl Permissions {
    pub(crate) async fn read(network: &Network, session: SessionId, mut decoder: Decoder) -> Result<Self, RpcError> {
        let Network { rpc, block, .. } = network;
        let module = network.contracts.validator_module;
        let request = limitsOfCall { account: session.account, sessionKey: session.session_key };
        let limits = rpc.call(module, &request, block.hash).await?;
        let charges_reverts = async {
            Ok::<_, RpcError>(
                onchain::has_daily_budget(&limits) && daily_budgets::contract(rpc, module, block.hash).await?.is_none(),
            )
        };
        let today = numbering::spent_today(rpc, module, block, session, limits.budgets.len());
        let mut tokens: Vec<Address> = Vec::new();
        for rule in &limits.rules {
            let words = rule.arguments.iter().map(|argument| argument.number).chain([rule.amountArgument]);
            tokens.extend(words.filter_map(|word| token(rule, word, &decoder)));
        }
        decoder.units = Units::on(rpc.chain());
        let (today, charges_reverts, ()) =
            futures::join!(today, charges_reverts, decoder.units.learn(rpc, block.hash, tokens));
        Ok(Self { today: today?, charges_reverts: charges_reverts?, limits, decoder })
    }

    /// Why the module would refuse an operation with these calls and this prefund.
    pub(crate) fn refusal(&self, calls: &[Call], fee: Option<U256>) -> Refusal {
        let calls = calls.iter().map(|call| (call.to.into(), U256::from_be_bytes(call.value), &call.data[..]));
        let budget = if self.charges_reverts { SpentLimit::BudgetWithReverts } else { SpentLimit::Budget };
        let after = |spent: &[U256]| {
            onchain::refused_in_units(&self.limits, spent, |rule, amount| self.spending(rule, amount), calls.clone())
                .map(|message| (budget, message))
                .or_else(|| Some((SpentLimit::Fees, onchain::refused_fee(&self.limits, spent, fee?)?)))
        };
        let on_any_day = after(&[]).map(|(_, message)| message);
        let Some((limit, message)) = after(&self.today) else { return Refusal { on_any_day, ..Refusal::default() } };
        if on_any_day.is_some() {
            return Refusal { today: Some(Code::OutOfLimits.error(message)), spent: None, on_any_day };
        }
        Refusal { today: Some(limit.diagnostic(message)), spent: Some(limit), on_any_day }
    }

    /// For each rule, the call and its conditions.
    pub(crate) fn in_words(&self) -> Vec<(String, Vec<String>)> {
        self.limits.rules.iter().map(|rule| (self.call(rule), self.conditions(rule))).collect()
    }

    /// An amount that a rule takes from its budget.
    pub(crate) fn spending(&self, rule: &CallRule, amount: U256) -> String {
        if rule.target.is_zero() {
            return Amount(amount).rounded().to_string();
        }
        self.value(rule, rule.amountArgument, amount)
    }

    fn call(&self, rule: &CallRule) -> String {
        match self.decoder.name(rule.selector.0) {
            _ if rule.target.is_zero() => "pay for gas".to_owned(),
            _ if rule.selector.is_zero() => format!("send ether to {}", rule.target),
            Some(name) => format!("call `{name}` of {}", rule.target),
            None => format!("call function {} of {}", rule.selector, rule.target),
        }
    }

    fn conditions(&self, rule: &CallRule) -> Vec<String> {
        let mut all = Vec::new();
        if !rule.recipients.is_empty() {
            let recipients: Vec<String> = rule.recipients.iter().map(Address::to_string).collect();
            all.push(format!("{} is {}", self.name(rule, rule.recipientArgument), recipients.join(" or ")));
        }
        let (inner, arguments) = InnerCall::split(&rule.arguments);
        for ArgumentRule { number, least, most } in arguments {
            let name = self.name(rule, number);
            let from = self.value(rule, number, least);
            let to = self.value(rule, number, most);
            all.push(if least == most {
                format!("{name} is {to}")
            } else if least.is_zero() {
                format!("{name} is at most {to}")
            } else if most == U256::MAX {
                format!("{name} is at least {from}")
            } else {
                format!("{name} is from {from} to {to}")
            });
        }
        if let Some(InnerCall { offset_word, selector, .. }) = inner {
            let function = self.decoder.signature(selector.0).unwrap_or_else(|| format!("function {selector}"));
            all.push(format!("{} is a call of {function}", self.name(rule, offset_word)));
        }
        if all.is_empty() && !rule.selector.is_zero() {
            all.push("with any arguments".to_owned());
        }
        let index = usize::from(rule.budget).checked_sub(1);
        let budget = index.and_then(|index| self.limits.budgets.get(index).zip(self.today.get(index)));
        if !rule.maxValue.is_zero() && (budget.is_none() || !rule.target.is_zero()) {
            all.push(format!("at most {} each time", Amount(rule.maxValue)));
        }
        if let Some((budget, today)) = budget {
            if budget.maxPerOperation != budget.maxPerDay {
                all.push(format!("at most {} a run", self.spending(rule, budget.maxPerOperation)));
            }
            if !budget.maxPerDay.is_zero() {
                let most = self.spending(rule, budget.maxPerDay);
                let used = self.spending(rule, *today);
                all.push(format!("at most {most} a day; {used} used since 00:00 UTC"));
            }
        }
        all
    }

    fn name(&self, rule: &CallRule, word: u16) -> String {
        match self.decoder.words(rule.selector.0).get(usize::from(word)) {
            Some((name, _)) if !name.is_empty() => format!("`{name}`"),
            _ => format!("word {} of its arguments", u32::from(word) + 1),
        }
    }

    fn value(&self, rule: &CallRule, word: u16, value: U256) -> String {
        let words = self.decoder.words(rule.selector.0);
        let kind = words.get(usize::from(word)).map_or("", |(_, kind)| kind);
        match token(rule, word, &self.decoder).and_then(|token| self.decoder.units.here(token)) {
            _ if word == ETHER => Amount(value).to_string(),
            _ if kind == "address" && value.bit_len() <= 160 => Address::from_word(value.into()).to_string(),
            Some(unit) => unit.in_words(value),
            // No amount is that large: it is an address or a hash.
            None if value.bit_len() > 128 => format!("{value:#x}"),
            None => value.to_string(),
        }
    }
}

/// The token in which an argument counts: the called one, or the one that the rule fixes for a swap or a loan.
pub(crate) fn token(rule: &CallRule, word: u16, decoder: &Decoder) -> Option<Address> {
    if counts_token(decoder.name(rule.selector.0)?) {
        return Some(rule.target);
    }
    let words = decoder.words(rule.selector.0);
    let named = match words.get(usize::from(word))?.0.as_str() {
        "amountIn" | "amountInMaximum" => "tokenIn",
        "amountOut" | "amountOutMinimum" => "tokenOut",
        "amount" => "asset",
        _ => return None,
    };
    let position = u16::try_from(words.iter().position(|(name, _)| name == named)?).ok()?;
    if rule.recipientArgument == position
        && let [only] = &rule.recipients[..]
    {
        return Some(*only);
    }
    let fixed =
        rule.arguments.iter().find(|argument| argument.number == position && argument.least == argument.most)?;
    Some(Address::from_word(fixed.most.into()))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::keccak256;

    use super::*;

    #[test]
    fn the_function_that_bytes_must_call_is_named() {
        use crate::fixtures::{GOOD, load};
        let entry = "\"run(bytes data, uint256 value)\"\nwhere = { data.call = 'increase(uint256)', value = 0 }";
        let manifest = load(&GOOD.replace("\"transfer(address to, uint256 amount)\"", entry)).unwrap();
        let conditions = |code| {
            let limits = crate::model::limits::from_policy(&manifest).unwrap().encoded;
            let permissions = Permissions {
                limits,
                today: Vec::new(),
                charges_reverts: false,
                decoder: Decoder::gather(&manifest, code),
            };
            permissions.in_words().remove(1).1
        };
        assert_eq!(conditions(""), ["`value` is 0", "`data` is a call of function 0x30f3f0db"]);
        assert_eq!(conditions("\"function increase(uint256)\"")[1], "`data` is a call of increase(uint256)");
    }

    #[test]
    fn a_swap_counts_in_a_token_only_if_the_rule_fixes_it() {
        let mut decoder = Decoder::standard();
        decoder.learn_code(
            r#""function swap((address tokenIn, address tokenOut, uint256 amountIn, uint256 amountOut) params)""#,
        );
        let rule = CallRule {
            target: Address::repeat_byte(1),
            selector: alloy::primitives::FixedBytes::from_slice(
                &keccak256("swap((address,address,uint256,uint256))")[..4],
            ),
            maxValue: U256::ZERO,
            arguments: vec![ArgumentRule { number: 0, least: U256::from(7), most: U256::from(7) }],
            recipientArgument: 0,
            recipients: Vec::new(),
            budget: 0,
            amountArgument: 0,
        };
        assert_eq!([2, 3, 9].map(|word| token(&rule, word, &decoder)), [Some(Address::with_last_byte(7)), None, None]);
    }
}
