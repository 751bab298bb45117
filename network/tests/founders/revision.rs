//! Deploys the revised DittoEntryPoint into a network of an earlier release.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use serde_json::json;

use crate::chain::Chain;
use crate::founder::Founder;

const WITHOUT_KEY: &str = "[network]\n";
const WITH_KEY: &str = "revised_entry_point = true\n[network]\n";

/// Gives the network's entry point the code that it would have had.
fn downgrade(founder: &Founder, entry_point: Address) {
    let creation = ditto_fixtures::entry_point::earlier_entry_point(founder.address, founder.contract("OblsRestaking"));
    let code: Bytes = founder.chain.request("eth_call", json!([{ "data": creation }, "latest"]));
    founder.chain.control("anvil_setCode", json!([entry_point, code]));
    let deployer = founder.contract("NetworkDeployer");
    let record = |slot: u64| keccak256((entry_point, U256::from(slot)).abi_encode());
    let is_set =
        |slot: &B256| !founder.chain.request::<B256>("eth_getStorageAt", json!([deployer, slot, "latest"])).is_zero();
    let slot = (0..3).map(record).find(is_set).unwrap();
    let hash = keccak256(ditto_fixtures::entry_point::earlier_entry_point_code());
    founder.chain.control("anvil_setStorageAt", json!([deployer, slot, hash]));
}

fn announces(chain: &Chain, center: Address, entry_point: Address) -> bool {
    let text = chain.read(center, AttestationCenter::announcementCall {});
    text.to_lowercase().contains(&entry_point.to_string().to_lowercase())
}

#[test]
fn the_revision_is_deployed_beside_the_earlier_entry_point() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    founder.send("apply");
    founder.refuses_edit(WITHOUT_KEY, WITH_KEY, "no DittoEntryPoint of an earlier release");
    let center = founder.contract("AttestationCenter");
    let earlier = founder.contract("DittoEntryPoint");
    downgrade(&founder, earlier);
    // That code keeps the deposit in another slot.
    founder.send("apply");
    founder.assert_converged();
    assert!(founder.run("plan").to_string().contains("`revised_entry_point = true` deploys its revision"));
    founder.send(&format!("power {}=1", founder.register(1)));
    let check = format!("check --file none --contract-addr {center}");
    assert!(founder.run(&check).to_string().contains("is of release 0.4"), "a warning, so the command succeeds");

    founder.edit(WITHOUT_KEY, WITH_KEY);
    assert!(founder.send("apply").to_string().contains("executor.earlier_entry_point"));
    founder.assert_converged();
    let revised = founder.contract("DittoEntryPoint");
    assert!(revised != earlier && announces(&founder.chain, center, revised));
    assert!(!founder.run(&check).to_string().contains("is of release 0.4"));
    founder.refuses_edit(WITH_KEY, WITHOUT_KEY, "the revision is deployed");
}
