//! `workflow new`, `check` and `run`, which the npm package also has. Here they use the operators' sandbox.

use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use crate::commands::check::{self, CheckOptions};
use crate::commands::scaffold::{self, NewOptions};
use crate::commands::{package_copy, run};
use crate::trial::log_notes::LogNotes;
use crate::trial::notes::Notes;
use crate::trial::sandbox::SandboxRunner;
use crate::trial::simulation::RunOptions;

/// Creates a workflow's directory.
///
/// # Errors
/// When the directory is not empty or cannot be written.
pub fn new(options: &NewOptions) -> anyhow::Result<()> {
    scaffold::new(options, package_copy::write)
}

/// Runs and prints all checks, and returns whether none failed.
///
/// # Errors
/// When there is no workflow to check, or its manifest cannot be read.
pub fn check(options: &CheckOptions) -> anyhow::Result<bool> {
    check::run::<SandboxRunner>(options)
}

/// Runs the workflow, prints the report, and returns whether operators would continue with the result.
///
/// # Errors
/// When nothing ran: the manifest is wrong, or no endpoint answers.
pub async fn run(options: RunOptions) -> anyhow::Result<bool> {
    let notes = Notes::default();
    // Tests may call this several times in one process. Then only the first call's notes are kept.
    tracing_subscriber::registry().with(LogNotes(notes.clone())).try_init().ok();
    run::run::<SandboxRunner>(options, &notes).await
}
