//! The part of `curate` that shows what an update means for each follower.

use ditto_host::counted;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};

use crate::status::followers::{Follower, Outcome, Survey};
use crate::system::println;

/// Prints one entry for each follower. The worst come last, next to the question whether to send.
pub(super) fn show(survey: &Survey) {
    if survey.followers.is_empty() && !survey.gaps.is_empty() {
        return;
    }
    let at_least = if survey.gaps.is_empty() { "" } else { "at least " };
    println!("{BOLD}{at_least}{}{BOLD:#}", counted(survey.followers.len(), "follower"));
    let mut followers = Vec::from_iter(&survey.followers);
    followers.sort_by_key(|follower| follower.outcome);
    for follower in followers {
        let (style, word, meaning) = match follower.outcome {
            Outcome::Pinned => (DIM, "pinned", ": it takes no updates"),
            Outcome::Works => (GOOD, "works", ""),
            Outcome::Idle => (DIM, "idle", ": the update has nothing to do now, so no call was tried"),
            Outcome::Failing => (WARNING, "failing", ": the version that it runs fails too"),
            Outcome::Unknown => (WARNING, "unknown", ""),
            Outcome::Stops => (BAD, "stops", ""),
        };
        println!("  {style}{word:<8}{style:#} {}{meaning}", describe(follower));
        for problem in &follower.problems {
            println!("  {:<8} {}", "", hanging(problem, 11));
        }
    }
    println!();
}

fn describe(follower: &Follower) -> String {
    let who = match (follower.workflow, follower.account) {
        (Some(id), Some(account)) => format!("workflow {id} of {account}"),
        (Some(id), None) => format!("workflow {id}"),
        (None, vault) => format!("vault {} at the DittoEntryPoint", vault.unwrap_or_default()),
    };
    follower.version.map_or_else(|| who.clone(), |version| format!("{who}, on version {version}"))
}

/// Warns about followers that would stop or could not be tried, and about an incomplete list.
pub(super) fn warnings(survey: &Survey) -> Vec<String> {
    let mut warnings = Vec::new();
    let stopped = survey.count(Outcome::Stops);
    if stopped > 0 {
        warnings.push(format!(
            "this version would stop {}. Correct it, or have them change their manifests during their notice period",
            counted(stopped, "follower")
        ));
    }
    let unknown = survey.count(Outcome::Unknown);
    if unknown > 0 {
        warnings.push(format!("it is unknown whether this version works for {}", counted(unknown, "follower")));
    }
    warnings.extend(survey.gaps.iter().map(|gap| format!("the list of followers may be incomplete: {gap}")));
    warnings
}
