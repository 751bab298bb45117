//! The harness, and sandboxes with this package's `ditto-zygote`, whose path cargo tells only this package's tests.

pub use ditto_harness::sandbox::*;
use ditto_sandbox::{Sandbox, SandboxConfig};

pub fn config(workers: usize) -> SandboxConfig {
    SandboxConfig { workers, program: Some(env!("CARGO_BIN_EXE_ditto-zygote").into()), ..SandboxConfig::default() }
}

pub fn sandbox(workers: usize) -> Sandbox {
    Sandbox::start(config(workers)).expect("the sandbox starts")
}
