//! Searches the registry's state with `contracts/src/sim/RegistryScan.sol`, for endpoints that search the logs of only a
//! few blocks at a time.

use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolConstructor;
use ditto_chain::{EthCall, Request, Rpc, RpcError, at};
use ditto_protocol::task::WorkflowId;

use crate::chain::read_error::ReadError;

alloy::sol!(RegistryScan, "../../abi/RegistryScan.json");

/// Ids in one call for an account. They take about 11 million gas, and all of them would fit a creation's result (EIP-170).
const PAGE: u64 = 3_000;
/// Above this many calls, a search of logs is no slower.
const MAX_PAGES: u64 = 1_000;

/// The workflows that a scan returns.
#[derive(Clone, Copy)]
pub(super) enum Wanted {
    /// Those of an account, including cancelled ones.
    Account(Address),
    /// Those that are not cancelled, and whose code begins with the bytes of this hash.
    CodePrefix(B256),
}

pub(super) struct Scan<'a> {
    pub rpc: &'a Rpc,
    pub registry: Address,
    pub wanted: Wanted,
}

impl Scan<'_> {
    /// The wanted ones among these ids, ascending. One call covers `page_size` ids.
    pub(super) async fn search(
        &self,
        ids: Range<WorkflowId>,
        page_size: u64,
        block: B256,
    ) -> Result<Vec<WorkflowId>, RpcError> {
        let requests = pages(ids, page_size).map(|page| self.request(page, block)).collect();
        let mut found = Vec::new();
        for answer in self.rpc.ask_all(requests).await {
            let returned = serde_json::from_str::<Bytes>(answer?.get());
            let returned = returned.map_err(|error| RpcError::shape(self.rpc.chain(), error.to_string()))?;
            found.extend(returned.as_chunks().0.iter().copied().map(u64::from_be_bytes));
        }
        Ok(found)
    }

    fn request(&self, page: Range<WorkflowId>, block: B256) -> Request {
        // The numbers are those of the contract's enum `Search`.
        let (search, wanted) = match self.wanted {
            Wanted::Account(account) => (0, account.into_word()),
            Wanted::CodePrefix(hash) => (1, hash),
        };
        let arguments =
            RegistryScan::constructorCall { registry: self.registry, search, wanted, first: page.start, end: page.end };
        let data = Bytes::from([&RegistryScan::BYTECODE[..], &arguments.abi_encode()].concat());
        Request::execute(&EthCall::creation(data), at(block))
    }
}

pub(super) fn pages(ids: Range<WorkflowId>, size: u64) -> impl Iterator<Item = Range<WorkflowId>> {
    let end = ids.end;
    ids.step_by(size as usize).map(move |first| first..first.saturating_add(size).min(end))
}

/// The account's ids among the first `count`, ascending.
pub(super) async fn ids(
    rpc: &Rpc,
    registry: Address,
    block: B256,
    account: Address,
    count: u64,
) -> Result<Vec<WorkflowId>, ReadError> {
    if count > PAGE * MAX_PAGES {
        return Err(ReadError::TooManyRequests);
    }
    Ok(among(rpc, registry, block, account, 1..count + 1).await?)
}

/// The account's ids in this range, ascending.
pub(super) async fn among(
    rpc: &Rpc,
    registry: Address,
    block: B256,
    account: Address,
    ids: Range<WorkflowId>,
) -> Result<Vec<WorkflowId>, RpcError> {
    Scan { rpc, registry, wanted: Wanted::Account(account) }.search(ids, PAGE, block).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_cover_each_id_once() {
        assert_eq!(Vec::from_iter(pages(1..6, 2)), [1..3, 3..5, 5..6]);
        assert_eq!(pages(1..1, 2).count(), 0);
    }
}
