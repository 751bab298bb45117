//! The names of an instance's file, service and state directory.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use ditto_config::Layers;
use serde_json::Value;

use super::error::InstanceError;

/// The packages' directory for configuration and keys.
pub(super) const CONFIG_DIR: &str = "/etc/ditto";
/// The parent of the services' state directories.
pub(super) const STATE_ROOT: &str = "/var/lib";
/// With `DynamicUser=`, the state directories are links into this one.
pub(super) const PRIVATE_STATE_ROOT: &str = "/var/lib/private";

/// The kind of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Operator,
    Aggregator,
}

impl Role {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Operator => "operator",
            Self::Aggregator => "aggregator",
        }
    }

    /// The state directory of a machine's first instance.
    #[must_use]
    pub fn default_state_dir(self) -> PathBuf {
        Instance::first(self).state_dir(Path::new(STATE_ROOT))
    }

    /// The tables below `[keys]`. The first key identifies the node.
    pub(super) fn keys(self) -> &'static [&'static str] {
        match self {
            Self::Operator => &["consensus", "signer"],
            Self::Aggregator => &["submitter"],
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Instance {
    pub(super) role: Role,
    /// `None` for the first instance.
    pub(super) name: Option<String>,
}

impl Instance {
    pub(super) fn first(role: Role) -> Self {
        Self { role, name: None }
    }

    /// The inverse of [`Self::stem`].
    pub(super) fn from_stem(role: Role, stem: &str) -> Option<Self> {
        match stem.strip_prefix(role.name())? {
            "" => Some(Self::first(role)),
            suffix => Some(Self { role, name: Some(suffix.strip_prefix('-')?.to_owned()) }),
        }
    }

    pub(super) fn from_file(role: Role, file: &Path) -> Option<Self> {
        Self::from_stem(role, file.file_name()?.to_str()?.strip_suffix(".toml")?)
    }

    /// The instances that have a file in `directory`, sorted by name.
    pub(super) fn all(role: Role, directory: &Path) -> Result<Vec<Self>, InstanceError> {
        let files = files_in(directory, "toml")?;
        let mut all: Vec<Self> = files.iter().filter_map(|file| Self::from_file(role, file)).collect();
        all.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(all)
    }

    /// Such as `operator-base`.
    pub(super) fn stem(&self) -> String {
        self.joined('-')
    }

    /// Such as `ditto-operator@base`.
    pub(super) fn service(&self) -> String {
        format!("ditto-{}", self.joined('@'))
    }

    pub(super) fn file(&self, directory: &Path) -> PathBuf {
        directory.join(format!("{}.toml", self.stem()))
    }

    pub(super) fn state_dir(&self, root: &Path) -> PathBuf {
        root.join(format!("ditto-{}", self.stem()))
    }

    fn joined(&self, separator: char) -> String {
        match &self.name {
            Some(name) => format!("{}{separator}{name}", self.role.name()),
            None => self.role.name().to_owned(),
        }
    }
}

/// The command that runs as the service with this journal, for advice in messages.
#[must_use]
pub fn as_service(journal: &Path) -> String {
    let name = || journal.parent()?.file_name()?.to_str()?.strip_prefix("ditto-operator-");
    match name() {
        Some(name) => format!("ditto-operator-as-service @{name}"),
        None => "ditto-operator-as-service".to_owned(),
    }
}

pub(super) fn is_config_dir(directory: &Path) -> bool {
    let packaged = Path::new(CONFIG_DIR);
    directory == packaged || packaged.canonicalize().is_ok_and(|real| directory.canonicalize().ok() == Some(real))
}

/// The files with this extension, sorted by name. A missing directory has none.
pub(super) fn files_in(directory: &Path, extension: &str) -> Result<Vec<PathBuf>, InstanceError> {
    let entries = match directory.read_dir() {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(InstanceError::reading(directory))?,
    };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|file| file.extension().is_some_and(|found| found == extension));
    files.sort();
    Ok(files)
}

/// Reads a file alone, without variables or defaults.
pub(super) fn read(file: &Path) -> Result<Layers, InstanceError> {
    let mut layers = Layers::new();
    layers.file(file)?;
    Ok(layers)
}

pub(super) fn text<'a>(layers: &'a Layers, key: &str) -> Option<&'a str> {
    layers.get(key).and_then(Value::as_str)
}

/// The target chain's id and its AttestationCenter, in lower case. They identify a network.
pub(super) fn network_of(layers: &Layers) -> Option<(String, String)> {
    let target = layers.get("network.target_chain").map(Value::to_string);
    // With a preset, the file need not name its target chain.
    target.into_iter().chain(layers.names_in("chains")).find_map(|chain| {
        let center = text(layers, &format!("chains.{chain}.contracts.attestation_center"))?;
        Some((chain, center.to_lowercase()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_names_the_instance_of_the_journal() {
        let advice = |journal| as_service(Path::new(journal));
        assert_eq!(advice("/var/lib/ditto-operator/journal.redb"), "ditto-operator-as-service");
        assert_eq!(advice("/var/lib/ditto-operator-op-main/journal.redb"), "ditto-operator-as-service @op-main");
    }
}
