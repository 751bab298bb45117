//! The bytes that operations, the SDK and the chain exchange.

mod list;
mod trailer;

use proptest::test_runner::Config;

/// The encodings have few branches, and each mutant runs these cases again.
fn few_cases() -> Config {
    Config { max_shrink_iters: 64, failure_persistence: None, ..Config::with_cases(32) }
}
