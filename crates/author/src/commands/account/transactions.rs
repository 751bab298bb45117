//! Shows, confirms and sends a wallet's plain transactions, or writes them to a file.

use alloy::primitives::{Address, B256};
use anyhow::ensure;
use ditto_evaluator::{Diagnostic, rendered};
use ditto_host::terminal::DIM;
use ditto_tx::sender::{Intent, Sender};
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::commands::lines::{print_sent, print_steps, print_warnings};
use crate::commands::sending::{OwnerFlags, confirm, sender_for};
use crate::model::decoder::Decoder;
use crate::send::steps::transaction_gas;
use crate::system::println;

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
        let sender = match flags.load_key()? {
            Some(key) => Some(sender_for(network, key).await?),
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
        }
        if !flags.json {
            print_steps(intents);
        }
        let Some(sender) = self.sender.as_ref().filter(|_| !flags.dry_run) else {
            let written = flags.signing.write_once(&self.network.rpc, from, intents).await?;
            if let Some(written) = written
                && !flags.json
            {
                written.show();
            }
            return Ok(());
        };
        confirm(self.is_confirmed)?;
        self.is_confirmed = true;
        for intent in intents {
            let gas = transaction_gas(&self.network.rpc, intent, sender.payer(), &Decoder::standard()).await?;
            let hash = sender.send(intent, gas).await?.transaction_hash;
            self.hashes.push(hash);
            if !flags.json {
                print_sent(intent, hash);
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
        print_warnings(warnings);
        if self.steps.is_empty() {
            println!("nothing to send");
        } else if self.flags.dry_run {
            println!("{DIM}nothing was sent (--dry-run){DIM:#}");
        }
    }
}
