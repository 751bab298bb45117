//! Opens `index.redb`, which holds the registry's events and the workflows' executions.

use std::path::Path;

use ditto_chain::ContractsConfig;
use ditto_protocol::network::NetworkConfig;
use ditto_runtime::store::{Store, StoreError, StoreIdentity, Writer, WriterConfig};

const FILE: &str = "index.redb";
const SCHEMA: u32 = 1;

/// Opens the index in a state directory. All of its content is on the chain, so an unusable file is replaced, and an
/// operator works without one.
pub(crate) fn open_index(state_dir: &Path, network: &NetworkConfig, contracts: ContractsConfig) -> Option<Writer> {
    let identity = StoreIdentity {
        network: format!("{}/eip155:{}", network.name, network.target_chain),
        key: format!("{}/{}/{}", contracts.registry, contracts.validator_module, network.genesis_seconds),
        kind: "index".into(),
        schema: SCHEMA,
    };
    let path = state_dir.join(FILE);
    let open = || {
        let (path, identity) = (path.clone(), identity.clone());
        Writer::reopening("index", &WriterConfig::default(), move || Store::open(&path, &identity))
    };
    let opened = open().or_else(|error| match error {
        StoreError::Damaged { .. }
        | StoreError::Foreign { .. }
        | StoreError::NotOurs { .. }
        | StoreError::Newer { .. } => {
            tracing::warn!(%error, "rebuilding the index from the chain");
            std::fs::remove_file(&path).map_err(|_| error).and_then(|()| open())
        }
        error => Err(error),
    });
    opened
        .inspect_err(|error| tracing::error!(%error, "cannot open the index; every start reads the whole history"))
        .ok()
}
