//! Why a list of payments is refused.

use std::fmt;
use std::path::PathBuf;

use alloy::primitives::Address;

use crate::model::units::{bytes, grouped};

/// The most items that a run may return.
pub(super) const MAX_ROWS: usize = 10_000;
/// Enough for that many rows with names and notes, and little enough in case the path is wrong.
pub(super) const MAX_BYTES: u64 = 4 << 20;
/// Each column is examined in all rows.
pub(super) const MAX_CELLS: usize = 1_000;
/// The longest key of an item.
pub(super) const MAX_ID_BYTES: usize = 66;

/// Characters of a cell that a message shows: enough for an address with a prefix.
const SHOWN: usize = 60;
/// Cells that a message shows, so that it fits a screen.
const SHOWN_CELLS: usize = 20;

/// A mistake in a file.
#[derive(Debug, thiserror::Error)]
#[error("{}{}: {}", file.display(), mistake.line.map_or_default(|line| format!(", line {line}")), mistake.cause)]
pub(crate) struct ListError {
    pub(super) file: PathBuf,
    pub(super) mistake: Mistake,
}

/// Why a list does not have the total that its owner expects.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TotalError {
    #[error("the expected total cannot be read: {0}")]
    Unreadable(String),
    #[error(
        "the rows to pay add up to {actual}, and the expected total is {expected}. Look for a wrong amount, or a row \
         that is missing or should not be paid"
    )]
    Differs { actual: String, expected: String },
}

