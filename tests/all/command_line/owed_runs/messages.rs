//! Single histories, and what the reports say about them.

use std::process::Command;

use alloy::primitives::Address;
use serde_json::{Value, json};

use super::{ANVIL_ID, BINARY, GATE, GENESIS, INBOX, Project, TOKEN, on_event};

const DAY: u64 = 86_400;
const DAILY: &str = "[[triggers]]\ncron = '0 9 * * *'";
/// Nine o'clock on the first day.
const FIRST_DUE: u64 = GENESIS + 9 * 3_600;

fn message<'a>(report: &'a Value, code: &str) -> &'a str {
    let found = report["diagnostics"].as_array().unwrap().iter().find(|found| found["code"] == code);
    found.unwrap_or_else(|| panic!("no {code} in {report:#}"))["message"].as_str().unwrap()
}

#[tokio::test]
async fn an_event_that_had_nothing_to_do_needs_a_later_one() {
    let project = Project::start(ANVIL_ID).await;
    project.write(&on_event(ANVIL_ID), "gate > 0n");
    project.test();
    project.mint(INBOX, 1).await;
    project.jump(120).await;
    project.mint(GATE, 1).await;
    let report = project.test();
    assert_eq!(report["outcome"], "nothing_to_do");
    assert!(message(&report, "nothing_to_do").ends_with("the waiting events need a later event"));
    project.mint(INBOX, 2).await;
    assert_eq!(project.test()["outcome"], "executed");
}

#[tokio::test]
async fn a_due_time_that_a_jump_passed_over_is_evaluated_once_in_the_present() {
    let project = Project::start(ANVIL_ID).await;
    project.write(DAILY, "gate % 2n === 1n");
    project.test();
    project.jump_to(FIRST_DUE + 60).await;
    assert_eq!(project.test()["outcome"], "nothing_to_do");
    project.mint(GATE, 1).await;
    assert_eq!(project.test()["outcome"], "nothing_to_do");
    project.mint(GATE, 1).await;
    project.jump(DAY).await;
    project.mint(GATE, 1).await;
    assert_eq!(project.test()["outcome"], "executed");
}

#[tokio::test]
async fn an_edit_does_not_reopen_a_scheduled_time() {
    let project = Project::start(ANVIL_ID).await;
    project.write(DAILY, "false");
    project.test();
    project.jump_to(FIRST_DUE - 5).await;
    project.mint(GATE, 1).await;
    project.jump(60).await;
    project.write(DAILY, "true");
    let report = project.test();
    assert_eq!(report["workflow"], 2);
    assert_eq!(report["outcome"], "nothing_to_do");
}

#[tokio::test]
async fn a_moved_payday_begins_after_the_paid_one_and_is_published_once() {
    let project = Project::start(ANVIL_ID).await;
    project.write(DAILY, "true");
    project.test();
    project.jump_to(FIRST_DUE + 60).await;
    assert_eq!(project.test()["outcome"], "executed");
    let moved = DAILY.replace("0 9", "0 11");
    project.write(&moved, "true");
    assert!(message(&project.test(), "payday_moved").contains("11:00:00 UTC"));
    assert_eq!(project.test()["workflow"], 2);

    // A further edit keeps the late start.
    project.write(&moved, "gate >= 0n");
    project.test();
    project.jump_to(FIRST_DUE + 3 * 3_600).await;
    let skipped = project.test();
    assert_eq!((&skipped["workflow"], &skipped["outcome"]), (&json!(3), &json!("not_due")));
    project.jump(DAY).await;
    assert_eq!(project.test()["outcome"], "executed");
}

#[tokio::test]
async fn an_edit_advises_no_command_for_a_network() {
    let project = Project::start(ANVIL_ID).await;
    project.write(&on_event(ANVIL_ID), "false");
    project.test();
    project.mint(INBOX, 1).await;
    project.write(&on_event(ANVIL_ID), "true");
    let report = project.test();
    assert_eq!(report["outcome"], "executed");
    assert!(message(&report, "edit_takes_over").contains("takes over"));
    assert!(!report.to_string().contains("workflow cancel"), "{report:#}");
}

#[tokio::test]
async fn a_missed_deadline_and_a_slot_that_has_not_advanced_are_named() {
    let project = Project::start(ANVIL_ID).await;
    project.write(&format!("late_hours = 2\n{DAILY}"), "true");
    assert!(message(&project.test(), "not_due").contains("calls do not advance it"));
    project.jump_to(FIRST_DUE + 3 * 3_600).await;
    let report = project.test();
    assert_eq!(report["outcome"], "not_due");
    assert!(message(&report, "given_up").contains("09:00:00 UTC is lost"));
}

#[tokio::test]
async fn expired_events_and_an_emitter_without_code_are_named() {
    let project = Project::start(ANVIL_ID).await;
    project.write(&on_event(ANVIL_ID), "true");
    project.test();
    project.mint(INBOX, 1).await;
    project.jump(2 * DAY).await;
    assert!(message(&project.test(), "given_up").starts_with("1 event expired"));
    let nobody = Address::repeat_byte(0x74).to_string();
    project.write(&on_event(ANVIL_ID).replace(&TOKEN.to_string(), &nobody), "true");
    assert!(message(&project.test(), "invalid_trigger").contains(&nobody));
}

#[tokio::test]
async fn reads_see_the_base_fee_only_on_anvil_s_own_chain() {
    const PROBE: Address = Address::repeat_byte(0x75);
    for (chain, outcome) in [(1, "executed"), (ANVIL_ID, "nothing_to_do")] {
        let project = Project::start(chain).await;
        // Returns the sum of BASEFEE and GASPRICE.
        project.anvil.ask("anvil_setCode", json!([PROBE, "0x483a015f5260205ff3"])).await;
        let condition = format!(
            "[[triggers]]\nonchain.chainId = 1\nonchain.target = '{PROBE}'\nonchain.args = []\n\
             onchain.abi = 'price() view returns (uint256)'\n\
             onchain.onchainCondition = {{ condition = 'EQUAL', value = '0' }}"
        );
        let triggers = if chain == 1 { &condition } else { "[[triggers]]\nevery = 1" };
        project.write(triggers, &format!(r#"BigInt((await chain.call({{ to: "{PROBE}" }})).data) === 0n"#));
        assert_eq!(project.test()["outcome"], outcome, "chain {chain}");
    }
}

#[test]
fn publish_refuses_a_mistyped_account() {
    let directory = tempfile::tempdir().unwrap();
    let arguments = ["workflow", "publish", "--dry-run", "--account", "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046"];
    let output = Command::new(BINARY).args(arguments).current_dir(&directory).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("is mistyped"), "{output:?}");
}
