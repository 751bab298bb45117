//! Simulates a proposal as it will execute: in order, on the pin's state, after the operations in flight.
//!
//! Each operation has passed its dry run alone, but many may sell into one pool or spend one balance. Those that would
//! revert are left out, and wait for a later slot. This decides no verdict.

use std::collections::{BTreeSet, HashMap, HashSet};

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::CallSequence::Step;
use ditto_chain::{Batcher, CallSequence, RpcError, StepResult};
use ditto_daemon::stage::Deadline;
use ditto_protocol::task::Occurrence;
use ditto_workflow::dry_run::DryRuns;
use futures::TryFutureExt;
use futures::future::{join_all, try_join_all};

use super::batches::OwnTask;
use crate::pipeline::messages::SlotContext;
use crate::slot_state::unexecuted::{Earlier, Unexecuted};

/// Most bytes of new steps in one call, and of repeated ones. In hexadecimal, both fit a request of a megabyte.
const MAX_BYTES: usize = 192 * 1024;
/// The encoding of a step, besides its call data.
const STEP_BYTES: usize = 7 * 32;
/// Repeated steps use about a call's gas divided by this, so that each call has gas for new ones.
const REPEATED_GAS_DIVISOR: u64 = 2;
/// Most tips for which a proposal is simulated without the operations that they overtake.
const MAX_TIPS: usize = 3;
/// Most calls in progress. An endpoint takes eight batches at once, unless it is configured otherwise.
const CALLS_AT_ONCE: usize = 6;

/// Runs `CallSequence` on the target chain.
#[derive(Clone)]
pub(crate) struct Sequencer {
    pub node: Batcher,
    pub dry_runs: DryRuns,
    pub entry_point: Address,
}

/// Whether each operation succeeds at its place. Those that were not simulated are missing.
pub(super) type Passes = HashMap<Occurrence, bool>;

/// How many operations may be proposed without a simulation.
///
/// A busy moment in a crash must not let all sales revert, and an endpoint that answers no simulation must not stop the
/// network. So it is one, and doubles with each proposal in a row that has no result at all.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Unsimulated {
    doublings: u32,
}

impl Unsimulated {
    /// Keeps the candidates of a proposal that pass, and the allowed number of those without a result.
    pub(super) fn select(&mut self, mut candidates: Vec<OwnTask>, passes: &Passes) -> Vec<OwnTask> {
        let compete = passes.values().any(|passes| !passes);
        let allowed = if compete { 0 } else { 2_usize.saturating_pow(self.doublings) };
        self.doublings = if passes.is_empty() { self.doublings.saturating_add(1) } else { 0 };
        let mut unsimulated = std::iter::repeat_n(true, allowed);
        candidates
            .retain(|(task, _)| passes.get(&task.occurrence).copied().or_else(|| unsimulated.next()) == Some(true));
        candidates
    }
}

impl Sequencer {
    /// Marks the operations that a slot's pin shows as executed.
    ///
    /// Behind a remote endpoint, it also runs the remaining operations' calls, which loads their state before the
    /// proposal needs it.
    pub(super) async fn prune(
        &self,
        unexecuted: &Unexecuted,
        mut steps: Vec<Step>,
        context: &SlotContext,
    ) -> Result<(), RpcError> {
        if context.round_trip.is_zero() {
            for step in &mut steps {
                step.callGas = U256::ZERO;
                step.callData = Bytes::new();
            }
        }
        let head = context.head;
        let pin = head.hash;
        let gas = self.dry_runs.storage_price(pin).await?.trial_gas();
        let mut rest = &steps[..];
        while !rest.is_empty() {
            let count = fitting(rest.iter(), u64::MAX).max(1);
            let results = self.run(rest[..count].to_vec(), pin, gas).await?;
            for (step, result) in rest.iter().zip(&results) {
                if *result == StepResult::NonceUsed {
                    unexecuted.executed(step, head.timestamp);
                }
            }
            rest = &rest[results.len().clamp(1, rest.len())..];
        }
        Ok(())
    }

