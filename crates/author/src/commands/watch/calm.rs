//! Decides for how long, and up to which fees, workflows without problems stay so if the chain's state does not change.

use alloy::primitives::U256;
use ditto_chain::bindings::call_meter::CallMeter::Execution;
use ditto_workflow::policy::account;

use super::{Checked, WatchOptions, troubles};
use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::network::Network;
use crate::chain::permissions::Permissions;
use crate::chain::session_id::SessionId;
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::status::overdue::patience;
use crate::status::{Memory, Report};

/// A full check follows each multiple of this many seconds. That includes midnight (UTC), when budgets renew.
const FULL_CHECK_SECONDS: u64 = 600;
/// Fees may rise by this factor without a full check, if every workflow has room for that.
const RISE: u8 = 2;

/// The limits within which the result of a full check stays valid.
pub(super) struct Calm {
    /// The Unix time from which a full check is needed.
    until: u64,
    /// A block with the highest fees that need none.
    dearest: Block,
    /// The declared calls of active workflows, whose results must stay the same.
    pub steps: Vec<Execution>,
}

impl Calm {
    /// The limits without any workflow.
    pub(super) fn new(block: &Block) -> Self {
        let until = (block.timestamp / FULL_CHECK_SECONDS + 1) * FULL_CHECK_SECONDS;
        Self { until, dearest: risen(block), steps: Vec::new() }
    }

    /// Adds a workflow's limits. `None` if only a full check can show its next problem.
    pub(super) async fn with(
        mut self,
        network: &Network,
        checked: &Checked,
        memory: &Memory,
        options: &WatchOptions,
    ) -> Option<Self> {
        let Checked { report, follows, .. } = checked;
        if report.status.state == State::Cancelled {
            return Some(self);
        }
        // The default patience is added, because it covers operations in flight.
        let wait = patience(network).saturating_add(options.patience.unwrap_or_default());
        let known = next_change(network, report, wait)?.min(memory.current_until(report)?);
        let updates = follows.iter().flat_map(|follows| &follows.announced).map(|next| next.from);
        self.until = updates.fold(self.until.min(known), u64::min);
        if !has_room(network, report, options.low).await {
            self.dearest = network.block;
        }
        self.steps.extend(steps(network, report));
        Some(self)
    }

    /// Whether this block's time and fees are within the limits.
    pub(super) fn covers(&self, block: &Block) -> bool {
        block.timestamp < self.until
            && block.base_fee_per_gas <= self.dearest.base_fee_per_gas
            && block.rules.terms.data_wei <= self.dearest.rules.terms.data_wei
            && !block.rules.lacks_prices
    }
}

fn risen(block: &Block) -> Block {
    let mut risen = *block;
    risen.base_fee_per_gas = block.base_fee_per_gas.map(|fee| fee.saturating_mul(u128::from(RISE)));
    risen.rules.terms.data_wei = block.rules.terms.data_wei.saturating_mul(u128::from(RISE));
    risen
}

/// The first Unix time at which the clock can change a report. It has passed if a run was due in the last `wait` seconds. `None` if
/// more than the clock and the repeated reads can change it.
fn next_change(network: &Network, report: &Report, wait: u64) -> Option<u64> {
    let Report { status, facts, .. } = report;
    let found = &status.found;
    let now = network.block.timestamp;
    let (after, until) = found.window();
    let session = found.session.iter().flat_map(|session| [session.validAfter, session.validUntil]);
    let times = session.map(|time| time.to::<u64>()).chain([after, until + 1]).chain(status.reverts.pause_end);
    let boundary = times.filter(|time| *time > now).min().unwrap_or(u64::MAX);
    if !status.state.goes_on() {
        return Some(boundary);
    }
    let is_running = facts.due.is_some() || status.unfinished.is_some() || status.may_be_unfinished;
    // A paymaster's validation is not repeated.
    if is_running || found.paymaster.is_some() || !found.options().feeds.is_empty() {
        return None;
    }
    Some(boundary.min(status.first_due_from(network, now.saturating_sub(wait))?))
}

