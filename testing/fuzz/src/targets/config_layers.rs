//! Configuration from a file, overridden by the environment, overridden by flags, with a contract's announcement
//! below all of them. Any text gives a configuration, or an error that names its key and reveals no secret.
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::Path;

use alloy::primitives::Address;
use ditto_chain::ChainConfig;
use ditto_config::{Layers, Origin};
use ditto_daemon::stage::StageConfig;
use ditto_keys::keystore::SecretSource;
use ditto_p2p::P2pConfig;
use ditto_protocol::network::NetworkConfig;
use serde::Deserialize;

/// The same kinds of values as in the binaries' configurations.
#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
struct Config {
    #[allow(dead_code)]
    chains: BTreeMap<u64, ChainConfig>,
    #[allow(dead_code)]
    network: Option<NetworkConfig>,
    #[allow(dead_code)]
    p2p: P2pConfig,
    #[allow(dead_code)]
    stage: BTreeMap<String, StageConfig>,
    key: SecretSource,
    #[allow(dead_code)]
    name: String,
    #[allow(dead_code)]
    list: Vec<i8>,
}

const SECRET: &str = "c0ffee-this-must-not-be-told";

/// Parts are separated by 0xff, which never occurs in UTF-8. The first part is the file. Others are `name=value`,
/// after an `A` (an announcement), an `F` (a flag) or anything else (a variable). An empty second part puts flags
/// before the environment.
pub(super) fn examples() -> Vec<Vec<u8>> {
    let flags: &[u8] = b"\xffFp2p.listen=[\"/ip4/0.0.0.0/tcp/9000\"]\xffFlist=[1,2]";
    let environment: &[u8] = b"\xff\xffENAME=007\xffECHAINS__31337__RPC=http://127.0.0.1:8545\xffELIST=[1, -2]";
    let announced: &[u8] = b"\xffA[network]\nvalidity_slots = 9\n[p2p]\nbootstrap = ['/ip4/10.0.0.1/tcp/9100']\n";
    vec![
        include_bytes!("../../../../systemd/operator.toml").to_vec(),
        include_bytes!("../../../../systemd/aggregator.toml").to_vec(),
        [b"name = 'a'\n[chains.31337]\nrpc = 'http://x'\n[stage.sign]\nqueue = 3\n", environment].concat(),
        [b"[key]\nfile = '/x'\n", flags, environment].concat(),
        [b"name = 'a'\n", announced].concat(),
    ]
}

struct Sources {
    file: String,
    announced: Option<String>,
    environment: Vec<(String, Vec<u8>)>,
    flags: Vec<(String, String)>,
    flags_first: bool,
}

impl Sources {
    fn read(data: &[u8]) -> Option<Sources> {
        let mut parts = data.split(|byte| *byte == 0xff);
        let file = String::from_utf8(parts.next()?.to_vec()).ok()?;
        let (mut environment, mut flags, mut flags_first) = (Vec::new(), Vec::new(), false);
        let mut announced = None;
        for part in parts {
            let Some((kind, pair)) = part.split_first() else {
                flags_first = true;
                continue;
            };
            if *kind == b'A' {
                announced = Some(String::from_utf8(pair.to_vec()).ok()?);
                continue;
            }
            let at = pair.iter().position(|byte| *byte == b'=').unwrap_or(pair.len());
            let (name, value) = (String::from_utf8(pair[..at].to_vec()).ok()?, pair.get(at + 1..).unwrap_or_default());
            match kind {
                b'F' => flags.push((name, String::from_utf8(value.to_vec()).ok()?)),
                _ => environment.push((name, value.to_vec())),
            }
        }
        Some(Sources { file, announced, environment, flags, flags_first })
    }
}

pub(super) fn run(data: &[u8]) {
    let Some(sources) = Sources::read(data) else { return };
    let mut layers = Layers::new();
    let assert_redacted = |text: String| assert!(!text.contains(SECRET), "{text}");
    if let Err(error) = layers.text(Path::new("fuzz.toml"), &sources.file) {
        return assert_redacted(error.to_string());
    }
    let mut environment: Vec<(OsString, OsString)> = sources
        .environment
        .into_iter()
        .map(|(name, value)| (format!("DITTO_{name}").into(), OsString::from_vec(value)))
        .collect();
    // The variable that holds a key is never read as configuration, whatever its name.
    environment.push(("DITTO_KEY__ENV".into(), "DITTO_P2P".into()));
    environment.push(("DITTO_P2P".into(), SECRET.into()));
    if sources.flags_first
        && let Err(error) = layers.overrides(&sources.flags)
    {
        return assert_redacted(error.to_string());
    }
    if let Err(error) = layers.environment("DITTO_", environment) {
        return assert_redacted(error.to_string());
    }
    if !sources.flags_first
        && let Err(error) = layers.overrides(&sources.flags)
    {
        return assert_redacted(error.to_string());
    }
    if let Some(text) = sources.announced
        && let Err(error) = layers.announced(Address::ZERO, &text)
    {
        return assert_redacted(error.to_string());
    }
    match layers.load::<Config>() {
        Ok(loaded) => {
            assert_redacted(format!("{:?}", loaded.origins));
            // A contract never sets the values that belong to each node.
            for (key, _) in loaded.origins.iter().filter(|(_, origin)| matches!(origin, Origin::Contract(_))) {
                assert!(["network.", "p2p.", "chains."].iter().any(|table| key.starts_with(table)), "{key}");
            }
            let _ = loaded.value.key.is_set();
        }
        Err(error) => assert_redacted(error.to_string()),
    }
}
