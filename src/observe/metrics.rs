//! Describes the operator's metrics, with units and help texts.

use ditto_daemon::stage::{self, Handler};
use ditto_daemon::store;
use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram};

use crate::load::resource::Resource;
use crate::pipeline::simulate::Simulate;

/// Describes all metrics that an operator exports: its own, its stages', its stores' and its process's.
pub fn describe_all() {
    ditto_telemetry::describe();
    stage::describe();
    store::describe();
    // The standby runs the aggregator's pipeline, with its metrics.
    ditto_settlement::report::describe_all();
    ditto_executor::metrics::describe();
    describe();
    describe_verifier();
}

/// The metrics of `workflow verify --follow`.
pub(crate) fn describe_verifier() {
    describe_counter!(
        "ditto_verifier_operations_total",
        "Operations that `workflow verify` checked, by result. A batch that it cannot read counts as one unknown operation."
    );
    describe_gauge!("ditto_verifier_block", "The last block that `workflow verify` has checked.");
    describe_gauge!(
        "ditto_verifier_blocks_behind",
        "Blocks from the next one that `workflow verify` checks to the head."
    );
    for result in ["same", "unverifiable", "unknown", "different"] {
        counter!("ditto_verifier_operations_total", "result" => result).increment(0);
    }
    metrics::gauge!("ditto_verifier_block").set(0.0);
    metrics::gauge!("ditto_verifier_blocks_behind").set(0.0);
}

pub fn describe() {
    describe_counter!(
        "ditto_operator_votes_resent_total",
        "Votes that a collector accepted when they were resent after it (re)connected."
    );
    describe_counter!(
        "ditto_operator_votes_revealed_total",
        "Votes shown to other operators because the aggregator had not submitted them by the deadline."
    );
    describe_counter!(
        "ditto_operator_standby_dropped_total",
        "Messages that this operator's standby dropped because its queue was full."
    );
    describe_counter!("ditto_operator_equivocations_total", "Second proposals of one performer for one slot.");
    describe_planning();
    describe_histogram!("ditto_operator_slot_lag_seconds", Unit::Seconds, "Time from a slot's start to its planning.");
    describe_histogram!(
        "ditto_operator_reaction_seconds",
        Unit::Seconds,
        "Time from a pin's timestamp to each step of its slot."
    );
    describe_counter!("ditto_operator_simulations_total", "Finished runs, by outcome.");
    describe_histogram!("ditto_operator_simulation_seconds", Unit::Seconds, "Wall-clock time of a run in the sandbox.");
    describe_histogram!("ditto_operator_simulation_memory_bytes", Unit::Bytes, "Largest resident set of a run.");
    describe_counter!("ditto_operator_proposed_total", "Tasks that this operator proposed.");
    describe_histogram!(
        "ditto_operator_proposal_delay_seconds",
        Unit::Seconds,
        "Time from a slot's start to this operator's proposal."
    );
    describe_counter!(
        "ditto_operator_early_plans_total",
        "Slots whose work began before the slot did, by outcome: used, other_pins or failed; the last two are planned again."
    );
    describe_counter!(
        "ditto_operator_parked_proposals_total",
        "Proposals that arrived before this operator had planned the slot, by outcome."
    );
    describe_counter!("ditto_operator_verdicts_total", "Verdicts on tasks, by verdict.");
    describe_counter!(
        "ditto_operator_left_out_total",
        "Operations that this performer left for a later slot, because they would revert behind others."
    );
    describe_counter!(
        "ditto_operator_split_abstentions_total",
        "Batches that got no vote, because their performer split them needlessly or mixed tips."
    );
    describe_counter!(
        "ditto_operator_listed_abstentions_total",
        "Abstentions from tasks that the `[abstain]` table lists. They also count as verdicts."
    );
    describe_counter!(
        "ditto_operator_conflicts_avoided_total",
        "Verdicts withheld because the journal shows a conflicting one."
    );
    describe_counter!("ditto_operator_journal_failures_total", "Failed writes of the journal; nothing was signed.");
    describe_counter!(
        crate::observe::history::DROPPED,
        "Dropped history lines, because the queue or the disk was full."
    );
    describe_counter!(
        "ditto_operator_undecodable_total",
        "Gossiped messages that cannot be decoded as a proposal of our version."
    );
    describe_reads();
    describe_gauge!("ditto_operator_set_id", "The operator set of the last planned slot.");
    describe_gauge!(
        "ditto_operator_own_power",
        "This operator's voting power in the operator set of the last planned slot; 0 when it is not in it."
    );
    describe_gauge!("ditto_operator_balance_wei", "The delegated signer's balance on the target chain.");
    describe_counter!(
        "ditto_operator_votes_missed_total",
        "Batches on which this operator could have voted but did not, by reason: abstained from every task \
         (abstained), no plan of the slot, a failed journal, or a vote that was refused or not delivered."
    );
    describe_gauge!("ditto_operator_total_power", "Total voting power of the last planned slot's operator set.");
    crate::observe::agreement::describe();
    crate::observe::income::describe();
    crate::observe::governance::describe();
    crate::duties::stake::describe();
    crate::workers::describe();
    ditto_sandbox::describe_metrics();
    ditto_chain::describe();
    start_at_zero();
}

