//! Why a run has no operation.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolError;
use ditto_chain::bindings::EntryPoint::{FailedOp, FailedOpWithRevert};
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_protocol::verdict::Reason;
use ditto_workflow::decode_revert;
use ditto_workflow::policy::Breach;
use ditto_workflow::state::DirectSave;

use crate::diagnostic::Code;
use crate::list::{Key, MAX_ITEMS};

/// The EntryPoint's codes for a paymaster that is not deployed, reverts, or rejects the signature.
const PAYMASTER_REFUSALS: [&str; 3] = ["AA30", "AA33", "AA34"];

/// A reason that follows from the pins, so that all operators find it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The script threw, broke a limit, or returned something invalid. Holds the outcome's name.
    #[error("the script ends with `{0}`")]
    Script(&'static str),
    #[error("a list of items needs a workflow without `overlap`")]
    ItemsUnknown,
    /// Plain calls have no keys, so they could repeat what the run has paid.
    #[error("some of the run's items have executed, so the script must return `items` until the run ends")]
    ItemsExpected,
    /// Keys that depend on the slot would pay the first items again and again.
    #[error("the list has none of the items that have executed, and is no shorter; a key must not change during a run")]
    KeysChanged,
    #[error("the run has handled {MAX_ITEMS} items, which is the most that it may")]
    TooManyItems,
    #[error("the account has no such session")]
    NoSession,
    #[error("the session is not open for as long as the operation would be valid: it is paused, or ends too soon")]
    SessionClosed,
    #[error(transparent)]
    SavesState(DirectSave),
    #[error(transparent)]
    Policy(Breach),
    /// In wei per gas.
    #[error("the policy's fee cap is below what the chain asks now")]
    FeeCap { cap: u128, needed: u128 },
    #[error("call {index}: the session's limits do not allow its arguments")]
    OutOfLimits { index: usize },
    /// `budget` counts from 1. Without one, the limit is the policy's `max_value`.
    #[error("the run would spend {amount}, and {} allows {most} for all of its operations", limit_name(*budget))]
    RunLimit { budget: Option<usize>, amount: U256, most: U256, fits_new_run: bool },
    #[error("the calls are larger than an operation may be: {bytes} bytes, of at most {MAX_CALL_DATA}")]
    CallData { bytes: usize },
    #[error("the operation does not fit into one transaction: it needs {gas} gas, of at most {most}")]
    Transaction { gas: u64, most: u64 },
    /// The calls failed with `gas`.
    #[error("{}", describe_revert(data, *gas))]
    Reverts { data: Bytes, gas: u64 },
    /// The EntryPoint refuses the operation.
    #[error("{}", decode_revert(data))]
    Validation { data: Bytes },
    #[error("token {token} returns false")]
    ReturnsFalse { token: Address },
    /// Without a token, ether is missing. `payer` is the address from which the account takes the tokens.
    #[error("{}", describe_missing_funds(*token, *payer))]
    LacksFunds { token: Option<Address>, payer: Option<Address> },
    #[error("token {token} refuses every transfer of the account; it may be paused")]
    TokenStopped { token: Address },
    /// The run cannot get past this item or event.
    #[error("{}: {cause}", subject(key))]
    At { key: Key, cause: Box<Self> },
}

