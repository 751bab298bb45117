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

/// What a node knows of the announced route.
#[derive(Debug, Default)]
pub(super) enum RouteState {
    /// It does not follow an announcement.
    #[default]
    NotFollowed,
    /// It follows an announcement, and has not read it yet.
    Awaited,
    Read(Route),
}

/// The announced route; `None` until the announcement has been read.
#[must_use]
pub fn announced_route(adopted: &Adopted) -> Option<Route> {
    match &*adopted.route.read() {
        RouteState::NotFollowed => Some(Route::default()),
        RouteState::Awaited => None,
        RouteState::Read(route) => Some(route.clone()),
    }
}

/// Marks the route as unknown, unless it has been read.
pub fn await_route(adopted: &Adopted) {
    let mut state = adopted.route.write();
    if matches!(*state, RouteState::NotFollowed) {
        *state = RouteState::Awaited;
    }
}

/// Stores the announced route.
pub fn adopt_route(adopted: &Adopted, route: Route) {
    *adopted.route.write() = RouteState::Read(route);
}
