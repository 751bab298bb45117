//! The words in a column's name or a cell, and those that may say whether a row is paid.

use ditto_host::text::UNDECODED;

/// Words against a payment, in a cell or in a column's name.
pub(super) const AGAINST: &[&str] = &[
    "paid",
    "settled",
    "sent",
    "transferred",
    "done",
    "completed",
    "inactive",
    "terminated",
    "resigned",
    "left",
    "leaver",
    "former",
    "suspended",
    "paused",
    "hold",
    "cancelled",
    "canceled",
    "void",
    "skip",
    "exclude",
    "excluded",
    "bezahlt",
    "ausgezahlt",
    "überwiesen",
    "erledigt",
    "inaktiv",
    "ausgeschieden",
    "payé",
    "réglé",
    "inactif",
    "pagado",
    "inactivo",
];
/// The names of columns that are filled in after a payment.
pub(super) const RECEIPTS: [&str; 4] = ["tx", "txid", "txhash", "hash"];
/// The names of columns that may say anything about a payment.
pub(super) const STATUSES: [&str; 11] =
    ["status", "active", "enabled", "include", "approved", "eligible", "aktiv", "statut", "actif", "estado", "activo"];
/// The names of columns that say when somebody leaves.
pub(super) const ENDS: [&str; 5] = ["end", "exit", "termination", "leaving", "austritt"];

/// Whether a column with this name may say who is paid.
pub(super) fn may_be_status(name: &str) -> bool {
    [AGAINST, &RECEIPTS, &STATUSES, &ENDS].into_iter().any(|words| has_word(name, words))
}

pub(super) fn has_word(name: &str, wanted: &[&str]) -> bool {
    words(name).iter().any(|word| wanted.iter().any(|wanted| is_same(word, wanted)))
}

/// Whether text from the file is this name, in any case. A character that did not decode may be any accented letter.
pub(super) fn is_same(text: &str, name: &str) -> bool {
    let mut found = text.chars().flat_map(char::to_lowercase);
    let mut wanted = name.trim().chars().flat_map(char::to_lowercase);
    let matches = |found: char, wanted: char| found == wanted || (found == UNDECODED && !wanted.is_ascii());
    wanted.all(|wanted| found.next().is_some_and(|found| matches(found, wanted))) && found.next().is_none()
}

/// The words of a name such as `Wallet address`, `wallet_address` or `walletAddress`, in lower case.
pub(super) fn words(name: &str) -> Vec<String> {
    let is_separator = |c: char| !c.is_alphanumeric() && c != UNDECODED;
    spaced(name).split(is_separator).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Separates the words of a name such as `walletAddress`.
pub(super) fn spaced(name: &str) -> String {
    let mut spaced = String::new();
    let mut follows_lower_case = false;
    for c in name.chars() {
        if follows_lower_case && c.is_uppercase() {
            spaced.push(' ');
        }
        spaced.push(c);
        follows_lower_case = c.is_lowercase();
    }
    spaced
}
