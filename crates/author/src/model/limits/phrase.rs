//! The parts that both descriptions of a session's rule share: the web page's, from the rules on the chain, and a
//! plan's, from the manifest.

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CallRule;

use crate::model::erc20::{approveCall, transferCall, transferFromCall};

/// The values to which a rule limits the argument in this word; `None` if it allows a range, or any value.
pub(crate) fn fixed_values(rule: &CallRule, word: u16) -> Option<Vec<U256>> {
    if rule.recipientArgument == word && !rule.recipients.is_empty() {
        return Some(rule.recipients.iter().map(|recipient| recipient.into_word().into()).collect());
    }
    let exact = rule.arguments.iter().find(|argument| argument.number == word && argument.least == argument.most)?;
    Some(vec![exact.most])
}

/// What a rule for a token's function allows, such as `send USDC to 0x3333…3333`; `None` for any other function.
/// `parties` names the addresses that the argument in a word may be.
pub(crate) fn token_action(selector: [u8; 4], token: &str, parties: impl Fn(u16) -> String) -> Option<String> {
    match selector {
        transferCall::SELECTOR => Some(format!("send {token} to {}", parties(0))),
        approveCall::SELECTOR => Some(format!("let {} spend {token}", parties(0))),
        transferFromCall::SELECTOR => Some(format!("send {token} from {} to {}", parties(0), parties(1))),
        _ => None,
    }
}
