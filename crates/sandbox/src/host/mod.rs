//! The host's side: worker threads, each with a zygote, each polling its children.
//!
//! `pool` has the workers and their queue, `worker` is their loop, `run` one child's state and protocol,
//! `link` the zygote's process, `template` a process that has compiled one workflow, `templates` all of those,
//! `code_cache` has compiled code for runs without one,
//! `greeting` identifies a template's forks, `wake` interrupts a worker's poll, and `meter` has the metrics.

mod code_cache;
pub(crate) mod fuzz_api;
mod greeting;
mod link;
mod meter;
mod pool;
mod run;
mod scheduling;
mod spare;
mod template;
mod templates;
mod wake;
mod worker;

pub use meter::describe_metrics;
pub use pool::Busy;
pub(crate) use pool::Pool;
pub(crate) use run::Queued;
