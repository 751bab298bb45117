//! Builds one operation from its calls, and tries it.

use std::pin::pin;

use alloy::primitives::Bytes;
use ditto_chain::RpcError;
use ditto_protocol::CertificateCost;
use ditto_protocol::network::gas_excess;
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_protocol::task::{ConsentTerms, Share, Task};
use ditto_protocol::terms::Terms;
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::operation::{Draft, Prices};
use ditto_workflow::policy::Breach;
use ditto_workflow::{Metered, Trial, with_margin};
use futures::future::{Either, MaybeDone, maybe_done, select, try_join};

use super::part::Work;
use super::session::Session;
use super::simulator::{Payers, Script, Simulator};
use super::{Built, Evaluator, Failed, Pricing};
use crate::call_data::{call_data, charge};
use crate::cursor::VALIDATION_GAS;
use crate::refusal::Refusal;
use crate::trailer::Trailer;

/// The terms' verification gas usually covers this many calls. The validation of more is measured at once, which saves a
/// dry run that would fail.
const USUAL_CALLS: usize = 4;
/// The verification gas with which validation is measured: half of a transaction.
const MAX_VALIDATION_GAS: u64 = 8_000_000;
/// The measuring operation pays nothing. A real one also pays its prefund, and stores what it took from a daily fee limit.
const PAYMENT_GAS: u64 = 40_000;
/// An operation can exceed `batch_gas` and a transaction's limit, and the latter again with its surcharge.
const TRANSACTION_LIMITS: usize = 3;
/// Calls that use this much less under a lower limit have left out some work. Reading one word of storage costs more.
const LEAST_WORK_GAS: u64 = 2_000;

/// An operation without its gas limits.
struct Outline<'a> {
    session: &'a Session,
    call_data: Bytes,
    terms: ConsentTerms,
    /// The gas for recording its trailer.
    logging: u64,
}

/// An operation whose dry runs have succeeded.
struct Accepted {
    task: Task,
    certificate: CertificateCost,
    gas_used: u64,
}

/// The dry runs of an operation with one gas limit for its calls.
struct LimitTrial {
    call_gas: u64,
    /// `None` if the calls are known to do the same as with all gas.
    calls: Option<Trial>,
    whole: Result<Accepted, Failed>,
}

impl LimitTrial {
    /// Whether the calls fail under this limit, or do less than they did with all gas, when they `used` this much.
    fn is_starved(&self, used: u64) -> bool {
        match self.calls {
            Some(Trial::Works { gas }) => gas.saturating_add(LEAST_WORK_GAS) < used,
            Some(Trial::Fails(_)) => true,
            None => false,
        }
    }

    fn accepted(self) -> Result<Accepted, Failed> {
        match (self.calls, self.whole) {
            (_, whole @ Err(Failed::Refused(Refusal::Transaction { .. }))) => whole,
            (Some(Trial::Fails(data)), _) => Err(Refusal::Reverts { data, gas: self.call_gas }.into()),
            (_, whole) => whole,
        }
    }
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The session for a run that may be divided, whose script has returned these calls.
    pub(super) async fn session_for(&self, calls: &[Call], with_limits: bool) -> Result<Session, Failed> {
        let has_several = self.progress().is_some_and(|progress| progress.spent.has_several_payers);
        let payers = if has_several { Payers::Several } else { Payers::from_calls(self.account(), calls) };
        Ok(Session { payers, ..self.session(with_limits).await? })
    }

    /// Checks calls against the policy.
    pub(super) fn permit(&self, session: &Session, calls: &[Call]) -> Result<(), Refusal> {
        self.store().check(calls).map_err(Refusal::SavesState)?;
        let contracts = self.contracts;
        let privileged = [self.account(), contracts.entry_point, contracts.validator_module, contracts.hook];
        session.policy.check(calls, &privileged).map_err(Refusal::Policy)
    }

    /// The operation for some work, if the policy allows it and its dry runs succeed.
    pub(super) async fn build(&self, session: &Session, mut work: Work) -> Result<Built, Failed> {
        work.spent.has_several_payers |= session.payers == Payers::Several;
        self.permit(session, &work.calls)?;
        let (share, trailer) = self.record(&work);
        self.assemble(session, work, share, trailer).await
    }

