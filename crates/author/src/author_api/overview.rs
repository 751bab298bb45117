//! The page about an address: the workflows of all its accounts and vaults, with their problems first.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use ditto_chain::ChainConfig;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionKeysOfCall;
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Recent;
use maud::{Html, html};

use crate::author_api::allowed::Allowed;
use crate::author_api::balances::{Balances, ether};
use crate::author_api::directory::Directory;
use crate::author_api::findings::{self, needs_attention};
use crate::author_api::html::Text;
use crate::author_api::layout::{self, badge, buttons, link, title};
use crate::chain::governance;
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::residence::Residence;
use crate::chain::session_id::SessionId;
use crate::chain::wallet::{Maker, Wallet};
use crate::model::decoder::Decoder;
use crate::model::due;
use crate::model::sentence::short;
use crate::model::state::State;
use crate::model::tokens::Units;
use crate::model::units::{counted, date};
use crate::trial::assessment::{Verdict, is_untried};
use crate::trial::listing::{self, Entry, Line, View};
use crate::trial::vaults::{Vault, VaultRegistry, owned};

/// Maximum number of accounts and vaults that are shown in full. Anybody can create accounts for an owner.
const SHOWN: usize = 12;
/// Maximum number of further ones that are linked.
const LINKED: usize = 500;

struct Account {
    address: Address,
    kind: String,
    entries: Vec<Entry>,
    has_sessions: bool,
    balances: Balances,
    /// What the limits of its scripts allow.
    purposes: BTreeMap<WorkflowId, String>,
}

/// The page, and the first due time on it.
pub(crate) async fn page(
    network: &Network,
    owner: Address,
    directory: &Directory,
    entry_point: Option<&(ChainConfig, Address)>,
    recent: &Recent,
) -> anyhow::Result<(String, Option<i64>)> {
    let mut registry = None;
    let mut all_vaults = BTreeSet::new();
    if let Some((endpoints, address)) = entry_point {
        let opened = registry.insert(VaultRegistry::open(endpoints, *address).await?);
        all_vaults = owned::active(opened).await?.into_iter().map(|(vault, _)| vault).collect();
    }
    let (mut found, is_complete) = directory.find_owned(network, owner, &all_vaults).await?;
    let further = found.split_off(found.len().min(SHOWN));
    let mut accounts = Vec::new();
    for address in &found {
        accounts.extend(read_account(network, *address, recent).await?);
    }
    found.retain(|address| all_vaults.contains(address));
    let mut vaults = Vec::new();
    if !found.is_empty()
        && let Some(registry) = registry
    {
        let mut decoder = Decoder::standard();
        decoder.units = Units::on(network.rpc.chain());
        vaults = registry.read_active(&found, &mut decoder).await?;
    }
    let warnings =
        Code::GovernanceChange.warnings(governance::read(network).await.iter().flat_map(governance::describe));
    let body = html! {
        (render(owner, &accounts, &vaults, &warnings))
        @if !is_complete { p.warn { "The search for this address's accounts is not finished: reload the page to continue it." } }
        @if !further.is_empty() {
            h2 { (further.len()) " more accounts, not counted above" }
            (layout::list(further.iter().take(LINKED).map(|address| link(*address))))
        }
    };
    let next = accounts.iter().flat_map(|account| &account.entries).filter_map(|entry| entry.line.next).min();
    // An incomplete page is outdated at once, so that reloading it continues the search.
    let outdated_at = if is_complete { next } else { Some(0) };
    Ok((layout::document("Workflows of an account", &body), outdated_at))
}

async fn read_account(network: &Network, address: Address, recent: &Recent) -> anyhow::Result<Option<Account>> {
    let Network { rpc, contracts, block, .. } = network;
    let nearby = Nearby::nothing();
    let entries = listing::entries(network, address, &nearby, View::Page(recent)).await?;
    let sessions = rpc.call(contracts.validator_module, &sessionKeysOfCall { account: address }, block.hash).await?;
    let has_sessions =
        !sessions.is_empty() || Residence::read(network, address).await?.old_sessions(network, address).await? > 0;
    if entries.is_empty() && !has_sessions {
        return Ok(None);
    }
    let mut purposes = BTreeMap::new();
    for Entry { line, session_key, summary, .. } in &entries {
        let session = SessionId { account: address, session_key: *session_key };
        if let Some(summary) = summary.as_ref()
            && !summary.is_certain
            && !line.state.is_over()
        {
            let allowed = Allowed::read(network, session, summary.decoder.clone()).await?;
            purposes.extend(allowed.purpose().map(|purpose| (line.workflow, purpose)));
        }
    }
    let kind = match Wallet::read(rpc, address, block.hash).await? {
        Wallet { delegate: Some(_), .. } => "Wallet".to_owned(),
        Wallet { maker: Maker::Other, .. } => "Account".to_owned(),
        Wallet { maker, .. } => format!("{maker:?}"),
    };
    let balances = Balances::read(network, address).await?;
    Ok(Some(Account { address, kind, entries, has_sessions, balances, purposes }))
}

