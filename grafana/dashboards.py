#!/usr/bin/env python3
"""Writes dashboards/*.json. To change a dashboard, change this file and run it.
`dashboards.py --check` fails when the files are out of date."""

import json
import pathlib
import sys

from panels import (A, BOTH, NEVER, O, SELDOM, SHARE, dashboard, each, graph, lately, mean, p99, per, quantiles, rate, rates,
                    row, stat, stopped, variable)

HERE = pathlib.Path(__file__).parent / "dashboards"

# In the order of the pipeline: src/pipeline/mod.rs, crates/settlement/src/pipeline.rs.
OPERATOR = ["plan", "simulate", "build", "propose", "judge", "sign", "cast"]
AGGREGATOR = ["collect", "verify", "ask", "aggregate", "submit", "confirm"]

# Outcomes that this machine causes, and that are no verdict on the workflow.
TROUBLE = "timed_out|out_of_memory|crashed|busy|read_failed"

# The checks that decide /health/ready. Those that an operator only needs as a standby have an alert of their own.
COUNTS = 'check!~"standby_.*"'


def stage_where(stage):
    return f'{O if stage in OPERATOR else A},stage="{stage}"'


def load(where):
    """Share of a stage's time that is work, on its busiest instance. It is exact, because it adds times and uses no samples."""
    busy = f"rate(ditto_stage_service_seconds_sum{{{where}}}[$__rate_interval])"
    return f"max({busy} / on (job, instance, stage) ditto_stage_workers{{{where}}})"


def fullness(where):
    return f"max(ditto_stage_queue_depth{{{where}}} / ditto_stage_queue_capacity{{{where}}})"


def strips(binary, stages, where, width):
    """Two rows of numbers with one column for each stage, in the order of the pipeline."""
    about = {load: "Share of time that the workers are busy, on the busiest instance.",
             fullness: "Share of the queue that is full, on the fullest instance."}
    for title, measure in ((f"{binary}: load of each stage in the order of the pipeline: the first red one is the bottleneck", load),
                           (f"{binary}: queue of each stage, in the same order: red before a stage that cannot keep up", fullness)):
        yield row(title)
        for stage in stages:
            yield stat(stage, about[measure], measure(stage_where(stage)), "percentunit", width, SHARE, max=1)
        if 24 - width * len(stages):
            yield stat("worst", about[measure] + " The highest of all stages.", measure(where), "percentunit",
                       24 - width * len(stages), SHARE, max=1)


def stage_row(stage):
    where = stage_where(stage)
    return [
        row(f"{'operator' if stage in OPERATOR else 'aggregator'}: {stage}"),
        graph("Queue", "Waiting items, sampled when scraped, and the limit.", [
            (f"max(ditto_stage_queue_depth{{{where}}})", "deepest"),
            (f"min(ditto_stage_queue_capacity{{{where}}})", "capacity"),
        ], width=4),
        graph("Items", "Items offered to the stage, and handled items by outcome.", [
            (rate("ditto_stage_items_in_total", where), "offered"),
            *rates("ditto_stage_items_total", where, "outcome"),
        ], "ops", 4),
        graph("Wait", "Time in the queue.", quantiles("ditto_stage_wait_seconds", where), "s", 4),
        graph("Service", "Time to handle an item.", quantiles("ditto_stage_service_seconds", where), "s", 4),
        graph("Workers", "Share of time that the workers are busy, and share of the workers that were busy when scraped.", [
            (load(where), "load"),
            (f"max(ditto_stage_busy_workers{{{where}}} / ditto_stage_workers{{{where}}})", "busy when scraped"),
        ], "percentunit", 4, max=1),
        graph("Drops and panics", "Items dropped without being handled: because of a full queue, a missed deadline, or a stop. A panic is a bug.", [
            *rates("ditto_stage_drops_total", where, "reason"),
            (rate("ditto_stage_panics_total", where), "panics"),
        ], "ops", 4),
    ]


