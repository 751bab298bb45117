//! Tries all items of a run, to find those that will fail in its later operations.

use alloy::primitives::Address;
use ditto_chain::RpcError;
use ditto_evaluator::{Item, Simulator, item_meter_call, lacks_funds};
use ditto_sandbox_api::Call;
use ditto_workflow::Trial;
use ditto_workflow::policy::account;

use crate::model::decoder::Decoder;

/// The gas for the items of one request: that of a large operation.
const GAS_PER_REQUEST: u64 = 8_000_000;
/// Most items of one request. An operation's call data has room for about as many transfers.
const ITEMS_PER_REQUEST: usize = 256;
/// The search ends after this many failures, because each revert needs another request.
const MAX_FAILURES: usize = 32;

/// An item that fails on the present state.
pub(crate) struct Failing {
    pub key: String,
    /// `None` if a token returns `false`.
    revert: Option<alloy::primitives::Bytes>,
}

impl Failing {
    pub(crate) fn in_words(&self, decoder: &Decoder) -> String {
        let reason = self.revert.as_ref().map_or("the token returns false".to_owned(), |data| decoder.revert(data));
        format!("{:?}: {reason}", self.key)
    }
}

/// The failing items. Each request begins with the calls that precede the items, and lacks the effects of earlier requests.
pub(crate) async fn failing(
    chain: &impl Simulator,
    account: Address,
    items: &[Item],
) -> Result<Vec<Failing>, RpcError> {
    let (opening, mut open) = items.split_at(usize::from(items.first().is_some_and(|first| first.key.is_opening())));
    let opening: &[Call] = opening.first().map_or(&[], |opening| &opening.calls);
    let mut failing = Vec::new();
    while !open.is_empty() && failing.len() < MAX_FAILURES {
        let mut calls = vec![opening];
        calls.extend(open.iter().take(ITEMS_PER_REQUEST).map(|item| &item.calls[..]));
        let mut outcomes = chain.try_items(account, &item_meter_call(&calls, GAS_PER_REQUEST, None)).await?;
        // The last one may only have run out of the request's gas.
        if outcomes.len() > 2 && outcomes.len() < calls.len() {
            outcomes.pop();
        }
        let Some(outcomes) = outcomes.get(1..).filter(|outcomes| !outcomes.is_empty()) else { break };
        // Missing funds have their own warning.
        let failed = open.iter().zip(outcomes).filter(|(_, outcome)| !outcome.ok && !lacks_funds(outcome));
        for (item, outcome) in failed.take(MAX_FAILURES) {
            let revert = (!outcome.returnedFalse).then(|| outcome.reason.clone());
            // `ItemMeter` lacks the account's own code, and the items before this one may have used up the funds.
            let alone = account::execute(&[opening, &item.calls].concat());
            if revert.is_none() || matches!(chain.meter(account, &alone, GAS_PER_REQUEST).await?.trial, Trial::Fails(_))
            {
                failing.push(Failing { key: item.key.to_string(), revert });
            }
        }
        open = &open[outcomes.len()..];
    }
    Ok(failing)
}
