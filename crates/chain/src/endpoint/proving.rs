//! Sends requests for state with a [proof of their block](crate::block_proof).
//!
//! A batch stays one round trip. Another one is needed only for a header that is not cached, for the code of a new sender,
//! and to learn why a call halts.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::{Endpoint, Fault};
use crate::Request;
use crate::block_proof::{Link, Proved, StateRead, confirmed_halt};
use crate::jsonrpc::Reply;

/// A value that a read needs first, or the reply that the read gets for lack of it.
type Needed<T> = Result<T, Reply>;

impl Endpoint {
    /// Sends requests. One that gets its answer from another block's state has the reply of a lagging endpoint.
    pub(super) async fn exchange_with_proofs(&self, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let read = |(index, request): (usize, &&Request)| Some((index, self.block_proofs.state_read(request)?));
        let reads: Vec<(usize, StateRead)> = requests.iter().enumerate().filter_map(read).collect();
        if reads.is_empty() {
            return self.exchange(requests).await;
        }
        let mut provers = Vec::with_capacity(reads.len());
        let mut replies = vec![None; requests.len()];
        for ((index, read), prover) in reads.iter().zip(Box::pin(self.provers(&reads)).await?) {
            match prover {
                Ok((block, request)) => provers.push((*index, read, block, request)),
                Err(reply) => replies[*index] = Some(reply),
            }
        }
        let mut sent = requests.to_vec();
        for (index, _, _, request) in &provers {
            sent[*index] = request;
        }
        let open: Vec<usize> = (0..requests.len()).filter(|index| replies[*index].is_none()).collect();
        if !open.is_empty() {
            let asked: Vec<&Request> = open.iter().map(|index| sent[*index]).collect();
            for (index, reply) in open.into_iter().zip(self.exchange(&asked).await?) {
                replies[index] = Some(reply);
            }
        }
        let mut replies: Vec<Reply> = replies.into_iter().map(|reply| reply.unwrap_or(Reply::None)).collect();
        let mut halting = Vec::new();
        for (index, read, block, _) in provers {
            match read.check(block, std::mem::replace(&mut replies[index], Reply::None)) {
                Proved::Reply(reply) => replies[index] = reply,
                Proved::Halts => halting.push(index),
            }
        }
        let alone: Vec<Request> = halting.iter().map(|index| requests[*index].clone().verbatim()).collect();
        for (index, reply) in halting.into_iter().zip(self.ask_besides(&alone).await?) {
            replies[index] = confirmed_halt(reply);
        }
        Ok(replies)
    }

    /// Each read's block, and the call of its prover.
    async fn provers(&self, reads: &[(usize, StateRead)]) -> Result<Vec<Needed<(Link, Request)>>, Fault> {
        let proofs = &self.block_proofs;
        let cached = reads.iter().map(|(_, read)| proofs.cached_link(read).ok_or_else(|| read.header.clone()));
        let blocks = self.complete(cached.collect(), |_, header| proofs.link(header)).await?;
        let displaced = reads.iter().zip(&blocks).map(|((_, read), block)| match block {
            Ok(block) => proofs.displaced_code(read, *block),
            Err(_) => Ok(Default::default()),
        });
        let codes = self.complete(displaced.collect(), |index, code| proofs.read_code(&reads[index].1, code)).await?;
        let prover = |(((_, read), block), code): ((&(usize, StateRead), Needed<Link>), _)| {
            let block = block?;
            Ok((block, proofs.request(read, block, &code?)))
        };
        Ok(reads.iter().zip(blocks).zip(codes).map(prover).collect())
    }

    /// Completes a list of values, of which the unknown ones have a request. `read` gets an entry's index and its answer.
    async fn complete<T>(
        &self,
        known: Vec<Result<T, Request>>,
        read: impl Fn(usize, &RawValue) -> Option<T>,
    ) -> Result<Vec<Needed<T>>, Fault> {
        let missing = known.iter().filter_map(|value| value.as_ref().err());
        let distinct: BTreeMap<&str, &Request> = missing.map(|request| (request.params.as_str(), request)).collect();
        let asked: Vec<Request> = distinct.into_values().cloned().collect();
        let params = asked.iter().map(|request| request.params.as_str());
        let replies: BTreeMap<&str, Reply> = params.zip(self.ask_besides(&asked).await?).collect();
        let answered = |index, request: Request| match replies.get(request.params.as_str()) {
            Some(Reply::Result(answer)) if answer.get() != "null" => read(index, answer).ok_or(Reply::None),
            reply => Err(reply.cloned().unwrap_or(Reply::None)),
        };
        let complete = |(index, value): (usize, Result<T, Request>)| value.or_else(|request| answered(index, request));
        Ok(known.into_iter().enumerate().map(complete).collect())
    }

    /// Sends further requests for a batch that holds its permit.
    async fn ask_besides(&self, requests: &[Request]) -> Result<Vec<Reply>, Fault> {
        if requests.is_empty() {
            return Ok(Vec::new());
        }
        let requests: Vec<&Request> = requests.iter().collect();
        self.pacer.wait(requests.len()).await;
        self.meters.count(self.chain, &requests);
        Box::pin(self.exchange_with_proofs(&requests)).await
    }
}
