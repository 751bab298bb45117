//! Limits a `bytes` argument to calls of one function: `where.data = { call = "increase(uint256)" }`.
//!
//! The module compares words at fixed positions, whereas the called contract follows the argument's offset. So the
//! offset is fixed too. Otherwise a call could show the selector to the module, and keep its real data elsewhere.

use alloy::dyn_abi::DynSolType;
use alloy::json_abi::Param;
use alloy::primitives::{FixedBytes, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::ArgumentRule;
use serde_json::Value;

use crate::model::document::head_words;
use crate::model::limits::{Allowed, Argument, Bound, ETHER, kinds_of};
use crate::model::manifest::{function, selector_of};

/// A selector is the first four bytes of its word, and these bits follow it.
const BITS_AFTER_SELECTOR: usize = 224;
/// Shorter data would reach the fallback function, with the selector only in its padding.
const SELECTOR_BYTES: u64 = 4;

/// The function that a `bytes` argument must call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InnerCall {
    /// Index of the word with the argument's offset.
    pub offset_word: u16,
    /// Index of the word with its length. Its data follows.
    length_word: u16,
    pub selector: FixedBytes<4>,
}

impl InnerCall {
    /// The bounds on the offset, the length and the first word of the data.
    pub(super) fn rules(&self) -> [ArgumentRule; 3] {
        let offset = U256::from(self.length_word) * U256::from(32);
        let least = U256::from_be_slice(self.selector.as_slice()) << BITS_AFTER_SELECTOR;
        let most = least | ((U256::ONE << BITS_AFTER_SELECTOR) - U256::ONE);
        [
            ArgumentRule { number: self.offset_word, least: offset, most: offset },
            ArgumentRule { number: self.length_word, least: U256::from(SELECTOR_BYTES), most: U256::MAX },
            ArgumentRule { number: self.length_word.saturating_add(1), least, most },
        ]
    }

    /// Splits a rule's bounds from the chain into such a limit, if they contain one, and the others.
    pub(crate) fn split(arguments: &[ArgumentRule]) -> (Option<Self>, Vec<ArgumentRule>) {
        let call = arguments.array_windows().find_map(|three @ [offset, length, data]| {
            let selector = FixedBytes(*data.least.to_be_bytes::<32>().first_chunk()?);
            let call = Self { offset_word: offset.number, length_word: length.number, selector };
            (call.rules() == *three).then_some(call)
        });
        let is_other = |rule: &&ArgumentRule| call.as_ref().is_none_or(|call| !call.rules().contains(rule));
        let others = arguments.iter().filter(is_other).cloned().collect();
        (call, others)
    }
}

/// Reads the bound of the `bytes` argument with index `at`, which the author calls `name`.
pub(super) fn bound(inputs: &[Param], at: usize, name: &str, value: &Value) -> Result<Bound, String> {
    let table = value.as_object().filter(|table| table.len() == 1);
    let Some(written) = table.and_then(|table| table.get("call")?.as_str()) else {
        return Err(format!(
            "`{name}` is a bytes, which has no fixed length. The contract can only check which function it calls: write \
             for example {{ call = \"increase(uint256)\" }}"
        ));
    };
    let selector = selector_of(written)?;
    let kinds = kinds_of(inputs)?;
    if kinds[..at].iter().any(DynSolType::is_dynamic) {
        return Err(format!(
            "an argument before `{name}` has no fixed length, so the contract cannot know where its data begins"
        ));
    }
    let position = |kinds: &[DynSolType]| {
        let words = kinds.iter().map(head_words).fold(0, usize::saturating_add);
        let word = u16::try_from(words).ok().filter(|word| *word < ETHER - 1);
        word.ok_or("there is too much before it: the contract counts up to 65,534 words")
    };
    let call = InnerCall { offset_word: position(&kinds[..at])?, length_word: position(&kinds)?, selector };
    let argument = Argument { name: name.to_owned(), kind: DynSolType::Bytes, word: call.offset_word };
    let signature = function(written).map_or_else(|| format!("function {selector}"), |function| function.signature());
    Ok(Bound { argument, allowed: Allowed::Call { call, signature } })
}
