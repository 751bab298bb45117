//! The stage `feeds`: verifies signed values, stores them, and passes them on.
//!
//! If a proposal carries values that this operator lacked, or another copy of them, the occurrence runs again with those.

mod http;

use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes};
use ditto_daemon::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_p2p::{Acceptance, Topic, Transport};
pub use http::Deliveries;
use tokio_util::sync::CancellationToken;

use crate::feeds::{Added, Feeds, FeedsFile, Refusal};
use crate::pipeline::messages::{Due, JudgeInput, ValueInput};

/// The feeds stage.
pub struct Verify {
    pub feeds: Arc<Feeds>,
    pub(crate) file: Arc<FeedsFile>,
    pub transport: Arc<dyn Transport>,
    /// Occurrences that run again.
    pub simulate: Outbox<Due>,
    /// Is notified of the occurrences that cannot run again.
    pub judge: Outbox<JudgeInput>,
}

impl Handler for Verify {
    type Item = ValueInput;
    const OUTCOMES: &'static [Outcome] =
        &["stored", "conflict", "undeclared", "invalid", "out_of_time", "limited", "rerun", "unusable"];

    async fn handle(&self, item: ValueInput, _deadline: Deadline) -> Outcome {
        let now = Instant::now();
        match item {
            ValueInput::Delivered { feed, bytes, reply } => {
                let added = self.feeds.add(feed, &bytes, now);
                if let Ok(Added { value, gossip: true, .. }) = &added {
                    publish(&*self.transport, feed, &value.bytes).await;
                }
                // Saved before the reply, because the client does not deliver an accepted value again.
                self.file.save().await;
                let outcome = outcome(&added);
                // The client may have left.
                drop(reply.send(added));
                outcome
            }
            ValueInput::Gossiped { bytes, token } => {
                let added = bytes.split_first_chunk().map(|(feed, value)| self.feeds.add(B256::new(*feed), value, now));
                let acceptance = match &added {
                    Some(Ok(Added { gossip: true, .. })) => Acceptance::Accept,
                    // The id commits to the signers, so all operators agree on what is invalid.
                    None | Some(Err(Refusal::Invalid(_))) => Acceptance::Reject,
                    Some(_) => Acceptance::Ignore,
                };
                self.transport.report(token, acceptance);
                added.as_ref().map_or("invalid", outcome)
            }
            ValueInput::Proposed { due, inputs } => self.rerun(*due, &inputs, now),
        }
    }
}

impl Verify {
    fn rerun(&self, mut due: Due, carried: &[Bytes], now: Instant) -> Outcome {
        let slot = due.context.slot;
        let occurrence = due.occurrence;
        let until = due.context.results_until;
        if let Some(inputs) = self.feeds.proposed(&due.workflow, due.events.inputs.time, carried, now) {
            due.events.inputs = inputs;
            if self.simulate.try_send(due, until).is_ok() {
                return "rerun";
            }
        }
        self.judge.offer_now(JudgeInput::NoRerun { slot, occurrence }, until);
        "unusable"
    }
}

async fn publish(transport: &dyn Transport, feed: B256, value: &[u8]) {
    if let Err(error) = transport.publish(Topic::Feeds, [feed.as_slice(), value].concat()).await {
        tracing::debug!(%feed, %error, "a signed value was not gossiped");
    }
}

/// Each second, saves the values, and gossips those that a peer may have missed.
pub(crate) async fn save_and_repeat(
    feeds: Arc<Feeds>,
    file: Arc<FeedsFile>,
    transport: Arc<dyn Transport>,
    stopping: CancellationToken,
) {
    while !stopping.is_cancelled() {
        stopping.run_until_cancelled(tokio::time::sleep(Duration::from_secs(1))).await;
        file.save().await;
        for (feed, value) in feeds.repeat(Instant::now()) {
            publish(&*transport, feed, &value).await;
        }
    }
}

fn outcome(added: &Result<Added, Refusal>) -> Outcome {
    match added {
        Ok(Added { conflicts: false, .. }) => "stored",
        Ok(_) => "conflict",
        Err(Refusal::Undeclared) => "undeclared",
        Err(Refusal::Invalid(_)) => "invalid",
        Err(Refusal::OutOfTime) => "out_of_time",
        Err(Refusal::Limited) => "limited",
    }
}
