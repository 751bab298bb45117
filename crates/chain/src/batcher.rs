//! Combines concurrent requests to a chain into JSON-RPC batches.
//!
//! A request means the same in a batch as alone. The queue and the number of batches in flight are bounded; callers
//! wait for capacity. Requests whose caller is gone, or that waited too long, are not sent. Slow requests are
//! separated from the others (see `priority_queues`), and dry runs never share a batch.

mod searches;
mod widening;

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes, U64};
use alloy::sol_types::SolCall;
use ditto_evm::GasProfile;
use serde_json::json;
use tokio::sync::mpsc;

use self::searches::Searches;
use crate::logs::log_reader::Reader;
use crate::rpc::priority_queues::{self, Waiting};
use crate::storage_price::{StoragePrice, measured_price, price_probe};
use crate::wire::request::is_out_of_gas;
use crate::{Anchor, Answer, CALL_GAS, DRY_RUN_ORIGIN, Request, Rpc, RpcError};

/// A chain's batcher. Cheap to clone; it ends when its last clone is dropped.
#[derive(Clone, Debug)]
pub struct Batcher {
    rpc: Arc<Rpc>,
    queue: mpsc::Sender<Waiting>,
    pub(crate) searches: Searches,
}

impl Batcher {
    /// Starts batching for this chain: at most `batch` requests at once, and no more than the chain's configuration
    /// allows. Needs a tokio runtime.
    #[must_use]
    pub fn start(rpc: Arc<Rpc>, batch: usize) -> Self {
        let queue = priority_queues::start(&rpc, batch.clamp(1, rpc.batch()));
        Self { rpc, queue, searches: Searches::default() }
    }

    /// The chain's client, for requests that do not batch.
    #[must_use]
    pub fn rpc(&self) -> &Arc<Rpc> {
        &self.rpc
    }

    /// Sends one request, batched with other current ones.
    ///
    /// # Errors
    /// As [`Rpc::ask`].
    pub async fn ask(&self, request: Request) -> Answer {
        match self.rpc.answer(&request).await {
            Some(answer) => answer,
            None => self.ask_node(request).await,
        }
    }

    async fn ask_node(&self, request: Request) -> Answer {
        priority_queues::ask(&self.queue, self.rpc.chain(), request).await
    }

