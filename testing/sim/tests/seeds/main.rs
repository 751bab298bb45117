//! Runs two short seeds twice each; `make sim` runs more.
#![allow(clippy::unwrap_used)]

use std::process::Command;

#[test]
fn equal_seeds_give_equal_runs_that_keep_to_the_invariants() {
    let run = Command::new(env!("CARGO_BIN_EXE_ditto-sim"))
        .args(["--from", "5", "--seeds", "2", "--twice", "2"])
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success() && text.contains(" 0 failed"), "{text}");
}
