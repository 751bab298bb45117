//! A new network with its first nodes: one aggregator, and one operator whose controller is the founder.

use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::registration;
use ditto_keys::keystore::{self, Cost, KeyKind, Password, PasswordSource, SecretSource};
use ditto_keys::secret::Secret;
use ditto_protocol::bls::SecretKey;
use serde_json::{Value, json};

use crate::bindings::OBLS;
use crate::contracts::Kind;
use crate::error::{Error, Result, require};
use crate::fork::Message;
use crate::planner::Planner;
use crate::setup;
use crate::spec::Spec;
use crate::units::ether;

/// The first operator's voting power. Any number will do; a round one leaves room for smaller operators.
const FIRST_POWER: u64 = 100;
/// 0.15 ether, for a local chain's aggregator: half as much again as the balance below which `DittoBalanceLow` fires.
const LOCAL_AGGREGATOR_WEI: u64 = 150_000_000_000_000_000;
/// 0.05 ether.
const DEFAULT_WEI: u64 = 50_000_000_000_000_000;
/// The nodes' default port.
const P2P_PORT: u16 = 9_100;
const LOOPBACK: &str = "/ip4/127.0.0.1/tcp/";

/// The keys of the first nodes, and the directory that holds them.
pub struct FirstNodes {
    keys: KeyFiles,
    pub submitter: Address,
    signer: Address,
    consensus: SecretKey,
}

impl FirstNodes {
    /// Reads the keys in `directory`, and creates the missing ones as keystores. Without a file, it asks for their password.
    pub fn open(directory: &Path, password_file: Option<&Path>, cost: Cost) -> Result<Self> {
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(Error::file(directory))?;
        let absolute = |path: &Path| path.canonicalize().map_err(Error::file(path));
        let keys =
            KeyFiles { directory: absolute(directory)?, password_file: password_file.map(absolute).transpose()? };
        let mut password = None;
        let mut load = |name, kind| keys.load_or_create(name, kind, &mut password, cost);
        let invalid = |name| Error::invalid(keys.path(name).display().to_string(), "it is not a valid key");
        let consensus = load("consensus", KeyKind::Bls)?;
        let consensus = SecretKey::from_bytes(consensus.expose()).map_err(|_| invalid("consensus"))?;
        let mut address = |name| {
            let secret = B256::from(*load(name, KeyKind::Ecdsa)?.expose());
            PrivateKeySigner::from_bytes(&secret).map(|key| key.address()).map_err(|_| invalid(name))
        };
        Ok(Self { submitter: address("submitter")?, signer: address("signer")?, consensus, keys })
    }

    /// Plans the deployment, the operator's registration and power, and `gas_money` for each key that sends.
    pub fn plan(&self, planner: &mut Planner, spec: &Spec, entry_point: &Path, gas_money: Option<U256>) -> Result<()> {
        require!(
            spec.network.aggregator == self.submitter,
            "network.aggregator",
            "write {}, the address of {}",
            self.submitter,
            self.keys.path("submitter").display()
        );
        crate::spec_file::check_target(planner, spec)?;
        aggregator_port(spec)?;
        setup::plan(planner, spec, entry_point)?;
        let founder = spec.founder;
        let obls = spec.layout().contract(Kind::Obls);
        let registered = planner.read(obls, OBLS::operatorOfCall { controller: founder })?.member;
        require!(
            registered.key.is_empty()
                || registered.key[..] == self.consensus.public().to_eip2537() && registered.signer == self.signer,
            "--nodes",
            "the founder's operator is registered with other keys than those in {}; restore them",
            self.keys.directory.display()
        );
        // Once there is an operator set, governance manages the operators and their funds.
        if planner.read(obls, OBLS::currentSetIdCall {})? != 0 {
            return Ok(());
        }
        planner.drop_note(setup::NO_OPERATORS);
        let is_local = crate::spec_file::is_local_node(planner)?;
        if !is_local && gas_money.is_none() {
            planner.note(
                "the aggregator gets 0.05 ether, and `DittoBalanceLow` fires below 0.1; `--gas-money` gives more",
            );
        }
        let aggregator_wei = if is_local { LOCAL_AGGREGATOR_WEI } else { DEFAULT_WEI };
        let remote = planner.fork(obls.chain)?.remote();
        let balance = |account| remote.balance(account);
        let funds = balance(founder)?;
        let wanted = |default: u64| gas_money.unwrap_or(U256::from(default));
        let aggregator_lacks = wanted(aggregator_wei).saturating_sub(balance(self.submitter)?);
        let signer_lacks = wanted(DEFAULT_WEI).saturating_sub(balance(self.signer)?);
        let needed = aggregator_lacks.saturating_add(signer_lacks);
        require!(
            funds >= needed,
            "--key",
            "{founder} has {}, but needs {} for the nodes' `--gas-money`, and what `plan` shows for the deployment",
            ether(funds),
            ether(needed)
        );
        for (role, to, value) in
            [("the aggregator", self.submitter, aggregator_lacks), ("the operator's signer", self.signer, signer_lacks)]
        {
            if !value.is_zero() {
                let message = Message { from: founder, to, value, ..Message::default() };
                planner.transact(&format!("fund {role}"), obls.chain, format!("{} to {to}", ether(value)), message)?;
            }
        }
        if registered.key.is_empty() {
            let call = registration(&self.consensus, self.signer, founder, obls.chain, obls.address);
            planner.call_as(Some(founder), "register the first operator", obls, call)?;
        }
        setup::power(planner, spec, &[(founder, U96::from(FIRST_POWER))])
    }

