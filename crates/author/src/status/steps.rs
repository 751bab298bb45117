//! Dry-runs a workflow's declared calls, and adds what the assumed session leaves out: today's spending, and the funds for gas.

use ditto_evaluator::{Code, Diagnostic, Join, Owed};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use super::facts::StepsCheck;
use super::failed_read::FailedRead;
use crate::chain::cost;
use crate::chain::network::Network;
use crate::chain::permissions::Permissions;
use crate::chain::published::{self, Registered};
use crate::chain::read_error::rpc_cause;
use crate::chain::session_id::SessionId;
use crate::dry_run::calls::Extent;
use crate::dry_run::evaluation::{Case, Subject};
use crate::dry_run::{attempt, policy_check};
use crate::model::decoder::Decoder;
use crate::model::manifest::Demand;

/// The calls that a workflow declares, with the policy that they must pass. A script has none here, so only the fee of its smallest operation is checked.
pub(super) struct Steps<'a> {
    pub network: &'a Network,
    pub found: &'a Registered,
    pub code: &'a [u8],
    pub policy: &'a Policy,
    pub calls: &'a [Call],
    pub decoder: &'a Decoder,
}

/// How much is checked. Each includes the one before it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    /// What prevents a run in any state of the chain.
    Lasting,
    /// Today's spending.
    Today,
    /// The calls' simulation.
    Simulated,
}

impl Steps<'_> {
    pub(super) async fn check(&self, depth: Depth) -> Result<StepsCheck, FailedRead> {
        let Self { network, found, policy, calls, decoder, .. } = *self;
        let single =
            |problem: Option<Diagnostic>| StepsCheck { findings: Vec::from_iter(problem), ..StepsCheck::default() };
        if let Err(breach) = policy.check(calls, &[]) {
            let message = format!("the policy refuses its calls: {}", policy_check::in_words(&breach, decoder));
            let refusal = Code::Policy.error(message).remedy(Join::Sentence, "Correct the policy, and publish again");
            let demand = Demand { calls, ..Demand::default() };
            return Ok(single(Some(published::attributed(network, found, demand, refusal).await)));
        }
        let permissions = Permissions::read(network, SessionId::from(&found.workflow), decoder.clone()).await?;
        let at_least = permissions.refusal(calls, Some(found.prefund(&network.block, cost::LEAST_CALL_GAS, &[])));
        Ok(match depth {
            _ if let Some(message) = at_least.on_any_day => single(Some(Code::OutOfLimits.error(message))),
            _ if calls.is_empty() => single(None),
            Depth::Lasting => single(None),
            Depth::Today => StepsCheck { spent: at_least.spent, ..single(at_least.today) },
            Depth::Simulated => {
                self.simulate(permissions).await.map_err(|error| FailedRead::Request(rpc_cause(&error)))?
            }
        })
    }

    /// Evaluates the calls as operators do, and checks the resulting operation against the session's limits.
    async fn simulate(&self, mut permissions: Permissions) -> anyhow::Result<StepsCheck> {
        let Self { network, found, code, policy, calls, .. } = *self;
        let Network { rpc, block, .. } = network;
        let mut manifest = attempt::project(network, found, code)?.manifest;
        manifest.followed_policy = attempt::followed_policy(network, found, code).await?;
        let pin = Pin { chain_id: rpc.chain(), number: block.number, hash: block.hash };
        let limits = permissions.limits.clone();
        let subject =
            Subject { workflow: found.for_operators().into(), limits, is_declared: true, owed: Owed::default() };
        // Without the prices, the evaluator's operation would differ from the operators'.
        let subject = (!block.rules.lacks_prices).then(|| subject.with_events(Vec::new(), false, &[pin]));
        let case = Case::new(network, &manifest, policy);
        let (mut checked, failure) = case.check_steps(subject, calls, Extent::Verdict, &mut permissions.decoder).await;

        let exceeded = attempt::session_refusal(&permissions, network, found, calls, &checked);
        let mut findings =
            Vec::from_iter(exceeded.on_any_day.map(|message| Code::OutOfLimits.error(message)).or(exceeded.today));
        findings.append(&mut checked.problems);
        findings.extend(checked.operation.and_then(|built| found.lacks_prefund(network, cost::lone_prefund(&built))));
        findings.extend(attempt::take_stops(&mut checked.findings));
        let failure = failure.map(|error| FailedRead::Request(rpc_cause(&error)));
        let incomplete = failure.or(checked.failed_request.map(FailedRead::from));
        Ok(StepsCheck { findings, spent: exceeded.spent, gas: checked.gas, incomplete })
    }
}
