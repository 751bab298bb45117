//! The WebAssembly module of the npm package `@ditto/workflow` (`scripts/module.sh`). On other targets the crate is empty.
//!
//! An instance serves one session, through one of the two exported functions. Each call reads the package's next line, and
//! works until the session needs another one.

#![cfg(target_family = "wasm")]
#![warn(unreachable_pub)]

mod command;
mod network;
mod options;
mod remote;
mod runner;
mod session;

use ditto_author_core::internal::package;

/// Serves a request of the package's actions.
#[unsafe(no_mangle)]
extern "C" fn step() {
    session::serve(|request, channel| Box::pin(async move { package::answer(&request, channel).await }));
}

/// Serves a list of arguments of `ditto-workflow`. Web pages get no code that only this function reaches.
#[unsafe(no_mangle)]
extern "C" fn command() {
    session::serve(|request, channel| Box::pin(command::answer(request, channel)));
}
