//! `workflow status --csv`: writes the outcome of every item, and the events and due times that did not execute.
//!
//! The file is UTF-8 with a byte-order mark, which Excel needs. `due` is the start of the due slot, so it can be up to
//! one slot before the schedule's time. Items that cannot be named share one row without a key, as does a script's
//! missed due time. An expired event's key is `chain:block:index`.
//!
//! The account or its paymaster paid the fees of the network's operations. The transaction's sender paid those of
//! `paid_later` and `settled` rows. A `settled` row has a transaction only if the owner's key or a Safe sent it.
//!
//! A script's amounts come from its operations' transfers. A key that is an address gets that address's transfers.
//! Other keys get the transfers in order, if there are as many transfers as items. A skipped item has an amount only if
//! its calls are transfers, and a given-up item has none.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use alloy::primitives::{Address, B256, U256};
use anyhow::{Context, bail, ensure};
use ditto_chain::LATEST;
use ditto_host::{Untrusted, counted};
use futures::{StreamExt, TryStreamExt, stream};

use crate::chain::block;
use crate::chain::items::{Item, Ledger, Operation, Outcome, Run, Stage, receipts};
use crate::chain::moved::{Moved, Payment};
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::model::decoder::Decoder;
use crate::model::erc20::decimalsCall;
use crate::model::tokens::decimal;
use crate::model::units::timestamp;
use crate::status::losses::{Loss, Losses, Lost, RunSummary};
use crate::system;

/// The number of runs to search for the file: all of them.
pub(crate) const RUNS: usize = usize::MAX;
/// Spreadsheets read a file as UTF-8 only if it begins with this.
const BYTE_ORDER_MARK: &str = "\u{feff}";
const COLUMNS: [&str; 11] =
    ["due", "key", "outcome", "reason", "transaction", "amount", "token", "time", "fee", "from", "to"];
const ETHER_DECIMALS: u8 = 18;

#[derive(Default)]
struct Row {
    due: Option<u64>,
    key: String,
    outcome: &'static str,
    reason: String,
    payment: Option<Payment>,
    booking: Option<Booking>,
}

/// A row's transaction, and its share of the fee in wei.
#[derive(Clone, Copy)]
struct Booking {
    transaction: B256,
    block: u64,
    fee: U256,
}

impl Booking {
    fn new(operation: &Operation) -> Self {
        Self { transaction: operation.transaction, block: operation.block, fee: operation.fee }
    }

    /// Splits the fee into equal shares. The first also gets the remainder.
    fn shares(self, count: usize) -> impl Iterator<Item = Self> {
        let (share, rest) = self.fee.div_rem(U256::from(count.max(1)));
        (0..count).map(move |index| Self { fee: if index == 0 { share + rest } else { share }, ..self })
    }
}

impl Row {
    fn new(due: u64, key: &str, outcome: &'static str, reason: &str) -> Self {
        Self { due: Some(due), key: key.to_owned(), outcome, reason: reason.to_owned(), ..Self::default() }
    }

    fn fee_only(operation: &Operation, reason: &str) -> Self {
        Self { outcome: "fee", reason: reason.to_owned(), booking: Some(Booking::new(operation)), ..Self::default() }
    }
}

struct Export<'a> {
    network: &'a Network,
    ledger: &'a Ledger,
    decoder: &'a Decoder,
    /// The owner's payments and settlements, by the item's nonce key.
    owner_bookings: BTreeMap<Address, Booking>,
    rows: Vec<Row>,
    /// What the endpoint did not show.
    missing: BTreeSet<&'static str>,
}

