//! Gives a systemd service the keys and the state that its configuration names.
//!
//! A service cannot read `/etc/ditto`, and a unit cannot know which files a configuration names. So the unit first runs
//! [`Service::copy_files`] as root, and the node reads the copies. It gets no other instance's keys.

use std::env;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};

use ditto_config::{ConfigError, Layers, Origin};
use ditto_host::exposed::shown;
use ditto_host::journald::print_warning;
use ditto_keys::keystore;
use serde_json::json;
use zeroize::Zeroizing;

use super::error::InstanceError;
use super::layout::{CONFIG_DIR, Instance, PRIVATE_STATE_ROOT, Role, STATE_ROOT, is_config_dir, text};

/// The units' `RuntimeDirectory=` includes a directory below this one, named after the instance.
const COPIES: &str = "ditto-keys";
/// Enough for a system's whole bundle of certificates.
const MAX_FILE_BYTES: u64 = 1 << 20;
/// Settings that name a file, besides those of [`key_settings`].
const OTHER_FILES: [&str; 5] = [
    "keys.web3signer.ca_file",
    "keys.web3signer.identity_file",
    "workers.token.file",
    "workers.token.password_file",
    "workers.ca_file",
];

/// The settings for keys and their passwords, each with its default file in `/etc/ditto`.
pub(super) fn key_settings(role: Role) -> Vec<(String, String)> {
    let mut settings = Vec::new();
    for key in role.keys() {
        settings.push((format!("keys.{key}.file"), format!("{key}.json")));
        settings.push((format!("keys.{key}.password_file"), "keystore-password".to_owned()));
    }
    settings
}

/// The service that this process belongs to.
pub(super) struct Service {
    instance: Instance,
    copies: PathBuf,
    credentials: Option<PathBuf>,
}

impl Service {
    pub(super) fn current(role: Role) -> Option<Self> {
        let directories = env::var_os("RUNTIME_DIRECTORY")?;
        let copies =
            env::split_paths(&directories).find(|path| path.parent().is_some_and(|it| it.ends_with(COPIES)))?;
        // `ditto-operator-as-service` appends `+PID`, because it may run beside the service.
        let stem = copies.file_name()?.to_str()?.split('+').next()?;
        let instance = Instance::from_stem(role, stem)?;
        let credentials = env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
        Some(Self { instance, copies, credentials })
    }

    /// Copies the configured files. Only the node knows which of them it needs, so an unreadable one is a warning.
    pub(super) fn copy_files(&self, layers: &Layers) -> Result<(), InstanceError> {
        let state_dir = self.instance.state_dir(Path::new(STATE_ROOT));
        for (key, path) in self.files(layers) {
            // The service could replace a file of its state by a link to any file that root can read.
            let is_writable = path.starts_with(&state_dir) || path.starts_with(PRIVATE_STATE_ROOT);
            if is_writable || self.credential(&path).is_some() {
                continue;
            }
            let is_optional = !layers.has(&key) || key.ends_with(".password_file");
            match read_secret(&path) {
                Ok(content) => keystore::replace(&self.copy_path(&path), &content)?,
                Err(error) if is_optional && error.kind() == ErrorKind::NotFound => {}
                Err(error) => print_warning(&format!("`{key}`: cannot read {}: {error}", shown(&path))),
            }
        }
        Ok(())
    }

    /// Points each setting to the credential or the copy that stands for its file.
    fn redirect(&self, layers: &mut Layers) -> Result<(), ConfigError> {
        for (key, path) in self.files(layers) {
            let copy = self.copy_path(&path);
            // For a file that root did not find, "no such file" is a better error than "permission denied".
            let is_hidden = path.try_exists().is_err() && layers.has(&key);
            let copy = (copy.exists() || is_hidden).then_some(copy);
            if let Some(readable) = self.credential(&path).or(copy) {
                let origin = layers.origins.get(&key).cloned().unwrap_or(Origin::Default);
                layers.set(&key, json!(readable.to_string_lossy()), &origin)?;
            }
        }
        Ok(())
    }

    /// The files that the node may read, by setting.
    fn files(&self, layers: &Layers) -> Vec<(String, PathBuf)> {
        let configured = |key: &str| text(layers, key).map(|path| self.original(Path::new(path)));
        let mut files = Vec::new();
        for (key, default) in key_settings(self.instance.role) {
            let path = configured(&key).unwrap_or_else(|| Path::new(CONFIG_DIR).join(default));
            files.push((key, path));
        }
        files.extend(OTHER_FILES.iter().filter_map(|&key| Some((key.to_owned(), configured(key)?))));
        files
    }