    /// The operation with this work's calls and this record of its run, if its dry runs succeed.
    pub(super) async fn assemble(
        &self,
        session: &Session,
        work: Work,
        share: Share,
        trailer: Trailer,
    ) -> Result<Built, Failed> {
        let Work { calls, is_divisible, reads, .. } = work;
        let terms = ConsentTerms {
            session_key: self.run.workflow.session_key,
            valid_after: self.pricing.timestamp,
            valid_until: self.network.valid_until(self.pricing.slot),
            share,
        };
        let encoded = trailer.encode();
        let charge = session.charge_target.map(|target| charge(target, terms.number(self.run.occurrence)));
        let call_data = call_data(&calls, charge, &encoded, session.is_kernel);
        if call_data.len() > MAX_CALL_DATA {
            return Err(Refusal::CallData { bytes: call_data.len() }.into());
        }
        let logging = if encoded.is_empty() { 0 } else { VALIDATION_GAS };
        let outline = Outline { session, call_data, terms, logging };
        let skipped = trailer.part.as_ref().map_or(0, |part| part.skipped.len());
        let measures_first = calls.len() + skipped > USUAL_CALLS;
        let measuring = async { if measures_first { self.validation_gas(&outline).await.map(Some) } else { Ok(None) } };
        // The calls must succeed with all the gas that the policy allows, and then with the limit computed from it.
        let metering = pin!(try_join(self.meter(&outline.call_data, session.gas), measuring));
        let expected = self.chain.expected_call_gas().filter(|gas| !measures_first && *gas <= session.gas);
        let mut speculation = expected.map(|gas| maybe_done(Box::pin(self.try_limit(&outline, gas, None, None))));
        let (metered, measured) = match &mut speculation {
            None => metering.await?,
            Some(speculation) => match select(speculation, metering).await {
                Either::Left(((), metering)) => metering.await?,
                Either::Right((metered, _)) => metered?,
            },
        };
        let call_gas_used = match metered.trial {
            Trial::Works { gas } => gas,
            Trial::Fails(data) => return Err(Refusal::Reverts { data, gas: session.gas }.into()),
        };
        let usual = with_margin(call_gas_used);
        let lacks_margin = usual > session.gas;
        if lacks_margin && is_divisible {
            return Err(Refusal::Policy(Breach::Gas { gas: usual, cap: session.gas.into() }).into());
        }
        let call_gas = usual.saturating_add(session.spare_call_gas).min(session.gas);
        let enough_gas = metered.enough_gas.or(Some(session.gas));
        let is_expected = expected == Some(call_gas);
        let mut tried = match speculation {
            Some(MaybeDone::Done(tried)) if is_expected => tried?,
            Some(MaybeDone::Future(trying)) if is_expected => trying.await?,
            other => {
                // A trial with another limit must not keep its requests waiting.
                drop(other);
                self.try_limit(&outline, call_gas, enough_gas, measured.clone()).await?
            }
        };
        let depends_on_gas = lacks_margin || tried.is_starved(call_gas_used);
        if depends_on_gas {
            tried = Box::pin(self.try_all_gas(&outline, measured)).await?;
        }
        let Accepted { task, certificate, gas_used } = tried.accepted()?;
        Ok(Built { task, certificate, gas_used, call_gas_used, depends_on_gas, reads, calls, trailer })
    }

    /// Tries the calls with all gas of the policy, less what a lone operation would exceed a transaction's limit by.
    async fn try_all_gas(
        &self,
        outline: &Outline<'_>,
        measured: Option<Result<u64, Refusal>>,
    ) -> Result<LimitTrial, RpcError> {
        let all = outline.session.gas;
        let mut tried = self.try_limit(outline, all, Some(all), measured.clone()).await?;
        for _ in 0..TRANSACTION_LIMITS {
            let Err(Failed::Refused(Refusal::Transaction { gas, most })) = tried.whole else { break };
            tried = self.try_limit(outline, tried.call_gas.saturating_sub(gas - most), None, measured.clone()).await?;
        }
        Ok(tried)
    }

