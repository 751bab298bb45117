//! Finds an account's tokens and allowances among the addresses that its workflows name. No contract lists them.

use std::collections::BTreeSet;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{limitsOfCall, sessionOfCall};
use ditto_chain::{Request, RpcError};
use ditto_workflow::registry::declared_calls;
use futures::future::try_join_all;

use crate::chain::index::Publication;
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::{following, grant, published};
use crate::model::erc20::{allowanceCall, balanceOfCall};
use crate::model::grant::MANAGER;

/// A swap's path has an address, and then a fee of three bytes and an address for each pool.
const HOP: usize = 23;
const MAX_HOPS: usize = 4;

/// The addresses in the publications' sessions, grants, arguments and code. Those of sessions and grants come first.
pub(crate) async fn named(
    network: &Network,
    account: Address,
    publications: &[Publication],
) -> anyhow::Result<Vec<Address>> {
    let reads = publications.iter().rev().map(|publication| in_publication(network, publication));
    let found = try_join_all(reads).await?;
    let permitted = found.iter().flat_map(|named| &named.permitted);
    let written = found.iter().flat_map(|named| &named.written);
    let mut seen = BTreeSet::from([Address::ZERO, account, MANAGER, network.contracts.entry_point]);
    let mut all = Vec::from_iter(permitted.chain(written).copied());
    all.retain(|address| seen.insert(*address));
    Ok(all)
}

/// The addresses in one publication.
struct Named {
    /// The grant's token, and the contracts that the workflow calls or may call.
    permitted: Vec<Address>,
    /// Those in arguments, limits and code.
    written: Vec<Address>,
}

async fn in_publication(network: &Network, publication: &Publication) -> anyhow::Result<Named> {
    let workflow = &publication.workflow;
    let Network { rpc, contracts, block, .. } = network;
    let session = sessionOfCall { account: workflow.account, sessionKey: workflow.sessionKey };
    let limits = limitsOfCall { account: workflow.account, sessionKey: workflow.sessionKey };
    let (granted, session, limits, code) = futures::join!(
        grant::published(network, workflow),
        rpc.call(contracts.validator_module, &session, block.hash),
        rpc.call(contracts.validator_module, &limits, block.hash),
        following::content(rpc, contracts.registry, block, workflow.codeHash),
    );
    let mut permitted = Vec::from_iter(granted?.and_then(|(grant, _)| grant.token));
    if let Some(session) = optional(session)? {
        let policy = published::policy_of(network, session.policyHash).await?;
        permitted.extend(policy.iter().flat_map(|policy| &policy.rules).map(|rule| rule.target));
    }
    // Limits outlive their session. The module of 0.1 has none, and its accounts must be able to close.
    let limits = optional(limits)?;
    let mut written = in_text(&workflow.args);
    for rule in limits.iter().flat_map(|limits| &limits.rules) {
        permitted.push(rule.target);
        written.extend(&rule.recipients);
        written.extend(rule.arguments.iter().filter_map(|argument| as_address(argument.most)));
    }
    let code = code?;
    written.extend(in_text(&code));
    for call in declared_calls(&code).iter().flatten().flatten().filter(|call| MANAGER != call.to) {
        permitted.push(call.to.into());
        written.extend(in_arguments(call.data.get(4..).unwrap_or_default()));
    }
    Ok(Named { permitted, written })
}

/// A word that looks like an address. Most amounts are shorter than 96 bits, and even a vanity address is longer.
fn as_address(word: U256) -> Option<Address> {
    (96..=160).contains(&word.bit_len()).then(|| Address::from_word(word.into()))
}

/// The addresses in bytes that are one address, or a swap's path.
fn in_path(bytes: &[u8]) -> Vec<Address> {
    if bytes.len() % HOP != Address::len_bytes() || bytes.len() / HOP > MAX_HOPS {
        return Vec::new();
    }
    bytes.chunks(HOP).map(|hop| Address::from_slice(&hop[..Address::len_bytes()])).collect()
}

fn in_text(text: &[u8]) -> Vec<Address> {
    let words = text.split(|byte| !byte.is_ascii_alphanumeric()).filter(|word| word.starts_with(b"0x"));
    words.flat_map(|word| in_path(&alloy::hex::decode(word).unwrap_or_default())).collect()
}

fn in_arguments(mut data: &[u8]) -> Vec<Address> {
    let mut found = Vec::new();
    while let Some((word, rest)) = data.split_first_chunk::<32>() {
        let word = U256::from_be_bytes(*word);
        found.extend(as_address(word));
        // It may be the length of a path.
        found.extend(in_path(rest.get(..word.saturating_to::<usize>()).unwrap_or_default()));
        data = rest;
    }
    found
}

/// The holder's balances at those addresses that answer as tokens.
pub(crate) async fn balances(
    network: &Network,
    holder: Address,
    addresses: &[Address],
) -> Result<Vec<(Address, U256)>, RpcError> {
    let data = balanceOfCall { account: holder }.abi_encode();
    let requests = addresses.iter().map(|token| Request::call(*token, &data, network.block.hash));
    let found = numbers(network, requests.collect()).await?;
    Ok(addresses.iter().zip(found).filter_map(|(token, balance)| Some((*token, balance?))).collect())
}

/// The allowance for each token, owner and spender.
pub(crate) async fn allowances(network: &Network, asked: &[[Address; 3]]) -> Result<Vec<Option<U256>>, RpcError> {
    let request = |&[token, owner, spender]: &[Address; 3]| {
        Request::call(token, &allowanceCall { owner, spender }.abi_encode(), network.block.hash)
    };
    numbers(network, asked.iter().map(request).collect()).await
}

/// The first word of each result; `None` where the contract does not answer such a call.
async fn numbers(network: &Network, calls: Vec<Request>) -> Result<Vec<Option<U256>>, RpcError> {
    let mut numbers = Vec::new();
    for answer in network.rpc.ask_all(calls).await {
        let returned: Option<Bytes> = optional(answer)?.and_then(|answer| serde_json::from_str(answer.get()).ok());
        numbers.push(returned.and_then(|returned| returned.first_chunk::<32>().copied()).map(U256::from_be_bytes));
    }
    Ok(numbers)
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::SolValue;

    use super::*;

    #[test]
    fn the_tokens_of_a_path_are_found() {
        let tokens = [1, 2].map(Address::repeat_byte);
        let path = Bytes::from([tokens[0].as_slice(), &[0, 1, 244], tokens[1].as_slice()].concat());
        assert_eq!(in_text(format!("swap('{path}', 0x12)").as_bytes()), tokens);
        assert_eq!(in_arguments(&(path, U256::from(5)).abi_encode_params()), tokens);
    }
}
