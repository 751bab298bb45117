//! Carries out a story's steps on the chains, as the authors' tools do.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{B256, Bytes, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_evaluator::waits_long;
use ditto_model::Action;
use ditto_workflow::feeds::signed::FeedValue;
use ditto_workflow::feeds::{Feed, Source};
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::{Workflow, takeover_of_events};

use crate::chain::token::{Change, Refusal};
use crate::chain::{AdminAction, Chain, FINALITY, SELECTIVE, SPONSOR, TARGET};
use crate::plan::DEEPEST;
use crate::sessions;
use crate::story::Act;
use crate::workflows::{self, Script, Spec};

/// The authors of all workflows.
pub struct Authors {
    /// The name and content of each publication. The first has id 1.
    pub published: Vec<(u64, Spec)>,
    /// The periods of the signed values, by name.
    pub values: BTreeMap<u64, Vec<(u64, u64)>>,
    /// The ids of each name's versions, the newest first.
    versions: BTreeMap<u64, Vec<u64>>,
    /// The names with a version that is not cancelled.
    running: BTreeSet<u64>,
    /// The number of emitted events.
    events: u64,
    /// The number of the curator's releases.
    releases: u64,
    signer: PrivateKeySigner,
}

impl Authors {
    /// Authors whose feeds have this signer.
    #[must_use]
    pub fn new(signer: PrivateKeySigner) -> Self {
        let (published, values, versions, running) = Default::default();
        Self { published, values, versions, running, events: 0, releases: 0, signer }
    }

    /// The publication with this id.
    #[must_use]
    pub fn get(&self, id: u64) -> Option<&(u64, Spec)> {
        self.published.get(usize::try_from(id).ok()?.checked_sub(1)?)
    }

    /// Adds a step to the next block.
    ///
    /// # Errors
    /// When the product refuses a workflow's triggers.
    pub fn act(&mut self, act: &Act, target: &mut Chain, source: Option<&mut Chain>) -> Result<(), String> {
        match *act {
            Act::Publish(name, ref spec) => return self.publish(name, spec, target),
            Act::Cancel(name) => self.cancel(name, target),
            Act::Pause(name, pauses) => {
                let record = AdminAction::Record(name, Action::Paused(pauses));
                target.actions.extend([AdminAction::Pause(workflows::account(name), pauses), record]);
            }
            Act::Drain(name, drains) => {
                let record = AdminAction::Record(name, Action::Funded(!drains));
                target.actions.extend([AdminAction::Drain(workflows::account(name), drains), record]);
            }
            Act::Token(name, ref change) => {
                target.actions.push(AdminAction::Token(workflows::account(name), change.clone()));
                target.actions.extend(seen_by_model(change).map(|action| AdminAction::Record(name, action)));
            }
            Act::Announce(max_value) => self.announce(max_value, target),
            Act::Withdraw => target.actions.push(AdminAction::Withdraw),
            Act::Swap(one, other) => self.swap([one, other], target),
            Act::Sign(name, from, until) => self.values.entry(name).or_default().push((from, until)),
            Act::Emit(chain, topic, count) => {
                let Some(chain) = (if chain == TARGET { Some(target) } else { source }) else { return Ok(()) };
                let numbers = self.events + 1..=self.events + count;
                chain.actions.extend(numbers.map(|number| AdminAction::Ring(topic, number)));
                self.events += count;
            }
        }
        Ok(())
    }

    /// Cancels all workflows.
    pub fn cancel_all(&mut self, target: &mut Chain) {
        self.running.clone().into_iter().for_each(|name| self.cancel(name, target));
    }

    fn cancel(&mut self, name: u64, target: &mut Chain) {
        if self.running.remove(&name) {
            let id = self.versions[&name][0];
            target.actions.extend([AdminAction::Cancel(id), AdminAction::Record(name, Action::Cancel)]);
        }
    }

    fn announce(&mut self, max_value: u64, target: &mut Chain) {
        self.releases += 1;
        let hashes = sessions::release(self.releases, max_value).map(|content| store(content, target));
        target.actions.push(AdminAction::Announce(hashes, max_value));
    }

    /// Does nothing unless both names have one version, and a reorganisation can replace the blocks with those.
    fn swap(&mut self, names: [u64; 2], target: &mut Chain) {
        let [Some(&[one]), Some(&[other])] = names.map(|name| self.versions.get(&name).map(Vec::as_slice)) else {
            return;
        };
        if target.swap_publications([one, other], DEEPEST as usize) {
            self.published.swap(one as usize - 1, other as usize - 1);
            self.versions.extend([(names[0], vec![other]), (names[1], vec![one])]);
        }
    }