    /// Whether the candidates succeed after the `earlier` operations and each other.
    ///
    /// A candidate may repeat an earlier operation that is overdue. That one can still execute even if the candidate is left
    /// out, so it keeps its place against all new ones.
    pub(super) async fn passes(
        &self,
        earlier: Vec<Earlier>,
        candidates: Vec<OwnTask>,
        pin: B256,
        until: Deadline,
    ) -> Passes {
        let own_nonce = |(task, _): &OwnTask| (task.op.sender, task.op.nonce);
        let earlier_nonce = |other: &Earlier| (other.step.account, other.step.nonce);
        let in_flight: HashSet<_> = earlier.iter().map(earlier_nonce).collect();
        let proposed: HashSet<_> = candidates.iter().map(own_nonce).collect();
        let (repeats, new) = candidates.into_iter().partition(|own| in_flight.contains(&own_nonce(own)));
        let unrepeated = earlier.iter().filter(|other| !proposed.contains(&earlier_nonce(other))).cloned().collect();
        let (repeats, new) = futures::join!(
            self.passes_by_tip(unrepeated, repeats, pin, until),
            self.passes_by_tip(earlier, new, pin, until)
        );
        repeats.into_iter().chain(new).collect()
    }

    /// A candidate may overtake the earlier operations with a lower tip. So the candidates must succeed after all of them, and
    /// for each of their tips, after those that offer as much.
    async fn passes_by_tip(
        &self,
        earlier: Vec<Earlier>,
        candidates: Vec<OwnTask>,
        pin: B256,
        until: Deadline,
    ) -> Passes {
        if candidates.is_empty() {
            return Passes::new();
        }
        let tips: BTreeSet<u128> = candidates.iter().map(|(task, _)| task.op.max_priority_fee).collect();
        let ahead_of =
            |tip| Vec::from_iter(earlier.iter().filter(|other| other.tip >= tip).map(|other| other.step.clone()));
        let mut orders = Vec::from_iter(tips.into_iter().rev().take(MAX_TIPS).chain([0]).map(ahead_of));
        orders.dedup_by_key(|ahead| ahead.len());
        let results = join_all(orders.into_iter().map(|ahead| self.passes_after(ahead, &candidates, pin, until))).await;
        let mut passes = Passes::new();
        for (index, (task, _)) in candidates.iter().enumerate() {
            let known = Vec::from_iter(results.iter().filter_map(|order| order.get(index).copied()));
            let reverts = known.contains(&false);
            if reverts || known.len() == results.len() {
                passes.insert(task.occurrence, !reverts);
            }
        }
        passes
    }

    /// Whether the first candidates succeed, as many as there was time for.
    async fn passes_after(&self, earlier: Vec<Step>, candidates: &[OwnTask], pin: B256, until: Deadline) -> Vec<bool> {
        let steps: Vec<Step> = candidates.iter().map(|(task, _)| Step::from(&task.op)).collect();
        let mut passes = Vec::new();
        let simulating = async {
            let gas = self.dry_runs.storage_price(pin).await?.trial_gas();
            simulate(earlier, &steps, gas, |steps| self.run(steps, pin, gas), &mut passes).await
        };
        match until.within(simulating).await {
            Some(Ok(())) => {}
            Some(Err(error)) => tracing::warn!(%error, "cannot simulate a proposal in order"),
            None => tracing::warn!("no time to simulate a whole proposal in order"),
        }
        passes
    }

    async fn run(&self, steps: Vec<Step>, pin: B256, gas: u64) -> Result<Vec<StepResult>, RpcError> {
        let call = CallSequence::runCall { steps, untilSuccess: false };
        let codes = [(self.entry_point, &CallSequence::DEPLOYED_BYTECODE)];
        let returned = self.node.call_with(self.entry_point, &call, pin, &codes, gas).await?;
        Ok(StepResult::read(&returned))
    }
}

