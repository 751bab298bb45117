//! Keeps each service's keys and state when the package is upgraded from release 0.4 or older.
//!
//! Those units overrode the configuration, so a file may name a key or a `state_dir` that its service never used. Such a
//! value is replaced by the one that was in force. Other files stay untouched.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use ditto_host::text;
use ditto_keys::keystore;
use toml::de::DeTable;

use super::error::InstanceError;
use super::layout::{CONFIG_DIR, Instance, PRIVATE_STATE_ROOT, STATE_ROOT, files_in};
use super::service::key_settings;

/// The administrator's units and drop-ins.
const UNITS: &str = "/etc/systemd/system";
/// Sorts before the administrator's drop-ins, so that those still override it.
const COMPATIBILITY_DROP_IN: &str = "00-release-0.4.conf";

pub(super) fn migrate(instance: &Instance) -> Result<(), InstanceError> {
    let units = unit_names(instance);
    let has_own_unit = units.iter().any(|unit| Path::new(UNITS).join(unit).is_file());
    let drop_ins = DropIns::read(&units)?;
    let has_private_state = instance.state_dir(Path::new(PRIVATE_STATE_ROOT)).exists();
    let is_service = has_private_state || drop_ins.values(&["DynamicUser", "StateDirectory"]).next().is_some();
    if has_own_unit || !is_service {
        return Ok(());
    }
    if drop_ins.replaces_startup(instance) {
        let path = Path::new(UNITS).join(format!("{}.service.d/{COMPATIBILITY_DROP_IN}", instance.service()));
        keystore::replace(&path, released_settings(instance).as_bytes())?;
        println!("{} has its own start commands, so {} keeps its keys", instance.service(), path.display());
        return Ok(());
    }
    let file = instance.file(Path::new(CONFIG_DIR));
    let file = file.canonicalize().map_err(InstanceError::reading(&file))?;
    let original = text::read(&file).map_err(InstanceError::reading(&file))?;
    let mut edited = original.clone();
    for (key, path) in drop_ins.paths_in_force(instance) {
        if let Some(span) = find_differing_value(&edited, &key, &path) {
            edited.replace_range(span, &toml::Value::from(path.to_string_lossy().as_ref()).to_string());
            println!("{}: `{key}` now names {}, which the service has been using", file.display(), path.display());
        }
    }
    if edited != original {
        keystore::replace(&file.with_extension("toml.dpkg-old"), original.as_bytes())?;
        keystore::replace(&file, edited.as_bytes())?;
    }
    Ok(())
}

/// The template, if there is one, and the unit itself.
fn unit_names(instance: &Instance) -> Vec<String> {
    let mut names = Vec::new();
    if instance.name.is_some() {
        names.push(format!("ditto-{}@.service", instance.role.name()));
    }
    names.push(format!("{}.service", instance.service()));
    names
}

fn variable(key: &str) -> String {
    format!("DITTO_{}", key.replace('.', "__").to_uppercase())
}

/// The lines of 0.4's unit that chose keys and state.
fn released_settings(instance: &Instance) -> String {
    let mut lines = vec![
        "# These settings of release 0.4 override the configuration file. See upgrading.md.".to_owned(),
        "[Service]".to_owned(),
        r"SetCredential=keystore-password:\n".to_owned(),
    ];
    for (key, name) in key_settings(instance.role) {
        lines.push(format!("LoadCredential={name}:{CONFIG_DIR}/{name}"));
        lines.push(format!("Environment={}=%d/{name}", variable(&key)));
    }
    if instance.name.is_some() {
        lines.push(format!("Environment=DITTO_STATE_DIR=%S/ditto-{}-%i", instance.role.name()));
    }
    lines.join("\n") + "\n"
}

/// The position of a key's value, if the file sets it to another path.
fn find_differing_value(text: &str, key: &str, path: &Path) -> Option<Range<usize>> {
    let document = DeTable::parse(text).ok()?;
    let mut levels = key.split('.');
    let mut value = document.get_ref().get(levels.next()?)?;
    for level in levels {
        value = value.get_ref().as_table()?.get(level)?;
    }
    (Path::new(value.get_ref().as_str()?) != path).then(|| value.span())
}

/// The text of a unit's drop-ins, in the order in which systemd applies them.
struct DropIns(String);

impl DropIns {
    fn read(units: &[String]) -> Result<Self, InstanceError> {
        // Among files of one name, the most specific directory wins.
        let mut files = BTreeMap::new();
        for unit in ["ditto-.service"].into_iter().chain(units.iter().map(String::as_str)) {
            for file in files_in(&Path::new(UNITS).join(format!("{unit}.d")), "conf")? {
                files.insert(file.file_name().map(ToOwned::to_owned), file);
            }
        }
        let texts = files.values().map(|file| text::read(file).map_err(InstanceError::reading(file)));
        Ok(Self(texts.collect::<Result<Vec<_>, _>>()?.join("\n").replace("\\\n", " ")))
    }

