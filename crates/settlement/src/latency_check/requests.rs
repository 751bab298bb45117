//! Estimates the requests that an idle node makes in a month, which providers bill.
//!
//! With a subscription, an idle operator makes at most five requests a slot, and an idle aggregator two. Each request
//! in a batch counts. They have these purposes:
//!
//! - New blocks need no request, because the subscription delivers the headers. Without one, a node polls every
//!   `poll_ms`.
//! - One `eth_call` makes all routine reads, such as the operator set and the announcement.
//! - At most one query reads the new logs. On Arbitrum and Polygon it needs two guards, because their blooms are not
//!   known to cover all logs.
//! - On Ethereum and Base, one probe shows that calls can still run in the operator.
//! - The chain id is read every 45 seconds. Balances, the nonce and the head are read every 10 to 20 slots, and
//!   governance's pending changes every 150 to 300 slots.
//!
//! Checking a block's logs against its bloom adds at most one request a block. Watched conditions, further chains and
//! endpoints, more than 500 watched contracts, automatic activation, rewards, stake and vaults have their own requests.

use ditto_service::doctor::Findings;

use super::SECTION;

const MONTH_SECONDS: f64 = 30.0 * 86_400.0;

/// The program that `doctor` examines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Operator,
    Aggregator,
}

impl Role {
    /// Its most requests in an idle slot, with a subscription: docs/operator/endpoints.md.
    fn requests_per_slot(self) -> f64 {
        match self {
            Self::Operator => 5.0,
            Self::Aggregator => 2.0,
        }
    }
}

/// What an idle node's requests to the target chain depend on.
pub(super) struct Idle {
    pub role: Role,
    pub slot_seconds: u64,
    pub block_seconds: f64,
    /// The pause between two polls, if there is no subscription.
    pub poll_ms: Option<u64>,
}

impl Idle {
    pub(super) fn report(&self, findings: &mut Findings) {
        findings.ok(SECTION, "requests a month", self.detail());
    }

    fn detail(&self) -> String {
        let routine = self.role.requests_per_slot() * MONTH_SECONDS / self.slot_seconds as f64;
        let blocks = MONTH_SECONDS / self.block_seconds;
        let heads = match self.poll_ms {
            // A poll returns only the newest block, and the others are requested too.
            Some(poll_ms) => {
                let polls = MONTH_SECONDS * 1_000.0 / poll_ms as f64;
                format!("up to {} more to follow the head without a subscription", millions(polls.max(blocks)))
            }
            None => format!("{} notifications of blocks", millions(blocks)),
        };
        let mut detail = format!("while idle, up to {} to the target chain, and {heads}", millions(routine));
        if self.role == Role::Operator {
            detail += &format!("; checks of blooms add up to {}", millions(blocks));
        }
        detail
    }
}

fn millions(count: f64) -> String {
    format!("{:.1} million", count / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_follows_the_slots_the_blocks_and_the_subscription() {
        let base = Idle { role: Role::Operator, slot_seconds: 1, block_seconds: 0.2, poll_ms: None };
        assert_eq!(
            base.detail(),
            "while idle, up to 13.0 million to the target chain, and 13.0 million notifications of blocks; checks of blooms \
             add up to 13.0 million"
        );
        let ethereum = Idle { role: Role::Aggregator, slot_seconds: 12, block_seconds: 12.0, poll_ms: Some(1_000) };
        assert_eq!(
            ethereum.detail(),
            "while idle, up to 0.4 million to the target chain, and up to 2.6 million more to follow the head without a \
             subscription"
        );
    }
}
