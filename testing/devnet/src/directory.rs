//! The directory of a network's configurations, keys, state and logs.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use crate::nodes;
use crate::options::Options;

/// Creates the directory. `true` if it stays after a successful run.
///
/// # Errors
/// When it has an earlier network, or cannot be created.
pub fn prepare(options: &Options) -> anyhow::Result<(PathBuf, bool)> {
    let dir = options.dir.clone().unwrap_or_else(temporary);
    ensure_unused(&dir, has_network(&dir))?;
    std::fs::create_dir_all(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
    // Processes get their files by absolute paths.
    let dir = dir.canonicalize().with_context(|| format!("cannot resolve {}", dir.display()))?;
    Ok((dir, options.keep || options.dir.is_some()))
}

/// Checks the directory of a `--find-limit` search, in which each network gets a subdirectory.
///
/// # Errors
/// When an earlier search left a network there.
pub fn check_for_search(dir: &Path) -> anyhow::Result<()> {
    let mut below = std::fs::read_dir(dir).into_iter().flatten().flatten();
    ensure_unused(dir, below.any(|entry| has_network(&entry.path())))
}

fn ensure_unused(dir: &Path, is_used: bool) -> anyhow::Result<()> {
    ensure!(
        !is_used,
        "{} has an earlier network, and none can be started again. Name another directory with --dir, or delete this one \
         if its network has ended",
        dir.display()
    );
    Ok(())
}

/// Whether nodes have run there: they left state. Other files, such as those of `--setup-only`, do no harm.
fn has_network(dir: &Path) -> bool {
    let has_state = |name: &str| std::fs::read_dir(dir.join(name)).is_ok_and(|mut files| files.next().is_some());
    [nodes::AGGREGATOR, nodes::FIRST_OPERATOR].into_iter().any(has_state)
}

/// A temporary directory that does not exist yet: a search starts several networks, and those that fail keep theirs.
fn temporary() -> PathBuf {
    let first = std::env::temp_dir().join(format!("ditto-devnet-{}", std::process::id()));
    let further = (2_u32..).map(|number| first.with_extension(number.to_string()));
    let free = std::iter::once(first.clone()).chain(further).find(|dir| !dir.exists());
    free.unwrap_or(first)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[test]
    fn a_directory_with_an_earlier_network_is_refused() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("net");
        let options = Options::parse_from(["ditto-devnet", "--dir", &dir.display().to_string()]);
        assert!(prepare(&options).unwrap().1, "a directory that was named stays");
        // A run that ended before its nodes left state can be repeated.
        std::fs::write(dir.join("anvil.log"), "").unwrap();
        std::fs::create_dir(dir.join("operator-0")).unwrap();
        prepare(&options).unwrap();
        check_for_search(home.path()).unwrap();

        std::fs::write(dir.join("operator-0/journal.redb"), "").unwrap();
        let refusal = prepare(&options).unwrap_err().to_string();
        assert!(refusal.contains("has an earlier network") && refusal.contains("--dir"), "{refusal}");
        assert!(check_for_search(home.path()).is_err());
        check_for_search(&dir).unwrap();
    }

    #[test]
    fn a_temporary_directory_stays_if_its_network_stays_up() {
        for (options, expected) in [(vec!["ditto-devnet", "--keep"], true), (vec!["ditto-devnet"], false)] {
            let (dir, stays) = prepare(&Options::parse_from(options)).unwrap();
            assert!(stays == expected && temporary() != dir);
            std::fs::remove_dir(dir).unwrap();
        }
    }
}
