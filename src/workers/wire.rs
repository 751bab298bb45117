//! The messages between an operator and its workers, as JSON.

use alloy::primitives::{Address, B256};
use ditto_chain::Head;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::WorkflowId;
use serde::{Deserialize, Serialize};

use crate::config::OperatorConfig;
use crate::pipeline::engine::engine_id;
use crate::pipeline::input::SlotInput;

/// Increment this when [`Request`] or [`Reply`] change. [`Identity`] and [`Hello`] stay readable for every release.
const VERSION: u32 = 2;
/// Operators publish their [`Identity`] here, and each worker answers with its [`Hello`].
pub const DISCOVERY: &str = "ditto.workers.discovery";
/// Most workflows of a request. With ids of any length, they fit NATS' default limit of 1 MB.
pub(super) const MAX_WORKFLOWS: usize = 32_768;
/// Longest name of a worker: that of a host.
const MAX_NAME: usize = 64;

/// The subject on which a worker receives requests.
pub(super) fn requests(instance: u64) -> String {
    format!("ditto.workers.run.{instance:016x}")
}

/// Whether a text can be a worker's name in logs and metrics.
#[must_use]
pub fn is_name(name: &str) -> bool {
    (1..=MAX_NAME).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

/// What an operator and its workers must have in common.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub version: u32,
    pub engine: B256,
    pub chain: u64,
    pub registry: Address,
}

/// Why an operator does not use a worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("the worker's messages have version {worker}, the operator's {operator}: install the same release on both")]
    Version { worker: u32, operator: u32 },
    #[error(
        "the worker has engine id {worker:#}, the operator {operator:#}: give both the same release and `sandbox.limits`"
    )]
    Engine { worker: B256, operator: B256 },
    #[error(
        "the worker follows registry {registry} on chain {chain}, which is not the operator's: give both the same network"
    )]
    Network { chain: u64, registry: Address },
    #[error("another worker has the same name: give each its own with `--name`")]
    Name,
}

impl Identity {
    #[must_use]
    pub fn of(config: &OperatorConfig) -> Self {
        Self {
            version: VERSION,
            engine: engine_id(&config.sandbox.limits),
            chain: config.network.target_chain,
            registry: config.contracts().map_or_default(|contracts| contracts.registry),
        }
    }

    /// Compares a worker's identity with this one, an operator's.
    ///
    /// # Errors
    /// Names the difference and the fix.
    pub fn accepts(&self, worker: &Self) -> Result<(), Refusal> {
        if worker.version != self.version {
            return Err(Refusal::Version { worker: worker.version, operator: self.version });
        }
        if worker.engine != self.engine {
            return Err(Refusal::Engine { worker: worker.engine, operator: self.engine });
        }
        if worker.chain != self.chain || worker.registry != self.registry {
            return Err(Refusal::Network { chain: worker.chain, registry: worker.registry });
        }
        Ok(())
    }
}

/// A worker's answer to discovery.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Hello {
    /// Determines its share, also after a restart.
    pub name: String,
    /// A random number of this process.
    pub instance: u64,
    pub identity: Identity,
    /// Whether it follows the registry.
    pub is_ready: bool,
}

impl Hello {
    /// `None` for anything but a valid message.
    #[must_use]
    pub fn decode(payload: &[u8]) -> Option<Self> {
        serde_json::from_slice(payload).ok().filter(|hello: &Self| is_name(&hello.name))
    }
}

/// A slot as the operator sees it, so that a worker needs neither its clock nor its rules.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SlotView {
    #[serde(with = "HeadDef")]
    pub head: Head,
    pub pins: Vec<Pin>,
    pub input: SlotInput,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Head")]
struct HeadDef {
    number: u64,
    hash: B256,
    parent: B256,
    timestamp: u64,
    base_fee: u128,
}

/// Asks a worker to run these workflows' scripts.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub slot: SlotView,
    pub workflows: Vec<WorkflowId>,
    /// The operator ignores later results.
    pub within_ms: u32,
    /// The worker replies this often, even without results.
    pub reply_ms: u32,
}

/// The results since a request's last reply.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Reply {
    pub idle: Vec<(WorkflowId, Idle)>,
    /// The script returned calls, or ended with an error of its own.
    pub active: Vec<WorkflowId>,
    /// The worker could not complete the run.
    pub failed: Vec<WorkflowId>,
}

/// A run that returned nothing.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Idle {
    /// Its processor time, if that was unusually long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cpu_ms: Option<u16>,
    /// If it depended on nothing else, its reads: chain, method, parameters and the hash of the answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads: Option<Vec<(u64, String, String, B256)>>,
}
