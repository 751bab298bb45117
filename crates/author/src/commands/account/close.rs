//! `workflow account close`. The owner's key pays the gas, so the account can return everything.

use alloy::primitives::Address;
use anyhow::ensure;
use clap::Args;
use ditto_evaluator::{Code, Diagnostic, rendered};
use serde_json::json;

use super::transactions::Transactions;
use crate::chain::network::Network;
use crate::chain::open_grants::OpenGrant;
use crate::commands::addresses::recipient;
use crate::commands::sending::{self, AccountFlags, OwnerCalls, OwnerFlags, as_flag};
use crate::send::exit::Exit;
use crate::system::println;
use crate::vaults::scheduled;

/// A last run or a token can change the balances while the first transaction is on its way.
const ATTEMPTS: usize = 2;

#[derive(Args)]
pub(crate) struct CloseOptions {
    /// The recipient. Default: the account's owner. A Safe or a delegated wallet keeps its funds, and gets its deposit
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    to: Option<Address>,
    /// An ERC-20 token to return besides those that the workflows name. Repeatable
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    token: Vec<Address>,
    /// Leave the owner's grants to this account open
    #[arg(long)]
    keep_grants: bool,
    #[command(flatten)]
    flags: AccountFlags,
}

pub(super) async fn run(CloseOptions { to, token, keep_grants, flags }: &CloseOptions) -> anyhow::Result<()> {
    let (network, account) = flags.open().await?;
    let mut exit = Exit::plan(&network, account, *to, token).await.map_err(as_flag)?;
    let tokens = [&token[..], &exit.tokens].concat();
    let planned = exit.to_json();
    let mut transactions = Transactions::new(&network, &flags.owner).await?;
    let mut failure = None;
    for _ in 0..ATTEMPTS {
        if !flags.owner.json {
            for sentence in exit.sentences() {
                println!("{sentence}");
            }
        }
        let (from, groups) = exit.transactions(&network).await?;
        let mut intents = groups.concat();
        if from == account && transactions.signer().is_some_and(|signer| signer != from) && !intents.is_empty() {
            return as_operation(&network, &flags.owner, &exit).await;
        }
        intents.extend(
            exit.grants.extract_if(.., |grant| !keep_grants && grant.can_end(from)).map(|grant| grant.ending()),
        );
        let before = transactions.hashes.len();
        let sent = transactions.send(from, &intents).await;
        if transactions.hashes.len() == before {
            sent?;
            failure = None;
            break;
        }
        failure = sent.err();
        // After a partial success, the chain shows what is left.
        exit = Exit::plan(&flags.open().await?.0, account, *to, &tokens).await?;
    }
    let mut fields = exit.to_json();
    for key in ["returned", "deposit"] {
        fields[key] = planned[key].clone();
    }
    fields["grants"] = exit.grants.iter().map(OpenGrant::to_json).collect();
    transactions.report(account, fields, &remaining(&network, &flags.owner, &exit).await);
    if let Some(error) = failure {
        return Err(error.context("not everything was sent: repeat this command"));
    }
    ensure!(
        transactions.hashes.is_empty() || exit.calls().is_empty(),
        "the account is not empty yet: repeat this command"
    );
    Ok(())
}

/// Closes in one operation, for an account that obeys only its owner's operations, such as a Nexus.
async fn as_operation(network: &Network, flags: &OwnerFlags, exit: &Exit) -> anyhow::Result<()> {
    let warnings = remaining(network, flags, exit).await;
    let fields = [("diagnostics", json!(warnings))];
    let what = "stop all workflows and return the funds";
    let next = rendered(&warnings).join("\n");
    let request =
        OwnerCalls { account: exit.account, what, calls: exit.calls(), next: &next, fields: &fields, once: false };
    sending::send(network, flags, request).await
}

/// Warnings about what stays after closing: funds, grants, and workflows at a DittoEntryPoint.
async fn remaining(network: &Network, flags: &OwnerFlags, exit: &Exit) -> Vec<Diagnostic> {
    let mut warnings = exit.warnings();
    warnings.extend(exit.grants.iter().map(|grant| grant.warning(&network.flags)));
    let still_running = match scheduled::active(network, &flags.network, exit.account).await {
        Ok(active) => {
            let ids = Vec::from_iter(active.iter().flatten().map(|one| one.workflow));
            scheduled::warning(Some(&ids))
        }
        Err(error) => scheduled::warning(None)
            .map(|advice| format!("Its scheduled workflows cannot be read: {error:#}. {advice}")),
    };
    warnings.extend(Code::SessionOpen.warnings(still_running));
    warnings
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::chain::locate::NetworkFlags;
    use crate::fixtures::{endpoint, network, revert};
    use crate::send::options::SigningFlags;

    /// The warnings after closing an empty account, if the endpoint answers every request with this error.
    async fn warnings(error: Value) -> Vec<Diagnostic> {
        let flags = OwnerFlags {
            key: None,
            signing: SigningFlags::default(),
            network: NetworkFlags::default(),
            dry_run: false,
            yes: false,
            json: false,
        };
        remaining(&network(endpoint(move |_, _| Err(error.clone()))), &flags, &Exit::default()).await
    }

    #[tokio::test]
    async fn closing_warns_if_the_scheduled_workflows_cannot_be_read() {
        let found = warnings(json!({ "code": -32_000, "message": "the node is syncing" })).await;
        let [warning] = &found[..] else { panic!("{found:?}") };
        assert_eq!(warning.code, Code::SessionOpen);
        for part in ["Its scheduled workflows cannot be read", "the node is syncing", "`cancel(id)`"] {
            assert!(warning.message.contains(part), "{}", warning.message);
        }

        let found = warnings(revert(&[])).await;
        assert!(found.is_empty(), "a revert only shows that the account is no vault: {found:?}");
    }
}
