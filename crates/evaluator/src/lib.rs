//! Decides a workflow's run. Operators, verifiers and the authors' tools all call these steps, so they agree.
//!
//! ```text
//!   History ─► past ─► due ─► Owed ─► script ─► evaluate ─► operation, or a Refusal
//!                                       ▲          │ ▲
//!                              fewer events ───────┘ └─ Simulator
//! ```
//!
//! 1. `due` decides whether a workflow is due at a pin, and with which events. It reads the chains through
//!    `History`.
//! 2. `build` turns the script's outcome into the operation. It tries calls through `Simulator`, and runs the script
//!    again through `Script` if a run's events do not fit one operation.
//!
//! A run that needs several operations keeps its progress on the chain, in each operation's `Trailer`. The crate has no
//! state, clock or I/O of its own, and compiles to WebAssembly. `docs/spec/protocol.md` specifies its rules.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]
// Callers name concrete types, whose futures show whether they are `Send`.
#![allow(async_fn_in_trait)]

mod build;
mod call_data;
mod cursor;
mod diagnostic;
mod due;
mod limits;
mod list;
mod owed;
mod refusal;
mod trailer;

pub use build::failures::lacks_funds;
pub use build::fee_cap::lone_gas;
pub use build::simulator::{Script, Simulator, item_meter_call, may_return_false};
pub use build::{Built, Evaluation, Evaluator, Pricing, Ran, Run, without_script};
pub use call_data::read_call_data;
pub use cursor::{Cursor, Position};
pub use diagnostic::{Code, Diagnostic, Join, Severity, rendered};
pub use due::attempts::{
    MAX_BACKOFF_PERIODS, is_attempt, is_attempt_after, is_continued, last_chance, last_prompt_slot, open_slots,
};
pub use due::expiry::{LONGEST_WAIT_DAYS, lateness, waits_long};
pub use due::history::{Executed, Execution, History, Unknown, outcome_in};
pub use due::lineage::predecessors;
pub use due::overlap::{Window, Windows, overlapping_attempts};
pub use due::past::{Past, walk_run};
pub use due::reverts::{MOST_REVERTS, pause_ends, suspending_reverts};
pub use due::{AtSlot, Decided, Fired, NotDue, Stop, all_fired, pace};
pub use limits::{amounts, totals_after};
pub use list::{Item, Key, List, MAX_ITEMS};
pub use owed::{Owed, Progress};
pub use refusal::Refusal;
pub use trailer::{Failure, Narrowing, Part, Skipped, Spent, Trailer};
