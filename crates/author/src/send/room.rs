//! Makes room for a new session. The module keeps ended sessions in the account's list, which has a fixed size.

use alloy::primitives::Address;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    MAX_SESSIONSCall, sessionKeysOfCall, sessionOfCall,
};
use ditto_evaluator::{Code, Join};
use futures::future::try_join_all;

use crate::chain::inspect;
use crate::chain::network::Network;
use crate::model::decoder::Decoder;
use crate::model::manifest::KeyError;
use crate::model::session::Opening;
use crate::system::PROGRAM;

/// The session to revoke if the list is full: an ended one, or else the oldest whose workflows have all ended.
pub(crate) async fn session_to_remove(
    network: &Network,
    account: Address,
    decoder: &Decoder,
) -> anyhow::Result<Option<Address>> {
    let Network { rpc, contracts, block, flags, .. } = network;
    let module = contracts.validator_module;
    let keys = rpc.call(module, &sessionKeysOfCall { account }, block.hash).await?;
    let capacity: usize = rpc.call(module, &MAX_SESSIONSCall {}, block.hash).await?.saturating_to();
    if keys.len() < capacity {
        return Ok(None);
    }
    let calls: Vec<_> = keys.iter().map(|key| sessionOfCall { account, sessionKey: *key }).collect();
    let sessions = try_join_all(calls.iter().map(|call| rpc.call(module, call, block.hash))).await?;
    if let Some(ended) = sessions.iter().find(|session| !Opening::of(session, block.timestamp).goes_on()) {
        return Ok(Some(ended.sessionKey));
    }
    let mut publications = crate::chain::index::published(network, account).await?;
    publications.retain(|publication| keys.contains(&publication.workflow.sessionKey));
    let candidates: Vec<Address> = publications.iter().map(|publication| publication.workflow.sessionKey).collect();
    publications.retain(|publication| !publication.cancelled);
    let statuses = inspect::all(network, account, publications, 0, decoder).await?;
    let is_used = |key: &Address| {
        statuses.iter().any(|status| status.found.workflow.sessionKey == *key && !status.state.is_over())
    };
    if let Some(unused) = candidates.into_iter().find(|key| !is_used(key)) {
        return Ok(Some(unused));
    }
    let remedy = "Cancel a workflow, or use another account";
    let commands = format!("`{PROGRAM} list{flags}` shows them, and `workflow account new --salt 1` creates one");
    let full = Code::SessionOpen
        .error(format!("{account} uses all of its {capacity} sessions"))
        .command(Join::Sentence, format!("{remedy}; {commands}"))
        .without_commands(Join::Sentence, remedy);
    Err(KeyError { key: "account", problem: full }.into())
}
