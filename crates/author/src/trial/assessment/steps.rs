//! Has the evaluator judge a workflow's declared calls, and adds what its assumed session leaves out: today's spending, and
//! the funds for gas.

use alloy::primitives::{Address, U256};
use ditto_evaluator::{Code, Diagnostic, Join, Refusal, Severity};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, Policy};
use ditto_workflow::with_margin;

use super::failed_read::FailedRead;
use crate::chain::cost;
use crate::chain::network::Network;
use crate::chain::permissions::Permissions;
use crate::chain::published::{self, Found};
use crate::chain::read_error::rpc_cause;
use crate::chain::reverts::SpentLimit;
use crate::chain::run_gas::RunGas;
use crate::chain::session_id::SessionId;
use crate::model::decoder::Decoder;
use crate::model::manifest::Demand;
use crate::trial::call_check::RunContext;
use crate::trial::evaluation::{self, Case, Subject};
use crate::trial::hazards::size;
use crate::trial::operation::{self, TrialContext, Tried};
use crate::trial::policy_check;

/// The calls that a workflow declares, with the policy that they must pass. A script has none here, so only the fee of its smallest operation is checked.
pub(super) struct Steps<'a> {
    pub network: &'a Network,
    pub found: &'a Found,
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

#[derive(Default)]
pub(super) struct Judged {
    /// The most important one first.
    pub problems: Vec<Diagnostic>,
    /// The daily limit that one of them reports.
    pub spent: Option<SpentLimit>,
    pub gas: Option<RunGas>,
    /// A failed request that may hide further problems.
    pub incomplete: Option<FailedRead>,
}

impl Steps<'_> {
    pub(super) async fn judge(&self, depth: Depth) -> Result<Judged, FailedRead> {
        let Self { network, found, policy, calls, decoder } = *self;
        let single =
            |problem: Option<Diagnostic>| Ok(Judged { problems: Vec::from_iter(problem), ..Judged::default() });
        if let Err(breach) = policy.check(calls, &[]) {
            return single(Some(self.breach(Code::Policy, &breach).await));
        }
        let session = SessionId::from(&found.workflow);
        let permissions = Permissions::read(network, session, decoder.clone()).await?;
        let least_prefund = found.prefund(&network.block, cost::LEAST_CALL_GAS, &[]);
        let at_least = permissions.refusal(self.session_calls(), Some(least_prefund));
        if let Some(message) = at_least.on_any_day {
            return single(Some(Code::OutOfLimits.error(message)));
        }
        if calls.is_empty() || depth == Depth::Lasting {
            return single(None);
        }
        if depth == Depth::Today {
            return Ok(Judged { problems: Vec::from_iter(at_least.today), spent: at_least.spent, ..Judged::default() });
        }
        self.simulate(&permissions, least_prefund).await
    }

    /// Evaluates the calls as operators do, and checks the resulting operation against the session's limits.
    async fn simulate(&self, permissions: &Permissions, least_prefund: U256) -> Result<Judged, FailedRead> {
        let Self { network, found, policy, calls, .. } = *self;
        let Network { rpc, block, .. } = network;
        let pin = Pin { chain_id: rpc.chain(), number: block.number, hash: block.hash };
        let workflow = found.for_operators().into();
        let subject = Subject { workflow, limits: permissions.limits.clone(), owed: Default::default() };
        let subject = subject.with_events(Vec::new(), false, &[pin]);
        let context = RunContext { rpc, block, seconds: block.timestamp };
        let case = Case {
            contracts: Some(network.contracts),
            schedule: network.schedule,
            subject: &subject,
            policy,
            context: &context,
        };
        let evaluated = match Box::pin(case.evaluate_steps(calls)).await {
            Ok(Some(evaluated)) if !block.rules.lacks_prices => evaluated,
            unusable => {
                let cause = unusable.err().and_then(|error| rpc_cause(&error));
                // Even an endpoint without state overrides shows a call that reverts.
                let Tried { trial, code, .. } = self.rehearse(None).await;
                let revert = (trial.works == Some(false)).then(|| code.error(trial.explanation));
                return Ok(Judged {
                    problems: Vec::from_iter(revert),
                    incomplete: Some(FailedRead::Request(cause)),
                    ..Judged::default()
                });
            }
        };
        let built = evaluated.operation();
        let prefund = built.map_or(least_prefund, cost::lone_prefund);
        let exceeded = permissions.refusal(self.session_calls(), Some(prefund));
        let lasting = exceeded.on_any_day.map(|message| Code::OutOfLimits.error(message));
        let mut problems = Vec::from_iter(lasting.or(exceeded.today));
        let Tried { trial, code, failed_request, .. } = self.rehearse(built.map(|built| built.call_gas_used)).await;
        let excess = trial.gas.map(with_margin).filter(|gas| u128::from(*gas) > policy.maxCallGas);
        problems.extend(match (evaluated.refusal(), excess) {
            _ if trial.works == Some(false) => Some(code.error(trial.explanation)),
            (Some(_), Some(gas)) => {
                Some(self.breach(Code::CallGas, &Breach::Gas { gas, cap: policy.maxCallGas }).await)
            }
            (Some(refusal @ Refusal::Policy(breach)), None) => Some(self.breach(refusal.code(), breach).await),
            (Some(refusal), None) => Some(refusal.code().error(evaluation::in_words(refusal, &permissions.decoder))),
            (None, _) => found.lacks_prefund(network, prefund),
        });
        let too_large = built.and_then(|built| size::above_limit(rpc.chain(), &built.task.op.call_data));
        problems.extend(too_large.map(|warning| warning.with_severity(Severity::Error)));
        Ok(Judged {
            problems,
            spent: exceeded.spent,
            gas: evaluated.run_gas(block, None),
            incomplete: failed_request.map(FailedRead::from),
        })
    }

    fn session_calls(&self) -> impl Iterator<Item = (Address, U256, &[u8])> + Clone {
        self.calls.iter().map(|call| (call.to.into(), U256::from_be_bytes(call.value), &call.data[..]))
    }

    /// Explains a refusal. For calls that operators accept, it finds a deadline that is too short.
    async fn rehearse(&self, measured: Option<u64>) -> Tried {
        let Network { rpc, block, contracts, .. } = self.network;
        let context = TrialContext {
            rpc,
            block: block.hash,
            time: block.timestamp,
            storage: block.rules.storage,
            latest: block.timestamp.saturating_add(self.network.under_way_seconds().unwrap_or_default()),
            contracts: Some(*contracts),
            account: self.found.workflow.account,
            measured,
        };
        Box::pin(operation::trial(&context, self.calls, self.decoder)).await
    }

    async fn breach(&self, code: Code, breach: &Breach) -> Diagnostic {
        let message = format!("the policy refuses its calls: {}", policy_check::in_words(breach, self.decoder));
        let refusal = code.error(message).remedy(Join::Sentence, "Correct the policy, and publish again");
        let call_gas = if let Breach::Gas { gas, .. } = breach { *gas } else { 0 };
        let demand = Demand { calls: self.calls, call_gas, fee_per_gas: 0 };
        published::attributed(self.network, self.found, demand, refusal).await
    }
}
