//! Governance by a Safe.

use ditto_chain::bindings::attestation_center::AttestationCenter;

use crate::founder::{Founder, column};
use crate::safe::Safe;

#[test]
fn a_safe_takes_over_and_governs() {
    let founder = Founder::new(1);
    let (chain, safe) = (&founder.chain, Safe::deploy(&founder.chain));
    let by_safe = |line: &str| {
        let plan = founder.run(&format!("{line} --safe-file batch.json"));
        assert_eq!(column(&plan["safe_files"], "path"), ["batch.json"]);
        safe.execute(founder.path("batch.json"));
        plan
    };
    founder.init("ethereum", founder.address);
    founder.send("apply");
    let (alice, bob) = (founder.register(1), founder.register(2));
    founder.refused(&format!("power {}=1", safe.address), "not a registered controller");
    founder.refused(&format!("power {alice}="), "whole number");
    let power = format!("power {alice}=10 {bob}=20");
    founder.send(&power);
    assert!(column(&founder.send(&power)["steps"], "what").is_empty());

    founder.refused(&format!("handover --to {alice} --key founder.json --yes"), "is not a contract");
    founder.send(&format!("handover --to {} --safe-file accept.json", safe.address));
    assert!(founder.pending().contains(&"NetworkDeployer.owner".to_owned()));
    safe.execute(founder.path("accept.json"));
    assert_eq!(founder.pending(), ["AttestationCenter.power_source"]);
    founder.refused(&format!("jail {bob} --safe-file batch.json"), "cannot jail during its notice");
    chain.skip_days(7);
    let report = founder.run("check");
    assert!(
        report["warnings"] == 2
            && report.to_string().contains("must rise before this chain activates Glamsterdam")
            && report.to_string().contains("can halt")
            && report.to_string().contains("1-of-1 Safe"),
        "{report:#}"
    );
    founder.refused(&format!("jail {bob} --key founder.json --yes"), "`--safe-file`");
    by_safe(&format!("jail {bob}"));
    assert_eq!(column(&founder.run("operators"), "state"), ["active", "jailed"]);
    by_safe(&format!("release {bob}"));

    founder.edit("max_attesters = 0", "max_attesters = 16");
    founder.edit("fixed_gas = 120000", "fixed_gas = 130000");
    assert_eq!(column(&by_safe("apply")["steps"], "delay_seconds"), ["604800", "604800"]);
    founder.assert_converged();
    by_safe("pending --withdraw AttestationCenter.task_definition.1");
    assert_eq!(founder.pending(), ["ProtocolFees.terms"]);
    by_safe("apply");
    // Reverting the file withdraws a proposal too.
    founder.edit("max_attesters = 16", "max_attesters = 0");
    by_safe("apply");
    founder.assert_converged();
    assert_eq!(founder.pending(), ["ProtocolFees.terms"]);
    founder.edit("max_attesters = 0", "max_attesters = 16");
    by_safe("apply");
    chain.skip_days(7);
    founder.edit("fixed_gas = 130000", "fixed_gas = 135000");
    by_safe("call ProtocolFees.setExecutionTerms (10000000000000,135000,0,8000,2000000000)");
    assert_eq!(column(&by_safe(&format!("power {alice}=99"))["steps"], "delay_seconds"), ["0", "604800"]);
    assert_eq!(
        column(&by_safe("pending --apply --withdraw")["steps"], "what"),
        ["apply AttestationCenter.task_definition.1", "withdraw OBLS.set", "withdraw ProtocolFees.terms"]
    );
    assert!(founder.pending().is_empty());
    let center = founder.contract("AttestationCenter");
    assert_eq!(chain.read(center, AttestationCenter::taskDefinitionCall { id: 1 }).maxAttesters, 16);
    assert!(founder.run("check").to_string().contains("a minority can draw"));

    let next = founder.key("next");
    founder.edit("bootstrap = []", r#"bootstrap = ["/ip4/127.0.0.1/tcp/9000"]"#);
    founder.run("apply --safe-file older.json");
    assert!(!safe.reverts(founder.path("older.json")));
    founder.run(&format!("schedule aggregator={next}"));
    by_safe("apply");
    assert!(safe.reverts(founder.path("older.json")), "it would remove the change");
    chain.skip_days(7);
    assert_eq!(column(&founder.send("apply")["steps"], "what"), ["apply `vaults.terms`"]);
    assert!(founder.run("check").to_string().contains(&format!("the aggregator {next}")));
    assert_eq!(column(&founder.run("operators"), "power"), ["10", "20"]);

    founder.refused("schedule attempts=2 --after 5", "`--after`");
    founder.refused("schedule validity_slots=1", "use at least 2");
    founder.refused("schedule pin_lag_seconds=25", "more than two slots");
    founder.run("schedule pin_lag_seconds=20");
    founder.run("schedule network.validity_slots=4");
    founder.run("apply --safe-file late.json");
    assert!(!safe.reverts(founder.path("late.json")));
    chain.skip_days(1);
    assert!(safe.reverts(founder.path("late.json")), "the change's slot has passed");
    assert_eq!(founder.contract(&format!("obls --contract-addr {center} --file none")), founder.contract("OBLS"));
}
