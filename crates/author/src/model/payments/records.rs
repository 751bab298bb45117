//! Splits a CSV file into rows and cells, whatever its line ends and separator.

use std::path::Path;

use ditto_host::text::{self, UNDECODED};

use crate::model::payments::amounts::is_number;
use crate::model::payments::error::{Cause, MAX_BYTES, MAX_CELLS, MAX_ROWS, Mistake};
use crate::system;

/// Rows that may precede the payments: titles, and the header.
const MAX_LEADING_ROWS: usize = 20;
const SEPARATORS: [u8; 3] = *b",;\t";
const DISPERSE_SEPARATORS: [char; 6] = [' ', '=', ':', ',', ';', '\t'];
/// How the files of spreadsheets begin: ZIP (.xlsx, .ods, .numbers), and Excel's older .xls.
const SPREADSHEETS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];
/// Invisible characters that come with pasted text, and the end-of-file mark of DOS.
const INVISIBLE: [char; 6] = ['\u{200b}', '\u{200e}', '\u{200f}', '\u{2060}', '\u{feff}', '\u{1a}'];

/// A row that is not empty.
pub(super) struct Record {
    /// The line in which it begins, from 1.
    pub line: u64,
    /// Without the spaces around them.
    pub cells: Vec<String>,
}

impl Record {
    /// A short row's missing cells are empty.
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }

    /// A cell that a payment needs. Others, such as names, may be in any encoding.
    pub(super) fn needed(&self, column: usize) -> Result<&str, Cause> {
        let cell = self.cell(column);
        if cell.contains(UNDECODED) { Err(Cause::Undecoded(cell.into())) } else { Ok(cell) }
    }

    pub(super) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
    }

    pub(super) fn has_address(&self) -> bool {
        self.filled().any(resembles_address)
    }
}

pub(super) struct Sheet {
    /// A space for Disperse's lines.
    pub separator: u8,
    pub records: Vec<Record>,
}

/// Whether a cell is meant as an address, even if a digit is wrong or missing.
pub(super) fn resembles_address(cell: &str) -> bool {
    let digits = cell.strip_prefix("0x").or_else(|| cell.strip_prefix("0X"));
    digits.is_some_and(|digits| (30..=50).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_alphanumeric()))
}

pub(super) fn read(path: &Path) -> Result<Vec<u8>, Cause> {
    match system::entry(path).map_err(Cause::Unreadable)?.bytes {
        None => Err(Cause::NotAFile),
        Some(_) => system::read_limited(path, MAX_BYTES).map_err(|error| match error.kind() {
            std::io::ErrorKind::FileTooLarge => Cause::TooLarge,
            _ => Cause::Unreadable(error),
        }),
    }
}

pub(super) fn parse(bytes: &[u8]) -> Result<Sheet, Mistake> {
    if SPREADSHEETS.iter().any(|start| bytes.starts_with(start)) {
        return Err(Cause::Spreadsheet.into());
    }
    if bytes.len() as u64 > MAX_BYTES {
        return Err(Cause::TooLarge.into());
    }
    let text = text::lossy(bytes).replace("\r\n", "\n").replace('\r', "\n");
    if text.contains('\0') {
        return Err(Cause::NotText.into());
    }
    if text.lines().any(is_disperse_line) {
        return parse_disperse(&text);
    }
    let (separator, text) = match declared_separator(&text) {
        Some(declared) => declared,
        None => (likely_separator(&text), text.as_str()),
    };
    // People type a space after the separator, but a quotation mark counts only at the start of a cell.
    let mark = char::from(separator);
    let text = text.replace(&format!("{mark} \""), &format!("{mark}\""));
    let records: Vec<Record> = records(&text, separator).take(MAX_LEADING_ROWS + MAX_ROWS + 1).collect();
    if records.len() > MAX_LEADING_ROWS + MAX_ROWS {
        return Err(Cause::TooManyRows.into());
    }
    if let Some(record) = records.iter().find(|record| record.filled().count() > MAX_CELLS) {
        return Err(Cause::TooManyCells.at(record.line));
    }
    match records.iter().find(|record| record.filled().any(hides_rows)) {
        Some(record) => Err(Cause::OpenQuote.at(record.line)),
        None => Ok(Sheet { separator, records }),
    }
}

