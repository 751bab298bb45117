//! Puts a slot's occurrences in their order, and puts off those beyond the operator's [quota](crate::load::quota).

use std::sync::Arc;
use std::time::Instant;

use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Occurrence;

use super::Plan;
use super::due::{Candidate, Look, Position};
use crate::load::control::{self, PUT_OFF};
use crate::load::quota::Timing;
use crate::pipeline::messages::{LocalResult, Note, SlotContext};

impl Plan {
    /// Sets the slot's quota, and takes out the workflows that come too late in the order to be worth a look.
    pub(super) fn leave_out(&self, looks: &mut Vec<Look>, context: &SlotContext, rule: &TaskRule) -> Arc<[Occurrence]> {
        if !context.edition.rules().quotas {
            return Arc::default();
        }
        let (until_start, ahead) = (self.clock.until(context.slot, 0), self.ahead.time_ahead(context.slot));
        let timing = Timing { now: Instant::now(), until_start, ahead };
        let agreed = self.offers.agreed(context.slot, &context.set, rule);
        let most = self.load.quota.open(context.slot, timing, looks.len(), agreed);
        if most >= looks.len() {
            return Arc::default();
        }
        let schedule = self.network.schedule();
        // Those that are carried over come last, so their order matters only if there is room for some.
        let is_carried = |look: &Look| look.occurrence.slot < context.slot;
        let has_room = looks.iter().filter(|look| !is_carried(look)).count() < most;
        let mut left_out: Vec<Look> = looks.extract_if(.., |look| !has_room && is_carried(look)).collect();
        looks.sort_by_cached_key(|look| {
            (Position::of(&look.workflow, look.occurrence, context, &schedule), look.occurrence)
        });
        left_out.extend(looks.drain(most..));
        control::put_off(left_out.len());
        // The others were most likely not due, and their authors would be told so in every slot.
        let scheduled = left_out.iter().filter(|look| look.workflow.is_scheduled());
        let own = scheduled.map(|look| look.occurrence).filter(|occurrence| occurrence.slot == context.slot);
        self.stats.due(context.slot, own.clone().count());
        self.stats.put_off(context.slot, own);
        left_out.iter().map(|look| look.occurrence).collect()
    }

    /// Tells the others how much this operator can do in the slot after this one.
    pub(super) async fn offer(&self, context: &SlotContext) {
        if let Some(own) = context.own_index {
            self.offers.make(context.slot + 1, &context.set, own, self.load.quota.offer(context.slot)).await;
        }
    }

    pub(super) fn sort(&self, due: &mut [Candidate], context: &SlotContext) {
        let schedule = self.network.schedule();
        due.sort_by_cached_key(|due| (Position::of(&due.workflow, due.occurrence, context, &schedule), due.occurrence));
    }

    /// The first ones, as far as the quota goes. The operator abstains from the others at once.
    pub(super) async fn admitted(&self, mut due: Vec<Candidate>, context: &SlotContext) -> Vec<Candidate> {
        let runs = |due: &Candidate| !due.under_way && due.evidence.is_ok();
        let admitted = self.load.quota.admit(context.slot, due.iter().filter(|due| runs(due)).count());
        let mut count = 0;
        let beyond = due.extract_if(.., |due| {
            count += usize::from(runs(due));
            runs(due) && count > admitted
        });
        let beyond: Vec<Occurrence> = beyond.map(|due| due.occurrence).collect();
        if self.load.quota.has_put_off(context.slot) {
            self.occurrences.attempts(context.slot, &due);
        }
        control::put_off(beyond.len());
        self.stats.put_off(context.slot, beyond.iter().copied());
        let finding = Arc::new(LocalResult::Trouble(PUT_OFF));
        for occurrence in beyond {
            self.announce(context, Note::Found { slot: context.slot, occurrence, finding: finding.clone() }).await;
        }
        due
    }
}
