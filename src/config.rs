//! The operator's configuration: a TOML file, overridden by the environment (`DITTO_…`), overridden by flags.

mod abstain;
mod stake;
mod watchers;
mod workers;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use ditto_announcement::{Announcement, ContractFlags, check_rules};
use ditto_chain::{ChainConfig, ContractsConfig};
use ditto_config::{ConfigError, Layers, Loaded};
use ditto_daemon::owner;
use ditto_daemon::stage::StageConfig;
use ditto_daemon::store::WriterConfig;
use ditto_executor::config::ExecutorConfig;
use ditto_host::exposed::shown;
use ditto_keys::keystore::SecretSource;
use ditto_p2p::P2pConfig;
use ditto_protocol::network::NetworkConfig;
use ditto_sandbox::SandboxConfig;
use ditto_service::doctor::network::Shared;
use ditto_service::{Role, find_state_dir, own_layers};
use ditto_settlement::ChallengesConfig;
use ditto_telemetry::TelemetryConfig;
use ditto_tx::web3signer;
use ditto_workflow::reads::ReadsConfig;
use serde::{Deserialize, Serialize};

pub(crate) use self::abstain::AbstainConfig;
pub use self::stake::StakeConfig;
pub use self::watchers::WatchersConfig;
pub use self::workers::WorkersConfig;
use crate::duties::standby::StandbyConfig;
use crate::feeds::FeedsConfig;
use crate::observe::history::HistoryConfig;

#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperatorConfig {
    /// Directory of the journal and the history.
    #[serde(default = "OperatorConfig::default_state_dir")]
    pub state_dir: PathBuf,
    /// The network's rules: the same on every node.
    pub network: NetworkConfig,
    /// The chains, by EIP-155 id. The target chain's table names Ditto's contracts.
    pub chains: BTreeMap<u64, ChainConfig>,
    /// The first block that can hold a published workflow, on the target chain. 0: found from the deployment.
    #[serde(default)]
    pub registry_first_block: u64,
    /// Whether the operator is activated and deactivated at OBLS manually or automatically.
    #[serde(default)]
    pub activation: Activation,
    #[serde(default)]
    pub keys: KeysConfig,
    #[serde(default)]
    pub p2p: P2pConfig,
    /// Metrics, health, status, log.
    #[serde(default)]
    pub telemetry: TelemetryConfig,
    /// The sandbox.
    #[serde(default)]
    pub sandbox: SandboxConfig,
    /// Cache of the runs' chain reads.
    #[serde(default)]
    pub reads: ReadsConfig,
    /// Watching idle workflows.
    #[serde(default)]
    pub watchers: WatchersConfig,
    /// This operator's own policy.
    #[serde(default)]
    pub abstain: AbstainConfig,
    /// Limits on signed values from outside the chain.
    #[serde(default)]
    pub feeds: FeedsConfig,
    /// Simulation workers on other machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workers: Option<WorkersConfig>,
    /// The journal's writer.
    #[serde(default)]
    pub journal: WriterConfig,
    /// History of occurrences, for `ditto-operator trace`.
    #[serde(default)]
    pub history: HistoryConfig,
    /// The reports for authors of workflows.
    #[serde(default)]
    pub authors: AuthorsConfig,
    /// Submitting the certificates that the aggregator has not submitted.
    #[serde(default)]
    pub standby: StandbyConfig,
    /// Certifying the powers that follow from stake on L1, where the network has that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stake: Option<StakeConfig>,
    /// Sending proofs of other operators' double signing.
    #[serde(default)]
    pub challenges: ChallengesConfig,
    /// Running vaults' workflows.
    #[serde(default)]
    pub executor: ExecutorConfig,
    /// Capacities of the stages.
    #[serde(default)]
    pub stages: StagesConfig,
}

/// The operator's keys. The controller's key is not among them, because it must not be on the server.
#[derive(Clone, Debug, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct KeysConfig {
    /// The consensus key (BLS12-381): signs votes.
    pub consensus: SecretSource,
    /// The delegated signer's key (secp256k1): signs proposals.
    pub signer: SecretSource,
    /// Signs instead of `signer`, which is then not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub web3signer: Option<web3signer::Config>,
}

