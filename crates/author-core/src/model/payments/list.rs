//! Reads the payments in a CSV file, and refuses what may pay a wrong address or amount.

use std::collections::BTreeMap;
use std::path::Path;

use alloy::primitives::{Address, U256};

use crate::model::payments::Summary;
use crate::model::payments::amounts::{self, Written, is_digits};
use crate::model::payments::columns::Layout;
use crate::model::payments::error::MAX_ROWS;
use crate::model::payments::error::{Cause, ListError, Mistake};
use crate::model::payments::records::{self, Record};

/// Payments of one token.
#[derive(Debug)]
pub struct List {
    pub(super) token: Address,
    pub(super) decimals: u8,
    /// In the smallest unit. Ordered by address, because the file's order could reveal names.
    pub(super) amounts: BTreeMap<Address, U256>,
}

/// A row that pays something.
struct Payment<'a> {
    row: &'a Record,
    recipient: Address,
    amount: Written<'a>,
}

impl List {
    pub fn read(file: &Path, token: Address, decimals: u8) -> Result<Self, ListError> {
        let list = records::read(file).map_err(Mistake::from).and_then(|bytes| Self::parse(&bytes, token, decimals));
        list.map_err(|mistake| ListError { file: file.to_owned(), mistake })
    }

    pub(super) fn parse(bytes: &[u8], token: Address, decimals: u8) -> Result<Self, Mistake> {
        let sheet = records::parse(bytes)?;
        let layout = Layout::of(&sheet.records)?;
        if layout.rows.len() > MAX_ROWS {
            return Err(Cause::TooManyRows.into());
        }
        let mut payments = Vec::new();
        let mut lines = BTreeMap::new();
        for row in layout.rows {
            check_cells(row, &layout, sheet.separator).map_err(|cause| cause.at(row.line))?;
            let Some(payment) = payment(row, &layout, token).map_err(|cause| cause.at(row.line))? else { continue };
            if let Some(first) = lines.insert(payment.recipient, row.line) {
                return Err(Cause::Duplicate { address: payment.recipient, first }.at(row.line));
            }
            payments.push(payment);
        }
        if payments.is_empty() {
            return Err(Cause::Empty.into());
        }
        check_currency(&payments, |payment| payment.amount.currency)?;
        check_currency(&payments, |payment| Some(payment.row.cell(layout.currency?)).filter(|cell| !cell.is_empty()))?;
        let mark = amounts::common_mark(payments.iter().map(|payment| (payment.row.line, &payment.amount)))?;
        let amounts = payments.iter().map(|payment| {
            let units = payment.amount.units(mark, decimals).map_err(|cause| cause.at(payment.row.line))?;
            Ok((payment.recipient, units))
        });
        Ok(Self { token, decimals, amounts: amounts.collect::<Result<_, Mistake>>()? })
    }

    pub fn summary(&self) -> Summary {
        let total = self.amounts.values().sum();
        Summary { token: self.token, decimals: self.decimals, recipients: self.amounts.len(), total }
    }
}

/// Refuses a row in which a separator without quotation marks has moved cells.
fn check_cells(row: &Record, layout: &Layout<'_>, separator: u8) -> Result<(), Cause> {
    let Some(header) = layout.header else { return Ok(()) };
    let amount = row.cell(layout.amount);
    let next = row.cell(layout.amount + 1);
    let is_unexpected = row.cells.len() > header.cells.len() || layout.is_for_text(layout.amount + 1);
    if separator == b',' && is_unexpected && next.get(..1).is_some_and(is_digits) {
        let joined = format!("{amount},{next}");
        if amounts::is_number(&joined) {
            return Err(Cause::SplitAmount(joined.as_str().into()));
        }
    }
    match row.cells.iter().skip(header.cells.len()).all(String::is_empty) {
        true => Ok(()),
        false => Err(Cause::ExtraCells),
    }
}

/// `None` for a row that pays nothing.
fn payment<'a>(row: &'a Record, layout: &Layout<'_>, token: Address) -> Result<Option<Payment<'a>>, Cause> {
    let amount = Written::parse(row.cell(layout.amount));
    if amount.as_ref().is_ok_and(Written::is_zero) {
        return Ok(None);
    }
    let recipient = match row.cell(layout.address) {
        "" => return Err(Cause::NoAddress(row.filled().collect())),
        cell => address(cell)?,
    };
    if recipient.is_zero() {
        return Err(Cause::ZeroAddress);
    }
    if recipient == token {
        return Err(Cause::TokenAddress);
    }
    Ok(Some(Payment { row, recipient, amount: amount? }))
}

fn address(cell: &str) -> Result<Address, Cause> {
    let wrong = || Cause::NotAnAddress(cell.into());
    let digits = cell.strip_prefix("0x").or_else(|| cell.strip_prefix("0X"));
    let digits = digits.filter(|digits| digits.len() == 40).ok_or_else(wrong)?;
    let address: Address = digits.parse().map_err(|_| wrong())?;
    let has_checksum = digits.contains(char::is_lowercase) && digits.contains(char::is_uppercase);
    if has_checksum && address.to_checksum(None)[2..] != *digits {
        return Err(Cause::Checksum(cell.into()));
    }
    Ok(address)
}

fn check_currency<'a>(
    payments: &[Payment<'a>],
    currency: impl Fn(&Payment<'a>) -> Option<&'a str>,
) -> Result<(), Mistake> {
    let mut named = payments.iter().filter_map(|payment| Some((payment.row.line, currency(payment)?)));
    let Some((first_line, first)) = named.next() else { return Ok(()) };
    match named.find(|(_, other)| !other.eq_ignore_ascii_case(first)) {
        Some((line, other)) => Err(Cause::MixedCurrencies(other.into(), first_line).at(line)),
        None => Ok(()),
    }
}
