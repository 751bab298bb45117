//! The page about an address: the workflows of all its accounts and vaults, with their problems first.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256};
use ditto_chain::ChainConfig;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionKeysOfCall;
use ditto_evaluator::{Code, Diagnostic};
use ditto_host::counted;
use ditto_host::terminal::with_causes;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Recent;
use ditto_workflow::registry::REVERTS;
use futures::future::try_join_all;
use maud::{Html, html};

use crate::author_api::allowed::Allowed;
use crate::author_api::balances::{Balances, ether};
use crate::author_api::directory::Directory;
use crate::author_api::findings::{self, needs_attention};
use crate::author_api::html::Text;
use crate::author_api::layout::{self, badge, buttons, link, title};
use crate::chain::account::NewAccount;
use crate::chain::factory::{NoFactory, announced_factory};
use crate::chain::network::Network;
use crate::chain::residence::Residence;
use crate::chain::session_id::SessionId;
use crate::chain::wallet::{Maker, Wallet};
use crate::chain::{governance, index};
use crate::model::decoder::Decoder;
use crate::model::due;
use crate::model::sentence::short;
use crate::model::state::State;
use crate::model::tokens::Units;
use crate::model::units::date;
use crate::status::listing::{self, SHOWN_AFTER_END};
use crate::status::{Health, Report, Scope};
use crate::vaults::{Vault, VaultRegistry, VaultWorkflow, owned};

/// Maximum number of accounts and vaults that are shown in full. Anybody can create accounts for an owner.
const SHOWN: usize = 12;
/// Maximum number of further ones that are linked.
const LINKED: usize = 500;

struct Account {
    address: Address,
    kind: String,
    reports: Vec<Report>,
    /// The ended workflows whose sessions are still open.
    left_open: BTreeSet<WorkflowId>,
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
    let (searched, first, own) = futures::join!(
        directory.find_owned(network, owner, &all_vaults),
        Box::pin(first_account(network, owner)),
        Box::pin(read_account(network, owner, recent)),
    );
    let (mut found, mut is_complete) = searched?;
    match first {
        Ok(Some(first)) if !found.contains(&first) => found.push(first),
        Ok(_) => {}
        Err(error) => {
            // The error may contain the URL of the operator's endpoint, which is private.
            tracing::debug!(error = with_causes(&error), "cannot find an owner's first account");
            is_complete = false;
        }
    }
    let further = found.split_off(found.len().min(SHOWN));
    // The first one is the address itself.
    let accounts = try_join_all(found.iter().skip(1).map(|address| read_account(network, *address, recent)));
    let (accounts, changes) = futures::join!(accounts, governance::read(network));
    let accounts = Vec::from_iter(own?.into_iter().chain(accounts?.into_iter().flatten()));
    found.retain(|address| all_vaults.contains(address));
    let mut vaults = Vec::new();
    if !found.is_empty()
        && let Some(registry) = registry
    {
        let mut decoder = Decoder::standard();
        decoder.units = Units::on(network.rpc.chain());
        vaults = registry.read_active(&found, &mut decoder).await?;
    }
    let warnings = Code::GovernanceChange.warnings(changes.iter().flat_map(governance::describe));
    let body = html! {
        (render(owner, &accounts, &vaults, &warnings))
        @if !is_complete { p.warn { "The search for this address's accounts is not finished: reload the page to continue it." } }
        @if !further.is_empty() {
            h2 { (further.len()) " more accounts, not counted above" }
            (layout::list(further.iter().take(LINKED).map(|address| link(*address))))
        }
    };
    let reports = accounts.iter().flat_map(|account| &account.reports);
    let next = reports.flat_map(|report| report.status.next(network, 1)).map(|next| next.at).min();
    // An incomplete page is outdated at once, so that reloading it continues the search.
    let outdated_at = if is_complete { next } else { Some(0) };
    Ok((layout::document("Workflows of an account", &body), outdated_at))
}

/// The address of an owner's first DittoAccount. The directory knows only accounts that have published a workflow.
async fn first_account(network: &Network, owner: Address) -> anyhow::Result<Option<Address>> {
    let factory = match announced_factory(network).await {
        Err(error) if error.is::<NoFactory>() => return Ok(None),
        factory => factory?,
    };
    let module = network.contracts.validator_module;
    let account = NewAccount { factory, owner, module, sessions: Vec::new(), salt: B256::ZERO };
    account.address(&network.rpc, network.block.hash).await.map(Some)
}