impl Default for KeysConfig {
    /// Keystores at the packages' paths. The variables of the documented containers override them, with a warning.
    fn default() -> Self {
        Self {
            consensus: SecretSource::env_or_file("CONSENSUS_PRIVATE_KEY", "/etc/ditto/consensus.json"),
            signer: SecretSource::env_or_file("EXECUTOR_PRIVATE_KEY", "/etc/ditto/signer.json"),
            web3signer: None,
        }
    }
}

/// The key `activation`: how the operator is activated and deactivated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Activation {
    /// By hand, with `ditto-operator activate` and `deactivate`: a restart does not remove it from a set.
    #[default]
    Manual,
    /// By the operator itself, when it starts and when it stops gracefully.
    Automatic,
}

/// The reports for authors of workflows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AuthorsConfig {
    /// Address and port at which authors can ask why a run of theirs was not executed, and deliver signed values.
    /// Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listen: Option<SocketAddr>,
    /// Also serve a web page there. It uses this operator's endpoint of the target chain.
    pub page: bool,
}

/// Capacities of all stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StagesConfig {
    /// Slots to be planned: one at a time, and the next.
    pub plan: StageConfig,
    /// Due occurrences; `workers` limits how many are in progress at once, from the run to the operation.
    pub simulate: StageConfig,
    /// Finished runs; `workers` limits how many dry runs wait for the endpoint at once.
    pub build: StageConfig,
    /// Results for the performer. It always has one worker.
    pub propose: StageConfig,
    /// Results and gossiped proposals to compare. It always has one worker.
    pub judge: StageConfig,
    /// Judged batches; `workers` are threads, and share one disk sync.
    pub sign: StageConfig,
    /// Votes to be sent.
    pub cast: StageConfig,
    /// Signed values to be verified.
    pub feeds: StageConfig,
}

impl Default for StagesConfig {
    fn default() -> Self {
        Self {
            plan: StageConfig::waiting(2, 1),
            // An operation waits for several state loads. With fewer in progress, processors would idle meanwhile.
            simulate: StageConfig::waiting(4_096, 512),
            build: StageConfig::waiting(1_024, 512),
            propose: StageConfig::waiting(4_096, 1),
            judge: StageConfig::waiting(4_096, 1),
            sign: StageConfig::waiting(256, 2),
            cast: StageConfig::waiting(256, 32),
            feeds: StageConfig::waiting(1_024, 1),
        }
    }
}

impl OperatorConfig {
    fn default_state_dir() -> PathBuf {
        Role::Operator.default_state_dir()
    }

    /// Loads and checks the configuration. It reads the network's settings if `contract` names an AttestationCenter, or
    /// if the configuration names nothing else of its network.
    ///
    /// # Errors
    /// Names the key, its source and the fix.
    pub fn load(
        file: Option<&Path>,
        overrides: &[(String, String)],
        contract: &ContractFlags,
    ) -> Result<Loaded<Self>, ConfigError> {
        let mut overrides = overrides.to_vec();
        let state_dir = contract.contract_addr.and_then(|_| find_state_dir(Role::Operator, file, &overrides));
        let from_flags = contract.read_with_state(&mut overrides, state_dir.as_deref())?;
        let mut layers = own_layers(Role::Operator, file, &overrides)?;
        if from_flags.is_some() {
            return Self::from_layers(layers, from_flags);
        }
        let named = contract.read_named(&mut layers, &Self::default_state_dir())?;
        Self::from_layers(layers, named.as_ref())
    }

    /// The configuration that follows from a network's announcement, without a file.
    pub(crate) fn from_announcement(
        announcement: &Announcement,
        overrides: &[(String, String)],
    ) -> Result<Loaded<Self>, ConfigError> {
        Self::from_layers(own_layers(Role::Operator, None, overrides)?, Some(announcement))
    }