def overview():
    executed = f'{A},state="executed"'
    expired, proposed = (lately("ditto_aggregator_tasks_total", f'{A},state="{state}"', "10m") for state in ("expired", "proposed"))
    panels = [
        row("Target chain $target_chain at a glance"),
        stat("Executed", "Tasks whose execution the aggregator saw on the chain.", rate("ditto_aggregator_tasks_total", executed), "ops"),
        stat("Due to executed, p99", "Time from the start of a task's slot to its observed execution on the chain.",
             p99("ditto_aggregator_due_to_executed_seconds", A), "s"),
        stat("To quorum, p99", "Time from a batch's arrival to its certificate.",
             p99("ditto_aggregator_proposed_to_quorum_seconds", A), "s"),
        stat("Expired, of proposed", "Share of tasks that were not decided or executed in time, over ten minutes.", per(expired, proposed),
             "percentunit", 3, [(None, "green"), (0.01, "yellow"), (0.05, "red")]),
        stat("Gas for a task", "All gas of mined submissions, over tasks executed.",
             per(rate("ditto_aggregator_gas_used_total", A), rate("ditto_aggregator_tasks_total", executed)), "short", decimals=0),
        stat("Operators connected", "Connected to the aggregator.", f'max(ditto_p2p_peers{{{A},role="operator"}})'),
        stat("Not ready", "Failed checks of /health/ready, over all nodes. A node that is down counts as one.",
             f"count(ditto_ready{{{O},{COUNTS}}} == 0 or ditto_ready{{{A}}} == 0 or {stopped(BOTH)}) or vector(0)", steps=NEVER),
        stat("Down", "Nodes that Prometheus cannot read.", f"count({stopped(BOTH)}) or vector(0)", steps=NEVER),
        *strips("operators", OPERATOR, O, 3),
        *strips("aggregator", AGGREGATOR, A, 4),
    ]
    for stage in OPERATOR + AGGREGATOR:
        panels += stage_row(stage)
    return panels


def readiness(where):
    return [
        stat("Up for", "Time since the process started.", f"min(time() - process_start_time_seconds{{{where}}})", "s"),
        stat("Ready", "1 when all checks of /health/ready pass. 0 when one fails, or a node is down.",
             f"min(ditto_ready{{{where},{COUNTS}}} or {stopped(where)})", steps=[(None, "red"), (1, "green")]),
        stat("Warnings", "Problems that do not stop the node, such as a filling disk or a refused reload. /health/ready has the reasons.",
             f"sum(ditto_warning{{{where}}})", steps=SELDOM),
        stat("Versions", "Number of different releases that run.", f"count(count by (version) (ditto_build_info{{{where}}}))", steps=[(None, "green"), (2, "yellow")]),
    ]


def peers(where):
    return [
        row("Peers"),
        graph("Peers", "Admitted by role; all connections; banned ones; and those in the gossip mesh of proposals.", [
            *each("ditto_p2p_peers", where, "{{instance}} {{role}}s"),
            *each("ditto_p2p_connected_peers", where, "{{instance}} connected"),
            *each("ditto_p2p_banned_peers", where, "{{instance}} banned"),
            *each("ditto_p2p_mesh_peers", f'{where},topic="proposals"', "{{instance}} mesh"),
        ]),
        graph("Gossip", "Messages by topic: delivered, then accepted, ignored, rejected or late; published or failed.",
              rates("ditto_p2p_messages_total", where, "topic, verdict"), "ops"),
        graph("Connections and claims", "Connections opened or failed, proofs of identity by result, and connections that this node closed.",
              rates("ditto_p2p_connections_total", where, "outcome") + rates("ditto_p2p_claims_total", where, "outcome")
              + rates("ditto_p2p_disconnects_total", where, "reason"), "ops"),
        graph("Bans, drops, slow peers", "Banned peers, dropped messages by reason, and peers that did not keep up with gossip.",
              rates("ditto_p2p_bans_total", where, "reason") + rates("ditto_p2p_dropped_total", where, "what, reason")
              + [(rate("ditto_p2p_slow_peers_total", where), "slow peers")], "ops"),
    ]


def machine(where, store):
    return [
        row("Store, process and clock"),
        graph("Store: sync", f"Time to write one group of the {store}'s changes to disk.",
              quantiles("ditto_store_commit_seconds", where, "store"), "s", 4),
        graph("Store: changes", f"Changes of the {store}: by outcome per second, in one sync, and waiting when scraped.",
              rates("ditto_store_changes_total", where, "store, outcome")
              + mean("ditto_store_group_changes", where, "in one sync")
              + [(f"max by (store) (ditto_store_queue_depth{{{where}}})", "{{store}} waiting")], "short", 4),
        graph("Memory", "Memory of the process itself, without the sandbox's zygotes and runs.", each("process_resident_memory_bytes", where), "bytes", 4),
        graph("Processor", "Cores in use, without the sandbox's processes.",
              [(f"rate(process_cpu_seconds_total{{{where}}}[$__rate_interval])", "{{instance}}")], "percentunit", 4),
        graph("Descriptors and threads", "Open file descriptors in percent of their limit, and threads.",
              [(f"100 * process_open_fds{{{where}}} / process_max_fds{{{where}}}", "{{instance}} % of descriptors"),
               *each("process_threads", where, "{{instance}} threads")], "short", 4),
        graph("Free disk space", "On the disk of `state_dir`. Without any, nothing is signed or submitted.", each("ditto_disk_free_bytes", where), "bytes", 4),
        graph("Clock against Prometheus'", "How far the node's clock is ahead of Prometheus', including the duration of the scrape; negative when it is behind. Also the kernel's estimate of the largest error, where the clock is synchronised.",
              [(f"ditto_clock_seconds{{{where}}} - timestamp(ditto_clock_seconds{{{where}}})", "{{instance}}"),
               (f"ditto_clock_max_error_seconds{{{where}}} and ditto_clock_synchronised{{{where}}} == 1", "{{instance}}, largest error by the kernel")],
              "s", 4, min=None),
    ]


