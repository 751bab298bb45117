//! This operator's earnings, in a network that pays operators: for `/status`, metrics and alerts.
//!
//! The operators certify everybody's earnings once per epoch, and the contract `Rewards` shows them. So this needs no part in
//! certifying, and no knowledge of an epoch's certificates.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::obls::OBLS::powerSourceCall;
use ditto_chain::{Heads, RpcError};
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_stake::ReadError;
use ditto_stake::bindings::handler::InternalTaskHandler::rewardsCall;
use ditto_stake::bindings::treasury::Rewards::{freeCall, lastCertifiedCall, settledOfCall};
use ditto_stake::rewards::{Epochs, RewardsReader, RewardsState};
use ditto_telemetry::status::IncomeStatus;
use metrics::{Unit, describe_gauge, gauge};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

/// Interval between two reads. Epochs last hours.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// The contract that pays is looked up once in this many slots, because governance seldom changes it.
const LOOKUP_SLOTS: u64 = 20;

const EARNED: &str = "ditto_operator_earned_wei";
const CLAIMABLE: &str = "ditto_operator_claimable_wei";
const UNPAID: &str = "ditto_operator_unpaid_epochs";
const UNCERTIFIED: &str = "ditto_operator_uncertified_epochs";
const FUNDED: &str = "ditto_operator_funded_epochs";

pub(crate) fn describe() {
    describe_gauge!(EARNED, "This operator's total certified earnings, in wei.");
    describe_gauge!(CLAIMABLE, "The part of this operator's certified earnings that was not paid yet, in wei.");
    describe_gauge!(
        UNPAID,
        Unit::Count,
        "Certified epochs in a row in which others earned and this operator did not, since its start."
    );
    describe_gauge!(
        UNCERTIFIED,
        Unit::Count,
        "Epochs that are over, and whose earnings the operators have not certified in full."
    );
    describe_gauge!(
        FUNDED,
        Unit::Count,
        "Epochs of average earnings that the contract `Rewards` can still pay. With less than one, the next is not certified in full."
    );
}

/// The last income that was read. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Income(Arc<Mutex<Option<IncomeStatus>>>);

/// The account and the contracts from which the income is read.
pub struct Reader {
    /// Its power source names the contract that pays.
    pub obls: Address,
    /// Reads that contract; the address stored in it is ignored.
    pub books: RewardsReader,
    pub heads: Heads,
    pub sets: AcceptedSets,
    /// This operator's consensus key.
    pub key: PublicKey,
}

/// The values that change only with an epoch.
#[derive(Debug, Default)]
struct Certified {
    /// `None` in a network that does not pay its operators.
    rewards: Option<Address>,
    /// The Unix time from which `rewards` is looked up again.
    next_lookup: u64,
    epochs: Option<Epochs>,
    standing: RewardsState,
    /// The last epoch that `standing` contains in full.
    complete: u64,
    unpaid: u64,
}

impl Income {
    /// The state for `/status`; `None` if the network pays no operators, or this one is in no operator set.
    #[must_use]
    pub fn show(&self) -> Option<IncomeStatus> {
        self.0.lock().clone()
    }

    /// Reads the income periodically, until `stop`.
    pub async fn follow(self, reader: Reader, stop: CancellationToken) {
        let mut certified = Certified::default();
        loop {
            match reader.read(&mut certified).await {
                Ok(Some(read)) => *self.0.lock() = Some(read),
                Ok(None) => {}
                Err(error) => tracing::debug!(%error, "cannot read what this operator earned; trying again"),
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(CHECK_INTERVAL) => {}
            }
        }
    }
}

impl Reader {
    async fn read(&self, certified: &mut Certified) -> Result<Option<IncomeStatus>, ReadError> {
        let sets = self.sets.get();
        let own = sets.current().and_then(|set| Some(set.by_key(&self.key)?.1.controller));
        let Some(account) = own else { return Ok(None) };
        let Some(head) = self.heads.latest() else { return Ok(None) };
        let rpc = self.books.chain.rpc();
        if head.timestamp >= certified.next_lookup {
            let rewards = self.paying_contract(head.hash).await?;
            if certified.rewards != rewards {
                *certified = Certified { rewards, ..Certified::default() };
            }
            certified.next_lookup = head.timestamp.saturating_add(LOOKUP_SLOTS * self.books.schedule.slot_seconds);
        }
        let Some(rewards) = certified.rewards else { return Ok(None) };
        let books = RewardsReader { rewards, ..self.books.clone() };
        let epochs = match certified.epochs {
            Some(epochs) => epochs,
            None => *certified.epochs.insert(books.epochs().await?),
        };
        let last = rpc.call(rewards, &lastCertifiedCall {}, head.hash).await?.epoch;
        if last > certified.standing.epoch {
            let standing = books.standing().await?;
            certified.complete = standing.complete_epoch(books.chain.rpc(), epochs).await?;
            certified.follow(standing, account);
        }
        let settled = rpc.call(rewards, &settledOfCall { account }, head.hash).await?;
        let free = rpc.call(rewards, &freeCall {}, head.hash).await?;
        let last_ended = epochs.at(head.timestamp).saturating_sub(1);
        Ok(Some(certified.status(account, settled, free, last_ended)))
    }

