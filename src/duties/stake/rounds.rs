//! Reads both chains in every round, and computes the messages to certify.

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, keccak256};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Heads, Rpc, RpcError, SetReader};
use ditto_daemon::stage::{Deadline, Outbox};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::SlotClock;
use ditto_protocol::network::NetworkConfig;
use ditto_stake::bindings::handler::InternalTaskHandler::oblsCall;
use ditto_stake::{
    Backing, ChainState, Domain, L1Block, LateJailings, ReadError, add_barred, finalized_at, follows, jailable_keys,
    read_registered,
};
use ditto_workflow::slot;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::convictions::Slashings;
use super::report::Reading;
use super::{Abstention, Convictions, Earnings, Input, OnL1, Planned, Report, Stakers, Verdicts};
use crate::config::StakeConfig;

/// Messages are valid until the round's end, and this many seconds more: certificates need their time, too. Nobody
/// should be able to keep one for long, because powers change.
const VALID_SECONDS: u64 = 600;
/// A round has this many attempts, in its first half. A later vote would hardly help to certify in time.
const ATTEMPTS: u64 = 30;
/// Shortest pause between two attempts.
const MIN_PAUSE: Duration = Duration::from_millis(250);

/// The inputs of a round's messages.
pub struct Reader {
    pub config: StakeConfig,
    pub network: NetworkConfig,
    /// The rounds' clock.
    pub clock: SlotClock,
    pub l1: Arc<Rpc>,
    pub target: Arc<Rpc>,
    /// The target chain's heads.
    pub heads: Heads,
    /// The target chain's `pin_lag_seconds`: its block of a round is found like a slot's pin.
    pub pin_lag: u64,
    pub obls: Address,
    pub rests: super::Suspensions,
    pub sets: SetReader,
    pub earnings: Earnings,
    pub convictions: Convictions,
    pub jailings: LateJailings,
    pub stakers: Stakers,
    /// `None` if this operator does not run vaults' workflows.
    pub verdicts: Option<Verdicts>,
    /// This operator's consensus key.
    pub key: PublicKey,
    pub report: Report,
    /// The last block of L1 for which a set was certified, with its time.
    pub certified: Mutex<Option<(u64, u64)>>,
}

/// Passes on each round's messages, until `stop`. A round that has already begun is left to the other operators.
pub async fn rounds(reader: Reader, certify: Outbox<Input>, stop: CancellationToken) {
    let mut next = reader.clock.current().unwrap_or_default().saturating_add(1);
    loop {
        let reading = async {
            let round = slot::begins(&reader.clock, next).await;
            (round, reader.read_with_retries(round).await)
        };
        let (round, read) = tokio::select! {
            () = stop.cancelled() => return,
            read = reading => read,
        };
        match read {
            Ok(planned) => {
                if certify.send(Input::Planned(planned), Deadline::none()).await.is_err() {
                    return;
                }
            }
            Err(why) => reader.report.abstained(&why),
        }
        next = round.saturating_add(1);
    }
}

impl Reader {
    /// Reads a round's messages, and retries during the first half of the round.
    async fn read_with_retries(&self, round: u64) -> Result<Planned, Abstention> {
        let half_ms = self.config.round_seconds.saturating_mul(500);
        let pause = MIN_PAUSE.max(Duration::from_millis(half_ms / ATTEMPTS));
        loop {
            match self.read(round).await {
                Err(why) if why.may_pass() && self.clock.since_ms(round) < half_ms => {
                    tracing::debug!(round, %why, "nothing to certify yet; trying again");
                    tokio::time::sleep(pause).await;
                }
                done => return done,
            }
        }
    }

