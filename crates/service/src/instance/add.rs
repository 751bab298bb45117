//! `instance add`: derives a further instance's configuration from an existing one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use ditto_announcement::named::NamedNetwork;
use ditto_announcement::{Announcement, ContractFlags, announced_changes};
use ditto_config::{ConfigError, Layers, Origin, parse_key_value};
use ditto_keys::keystore::{self, FileError};
use serde_json::{Map, Value, json};
use zeroize::Zeroizing;

use super::error::InstanceError;
use super::layout::{CONFIG_DIR, Instance, Role, STATE_ROOT, files_in, is_config_dir, network_of, read, text};
use super::ports::{Ports, addresses, local_address};
use super::service::read_secret;

/// Settings that two instances must not share.
const PER_INSTANCE_KEYS: [&str; 2] = ["executor", "workers"];
/// Settings that do not carry over to another network, besides `[chains]`.
const PER_NETWORK_KEYS: [&str; 8] = [
    "preset",
    "network",
    "registry_first_block",
    "submission",
    "standby",
    "p2p.bootstrap",
    "p2p.whitelist",
    "p2p.max_message_bytes",
];
/// Keeps the names of units and directories well below their limit of 255 bytes.
const MAX_NAME_BYTES: usize = 64;

#[derive(Args)]
pub struct AddOptions {
    /// Name of the instance, such as `base`
    #[arg(value_parser = parse_name)]
    name: String,
    /// Configuration to start from. Default: the first instance's
    #[arg(long, short, env = "DITTO_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Directory for the new file. Default: that of `--config`, or /etc/ditto
    #[arg(long, value_name = "DIRECTORY")]
    dir: Option<PathBuf>,
    /// Use other keys: the directory that an operator's `generate` wrote, or an aggregator's key file
    #[arg(long, visible_alias = "key", value_name = "PATH")]
    keys: Option<PathBuf>,
    /// File with the keystores' password. Default: as in the existing configuration
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Write this value into the new file. Repeatable
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_key_value)]
    set: Vec<(String, String)>,
    #[command(flatten)]
    contract: ContractFlags,
}

fn parse_name(text: &str) -> Result<String, String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if !is_plain || !(1..=MAX_NAME_BYTES).contains(&text.len()) {
        return Err(format!("use 1 to {MAX_NAME_BYTES} ASCII letters, digits, hyphens or underscores"));
    }
    Ok(text.to_owned())
}

/// Another node's configuration on this machine.
struct Neighbour {
    file: PathBuf,
    role: Role,
    layers: Layers,
}

impl AddOptions {
    /// Writes the file, and keeps it only if `check` accepts it.
    pub(super) fn add(
        &self,
        role: Role,
        check: impl Fn(&Path, &ContractFlags) -> Result<(), ConfigError>,
    ) -> Result<(), InstanceError> {
        let instance = Instance { role, name: Some(self.name.clone()) };
        let source = self.config.as_deref().map(absolute).transpose()?;
        let directory = self.dir.as_deref().or(source.as_deref().and_then(Path::parent));
        let directory = absolute(directory.unwrap_or(Path::new(CONFIG_DIR)))?;
        let file = instance.file(&directory);
        if file.exists() {
            return Err(FileError::Exists(file).into());
        }
        let source = source.unwrap_or_else(|| Instance::first(role).file(&directory));
        let mut layers = self.derive(role, &source)?;
        resolve_conflicts(&mut layers, role, &neighbours(&directory, &source, role)?)?;
        let state_dir = if is_config_dir(&directory) {
            instance.state_dir(Path::new(STATE_ROOT))
        } else {
            directory.join(instance.stem())
        };
        layers.set("state_dir", json!(state_dir.to_string_lossy()), &Origin::Default)?;
        // The flags are applied again, so that they also override the ports and the state directory.
        layers.overrides(&self.set)?;
        keystore::write_new(&file, toml::to_string(&layers.tree)?.as_bytes())?;
        if let Err(error) = check(&file, &ContractFlags::offline()) {
            std::fs::remove_file(&file).map_err(|cause| FileError::Write { path: file, cause })?;
            return Err(error.into());
        }
        print_summary(&instance, &directory, &layers);
        Ok(())
    }

