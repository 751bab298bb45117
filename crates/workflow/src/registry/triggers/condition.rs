//! Condition triggers: compare the result of a view function.
//!
//! The call is a read like any workflow's: at the slot's pin, with a fixed sender and gas. If it reverts or returns
//! too little data, the condition is false: that follows from the chain, and is the same for every operator.

use alloy::primitives::{Address, Bytes, I256, U256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::registry::WorkflowRegistry;

use super::MAX_TRIGGER_BYTES;

const WORD: usize = 32;

/// How to interpret the returned word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reading {
    /// As an unsigned integer; also for addresses, booleans and fixed bytes.
    Unsigned,
    /// As a signed integer.
    Signed,
    /// As the offset of bytes or a string.
    Dynamic,
}

/// How to compare it with the operand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Comparison {
    Equal,
    GreaterThan,
    LessThan,
    GreaterThanOrEqual,
    LessThanOrEqual,
    NotEqual,
    /// Equal to one of the operands.
    OneOf,
}

/// The comparisons, in the order of the registry's numbers.
const COMPARISONS: [Comparison; 7] = [
    Comparison::Equal,
    Comparison::GreaterThan,
    Comparison::LessThan,
    Comparison::GreaterThanOrEqual,
    Comparison::LessThanOrEqual,
    Comparison::NotEqual,
    Comparison::OneOf,
];
/// The readings, in the order of the registry's numbers.
const READINGS: [Reading; 3] = [Reading::Unsigned, Reading::Signed, Reading::Dynamic];

/// A call, and the condition for its result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Condition {
    pub chain_id: u64,
    pub target: Address,
    pub data: Bytes,
    /// Index of the returned head word to compare.
    pub position: u8,
    pub reading: Reading,
    pub comparison: Comparison,
    /// The operands: one, or several for [`Comparison::OneOf`].
    pub operands: Vec<Bytes>,
}

impl Condition {
    /// Parses a published condition trigger.
    ///
    /// # Errors
    /// When it is invalid, with the reason.
    pub fn parse(data: &[u8]) -> Result<Self, String> {
        if data.len() > MAX_TRIGGER_BYTES {
            return Err(format!("it has {} bytes, {MAX_TRIGGER_BYTES} are allowed", data.len()));
        }
        let published = WorkflowRegistry::ConditionTrigger::abi_decode_validate(data)
            .map_err(|_| "not abi.encode(ConditionTrigger)".to_owned())?;
        let reading = READINGS.get(usize::from(published.result)).copied();
        let comparison = COMPARISONS.get(usize::from(published.comparison)).copied();
        let condition = Self {
            chain_id: published.chainId,
            target: published.target,
            data: published.data,
            position: published.position,
            reading: reading.ok_or_else(|| format!("there is no result {}", published.result))?,
            comparison: comparison.ok_or_else(|| format!("there is no comparison {}", published.comparison))?,
            // Without the decoder's spare capacity.
            operands: published.operands.into_boxed_slice().into_vec(),
        };
        condition.check()?;
        Ok(condition)
    }

    fn check(&self) -> Result<(), String> {
        let ordered = matches!(
            self.comparison,
            Comparison::GreaterThan
                | Comparison::LessThan
                | Comparison::GreaterThanOrEqual
                | Comparison::LessThanOrEqual
        );
        if self.reading == Reading::Dynamic && ordered {
            return Err("bytes and strings cannot be ordered: compare them for equality".into());
        }
        let several = self.comparison == Comparison::OneOf;
        if self.operands.is_empty() || (self.operands.len() > 1 && !several) {
            return Err(format!(
                "{} operands, this comparison takes {}",
                self.operands.len(),
                if several { "one or more" } else { "one" }
            ));
        }
        if self.reading != Reading::Dynamic && self.operands.iter().any(|operand| operand.len() != WORD) {
            return Err("an operand is not a word of 32 bytes".into());
        }
        Ok(())
    }

