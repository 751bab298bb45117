//! Opens `index.redb`, which holds the registry's events, the workflows' executions and their waiting events.
//!
//! The file holds only what the chain also has, so a damaged one is rebuilt. It keeps all publications and
//! cancellations, and for each workflow the last 256 executions of each kind, 8 cursors and 256 parts. It keeps 1,000
//! waiting events for each trigger and 64 MiB for each chain, which take about three times that on disk, and 262,144
//! blocks at which events begin.
//!
//! Events are written every three seconds. If a reorganisation has replaced their last block, the operator continues
//! from a checkpoint up to 128 blocks earlier, and after a deeper one it searches everything again. Executions are
//! written within 400 blocks after they were read.
//!
//! At a first start, old state locates the announcements, publications and executions, and logs are searched only where
//! the endpoint lacks that state or a search is cheaper. The operator votes once it has the announcements and the
//! publications. Executions and events delay only their own workflows.

use std::path::Path;

use ditto_chain::ContractsConfig;
use ditto_daemon::store::{StoreIdentity, Writer};
use ditto_protocol::network::NetworkConfig;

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
