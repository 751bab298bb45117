//! The page about an address: the workflows of all its accounts and vaults, with their problems first.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use ditto_chain::ChainConfig;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionKeysOfCall;
use ditto_evaluator::internal::{Code, rendered};
use ditto_workflow::history::recent::Recent;
use maud::{Markup, html};

use crate::author_api::directory::Directory;
use crate::author_api::html::Text;
use crate::author_api::layout::{self, badge, buttons, link, prose, title};
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::operator::Report;
use crate::chain::wallet::{Maker, Wallet};
use crate::chain::{governance, published};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::tokens::Units;
use crate::model::units::date;
use crate::trial::listing::{self, Entry, Line, View};
use crate::trial::vaults::{Vault, VaultRegistry, owned};

/// Most accounts and vaults that are shown in full, and most further ones that are linked. Anybody can create accounts
/// for an owner.
const SHOWN: usize = 12;
const LINKED: usize = 500;

struct Account {
    address: Address,
    kind: String,
    entries: Vec<Entry>,
    has_sessions: bool,
}

/// The page, and the first due time on it.
pub(crate) async fn page(
    network: &Network,
    owner: Address,
    directory: &Directory,
    entry_point: Option<&(ChainConfig, Address)>,
    recent: &Recent,
) -> anyhow::Result<(String, Option<i64>)> {
    let (mut registry, mut all_vaults) = (None, BTreeSet::new());
    if let Some((endpoints, address)) = entry_point {
        let opened = registry.insert(VaultRegistry::open(endpoints, *address).await?);
        all_vaults = owned::active(opened).await?.into_iter().map(|(vault, _)| vault).collect();
    }
    let (mut found, is_complete) = directory.of(network, owner, &all_vaults).await?;
    let further = found.split_off(found.len().min(SHOWN));
    let mut accounts = Vec::new();
    for address in &found {
        accounts.extend(account(network, *address, recent).await?);
    }
    found.retain(|address| all_vaults.contains(address));
    let mut vaults = Vec::new();
    if let Some(registry) = registry.filter(|_| !found.is_empty()) {
        let mut known = Decoder::standard();
        known.units = Units::on(network.rpc.chain());
        vaults = registry.look(&found, &mut known).await?;
    }
    let mut warnings: Vec<String> = governance::read(network).await.iter().flat_map(governance::describe).collect();
    if !is_complete {
        warnings.push("The search for this address's accounts is not finished: reload the page to continue it.".into());
    }
    let body = html! {
        (render(owner, &accounts, &vaults, &warnings))
        @if !further.is_empty() {
            h2 { (further.len()) " more accounts, not counted above" }
            (layout::list(further.iter().take(LINKED).map(|address| link(*address))))
        }
    };
    let next = accounts.iter().flat_map(|account| &account.entries).filter_map(|entry| entry.line.next).min();
    Ok((layout::whole("Workflows of an account", &body), if is_complete { next } else { Some(0) }))
}

async fn account(network: &Network, address: Address, recent: &Recent) -> anyhow::Result<Option<Account>> {
    let (Network { rpc, contracts, block, .. }, nearby) = (network, Nearby::nothing());
    let mut entries = listing::entries(network, address, &nearby, View::Page).await?;
    let sessions = rpc.call(contracts.validator_module, &sessionKeysOfCall { account: address }, block.hash).await?;
    if entries.is_empty() && sessions.is_empty() {
        return Ok(None);
    }
    for Entry { line, diagnostics, .. } in &mut entries {
        if line.state != State::Active {
            continue;
        }
        // This operator's runs replace a dry run, which visitors must not be able to start.
        let mut report = Report { runs: recent.of(line.workflow), failing_checks: Vec::new() };
        if !report.problems().is_empty() {
            let key = published::find(network, line.workflow).await?.workflow.sessionKey;
            report.explain(network, line.workflow, (address, key), &nearby.known).await;
        }
        let problems = Vec::from_iter(report.problems().into_iter().chain(layout::stalled(&report.runs)));
        line.hindrances.extend(rendered(&problems));
        diagnostics.extend(problems);
        line.failing = published::is_failing(line.state, diagnostics);
    }
    let kind = match Wallet::of(rpc, address, block.hash).await? {
        Wallet { delegate: Some(_), .. } => "Wallet".to_owned(),
        Wallet { maker: Maker::Other, .. } => "Account".to_owned(),
        Wallet { maker, .. } => format!("{maker:?}"),
    };
    Ok(Some(Account { address, kind, entries, has_sessions: !sessions.is_empty() }))
}