    /// Encodes it for publication.
    ///
    /// # Errors
    /// When the registry or the operators would refuse it.
    pub fn published(&self) -> Result<Vec<u8>, String> {
        let number = |index: Option<usize>| index.and_then(|index| u8::try_from(index).ok()).unwrap_or(u8::MAX);
        let data = WorkflowRegistry::ConditionTrigger {
            chainId: self.chain_id,
            target: self.target,
            data: self.data.clone(),
            position: self.position,
            result: number(READINGS.iter().position(|reading| *reading == self.reading)),
            comparison: number(COMPARISONS.iter().position(|comparison| *comparison == self.comparison)),
            operands: self.operands.clone(),
        }
        .abi_encode();
        Self::parse(&data).map(|_| data)
    }

    /// Whether the call's result satisfies the condition.
    #[must_use]
    pub fn holds(&self, returned: &[u8]) -> bool {
        let Some(word) = word_at(returned, usize::from(self.position) * WORD) else { return false };
        let found = match self.reading {
            Reading::Unsigned | Reading::Signed => word,
            Reading::Dynamic => match bytes_at(returned, word) {
                Some(bytes) => bytes,
                None => return false,
            },
        };
        let Some(operand) = self.operands.first() else { return false };
        match self.comparison {
            Comparison::Equal => found == operand.as_ref(),
            Comparison::NotEqual => found != operand.as_ref(),
            Comparison::OneOf => self.operands.iter().any(|operand| found == operand.as_ref()),
            Comparison::GreaterThan => self.order(found, operand).is_gt(),
            Comparison::LessThan => self.order(found, operand).is_lt(),
            Comparison::GreaterThanOrEqual => self.order(found, operand).is_ge(),
            Comparison::LessThanOrEqual => self.order(found, operand).is_le(),
        }
    }

    /// Orders two words by value. Both are words, because bytes cannot be ordered.
    fn order(&self, found: &[u8], operand: &[u8]) -> std::cmp::Ordering {
        let found = U256::from_be_slice(found);
        let operand = U256::from_be_slice(operand);
        match self.reading {
            Reading::Signed => I256::from_raw(found).cmp(&I256::from_raw(operand)),
            _ => found.cmp(&operand),
        }
    }
}

fn word_at(returned: &[u8], at: usize) -> Option<&[u8]> {
    returned.get(at..at.checked_add(WORD)?)
}