def operator():
    plan, judge, cast = (f'{O},stage="{stage}"' for stage in ("plan", "judge", "cast"))
    return [
        row("This operator"),
        *readiness(O),
        stat("Voting power", "This operator's share of the operator set's power; the smallest of the selected operators.",
             f"min(ditto_operator_own_power{{{O}}} / ditto_operator_total_power{{{O}}})", "percentunit"),
        stat("Operator set", "Id of the operator set at the last planned slot.", f"max(ditto_operator_set_id{{{O}}})"),
        stat("Slots missed", "Slots without a plan, in 15 minutes.",
             lately("ditto_operator_slots_missed_total", O), steps=SELDOM),
        stat("Conflicts avoided", "Verdicts withheld in 15 minutes because the journal holds a conflicting one.",
             lately("ditto_operator_conflicts_avoided_total", O), steps=SELDOM),
        stat("Journal failures", "Failed writes in 15 minutes. Nothing is signed while they fail.",
             f'{lately("ditto_store_changes_total", O + ",outcome=" + chr(34) + "failed" + chr(34))} + {lately("ditto_operator_journal_failures_total", O)}',
             steps=NEVER),
        row("Slots"),
        graph("Slots by outcome", "Planned slots, and others by reason.", rates("ditto_stage_items_total", plan, "outcome") + [(rate("ditto_operator_idle_slots_total", O), "idle among these: no rank and no voting power")], "ops"),
        graph("From a slot's start to its planning", "This delay grows with the machine's load and the clock's error.", quantiles("ditto_operator_slot_lag_seconds", O), "s"),
        graph("Due", "Due occurrences, those carried over from earlier slots, those that this operator deferred, and those whose trigger check got no answer from any endpoint.", [
            (rate("ditto_operator_due_total", O), "due"),
            (rate("ditto_operator_carried_over_total", O), "carried over"),
            (rate("ditto_operator_put_off_total", O), "deferred"),
            (rate("ditto_operator_triggers_unknown_total", O), "unknown"),
        ], "ops"),
        graph("Limiting resource", "Slots that deferred runs, by the resource that was short. Waiting for a distant endpoint is no shortage.", rates("ditto_operator_limited_slots_total", O, "resource"), "ops"),
        graph("Runs under overload", "Runs that this operator finished in the last slot while overloaded, and otherwise 0. Also those that wait because the chain is full.", [(f"ditto_operator_quota{{{O}}}", "{{instance}}"), (f"ditto_operator_waiting_for_room{{{O}}}", "{{instance}}, waiting for room")], "short"),
        graph("Workflows", "Only awake workflows are evaluated. Starting ones wait for their first search for events.", [(f"ditto_operator_workflows{{{O}}}", "{{instance}}, {{state}}")], "short"),
        graph("Watched reads", "Reads that sleeping workflows depend on. Stale ones were not reached in the last slot. Differences from full evaluation must stay at 0.", [(f"ditto_operator_watched_reads{{{O}}}", "{{instance}}, {{state}}"), (f"sum by (instance) (ditto_operator_sleep_differences_total{{{O}}})", "{{instance}}, differences")], "short"),
        graph("Runs by outcome", "Outcomes of simulated workflows. The sandbox's dashboard has details.", rates("ditto_operator_simulations_total", O, "outcome"), "ops"),
        row("Proposing and attesting"),
        graph("Proposed", "Tasks that this operator proposed, and those that would have reverted behind others.",
              [(rate("ditto_operator_proposed_total", O), "proposed"), (rate("ditto_operator_left_out_total", O), "left out")], "ops"),
        graph("From the pinned block to each step", "Time from the pin's timestamp until its block was seen, runs were due, were simulated, and were proposed. The aggregator's dashboard continues.", quantiles("ditto_operator_reaction_seconds", O, "step"), "s"),
        graph("From a slot's start to this operator's proposal", "Later ranks wait longer, as intended.", quantiles("ditto_operator_proposal_delay_seconds", O), "s"),
        graph("Proposals received, by outcome", "How this operator judged others' proposals. Parked ones arrived before the slot was planned here.",
              rates("ditto_stage_items_total", f'{judge},outcome!="noted"', "outcome")
              + [(f"sum by (outcome) (rate(ditto_operator_parked_proposals_total{{{O}}}[$__rate_interval]))", "parked, {{outcome}}")], "ops"),
        graph("Verdicts", "Verdicts on tasks. An abstention costs the reward.",
              rates("ditto_operator_verdicts_total", O, "verdict")
              + [(rate("ditto_operator_listed_abstentions_total", O), "abstain, because listed"),
                 (rate("ditto_operator_split_abstentions_total", O), "needlessly split batches")], "ops"),
        row("Votes and evidence"),
        graph("Votes by route", "Votes sent to the aggregator directly or by gossip, votes accepted when sent again, and missed votes by reason.",
              rates("ditto_stage_items_total", cast, "outcome") + [(rate("ditto_operator_votes_resent_total", O), "accepted when sent again")]
              + [(f"sum by (reason) (rate(ditto_operator_votes_missed_total{{{O}}}[$__rate_interval]))", "missed, {{reason}}")], "ops"),
        graph("Answers to direct votes", "The aggregator's answers, by outcome.", rates("ditto_p2p_votes_total", f'{O},direction="out"', "outcome"), "ops"),
        graph("Round trip of a vote", "Time from sending a direct vote to its answer.", quantiles("ditto_p2p_vote_round_trip_seconds", O), "s"),
        graph("Rare events", "Second proposals of one performer for a slot, messages of an unknown version, and dropped lines of the history and the log.", [
            (rate("ditto_operator_equivocations_total", O), "equivocations"),
            (rate("ditto_operator_undecodable_total", O), "undecodable"),
            (rate("ditto_operator_history_dropped_total", O), "history dropped"),
            (rate("ditto_log_dropped_total", O), "log dropped"),
        ], "ops"),
        row("Earnings: empty in networks that pay nobody"),
        graph("Earned", "Total certified earnings, in coins of the chain, and the part that is not paid yet. After an epoch, each curve should rise.",
              [(f"ditto_operator_earned_wei{{{O}}} / 1e18", "{{instance}} earned"), (f"ditto_operator_claimable_wei{{{O}}} / 1e18", "{{instance}} claimable")]),
        graph("Epochs without pay", "Uncertified epochs, and certified ones in a row in which others earned and this operator did not.",
              each("ditto_operator_uncertified_epochs", O, "{{instance}} not certified") + each("ditto_operator_unpaid_epochs", O, "{{instance}} not paid")),
        graph("Ether for pay", "Epochs of average earnings that the contract Rewards can still pay. With less than one, the next is not certified.",
              [(f"max(ditto_operator_funded_epochs{{{O}}})", "epochs")]),
        graph("Tokens for stakers", "Payments to stakers on L1 for which governance's tokens suffice. With less than one, the next payment waits.",
              [(f"max(ditto_operator_funded_staker_payments{{{O}}})", "payments")]),
        row("Voting power that follows stake: empty in other networks"),
        graph("Age of the stakes that count", "Age of the block of L1 whose stakes the certified powers correspond to. Up to an hour is usual.",
              [(f"time() - max(ditto_operator_stake_followed_timestamp_seconds{{{O}}})", "age")], "s", 6),
        graph("Rounds by outcome", "In each round, operators check whether powers have changed, and certify them. Abstentions are shown by reason.",
              rates("ditto_operator_stake_rounds_total", O, "outcome")
              + [(f"sum by (reason) (rate(ditto_operator_stake_abstentions_total{{{O}}}[$__rate_interval]))", "abstains, {{reason}}")], "ops", 6),
        graph("Certified messages to send", "Outcomes of the messages that this operator had to send.",
              rates("ditto_operator_stake_transactions_total", O, "outcome"), "ops", 6),
        graph("Convicted operators", "Governance can still refuse a conviction, or it is final and L1 has not slashed yet. Usually there are none.",
              [(f"max by (state) (ditto_operator_convictions{{{O}}})", "{{state}}")], "short", 6),
        row("Governance"),
        graph("Exceptional powers used", "Above 0 for seven days after a use; see DittoGovernanceUsedPower in the runbook.",
              [(f"max by (power) (ditto_governance_power_used{{{O}}})", "{{power}}")], width=24),
        *peers(O),
        *machine(O, "journal"),
    ]


