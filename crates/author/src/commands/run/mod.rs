//! `workflow run`: makes one run in the real sandbox, with its real limits and real chains. Sends nothing.

pub(crate) mod show;

use anyhow::{Context, bail};
#[cfg(unix)]
use tracing_subscriber::layer::SubscriberExt;
#[cfg(unix)]
use tracing_subscriber::util::SubscriberInitExt;

use crate::chain::{following, nodes};
#[cfg(not(unix))]
use crate::commands::println;
use crate::model::outcome::WithDiagnostics;
use crate::model::project::Project;
use crate::trial::notes::Notes;
use crate::trial::simulation::{RunOptions, simulate};

/// Runs the workflow, prints the report, and returns whether operators would continue with the result.
///
/// # Errors
/// When nothing ran: the manifest is wrong, or no endpoint answers.
pub async fn run(options: RunOptions) -> anyhow::Result<bool> {
    let notes = Notes::default();
    // Tests may call this several times in one process. Then only the first call's notes are kept.
    #[cfg(unix)]
    tracing_subscriber::registry().with(notes.clone()).try_init().ok();
    let mut project = Project::open(&options.path, &options.overrides)?;
    nodes::apply(&mut project.manifest, &options.rpc)?;
    following::fetch(&mut project).await?;
    if let Some(args) = &options.args {
        if project.declared.is_some() {
            bail!("--args: the calls are declared in workflow.toml, nothing reads arguments");
        }
        project.manifest.args = serde_json::from_str(args).context("--args: not a JSON object")?;
    }
    if let Some(account) = options.account {
        project.manifest.account = Some(account);
    }
    let run = simulate(&project, &options, &notes).await?;
    if options.json {
        let output = WithDiagnostics { report: &run.report, diagnostics: &run.diagnostics() };
        println!("{}", serde_json::to_string_pretty(&output)?);
    } else {
        show::run(&project, &run);
    }
    Ok(run.report.good() && !run.reaches_limit())
}
