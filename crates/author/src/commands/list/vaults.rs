//! Prints vaults as text.

use alloy::primitives::U256;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};

use crate::chain::published::times;
use crate::model::amount::{Amount, ether};
use crate::model::sentence;
use crate::model::units::{date, grouped, in_largest_unit};
use crate::system::println;
use crate::vaults::next::Next;
use crate::vaults::payments::{Projection, Tokens, Unpaid};
use crate::vaults::runs::{Run, Runs};
use crate::vaults::{State, Vault, VaultWorkflow, Vaults};

/// Runs of a workflow that are shown one by one. The JSON has more.
const RUNS: usize = 5;

/// Prints vaults and each workflow's next call. Ended workflows are only counted, unless `all` is set.
pub(crate) fn show(vaults: &Vaults, all: bool) {
    for vault in &vaults.vaults {
        let Vault { vault: address, balance_wei, credit_wei, tokens, foreseen, paid, workflows } = vault;
        let ran: u64 = workflows.iter().map(|one| one.runs.succeeded + one.runs.failed).sum();
        let spent = match ran {
            0 => "none of its workflows has run yet".to_owned(),
            ran => format!("{} cost it {}", counted(usize::try_from(ran).unwrap_or(usize::MAX), "run"), cost(paid)),
        };
        println!("\n{BOLD}vault {address}{BOLD:#} has {}; {spent}", money(*balance_wei, tokens));
        if !credit_wei.is_zero() {
            let credit = Amount(*credit_wei);
            println!(
                "  {WARNING}{credit} of it are at the DittoEntryPoint{WARNING:#}: the vault can call withdrawCredit(to)"
            );
        }
        // With one workflow, its own lines have the same information.
        if workflows.iter().filter(|one| one.payments_left.is_some()).count() > 1
            && let Some(text) = shared_projection(foreseen)
        {
            println!("  {}", hanging(&text, 2));
        }
        let (shown, ended): (Vec<&VaultWorkflow>, Vec<&VaultWorkflow>) =
            workflows.iter().partition(|workflow| all || workflow.state != State::Ended);
        for workflow in shown {
            show_workflow(workflow);
        }
        if !ended.is_empty() {
            println!("  {DIM}and {} that have ended: `--all` shows them{DIM:#}", ended.len());
        }
    }
    if vaults.runs_since_block > 0 {
        let since = grouped(vaults.runs_since_block);
        println!(
            "\n{DIM}The endpoint returns no runs before block {since}: what they cost is not in these sums.{DIM:#}"
        );
    }
}

/// Lists a vault's funds, such as `0.5 ether and 75 DEMO`.
fn money(wei: U256, tokens: &[Tokens]) -> String {
    sentence::list(
        std::iter::once(ether(Amount(wei))).chain(tokens.iter().map(|token| token.in_words.clone())).collect(),
    )
}

fn show_workflow(workflow: &VaultWorkflow) {
    let (style, word) = match workflow.state {
        State::Active if workflow.hindrance.is_none() => (GOOD, "active"),
        State::Active => (WARNING, "active"),
        State::Resting => (WARNING, "resting"),
        State::Ended => (DIM, "ended"),
    };
    println!("\n  {BOLD}{:<6}{BOLD:#} {style}{word}{style:#}", workflow.workflow);
    let line = |text: &str| println!("         {}", hanging(text, 9));
    if let Some(next) = &workflow.next {
        line(&format!("{}, {}", next.call, remaining_runs(next.left, next.every_seconds)));
    }
    if let Some(scheduled) = &workflow.scheduled {
        line(&planned(scheduled));
    }
    if workflow.state != State::Ended {
        let when = match &workflow.next {
            Some(next) => format!("next {}", date(next.next)),
            None => "next when the vault's own code decides".to_owned(),
        };
        let price = workflow.run_wei.map(|wei| format!(", for {} at most at the present price of gas", rounded(wei)));
        line(&format!("{when}{}", price.unwrap_or_default()));
    }
    if let Some(message) = affordable(workflow) {
        line(&message);
    }
    line(&runs_summary(&workflow.runs, &cost(&workflow.paid)));
    // A hash that is cut into lines cannot be copied.
    for run in workflow.runs.latest_runs.iter().take(RUNS) {
        println!("           {}", describe_run(run));
    }
    for warning in &workflow.warnings {
        line(&format!("{WARNING}{warning}{WARNING:#}"));
    }
    if let Some(blocker) = &workflow.hindrance {
        line(&format!("{BAD}{blocker}{BAD:#}"));
    }
}

