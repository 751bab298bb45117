//! Opens `index.redb`, which holds the registry's events, the workflows' executions and their waiting events.

use std::path::Path;

use ditto_chain::ContractsConfig;
use ditto_protocol::network::NetworkConfig;
use ditto_runtime::store::{StoreIdentity, Writer};

const SCHEMA: u32 = 1;

/// Opens the index in a state directory. All of its content is on the chain.
pub(crate) fn open_index(state_dir: &Path, network: &NetworkConfig, contracts: ContractsConfig) -> Option<Writer> {
    let identity = StoreIdentity {
        network: format!("{}/eip155:{}", network.name, network.target_chain),
        key: format!("{}/{}/{}", contracts.registry, contracts.validator_module, network.genesis_seconds),
        kind: "index".into(),
        schema: SCHEMA,
    };
    crate::cache_file::open("index", state_dir, identity)
}
