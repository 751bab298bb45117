//! Quotes an endpoint's error text without credentials. Some providers repeat the request's URL or key in their errors.

use alloy::transports::http::reqwest::Url;
use ditto_host::Untrusted;

/// Most characters of a quote.
const LONGEST: usize = 200;
/// Shorter words of a path or query are names, such as `v2`, `apikey` or `archive`.
const SHORTEST_KEY: usize = 8;
/// Precedes the encoded user and password in a request's header.
const BASIC_AUTH: &str = "Basic ";

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric())
}

/// Replaces what may be a credential of `url` with `…`.
pub(super) fn without_credentials(text: &str, url: &Url) -> String {
    let password = url.password().unwrap_or_default();
    let query = url.query().unwrap_or_default();
    let parts = [url.username(), password, url.path(), query];
    // The endpoint may have decoded escapes such as `%2B`.
    let after_escapes = parts.iter().flat_map(|part| part.split('%').skip(1)).filter_map(|rest| rest.get(2..));
    let pieces = parts.into_iter().chain(after_escapes).flat_map(|part| part.split(['/', '&', '=']).chain(words(part)));
    let mut secrets: Vec<&str> = pieces.filter(|piece| piece.len() >= SHORTEST_KEY).collect();
    // In these positions, short keys are recognisable too.
    let login = format!("{}:{password}", url.username());
    secrets.extend([login.as_str(), url.path(), query].into_iter().filter(|part| part.len() > 1));
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    let has_login = login != ":";
    let text = match text.split_once(BASIC_AUTH) {
        Some((before, _)) if has_login => before,
        _ => text,
    };
    secrets.into_iter().fold(text.to_owned(), |text, secret| text.replace(secret, "…"))
}

/// One short line, without credentials or control characters.
pub(super) fn quote(text: &str, url: &Url) -> String {
    Untrusted(without_credentials(text, url).trim()).shortened(LONGEST)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_quote_keeps_the_words_and_drops_the_credentials() {
        for (url, text, quoted) in [
            ("http://geth:8545", "invalid host specified\n", "invalid host specified"),
            ("https://a/archive/k3y-k3y-k3y", "k3y-k3y-k3y has no archive plan", "… has no archive plan"),
            ("https://a/v2/k3y", "Cannot POST /v2/k3y", "Cannot POST …"),
            ("https://a/?key=first1234%2Bsecond567", "bad key first1234+second567", "bad key …+…"),
            ("https://me:pw@a", "refused me:pw with Basic bWU6cHc=", "refused … with"),
            ("http://a", "one\u{1b}[2J\ntwo", "one\u{fffd}[2J two"),
        ] {
            assert_eq!(quote(text, &url.parse().unwrap()), quoted);
        }
    }

    #[test]
    fn a_key_is_hidden_before_the_text_is_cut() {
        let text = format!("{}secret-key and more", "x".repeat(LONGEST - 6));
        let quoted = quote(&text, &"https://a/secret-key".parse().unwrap());
        assert!(quoted.chars().count() == LONGEST && !quoted.contains("secret"), "{quoted}");
    }
}
