//! Finds the payers without funds. Otherwise anybody could let operators simulate workflows for free.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::{Batcher, ContractsConfig};
use ditto_protocol::paymaster::Payer;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};

use crate::due::Candidate;
use crate::slot_state::context::{SlotContext, least_prefund};

/// Payers whose funds are read in one call: a tenth of the number that its gas allows.
pub(super) const PAYERS_PER_CALL: usize = 512;

type Funds = BTreeMap<Payer, U256>;

/// Funds that are read in the background, while their workflows are checked.
pub(super) struct EarlyFunds {
    payers: BTreeSet<Payer>,
    reading: Shared<BoxFuture<'static, Option<Funds>>>,
}

impl EarlyFunds {
    pub(super) fn read(
        node: Batcher,
        contracts: ContractsConfig,
        payers: BTreeSet<Payer>,
        context: Arc<SlotContext>,
    ) -> Self {
        let asked = payers.clone();
        let task = tokio::spawn(async move { read(&node, contracts, asked, &context).await });
        Self { payers, reading: task.map(|funds| funds.ok().flatten()).boxed().shared() }
    }
}

/// Removes and returns the runs whose accounts or paymasters cannot pay for an operation.
pub(super) async fn unaffordable(
    node: &Batcher,
    contracts: ContractsConfig,
    due: &mut Vec<Candidate>,
    early: Option<&EarlyFunds>,
    context: &SlotContext,
) -> Vec<Candidate> {
    let payer = |candidate: &Candidate| candidate.workflow.payer();
    let payers: BTreeSet<Payer> = due.iter().map(payer).collect();
    let funds = match early {
        Some(early) if !payers.is_empty() && payers.is_subset(&early.payers) => early.reading.clone().await,
        _ => read(node, contracts, payers, context).await,
    };
    let Some(funds) = funds else { return Vec::new() };
    let least = least_prefund(context);
    let unfunded = due.extract_if(.., |due| funds.get(&payer(due)).is_some_and(|funds| *funds < least)).collect();
    context.funds.lock().extend(funds);
    unfunded
}

/// Returns the payers that lack the funds for an operation; `None` if their funds cannot be read.
pub(super) async fn unfunded_payers(
    node: &Batcher,
    contracts: ContractsConfig,
    payers: BTreeSet<Payer>,
    context: &SlotContext,
) -> Option<BTreeSet<Payer>> {
    let funds = read(node, contracts, payers, context).await?;
    Some(funds.into_iter().filter(|(_, funds)| *funds < least_prefund(context)).map(|(payer, _)| payer).collect())
}

/// Whether a payer is known to have the funds for an operation.
pub(super) async fn can_pay(node: &Batcher, contracts: ContractsConfig, payer: Payer, context: &SlotContext) -> bool {
    let Some(funds) = read(node, contracts, [payer].into(), context).await else { return false };
    funds.get(&payer).is_some_and(|funds| *funds >= least_prefund(context))
}

/// The payers' funds at the pin; empty if they do not matter, and `None` if they cannot be read in time. An endpoint's error is logged.
async fn read(
    node: &Batcher,
    contracts: ContractsConfig,
    payers: BTreeSet<Payer>,
    context: &SlotContext,
) -> Option<Funds> {
    if payers.is_empty() {
        return Some(Funds::new());
    }
    let payers: Vec<Payer> = payers.into_iter().collect();
    let ContractsConfig { hook, entry_point, .. } = contracts;
    let asking = payers.chunks(PAYERS_PER_CALL).map(|payers| async move {
        let accounts = payers.iter().map(address).collect();
        let call = DryRun::fundsCall { entryPoint: entry_point, accounts };
        node.call(hook, &call, context.head.hash, Some(&DryRun::DEPLOYED_BYTECODE)).await
    });
    let held = match context.results_until.within(futures::future::try_join_all(asking)).await? {
        Ok(held) => held.concat(),
        Err(error) => {
            // Without funds, the dry run of the operation fails.
            tracing::debug!(%error, "cannot read the funds of accounts and paymasters");
            return None;
        }
    };
    Some(payers.into_iter().zip(held).map(|(payer, held)| (payer, available(payer, &held))).collect())
}

fn address(payer: &Payer) -> Address {
    let (Payer::Account(address) | Payer::Paymaster(address)) = payer;
    *address
}

/// The funds from which a payer can pay for operations.
fn available(payer: Payer, held: &DryRun::Funds) -> U256 {
    match payer {
        Payer::Account(_) => held.deposit.saturating_add(held.balance),
        // The EntryPoint takes nothing from a paymaster beyond its deposit.
        Payer::Paymaster(_) => held.deposit,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paymaster_s_own_ether_pays_for_nothing() {
        let held = DryRun::Funds { deposit: U256::from(3), balance: U256::from(4) };
        let has = |payer| available(payer, &held);
        assert_eq!(
            [has(Payer::Account(Address::ZERO)), has(Payer::Paymaster(Address::ZERO))],
            [U256::from(7), U256::from(3)]
        );
    }
}