    async fn read(&self, round: u64) -> Result<Planned, Abstention> {
        let time = self.clock.schedule().start_seconds(round);
        let editions = self.network.editions();
        editions.check(self.network.schedule().slot_at_ms(time.saturating_mul(1_000)).unwrap_or_default())?;
        let block = finalized_at(&self.l1, time.saturating_sub(self.config.lag_seconds)).await?;
        if self.config.is_announced {
            StakeConfig::check_announced(&self.l1, self.config.governance, block.hash).await?;
        }
        let mut l1 = read_registered(&self.l1, self.config.governance, block).await.map_err(ReadError::from)?;

        let pin_timeout = Duration::from_secs(self.config.round_seconds) / 2;
        // This pin needs a later block. Without a lag, a short round would wait too long for that.
        let pin = tokio::time::timeout(pin_timeout, self.heads.pin(time.saturating_sub(self.pin_lag.max(1)))).await;
        let Ok(Some(pin)) = pin else { return Err(Abstention::NoPin) };
        let handler = self.target.call(self.obls, &OBLS::powerSourceCall {}, pin.hash).await?;
        match self.target.call(handler, &oblsCall {}, pin.hash).await {
            Ok(obls) if obls == self.obls => {}
            Ok(_) | Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => {
                return Err(Abstention::PowerSource(handler));
            }
            Err(error) => return Err(error.into()),
        }
        let keys = jailable_keys(&self.target, handler, pin.hash).await?;
        add_barred(&mut l1, &self.l1, self.config.governance, keys).await.map_err(ReadError::from)?;
        let chain = ChainState::read(&self.target, handler, &l1, pin.hash, pin.timestamp).await?;
        let set = self.sets.set(chain.in_force, pin.hash).await?;
        let valid_until = time.saturating_add(self.config.round_seconds).saturating_add(VALID_SECONDS);
        let backing = Backing::read(&self.target, self.obls, &chain, pin.hash, valid_until).await?;
        let at_risk = backing.at_risk(&self.l1, self.config.governance, &l1).await.map_err(ReadError::from)?;

        let own = own_key(&self.key);
        let power = l1.stakes.iter().find(|stake| stake.key == own).map(|stake| stake.power);
        let followed = if follows(&at_risk, &chain) {
            Some(block.timestamp)
        } else {
            // The time is only reported, so a failed read is no reason to abstain.
            self.certified_block_time(chain.last_blocks.0).await.unwrap_or(None)
        };
        self.report.read(Reading { l1_block: block.number, power, followed });
        // The target chain has finalized as much as L1, because rollups are final with it.
        let over_by = time.saturating_sub(self.config.lag_seconds);
        // A failure to read the convictions must not delay changes of power.
        let Slashings { mut calls, proofs } =
            self.convictions.review(handler, pin.hash, &l1, over_by).await.unwrap_or_else(|why| {
                tracing::debug!(round, %why, "convictions are left to a later round");
                Slashings::default()
            });
        if set.by_key(&self.key).is_none_or(|(_, member)| member.power == 0) {
            return Err(Abstention::NoPower(set.id));
        }
        let domain = Domain { chain_id: self.target.chain(), handler };
        let mut messages = backing.plan(&at_risk);
        // Pay and verdicts are slow to read, so they wait for a round without changes of power, which comes soon.
        if messages.is_empty() {
            let books = self.earnings.books(handler, pin.hash).await.unwrap_or_else(|why| {
                tracing::debug!(round, %why, "earnings are left to a later round");
                None
            });
            if let Some(books) = books {
                let now = BlockNumHash { number: pin.number, hash: pin.hash };
                match self.stakers.look(&books, now, block).await {
                    Ok(pay) => calls.extend(pay),
                    Err(why) => tracing::debug!(round, %why, "pay for stakers is left to a later round"),
                }
                match self.earnings.message(books, editions, pin.hash, over_by, valid_until).await {
                    Ok(earned) => messages.extend(earned),
                    Err(why) => tracing::debug!(round, %why, "earnings are left to a later round"),
                }
            }
            if let Some(verdicts) = &self.verdicts {
                match verdicts.messages(&domain, pin.hash, over_by, valid_until).await {
                    Ok(verdicts) => messages.extend(verdicts),
                    Err(why) => tracing::debug!(round, %why, "executors are judged in a later round"),
                }
            }
            match self.rests.messages(&self.target, &domain, pin.hash, &set, valid_until).await {
                Ok(rests) => messages.extend(rests),
                Err(why) => tracing::debug!(round, %why, "performers are judged in a later round"),
            }
        }
        let on_l1 = OnL1::of(calls, &self.l1, self.config.governance, block).await.unwrap_or_else(|why| {
            tracing::debug!(round, %why, "L1 is asked in a later round");
            OnL1::default()
        });
        let OnL1 { messages: on_l1, ready } = on_l1;
        let jailings = self.jailings.due(&self.target, domain, self.obls, &chain, (pin.hash, pin.timestamp)).await;
        let jailings = jailings.unwrap_or_else(|why| {
            tracing::warn!(round, %why, "cannot check for convicted operators that are not jailed; a later round does");
            Vec::new()
        });
        let ready = proofs.into_iter().chain(ready).chain(jailings).collect();
        Ok(Planned { round, domain, set, messages, on_l1, ready })
    }

    /// The time of the block of L1 that the last certified set names; `None` when no set was certified yet.
    async fn certified_block_time(&self, number: u64) -> Result<Option<u64>, RpcError> {
        let cached = *self.certified.lock();
        if let Some((cached_number, time)) = cached
            && cached_number == number
        {
            return Ok(Some(time));
        }
        if number == 0 {
            return Ok(None);
        }
        let time = L1Block::read(&self.l1, number).await?.timestamp;
        *self.certified.lock() = Some((number, time));
        Ok(Some(time))
    }
}

/// The hash by which L1 knows an operator's consensus key.
#[must_use]
pub(crate) fn own_key(key: &PublicKey) -> B256 {
    keccak256(key.to_eip2537())
}

#[cfg(test)]
mod tests;
