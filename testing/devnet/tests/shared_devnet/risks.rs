//! An author's script publishes known risks of a wrong payment.

use alloy::primitives::Address;
use serde_json::json;

use super::chain::ask;
use super::harness::SharedDevnet;
use super::money::workflow;
use super::{printed, said};

const TRANSFER: &str = "transfer(address,uint256)";

pub fn a_risk_is_published_only_if_it_is_accepted_by_name(shared: &SharedDevnet) {
    let publish = |dir: &str, flags: &str| shared.sh(dir, &format!("ditto-operator workflow publish {flags}"));
    let key = format!("--key {}", shared.key());
    let pays = |payee: u8| format!("\"{}\", \"1\"", Address::repeat_byte(payee));
    let listed = || shared.json("rent", "ditto-operator workflow list --no-run --json")["workflows"].clone();
    let expect_refusal = |dir: &str, flags: &str, code: &str| {
        let output = publish(dir, flags);
        assert!(!output.status.success() && said(&output).contains(&format!("`--accept {code}`")), "{}", said(&output));
    };

    let top = format!("valid_after = 4000000000\nsession_key = \"{}\"", Address::repeat_byte(0xc0));
    workflow(shared, "rent", &top, &[(&shared.token, TRANSFER, &pays(0xc1))]);
    let (rent, _) = shared.publish("rent");
    workflow(shared, "copy", &top, &[(&shared.token, TRANSFER, &pays(0xc2))]);
    expect_refusal("copy", &format!("{key} --yes"), "session_shared");

    let farm = Address::repeat_byte(0xc5);
    // Sends 5 wei to `tx.origin`.
    ask(&shared.rpc, "anvil_setCode", &json!([farm, "0x5f5f5f5f6005325af100"]));
    ask(&shared.rpc, "anvil_setBalance", &json!([farm, "0x64"]));
    ask(&shared.rpc, "evm_mine", &json!([]));
    workflow(shared, "farm", "valid_after = 4000000000", &[(&farm.to_string(), "harvest()", "")]);
    expect_refusal("farm", &format!("{key} --yes"), "pays_submitter");

    let no_token = Address::repeat_byte(0xc3).to_string();
    workflow(shared, "typo", "valid_after = 4000000000", &[(&no_token, TRANSFER, &pays(0xc4))]);
    for flags in ["--yes", "--yes --strict", "--yes --accept duplicate"] {
        expect_refusal("typo", &format!("{key} {flags}"), "no_contract");
    }
    expect_refusal("typo", "--unsigned out.json", "no_contract");
    assert!(!shared.dir.path().join("typo/out.json").exists());
    assert_eq!(printed(&publish("typo", &format!("{key} --json")))["refused"][0]["code"], "no_contract");
    let [only] = &listed().as_array().unwrap().clone()[..] else { panic!("{:#}", listed()) };
    assert_eq!(only["workflow"], rent);

    assert!(publish("typo", &format!("{key} --yes --accept no_contract")).status.success());
    assert_eq!(listed().as_array().unwrap().len(), 2);
    assert!(publish("typo", &format!("{key} --yes")).status.success(), "nothing changes, so nothing is refused");
}
