//! The chains' endpoints, and the server for authors, which reads through them.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::Address;
use ditto_author::author_api::page::Pages;
use ditto_author::author_api::server::{self, Shown};
use ditto_chain::{Batcher, Clients, Heads, Rpc, RpcConfigError};
use ditto_workflow::slot::Chains;

use super::process::Process;
use crate::config::OperatorConfig;
use crate::pipeline::values::Deliveries;

/// Endpoints whose chain ids are verified. All reads go through these, because an endpoint on another chain would give
/// wrong results.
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
            let rpc = rpc.with_block_proofs(chain).await?;
            heads.insert(*id, ditto_chain::subscribe_heads(rpc.clone(), chain, stop.clone()));
            chains.insert(*id, Batcher::start(rpc, chain.batch));
        }
        let heads = Arc::new(heads);
        status.chains(heads.clone());
        let target = chains[&config.network.target_chain].clone();
        let target_heads = heads[&config.network.target_chain].clone();
        status.follow_balance(target.rpc().clone(), stop.clone());
        let l1 = l1_governance(config);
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
            let network = config.network.clone();
            let first_block = config.registry_first_block;
            let chain = &config.chains[&network.target_chain];
            let lag = chain.pin_lag_seconds;
            let vaults = config.executor.entry_point.map(|entry_point| (chain.clone(), entry_point));
            let page = || Pages::new(network, self.rpc(), *contracts, first_block, lag).with_vaults(vaults);
            let shown = Shown { recent: recent.clone(), pages: config.authors.page.then(|| Arc::new(page())) };
            let served =
                server::serve(listen, shown, readiness.clone(), deliveries.clone().routes(), stop.clone()).await;
            served.map_err(|error| anyhow::anyhow!("`authors.listen`: cannot listen on {listen}: {error}"))?;
        }
        Ok(deliveries)
    }
}

/// A client of L1 and the address of the governance contract there, if the configuration has `[stake]`.
fn l1_governance(config: &OperatorConfig) -> Option<(Arc<Rpc>, Address)> {
    let stake = config.stake.as_ref()?;
    let l1 = stake.l1(&config.chains)?;
    // Invalid endpoints of L1 fail the start later, with their cause, in `Duties::start`.
    let Ok(rpc) = Rpc::new(stake.chain, &l1) else { return None };
    Some((Arc::new(rpc), stake.governance))
}
