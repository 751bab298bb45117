//! Keeps a command's clients while it uses them.

use std::cell::RefCell;
use std::sync::{Arc, Weak};

use ditto_chain::{ChainConfig, OtherUsers, Rpc, RpcConfigError};

thread_local! {
    /// A command runs on one thread.
    static IN_USE: RefCell<Vec<(ChainConfig, Weak<Rpc>)>> = const { RefCell::new(Vec::new()) };
}

/// The client with these settings that is in use, or else a new one.
pub(crate) fn client(chain: u64, config: &ChainConfig) -> Result<Arc<Rpc>, RpcConfigError> {
    // These two settings do not concern a client.
    let config = ChainConfig { contracts: None, pin_lag_seconds: 0, ..config.clone() };
    IN_USE.with_borrow_mut(|clients| {
        clients.retain(|(_, rpc)| rpc.strong_count() > 0);
        let mut same = clients.iter().filter(|(other, _)| *other == config).filter_map(|(_, rpc)| rpc.upgrade());
        if let Some(rpc) = same.find(|rpc| rpc.chain() == chain) {
            return Ok(rpc);
        }
        let rpc = Rpc::new(chain, &config)?.sharing(OtherUsers::None);
        clients.push((config, Arc::downgrade(&rpc)));
        Ok(rpc)
    })
}