def executor():
    def gwei(metric):
        return lately(metric, O, "1h") + " / 1e9"
    stages = ["executor_duty", "executor_choose", "executor_send", "executor_observe"]
    return [
        row("This executor of vaults' workflows"),
        stat("On duty", "Executors that are on duty now: one at most.", f"sum(ditto_executor_on_duty{{{O}}})"),
        stat("Epoch", "The DittoEntryPoint's epoch.", f"max(ditto_executor_epoch{{{O}}})"),
        stat("Epoch overdue", "Slots since the next epoch should have begun.", f"max(ditto_executor_epoch_overdue_slots{{{O}}})",
             steps=[(None, "green"), (2, "yellow"), (4, "red")]),
        stat("Balance", "Lowest balance of a signer, in coins of the chain.", f"min(ditto_executor_balance_wei{{{O}}}) / 1e18",
             steps=[(None, "red"), (0.003, "yellow"), (0.006, "green")], decimals=4),
        stat("Earned", "Coins that vaults paid in an hour.", gwei("ditto_executor_earned_gwei_total"), decimals=4),
        stat("Spent", "Coins for gas in an hour.", gwei("ditto_executor_spent_gwei_total"), decimals=4),
        stat("Turns missed", "Turns in the last hour in which workflows were due and no transaction was sent.",
             lately("ditto_executor_turns_total", f'{O},result="missed"', "1h"), steps=SELDOM),
        stat("Workflows", "Active workflows at the DittoEntryPoint.", f"max(ditto_executor_workflows{{{O}}})"),
        row("Runs"),
        graph("Turns by result", "Own slots: with a transaction, with nothing due, or missed.", rates("ditto_executor_turns_total", O, "result"), "ops"),
        graph("Runs by result", "Workflows in confirmed transactions. Only successes earn; a refusal costs the executor alone.",
              rates("ditto_executor_runs_total", O, "result"), "ops"),
        graph("Transactions by purpose", "Sent ones, with their replacements.", rates("ditto_executor_transactions_total", O, "purpose"), "ops"),
        graph("Earned and spent", "In gwei (1e-9 coins) per second.", [
            (rate("ditto_executor_earned_gwei_total", O), "earned"), (rate("ditto_executor_spent_gwei_total", O), "spent")]),
        row("Signer and epochs"),
        graph("Balance", "Of each signer, in coins of the chain.", [(f"ditto_executor_balance_wei{{{O}}} / 1e18", "{{instance}}")], width=8),
        graph("Executor on duty", "1 in an executor's own turn.", each("ditto_executor_on_duty", O), width=8, max=1),
        graph("Epoch", "Nodes whose curves separate see different blocks.", each("ditto_executor_epoch", O), "none", 8, min=None),
        graph("Skip reasons", "Executors that cannot run workflows, or missed their last turn, by reason. The check `executor` reports the fix.",
              [(f"sum by (reason) (ditto_executor_hindered{{{O}}})", "{{reason}}")], width=12),
        graph("Takeovers", "Other executors' turns that each executor took over in the last hour. Many mean that another executor is down or idle.",
              [(f"increase(ditto_executor_takeovers_total{{{O}}}[1h])", "{{instance}}")], width=12),
        row("Stages"),
        *[graph(stage.removeprefix("executor_"), f"Blocks that stage {stage} handled, by outcome.",
                rates("ditto_stage_items_total", f'{O},stage="{stage}"', "outcome"), "ops") for stage in stages],
    ]