    /// The file in `/etc/ditto` for a credential's path. A drop-in may name a credential that only 0.4's units loaded.
    fn original(&self, path: &Path) -> PathBuf {
        match self.credentials.as_ref().and_then(|credentials| path.strip_prefix(credentials).ok()) {
            Some(name) => Path::new(CONFIG_DIR).join(name),
            None => path.to_owned(),
        }
    }

    /// A credential, such as an encrypted one, replaces the file of the same name in `/etc/ditto`.
    fn credential(&self, path: &Path) -> Option<PathBuf> {
        let credential = self.credentials.as_ref()?.join(path.strip_prefix(CONFIG_DIR).ok()?);
        credential.is_file().then_some(credential)
    }

    /// There are no subdirectories, because the service could replace one by a link before root writes there.
    fn copy_path(&self, path: &Path) -> PathBuf {
        self.copies.join(path.to_string_lossy().trim_start_matches('/').replace('/', ":"))
    }
}

pub(super) fn read_secret(path: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    let mut content = Zeroizing::new(Vec::new());
    File::open(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut content)?;
    if content.len() as u64 > MAX_FILE_BYTES {
        return Err(ErrorKind::FileTooLarge.into());
    }
    Ok(content)
}

/// Gives a further instance its own default `state_dir`, and a service the copies of its files. `file` is the
/// configuration's. Call this after adding the variables and flags.
///
/// # Errors
/// When there is a value in the place of a table.
pub(crate) fn locate_files(layers: &mut Layers, role: Role, file: Option<&Path>) -> Result<(), ConfigError> {
    let root = Path::new(STATE_ROOT);
    let instance = match Service::current(role) {
        Some(service) => {
            service.redirect(layers)?;
            Some(service.instance)
        }
        None => file.and_then(|file| packaged_instance(role, file)).filter(|instance| has_own_state(instance, root)),
    };
    match instance.filter(|instance| instance.name.is_some()) {
        Some(instance) => layers.set_if_absent("state_dir", json!(instance.state_dir(root)), &Origin::Default),
        None => Ok(()),
    }
}

/// The instance of a file in `/etc/ditto`.
fn packaged_instance(role: Role, file: &Path) -> Option<Instance> {
    let file = std::path::absolute(file).ok()?;
    let instance = Instance::from_file(role, &file)?;
    if file.parent().is_some_and(is_config_dir) { Some(instance) } else { None }
}

/// Without the template units, a file such as `operator-main.toml` has always used the first instance's directory.
fn has_own_state(instance: &Instance, root: &Path) -> bool {
    instance.state_dir(root).exists() || !Instance::first(instance.role).state_dir(root).exists()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_credential_replaces_only_the_file_of_its_name() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        for name in ["signer.json", "keystore-password", "consensus.json"] {
            keystore::write_new(&root.join("credentials").join(name), b"credential").unwrap();
        }
        fs::write(root.join("next.json"), "next").unwrap();
        let service = Service {
            instance: Instance::first(Role::Operator),
            copies: root.join("copies"),
            credentials: Some(root.join("credentials")),
        };
        let mut layers = Layers::new();
        layers.set("keys.signer.file", json!(root.join("next.json")), &Origin::Flag).unwrap();
        service.copy_files(&layers).unwrap();
        fs::remove_file(root.join("next.json")).unwrap();
        service.redirect(&mut layers).unwrap();

        let content = |key| fs::read_to_string(text(&layers, key).unwrap()).unwrap();
        assert_eq!(content("keys.signer.file"), "next");
        assert_eq!(content("keys.signer.password_file"), "credential");
        assert_eq!(content("keys.consensus.file"), "credential");
        assert_eq!(service.copies.read_dir().unwrap().count(), 1);
    }

    #[test]
    fn a_named_file_keeps_the_first_directory_until_it_has_its_own() {
        let root = tempfile::tempdir().unwrap();
        let instance = packaged_instance(Role::Operator, Path::new("/etc/ditto/operator-base.toml")).unwrap();
        assert!(has_own_state(&instance, root.path()));
        fs::create_dir(root.path().join("ditto-operator")).unwrap();
        assert!(!has_own_state(&instance, root.path()));
        fs::create_dir(root.path().join("ditto-operator-base")).unwrap();
        assert!(has_own_state(&instance, root.path()));
        assert_eq!(packaged_instance(Role::Operator, &root.path().join("operator-base.toml")), None);
    }
}