    /// Tries the calls and the whole operation with this gas limit. The calls are known to work with `enough_gas`, and
    /// `measured` is the verification gas if it was measured first.
    async fn try_limit(
        &self,
        outline: &Outline<'_>,
        call_gas: u64,
        enough_gas: Option<u64>,
        measured: Option<Result<u64, Refusal>>,
    ) -> Result<LimitTrial, RpcError> {
        let calls = async {
            if enough_gas.is_some_and(|enough| enough <= call_gas) {
                return Ok(None);
            }
            self.meter(&outline.call_data, call_gas).await.map(|metered| Some(metered.trial))
        };
        let whole = async {
            let usual = self.pricing.terms.verification_gas;
            let may_measure = measured.is_none();
            let task = self.task(outline, call_gas, measured.transpose()?.unwrap_or(usual));
            let tried = self.try_whole(outline.session, task).await;
            if !may_measure || !matches!(tried, Err(Failed::Refused(Refusal::Validation { .. }))) {
                return tried;
            }
            match self.validation_gas(outline).await?? {
                gas if gas > usual => self.try_whole(outline.session, self.task(outline, call_gas, gas)).await,
                _ => tried,
            }
        };
        // Both run to their end, so that the result does not depend on which one fails first.
        match futures::join!(calls, whole) {
            (_, Err(Failed::Rpc(error))) | (Err(error), _) => Err(error),
            (Ok(calls), whole) => Ok(LimitTrial { call_gas, calls, whole }),
        }
    }

    /// The task with these gas limits.
    fn task(&self, outline: &Outline<'_>, call_gas: u64, verification_gas: u64) -> Task {
        let Outline { session, ref call_data, terms, logging } = *outline;
        let workflow = self.run.workflow;
        let occurrence = self.run.occurrence;
        let pricing = self.pricing;
        let prices = Prices {
            terms: Terms { verification_gas, ..pricing.terms },
            base_fee: pricing.base_fee,
            storage: session.storage,
        };
        let mut op = prices.operation(Draft {
            sender: workflow.account,
            nonce: session.nonce,
            call_data: call_data.clone(),
            call_gas,
            fee_cap: session.policy.maxFeePerGas,
            paymaster: workflow.paymaster(),
        });
        let raise = session.tip.saturating_sub(op.max_priority_fee);
        op.max_priority_fee = session.tip;
        op.max_fee = op.max_fee.saturating_add(raise).min(session.policy.maxFeePerGas);
        if workflow.is_serial() {
            op.verification_gas = occurrence.marked_gas(op.verification_gas.saturating_add(logging));
        }
        Task { occurrence, op, terms, evidence: Vec::new(), inputs: Vec::new(), run: Default::default() }
    }

    /// Measures the verification gas. The calls get no gas, and the operation has no price, so that it needs no funds.
    async fn validation_gas(&self, outline: &Outline<'_>) -> Result<Result<u64, Refusal>, RpcError> {
        let mut task = self.task(outline, 0, 0);
        task.op = UserOperation {
            verification_gas: MAX_VALIDATION_GAS,
            max_fee: 0,
            max_priority_fee: 0,
            paymaster: None,
            ..task.op
        };
        Ok(match self.chain.dry_run(&task).await? {
            Trial::Works { gas } => Ok((with_margin(gas) + PAYMENT_GAS).max(self.pricing.terms.verification_gas)),
            Trial::Fails(data) => Err(Refusal::Validation { data }),
        })
    }

    /// Tries the whole operation at the price of a lone one.
    async fn try_whole(&self, session: &Session, task: Task) -> Result<Accepted, Failed> {
        let rules = self.network.at(self.pricing.slot);
        if let Some((gas, most)) = gas_excess(&rules, std::slice::from_ref(&task)) {
            return Err(Refusal::Transaction { gas, most }.into());
        }
        let certificate = self.certificate_cost(session);
        let mut alone = task.clone();
        alone.op.pre_verification_gas = alone.op.pre_verification_gas.saturating_add(certificate.surcharge(1));
        if let Some((gas, most)) = gas_excess(&rules, std::slice::from_ref(&alone)) {
            return Err(Refusal::Transaction { gas, most }.into());
        }
        match self.chain.dry_run(&alone).await? {
            Trial::Works { gas } => Ok(Accepted { task, certificate, gas_used: gas }),
            Trial::Fails(data) => Err(Refusal::Validation { data }.into()),
        }
    }

    fn certificate_cost(&self, session: &Session) -> CertificateCost {
        let Pricing { terms, base_fee, members, .. } = self.pricing;
        let storage = session.storage.validation_gas(0, false);
        CertificateCost::new(self.network.target_chain, &terms, base_fee, members, storage)
    }

    /// Measures the gas of the calls. An operation without calls uses none, and needs no request.
    pub(super) async fn meter(&self, call_data: &Bytes, gas: u64) -> Result<Metered, RpcError> {
        if call_data.is_empty() {
            return Ok(Metered { trial: Trial::Works { gas: 0 }, enough_gas: Some(0) });
        }
        self.chain.meter(self.account(), call_data, gas).await
    }
}
