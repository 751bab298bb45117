//! Notices a batch that is slow by itself, because the endpoint answers a newer request first.

use std::time::Duration;

use alloy::primitives::{Address, B256};

use super::{Endpoint, Fault};
use crate::wire::jsonrpc::Reply;
use crate::{Anchor, Request, at};

/// After this time, a request in the batch may be slow by itself. It is many times what an honest endpoint takes,
/// and a quarter of a short slot.
const SLOW_AFTER: Duration = Duration::from_millis(500);
/// If an endpoint returns a balance within this time, it is nearby and not overloaded, so the unanswered request is
/// slow by itself. Asking for its head would not show this, because an endpoint that is busy with calls still
/// returns its head.
const PROBE_TIMEOUT: Duration = Duration::from_millis(250);
/// The address whose balance is requested then.
const PROBE_ADDRESS: Address = Address::repeat_byte(0xff);

impl Endpoint {
    /// Waits for the answers. A batch that yields is cancelled if the endpoint answers a newer request first. A single request
    /// is never cancelled, but is then remembered as slow.
    pub(super) async fn answers(&self, asked: &[&Request], yields: bool) -> Result<Vec<Reply>, Fault> {
        let block = if yields { asked.iter().find_map(|request| request.anchor.hash()) } else { None };
        let Some(block) = block else { return self.exchange_with_proofs(asked).await };
        let alone = sole_anchored(asked);
        let exchange = self.exchange_with_proofs(asked);
        tokio::pin!(exchange);
        tokio::select! {
            biased;
            outcome = &mut exchange => {
                if let (Some(alone), Ok(_)) = (alone, &outcome) {
                    self.slow.remove(alone);
                }
                return outcome;
            }
            () = self.overtaken(block) => {}
        }
        let Some(alone) = alone else { return Err(Fault::Overtaken) };
        self.slow.insert(alone);
        exchange.await
    }

    /// Returns when the endpoint promptly answers a newer request about the same block.
    async fn overtaken(&self, block: B256) {
        let balance = Request::balance(PROBE_ADDRESS, at(block));
        loop {
            tokio::time::sleep(SLOW_AFTER + self.round_trip()).await;
            self.pacer.wait(1).await;
            let answer = tokio::time::timeout(PROBE_TIMEOUT, self.exchange(&[&balance])).await;
            if answer.is_ok_and(|answer| answer.is_ok_and(|replies| matches!(replies.as_slice(), [Reply::Result(_)]))) {
                return;
            }
        }
    }
}

/// The single request about a block, if there is exactly one. The others only check the block.
fn sole_anchored<'a>(asked: &[&'a Request]) -> Option<&'a Request> {
    let mut anchored = asked.iter().copied().filter(|request| request.anchor != Anchor::None);
    match (anchored.next(), anchored.next()) {
        (alone, None) => alone,
        _ => None,
    }
}