fn render(owner: Address, accounts: &[Account], vaults: &[Vault], warnings: &[Diagnostic]) -> Html {
    let mut problems = Vec::new();
    let mut running = 0;
    let mut untried = 0;
    let mut all = 0;
    for entry in accounts.iter().flat_map(|account| &account.entries) {
        let Entry { line, diagnostics, .. } = entry;
        all += usize::from(!line.state.is_over());
        if line.state.goes_on() && entry.verdict.is_well() {
            let count = if is_untried(diagnostics) { &mut untried } else { &mut running };
            *count += 1;
        }
        let found = Vec::from_iter(diagnostics.iter().filter(|found| needs_attention(found, line.state)));
        if !found.is_empty() && (!line.state.is_over() || entry.has_recent_losses(due::now())) {
            problems.push(html! { (name(line)) ": " (findings::render(found)) });
        }
        if line.session_left_open {
            problems.push(html! { (name(line)) ": it has ended, but its permission is still open. Revoke it." });
        }
    }
    for vault in vaults {
        for workflow in &vault.workflows {
            all += 1;
            match &workflow.hindrance {
                Some(_) => problems
                    .push(html! { "Workflow " (workflow.workflow) " of vault " (short(vault.vault)) ": " (findings::render(&workflow.diagnostics)) }),
                None => running += 1,
            }
        }
    }
    if !warnings.is_empty() {
        problems.push(findings::render(warnings));
    }
    html! {
        h1 { (heading(all, running, untried)) }
        p.quiet { (owner) }
        (layout::problems(problems))
        @for account in accounts { (render_account(account)) }
        @for vault in vaults { (render_vault(vault)) }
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

/// Only the `running` workflows are known to work. The `untried` ones depend on scripts, which the page does not run.
fn heading(all: usize, running: usize, untried: usize) -> String {
    if all == 0 {
        return "No workflow is running".to_owned();
    }
    if untried == 0 {
        return format!("{running} of {all} workflows are running");
    }
    format!(
        "{running} of {all} workflows are known to be running. This page cannot check {}",
        counted(untried, "script")
    )
}

fn name(line: &Line) -> Html {
    html! { a href={ "/workflow/" (line.workflow) } { (title(line.workflow, line.name.as_deref())) } }
}

fn render_account(account: &Account) -> Html {
    let Account { address, kind, entries, has_sessions, balances, purposes } = account;
    let card = |entry: &Entry| card(entry, purposes.get(&entry.line.workflow).map(String::as_str));
    let (ended, open): (Vec<&Entry>, Vec<&Entry>) =
        entries.iter().rev().partition(|Entry { line, .. }| line.state.is_over() && !line.session_left_open);
    html! {
        section {
            h2 { (kind) " " small { (link(*address)) } }
            (balances.render())
            @for entry in open { article { (card(entry)) (buttons(*address, entry.line.workflow, entry.line.state)) } }
            @if !ended.is_empty() {
                details { summary { (ended.len()) " ended or replaced" } @for entry in ended { article { (card(entry)) } } }
            }
            (layout::account_buttons(*address, *has_sessions))
        }
    }
}

fn card(entry: &Entry, purpose: Option<&str>) -> Html {
    let Entry { line, summary, diagnostics, .. } = entry;
    let unchecked =
        diagnostics.iter().filter(|found| matches!(found.code, Code::ScriptNotRun | Code::EndpointIncomplete));
    html! {
        div {
            h3 { (name(line)) " " (badge(line.state, line.failing, &entry.verdict, diagnostics)) }
            (layout::summary(summary.as_ref(), purpose, line.executed + line.executed_earlier))
            @for note in unchecked { " " small { (findings::sentence(note)) } }
            @for loss in entry.losses() { p.warn { (findings::sentence(loss)) } }
        }
    }
}

fn render_vault(vault: &Vault) -> Html {
    html! {
        section {
            h2 { "Vault " small { (link(vault.vault)) } }
            div.balances {
                @for tokens in &vault.tokens { p { small { "Token " (short(tokens.token)) } b { (Text(&tokens.in_words)) } } }
                p { small { "Ether" } b { (ether(vault.balance_wei)) } }
            }
            @for workflow in &vault.workflows {
                article {
                    div {
                        h3 { "Workflow " (workflow.workflow) " " (badge(State::Active, workflow.hindrance.is_some(), &Verdict::Waiting, &workflow.diagnostics)) }
                        @match &workflow.next {
                            Some(next) => {
                                @match (next.payee, &next.pays) {
                                    (Some(to), Some(tokens)) => { "Pays " (Text(&tokens.in_words)) " to " (short(to)) "." }
                                    (Some(to), None) => { "Pays " (ether(next.value_wei)) " to " (short(to)) "." }
                                    (None, _) => { "Calls " (short(next.target)) "." }
                                }
                                br;
                                small { "Next: " (date(next.next)) "." }
                                details { summary { "Its exact call" } (Text(&next.call)) }
                            }
                            None => "The vault's own code decides what happens, and when.",
                        }
                    }
                }
            }
            p { small { "Only the vault's own functions stop its workflows." } }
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
    fn a_script_that_was_not_run_is_not_shown_as_healthy() {
        let untried = [Code::ScriptNotRun.note("its script was not run")];
        let shown = badge(State::Active, false, &Verdict::Waiting, &untried).into_string();
        assert!(!shown.contains("good"), "{shown}");
        assert_eq!(heading(6, 2, 3), "2 of 6 workflows are known to be running. This page cannot check 3 scripts");
    }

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
            verdict: Verdict::Refused { reason: Code::LacksFunds.error(&evil) },
            line,
            session_key: Address::ZERO,
            diagnostics: vec![Code::LacksFunds.error(&evil)],
            dates: Default::default(),
            summary,
        }];
        let account = Account {
            address: Address::ZERO,
            kind: String::new(),
            entries,
            has_sessions: true,
            balances: Balances::default(),
            purposes: [(5, evil.clone())].into(),
        };
        let shown = render(Address::ZERO, &[account], &[], &[Code::GovernanceChange.warning(format!("`{evil}`"))])
            .into_string();
        assert!(shown.contains("0 of 1 workflows") && !shown.contains("class=\"good\""), "{shown}");
        let text = layout::run(&Run { slot: 1, attempt: 1, at: 1, state: evil.clone(), reason: Some(evil) });
        for page in [shown, text.into_string()] {
            assert!(page.contains("&lt;img") && !page.contains("<img"), "{page}");
        }
    }
}
