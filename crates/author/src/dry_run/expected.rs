//! Makes a dry run before publishing, to find the calls' probable mistakes and their cost.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use ditto_evaluator::{Code, Diagnostic};
use ditto_host::terminal::with_causes;
use ditto_workflow::policy::account;

use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::feeds::FeedFlags;
use crate::chain::recipients::{self, Received};
use crate::chain::rehearsal::Change;
use crate::chain::run_gas::RunGas;
use crate::chain::run_report::CallReport;
use crate::chain::sponsor::Sponsor;
use crate::dry_run::calls;
use crate::dry_run::notes::Notes;
use crate::dry_run::result::DryRun;
use crate::dry_run::runner::Runner;
use crate::dry_run::simulation::{RunOptions, simulate};
use crate::lint;
use crate::model::project::Project;
use crate::model::tokens::Unit;

/// The expected result of a run.
#[derive(Default)]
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
    /// The cost that is assumed until one is measured.
    fn for_small_call(project: &Project, block: &Block) -> Self {
        let manifest = &project.manifest;
        let data = project.declared.as_ref().map(|declared| account::execute(&declared.calls));
        let data = data.as_ref().map(|data| &data[..]);
        let paymaster = manifest.paymaster.as_ref();
        let max_fee = manifest.policy.max_fee_per_gas.0.saturating_to();
        Self {
            run_wei: cost::run_cost(
                &cost::tipped(block, manifest),
                cost::LEAST_CALL_GAS,
                data.unwrap_or_default(),
                paymaster,
            ),
            most_wei: cost::max_run_cost(block, manifest.policy.max_call_gas, max_fee, data, paymaster),
            ..Self::default()
        }
    }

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
    let mut expected = Expected::for_small_call(project, block);
    match simulate::<R>(project, &options, &Notes::default()).await {
        Ok(run) => {
            expected.warnings = run.before_publishing(&project.manifest);
            let DryRun { checked, calls, watching, .. } = run;
            if let Some(cost) = checked.cost {
                expected.run_wei = cost.run_wei;
                expected.most_wei = cost.most_wei;
                expected.sponsor = cost.paymaster;
            }
            let is_partial = checked.operation.is_some_and(|built| built.calls.len() < calls.len());
            let effects = Effects { calls, received: recipients::net_gains(&checked.events), is_partial };
            Expected { gas: checked.gas, changes: checked.changes, watching, effects, ..expected }
        }
        Err(error) => {
            let cause = with_causes(&error);
            // Without a feed's value there is nothing to try.
            let mut warnings = vec![if options.feeds.lacks_value(&project.manifest) {
                Code::NotTried
                    .warning(format!("the result of a run is unknown, because no dry run was possible: {cause}"))
            } else {
                calls::failed_check(&cause)
            }];
            let declared = project.declared.as_ref().map(|declared| lint::approvals::unlimited(&declared.calls));
            warnings.extend(Code::ApprovalRemains.warnings(declared.unwrap_or_default()));
            Expected { warnings, ..expected }
        }
    }
}
