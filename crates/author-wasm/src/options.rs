//! The command line of `ditto-workflow`. `workflows/sdk/command/tasks.js` reads the options as JSON.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use ditto_author_core::internal::chain::feeds::FeedFlags;
use ditto_author_core::internal::chain::locate::NetworkFlags;
use ditto_author_core::internal::chain::nodes::RpcFlag;
use ditto_author_core::internal::commands::{check, scaffold};
use ditto_author_core::internal::model::amount::{Amount, with_unit};
use ditto_author_core::internal::trial::simulation::RunOptions;
use serde::Serialize;

/// Write, try, publish and stop workflows on Ditto's operator network
#[derive(Parser)]
#[command(name = "ditto-workflow", version)]
pub(crate) enum Command {
    /// Create a directory with a workflow to start from
    New(scaffold::NewOptions),
    /// Compile the code, and check triggers, policy and types. Needs no chain
    Check(check::CheckOptions),
    /// Run the workflow once against its chains, outside the operators' sandbox. Sends nothing
    Run(RunOptions),
    /// Publish code, policy, session and workflow, as far as the chain does not have them yet
    Publish(Publish),
    #[command(flatten)]
    Action(Action),
}

#[derive(Args, Serialize)]
#[serde(tag = "command", rename = "publish", rename_all = "camelCase")]
pub(crate) struct Publish {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Endpoint: URL for the target chain, CHAIN=URL for another one. Overrides the manifest
    #[arg(long, value_name = "[CHAIN=]URL")]
    #[serde(skip)]
    pub rpc: Vec<RpcFlag>,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_author_core::internal::model::manifest::pair)]
    pub overrides: Vec<(String, String)>,
    /// Raise the account's gas deposit to this amount, such as "0.01 ether"
    #[arg(long, value_name = "AMOUNT", value_parser = with_unit)]
    deposit: Option<Amount>,
    /// Clear the saved state
    #[arg(long, conflicts_with = "keep_state")]
    pub reset_state: bool,
    /// After a cancellation, continue with the saved state
    #[arg(long)]
    keep_state: bool,
    /// Also end the grants that no workflow uses afterwards
    #[arg(long)]
    end_grants: bool,
    /// With `--yes`, publish it although another workflow does the same
    #[arg(long)]
    beside: bool,
    #[command(flatten)]
    #[serde(skip)]
    pub feeds: FeedFlags,
    #[command(flatten)]
    sending: Sending,
}

#[derive(Args, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Sending {
    /// File with the private key of the account's owner, in hexadecimal. Default: the variable OWNER_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Show the plan, and send nothing. With `--json`, it has the transactions for another wallet
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before sending
    #[arg(long, short)]
    yes: bool,
    /// Print the result as JSON, and do not ask
    #[arg(long)]
    json: bool,
}

#[derive(Args, Serialize)]
pub(crate) struct Change {
    #[command(flatten)]
    #[serde(skip)]
    network: NetworkFlags,
    #[command(flatten)]
    sending: Sending,
}

#[derive(Subcommand, Serialize)]
#[serde(tag = "command", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub(crate) enum Action {
    /// Show an account's workflows, and what prevents them from running
    #[command(visible_alias = "list")]
    Status {
        /// Only the workflow with this id
        id: Option<u64>,
        /// The smart account. Default: that of the workflow in the current directory
        #[arg(long, value_name = "ADDRESS")]
        account: Option<String>,
        /// Also cancelled and replaced workflows
        #[arg(long)]
        all: bool,
        /// Print everything as JSON
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        #[serde(skip)]
        network: NetworkFlags,
    },
    /// Pause a workflow
    Pause {
        /// The workflow's id
        id: u64,
        /// Resume at this time: Unix seconds, or 2027-01-31T12:00:00Z
        #[arg(long, value_name = "TIME")]
        until: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// Resume a paused workflow
    Resume {
        /// The workflow's id
        id: u64,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// End a workflow
    Cancel {
        /// The workflow's id
        id: u64,
        /// Also end the grants that no workflow uses afterwards
        #[arg(long)]
        end_grants: bool,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// End all sessions of an account, and with them everything that Ditto may do for it
    Revoke {
        /// The smart account. Default: that of the workflow in the current directory
        #[arg(long, value_name = "ADDRESS")]
        account: Option<String>,
        /// Also end the grants that no workflow uses afterwards
        #[arg(long)]
        end_grants: bool,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// Create or close a smart account, or deposit for its gas
    #[command(subcommand)]
    Account(AccountAction),
    /// Print the network's description for a dapp, as JSON
    Network {
        /// Instead, write its settings and the endpoint's URL to this new file, for `--network`
        #[arg(long, value_name = "FILE")]
        save: Option<PathBuf>,
        #[command(flatten)]
        #[serde(skip)]
        network: NetworkFlags,
    },
}

#[derive(Subcommand, Serialize)]
#[serde(tag = "subcommand", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub(crate) enum AccountAction {
    /// Create the smart account of a key
    New {
        /// Another number gives another account
        #[arg(long, default_value_t = 0)]
        salt: u32,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// Add to the deposit that pays for the account's gas
    TopUp {
        /// Such as "0.01 ether"
        #[arg(value_parser = with_unit)]
        amount: Amount,
        /// The smart account. Default: that of the workflow in the current directory
        #[arg(long, value_name = "ADDRESS")]
        account: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
    /// Stop everything, and return the account's ether, deposit and tokens to its owner
    Close {
        /// The recipient. Default: the account's owner
        #[arg(long, value_name = "ADDRESS")]
        to: Option<String>,
        /// Leave the owner's grants to this account open
        #[arg(long)]
        keep_grants: bool,
        /// Also return this token, which no workflow names. Repeatable
        #[arg(long = "token", value_name = "ADDRESS")]
        tokens: Vec<String>,
        /// The smart account. Default: that of the workflow in the current directory
        #[arg(long, value_name = "ADDRESS")]
        account: Option<String>,
        #[command(flatten)]
        #[serde(flatten)]
        change: Change,
    },
}

impl Action {
    pub(crate) fn network(&self) -> &NetworkFlags {
        use AccountAction::{Close, New, TopUp};
        match self {
            Self::Status { network, .. } | Self::Network { network, .. } => network,
            Self::Pause { change, .. }
            | Self::Resume { change, .. }
            | Self::Cancel { change, .. }
            | Self::Revoke { change, .. }
            | Self::Account(New { change, .. } | TopUp { change, .. } | Close { change, .. }) => &change.network,
        }
    }
}