/// Writes the file, and returns warnings about what it lacks.
pub(crate) async fn write(
    path: &Path,
    network: &Network,
    losses: &Losses,
    decoder: &Decoder,
) -> anyhow::Result<Vec<String>> {
    ensure!(
        network.schedule.is_some(),
        "--csv: the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`"
    );
    if let Some(failure) = &losses.failure {
        bail!("--csv: nothing was written: {failure:#}");
    }
    let ledger = &losses.ledger;
    let mut export = Export {
        network,
        ledger,
        decoder,
        owner_bookings: BTreeMap::new(),
        rows: Vec::new(),
        missing: BTreeSet::new(),
    };
    if losses.is_incomplete {
        export.missing.insert("some runs or outcomes");
    }
    export.read_owner_bookings().await;
    let mut moved = receipts::read_all(network, ledger).await.into_iter();
    for run in &ledger.runs {
        for (operation, moved) in run.operations.iter().zip(&mut moved) {
            // The file is still useful without an operation's amounts, and says what it lacks.
            export.add_operation(run, operation, moved.ok());
        }
        export.add_unhandled(run);
    }
    let Export { mut rows, missing, .. } = export;
    rows.extend(losses.given_up.iter().flat_map(rows_of_events));
    rows.extend(losses.progress.iter().flat_map(open_rows));
    rows.extend(ledger.reverts.iter().map(|operation| Row::fee_only(operation, "the operation reverted")));
    let warnings =
        Vec::from_iter(missing.iter().map(|part| format!("the file lacks {part}, which the endpoint does not show")));
    let unknown = Outcome::Unknown.code();
    rows.extend(warnings.iter().map(|warning| Row { outcome: unknown, reason: warning.clone(), ..Row::default() }));
    let file = encode(network, rows).await.context("--csv: nothing was written")?;
    system::write_file(path, file).with_context(|| format!("--csv: cannot write {}", path.display()))?;
    Ok(warnings)
}

impl Export<'_> {
    async fn read_owner_bookings(&mut self) {
        let found = receipts::owner_transactions(self.network, self.ledger).await;
        for one in found.iter().flatten() {
            let booking = Booking { transaction: one.hash, block: one.block, fee: one.fee };
            self.owner_bookings.extend(one.items.iter().copied().zip(booking.shares(one.items.len())));
        }
        let mut paid = self.ledger.runs.iter().flat_map(|run| run.with(Outcome::PaidLater));
        if found.is_err() || paid.any(|item| !self.owner_bookings.contains_key(&item.payment)) {
            self.missing.insert("transactions of the owner");
        }
    }

    fn add_unhandled(&mut self, run: &Run) {
        for item in run.items.iter().filter(|item| item.operation.is_none()) {
            self.rows.push(self.row(run, item));
        }
        if matches!(run.stage, Stage::Closed { .. } | Stage::Unknown) && (run.unnamed > 0 || run.is_bare()) {
            let reason = match run.unnamed {
                0 => reason(run.rest()).to_owned(),
                count => format!("{} that cannot be named", counted(count as usize, "item")),
            };
            self.rows.push(Row::new(run.due, "", run.rest().code(), &reason));
        }
    }

    fn add_operation(&mut self, run: &Run, operation: &Operation, moved: Option<Moved>) {
        let executed = Vec::from_iter(run.items.iter().filter(|item| item.is_executed_by(operation)));
        let mut paid = receipts::Attributed::default();
        if executed.iter().any(|item| item.calls.is_empty()) {
            let confirmed = executed.iter().filter(|item| item.outcome == Outcome::Executed);
            let keys = Vec::from_iter(confirmed.map(|item| &item.key));
            match moved {
                Some(moved) => paid = receipts::attributed(&keys, moved.payments),
                None => {
                    self.missing.insert("some amounts");
                }
            }
        }
        let without_fee = Booking { fee: U256::ZERO, ..Booking::new(operation) };
        for (item, share) in executed.iter().zip(Booking::new(operation).shares(executed.len())) {
            let row = self.row(run, item);
            self.rows.push(Row { payment: row.payment.or(paid.by_key.remove(&item.key)), booking: Some(share), ..row });
        }
        for item in run.items.iter().filter(|item| item.is_handled_by(operation) && item.skipped.is_some()) {
            let row = self.row(run, item);
            self.rows.push(if item.outcome == Outcome::Skipped {
                Row { booking: Some(without_fee), ..row }
            } else {
                row
            });
        }
        for payment in paid.others {
            let row = Row::new(run.due, "", "transfer", "it belongs to no single item");
            self.rows.push(Row { payment: Some(payment), booking: Some(without_fee), ..row });
        }
        if executed.is_empty() {
            self.rows.push(Row { due: Some(run.due), ..Row::fee_only(operation, "the operation executed no item") });
        }
    }

    fn row(&self, run: &Run, item: &Item) -> Row {
        let reason = if item.operation.is_some() { item.reason(self.decoder) } else { reason(run.rest()).to_owned() };
        Row {
            payment: item.amount(self.ledger.nonces.account),
            booking: self.owner_bookings.get(&item.payment).copied(),
            ..Row::new(run.due, &item.key.to_string(), item.outcome.code(), &reason)
        }
    }
}

/// Why no operation has handled an item.
fn reason(rest: Outcome) -> &'static str {
    match rest {
        Outcome::Open => "its run is in progress",
        Outcome::GivenUp => "its run ended before it",
        Outcome::Missed => "its due time passed without a run",
        _ => "the endpoint does not show how its run ended",
    }
}

