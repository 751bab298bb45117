//! Explains in words why the EntryPoint or an account's validator module refuses an operation.

use alloy::sol_types::{Revert, SolError, SolInterface};
use ditto_host::Untrusted;

use crate::contracts::bindings::EntryPoint::{FailedOp, FailedOpWithRevert};
use crate::contracts::bindings::validator_module::DittoValidatorModule::DittoValidatorModuleErrors as Refusal;

/// Longest text from another contract that is shown.
const MAX_SHOWN_CHARS: usize = 300;
/// `FailedCall()`: the error of OpenZeppelin's library, which accounts use, for a call that reverted without data.
const FAILED_CALL: [u8; 4] = [0xd6, 0xbd, 0xa2, 0x75];

/// Explains an error of the EntryPoint or of the validator module; `None` for other data.
#[must_use]
pub fn refusal_in_words(data: &[u8]) -> Option<String> {
    if let Ok(failed) = FailedOp::abi_decode(data) {
        return Some(explain_entry_point_code(&failed.reason));
    }
    if let Ok(failed) = FailedOpWithRevert::abi_decode(data) {
        let why = refusal_of_module(&failed.inner)
            .or_else(|| Revert::abi_decode(&failed.inner).ok().map(|revert| revert.reason));
        return Some(match why {
            Some(why) => Untrusted(why).shortened(MAX_SHOWN_CHARS),
            None if failed.inner.is_empty() => {
                format!("{}, without a reason", explain_entry_point_code(&failed.reason))
            }
            None => {
                let inner = alloy::hex::encode_prefixed(&failed.inner[..failed.inner.len().min(68)]);
                format!("{} ({inner})", explain_entry_point_code(&failed.reason))
            }
        });
    }
    if data == FAILED_CALL {
        return Some(
            "FailedCall: the called contract gives no reason. It may not have this function, or not accept ether"
                .into(),
        );
    }
    refusal_of_module(data)
}

/// The EntryPoint's text, and the meaning of its code.
fn explain_entry_point_code(reason: &str) -> String {
    let reason = Untrusted(reason).shortened(MAX_SHOWN_CHARS);
    let meaning = match reason.get(..4) {
        Some("AA21") => "the account's deposit and balance do not pay for the operation's gas",
        Some("AA22") => "the operation is not valid yet, or not any more",
        Some("AA23") => "the account refuses the operation",
        Some("AA24") => "nobody who may act for the account has signed it",
        Some("AA25") => "another operation came first",
        Some("AA31") => "the paymaster's deposit does not pay for the operation's gas",
        Some("AA33") => "the paymaster refuses to pay",
        Some("AA26") => "the check of the operation needs more gas than its limit",
        _ => return reason,
    };
    format!("{reason}: {meaning}")
}