    fn values<'a>(&'a self, settings: &'a [&str]) -> impl Iterator<Item = &'a str> {
        let assignments = self.0.lines().filter_map(|line| line.split_once('='));
        assignments.filter(|(setting, _)| settings.contains(&setting.trim())).map(|(_, value)| value.trim())
    }

    /// Whether the keys would not be copied, or the node would read another configuration.
    fn replaces_startup(&self, instance: &Instance) -> bool {
        let file = format!("/{}.toml", instance.role.name());
        let is_usual_file = |word: &str| word.starts_with("%t/ditto-") && word.ends_with(&file);
        let reads_other_file = |command: &str| !command.is_empty() && !command.split(' ').any(is_usual_file);
        self.values(&["ExecStartPre", "RuntimeDirectory"]).any(str::is_empty)
            || self.values(&["ExecStart"]).any(reads_other_file)
    }

    /// The paths that 0.4's unit enforced, by key. A variable in a drop-in still overrides the file, so its key is omitted.
    fn paths_in_force(&self, instance: &Instance) -> Vec<(String, PathBuf)> {
        let mut paths = Vec::new();
        for (key, name) in key_settings(instance.role) {
            paths.push((key, self.credential_source(&name, instance)));
        }
        if instance.name.is_some() {
            paths.push(("state_dir".to_owned(), instance.state_dir(Path::new(STATE_ROOT))));
        }
        paths.retain(|(key, _)| !self.values(&["Environment"]).any(|line| line.contains(&variable(key))));
        paths
    }

    /// The plain file behind a credential, or else the path in `/etc/ditto` that the credential replaces.
    fn credential_source(&self, credential: &str, instance: &Instance) -> PathBuf {
        let prefix = format!("{credential}:");
        let last = |settings| self.values(settings).filter_map(|value| value.strip_prefix(&prefix)).last();
        let plain = last(&["LoadCredential"]);
        let is_overridden = plain != last(&["LoadCredential", "LoadCredentialEncrypted"]);
        let plain = if is_overridden { None } else { plain };
        let plain = plain.map(|path| PathBuf::from(path.replace("%i", instance.name.as_deref().unwrap_or_default())));
        plain.filter(|path| path.is_absolute() && path.is_file()).unwrap_or(Path::new(CONFIG_DIR).join(credential))
    }
}

#[cfg(test)]
mod tests {
    use super::super::layout::Role;
    use super::*;

    fn base() -> Instance {
        Instance { role: Role::Operator, name: Some("base".to_owned()) }
    }

    #[test]
    fn a_stale_path_is_found_in_every_notation() {
        for text in
            ["[keys.signer]\r\nfile = '/old' # ü", "keys.signer.file='/old'", "[keys]\nsigner = { file = '/old' }"]
        {
            let span = find_differing_value(text, "keys.signer.file", Path::new("/new")).unwrap();
            assert_eq!(&text[span], "'/old'");
            assert_eq!(find_differing_value(text, "keys.signer.file", Path::new("/old")), None);
            assert_eq!(find_differing_value(text, "state_dir", Path::new("/new")), None);
        }
    }

    #[test]
    fn drop_ins_decide_the_paths_in_force() {
        let directory = tempfile::tempdir().unwrap();
        let signer = directory.path().join("base.json");
        std::fs::write(&signer, "").unwrap();
        let drop_ins = DropIns(format!(
            "LoadCredential = signer.json:{}/%i.json\nLoadCredentialEncrypted=keystore-password:/password.cred\n\
             Environment=\"DITTO_STATE_DIR=/srv\"\n# Environment=DITTO_KEYS__CONSENSUS__FILE=/unused",
            directory.path().display()
        ));
        let paths = BTreeMap::from_iter(drop_ins.paths_in_force(&base()));
        assert_eq!(paths["keys.signer.file"], signer);
        assert_eq!(paths["keys.consensus.file"], Path::new("/etc/ditto/consensus.json"));
        assert_eq!(paths["keys.signer.password_file"], Path::new("/etc/ditto/keystore-password"));
        assert!(!paths.contains_key("state_dir"));
    }

    #[test]
    fn only_a_replaced_startup_keeps_the_released_settings() {
        for (text, is_replaced) in [
            ("ExecStartPre=/bin/true", false),
            ("ExecStart=\nExecStart=ditto-operator run --config %t/ditto-operator-%i/operator.toml --set a=b", false),
            ("ExecStart=\nExecStart=ditto-operator run --config /srv/operator.toml", true),
            ("ExecStartPre=\nExecStartPre=+/usr/local/bin/render", true),
        ] {
            assert_eq!(DropIns(text.to_owned()).replaces_startup(&base()), is_replaced, "{text}");
        }
    }
}
