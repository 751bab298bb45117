//! What the author of a `[payments]` list must know before publishing it.

use std::path::Path;

use alloy::primitives::{Address, B256};
use anyhow::{Context, bail, ensure};
use ditto_chain::{Rpc, RpcError};
use ditto_evaluator::{Code, Diagnostic};

use crate::chain::owners::optional;
use crate::chain::wallet;
use crate::lint::{Hazard, Severity};
use crate::model::erc20::{decimalsCall, symbolCall};
use crate::model::manifest::Manifest;
use crate::model::payments::PaymentsTable;
use crate::model::payments::stated::Stated;

/// Gives the list's size and total, and says that it becomes public.
pub(crate) fn publicity(manifest: &Manifest) -> Option<Hazard> {
    let table = manifest.payments.as_ref()?;
    let summary = table.summary?;
    let ids = if table.id_column.is_some() { "ids, " } else { "" };
    let problem = format!(
        "`payments`: {summary}. Publishing makes these {ids}addresses and amounts public for ever, but not the file's other \
         columns"
    );
    Some(Hazard::new(Severity::Warning, Code::ListIsPublic, problem))
}

/// Names the rows whose id may mean something else.
pub(crate) fn doubtful_rows(manifest: &Manifest) -> Vec<Hazard> {
    let Some(table) = &manifest.payments else { return Vec::new() };
    let file = table.file.display();
    let hazard = |warning: &String| Hazard::new(Severity::Warning, Code::ManifestMistake, format!("{file}: {warning}"));
    table.warnings.iter().map(hazard).collect()
}

/// What the chain says about a list's token. ERC-20 makes decimals and symbol optional.
pub(crate) struct Token {
    address: Address,
    chain: u64,
    has_code: bool,
    decimals: Option<u8>,
    symbol: Option<String>,
}

impl Token {
    pub(crate) async fn read(rpc: &Rpc, address: Address, block: B256) -> Result<Self, RpcError> {
        let (code, decimals, symbol) = futures::join!(
            wallet::code(rpc, address, block),
            rpc.call(address, &decimalsCall {}, block),
            rpc.call(address, &symbolCall {}, block)
        );
        let has_code = !code?.is_empty();
        Ok(Self { address, chain: rpc.chain(), has_code, decimals: optional(decimals)?, symbol: optional(symbol)? })
    }

    /// Its decimals. Refuses `written` ones that differ, and a token without code.
    pub(crate) fn decimals(&self, written: Option<u8>) -> anyhow::Result<u8> {
        let Self { address, chain, .. } = self;
        ensure!(
            self.has_code,
            "the token {address} has no code on chain {chain}, so nobody would be paid: check its address"
        );
        match (written, self.decimals) {
            (Some(written), Some(actual)) if written != actual => {
                bail!("`decimals` is {written}, and the token has {actual}: every amount would be wrong")
            }
            (Some(decimals), _) | (_, Some(decimals)) => Ok(decimals),
            (None, None) => bail!("{address} does not tell its decimals: check `--token`, or pass `--decimals`"),
        }
    }

    /// Refuses a file for another currency or chain. Returns warnings.
    pub(crate) fn check(&self, file: &Path, stated: &Stated) -> anyhow::Result<Vec<String>> {
        Ok(stated.check(file, self.symbol.as_deref(), self.chain)?)
    }
}

/// Refuses a list that does not fit its token. Returns warnings.
pub(crate) async fn check(manifest: &Manifest, rpc: &Rpc, block: B256) -> anyhow::Result<Vec<Diagnostic>> {
    let Some(table @ PaymentsTable { summary: Some(summary), .. }) = &manifest.payments else { return Ok(Vec::new()) };
    let token = Token::read(rpc, summary.token, block).await.context("`payments`: cannot read the token")?;
    token.decimals(Some(summary.decimals)).context("`payments`")?;
    Ok(Code::ManifestMistake.warnings(token.check(&table.file, &table.stated)?))
}