/// Describes the payments that a vault's ether covers, when several workflows share it.
fn shared_projection(foreseen: &Projection) -> Option<String> {
    let Projection { payments_left, first_unpaid } = foreseen;
    let left = (*payments_left)?;
    let payments = match left {
        1 => "next payment".to_owned(),
        left => format!("next {} payments", grouped(left)),
    };
    let Some(Unpaid { workflow, due, needs_wei, has_wei, needs_tokens, has_tokens }) = first_unpaid else {
        return Some(format!("the ether is enough for the {payments} of all its workflows"));
    };
    let (what, needs, has) = match needs_tokens.as_ref().zip(has_tokens.as_ref()) {
        Some((needs, has)) => ("money", needs.in_words.clone(), has.in_words.clone()),
        None => ("ether", rounded(*needs_wei), ether(Amount(*has_wei))),
    };
    let enough = match left {
        0 => format!("the {what} is not enough for the next payment"),
        _ => format!("the {what} is enough for the {payments} of all its workflows, and not for the one after"),
    };
    let due = date(*due);
    Some(format!("{enough}: workflow {workflow} needs {needs} at {due}, and the vault will have {has}"))
}

/// How many of a workflow's runs its vault can pay for, besides its other payments.
fn affordable(workflow: &VaultWorkflow) -> Option<String> {
    // The problem line already reports the shortfall.
    let alone = workflow.runs_left.filter(|left| !left.is_zero());
    if workflow.runs_left.is_some() && alone.is_none() {
        return None;
    }
    let Some(left) = workflow.payments_left else {
        return alone
            .map(|left| format!("the vault can pay for {} such runs, if it pays for nothing else", run_count(left)));
    };
    let planned = workflow.next.as_ref().map_or(0, |next| u64::from(next.left));
    match (left, workflow.unpaid_from) {
        (0, None) => None,
        (0, Some(_)) => {
            let what = if workflow.unpaid_token.is_some() { "few tokens" } else { "little ether" };
            Some(format!("{BAD}the vault will have too {what} for that, after its other payments{BAD:#}"))
        }
        // The warning says that the last run fails.
        _ if workflow.diagnostics.iter().any(|found| found.code == Code::CallGas) => None,
        (left, None) if left == planned => Some("the vault can pay for all of that".to_owned()),
        (left, None) => Some(format!("the vault can pay for the next {} such runs", grouped(left))),
        (1, Some(due)) => Some(format!("the vault can pay for 1 such run, and not for the one of {}", date(due))),
        (left, Some(due)) => {
            Some(format!("the vault can pay for {} such runs, and not for the one of {}", grouped(left), date(due)))
        }
    }
}

/// Describes the remaining runs, such as `12 more times, every hour`.
fn remaining_runs(left: u32, every: u32) -> String {
    match left {
        1 => "once more".to_owned(),
        left => format!("{} more times, every {}", grouped(left.into()), period(every)),
    }
}

/// Describes an ended workflow's schedule: `… receives 0.01 ether, scheduled 12 times, every hour`.
fn planned(scheduled: &Next) -> String {
    let every = match scheduled.left {
        1 => String::new(),
        _ => format!(", every {}", period(scheduled.every_seconds)),
    };
    format!("{}, scheduled {}{every}", scheduled.call, times(scheduled.left.into()))
}

/// `2023-11-14 22:13:20 UTC succeeded 0x…`, with the transaction.
fn describe_run(run: &Run) -> String {
    let when = match (run.at, run.block) {
        (Some(at), _) => date(at),
        (None, Some(block)) => format!("block {}", grouped(block)),
        (None, None) => String::new(),
    };
    let ended = if run.succeeded { format!("{GOOD}succeeded{GOOD:#}") } else { format!("{BAD}failed{BAD:#}") };
    let transaction = run.transaction.map_or_else(String::new, |hash| format!(" {DIM}{hash}{DIM:#}"));
    format!("{when} {ended}{transaction}")
}

/// The words for a period that follow "every".
fn period(seconds: u32) -> String {
    if seconds == 0 {
        return "block".to_owned();
    }
    let (count, unit) = in_largest_unit(seconds.into());
    if count == 1 { unit.to_owned() } else { format!("{} {unit}s", grouped(count)) }
}

fn runs_summary(runs: &Runs, cost: &str) -> String {
    let Runs { succeeded, failed, last_run, .. } = runs;
    if succeeded + failed == 0 {
        return "has not run yet".to_owned();
    }
    let failures = if *failed == 0 { String::new() } else { format!(", and failed {}", times(*failed)) };
    let last = last_run.map_or_else(String::new, |last| format!("; the last run was {}", date(last)));
    format!("succeeded {}{failures}, for {cost} in all{last}", times(*succeeded))
}

