//! Waits at an endpoint's rate limit, and repeats the requests that it has refused.

use std::num::NonZeroU32;
use std::time::Duration;

use tokio::time::Instant;

use super::{Endpoint, Fault, Sending, guards};
use crate::Request;
use crate::endpoint::health::PauseReason;
use crate::wire::jsonrpc::Reply;

/// Answers that take this much longer than the quickest ones have queued at the node.
const QUEUEING: Duration = Duration::from_millis(50);

impl Endpoint {
    /// Sends a batch until each request has a reply other than a rate limit. It keeps its permit meanwhile, so later batches
    /// queue behind it.
    pub(super) async fn send_batch(&self, requests: &[&Request], sending: Sending) -> Result<Vec<Reply>, Fault> {
        // The semaphore is never closed.
        let _permit = self.permits.acquire().await;
        let patience = Duration::from_millis(if sending.waits { self.limits.patience_ms } else { 0 });
        let mut replies = vec![Reply::None; requests.len()];
        let mut open: Vec<usize> = (0..requests.len()).collect();
        let mut max_batch = requests.len();
        let is_single = requests.len() <= guards(requests) + 1;
        // Both count from the last answer.
        let mut refusals = 0;
        let mut deadline = Instant::now() + patience;
        while !open.is_empty() {
            self.wait_out_pause(deadline).await?;
            let per_second = self.pacer.rate().map_or(usize::MAX, |rate| rate as usize);
            let count = open.len().min(max_batch).min(per_second.max(guards(requests) + 1));
            let part: Vec<&Request> = open[..count].iter().map(|index| requests[*index]).collect();
            let limit = self.batch_limit();
            let mut answers = match self.attempt(&part, sending.yields).await {
                Err(Fault::Limited(_)) if sending.waits => Vec::new(),
                // The checks around a single request made the batch too large, and the caller has nothing to split.
                Err(Fault::TooMany) if is_single && self.batch_limit() < limit => continue,
                answers => answers?,
            };
            // Guards prove something only if they are answered before and after their requests.
            if guards(requests) > 0 {
                answers.truncate(answers.iter().take_while(|reply| !reply.is_rate_limit()).count());
            }
            let before = open.len();
            let mut answers = answers.into_iter();
            open.retain(|index| {
                let Some(reply) = answers.next().filter(|reply| !reply.is_rate_limit()) else { return true };
                replies[*index] = reply;
                false
            });
            if open.len() < before {
                refusals = 0;
                deadline = Instant::now() + patience;
                max_batch = max_batch.saturating_mul(2);
                continue;
            }
            refusals += 1;
            if refusals > self.limits.retries || Instant::now() >= deadline {
                return Err(Fault::Limited(None));
            }
            // A batch that exceeds the limit by itself would never pass.
            if refusals > 1 {
                max_batch = count.div_ceil(2);
            }
        }
        Ok(replies)
    }

    /// Fails at once if a pause for the rate limit ends too late.
    async fn wait_out_pause(&self, deadline: Instant) -> Result<(), Fault> {
        let now = std::time::Instant::now();
        let Some((PauseReason::Limited, until)) = self.health().paused(now) else { return Ok(()) };
        let end = Instant::now() + (until - now);
        if end > deadline {
            return Err(Fault::Limited(None));
        }
        tokio::time::sleep_until(end).await;
        Ok(())
    }

    /// Whether batches have recently waited for the rate.
    pub(crate) fn is_throttled(&self) -> bool {
        self.pacer.has_throttled()
    }

    /// How long a request would wait for the rate now.
    pub(crate) fn queue_time(&self) -> Duration {
        self.pacer.queue_time()
    }

    /// Whether recent batches have waited for the rate, or queued at the node.
    pub(crate) fn is_congested(&self) -> bool {
        self.is_throttled() || self.round_trips.queueing() > QUEUEING
    }

    /// The configured limit of requests in a second, if batches wait for it.
    pub(crate) fn throttle(&self) -> Option<NonZeroU32> {
        let limit = NonZeroU32::new(self.limits.requests_per_second)?;
        self.is_throttled().then_some(limit)
    }

    /// Whether a further batch would delay no other one.
    pub(crate) fn has_spare_rate(&self) -> bool {
        self.pacer.has_spare()
    }
}