async fn read_account(network: &Network, address: Address, recent: &Recent) -> anyhow::Result<Option<Account>> {
    let Network { rpc, contracts, block, .. } = network;
    let decoder = Decoder::standard();
    let reports = async {
        let published = index::published(network, address).await?;
        // Visitors must not be able to start dry runs, so the operator's own runs replace them.
        listing::reports(&Scope::new(network, &decoder), address, published, REVERTS, Some(recent)).await
    };
    let (reports, balances) = futures::join!(Box::pin(reports), Box::pin(Balances::read(network, address)));
    let mut reports = reports?;
    let left_open =
        listing::left_open(reports.iter().map(|one| (&one.status.found, one.status.state)), block.timestamp);
    let sessions = rpc.call(contracts.validator_module, &sessionKeysOfCall { account: address }, block.hash).await?;
    let residence = Residence::read(network, address).await?;
    let has_sessions = !sessions.is_empty() || residence.old_sessions(network, address).await? > 0;
    if reports.is_empty() && residence == Residence::Elsewhere {
        return Ok(None);
    }
    let mut purposes = BTreeMap::new();
    for report in &mut reports {
        let status = &report.status;
        if let Some(summary) = report.facts.summary.as_ref().filter(|summary| !summary.is_certain) {
            let allowed =
                Allowed::read(network, SessionId::from(&status.found.workflow), summary.decoder.clone()).await?;
            purposes.extend(allowed.purpose().map(|purpose| (status.found.id, purpose)));
        }
        let ran_lately = status.latest().is_some_and(|last| block.timestamp < last.due + SHOWN_AFTER_END);
        if ran_lately && matches!(status.state, State::Done | State::Expired) {
            report.summary(network, &decoder).await;
        }
    }
    let kind = match Wallet::read(rpc, address, block.hash).await? {
        Wallet { delegate: Some(_), .. } => "Wallet".to_owned(),
        Wallet { maker: Maker::Other, .. } => "Account".to_owned(),
        Wallet { maker, .. } => format!("{maker:?}"),
    };
    let balances = balances?;
    Ok(Some(Account { address, kind, reports, left_open, has_sessions, balances, purposes }))
}