fn describe_planning() {
    describe_counter!(
        "ditto_operator_idle_slots_total",
        "Slots in which this operator was neither a performer nor an attester, and so simulated nothing."
    );
    describe_gauge!(
        "ditto_operator_workflows",
        "Workflows in the last slot: awake, asleep, or queued because too many are new or awake."
    );
    describe_gauge!(
        "ditto_operator_watched_reads",
        "Reads that sleeping workflows depend on: answered at the last pin (current), or not reached in time (stale)."
    );
    describe_counter!(
        "ditto_operator_sleep_differences_total",
        "Rechecks that contradicted a sleeping workflow's trigger or script, or the node's traces."
    );
    describe_counter!("ditto_operator_due_total", "Due occurrences; each carry-over counts again.");
    describe_counter!(
        "ditto_operator_carried_over_total",
        "Occurrences carried over because the chain does not show their execution."
    );
    describe_counter!(
        "ditto_operator_put_off_total",
        "Due occurrences that were deferred for lack of time, or finished too late."
    );
    describe_counter!(
        "ditto_operator_limited_slots_total",
        "Slots that deferred runs, by the resource that was short: processor, memory, endpoint or block_space."
    );
    describe_gauge!("ditto_operator_chain_room_gas", "Gas that the chain has for one slot's operations.");
    describe_gauge!(
        "ditto_operator_waiting_for_room",
        "Due occurrences of a slot that wait because the chain is full."
    );
    describe_gauge!(
        "ditto_operator_quota",
        "Runs that this operator finished in the last slot, while an overload lasts; otherwise 0."
    );
    describe_counter!(
        "ditto_operator_triggers_unknown_total",
        "Occurrences abstained from because no endpoint answered whether they are due."
    );
    describe_counter!(
        "ditto_operator_slots_missed_total",
        "Slots without a plan: the process was stalled, or a pin, operator set or endpoint was missing."
    );
}

fn describe_reads() {
    describe_counter!(
        "ditto_reads_total",
        "Chain reads of runs, by source of the answer: the cache (hit), another run's pending request (joined), \
         a new request (miss)."
    );
    describe_counter!("ditto_reads_prefetched_total", "Chain reads prefetched for the runs of a slot.");
    describe_counter!("ditto_reads_prefetch_used_total", "Prefetched reads that a run then used.");
    describe_counter!(
        "ditto_reads_failed_total",
        "Failed chain reads, by reason: no valid answer from an endpoint, or a read that is not allowed."
    );
    describe_gauge!("ditto_reads_cache_entries", "Entries in the read cache.");
    describe_gauge!("ditto_reads_cache_bytes", Unit::Bytes, "Estimated size of the read cache.");
}

/// Starts the counters at zero: a counter that first appears with an event shows no increase for it, and alerts would
/// miss it.
fn start_at_zero() {
    let plain = [
        "ditto_operator_votes_resent_total",
        "ditto_operator_equivocations_total",
        "ditto_operator_due_total",
        "ditto_operator_idle_slots_total",
        "ditto_operator_carried_over_total",
        "ditto_operator_put_off_total",
        "ditto_operator_triggers_unknown_total",
        "ditto_operator_slots_missed_total",
        "ditto_operator_proposed_total",
        "ditto_operator_conflicts_avoided_total",
        "ditto_operator_journal_failures_total",
        "ditto_operator_listed_abstentions_total",
        "ditto_operator_left_out_total",
        "ditto_operator_split_abstentions_total",
        "ditto_operator_undecodable_total",
    ];
    metrics::gauge!("ditto_operator_chain_room_gas").set(0.0);
    for name in plain {
        counter!(name).increment(0);
    }
    for resource in Resource::ALL {
        resource.count(0);
    }
    for verdict in ["approve", "reject", "abstain"] {
        counter!("ditto_operator_verdicts_total", "verdict" => verdict).increment(0);
    }
    for reason in ["abstained", "no_plan", "journal_failed", "refused", "undelivered"] {
        counter!("ditto_operator_votes_missed_total", "reason" => reason).increment(0);
    }
    for outcome in Simulate::OUTCOMES {
        counter!("ditto_operator_simulations_total", "outcome" => *outcome).increment(0);
    }
    for outcome in ["used", "other_pins", "failed"] {
        counter!("ditto_operator_early_plans_total", "outcome" => outcome).increment(0);
    }
    for outcome in ["taken", "not_elected", "too_early", "wrong_pin", "other_engine", "too_large"] {
        counter!("ditto_operator_parked_proposals_total", "outcome" => outcome).increment(0);
    }
}
