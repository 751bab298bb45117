#![allow(clippy::unwrap_used, clippy::expect_used)]

use proptest::prelude::*;

use super::*;

fn outcomes() -> impl Strategy<Value = Outcome> {
    let call = (any::<[u8; 20]>(), any::<[u8; 32]>(), prop::collection::vec(any::<u8>(), 0..100))
        .prop_map(|(to, value, data)| Call { to, value, data });
    prop_oneof![
        prop::collection::vec(call, 1..10).prop_map(Outcome::Calls),
        Just(Outcome::NothingToDo),
        ("[a-z é]{0,40}", prop::option::of(1u32..1_000)).prop_map(|(message, line)| Outcome::Threw { message, line }),
        Just(Outcome::OutOfMemory),
        Just(Outcome::OutputTooLarge),
        Just(Outcome::ReadFailed),
        "[a-z:/]{0,40}".prop_map(|specifier| Outcome::ForbiddenImport { specifier }),
        any::<u64>().prop_map(|id| Outcome::UnsupportedChain { id }),
        "[a-z]{0,40}".prop_map(|message| Outcome::BadOutput { message }),
    ]
}

proptest! {
    #[test]
    fn jobs_round_trip(
        texts in any::<[String; 4]>(),
        numbers in any::<[u64; 4]>(),
        small in any::<[u32; 8]>(),
        seed in any::<[u8; 32]>(),
        chains in prop::collection::vec(any::<u64>(), 0..5),
        code in prop::collection::vec(any::<u8>(), 0..50),
        cut in any::<prop::sample::Index>(),
        (priority_fee_wei, more_events) in any::<(u64, bool)>(),
        events in prop_oneof![Just(0), any::<u8>()],
        addition in any::<Option<(String, String)>>(),
    ) {
        let [workflow, occurrence, account, args_json] = texts;
        let [slot, timestamp_ms, wall_ms, memory_bytes] = numbers;
        let events = vec![event::Event { data: vec![1; 40].into(), ..event::Event::default() }; events.into()];
        let additions = addition.into_iter().map(|(key, value)| (key, value.into())).collect();
        let input = Input {
            workflow, occurrence, account, slot, timestamp_ms, seed, args_json, chains, events, more_events, priority_fee_wei, additions,
        };
        let [reads, read_request_bytes, read_answer_bytes, output_bytes, code_bytes, code_nesting, log_lines, log_line_bytes] = small;
        let limits = Limits {
            wall_ms, memory_bytes, reads, read_request_bytes, read_answer_bytes, output_bytes, code_bytes, code_nesting, log_lines, log_line_bytes,
        };
        let mut out = Vec::new();
        write_job(&mut out, &input, &limits, &code);
        let mut decoder = frame::Decoder::new(usize::MAX);
        decoder.push(&out);
        let (tag, payload) = decoder.next().unwrap().unwrap();
        let head = payload.len() - code.len();
        prop_assert_eq!(read_job(tag, payload), Some((JobHead { input, limits }, code.as_slice())));
        prop_assert_eq!(read_job(tag, &payload[..cut.index(head)]), None);
    }

    #[test]
    fn outcomes_round_trip(outcome in outcomes(), consumed in any::<u32>(), stays in any::<bool>()) {
        let limits = Limits::default();
        let mut out = Vec::new();
        write_end(&mut out, &outcome, consumed, stays);
        let mut decoder = frame::Decoder::new(frame_bound(&limits));
        decoder.push(&out);
        let (tag, payload) = decoder.next().unwrap().unwrap();
        prop_assert_eq!(from_child(tag, payload, &limits), Ok(FromChild::End { outcome, consumed, stays }));
    }

    #[test]
    fn any_bytes_are_read_or_refused(tag in any::<u8>(), payload in prop::collection::vec(any::<u8>(), 0..400)) {
        let limits = Limits { output_bytes: 128, read_request_bytes: 64, log_line_bytes: 32, ..Limits::default() };
        match from_child(tag, &payload, &limits) {
            Ok(FromChild::Read { method, params, .. }) => prop_assert!(method.len() + params.len() <= 64),
            Ok(FromChild::End { outcome: Outcome::Calls(calls), .. }) => prop_assert!(calls.iter().map(|c| 52 + c.data.len()).sum::<usize>() <= 128),
            Ok(FromChild::End { outcome, .. }) => prop_assert!(!matches!(outcome, Outcome::TimedOut | Outcome::Crashed)),
            _ => {}
        }
    }
}

#[test]
fn the_bound_fits_the_largest_honest_output() {
    let limits = Limits { output_bytes: 5_200, ..Limits::default() };
    let calls = vec![Call { to: [1; 20], value: [2; 32], data: Vec::new() }; 100];
    let mut out = Vec::new();
    write_end(&mut out, &Outcome::Calls(calls), u32::MAX, true);
    assert!(out.len() <= frame_bound(&limits));
}
