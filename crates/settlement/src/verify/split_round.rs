//! Splits a batch whose votes disagree: decides when to request votes in parts, and which. Pure state.
//!
//! Tasks that have a quorum of their own are requested in classes ([`super::task_classes`]). If that leads to no
//! certificate, once everybody who was asked has answered or had enough time, they are requested once more. Tasks
//! with a pending request are not requested again, because every part costs a round of votes and a transaction.
//!
//! The second request is the last one, so it must not lose a task any honest supporter. Each task is requested
//! alone, or together with tasks that have the very same supporters, if everybody has voted: then no honest member
//! signs one without the others.
//!
//! It is the last request for a verdict, not for its task. A rejection needs only a third, so several reasons may
//! each have a quorum, and a dishonest member behind the first one must not withhold what honest members have for
//! another.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use ditto_protocol::committee::Electorate;
use ditto_protocol::verdict::{Verdict, VerdictVector};

use super::batch_votes::BatchVotes;
use super::messages::{ContestedBatch, Effect};
use super::task_classes::{Support, TaskClass, classes, merge_alike};
use super::task_set::TaskSet;
use super::vote_group::{Expected, GroupState, VoteGroup};
use crate::config::VerificationConfig;
use crate::votes::SplitRequest;

/// How long to wait for votes.
#[derive(Clone, Copy, Debug)]
pub struct Timeouts {
    /// More votes for a group that already has a quorum.
    pub group: Duration,
    /// A quorum for a whole group, before a batch is split; direct votes, before gossiped ones are checked.
    pub split: Duration,
    /// Answers to a request, before attesters are asked about the same tasks again.
    pub answers: Duration,
}

impl From<&VerificationConfig> for Timeouts {
    fn from(config: &VerificationConfig) -> Self {
        Self {
            group: Duration::from_millis(config.group_timer_ms),
            split: Duration::from_millis(config.split_after_ms),
            answers: Duration::from_millis(config.split_again_after_ms),
        }
    }
}

impl BatchVotes {
    /// Whether there are new votes, and no group may still decide by itself.
    pub fn may_be_contested(&self) -> bool {
        let needs_check = self.split.changed || self.split.check_at.is_some_and(|at| at <= Instant::now());
        needs_check && self.groups.values().all(|group| group.state == GroupState::Collecting)
    }

    /// Turns `Effect::Waits` into `Effect::Contested` if the new vote completed the first round, and single tasks have
    /// a quorum although no group has one.
    pub fn or_contested(&mut self, effect: Effect, electorate: &Electorate) -> Effect {
        if !matches!(effect, Effect::Waits)
            || self.heard.len() < self.voters
            || self.split.round != 0
            || !self.may_be_contested()
        {
            return effect;
        }
        let (askable, _) = self.askable(Duration::ZERO, electorate);
        let decidable = self.decidable(&askable, electorate);
        let contested = if decidable.is_empty() { None } else { self.contest(decidable) };
        contested.map_or(effect, |contested| Effect::Contested(Box::new(contested)))
    }

    /// Takes the groups out for checking when tasks have had a quorum of their own for long enough.
    pub fn contest_in_time(&mut self, timeouts: &Timeouts, electorate: &Electorate) -> Option<ContestedBatch> {
        let (askable, check_at) = self.askable(timeouts.answers, electorate);
        let decidable = self.decidable(&askable, electorate);
        // Without such tasks, nothing changes until another vote arrives, or the wait for an answer ends.
        self.split.changed = !decidable.is_empty();
        self.split.check_at = check_at;
        if decidable.is_empty() {
            self.split.since = None;
            return None;
        }
        let since = *self.split.since.get_or_insert_with(Instant::now);
        // The aggregator already waited for tasks that it requests again.
        let has_waited = self.heard.len() >= self.voters || self.split.requested.covers(&decidable);
        let wait = if has_waited { timeouts.group } else { timeouts.split };
        if since.elapsed() >= wait { self.contest(decidable) } else { None }
    }

