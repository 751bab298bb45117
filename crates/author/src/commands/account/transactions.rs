//! Shows, confirms and sends a wallet's plain transactions, or writes them to a file.

use alloy::primitives::{Address, B256};
use anyhow::{Context, ensure};
use clap::Args;
use ditto_core::address::parse_address;
use ditto_core::terminal::{DIM, GOOD, WARNING, hanging};
use ditto_evaluator::{Diagnostic, rendered};
use ditto_tx::sender::{Intent, Sender};
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::commands::sending::{OwnerFlags, confirmed};
use crate::model::decoder::Decoder;
use crate::send::owner;
use crate::send::steps::transaction_gas;
use crate::system::println;

#[derive(Args)]
pub(super) struct AccountFlags {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    account: Option<Address>,
    #[command(flatten)]
    pub owner: OwnerFlags,
}

impl AccountFlags {
    pub(super) async fn open(&self) -> anyhow::Result<(Network, Address)> {
        let network = self.owner.network.open().await?;
        let account = self.account.or(network.account);
        Ok((network, account.context("no account given. Name the smart account with `--account ADDRESS`")?))
    }
}

pub(super) struct Transactions<'a> {
    network: &'a Network,
    flags: &'a OwnerFlags,
    sender: Option<Sender>,
    is_confirmed: bool,
    steps: Vec<Value>,
    pub hashes: Vec<B256>,
}

impl<'a> Transactions<'a> {
    pub(super) async fn new(network: &'a Network, flags: &'a OwnerFlags) -> anyhow::Result<Self> {
        let base_fee = network.block.base_fee_per_gas.unwrap_or_default();
        let sender = match owner::load_if_needed(flags.dry_run, flags.key.as_ref(), &flags.signing)? {
            Some(key) => Some(Sender::new(network.rpc.clone(), key, base_fee).await?.for_command()),
            None => None,
        };
        Ok(Self {
            network,
            flags,
            sender,
            is_confirmed: flags.yes || flags.json,
            steps: Vec::new(),
            hashes: Vec::new(),
        })
    }

    /// The key's address, if there is a key.
    pub(super) fn signer(&self) -> Option<Address> {
        self.sender.as_ref().map(Sender::address)
    }

    /// Sends the transactions, or writes them to the requested file. Asks for confirmation only once in a command.
    pub(super) async fn send(&mut self, from: Address, intents: &[Intent]) -> anyhow::Result<()> {
        let flags = self.flags;
        if intents.is_empty() {
            return flags.signing.discard();
        }
        ensure!(
            self.signer().is_none_or(|signer| signer == from),
            "nothing was sent: only {from} can send this. Use its key, or `--unsigned FILE` or `--safe-file FILE`"
        );
        for Intent { what, to, value, data } in intents {
            self.steps.push(json!({ "what": what, "from": from, "to": to, "value": value.to_string(), "data": data }));
            if !flags.json {
                println!("  {WARNING}send{WARNING:#}     {what}");
            }
        }
        let sender = match &self.sender {
            Some(sender) if !flags.dry_run => sender,
            _ => return flags.signing.write_once(&self.network.rpc, from, intents, flags.json).await,
        };
        ensure!(self.is_confirmed || confirmed()?, "nothing was sent");
        self.is_confirmed = true;
        for intent in intents {
            let gas = transaction_gas(&self.network.rpc, intent, sender.payer(), &Decoder::standard()).await?;
            let hash = sender.send(intent, gas).await?.transaction_hash;
            self.hashes.push(hash);
            if !flags.json {
                println!("  {GOOD}done{GOOD:#}  {}  {hash}", intent.what);
            }
        }
        Ok(())
    }

    /// Ends the output. `fields` is an object with the command's own JSON.
    pub(super) fn report(&self, account: Address, mut fields: Value, warnings: &[Diagnostic]) {
        if self.flags.json {
            fields["account"] = json!(account);
            fields["steps"] = json!(self.steps);
            fields["transactions"] = json!(self.hashes);
            fields["warnings"] = json!(rendered(warnings));
            fields["diagnostics"] = json!(warnings);
            println!("{fields:#}");
            return;
        }
        for warning in warnings {
            println!("  {WARNING}warning{WARNING:#}  {}", hanging(&warning.to_string(), 11));
        }
        if self.steps.is_empty() {
            println!("nothing to send");
        } else if self.flags.dry_run {
            println!("{DIM}nothing was sent (--dry-run){DIM:#}");
        }
    }
}