#[derive(Debug)]
pub(super) struct Mistake {
    /// From 1; `None` for the file as a whole.
    pub line: Option<u64>,
    pub cause: Cause,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Cause {
    #[error("cannot read it: {0}")]
    Unreadable(std::io::Error),
    #[error("it is not a file")]
    NotAFile,
    #[error("it is larger than {}, which is too much for a list of payments", bytes(MAX_BYTES))]
    TooLarge,
    #[error("it has more than {} rows: split it between several workflows", grouped(MAX_ROWS as u64))]
    TooManyRows,
    #[error("it has more than {MAX_CELLS} cells: write one payment in each line")]
    TooManyCells,
    #[error("it is a spreadsheet's own file, such as .xlsx: save it as CSV")]
    Spreadsheet,
    #[error("it is not text: save the file as CSV UTF-8")]
    NotText,
    #[error("{0} has a character of another encoding: save the file as CSV UTF-8")]
    Undecoded(Cell),
    #[error("a quotation mark is not closed, so later rows are part of this one")]
    OpenQuote,
    #[error("it has no payments: each row needs an address and an amount above 0")]
    Empty,
    #[error("`pay_if` selects no row with an amount: compare its values with the file's")]
    NothingSelected,
    #[error("`pay_if` has {0}: write a column's name and a value, such as Active=yes")]
    NotACondition(Cell),
    #[error("`pay_if` needs one column that is called {0}. Besides the address, the amount and the id, there are: {1}")]
    NoStatusColumn(Cell, Cells),
    #[error(
        "the column {column} has {cell} here, so it may mark rows that must not be paid. Its values are {values}. Name \
         those to pay, with `--pay-if COLUMN=VALUE` or `pay_if` in [payments]. If it does not decide who is paid, say so \
         with `--ignore-column COLUMN` or `ignore_columns`"
    )]
    UnexplainedStatus { column: Cell, cell: Cell, values: Cells },
    #[error("no column is named for the {0}: call one \"{0}\". The columns are {1}")]
    MissingColumn(Column, Cells),
    #[error("the {0} could be in several columns, {1}: keep that name for one, and rename or remove the others")]
    AmbiguousColumn(Column, Cells),
    #[error(
        "several columns have numbers that could be the payment, {0}: call the one to pay \"amount\", and rename \
         any other that is called \"amount\", \"net\", \"total\" or after a currency"
    )]
    SeveralAmounts(Cells),
    #[error(
        "{0} may mean another unit or currency. Nothing is converted: write the payments in whole tokens, in a column \
         called \"amount\""
    )]
    OtherUnit(Cell),
    #[error(
        "there is no header, and not exactly one column could be the {0}: add a first line that names the columns, such \
         as name,address,amount. Columns are separated by commas, semicolons or tabs"
    )]
    NoHeader(Column),
    #[error("it has more cells than the header: put quotation marks around a cell that contains the separator")]
    ExtraCells,
    #[error(
        "{0} may be one amount that its comma has split: put it in quotation marks, or add decimals to the first part"
    )]
    SplitAmount(Cell),
    #[error("the row {0} has no address: add it, or remove the row if it is a total or a note")]
    NoAddress(Cells),
    #[error(
        "{0} is not an address, which is 0x and 40 hexadecimal digits: correct it, or remove the row if it is a total"
    )]
    NotAnAddress(Cell),
    #[error("{0} is mistyped: its capitals are a checksum (EIP-55), and do not match its digits. Copy it again")]
    Checksum(Cell),
    #[error("the recipient is the zero address, where tokens are lost")]
    ZeroAddress,
    #[error("the recipient is the token's own address, where tokens are lost")]
    TokenAddress,
    #[error("{address} is in line {first} too: add the amounts up in one row")]
    Duplicate { address: Address, first: u64 },
    #[error("the amount is missing: write 0 to pay nothing")]
    NoAmount,
    #[error("{0} is not an amount: write it like 4200.50")]
    NotAnAmount(Cell),
    #[error("the amount {0} is negative")]
    Negative(Cell),
    #[error("the amount {0} has an exponent, so the spreadsheet may have dropped digits: format the column as numbers")]
    Exponent(Cell),
    #[error(
        "the amount {0} could mean {1} or {2}: write it without a thousands separator, or with two or four decimals"
    )]
    AmbiguousAmount(Cell, String, String),
    #[error("{0} and the amount in line {1} use points and commas differently: write all amounts in one way")]
    MixedMarks(Cell, u64),
    #[error("its currency {0} differs from that in line {1}, {2}. A list pays one token, and converts nothing")]
    MixedCurrencies(Cell, u64, Cell),
    #[error(
        "it names the currency {0}, but the token is {1}. Nothing is converted: write the amounts in {1}, or pay another token"
    )]
    OtherCurrency(Cell, Cell),
    #[error("it names the token {0}, but the list pays {1}: give each token its own list")]
    OtherToken(Cell, Address),
    #[error("it has no token's address, which stands for ether. A list pays only an ERC-20 token")]
    NoToken,
    #[error("its token has the type {0}. A list pays only an ERC-20 token, and neither ether nor NFTs")]
    TokenType(Cell),
    #[error("it names {0} decimals, but the token has {1}")]
    OtherDecimals(Cell, u8),
    #[error("its chain {0} differs from that in line {1}: give each chain its own list")]
    MixedChains(Cell, u64),
    #[error("it names the chain {0}, but the workflow pays on chain {1}")]
    OtherChain(Cell, u64),
    #[error("the ids need one column of their own that is called {0}. The first row has {1}")]
    NoIdColumn(Cell, Cells),
    #[error("its id {0} must be one line of 1 to {MAX_ID_BYTES} bytes")]
    InvalidId(Cell),
    #[error("the id {0} is in line {1} too")]
    DuplicateId(Cell, u64),
    #[error("Disperse would read only the first part of {0}: write it like 4200.50")]
    GroupedAmount(Cell),
    #[error("the amount {0} has more decimals than the token, which has {1}: round it")]
    TooManyDecimals(Cell, u8),
    #[error("the amount {0} is too large")]
    AmountTooLarge(Cell),
}

impl Cause {
    pub(super) fn at(self, line: u64) -> Mistake {
        Mistake { line: Some(line), cause: self }
    }
}

impl From<Cause> for Mistake {
    fn from(cause: Cause) -> Self {
        Self { line: None, cause }
    }
}

/// The columns that a list needs.
#[derive(Clone, Copy, Debug)]
pub(super) enum Column {
    Address,
    Amount,
}

impl fmt::Display for Column {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Address => "address",
            Self::Amount => "amount",
        })
    }
}

/// Text from the file, which is shown short and without control characters.
#[derive(Debug)]
pub(super) struct Cell(String);

impl From<&str> for Cell {
    fn from(text: &str) -> Self {
        Self(text.chars().take(SHOWN).collect())
    }
}

impl fmt::Display for Cell {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0)
    }
}

/// The cells that are not empty.
#[derive(Debug)]
pub(super) struct Cells(Vec<Cell>);

impl<'a> FromIterator<&'a str> for Cells {
    fn from_iter<I: IntoIterator<Item = &'a str>>(cells: I) -> Self {
        Self(cells.into_iter().filter(|cell| !cell.is_empty()).take(SHOWN_CELLS).map(Cell::from).collect())
    }
}

impl fmt::Display for Cells {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.0.iter().map(Cell::to_string)).join(", "))
    }
}
