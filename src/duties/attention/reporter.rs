//! Reports operators that sign without simulating to the chain.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, Heads, LogFilter, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::OperatorSet;
use ditto_settlement::tx::Account;
use ditto_stake::ReadError;
use ditto_stake::bindings::treasury::Rewards::{Exposed, exposeCall};
use ditto_stake::rewards::attention::{is_silent, secret_of};
use ditto_stake::rewards::{Place, Submission};
use ditto_tx::Signer;
use tokio_util::sync::CancellationToken;

use super::{Attention, Rule};
use crate::transactions::ContractView;
use ditto_tx::sender::Intent;

/// Interval between two checks of the chain. Runs are remembered for longer.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// The test is read once in this many slots, if that is longer.
const RULE_SLOTS: u64 = 20;
/// Distance from the head at which blocks are checked: a certificate in a replaced block proves nothing.
const CONFIRMATIONS: u64 = 3;
/// Most blocks per check. After a pause, older blocks are left to other operators.
const MAX_BLOCKS: u64 = 256;
/// Delay between consecutive reporters. The first one's transaction is mined by then.
const REPORTER_DELAY: Duration = Duration::from_secs(30);
/// Number of reporters for a slot's certificates, in the order of its standbys.
const REPORTERS: usize = 4;

/// Searches for certificates with a signer that had to stay silent.
pub struct Reporter {
    pub attention: Arc<Attention>,
    pub chain: Batcher,
    pub heads: Heads,
    pub sets: SetReader,
    pub obls: Address,
    pub domain: SigningDomain,
    pub schedule: SlotSchedule,
    /// The task definition of this operator's network.
    pub definition: u16,
    /// The delegated signer, which pays.
    pub signer: Signer,
    /// Assigns its nonces, if other parts of the process send with it.
    pub account: Option<Arc<Account>>,
}

/// A certificate, and the operators that should not have signed it.
struct Violation {
    proposal: B256,
    index: u16,
    runs: Vec<u8>,
    slot: u64,
    set: Arc<OperatorSet>,
    offenders: Vec<Address>,
    block: u64,
}

