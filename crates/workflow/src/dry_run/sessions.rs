//! Caches the sessions that were read at the node, so that the plan can request them before the build stage needs them.

use std::hash::Hash;
use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_chain::RpcError;
use ditto_chain::bindings::dry_run::DryRun::Standing;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use moka::future::Cache;
use moka::policy::EvictionPolicy;

/// The plan requests at most 64 sessions at once, for each of two lanes, and eight slots' runs rarely wait together.
const SESSIONS: u64 = 1_024;

/// A block, an account and its session key.
pub(super) type SessionAt = (B256, Address, Address);

/// Concurrent callers share one request. An error is not cached.
#[derive(Clone, Debug)]
pub(super) struct Sessions {
    /// By session and nonce lane.
    standings: Cache<(SessionAt, u32), Standing>,
    limits: Cache<SessionAt, Limits>,
}

impl Default for Sessions {
    fn default() -> Self {
        Self { standings: cache(), limits: cache() }
    }
}

impl Sessions {
    pub(super) async fn standing(
        &self,
        session: SessionAt,
        lane: u32,
        read: impl Future<Output = Result<Standing, RpcError>>,
    ) -> Result<Standing, RpcError> {
        self.standings.try_get_with((session, lane), read).await.map_err(Arc::unwrap_or_clone)
    }

    pub(super) async fn limits(
        &self,
        session: SessionAt,
        read: impl Future<Output = Result<Limits, RpcError>>,
    ) -> Result<Limits, RpcError> {
        self.limits.try_get_with(session, read).await.map_err(Arc::unwrap_or_clone)
    }
}

fn cache<K: Hash + Eq + Send + Sync + 'static, V: Clone + Send + Sync + 'static>() -> Cache<K, V> {
    Cache::builder().max_capacity(SESSIONS).eviction_policy(EvictionPolicy::lru()).build()
}
