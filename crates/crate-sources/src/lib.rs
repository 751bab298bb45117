//! Gives build scripts the files of a published crate.
//!
//! The sandbox needs files that two crates ship but do not export: the JavaScript engine's sources, and the data for
//! ENS names. Cargo downloads and unpacks every dependency before it runs a build script, but does not tell the script
//! where. This crate finds the directory, and checks the files against a pinned hash because they decide the results
//! that operators sign.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use sha2::{Digest, Sha256};

/// Names the output directory of `cargo vendor`, for builds that do not use Cargo's registry cache.
pub const VENDOR_DIR: &str = "DITTO_VENDOR_DIR";

/// The files that a build script reads from one crate. The crate must be a dependency, so that Cargo unpacks it.
#[derive(Debug, Clone, Copy)]
pub struct Package {
    /// The crate's name in the registry.
    pub name: &'static str,
    /// Its exact version.
    pub version: &'static str,
    /// Files and directories, relative to the crate's root.
    pub paths: &'static [&'static str],
    /// SHA-256 over the names and contents of those files, in hexadecimal. The error for a wrong hash shows the actual one.
    pub sha256: &'static str,
}

/// Why a crate's files cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// No candidate directory exists.
    #[error("cannot find the sources of {package} in {}; after `cargo vendor`, set {VENDOR_DIR} to its output directory", searched.display())]
    NotFound {
        /// Name and version.
        package: String,
        /// The directory that was searched.
        searched: PathBuf,
    },
    /// The files differ from the pinned ones.
    #[error("the files in {} have the hash {actual}, not the pinned {expected}; delete the directory to have Cargo unpack it again", directory.display())]
    Modified {
        /// The crate's root.
        directory: PathBuf,
        /// The pinned hash.
        expected: &'static str,
        /// The hash of the files on disk.
        actual: String,
    },
    /// A file or directory is unreadable.
    #[error("cannot read {}: {source}", path.display())]
    Read {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
}

impl Package {
    /// Returns the crate's root directory, after checking its files.
    pub fn locate(&self) -> Result<PathBuf, Error> {
        println!("cargo:rerun-if-env-changed={VENDOR_DIR}");
        match env::var_os(VENDOR_DIR) {
            Some(vendor) => self.locate_in_vendor(Path::new(&vendor)),
            None => {
                let default = || env::home_dir().unwrap_or_default().join(".cargo");
                self.locate_in_cache(&env::var_os("CARGO_HOME").map_or_else(default, PathBuf::from))
            }
        }
    }

    /// Lists the files under [`Self::paths`] in sorted order, relative to the crate's root.
    pub fn files(&self, root: &Path) -> Result<Vec<PathBuf>, Error> {
        let mut pending: Vec<PathBuf> = self.paths.iter().map(PathBuf::from).collect();
        let mut files = Vec::new();
        while let Some(relative) = pending.pop() {
            let path = root.join(&relative);
            if !path.is_dir() {
                files.push(relative);
                continue;
            }
            let unreadable = |source| Error::Read { path: path.clone(), source };
            for entry in fs::read_dir(&path).map_err(unreadable)? {
                pending.push(relative.join(entry.map_err(unreadable)?.file_name()));
            }
        }
        files.sort();
        Ok(files)
    }

    fn directory_name(&self) -> String {
        format!("{}-{}", self.name, self.version)
    }

    /// `cargo vendor` adds the version to a directory's name only on request, or if it has two versions of the crate.
    fn locate_in_vendor(&self, vendor: &Path) -> Result<PathBuf, Error> {
        self.first_intact(vendor, [vendor.join(self.directory_name()), vendor.join(self.name)])
    }

    /// Cargo keeps one directory for each registry or mirror.
    fn locate_in_cache(&self, cargo_home: &Path) -> Result<PathBuf, Error> {
        let sources = cargo_home.join("registry/src");
        let registries = fs::read_dir(&sources).into_iter().flatten().flatten();
        self.first_intact(&sources, registries.map(|registry| registry.path().join(self.directory_name())))
    }

    fn first_intact(&self, searched: &Path, candidates: impl IntoIterator<Item = PathBuf>) -> Result<PathBuf, Error> {
        let mut error = Error::NotFound { package: self.directory_name(), searched: searched.to_owned() };
        for directory in candidates.into_iter().filter(|candidate| candidate.is_dir()) {
            match self.hash(&directory) {
                Ok(actual) if actual == self.sha256 => return Ok(directory),
                Ok(actual) => error = Error::Modified { directory, expected: self.sha256, actual },
                Err(unreadable) => error = unreadable,
            }
        }
        Err(error)
    }

    fn hash(&self, root: &Path) -> Result<String, Error> {
        let mut hash = Sha256::new();
        for relative in self.files(root)? {
            let path = root.join(&relative);
            let content = fs::read(&path).map_err(|source| Error::Read { path, source })?;
            hash.update(format!("{} {}\n", relative.display(), content.len()));
            hash.update(content);
        }
        Ok(hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect())
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const PACKAGE: Package = Package {
        name: "example",
        version: "1.0.0",
        paths: &["src"],
        // printf 'src/lib.rs 2\nok' | sha256sum
        sha256: "339d5f48d22362bd88324799d1b36a15fba25444501a659ca2fe9e9a268a9102",
    };

    fn unpack(root: PathBuf, content: &str) -> PathBuf {
        fs::create_dir_all(root.join("src")).unwrap();
        fs::write(root.join("src/lib.rs"), content).unwrap();
        root
    }

    #[test]
    fn finds_the_intact_copy_among_several_registries() {
        let home = tempfile::tempdir().unwrap();
        unpack(home.path().join("registry/src/a/example-1.0.0"), "edited");
        let intact = unpack(home.path().join("registry/src/b/example-1.0.0"), "ok");
        assert_eq!(PACKAGE.locate_in_cache(home.path()).unwrap(), intact);
    }

    #[test]
    fn finds_a_vendored_copy_with_or_without_its_version() {
        for name in ["example", "example-1.0.0"] {
            let vendor = tempfile::tempdir().unwrap();
            let root = unpack(vendor.path().join(name), "ok");
            assert_eq!(PACKAGE.locate_in_vendor(vendor.path()).unwrap(), root);
        }
    }

    #[test]
    fn refuses_an_edited_or_added_file() {
        let vendor = tempfile::tempdir().unwrap();
        unpack(vendor.path().join("example"), "ko");
        assert_matches!(PACKAGE.locate_in_vendor(vendor.path()), Err(Error::Modified { .. }));

        let root = unpack(vendor.path().join("example"), "ok");
        fs::write(root.join("src/extra.rs"), "").unwrap();
        assert_matches!(PACKAGE.locate_in_vendor(vendor.path()), Err(Error::Modified { .. }));
    }

    #[test]
    fn a_missing_package_names_the_variable() {
        let home = tempfile::tempdir().unwrap();
        let message = PACKAGE.locate_in_cache(home.path()).unwrap_err().to_string();
        assert!(message.contains("example-1.0.0") && message.contains(VENDOR_DIR), "{message}");
    }
}
