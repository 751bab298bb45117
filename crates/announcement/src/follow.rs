//! Keeps a running node's rules up to date with the announcement.
//!
//! A reading establishes the rules of the four slots after its block's, because no later text applies sooner. A slot's pin
//! lags by at most two slots. So the next reading begins as soon as the head is three slots further, which is no later than
//! the first slot without rules gets its pin. An operator also reads at each slot's pin, in the request that opens the slot,
//! and so rarely needs a request of its own.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Head, Heads, Rpc, next_opened};
use ditto_config::Origin;
use ditto_daemon::health::Check;
use ditto_protocol::clock::Slot;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::network::{
    NetworkConfig, adopt_route, announced_route, await_route, knows_rules, set_rules_unknown_from,
};
use tokio_util::sync::CancellationToken;

use super::extensions::Extensions;
use super::search::Depth;
use super::tracker::{FILE, HistoryError, Tracker};
use super::validation::NOTICE_SLOTS;
use super::with_state::missing_history;
use super::{Announcement, AnnouncementError, NO_HISTORY};

/// Slots between two readings, by the clock or by the head, whichever is faster.
const POLL_SLOTS: u64 = NOTICE_SLOTS / 3;
/// Pause after an endpoint did not answer.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Pause after a search that did not find the earlier texts. Only time or another endpoint changes its result.
const SEARCH_DELAY: Duration = Duration::from_secs(60);
/// Longest wait for the first reading, in a node that signs no votes. It uses its own configuration meanwhile.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Polls an AttestationCenter, and adopts the editions and changes that it announces.
pub struct Follower {
    /// A clone of the node's rules.
    pub network: NetworkConfig,
    pub rpc: Arc<Rpc>,
    pub heads: Heads,
    pub contract: Address,
    /// Warns of an announcement that is broken, or needs a newer release.
    pub check: Check,
}

/// The state of the polling task.
struct Polling {
    /// Whether the node signs votes, and so must know each slot's rules.
    signs: bool,
    tracker: Tracker,
    /// The contract's state at the last established reading.
    last: Option<Announcement>,
    /// Cancelled to signal that the first rules are established.
    has_rules: CancellationToken,
}

/// The wait between two readings.
struct Pause {
    longest: Duration,
    /// A head with at least this Unix time ends the wait sooner.
    until_head: u64,
    /// A slot that opens with a pin after this block number ends it too.
    until_pin_after: u64,
}

impl Pause {
    fn fixed(longest: Duration) -> Self {
        Self { longest, until_head: u64::MAX, until_pin_after: u64::MAX }
    }

    /// Returns the pin of an opened slot, if that has ended the wait.
    async fn wait(self, heads: &Heads) -> Option<Head> {
        let opened = async {
            loop {
                let pin = next_opened(heads).await;
                if pin.number > self.until_pin_after {
                    return pin;
                }
            }
        };
        let reached = async {
            let mut heads = heads.clone();
            while heads.latest().is_none_or(|head| head.timestamp < self.until_head) {
                if !heads.changed().await {
                    std::future::pending::<()>().await;
                }
            }
        };
        tokio::select! {
            biased;
            _ = tokio::time::timeout(self.longest, reached) => None,
            pin = opened => Some(pin),
        }
    }
}

/// As [`Follower::start`], for a node that signs votes. It stores the texts, and returns only once its rules are
/// established, or at `stop`. After each reading, it marks the first slot whose rules are still unknown.
pub async fn follow_for_signing(
    follower: Follower,
    state_dir: &Path,
    on_change: impl Fn(Result<&Announcement, &AnnouncementError>) + Send + Sync + 'static,
    stop: CancellationToken,
) {
    follower.check.not_ready("reading the network's announcements");
    set_rules_unknown_from(&follower.network, Some(0));
    let has_rules = follower.spawn(Some(state_dir.join(FILE)), Depth::Whole, on_change, stop.clone());
    stop.run_until_cancelled(has_rules.cancelled()).await;
}