/// Appends to `passes` whether each step succeeds. If one call's gas does not suffice, each further call first repeats the
/// latest steps that succeeded. While all do, these calls are made together, and assume that the steps before them succeed.
async fn simulate<F: Future<Output = Result<Vec<StepResult>, RpcError>>>(
    mut earlier: Vec<Step>,
    steps: &[Step],
    gas: u64,
    run: impl Fn(Vec<Step>) -> F,
    passes: &mut Vec<bool>,
) -> Result<(), RpcError> {
    // The number of steps that one call's gas suffices for. `None` before the first call, and once a step has reverted.
    let mut capacity: Option<usize> = None;
    while passes.len() < steps.len() {
        let mut calls = Vec::new();
        let mut assumed = earlier.clone();
        let mut open = &steps[passes.len()..];
        let max_calls = if capacity.is_some() { CALLS_AT_ONCE } else { 1 };
        while !open.is_empty() && calls.len() < max_calls {
            let repeated = fitting(assumed.iter().rev(), gas / REPEATED_GAS_DIVISOR);
            // A tenth less, because steps differ in their gas. The last call measures the capacity again.
            let is_last_call = calls.len() + 1 == max_calls;
            let max_new = match capacity {
                Some(capacity) if !is_last_call => (capacity - capacity / 10).saturating_sub(repeated),
                _ => usize::MAX,
            };
            let (new, later) = open.split_at(fitting(open.iter(), u64::MAX).min(max_new).max(1));
            let call = run([&assumed[assumed.len() - repeated..], new].concat());
            calls.push(call.map_ok(move |results| (new, repeated, results)));
            assumed.extend_from_slice(new);
            open = later;
        }
        for (new, repeated, mut results) in try_join_all(calls).await? {
            // A step that is too large to follow the others counts as succeeding, because it passed its own dry run.
            results.resize(results.len().max(repeated + 1), StepResult::Succeeds);
            for (step, result) in new.iter().zip(&results[repeated..]) {
                // So does a step without predecessors, which guarantees progress.
                let succeeds = *result != StepResult::Reverts || earlier.is_empty();
                if succeeds {
                    earlier.push(step.clone());
                }
                passes.push(succeeds);
            }
            let is_cut_short = results.len() < repeated + new.len();
            let measured = if is_cut_short { results.len() } else { capacity.unwrap_or(usize::MAX).max(results.len()) };
            capacity = if passes.contains(&false) { None } else { Some(measured) };
            // The remaining calls' results are void, because they assumed that all of these steps succeed.
            if is_cut_short || capacity.is_none() {
                break;
            }
        }
    }
    Ok(())
}

/// The number of first steps within [`MAX_BYTES`], and within this sum of gas limits.
fn fitting<'a>(steps: impl Iterator<Item = &'a Step>, max_gas: u64) -> usize {
    let mut bytes = 0;
    let mut gas = 0_u64;
    let fits = |step: &&Step| {
        bytes += STEP_BYTES + step.callData.len();
        gas = gas.saturating_add(step.callGas.saturating_to());
        bytes <= MAX_BYTES && gas <= max_gas
    };
    steps.take_while(fits).count()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use futures::FutureExt;

    use super::*;

    fn sales(count: usize) -> Vec<Step> {
        vec![Step { account: Address::ZERO, nonce: U256::ZERO, callGas: U256::ONE, callData: Bytes::new() }; count]
    }

    /// The sales that pass in a pool of this depth, if one call has gas for 20.
    fn passing(in_flight: usize, due: usize, depth: usize) -> Vec<usize> {
        let result = move |index| if index < depth { StepResult::Succeeds } else { StepResult::Reverts };
        let run = |steps: Vec<Step>| async move { Ok((0..steps.len().min(20)).map(result).collect()) };
        let mut passes = Vec::new();
        simulate(sales(in_flight), &sales(due), 20, run, &mut passes).now_or_never().unwrap().unwrap();
        assert_eq!(passes.len(), due);
        (0..due).filter(|index| passes[*index]).collect()
    }

    #[test]
    fn the_first_operations_get_the_scarce_places_however_many_calls_that_takes() {
        assert_eq!(passing(0, 600, 7), Vec::from_iter(0..7));
        assert_eq!(passing(0, 600, usize::MAX).len(), 600);
    }

    #[tokio::test(start_paused = true)]
    async fn operations_that_do_not_compete_take_two_round_trips() {
        let run = |steps: Vec<Step>| async move {
            tokio::time::sleep(std::time::Duration::from_secs(1)).await;
            Ok(vec![StepResult::Succeeds; steps.len().min(200)])
        };
        let began = tokio::time::Instant::now();
        let mut passes = Vec::new();
        simulate(Vec::new(), &sales(600), 200, run, &mut passes).await.unwrap();
        assert_eq!(passes, [true; 600]);
        assert_eq!(began.elapsed().as_secs(), 2);
    }

    #[test]
    fn operations_in_flight_keep_their_places() {
        assert_eq!(passing(5, 60, 7), [0, 1]);
        assert!(passing(7, 60, 7).is_empty());
    }
}
