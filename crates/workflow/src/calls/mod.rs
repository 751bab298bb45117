//! Answers the reads that execute several calls in order: a script's `multicall`, `simulateCalls` and `estimateMaxCost`.
//!
//! One `eth_call` has too little gas for a thousand positions, so [`paging`] divides the calls into [`page`]s. Those are
//! ordinary reads, which the local EVM or the node executes, and whose answers are cached.

mod budget;
mod cost;
mod page;
mod paging;

use alloy::primitives::{Bytes, U256};
use alloy::sol_types::SolValue;
use ditto_sandbox_api::calls::{Calls, Purpose};
use ditto_sandbox_api::read::ReadError;
use ditto_sandbox_api::{Read, ReadAnswer, ReadRequest};
use serde::de::DeserializeOwned;
use serde_json::json;

use self::budget::Budget;
pub use self::cost::RunTerms;
use self::page::Returned;

/// Most bytes of a `multicall`'s results, and of a simulation's. As hexadecimal text, they fit the sandbox's limits.
const MAX_MULTICALL_BYTES: usize = 2_000_000;
const MAX_SIMULATION_BYTES: usize = 500_000;
/// The bytes that encode a result, besides its data.
const RESULT_BYTES: usize = 160;

/// Reads one chain at its pin.
pub trait Source {
    fn read(&self, read: Read) -> impl Future<Output = ReadAnswer>;
}

/// Answers one run's reads of several calls.
#[derive(Debug)]
pub struct RunCalls {
    terms: RunTerms,
    budget: Budget,
}

/// Why calls have no results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Unanswered {
    /// Their block is after the pin, or too long before it.
    Block,
    /// They need too many requests, alone or with the run's earlier calls.
    Gas,
    /// Those that may change state need too much gas, or have too much data.
    State,
    /// They return too much data.
    Size,
    /// This operator cannot execute them. The other causes are the same for all.
    Failed,
}

impl RunCalls {
    #[must_use]
    pub fn new(terms: RunTerms) -> Self {
        Self { terms, budget: Budget::default() }
    }

    /// The run has ended, so its reads make no further requests.
    pub fn end(&self) {
        self.budget.end();
    }

    /// Answers any read of the run. `source` reads the request's chain. The futures must first be polled in the order of the
    /// run's requests.
    ///
    /// # Errors
    /// When the request is invalid.
    pub async fn answer(&self, source: &impl Source, request: &ReadRequest) -> Result<ReadAnswer, ReadError> {
        if Purpose::from_method(&request.method).is_none() {
            return Ok(source.read(request.read()?).await);
        }
        let (purpose, calls) = request.calls()?;
        Ok(Box::pin(self.execute(request.chain_id, source, purpose, &calls)).await)
    }

    async fn execute(&self, chain: u64, source: &impl Source, purpose: Purpose, calls: &Calls) -> ReadAnswer {
        let answer = match purpose {
            Purpose::Multicall => self.multicall(source, calls).await,
            Purpose::Simulate => self.simulate(source, calls).await,
            Purpose::MaxCost if chain == self.terms.chain => self.max_cost(source, calls).await,
            Purpose::MaxCost => Ok(limit("chain")),
        };
        answer.unwrap_or_else(|unanswered| match unanswered {
            Unanswered::Block => ReadAnswer::Ok("null".to_owned()),
            Unanswered::Gas => limit("gas"),
            Unanswered::State => limit("state"),
            Unanswered::Size => limit("size"),
            Unanswered::Failed => ReadAnswer::Failed,
        })
    }

    async fn multicall(&self, source: &impl Source, calls: &Calls) -> Result<ReadAnswer, Unanswered> {
        let results = self.results(source, calls, MAX_MULTICALL_BYTES).await?;
        let results: Vec<(bool, Bytes)> = results.into_iter().map(|one| (one.has_succeeded, one.data)).collect();
        Ok(ReadAnswer::Ok(json!(Bytes::from(results.abi_encode())).to_string()))
    }

    async fn simulate(&self, source: &impl Source, calls: &Calls) -> Result<ReadAnswer, Unanswered> {
        let results = self.results(source, calls, MAX_SIMULATION_BYTES).await?;
        let results: Vec<_> = results.into_iter().map(|one| (one.has_succeeded, one.data, one.gas)).collect();
        Ok(ReadAnswer::Ok(json!(results).to_string()))
    }

    async fn max_cost(&self, source: &impl Source, calls: &Calls) -> Result<ReadAnswer, Unanswered> {
        let executing = self.results(source, calls, MAX_SIMULATION_BYTES);
        let (results, prices) = futures::join!(executing, self.terms.prices(source));
        let results = results?;
        if let Some(failed) = results.iter().find(|one| !one.has_succeeded) {
            return Ok(ReadAnswer::Reverted(failed.data.to_vec()));
        }
        let gas = results.iter().map(|one| one.gas).sum();
        let wei: U256 = self.terms.max_cost(prices?, &calls.calls, gas);
        Ok(ReadAnswer::Ok(json!(wei).to_string()))
    }

    async fn results(
        &self,
        source: &impl Source,
        calls: &Calls,
        max_bytes: usize,
    ) -> Result<Vec<Returned>, Unanswered> {
        let mut share = self.budget.share();
        let results = paging::execute(source, calls, max_bytes, &mut share).await;
        share.close().await.and(results)
    }
}

fn limit(name: &str) -> ReadAnswer {
    ReadAnswer::Ok(json!({ "limit": name }).to_string())
}

/// The result of a read that cannot revert.
async fn result_of<T: DeserializeOwned>(source: &impl Source, read: Read) -> Result<T, Unanswered> {
    decode(source.read(read).await)
}

fn decode<T: DeserializeOwned>(answer: ReadAnswer) -> Result<T, Unanswered> {
    let ReadAnswer::Ok(json) = answer else { return Err(Unanswered::Failed) };
    let result: Option<T> = serde_json::from_str(&json).map_err(|_| Unanswered::Failed)?;
    result.ok_or(Unanswered::Block)
}
