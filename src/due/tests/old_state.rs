//! Conditions that wait longer than the endpoint keeps state.

use super::*;

const SLOTS: std::ops::Range<Slot> = 300..310;

/// The readiness after two workflows have waited 400 seconds for a condition that holds.
async fn readiness(bench: &Bench) -> String {
    let operator = bench.operator();
    bench.chain().oracle = vec![(0, 5)];
    let options = Options { confirmation_seconds: Some(400), ..Options::default() };
    let waiting = |id| Arc::new(Workflow { id, options: Ok(options.clone()), ..workflow(vec![above(1)]) });
    let workflows = [ID, ID + 1].map(waiting);
    for slot in SLOTS {
        let found = operator.all_candidates(slot, &workflows).await;
        assert!(found.len() == 2 && found.iter().all(|one| one.evidence.is_err()), "{found:?}");
    }
    operator.occurrences.failures.line(SLOTS.end)
}

#[tokio::test(start_paused = true)]
async fn missing_old_state_is_a_warning_in_the_nodes_words() {
    let bench = Bench::new();
    bench.chain().kept_state_from = window(SLOTS.start)[1] - 128;
    let line = readiness(&bench).await;
    assert!(line.starts_with("ready"), "{line}");
    assert!(line.contains("workflows 9, 10") && line.contains("historical state is not available"), "{line}");
}

#[tokio::test(start_paused = true)]
async fn an_endpoint_that_fails_at_the_pin_makes_the_operator_unready() {
    let bench = Bench::new();
    bench.chain().oracle_gas = u64::MAX;
    let line = readiness(&bench).await;
    assert!(line.starts_with("not ready") && line.contains("out of gas"), "{line}");
}