fn render(owner: Address, accounts: &[Account], vaults: &[Vault], warnings: &[Diagnostic]) -> Html {
    let mut problems = Vec::new();
    let mut running = 0;
    let mut untried = 0;
    let mut not_begun = 0;
    let mut all = 0;
    for account in accounts {
        for report in &account.reports {
            let state = report.status.state;
            all += usize::from(!state.is_over());
            running += usize::from(report.health() == Health::Working);
            untried += usize::from(report.health() == Health::Untried);
            not_begun += usize::from(report.health() == Health::NotBegun);
            let found = Vec::from_iter(report.findings.iter().filter(|found| needs_attention(found, state)));
            if !found.is_empty() && (!state.is_over() || report.has_recent_losses(due::now())) {
                problems.push(html! { (name(report)) ": " (findings::render(found)) });
            }
            if account.left_open.contains(&report.status.found.id) {
                problems.push(html! { (title(&report.status.found)) ": it has ended, but its permission is still open. Revoke it below." });
            }
        }
    }
    for vault in vaults {
        for workflow in &vault.workflows {
            all += 1;
            match &workflow.hindrance {
                Some(_) => problems
                    .push(html! { "Workflow " (workflow.workflow) " of vault " (short(vault.vault)) ": " (findings::render_checked(&workflow.diagnostics)) }),
                None => running += 1,
            }
        }
    }
    if !warnings.is_empty() {
        problems.push(findings::render_checked(warnings));
    }
    html! {
        h1 { (heading(all, running, untried, not_begun)) }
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
fn heading(all: usize, running: usize, untried: usize, not_begun: usize) -> String {
    if all == 0 {
        return "No workflow is running".to_owned();
    }
    let later = if not_begun == 0 { String::new() } else { format!(", and {not_begun} will begin later") };
    if untried == 0 {
        return format!("{running} of {all} workflows are running{later}");
    }
    format!(
        "{running} of {all} workflows are known to be running{later}. This page cannot check {}",
        counted(untried, "script")
    )
}

fn name(report: &Report) -> Html {
    html! { a href={ "/workflow/" (report.status.found.id) } { (title(&report.status.found)) } }
}

fn render_account(account: &Account) -> Html {
    let Account { address, kind, reports, left_open, has_sessions, balances, purposes } = account;
    let card = |report: &Report| card(report, purposes.get(&report.status.found.id).map(String::as_str));
    let is_closed = |one: &&Report| one.status.state.is_over() && !left_open.contains(&one.status.found.id);
    let (ended, open): (Vec<&Report>, Vec<&Report>) = reports.iter().rev().partition(is_closed);
    html! {
        section {
            h2 { (kind) " " small { (link(*address)) } }
            (balances.render())
            @for report in open { article { (card(report)) (buttons(*address, report.status.found.id, report.status.state)) } }
            @if !ended.is_empty() {
                details { summary { (ended.len()) " ended or replaced" } @for report in ended { article { (card(report)) } } }
            }
            (layout::account_buttons(*address, *has_sessions))
        }
    }
}

fn card(report: &Report, purpose: Option<&str>) -> Html {
    let runs = report.status.executed + report.status.executed_earlier;
    html! {
        div {
            h3 { (name(report)) " " (badge(report)) }
            (layout::summary(report.facts.summary.as_ref(), purpose, runs))
            @for note in report.findings.iter().filter(|found| found.is_gap()) { " " small { (Text(findings::sentence(note))) } }
            @for loss in report.findings.iter().filter(|found| found.is_loss()) { p.warn { (findings::sentence(loss)) } }
        }
    }
}

fn vault_badge(workflow: &VaultWorkflow) -> Html {
    let is_failing = workflow.hindrance.is_some();
    let lacks_funds =
        workflow.diagnostics.iter().any(|found| matches!(found.code, Code::LacksFunds | Code::NoGasFunds));
    let class = match (is_failing, lacks_funds) {
        (true, _) => "bad",
        (false, true) => "warn",
        (false, false) => "good",
    };
    html! { mark class=(class) { (State::Active.label(is_failing)) } }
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
                        h3 { "Workflow " (workflow.workflow) " " (vault_badge(workflow)) }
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
    use ditto_workflow::history::recent::Run;

    use super::*;
    use crate::chain::published::Registered;
    use crate::fixtures::{NOW, endpoint, network, report, twice};
    use crate::status::summary::Summary;
    use crate::status::{Facts, Finding};

    #[test]
    fn a_script_that_was_not_run_is_not_shown_as_healthy() {
        let standing = vec![Finding::ScriptNotRun { late_since: None }];
        let shown = badge(&report(twice(), Facts { standing, ..Facts::default() })).into_string();
        assert!(!shown.contains("good"), "{shown}");
        assert_eq!(heading(6, 2, 3, 0), "2 of 6 workflows are known to be running. This page cannot check 3 scripts");
    }

    #[tokio::test]
    async fn a_failed_read_does_not_pass_for_a_network_without_a_factory() {
        let failing = endpoint(|_, _| Err(serde_json::json!({ "code": -32_603, "message": "internal error" })));
        assert!(first_account(&network(failing), Address::ZERO).await.is_err());
    }

    fn page_of(report: Report) -> String {
        let account = Account {
            address: Address::ZERO,
            kind: String::new(),
            reports: vec![report],
            left_open: BTreeSet::new(),
            has_sessions: true,
            balances: Balances::default(),
            purposes: BTreeMap::new(),
        };
        render(Address::ZERO, &[account], &[], &[]).into_string()
    }

    #[test]
    fn a_workflow_with_an_unknown_history_is_not_shown_as_healthy() {
        assert!(page_of(report(twice(), Facts::default())).contains("1 of 1 workflows are running"));
        let mut unknown = report(twice(), Facts::default());
        unknown.losses.is_incomplete = true;
        let shown = page_of(unknown);
        assert!(shown.contains("0 of 1 workflows") && shown.contains("active, health unknown"), "{shown}");
    }

    #[test]
    fn a_workflow_that_begins_later_is_not_counted_as_running() {
        let mut found = twice();
        found.workflow.validAfter = alloy::primitives::Uint::from(NOW + 60);
        let shown = page_of(report(found, Facts::default()));
        assert!(shown.contains("0 of 1 workflows are running, and 1 will begin later"), "{shown}");
    }

    #[test]
    fn untrusted_text_is_escaped_in_pages() {
        let evil = "<img src=x onerror=alert(1)>".to_owned();
        let mut found: Registered = twice();
        found.workflow.args = serde_json::json!({ "$ditto": { "name": evil } }).to_string().into_bytes().into();
        let facts = Facts {
            summary: Some(Summary { sentence: evil.clone(), last: Some(evil.clone()), ..Summary::default() }),
            standing: vec![Finding::Checked(Code::LacksFunds.error(&evil))],
            ..Facts::default()
        };
        let account = Account {
            address: Address::ZERO,
            kind: String::new(),
            reports: vec![report(found, facts)],
            left_open: BTreeSet::new(),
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
