//! Generates the script that pays a list. It contains only addresses and numbers.

use alloy::primitives::{U256, hex};

use crate::model::payments::list::List;

/// A change gives every such workflow a new hash, so that `publish` replaces it.
const TEMPLATE: &str = include_str!("script.ts");

pub(super) fn of(list: &List) -> String {
    // The zeros that all amounts end in are written once, which saves up to a third of the code.
    let power = |zeros: u8| U256::from(10).checked_pow(U256::from(zeros));
    let divides_all = |unit: &U256| list.amounts.values().all(|amount| (amount % unit).is_zero());
    let unit = (0..=list.decimals).map_while(power).take_while(divides_all).last().unwrap_or(U256::ONE);
    let row = |(recipient, amount): (_, &U256)| format!("{} {}", hex::encode(recipient), amount / unit);
    let rows: Vec<String> = list.amounts.iter().map(row).collect();
    TEMPLATE
        .replace("@TOKEN@", &hex::encode(list.token))
        .replace("@UNIT@", &unit.to_string())
        .replace("@ROWS@", &rows.join("\n"))
}
