//! `CallSequence`, with which performers and submitters simulate operations' calls in order.

use alloy::primitives::{Bytes, U256};
use ditto_chain::{CallSequence, StepResult};

use super::{State, operation, token};

/// The answer to `run`. Like a dry run, it does not show the failures that happen only in blocks.
pub(super) fn run(state: &State, call: &CallSequence::runCall) -> Bytes {
    let mut exchange = state.exchange;
    let mut results = Vec::new();
    for step in &call.steps {
        let calls = operation::read(&step.callData).calls;
        let has_gas = calls.is_empty() || step.callGas >= U256::from(token::call_gas(&calls));
        let result = if state.next_sequence(step.account, step.nonce >> 64) > step.nonce.as_limbs()[0] {
            StepResult::NonceUsed
        } else if has_gas && !state.payer(step.account).reverts(&calls, None) && exchange.trade(&calls) {
            StepResult::Succeeds
        } else {
            StepResult::Reverts
        };
        results.push(result as u8);
        if call.untilSuccess && result == StepResult::Succeeds {
            break;
        }
    }
    results.into()
}
