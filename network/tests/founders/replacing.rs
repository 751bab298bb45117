//! Replaces single contracts, and reports what governance names in their place.

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, Bytes, U64};
use alloy::sol_types::SolValue;
use ditto_announcement::UsedPowers;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{ChainConfig, Rpc};
use ditto_stake::bindings::treasury::Rewards::certifyCall;
use ditto_stake::rewards::Tree;
use serde_json::{Value, json};

use crate::chain::read_json;
use crate::founder::{Founder, REPOSITORY, column};
use crate::safe::Safe;
use crate::stake::enable_stake;

alloy::sol! {
    function deploy(string name, bytes code, bytes arguments);
    function challenges() returns (address);
    function rewards() returns (address);
    function slashCap() returns (uint64);
    function owner() returns (address);
}

fn staked() -> Founder {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    enable_stake(&founder, &founder.chain);
    founder.edit("[sets]", "[revisions]\nslasher = 1\nchallenge_manager = 1\nrewards = 1\nhandler = 1\n[sets]");
    founder.send("apply");
    founder.send(&format!("power {}=1", founder.register(1)));
    founder
}

fn pending(founder: &Founder, name: &str) -> String {
    let all = founder.run("pending");
    all.as_array().unwrap().iter().find(|change| change["name"] == name).expect(name)["detail"].to_string()
}

#[test]
fn the_cap_on_slashing_is_chosen_before_the_deployment() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    enable_stake(&founder, &founder.chain);
    founder.edit("slash_bps = 1000", "slash_bps = 3000");
    founder.refuses_edit("max_slash_bps = 2000", "", "2000, which you can raise before the first `apply`");
    founder.refuses_edit("max_slash_bps = 2000", "max_slash_bps = 10001", "use 1 to 10000");
    founder.edit("max_slash_bps = 2000", "max_slash_bps = 3000");
    founder.send("apply");
    founder.assert_converged();
    assert_eq!(founder.chain.read(founder.contract("L1.AvsGovernance"), slashCapCall {}), 3 * 10_u64.pow(17));
    founder.refuses_edit("max_slash_bps = 3000", "", "it cannot change; restore 3000");
}

#[test]
fn a_slasher_and_a_manager_with_other_terms_wait_and_are_reported() {
    let founder = staked();
    let handler = founder.contract("InternalTaskHandler");
    let old = founder.contract("ChallengeManager");
    founder.refuses_edit("slash_bps = 1000", "slash_bps = 2000", "`revisions.slasher`");
    founder.refuses_edit("slash_bps = 1000", "slash_bps = 2001", "2000, which only a successor can raise");
    founder.refuses_edit("max_slash_bps = 2000", "max_slash_bps = 3000", "it cannot change; restore 2000");
    founder.refuses_edit("slasher = 1", "slasher = 3", "write 1 to keep it, or 2 to replace it");
    founder.refuses_edit("slasher = 1", "hook = 2", "`revisions.hook`");
    founder.edit("slash_bps = 1000", "slash_bps = 2000");
    founder.edit("slasher = 1\nchallenge_manager = 1", "slasher = 2\nchallenge_manager = 2");
    founder.send("apply");
    founder.assert_converged();
    assert!(pending(&founder, "L1.AvsGovernance.slasher").contains("an unmodified Slasher: it takes 20% of the stake"));
    assert!(pending(&founder, "InternalTaskHandler.challenges").contains("double signing costs 20%"));
    assert_eq!(founder.chain.read(handler, challengesCall {}), old);
    founder.run("check");
    founder.refuses_edit("slasher = 2", "slasher = 1", "revision 2 is the newest");

    founder.chain.skip_days(18);
    let new = founder.contract("ChallengeManager");
    assert!(new != old && founder.chain.read(handler, challengesCall {}) == new);
    founder.run(&format!("check --file none --contract-addr {}", founder.contract("AttestationCenter")));
}

#[test]
fn a_handler_is_replaced_with_the_contracts_that_name_it() {
    let founder = staked();
    let old_rewards = founder.contract("Rewards");
    assert!(founder.run("check").to_string().contains("at most 20% of an operator's stake"));
    founder.refuses_edit("handler = 1", "handler = 2", "`revisions.rewards`");
    founder.edit("challenge_manager = 1\nrewards = 1\nhandler = 1", "challenge_manager = 2\nrewards = 2\nhandler = 2");
    founder.refused("apply --key founder.json --yes", "`apply --accept running_epoch`");
    founder.send("apply --accept running_epoch");
    founder.assert_converged();
    founder.run("check");
    let handler = founder.contract("InternalTaskHandler");
    assert_eq!(founder.chain.read(handler, challengesCall {}), founder.contract("ChallengeManager"));

    founder.edit("rewards = 2", "rewards = 3");
    founder.send("apply --accept running_epoch");
    assert_eq!(founder.chain.read(handler, rewardsCall {}), founder.contract("Rewards"));
    founder.chain.fund(old_rewards);
    let steps = founder.send(&format!("call {old_rewards}.announceWithdrawal 5"))["steps"].take();
    assert_eq!(column(&steps, "to")[0].parse(), Ok(old_rewards));
    let safe = Safe::deploy(&founder.chain);
    founder.send(&format!("handover --to {} --safe-file accept.json", safe.address));
    safe.execute(founder.path("accept.json"));
    assert_eq!(founder.chain.read(old_rewards, ownerCall {}), safe.address, "it still holds operators' earnings");
}

