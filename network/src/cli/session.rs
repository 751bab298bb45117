//! What all commands share: connecting, finding the network, and delivering a plan.

use std::io::{IsTerminal, stdin};

use alloy::primitives::{Address, B256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail, ensure};
use ditto_chain::RpcUrl;
use ditto_keys::keystore::{KeyKind, SecretSource};
use ditto_network::{Deployment, Endpoints, Kind, Planner, Result, Spec, Wallet, check, safe_files, spec_file};
use serde::Serialize;
use serde_json::{Value, json};

use super::args::{Common, Delivery};

impl Common {
    pub fn file(&self) -> &std::path::Path {
        self.file.as_deref().unwrap_or("network.toml".as_ref())
    }

    pub fn node_url(&self) -> anyhow::Result<&str> {
        self.node_url.as_deref().context("name a node of the target chain with `--node-url` or DITTO_NODE_URL")
    }

    async fn connect(&self) -> anyhow::Result<Endpoints> {
        Ok(Endpoints::connect(&self.node_url()?.into(), self.l1_url.clone().map(RpcUrl::from).as_ref()).await?)
    }

    pub fn spec(&self) -> anyhow::Result<Spec> {
        let spec = spec_file::load(self.file())?;
        let center = spec.layout().address(Kind::Center);
        let matches = self.contract_addr.is_none_or(|named| named == center);
        ensure!(
            matches,
            "`--contract-addr` is not the file's network, {center}; remove the flag, or name another `--file`"
        );
        Ok(spec)
    }

    /// Returns a function that finds the network of `--contract-addr`, or else that of the file.
    pub fn finder(&self) -> impl FnOnce(&mut Planner) -> Result<Deployment> + Send + use<> {
        let center = self.contract_addr;
        let file = self.file().to_owned();
        move |planner| match center {
            Some(center) => Deployment::open(planner, center),
            None => Deployment::of(planner, &spec_file::load(&file)?),
        }
    }

    pub fn print(&self, json: &Value, text: &str) {
        if self.json { println!("{json:#}") } else { println!("{}", text.trim_end()) }
    }

    /// Runs a command that sends nothing.
    pub async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&mut Planner) -> Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let (value, plan) = Planner::run(&self.connect().await?, read).await?;
        for note in &plan.notes {
            eprintln!("note: {note}");
        }
        Ok(value)
    }

    pub async fn inspect<T: Send + 'static>(
        &self,
        read: impl FnOnce(&mut Planner, &Deployment) -> Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let find = self.finder();
        self.read(|planner| find(planner).and_then(|deployment| read(planner, &deployment))).await
    }

    /// The file with which `check` compares the chain, if one describes this network.
    pub fn checked_file(&self) -> anyhow::Result<Option<check::File>> {
        let name = self.file().display().to_string();
        match self.spec() {
            Ok(spec) => Ok(Some(check::File { name, spec, is_named: self.file.is_some() })),
            Err(error) if self.file.as_ref().is_some_and(|file| file.exists()) => Err(error),
            // `--contract-addr` replaces a missing file, and the default one may describe another network.
            Err(_) => Ok(None),
        }
    }

    pub async fn govern(
        &self,
        delivery: &Delivery,
        build: impl FnOnce(&mut Planner, &Deployment) -> Result<()> + Send + 'static,
    ) -> anyhow::Result<()> {
        let find = self.finder();
        self.deliver(delivery, |planner, _| find(planner).and_then(|deployment| build(planner, &deployment))).await
    }

    /// Shows a plan, sends the key's steps and writes the others for a Safe. `build` also gets the key's address.
    /// If it returns an object, the JSON output gains its fields.
    pub async fn deliver<T: Serialize + Send + 'static>(
        &self,
        delivery: &Delivery,
        build: impl FnOnce(&mut Planner, Option<Address>) -> Result<T> + Send + 'static,
    ) -> anyhow::Result<()> {
        self.node_url()?;
        self.deliver_with(load_key(delivery)?, delivery, build).await
    }

    /// As [`Self::deliver`], with the key already loaded.
    pub async fn deliver_with<T: Serialize + Send + 'static>(
        &self,
        key: Option<PrivateKeySigner>,
        delivery: &Delivery,
        build: impl FnOnce(&mut Planner, Option<Address>) -> Result<T> + Send + 'static,
    ) -> anyhow::Result<()> {
        let endpoints = self.connect().await?;
        let wallet = match key {
            Some(key) => Some(Wallet::open(&endpoints, key).await?),
            None => None,
        };
        let address = wallet.as_ref().map(Wallet::address);
        let (extra_fields, plan) = Planner::run(&endpoints, move |planner| build(planner, address)).await?;
        if self.json {
            eprint!("{plan}")
        } else {
            print!("{plan}")
        }

        let mut hashes = Vec::new();
        let mut files = Vec::new();
        if !delivery.dry_run {
            if let Some(loss) = plan.losses.iter().find(|loss| !delivery.accepted.contains(loss)) {
                bail!("nothing was sent: {}", loss.remedy());
            }
            let (own, others) = match address {
                Some(address) => plan.split(address),
                None => (Vec::new(), plan.steps.clone()),
            };
            if let Some(path) = &delivery.safe_file {
                files = safe_files::write(&others, path)?;
            } else if let Some(step) = others.first() {
                let sender = step.sender.map_or_else(|| "anybody".to_owned(), |sender| format!("only {sender}"));
                bail!("nothing was sent: {sender} can {}; give such a `--key`, or a `--safe-file` to write", step.what);
            }
            if let Some(mut wallet) = wallet
                && !own.is_empty()
            {
                wallet.check_funds(&own).await?;
                ensure!(delivery.yes || confirm(own.len())?, "nothing was sent");
                for (number, step) in (1..).zip(&own) {
                    eprintln!("[{number}/{}] {}", own.len(), step.what);
                    let hash = wallet.send(step).await?;
                    eprintln!("  mined: {hash}");
                    hashes.push(hash);
                }
            }
        }
        for file in &files {
            let sender = file.sender.map_or_else(|| "any Safe".to_owned(), |sender| sender.to_string());
            eprintln!("Next, execute {} with {sender} on chain {}.", file.path.display(), file.chain);
        }
        if self.json {
            let mut output =
                json!({ "steps": plan.steps, "notes": plan.notes, "transactions": hashes, "safe_files": files });
            for (name, value) in json!(extra_fields).as_object().into_iter().flatten() {
                output[name] = value.clone();
            }
            println!("{output:#}");
        }
        Ok(())
    }
}

pub fn load_key(delivery: &Delivery) -> anyhow::Result<Option<PrivateKeySigner>> {
    let Some(file) = &delivery.key else { return Ok(None) };
    let source = SecretSource { password_file: delivery.password_file.clone(), ..SecretSource::file(file) };
    let secret = source.load_key("--key", KeyKind::Ecdsa)?;
    PrivateKeySigner::from_bytes(&B256::from(*secret.expose())).map(Some).context("`--key` is not a secp256k1 key")
}

/// Always asks on standard error, because standard output may be JSON.
fn confirm(count: usize) -> anyhow::Result<bool> {
    ensure!(stdin().is_terminal(), "nothing was sent, because there is no terminal to confirm on; add `--yes`");
    eprint!("Gas prices may change, and {}.\nSend {count} transactions? [y/N] ", ditto_tx::sender::REPLACEMENT_NOTE);
    let mut answer = String::new();
    stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
