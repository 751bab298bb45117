//! Compares the rows of a list's two versions.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use ditto_evaluator::{Code, Diagnostic, Join, Key};
use ditto_host::counted;
use serde_json::{Value, json};

use crate::model::payments::rows::{Row, Rows, key_of};
use crate::model::tokens::decimal;
use crate::send::edit::previous::Run;
use crate::send::succession::LATER;

/// Maximum number of rows of each kind that the text shows. JSON has all.
const SHOWN: usize = 50;
/// Maximum number of keys that a warning names.
const NAMED: usize = 3;

#[derive(Debug, Default)]
pub(crate) struct Changes {
    added: Vec<Row>,
    removed: Vec<Row>,
    changed: Vec<Change>,
    unchanged: usize,
    /// The addresses that stay, under another key.
    rekeyed: Vec<Change>,
    /// Whether ids replace addresses as keys, or the reverse.
    switches_keys: bool,
    /// The earlier token, if that differs.
    old_token: Option<Address>,
    /// The keys that the open run has paid.
    paid: Vec<Key>,
    /// The keys that it has handled, and that an earlier edit removed.
    removed_earlier: Vec<Key>,
}

#[derive(Debug)]
struct Change {
    old: Row,
    new: Row,
}

impl Changes {
    pub(super) fn between(old: &Rows, new: &Rows, run: &Run) -> Self {
        let switches_keys = old.has_ids() != new.has_ids();
        let old_token = Some(old.token).filter(|token| *token != new.token);
        let mut changes = Self { switches_keys, old_token, ..Self::default() };
        let identity = |row: &Row| if switches_keys { key_of(row.recipient) } else { row.key.clone() };
        let mut left = BTreeMap::from_iter(old.rows.iter().map(|row| (identity(row), row)));
        let by_address = BTreeMap::from_iter(old.rows.iter().map(|row| (row.recipient, row)));
        for row in &new.rows {
            let from = |old: &Row| Change { old: old.clone(), new: row.clone() };
            match left.remove(&identity(row)) {
                None => changes.added.push(row.clone()),
                Some(old) if old == row && old_token.is_none() => changes.unchanged += 1,
                Some(old) => changes.changed.push(from(old)),
            }
            changes.rekeyed.extend(by_address.get(&row.recipient).copied().filter(|old| old.key != row.key).map(from));
        }
        changes.removed = left.into_values().cloned().collect();
        if let Run::Begun(begun) = run {
            changes.paid = begun.paid.iter().cloned().collect();
            let listed = BTreeSet::from_iter(old.rows.iter().chain(&new.rows).map(|row| &row.key));
            changes.removed_earlier = begun.handled.iter().filter(|key| !listed.contains(key)).cloned().collect();
        }
        changes
    }

    /// Whether somebody may have a new key, which a run that has paid the old one pays again.
    pub(super) fn may_rekey(&self) -> bool {
        self.switches_keys || !self.rekeyed.is_empty() || (!self.removed.is_empty() && !self.added.is_empty())
    }

    /// Whether any run can continue with the new rows. A lower total is a lower budget, which its last rows would exceed.
    pub(super) fn suit_any_run(&self) -> bool {
        let lowers = self.changed.iter().any(|change| change.new.amount < change.old.amount);
        !self.may_rekey() && self.removed.is_empty() && !lowers && self.old_token.is_none()
    }