    /// The source's settings with the new network and keys. Without the flags, no network is read, and a short file stays short.
    fn derive(&self, role: Role, source: &Path) -> Result<Layers, InstanceError> {
        let mut overrides = Vec::new();
        let needs_source = self.contract.contract_addr.is_none() || self.config.is_some();
        let mut layers = if needs_source || source.exists() { read(source)? } else { Layers::new() };
        let network = self.contract.read(&mut overrides)?;
        overrides.extend(self.set.iter().cloned());
        for key in PER_INSTANCE_KEYS {
            remove(&mut layers.tree, key);
        }
        self.replace_keys(&mut layers, role)?;
        let Some((announcement, center)) = network.zip(self.contract.contract_addr) else {
            layers.overrides(&overrides)?;
            return Ok(layers);
        };
        if network_of(&layers) != Some((announcement.chain.to_string(), format!("{center:#x}"))) {
            leave_network(&mut layers)?;
        }
        layers.overrides(&overrides)?;
        join_network(&mut layers, role, announcement)?;
        Ok(layers)
    }

    fn replace_keys(&self, layers: &mut Layers, role: Role) -> Result<(), InstanceError> {
        for key in role.keys() {
            let setting = format!("keys.{key}.file");
            if let Some(keys) = &self.keys {
                let is_directory = role == Role::Operator || keys.is_dir();
                let file = if is_directory { keys.join(format!("{key}.json")) } else { keys.clone() };
                layers.set(&setting, existing_path(&file)?, &Origin::Flag)?;
                // These would take precedence over the file.
                remove(&mut layers.tree, &format!("keys.{key}.env"));
                remove(&mut layers.tree, "keys.web3signer");
            }
            if let Some(password) = &self.password_file {
                // A table that names only a password has no default file.
                layers.set_if_absent(&setting, json!(format!("{CONFIG_DIR}/{key}.json")), &Origin::Default)?;
                layers.set(&format!("keys.{key}.password_file"), existing_path(password)?, &Origin::Flag)?;
            }
        }
        Ok(())
    }
}

/// Removes a network's rules and contracts. The endpoints stay.
fn leave_network(layers: &mut Layers) -> Result<(), ConfigError> {
    // `[stake]` borrows the endpoints of L1's table, Ethereum's by default, which the next network may not have.
    let l1 = layers.get("stake.chain").and_then(Value::as_u64).unwrap_or(1);
    if layers.has("stake")
        && let Some(endpoints) = layers.get(&format!("chains.{l1}.rpc")).cloned()
    {
        layers.set_if_absent("stake.rpc", endpoints, &Origin::Default)?;
    }
    for key in PER_NETWORK_KEYS {
        remove(&mut layers.tree, key);
    }
    for chain in layers.names_in("chains") {
        remove(&mut layers.tree, &format!("chains.{chain}.contracts"));
        remove(&mut layers.tree, &format!("chains.{chain}.pin_lag_seconds"));
    }
    Ok(())
}

/// Adds the announced settings, and keeps exactly the chains that the node reads in that network.
fn join_network(layers: &mut Layers, role: Role, announcement: &Announcement) -> Result<(), InstanceError> {
    announcement.lay(layers)?;
    let mut needed = BTreeSet::from([announcement.chain.to_string()]);
    match role {
        Role::Aggregator => remove(&mut layers.tree, "registry_first_block"),
        Role::Operator => {
            let is_pinned = |chain: &String| layers.has(&format!("chains.{chain}.pin_lag_seconds"));
            needed.extend(layers.names_in("chains").into_iter().filter(is_pinned));
            for change in announced_changes(announcement.text()).values() {
                needed.extend(change.chains.keys().map(u64::to_string));
            }
        }
    }
    if let Some(Value::Object(chains)) = layers.tree.get_mut("chains") {
        chains.retain(|chain, _| needed.contains(chain));
    }
    match needed.into_iter().find(|chain| !layers.has(&format!("chains.{chain}.rpc"))) {
        Some(chain) => Err(InstanceError::NoEndpoint(chain)),
        None => Ok(()),
    }
}

