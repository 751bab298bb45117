//! What a sheet says about its token and chain. Nothing is converted, so that must agree with what the workflow pays.

use std::path::Path;

use alloy::primitives::Address;

use crate::model::payments::columns::{Layout, Role};
use crate::model::payments::currency::{self, is_paid_by};
use crate::model::payments::error::{Cause, Cell, ListError, Mistake};
use crate::model::payments::names::{has_word, spaced, words};
use crate::model::payments::records::{Record, resembles_address};

/// Prefixes of chains' names, with the chain ids.
const CHAINS: [(&str, u64); 13] = [
    ("eth", 1),
    ("mainnet", 1),
    ("op", 10),
    ("bnb", 56),
    ("bsc", 56),
    ("gnosis", 100),
    ("xdai", 100),
    ("polygon", 137),
    ("matic", 137),
    ("base", 8_453),
    ("arb", 42_161),
    ("celo", 42_220),
    ("avalanche", 43_114),
];
/// A title with one of these words says that the amounts are not whole tokens.
const SCALES: [&str; 5] = ["cents", "pence", "thousands", "millions", "gwei"];

#[derive(Clone, Debug, Default)]
pub(crate) struct Stated {
    /// The different names for the currency. All must be compatible with one token, so there are few.
    currencies: Vec<Mention>,
    chain: Option<Mention>,
}

/// A name, with the first line that has it.
#[derive(Clone, Debug)]
struct Mention {
    name: String,
    line: u64,
}

impl Stated {
    /// The currencies in the titles, and in the name of the amounts' column.
    pub(super) fn from_headings(layout: &Layout<'_>) -> Result<Self, Mistake> {
        let mut stated = Self::default();
        for title in layout.titles {
            if let Some(scaled) = title.filled().find(|cell| has_word(cell, &SCALES)) {
                return Err(Cause::OtherUnit(scaled.into()).at(title.line));
            }
            if let Some(cell) = title.filled().find(|cell| words(cell).iter().any(|word| currency::may_be_sign(word))) {
                return Err(Cause::Undecoded(cell.into()).at(title.line));
            }
            // "Ron" and "try" are no currencies.
            let is_meant = |name: &&str| name.len() > 3 || !name.is_ascii() || !name.contains(char::is_lowercase);
            for name in title.filled().flat_map(currency::named_in).filter(is_meant) {
                stated.add_currency(name, title.line)?;
            }
        }
        if let Some(header) = layout.header {
            for name in currency::named_in(&spaced(header.cell(layout.amount))) {
                stated.add_currency(name, header.line)?;
            }
        }
        Ok(stated)
    }

    /// Adds what a row says besides its recipient and amount.
    pub(super) fn add_row(
        &mut self,
        row: &Record,
        layout: &Layout<'_>,
        token: Address,
        decimals: u8,
    ) -> Result<(), Mistake> {
        for (column, role) in &layout.checked {
            let cell = row.needed(*column).map_err(|cause| cause.at(row.line))?;
            let cause = match role {
                // CSV Airdrop sends ether for a row without a token.
                Role::TokenAddress if cell.is_empty() => Some(Cause::NoToken),
                _ if cell.is_empty() => None,
                Role::TokenType if cell.replace('-', "").eq_ignore_ascii_case("erc20") => None,
                Role::TokenType if !currency::is_known(cell) => Some(Cause::TokenType(cell.into())),
                Role::Decimals => (cell.parse() != Ok(decimals)).then(|| Cause::OtherDecimals(cell.into(), decimals)),
                Role::Chain => {
                    let first = self.chain.get_or_insert_with(|| Mention { name: cell.to_owned(), line: row.line });
                    (!first.name.eq_ignore_ascii_case(cell)).then(|| Cause::MixedChains(cell.into(), first.line))
                }
                _ if resembles_address(cell) => {
                    (!cell.eq_ignore_ascii_case(&token.to_string())).then(|| Cause::OtherToken(cell.into(), token))
                }
                Role::Currency | Role::TokenAddress | Role::TokenType => {
                    self.add_currency(cell, row.line)?;
                    None
                }
            };
            if let Some(cause) = cause {
                return Err(cause.at(row.line));
            }
        }
        Ok(())
    }

    pub(super) fn add_currency(&mut self, name: &str, line: u64) -> Result<(), Mistake> {
        if self.currencies.iter().any(|earlier| earlier.name.eq_ignore_ascii_case(name)) {
            return Ok(());
        }
        let differs = |earlier: &&Mention| !is_paid_by(&earlier.name, name) && !is_paid_by(name, &earlier.name);
        if let Some(other) = self.currencies.iter().find(differs) {
            return Err(Cause::MixedCurrencies(name.into(), other.line, other.name.as_str().into()).at(line));
        }
        self.currencies.push(Mention { name: name.to_owned(), line });
        Ok(())
    }

    /// Refuses another currency or chain. Returns warnings about the names that cannot be compared.
    pub(crate) fn check(&self, file: &Path, symbol: Option<&str>, chain: u64) -> Result<Vec<String>, ListError> {
        let refused = |cause: Cause, line: u64| Err(ListError { file: file.to_owned(), mistake: cause.at(line) });
        let mut warnings = Vec::new();
        for Mention { name, line } in &self.currencies {
            let shown = Cell::from(name.as_str());
            match symbol {
                Some(symbol) if is_paid_by(name, symbol) => {}
                Some(symbol) => return refused(Cause::OtherCurrency(shown, symbol.into()), *line),
                None => {
                    warnings.push(format!("the amounts are in {shown}, and the token has no symbol that confirms this"))
                }
            }
        }
        if let Some(Mention { name, line }) = &self.chain {
            let shown = Cell::from(name.as_str());
            let listed = CHAINS.iter().find(|(start, _)| name.to_lowercase().starts_with(start));
            // A real sheet may be tried on a test network.
            let is_real = CHAINS.iter().any(|(_, id)| *id == chain);
            match listed.map(|(_, id)| *id).or(name.parse().ok()) {
                Some(id) if id == chain => {}
                Some(_) if is_real => return refused(Cause::OtherChain(shown, chain), *line),
                _ => warnings.push(format!("the file names the chain {shown}, and the workflow pays on chain {chain}")),
            }
        }
        Ok(warnings)
    }
}
