//! Finds a list's header, and what its columns mean.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;

use crate::model::payments::amounts::{is_digits, is_number};
use crate::model::payments::currency;
use crate::model::payments::error::{Cause, Cells, Column, Mistake};
use crate::model::payments::names::{has_word, is_same, may_be_status, words};
use crate::model::payments::records::{Record, resembles_address};

const ADDRESS_WORDS: [&str; 10] =
    ["address", "addr", "wallet", "recipient", "to", "payee", "receiver", "beneficiary", "account", "adresse"];
const AMOUNT_WORDS: [&str; 13] = [
    "amount", "salary", "pay", "payment", "payout", "wage", "wages", "value", "total", "sum", "betrag", "gehalt",
    "montant",
];
/// Words that do not change the meaning of an amount column. Others may, as in "pay grade" or "annual salary".
const QUALIFIERS: [&str; 9] = ["net", "gross", "monthly", "weekly", "due", "to", "in", "token", "tokens"];
/// Among several columns of numbers, only one with such a name is paid. Net pay is right for a salary, but not for an invoice.
const PLAIN_AMOUNT_WORDS: [&str; 3] = ["amount", "betrag", "montant"];
/// Beside such a column, the amount may be that before deductions or additions. Examples are "take-home" and "to pay".
const RESULT_WORDS: [&str; 14] = [
    "net",
    "netto",
    "neto",
    "after",
    "auszahlung",
    "zahlbetrag",
    "home",
    "to",
    "total",
    "sum",
    "payable",
    "payout",
    "due",
    "final",
];
/// Columns whose numbers are no money.
const LABEL_WORDS: [&str; 10] = ["id", "no", "nr", "number", "index", "row", "phone", "zip", "date", "decimals"];
const CURRENCY_WORDS: [&str; 12] = [
    "currency",
    "ccy",
    "cur",
    "curr",
    "denomination",
    "token",
    "asset",
    "coin",
    "symbol",
    "währung",
    "devise",
    "moneda",
];
/// Columns for free text, where a number is more probably the rest of an amount.
const TEXT_WORDS: [&str; 8] = ["name", "note", "notes", "memo", "comment", "comments", "description", "remarks"];

/// What the author says about a file's columns, by their names.
#[derive(Clone, Debug, Default)]
pub(crate) struct Choices {
    /// The column with the rows' keys.
    pub id: Option<String>,
    /// Each is `COLUMN=VALUE`. A row is paid only if each of these columns has one of its values.
    pub pay_if: Vec<String>,
    /// Columns that do not decide who is paid, although they may seem to.
    pub ignored: Vec<String>,
}

/// The rows with payments, and their columns.
pub(super) struct Layout<'a> {
    pub titles: &'a [Record],
    pub header: Option<&'a Record>,
    pub rows: &'a [Record],
    pub address: usize,
    pub amount: usize,
    pub id: Option<usize>,
    /// The columns that say what is paid.
    pub checked: BTreeMap<usize, Role>,
    /// The columns that say who is paid, with the values to pay.
    pub pay_if: BTreeMap<usize, Vec<&'a str>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// A currency's name, or a token's symbol or address.
    Currency,
    TokenAddress,
    TokenType,
    Decimals,
    Chain,
}

/// The names of a file's columns, by their use.
#[derive(Debug, Serialize)]
pub(crate) struct Columns {
    address: String,
    amount: String,
    id: Option<String>,
    pay_if: Vec<String>,
    checked: Vec<String>,
    ignored: Vec<String>,
}

impl<'a> Layout<'a> {
    /// Finds the header and the columns.
    pub(super) fn detect(records: &'a [Record], choices: &'a Choices) -> Result<Self, Mistake> {
        let id = choices.id.as_deref();
        // A row with an address is never skipped as a title.
        let leading = &records[..records.iter().position(Record::has_address).unwrap_or(records.len())];
        let names = |record: &Record, words| record.filled().any(|cell| has_word(cell, words));
        let is_wide = |record: &Record| record.filled().count() > 1;
        let is_header = |record: &Record| is_wide(record) && !record.filled().any(is_number);
        let names_both_columns =
            |record: &Record| names(record, &ADDRESS_WORDS[..]) && names(record, &AMOUNT_WORDS[..]);
        let recognized = leading.iter().position(|record| is_wide(record) && names_both_columns(record));
        let mut layout = match recognized.or_else(|| leading.iter().position(is_header)) {
            Some(at) => Self { titles: &records[..at], ..Self::with_header(&records[at], &records[at + 1..], id)? },
            None => Self::without_header(records, id)?,
        };
        layout.checked = layout.others().filter_map(|at| Some((at, layout.role(at)?))).collect();
        for condition in &choices.pay_if {
            let (name, value) =
                condition.split_once('=').ok_or_else(|| Cause::NotACondition(condition.as_str().into()))?;
            let column = layout.status_column(name)?;
            layout.pay_if.entry(column).or_default().push(value);
        }
        Ok(layout)
    }

