//! Finds valid values that are probably mistakes: milliseconds in place of seconds, an example's placeholder, an
//! address with a typing error.
//!
//! They cause warnings and not errors: a file that a release accepted once stays accepted.

use std::collections::BTreeMap;

use alloy::primitives::Address;
use serde_json::Value;

use super::Origin;
use super::layers::value_at;
use crate::address::mistyped;

/// Unix times from this on are taken for milliseconds. In seconds, this is the year 5138; in milliseconds, 1973.
const MILLISECONDS: u64 = 100_000_000_000;
/// A realm is the network's name plus nine characters, and has at most 64 bytes.
const LONGEST_NAME: usize = 55;
/// Placeholders for a provider's key in examples, in lower case and without separators.
const PLACEHOLDERS: [&str; 7] = ["yourapikey", "yourkey", "yourproject", "yourtoken", "apikeyhere", "insertkey", "<"];

/// The contracts' addresses in our own examples are these 19 bytes, and one more.
const EXAMPLE: [u8; 19] = {
    let mut bytes = [0; 19];
    bytes[18] = 0x0a;
    bytes
};

/// A value that is probably a mistake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lint {
    pub key: String,
    /// The source of the value.
    pub origin: Origin,
    /// The problem and its fix.
    pub cause: String,
}

impl std::fmt::Display for Lint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "`{}` ({}): {}", self.key, self.origin, self.cause)
    }
}

/// Finds probable mistakes in all values. `tree` holds them as they were read.
pub(super) fn lint(tree: &Value, origins: &BTreeMap<String, Origin>) -> Vec<Lint> {
    let mut found = Vec::new();
    let mut contracts: BTreeMap<(&str, Address), &str> = BTreeMap::new();
    for (key, origin) in origins {
        let Some(value) = value_at(tree, key) else { continue };
        let mut warn = |cause: String| found.push(Lint { key: key.clone(), origin: origin.clone(), cause });
        let levels: Vec<&str> = key.split('.').collect();
        match levels.as_slice() {
            ["network", "genesis_seconds"] => {
                if let Some(given) = value.as_u64().filter(|given| *given >= MILLISECONDS) {
                    warn(format!("{given} are milliseconds; write seconds: {}", given / 1_000));
                }
            }
            ["network", "name"] => {
                if let Some(cause) = value.as_str().and_then(lint_network_name) {
                    warn(cause);
                }
            }
            ["chains", _, "rpc"] => {
                let urls = value.as_array().into_iter().flatten().filter_map(Value::as_str);
                for (index, _) in urls.enumerate().filter(|(_, url)| is_placeholder(url)) {
                    warn(format!("entry {index} is an example's URL: replace the placeholder by your own key"));
                }
            }
            _ => {}
        }
        for address in addresses(value) {
            let Ok(parsed) = address.parse::<Address>() else { continue };
            if let ["chains", chain, "contracts", name] = levels.as_slice() {
                if parsed.is_zero() {
                    warn("the zero address is not a contract; your network's announcement has the address".into());
                } else if is_example_address(parsed) {
                    warn("this is the example's address; use the one from your network's announcement".into());
                } else if let Some(other) = contracts.insert((chain, parsed), name) {
                    warn(format!("it is the address of `{other}` as well: two contracts have two addresses"));
                }
            }
            if mistyped(address).is_some() {
                warn(format!(
                    "{address} has a typing error: its capitals do not match its digits (EIP-55). Copy it again"
                ));
            }
        }
    }
    found
}

pub fn is_example_address(address: Address) -> bool {
    address.starts_with(&EXAMPLE)
}

fn lint_network_name(name: &str) -> Option<String> {
    if name.trim() != name {
        return Some("there is white space around it, which counts: the network's other nodes have none".into());
    }
    let length = name.len();
    if !(1..=LONGEST_NAME).contains(&length) {
        return Some(format!("it has {length} bytes; a network's name has 1 to {LONGEST_NAME}"));
    }
    None
}

fn is_placeholder(url: &str) -> bool {
    let plain: String = url.to_lowercase().chars().filter(|c| !matches!(c, '-' | '_' | ' ')).collect();
    PLACEHOLDERS.iter().any(|placeholder| plain.contains(placeholder))
}

/// The texts in a value that look like addresses.
fn addresses(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) if text.len() == 42 && text.starts_with("0x") => vec![text],
        Value::Array(values) => values.iter().flat_map(addresses).collect(),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::super::Layers;
    use super::*;

    /// The warnings for a network's file.
    fn warnings(file: &str) -> Vec<String> {
        let mut layers = Layers::new();
        assert!(layers.text(Path::new("x.toml"), file).is_ok(), "{file}");
        lint(&Value::Object(layers.tree), &layers.origins).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn each_suspicious_value_is_reported_with_its_key_and_line() {
        let contracts = "chains.1.contracts";
        for (file, parts) in [
            ("network.genesis_seconds = 1797967148000", ["`network.genesis_seconds`", "seconds: 1797967148"]),
            ("network.name = ''", ["`network.name`", "0 bytes"]),
            ("network.name = 'devnet '", ["`network.name`", "white space"]),
            (&format!("network.name = '{}'", "n".repeat(56)), ["56 bytes", "1 to 55"]),
            (&format!("{contracts}.obls = '0x{}'", "0".repeat(40)), ["`chains.1.contracts.obls`", "zero address"]),
            (
                &format!("{contracts}.hook = '0x{0}'\n{contracts}.obls = '0x{0}'", "1a".repeat(20)),
                ["`chains.1.contracts.obls` (set in x.toml, line 2)", "`hook`"],
            ),
            (&format!("{contracts}.obls = '0x{}0a02'", "0".repeat(36)), ["`chains.1.contracts.obls`", "the example's"]),
            (
                "network.aggregator = '0x70997970C51812dc3A010C7d01b50e0d17dc79c8'",
                ["`network.aggregator`", "typing error"],
            ),
            ("p2p.whitelist = ['0x70997970C51812dc3A010C7d01b50e0d17dc79c8']", ["`p2p.whitelist`", "EIP-55"]),
            ("chains.1.rpc = ['http://a', 'https://x.io/v3/YOUR-API-KEY']", ["`chains.1.rpc`", "entry 1"]),
            ("chains.1.rpc = ['https://x.io/v3/<key>']", ["`chains.1.rpc`", "entry 0"]),
        ] {
            let warnings = warnings(file);
            assert!(warnings.len() == 1 && parts.iter().all(|part| warnings[0].contains(part)), "{file}: {warnings:?}");
        }
    }

    #[test]
    fn plausible_values_cause_no_warning() {
        let one = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
        for file in [
            format!("network = {{ name = 'devnet-7', genesis_seconds = 1700000000, aggregator = '{one}' }}"),
            format!("network.aggregator = '{}'", one.to_lowercase()),
            format!("network.aggregator = '0x{}'", one[2..].to_uppercase()),
            format!("chains.1.contracts.obls = '{one}'\nchains.2.contracts.hook = '{one}'"),
            "chains.1.rpc = ['https://mainnet.example/v3/9aa3d95b3bc440fa88ea12eaa4456161']".to_owned(),
        ] {
            assert_eq!(warnings(&file), [""; 0], "{file}");
        }
    }
}