impl Refusal {
    /// The reason with which attesters reject the operation.
    #[must_use]
    pub fn reason(&self) -> Reason {
        match self.cause() {
            Self::Script(_) | Self::ItemsUnknown | Self::ItemsExpected | Self::KeysChanged | Self::TooManyItems => {
                Reason::Threw
            }
            Self::NoSession | Self::SessionClosed => Reason::Session,
            Self::SavesState(_)
            | Self::Policy(_)
            | Self::FeeCap { .. }
            | Self::OutOfLimits { .. }
            | Self::RunLimit { .. }
            | Self::CallData { .. }
            | Self::Transaction { .. } => Reason::Policy,
            Self::Reverts { .. }
            | Self::Validation { .. }
            | Self::ReturnsFalse { .. }
            | Self::LacksFunds { .. }
            | Self::TokenStopped { .. }
            | Self::At { .. } => Reason::Reverts,
        }
    }

    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Script(_) | Self::ItemsUnknown => Code::ScriptFails,
            Self::ItemsExpected => Code::ItemsExpected,
            Self::KeysChanged => Code::KeysChanged,
            Self::TooManyItems => Code::TooManyItems,
            Self::NoSession => Code::NoSession,
            Self::SessionClosed => Code::SessionClosed,
            Self::Policy(Breach::Gas { .. }) => Code::CallGas,
            Self::SavesState(_) | Self::Policy(_) => Code::Policy,
            Self::FeeCap { .. } => Code::FeeCap,
            Self::OutOfLimits { .. } => Code::OutOfLimits,
            Self::RunLimit { .. } => Code::RunLimit,
            Self::CallData { .. } | Self::Transaction { .. } => Code::TooLarge,
            Self::Reverts { .. } => Code::Reverts,
            Self::Validation { .. } => Code::Validation,
            Self::ReturnsFalse { .. } => Code::ReturnsFalse,
            Self::LacksFunds { .. } => Code::LacksFunds,
            Self::TokenStopped { .. } => Code::TokenStopped,
            Self::At { cause, .. } => cause.code(),
        }
    }

    /// The refusal without the item or event at which it occurred.
    #[must_use]
    pub fn cause(&self) -> &Self {
        match self {
            Self::At { cause, .. } => cause.cause(),
            other => other,
        }
    }

    pub(crate) fn at(self, key: Key) -> Self {
        Self::At { key, cause: Box::new(self) }
    }

    /// Whether an operation with fewer calls may avoid it.
    #[must_use]
    pub fn depends_on_calls(&self) -> bool {
        match self.cause() {
            Self::FeeCap { .. } | Self::Policy(Breach::Unreadable | Breach::Paymaster(_)) => false,
            Self::Validation { data } => !is_paymasters_refusal(data),
            _ => matches!(self.reason(), Reason::Policy | Reason::Reverts),
        }
    }

    /// Whether the cause may be that the calls are too many for one operation. Running out of gas leaves no revert data.
    #[must_use]
    pub fn may_be_of_size(&self) -> bool {
        match self {
            Self::Reverts { data, .. } => data.is_empty(),
            Self::Validation { .. } => true,
            other => other.excess().is_some(),
        }
    }

    /// The limit and the amount that exceeds it, if the amount grows with the calls.
    pub(crate) fn excess(&self) -> Option<(u64, u64)> {
        match *self {
            Self::Policy(Breach::Gas { gas, cap }) => Some((u64::try_from(cap).unwrap_or(u64::MAX), gas)),
            Self::CallData { bytes } => Some((MAX_CALL_DATA as u64, bytes as u64)),
            Self::Transaction { gas, most } => Some((most, gas)),
            _ => None,
        }
    }
}

/// Whether a paymaster refuses an operation, or has no code. Nobody would pay for the script's runs with fewer events.
fn is_paymasters_refusal(data: &[u8]) -> bool {
    let reason = FailedOp::abi_decode(data).map(|failed| failed.reason);
    let reason = reason.or_else(|_| FailedOpWithRevert::abi_decode(data).map(|failed| failed.reason));
    data.is_empty() || reason.is_ok_and(|reason| PAYMASTER_REFUSALS.iter().any(|code| reason.starts_with(code)))
}

fn limit_name(budget: Option<usize>) -> String {
    budget.map_or("`max_value`".to_owned(), |budget| format!("budget {budget}"))
}

fn describe_missing_funds(token: Option<Address>, payer: Option<Address>) -> String {
    match (token, payer) {
        (None, _) => "the account lacks ether".to_owned(),
        (Some(token), None) => format!("the account lacks funds in token {token}"),
        (Some(token), Some(payer)) => {
            format!("{payer}, the run's only payer, lacks funds or an allowance in token {token}")
        }
    }
}

fn subject(key: &Key) -> String {
    if key.is_opening() { "the calls before the items".to_owned() } else { format!("at {:?}", key.to_string()) }
}

/// Running out of gas leaves no revert data.
fn describe_revert(data: &Bytes, gas: u64) -> String {
    if data.is_empty() {
        return format!("a call reverts without a reason, or the calls need more than {gas} gas");
    }
    decode_revert(data)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_without_data_names_the_gas_cap() {
        assert!(describe_revert(&Bytes::new(), 5_000).ends_with("more than 5000 gas"));
        assert_eq!(describe_revert(&Bytes::from_static(&[1, 2]), 5_000), "0x0102");
    }
}
