//! Starts an operator's duties besides voting: standby, activation, vaults, stake, challenges and rewards.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Rpc, SetReader};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::service::Shared;
use ditto_executor::turn::Turn as ExecutorTurn;
use ditto_p2p::Network;
use ditto_settlement::{SlasherClient, Watcher};
use ditto_stake::rewards::RewardsReader;
use ditto_telemetry::Readiness;
use ditto_tx::Account;
use ditto_workflow::slot::Chains;

use super::endpoints::Endpoints;
use super::process::Process;
use super::waiting::Synced;
use crate::config::{Activation, OperatorConfig, StakeConfig};
use crate::duties::activation::Presence;
use crate::duties::stake;
use crate::duties::standby::{self, Standby};
use crate::observe::income::{self, Income};

pub(super) struct Duties {
    pub standby: Option<Standby>,
    /// The pipeline's channels to and from the standby.
    pub standby_ends: standby::Ends,
    pub presence: Option<Presence>,
    /// For the executor, which starts after the pipeline.
    pub vaults: Option<(ExecutorConfig, Shared)>,
    pub stake: Option<stake::Deps>,
}

impl Duties {
    pub(super) fn start(
        process: &Process,
        endpoints: &Endpoints,
        synced: &Synced,
        network: &Network,
    ) -> anyhow::Result<Self> {
        let Process { config, keys, clock, ready, status, .. } = process;
        let Process { contracts, domain, .. } = *process;
        let standby_ready = Readiness::new();
        if config.standby.enabled {
            status.stands_by(standby_ready.clone());
        }
        let (standby, standby_ends) = start_standby(standby::Deps {
            config: config.standby.clone(),
            state_dir: &config.state_dir,
            network: &config.network,
            contracts,
            domain,
            clock: clock.clone(),
            rpc: endpoints.rpc(),
            heads: endpoints.target_heads.clone(),
            signer: keys.signer.clone(),
            peers: network.clone(),
            readiness: standby_ready,
        });
        // The standby's ledger knows which nonces an earlier run has used.
        let mut account = standby.as_ref().map(Standby::account);
        let fills_gaps = account.is_none();
        if account.is_none() && config.executor.entry_point.is_some() {
            account = Some(Arc::new(Account::with_signer(keys.signer.clone(), config.network.target_chain, [])));
        }
        let presence = (config.activation == Activation::Automatic)
            .then(|| Presence::begin(endpoints.rpc(), contracts.obls, keys.signer.clone(), account.clone()));
        // The executor's records of other executors are judged in the certification rounds.
        let records = ditto_executor::checks::Records::default();
        let vaults = account.clone().zip(ready.executor.clone()).map(|(account, check)| {
            let turn = ExecutorTurn::new(check, ready.alone.clone(), account.address());
            let shared = Shared {
                chain: endpoints.target.clone(),
                heads: endpoints.target_heads.clone(),
                account,
                fills_gaps,
                directory: Some(config.state_dir.join("executor")),
                turn,
                records: records.clone(),
            };
            (config.executor.clone(), shared)
        });
        if let Some(standby) = &standby {
            status.standby(standby.report());
        }
        let verdicts = config.executor.entry_point.map(|entry_point| {
            let chain = endpoints.target.clone();
            stake::Verdicts { chain, entry_point, records }
        });
        let stake = match &config.stake {
            Some(stake) => Some(stake::Deps {
                config: stake.clone(),
                l1: l1_client(stake, config, &endpoints.chains)?,
                clock: process.time.clone(),
                account: account.clone(),
                report: stake::Report::new(),
                verdicts,
            }),
            None => None,
        };
        if let Some(stake) = &stake {
            status.stake(stake.report.clone());
        }
        start_watchers(process, endpoints, synced, stake.as_ref(), account);
        Ok(Self { standby, standby_ends, presence, vaults, stake })
    }
}

/// Starts the tasks that send proofs and read earnings.
fn start_watchers(
    process: &Process,
    endpoints: &Endpoints,
    synced: &Synced,
    stake: Option<&stake::Deps>,
    account: Option<Arc<Account>>,
) {
    let Process { config, keys, clock, status, stop, .. } = process;
    let Process { contracts, domain, .. } = *process;
    if config.challenges.automatic {
        let watcher = Watcher {
            chain: endpoints.rpc(),
            contracts,
            state_dir: config.state_dir.clone(),
            slasher: stake.map(|stake| SlasherClient { l1: stake.l1.clone(), governance: stake.config.governance }),
            step: Duration::from_secs(stake.map_or_else(StakeConfig::default_step, |stake| stake.config.step_seconds)),
            config: config.challenges,
            signer: keys.signer.clone(),
            account,
        };
        tokio::spawn(watcher.follow(stop.clone()));
    }
    let income = Income::default();
    status.income(income.clone());
    let reader = income::Reader {
        obls: contracts.obls,
        books: RewardsReader {
            chain: endpoints.target.clone(),
            sets: Arc::new(SetReader::new(endpoints.rpc(), contracts.obls, 0)),
            domain,
            schedule: clock.schedule(),
            rewards: Address::ZERO,
        },
        heads: endpoints.target_heads.clone(),
        sets: synced.admitted.clone(),
        key: keys.consensus.public(),
    };
    tokio::spawn(income.follow(reader, stop.clone()));
}

/// Starts the standby, if the configuration and the disk allow it.
fn start_standby(deps: standby::Deps<'_>) -> (Option<Standby>, standby::Ends) {
    if !deps.config.enabled {
        return (None, standby::Ends::none());
    }
    match Standby::start(deps) {
        Ok((standby, ends)) => (Some(standby), ends),
        Err(error) => {
            // Not fatal: voting is more important.
            tracing::error!(%error, "cannot start the standby for the aggregator; continuing without it");
            (None, standby::Ends::none())
        }
    }
}

/// L1's client: one for the endpoints in `stake.rpc`, or else that of L1's table in `[chains]`.
fn l1_client(stake: &StakeConfig, operator: &OperatorConfig, chains: &Chains) -> anyhow::Result<Arc<Rpc>> {
    if stake.rpc.is_empty()
        && let Some(node) = chains.get(&stake.chain)
    {
        return Ok(node.rpc().clone());
    }
    let l1 = stake.l1(&operator.chains).ok_or_else(|| anyhow::anyhow!("`stake.rpc` is missing"))?;
    Ok(Arc::new(Rpc::new(stake.chain, &l1)?))
}