#[test]
fn rewards_are_replaced_only_once_the_ended_epochs_are_certified() {
    let founder = staked();
    let [rewards, handler] = ["Rewards", "InternalTaskHandler"].map(|name| founder.contract(name));
    let chain = &founder.chain;
    let block = || chain.request::<U64>("eth_blockNumber", json!([])).to::<u64>();
    let certify = |epoch, last_block| {
        chain.fund(handler);
        let root = Tree::new(&[]).root();
        chain.send(handler, rewards, certifyCall { epoch, lastBlock: last_block, root, earned: Vec::new() });
    };
    let apply = "apply --key founder.json --yes --accept running_epoch";
    let early = block();
    chain.control("evm_mine", json!([]));
    chain.skip_days(1);
    founder.edit("rewards = 1", "rewards = 2");
    founder.refused(apply, "an ended epoch is not certified");
    certify(1, early);
    founder.refused(apply, "not certified in full");

    let last = block();
    chain.skip_days(1);
    certify(2, last);
    founder.refused("apply --key founder.json --yes", "the running epoch 3");
    founder.run(apply);
    assert_ne!(chain.read(handler, rewardsCall {}), rewards);

    chain.skip_days(1);
    founder.edit("rewards = 2", "rewards = 3");
    founder.run(&format!("{apply} --accept uncertified_epochs"));
    assert_eq!(chain.read(handler, rewardsCall {}), founder.contract("Rewards"));
}

/// Deploys an artifact through the network's deployer.
pub fn through_deployer(founder: &Founder, artifact: &str, arguments: Vec<u8>) -> Address {
    let code = |name: &str| -> Bytes {
        serde_json::from_value(read_json(format!("{REPOSITORY}/abi/{name}.json"))["bytecode"].take()).unwrap()
    };
    let deployer = founder.contract("NetworkDeployer");
    let call = deployCall { name: "by hand".to_owned(), code: code(artifact), arguments: arguments.into() };
    founder.chain.send(founder.address, deployer, call);
    deployer.create2_from_code(alloy::primitives::keccak256("by hand"), code("ContractCreator")).create(1)
}

#[test]
fn a_release_s_code_with_other_arguments_or_another_origin_is_doubted() {
    let founder = staked();
    let avs = founder.contract("L1.AvsGovernance");
    let targets = vec![(1_u64, founder.contract("AttestationCenter"), 1_u64, 12_u32)];
    let arguments = |keys: Address| (avs, keys, targets.clone(), 10_u64.pow(18), 0_u64).abi_encode_params();
    let miswired = through_deployer(&founder, "Slasher", arguments(Address::repeat_byte(9)));
    let unrecorded =
        founder.chain.deploy(format!("{REPOSITORY}/abi/Slasher.json"), &arguments(founder.contract("L1.OBLS")));
    for (slasher, doubt) in [(miswired, "NOT this network's Slasher"), (unrecorded, "an unknown constructor")] {
        founder.send(&format!("call L1.AvsGovernance.proposeSlasher {slasher}"));
        assert!(pending(&founder, "L1.AvsGovernance.slasher").contains(doubt));
    }
    let arguments = (founder.contract("OBLS"), Address::ZERO).abi_encode_params();
    let handler = founder.chain.deploy(format!("{REPOSITORY}/abi/InternalTaskHandler.json"), &arguments);
    founder.send(&format!("call OBLS.setPowerSource {handler}"));
    assert!(pending(&founder, "AttestationCenter.power_source").contains("an unknown constructor"));
}

#[test]
fn a_restored_handler_and_a_withdrawn_set_are_seen_for_a_week() {
    let founder = staked();
    let chain = &founder.chain;
    let obls = founder.contract("OBLS");
    let handler = founder.contract("InternalTaskHandler");
    let module = founder.contract("DittoValidatorModule");
    let contracts =
        json!({ "obls": obls, "validator_module": module, "attestation_center": obls, "hook": obls, "registry": obls });
    let contracts = serde_json::from_value(contracts).unwrap();
    let used = || {
        let head: Value = chain.request("eth_getBlockByNumber", json!(["latest", false]));
        let hash: B256 = serde_json::from_value(head["hash"].clone()).unwrap();
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
            let rpc = Rpc::new(1, &ChainConfig::new(vec![chain.url.clone().into()])).unwrap();
            UsedPowers::read(&rpc, &contracts, true, hash).await.unwrap()
        })
    };
    assert_eq!(used(), UsedPowers::default());
    let appoint = |source| chain.send(founder.address, obls, OBLS::setPowerSourceCall { powerSource_: source });
    appoint(handler);
    chain.skip_days(7);
    assert_eq!(used(), UsedPowers::default());

    chain.fund(handler);
    let power = OBLS::setVotingPowerCall { controllers: vec![Address::repeat_byte(1)], powers: vec![U96::from(2)] };
    chain.send(handler, obls, power);
    chain.send(handler, obls, OBLS::commitSetCall {});
    chain.send(founder.address, obls, OBLS::withdrawSetCall {});
    assert_eq!(used(), UsedPowers { set_withdrawn: true, ..UsedPowers::default() });
    chain.send(handler, obls, OBLS::commitSetCall {});
    appoint(founder.address);
    appoint(handler);
    assert_eq!(used(), UsedPowers { set_withdrawn: true, handler_changed: true, successor_announced: false });
    chain.skip_days(7);
    assert_eq!(used(), UsedPowers::default());
}
