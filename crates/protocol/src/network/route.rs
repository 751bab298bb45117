//! The route by which submitters send their transactions.

use serde::{Deserialize, Serialize};

use super::Adopted;

/// Block builders that receive a network's batches as bundles, in place of the public pool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Route {
    /// URLs that accept `eth_sendBundle`. Each receives every bundle.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub builders: Vec<String>,
    /// A batch that this many blocks have left out goes to the public pool. Default: never.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub public_after_blocks: Option<u64>,
}

impl Route {
    /// Most builders. Three build nearly all of Ethereum's blocks, and each costs a copy of every bundle.
    pub const MAX_BUILDERS: usize = 16;
}

impl Adopted {
    /// The announced route.
    #[doc(hidden)]
    #[must_use]
    pub fn route(&self) -> Route {
        self.2.read().clone()
    }

    /// Stores the announced route. Returns whether it is new.
    #[doc(hidden)]
    pub fn replace_route(&self, route: &Route) -> bool {
        std::mem::replace(&mut *self.2.write(), route.clone()) != *route
    }
}
