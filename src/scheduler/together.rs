//! Reads the target chain's nonces, sessions and funds with shared requests. A start watches three of these reads for each
//! workflow, and a crossing three more, so separate requests would use up a provider's rate for minutes.

use std::sync::Arc;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint::balanceOfCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionOfCall;
use ditto_chain::mirror::{Job, Query};
use ditto_chain::{ContractCall, ContractsConfig, Rpc, RpcError, routine_reads};
use ditto_protocol::proposal::Pin;

use super::answer::Answer;

/// Reads, by the request that can answer them.
#[derive(Default)]
pub(super) struct Sorted {
    /// With their storage slots in the EntryPoint.
    pub nonces: Vec<(Job, U256)>,
    pub balances: Vec<(Job, Address)>,
    /// Of sessions and deposits. They are light, and do not depend on their sender.
    pub calls: Vec<(Job, ContractCall)>,
    /// Each takes its own request.
    pub others: Vec<Job>,
}

impl Sorted {
    /// Only the target chain has `contracts`.
    pub(super) fn new(jobs: Vec<Job>, contracts: Option<ContractsConfig>) -> Self {
        let Some(ContractsConfig { entry_point, validator_module, .. }) = contracts else {
            return Self { others: jobs, ..Self::default() };
        };
        let own_calls = [(validator_module, sessionOfCall::SELECTOR), (entry_point, balanceOfCall::SELECTOR)];
        let is_own = |to, data: &[u8]| own_calls.iter().any(|(own, selector)| to == *own && data.starts_with(selector));
        let mut sorted = Self::default();
        for job in jobs {
            match (*job.query).clone() {
                Query::Storage(contract, slot) if contract == entry_point => sorted.nonces.push((job, slot)),
                Query::Balance(account) => sorted.balances.push((job, account)),
                Query::Call { to, data, .. } if is_own(to, &data) => sorted.calls.push((job, (to, data))),
                _ => sorted.others.push(job),
            }
        }
        sorted
    }
}

/// `None` if no endpoint delivers them together.
pub(super) async fn nonces(
    rpc: &Rpc,
    contracts: Option<ContractsConfig>,
    slots: Vec<U256>,
    pin: Pin,
) -> Option<Vec<Answer>> {
    let values = rpc.load_slots(contracts?.entry_point, &slots, pin.hash).await?;
    Some(values.into_iter().map(word).collect())
}

pub(super) async fn balances(rpc: &Rpc, accounts: Vec<Address>, pin: Pin) -> Option<Vec<Answer>> {
    Some(match rpc.balances(&accounts, pin.hash).await {
        Ok(balances) => balances.into_iter().map(word).collect(),
        Err(error) => {
            tracing::warn!(block = pin.number, %error, "cannot read the watched balances");
            vec![Answer::Unknown; accounts.len()]
        }
    })
}

pub(super) async fn calls(rpc: &Arc<Rpc>, calls: Vec<ContractCall>, pin: Pin) -> Option<Vec<Answer>> {
    let answers = routine_reads(rpc, calls, pin.hash).await;
    if let Some(error) = answers.iter().filter_map(|answer| answer.as_ref().err()).find(|error| !is_revert(error)) {
        tracing::warn!(block = pin.number, %error, "cannot read the watched sessions and deposits");
    }
    let convert = |answer: ditto_chain::Answer| match answer {
        Ok(json) => serde_json::from_str(json.get()).map_or(Answer::Unknown, |output| Answer::local(Ok(output))),
        Err(RpcError::Reverted(data)) => Answer::local(Err(data)),
        Err(_) => Answer::Unknown,
    };
    Some(answers.into_iter().map(convert).collect())
}

fn is_revert(error: &RpcError) -> bool {
    matches!(error, RpcError::Reverted(_))
}

fn word(value: U256) -> Answer {
    Answer::Returned(value.to_be_bytes::<32>().into())
}