impl Reporter {
    /// Reads the test in force, and checks certificates, until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        tokio::select! {
            () = stop.cancelled() => {}
            () = self.refresh_rule() => {}
            () = self.watch() => {}
        }
    }

    /// Reads the test again before it can have changed: otherwise this operator would sign when it must not.
    async fn refresh_rule(&self) {
        let slots = Duration::from_secs(RULE_SLOTS.saturating_mul(self.schedule.slot_seconds));
        loop {
            let mut interval = CHECK_INTERVAL;
            if let Some(latest) = self.heads.latest() {
                match Rule::read(self.chain.rpc(), self.obls, self.definition, latest.hash).await {
                    Ok(rule) => {
                        self.attention.set_rule(rule);
                        interval = interval.max(slots);
                    }
                    Err(error) => tracing::debug!(%error, "cannot read the attention test; trying again"),
                }
            }
            let known_for = self.attention.rule().map_or(interval, |rule| rule.known_for() / 2);
            tokio::time::sleep(known_for.min(interval)).await;
        }
    }

    async fn watch(&self) {
        let mut last = None;
        // The epoch in which each operator was last reported. One exposure is enough for a whole epoch.
        let mut reported = BTreeMap::new();
        loop {
            if let Err(error) = self.poll(&mut last, &mut reported).await {
                tracing::debug!(%error, "cannot check certificates for the attention test; trying again");
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn poll(&self, last: &mut Option<u64>, reported: &mut BTreeMap<Address, u64>) -> Result<(), ReadError> {
        let Some(head) = self.heads.followed_by(CONFIRMATIONS) else { return Ok(()) };
        let from = last.replace(head.number).unwrap_or(head.number).max(head.number.saturating_sub(MAX_BLOCKS)) + 1;
        let Some(rule) = self.attention.rule() else { return Ok(()) };
        if !rule.is_on() || from > head.number {
            return Ok(());
        }
        let epoch = rule.epoch(head.timestamp);
        reported.retain(|_, since| *since == epoch);
        let to = BlockNumHash { number: head.number, hash: head.hash };
        self.check_exposures(&rule, from, to).await?;
        for violation in self.find_violations(&rule, from, to).await? {
            if violation.offenders.iter().all(|operator| reported.contains_key(operator)) {
                continue;
            }
            reported.extend(violation.offenders.iter().map(|operator| (*operator, epoch)));
            if let Err(error) = self.report(&violation, &rule).await {
                tracing::warn!("cannot report operators that sign without simulating: {error:#}");
            }
        }
        Ok(())
    }

    /// The certificates in these blocks with a signer that had to stay silent.
    async fn find_violations(&self, rule: &Rule, from: u64, to: BlockNumHash) -> Result<Vec<Violation>, ReadError> {
        let filter = LogFilter {
            address: vec![self.domain.attestation_center],
            topics: vec![vec![BatchCertified::SIGNATURE_HASH]],
            from,
            to: to.number,
        };
        let mut violations = Vec::new();
        for log in self.chain.logs(to, &filter).await? {
            let Some(location) = Place::of(&log) else { continue };
            let block = log.block_number;
            let Some(submission) = Submission::read(&self.chain, &self.domain, location).await? else { continue };
            let Some(runs) = submission.approved().and_then(|proofs| self.attention.runs(proofs)) else { continue };
            let Some(secret) = secret_of(&runs) else { continue };
            let certified = submission.certified;
            let slot = certified.proposal.slot;
            let attention = rule.attention(self.schedule.start_seconds(slot));
            let set = self.sets.set(certified.proposal.setId, to.hash).await?;
            let signers = certified.signers().filter_map(|index| Some(set.members.get(index)?.controller));
            let offenders: Vec<Address> = signers.filter(|signer| is_silent(secret, *signer, attention)).collect();
            if !offenders.is_empty() {
                let proposal = submission.event.proposal;
                let index = submission.event.index;
                violations.push(Violation { proposal, index, runs, slot, set, offenders, block });
            }
        }
        Ok(violations)
    }

    /// Sends the exposure, unless another operator did.
    async fn report(&self, violation: &Violation, rule: &Rule) -> anyhow::Result<()> {
        let rank = violation.set.standby_rank(violation.slot, self.signer.address());
        let Some(rank) = rank.filter(|rank| *rank < REPORTERS) else { return Ok(()) };
        tokio::time::sleep(REPORTER_DELAY.saturating_mul(rank.try_into().unwrap_or(u32::MAX))).await;
        let view = ContractView::latest(self.chain.rpc().clone(), rule.rewards, "Rewards").await?;
        let Some(head) = self.heads.latest() else { return Ok(()) };
        let filter = LogFilter {
            address: vec![rule.rewards],
            topics: vec![vec![Exposed::SIGNATURE_HASH], vec![violation.proposal]],
            from: violation.block,
            to: head.number,
        };
        if !self.chain.logs(BlockNumHash { number: head.number, hash: head.hash }, &filter).await?.is_empty() {
            return Ok(());
        }
        let data =
            exposeCall { proposal: violation.proposal, index: violation.index, runs: violation.runs.clone().into() };
        let intent = Intent {
            what: "report operators that sign without simulating".to_owned(),
            to: rule.rewards,
            value: U256::ZERO,
            data: data.abi_encode().into(),
        };
        let sender = view.sender(self.signer.clone()).await?.sharing(self.account.clone());
        let gas = sender.estimate(&intent).await?;
        let mined = sender.send(&intent, gas).await?;
        tracing::warn!(
            operators = ?violation.offenders, slot = violation.slot, transaction = %mined.transaction_hash,
            "operators signed a batch that they had not run; showed it on the chain"
        );
        Ok(())
    }
}