    fn from_layers(mut layers: Layers, network: Option<&Announcement>) -> Result<Loaded<Self>, ConfigError> {
        if let Some(network) = network {
            network.lay(&mut layers)?;
        }
        layers.presets("standby.submission")?.defaults("stages", &StagesConfig::default())?;
        let mut loaded = layers.load_node::<Self>()?;
        loaded.value.standby.submission.resolve(loaded.origins.contains_key("standby.submission.max_fee_wei"));
        if let Some(stake) = &mut loaded.value.stake {
            stake.is_announced =
                matches!(loaded.origins.get("stake.governance"), Some(ditto_config::Origin::Contract(_)));
            if stake.stored_challenge && !loaded.value.challenges.automatic {
                loaded.value.challenges.automatic = true;
                if let Some(origin) = loaded.origins.get("stake.challenge").cloned() {
                    loaded.origins.insert("challenges.automatic".to_owned(), origin);
                }
            }
        }
        loaded.value.check().map_err(|(key, cause)| loaded.refuse(key, cause))?;
        let Self { network: rules, chains, .. } = &loaded.value;
        let pin_lag = chains.get(&rules.target_chain).map_or(0, |chain| chain.pin_lag_seconds);
        check_rules(rules, pin_lag).map_err(|(key, cause)| loaded.refuse(&key, cause))?;
        let p2p = loaded.value.p2p.validate();
        p2p.map_err(|error| loaded.refuse(&format!("p2p.{}", error.field), error))?;
        Ok(loaded)
    }

    /// Checks that involve several fields.
    fn check(&self) -> Result<(), (&'static str, String)> {
        let Some(target) = self.chains.get(&self.network.target_chain) else {
            let id = self.network.target_chain;
            return Err(("network.target_chain", format!("there is no table [chains.{id}]; add it, with its rpc")));
        };
        if target.contracts.is_none() {
            let id = self.network.target_chain;
            return Err(("chains", format!("[chains.{id}.contracts] is missing: the target chain's table names them")));
        }
        if let Some(workers) = &self.workers {
            workers.check()?;
        }
        if let Err((key, cause)) = self.standby.submission.check() {
            return Err(("standby.submission", format!("`standby.{key}`: {cause}")));
        }
        if let Some(Err((key, cause))) = self.stake.as_ref().map(|stake| stake.check(&self.chains)) {
            return Err(("stake", format!("`stake.{key}`: {cause}")));
        }
        Ok(())
    }

    /// The settings that must be equal on every node of the network.
    #[must_use]
    pub fn shared(&self) -> Shared<'_> {
        Shared { network: &self.network, chains: &self.chains, first_block: Some(self.registry_first_block) }
    }

    /// The sandbox's settings, with a queue that holds every concurrent run of the simulate stage, so that none is
    /// refused.
    pub(crate) fn sandbox_with_room(&self) -> SandboxConfig {
        SandboxConfig { queue: self.sandbox.queue.max(self.stages.simulate.workers.get()), ..self.sandbox.clone() }
    }

    /// Ditto's contracts on the target chain.
    #[must_use]
    pub fn contracts(&self) -> Option<ContractsConfig> {
        self.chains.get(&self.network.target_chain).and_then(|chain| chain.contracts)
    }
}

/// Creates the state directory if it does not exist, with access only for its owner, because it contains the p2p
/// key.
///
/// # Errors
/// When it cannot be created.
pub fn make_state_dir(config: &OperatorConfig) -> anyhow::Result<()> {
    let made = owner::create_dir_all(&config.state_dir, 0o700);
    made.with_context(|| format!("`state_dir`: cannot create {}", shown(&config.state_dir)))
}

