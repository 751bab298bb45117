//! The nodes' connections to the chains' endpoints.

use std::time::Duration;

use alloy::transports::http::reqwest::Url;
use ditto_chain::MockTransport;
use ditto_support::proxy::provider::Screening;
use futures::future::BoxFuture;
use tokio::sync::oneshot;

use crate::chain::SOURCE;
use crate::os::{self, MS};
use crate::world::{World, with};

/// The time that an endpoint has to answer, like `timeout_ms`.
const TIMEOUT: Duration = Duration::from_secs(3);

/// A node's endpoint of a chain.
#[derive(Clone, Copy, Debug)]
pub struct Endpoint {
    /// The node.
    pub node: usize,
    /// The chain's id.
    pub chain: u64,
}

type Answer = Result<Vec<u8>, String>;

impl MockTransport for Endpoint {
    fn combines_calls(&self) -> bool {
        true
    }

    fn answer<'a>(&'a self, _node: &'a Url, body: String) -> BoxFuture<'a, Answer> {
        tracing::trace!(chain = self.chain, %body, "request");
        let (answer, answered) = oneshot::channel();
        with(|world| world.ask(*self, body, answer));
        Box::pin(async move {
            match tokio::time::timeout(TIMEOUT, answered).await {
                Ok(answered) => answered.unwrap_or_else(|_| Err("the connection was reset".to_owned())),
                Err(_) => Err("it did not answer in time (`timeout_ms`)".to_owned()),
            }
        })
    }
}

impl World {
    /// Passes a request to a node's endpoint, and returns the answer.
    fn ask(&mut self, endpoint: Endpoint, body: String, answer: oneshot::Sender<Answer>) {
        let Endpoint { node: from, chain } = endpoint;
        let is_cut_off = chain == SOURCE && self.source_outage >> from & 1 == 1;
        if is_cut_off || self.random.happens(self.link_quality.silence) {
            self.after(60_000 * MS, move |_| drop(answer));
            return;
        }
        let node = if self.one_node { 1 } else { from };
        let waits = match &mut self.nodes[node].machine {
            Some(machine) => machine.ask(os::now(), &body) - os::now(),
            None => 0,
        };
        let further = self.remote_operator.filter(|(at, _)| *at == from).map_or(0, |(_, round_trip_ms)| round_trip_ms);
        let one_way = MS * (self.distance.round_trip_ms + further) / 2;
        let there = waits + one_way + MS * self.random.within(1, 4);
        self.after(there, move |world| {
            let Some(response) = world.ask_provider(endpoint, &body) else { return };
            world.checker.answered(from, &body, &response);
            let back = one_way + MS * world.random.within(1, 4);
            world.after(back, move |world| {
                // The node may have stopped waiting.
                drop(answer.send(Ok(response)));
                world.touch(from);
            });
        });
    }

    /// The answer within the provider's limits. This transport has no HTTP statuses, so a refusal is only its body.
    fn ask_provider(&mut self, endpoint: Endpoint, body: &str) -> Option<Vec<u8>> {
        let is_limited = self.remote_operator.is_none_or(|(at, _)| at == endpoint.node);
        let provider = match self.provider {
            Some(provider) if is_limited => provider,
            _ => return self.ask_chain(endpoint, body),
        };
        let budget = self.nodes[endpoint.node].budgets.entry(endpoint.chain).or_default();
        let mut screening = Screening::admit(&provider, budget, body.as_bytes())?;
        // The chain searches only between numbers.
        screening.check_blocks(|_| None);
        let answer = match screening.passing() {
            Some(passing) => Some(self.ask_chain(endpoint, &String::from_utf8_lossy(&passing))?.into()),
            None => None,
        };
        Some(screening.finish(answer).into())
    }

    fn ask_chain(&mut self, Endpoint { node, chain }: Endpoint, body: &str) -> Option<Vec<u8>> {
        let mut view = self.nodes[node].view;
        if chain != SOURCE {
            view.behind += self.distance.late_blocks;
        }
        let asked = self.chain_of(chain)?;
        let response = asked.answer(view, body);
        for (sender, pins) in std::mem::take(&mut asked.received) {
            self.checker.sent(sender, pins, &self.chain, self.distance.round_trip_ms);
        }
        Some(response)
    }
}