    fn new(rows: &'a [Record], address: usize, amount: usize) -> Self {
        let checked = BTreeMap::new();
        Self { titles: &[], header: None, rows, address, amount, id: None, checked, pay_if: BTreeMap::new() }
    }

    fn with_header(header: &'a Record, rows: &'a [Record], id: Option<&str>) -> Result<Self, Mistake> {
        if rows.is_empty() {
            return Err(Cause::Empty.into());
        }
        // A name that did not decode is the likeliest reason why a column is not found.
        let undecoded = || (0..header.cells.len()).find_map(|at| header.needed(at).err());
        let in_header = |cause: Cause| undecoded().unwrap_or(cause).at(header.line);
        let id = id.map(|name| id_column(header, name)).transpose().map_err(in_header)?;
        let address = address_column(header, rows).map_err(in_header)?;
        let amount = amount_column(header, rows, id).map_err(in_header)?;
        Ok(Self { header: Some(header), id, ..Self::new(rows, address, amount) })
    }

    fn without_header(rows: &'a [Record], id: Option<&str>) -> Result<Self, Mistake> {
        let first = rows.first().ok_or(Cause::Empty)?;
        if let Some(name) = id {
            return Err(Cause::NoIdColumn(name.into(), first.filled().collect()).at(first.line));
        }
        let find = |column, fits: fn(&str) -> bool| match Vec::from_iter(columns_with(rows, fits))[..] {
            [only] => Ok(only),
            _ => Err(Cause::NoHeader(column).at(first.line)),
        };
        let address = find(Column::Address, resembles_address)?;
        let amount = find(Column::Amount, is_number)?;
        // Whole numbers before the address may be row ids, while the real amounts are in a column that cannot be parsed.
        let may_be_ids = amount < address && rows.iter().all(|row| is_digits(row.cell(amount)));
        let may_be_amount = |cell: &String| cell.is_empty() || cell.starts_with('#') || cell.contains(char::is_numeric);
        if may_be_ids && rows.iter().all(|row| row.cells.iter().skip(address + 1).any(may_be_amount)) {
            return Err(Cause::NoHeader(Column::Amount).at(first.line));
        }
        Ok(Self::new(rows, address, amount))
    }

    fn status_column(&self, name: &str) -> Result<usize, Cause> {
        match Vec::from_iter(self.others().filter(|at| is_same(&self.name(*at), name)))[..] {
            [only] => Ok(only),
            _ => {
                let names = Vec::from_iter(self.others().map(|at| self.name(at)));
                Err(Cause::NoStatusColumn(name.into(), names.iter().map(String::as_str).collect()))
            }
        }
    }

    /// The columns besides the address, the amount and the id.
    fn others(&self) -> impl Iterator<Item = usize> {
        let mut all = columns_with(self.rows, |cell| !cell.is_empty());
        all.extend(
            self.header.iter().flat_map(|header| (0..header.cells.len()).filter(|at| !header.cell(*at).is_empty())),
        );
        all.into_iter().filter(|at| *at != self.address && *at != self.amount && Some(*at) != self.id)
    }

    fn role(&self, column: usize) -> Option<Role> {
        let name = self.header.map_or("", |header| header.cell(column));
        let cells = Vec::from_iter(self.rows.iter().map(|row| row.cell(column)).filter(|cell| !cell.is_empty()));
        // "Dai" and "Ron" are people.
        let is_code = |cell: &str| !(cell.contains(char::is_lowercase) && cell.contains(char::is_uppercase));
        let is_symbol =
            |cell: &str| (2..=6).contains(&cell.len()) && cell.bytes().all(|byte| byte.is_ascii_uppercase());
        let is_currency = |cell: &str| (is_code(cell) && currency::is_known(cell)) || currency::may_be_sign(cell);
        let currencies = cells.iter().filter(|cell| is_currency(cell)).count();
        Some(match words(name).concat().as_str() {
            "tokenaddress" => Role::TokenAddress,
            "tokentype" => Role::TokenType,
            "decimals" | "tokendecimals" => Role::Decimals,
            "chainid" => Role::Chain,
            _ if cells.iter().all(|cell| is_number(cell)) => return None,
            "unit" | "paidin" => Role::Currency,
            // A column such as "Paid on-chain" is left to the check of statuses.
            _ if may_be_status(name) => return None,
            _ if has_word(name, &["chain", "network", "blockchain"]) => Role::Chain,
            _ if has_word(name, &CURRENCY_WORDS) || 2 * currencies >= cells.len() => Role::Currency,
            "" if column == self.amount + 1 && cells.iter().all(|cell| is_symbol(cell)) => Role::Currency,
            "contract" | "erc20" if cells.iter().any(|cell| resembles_address(cell)) => Role::Currency,
            _ if cells.iter().any(|cell| matches!(*cell, "erc20" | "native" | "nft")) => Role::TokenType,
            _ => return None,
        })
    }

    /// The columns that have no effect on the payments.
    pub(super) fn ignored(&self) -> impl Iterator<Item = usize> {
        self.others().filter(|at| !self.checked.contains_key(at) && !self.pay_if.contains_key(at))
    }

