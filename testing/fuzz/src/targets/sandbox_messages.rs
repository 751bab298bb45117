//! Reads a child's messages as the host does: any bytes, split anywhere.
use ditto_sandbox::fuzz_api::{self, FromChild};
use ditto_sandbox::{Call, Limits, Outcome};

fn limits() -> Limits {
    Limits { output_bytes: 256, read_request_bytes: 64, log_line_bytes: 32, ..Limits::default() }
}

pub(super) fn examples() -> Vec<Vec<u8>> {
    let mut all = vec![7];
    let (mut read, mut log) = (vec![3], vec![255]);
    fuzz_api::write_read(&mut read, 31337, 0, "eth_call", "[]");
    fuzz_api::write_log(&mut log, "a line");
    let mut seeds = vec![read, log];
    for outcome in [
        Outcome::Calls(vec![Call { to: [1; 20], value: [2; 32], data: vec![3; 9] }]),
        Outcome::Threw { message: "why".into(), line: Some(3) },
        Outcome::UnsupportedChain { id: 5 },
        Outcome::ForbiddenImport { specifier: "node:fs".into() },
        Outcome::NothingToDo,
    ] {
        fuzz_api::write_end(&mut all, &outcome, 1, matches!(outcome, Outcome::NothingToDo));
    }
    fuzz_api::write_again(&mut all);
    seeds.push(all);
    seeds
}

pub(super) fn run(data: &[u8]) {
    let Some((cut, stream)) = data.split_first() else { return };
    let limits = limits();
    let bound = fuzz_api::frame_bound(&limits);
    for (tag, payload) in fuzz_api::frames(stream.chunks(usize::from(*cut) + 1), bound) {
        assert!(payload.len() < bound);
        check(tag, &payload, &limits);
    }
}

fn check(tag: u8, payload: &[u8], limits: &Limits) {
    let Some(message) = fuzz_api::from_child(tag, payload, limits) else { return };
    let mut again = Vec::new();
    match &message {
        FromChild::Read { chain_id, consumed, method, params } => {
            assert!(method.len() + params.len() <= limits.read_request_bytes as usize);
            fuzz_api::write_read(&mut again, *chain_id, *consumed, method, params);
        }
        FromChild::Log(line) => {
            // Each invalid byte of UTF-8 is replaced by at most three bytes.
            assert!(line.len() <= 3 * limits.log_line_bytes as usize);
            return;
        }
        FromChild::End { outcome, consumed, stays } => {
            assert!(!matches!(outcome, Outcome::TimedOut | Outcome::Crashed), "only the host can report this outcome");
            if let Outcome::Calls(calls) = outcome {
                assert!(calls.iter().map(|call| 52 + call.data.len()).sum::<usize>() <= limits.output_bytes as usize);
            }
            fuzz_api::write_end(&mut again, outcome, *consumed, *stays);
        }
        FromChild::Again => fuzz_api::write_again(&mut again),
        FromChild::ReadsOnly => fuzz_api::write_reads_only(&mut again),
        FromChild::JavaScript(text) => fuzz_api::write_javascript(&mut again, text),
    }
    // A decoded message has the same meaning when it is encoded and decoded again.
    let (tag, payload) = fuzz_api::frames([&again[..]], usize::MAX).pop().unwrap_or_default();
    let bound = Limits { output_bytes: u32::MAX, read_request_bytes: u32::MAX, ..limits.clone() };
    assert_eq!(fuzz_api::from_child(tag, &payload, &bound).as_ref(), Some(&message));
}
