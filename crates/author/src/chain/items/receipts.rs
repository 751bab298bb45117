//! Reads what receipts show about items: whether each was paid, its amount, and the owner's transactions.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use anyhow::{Context, bail};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::{LogFilter, Receipt, Request, Transaction};
use ditto_evaluator::Key;
use futures::{StreamExt, stream};

use super::ledger::Ledger;
use super::{Item, Operation, Outcome};
use crate::chain::index::MAX_REQUESTS;
use crate::chain::moved::{self, Moved, Payment, Transfer};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::session_id::SessionId;
use crate::chain::{block_search, logs, operation_logs};

/// Most transactions of an account that are examined, at one request each.
const MAX_TRANSACTIONS: usize = 10_000;
/// Nodes accept 1,000 alternatives for an address or a topic.
const MAX_ALTERNATIVES: usize = 1_000;
/// The number of a run's operations that are read at the same time.
pub(crate) const CONCURRENCY: usize = 400;

alloy::sol! {
    /// A Safe's transaction.
    event ExecutionSuccess(bytes32 indexed hash, uint256 payment);
}

/// A transaction in which the owner paid or settled items.
pub(crate) struct OwnerTransaction {
    pub hash: B256,
    pub block: u64,
    /// What its sender paid, in wei.
    pub fee: U256,
    /// The items' nonce keys.
    pub items: Vec<Address>,
}

impl Item {
    /// What its calls pay, if they are known and transfer one token between two addresses.
    pub(crate) fn amount(&self, account: Address) -> Option<Payment> {
        sum(self.calls.iter().filter_map(|call| Payment::from_call(account, call)))
    }
}

fn sum(mut payments: impl Iterator<Item = Payment>) -> Option<Payment> {
    let first = payments.next()?;
    payments.try_fold(first, |sum, next| {
        next.has_parties_of(&sum).then(|| Payment { amount: sum.amount.saturating_add(next.amount), ..sum })
    })
}

/// An operation's transfers, divided among the items that it executed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Attributed {
    pub by_key: BTreeMap<Key, Payment>,
    /// The transfers that belong to no single item.
    pub others: Vec<Payment>,
}

/// What each operation of the ledger has moved, in order.
pub(crate) async fn read_all(network: &Network, ledger: &Ledger) -> Vec<Result<Moved, ReadError>> {
    let session = SessionId { account: ledger.nonces.account, session_key: ledger.nonces.session_key };
    let read =
        |operation: &Operation| moved::in_transaction(network, session, operation.occurrence, operation.transaction);
    let reads = Vec::from_iter(ledger.runs.iter().flat_map(|run| &run.operations).map(read));
    stream::iter(reads).buffered(CONCURRENCY).collect().await
}

/// Checks the executed items against their operations' receipts. Without a receipt, their outcome is unknown.
pub(crate) async fn confirm(network: &Network, ledger: &mut Ledger) {
    let nonces = ledger.nonces;
    let mut results = read_all(network, ledger).await.into_iter();
    for run in &mut ledger.runs {
        for (operation, moved) in run.operations.iter().zip(&mut results) {
            let items = Vec::from_iter(run.items.iter_mut().filter(|item| item.is_executed_by(operation)));
            match moved {
                Ok(moved) => mark_unconfirmed(nonces.account, items, &moved),
                Err(_) => {
                    ledger.is_incomplete |= !items.is_empty();
                    for item in items {
                        item.outcome = Outcome::Unknown;
                    }
                }
            }
        }
    }
}

/// Marks those of an operation's executed items that have an unconfirmed transfer. One that belongs to no single item of a
/// script may belong to any.
fn mark_unconfirmed(account: Address, items: Vec<&mut Item>, moved: &Moved) {
    let is_unconfirmed = |payment: &Payment| moved.unconfirmed.iter().any(|other| other.has_parties_of(payment));
    let called = moved.calls.iter().filter_map(|call| Payment::from_call(account, call)).collect();
    let called = attributed(&Vec::from_iter(items.iter().map(|item| &item.key)), called);
    let concerns_all = called.others.iter().any(is_unconfirmed);
    for item in items {
        let is_affected = match item.amount(account) {
            Some(payment) => is_unconfirmed(&payment),
            None => concerns_all || called.by_key.get(&item.key).is_some_and(is_unconfirmed),
        };
        if is_affected {
            item.outcome = Outcome::Unconfirmed;
        }
    }
}

/// The chain does not record which calls belong to an item. A key that is an address gets that address's transfers.
/// Otherwise the transfers are assigned in order, if each item has one.
pub(crate) fn attributed(keys: &[&Key], mut payments: Vec<Payment>) -> Attributed {
    let mut by_key = BTreeMap::new();
    for key in keys {
        let Ok(party) = key.to_string().parse::<Address>() else { continue };
        let is_own = |payment: &Payment| payment.from == party || payment.to == party;
        if let Some(payment) = sum(payments.iter().copied().filter(is_own)) {
            by_key.insert((*key).clone(), payment);
            payments.retain(|payment| !is_own(payment));
        }
    }
    // The order between ether and tokens is unknown.
    let is_ordered = payments.windows(2).all(|pair| pair[0].token.is_some() == pair[1].token.is_some());
    if by_key.is_empty() && is_ordered && payments.len() == keys.len() {
        by_key.extend(keys.iter().copied().cloned().zip(payments.drain(..)));
    }
    Attributed { by_key, others: payments }
}

