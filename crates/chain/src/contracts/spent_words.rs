//! Reads words of the validator module's bitmap of executions. Each caller sends the call in its own way.

use std::ops::Range;

use alloy::primitives::{Address, U256};
use ditto_protocol::task::{Region, WorkflowId};

use crate::RpcError;
use crate::contracts::bindings::validator_module::DittoValidatorModule::spentWordsCall;

/// Most words of one call: at 2,100 gas for each (EIP-2929), a sixth of the gas that a call may use.
pub const MAX_SPENT_WORDS: u64 = 2_048;

/// The call for the words with these indexes in a workflow's region.
#[must_use]
pub fn spent_words_call(account: Address, workflow: WorkflowId, region: Region, words: Range<u64>) -> spentWordsCall {
    spentWordsCall { account, first: region.word(workflow, words.start), count: U256::from(words.end - words.start) }
}

/// The answer to `call`, if it is complete. A missing word would otherwise read as "not executed".
///
/// # Errors
/// When it has another number of words.
pub fn complete_spent_words(chain: u64, call: &spentWordsCall, answer: Vec<U256>) -> Result<Vec<U256>, RpcError> {
    if U256::from(answer.len()) != call.count {
        return Err(RpcError::shape(chain, format!("spentWords() of {} words gave {}", call.count, answer.len())));
    }
    Ok(answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_of_another_length_is_refused() {
        let call = spent_words_call(Address::ZERO, 1, Region::Whole, 5..8);
        let is_accepted = |words| complete_spent_words(1, &call, vec![U256::ZERO; words]).is_ok();
        assert_eq!([2, 3, 4].map(is_accepted), [false, true, false]);
    }
}
