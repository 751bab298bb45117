//! `workflow build`: writes the single file that is published, and prints its content hash.

use std::fs;
use std::path::PathBuf;

use alloy::primitives::{B256, keccak256};
use anstream::println;
use anyhow::{Context, bail};
use clap::Args;
use ditto_sandbox::{Edition, Limits, compile_module_of};
use serde_json::json;

use super::explain::{Facts, explain};
use super::manifest::Form;
use super::project::Project;
use super::publication::MAX_CODE;
use super::units::{bytes, counted};
use ditto_core::terminal::{DIM, GOOD};

#[derive(Args)]
pub struct BuildOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// File to write. Default: one in `dist/` in the workflow's directory
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// Print path, size and hash as JSON
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest, such as `publish=compiled`. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = super::pair)]
    pub overrides: Vec<(String, String)>,
}

/// The SDK edition that authors target: the newest. `run` and `publish` report the features that are missing on a
/// network with an earlier edition.
pub const EDITION: Edition = Edition::Three;

/// The code in its published form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Built {
    /// The code's bytes: UTF-8 for a script.
    pub code: Vec<u8>,
    /// keccak256 of the bytes. Operators find and check the code by it.
    pub hash: B256,
    /// Size of the compiled script in bytes; 0 for declared calls.
    pub compiled_bytes: usize,
}

/// Compiles the code and converts it into the published form.
///
/// # Errors
/// When the code does not compile or is too large. The error gives the problem, its location and the fix.
pub fn build(project: &Project) -> anyhow::Result<Built> {
    if let Some(declared) = &project.declared {
        return Ok(Built { code: declared.code.clone(), hash: project.code_hash(), compiled_bytes: 0 });
    }
    if let Some(problem) = &project.unjoined {
        bail!("{problem}");
    }
    let limits = Limits::default();
    let compile = |code: &str| compile_module_of(EDITION, code, limits.code_nesting);
    let compiled = match compile(&project.code) {
        Ok(compiled) => compiled,
        Err(outcome) => {
            let wall = std::time::Duration::ZERO;
            let facts = Facts {
                code: &project.code,
                args: &project.manifest.args,
                limits: &limits,
                wall,
                reads: &[],
                notes: &[],
            };
            let Some(explanation) = explain(&outcome, &facts) else { bail!("the code does not compile") };
            let shown = |line| project.excerpt(line, explanation.columns.clone());
            let location = explanation.line.map(shown).unwrap_or_default();
            bail!("{}\n{location}{}", explanation.headline, explanation.advice);
        }
    };
    let compiled_bytes = compiled.len();
    let code = match project.manifest.publish {
        Form::Source => project.code.clone(),
        Form::Compiled => {
            // Operators compile the published code again. JavaScript has the same meaning as TypeScript except for
            // a few rare expressions (`a < b > (c)`), which compiled code must not contain.
            if compile(&compiled).as_ref() != Ok(&compiled) {
                bail!("this code changes its meaning when it is compiled twice; set `publish = \"source\"`");
            }
            compiled
        }
    };
    if code.len() > MAX_CODE {
        let remedy = match project.is_library(1) {
            true => "import fewer names of the libraries, or their single modules, such as \"lodash/chunk\"",
            false => "`publish = \"compiled\"` makes it smaller",
        };
        bail!("the code has {} bytes, the registry takes {MAX_CODE}; {remedy}", code.len());
    }
    Ok(Built { hash: keccak256(&code), code: code.into_bytes(), compiled_bytes })
}

/// Builds the workflow, writes the file and prints the result.
///
/// # Errors
/// As [`build`], or when the file cannot be written.
pub fn run(options: &BuildOptions) -> anyhow::Result<()> {
    let project = Project::open(&options.path, &options.overrides)?;
    project.has_own_code()?;
    let built = build(&project)?;
    let (ending, form) = match (&project.declared, project.manifest.publish) {
        (Some(_), _) => ("calls", json!("calls")),
        (None, form @ Form::Source) => ("ts", json!(form)),
        (None, form @ Form::Compiled) => ("js", json!(form)),
    };
    let out = options.out.clone().unwrap_or_else(|| project.dir.join("dist").join(format!("workflow.{ending}")));
    if let Some(dir) = out.parent() {
        fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
    }
    fs::write(&out, &built.code).with_context(|| format!("cannot write {}", out.display()))?;
    if options.json {
        let output = json!({ "file": out, "bytes": built.code.len(), "code_hash": built.hash, "form": form });
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    println!("{GOOD}built{GOOD:#} {}", out.display());
    println!("  {DIM}hash{DIM:#}  {}", built.hash);
    let compiled = match (&project.declared, project.manifest.publish) {
        (Some(declared), _) => format!(", {} as operators make them", counted(declared.calls.len(), "call")),
        (None, Form::Source) => format!(", as it is written; {} when compiled", bytes(built.compiled_bytes as u64)),
        (None, Form::Compiled) => ", compiled".into(),
    };
    println!("  {DIM}size{DIM:#}  {}{compiled}", bytes(built.code.len() as u64));
    Ok(())
}