fn render(owner: Address, accounts: &[Account], vaults: &[Vault], warnings: &[String]) -> Markup {
    let (mut problems, mut running, mut all) = (Vec::new(), 0, 0);
    for Entry { line, summary, .. } in accounts.iter().flat_map(|account| &account.entries) {
        all += usize::from(!line.state.is_over());
        running += usize::from(line.state.goes_on() && !line.failing);
        if line.failing || line.state == State::Resting {
            problems.push(html! { (name(line)) ": " (prose(&line.hindrances.join("; "))) });
        } else if let Some(shortfall) = summary.as_ref().and_then(|summary| summary.shortfall.as_ref()) {
            problems.push(html! { (name(line)) ": " (Text(shortfall)) });
        } else if line.session_left_open {
            problems.push(html! { (name(line)) ": it has ended, but its permission is still open. Revoke it." });
        }
    }
    for vault in vaults {
        for workflow in &vault.workflows {
            all += 1;
            match &workflow.hindrance {
                Some(why) => problems
                    .push(html! { "Workflow " (workflow.workflow) " of vault " (vault.vault) ": " (prose(why)) }),
                None => running += 1,
            }
        }
    }
    problems.extend(warnings.iter().map(|warning| prose(warning)));
    html! {
        h1 { @if all == 0 { "No workflow is running" } @else { (running) " of " (all) " workflows are running" } }
        p.quiet { (owner) }
        (layout::problems(problems))
        @for account in accounts { (of_account(account)) }
        @for vault in vaults { (of_vault(vault)) }
        @if accounts.is_empty() && vaults.is_empty() {
            p {
                "Nothing was found for this address on this network. Some smart accounts do not reveal their owner: try the "
                "account's own address."
            }
        } @else if !vaults.is_empty() || accounts.iter().any(|account| account.address != owner) {
            p { small { "Any contract can name you as its owner. Send funds only to accounts that you know." } }
        }
    }
}

fn name(line: &Line) -> Markup {
    html! { a href={ "/workflow/" (line.workflow) } { (title(line.workflow, line.name.as_deref())) } }
}

fn of_account(Account { address, kind, entries, has_sessions }: &Account) -> Markup {
    let (ended, open): (Vec<&Entry>, Vec<&Entry>) =
        entries.iter().rev().partition(|Entry { line, .. }| line.state.is_over() && !line.session_left_open);
    html! {
        section {
            h2 { (kind) " " small { (link(*address)) } }
            @for entry in open { article { (card(entry)) (buttons(*address, entry.line.workflow, entry.line.state)) } }
            @if !ended.is_empty() {
                details { summary { (ended.len()) " ended or replaced" } @for entry in ended { article { (card(entry)) } } }
            }
            @if *has_sessions { p { button data-action="revoke" data-account=(address) { "Revoke all of this account" } } }
        }
    }
}

fn card(Entry { line, summary, diagnostics, .. }: &Entry) -> Markup {
    html! {
        div {
            h3 { (name(line)) " " (badge(line.state, line.failing)) }
            (layout::summary(summary.as_ref(), line.executed + line.executed_earlier))
            @for note in diagnostics.iter().filter(|found| found.code == Code::ScriptNotRun) { p { small { (prose(&note.message)) } } }
        }
    }
}

fn of_vault(vault: &Vault) -> Markup {
    html! {
        section {
            h2 { "Vault " small { (link(vault.vault)) } }
            @for workflow in &vault.workflows {
                article {
                    div {
                        h3 { "Workflow " (workflow.workflow) " " (badge(State::Active, workflow.hindrance.is_some())) }
                        @match &workflow.next {
                            Some(next) => { (Text(&next.call)) "; next " (date(next.next)) }
                            None => "The vault's own code decides what happens, and when.",
                        }
                    }
                }
            }
            p { small { "It has " (Amount(vault.balance_wei).rounded()) ". Only the vault's own functions stop its workflows." } }
        }
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;
    use ditto_workflow::history::recent::Run;

    use super::*;
    use crate::trial::summary::Summary;

    #[test]
    fn untrusted_text_is_escaped_in_pages() {
        let evil = "<img src=x onerror=alert(1)>".to_owned();
        let line = Line {
            workflow: 5,
            name: Some(evil.clone()),
            state: State::Active,
            code_hash: B256::ZERO,
            triggers: vec![evil.clone()],
            next: Some(1_700_000_000),
            valid_until: None,
            executed: 2,
            executed_earlier: 0,
            ended: None,
            hindrances: vec![evil.clone()],
            session_left_open: false,
            failing: true,
        };
        let summary = Some(Summary { sentence: evil.clone(), last: Some(evil.clone()), ..Summary::default() });
        let entries = vec![Entry {
            line,
            session_key: Address::ZERO,
            diagnostics: Vec::new(),
            dates: Default::default(),
            summary,
        }];
        let account = Account { address: Address::ZERO, kind: String::new(), entries, has_sessions: true };
        let shown = render(Address::ZERO, &[account], &[], &[format!("`{evil}`")]).into_string();
        assert!(shown.contains("0 of 1 workflows") && !shown.contains("class=\"good\""), "{shown}");
        let text = layout::run(&Run { slot: 1, attempt: 1, at: 1, state: evil.clone(), reason: Some(evil) });
        for page in [shown, text.into_string()] {
            assert!(page.contains("&lt;img") && !page.contains("<img"), "{page}");
        }
    }
}
