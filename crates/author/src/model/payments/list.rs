//! Reads the payments in a CSV file, and refuses what may pay a wrong address or amount.

use std::collections::BTreeMap;
use std::path::Path;

use alloy::primitives::Address;
use ditto_config::address::{AddressError, parse_address};

use crate::model::payments::amounts::{self, Written, is_digits};
use crate::model::payments::columns::{Choices, Columns, Layout};
use crate::model::payments::error::{Cause, ListError, MAX_ID_BYTES, MAX_ROWS, Mistake, TotalError};
use crate::model::payments::records::{self, Record};
use crate::model::payments::review::{PaidRow, Review};
use crate::model::payments::rows::{Row, Rows};
use crate::model::payments::stated::Stated;
use crate::model::payments::{Summary, status};
use crate::model::tokens::decimal;

/// Payments of one token.
#[derive(Debug)]
pub(crate) struct List {
    /// Ordered by address, because the file's order could reveal names.
    pub(super) payments: Rows,
    pub(super) decimals: u8,
    pub stated: Stated,
    pub columns: Columns,
    pub review: Review,
}

/// A row that pays something.
struct Payment<'a> {
    row: &'a Record,
    recipient: Address,
    amount: Written<'a>,
}

impl List {
    pub(crate) fn read(file: &Path, token: Address, decimals: u8, choices: &Choices) -> Result<Self, ListError> {
        let list =
            records::read(file).map_err(Mistake::from).and_then(|bytes| Self::parse(&bytes, token, decimals, choices));
        list.map_err(|mistake| ListError { file: file.to_owned(), mistake })
    }

    pub(super) fn parse(bytes: &[u8], token: Address, decimals: u8, choices: &Choices) -> Result<Self, Mistake> {
        let sheet = records::parse(bytes)?;
        let layout = Layout::detect(&sheet.records, choices)?;
        if layout.rows.len() > MAX_ROWS {
            return Err(Cause::TooManyRows.into());
        }
        let mut payments = Vec::new();
        let mut left_out = Vec::new();
        let mut stated = Stated::from_headings(&layout)?;
        for row in layout.rows {
            check_cells(row, &layout, sheet.separator).map_err(|cause| cause.at(row.line))?;
            if !status::is_selected(row, &layout).map_err(|cause| cause.at(row.line))? {
                left_out.push(row.line);
                continue;
            }
            let Some(payment) = payment(row, &layout, token).map_err(|cause| cause.at(row.line))? else { continue };
            stated.add_row(row, &layout, token, decimals)?;
            if let Some(currency) = payment.amount.currency {
                stated.add_currency(currency, row.line)?;
            }
            payments.push(payment);
        }
        if payments.is_empty() {
            return Err(if left_out.is_empty() { Cause::Empty } else { Cause::NothingSelected }.into());
        }
        let paid = Vec::from_iter(payments.iter().map(|payment| payment.row));
        status::check(&paid, &layout, &choices.ignored)?;
        check_addresses(&payments)?;
        if let Some(column) = layout.id {
            check_ids(&payments, column)?;
        }
        amounts::check_marks(payments.iter().map(|payment| (payment.row.line, &payment.amount)))?;
        let mut rows = Vec::new();
        let mut shown = Vec::new();
        for Payment { row, recipient, amount } in &payments {
            let units = amount.units(decimals).map_err(|cause| cause.at(row.line))?;
            let id = layout.id.map(|column| row.cell(column));
            rows.push(Row::new(id, *recipient, units));
            shown.push(PaidRow::new(row.line, id, *recipient, decimal(units, decimals)));
        }
        rows.sort_unstable_by_key(|row| row.recipient);
        let review = Review::new(&layout, &paid, shown, left_out);
        Ok(Self { payments: Rows { token, rows }, decimals, stated, columns: layout.columns(), review })
    }

    /// Refuses the list unless it pays this total, which its owner has written in whole tokens.
    pub(crate) fn check_total(&self, expected: &str) -> Result<(), TotalError> {
        let units = Written::parse(expected.trim()).and_then(|amount| amount.units(self.decimals));
        let units = units.map_err(|cause| TotalError::Unreadable(cause.to_string()))?;
        let total = self.summary().total;
        if total != units {
            return Err(TotalError::Differs {
                actual: decimal(total, self.decimals),
                expected: decimal(units, self.decimals),
            });
        }
        Ok(())
    }

    pub(crate) fn summary(&self) -> Summary {
        let Rows { token, rows } = &self.payments;
        let total = rows.iter().map(|row| row.amount).sum();
        Summary { token: *token, decimals: self.decimals, recipients: rows.len(), total }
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
    if row.cells.iter().skip(header.cells.len()).any(|cell| !cell.is_empty()) {
        return Err(Cause::ExtraCells);
    }
    Ok(())
}

/// `None` for a row that pays nothing.
fn payment<'a>(row: &'a Record, layout: &Layout<'_>, token: Address) -> Result<Option<Payment<'a>>, Cause> {
    let amount = Written::parse(row.needed(layout.amount)?);
    if amount.as_ref().is_ok_and(Written::is_zero) {
        return Ok(None);
    }
    let recipient = match row.needed(layout.address)? {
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
    parse_address(digits).map_err(|error| match error {
        AddressError::Malformed => wrong(),
        AddressError::Mistyped(_) => Cause::Checksum(cell.into()),
    })
}

fn check_addresses(payments: &[Payment<'_>]) -> Result<(), Mistake> {
    let mut lines = BTreeMap::new();
    for Payment { row, recipient, .. } in payments {
        if let Some(first) = lines.insert(recipient, row.line) {
            return Err(Cause::Duplicate { address: *recipient, first }.at(row.line));
        }
    }
    Ok(())
}

fn check_ids(payments: &[Payment<'_>], column: usize) -> Result<(), Mistake> {
    let mut lines = BTreeMap::new();
    for Payment { row, .. } in payments {
        let id = row.needed(column).map_err(|cause| cause.at(row.line))?;
        if !(1..=MAX_ID_BYTES).contains(&id.len()) || id.contains(char::is_control) {
            return Err(Cause::InvalidId(id.into()).at(row.line));
        }
        if let Some(first) = lines.insert(id.to_lowercase(), row.line) {
            return Err(Cause::DuplicateId(id.into(), first).at(row.line));
        }
    }
    Ok(())
}