/// Whether its policy, its funds and its daily limit on fees allow [`RISE`] times the present fees, without a warning.
async fn has_room(network: &Network, report: &Report, low: u64) -> bool {
    let found = &report.status.found;
    let Some((policy, headroom)) = found.policy.as_ref().zip(report.headroom(network)) else { return true };
    let dearer = Network { block: risen(&network.block), ..network.clone() };
    // The report's cost of a run is that at the present fees.
    let low = low.saturating_add(1).saturating_mul(u64::from(RISE));
    if policy.maxFeePerGas < cost::least_fee(&dearer.block) || !troubles::find(&dearer, report, low).found.is_empty() {
        return false;
    }
    let fee = headroom.needed_now().saturating_mul(U256::from(RISE));
    // The client still has these answers. Without them, every rise of the fees causes a full check.
    let permissions = Permissions::read(network, SessionId::from(&found.workflow), Decoder::standard()).await;
    permissions.is_ok_and(|permissions| {
        let refusal = permissions.refusal(&[], Some(fee));
        refusal.on_any_day.is_none() && (refusal.today.is_none() || report.facts.budgets_renew())
    })
}

fn steps(network: &Network, report: &Report) -> Option<Execution> {
    let found = &report.status.found;
    let summary = report.facts.summary.as_ref()?;
    if report.status.state != State::Active || !summary.is_certain || summary.calls.is_empty() {
        return None;
    }
    let allowed = u64::try_from(found.policy.as_ref()?.maxCallGas).unwrap_or(u64::MAX);
    Some(Execution {
        account: found.workflow.account,
        callData: account::execute(&summary.calls),
        gasCap: U256::from(network.block.rules.storage.most_run_gas(allowed)),
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::Uint;
    use alloy::sol_types::SolValue;
    use ditto_protocol::clock::SlotSchedule;
    use serde_json::Value;

    use super::*;
    use crate::chain::published::Registered;
    use crate::fixtures::{NOW, endpoint, network, report, twice};
    use crate::status::Facts;

    const WAIT: u64 = 70;

    /// A workflow that is due at each multiple of these seconds.
    fn every(seconds: u64) -> Registered {
        let mut found = twice();
        found.workflow.triggers.truncate(1);
        found.workflow.triggers[0].data = (seconds, 0_u64).abi_encode().into();
        found
    }

    fn next(found: Registered) -> Option<u64> {
        let mut network = network(endpoint(|_, _| Ok(Value::Null)));
        network.schedule = Some(SlotSchedule { genesis_seconds: 0, slot_seconds: 1 });
        next_change(&network, &report(found, Facts::default()), WAIT)
    }

    #[test]
    fn a_due_time_needs_full_checks_until_its_run_would_be_overdue() {
        assert_eq!(next(every(NOW + 100)), Some(NOW + 100));
        assert!(next(every(NOW - 10)).unwrap() <= NOW);
    }

    #[test]
    fn the_end_of_a_session_or_of_a_pause_needs_a_full_check() {
        let with_session = |after: u64, until: u64| {
            let mut found = every(NOW + 100);
            let session = found.session.as_mut().unwrap();
            (session.validAfter, session.validUntil) = (Uint::from(after), Uint::from(until));
            found
        };
        assert_eq!(next(with_session(0, NOW + 50)), Some(NOW + 50));
        assert_eq!(next(with_session(NOW + 150, 0)), Some(NOW + 150));
        assert_eq!(next(with_session(0, NOW)), Some(u64::MAX), "it has ended");
    }

    #[test]
    fn a_workflow_without_a_schedule_always_needs_full_checks() {
        let mut found = every(1);
        found.workflow.triggers.clear();
        assert_eq!(next(found), None);
    }

    #[test]
    fn ten_minutes_or_more_than_doubled_fees_need_a_full_check() {
        let mut block = network(endpoint(|_, _| Ok(Value::Null))).block;
        block.base_fee_per_gas = Some(10);
        block.rules.terms.data_wei = 100;
        let calm = Calm::new(&block);
        let covers = |timestamp: u64, base_fee: u128, data_wei: u128| {
            let mut later = Block { timestamp, base_fee_per_gas: Some(base_fee), ..block };
            later.rules.terms.data_wei = data_wei;
            calm.covers(&later)
        };
        assert!(covers(1_199, 20, 200) && covers(NOW, 0, 0));
        assert!(!covers(1_200, 10, 100) && !covers(NOW, 21, 100) && !covers(NOW, 10, 201));
    }
}
