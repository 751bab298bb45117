//! Brings one chain's watched reads up to a slot's pin: locally where the mirror can, and otherwise at the node.

use alloy::eips::BlockNumHash;
use ditto_chain::mirror::{ChangeSource, FULL_GAS, Job, Mirror, Ran, Step};
use ditto_daemon::stage::Deadline;
use ditto_protocol::proposal::Pin;
use ditto_workflow::watching::LIGHT_GAS;

use super::answer::Answer;
use super::{Pass, at_node, count_difference};

/// Local reads may begin during this part of a slot. The rest is for the workflows that act.
const LOCAL_PERCENT: u32 = 40;
/// The expected gas of the reads that run together: some thousand usual ones, or one of the heaviest.
const CHUNK_GAS: u64 = FULL_GAS;

/// A chain's mirror.
pub(super) struct Mirrored {
    pub mirror: Mirror,
    /// The changes of an early step, until a plan takes them.
    early: Option<Step>,
}

impl Mirrored {
    pub(super) fn new(mirror: Mirror) -> Self {
        Self { mirror, early: None }
    }

    /// Moves to a pin before its plan has begun.
    pub(super) async fn advance_early(&mut self, pin: Pin) {
        if self.early.is_none() {
            self.early = self.mirror.advance(BlockNumHash::new(pin.number, pin.hash)).await;
        }
    }
}

/// One chain's progress in a plan.
pub(super) struct Refresh<'a> {
    pin: Pin,
    mirror: &'a mut Mirror,
    early: &'a mut Option<Step>,
    /// The deadline for beginning local reads. `None` unless the mirror is at the pin.
    local_until: Option<Deadline>,
    /// The deadline for beginning heavy reads at the node. Set when the first one begins.
    heavy_until: Option<Deadline>,
    /// How the chain's changes were learned, for the status.
    changes: Option<&'static str>,
}

impl<'a> Refresh<'a> {
    pub(super) fn new(pin: Pin, mirrored: &'a mut Mirrored) -> Self {
        let Mirrored { mirror, early } = mirrored;
        Self { pin, mirror, early, local_until: None, heavy_until: None, changes: None }
    }

    /// The chain, and how its changes were learned, if it has watched reads.
    pub(super) fn change_source(&self) -> Option<(u64, String)> {
        Some((self.pin.chain_id, self.changes?.to_owned()))
    }

    pub(super) fn has_work(&self, pass: &Pass<'_>) -> bool {
        pass.agenda().reads.watched.has_work(self.pin.chain_id) && !pass.slot.context.gate.is_void()
    }

    /// Gives each stale read one turn, including those that the woken workflows add.
    pub(super) async fn run(&mut self, pass: &Pass<'_>) {
        let chain = self.pin.chain_id;
        while self.has_work(pass) {
            let dropped = std::mem::take(&mut pass.agenda().reads.watched.chain_mut(chain).dropped);
            for id in dropped {
                self.mirror.forget(id);
            }
            if !pass.agenda().reads.watched.chain_mut(chain).is_advanced {
                self.advance(pass).await;
            }
            let queue = pass.agenda().reads.watched.queue(chain);
            if let Some(until) = self.local_until {
                let mut remote = self.run_locally(queue, until, pass).await;
                pass.agenda().reads.watched.sort_by_age(chain, &mut remote);
                at_node::poll_unmetered(self.pin, remote, pass).await;
            } else {
                at_node::poll_by_gas(self.pin, queue, &mut self.heavy_until, pass).await;
            }
        }
    }

    /// Moves the mirror to the pin, and tells the agenda which reads have become stale.
    async fn advance(&mut self, pass: &Pass<'_>) {
        let mut step = self.mirror.advance(BlockNumHash::new(self.pin.number, self.pin.hash)).await;
        if let Some(step) = &mut step
            && let Some(early) = self.early.take()
        {
            step.stale.extend(early.stale);
            step.missed_a_change |= early.missed_a_change;
        }
        if step.as_ref().is_some_and(|step| step.missed_a_change) {
            count_difference("traces");
        }
        self.changes = Some(match self.mirror.change_source() {
            _ if step.is_none() => "polling",
            ChangeSource::AccessLists => "access_lists",
            ChangeSource::Traces => "traces",
            ChangeSource::Reloading => "reloading",
        });
        self.local_until = step.is_some().then(|| Deadline::after(pass.scheduler.slot_duration * LOCAL_PERCENT / 100));
        pass.agenda().advanced(self.pin.chain_id, step.map(|step| step.stale));
        pass.visit().await;
    }

    /// Runs reads on the mirror. Returns those that the node has to answer.
    async fn run_locally(&mut self, queue: Vec<(Job, u64)>, until: Deadline, pass: &Pass<'_>) -> Vec<Job> {
        let mut queue = queue.into_iter().peekable();
        let mut remote = Vec::new();
        while queue.peek().is_some() && !until.expired() && !pass.slot.context.gate.is_void() {
            let mut chunk = Vec::new();
            let mut gas = 0;
            while let Some((job, expected)) = queue.next_if(|(_, expected)| gas == 0 || gas + expected <= CHUNK_GAS) {
                chunk.push(job);
                gas += expected;
            }
            for (job, ran) in self.mirror.run(chunk, until).await {
                let mut agenda = pass.agenda();
                match ran {
                    Ran::Answered { returned, gas, entries, is_volatile } => {
                        let is_crowded = self.mirror.entries() > pass.scheduler.config.free_entries;
                        let is_mirrored = agenda.reads.watched.charge(job.id, gas, entries, is_crowded);
                        if !is_mirrored {
                            self.mirror.forget(job.id);
                        }
                        agenda.answered(job.id, Answer::local(returned), is_volatile || !is_mirrored);
                    }
                    Ran::NeedsGas => agenda.reads.watched.needs_gas(job.id),
                    Ran::AtNode => {
                        // Its local run may have used all its gas.
                        agenda.reads.watched.charge(job.id, job.gas, 0, false);
                        remote.push(job);
                    }
                }
            }
            pass.visit().await;
            // The reads of the workflows that this has woken do not wait behind heavy ones.
            if queue.peek().is_some_and(|(job, _)| job.gas > LIGHT_GAS)
                && pass.agenda().reads.watched.chain_mut(self.pin.chain_id).has_new
            {
                pass.agenda().reads.watched.requeue(self.pin.chain_id, queue.map(|(job, _)| job.id));
                break;
            }
        }
        remote
    }
}
