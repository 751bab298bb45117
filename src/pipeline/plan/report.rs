//! [Reports](crate::load::reports) how many runs this operator can finish, for each slot that may still get a proposal.

use std::sync::Arc;

use tokio_util::sync::CancellationToken;

use super::Plan;

/// The time between two reports, as a percentage of the slot.
const INTERVAL_PERCENT: u32 = 12;

pub(crate) async fn report_runs(plan: Arc<Plan>, stopping: CancellationToken) {
    while stopping.run_until_cancelled(tokio::time::sleep(plan.part_of_slot(INTERVAL_PERCENT))).await.is_some() {
        plan.report().await;
    }
}

impl Plan {
    /// A slot's count is the runs that have begun, and those that can begin within a slot's length, after the proposed runs of
    /// earlier slots.
    async fn report(&self) {
        let control = &self.budget.control;
        let Some(speed) = control.speed() else { return };
        let mut earlier = 0;
        for queue in self.queues.all_open() {
            let context = &queue.context;
            let last_proposal = context.delay().last_proposal(&self.network).as_millis() as u64;
            if context.own_index.is_some() && !self.clock.until(context.slot, last_proposal).is_zero() {
                let left = context.results_until.remaining().unwrap_or_default().saturating_sub(control.run_time());
                let further = (speed * left.min(self.part_of_slot(100)).as_secs_f64()) as usize;
                let runs = control.begun(context.slot).saturating_add(further.saturating_sub(earlier));
                self.budget.reports.send(context.slot, u32::try_from(runs).unwrap_or(u32::MAX)).await;
            }
            earlier += queue.proposed_backlog();
        }
    }
}