    /// Reads logs in this batcher's batches.
    pub(crate) fn reader(&self, anchor: BlockNumHash) -> Reader<'_> {
        Reader::batched(&self.rpc, &self.queue, anchor)
    }

    /// Calls a contract at a block, with a fixed sender and gas, so that providers' defaults do not matter;
    /// optionally with other code at `to`, as in [`Self::call_with`].
    ///
    /// # Errors
    /// As [`Rpc::call`].
    pub async fn call<C: SolCall>(
        &self,
        to: Address,
        call: &C,
        block: B256,
        code_at_to: Option<&Bytes>,
    ) -> Result<C::Return, RpcError> {
        match code_at_to {
            Some(code) => self.call_with(to, call, block, &[(to, code)], CALL_GAS.to()).await,
            None => self.decode::<C>(to, self.ask(request(to, &call.abi_encode(), block, &[], CALL_GAS.to())).await),
        }
    }

    /// Calls a contract with other code at some addresses (`eth_call`'s state override), and with a gas limit, such as
    /// [`StoragePrice::trial_gas`]. Such a call is sent alone: it tries many operations at once, and takes as long as a batch.
    ///
    /// # Errors
    /// As [`Rpc::call`].
    pub async fn call_with<C: SolCall>(
        &self,
        to: Address,
        call: &C,
        block: B256,
        codes: &[(Address, &Bytes)],
        gas: u64,
    ) -> Result<C::Return, RpcError> {
        self.decode::<C>(to, self.rpc.ask(request(to, &call.abi_encode(), block, codes, gas)).await)
    }

    /// Like [`Self::call`], but never in this process. That is faster for state that no other call reads.
    ///
    /// # Errors
    /// As [`Rpc::call`].
    pub async fn call_at_node<C: SolCall>(&self, to: Address, call: &C, block: B256) -> Result<C::Return, RpcError> {
        self.decode::<C>(to, self.ask_node(request(to, &call.abi_encode(), block, &[], CALL_GAS.to())).await)
    }

    /// Whether a call from one address to another runs out of this much gas at the node. `false` if the node does not answer.
    pub async fn lacks_gas(&self, from_to: (Address, Address), data: &Bytes, block: B256, gas: u64) -> bool {
        let (from, to) = from_to;
        let call = json!([{ "from": from, "to": to, "data": data, "gas": U64::from(gas) }, crate::at(block)]);
        let answer = self.ask_node(Request::new("eth_call", &call).anchored(Anchor::Hash(block)).verbatim()).await;
        answer.is_err_and(|error| is_out_of_gas(&error.to_string()))
    }

    fn decode<C: SolCall>(&self, to: Address, answer: Answer) -> Result<C::Return, RpcError> {
        let shape = |cause: String| RpcError::shape(self.rpc.chain(), cause);
        let returned: Bytes = serde_json::from_str(answer?.get()).map_err(|error| shape(error.to_string()))?;
        C::abi_decode_returns(&returned)
            .map_err(|error| shape(format!("{} of {to} returned {} bytes: {error}", C::SIGNATURE, returned.len())))
    }

    /// Whether this process runs calls locally when it can.
    #[must_use]
    pub fn runs_calls(&self) -> bool {
        self.rpc.runs_calls()
    }

    /// Runs independent calls of a contract in this process. `contract` is its address, and the code that overrides its own.
    /// `None` stands for a call that the node has to run.
    pub async fn call_each<C: SolCall>(
        &self,
        contract: (Address, &Bytes),
        calls: &[C],
        block: B256,
        gas: u64,
    ) -> Vec<Option<(C::Return, GasProfile)>> {
        let (to, code) = contract;
        let data = calls.iter().map(|call| call.abi_encode().into()).collect();
        let alone = |data: &[u8]| request(to, data, block, &[(to, code)], gas);
        let returned = self.rpc.run_each(to, code, data, block, gas, alone).await;
        let decode = |result: Option<(Bytes, GasProfile)>| {
            let (output, gas_profile) = result?;
            Some((C::abi_decode_returns(&output).ok()?, gas_profile))
        };
        returned.into_iter().map(decode).collect()
    }

    /// Measures the price of a new storage slot at a block.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn storage_price(&self, block: B256) -> Result<StoragePrice, RpcError> {
        measured_price(self.rpc.chain(), self.ask(price_probe(block)).await)
    }
}

/// Runs a future. The routine reads and searches that it begins at once share their requests, however slow the machine is.
pub async fn in_shared_requests<F: Future>(node: &Batcher, future: F) -> F::Output {
    let mut future = std::pin::pin!(future);
    let mut holds = Some((node.rpc.readings.hold(), node.searches.hold()));
    std::future::poll_fn(|task| {
        let _holds = holds.take();
        future.as_mut().poll(task)
    })
    .await
}

/// The `eth_call` of a contract. With overrides of code, it is a dry run.
fn request(to: Address, data: &[u8], block: B256, codes: &[(Address, &Bytes)], gas: u64) -> Request {
    let from = if codes.is_empty() { Address::ZERO } else { DRY_RUN_ORIGIN };
    let call = json!({ "from": from, "to": to, "data": alloy::hex::encode_prefixed(data), "gas": U64::from(gas) });
    let mut params = vec![call, json!(crate::at(block))];
    if !codes.is_empty() {
        params.push(codes.iter().map(|(address, code)| (address.to_string(), json!({ "code": code }))).collect());
    }
    Request::new("eth_call", &params.into()).anchored(Anchor::Hash(block))
}