def aggregator():
    certificates = rate("ditto_aggregator_certificates_total", A)
    return [
        row("This aggregator"),
        *readiness(A),
        stat("Operator set", "Id of the present operator set.", f"max(ditto_aggregator_operator_set_id{{{A}}})"),
        stat("Open batches", "Batches with tasks that have no final state yet.", f"max(ditto_aggregator_open_batches{{{A}}})"),
        stat("Certificates", "Batches that reached a quorum.", certificates, "ops"),
        stat("Faults proven", "Operators that contradicted themselves in 15 minutes. The evidence is stored.", lately("ditto_aggregator_equivocations_total", A), steps=SELDOM),
        stat("Ledger failures", "Failed writes in 15 minutes. Nothing is certified or submitted while they fail.",
             lately("ditto_store_changes_total", f'{A},outcome="failed"'), steps=NEVER),
        row("Tasks"),
        graph("Tasks by state", "Every task reaches exactly one final state: executed, failed, rejected, expired or superseded.", rates("ditto_aggregator_tasks_total", A, "state"), "ops"),
        graph("Batches by outcome", "Accepted proposals, and refused ones by reason.", rates("ditto_aggregator_batches_total", A, "fate"), "ops"),
        graph("From proposal to quorum", "Time from a batch's arrival to its certificate.", quantiles("ditto_aggregator_proposed_to_quorum_seconds", A), "s"),
        graph("From due to executed", "Time from the start of a task's slot to its observed execution on the chain.", quantiles("ditto_aggregator_due_to_executed_seconds", A), "s"),
        graph("From the pinned block to each step", "Time from the pin's timestamp until a batch had its quorum, was sent, and was seen in a block.", quantiles("ditto_aggregator_reaction_seconds", A, "step"), "s"),
        row("Votes"),
        graph("Votes by outcome", "Received votes; then accepted ones, and refused ones by reason; then counted or late ones.", rates("ditto_aggregator_votes_total", A, "fate"), "ops"),
        graph("Direct votes", "The network layer's answers to direct votes.", rates("ditto_p2p_votes_total", f'{A},direction="in"', "outcome"), "ops"),
        graph("Votes in a group, signers of a certificate", "Averages. A group holds the votes on one batch with the same verdicts, and is checked at once.",
              mean("ditto_aggregator_group_votes", A, "votes") + mean("ditto_aggregator_certificate_signers", A, "signers"), "short"),
        graph("Pairings and bisections for a certificate", "2 pairings when all votes are valid. A group with an invalid vote is bisected, which takes more.", [
            (per(rate("ditto_aggregator_pairings_total", A), certificates), "pairings"),
            (per(rate("ditto_aggregator_bisections_total", A), certificates), "bisections"),
        ], "short"),
        row("Disputes, evidence, standby aggregators"),
        graph("Disputes", "Batches for which the aggregator requested votes in parts, because no combination of verdicts had a quorum, and those on which a quorum contradicted an operator.",
              [(rate("ditto_aggregator_splits_total", A), "votes in parts requested"), (rate("ditto_aggregator_disputes_total", A), "contradicted by a quorum")], "ops", 8),
        graph("Proven faults", "Operators' proven faults, by the kind of message that they signed twice.", rates("ditto_aggregator_equivocations_total", A, "fault"), "ops", 8),
        graph("Standby", "Connected standby aggregators, submissions left to another aggregator's turn, and tasks that another one finished.", [
            (f'max(ditto_p2p_peers{{{A},role="standby"}})', "standbys connected"),
            (rate("ditto_aggregator_hindrances_total", f'{A},hindrance="not_yet"'), "not yet our turn"),
            (rate("ditto_aggregator_tasks_total", f'{A},state="superseded"'), "superseded"),
        ], "short", 8),
        *peers(A),
        *machine(A, "ledger"),
    ]


