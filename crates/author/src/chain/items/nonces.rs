//! The account's nonces at the EntryPoint that record what its owner has done about unpaid items.
//!
//! Each item has one, which must still be zero. A payment raises it once, and a settlement twice. Operators do not read it.

use std::collections::BTreeSet;

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::RpcError;
use ditto_evaluator::internal::Key;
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
    /// Each list of a run with events has its own keys, so the operation is part of the identity.
    pub(super) fn of_handled(self, operation: Occurrence, key: &Key) -> Address {
        Address::from_word(keccak256((self.session_key, operation.number(), key.to_string()).abi_encode()))
    }

    /// It does not depend on the version.
    pub(super) fn of_unhandled(self, due: u64, key: &Key) -> Address {
        Address::from_word(keccak256((self.of_run(due), key.to_string()).abi_encode()))
    }

    /// Raised with that of any unhandled item, so that a view need not read a nonce for every row of every missed sheet.
    fn of_run(self, due: u64) -> Address {
        Address::from_word(keccak256((self.session_key, due).abi_encode()))
    }

    /// Marks the items that the owner has paid or settled.
    pub(super) async fn read(self, network: &Network, runs: &mut [Run]) -> Result<(), RpcError> {
        let has_unhandled = |run: &&Run| run.stage != Stage::Handled && (run.is_sheet || run.first.is_some());
        let marks = Vec::from_iter(runs.iter().filter(has_unhandled).map(|run| self.of_run(run.due)));
        let marked = revision::raised(network, self.account, &marks).await?;
        let mut items = Vec::new();
        for run in runs {
            let is_marked = marked.contains_key(&self.of_run(run.due));
            run.hides_settled = is_marked && (run.unnamed > 0 || run.is_bare());
            let may_be_spent = |item: &&mut Item| item.skipped.is_some() || (is_marked && item.operation.is_none());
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
        let marks = BTreeSet::from_iter(unhandled.map(|(run, _)| self.of_run(run.due)));
        let raise = |key| revision::supersede(network, key);
        calls.extend(marks.into_iter().map(raise));
        match settles {
            true => calls.extend(payments.into_iter().map(raise)),
            false => calls.extend(items.iter().flat_map(|(_, item)| item.calls.iter().cloned())),
        }
        Ok(calls)
    }
}