/// Whether a line has only an address and a number, without a separator of CSV between them.
fn is_disperse_line(line: &str) -> bool {
    let pair = trimmed(line).split_once([' ', '=', ':']);
    pair.is_some_and(|(address, amount)| {
        let amount = amount.trim_start_matches([' ', '=', ':']);
        resembles_address(address) && !amount.starts_with(DISPERSE_SEPARATORS) && is_number(amount)
    })
}

/// Disperse's lines have an address and an amount, and each may have its own separator.
fn parse_disperse(text: &str) -> Result<Sheet, Mistake> {
    let mut records = Vec::new();
    let lines = text.lines().map(trimmed).zip(1..).filter(|(text, _)| !text.is_empty());
    for (text, line) in lines {
        if records.len() > MAX_ROWS {
            return Err(Cause::TooManyRows.into());
        }
        let (address, amount) = text.split_once(DISPERSE_SEPARATORS).unwrap_or((text, ""));
        let amount = amount.trim_matches(DISPERSE_SEPARATORS);
        if amount.split(DISPERSE_SEPARATORS).filter(|part| is_number(part)).count() > 1 {
            return Err(Cause::GroupedAmount(amount.into()).at(line));
        }
        records.push(Record { line, cells: vec![address.to_owned(), amount.to_owned()] });
    }
    Ok(Sheet { separator: b' ', records })
}

/// Reads Excel's first line `sep=;`. The rest keeps that line's end, so that lines keep their numbers.
fn declared_separator(text: &str) -> Option<(u8, &str)> {
    let (first, rest) = text.split_at(text.find('\n')?);
    match first.trim_start_matches('"').to_ascii_lowercase().strip_prefix("sep=")?.as_bytes() {
        [separator, ..] if separator.is_ascii() => Some((*separator, rest)),
        _ => None,
    }
}

/// The separator that gives the most addresses and amounts cells of their own. Counting separators alone would not do,
/// because names and amounts contain commas.
fn likely_separator(text: &str) -> u8 {
    let score = |separator: &u8| {
        let sample: Vec<Record> = records(text, *separator).take(2 * MAX_LEADING_ROWS).collect();
        let addresses = sample.iter().filter(|record| record.has_address());
        let payments = addresses.clone().filter(|record| record.filled().any(is_number));
        (payments.count(), addresses.count(), sample.iter().filter(|record| record.cells.len() > 1).count())
    };
    SEPARATORS.into_iter().max_by_key(score).unwrap_or(b',')
}

fn records(text: &str, separator: u8) -> impl Iterator<Item = Record> {
    let mut builder = csv::ReaderBuilder::new();
    let reader = builder.delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes());
    // A flexible reader of bytes in memory has no errors.
    let records = reader.into_byte_records().map_while(Result::ok).map(move |record| {
        let start = record.position().cloned().unwrap_or_else(csv::Position::new);
        // The reader's position is before the blank lines that it has skipped.
        let rest = text.as_bytes().get(start.byte() as usize..).unwrap_or_default();
        let blank = rest.iter().take_while(|byte| **byte == b'\n').count();
        let cells = record.iter().map(|cell| trimmed(&String::from_utf8_lossy(cell)).to_owned());
        Record { line: start.line() + blank as u64, cells: cells.collect() }
    });
    records.filter(|record| record.filled().next().is_some())
}

/// Removes whitespace and invisible characters. Spreadsheets also mark a cell as text with a leading apostrophe.
fn trimmed(cell: &str) -> &str {
    let cell = cell.trim_matches(|c: char| c.is_whitespace() || INVISIBLE.contains(&c));
    cell.trim_prefix('\'')
}

/// Whether a cell has an address after a line break. Then its recipient would silently go unpaid.
fn hides_rows(cell: &str) -> bool {
    let later = cell.split_once('\n').map_or("", |(_, later)| later);
    later.split(|c: char| !c.is_ascii_alphanumeric()).any(resembles_address)
}
