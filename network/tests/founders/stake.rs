//! The file's optional tables, on stand-ins for EigenLayer. The devnet covers the switch to stake.

use alloy::primitives::Address;
use alloy::sol_types::SolValue;
use serde_json::Value;

use crate::chain::Chain;
use crate::founder::{Founder, REPOSITORY, column};
use crate::safe::Safe;

alloy::sol! {
    function isOptedInForProtocolFee(address submitter) returns (bool);
    function removeStrategiesFromDepositWhitelist(address[] strategies);
}

/// Uncomments the optional tables, and fills in their addresses, which it returns.
pub fn enable_stake(founder: &Founder, l1: &Chain) -> [Address; 6] {
    enable_stake_with_delay(founder, l1, 100_800)
}

fn enable_stake_with_delay(founder: &Founder, l1: &Chain, blocks: u32) -> [Address; 6] {
    let deploy = |name: &str, arguments: Vec<u8>| l1.deploy(format!("{REPOSITORY}/abi/{name}.json"), &arguments);
    let delegation = deploy("DevnetDelegationManager", blocks.abi_encode());
    let allocations = deploy("DevnetAllocationManager", (delegation, blocks, blocks + blocks / 4).abi_encode());
    let directory = deploy("DevnetAVSDirectory", delegation.abi_encode());
    let token = deploy("DemoToken", ("Stake", "STK").abi_encode_params());
    let strategy = deploy("DevnetStrategy", token.abi_encode());
    let coordinator = deploy("DevnetRewardsCoordinator", (allocations, 86_400, 70 * 86_400, 168 * 86_400).abi_encode());
    let text = std::fs::read_to_string(founder.path("network.toml")).unwrap();
    let optional = &text[text.find("\n##").unwrap()..];
    founder.edit(optional, &optional.replace("\n# ", "\n"));
    founder.edit("penalty_cap_bps = 0", "penalty_cap_bps = 50");
    for address in [allocations, delegation, directory, strategy, coordinator, token, founder.address] {
        founder.edit("0x…", &address.to_string());
    }
    [allocations, delegation, directory, strategy, coordinator, token]
}

#[test]
fn stake_can_be_on_the_target_chain() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    let addresses = enable_stake(&founder, &founder.chain).map(|address| address.to_string());
    let keys = ["allocation_manager`", "delegation_manager`", "avs_directory`", "weights`", "rewards_coordinator`"];
    for (key, neighbours) in keys.into_iter().zip(addresses.windows(2)) {
        founder.refuses_edit(&neighbours[0], &neighbours[1], key);
    }
    let native_ether = "0xbeac0eeeeeeeeeeeeeeeeeeeeeeeeeeeeeebeac0 = 5, ";
    founder.edit("weights = { ", &format!("weights = {{ {native_ether}"));
    founder.send("apply");
    founder.assert_converged();
    founder.run("check");

    founder.edit(native_ether, "");
    assert_eq!(column(&founder.send("apply")["steps"], "what"), ["set `stake.weights`", "remove from `stake.weights`"]);
    founder.assert_converged();

    let [.., coordinator, _] = addresses.map(|address| address.parse().unwrap());
    let is_opted_in = isOptedInForProtocolFeeCall { submitter: founder.contract("L1.StakerPayments") };
    for wanted in [true, false] {
        founder.edit(&format!("protocol_fee = {}", !wanted), &format!("protocol_fee = {wanted}"));
        assert_eq!(column(&founder.send("apply")["steps"], "what"), ["set `stakers.protocol_fee`"]);
        assert_eq!(founder.chain.read(coordinator, is_opted_in.clone()), wanted);
        founder.assert_converged();
    }
}

#[test]
fn what_eigenlayer_refuses_or_ignores_is_named() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    let [_, delegation, _, strategy, ..] = enable_stake(&founder, &founder.chain);
    let native_ether = "0xbeac0eeeeeeeeeeeeeeeeeeeeeeeeeeeeeebeac0 = 5";
    founder.edit("weights = { ", &format!("weights = {{ {native_ether}, "));
    let recipient = format!("slashed_to = \"{}\"\nmetadata_uri", founder.address);
    founder.refuses_edit("metadata_uri", &recipient, "with `stake.slashed_to`, leave both out");
    assert!(!founder.send("apply")["notes"].to_string().contains("setMetadata"));

    founder.edit("metadata_uri = \"", "metadata_uri = \"https://a.example");
    assert!(founder.run("plan")["notes"].to_string().contains("call L1.AvsGovernance.setMetadata"));
    founder.send("call L1.AvsGovernance.setMetadata https://a.example");

    let unlist = removeStrategiesFromDepositWhitelistCall { strategies: vec![strategy] };
    founder.chain.send(founder.address, delegation, unlist);
    let warning = format!("{strategy} is off the deposit whitelist");
    assert!(founder.run("check").to_string().contains(&warning));
    founder.edit(&format!(", \"{strategy}\" = 1000"), "");
    founder.send("apply");
    assert!(!founder.run("check").to_string().contains(&warning));
}

#[test]
fn a_short_deallocation_delay_is_a_warning() {
    let founder = Founder::new(560_048);
    founder.init("hoodi", founder.address);
    enable_stake_with_delay(&founder, &founder.chain, 50);
    founder.edit("\nchain = 1\n", "\nchain = 560048\n");
    let warning = "EigenLayer releases stake after 10 min";
    assert!(founder.send("apply")["notes"].to_string().contains(warning));
    assert!(founder.run("check").to_string().contains(warning));
}

