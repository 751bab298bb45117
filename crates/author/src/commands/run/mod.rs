//! `workflow run`: makes one run with real chains. Sends nothing.

mod show;

use anyhow::{Context, bail};
use ditto_evaluator::{Code, Diagnostic, rendered};
use serde::Serialize;

use crate::chain::{following, nodes};
use crate::dry_run::result::DryRun;
use crate::dry_run::simulation::{RunOptions, simulate};
use crate::dry_run::{ScriptRunner, log_notes};
use crate::model::project::Project;
use crate::send::network_override;
use crate::system::println;

#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    run: &'a DryRun,
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    mistakes: Vec<String>,
    diagnostics: Vec<Diagnostic>,
}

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
        let output = Json {
            run: &run,
            warnings: rendered(&run.warnings),
            mistakes: rendered(run.mistakes()),
            diagnostics: run.diagnostics(),
        };
        println!("{}", serde_json::to_string_pretty(&output)?);
    } else {
        show::run(&project, &run);
    }
    // A run that is accepted may still reach a limit, or revert later.
    let reaches_limit = run.has_warning(Code::RunLimit) || run.has_warning(Code::TooManyRounds);
    Ok(run.is_accepted() && !reaches_limit && !run.checked.has_short_deadline)
}