/// Items that cannot be named share one row without a key.
fn rows_of_events(loss: &Loss) -> Vec<Row> {
    let text = loss.to_string();
    let row = |key: &str, outcome| Row::new(loss.from, key, outcome, &text);
    let mut rows = Vec::new();
    if matches!(loss.what, Lost::Events { list: Some(_), .. }) {
        rows.extend(loss.items.iter().map(|key| row(key, Outcome::GivenUp.code())));
        if loss.items.is_empty() {
            rows.push(row("", Outcome::GivenUp.code()));
        }
    }
    rows.extend(loss.event_keys().iter().map(|key| row(key, "expired")));
    rows
}

/// The items and events that a script's run in progress has yet to handle.
fn open_rows(run: &RunSummary) -> Vec<Row> {
    if run.finished || run.is_named {
        return Vec::new();
    }
    let row = |key: &str, reason: &str| Row::new(run.due, key, Outcome::Open.code(), reason);
    let keys = run.item_keys.iter().chain(&run.event_keys);
    let mut rows = Vec::from_iter(keys.map(|key| row(key, reason(Outcome::Open))));
    if run.item_keys.is_empty() && run.open > run.open_events {
        rows.push(row("", &run.in_words()));
    }
    rows
}

/// The decimals of each token in the rows. They are read at the latest block, because the endpoint may have dropped the
/// state of the command's block during a long export.
async fn read_decimals(network: &Network, rows: &[Row]) -> anyhow::Result<BTreeMap<Option<Address>, u8>> {
    let read = async |token| {
        let decimals = optional(network.rpc.view(token, &decimalsCall {}, LATEST).await)?;
        anyhow::Ok((Some(token), decimals.unwrap_or_default()))
    };
    let tokens = BTreeSet::from_iter(rows.iter().filter_map(|row| row.payment?.token));
    let mut decimals = BTreeMap::from_iter(futures::future::try_join_all(tokens.into_iter().map(read)).await?);
    decimals.insert(None, ETHER_DECIMALS);
    Ok(decimals)
}

/// The Unix time of each block in the rows.
async fn read_times(network: &Network, rows: &[Row]) -> anyhow::Result<BTreeMap<u64, u64>> {
    let read = async |block| {
        let time = block::timestamp(&network.rpc, block).await;
        Ok((block, time.with_context(|| format!("the endpoint does not return block {block}"))?))
    };
    let blocks = BTreeSet::from_iter(rows.iter().filter_map(|row| Some(row.booking?.block)));
    stream::iter(blocks).map(read).buffered(receipts::CONCURRENCY).try_collect().await
}

async fn encode(network: &Network, rows: Vec<Row>) -> anyhow::Result<Vec<u8>> {
    let (decimals, times) = futures::try_join!(read_decimals(network, &rows), read_times(network, &rows))?;
    let mut file = csv::Writer::from_writer(BYTE_ORDER_MARK.as_bytes().to_vec());
    file.write_record(COLUMNS)?;
    for Row { due, key, outcome, reason, payment, booking } in rows {
        let cells: [Option<String>; COLUMNS.len()] = [
            due.map(timestamp),
            Some(Untrusted(key).csv()),
            Some(outcome.to_owned()),
            Some(Untrusted(reason).csv()),
            booking.map(|booking| booking.transaction.to_string()),
            payment.map(|payment| decimal(payment.amount, decimals[&payment.token])),
            payment.map(|payment| payment.token.map_or_else(|| "ether".to_owned(), |token| token.to_string())),
            booking.map(|booking| timestamp(times[&booking.block])),
            booking.map(|booking| decimal(booking.fee, ETHER_DECIMALS)),
            payment.map(|payment| payment.from.to_string()),
            payment.map(|payment| payment.to.to_string()),
        ];
        file.write_record(cells.map(Option::unwrap_or_default))?;
    }
    Ok(file.into_inner()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waiting_run_has_rows_for_its_open_items() {
        let keys = |run: &RunSummary| Vec::from_iter(open_rows(run).into_iter().map(|row| row.key));
        let mut run = RunSummary { open: 2, ..RunSummary::default() };
        assert_eq!(keys(&run), [""]);
        run.item_keys = vec!["a".to_owned(), "b".to_owned()];
        assert_eq!(keys(&run), ["a", "b"]);
        run.finished = true;
        assert!(keys(&run).is_empty());
    }
}
