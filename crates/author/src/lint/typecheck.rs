//! Checks the author's types with TypeScript's own compiler, if the machine has it. The sandbox removes types
//! without checking them, so this check is optional.

use std::path::{Path, PathBuf};

use crate::system;

const CONFIG: &str = "tsconfig.json";
/// Maximum number of lines of errors that are displayed.
const SHOWN: usize = 20;

/// Result of the type check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Types {
    /// No errors.
    Fit,
    /// The compiler's errors.
    Wrong(Vec<String>),
    /// The compiler's errors under a parent directory's configuration, which may be meant for other code.
    WrongInParent(Vec<String>),
    /// Not checked, for this reason.
    Skipped(String),
}

/// Checks the types with the nearest `tsconfig.json` and `tsc`: in the workflow's directory or above it, or else a `tsc` in
/// `PATH`.
#[must_use]
pub(crate) fn check(dir: &Path, script: &Path) -> Types {
    // The compiler runs in this directory, so no path may depend on the current one.
    let dir = match system::entry(dir) {
        Ok(entry) => entry.path,
        Err(error) => return Types::Skipped(format!("{} cannot be read: {error}", dir.display())),
    };
    let Some(config) = dir.ancestors().map(|above| above.join(CONFIG)).find(|path| system::is_file(path)) else {
        return Types::Skipped("there is no tsconfig.json here or in a parent directory".into());
    };
    let Some(tsc) = find(&dir) else {
        return Types::Skipped("there is no tsc on this machine; `npm install --save-dev typescript` brings it".into());
    };
    if config == dir.join(CONFIG) {
        return compile(&tsc, &config, &dir);
    }
    if leaves_out(&tsc, &config, &dir, script) {
        return Types::Skipped(format!("{} does not include the script", config.display()));
    }
    match compile(&tsc, &config, &dir) {
        Types::Wrong(mut lines) => {
            lines.insert(0, format!("with {}:", config.display()));
            Types::WrongInParent(lines)
        }
        other => other,
    }
}

/// Whether the compiler would not look at the script. If it cannot tell, compiling shows why.
fn leaves_out(tsc: &Path, config: &Path, dir: &Path, script: &Path) -> bool {
    // A list of payments has no file.
    let Ok(script) = system::entry(script) else { return true };
    let arguments = ["--listFilesOnly".to_owned(), "--project".to_owned(), config.display().to_string()];
    system::run(tsc, &arguments, dir, "")
        .is_ok_and(|listed| listed.success && !listed.stdout.lines().any(|file| Path::new(file) == script.path))
}

fn compile(tsc: &Path, config: &Path, dir: &Path) -> Types {
    let arguments = ["--noEmit", "--pretty", "false", "--project", &config.to_string_lossy()].map(String::from);
    match system::run(tsc, &arguments, dir, "") {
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
    let local = dir.ancestors().map(|above| above.join("node_modules/.bin/tsc"));
    let global = system::program_dirs().into_iter().map(|dir| dir.join("tsc"));
    local.chain(global).find(|candidate| system::is_file(candidate))
}
