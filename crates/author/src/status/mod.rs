//! The report of a published workflow. `status`, `list`, `watch`, the page and the npm package only render it.
//!
//! `load` reads the facts: the evaluator says whether a run is due (`due_run`), and whether operators would accept it (`steps`,
//! `script`). `decide` then derives the verdict in a pure function. A `FailedRead` makes the verdict unknown, unless a refusal is
//! certain. So does a network that does not follow this release's rules.

mod decide;
pub(crate) mod details;
mod due_run;
mod facts;
mod failed_read;
mod finding;
pub(crate) mod followers;
mod funds;
pub(crate) mod listing;
mod load;
pub(crate) mod losses;
mod memory;
pub(crate) mod open_items;
mod open_run;
mod outlook;
pub(crate) mod overdue;
mod script;
pub(crate) mod standing;
mod steps;
pub(crate) mod summary;
mod verdict;

use alloy::primitives::U256;
use ditto_evaluator::Code;

use self::decide::Decision;
pub(crate) use self::facts::Facts;
pub(crate) use self::failed_read::{is_current, stalled_chain};
pub(crate) use self::finding::Finding;
pub(crate) use self::memory::Memory;
pub(crate) use self::open_run::open_run;
pub(crate) use self::verdict::{Health, Verdict};
use crate::chain::cache::Cache;
use crate::chain::headroom::{GasFunds, Headroom};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::run_gas::RunGas;
use crate::chain::session_id::SessionId;
use crate::chain::{cost, operator};
use crate::dry_run::script_run::{RunScript, Scripts};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::status::losses::{LatestRuns, Losses, Search};
use crate::status::overdue::Overdue;
use crate::status::summary::Summary;

/// What a view can read, and how much it wants.
#[derive(Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub network: &'a Network,
    pub decoder: &'a Decoder,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// The seconds after which an owed run is overdue.
    pub patience: u64,
    /// `None` if the view runs no scripts.
    pub script: Option<RunScript>,
    /// Skipped and expired work is searched since this many runs ago.
    pub searched_runs: usize,
    /// Whether the view shows single items and an operator's runs, which take further reads.
    pub is_detailed: bool,
}

impl<'a> Scope<'a> {
    /// Uses the default patience, and runs no scripts.
    pub(crate) fn new(network: &'a Network, decoder: &'a Decoder) -> Self {
        let patience = overdue::patience(network);
        Self { network, decoder, nodes: &[], patience, script: None, searched_runs: losses::RUNS, is_detailed: false }
    }
}

/// Everything that is known about a workflow at the network's block.
pub(crate) struct Report {
    pub status: WorkflowStatus,
    pub verdict: Verdict,
    pub findings: Vec<Finding>,
    /// What could not be checked, whatever the verdict.
    pub failed_read: Option<Finding>,
    pub facts: Facts,
    /// Empty if the [`Memory`] shows that nothing has changed since the last search.
    pub losses: Losses,
    /// An operator's report, which may be empty.
    pub operator: operator::Report,
    /// The gas of its next run, if a dry run has measured it.
    pub gas: Option<RunGas>,
}

impl Report {
    pub(crate) async fn read(
        scope: &Scope<'_>,
        status: WorkflowStatus,
        operator: operator::Report,
        memory: &mut Memory,
    ) -> Self {
        let network = scope.network;
        let _cache = Cache::open(network);
        let mut report = Box::pin(Self::assess(scope, status, operator, memory)).await;
        if let Some(key) = memory.next_search(&report, network.block.timestamp) {
            let latest = Box::pin(LatestRuns::read(scope, &report.status.found)).await;
            Box::pin(report.add_losses(scope, latest)).await;
            memory.record_search(key, &report.losses, network.block.timestamp);
        }
        report.add_transaction_cap(scope);
        report
    }

    /// The verdict, and the findings behind it.
    async fn assess(
        scope: &Scope<'_>,
        mut status: WorkflowStatus,
        mut operator: operator::Report,
        memory: &mut Memory,
    ) -> Self {
        let Scope { network, decoder, .. } = *scope;
        status.confirm_transfers(network).await;
        if scope.is_detailed || !operator.problems().is_empty() {
            operator.explain(network, status.found.id, SessionId::from(&status.found.workflow), decoder).await;
        }
        let facts = load::load(scope, &status, &operator, memory).await;
        Self { operator, ..Self::decide(status, facts) }
    }

