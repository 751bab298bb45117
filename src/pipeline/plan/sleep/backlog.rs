//! Starts new event triggers a part at a time. Each first searches its past, and all at once would stall every slot.

use std::collections::VecDeque;

use ditto_protocol::task::WorkflowId;

/// The first part. Later ones grow by a quarter while they finish within a slot, and otherwise shrink by half.
const FIRST_PART: usize = 256;
/// This many start in every slot, even if earlier ones never finish.
const LEAST_PART: usize = 16;

pub(super) struct Backlog {
    pub waiting: VecDeque<WorkflowId>,
    started: Vec<WorkflowId>,
    part: usize,
}

impl Default for Backlog {
    fn default() -> Self {
        Self { waiting: VecDeque::new(), started: Vec::new(), part: FIRST_PART }
    }
}

impl Backlog {
    /// The workflows that start in this slot.
    pub(super) fn next_part(&mut self, is_unfinished: impl Fn(&WorkflowId) -> bool) -> &[WorkflowId] {
        let was_full = self.started.len() >= self.part;
        self.started.retain(is_unfinished);
        let unfinished = self.started.len();
        if was_full {
            self.part =
                if unfinished > self.part / 8 { self.part / 2 } else { self.part + self.part / 4 }.max(LEAST_PART);
        }
        let count = self.part.saturating_sub(unfinished).max(LEAST_PART).min(self.waiting.len());
        self.started.extend(self.waiting.drain(..count));
        &self.started[unfinished..]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_grow_while_they_finish_and_never_stop() {
        let mut backlog = Backlog { waiting: (0..10_000).collect(), ..Backlog::default() };
        let sizes = [false, false, false, true, true, false].map(|is_stuck| backlog.next_part(|_| is_stuck).len());
        assert_eq!(sizes, [256, 320, 400, 16, 16, 125]);
    }
}
