//! Replaces a chain's endpoints all at once. Requests in flight end at their old endpoint.

use std::sync::Arc;
use std::time::Instant;

use alloy::primitives::B256;

use crate::endpoint::health::Aside;
use crate::endpoint::{Endpoint, EndpointSettings, Fault, LEFT_OUT};
use crate::{Request, Rpc, RpcConfigError, RpcUrl};

impl Rpc {
    /// Briefly directs the requests about a block to the working endpoint whose turn it is, where turn 0 is the
    /// preferred one. Call it before repeating a request whose answer was incomplete.
    pub fn rotate(&self, block: B256, turn: usize) {
        let endpoints = self.endpoints();
        let now = Instant::now();
        let working = endpoints.iter().filter(|endpoint| !endpoint.chain_id_check.is_left_out(now));
        let working: Vec<_> = working.filter(|endpoint| endpoint.health().paused(now).is_none()).collect();
        let (before, rest) = working.split_at(turn.checked_rem(working.len()).unwrap_or(0));
        // Otherwise no endpoint might be left for this block.
        if rest.first().is_some_and(|next| !next.health().is_aside(Some(block), now)) {
            for endpoint in before {
                if !endpoint.health().is_aside(Some(block), now) {
                    endpoint.set_aside(block, Aside::Unknown);
                }
            }
        }
    }

    /// Sets the preferred endpoint aside for a while, for requests that name no block. Call it when the endpoint's
    /// latest state turns out to be stale. Returns `false` when there is no other endpoint.
    pub fn ask_another_first(&self) -> bool {
        let endpoints = self.endpoints();
        let now = Instant::now();
        let on_right_chain = || endpoints.iter().filter(|endpoint| !endpoint.chain_id_check.is_left_out(now));
        if on_right_chain().count() < 2 {
            return false;
        }
        self.head_in_doubt.notify_one();
        let preferred = on_right_chain().find(|endpoint| {
            let health = endpoint.health();
            health.paused(now).is_none() && !health.is_aside(None, now)
        });
        let Some(preferred) = preferred else { return false };
        // No block has this hash: it stands for the latest block.
        preferred.set_aside(B256::ZERO, Aside::Contradicts);
        true
    }

    /// Whether a request is known to be slow for an endpoint.
    pub(crate) fn takes_long(&self, request: &Request) -> bool {
        self.endpoints().iter().any(|endpoint| endpoint.slow.contains(request))
    }

    /// The present endpoints, in the order of the configuration. Callers keep them until they have their answers.
    pub(crate) fn endpoints(&self) -> Arc<[Endpoint]> {
        self.endpoints.read().clone()
    }

    /// Finds the endpoints that are on another chain, and leaves them out. An endpoint that does not answer is checked
    /// with its first request.
    ///
    /// # Errors
    /// When all are on other chains; names the first of them.
    pub async fn check_chain_ids(&self) -> Result<(), RpcConfigError> {
        let endpoints = self.endpoints();
        for (endpoint, fault) in verify_chain_id(&endpoints).await {
            self.warn_unreachable(endpoint, &fault);
        }
        let error: Option<Vec<_>> = endpoints.iter().map(Endpoint::wrong_chain_error).collect();
        error.and_then(|all| all.into_iter().next()).map_or(Ok(()), Err)
    }

    /// Rechecks the chain ids: endpoints on the right chain are used again, and the others are excluded.
    pub(crate) async fn recheck_chain_ids(&self) {
        verify_chain_id(&self.endpoints()).await;
    }

    /// One message for each endpoint that is excluded because it is on another chain.
    pub(crate) fn left_out(&self) -> Vec<String> {
        let endpoints = self.endpoints();
        endpoints.iter().filter_map(Endpoint::wrong_chain_error).map(|error| format!("{error}. {LEFT_OUT}")).collect()
    }

    /// The endpoints that do not answer, each with the reason; and whether these are all.
    ///
    /// # Errors
    /// Names the endpoint that is on another chain.
    pub async fn silent_endpoints(&self) -> Result<(Vec<String>, bool), RpcConfigError> {
        let endpoints = self.endpoints();
        let silent = silent(self.chain(), &endpoints).await?;
        let all = silent.len() == endpoints.len();
        Ok((causes(&silent), all))
    }

