//! Generates the script that pays a list. It contains only addresses, numbers and ids, which can be read back.

use alloy::primitives::{Address, U256, U512, hex};
use serde_json::{Value, json};

use crate::model::payments::list::List;
pub(crate) use crate::model::payments::rows::{Row, Rows};

/// A change of either template gives its workflows a new hash, so that `publish` replaces them.
const READABLE: &str = include_str!("script.ts");
/// A third smaller, but slower, and people cannot check its rows.
const PACKED: &str = include_str!("packed.ts");
const DIGITS: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
/// The script of a list with ids declares them at its end, and returns them as the items' keys.
const IDS: &str = "const IDS = ";
const BY_ADDRESS: &str = "return { items };";
const BY_ID: &str = "return { items: items.map(({ calls }, row) => ({ key: String(IDS[row]), calls })) };";

#[derive(Debug, thiserror::Error)]
#[error(
    "`payments`: the list has {recipients} recipients, and the transaction that publishes it holds {fitting} with such \
     amounts (EIP-7825): split the list between workflows"
)]
pub(crate) struct TooLong {
    recipients: usize,
    fitting: usize,
}

/// Generates the readable script, or the packed one if that is requested or the readable one exceeds `max_code` bytes.
pub(super) fn generate(list: &List, always_packs: bool, max_code: usize) -> Result<String, TooLong> {
    // The zeros that all amounts end in are written once, which saves up to a third of the code.
    let power = |zeros: u8| U256::from(10).checked_pow(U256::from(zeros));
    let rows = &list.payments.rows;
    let divides_all = |unit: &U256| rows.iter().all(|row| (row.amount % unit).is_zero());
    let unit = (0..=list.decimals).map_while(power).take_while(divides_all).last().unwrap_or(U256::ONE);
    let readable = fill_template(&list.payments, unit, false);
    if !always_packs && readable.len() <= max_code {
        return Ok(readable);
    }
    let packed = fill_template(&list.payments, unit, true);
    if packed.len() <= max_code {
        return Ok(packed);
    }
    // Count by the largest row, so that any `fitting` rows fit.
    let size = |row: &Row| {
        let id = if row.has_id() { json!(row.key.to_string()).to_string().len() + 1 } else { 0 };
        packed_row(row.recipient, row.amount / unit).len() + 1 + id
    };
    let room = max_code.saturating_sub(packed.len().saturating_sub(rows.iter().map(size).sum()));
    Err(TooLong { recipients: rows.len(), fitting: room / rows.iter().map(size).max().unwrap_or(1) })
}

fn fill_template(payments: &Rows, unit: U256, is_packed: bool) -> String {
    let template = if is_packed { PACKED } else { READABLE };
    let line = if is_packed { packed_row } else { readable_row };
    let lines = Vec::from_iter(payments.rows.iter().map(|row| line(row.recipient, row.amount / unit)));
    let code = template
        .replace("@TOKEN@", &hex::encode(payments.token))
        .replace("@UNIT@", &unit.to_string())
        .replace("@DIGITS@", DIGITS)
        .replace("@ROWS@", &lines.join("\n"));
    if !payments.has_ids() {
        return code;
    }
    let ids: Value = payments.rows.iter().map(|row| row.key.to_string()).collect();
    format!("{}\n{IDS}{ids};\n", code.replace(BY_ADDRESS, BY_ID))
}

/// The rows that published code pays. `None` unless it is exactly the script for those rows.
pub(crate) fn read(code: &[u8]) -> Option<Rows> {
    if !is_generated(code) {
        return None;
    }
    let code = std::str::from_utf8(code).ok()?;
    let between = |start: &str, end: &str| Some(code.split_once(start)?.1.split_once(end)?.0);
    let token = between("` = \"", "\"")?.parse().ok()?;
    let unit = between("UNIT = BigInt(\"", "\"")?.parse::<U256>().ok().filter(|unit| !unit.is_zero())?;
    let ids: Vec<String> = serde_json::from_str(between(IDS, ";\n").unwrap_or("[]")).ok()?;
    let lines = between("ROWS = `\n", "`")?;
    let is_packed = !lines.contains(' ');
    let rows = lines.lines().enumerate().map(|(at, line)| {
        let (recipient, amount) = read_row(line)?;
        Some(Row::new(ids.get(at).map(String::as_str), recipient, amount.checked_mul(unit)?))
    });
    let payments = Rows { token, rows: rows.collect::<Option<_>>()? };
    (fill_template(&payments, unit, is_packed) == code).then_some(payments)
}

fn read_row(line: &str) -> Option<(Address, U256)> {
    if let Some((recipient, amount)) = line.split_once(' ') {
        return recipient.parse().ok().zip(amount.parse().ok());
    }
    let digits: Option<Vec<u64>> = line.chars().map(|digit| Some(DIGITS.find(digit)? as u64)).collect();
    let bytes = U512::from_base_be(DIGITS.len() as u64, digits?).ok()?.to_be_bytes::<64>();
    let (amount, recipient) = bytes.split_last_chunk::<20>()?;
    Some((Address::new(*recipient), U256::from_be_bytes(*amount.last_chunk::<32>()?)))
}

/// Whether published code is such a script, which has work at every due time.
pub(crate) fn is_generated(code: &[u8]) -> bool {
    READABLE.split_once("@TOKEN@").is_some_and(|(beginning, _)| code.starts_with(beginning.as_bytes()))
}

fn readable_row(recipient: Address, amount: U256) -> String {
    format!("{} {amount}", hex::encode(recipient))
}

fn packed_row(recipient: Address, amount: U256) -> String {
    let number = U512::from_be_slice(&[&amount.to_be_bytes::<32>(), recipient.as_slice()].concat());
    number.to_base_be(DIGITS.len() as u64).map(|digit| char::from(DIGITS.as_bytes()[digit as usize])).collect()
}

/// Whether any script's code may return a list. Only a run would tell for certain.
pub(crate) fn may_return_list(code: &[u8]) -> bool {
    String::from_utf8_lossy(code).contains("items")
}
