//! Runs the fixed cases and a few short seeds; `make sim` runs more.
#![allow(clippy::unwrap_used)]

mod quorum;

use std::assert_matches;
use std::process::Command;

fn sim(arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO_BIN_EXE_ditto-sim")).args(arguments).env("RUST_LOG", "info").output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

/// Runs one fixed case, which must keep to the invariants. Returns its output.
fn pass(case: &str, flags: &[&str]) -> String {
    let text = sim(&[&["--case", case], flags].concat());
    assert!(text.contains(" executed, ") && !text.contains("BROKEN"), "{text}");
    text
}

/// The slot of each execution of a workflow, with its description, from a case's log.
fn executions(log: &str, name: u64) -> Vec<(u64, &str)> {
    let prefix = format!(" workflow {name}: ");
    let described = log.lines().filter_map(|line| line.split_once(&prefix)).map(|(_, text)| text);
    let slot = |text: &str| text.split_once(" for slot ")?.1.split([' ', ',']).next()?.parse().ok();
    described.filter_map(|text| Some((slot(text)?, text))).collect()
}

/// The edition has the slots from 1012 to 1041. The model checks that nothing is paid twice.
#[test]
fn nodes_wait_for_their_edition_then_pay_what_is_owed_and_stop_at_the_next() {
    let log = pass("between-editions", &["--log"]);
    let [list, events, once, every_slot] = [10_000, 10_001, 10_002, 10_003].map(|name| executions(&log, name));
    assert_matches!(list[..], [(1_012, _), (_, last)] if last.ends_with(" 15]"), "{list:?}");
    // Two more events come after the edition's end.
    assert_matches!(events[..], [(1_012, text)] if text.matches("with events").count() == 1, "{events:?}");
    assert_matches!(once[..], [(1_012, _)], "{once:?}");
    assert_matches!(every_slot[..], [(1_012, _), .., (1_040 | 1_041, _)], "{every_slot:?}");
}

/// The day's budget is the list's total, and the token refuses one payee in blocks for a while.
#[test]
fn a_list_is_paid_after_reverts_within_a_budget_of_its_total() {
    let log = pass("revert-under-budget", &["--log"]);
    let list = executions(&log, 10_000);
    assert_matches!(list[..], [(_, first), .., (_, last)] if first.starts_with("Reverted") && last.starts_with("Paid"));
}

/// In this case, few of a job's events work, so its attempts take long to find a witness among them.
#[test]
fn a_job_finds_a_witness_in_a_sample_of_its_events() {
    pass("193", &[]);
}

/// Other traffic leaves no room for a routine transaction that was just sent, and then a sale with a tip is due.
#[test]
fn an_urgent_run_does_not_wait_for_a_cheaper_one_to_expire() {
    assert_matches!(executions(&pass("behind-cheaper", &["--log"]), 10_006)[..], [(1_013, _)]);
}

/// The quorum's endpoints are 500 ms away, and most events or items fail.
#[test]
fn distant_endpoints_delay_runs_that_skip_failures_and_do_not_stop_them() {
    for case in ["9900899", "10100753", "9500239"] {
        pass(case, &[]);
    }
}

/// In their order: an idle script with younger events; a grant and a token that returns `false`; a standby's late blocks;
/// traces at a rate limit; and plans that run out of time.
#[test]
fn late_and_limited_endpoints_lose_no_run_and_no_fee() {
    for seed in ["25000055", "25000278", "25000302", "25000476", "25000653"] {
        let text = sim(&["--seed", seed]);
        assert!(text.contains(" executed, ") && !text.contains("BROKEN"), "{text}");
    }
}

/// The five are: the slot's logs; the account's nonce, funds and session; the dry runs, which depend on both; the
/// submitter's simulation; and the transaction. A script's read adds one, and so does an execution in the pin's own block.
#[test]
fn a_workflow_that_has_run_before_takes_five_round_trips_if_the_node_runs_the_calls() {
    for (cause, most) in [("event", 5), ("condition", 5), ("script", 6), ("repetition", 6)] {
        let text = sim(&["--seed", "1", "--count-round-trips", cause]);
        let counts = text.lines().find_map(|line| line.strip_prefix("round trips: ")).unwrap();
        let counts: Vec<u64> = serde_json::from_str(counts).unwrap();
        assert!(counts.len() >= 5 && counts.iter().all(|count| *count <= most), "{cause}: {text}");
        assert!(!text.contains("BROKEN"), "{cause}: {text}");
    }
}

/// In this case, operators accept a value for a new publication before they see the previous one's cancellation.
#[test]
fn a_value_survives_a_cancellation_that_operators_see_late() {
    let text = pass("6610274", &["--log"]);
    assert!(text.contains("cancel 10000") && text.contains("workflow 10000: "), "{text}");
}

/// In these cases, the performers of several slots propose at almost the same time.
#[test]
fn a_proposal_is_simulated_after_those_of_overlapping_slots() {
    for case in ["7700009", "7700045"] {
        pass(case, &[]);
    }
}

/// In this case, high fees make more batches than the aggregator can submit before the standbys' turn.
#[test]
fn standbys_do_not_repeat_the_queue_of_a_busy_aggregator() {
    pass("9400392", &[]);
}

/// In this case, the aggregator sends only the first batch of each proposal, for which the standbys then wait in vain.
#[test]
fn standbys_do_not_repeat_a_batch_that_was_sent_while_they_waited() {
    let text = pass("9500255", &["--log"]);
    // Two expired certificates for the same operations would resume each other at every poll.
    let resumed = text.matches("waited for another one").count();
    assert!(text.contains("ditto_settlement") && resumed < 20, "{resumed}");
}

/// In this case, a certificate expires while the submit stage prepares another one for the same operations. Few
/// values of its `seed` give that order of events, in which `Claims::try_claim` returns `Held`.
#[test]
fn a_certificate_that_is_being_prepared_is_not_sent_a_second_time() {
    pass("9500489", &[]);
}

/// In this case, the last block within a batch's validity has been mined, but has not reached the aggregator.
#[test]
fn a_late_head_does_not_make_a_batch_look_valid_for_another_block() {
    pass("9600130", &[]);
}

/// In this case, several slots ask a refusing paymaster before the first of them runs the script.
#[test]
fn overlapping_slots_share_one_unpaid_run() {
    pass("9700070", &[]);
}

/// In this case, a list redeems a grant, and 18 of its 19 items burn their gas.
#[test]
fn an_opening_leaves_gas_for_the_search_behind_failing_items() {
    pass("9600299", &[]);
}

/// In this case, a trigger searches 250 blocks by itself, at an endpoint with pages of five blocks and a rate limit.
#[test]
fn a_search_for_events_keeps_its_progress_between_slots() {
    pass("9900539", &[]);
}

/// In this case, a disk fails while only the standby's ledger is written, and then the aggregator is down.
#[test]
fn an_operator_whose_standby_ledger_fails_is_started_again() {
    let log = pass("10100129", &["--log"]);
    assert!(log.contains("/1/standby/") && log.contains(" 1 ends by itself"), "{log}");
}

/// In this case, governance calls off the next edition while the chain stands still for eleven slots. The faults end
/// after the slot that it had announced.
#[test]
fn an_edition_is_postponed_across_a_halt_of_the_chain() {
    let log = pass("10100968", &["--log"]);
    let (_, afterwards) = log.split_once("all is well from now on").unwrap();
    assert!(log.contains(" Postpone(") && afterwards.contains(" executed: "), "{log}");
}

/// In this case, slow endpoints give a nonce from the next block while operators fill their index from the bitmap. With
/// `--unproved-state`, an old workflow then pays an event twice.
#[test]
fn an_early_nonce_in_the_index_pays_no_event_twice() {
    pass("9600131", &[]);
}

/// Logging at this level creates hash tables, and so changes the order of later ones. In some other seeds, that shifts events.
#[test]
fn a_replay_with_its_log_is_the_same_run() {
    let [plain, logged] = [&["--seed", "4"][..], &["--seed", "4", "--log"]].map(sim);
    assert!(plain.contains(" executed, ") && logged.ends_with(&plain), "{plain}");
}

/// This network has announcements, restarts and a limited provider.
#[test]
fn the_log_level_does_not_change_a_run() {
    let replay = ["--case", "193", "--log"];
    let traced = Command::new(env!("CARGO_BIN_EXE_ditto-sim")).args(replay).env("RUST_LOG", "trace").output().unwrap();
    assert!(traced.stdout.ends_with(pass("193", &[]).as_bytes()));
}

#[test]
fn equal_seeds_give_equal_runs_that_keep_to_the_invariants() {
    let run = Command::new(env!("CARGO_BIN_EXE_ditto-sim"))
        .args(["--from", "5", "--seeds", "2", "--twice", "2"])
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success() && text.contains(" 0 failed"), "{text}");
}

