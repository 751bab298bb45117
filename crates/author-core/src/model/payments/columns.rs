//! Finds a list's header, and the columns with its addresses and amounts.

use std::collections::BTreeSet;

use crate::model::payments::amounts::is_number;
use crate::model::payments::error::{Cause, Column, Mistake};
use crate::model::payments::records::{Record, resembles_address};

const ADDRESS_WORDS: [&str; 10] =
    ["address", "addr", "wallet", "recipient", "to", "payee", "receiver", "beneficiary", "account", "adresse"];
const AMOUNT_WORDS: [&str; 13] = [
    "amount", "salary", "pay", "payment", "payout", "wage", "wages", "value", "total", "sum", "betrag", "gehalt",
    "montant",
];
/// Words that leave an amount an amount. Others may not, as in "pay grade" or "annual salary".
const QUALIFIERS: [&str; 17] = [
    "net", "gross", "monthly", "weekly", "due", "to", "in", "token", "tokens", "usd", "usdc", "usdt", "dai", "eur",
    "eurc", "gbp", "chf",
];
const CURRENCY_NAMES: [&str; 3] = ["currency", "token", "asset"];
/// Columns for free text, where a number is more probably the rest of an amount.
const TEXT_WORDS: [&str; 8] = ["name", "note", "notes", "memo", "comment", "comments", "description", "remarks"];

/// The rows with payments, and their columns.
pub(super) struct Layout<'a> {
    pub header: Option<&'a Record>,
    pub rows: &'a [Record],
    pub address: usize,
    pub amount: usize,
    pub currency: Option<usize>,
}

impl<'a> Layout<'a> {
    pub(super) fn of(records: &'a [Record]) -> Result<Self, Mistake> {
        // A row with an address is never skipped as a title.
        let leading = &records[..records.iter().position(Record::has_address).unwrap_or(records.len())];
        let names = |record: &Record, known| record.filled().any(|cell| has_word(cell, known));
        let is_wide = |record: &Record| record.filled().count() > 1;
        let is_header = |record: &Record| is_wide(record) && !record.filled().any(is_number);
        let is_known = |record: &Record| names(record, &ADDRESS_WORDS[..]) && names(record, &AMOUNT_WORDS[..]);
        let known = leading.iter().position(|record| is_wide(record) && is_known(record));
        match known.or_else(|| leading.iter().position(is_header)) {
            Some(at) => Self::named(&records[at], &records[at + 1..]),
            None => Self::unnamed(records),
        }
    }

    fn named(header: &'a Record, rows: &'a [Record]) -> Result<Self, Mistake> {
        if rows.is_empty() {
            return Err(Cause::Empty.into());
        }
        let missing = |column| Cause::MissingColumn(column, header.filled().collect()).at(header.line);
        let find = |column, known: &[&str], fits: fn(&str) -> bool| {
            let named: Vec<usize> = (0..header.cells.len()).filter(|at| has_word(header.cell(*at), known)).collect();
            // The content tells a wallet's address from an email address, and a payment from its date.
            let filled = columns_with(rows, fits);
            let fitting: Vec<usize> = named.iter().copied().filter(|at| filled.contains(at)).collect();
            match if fitting.is_empty() { named.as_slice() } else { fitting.as_slice() } {
                [] => Err(missing(column)),
                [only] => Ok(*only),
                several => {
                    let names = several.iter().map(|at| header.cell(*at)).collect();
                    Err(Cause::AmbiguousColumn(column, names).at(header.line))
                }
            }
        };
        let address = find(Column::Address, &ADDRESS_WORDS, resembles_address)?;
        let amount = find(Column::Amount, &AMOUNT_WORDS, is_number)?;
        let is_harmless = |word: &String| AMOUNT_WORDS.contains(&word.as_str()) || QUALIFIERS.contains(&word.as_str());
        if !words(header.cell(amount)).iter().all(is_harmless) {
            return Err(missing(Column::Amount));
        }
        let currency = header.cells.iter().position(|name| CURRENCY_NAMES.contains(&name.to_lowercase().as_str()));
        Ok(Self { header: Some(header), rows, address, amount, currency })
    }

    fn unnamed(rows: &'a [Record]) -> Result<Self, Mistake> {
        let first = rows.first().ok_or(Cause::Empty)?;
        let find = |column, fits: fn(&str) -> bool| match Vec::from_iter(columns_with(rows, fits))[..] {
            [only] => Ok(only),
            _ => Err(Cause::NoHeader(column).at(first.line)),
        };
        let address = find(Column::Address, resembles_address)?;
        let amount = find(Column::Amount, is_number)?;
        Ok(Self { header: None, rows, address, amount, currency: None })
    }

    /// Whether the header expects no numbers in a column.
    pub(super) fn is_for_text(&self, column: usize) -> bool {
        self.header.is_some_and(|header| header.cell(column).is_empty() || has_word(header.cell(column), &TEXT_WORDS))
    }
}

/// The columns in which at least one cell fits.
fn columns_with(rows: &[Record], fits: fn(&str) -> bool) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    for (column, cell) in rows.iter().flat_map(|row| row.cells.iter().enumerate()) {
        if !found.contains(&column) && fits(cell) {
            found.insert(column);
        }
    }
    found
}

fn has_word(name: &str, known: &[&str]) -> bool {
    words(name).iter().any(|word| known.contains(&word.as_str()))
}

/// The words of a name such as `Wallet address`, `wallet_address` or `walletAddress`, in lower case.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lower_case = false;
    for c in name.chars() {
        if follows_lower_case && c.is_uppercase() {
            spaced.push(' ');
        }
        spaced.extend(c.to_lowercase());
        follows_lower_case = c.is_lowercase();
    }
    spaced.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}
