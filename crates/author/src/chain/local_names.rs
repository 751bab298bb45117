//! Reads names from the author's own files: the name of a published workflow, and those of its events and functions.
//!
//! The registry contains only ids and hashes. A publication includes its name, unless it is old or has no room. For
//! those, and for the names in triggers, this module reads the manifests near the current directory.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use ditto_host::Untrusted;

use crate::chain::locate::NetworkFlags;
use crate::chain::published::Registered;
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::project::MANIFEST;

/// Maximum number of manifests that are read.
const MANIFESTS: usize = 200;
/// Maximum number of characters of a name that are shown, because a publisher can write anything.
const SHOWN: usize = 60;

/// The names of workflows, events and functions in nearby manifests.
#[derive(Clone, Debug, Default)]
pub(crate) struct LocalNames {
    /// The signatures, including common ones.
    pub known: Decoder,
    names: HashMap<Address, String>,
}

impl LocalNames {
    /// Only the common signatures.
    #[must_use]
    pub(crate) fn nothing() -> Self {
        Self { known: Decoder::standard(), names: HashMap::new() }
    }

    /// Reads the manifests in the given or current directory, in its subdirectories, and in those next to it.
    #[must_use]
    pub(crate) fn of(flags: &NetworkFlags) -> Self {
        let named = flags.network.as_deref().filter(|path| path.is_dir() || path.ends_with(MANIFEST));
        let here = match named {
            Some(path) if path.is_dir() => path,
            Some(file) => file.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new(".")),
            None => Path::new("."),
        };
        Self::around(here)
    }

    /// Reads the manifests near a workflow's directory.
    #[must_use]
    pub(crate) fn around(here: &Path) -> Self {
        let mut nearby = Self::nothing();
        let mut candidates = vec![here.to_owned()];
        candidates.extend(directories(here));
        // Only directories next to a workflow are likely to contain other workflows.
        if here.join(MANIFEST).is_file()
            && let Ok(absolute) = here.canonicalize()
        {
            candidates.extend(absolute.parent().into_iter().flat_map(directories));
        }
        for candidate in candidates.into_iter().take(MANIFESTS) {
            let path = candidate.join(MANIFEST);
            if !path.is_file() {
                continue;
            }
            // An invalid manifest only lacks its names.
            let Ok(manifest) = Manifest::load(&path, &[]) else { continue };
            let manifest = manifest.value;
            nearby.known.learn_triggers(&manifest);
            if let Some(account) = manifest.account {
                nearby.names.entry(manifest.session_key(account)).or_insert(manifest.name);
            }
        }
        nearby
    }

    /// The author's name for a workflow.
    #[must_use]
    pub(crate) fn name(&self, found: &Registered) -> Option<String> {
        let published = found.options().name;
        let name = if published.is_empty() { self.names.get(&found.workflow.sessionKey)?.clone() } else { published };
        Some(Untrusted(name).shortened(SHOWN))
    }
}

fn directories(path: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    let mut found: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(|path| path.is_dir()).collect();
    found.sort();
    found
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load, twice};

    #[test]
    fn a_workflow_has_the_name_that_it_carries_or_that_a_file_near_by_gives_it() {
        let directory = tempfile::tempdir().unwrap();
        for name in ["rent", "savings"] {
            fs::create_dir(directory.path().join(name)).unwrap();
            let text = GOOD.replace("top-up", name);
            fs::write(directory.path().join(name).join(MANIFEST), text).unwrap();
        }
        let manifest = load(&GOOD.replace("top-up", "savings")).unwrap();
        let mut found = twice();
        found.workflow.sessionKey = manifest.session_key(manifest.account.unwrap());
        for candidate in [directory.path().to_owned(), directory.path().join("rent")] {
            assert_eq!(
                LocalNames::around(&candidate).name(&found).as_deref(),
                Some("savings"),
                "{}",
                candidate.display()
            );
        }
        assert_eq!(LocalNames::nothing().name(&found), None);
        found.workflow.args = br#"{"$ditto":{"name":"holiday\u001b[2J"}}"#.to_vec().into();
        assert_eq!(LocalNames::nothing().name(&found).as_deref(), Some("holiday\u{fffd}[2J"));
    }
}
