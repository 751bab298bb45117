//! Sends requests for state with a [proof of their block](crate::endpoint::block_proof).
//!
//! A batch stays one round trip. Another one is needed only for a header that is not cached, for the code of a new sender,
//! and to learn why a call halts.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::{Endpoint, Fault};
use crate::Request;
use crate::endpoint::block_proof::{BlockProofs, Link, Proved, StateRead, confirmed_halt};
use crate::wire::jsonrpc::Reply;

/// One request of a batch.
enum Entry<'a> {
    /// It needs no proof, and is sent as it is.
    Plain {
        request: &'a Request,
        reply: Reply,
    },
    Read(Box<Read<'a>>),
}

/// A request for state.
struct Read<'a> {
    request: &'a Request,
    state: StateRead,
    stage: Stage,
}

/// How far a read has come. It passes the stages in this order, and skips the rest once it has its reply.
enum Stage {
    New,
    HasBlock(Link),
    /// `call` is the call of its prover.
    Ready {
        block: Link,
        call: Request,
    },
    /// See [`Proved::Halts`].
    Halts,
    Answered(Reply),
}

/// The replies to requests of one method, by their parameters.
struct Replies(BTreeMap<String, Reply>);

impl Endpoint {
    /// Sends requests. One that gets its answer from another block's state has the reply of a lagging endpoint.
    pub(super) async fn exchange_with_proofs(&self, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let mut entries: Vec<Entry> = requests.iter().map(|request| Entry::new(request, &self.block_proofs)).collect();
        if entries.iter().all(|entry| matches!(entry, Entry::Plain { .. })) {
            return self.exchange(requests).await;
        }
        Box::pin(self.find_blocks(reads(&mut entries))).await?;
        Box::pin(self.prepare_calls(reads(&mut entries))).await?;
        self.exchange_entries(&mut entries).await?;
        self.confirm_halts(reads(&mut entries)).await?;
        Ok(entries.into_iter().map(Entry::into_reply).collect())
    }

    /// Finds each read's block, and asks for the headers that are not cached.
    async fn find_blocks(&self, reads: Vec<&mut Read<'_>>) -> Result<(), Fault> {
        let proofs = &self.block_proofs;
        let mut waiting = Vec::new();
        for read in reads {
            match proofs.cached_link(&read.state) {
                Some(block) => read.stage = Stage::HasBlock(block),
                None => waiting.push(read),
            }
        }
        let requests = waiting.iter().map(|read| &read.state.header).collect();
        let headers = self.ask_distinct(requests).await?;
        for read in waiting {
            read.stage = match headers.value(&read.state.header, |header| proofs.link(header)) {
                Ok(block) => Stage::HasBlock(block),
                Err(reply) => Stage::Answered(reply),
            };
        }
        Ok(())
    }

    /// Builds the prover's call for each read that has a block, and asks for the code of new senders.
    async fn prepare_calls(&self, reads: Vec<&mut Read<'_>>) -> Result<(), Fault> {
        let proofs = &self.block_proofs;
        let mut waiting = Vec::new();
        for read in reads {
            let Stage::HasBlock(block) = read.stage else { continue };
            match proofs.displaced_code(&read.state, block) {
                Ok(code) => read.stage = Stage::Ready { block, call: proofs.request(&read.state, block, &code) },
                Err(request) => waiting.push((read, block, request)),
            }
        }
        let requests = waiting.iter().map(|(_, _, request)| request).collect();
        let codes = self.ask_distinct(requests).await?;
        for (read, block, request) in waiting {
            read.stage = match codes.value(&request, |code| proofs.read_code(&read.state, code)) {
                Ok(code) => Stage::Ready { block, call: proofs.request(&read.state, block, &code) },
                Err(reply) => Stage::Answered(reply),
            };
        }
        Ok(())
    }

    /// Sends the plain requests and the provers' calls together, in the batch's order.
    async fn exchange_entries(&self, entries: &mut [Entry<'_>]) -> Result<(), Fault> {
        let requests: Vec<&Request> = entries.iter().filter_map(Entry::outgoing).collect();
        if requests.is_empty() {
            return Ok(());
        }
        let replies = self.exchange(&requests).await?;
        let sent = entries.iter_mut().filter(|entry| entry.outgoing().is_some());
        for (entry, reply) in sent.zip(replies) {
            entry.receive(reply);
        }
        Ok(())
    }

    /// Repeats the calls that halt without their prover, to learn why they do.
    async fn confirm_halts(&self, mut reads: Vec<&mut Read<'_>>) -> Result<(), Fault> {
        reads.retain(|read| matches!(read.stage, Stage::Halts));
        let alone: Vec<Request> = reads.iter().map(|read| read.request.clone().verbatim()).collect();
        let replies = self.ask_besides(&alone).await?;
        for (read, reply) in reads.into_iter().zip(replies) {
            read.stage = Stage::Answered(confirmed_halt(reply));
        }
        Ok(())
    }

    /// Sends further requests of one method. Those with the same parameters are sent once.
    async fn ask_distinct(&self, requests: Vec<&Request>) -> Result<Replies, Fault> {
        let distinct: BTreeMap<&str, &Request> =
            requests.into_iter().map(|request| (request.params.as_str(), request)).collect();
        let asked: Vec<Request> = distinct.into_values().cloned().collect();
        let replies = self.ask_besides(&asked).await?;
        Ok(Replies(asked.into_iter().map(|request| request.params).zip(replies).collect()))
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

impl<'a> Entry<'a> {
    fn new(request: &'a Request, proofs: &BlockProofs) -> Self {
        match proofs.state_read(request) {
            Some(state) => Self::Read(Box::new(Read { request, state, stage: Stage::New })),
            None => Self::Plain { request, reply: Reply::None },
        }
    }

    /// What the batch sends for it. Nothing for a read that lacks its block or its sender's code.
    fn outgoing(&self) -> Option<&Request> {
        match self {
            Self::Plain { request, .. } => Some(request),
            Self::Read(read) => match &read.stage {
                Stage::Ready { call, .. } => Some(call),
                _ => None,
            },
        }
    }

    /// Takes the reply to [`Self::outgoing`], and checks a read's proof.
    fn receive(&mut self, received: Reply) {
        match self {
            Self::Plain { reply, .. } => *reply = received,
            Self::Read(read) => {
                if let Stage::Ready { block, .. } = read.stage {
                    read.stage = match read.state.check(block, received) {
                        Proved::Reply(reply) => Stage::Answered(reply),
                        Proved::Halts => Stage::Halts,
                    };
                }
            }
        }
    }

    fn into_reply(self) -> Reply {
        match self {
            Self::Plain { reply, .. } => reply,
            Self::Read(read) => match read.stage {
                Stage::Answered(reply) => reply,
                _ => Reply::None,
            },
        }
    }
}

/// The reads among a batch's entries.
fn reads<'e, 'a>(entries: &'e mut [Entry<'a>]) -> Vec<&'e mut Read<'a>> {
    let mut reads = Vec::new();
    for entry in entries {
        if let Entry::Read(read) = entry {
            reads.push(read.as_mut());
        }
    }
    reads
}

impl Replies {
    /// The value in the answer to this request, or else the reply that a read gets for lack of it.
    fn value<T>(&self, request: &Request, parse: impl FnOnce(&RawValue) -> Option<T>) -> Result<T, Reply> {
        match self.0.get(&request.params) {
            Some(Reply::Result(answer)) if answer.get() != "null" => parse(answer).ok_or(Reply::None),
            Some(reply) => Err(reply.clone()),
            None => Err(Reply::None),
        }
    }
}