/// Explains an error of the validator module. The error's name comes first, so that it can be looked up.
#[must_use]
pub fn refusal_of_module(data: &[u8]) -> Option<String> {
    let refusal = Refusal::abi_decode(data).ok()?;
    Some(match &refusal {
        Refusal::BudgetExceeded(error) => format!(
            "BudgetExceeded: the run would spend more than budget {} of the session allows, {} (counted: {}). A day's \
             budget begins again at 00:00 UTC",
            error.budget, error.limit, error.amount
        ),
        Refusal::CallOutOfLimits(error) => format!(
            "CallOutOfLimits: the session's limits do not allow call {}, to {}: its arguments or its value are outside",
            error.index, error.target
        ),
        Refusal::FeeOutOfLimits(error) => format!(
            "FeeOutOfLimits: the run's gas could cost {} wei, and the session allows {} (`max_fees_per_day` in the policy)",
            error.fee, error.limit
        ),
        Refusal::WindowTooLong(_) => {
            "WindowTooLong: the operation would be valid for more than a day, which a session with a daily budget refuses"
                .into()
        }
        Refusal::SessionUnknown(_) => {
            "SessionUnknown: the account has no such session: it was revoked, or never opened. Publishing the workflow \
             again opens it"
                .into()
        }
        Refusal::OccurrenceAlreadySpent(_) => {
            "OccurrenceAlreadySpent: this run was executed before, and nothing executes twice".into()
        }
        Refusal::TargetRefused(error) => format!(
            "TargetRefused: no session may call {}: the account itself, its modules and the EntryPoint are the owner's",
            error.target
        ),
        Refusal::TooManySessions(error) => format!(
            "TooManySessions: the account has {} sessions, and the module keeps no more. `workflow revoke` ends all of them",
            error.limit
        ),
        Refusal::NotInstalled(_) => "NotInstalled: the account has not installed the DittoValidatorModule".into(),
        Refusal::SessionWindowEmpty(_) => "SessionWindowEmpty: the session would end before it begins".into(),
        // Debug repeats the name: `SignatureLength(SignatureLength { length: 3 })`.
        other => {
            let message = format!("{other:?}");
            message.split_once('(').map_or(message.as_str(), |(_, rest)| rest.trim_end_matches(')')).to_owned()
        }
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{Address, U256};

    use super::*;
    use crate::contracts::bindings::validator_module::DittoValidatorModule as Module;

    fn refused(inner: Vec<u8>) -> String {
        let reason = "AA23 reverted".to_owned();
        refusal_in_words(&FailedOpWithRevert { opIndex: U256::ZERO, reason, inner: inner.into() }.abi_encode()).unwrap()
    }

    #[test]
    fn an_exceeded_budget_keeps_the_text_that_tools_parse() {
        let exceeded = Module::BudgetExceeded { budget: U256::from(2), amount: U256::from(30), limit: U256::from(25) };
        let expected = "BudgetExceeded: the run would spend more than budget 2 of the session allows, 25 (counted: 30). A day's \
                        budget begins again at 00:00 UTC";
        assert_eq!(refusal_of_module(&exceeded.abi_encode()).unwrap(), expected);
    }

    #[test]
    fn an_exhausted_budget_is_explained() {
        let (budget, amount, limit) = (U256::from(2), U256::from(30), U256::from(25));
        let exceeded = Module::BudgetExceeded { budget, amount, limit }.abi_encode();
        for message in [refused(exceeded.clone()), refusal_in_words(&exceeded).unwrap()] {
            assert!(
                message.contains("budget 2") && message.contains("25") && message.contains("00:00 UTC"),
                "{message}"
            );
        }
        let account = Address::repeat_byte(1);
        assert!(refused(Module::SessionUnknown { account, sessionKey: account }.abi_encode()).contains("revoked"));
        let call = Module::CallOutOfLimits { index: U256::from(1), target: account }.abi_encode();
        assert!(refused(call).contains("call 1, to 0x0101"));
        let fee = Module::FeeOutOfLimits { fee: U256::from(9), limit: U256::from(8) }.abi_encode();
        assert!(refused(fee).contains("cost 9 wei, and the session allows 8"));
        assert_eq!(refused(Module::CallsMalformed {}.abi_encode()), "CallsMalformed");
    }

    #[test]
    fn the_entry_point_s_codes_have_a_meaning_and_other_data_has_none() {
        let failed =
            |reason: &str| refusal_in_words(&FailedOp { opIndex: U256::ZERO, reason: reason.into() }.abi_encode());
        assert!(failed("AA21 didn't pay prefund").unwrap().starts_with("AA21 didn't pay prefund: the account's"));
        assert_eq!(failed("new\ncode").unwrap(), "new code");
        assert!(refused(vec![1, 2]).contains("0x0102"));
        assert_eq!((refusal_in_words(&[1, 2, 3, 4]), refusal_in_words(&[])), (None, None));
        let selector = &alloy::primitives::keccak256("FailedCall()")[..4];
        assert!(refusal_in_words(selector).unwrap().contains("not have this function"));
    }
}
