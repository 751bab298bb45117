//! `workflow account top-up`. Any key can pay.

use anyhow::ensure;
use clap::Args;
use ditto_evaluator::{Code, Join};
use serde_json::json;

use super::transactions::Transactions;
use crate::chain::repeated;
use crate::commands::sending::AccountFlags;
use crate::model::amount::{Amount, with_unit};
use crate::send::{direct, onchain};

#[derive(Args)]
pub(crate) struct TopUpOptions {
    /// How much, such as "0.05 ether"
    #[arg(long, value_parser = with_unit)]
    amount: Amount,
    /// Deposit although the same amount was deposited in the last 20 hours
    #[arg(long)]
    again: bool,
    #[command(flatten)]
    flags: AccountFlags,
}

pub(super) async fn run(TopUpOptions { amount, again, flags }: &TopUpOptions) -> anyhow::Result<()> {
    ensure!(!amount.0.is_zero(), "--amount: name more than 0");
    let (network, account) = flags.open().await?;
    // Otherwise nobody may be able to withdraw it.
    onchain::check_account(&network, account).await?;
    let mut transactions = Transactions::new(&network, &flags.owner).await?;
    let (owner, _) = direct::account_calls(&network, account, "", &[]).await?;
    let intent = repeated::deposit(network.contracts.entry_point, account, *amount, account);
    let earlier = if *again { None } else { repeated::earlier_deposit(&network, account, &intent).await? };
    let intents = if earlier.is_none() { vec![intent] } else { Vec::new() };
    transactions.send(transactions.signer().unwrap_or(owner), &intents).await?;
    let repetition = earlier.map(|hash| {
        Code::Duplicate
            .warning(format!("transaction {hash} made the same deposit"))
            .command(Join::Sentence, "`--again` repeats it")
    });
    transactions.report(account, json!({ "earlier_transaction": earlier }), repetition.as_slice());
    Ok(())
}
