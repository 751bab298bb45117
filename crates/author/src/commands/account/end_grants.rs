//! `workflow account end-grants`. Only the wallet that gave a grant can end it.

use serde_json::json;

use super::transactions::Transactions;
use crate::chain::open_grants::{self, OpenGrant};
use crate::commands::sending::AccountFlags;

pub(super) async fn run(flags: &AccountFlags) -> anyhow::Result<()> {
    let (network, account) = flags.open().await?;
    let grants = open_grants::read_all(&network, account).await?;
    let mut transactions = Transactions::new(&network, &flags.owner).await?;
    let wallets = Vec::from_iter(grants.iter().filter(|grant| grant.workflows.is_empty()).map(OpenGrant::wallet));
    let signer = transactions.signer().filter(|signer| wallets.contains(signer));
    let from = signer.or(wallets.first().copied()).unwrap_or_default();
    let (ending, open): (Vec<_>, Vec<_>) = grants.into_iter().partition(|grant| grant.can_end(from));
    transactions.send(from, &Vec::from_iter(ending.iter().map(OpenGrant::ending))).await?;
    let warnings = Vec::from_iter(open.iter().map(|grant| grant.warning(&network.flags)));
    transactions.report(account, json!({ "grants": Vec::from_iter(open.iter().map(OpenGrant::to_json)) }), &warnings);
    Ok(())
}