    /// Writes `aggregator.toml` and `operator.toml`, unless they exist. They contain the URL, so only their owner can read them.
    pub fn configure(&self, spec: &Spec, node_url: &str) -> Result<()> {
        let public = spec.p2p.bootstrap.iter().flatten().next();
        let port = aggregator_port(spec)?;
        let is_local = public.is_none_or(|address| address.starts_with(LOOPBACK));
        let listen = |port: u16| [format!("{}{port}", if is_local { LOOPBACK } else { "/ip4/0.0.0.0/tcp/" })];
        let file = |name| self.keys.setting(name);
        let aggregator = json!({
            "keys": { "submitter": file("submitter") },
            "p2p": { "listen": listen(port) },
            "telemetry": { "listen": "127.0.0.1:9401" },
        });
        let operator = json!({
            "keys": { "signer": file("signer"), "consensus": file("consensus") },
            "p2p": { "listen": listen(if is_local { local_port(port) } else { port.wrapping_add(1) }), "bootstrap": [format!("{LOOPBACK}{port}")] },
        });
        self.write("aggregator", aggregator, spec, node_url)?;
        self.write("operator", operator, spec, node_url)
    }

    fn write(&self, name: &str, mut config: Value, spec: &Spec, node_url: &str) -> Result<()> {
        let path = self.keys.directory.join(format!("{name}.toml"));
        let chain = spec.network.target_chain.to_string();
        if path.exists() {
            return Ok(());
        }
        config["state_dir"] = json!(self.keys.directory.join(name).to_string_lossy());
        config["p2p"]["allow_loopback_colocation"] = json!(true);
        config["challenges"]["automatic"] = json!(true);
        config["network"] = json!(spec.network);
        config["chains"] = json!(spec.chains);
        config["chains"][&chain]["rpc"] = json!([node_url]);
        config["chains"][&chain]["contracts"] = json!(spec.layout().contracts());
        if name == "operator" {
            config["registry_first_block"] = json!(spec.registry_first_block);
        }
        let text = toml::to_string(&config).map_err(|error| Error::invalid("network", error))?;
        keystore::write_new(&path, text.as_bytes()).map_err(|error| Error::invalid("--nodes", error))
    }
}

/// A free port for a local operator. It is fixed, so that peers find the operator after a restart without the aggregator.
fn local_port(aggregator: u16) -> u16 {
    /// The ports in between stay free for the aggregators of further chains.
    const DISTANCE: u16 = 1_000;
    let is_free = |port: &u16| std::net::TcpListener::bind((std::net::Ipv4Addr::LOCALHOST, *port)).is_ok();
    (aggregator.saturating_add(DISTANCE)..=u16::MAX).find(is_free).unwrap_or_default()
}

/// The aggregator's port: that of the first announced address.
fn aggregator_port(spec: &Spec) -> Result<u16> {
    let Some(address) = spec.p2p.bootstrap.iter().flatten().next() else { return Ok(P2P_PORT) };
    let port = match address.split('/').collect::<Vec<_>>()[..] {
        ["", "ip4" | "dns4" | "dns", _, "tcp", port] => port.parse().ok(),
        _ => None,
    };
    port.ok_or_else(|| {
        Error::invalid("p2p.bootstrap", "the first nodes use TCP over IPv4: write /dns4/NAME/tcp/PORT or /ip4/…")
    })
}

/// The files of the first nodes' keys.
struct KeyFiles {
    directory: PathBuf,
    password_file: Option<PathBuf>,
}

impl KeyFiles {
    /// A key's keystore, unless an earlier release has written the key to a plain file.
    fn path(&self, name: &str) -> PathBuf {
        let plain = self.directory.join(format!("{name}.key"));
        if plain.exists() { plain } else { plain.with_extension("json") }
    }

    /// A key's table in a node's configuration.
    fn setting(&self, name: &str) -> Value {
        let mut table = json!({ "file": self.path(name).to_string_lossy() });
        if let Some(file) = &self.password_file {
            table["password_file"] = json!(file.to_string_lossy());
        }
        table
    }

    /// `chosen` keeps the password of new keystores, so that it is asked for once.
    fn load_or_create(&self, name: &str, kind: KeyKind, chosen: &mut Option<Password>, cost: Cost) -> Result<Secret> {
        const FLAG: &str = "--nodes";
        let path = self.path(name);
        let file = self.password_file.clone();
        if path.exists() {
            let source = SecretSource { password_file: file, ..SecretSource::file(path) };
            return source.load_key(FLAG, kind).map_err(|error| Error::invalid("key", error));
        }
        let password = match chosen {
            Some(password) => password,
            None => {
                let source = PasswordSource { file, named: "`--nodes-password-file FILE`".into() };
                chosen.insert(source.chosen("the nodes' keys").map_err(|error| Error::invalid(FLAG, error))?)
            }
        };
        let secret = keystore::generate(kind).map_err(|error| Error::invalid(FLAG, error))?;
        let sealed = keystore::seal(kind, &secret, password, cost).map_err(|error| Error::invalid(FLAG, error))?;
        keystore::write_new(&path, sealed.as_bytes()).map_err(|error| Error::invalid(FLAG, error))?;
        Ok(secret)
    }
}
