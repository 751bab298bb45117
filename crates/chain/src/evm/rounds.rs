//! Runs calls on a block's state, loads the missing state, and runs them again.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_evm::{Call, GasProfile, Outcome, StateKey};

use super::load::load;
use super::pinned::Pinned;
use super::source::Source;
use super::{AtNode, Evm, LIMITS, Returned};

/// Fewer calls are not worth waking another thread, which takes as long as running one or two.
const MIN_CALLS_PER_THREAD: usize = 8;

/// How calls are run.
#[derive(Clone, Copy)]
pub(super) struct Rounds {
    /// How often each may run.
    pub most: usize,
    /// Whether each is a dry run of one operation.
    pub are_dry_runs: bool,
}

impl Rounds {
    /// For calls that are not dry runs.
    pub(crate) fn new(most: usize) -> Self {
        Self { most, are_dry_runs: false }
    }
}

/// One of the [`Rounds`].
#[derive(Clone, Copy)]
struct Round {
    is_again: bool,
    are_dry_runs: bool,
}

/// A call's answer, with the duration and gas profile of its last run.
pub(super) struct Answered {
    pub returned: Returned,
    pub took: Duration,
    pub gas_profile: GasProfile,
}

/// How a call ended, or why the node answers it.
pub(super) type Ended = Result<Answered, AtNode>;

/// One run of one of several calls.
struct Ran {
    index: usize,
    call: Arc<Call>,
    outcome: Outcome,
    took: Duration,
    gas_profile: GasProfile,
    /// Its reads, if it lacked state.
    read: Vec<StateKey>,
}

impl Evm {
    /// Runs independent calls at a block. Their missing state is loaded together, until every call has finished or the
    /// rounds are used up.
    pub(super) async fn rounds(
        &self,
        source: &Source,
        pinned: &Arc<Pinned>,
        calls: &[Arc<Call>],
        rounds: Rounds,
    ) -> Vec<Ended> {
        let mut ended: Vec<Ended> = calls.iter().map(|_| Err(AtNode::State)).collect();
        let end = |ended: &mut Vec<Ended>, index: usize, how| {
            if let Some(ended) = ended.get_mut(index) {
                *ended = how;
            }
        };
        let mut open: Vec<(usize, Arc<Call>)> = calls.iter().cloned().enumerate().collect();
        for round in 0..rounds.most {
            let is_again = round > 0;
            let are_dry_runs = rounds.are_dry_runs;
            self.repeated.increment(if is_again { open.len() as u64 } else { 0 });
            let mut missing = Vec::new();
            for Ran { index, call, outcome, took, gas_profile, read } in
                self.execute(pinned, std::mem::take(&mut open), Round { is_again, are_dry_runs }).await
            {
                let answered = |returned| Answered { returned, took, gas_profile };
                match outcome {
                    Outcome::Returned(data) => end(&mut ended, index, Ok(answered(Ok(data)))),
                    Outcome::Reverted(data) => end(&mut ended, index, Ok(answered(Err(data)))),
                    Outcome::Elsewhere(reason) => end(&mut ended, index, Err(AtNode::Engine(reason))),
                    // Headers are not loaded: hardly any contract reads hashes of blocks before the last.
                    Outcome::Lacks { places: keys, .. }
                        if keys.iter().any(|key| matches!(key, StateKey::BlockHash(_))) => {}
                    Outcome::Lacks { places: keys, if_empty } => {
                        missing.push((index, call, keys, if_empty.map(|returned| (answered(returned), read))));
                    }
                }
            }
            if missing.is_empty() {
                return ended;
            }
            let keys = missing.iter().flat_map(|(_, _, keys, _)| keys).copied().collect();
            if !self.load_missing(source, pinned, keys).await {
                return ended;
            }
            for (index, call, keys, if_empty) in missing {
                match if_empty {
                    Some((result, read)) if pinned.are_empty(&keys) => {
                        pinned.recent.record_finished(read, pinned.number, are_dry_runs);
                        end(&mut ended, index, Ok(result));
                    }
                    _ => open.push((index, call)),
                }
            }
        }
        for (index, _) in open {
            end(&mut ended, index, Err(AtNode::Rounds));
        }
        ended
    }

    /// Loads state together with that of other calls. Returns whether the calls should run again.
    pub(super) async fn load_missing(&self, source: &Source, pinned: &Pinned, keys: Vec<StateKey>) -> bool {
        let load = |keys| async move {
            let loaded = load(source, pinned.hash, &keys, Vec::new(), &self.codes).await;
            self.record_load(source, loaded.as_ref().err());
            loaded.ok().map(|loaded| loaded.layer)
        };
        pinned.load_missing(keys, load).await && !pinned.is_discarded()
    }

    /// Runs calls once, a part of them on each processor.
    async fn execute(&self, pinned: &Arc<Pinned>, calls: Vec<(usize, Arc<Call>)>, round: Round) -> Vec<Ran> {
        let part = calls.len().div_ceil(self.processors.count).max(MIN_CALLS_PER_THREAD);
        let parts = calls.chunks(part).map(|calls| self.execute_part(pinned.clone(), calls.to_vec(), round));
        futures::future::join_all(parts).await.into_iter().flatten().collect()
    }

    /// Runs calls sequentially on a blocking thread.
    async fn execute_part(&self, pinned: Arc<Pinned>, calls: Vec<(usize, Arc<Call>)>, round: Round) -> Vec<Ran> {
        let run = move || {
            let Some(Ok(base)) = pinned.base.get() else { return Vec::new() };
            let run = |(index, call): (usize, Arc<Call>)| {
                let view = if round.is_again { pinned.view_again(base) } else { pinned.view(base) };
                let began = Instant::now();
                let (outcome, gas_profile) =
                    ditto_evm::call_with_gas_profile(&call, &base.block, base.rules, &view, &LIMITS);
                let took = began.elapsed();
                let mut read = pinned.take_reads(view);
                if matches!(outcome, Outcome::Lacks { .. }) {
                    pinned.recent.record_unfinished(&read, pinned.number, round.are_dry_runs);
                } else {
                    pinned.recent.record_finished(std::mem::take(&mut read), pinned.number, round.are_dry_runs);
                }
                Ran { index, call, outcome, took, gas_profile, read }
            };
            calls.into_iter().map(run).collect()
        };
        self.processors.run(run).await.unwrap_or_default()
    }
}
