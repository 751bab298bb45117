//! Generates the script that pays a list. It contains only addresses and numbers.

use alloy::primitives::{Address, U256, U512, hex};

use crate::model::payments::list::List;

/// A change of either template gives its workflows a new hash, so that `publish` replaces them.
const READABLE: &str = include_str!("script.ts");
/// A third smaller, but slower, and people cannot check its rows.
const PACKED: &str = include_str!("packed.ts");
const DIGITS: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

#[derive(Debug, thiserror::Error)]
#[error(
    "`payments`: the list has {recipients} recipients, and the transaction that publishes it holds {fitting} with such \
     amounts (EIP-7825): split the list between workflows"
)]
pub(crate) struct TooLong {
    recipients: usize,
    fitting: usize,
}

pub(super) fn of(list: &List, always_packs: bool, max_code: usize) -> Result<String, TooLong> {
    // The zeros that all amounts end in are written once, which saves up to a third of the code.
    let power = |zeros: u8| U256::from(10).checked_pow(U256::from(zeros));
    let divides_all = |unit: &U256| list.amounts.values().all(|amount| (amount % unit).is_zero());
    let unit = (0..=list.decimals).map_while(power).take_while(divides_all).last().unwrap_or(U256::ONE);
    let rows = |row: fn(Address, U256) -> String| {
        Vec::from_iter(list.amounts.iter().map(|(recipient, amount)| row(*recipient, amount / unit)))
    };
    let filled = |template: &str, rows: &[String]| {
        template
            .replace("@TOKEN@", &hex::encode(list.token))
            .replace("@UNIT@", &unit.to_string())
            .replace("@DIGITS@", DIGITS)
            .replace("@ROWS@", &rows.join("\n"))
    };
    let readable = filled(READABLE, &rows(readable_row));
    if !always_packs && readable.len() <= max_code {
        return Ok(readable);
    }
    let rows = rows(packed_row);
    let packed = filled(PACKED, &rows);
    if packed.len() <= max_code {
        return Ok(packed);
    }
    // Any choice of that many rows must fit.
    let longest = rows.iter().map(String::len).max().unwrap_or_default();
    let room = max_code.saturating_sub(filled(PACKED, &[]).len());
    Err(TooLong { recipients: rows.len(), fitting: room / (longest + 1) })
}

/// Whether published code is such a script, which has work at every due time.
pub fn is_generated(code: &[u8]) -> bool {
    READABLE.split_once("@TOKEN@").is_some_and(|(beginning, _)| code.starts_with(beginning.as_bytes()))
}

fn readable_row(recipient: Address, amount: U256) -> String {
    format!("{} {amount}", hex::encode(recipient))
}

fn packed_row(recipient: Address, amount: U256) -> String {
    let number = U512::from_be_slice(&[&amount.to_be_bytes::<32>(), recipient.as_slice()].concat());
    number.to_base_be(DIGITS.len() as u64).map(|digit| char::from(DIGITS.as_bytes()[digit as usize])).collect()
}