/// The source and the directory's instances. A broken file is an error, because it could hide a port or a key in use.
fn neighbours(directory: &Path, source: &Path, role: Role) -> Result<Vec<Neighbour>, InstanceError> {
    let mut found = Vec::new();
    if source.exists() {
        found.push(Neighbour { layers: read(source)?, file: source.to_owned(), role });
    }
    for file in files_in(directory, "toml")? {
        let instance = Instance::from_file(Role::Operator, &file).or(Instance::from_file(Role::Aggregator, &file));
        if file != source
            && let Some(Instance { role, .. }) = instance
        {
            found.push(Neighbour { layers: read(&file)?, file, role });
        }
    }
    Ok(found)
}

/// Refuses a key in use, chooses ports, and adds this machine's aggregators as bootstrap nodes.
fn resolve_conflicts(layers: &mut Layers, role: Role, neighbours: &[Neighbour]) -> Result<(), InstanceError> {
    let network = network_of(layers);
    let peers = || neighbours.iter().filter(|other| network_of(&other.layers) == network);
    let key = key_fingerprint(layers, role);
    if let Some(other) = peers().find(|other| other.role == role && key_fingerprint(&other.layers, role) == key) {
        return Err(InstanceError::SharedKey { other: other.file.clone(), key: role.keys()[0] });
    }
    let aggregators: Vec<&Neighbour> = peers().filter(|other| other.role == Role::Aggregator).collect();
    let is_bootstrap = role == Role::Aggregator && aggregators.is_empty();
    Ports::used_by(neighbours.iter().map(|other| &other.layers)).assign(layers, is_bootstrap)?;

    // In a short file, a list would replace the announced one.
    if !layers.has("p2p.bootstrap") && NamedNetwork::find(layers)?.is_some() {
        return Ok(());
    }
    let mut bootstrap = addresses(layers, "p2p.bootstrap");
    for address in aggregators.iter().filter_map(|other| local_address(&other.layers)) {
        if !bootstrap.contains(&address) {
            bootstrap.push(address);
        }
    }
    let own = local_address(layers);
    bootstrap.retain(|address| Some(address) != own.as_ref());
    Ok(layers.set("p2p.bootstrap", json!(bootstrap), &Origin::Default)?)
}

/// Equal for two nodes that name the same key or a copy of its file. It needs no password.
fn key_fingerprint(layers: &Layers, role: Role) -> Zeroizing<Vec<u8>> {
    let key = role.keys()[0];
    let remote = if role == Role::Aggregator { text(layers, "keys.web3signer.address") } else { None };
    if let Some(name) = remote.or(text(layers, &format!("keys.{key}.env"))) {
        return Zeroizing::new(name.to_lowercase().into_bytes());
    }
    let file = text(layers, &format!("keys.{key}.file")).map_or(format!("{CONFIG_DIR}/{key}.json"), str::to_owned);
    read_secret(Path::new(&file)).unwrap_or_else(|_| Zeroizing::new(file.into_bytes()))
}

fn print_summary(instance: &Instance, directory: &Path, layers: &Layers) {
    let file = instance.file(directory);
    println!("wrote {}", file.display());
    println!("  state      {}", text(layers, "state_dir").unwrap_or_default());
    println!("  p2p        {}", addresses(layers, "p2p.listen").join(" "));
    println!("  telemetry  {}", text(layers, "telemetry.listen").unwrap_or_default());
    if instance.role == Role::Operator {
        println!("Next, run `register` and `journal init` with this file as `--config`.");
    }
    if is_config_dir(directory) {
        println!("Start it with `systemctl enable --now {}`.", instance.service());
    } else {
        println!("Start it with `ditto-{} run` and this file as `--config`.", instance.role.name());
    }
}

fn remove(table: &mut Map<String, Value>, key: &str) {
    let Some((name, rest)) = key.split_once('.') else {
        table.remove(key);
        return;
    };
    if let Some(Value::Object(below)) = table.get_mut(name) {
        remove(below, rest);
    }
}

fn absolute(path: &Path) -> Result<PathBuf, InstanceError> {
    std::path::absolute(path).map_err(InstanceError::reading(path))
}

/// A file's absolute path, which works from any directory.
fn existing_path(path: &Path) -> Result<Value, InstanceError> {
    path.metadata().map_err(InstanceError::reading(path))?;
    Ok(json!(absolute(path)?.to_string_lossy()))
}