#[cfg(test)]
mod guides_tests;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    const GOOD: &str = r#"
        [network]
        name = "test"
        target_chain = 31337
        genesis_seconds = 1
        slot_seconds = 2
        aggregator = "0x0000000000000000000000000000000000000001"
        [keys]
        consensus = { env = "CONSENSUS" }
        signer = { file = "/run/signer" }
        [chains.31337]
        rpc = ["http://127.0.0.1:8545"]
        [chains.31337.contracts]
        attestation_center = "0x0000000000000000000000000000000000000002"
        obls = "0x0000000000000000000000000000000000000003"
        hook = "0x0000000000000000000000000000000000000004"
        validator_module = "0x0000000000000000000000000000000000000005"
        registry = "0x0000000000000000000000000000000000000006"
    "#;

    fn load(text: &str) -> Result<OperatorConfig, String> {
        loaded(text).map(|loaded| loaded.value).map_err(|error| error.to_string())
    }

    fn loaded(text: &str) -> Result<Loaded<OperatorConfig>, ConfigError> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        OperatorConfig::load(Some(file.path()), &[], &ContractFlags::default())
    }

    #[test]
    fn a_stored_stake_challenge_turns_on_automatic_challenges_and_is_not_shown() {
        let stake = "[stake]\nchain = 31337\ngovernance = \"0x0000000000000000000000000000000000000007\"";
        for (keys, is_on) in [
            ("", false),
            ("challenge = true", true),
            ("challenge = false", false),
            ("challenge = true\n[challenges]\nautomatic = false", true),
            ("challenge = false\n[challenges]\nautomatic = true", true),
            ("challenge = false\n[challenges]\nautomatic = false", false),
        ] {
            let loaded = loaded(&format!("{GOOD}\n{stake}\n{keys}\n")).unwrap();
            assert_eq!(loaded.value.challenges.automatic, is_on, "{keys}");
            assert!(loaded.shown().unwrap().iter().all(|shown| shown.key != "stake.challenge"));
        }
    }

    #[test]
    fn few_keys_are_required() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.network.ranks, 3);
        assert!(config.contracts().is_some());
    }

    #[test]
    fn the_sandbox_queue_fits_every_run_in_progress() {
        for (queue, room) in [(4, 16), (99, 99)] {
            let text = format!("{GOOD}\n[stages.simulate]\nworkers = 16\n[sandbox]\nqueue = {queue}\n");
            assert_eq!(load(&text).unwrap().sandbox_with_room().queue, room);
        }
    }

    #[test]
    fn one_key_of_a_stage_is_enough() {
        let config = load(&format!("{GOOD}\n[stages.simulate]\nworkers = 16\n")).unwrap();
        let default = StagesConfig::default();
        assert_eq!(config.stages.simulate, StageConfig::waiting(default.simulate.queue.get(), 16));
        assert_eq!(config.stages.build, default.build);
    }

    #[test]
    fn an_rpc_url_is_shown_without_credentials() {
        let url = "https://user:SECRET@node.example:8443/v2/SECRET?key=SECRET";
        let config = load(&GOOD.replace("http://127.0.0.1:8545", url)).unwrap();
        let shown = format!("{} {config:?}", serde_json::to_string_pretty(&config).unwrap());
        assert!(shown.contains("node.example:8443") && !shown.contains("SECRET"), "{shown}");
        assert_eq!(config.chains[&31337].rpc[0].expose(), url);
        let error = load(&GOOD.replace("[\"http://127.0.0.1:8545\"]", &format!("{{ url = \"{url}\" }}"))).unwrap_err();
        assert!(error.contains("chains.31337.rpc") && !error.contains("SECRET"), "{error}");
    }

    #[test]
    fn a_token_in_place_of_its_location_is_not_shown() {
        let error = load(&format!("{GOOD}\n[workers]\nbroker = \"b\"\ntoken = \"SECRET\"\n")).unwrap_err();
        assert!(error.contains("workers.token") && !error.contains("SECRET"), "{error}");
    }

    #[test]
    fn invalid_values_are_named() {
        for (from, to, named) in [
            ("slot_seconds = 2", "slot_seconds = 0", "network.slot_seconds"),
            ("slot_seconds = 2", "slot_second = 2", "slot_seconds"),
            ("0000000001\"", "0000000000\"", "network.aggregator"),
            ("slot_seconds = 2", "slot_seconds = 2\nevent_catch_up_slots = 7201", "network.event_catch_up_slots"),
            ("rpc = [", "pin_lag_seconds = 5\nrpc = [", "chains.31337.pin_lag_seconds"),
            ("target_chain = 31337", "target_chain = 1", "network.target_chain"),
            ("target_chain = 31337", "target_chain = \"x\"", "network.target_chain"),
            ("0000000002\"", "02\"", "attestation_center"),
            ("rpc = [", "rcp = [", "rpc"),
        ] {
            let error = load(&GOOD.replace(from, to)).unwrap_err();
            assert!(error.contains(named), "{to}: {error}");
        }
        let error = load(&GOOD.replace("rpc = [", "batch = 1\npin_lag_seconds = 5\nrpc = [")).unwrap_err();
        let line = GOOD.lines().position(|line| line.contains("rpc = [")).unwrap() + 2;
        assert!(error.contains(&format!("line {line}): 5 are more")), "{error}");
    }
}
