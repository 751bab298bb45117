//! Compiles a workflow's code into the single file that is published.

use alloy::primitives::{B256, keccak256};
use anyhow::bail;
use ditto_sandbox_api::limits::Limits;

use crate::dry_run::explain::{Facts, explain};
use crate::model::manifest::Form;
use crate::model::project::{MAX_CODE, Project};
use crate::system::{IS_NATIVE, compile_module};

/// The code in its published form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Built {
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
pub(crate) fn build(project: &Project) -> anyhow::Result<Built> {
    if let Some(declared) = &project.declared {
        return Ok(Built { code: declared.code.clone(), hash: project.code_hash(), compiled_bytes: 0 });
    }
    if let Some(problem) = &project.unjoined {
        bail!("{problem}");
    }
    let limits = Limits::default();
    let compile = |code: &str| compile_module(code, limits.code_nesting);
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
            let location = explanation.line.map_or_default(shown);
            bail!("{}\n{location}{}", explanation.headline, explanation.advice);
        }
    };
    let compiled_bytes = compiled.len();
    let code = match project.manifest.publish {
        Form::Source => project.code.clone(),
        // Another compiler would give another hash.
        Form::Compiled if !IS_NATIVE => {
            bail!("`publish`: only ditto-operator can publish compiled code; remove the key")
        }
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
        let remedy = if project.is_library(1) {
            "import fewer names of the libraries, or their single modules, such as \"lodash/chunk\""
        } else {
            "`publish = \"compiled\"` makes it smaller"
        };
        bail!("the code has {} bytes, the registry takes {MAX_CODE}; {remedy}", code.len());
    }
    Ok(Built { hash: keccak256(&code), code: code.into_bytes(), compiled_bytes })
}
