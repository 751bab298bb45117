//! Founds and governs the network through `ditto-network`, as users do.

use alloy::primitives::Address;
use alloy::primitives::aliases::U96;
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, ensure};
use ditto_chain::RpcUrl;
use ditto_network::{Deployment, Endpoints, Kind, Planner, Spec, Wallet, setup};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::anvil::Chain;

/// The founder's key, and the network's file.
#[derive(Debug)]
pub struct Governance {
    key: PrivateKeySigner,
    target: RpcUrl,
    l1: Mutex<Option<RpcUrl>>,
    file: Mutex<Value>,
}

impl Governance {
    pub(crate) fn new(chain: &Chain, key: PrivateKeySigner) -> Self {
        let file = Mutex::new(json!({ "founder": key.address() }));
        Self { key, target: chain.url.clone().into(), l1: Mutex::default(), file }
    }

    /// The same key and file, with a node of another target chain.
    pub(crate) fn on(&self, chain: &Chain) -> Self {
        let (l1, file) = (Mutex::new(self.l1.lock().clone()), Mutex::new(self.file.lock().clone()));
        Self { key: self.key.clone(), target: chain.url.clone().into(), l1, file }
    }

    pub(crate) fn founder(&self) -> Address {
        self.key.address()
    }

    pub(crate) fn use_l1(&self, chain: &Chain) {
        *self.l1.lock() = Some(chain.url.clone().into());
    }

    pub(crate) fn spec(&self) -> anyhow::Result<Spec> {
        serde_json::from_value(self.file.lock().clone()).context("the network's file")
    }

    /// The network's file, as `ditto-network` reads it.
    ///
    /// # Errors
    /// When TOML cannot express a value.
    pub fn file_text(&self) -> anyhow::Result<String> {
        toml::to_string(&*self.file.lock()).context("the network's file")
    }

    pub(crate) fn address(&self, kind: Kind) -> anyhow::Result<Address> {
        Ok(self.spec()?.layout().address(kind))
    }

    /// Adds these keys to the file, and runs `apply`.
    pub(crate) async fn apply(&self, keys: Value) -> anyhow::Result<()> {
        self.edit(&keys);
        let entry_point = ditto_fixtures::npm::find("@account-abstraction/contracts/artifacts/EntryPoint.json")?;
        self.send(move |planner, spec| setup::plan(planner, spec, &entry_point)).await
    }

    fn edit(&self, keys: &Value) {
        for (key, value) in keys.as_object().into_iter().flatten() {
            self.file.lock()[key] = value.clone();
        }
    }

    /// Runs `power`.
    ///
    /// # Errors
    /// Names the refused transaction.
    pub async fn power(&self, powers: Vec<(Address, U96)>) -> anyhow::Result<()> {
        self.send(move |planner, spec| setup::power(planner, spec, &powers)).await
    }

    /// Runs a command of [`ditto_network::govern`].
    pub(crate) async fn govern(
        &self,
        command: impl FnOnce(&mut Planner, &Deployment) -> ditto_network::Result<()> + Send + 'static,
    ) -> anyhow::Result<()> {
        self.send(|planner, spec| Deployment::of(planner, spec).and_then(|deployment| command(planner, &deployment)))
            .await
    }

    async fn send(
        &self,
        build: impl FnOnce(&mut Planner, &Spec) -> ditto_network::Result<()> + Send + 'static,
    ) -> anyhow::Result<()> {
        let (spec, l1) = (self.spec()?, self.l1.lock().clone());
        let endpoints = Endpoints::connect(&self.target, l1.as_ref()).await?;
        let mut wallet = Wallet::open(&endpoints, self.key.clone()).await?;
        let ((), plan) = Planner::run(&endpoints, move |planner| build(planner, &spec)).await?;
        let (steps, others) = plan.split(wallet.address());
        ensure!(others.is_empty(), "the founder cannot send this plan:\n{plan}");
        for step in &steps {
            wallet.send(step).await?;
        }
        Ok(())
    }
}
