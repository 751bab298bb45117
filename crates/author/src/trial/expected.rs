//! Makes a dry run before publishing, to find the calls' probable mistakes and their cost.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use ditto_core::terminal::with_causes;
use ditto_evaluator::{Code, Diagnostic};
use ditto_workflow::policy::account;

use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::feeds::FeedFlags;
use crate::chain::holding::Holding;
use crate::chain::rehearsal::Change;
use crate::chain::run_gas::RunGas;
use crate::chain::sponsor::Sponsor;
use crate::model::project::Project;
use crate::model::tokens::Unit;
use crate::trial::dry_run::DryRun;
use crate::trial::notes::Notes;
use crate::trial::recipients::{self, Received};
use crate::trial::report::{CallReport, Cost};
use crate::trial::runner::Runner;
use crate::trial::simulation::{RunOptions, simulate};
use crate::trial::{call_check, hazards};

/// The expected result of a run.
pub(crate) struct Expected {
    /// Its typical cost for the account, in wei.
    pub run_wei: U256,
    /// The maximum that it can cost under the policy, in wei.
    pub most_wei: U256,
    /// Its gas, if the dry run makes calls.
    pub gas: Option<RunGas>,
    /// The paymaster that pays for it instead of the account, if its deposit could be read.
    pub sponsor: Option<Sponsor>,
    /// The account's balance changes from a run now.
    pub changes: Vec<Change>,
    /// The units of tokens whose spending is limited, if they were fetched.
    pub units: BTreeMap<Address, Unit>,
    /// Its probable mistakes.
    pub warnings: Vec<Diagnostic>,
    /// How operators watch it while it is idle.
    pub watching: Vec<String>,
    pub effects: Effects,
}

/// The calls of a run now, and their recipients.
#[derive(Default)]
pub(crate) struct Effects {
    pub calls: Vec<CallReport>,
    /// Empty also if the calls fail, or the endpoint cannot simulate them.
    pub received: Vec<Received>,
    /// Whether `received` covers only the first of several operations.
    pub is_partial: bool,
}

impl Expected {
    /// The gas that a run pays for.
    #[must_use]
    pub(crate) fn charged_gas(&self, block: &Block) -> u64 {
        let by_cost = self.run_wei.checked_div(U256::from(cost::least_fee(block))).unwrap_or_default();
        self.gas.map_or(by_cost.saturating_to(), |gas| gas.charged)
    }
}

/// Dry-runs the workflow as of now.
pub(crate) async fn estimate<R: Runner>(
    project: &Project,
    block: &Block,
    feeds: FeedFlags,
    resets_state: bool,
) -> Expected {
    let options = RunOptions { id: 1, feeds, state: resets_state.then(|| "null".to_owned()), ..RunOptions::default() };
    let units = BTreeMap::new();
    let mut gas = None;
    let mut watching = Vec::new();
    let mut effects = Effects::default();
    let (cost, changes, warnings) = match simulate::<R>(project, &options, &Notes::default()).await {
        Ok(DryRun { report, mut warnings, refusal, items, gas: measured, operation, failed_check, .. }) => {
            warnings.extend(failed_check.as_deref().map(call_check::failed_check));
            gas = measured;
            watching = report.watching;
            warnings.extend(report.triggers.iter().filter(|held| held.is_broken).map(Holding::as_warning));
            let problem = report.problem.map(|problem| problem.message);
            let checked = report.policy.as_ref().zip(report.trial.as_ref());
            warnings.extend(call_check::refusal_warning(
                &project.manifest,
                refusal,
                problem,
                checked,
                !items.is_empty(),
            ));
            let is_partial = operation.is_some_and(|built| built.calls.len() < report.calls.len());
            effects = Effects { calls: report.calls, received: recipients::net_gains(&report.events), is_partial };
            (report.cost, report.changes, warnings)
        }
        Err(error) => {
            let cause = with_causes(&error);
            // Without a feed's value there is nothing to try.
            let mut warnings = vec![if options.feeds.lacks_value(&project.manifest) {
                Code::NotTried
                    .warning(format!("the result of a run is unknown, because no dry run was possible: {cause}"))
            } else {
                call_check::failed_check(&cause)
            }];
            let declared = project.declared.as_ref().map(|declared| hazards::approvals::unlimited(&declared.calls));
            warnings.extend(Code::ApprovalRemains.warnings(declared.unwrap_or_default()));
            (None, Vec::new(), warnings)
        }
    };
    if let Some(cost) = cost {
        let Cost { run_wei, most_wei, paymaster: sponsor, .. } = cost;
        return Expected { run_wei, most_wei, gas, sponsor, changes, units, warnings, watching, effects };
    }
    // Without a measured cost, assume that of a small call.
    let data = project.declared.as_ref().map(|declared| account::execute(&declared.calls));
    let data = data.as_ref().map(|data| &data[..]);
    let policy = &project.manifest.policy;
    let paymaster = project.manifest.paymaster.as_ref();
    let max_fee = policy.max_fee_per_gas.0.saturating_to();
    Expected {
        run_wei: cost::run_cost(
            &cost::tipped(block, &project.manifest),
            cost::LEAST_CALL_GAS,
            data.unwrap_or_default(),
            paymaster,
        ),
        most_wei: cost::max_run_cost(block, policy.max_call_gas, max_fee, data, paymaster),
        gas,
        sponsor: None,
        changes,
        units,
        warnings,
        watching,
        effects,
    }
}
