//! Finds scripts that cannot finish in time at a remote endpoint, because too many of their reads wait for each other.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_sandbox_api::limits::Limits;

/// The round trip to a provider's endpoint, which many operators use.
const ROUND_TRIP_MS: u64 = 100;
/// The part of the time limit that is left to the script itself.
const COMPUTING_MS: u64 = 200;

/// The error for a run whose reads take this many round trips, one after another.
pub(crate) fn check(rounds: u32) -> Option<Diagnostic> {
    let limit_ms = Limits::default().wall_ms;
    let most = (limit_ms - COMPUTING_MS) / ROUND_TRIP_MS;
    if u64::from(rounds) <= most {
        return None;
    }
    let message = format!(
        "the script waits for {rounds} rounds of reads, one after another, so it times out where an operator's endpoint is \
         {ROUND_TRIP_MS} ms away. Its {limit_ms} ms suffice for {most} rounds"
    );
    let remedy = "Do not `await` a read inside a loop: use one `multicall`, or `await Promise.all(list.map(…))`";
    Some(Code::TooManyRounds.error(message).with("rounds", rounds).remedy(Join::Sentence, remedy))
}
