//! Outside data that a workflow depends on, and that has changed since: its time zone's rules, and Pyth's signers.

use std::path::{Path, PathBuf};

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Rpc, RpcError};
use ditto_protocol::Chain;
use ditto_workflow::feeds::Source;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{TIME_ZONE_DATA, Trigger};
use ditto_workflow::registry::zone_correction;

use crate::model::units::date;

/// A change of a zone's rules is reported this long before its first effect, in seconds. Published earlier, the new rules
/// might be wrong until then.
const NOTICE: u64 = 30 * 86_400;

alloy::sol! {
    struct GuardianSet { address[] keys; uint32 expirationTime; }
    function wormhole() view returns (address);
    function getCurrentGuardianSetIndex() view returns (uint32);
    function getGuardianSet(uint32 index) view returns (GuardianSet);
}

/// One line for each thing that is out of date, with the keys to publish.
pub(crate) async fn warnings(
    rpc: &Rpc,
    block: B256,
    now: u64,
    triggers: &[WorkflowRegistry::Trigger],
    options: &Options,
) -> Vec<String> {
    let database = std::env::var_os("TZDIR").map_or_else(|| PathBuf::from("/usr/share/zoneinfo"), PathBuf::from);
    let triggers = triggers.iter().filter_map(|trigger| Trigger::parse(trigger.kind, &trigger.data).ok());
    let mut warnings: Vec<String> = triggers.filter_map(|trigger| zone(&trigger, &database, now)).collect();
    warnings.dedup();
    let Some(contract) = Chain::by_id(rpc.chain()).and_then(|chain| chain.pyth) else { return warnings };
    for (name, source) in &options.feeds {
        let Source::Pyth(declared) = source else { continue };
        match pyth_signers(rpc, contract, block).await {
            Ok((set, signers)) if set == declared.signer_set && signers == declared.signers => {}
            Ok((set, signers)) => warnings.push(format!(
                "feed `{name}` is out of date: Pyth's contract {contract} has other signers, so current prices are refused. \
                 Publish `signer_set = {set}` and `signers = {}`",
                serde_json::json!(signers)
            )),
            Err(error) => warnings.push(format!("feed `{name}`: cannot compare its signers with Pyth's contract: {error}")),
        }
    }
    warnings
}

/// Compares a schedule's zone with this machine's database, unless that is older than the operators'.
fn zone(trigger: &Trigger, database: &Path, now: u64) -> Option<String> {
    let Trigger::Calendar(calendar) = trigger else { return None };
    let source = std::fs::read_to_string(database.join("tzdata.zi")).ok()?;
    let release = source.lines().next()?.strip_prefix("# version ").filter(|release| *release >= TIME_ZONE_DATA)?;
    let (from, zone) = zone_correction(calendar, &std::fs::read(database.join(calendar.zone())).ok()?, now)?;
    (from <= now + NOTICE).then(|| {
        format!(
            "its time zone is out of date: by this machine's database ({release}), operators have the wrong local time from {}. \
             Publish `time_zone = \"{zone}\"`",
            date(from)
        )
    })
}

async fn pyth_signers(rpc: &Rpc, contract: Address, block: B256) -> Result<(u32, Vec<Address>), RpcError> {
    let verifier = rpc.call(contract, &wormholeCall {}, block).await?;
    let index = rpc.call(verifier, &getCurrentGuardianSetIndexCall {}, block).await?;
    Ok((index, rpc.call(verifier, &getGuardianSetCall { index }, block).await?.keys))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::sol_types::SolCall;
    use axum::{Json, Router, routing};
    use ditto_chain::ChainConfig;
    use ditto_workflow::feeds::pyth::Pyth;
    use ditto_workflow::registry::triggers::KIND_CRON;
    use serde_json::{Value, json};

    use super::*;

    /// A TZif file of version 2 without transitions, for a zone that is always four hours behind UTC.
    fn four_hours_behind() -> Vec<u8> {
        let counts = [0, 0, 0, 0, 1, 4].map(u32::to_be_bytes).concat();
        let block = [&b"TZif2"[..], &[0; 15], &counts, &(-4 * 3_600_i32).to_be_bytes(), &[0, 0], b"CDT\0"].concat();
        [&block[..], &block, b"\nCDT4\n"].concat()
    }

    #[test]
    fn only_a_newer_database_outdates_a_zone() {
        let database = tempfile::tempdir().unwrap();
        std::fs::create_dir(database.path().join("America")).unwrap();
        std::fs::write(database.path().join("America/New_York"), four_hours_behind()).unwrap();
        let warning = |release: &str, name: &str, now| {
            std::fs::write(database.path().join("tzdata.zi"), format!("# version {release}\n")).unwrap();
            zone(&Trigger::parse(KIND_CRON, format!("0 9 * * *@{name}").as_bytes()).unwrap(), database.path(), now)
        };
        let january = 1_798_761_600;
        let july = 1_814_400_000;
        assert!(
            warning("2099a", "America/New_York", january).unwrap().ends_with("`time_zone = \"America/New_York=CDT4\"`")
        );
        assert_eq!(warning("2099a", "America/New_York=CDT4", january), None);
        assert_eq!(warning("2099a", "America/New_York", july), None, "both have summer time for months");
        assert_eq!(warning("2025b", "America/New_York", january), None);
    }

    #[tokio::test]
    async fn other_signers_in_pyths_contract_outdate_a_feed() {
        const KEYS: [Address; 1] = [Address::repeat_byte(7)];
        let result = |call: &Value| {
            let Some(input) = call["data"].as_str().or(call["input"].as_str()) else { return "0x1".to_owned() };
            let input = alloy::hex::decode(input).unwrap();
            let output = match input[..4].try_into().unwrap() {
                wormholeCall::SELECTOR => wormholeCall::abi_encode_returns(&Address::repeat_byte(1)),
                getGuardianSetCall::SELECTOR => {
                    getGuardianSetCall::abi_encode_returns(&GuardianSet { keys: KEYS.into(), expirationTime: 0 })
                }
                _ => getCurrentGuardianSetIndexCall::abi_encode_returns(&2),
            };
            alloy::hex::encode_prefixed(output)
        };
        // Besides the calls, the client asks for the chain's id.
        let answer = move |Json(batch): Json<Vec<Value>>| async move {
            let answer =
                |one: &Value| json!({ "jsonrpc": "2.0", "id": one["id"], "result": result(&one["params"][0]) });
            Json(batch.iter().map(answer).collect::<Value>())
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(axum::serve(listener, Router::new().route("/", routing::post(answer))).into_future());
        let mut config = ChainConfig::new(vec![url.into()]);
        // Only ends a test that would hang.
        config.timeout_ms = 240_000;
        let rpc = Rpc::new(1, &config).unwrap();
        let declaring = async |signer_set| {
            let pyth = Pyth { id: B256::ZERO, signers: KEYS.into(), threshold: 1, signer_set, every_seconds: 10 };
            let options = Options { feeds: [("btc".to_owned(), Source::Pyth(pyth))].into(), ..Options::default() };
            warnings(&rpc, B256::ZERO, 0, &[], &options).await.concat()
        };
        assert_eq!(declaring(2).await, "");
        assert!(declaring(1).await.ends_with(&format!("`signer_set = 2` and `signers = [\"{}\"]`", KEYS[0])));
    }
}
