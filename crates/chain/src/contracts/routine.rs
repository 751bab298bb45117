//! Combines a node's routine reads of a block into one `eth_call`, because providers bill each request of a batch.
//!
//! Routine reads are small view calls of the network's own contracts, which do not depend on their sender. Those that
//! begin at about the same time share a request, and nothing is kept afterwards. The node runs them even where this
//! process runs calls, because loading their state takes more requests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use futures::future::join_all;
use tokio::sync::oneshot;

use crate::wire::reading::{ContractCall, Reading};
use crate::{Answer, Request, Rpc, RpcError};

/// How long a read waits for others. Far below a node's own latency.
const PAUSE: Duration = Duration::from_millis(1);
/// Most calls in one request, so that its gas suffices.
const MAX_CALLS: usize = 512;

/// The answers to routine reads, in their order. Each equals that to [`Request::call`].
pub async fn routine_reads(rpc: &Arc<Rpc>, calls: Vec<ContractCall>, block: B256) -> Vec<Answer> {
    if calls.is_empty() || !rpc.combines_calls() {
        return separately(rpc, &calls, block).await;
    }
    let count = calls.len();
    let (asker, answers) = oneshot::channel();
    if rpc.readings.add(Reading { block, calls, asker }) {
        // Spawned, because the first caller may give up while the others still wait.
        tokio::spawn(answer_waiting(rpc.clone()));
    }
    answers.await.unwrap_or_else(|_| vec![Err(rpc.shape("the read has ended")); count])
}

/// The answer to one routine read.
///
/// # Errors
/// As [`Rpc::ask`].
pub async fn routine_read(rpc: &Arc<Rpc>, call: ContractCall, block: B256) -> Answer {
    routine_reads(rpc, vec![call], block).await.pop().unwrap_or_else(|| Err(rpc.shape("no answer")))
}

/// As [`Rpc::call`], for a routine read.
///
/// # Errors
/// As [`Rpc::call`].
pub async fn routine_call<C: SolCall>(
    rpc: &Arc<Rpc>,
    to: Address,
    call: &C,
    block: B256,
) -> Result<C::Return, RpcError> {
    rpc.returned::<C>(to, routine_read(rpc, (to, call.abi_encode().into()), block).await)
}

/// Like [`routine_call`], for several calls of one function.
///
/// # Errors
/// As [`Rpc::call`].
pub async fn routine_calls<C: SolCall>(
    rpc: &Arc<Rpc>,
    to: Address,
    calls: &[C],
    block: B256,
) -> Result<Vec<C::Return>, RpcError> {
    let calls = calls.iter().map(|call| (to, call.abi_encode().into())).collect();
    routine_reads(rpc, calls, block).await.into_iter().map(|answer| rpc.returned::<C>(to, answer)).collect()
}

async fn answer_waiting(rpc: Arc<Rpc>) {
    let mut by_block: BTreeMap<B256, Vec<Reading>> = BTreeMap::new();
    for reading in rpc.readings.collect(PAUSE).await {
        by_block.entry(reading.block).or_default().push(reading);
    }
    join_all(by_block.into_iter().map(|(block, readings)| answer_block(&rpc, block, readings))).await;
}

async fn answer_block(rpc: &Rpc, block: B256, mut readings: Vec<Reading>) {
    let distinct: BTreeSet<&ContractCall> = readings.iter().flat_map(|reading| &reading.calls).collect();
    let calls: Vec<ContractCall> = distinct.into_iter().cloned().collect();
    let answers = tokio::select! {
        answers = join_all(calls.chunks(MAX_CALLS).map(|calls| together(rpc, calls, block))) => answers.concat(),
        _ = join_all(readings.iter_mut().map(|reading| reading.asker.closed())) => return,
    };
    let answers: BTreeMap<&ContractCall, Answer> = calls.iter().zip(answers).collect();
    let answer = |call: &ContractCall| answers.get(call).cloned().unwrap_or_else(|| Err(rpc.shape("no answer")));
    for reading in readings {
        // The caller may have given up.
        drop(reading.asker.send(reading.calls.iter().map(answer).collect()));
    }
}

/// Sends the calls as one. An endpoint that answers, but does not run it, gets them separately.
async fn together(rpc: &Rpc, calls: &[ContractCall], block: B256) -> Vec<Answer> {
    match rpc.call_together(calls, block).await {
        Some(answers) => answers,
        None => separately(rpc, calls, block).await,
    }
}

async fn separately(rpc: &Rpc, calls: &[ContractCall], block: B256) -> Vec<Answer> {
    rpc.ask_all(calls.iter().map(|(to, data)| Request::call(*to, data, block)).collect()).await
}
