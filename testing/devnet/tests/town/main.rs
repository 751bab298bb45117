//! One network in which users live side by side, on a real chain with the real contracts: authors, from an empty directory or
//! a Ditto workflow document to executed workflows; people whose payments must be right; operators that join and leave.
//!
//! `make e2e` builds the binaries first.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout)]

mod afterwards;
mod chain;
mod container;
mod curated;
mod first_hour;
mod imported;
mod money;
mod payments;
mod published;
mod registration;
mod rehearsed;
mod sponsored;
mod submissions;
mod town;

use std::path::PathBuf;
use std::process::Output;
use std::sync::Arc;
use std::time::Duration;

use ditto_devnet::process::Children;
use ditto_devnet::targets::Targets;
use serde_json::Value;

use town::{Devnet, Town, directory};

fn said(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

#[track_caller]
fn printed(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {}", said(output)))
}

type Story = (&'static str, fn(&Town));

/// What users do, each with an account of their own.
static STORIES: [Story; 14] = [
    ("imported", imported::a_document_executes_and_is_explained),
    ("published", published::a_workflow_runs_is_published_once_and_replaced),
    ("joining", container::the_documented_commands_take_an_operator_from_its_keys_to_its_leaving),
    ("registered", registration::a_controller_registers_once_and_changes_its_signer_when_it_says_so),
    ("payments", payments::what_was_due_is_paid_once),
    ("rehearsed", rehearsed::a_run_tells_what_would_happen_before_there_is_a_policy),
    ("watched", afterwards::what_is_published_is_paused_explained_and_watched),
    ("edited", afterwards::an_edit_says_when_it_is_due_and_what_may_still_be_paid),
    ("upkeep", afterwards::an_automation_compatible_contract_goes_on_as_it_is),
    ("money", money::an_owner_knows_what_is_signed_and_can_end_all_of_it),
    ("resting", money::a_workflow_that_rests_runs_again_when_it_is_published_again),
    ("curated", curated::an_update_reaches_followers_after_their_notice_period),
    ("sponsored", sponsored::a_paymaster_pays_for_an_account_without_ether),
    // The network prints its commands for the last account, which the last story gets.
    ("first hour", first_hour::the_printed_commands_lead_to_an_executed_workflow),
];

/// `STORY=money` tells one of them alone.
#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn users_share_a_network() {
    let one = std::env::var("STORY").unwrap_or_default();
    let stories: Vec<&Story> = STORIES.iter().filter(|(name, _)| name.contains(&one)).collect();
    assert!(!stories.is_empty(), "no story is called {one:?}");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (mut dir, mut children) = (directory("ditto-town-"), Children::default());
    // Until the end: a failure in between needs the logs.
    dir.disable_cleanup(true);
    println!("The network's logs: {}", dir.path().display());
    let devnet = Devnet::start(&mut children, dir.path(), runtime.handle().clone());
    let devnet = Arc::new(runtime.block_on(devnet));
    // Prometheus watches it: scripts/monitoring.sh says in which file to list the nodes.
    let scraped = std::env::var_os("SCRAPE_TARGETS").map(|to| PathBuf::from(to).join("town.json"));
    let _scraped = scraped.map(|path| Targets::write(&path, &devnet.nodes).unwrap());

    let failed: Vec<&str> = std::thread::scope(|scope| {
        let tell = |(name, story): &'static Story| {
            let (devnet, account) = (devnet.clone(), devnet.account());
            let told = move || {
                story(&Town::new(devnet, &account));
                println!("{name}: well");
            };
            (*name, std::thread::Builder::new().name((*name).to_owned()).spawn_scoped(scope, told).unwrap())
        };
        let told: Vec<_> = stories.into_iter().rev().map(tell).collect();
        while told.iter().any(|(_, told)| !told.is_finished()) {
            let names = devnet.nodes.all().map(|node| node.name.as_str());
            if let Err(error) = children.all_run(names.chain([ditto_devnet::anvil::NAME])) {
                devnet.ended.set(error.to_string()).ok();
            }
            std::thread::sleep(Duration::from_millis(200));
        }
        told.into_iter().filter_map(|(name, told)| told.join().err().map(|_| name)).collect()
    });
    let wasted = runtime.block_on(submissions::wasted(&devnet.network));
    runtime.block_on(children.end());
    let logs = dir.path().display();
    assert!(failed.is_empty(), "{failed:?} failed, with the messages above; the network's logs: {logs}");
    assert!(wasted.is_empty(), "{}; the network's logs: {logs}", wasted.join("; "));
    dir.disable_cleanup(false);
}