/// The figures of a burst in which every stop-loss has executed once.
fn burst(arguments: &[&str]) -> serde_json::Value {
    let text = sim(&[&["--seed", "1", "--burst"], arguments].concat());
    assert!(!text.contains("BROKEN"), "{text}");
    serde_json::from_str(text.lines().find_map(|line| line.strip_prefix("burst ")).unwrap()).unwrap()
}

#[test]
fn a_burst_fills_the_chain_from_its_first_slot_and_a_list_continues() {
    // The last rank's tasks may expire behind the others, and run again.
    for (operators, most_slots) in [("1", 6), ("4", 7)] {
        let figures = burst(&["1000", "--operators", operators]);
        assert!(figures["slots"].as_u64().unwrap() <= most_slots, "{figures}");
        let by_slot: Vec<u64> = serde_json::from_value(figures["by_slot"].clone()).unwrap();
        assert!(by_slot[0] >= 350 && by_slot.iter().take(3).sum::<u64>() >= 980, "{figures}");
        // An operation of the list shows at a pin after two slots, or three behind the sales.
        let list: Vec<i64> = serde_json::from_value(figures["list_slots"].clone()).unwrap();
        assert!(list.len() >= 3 && list.windows(2).all(|two| two[1] - two[0] <= 3), "{figures}");
    }
}