    pub(super) fn name(&self, column: usize) -> String {
        match self.header.map_or("", |header| header.cell(column)) {
            "" => format!("column {}", column + 1),
            name => name.to_owned(),
        }
    }

    pub(super) fn columns(&self) -> Columns {
        let name = |at: usize| self.name(at);
        Columns {
            address: name(self.address),
            amount: name(self.amount),
            id: self.id.map(name),
            pay_if: self.pay_if.keys().copied().map(name).collect(),
            checked: self.checked.keys().copied().map(name).collect(),
            ignored: self.ignored().map(name).collect(),
        }
    }

    /// Whether the header expects no numbers in a column.
    pub(super) fn is_for_text(&self, column: usize) -> bool {
        self.header.is_some_and(|header| header.cell(column).is_empty() || has_word(header.cell(column), &TEXT_WORDS))
    }
}

impl fmt::Display for Columns {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let uses = [
            ("addresses from", std::slice::from_ref(&self.address)),
            ("; amounts from", std::slice::from_ref(&self.amount)),
            ("; ids from", self.id.as_slice()),
            ("; rows selected by", &self.pay_if[..]),
            ("; checked", &self.checked[..]),
            ("; ignored", &self.ignored[..]),
        ];
        for (label, names) in uses.into_iter().filter(|(_, names)| !names.is_empty()) {
            write!(f, "{label} {}", Cells::from_iter(names.iter().map(String::as_str)))?;
        }
        Ok(())
    }
}

fn id_column(header: &Record, name: &str) -> Result<usize, Cause> {
    match columns_named(header, |cell| is_same(cell, name))[..] {
        [only] => Ok(only),
        _ => Err(Cause::NoIdColumn(name.into(), header.filled().collect())),
    }
}

fn address_column(header: &Record, rows: &[Record]) -> Result<usize, Cause> {
    let is_of_token =
        |name: &str| has_word(name, &CURRENCY_WORDS) && !has_word(name, &["recipient", "receiver", "wallet"]);
    let named = columns_named(header, |name| has_word(name, &ADDRESS_WORDS) && !is_of_token(name));
    select_column(header, Column::Address, &named, &columns_with(rows, resembles_address))
}

fn amount_column(header: &Record, rows: &[Record], id: Option<usize>) -> Result<usize, Cause> {
    let is_label = |name: &str| {
        let last = words(name).pop().unwrap_or_default();
        name.ends_with('#') || LABEL_WORDS.contains(&last.as_str()) || TEXT_WORDS.contains(&last.as_str())
    };
    let mut numeric = columns_with(rows, is_number);
    // Net pay counts even if it is a formula, or has a currency that cannot be read.
    numeric.extend(columns_named(header, |name| has_word(name, &["net", "netto"])));
    numeric.retain(|at| *at < header.cells.len() && Some(*at) != id && !is_label(header.cell(*at)));
    let mut named = columns_named(header, |name| has_word(name, &AMOUNT_WORDS));
    named.retain(|at| Some(*at) != id);
    if numeric.len() > 1 {
        let is_plain =
            |name: &str| has_word(name, &PLAIN_AMOUNT_WORDS) && is_amount(name) && !has_word(name, &["gross", "net"]);
        // Beside a column "USDC", the amount is probably in another currency.
        let is_converted =
            |name: &str| is_amount(name) && currency::named_in(name).next().is_some() && !has_word(name, &["gross"]);
        named = columns_named(header, |name| is_plain(name) || is_converted(name) || has_word(name, &RESULT_WORDS));
        named.retain(|at| numeric.contains(at));
        if !matches!(named[..], [only] if is_plain(header.cell(only))) {
            return Err(Cause::SeveralAmounts(numeric.iter().map(|at| header.cell(*at)).collect()));
        }
    }
    let column = select_column(header, Column::Amount, &named, &numeric)?;
    if !is_amount(header.cell(column)) {
        return Err(Cause::OtherUnit(header.cell(column).into()));
    }
    Ok(column)
}

/// Whether nothing in a column's name gives its numbers another meaning.
fn is_amount(name: &str) -> bool {
    let is_harmless =
        |word: &str| AMOUNT_WORDS.contains(&word) || QUALIFIERS.contains(&word) || currency::is_known(word);
    !name.contains('%') && words(name).iter().all(|word| is_harmless(word))
}

/// Selects the one column among those `named`, preferring those whose content fits. The content tells
/// a wallet's address from an email address, and a payment from its date.
fn select_column(header: &Record, column: Column, named: &[usize], fitting: &BTreeSet<usize>) -> Result<usize, Cause> {
    let both = Vec::from_iter(named.iter().copied().filter(|at| fitting.contains(at)));
    match if both.is_empty() { named } else { both.as_slice() } {
        [] => Err(Cause::MissingColumn(column, header.filled().collect())),
        [only] => Ok(*only),
        several => Err(Cause::AmbiguousColumn(column, several.iter().map(|at| header.cell(*at)).collect())),
    }
}

fn columns_named(header: &Record, fits: impl Fn(&str) -> bool) -> Vec<usize> {
    (0..header.cells.len()).filter(|at| fits(header.cell(*at))).collect()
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
