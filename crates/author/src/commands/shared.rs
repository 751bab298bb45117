//! `workflow new`, `check` and `run`, with this program's runner of scripts and its copy of the package.

use std::path::PathBuf;

use clap::Args;

use crate::commands::check::{self, CheckOptions};
use crate::commands::scaffold::{self, NewOptions};
use crate::commands::{package_copy, run};
use crate::model::project::Project;
use crate::send::network_override;
use crate::trial::ScriptRunner;
use crate::trial::log_notes;
use crate::trial::simulation::RunOptions;

#[derive(Args, Default)]
pub(super) struct NetworkFlag {
    /// Run on the network of this file instead of the manifest's: a workflow's directory, or a node's configuration
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
}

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
    check::run::<ScriptRunner>(options)
}

/// Runs the workflow, prints the report, and returns whether operators would continue with the result.
///
/// # Errors
/// When nothing ran: the manifest is wrong, or no endpoint answers.
pub async fn run(options: RunOptions) -> anyhow::Result<bool> {
    run_with(options, &NetworkFlag::default()).await
}

/// As [`run()`], with the flag that was added later.
pub(super) async fn run_with(options: RunOptions, flag: &NetworkFlag) -> anyhow::Result<bool> {
    let notes = log_notes::collect();
    let mut project = Project::open(&options.path, &options.overrides)?;
    if let Some(file) = &flag.network {
        network_override::apply(&mut project.manifest, file, &options.rpc).await?;
    }
    run::run::<ScriptRunner>(project, options, &notes).await
}