def sandbox():
    runs = rate("ditto_operator_simulations_total", O)
    trouble = rate("ditto_operator_simulations_total", f'{O},outcome=~"{TROUBLE}"')
    forks, warm = rate("ditto_sandbox_forks_total", O), rate("ditto_sandbox_forks_total", f'{O},origin="template"')
    return [
        row("Target chain $target_chain at a glance"),
        stat("Runs", "Finished runs.", runs, "ops"),
        stat("Local failures", "Share of runs that failed because of this machine or its endpoint. The operator abstains from such tasks.",
             per(trouble, runs), "percentunit", 3, [(None, "green"), (0.01, "yellow"), (0.1, "red")]),
        stat("Time of a run, p99", "Elapsed time in the sandbox.", p99("ditto_operator_simulation_seconds", O), "s"),
        stat("Load", "Share of the capacity of stage simulate that is in use, on the busiest instance.", load(stage_where("simulate")), "percentunit", 3, SHARE),
        stat("From templates", "Share of runs that were forked from a process with the compiled workflow.", per(warm, forks), "percentunit"),
        stat("Reads from the cache", "Share of the runs' chain reads that needed no request to an endpoint.",
             per(rate("ditto_reads_total", f'{O},cache="hit"'), rate("ditto_reads_total", O)), "percentunit"),
        stat("Zygotes", "Zygotes that are ready to fork, on the instance with the fewest. 0 when an operator is down.",
             f"min(ditto_sandbox_zygotes{{{O}}} or {stopped(O)})", steps=[(None, "red"), (1, "green")]),
        stat("Zygotes lost", "Zygotes that died, hung or did not start, in 15 minutes.", lately("ditto_sandbox_zygotes_lost_total", O), steps=SELDOM),
        row("Runs"),
        graph("Runs by outcome", "Calls and nothing_to_do are a workflow's normal outcomes.", rates("ditto_operator_simulations_total", O, "outcome"), "ops"),
        graph("Time of a run", "Elapsed time, including the wait for reads.", quantiles("ditto_operator_simulation_seconds", O), "s"),
        graph("Memory of a run", "Largest resident memory.", quantiles("ditto_operator_simulation_memory_bytes", O), "bytes"),
        graph("Wait for a run", "Time in the queue of stage simulate.", quantiles("ditto_stage_wait_seconds", stage_where("simulate")), "s"),
        row("Processes"),
        graph("Runs at once", "Runs that have a process, and the limit.",
              each("ditto_sandbox_children", O) + [(f"min(ditto_sandbox_children_limit{{{O}}})", "limit")]),
        graph("Queue", "Jobs that wait for a worker of the sandbox, and the limit.",
              each("ditto_sandbox_queue_depth", O) + [(f"min(ditto_sandbox_queue_capacity{{{O}}})", "capacity")]),
        graph("Zygotes", "Zygotes that are ready to fork, and those lost per second.",
              each("ditto_sandbox_zygotes", O) + [(rate("ditto_sandbox_zygotes_lost_total", O), "lost")]),
        graph("Runs by origin", "A fork of a template already has the compiled code; a fork of a zygote compiles it.", rates("ditto_sandbox_forks_total", O, "origin"), "ops"),
        row("Templates and reads"),
        graph("Templates", "Processes with one compiled workflow each.",
              each("ditto_sandbox_templates", O) + [(rate("ditto_sandbox_templates_given_up_total", O), "given up")]),
        graph("Templates' memory", "Memory that they do not share, measured after compiling, and the limit.",
              each("ditto_sandbox_templates_bytes", O) + [(f"min(ditto_sandbox_templates_limit_bytes{{{O}}})", "limit")], "bytes"),
        graph("Reads by source", "Answered by the cache, by a request in flight, or by a new request; and failed reads.",
              rates("ditto_reads_total", O, "cache") + [(f"sum by (reason) (rate(ditto_reads_failed_total{{{O}}}[$__rate_interval]))", "failed, {{reason}}")], "ops"),
        graph("Prefetched reads", "Reads made before the runs of a slot, and those of them that a run then needed.", [
            (rate("ditto_reads_prefetched_total", O), "prefetched"), (rate("ditto_reads_prefetch_used_total", O), "used")], "ops"),
        row("Simulation workers"),
        graph("Workers", "Workers that get work. Empty without a [workers] table.", each("ditto_workers_available", O)),
        graph("Scripts by worker", "Scripts sent to each worker.", rates("ditto_workers_runs_total", O, "worker"), "ops"),
        graph("Scripts by result", "Only idle ones spare the operator a run.", rates("ditto_workers_runs_total", O, "result"), "ops"),
        graph("Time of a request", "Add workers before this reaches half a slot.", each("ditto_workers_request_seconds", O, "{{worker}}"), "s"),
    ]


