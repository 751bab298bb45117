//! The chains' endpoints, and the server for authors, which reads through them.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_author::author_api::page::Pages;
use ditto_author::author_api::server::{self, Shown};
use ditto_chain::{Batcher, Clients, Heads, Rpc, RpcConfigError};
use ditto_workflow::slot::Chains;

use super::process::Process;
use crate::pipeline::values::Deliveries;

/// Endpoints that are known to be on their chains. All reads go through this, because one on another chain would make them
/// wrong.
pub(super) struct Endpoints {
    pub chains: Arc<Chains>,
    pub heads: Arc<BTreeMap<u64, Heads>>,
    pub target: Batcher,
    pub target_heads: Heads,
}

impl Endpoints {
    pub(super) async fn verify(process: &Process, clients: &Clients) -> anyhow::Result<Self> {
        let Process { config, readiness, status, stop, .. } = process;
        let mut chains = BTreeMap::new();
        let mut heads = BTreeMap::new();
        let started = config.chains.iter().map(|(id, chain)| clients.start(*id, chain).map(|rpc| (id, chain, rpc)));
        let started = started.collect::<Result<Vec<_>, RpcConfigError>>()?;
        clients.watch(readiness.check("endpoints"), stop.clone()).await?;
        for (id, chain, rpc) in started {
            heads.insert(*id, ditto_chain::internal::subscribe_heads(rpc.clone(), chain, stop.clone()));
            chains.insert(*id, Batcher::start(rpc, chain.batch));
        }
        let heads = Arc::new(heads);
        status.chains(heads.clone());
        let id = config.network.target_chain;
        let (target, target_heads) = (chains[&id].clone(), heads[&id].clone());
        status.follow_balance(target.rpc().clone(), stop.clone());
        let l1 = config.stake.as_ref().and_then(|stake| {
            Some((Arc::new(Rpc::new(stake.chain, &stake.l1(&config.chains)?).ok()?), stake.governance))
        });
        crate::observe::governance::follow(
            target.rpc().clone(),
            process.contracts,
            l1,
            config.state_dir.clone(),
            config.network.slot_seconds,
            stop.clone(),
        );
        Ok(Self { chains: Arc::new(chains), heads, target, target_heads })
    }

    /// The target chain's client.
    pub(super) fn rpc(&self) -> Arc<Rpc> {
        self.target.rpc().clone()
    }

    /// Starts the server for authors, if the configuration has one. Returns its inbox for signed values.
    pub(super) async fn serve_authors(&self, process: &Process) -> anyhow::Result<Arc<Deliveries>> {
        let Process { config, contracts, readiness, recent, stop, .. } = process;
        let deliveries = Arc::<Deliveries>::default();
        if let Some(listen) = config.authors.listen {
            let (network, first_block) = (config.network.clone(), config.registry_first_block);
            let lag = config.chains[&network.target_chain].pin_lag_seconds;
            let vaults = config.executor.entry_point.map(|at| (config.chains[&network.target_chain].clone(), at));
            let page = || Pages::new(network, self.rpc(), *contracts, first_block, lag).with_vaults(vaults);
            let shown = Shown { recent: recent.clone(), pages: config.authors.page.then(|| Arc::new(page())) };
            let served = server::serve_with_readiness(
                listen,
                shown,
                readiness.clone(),
                deliveries.clone().routes(),
                stop.clone(),
            )
            .await;
            served.map_err(|error| anyhow::anyhow!("`authors.listen`: cannot listen on {listen}: {error}"))?;
        }
        Ok(deliveries)
    }
}
