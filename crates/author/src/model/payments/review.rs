//! What an owner compares with the sheet before publishing it: the rows as they were read, and the ids that may mean
//! something else. Nothing here changes a payment.

use std::collections::BTreeMap;
use std::fmt;

use alloy::primitives::Address;
use ditto_host::counted;
use serde::Serialize;

use crate::model::payments::amounts::{has_exponent, is_digits};
use crate::model::payments::columns::Layout;
use crate::model::payments::error::Cell;
use crate::model::payments::records::Record;

/// A column with more different values holds names or notes, and no status.
const FEW_VALUES: usize = 8;
/// Warnings that name their row, so that they fit a screen.
const NAMED_ROWS: usize = 20;

#[derive(Debug)]
pub(crate) struct Review {
    /// In the file's order.
    pub rows: Vec<PaidRow>,
    /// The lines that `pay_if` does not select.
    pub left_out: Vec<u64>,
    pub ignored: Vec<IgnoredColumn>,
    pub warnings: Vec<String>,
}

#[derive(Debug, Serialize)]
pub(crate) struct PaidRow {
    pub line: u64,
    pub id: Option<String>,
    pub address: String,
    /// In whole tokens, with a decimal point.
    pub amount: String,
}

/// An ignored column with few values.
#[derive(Debug, Serialize)]
pub(crate) struct IgnoredColumn {
    column: String,
    /// The number of paid rows with each value.
    values: BTreeMap<String, usize>,
}

impl Review {
    /// `records` are the lines of the file from which the `rows` were read.
    pub(super) fn new(layout: &Layout<'_>, records: &[&Record], rows: Vec<PaidRow>, left_out: Vec<u64>) -> Self {
        let ignored = layout.ignored().filter_map(|column| IgnoredColumn::count(layout, records, column)).collect();
        let mut of_ids = rows.iter().filter_map(PaidRow::id_warning);
        let mut warnings = Vec::from_iter(of_ids.by_ref().take(NAMED_ROWS));
        let further = of_ids.count();
        if further > 0 {
            warnings.push(format!("the same applies to the id in {}", counted(further, "later row")));
        }
        Self { rows, left_out, ignored, warnings }
    }
}

impl PaidRow {
    pub(super) fn new(line: u64, id: Option<&str>, address: Address, amount: String) -> Self {
        Self { line, id: id.map(str::to_owned), address: address.to_string(), amount }
    }

    fn id_warning(&self) -> Option<String> {
        let id = self.id.as_deref().filter(|id| is_formatted_number(id))?;
        Some(format!(
            "line {}: the id {} seems to be formatted as a number. Ids are compared as text, so another form of it counts as \
             another person: format the column as text",
            self.line,
            Cell::from(id)
        ))
    }
}

/// Whether a program has saved a whole number with decimals or an exponent, as in `101.0` and `1.01E+11`.
fn is_formatted_number(id: &str) -> bool {
    let has_zero_fraction = id.split_once(['.', ',']).is_some_and(|(whole, fraction)| {
        is_digits(whole) && is_digits(fraction) && fraction.bytes().all(|digit| digit == b'0')
    });
    has_zero_fraction || (id.contains('+') && has_exponent(id))
}

impl IgnoredColumn {
    /// `None` if the column has many values, or none.
    fn count(layout: &Layout<'_>, records: &[&Record], column: usize) -> Option<Self> {
        let mut values = BTreeMap::<&str, usize>::new();
        for record in records {
            *values.entry(record.cell(column)).or_default() += 1;
            if values.len() > FEW_VALUES {
                return None;
            }
        }
        if values.keys().all(|value| value.is_empty()) {
            return None;
        }
        let values = values.into_iter().map(|(value, rows)| (value.to_owned(), rows)).collect();
        Some(Self { column: layout.name(column), values })
    }
}

impl fmt::Display for IgnoredColumn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count =
            |(value, rows): (&String, &usize)| format!("{} in {}", Cell::from(value.as_str()), counted(*rows, "row"));
        let counts = Vec::from_iter(self.values.iter().map(count));
        write!(f, "{} is {}", Cell::from(self.column.as_str()), counts.join(", "))
    }
}