    async fn paying_contract(&self, block: B256) -> Result<Option<Address>, RpcError> {
        let rpc = self.books.chain.rpc();
        let source = rpc.call(self.obls, &powerSourceCall {}, block).await?;
        match rpc.call(source, &rewardsCall {}, block).await {
            // Governance's key, or a contract that is not an InternalTaskHandler, names no rewards contract.
            Ok(Address::ZERO) | Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => Ok(None),
            rewards => rewards.map(Some),
        }
    }
}

impl Certified {
    /// Takes over newly certified earnings, and counts the epochs in which only others earned.
    fn follow(&mut self, now: RewardsState, account: Address) {
        let before = std::mem::replace(&mut self.standing, now);
        // Earnings that were certified before the start cannot be attributed to epochs.
        if before.epoch == 0 {
            return;
        }
        let own = |standing: &RewardsState| standing.sums.of(account).total();
        if own(&self.standing) > own(&before) {
            self.unpaid = 0;
        } else if total_earnings(&self.standing) > total_earnings(&before) {
            self.unpaid += self.standing.epoch.saturating_sub(before.epoch);
        }
    }

    /// Updates the metrics, and returns the state for `/status`. `last_ended` is the last epoch that has ended.
    fn status(&self, account: Address, settled: U256, free: U256, last_ended: u64) -> IncomeStatus {
        let RewardsState { epoch, sums, .. } = &self.standing;
        let earned = U256::from(sums.of(account).total());
        let claimable = earned.saturating_sub(settled);
        let average = total_earnings(&self.standing) / u128::from(self.complete.max(1));
        let funded = (average > 0).then(|| f64::from(free) / average as f64);
        let uncertified = last_ended.saturating_sub(self.complete);
        gauge!(EARNED).set(f64::from(earned));
        gauge!(CLAIMABLE).set(f64::from(claimable));
        gauge!(UNPAID).set(self.unpaid as f64);
        gauge!(UNCERTIFIED).set(uncertified as f64);
        if let Some(funded) = funded {
            gauge!(FUNDED).set(funded);
        }
        IncomeStatus {
            account: account.to_string(),
            earned_wei: earned.to_string(),
            claimable_wei: claimable.to_string(),
            epoch: *epoch,
            unpaid_epochs: self.unpaid,
            uncertified_epochs: uncertified,
            funded_epochs: funded.map(|funded| funded as u64),
        }
    }
}

/// The total earnings of all accounts.
fn total_earnings(standing: &RewardsState) -> u128 {
    standing.sums.list().iter().map(|earned| earned.total()).sum()
}

#[cfg(test)]
mod tests {
    use ditto_stake::rewards::Earned;
    use ditto_telemetry::measured;

    use super::*;

    const OWN: Address = Address::repeat_byte(1);

    fn standing(epoch: u64, own: u128, others: u128) -> RewardsState {
        let earned = |account, as_attester| Earned { account, as_attester, ..Earned::default() };
        let sums = [earned(OWN, own), earned(Address::repeat_byte(2), others)].into_iter().collect();
        RewardsState { epoch, last_block: epoch, sums }
    }

    #[test_fork::test]
    fn an_operator_that_earns_nothing_while_others_do_is_noticed() {
        assert!(!measured("ditto_operator_unpaid_epochs", &[]).is_nan(), "another test has installed its own recorder");
        let mut certified = Certified::default();
        for (next, unpaid) in [
            (standing(4, 100, 300), 0),
            (standing(5, 100, 300), 0), // nobody worked
            (standing(6, 100, 400), 1),
            (standing(8, 100, 600), 3),
            (standing(9, 101, 700), 0),
            (standing(10, 101, 899), 1),
        ] {
            certified.follow(next, OWN);
            assert_eq!(certified.unpaid, unpaid, "epoch {}", certified.standing.epoch);
        }
        certified.complete = 10;
        let status = certified.status(OWN, U256::from(61), U256::from(250), 13);
        assert_eq!((status.earned_wei.as_str(), status.claimable_wei.as_str()), ("101", "40"));
        // 1,000 wei in ten epochs: 100 in each.
        assert_eq!((status.epoch, status.uncertified_epochs, status.funded_epochs), (10, 3, Some(2)));
        for (name, value) in [
            ("ditto_operator_earned_wei", 101.0),
            ("ditto_operator_claimable_wei", 40.0),
            ("ditto_operator_unpaid_epochs", 1.0),
            ("ditto_operator_uncertified_epochs", 3.0),
            ("ditto_operator_funded_epochs", 2.5),
        ] {
            assert_eq!(measured(name, &[]), value, "{name}");
        }
        assert_eq!(Certified::default().status(OWN, U256::ZERO, U256::ZERO, 2).funded_epochs, None);
    }
}
