//! The URL of a JSON-RPC endpoint. Providers put credentials into the path, query or user part, so every display
//! shows only scheme, host and port.

use std::fmt;

#[cfg(not(target_family = "wasm"))]
use alloy::transports::http::reqwest::Url;
use serde::de::{self, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An endpoint's URL. `Debug`, `Display` and `Serialize` omit everything that may be a credential; a URL without
/// credentials is shown as written.
#[derive(Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct RpcUrl(String);

impl RpcUrl {
    /// The whole URL, for connecting.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// WebAssembly leaves URLs to its host, so it has no parser.
    #[cfg(target_family = "wasm")]
    pub fn redacted(&self) -> String {
        let is_plain = self.0.split_once("://").is_some_and(|(_, rest)| !rest.contains(['@', '/', '\\', '?', '#']));
        if is_plain { self.0.clone() } else { "…".into() }
    }

    /// Scheme, host and port, and `…` for the omitted rest.
    #[must_use]
    #[cfg(not(target_family = "wasm"))]
    pub fn redacted(&self) -> String {
        let Ok(url) = self.0.parse::<Url>() else { return "[not a URL]".into() };
        let Some(host) = url.host_str() else { return "[a URL without a host]".into() };
        let user = if url.username().is_empty() && url.password().is_none() { "" } else { "…@" };
        let rest = if url.path().len() <= 1 && url.query().is_none() && url.fragment().is_none() { "" } else { "/…" };
        if user.is_empty() && rest.is_empty() {
            return self.0.clone();
        }
        let port = url.port().map_or(String::new(), |port| format!(":{port}"));
        format!("{}://{user}{host}{port}{rest}", url.scheme())
    }
}

impl<T: Into<String>> From<T> for RpcUrl {
    fn from(url: T) -> Self {
        Self(url.into())
    }
}

impl fmt::Debug for RpcUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.redacted())
    }
}

impl fmt::Display for RpcUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.redacted())
    }
}

impl Serialize for RpcUrl {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.redacted())
    }
}

/// Reads a list of URLs. It may also be text, as in an environment variable: one URL, or several with commas between
/// them.
///
/// # Errors
/// When the value is neither.
pub fn list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<RpcUrl>, D::Error> {
    struct Urls;
    impl<'de> Visitor<'de> for Urls {
        type Value = Vec<RpcUrl>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a list of URLs")
        }

        fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
            Ok(split(text).into_iter().map(RpcUrl::from).collect())
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
            let mut urls = Vec::new();
            while let Some(url) = list.next_element()? {
                urls.push(url);
            }
            Ok(urls)
        }
    }
    deserializer.deserialize_any(Urls)
}

/// As [`list`], for a key whose absence differs from an empty list.
///
/// # Errors
/// As [`list`].
pub fn optional_list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<RpcUrl>>, D::Error> {
    list(deserializer).map(|urls| Some(urls.into_iter().filter(|url| !url.0.is_empty()).collect()))
}

/// The URLs in a text. Shells remove the quotation marks of a list in brackets.
fn split(text: &str) -> Vec<String> {
    let text = text.trim();
    let text = text.strip_circumfix('[', ']').unwrap_or(text);
    let mut urls: Vec<String> = Vec::new();
    for part in text.split(',').map(|part| part.trim().trim_matches(['"', '\''])) {
        match urls.last_mut() {
            // The comma belongs to the URL before it.
            Some(url) if !["http", "ws:", "wss:"].iter().any(|scheme| part.starts_with(scheme)) => {
                url.push(',');
                url.push_str(part);
            }
            _ => urls.push(part.to_owned()),
        }
    }
    urls
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_read_as_people_write_them_into_variables() {
        let read = |text: &str| {
            let urls = list(&mut serde_json::Deserializer::from_str(&serde_json::json!(text).to_string())).unwrap();
            urls.iter().map(|url| url.expose().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(read("http://[::1]:8545"), ["http://[::1]:8545"]);
        for both in ["http://a/x,y, https://b", "[http://a/x,y,https://b]", "['http://a/x,y', \"https://b\"]"] {
            assert_eq!(read(both), ["http://a/x,y", "https://b"], "{both}");
        }
    }

    #[test]
    fn possible_credentials_are_never_shown() {
        for (url, shown) in [
            ("http://127.0.0.1:8545", "http://127.0.0.1:8545"),
            ("http://127.0.0.1:8545/", "http://127.0.0.1:8545/"),
            ("https://node.example/v2/SECRET", "https://node.example/…"),
            ("https://node.example:8443/?key=SECRET", "https://node.example:8443/…"),
            ("https://node.example/#SECRET", "https://node.example/…"),
            ("https://SECRET@node.example", "https://…@node.example"),
            ("https://user:SECRET@node.example/rpc", "https://…@node.example/…"),
            ("SECRET", "[not a URL]"),
            ("data:SECRET", "[a URL without a host]"),
        ] {
            let url = RpcUrl::from(url);
            assert_eq!(url.to_string(), shown);
            assert!(!format!("{url:?}").contains("SECRET"));
            assert_eq!(serde_json::to_value(&url).unwrap(), shown);
        }
        assert_eq!(serde_json::from_str::<RpcUrl>("\"https://a/b\"").unwrap().expose(), "https://a/b");
    }
}
