//! Lines of text that several commands print.

use std::fmt::Display;

use alloy::primitives::B256;
use ditto_host::terminal::{DIM, GOOD, WARNING, hanging};
use ditto_tx::sender::Intent;

use crate::system::println;

/// Lists the transactions that a command is about to send.
pub(super) fn print_steps(steps: &[Intent]) {
    for step in steps {
        println!("  {WARNING}send{WARNING:#}     {}", step.what);
    }
}

pub(super) fn print_warnings(warnings: impl IntoIterator<Item = impl Display>) {
    for warning in warnings {
        println!("  {WARNING}warning{WARNING:#}  {}", hanging(&warning.to_string(), 11));
    }
}

pub(super) fn print_sent(step: &Intent, hash: B256) {
    println!("  {GOOD}done{GOOD:#}  {}  {hash}", step.what);
}

pub(super) fn print_dry_run() {
    println!("\n{DIM}nothing was sent (--dry-run){DIM:#}");
}
