//! Columns that mark rows as paid or inactive. Only the author knows what their values mean, so a file with such a column
//! is refused until the author has selected the rows, or has declared the column irrelevant.

use std::collections::BTreeSet;

use crate::model::payments::amounts::is_digits;
use crate::model::payments::columns::Layout;
use crate::model::payments::error::{Cause, Mistake};
use crate::model::payments::names::{AGAINST, ENDS, RECEIPTS, STATUSES, has_word, is_same};
use crate::model::payments::records::Record;

const YES: [&str; 13] = ["yes", "y", "true", "1", "x", "✓", "✔", "✅", "ja", "wahr", "oui", "vrai", "sí"];
const NO: [&str; 10] = ["", "-", "no", "n", "false", "0", "nein", "falsch", "non", "faux"];
/// Values of a status that ask for the payment.
const DUE: [&str; 8] = ["active", "due", "open", "pending", "unpaid", "approved", "aktiv", "offen"];

/// Whether the author's `pay_if` selects a row. One without an address and a status is not left out, because it may state
/// a unit for the others.
pub(super) fn is_selected(row: &Record, layout: &Layout<'_>) -> Result<bool, Cause> {
    for (column, values) in &layout.pay_if {
        let cell = row.needed(*column)?;
        let is_person = !cell.is_empty() || !row.cell(layout.address).is_empty();
        if is_person && !is_one_of(cell, values) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Refuses a column that may say that one of these rows must not be paid, unless the author has `ignored` it.
pub(super) fn check(rows: &[&Record], layout: &Layout<'_>, ignored: &[String]) -> Result<(), Mistake> {
    for column in layout.ignored() {
        let name = layout.name(column);
        if ignored.iter().any(|ignored| is_same(&name, ignored)) {
            continue;
        }
        let cells = Vec::from_iter(rows.iter().map(|row| row.cell(column)));
        if let Some(at) = first_doubtful(&name, &cells) {
            let values = BTreeSet::from_iter(cells.iter().copied()).into_iter().collect();
            let cause = Cause::UnexplainedStatus { column: name.as_str().into(), cell: cells[at].into(), values };
            return Err(cause.at(rows[at].line));
        }
    }
    Ok(())
}

/// The position of a cell in this column that may speak against its row's payment.
fn first_doubtful(name: &str, cells: &[&str]) -> Option<usize> {
    let find = |is_doubtful: &dyn Fn(&str) -> bool| cells.iter().position(|cell| is_doubtful(cell));
    let first = cells.first()?;
    let different = find(&|cell| !cell.eq_ignore_ascii_case(first));
    // Without a telling name, 0 and 1 are numbers.
    let is_answer = |cell: &&str| (is_one_of(cell, &YES) || is_one_of(cell, &NO)) && !is_digits(cell);
    let by_name = if has_word(name, AGAINST) || has_word(name, &RECEIPTS) {
        find(&|cell| !is_one_of(cell, &NO))
    } else if has_word(name, &STATUSES) {
        find(&|cell| !cell.is_empty() && !is_one_of(cell, &YES) && !is_one_of(cell, &DUE)).or(different)
    } else if has_word(name, &ENDS) || cells.iter().all(is_answer) {
        different
    } else {
        None
    };
    find(&|cell| has_word(cell, AGAINST)).or(by_name)
}

fn is_one_of(cell: &str, values: &[&str]) -> bool {
    values.iter().any(|value| is_same(cell, value))
}
