//! Proposals for slots outside this release's edition.

use ditto_protocol::edition::EDITION;

use super::*;

/// The edition begins in slot `first`, and the next one in slot `end`.
fn between(first: Slot, end: Slot) -> EditionStarts {
    EditionStarts::from_fn(|edition| Some(if edition > EDITION { end } else { first }))
}

#[tokio::test]
async fn a_proposal_outside_the_edition_is_neither_judged_nor_held_against_anyone() {
    for editions in [EditionStarts::default(), EditionStarts::since(SLOT + 1), between(0, SLOT)] {
        let mut bench = Bench::new().await;
        bench.judge.network = Arc::new(network_with(editions));
        // Inside the edition, the first is rejected, and the forwarders of the others are penalised.
        let not_due = bench.batch(0, vec![task(99)], |_| {});
        let malformed = bench.batch(0, vec![task(1), task(1)], |_| {});
        let of_stranger = bench.batch_of(&stranger(), vec![task(1)], |_| {});
        for batch in [not_due, malformed, of_stranger] {
            let from = Some((ditto_p2p::PeerId::random(), MessageToken::detached()));
            let outcome = bench.judge.handle(JudgeInput::Proposed { batch, from }, Deadline::none()).await;
            assert_eq!(outcome, "outside_edition", "{editions:?}");
        }
        assert_eq!(bench.transport.reported(), [Acceptance::Ignore; 3]);
        assert!(bench.judge.open[&SLOT].proposals.is_empty(), "nothing is kept as evidence");
        assert!(bench.verdicts().await.is_empty());
    }
}

#[tokio::test]
async fn a_proposal_in_the_editions_first_and_last_slot_is_judged() {
    let mut bench = Bench::new().await;
    bench.judge.network = Arc::new(network_with(between(SLOT, SLOT + 1)));
    bench.find(task(1)).await;
    assert_eq!(bench.hear(bench.batch(0, vec![task(1)], |_| {})).await, "taken");
    assert_eq!(bench.verdicts().await, [[Verdict::Approve]]);
}
