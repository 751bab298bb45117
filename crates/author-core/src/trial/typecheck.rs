//! Checks the author's types with TypeScript's own compiler, if the machine has it. The sandbox removes types
//! without checking them, so this is a help and not a requirement.

use std::path::{Path, PathBuf};

use crate::system;

/// Maximum number of lines of errors that are displayed.
const SHOWN: usize = 20;

/// Result of the type check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Types {
    /// No errors.
    Fit,
    /// The compiler's errors.
    Wrong(Vec<String>),
    /// Not checked, for this reason.
    Skipped(String),
}

/// Checks the types in the directory with `tsc`: the project's own, the one of a parent directory, or one in
/// `PATH`.
#[must_use]
pub(crate) fn check(dir: &Path) -> Types {
    if !system::is_file(&dir.join("tsconfig.json")) {
        return Types::Skipped("there is no tsconfig.json here".into());
    }
    let Some(tsc) = find(dir) else {
        return Types::Skipped("there is no tsc on this machine; `npm install --save-dev typescript` brings it".into());
    };
    let arguments = ["--noEmit", "--pretty", "false", "--project", "."].map(String::from);
    match system::run(&tsc, &arguments, dir, "") {
        Err(error) => Types::Skipped(format!("{} cannot be run: {error}", tsc.display())),
        Ok(output) if output.success => Types::Fit,
        Ok(output) => {
            let text = if output.stdout.is_empty() { output.stderr } else { output.stdout };
            let mut lines: Vec<String> = text.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect();
            if lines.is_empty() {
                return Types::Skipped(format!("{} failed without a message", tsc.display()));
            }
            if lines.len() > SHOWN {
                let more = lines.len() - SHOWN;
                lines.truncate(SHOWN);
                lines.push(format!("… and {more} lines more"));
            }
            Types::Wrong(lines)
        }
    }
}

fn find(dir: &Path) -> Option<PathBuf> {
    // The compiler runs in this directory, so its path must not depend on the current one.
    let dir = system::entry(dir).ok()?.path;
    let local = dir.ancestors().map(|above| above.join("node_modules/.bin/tsc"));
    let global = system::program_dirs().into_iter().map(|dir| dir.join("tsc"));
    local.chain(global).find(|candidate| system::is_file(candidate))
}
