//! The nodes' connections to the chains' endpoints.

use std::time::Duration;

use alloy::transports::http::reqwest::Url;
use ditto_chain::MockTransport;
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
    fn ask(&mut self, Endpoint { node: from, chain }: Endpoint, body: String, answer: oneshot::Sender<Answer>) {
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
        let one_way = MS * self.distance.round_trip_ms / 2;
        let there = waits + one_way + MS * self.random.within(1, 4);
        self.after(there, move |world| {
            let mut view = world.nodes[from].view;
            if chain != SOURCE {
                view.behind += world.distance.late_blocks;
            }
            let Some(asked) = world.chain_of(chain) else { return };
            let response = asked.answer(view, &body);
            for (sender, pins) in std::mem::take(&mut asked.received) {
                world.checker.sent(sender, pins, &world.chain, world.distance.round_trip_ms);
            }
            world.checker.answered(from, &body, &response);
            let back = one_way + MS * world.random.within(1, 4);
            world.after(back, move |world| {
                // The node may have stopped waiting.
                drop(answer.send(Ok(response)));
                world.touch(from);
            });
        });
    }
}
