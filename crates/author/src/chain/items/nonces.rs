//! The account's nonces at the EntryPoint that record what its owner has done about unpaid items.
//!
//! Each item has one, which must still be zero. A payment raises it once, and a settlement twice. Operators do not read it.

use std::collections::BTreeSet;

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::RpcError;
use ditto_evaluator::Key;
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::Call;

use super::{Item, Outcome, Run, Stage};
use crate::chain::network::Network;
use crate::chain::revision;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Nonces {
    pub account: Address,
    pub session_key: Address,
}

impl Nonces {
    /// The nonce key of an item that an operation executed or skipped. It includes the operation, because each list of a
    /// run with events has its own item keys.
    pub(super) fn handled_key(self, operation: Occurrence, key: &Key) -> Address {
        Address::from_word(keccak256((self.session_key, operation.number(), key.to_string()).abi_encode()))
    }

    /// The nonce key of an item that no operation handled. It does not depend on the version.
    pub(super) fn unhandled_key(self, due: u64, key: &Key) -> Address {
        Address::from_word(keccak256((self.run_key(due), key.to_string()).abi_encode()))
    }

    /// The nonce key of a run. It is raised with that of any of its unhandled items, so that a view need not read a nonce
    /// for every row of every missed sheet.
    fn run_key(self, due: u64) -> Address {
        Address::from_word(keccak256((self.session_key, due).abi_encode()))
    }

    /// Whether the owner has paid or settled any unhandled item of the run that was due at this Unix time.
    pub(crate) async fn has_record(self, network: &Network, due: u64) -> Result<bool, RpcError> {
        Ok(!revision::raised(network, self.account, &[self.run_key(due)]).await?.is_empty())
    }

    /// Marks the items that the owner has paid or settled.
    pub(super) async fn read(self, network: &Network, runs: &mut [Run]) -> Result<(), RpcError> {
        let has_unhandled =
            |run: &&Run| run.stage != Stage::Handled && (run.is_sheet || run.needs_script || run.first.is_some());
        let run_keys = Vec::from_iter(runs.iter().filter(has_unhandled).map(|run| self.run_key(run.due)));
        let raised_runs = revision::raised(network, self.account, &run_keys).await?;
        let mut items = Vec::new();
        for run in runs {
            let is_raised = raised_runs.contains_key(&self.run_key(run.due));
            run.hides_settled = is_raised && (run.unnamed > 0 || run.is_bare());
            let may_be_spent = |item: &&mut Item| item.skipped.is_some() || (is_raised && item.operation.is_none());
            items.extend(run.items.iter_mut().filter(may_be_spent));
        }
        let keys = Vec::from_iter(items.iter().map(|item| item.payment));
        let raised = revision::raised(network, self.account, &keys).await?;
        for item in items {
            match raised.get(&item.payment) {
                None => {}
                Some(1) => item.outcome = Outcome::PaidLater,
                Some(_) => item.outcome = Outcome::Settled,
            }
        }
        Ok(())
    }

    /// The calls that pay these unpaid items, or only record them as settled.
    ///
    /// A publication that was prepared earlier could hand the items back to operators. Both advance the session's
    /// revision, so only the first of the two executes.
    pub(crate) async fn spend(
        self,
        network: &Network,
        items: &[(&Run, &Item)],
        settles: bool,
    ) -> Result<Vec<Call>, RpcError> {
        let mut calls = revision::guard(network, self.account, self.session_key).await?;
        let payments = Vec::from_iter(items.iter().map(|(_, item)| item.payment));
        calls.extend(revision::each_once(network, self.account, &payments).await?);
        let unhandled = items.iter().filter(|(_, item)| item.operation.is_none());
        let run_keys = BTreeSet::from_iter(unhandled.map(|(run, _)| self.run_key(run.due)));
        let raise = |key| revision::supersede(network, key);
        calls.extend(run_keys.into_iter().map(raise));
        if settles {
            calls.extend(payments.into_iter().map(raise));
        } else {
            calls.extend(items.iter().flat_map(|(_, item)| item.calls.iter().cloned()));
        }
        Ok(calls)
    }
}