    async fn add_losses(&mut self, scope: &Scope<'_>, latest: anyhow::Result<Option<LatestRuns<'_>>>) {
        let search = Search {
            runs: scope.searched_runs,
            nodes: scope.nodes,
            scripts: scope.script.map(|run| Scripts { run, nodes: scope.nodes }),
            names_items: scope.is_detailed,
            is_overdue: self.overdue().is_some(),
        };
        self.losses = Box::pin(Losses::read(scope.network, &self.status, scope.decoder, search, latest)).await;
        self.findings.extend(self.losses.findings(self.status.found.id));
        if self.status.state == State::Revoked
            && let Some(run) = self.losses.progress.as_ref().filter(|run| run.open > 0)
            && let Some(until) = run.deadline
        {
            self.findings.push(Finding::LeftOpen { due: run.due, items: run.open as usize, until });
        }
    }

    /// Warns if default nodes refuse its transaction. Only a detailed view warns before the fee is that high.
    fn add_transaction_cap(&mut self, scope: &Scope<'_>) {
        if let Some(headroom) = self.headroom(scope.network)
            && (scope.is_detailed || headroom.is_above_transaction_cap())
        {
            self.findings.extend(headroom.transaction_cap().map(Finding::Checked));
        }
    }

    pub(crate) fn decide(status: WorkflowStatus, facts: Facts) -> Self {
        let Decision { verdict, findings, failed_read } = decide::decide(&facts);
        let gas = facts.gas();
        Self {
            status,
            verdict,
            findings,
            failed_read,
            facts,
            losses: Losses::default(),
            operator: Default::default(),
            gas,
        }
    }

    /// Whether it should run, but does not work.
    pub(crate) fn is_failing(&self) -> bool {
        self.status.state == State::Active && self.hindrances().any(|found| found.diagnostic().is_error())
    }

    /// The one word by which all views rate it.
    pub(crate) fn health(&self) -> Health {
        if self.is_failing() {
            Health::Failing
        } else if self.verdict.is_unchecked() {
            Health::Unknown
        } else if !self.status.state.goes_on() || !self.verdict.is_well() {
            Health::Stopped
        } else if self.losses.is_incomplete {
            Health::Unknown
        } else if self.status.state == State::Waiting {
            Health::NotBegun
        } else if self.has(Code::ScriptNotRun) {
            Health::Untried
        } else {
            Health::Working
        }
    }

    /// Its state in a heading.
    pub(crate) fn label(&self) -> &'static str {
        match (self.status.state, self.health()) {
            (State::Active, Health::Unknown) => "active, health unknown",
            (state, health) => state.label(health == Health::Failing),
        }
    }

    /// Why it does not run now. An overdue run counts only if nothing explains it.
    pub(crate) fn hindrances(&self) -> impl Iterator<Item = &Finding> {
        let is_unexplained = |found: &Finding| matches!(found, Finding::Overdue(overdue) if overdue.causes.is_empty());
        self.findings.iter().filter(move |found| found.is_hindrance() || is_unexplained(found))
    }

    pub(crate) fn has(&self, code: Code) -> bool {
        self.findings.iter().any(|found| found.code() == code)
    }

    /// Set if an owed run is late. A refused workflow can have one too.
    pub(crate) fn overdue(&self) -> Option<&Overdue> {
        self.findings.iter().find_map(|found| if let Finding::Overdue(overdue) = found { Some(overdue) } else { None })
    }

    /// Its summary, which is read only now if it has ended.
    pub(crate) async fn summary(&mut self, network: &Network, decoder: &Decoder) -> Summary {
        if let Some(summary) = &self.facts.summary {
            return summary.clone();
        }
        self.facts.summary.insert(Summary::read(network, &self.status, decoder).await).clone()
    }

    /// How far the base fee can rise; `None` if it has ended, or has no policy.
    pub(crate) fn headroom(&self, network: &Network) -> Option<Headroom> {
        let found = &self.status.found;
        if self.status.state.is_over() {
            return None;
        }
        let policy = found.policy.as_ref()?;
        let funds = match found.paymaster {
            Some(paymaster) => GasFunds { deposit: paymaster.deposit_wei, balance: U256::ZERO },
            None => GasFunds { deposit: found.deposit, balance: found.balance },
        };
        Some(Headroom::new(&found.for_operators(), policy, self.gas, funds, &found.tipped(&network.block)))
    }

    /// The number of runs that the account, or its paymaster, can still pay for.
    pub(crate) fn runs_left(&self) -> Option<U256> {
        let WorkflowStatus { found, run_wei, prefund, .. } = &self.status;
        let prefund = self.gas.and_then(|gas| gas.full_prefund).unwrap_or(*prefund);
        (!run_wei.is_zero()).then(|| cost::runs(found.funds(), *run_wei, prefund))
    }
}