    /// The votes to request about these tasks, based on the verified votes.
    pub fn ask(&mut self, askable: &TaskSet, electorate: &Electorate) -> Option<SplitRequest> {
        let mut open = *askable;
        open.remove(&self.certified);
        let all = self.support(&open, true);
        // Members who did not answer a request count only for tasks that have no quorum without them.
        let absent = self.absent();
        let mut present = all.clone();
        for members in present.values_mut() {
            members.retain(|member| !absent.contains(member));
        }
        let stated = if self.all_voted(electorate) { Some(self.support(&open, false)) } else { None };
        let mut asked: Vec<TaskClass> = Vec::new();
        for support in [&present, &all] {
            for class in &asked {
                open.remove(&TaskSet::decided_by(&class.verdicts));
            }
            let mut first_time = open;
            first_time.remove(&self.split.requested);
            let mut second_time = open;
            second_time.remove(&first_time);
            asked.extend(classes(electorate, self.tasks(), &first_time, support, true));
            let alone = classes(electorate, self.tasks(), &second_time, support, false);
            asked.extend(match &stated {
                Some(stated) => merge_alike(alone, stated),
                None => alone,
            });
        }
        if asked.is_empty() {
            return None;
        }
        let round = self.split.round;
        let since = Instant::now();
        self.split.round = round.saturating_add(1);
        // Check again later, even if no vote arrives.
        self.split.changed = true;
        let mut vectors = Vec::with_capacity(asked.len());
        for TaskClass { verdicts, supporters } in asked {
            let task_set = TaskSet::decided_by(&verdicts);
            if task_set.len() == 1 || task_set.meets(&self.split.requested) {
                self.split.finally_requested.extend(decided(&verdicts));
            }
            self.split.requested.add(&task_set);
            let group = self.groups.entry(verdicts.clone()).or_default();
            group.expected = Some(Expected { members: supporters, since });
            vectors.push(verdicts);
        }
        Some(SplitRequest { batch: self.batch.clone(), round, vectors })
    }

    /// The tasks that may be requested now, and when there may be more of them without a new vote. Excludes tasks
    /// of a pending request while members may still answer.
    fn askable(&self, answer_timeout: Duration, electorate: &Electorate) -> (TaskSet, Option<Instant>) {
        let mut askable = TaskSet::all(self.tasks());
        askable.remove(&self.certified);
        let mut check_at: Option<Instant> = None;
        for (verdicts, group) in &self.groups {
            let Some(asked) = group.expected.as_ref().filter(|asked| asked.since.elapsed() < answer_timeout) else {
                continue;
            };
            let task_set = TaskSet::decided_by(verdicts);
            // A group with partly certified tasks gets no certificate, whoever answers.
            if askable.meets(&task_set) && !self.certified.meets(&task_set) && self.awaits(group, electorate) {
                askable.remove(&task_set);
                check_at = check_at.into_iter().chain(asked.since.checked_add(answer_timeout)).min();
            }
        }
        (askable, check_at)
    }

    /// Whether a member that was asked to join the group may still do so.
    fn awaits(&self, group: &VoteGroup, electorate: &Electorate) -> bool {
        group.missing().any(|member| electorate.weight(member) > 0 && !self.split.distrusted.contains(&member))
    }

    /// Those of the tasks that have a requestable quorum of their own, if all votes are valid.
    fn decidable(&self, tasks: &TaskSet, electorate: &Electorate) -> TaskSet {
        let mut decidable = TaskSet::default();
        for class in classes(electorate, self.tasks(), tasks, &self.support(tasks, false), false) {
            decidable.add(&TaskSet::decided_by(&class.verdicts));
        }
        decidable
    }

    /// The supporters of every verdict on these tasks that may still be requested.
    fn support(&self, tasks: &TaskSet, verified_only: bool) -> Support {
        let mut support = Support::new();
        for (verdicts, group) in &self.groups {
            let members: Vec<usize> = if verified_only {
                group.verified.iter().copied().collect()
            } else {
                group.candidates.keys().copied().collect()
            };
            let stated = decided(verdicts)
                .filter(|stated| tasks.holds(stated.0) && !self.split.finally_requested.contains(stated));
            for stated in stated {
                support.entry(stated).or_default().extend(members.iter().copied());
            }
        }
        support
    }

    /// Members who did not answer a request, and members whose vote was invalid.
    fn absent(&self) -> BTreeSet<usize> {
        let open = self.groups.iter().filter(|(verdicts, _)| !self.certified.meets(&TaskSet::decided_by(verdicts)));
        open.flat_map(|(_, group)| group.missing()).chain(self.split.distrusted.iter().copied()).collect()
    }

    /// Whether every member that may vote has voted.
    fn all_voted(&self, electorate: &Electorate) -> bool {
        let has_voted = |member: usize| electorate.weight(member) == 0 || self.heard.contains(&member);
        !self.groups.values().any(|group| group.state == GroupState::Checking)
            && (0..electorate.members()).all(has_voted)
    }

    /// Takes the groups out for checking.
    fn contest(&mut self, askable: TaskSet) -> Option<ContestedBatch> {
        let mut groups = Vec::new();
        for (verdicts, group) in &mut self.groups {
            if TaskSet::decided_by(verdicts).meets(&askable)
                && group.state != GroupState::Checking
                && !group.candidates.is_empty()
            {
                groups.push((verdicts.clone(), group.check()));
            }
        }
        self.split.changed = false;
        self.split.since = None;
        (!groups.is_empty()).then(|| ContestedBatch { batch: self.batch.clone(), groups, askable })
    }
}

/// The verdicts on the tasks that a vector decides.
fn decided(verdicts: &VerdictVector) -> impl Iterator<Item = (usize, Verdict)> {
    verdicts.0.iter().copied().enumerate().filter(|(_, verdict)| *verdict != Verdict::Abstain)
}
