//! The second stage: a state machine that turns votes into certificates.
//!
//! The votes on one batch with the same verdict vector are a *group*. A worker checks the sum of their signatures at
//! once, and exactly the checked sum is submitted ([`Verified`]).
//!
//! ```text
//! A group is  and when                                                                 it is
//! collecting  a vote completes a quorum                                                waiting
//! waiting     everybody who may join has voted, or `group_timer_ms` have passed        checking
//! checking    the sum is valid                                                         certified
//! checking    votes were invalid, and the others have a quorum                         waiting
//! checking    votes were invalid, and the others have no quorum                        collecting
//! certified   signers lost power before it was on the chain; the others have a quorum  waiting
//! certified   signers lost power before it was on the chain; the others have none      collecting
//!
//! A batch is  and when                                                                 it is
//! open        only single tasks have a quorum, and everybody has voted                 contested
//! open        only single tasks have a quorum, for `split_after_ms`                    contested
//! contested   its groups are checked, and single tasks still have a quorum             split
//! contested   its groups are checked, and no task has a quorum                         open
//! split       those who were asked have voted in parts: each part is a group           open
//! split       `split_again_after_ms` have passed without a certificate                 contested, once
//! any         its operations are not valid any more                                    forgotten
//!
//! A vote is   and when                                                                 it
//! direct      it arrives                                                               joins its group
//! gossiped    direct votes decide nothing for `split_after_ms`, and it is valid        joins its group
//! in a group  it fails a check alone                                                   leaves it
//! ```
//!
//! The connection proves the sender of a direct vote, who is banned if it is invalid. Anybody may forge a gossiped
//! vote, so it is only dropped.
//!
//! [`vote_pool`] has the events, [`vote_group`] the states of a group, [`split_round`] the splitting of a batch in the
//! [`task_classes`] that can be decided together, and [`gossiped_votes`] the votes whose author is not proven.
//! [`bisect`] finds the invalid votes in a sum. All of these are pure; [`shared_pool`] is the lock around them, and only
//! this file bans, logs and sends.

mod batch_votes;
pub mod bisect;
pub(crate) mod dispute;
pub mod gossiped_votes;
mod messages;
mod shared_pool;
mod split_round;
mod tally;
mod task_classes;
mod task_set;
mod vote_group;
mod vote_pool;

use std::sync::Arc;
use std::time::Duration;

use ditto_daemon::stage::{Deadline, Outbox, Outcome, Work};
use ditto_p2p::Transport;
use ditto_protocol::bls::{Bls12381, Purpose, Signature};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::committee::Electorate;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::OperatorSet;
use messages::Effect;
pub use messages::{ContestedBatch, Job, ReadyGroup, Sender, UnverifiedVotes, Verified, VerifyOutput};
pub use shared_pool::SharedVotePool;
pub use tally::Tally;
use tokio_util::sync::CancellationToken;

use crate::bans::Bans;
use crate::batch::Batch;
use crate::config::VerificationConfig;
use crate::evidence::{Record, Store};
use crate::governance::Governance;
use crate::vote_metrics;
use crate::votes::{Contradiction, RequestedParts, ScreenedVote, SplitRequest};

/// Maximum interval between two sweeps for expired batches.
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

pub struct Verify {
    /// The collected votes.
    pub vote_pool: SharedVotePool,
    /// Operator sets and the task rule.
    pub governance: Governance,
    pub domain: SigningDomain,
    /// Timing of the groups.
    pub config: VerificationConfig,
    /// Banned operators.
    pub bans: Bans,
    pub transport: Arc<dyn Transport>,
    pub clock: SlotClock,
    /// The requested votes in parts.
    pub requested: RequestedParts,
    /// The store of proven faults.
    pub evidence: Store,
    /// Receives certificates.
    pub aggregate: Outbox<Verified>,
    /// Receives requests for votes.
    pub ask: Outbox<SplitRequest>,
}

impl Work for Verify {
    type Item = Job;
    const OUTCOMES: &'static [Outcome] = &[
        "gathered",
        "certified",
        "late",
        "insufficient",
        "no_set",
        "asked",
        "nothing_to_ask",
        "equivocation",
        "unproven",
    ];

    fn work(&self, job: Job, _deadline: Deadline) -> Outcome {
        let (outcome, output) = self.process(job);
        // Fails only when the next stage has ended, which counts it.
        match output {
            Some(VerifyOutput::Certificate(verified)) => drop(self.aggregate.send_blocking(verified, Deadline::NONE)),
            Some(VerifyOutput::SplitRequest(request)) => drop(self.ask.send_blocking(request, Deadline::NONE)),
            None => {}
        }
        outcome
    }
}