/// Finds the transactions that spent the items' nonces. That leaves no log, so it searches the input of the account's
/// operations, Safe transactions and transfers. A settlement through any other kind of transaction is not found.
pub(crate) async fn owner_transactions(network: &Network, ledger: &Ledger) -> anyhow::Result<Vec<OwnerTransaction>> {
    let is_spent = |item: &Item| matches!(item.outcome, Outcome::PaidLater | Outcome::Settled);
    let Some(first) = ledger.runs.iter().find(|run| run.items.iter().any(is_spent)) else { return Ok(Vec::new()) };
    let spent = Vec::from_iter(ledger.runs.iter().flat_map(|run| &run.items).filter(|item| is_spent(item)));
    let mut candidates = candidates(network, ledger.nonces.account, &spent, first.due).await?;
    for operation in ledger.runs.iter().flat_map(|run| &run.operations) {
        candidates.remove(&(operation.block, operation.transaction));
    }
    let mut wanted = BTreeSet::from_iter(spent.iter().map(|item| item.payment));
    let mut found = Vec::new();
    for (block, hash) in candidates.into_iter().take(MAX_TRANSACTIONS) {
        let Transaction { input, .. } = network.rpc.ask_for(Request::transaction(hash)).await?;
        let named = input.windows(Address::len_bytes()).map(Address::from_slice);
        let items = Vec::from_iter(named.filter(|key| wanted.remove(key)));
        if !items.is_empty() {
            let receipt: Receipt = network.rpc.ask_for(Request::receipt(hash)).await?;
            found.push(OwnerTransaction { hash, block, fee: receipt.fee(), items });
        }
        if wanted.is_empty() {
            break;
        }
    }
    Ok(found)
}

/// The blocks and hashes of the account's successful transactions since a Unix time.
async fn candidates(
    network: &Network,
    account: Address,
    items: &[&Item],
    since: u64,
) -> anyhow::Result<BTreeSet<(u64, B256)>> {
    let from = block_search::after(network, since).await.context("the endpoint does not return old blocks")?;
    let mut filters = vec![
        operation_logs::results(network.contracts.entry_point, account),
        LogFilter::new([account]).topic([ExecutionSuccess::SIGNATURE_HASH]),
    ];
    let payments = || items.iter().filter_map(|item| item.amount(account)).take(MAX_ALTERNATIVES);
    let tokens = BTreeSet::from_iter(payments().filter_map(|payment| payment.token));
    let payers = BTreeSet::from_iter(payments().map(|payment| payment.from.into_word()));
    if !tokens.is_empty() {
        filters.push(LogFilter::new(tokens).topic([Transfer::SIGNATURE_HASH]).topic(payers));
    }
    let mut all = BTreeSet::new();
    for filter in filters {
        let found = logs::cached(network, &filter, from..=network.block.number, MAX_REQUESTS).await?;
        if found.from > from {
            bail!("the endpoint returns logs only back to block {}", found.from);
        }
        let has_failed = |log: &Log| UserOperationEvent::decode_log_data(log.data()).is_ok_and(|event| !event.success);
        let successes = found.logs.iter().filter(|log| !has_failed(log));
        all.extend(successes.filter_map(|log| log.block_number.zip(log.transaction_hash)));
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::payments::rows::Row;

    fn to(recipient: u8, amount: u64) -> Payment {
        Payment { token: None, from: Address::ZERO, to: Address::repeat_byte(recipient), amount: U256::from(amount) }
    }

    #[test]
    fn an_address_gets_its_own_transfers() {
        let [one, two] = [1, 2].map(|byte| Key::new(&Address::repeat_byte(byte).to_string()));
        let found = attributed(&[&one, &two], vec![to(2, 5), to(9, 1), to(2, 6)]);
        assert_eq!(found, Attributed { by_key: [(two, to(2, 11))].into(), others: vec![to(9, 1)] });
    }

    #[test]
    fn an_unconfirmed_transfer_marks_its_item_or_else_all_that_may_have_it() {
        let row = |recipient| Row::new(None, Address::repeat_byte(recipient), U256::ONE).call(Address::repeat_byte(7));
        let outcomes = |keys: &[&str]| {
            let unconfirmed = Vec::from_iter(Payment::from_call(Address::ZERO, &row(2)));
            let moved = Moved { calls: vec![row(1), row(2), row(3)], unconfirmed, ..Moved::default() };
            let mut items = Vec::from_iter(keys.iter().map(|key| Item {
                key: Key::new(key),
                outcome: Outcome::Executed,
                calls: Vec::new(),
                operation: None,
                skipped: None,
                payment: Address::ZERO,
            }));
            mark_unconfirmed(Address::ZERO, items.iter_mut().collect(), &moved);
            Vec::from_iter(items.iter().map(|item| item.outcome))
        };
        assert_eq!(outcomes(&["a", "b", "c"]), [Outcome::Executed, Outcome::Unconfirmed, Outcome::Executed]);
        assert_eq!(outcomes(&["a", "b"]), [Outcome::Unconfirmed; 2]);
    }

    #[test]
    fn other_keys_need_one_transfer_each() {
        let [a, b] = ["a", "b"].map(Key::new);
        assert_eq!(attributed(&[&b, &a], vec![to(1, 5), to(2, 6)]).by_key[&a], to(2, 6));
        assert_eq!(attributed(&[&b, &a], vec![to(1, 5)]), Attributed { by_key: [].into(), others: vec![to(1, 5)] });
    }
}