/// As [`Follower::start`], for a node that only submits. It stores the texts, and returns at once.
pub fn follow_for_submitting(follower: Follower, state_dir: &Path, stop: CancellationToken) {
    follower.check.ready();
    follower.spawn(Some(state_dir.join(FILE)), Depth::Node, |_| (), stop);
}

/// Turns the editions that a configuration took from the announcement into adopted ones. As configured values, they
/// would override what a [`Follower`] establishes later.
pub fn follow_announced_editions(network: &mut NetworkConfig, origins: &BTreeMap<String, Origin>) {
    let starts = EditionStarts::configured(network);
    let is_announced = |edition| {
        let origin = origins.get(&format!("network.{}", EditionStarts::key(edition)));
        matches!(origin, Some(Origin::Contract(_)))
    };
    let announced = EditionStarts::from_fn(|edition| if is_announced(edition) { starts.get(edition) } else { None });
    let own = EditionStarts::from_fn(|edition| if is_announced(edition) { None } else { starts.get(edition) });
    let mut table = network.clone();
    announced.configure(&mut table);
    own.configure(network);
    network.adopt_table(&table);
}

impl Follower {
    /// Returns after the first reading, and polls until `stop`. `on_change` gets each new announcement, or the error
    /// if the address has another contract.
    pub async fn start(
        self,
        on_change: impl Fn(Result<&Announcement, &AnnouncementError>) + Send + Sync + 'static,
        stop: CancellationToken,
    ) {
        self.check.ready();
        let has_rules = self.spawn(None, Depth::Node, on_change, stop.clone());
        if tokio::time::timeout(TIMEOUT, stop.run_until_cancelled(has_rules.cancelled())).await.is_err() {
            tracing::warn!("the network's announcement cannot be read; the configured rules apply until then");
        }
    }

    /// Starts the polling task. The returned token is cancelled once the node has rules. [`Depth::Whole`] marks a node
    /// that signs votes.
    fn spawn(
        self,
        file: Option<PathBuf>,
        depth: Depth,
        on_change: impl Fn(Result<&Announcement, &AnnouncementError>) + Send + Sync + 'static,
        stop: CancellationToken,
    ) -> CancellationToken {
        await_route(&self.network.adopted);
        let has_rules = CancellationToken::new();
        let mut state = Polling {
            signs: depth == Depth::Whole,
            tracker: Tracker::new(file, depth),
            last: None,
            has_rules: has_rules.clone(),
        };
        tokio::spawn(stop.run_until_cancelled_owned(async move {
            if self.heads.latest().is_none() {
                // After a timeout, the loop below waits for the first head.
                let _timeout = tokio::time::timeout(RETRY_DELAY, self.heads.clone().changed()).await;
            }
            let mut pin: Option<Head> = None;
            loop {
                let mut pause = match pin.or_else(|| self.heads.latest()) {
                    Some(block) => self.poll(&mut state, block, &on_change).await,
                    None => Pause::fixed(RETRY_DELAY),
                };
                // A pin is behind the head, and the next slot's reading is only a slot away.
                if pin.is_some() && state.last.is_some() {
                    pause.until_head = pause.until_head.saturating_add(self.network.slot_seconds);
                }
                pin = pause.wait(&self.heads).await;
            }
        }));
        has_rules
    }

    /// Returns the pause before the next poll.
    async fn poll(
        &self,
        state: &mut Polling,
        head: Head,
        on_change: &impl Fn(Result<&Announcement, &AnnouncementError>),
    ) -> Pause {
        let stored = match &state.last {
            Some(last) => last.stored_again(&self.rpc, head.hash).await,
            None => Announcement::stored(&self.rpc, self.contract, head.hash).await,
        };
        match stored {
            Ok(stored) if state.last.as_ref() == Some(&stored) => {
                state.tracker.confirm(&stored, head.number, head.timestamp).await;
                self.mark_rules_known(state, &stored);
                self.regular_pause(&head)
            }
            Ok(stored) => self.establish(state, stored, &head, on_change).await,
            Err(error @ AnnouncementError::Contract { .. }) => {
                adopt_route(&self.network.adopted, announced_route(&self.network.adopted).unwrap_or_default());
                on_change(Err(&error));
                state.last = None;
                // The node starts, so that its other checks can name the wrong address.
                state.has_rules.cancel();
                self.regular_pause(&head)
            }
            Err(AnnouncementError::Node(cause) | AnnouncementError::Url(cause)) => {
                if state.signs && !knows_rules(&self.network, self.slot_of(&head)) {
                    self.report(&format!("cannot read the network's announcement: {cause}"));
                    // The next reading then resets the check.
                    state.last = None;
                }
                Pause::fixed(RETRY_DELAY)
            }
        }
    }