    fn publish(&mut self, name: u64, spec: &Spec, target: &mut Chain) -> Result<(), String> {
        let (id, now) = (self.published.len() as u64 + 1, target.latest().time);
        let (mut spec, network) = (spec.clone(), &target.terms.network);
        spec.version.has_steps = spec.script == workflows::Script::Steps;
        spec.version.payments = spec.script.payments();
        spec.version.has_items = matches!(spec.script, Script::EventItems | Script::List);
        spec.version.waits_for_finality = spec.version.finality >= FINALITY;
        spec.version.keeps_state &= !spec.version.has_steps;
        let slot = network.schedule().slot_at_ms(now * 1_000).unwrap_or_default();
        if let Some((_, old)) = self.versions.get(&name).and_then(|ids| self.get(ids[0])) {
            // Every third author keeps a cancelled version's state.
            let is_fresh = !self.running.contains(&name) && id % 3 != 0;
            spec.version.armed_from = if is_fresh { slot + 1 } else { old.version.armed_from };
        }
        let mut options =
            Options { replaces: self.versions.get(&name).cloned().unwrap_or_default(), ..Options::default() };
        if let Some(&old) = options.replaces.first().filter(|_| self.running.contains(&name)) {
            // The tool waits for the receipt of its last publication.
            let Some((published_at, workflow)) = target.publication(old) else { return Ok(()) };
            let network = &target.terms.network;
            let attempt_every = network.attempt_every_in(0);
            let pace = Pace { schedule: network.schedule(), attempt_every, pin_lag: target.terms.pin_lag };
            let old = Workflow::new(old, workflow.clone(), published_at);
            let new = Workflow::new(id, spec.workflow(Options::default(), self.feed(name))?, now);
            let is_done = old.limit().is_some_and(|limit| (1..=finished_runs(target, &spec)).contains(&limit.count));
            let takeover = new.takeover_from(&old, &pace, now);
            // The tool states when the old version's events expired. The stories' edits do not move that time.
            spec.unexpired_since = waits_long(&old).then_some(0);
            let takeover = if is_done { takeover.and_then(takeover_of_events) } else { takeover };
            options.takes_over = takeover.map(Box::new);
            target.actions.push(AdminAction::Cancel(old.id));
        }
        if let Some(signed) = sessions::signed(spec.session) {
            store(signed, target);
        }
        if spec.version.notice.is_some() && self.releases == 0 {
            self.announce(spec.version.max_value, target);
        }
        if spec.version.per_run != 0 {
            let budget = Change::Budget { per_run: spec.version.per_run, per_day: spec.version.per_day };
            target.actions.push(AdminAction::Token(spec.account, budget));
        }
        if let Some(paymaster) = spec.paymaster {
            let record = AdminAction::Record(name, Action::Funded([SPONSOR, SELECTIVE].contains(&paymaster)));
            target.actions.extend([AdminAction::Drain(spec.account, true), record]);
        }
        let record = AdminAction::Record(name, Action::Publish { id, version: spec.version.clone(), prepared: now });
        target.actions.extend([AdminAction::Publish(id, spec.workflow(options, self.feed(name))?.into()), record]);
        self.published.push((name, spec));
        self.versions.entry(name).or_default().insert(0, id);
        self.running.insert(name);
        Ok(())
    }

    fn feed(&self, name: u64) -> (String, Source) {
        (format!("feed{name}"), Source::Signer(self.signer.address()))
    }

    /// The id of a name's feed, and its signed values.
    #[must_use]
    pub fn signed(&self, name: u64) -> (B256, Vec<Bytes>) {
        let (feed, source) = self.feed(name);
        let sign = |&(from, until): &(u64, u64)| {
            let value = FeedValue { feed: feed.clone(), validFrom: from, validUntil: until, value: from.to_string() };
            Some(value.with_signature(&self.signer.sign_hash_sync(&value.digest(TARGET)).ok()?.as_bytes()))
        };
        let values = self.values.get(&name).into_iter().flatten().filter_map(sign).collect();
        (Feed { name: &feed, source: &source }.id(), values)
    }
}

/// Publishes code or a policy in the registry, and returns its hash.
fn store(content: Bytes, target: &mut Chain) -> B256 {
    let hash = keccak256(&content);
    target.terms.contents.insert(hash, content);
    hash
}

/// The number of a workflow's runs that have paid and ended.
fn finished_runs(target: &Chain, spec: &Spec) -> u64 {
    let executed = target.latest().state.executed.iter();
    let mut finished = 0;
    let mut counted = 0;
    for success in executed.filter(|one| one.sender == spec.account && one.success) {
        counted += u64::from(success.share().makes_calls());
        if !success.share().leaves_events() {
            finished = counted;
        }
    }
    finished
}

/// The model learns of refusals only if a dry run can show them, and of a budget with the version.
fn seen_by_model(change: &Change) -> Option<Action> {
    match change {
        Change::Stop(stop) => Some(Action::TokenStopped(stop.is_some())),
        Change::Refuse(Some((every, Refusal::Lapsed))) => Some(Action::Lapsed(*every)),
        Change::Refuse(refusal) => {
            Some(Action::Refuses(refusal.filter(|(_, how)| how.shows_in_dry_runs()).map_or(0, |(every, _)| every)))
        }
        Change::List(list) => Some(Action::List(list.clone())),
        Change::Budget { .. } => None,
    }
}
