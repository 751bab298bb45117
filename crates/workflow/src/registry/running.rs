//! The code that a workflow runs: its own, or the version of its curator's that is in force.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_chain::{Batcher, Head};
use ditto_daemon::stage::Deadline;
use futures::future::join_all;

use super::codes::Codes;
use super::{CodeError, Registry};
use crate::curated::{self, Follow, InForce};

/// Code with its hash.
#[derive(Clone, Debug)]
pub struct Code {
    /// keccak256 of the bytes.
    pub hash: B256,
    pub bytes: Arc<[u8]>,
}

impl Registry {
    /// The code that runs at this pin for workflows with these code hashes. It is their own content if no version is in
    /// force: a `Follow` is not runnable, so all operators refuse it for the same reason.
    pub async fn running(
        &mut self,
        node: &Batcher,
        hashes: HashSet<B256>,
        pin: &Head,
        until: Deadline,
    ) -> HashMap<B256, Result<Code, CodeError>> {
        self.codes.running(node, hashes, pin, until).await
    }
}

impl Codes {
    /// As [`Registry::running`].
    pub async fn running(
        &self,
        node: &Batcher,
        hashes: HashSet<B256>,
        pin: &Head,
        until: Deadline,
    ) -> HashMap<B256, Result<Code, CodeError>> {
        let own = self.fetch(node, hashes, pin.hash, until).await;
        let registry = self.registry;
        let mut lookups = Vec::new();
        for (hash, code) in &own {
            let Ok(code) = code else { continue };
            let Some(follow) = Follow::read(code) else { continue };
            lookups.push(async move {
                let version = until.within(curated::at_pin(node, registry, &follow, pin)).await;
                (*hash, version.map_or(Err(CodeError::Late), |version| version.map_err(CodeError::from)))
            });
        }
        let versions: HashMap<B256, Result<Option<InForce>, CodeError>> = join_all(lookups).await.into_iter().collect();
        let in_force =
            versions.iter().filter_map(|(hash, version)| Some((*hash, version.as_ref().ok()?.as_ref()?.code)));
        let in_force: HashMap<B256, B256> = in_force.collect();
        let curated = self.fetch(node, in_force.values().copied().collect(), pin.hash, until).await;
        self.followed.lock().extend(in_force);
        let running = |(hash, code): (B256, Result<Arc<[u8]>, CodeError>)| {
            let own = code.map(|bytes| Code { hash, bytes });
            let running = match versions.get(&hash) {
                Some(Err(error)) => Err(error.clone()),
                Some(Ok(Some(version))) => match curated.get(&version.code) {
                    Some(code) => code.clone().map(|bytes| Code { hash: version.code, bytes }),
                    None => Err(CodeError::Late),
                },
                Some(Ok(None)) | None => own,
            };
            (hash, running)
        };
        own.into_iter().map(running).collect()
    }
}
