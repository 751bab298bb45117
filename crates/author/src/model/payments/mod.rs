//! `[payments]`: a workflow without a script, which pays the recipients in a CSV file.
//!
//! Commas, semicolons or tabs separate the columns. The encoding is UTF-8, or UTF-16 with its byte order mark. A file in
//! another one is read too, unless a cell that a payment needs does not decode. A file needs no header if only one column
//! has addresses and only one has numbers. Three formats of other tools are read:
//!
//! | Tool | Format | Refused |
//! |---|---|---|
//! | Safe's CSV Airdrop | `token_address,receiver,amount`, optionally with `token_type` and `id` | other assets |
//! | Disperse | an address and an amount, separated by a space, `=`, `:` or `,` | thousands separators |
//! | Request Finance | the template for direct payments | other currencies or chains |
//!
//! Columns that state a token's address, its decimals or a chain are checked too. Above about 1,400 recipients, the
//! published script has its rows in base 64. Ether cannot be paid, because the chain cannot enforce one budget for
//! ether transfers to several recipients.

mod amounts;
pub(crate) mod columns;
mod currency;
mod error;
pub(crate) mod expansion;
pub(crate) mod list;
mod names;
mod records;
pub(crate) mod review;
pub(crate) mod rows;
pub(crate) mod script;
pub(crate) mod stated;
mod status;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use alloy::primitives::{Address, U256};
use ditto_host::counted;
use serde::{Deserialize, Serialize};

/// The `[payments]` table.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentsTable {
    /// The CSV file with addresses and amounts in whole tokens, relative to the manifest. Other columns are not published.
    pub file: PathBuf,
    /// The ERC-20 token that is paid. Required: the chain cannot limit a list of payments in ether.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub token: Option<Address>,
    /// The token's decimals. Required.
    #[serde(default)]
    pub decimals: Option<u8>,
    /// The column whose values identify the rows, so that a person can change address during a run. They become public.
    /// Default: a row's address identifies it.
    #[serde(default)]
    pub(crate) id_column: Option<String>,
    /// The rows to pay, by the values in their columns, such as `["Active=yes"]`. Needs `total`. Default: all rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) pay_if: Vec<String>,
    /// Columns that seem to mark rows as paid or inactive, but do not decide who is paid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) ignore_columns: Vec<String>,
    /// The expected sum of the payments, in whole tokens and as text, such as `"8100.50"`. A file with another sum is refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) total: Option<String>,
    /// Whether the chain allows transfers to any address, and limits only their total. Needed above 735 recipients.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) any_recipient: bool,
    /// Whether to publish the rows in base 64, which is a third smaller. People cannot read them on the chain.
    #[serde(default)]
    pub(crate) packed: bool,
    /// Known once the file has been read.
    #[serde(skip)]
    pub(crate) summary: Option<Summary>,
    #[serde(skip)]
    pub(crate) stated: stated::Stated,
    /// About the file's cells that may mean something else.
    #[serde(skip)]
    pub(crate) warnings: Vec<String>,
}

impl PaymentsTable {
    fn choices(&self) -> columns::Choices {
        columns::Choices {
            id: self.id_column.clone(),
            pay_if: self.pay_if.clone(),
            ignored: self.ignore_columns.clone(),
        }
    }
}

/// What a run pays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    pub token: Address,
    pub decimals: u8,
    pub recipients: usize,
    /// In the token's smallest unit.
    pub total: U256,
}

impl std::fmt::Display for Summary {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let recipients = counted(self.recipients, "recipient");
        let total = crate::model::tokens::decimal(self.total, self.decimals);
        write!(f, "each run pays {recipients} a total of {total} of token {}", self.token)
    }
}