    /// Warns of what the changes do to the open run. Refuses other keys for the same people.
    pub(super) fn check(&self, run: &Run) -> anyhow::Result<Vec<Diagnostic>> {
        let may_be_handled = |row: &Row| match run {
            Run::Begun(begun) => begun.handled.contains(&row.key),
            Run::Unknown => true,
            Run::None | Run::Due(_) => false,
        };
        let open = match run {
            Run::None => return Ok(Vec::new()),
            Run::Unknown => "a run that may be open (the endpoint does not serve its logs)",
            Run::Due(_) | Run::Begun(_) => "the open run",
        };
        // An operation in flight may still pay any old key to an address that stays.
        if self.switches_keys || !self.rekeyed.is_empty() {
            let example = self.rekeyed.first().map(|Change { old, new }| {
                format!(": {} had the key {}, and gets {}", old.recipient, quoted(&old.key), quoted(&new.key))
            });
            let message = format!(
                "keys cannot switch during {open}, which would pay people again{}",
                example.unwrap_or_default()
            );
            return Err(Code::EditPaysAgain.error(message).remedy(Join::Sentence, LATER).into());
        }
        let (handled, unpaid): (Vec<&Row>, Vec<&Row>) = self.removed.iter().partition(|row| may_be_handled(row));
        let mut gone = Vec::from_iter(handled.into_iter().map(|row| &row.key));
        if !self.added.is_empty() {
            gone.extend(&self.removed_earlier);
        }
        let mut warnings = Vec::from_iter(pays_again(&gone, open));
        let drops = |message: String| Code::EditDropsWork.warning(message).remedy(Join::Sentence, LATER);
        if !unpaid.is_empty() {
            let keys = named(&Vec::from_iter(unpaid.into_iter().map(|row| &row.key)));
            warnings.push(drops(format!("this edit removes {keys} that {open} still owes")));
        }
        if let Some(token) = self.old_token {
            warnings.push(drops(format!("{open} owes the token {token}, and would pay its rest in another")));
        }
        Ok(warnings)
    }

    /// A count, and then a line for each row. `decimals` are those of the new token.
    pub(crate) fn lines(&self, decimals: u8) -> Vec<String> {
        let Self { added, removed, changed, unchanged, paid, .. } = self;
        let shown = |row: &Row, amount: String| {
            if row.has_id() {
                format!("{} {} {amount}", quoted(&row.key), row.recipient)
            } else {
                format!("{} {amount}", row.recipient)
            }
        };
        let new = |row: &Row| shown(row, decimal(row.amount, decimals));
        let old = |row: &Row| match self.old_token {
            Some(token) => shown(row, format!("{} units of {token}", row.amount)),
            None => new(row),
        };
        let change = |change: &Change| {
            if change.old.recipient == change.new.recipient && change.old.key == change.new.key {
                format!("{} -> {}", old(&change.old), decimal(change.new.amount, decimals))
            } else {
                format!("{} -> {}", old(&change.old), new(&change.new))
            }
        };
        let mut count = format!(
            "{} added, {} removed, {} changed, {unchanged} unchanged",
            added.len(),
            removed.len(),
            changed.len()
        );
        if !paid.is_empty() {
            count += &format!("; the open run has already paid {}", paid.len());
        }
        let mut lines = vec![count];
        for (label, rows) in [
            ("added", Vec::from_iter(added.iter().map(new))),
            ("removed", removed.iter().map(old).collect()),
            ("changed", changed.iter().map(change).collect()),
            ("paid", paid.iter().map(quoted).collect()),
        ] {
            lines.extend(rows.iter().take(SHOWN).map(|row| format!("{label} {row}")));
            if rows.len() > SHOWN {
                lines.push(format!("{label} {} more, which `--dry-run --format json` lists", rows.len() - SHOWN));
            }
        }
        lines
    }

    pub(crate) fn to_json(&self) -> Value {
        let row = |row: &Row| json!({ "key": row.key.to_string(), "address": row.recipient, "amount": row.amount.to_string() });
        let change = |change: &Change| json!({ "old": row(&change.old), "new": row(&change.new) });
        json!({
            "added": Value::from_iter(self.added.iter().map(row)),
            "removed": Value::from_iter(self.removed.iter().map(row)),
            "changed": Value::from_iter(self.changed.iter().map(change)),
            "unchanged": self.unchanged,
            "paid": Value::from_iter(self.paid.iter().map(Key::to_string)),
        })
    }
}

/// Warns that keys which a `run` has handled are no longer in its list.
pub(super) fn pays_again(gone: &[&Key], run: &str) -> Option<Diagnostic> {
    if gone.is_empty() {
        return None;
    }
    let message = format!(
        "the list lacks {} that {run} has paid or skipped. Whoever has a new row instead is PAID AGAIN, and the budget \
         may not cover the last rows",
        named(gone)
    );
    Some(Code::EditPaysAgain.warning(message).remedy(Join::Sentence, LATER))
}

fn named(keys: &[&Key]) -> String {
    let first = Vec::from_iter(keys.iter().copied().take(NAMED).map(quoted)).join(", ");
    format!("{} ({first}{})", counted(keys.len(), "row"), if keys.len() > NAMED { ", …" } else { "" })
}

fn quoted(key: &Key) -> String {
    format!("{:?}", key.to_string())
}
