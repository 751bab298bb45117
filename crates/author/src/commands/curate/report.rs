//! The output of `curate`, as text and as JSON.

use alloy::primitives::{Address, B256};
use ditto_host::counted;
use ditto_host::terminal::{BOLD, DIM, GOOD, hanging};
use ditto_tx::sender::Intent;
use serde_json::{Value, json};

use super::plan::{NOTICE, Plan};
use super::{CurateOptions, followers};
use crate::commands::export::Written;
use crate::commands::lines::{print_dry_run, print_sent, print_steps, print_warnings};
use crate::system::println;

/// What a reader must see before the prompt, or even if a later step fails.
pub(super) enum Progress<'a> {
    Found { curator: Option<Address>, name: &'a str, versions: usize },
    Planned(&'a Plan),
    Sent(&'a Intent, B256),
}

pub(super) fn show_progress(progress: Progress<'_>) {
    match progress {
        Progress::Found { curator: Some(curator), name, versions } => {
            println!("{BOLD}{curator}/{name}{BOLD:#} has {}", counted(versions, "version"));
        }
        Progress::Found { curator: None, name, .. } => {
            println!("{BOLD}{name}{BOLD:#}, as if it were new: the curator's address is unknown without its key");
        }
        Progress::Planned(Plan { steps, notes, warnings, survey }) => {
            if let Some(survey) = survey {
                followers::show(survey);
            }
            print_steps(steps);
            for note in notes {
                println!("  {DIM}note{DIM:#}     {}", hanging(note, 11));
            }
            print_warnings(warnings);
        }
        Progress::Sent(step, hash) => print_sent(step, hash),
    }
}

pub(super) struct Report {
    pub curator: Option<Address>,
    pub name: String,
    /// The number of versions before this command.
    pub versions: usize,
    pub plan: Plan,
    pub written: Option<Written>,
    /// One for each step, if they were sent.
    pub transactions: Vec<B256>,
}

impl Report {
    pub(super) fn to_json(&self) -> Value {
        let Plan { steps, notes, warnings, survey } = &self.plan;
        let steps: Vec<&String> = steps.iter().map(|step| &step.what).collect();
        let sent = steps.iter().zip(&self.transactions);
        let transactions: Vec<Value> = sent.map(|(what, hash)| json!({ "what": what, "transaction": hash })).collect();
        json!({
            "curator": self.curator, "name": self.name, "versions": self.versions, "steps": steps,
            "transactions": transactions, "warnings": warnings, "notes": notes,
            "followers": survey.as_ref().map(|survey| &survey.followers),
            "followers_complete": survey.as_ref().map(|survey| survey.gaps.is_empty()),
        })
    }

    /// Ends the text that [`show_progress`] has begun.
    pub(super) fn show(&self, options: &CurateOptions) {
        if let Some(written) = &self.written {
            written.show();
        }
        if options.dry_run {
            print_dry_run();
        } else if self.plan.steps.is_empty() {
            println!("\n{GOOD}nothing to do: the last version has this code and policy{GOOD:#}");
        } else if options.withdraw.is_none()
            && let Some(curator) = self.curator
        {
            println!(
                "\n{DIM}accounts follow it with this table in workflow.toml, and run updates after their own notice period:{DIM:#}"
            );
            println!("[follow]\ncurator = \"{curator}\"\nname = \"{}\"\nnotice = {NOTICE} # seconds", self.name);
        }
    }
}
