//! User stories on one shared devnet, with a real chain and the real contracts: authors go from an empty directory or
//! a Ditto workflow document to executed workflows; payments must be exact; operators join and leave.
//!
//! `make e2e` builds the binaries first.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::print_stdout)]

mod accounts;
mod after_publishing;
mod chain;
mod container;
mod curated;
mod curated_vaults;
mod daily_limits;
mod edits;
mod feeds;
mod first_hour;
mod harness;
mod imported;
mod local_run;
mod modelled;
mod money;
mod pasts;
mod payments;
mod published;
mod quiet_watch;
mod registration;
mod risks;
mod round_trips;
mod sponsored;
mod state;
mod stopping;
mod submissions;
mod verified;

use std::path::PathBuf;
use std::process::Output;
use std::sync::Arc;
use std::time::Duration;

use ditto_devnet::process::Children;
use ditto_devnet::targets::Targets;
use harness::{Devnet, SharedDevnet, directory};
use serde_json::Value;
use tempfile::TempDir;
use tokio::runtime::Runtime;

fn said(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

#[track_caller]
fn printed(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {}", said(output)))
}

type Story = (&'static str, fn(&SharedDevnet));

/// The user stories, each with its own account.
static STORIES: [Story; 31] = [
    ("imported", imported::a_document_executes_and_is_explained),
    ("published", published::a_workflow_runs_is_published_once_and_replaced),
    ("joining", container::the_documented_commands_take_an_operator_from_its_keys_to_its_leaving),
    ("registered", registration::a_controller_registers_once_and_changes_its_signer_on_request),
    ("payments", payments::due_payments_are_made_once),
    ("rehearsed", local_run::a_run_reports_its_effects_without_a_policy),
    ("idle", local_run::a_run_says_how_an_idle_workflow_is_watched),
    ("watched", after_publishing::a_published_workflow_is_paused_explained_and_watched),
    ("quiet checks", quiet_watch::a_quiet_check_takes_few_requests),
    ("edited", after_publishing::an_edit_reports_its_due_time_and_operations_in_flight),
    ("upkeep", after_publishing::an_automation_compatible_contract_works_unchanged),
    ("state: saved", state::a_trailing_stop_remembers_its_high_and_sells_once),
    ("state: crossing", state::a_condition_pays_once_for_each_crossing),
    ("state: time zone", state::a_schedule_follows_its_time_zone),
    ("money", money::an_owner_knows_what_is_signed_and_can_end_all_of_it),
    ("resting", money::a_suspended_workflow_runs_again_when_republished),
    ("curated", curated::an_update_reaches_followers_after_their_notice_period),
    ("feed trigger", feeds::each_message_of_a_webhook_is_paid_once),
    ("feed prices", feeds::a_run_waits_for_an_api_and_for_pyth),
    ("sponsored", sponsored::a_paymaster_pays_for_an_account_without_ether),
    ("new account", accounts::an_account_is_created_and_emptied_without_paying_twice),
    ("existing wallets", accounts::existing_wallets_work_from_the_command_line_and_the_page),
    ("own wallet", accounts::a_wallet_publishes_and_cancels_from_files),
    ("corrected", edits::an_edit_keeps_the_open_run_and_the_spent_budget),
    ("daily limits", daily_limits::every_new_workflow_s_day_is_limited),
    ("risks", risks::a_risk_is_published_only_if_it_is_accepted_by_name),
    ("stop: cancelled", stopping::nothing_is_paid_after_a_cancellation_and_no_count_is_inherited_silently),
    ("stop: unconfirmed", stopping::a_transfer_without_a_log_is_unconfirmed_in_every_view),
    ("stop: never begun", stopping::a_list_that_never_began_is_reported_and_paid_once),
    ("modelled", modelled::edits_between_backlogs_pay_what_the_model_owes),
    // The network prints its commands for the last account, which the last story gets.
    ("first hour", first_hour::the_printed_commands_lead_to_an_executed_workflow),
];

/// The stories of a second network, which also has a DittoEntryPoint.
static WITH_VAULTS: [Story; 1] = [("vaults: deposit", curated_vaults::a_curated_deposit_pays_each_follower)];

/// `STORY=money` runs a single story.
#[test]
#[ignore = "a whole network: run it by `make e2e`, which builds the binaries first"]
fn users_share_a_network() {
    let one = std::env::var("STORY").unwrap_or_default();
    let chosen = |all: &'static [Story]| Vec::from_iter(all.iter().filter(|(name, _)| name.contains(&one)));
    let plain = chosen(&STORIES);
    let with_vaults = chosen(&WITH_VAULTS);
    assert!(!plain.is_empty() || !with_vaults.is_empty(), "no story is called {one:?}");
    run_on_one_network(plain, false);
    run_on_one_network(with_vaults, true);
}

/// Returns the network and the directory of its logs. That stays until its cleanup is enabled, because a failure needs them.
fn start_network(runtime: &Runtime, children: &mut Children, has_vaults: bool) -> (Arc<Devnet>, TempDir) {
    let mut dir = directory("ditto-shared-");
    dir.disable_cleanup(true);
    println!("The network's logs: {}", dir.path().display());
    let devnet = runtime.block_on(Devnet::start(children, dir.path(), runtime.handle().clone(), has_vaults));
    (Arc::new(devnet), dir)
}

fn run_on_one_network(stories: Vec<&'static Story>, has_vaults: bool) {
    if stories.is_empty() {
        return;
    }
    let (runtime, mut children) = (Runtime::new().unwrap(), Children::default());
    let (devnet, mut dir) = start_network(&runtime, &mut children, has_vaults);
    // For Prometheus: scripts/monitoring.sh names the file in which to list the nodes.
    let scraped =
        std::env::var_os("SCRAPE_TARGETS").filter(|_| !has_vaults).map(|to| PathBuf::from(to).join("town.json"));
    let _scraped = scraped.map(|path| Targets::write(&path, &devnet.nodes).unwrap());

    let failed: Vec<&str> = std::thread::scope(|scope| {
        let run_story = |(name, story): &'static Story| {
            let (devnet, account) = (devnet.clone(), devnet.account());
            let scenario = move || {
                story(&SharedDevnet::new(devnet, &account));
                println!("{name}: well");
            };
            (*name, std::thread::Builder::new().name((*name).to_owned()).spawn_scoped(scope, scenario).unwrap())
        };
        let scenario: Vec<_> = stories.into_iter().rev().map(run_story).collect();
        while scenario.iter().any(|(_, scenario)| !scenario.is_finished()) {
            let names = devnet.nodes.all().map(|node| node.name.as_str());
            if let Err(error) = children.all_run(names.chain([ditto_devnet::anvil::NAME])) {
                devnet.ended.set(error.to_string()).ok();
            }
            std::thread::sleep(Duration::from_millis(200));
        }
        scenario.into_iter().filter_map(|(name, scenario)| scenario.join().err().map(|_| name)).collect()
    });
    let wasted = runtime.block_on(submissions::wasted(&devnet.network));
    let disputed = verified::disputed(&devnet);
    runtime.block_on(children.end());
    let logs = dir.path().display();
    assert!(failed.is_empty(), "{failed:?} failed, with the messages above; the network's logs: {logs}");
    assert!(wasted.is_empty(), "{}; the network's logs: {logs}", wasted.join("; "));
    assert!(disputed.is_empty(), "{disputed:#?}; the network's logs: {logs}");
    dir.disable_cleanup(false);
}
