//! `workflow run`: makes one run with real chains. Sends nothing.

mod show;

use anyhow::{Context, bail};

use crate::chain::{following, nodes};
use crate::model::outcome::WithDiagnostics;
use crate::model::project::Project;
use crate::send::network_override;
use crate::system::println;
use crate::trial::simulation::{RunOptions, simulate};
use crate::trial::{ScriptRunner, log_notes};

/// Runs the workflow, prints the report, and returns whether operators would continue with the result.
///
/// # Errors
/// When nothing ran: the manifest is wrong, or no endpoint answers.
pub(crate) async fn run(options: RunOptions) -> anyhow::Result<bool> {
    let notes = log_notes::collect();
    let mut project = Project::open(&options.path, &options.overrides)?;
    if let Some(file) = &options.network {
        network_override::apply(&mut project.manifest, file, &options.rpc).await?;
    }
    nodes::apply(&mut project.manifest, &options.rpc)?;
    if let Some(account) = options.account {
        project.set_account(account)?;
    }
    following::fetch(&mut project).await?;
    if let Some(args) = &options.args {
        if project.declared.is_some() {
            bail!("--args: the calls are declared in workflow.toml, nothing reads arguments");
        }
        project.manifest.args = serde_json::from_str(args).context("--args: not a JSON object")?;
    }
    let run = simulate::<ScriptRunner>(&project, &options, &notes).await?;
    if options.json {
        let output = WithDiagnostics { report: &run.report, diagnostics: &run.diagnostics() };
        println!("{}", serde_json::to_string_pretty(&output)?);
    } else {
        show::run(&project, &run);
    }
    Ok(run.report.good() && !run.reaches_limit())
}