impl Verify {
    /// Handles one item, and returns its output.
    pub fn process(&self, job: Job) -> (Outcome, Option<VerifyOutput>) {
        match job {
            Job::Vote(vote) => self.add(*vote),
            Job::Group(ready) => self.check(*ready),
            Job::Contested(contested) => self.split(*contested),
            Job::Gossiped(unverified) => self.check_gossiped(*unverified),
            Job::Contradiction(contradiction) => (self.prove(&contradiction), None),
        }
    }

    fn add(&self, vote: ScreenedVote) -> (Outcome, Option<VerifyOutput>) {
        let Some((_, electorate)) = self.electorate(&vote.batch) else { return ("no_set", None) };
        let effect = self.vote_pool.lock().add(vote, &electorate);
        self.apply(effect)
    }

    fn apply(&self, effect: Effect) -> (Outcome, Option<VerifyOutput>) {
        match effect {
            Effect::Waits => ("gathered", None),
            Effect::Late => {
                vote_metrics::count("late");
                ("late", None)
            }
            Effect::Ready(ready) => self.check(*ready),
            Effect::Contested(contested) => self.split(*contested),
        }
    }

    fn electorate(&self, batch: &Batch) -> Option<(Arc<OperatorSet>, Arc<Electorate>)> {
        self.governance.electorate(batch.set_id(), batch.slot())
    }

    /// Checks a group, and searches for a certificate among its votes.
    fn check(&self, mut ready: ReadyGroup) -> (Outcome, Option<VerifyOutput>) {
        let Some((set, electorate)) = self.electorate(&ready.batch) else {
            self.vote_pool.lock().put_back(ready, None);
            return ("no_set", None);
        };
        let _span = ready.batch.span().entered();
        self.leave_out_banned(&set, &mut ready.candidates);
        vote_metrics::group(ready.candidates.len());
        let digest = ready.batch.digest(&self.domain, &ready.verdicts);
        let suffices = |signed| electorate.decides(&ready.verdicts, signed);
        let margin = self.config.margin_votes;
        let found = bisect::certificate::<Bls12381, _>(
            &set,
            &electorate,
            &mut ready.candidates,
            &digest.0,
            suffices,
            margin,
            &mut rand::rng(),
        );
        self.ban_culprits(&ready.batch, &set, &found);
        let part =
            self.vote_pool.lock().finish_check(ready.batch.id, &ready.verdicts, ready.candidates, &found, &electorate);
        match (found.certificate, part) {
            (Some((signers, signature)), Some(part)) => {
                vote_metrics::count_many("counted", signers.len());
                let verified = Verified { batch: ready.batch, part, verdicts: ready.verdicts, signers, signature };
                ("certified", Some(VerifyOutput::Certificate(verified)))
            }
            (Some(_), None) => ("late", None),
            (None, _) => ("insufficient", None),
        }
    }

    /// Checks gossiped votes, and adds the valid ones to the direct ones.
    fn check_gossiped(&self, mut unverified: UnverifiedVotes) -> (Outcome, Option<VerifyOutput>) {
        let Some((set, electorate)) = self.electorate(&unverified.batch) else {
            self.vote_pool.lock().put_back_gossip(unverified);
            return ("no_set", None);
        };
        let now_ms = self.clock.now_ms();
        unverified.votes.retain(|(attester, _)| !self.is_banned(&set, *attester, now_ms));
        let digest = unverified.batch.digest(&self.domain, &unverified.verdicts);
        let order = match unverified.tries {
            0 => bisect::SearchOrder::WholeFirst,
            1 => bisect::SearchOrder::HalvesFirst,
            _ => bisect::SearchOrder::DepthFirst,
        };
        let sorted = bisect::classify::<Bls12381>(
            &set,
            &unverified.votes,
            &digest.0,
            unverified.checks,
            order,
            &mut rand::rng(),
        );
        metrics::counter!("ditto_aggregator_pairings_total").increment(sorted.checks * 2);
        // Anybody may have forged them: they are dropped, and nobody is blamed.
        vote_metrics::count_many("bad_signature", sorted.bad);
        let any_valid = !sorted.sound.is_empty();
        let effect = self.vote_pool.lock().add_verified(unverified, sorted, &electorate);
        if any_valid { self.apply(effect) } else { ("unproven", None) }
    }

