//! Remembers why the operator waits outside its edition, so that each reason is logged once, and not in every slot.

use ditto_protocol::edition::OutsideEdition;
use parking_lot::Mutex;

/// The reason why the operator has waited since its last plan.
#[derive(Default)]
pub(crate) struct Waiting(Mutex<Option<OutsideEdition>>);

impl Waiting {
    /// Records a slot outside the edition. Returns whether its reason is new.
    pub(super) fn extend(&self, reason: OutsideEdition) -> bool {
        self.0.lock().replace(reason) != Some(reason)
    }

    /// Records a slot with a plan. Returns whether it ends a wait.
    pub(super) fn end(&self) -> bool {
        self.0.lock().take().is_some()
    }
}

#[cfg(test)]
mod tests;
