//! Reads the target chain's nonces, sessions and funds with shared requests. A start watches three of these reads for each
//! workflow, and a crossing three more, so separate requests would use up a provider's rate for minutes.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint::balanceOfCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionOfCall;
use ditto_chain::mirror::{Job, Query};
use ditto_chain::{ContractCall, ContractsConfig, Rpc, RpcError};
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
        let is_own = |to, data: &[u8]| {
            (to == validator_module && is_exactly::<sessionOfCall>(data))
                || (to == entry_point && is_exactly::<balanceOfCall>(data))
        };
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

/// A user's call with further data could make a shared request too large.
fn is_exactly<C: SolCall>(data: &[u8]) -> bool {
    C::abi_decode(data).is_ok_and(|call| C::SELECTOR.len() + call.abi_encoded_size() == data.len())
}

/// Like the next two functions, it returns `None` if the reads have to be sent separately.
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
    Some(match rpc.balances_together(&accounts, pin.hash).await? {
        Ok(balances) => balances.into_iter().map(word).collect(),
        Err(error) => failed(accounts.len(), &error, pin),
    })
}

pub(super) async fn calls(rpc: &Rpc, calls: Vec<ContractCall>, pin: Pin) -> Option<Vec<Answer>> {
    let mut answers = Vec::with_capacity(calls.len());
    for answer in rpc.call_together(&calls, pin.hash).await? {
        answers.push(match answer {
            Ok(json) => Answer::local(Ok(serde_json::from_str(json.get()).ok()?)),
            Err(RpcError::Reverted(data)) => Answer::local(Err(data)),
            Err(error) => return Some(failed(calls.len(), &error, pin)),
        });
    }
    Some(answers)
}

/// The answers to the reads of a request that has failed.
fn failed(reads: usize, error: &RpcError, pin: Pin) -> Vec<Answer> {
    tracing::warn!(chain = pin.chain_id, block = pin.number, reads, %error, "watched reads failed");
    vec![Answer::Unknown; reads]
}

fn word(value: U256) -> Answer {
    Answer::Returned(value.to_be_bytes::<32>().into())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_workflow::watching::call;

    use super::*;

    const OTHER: Address = Address::repeat_byte(1);
    const MODULE: Address = Address::repeat_byte(2);
    const ENTRY_POINT: Address = Address::repeat_byte(3);

    #[test]
    fn only_the_network_s_own_light_reads_share_requests() {
        let contracts = serde_json::json!({
            "entry_point": ENTRY_POINT, "validator_module": MODULE, "hook": OTHER, "registry": OTHER, "attestation_center": OTHER, "obls": OTHER,
        });
        let contracts: ContractsConfig = serde_json::from_value(contracts).unwrap();
        let session = sessionOfCall { account: OTHER, sessionKey: OTHER }.abi_encode();
        let queries = [
            Query::Storage(ENTRY_POINT, U256::ONE),
            Query::Balance(OTHER),
            call(MODULE, session.clone().into()),
            call(ENTRY_POINT, balanceOfCall { account: OTHER }.abi_encode().into()),
            Query::Storage(OTHER, U256::ONE),
            call(OTHER, session.clone().into()),
            call(MODULE, [&session[..], &[0; 1_000]].concat().into()),
        ];
        let job = |(id, query): (_, Query)| Job { id, query: query.into(), gas: 0 };
        let jobs = Vec::from_iter((0..).zip(queries).map(job));
        let Sorted { nonces, balances, calls, others } = Sorted::new(jobs.clone(), Some(contracts));
        assert_eq!([nonces.len(), balances.len(), calls.len()], [1, 1, 2]);
        assert_eq!(Vec::from_iter(others.iter().map(|job| job.id)), [4, 5, 6]);
        assert_eq!(Sorted::new(jobs, None).others.len(), 7, "another chain has other contracts at these addresses");
    }
}