    /// Checks the groups of a batch one by one, and finds the tasks that can be decided in parts.
    fn split(&self, mut contested: ContestedBatch) -> (Outcome, Option<VerifyOutput>) {
        let batch = contested.batch.clone();
        let Some((set, electorate)) = self.electorate(&batch) else {
            self.vote_pool.lock().put_back_contested(contested);
            return ("no_set", None);
        };
        let _span = batch.span().entered();
        for (verdicts, candidates) in &mut contested.groups {
            self.leave_out_banned(&set, candidates);
            vote_metrics::group(candidates.len());
            let digest = batch.digest(&self.domain, verdicts);
            let found = bisect::sift::<Bls12381, _>(&set, candidates, &digest.0, &mut rand::rng());
            self.ban_culprits(&batch, &set, &found);
        }
        let Some(request) = self.vote_pool.lock().finish_contested(contested, &electorate) else {
            return ("nothing_to_ask", None);
        };
        tracing::info!(
            round = request.round,
            parts = request.vectors.len(),
            "the votes on a batch disagree; requesting votes on its parts"
        );
        vote_metrics::count_split();
        // Before anybody can answer.
        self.requested.add(&request);
        ("asked", Some(VerifyOutput::SplitRequest(request)))
    }

    /// Counts the checks, and bans the senders of invalid votes.
    fn ban_culprits(&self, batch: &Batch, set: &OperatorSet, found: &bisect::Found<Bls12381, Sender>) {
        vote_metrics::checked(found.checks, found.bisections);
        for (attester, sender) in &found.culprits {
            vote_metrics::count("bad_signature");
            // A gossiped vote got here by passing an earlier check by chance (see [`bisect`]): its supposed author
            // is not blamed.
            if let Some(peer) = sender
                && let Some(member) = set.members.get(*attester)
            {
                let length = self.bans.ban(member.controller, self.clock.now_ms());
                tracing::warn!(operator = %member.controller, ?length, "a vote has an invalid signature; banned its sender");
                self.transport.ban(*peer, length, "bad_vote");
                self.vote_pool.lock().distrust(batch.id, *attester);
            }
        }
    }

    /// Spends no pairings on operators that were banned in the meantime.
    fn leave_out_banned(&self, set: &OperatorSet, candidates: &mut bisect::Candidates<Bls12381, Sender>) {
        let now_ms = self.clock.now_ms();
        candidates.retain(|attester, votes| {
            let banned = self.is_banned(set, *attester, now_ms);
            if banned {
                vote_metrics::count_many("banned", votes.len());
            }
            !banned
        });
    }

    fn is_banned(&self, set: &OperatorSet, attester: usize, now_ms: u64) -> bool {
        set.members.get(attester).is_some_and(|member| self.bans.holds(member.controller, now_ms))
    }

    /// Verifies two contradictory votes separately. It is a fault only if the attester signed both.
    fn prove(&self, contradiction: &Contradiction) -> Outcome {
        let Some((set, _)) = self.electorate(&contradiction.first.batch) else { return "no_set" };
        let Some(member) = set.members.get(contradiction.attester) else { return "no_set" };
        for statement in [&contradiction.first, &contradiction.second] {
            let digest = statement.batch.digest(&self.domain, &statement.verdicts);
            vote_metrics::checked(1, 0);
            let signature = Signature::from_bytes(&statement.signature);
            if !signature.is_some_and(|signature| signature.verify(&member.key, &digest.0, Purpose::Vote)) {
                return "unproven";
            }
        }
        let _span = contradiction.first.batch.span().entered();
        tracing::warn!(
            operator = %member.controller, first = %contradiction.first.batch.id, second = %contradiction.second.batch.id,
            "an attester signed two contradictory votes"
        );
        self.evidence.keep(&Record::of_votes(&self.domain, member, contradiction, self.clock.now_ms()));
        "equivocation"
    }
}

/// The groups' timer: passes due work to the stage, until `stop`.
pub async fn timer(
    vote_pool: SharedVotePool,
    config: VerificationConfig,
    governance: Governance,
    clock: SlotClock,
    verify: Outbox<Job>,
    stop: CancellationToken,
) {
    let tick = (Duration::from_millis(config.group_timer_ms) / 4).max(Duration::from_millis(2));
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(tick) => {}
        }
        for job in vote_pool.due(&config, &governance, clock.now_ms()) {
            if verify.send(job, Deadline::NONE).await.is_err() {
                return;
            }
        }
        // Most of the time nothing waits, and an idle node should sleep.
        tokio::select! {
            () = stop.cancelled() => return,
            _ = tokio::time::timeout(SWEEP_INTERVAL, vote_pool.needs_time()) => {}
        }
    }
}

#[cfg(test)]
mod reopen_tests;

#[cfg(test)]
mod liars_tests;

#[cfg(test)]
mod tests;
