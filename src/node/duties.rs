//! Starts an operator's duties besides voting: standby, activation, vaults, stake, challenges and rewards.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Rpc, SetReader};
use ditto_core::telemetry::Readiness;
use ditto_executor::config::ExecutorConfig;
use ditto_executor::service::Shared;
use ditto_executor::turn::Turn as ExecutorTurn;
use ditto_p2p::Network;
use ditto_protocol::clock::Clock;
use ditto_settlement::internal::{SlasherClient, Watcher};
use ditto_settlement::tx::Account;
use ditto_stake::rewards::Books;
use ditto_workflow::slot::Chains;

use super::endpoints::Endpoints;
use super::process::Process;
use super::waiting::Synced;
use crate::config::{Activation, OperatorConfig, StakeConfig};
use crate::duties::activation::Presence;
use crate::duties::attention::{Attention, Reporter};
use crate::duties::stake;
use crate::duties::standby::{self, Standby};
use crate::observe::income::{self, Income};

pub(super) struct Duties {
    pub standby: Option<Standby>,
    pub standing_by: standby::Ends,
    pub presence: Option<Presence>,
    /// For the executor, which starts after the pipeline.
    pub vaults: Option<(ExecutorConfig, Shared)>,
    pub stake: Option<stake::Deps>,
    pub attention: Arc<Attention>,
}

impl Duties {
    pub(super) fn start(
        process: &Process,
        endpoints: &Endpoints,
        synced: &Synced,
        network: &Network,
    ) -> anyhow::Result<Self> {
        let Process { config, keys, clock, ready, status, .. } = process;
        let (contracts, domain, target) = (process.contracts, process.domain, config.network.target_chain);
        let standby_ready = Readiness::new();
        if config.standby.enabled {
            status.stands_by(standby_ready.clone());
        }
        let (standby, standing_by) = stand_by(standby::Deps {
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
        let account = standby.as_ref().map(Standby::account);
        let fills_gaps = account.is_none();
        let own = || Arc::new(Account::with_signer(keys.signer.clone(), target, []));
        let account = account.or_else(|| config.executor.entry_point.map(|_| own()));
        let presence = (config.activation == Activation::Automatic).then(|| {
            let rpc = endpoints.rpc();
            Presence::with_signer(rpc, contracts.obls, keys.signer.clone(), account.clone())
        });
        // The executor's records of other executors are judged in the certification rounds.
        let records = ditto_executor::checks::Records::default();
        let vaults = account.clone().zip(ready.executor.clone()).map(|(account, check)| {
            let (chain, heads) = (endpoints.target.clone(), endpoints.target_heads.clone());
            let directory = Some(config.state_dir.join("executor"));
            let (turn, records) = (ExecutorTurn::new(check, ready.alone.clone(), account.address()), records.clone());
            (config.executor.clone(), Shared { chain, heads, account, fills_gaps, directory, turn, records })
        });
        if let Some(standby) = &standby {
            status.standby(standby.report());
        }
        let verdicts = config.executor.entry_point.map(|entry_point| {
            let chain = endpoints.target.clone();
            stake::Verdicts { chain, entry_point, records }
        });
        let sending = (account.clone(), verdicts);
        let stake = config
            .stake
            .clone()
            .map(|stake| certify(stake, config, &endpoints.chains, process.time.clone(), sending))
            .transpose()?;
        if let Some(stake) = &stake {
            status.stake(stake.report.clone());
        }
        let attention = follow_stake(process, endpoints, synced, stake.as_ref(), account);
        Ok(Self { standby, standing_by, presence, vaults, stake, attention })
    }
}

/// Starts the tasks that send proofs and read earnings. Returns the attention test's state.
fn follow_stake(
    process: &Process,
    endpoints: &Endpoints,
    synced: &Synced,
    stake: Option<&stake::Deps>,
    account: Option<Arc<Account>>,
) -> Arc<Attention> {
    let Process { config, keys, clock, status, stop, .. } = process;
    let (contracts, domain) = (process.contracts, process.domain);
    if config.challenges.automatic || stake.is_some_and(|stake| stake.config.challenge) {
        let watcher = Watcher {
            chain: endpoints.rpc(),
            contracts,
            state_dir: config.state_dir.clone(),
            slasher: stake.map(|stake| SlasherClient { l1: stake.l1.clone(), governance: stake.config.governance }),
            step: Duration::from_secs(stake.map_or_else(StakeConfig::default_step, |stake| stake.config.step_seconds)),
            config: config.challenges,
            signer: keys.signer.clone(),
            account: account.clone(),
        };
        tokio::spawn(watcher.follow(stop.clone()));
    }
    let attention = Arc::<Attention>::default();
    let reporter = Reporter {
        attention: attention.clone(),
        chain: endpoints.target.clone(),
        heads: endpoints.target_heads.clone(),
        sets: SetReader::new(endpoints.rpc(), contracts.obls, config.network.settling()),
        obls: contracts.obls,
        domain,
        schedule: clock.schedule(),
        definition: config.network.task_definition,
        signer: keys.signer.clone(),
        account,
    };
    tokio::spawn(reporter.follow(stop.clone()));
    let income = Income::default();
    status.income(income.clone());
    let reader = income::Reader {
        attention: attention.clone(),
        books: Books {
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
    attention
}

/// Starts the standby, if the configuration and the disk allow it.
fn stand_by(means: standby::Deps<'_>) -> (Option<Standby>, standby::Ends) {
    if !means.config.enabled {
        return (None, standby::Ends::none());
    }
    match Standby::start(means) {
        Ok((standby, ends)) => (Some(standby), ends),
        Err(error) => {
            // Not fatal: voting is more important.
            tracing::error!(%error, "cannot start the standby for the aggregator; continuing without it");
            (None, standby::Ends::none())
        }
    }
}

/// The dependencies for certifying operator sets. L1 has its own endpoints, or those of its table in `[chains]`.
fn certify(
    config: StakeConfig,
    operator: &OperatorConfig,
    chains: &Chains,
    clock: Arc<dyn Clock>,
    (account, verdicts): (Option<Arc<Account>>, Option<stake::Verdicts>),
) -> anyhow::Result<stake::Deps> {
    let l1 = match chains.get(&config.chain).filter(|_| config.rpc.is_empty()) {
        Some(node) => node.rpc().clone(),
        None => {
            let l1 = config.l1(&operator.chains).ok_or_else(|| anyhow::anyhow!("`stake.rpc` is missing"))?;
            Arc::new(Rpc::new(config.chain, &l1)?)
        }
    };
    Ok(stake::Deps { config, l1, clock, account, report: stake::Report::new(), verdicts })
}
