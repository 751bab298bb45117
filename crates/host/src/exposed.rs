//! Hides private keys and seed phrases that a user typed in place of a name, path or address.
//!
//! Messages quote the configuration, and end up in logs, tickets and chats. So everything that reads a
//! configuration or a command line registers text that looks like a private key here, and everything that prints
//! calls [`without_keys`]. Hashes are as long as keys, so only typed text is hidden.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::RwLock;

/// Replaces a hidden key.
pub const HIDDEN: &str = "[looks like a private key]";
/// A private key has 64 digits; one copied by hand may have a few more or less. An address has 40, a public
/// consensus key 96.
const MIN_DIGITS: usize = 56;
const MAX_DIGITS: usize = 72;
/// Errors shorten their quotes. Fewer digits than this reveal nothing useful of a key.
const MIN_HIDDEN_DIGITS: usize = 12;

/// The digits of typed keys, in lower case.
static KEYS: RwLock<BTreeSet<String>> = RwLock::new(BTreeSet::new());
/// Typed seed phrases.
static PHRASES: RwLock<BTreeSet<String>> = RwLock::new(BTreeSet::new());
/// Usually no key was typed, and then no log line has to be searched.
static HAS_SECRETS: AtomicBool = AtomicBool::new(false);

/// Whether the whole text is a private key, with or without 0x, quotation marks and white space around it.
#[must_use]
pub fn is_key(text: &str) -> bool {
    let text = text.trim().trim_matches(['"', '\'']).trim();
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")).unwrap_or(text);
    digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Whether the whole text is a seed phrase (BIP-39), from which wallets make their keys: 12 to 24 short words.
#[must_use]
pub fn is_phrase(text: &str) -> bool {
    let is_word = |word: &str| (3..=8).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_lowercase());
    matches!(text.split_whitespace().count(), 12 | 15 | 18 | 21 | 24) && text.split_whitespace().all(is_word)
}

/// Registers any private key or seed phrase that typed text appears to contain.
pub fn typed(text: &str) {
    if is_phrase(text) {
        PHRASES.write().insert(text.trim().to_owned());
        HAS_SECRETS.store(true, Ordering::Release);
    }
    let mut found = Vec::new();
    each_hex_run(text, |digits, after| {
        // Programs create such directory names, for example for a container's volumes.
        if (MIN_DIGITS..=MAX_DIGITS).contains(&digits.len()) && after != Some('/') {
            found.push(digits.to_ascii_lowercase());
        }
    });
    if !found.is_empty() {
        KEYS.write().extend(found);
        HAS_SECRETS.store(true, Ordering::Release);
    }
}

/// Hides typed keys, and parts of them, in a text.
#[must_use]
pub fn without_keys(text: &str) -> Cow<'_, str> {
    if !HAS_SECRETS.load(Ordering::Acquire) {
        return Cow::Borrowed(text);
    }
    let phrases = PHRASES.read();
    if let Some(phrase) = phrases.iter().find(|phrase| text.contains(phrase.as_str())) {
        let hidden = text.replace(phrase.as_str(), HIDDEN);
        drop(phrases);
        return Cow::Owned(without_keys(&hidden).into_owned());
    }
    drop(phrases);
    let typed = KEYS.read();
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    each_hex_run(text, |digits, _| {
        let is_part = || {
            let digits = digits.to_ascii_lowercase();
            typed.iter().any(|key| key.contains(&digits) || digits.contains(key.as_str()))
        };
        if digits.len() >= MIN_HIDDEN_DIGITS && is_part() {
            let at = digits.as_ptr() as usize - rest.as_ptr() as usize;
            shown.push_str(&rest[..at]);
            shown.push_str(HIDDEN);
            rest = &rest[at + digits.len()..];
        }
    });
    if shown.is_empty() && rest.len() == text.len() {
        return Cow::Borrowed(text);
    }
    shown.push_str(rest);
    Cow::Owned(shown)
}

/// A path for display, with typed keys hidden.
#[must_use]
pub fn shown(path: &Path) -> String {
    let text = path.display().to_string();
    typed(&text);
    without_keys(&text).into_owned()
}

/// Passes each run of hexadecimal digits to `visit`, with the character after it.
fn each_hex_run<'t>(text: &'t str, mut visit: impl FnMut(&'t str, Option<char>)) {
    let mut from = 0;
    while let Some(start) = text[from..].find(|c: char| c.is_ascii_hexdigit()).map(|at| from + at) {
        let end = text[start..].find(|c: char| !c.is_ascii_hexdigit()).map_or(text.len(), |at| start + at);
        visit(&text[start..end], text[end..].chars().next());
        from = end;
    }
}

/// A writer that hides typed keys. It expects whole lines per write, as logs do.
pub struct Hiding<W>(pub W);

impl<W: Write> Write for Hiding<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !HAS_SECRETS.load(Ordering::Acquire) {
            return self.0.write(bytes);
        }
        self.0.write_all(without_keys(&String::from_utf8_lossy(bytes)).as_bytes())?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_recognised_in_any_notation() {
        let key = "5E".repeat(32);
        for written in [key.clone(), format!("0x{key}"), format!(" '{key}'\n"), format!("\"0X{key}\"")] {
            assert!(is_key(&written), "{written}");
        }
        for other in ["", "0x", &key[1..], &format!("{key}0"), "keys/signer.json", &"g".repeat(64)] {
            assert!(!is_key(other), "{other}");
        }
    }

    #[test]
    fn typed_keys_and_their_fragments_are_hidden_but_other_hashes_are_not() {
        let (key, hash) = ("a1b2c3d4".repeat(8), "0f".repeat(32));
        let message = format!("no file /etc/{key}, no {}…, in 0x{hash}", &key[..20]);
        assert_eq!(without_keys(&message), message, "nobody has typed the key yet");
        typed(&format!("/etc/0x{}", key.to_uppercase()));
        assert_eq!(without_keys(&message), format!("no file /etc/{HIDDEN}, no {HIDDEN}…, in 0x{hash}"));
        assert_eq!(without_keys("no key é at all"), "no key é at all");
        let mut written = Vec::new();
        assert!(Hiding(&mut written).write_all(message.as_bytes()).is_ok());
        assert!(!String::from_utf8_lossy(&written).contains(&key[..20]));
        assert_eq!(shown(Path::new(&key)), HIDDEN);
    }

    #[test]
    fn seed_phrases_are_hidden_and_sentences_are_not() {
        let phrase = "legal winner thank year wave sausage worth useful legal winner thank yellow";
        let message = format!("cannot read {phrase}: no such file");
        assert_eq!(without_keys(&message), message);
        typed(&format!(" {phrase}\n"));
        assert_eq!(without_keys(&message), format!("cannot read {HIDDEN}: no such file"));
        for text in ["the operator of a fund in Berlin that runs two of these nodes", "one two three"] {
            assert!(!is_phrase(text), "{text}");
        }
    }

    #[test]
    fn addresses_public_keys_and_directories_are_not_keys() {
        for text in ["1234567890".repeat(4), "1234567890ab".repeat(8), format!("/volumes/{}/_data", "7a".repeat(32))] {
            typed(&text);
            assert_eq!(without_keys(&text), text);
        }
    }
}
