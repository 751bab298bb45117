//! What a published workflow still owes, as the evaluator decides it for operators.

use ditto_evaluator::internal::{History, Owed, Past, Stop, Unknown, open_slots, pace};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::Event;

use crate::chain::history::Chains;

/// A run that its last operation did not finish.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unfinished {
    /// Its due time.
    pub due: Slot,
    /// The slot of its first operation.
    pub first: Slot,
    /// The slot of its last one.
    pub last: Slot,
}

impl Chains<'_> {
    pub async fn past(&self) -> Result<Past, Unknown> {
        self.now().past(&self.workflow).await
    }

    pub(crate) fn unfinished(&self, past: &Past) -> Option<Unfinished> {
        let part = self.now().unfinished(&self.workflow, past)?;
        let (last, _) = past.handled?;
        Some(Unfinished { due: part.due, first: part.first, last: last.slot })
    }

    /// The events and items of the operation that operators would attempt next; `None` if no run is due.
    pub async fn owed(&self) -> Result<Option<Owed>, Unknown> {
        let now = self.now();
        let workflow = &self.workflow;
        let pace = pace(&self.rules, &now.history.pin_times(self.rules.target_chain), workflow);
        let open = open_slots(now.edition, workflow, &pace.schedule, pace.attempt_every);
        let first = workflow.first_due_time(&pace).max(self.slot.saturating_sub(open));
        let due_time = workflow.last_due_time(first, self.slot, &pace.schedule);
        match now.decide(workflow, &self.past().await?, due_time).await {
            _ if self.lacks_events() => Err(Unknown),
            Ok(decided) => Ok(Some(decided.owed)),
            Err(Stop::Unknown | Stop::Condition) => Err(Unknown),
            Err(_) => Ok(None),
        }
    }

    /// The events that wait, whether or not the other triggers have fired. See [`Self::lacks_events`].
    pub async fn waiting(&self) -> Result<Vec<Event>, Unknown> {
        self.now().waiting_events(&self.workflow, &self.past().await?).await
    }
}
