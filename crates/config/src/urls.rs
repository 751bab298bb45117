//! Finds URLs with which a node would not reach the intended server. No message quotes one, because it may hold a password.

use std::collections::BTreeMap;

use alloy::transports::http::reqwest::Url;
use ditto_chain::RpcUrl;
use serde_json::Value;

use super::layers::value_at;
use super::{Lint, Origin};

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    #[error("it contains `…`, which `config show` prints in place of credentials and paths; write the whole URL")]
    Redacted,
    #[error("write {0}:// or {0}s:// before it")]
    Scheme(&'static str),
    #[error("write http:// or https:// before it; a WebSocket URL belongs in a chain's key `ws`")]
    WebSocket,
    #[error("it cannot be parsed ({0}); in a password, write `@` as %40, `/` as %2F, `?` as %3F and `#` as %23")]
    Invalid(String),
    #[error(
        "a part of its password would be taken for the host; write `@` as %40, `/` as %2F, `?` as %3F and `#` as %23"
    )]
    Unescaped,
}

/// Checks every URL in a node's configuration.
pub(super) fn lint(tree: &Value, origins: &BTreeMap<String, Origin>) -> Vec<Lint> {
    let mut found = Vec::new();
    for (key, origin) in origins {
        let scheme = match key.rsplit('.').next() {
            Some("rpc" | "builders" | "url") => "http",
            Some("ws") => "ws",
            _ => continue,
        };
        let Some(value) = value_at(tree, key) else { continue };
        // The configuration has loaded, so another kind of value belongs to a key that this program ignores.
        let Ok(urls) = ditto_chain::urls(value) else { continue };
        // An empty variable stands for an empty list.
        for (index, url) in urls.iter().enumerate().filter(|(_, url)| !url.expose().is_empty()) {
            if let Err(error) = check(url, scheme) {
                found.push(Lint { key: key.clone(), origin: origin.clone(), cause: format!("entry {index}: {error}") });
            }
        }
    }
    found
}

/// Parses a URL as the clients do. It needs this scheme, or its form with TLS.
pub fn check(url: &RpcUrl, scheme: &'static str) -> Result<(), UrlError> {
    let text = url.expose();
    if text.contains('…') {
        return Err(UrlError::Redacted);
    }
    let (_, after_scheme) = text.split_once("://").ok_or(UrlError::Scheme(scheme))?;
    let parsed = Url::parse(text).map_err(|error| UrlError::Invalid(error.to_string()))?;
    if scheme == "http" && matches!(parsed.scheme(), "ws" | "wss") {
        return Err(UrlError::WebSocket);
    }
    if !matches!(parsed.scheme().strip_prefix(scheme), Some("" | "s")) {
        return Err(UrlError::Scheme(scheme));
    }
    // These characters end the authority, even inside a password. The real host then follows a later `@`.
    let (authority, rest) = after_scheme.split_once(['/', '\\', '?', '#']).unwrap_or((after_scheme, ""));
    // `user:12/34@host` is read as the host `user` with the port 12.
    let is_user_name = parsed.domain().is_some_and(|host| !host.contains('.') && host != "localhost");
    if rest.contains('@') && (parsed.password().is_some() || (is_user_name && authority.contains(':'))) {
        return Err(UrlError::Unescaped);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::Layers;

    #[test]
    fn only_urls_that_miss_their_server_are_refused() {
        for good in [
            "http://127.0.0.1:8545",
            "http://geth:8545/",
            "https://user:p%40ss%2Fword@node.example/v2/key",
            "https://user:p@ssword@node.example",
            "https://node.example:8443/?mail=me@home.example",
        ] {
            assert_eq!(check(&good.into(), "http"), Ok(()), "{good}");
        }
        for (bad, error) in [
            ("https://node.example/…", UrlError::Redacted),
            ("https://…@node.example", UrlError::Redacted),
            ("node.example:8545", UrlError::Scheme("http")),
            ("ftp://node.example", UrlError::Scheme("http")),
            ("wss://node.example", UrlError::WebSocket),
            ("https://user:pa/ss@node.example", UrlError::Invalid("invalid port number".into())),
            ("https://user:p@ss/word@node.example", UrlError::Unescaped),
            ("https://user:p@ss#word@node.example", UrlError::Unescaped),
            ("https://user:12/34@node.example", UrlError::Unescaped),
        ] {
            assert_eq!(check(&bad.into(), "http"), Err(error), "{bad}");
        }
    }

    #[test]
    fn every_key_with_urls_is_checked() {
        let file = "chains.1 = { rpc = 'http://a, https://b/…', ws = ['wss://…@b'] }\nchains.2.ws = ''\n\
                    keys.web3signer.url = 'https://s/…'\nstake.rpc = ['https://l1/…']\nsubmission.builders = ['https://b/…']";
        let mut layers = Layers::new();
        layers.text(Path::new("x.toml"), file).unwrap();
        let lints = lint(&Value::Object(layers.tree), &layers.origins);
        let keys: Vec<&str> = lints.iter().map(|lint| lint.key.as_str()).collect();
        assert_eq!(keys, ["chains.1.rpc", "chains.1.ws", "keys.web3signer.url", "stake.rpc", "submission.builders"]);
        assert!(lints[0].cause.starts_with("entry 1: "), "{}", lints[0]);
    }
}