/// The bytes at an offset, in ABI encoding: a length, then the content.
fn bytes_at<'a>(returned: &'a [u8], offset: &[u8]) -> Option<&'a [u8]> {
    let offset = usize::try_from(U256::from_be_slice(offset)).ok()?;
    let length = usize::try_from(U256::from_be_slice(word_at(returned, offset)?)).ok()?;
    let start = offset.checked_add(WORD)?;
    returned.get(start..start.checked_add(length)?)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use proptest::prelude::*;

    fn condition(reading: Reading, comparison: Comparison, operands: Vec<Vec<u8>>) -> Condition {
        Condition {
            chain_id: 1,
            target: Address::repeat_byte(1),
            data: vec![1, 2, 3, 4].into(),
            position: 0,
            reading,
            comparison,
            operands: operands.into_iter().map(Bytes::from).collect(),
        }
    }

    fn word(number: i64) -> Vec<u8> {
        I256::try_from(number).unwrap().to_be_bytes::<32>().to_vec()
    }

    #[test]
    fn every_comparison_means_what_it_says() {
        for (comparison, held) in [
            (Comparison::Equal, [false, true, false]),
            (Comparison::NotEqual, [true, false, true]),
            (Comparison::GreaterThan, [false, false, true]),
            (Comparison::GreaterThanOrEqual, [false, true, true]),
            (Comparison::LessThan, [true, false, false]),
            (Comparison::LessThanOrEqual, [true, true, false]),
            (Comparison::OneOf, [false, true, false]),
        ] {
            let condition = condition(Reading::Unsigned, comparison, vec![word(5)]);
            assert_eq!([4, 5, 6].map(|found| condition.holds(&word(found))), held, "{comparison:?}");
        }
        let one_of = condition(Reading::Unsigned, Comparison::OneOf, vec![word(1), word(3)]);
        assert_eq!([1, 2, 3].map(|found| one_of.holds(&word(found))), [true, false, true]);
    }

    #[test]
    fn a_sign_counts_only_where_it_is_one() {
        let above = |reading| condition(reading, Comparison::GreaterThan, vec![word(5)]);
        assert!(!above(Reading::Signed).holds(&word(-1)) && above(Reading::Unsigned).holds(&word(-1)));
        assert!(condition(Reading::Signed, Comparison::LessThan, vec![word(-5)]).holds(&word(-6)));
    }

    #[test]
    fn strings_are_compared_by_what_they_hold() {
        let returned = ("open".to_owned(), U256::from(7)).abi_encode_params();
        let is = |text: &str| condition(Reading::Dynamic, Comparison::Equal, vec![text.into()]).holds(&returned);
        assert!(is("open") && !is("closed") && !is("open\0"));
        let mut second = condition(Reading::Unsigned, Comparison::Equal, vec![word(7)]);
        second.position = 1;
        assert!(second.holds(&returned));
        second.position = 9;
        assert!(!second.holds(&returned), "the answer has no such word");
    }

    #[test]
    fn a_short_result_fails_even_an_inequality() {
        for comparison in COMPARISONS {
            let condition = condition(Reading::Unsigned, comparison, vec![word(5)]);
            assert!(!condition.holds(&[]) && !condition.holds(&word(5)[..31]), "{comparison:?}");
        }
        let unequal = condition(Reading::Dynamic, Comparison::NotEqual, vec![b"a".to_vec()]);
        let far = U256::MAX.to_be_bytes::<32>();
        assert!(!unequal.holds(&far) && !unequal.holds(&[word(32), far.to_vec()].concat()));
    }

    #[test]
    fn an_invalid_comparison_is_refused() {
        for (condition, cause) in [
            (condition(Reading::Dynamic, Comparison::LessThan, vec![word(1)]), "cannot be ordered"),
            (condition(Reading::Unsigned, Comparison::Equal, vec![]), "0 operands"),
            (condition(Reading::Unsigned, Comparison::Equal, vec![word(1), word(2)]), "2 operands"),
            (condition(Reading::Unsigned, Comparison::Equal, vec![vec![1]]), "32 bytes"),
            (condition(Reading::Dynamic, Comparison::Equal, vec![vec![1; 1_400]]), "1536"),
        ] {
            let error = condition.published().unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
    }

    proptest! {
        #[test]
        fn a_published_trigger_round_trips(kind in 0usize..3, comparison in 0usize..7, position: u8, words in proptest::collection::vec(any::<[u8; 32]>(), 1..4)) {
            let operands = if comparison == 6 { words.len() } else { 1 };
            let mut some = condition(READINGS[kind], COMPARISONS[comparison], words.iter().take(operands).map(|word| word.to_vec()).collect());
            some.position = position;
            match some.published() {
                Ok(data) => prop_assert_eq!(Condition::parse(&data).unwrap(), some),
                Err(error) => prop_assert!(error.contains("cannot be ordered")),
            }
        }

        #[test]
        fn junk_never_panics(data in proptest::collection::vec(any::<u8>(), 0..600)) {
            let _condition = Condition::parse(&data);
        }

        #[test]
        fn arbitrary_results_never_panic(returned in proptest::collection::vec(any::<u8>(), 0..200), position: u8, kind in 0usize..3, comparison in 0usize..7) {
            let mut some = condition(READINGS[kind], COMPARISONS[comparison], vec![word(1)]);
            some.position = position;
            let _holds = some.holds(&returned);
        }

        #[test]
        fn numbers_are_ordered_as_numbers(found: i64, operand: i64) {
            let holds = |comparison| condition(Reading::Signed, comparison, vec![word(operand)]).holds(&word(found));
            prop_assert_eq!(holds(Comparison::GreaterThan), found > operand);
            prop_assert_eq!(holds(Comparison::LessThanOrEqual), found <= operand);
        }
    }
}