fn cost(paid: &crate::vaults::runs::Paid) -> String {
    format!("{}{}", if paid.cost_is_estimated { "about " } else { "" }, rounded(paid.cost_wei))
}

fn rounded(wei: U256) -> String {
    ether(Amount(wei).rounded())
}

fn run_count(runs: U256) -> String {
    match u64::try_from(runs) {
        Ok(runs) if runs < 1_000_000 => grouped(runs),
        _ => "more than a million".into(),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, B256};

    use super::*;
    use crate::vaults::payments::tests::payment;

    #[test]
    fn affordable_payments_are_shown_once_for_all_workflows() {
        let ether = |hundredths: u64| U256::from(hundredths) * U256::from(10_u64.pow(16));
        let unpaid = Unpaid {
            workflow: U256::from(2),
            due: 1_700_000_000,
            needs_wei: ether(20),
            has_wei: ether(5),
            needs_tokens: None,
            has_tokens: None,
        };
        let tokens = |amount: u64| Some(Tokens::new(Address::repeat_byte(7), U256::from(amount)));
        let without_tokens = Unpaid { needs_tokens: tokens(25), has_tokens: tokens(10), ..unpaid.clone() };
        let result_of = |left, first_unpaid| shared_projection(&Projection { payments_left: left, first_unpaid });
        assert_eq!(
            result_of(Some(2), Some(unpaid)).unwrap(),
            "the ether is enough for the next 2 payments of all its workflows, and not for the one after: workflow 2 needs \
             0.2 ether at 2023-11-14 22:13:20 UTC, and the vault will have 0.05 ether"
        );
        let token_text = result_of(Some(0), Some(without_tokens)).unwrap();
        assert!(
            token_text.starts_with("the money is not enough for the next payment: workflow 2 needs 25 of the token 0x")
        );
        assert_eq!(result_of(Some(1), None).unwrap(), "the ether is enough for the next payment of all its workflows");
        assert_eq!(result_of(None, None), None);

        let of = |left, from| {
            affordable(&VaultWorkflow { payments_left: left, unpaid_from: from, ..payment(1, 5, (0, 60, 9)) })
        };
        assert_eq!(of(Some(9), None).unwrap(), "the vault can pay for all of that");
        assert!(
            of(Some(1), Some(1_700_000_000))
                .unwrap()
                .ends_with("1 such run, and not for the one of 2023-11-14 22:13:20 UTC")
        );
        assert!(of(Some(0), Some(5)).unwrap().contains("too little ether"));
        let broke = VaultWorkflow { runs_left: Some(U256::ZERO), payments_left: Some(0), ..payment(1, 5, (0, 60, 9)) };
        assert_eq!(affordable(&broke), None, "the problem line reports it");
    }

    #[test]
    fn an_ended_workflow_is_shown_with_its_payments() {
        let scheduled = |every, left| {
            let next = payment(1, 5, (0, every, left)).next.unwrap();
            planned(&Next { call: "0x07 receives 5 wei".into(), ..next })
        };
        assert_eq!(scheduled(0, 1), "0x07 receives 5 wei, scheduled once");
        assert_eq!(scheduled(60, 12), "0x07 receives 5 wei, scheduled 12 times, every minute");
        let run = |succeeded, at| Run { succeeded, block: Some(1_234), at, transaction: Some(B256::repeat_byte(9)) };
        let text = describe_run(&run(true, Some(1_700_000_000)));
        assert!(text.starts_with("2023-11-14 22:13:20 UTC ") && text.contains("0x0909"), "{text}");
        assert!(describe_run(&run(false, None)).starts_with("block 1,234 "));
        let tokens = Tokens { in_words: "75 DEMO".into(), ..Tokens::new(Address::ZERO, U256::ONE) };
        assert_eq!(money(U256::ZERO, &[]), "0 ether");
        assert_eq!(money(U256::ZERO, &[tokens.clone(), tokens]), "0 ether, 75 DEMO and 75 DEMO");
    }

    #[test]
    fn a_schedule_is_described() {
        assert_eq!(remaining_runs(1, 60), "once more");
        assert_eq!(remaining_runs(365, 86_400), "365 more times, every day");
        assert_eq!([0, 5, 60, 7_200, 5_400].map(period), ["block", "5 seconds", "minute", "2 hours", "90 minutes"]);
        let latest_runs = Vec::new();
        let runs =
            Runs { succeeded: 2, failed: 1, last_run_block: Some(9), last_run: Some(1_700_000_000), latest_runs };
        let text = runs_summary(&runs, "0.1 ether");
        assert_eq!(
            text,
            "succeeded 2 times, and failed once, for 0.1 ether in all; the last run was 2023-11-14 22:13:20 UTC"
        );
    }
}