#[test]
fn plan_shows_an_operators_income_and_the_shortfall() {
    let founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    let wei = |value: &Value| value.as_str().unwrap().parse::<u128>().unwrap();
    let income = founder.run("plan")["income"].take();
    assert_eq!(wei(&income["monthly_wei"]), 0);
    assert_eq!(wei(&income["monthly_shortfall_wei"]), 10_u128.pow(16));

    enable_stake(&founder, &founder.chain);
    let rates = "rates = { performer_wei = 100, attesters_wei = 300, aggregator_wei = 50 }\n# ";
    founder.edit("\nrates = ", &format!("\n{rates}"));
    let plan = founder.run("plan --runs-per-day 2000 --monthly-cost 0.5");
    let income = &plan["income"];
    // Four assumed operators share 400 wei for each of 60,000 runs.
    assert_eq!(wei(&income["monthly_wei"]), 6_000_000);
    assert_eq!(wei(&income["monthly_shortfall_wei"]), 5 * 10_u128.pow(17) - 6_000_000);
    assert_eq!(wei(&income["monthly_cap_wei"]), wei(&income["assumptions"]["base_fee_wei"]) * 20_000 * 15_000);
    assert!(plan["notes"].to_string().contains("founders must pay each operator 0.5 ether a month"), "{plan:#}");
    founder.refused("plan --monthly-cost 1,5", "amount of ether");
}

#[test]
fn stake_on_another_chain_is_added_and_handed_over() {
    let (mut founder, l1) = (Founder::new(8_453), Chain::start(1));
    founder.init("base", founder.address);
    founder.send("apply");
    let operator = founder.register(1);
    founder.send(&format!("power {operator}=1"));
    enable_stake(&founder, &l1);
    founder.refused("apply --key founder.json --yes", "`--l1-url`");
    founder.l1_url = Some(l1.url.clone());
    founder.refused("apply --key founder.json --yes", "has 0 ether on chain 1");
    l1.fund(founder.address);
    assert!(founder.send("apply")["notes"].to_string().contains("now 0 of 1"), "nobody has stake yet");
    founder.assert_converged();
    founder.refuses_edit("slash_bps = 1000", "slash_bps = 2000", "`challenges.slash_bps`");
    for line in ["fund rewards 0.5", "fund bounties 1", "fund stakers 1000", &format!("admit {operator}")] {
        assert_eq!(founder.send(line)["transactions"].as_array().unwrap().len(), 1);
    }
    founder.edit("rates = { performer_wei = ", "rates = { performer_wei = 1");
    founder.edit("dissent_bps = 0", "dissent_bps = 10");
    founder.edit("# idle_executors_forfeit", "idle_executors_forfeit");
    let applied = founder.send("apply");
    assert_eq!(
        column(&applied["steps"], "what"),
        ["set `rewards.rates`", "set `idle_executors_forfeit`", "set `challenges.dissent_bps`"]
    );
    assert!(applied["notes"].to_string().contains("can hit honest operators"));
    founder.assert_converged();
    founder.send("call Rewards.announceWithdrawal 5");
    founder.send("pending --withdraw Rewards.rates.3 Rewards.forfeits.3 Rewards.withdrawal ChallengeManager.penalty.2");
    assert_eq!(founder.pending(), ["AttestationCenter.stake", "DittoHook.service_fee"]);

    let safes = [Safe::deploy(&founder.chain), Safe::deploy(&l1)];
    let handover =
        |on_l1: Address| format!("handover --to {} --l1-to {on_l1} --safe-file accept.json", safes[0].address);
    founder.refused(&handover(operator), "`--l1-to`");
    founder.send(&handover(safes[1].address));
    safes[0].execute(founder.path("accept.json"));
    safes[1].execute(founder.path("accept-2.json"));
    let report = founder.run(&format!("check --contract-addr {}", founder.contract("AttestationCenter"))).to_string();
    assert!(report.contains("L1.AvsGovernance.owner") && !report.contains("a single key"), "{report}");
}

#[test]
fn a_live_network_gets_a_second_target_with_the_same_stake() {
    let mut founder = Founder::new(1);
    founder.init("ethereum", founder.address);
    enable_stake(&founder, &founder.chain);
    founder.edit("# service_fee_gas = 4000", "service_fee_gas = 20000");
    founder.send("apply");
    assert!(founder.run("plan")["notes"].to_string().contains("`schedule pre_verification_gas=96000`"));
    let add = format!("add-target --aggregator {}", founder.address);
    founder.refused(&add, "is a target already");

    let first = std::mem::replace(&mut founder.chain, Chain::start(8_453));
    founder.l1_url = Some(first.url.clone());
    founder.chain.fund(founder.address);
    founder.refused("plan", "add-target");
    founder.run(&add);
    let steps = founder.send("apply")["steps"].take();
    let on_l1: Vec<_> =
        steps.as_array().unwrap().iter().filter(|step| step["chain"] == 1).map(|step| &step["what"]).collect();
    assert_eq!(on_l1, ["let the stake secure this chain"]);
    assert!(founder.pending().contains(&"L1.Slasher.target.1".to_owned()));
    founder.send(&format!("power {}=100", founder.register(1)));
    founder.run("schedule ranks=2");
    founder.send("apply");
    founder.run("check --file network.toml");
    founder.refuses_edit(
        "[targets.8453.network]\nname = \"ditto",
        "[targets.8453.network]\nname = \"other",
        "`targets.8453`",
    );

    founder.chain = first;
    founder.assert_converged();
}