    /// Reads the texts up to `stored`, the contract's state at `head`, and adopts their rules.
    async fn establish(
        &self,
        state: &mut Polling,
        stored: Announcement,
        head: &Head,
        on_change: &impl Fn(Result<&Announcement, &AnnouncementError>),
    ) -> Pause {
        let read = state.tracker.read(&self.rpc, &stored, head.hash).await;
        let problem = match &read {
            Ok(read) => missing_history(read).map(str::to_owned),
            Err(error) => Some(error.to_string()),
        };
        if state.signs
            && let Some(problem) = &problem
        {
            self.report(problem);
        } else if let Ok(announcement) = &read {
            self.adopt(announcement);
            on_change(Ok(announcement));
            self.mark_rules_known(state, &stored);
            state.has_rules.cancel();
        } else if announced_route(&self.network.adopted).is_none() {
            // Submissions wait for the route, which needs no earlier text.
            stored.adopt_route(&self.network);
        }
        let age = head.timestamp.saturating_sub(stored.announced_at.unwrap_or(head.timestamp));
        state.last = if problem.is_none() { Some(stored) } else { None };
        match read {
            Ok(_) if problem.is_none() => self.regular_pause(head),
            // A new text's log may only be late.
            Ok(_) => Pause::fixed(Duration::from_secs(age).clamp(RETRY_DELAY, SEARCH_DELAY)),
            Err(HistoryError::Behind { announced_at }) => {
                Pause { until_head: announced_at, ..Pause::fixed(self.regular_pause(head).longest) }
            }
            Err(HistoryError::Rpc(_)) => Pause::fixed(RETRY_DELAY),
        }
    }

    fn slot_of(&self, head: &Head) -> Slot {
        self.network.schedule().slot_at_ms(head.timestamp.saturating_mul(1_000)).unwrap_or_default()
    }

    fn regular_pause(&self, head: &Head) -> Pause {
        let next = self.network.schedule().start_seconds(self.slot_of(head).saturating_add(POLL_SLOTS));
        Pause {
            longest: Duration::from_secs(self.network.slot_seconds.saturating_mul(POLL_SLOTS)),
            until_head: next.max(head.timestamp.saturating_add(1)),
            until_pin_after: head.number,
        }
    }

    /// Lets the node sign in the slots that the last reading covers. Call it after adopting that reading's rules.
    fn mark_rules_known(&self, state: &Polling, stored: &Announcement) {
        if state.signs {
            set_rules_unknown_from(&self.network, Some(state.tracker.first_unknown_slot(stored)));
        }
    }

    /// Fails the readiness check, because the rules of later slots are unknown. Logs each new reason once.
    fn report(&self, problem: &str) {
        let reason = format!("this operator signs nothing: {problem}");
        if self.check.failure().as_ref() != Some(&reason) {
            tracing::warn!("{reason}");
        }
        self.check.not_ready(reason);
    }

    fn adopt(&self, announcement: &Announcement) {
        announcement.adopt(&self.network);
        let unknown = Extensions::unknown(announcement.text()).join(", ");
        if let Some(problem) = announcement.broken() {
            self.check.warn(problem);
        } else if announcement.lacks_history() {
            self.check.warn(NO_HISTORY);
        } else if let Some(from) = self.network.editions().first_slot(EDITION + 1) {
            let next = EDITION + 1;
            self.check
                .warn(format!("this release stops in slot {from}; install the one for edition {next} at that time"));
        } else if unknown.is_empty() {
            self.check.ready();
        } else {
            self.check.warn(format!("this release does not know the announced {unknown}; upgrade soon"));
        }
    }
}