/// The sequencer skips a batch of the 20 stop-losses, and one with the large call.
#[test]
fn a_call_that_a_sequencer_skips_fails_alone_and_batches_shrink_to_its_limit() {
    let flags = "20 --operators 4 --slot-seconds 1 --validity 14 --steady 70 --data-limit 2000";
    let figures = burst(&Vec::from_iter(flags.split(' ')));
    let included: Vec<u64> = serde_json::from_value(figures["by_inclusion"].clone()).unwrap();
    assert!(included[55..70].iter().sum::<u64>() >= 100, "{figures}");
    assert!(included[..70].iter().sum::<u64>() >= 400, "without the limit, about 600 execute: {figures}");
    assert!(figures["cancellations"].as_u64().unwrap() <= 12, "{figures}");
}

#[test]
fn deferred_events_run_in_the_next_slots() {
    let figures = burst(&["1000", "--by-event"]);
    assert!(figures["by_slot"].as_array().unwrap().len() <= 4, "{figures}");
}

/// Many of the first checks end with their slots, while their requests wait for the rate.
#[test]
fn an_operator_that_starts_at_a_provider_s_rate_catches_up_on_a_burst_of_events() {
    let figures = burst(&["2000", "--by-event", "--rate", "50"]);
    assert_eq!(figures["failed_requests"], serde_json::json!({}), "{figures}");
}

#[test]
fn a_burst_uses_a_provider_s_rate_without_exceeding_it() {
    for (rate, slots) in [(50, 6), (25, 12)] {
        let figures = burst(&["1000", "--rate", &rate.to_string()]);
        assert!(figures["slots"].as_u64().unwrap() <= slots, "{figures}");
        assert_eq!(figures["tasks"]["failed"], serde_json::Value::Null, "{figures}");
        assert_eq!(figures["failed_requests"], serde_json::json!({}), "{figures}");
    }
}
