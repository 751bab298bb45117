//! The WebAssembly module of the npm package `@ditto/workflow` (`scripts/module.sh`). On other targets the crate is empty.
//!
//! An instance serves one session, through one of the two exported functions. Each call reads the package's next line, and
//! works until the session needs another one.
//!
//! The package's command, `ditto-workflow`, compiles and runs scripts outside the sandbox. It enforces the
//! limits on reads, calls, logs and code size. It cannot trace calls, so it does not show the calls that an account has
//! scheduled at a `DittoEntryPoint`. It also does not show what operators watch while a workflow sleeps.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![cfg(target_family = "wasm")]
#![warn(unreachable_pub)]

mod command;
mod session;

use ditto_author::{Channel, answer};
use ditto_host::finish_task;

/// Serves a request of the package's actions.
#[unsafe(no_mangle)]
extern "C" fn step() {
    session::serve(|request, channel| Box::pin(async move { answer(&request, channel).await }), Channel::receive);
}

/// Runs `ditto-workflow`. Web pages get no code that only this function reaches.
#[unsafe(no_mangle)]
extern "C" fn command() {
    session::serve(|_, _| Box::pin(command::answer()), |_, line| finish_task(line));
}