def chain():
    executed = rate("ditto_aggregator_tasks_total", f'{A},state="executed"')
    return [
        row("Target chain $target_chain at a glance"),
        stat("Oldest head", "Age of the latest known block, for the chain and node that are furthest behind.",
             f"max(ditto_clock_seconds{{{BOTH}}} - on (job, instance) group_right ditto_chain_head_timestamp_seconds{{{BOTH}}})",
             "s", steps=[(None, "green"), (15, "yellow"), (60, "red")]),
        stat("Endpoints down", "Endpoints that do not answer, over all running nodes.", f"sum(ditto_rpc_endpoint_up{{{BOTH}}} == bool 0)", steps=NEVER),
        stat("Failures", "JSON-RPC batches without a correct answer.", rate("ditto_rpc_failures_total", BOTH), "ops",
             steps=[(None, "green"), (0.01, "yellow"), (0.1, "red")]),
        stat("JSON-RPC, p99", "Time until a batch is answered, over all endpoints.", p99("ditto_rpc_seconds", BOTH), "s"),
        stat("Balance", "Lowest balance of a submitter, in coins of the target chain.", f"min(ditto_aggregator_balance_wei{{{A}}}) / 1e18",
             steps=[(None, "red"), (0.01, "yellow"), (0.1, "green")], decimals=4),
        stat("Gas for a task", "All gas of mined submissions, over tasks executed.", per(rate("ditto_aggregator_gas_used_total", A), executed), decimals=0),
        stat("Fee for a task", "In gwei (1e-9 coins), without what the operations pay back.", per(rate("ditto_aggregator_fees_gwei_total", A), executed), decimals=0),
        stat("Open batches", "Batches with tasks that have no final state yet.", f"max(ditto_aggregator_open_batches{{{A}}})"),
        row("Chains"),
        graph("Age of the head", "Measured with the node's own clock.",
              [(f"ditto_clock_seconds{{{BOTH}}} - on (job, instance) group_right ditto_chain_head_timestamp_seconds{{{BOTH}}}", "{{instance}} {{chain}}")], "s", 8, min=None),
        graph("Subscribed to new blocks", "At 0 the node only polls, and sees blocks up to poll_ms later.", each("ditto_chain_subscribed", BOTH, "{{instance}} {{chain}}"), "none", 8),
        graph("Latest block", "Its number. Nodes whose curves separate are on different forks, or behind.", each("ditto_chain_head_number", BOTH, "{{instance}} {{chain}}"), "none", 8, min=None),
        graph("Pins", "Set aside: an endpoint did not know the pinned block, or had a different one. Outvoted: most endpoints had a different block from the first one.",
              rates("ditto_rpc_set_aside_total", BOTH, "endpoint, reason")
              + [(f"sum by (chain) (rate(ditto_rpc_pins_outvoted_total{{{BOTH}}}[$__rate_interval]))", "outvoted, chain {{chain}}")], "ops", 8),
        row("Endpoints"),
        graph("Up", "1 while an endpoint answers.", each("ditto_rpc_endpoint_up", BOTH, "{{instance}} {{endpoint}}"), "short", 4, max=1),
        graph("Requests", "Every request in a batch counts. Batches wait when limits.requests_per_second is reached.",
              rates("ditto_rpc_requests_total", BOTH, "chain, endpoint")
              + [(f"sum by (endpoint) (rate(ditto_rpc_paced_total{{{BOTH}}}[$__rate_interval]))", "waiting batches, {{endpoint}}")], "reqps", 5),
        graph("Requests in a batch", "Average for operators. An aggregator sends single requests.", mean("ditto_rpc_batch_requests", O), "short", 5),
        graph("Time", "Time until a batch is answered.", quantiles("ditto_rpc_seconds", BOTH, "endpoint"), "s", 5),
        graph("Failures", "Failed batches by kind.", rates("ditto_rpc_failures_total", BOTH, "endpoint, kind"), "ops", 5),
        row("Calls at pins"),
        graph("Calls by EVM", "Calls run in the operator's own process, and calls run by the node, by reason.",
              [(rate("ditto_evm_calls_total", O), "process"), (rate("ditto_evm_repeated_total", O), "process, again with more state")]
              + [(f"sum by (reason) (rate(ditto_evm_node_calls_total{{{O}}}[$__rate_interval]))", "node, {{reason}}")], "ops", 8),
        graph("Requests for state", "State on which the process runs calls. Few per slot, however many calls there are.", rates("ditto_evm_state_requests_total", O, "instance, chain"), "reqps", 8),
        graph("Compared calls", "Calls that ran in the process and at the node. After a different result, the node runs all.", rates("ditto_evm_compared_total", O, "result"), "ops", 8),
        row("Read cache of the operators"),
        graph("Reads by source", "Answered by the cache, by a request in flight, or by a new request.", rates("ditto_reads_total", O, "cache"), "ops", 8),
        graph("Cached answers", "Answers in the cache.", each("ditto_reads_cache_entries", O), "short", 8),
        graph("Memory of the cache", "Size of the cached answers.", each("ditto_reads_cache_bytes", O), "bytes", 8),
        row("Submissions"),
        graph("Bundles", "Requests to block builders, by outcome.", rates("ditto_tx_bundles_total", BOTH, "outcome"), "ops"),
        graph("Submissions by state", "Sent, replaced with a higher fee, mined; or reverted, dropped, lost, cancelled, reorganised, left out of a bundle's block.", rates("ditto_aggregator_submissions_total", A, "outcome"), "ops"),
        graph("Submit errors", "Submissions that could not be sent, by reason. Most are tried again.", rates("ditto_aggregator_hindrances_total", A, "hindrance"), "ops"),
        graph("Nonce", "The last one used for a submission. If it does not change while batches are open, transactions are stuck.", each("ditto_aggregator_nonce", A), "none", min=None),
        graph("Open batches", "Batches with tasks that have no final state yet.", each("ditto_aggregator_open_batches", A)),
        row("Gas and money"),
        graph("Gas of a submission", "Gas of one mined transaction.", quantiles("ditto_aggregator_submission_gas", A), "short"),
        graph("Gas for a task", "All gas of mined submissions, over tasks executed.", [(per(rate("ditto_aggregator_gas_used_total", A), executed), "gas")]),
        graph("Costs and returns", "Mined submissions, in gwei per second: their cost, and what their operations paid.",
              rates("ditto_aggregator_submission_cost_gwei_total", A, "chain, part")
              + [(f"sum by (chain) (rate(ditto_aggregator_submission_earned_gwei_total{{{A}}}[$__rate_interval]))", "earned, chain {{chain}}")]),
        graph("Balance", "Balances of submitters and of operators' delegated signers, in coins of the target chain.",
              [(f"ditto_aggregator_balance_wei{{{A}}} / 1e18", "{{instance}}"), (f"ditto_operator_balance_wei{{{O}}} / 1e18", "{{instance}} (operator)")]),
    ]


def main():
    operators, aggregators = variable("operator", "ditto-operator"), variable("aggregator", "ditto-aggregator")
    written = {
        "overview": dashboard("ditto-overview", "Ditto: network", overview(), [operators, aggregators]),
        "operator": dashboard("ditto-operator", "Ditto: operator", operator(), [operators]),
        "executor": dashboard("ditto-executor", "Ditto: executor of vaults' workflows", executor(), [operators]),
        "aggregator": dashboard("ditto-aggregator", "Ditto: aggregator", aggregator(), [aggregators]),
        "sandbox": dashboard("ditto-sandbox", "Ditto: sandbox", sandbox(), [operators]),
        "chain": dashboard("ditto-chain", "Ditto: chain and gas", chain(), [operators, aggregators]),
    }
    stale = []
    for name, content in written.items():
        path, text = HERE / f"{name}.json", json.dumps(content, indent=1) + "\n"
        if "--check" not in sys.argv:
            path.write_text(text)
        elif not path.exists() or path.read_text() != text:
            stale.append(path.name)
    if stale:
        sys.exit(f"{', '.join(stale)}: out of date: run dashboards.py")


main()