    /// Uses the endpoints with these URLs from now on, with unchanged limits.
    ///
    /// # Errors
    /// When a URL is invalid, an endpoint is on another chain, or none answers. Then the present endpoints stay.
    pub async fn replace_endpoints(&self, urls: &[RpcUrl]) -> Result<(), RpcConfigError> {
        let chain = self.chain();
        let settings = EndpointSettings {
            chain,
            timeout: self.timeout(),
            limits: self.limits(),
            batch: self.batch(),
            mock_transport: self.mock_transport.as_ref(),
            block_proofs: &self.block_proofs,
        };
        let endpoints = Endpoint::all(urls, settings)?;
        let silent = silent(chain, &endpoints).await?;
        if silent.len() == endpoints.len() {
            return Err(RpcConfigError::NoAnswer { chain, cause: causes(&silent).join("; ") });
        }
        for (endpoint, fault) in silent {
            self.warn_unreachable(endpoint, &fault);
        }
        *self.endpoints.write() = endpoints;
        Ok(())
    }

    /// Why none of the endpoints answers, by name; `None` if one does, or none has been used.
    #[must_use]
    pub fn trouble(&self) -> Option<String> {
        let endpoints = self.endpoints();
        let troubles = endpoints.iter().map(Endpoint::trouble).collect::<Option<Vec<_>>>()?;
        Some(format!("no endpoint of chain {} answers: {}", self.chain(), troubles.join("; ")))
    }

    /// Names the configured rate, if requests wait for it.
    #[must_use]
    pub fn throttle(&self) -> Option<String> {
        let most = self.endpoints().iter().find_map(Endpoint::throttle)?;
        Some(format!("requests wait for `chains.{}.limits.requests_per_second = {most}`", self.chain()))
    }

    /// Most requests in a batch that every endpoint accepts, as far as known.
    #[must_use]
    pub fn taken_at_once(&self) -> usize {
        self.endpoints().iter().map(Endpoint::batch_limit).min().unwrap_or_default()
    }

    /// Whether an endpoint is known to answer only requests that are not in a batch.
    #[must_use]
    pub fn refuses_batches(&self) -> bool {
        self.endpoints().iter().any(Endpoint::refuses_batches)
    }

    fn warn_unreachable(&self, endpoint: &Endpoint, fault: &Fault) {
        let chain = self.chain();
        let endpoint = &endpoint.name;
        tracing::warn!(chain, endpoint, %fault, "an endpoint does not answer; trying it again when needed");
    }
}

/// Each endpoint's name, and why it does not answer.
fn causes(silent: &[(&Endpoint, Fault)]) -> Vec<String> {
    silent.iter().map(|(endpoint, fault)| format!("{}: {fault}", endpoint.name)).collect()
}

/// Requests each endpoint's chain id. Returns the endpoints that report none.
async fn verify_chain_id(endpoints: &[Endpoint]) -> Vec<(&Endpoint, Fault)> {
    let asked =
        endpoints.iter().map(|endpoint| async move { Some((endpoint, endpoint.verify_chain_id().await.err()?)) });
    futures::future::join_all(asked).await.into_iter().flatten().collect()
}

/// The endpoints that do not report their chain. An error if one is on another chain.
async fn silent(chain: u64, endpoints: &[Endpoint]) -> Result<Vec<(&Endpoint, Fault)>, RpcConfigError> {
    let asked = endpoints.iter().map(|endpoint| async move { (endpoint, endpoint.chain_id().await) });
    let mut silent = Vec::new();
    for (endpoint, found) in futures::future::join_all(asked).await {
        match found {
            Ok(found) if found != chain => {
                return Err(RpcConfigError::WrongChain { expected: chain, endpoint: endpoint.name.clone(), found });
            }
            Ok(_) => {}
            Err(fault) => silent.push((endpoint, fault)),
        }
    }
    Ok(silent)
}
