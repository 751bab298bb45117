//! The page about an address: the workflows of all its accounts and vaults, with their problems first.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use ditto_chain::ChainConfig;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionKeysOfCall;
use ditto_workflow::history::recent::Recent;

use crate::author_api::directory::Directory;
use crate::author_api::html::Text;
use crate::author_api::layout::{self, badge, buttons, prose, title};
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
use crate::trial::listing::Line;
use crate::trial::vaults::{Vault, VaultRegistry, owned};

/// Most accounts and vaults that are shown in full, and most further ones that are linked. Anybody can create accounts
/// for an owner.
const SHOWN: usize = 12;
const LINKED: usize = 500;

struct Account {
    address: Address,
    kind: String,
    lines: Vec<Line>,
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
    let mut body = render(owner, &accounts, &vaults, &warnings);
    if !further.is_empty() {
        let links = layout::list(further.iter().take(LINKED).map(|address| link(*address)));
        body += &format!("<h2>{} more accounts, not counted above</h2>{links}", further.len());
    }
    let next = accounts.iter().flat_map(|account| &account.lines).filter_map(|line| line.next).min();
    Ok((layout::whole("Workflows of an account", &body), if is_complete { next } else { Some(0) }))
}

async fn account(network: &Network, address: Address, recent: &Recent) -> anyhow::Result<Option<Account>> {
    let (Network { rpc, contracts, block, .. }, nearby) = (network, Nearby::nothing());
    let mut lines = crate::trial::listing::lines(network, address, &nearby).await?;
    let sessions = rpc.call(contracts.validator_module, &sessionKeysOfCall { account: address }, block.hash).await?;
    if lines.is_empty() && sessions.is_empty() {
        return Ok(None);
    }
    for line in &mut lines {
        if line.state != State::Active {
            continue;
        }
        // This operator's runs replace a dry run, which visitors must not be able to start.
        let mut report = Report { runs: recent.of(line.workflow), failing_checks: Vec::new() };
        if !report.problems().is_empty() {
            let key = published::find(network, line.workflow).await?.workflow.sessionKey;
            report.explain(network, line.workflow, (address, key), &nearby.known).await;
        }
        line.hindrances.extend(report.problems().into_iter().chain(layout::stalled(&report.runs)));
        line.failing = published::is_failing(line.state, &line.hindrances);
    }
    let kind = match Wallet::of(rpc, address, block.hash).await? {
        Wallet { delegate: Some(_), .. } => "Wallet".to_owned(),
        Wallet { maker: Maker::Other, .. } => "Account".to_owned(),
        Wallet { maker, .. } => format!("{maker:?}"),
    };
    Ok(Some(Account { address, kind, lines, has_sessions: !sessions.is_empty() }))
}

fn render(owner: Address, accounts: &[Account], vaults: &[Vault], warnings: &[String]) -> String {
    let (mut problems, mut running, mut all) = (Vec::new(), 0, 0);
    for line in accounts.iter().flat_map(|account| &account.lines) {
        all += usize::from(!line.state.is_over());
        running += usize::from(line.state.goes_on() && !line.failing);
        if line.failing || line.state == State::Resting {
            problems.push(format!("{}: {}", name(line), prose(&line.hindrances.join("; "))));
        } else if line.session_left_open {
            problems.push(format!("{}: it has ended, but its permission is still open. Revoke it.", name(line)));
        }
    }
    for vault in vaults {
        for workflow in &vault.workflows {
            all += 1;
            match &workflow.hindrance {
                Some(why) => {
                    problems.push(format!("Workflow {} of vault {}: {}", workflow.workflow, vault.vault, prose(why)))
                }
                None => running += 1,
            }
        }
    }
    problems.extend(warnings.iter().map(|warning| prose(warning)));
    let heading =
        if all == 0 { "No workflow is running".into() } else { format!("{running} of {all} workflows are running") };
    let mut body = format!("<h1>{heading}</h1><p class=quiet>{owner}</p>{}", layout::problems(problems));
    body.extend(accounts.iter().map(of_account).chain(vaults.iter().map(of_vault)));
    if accounts.is_empty() && vaults.is_empty() {
        body += "<p>Nothing was found for this address on this network. Some smart accounts do not reveal their owner: \
                 try the account's own address.</p>";
    } else if !vaults.is_empty() || accounts.iter().any(|account| account.address != owner) {
        body +=
            "<p><small>Any contract can name you as its owner. Send funds only to accounts that you know.</small></p>";
    }
    body
}

fn link(address: Address) -> String {
    format!("<a href=\"/account/{address}\">{address}</a>")
}

fn name(line: &Line) -> String {
    format!("<a href=\"/workflow/{}\">{}</a>", line.workflow, title(line.workflow, line.name.as_deref()))
}

fn of_account(Account { address, kind, lines, has_sessions }: &Account) -> String {
    let (ended, open): (Vec<&Line>, Vec<&Line>) =
        lines.iter().rev().partition(|line| line.state.is_over() && !line.session_left_open);
    let mut html = format!("<section><h2>{kind} <small>{}</small></h2>", link(*address));
    html.extend(open.iter().map(|line| card(line, &buttons(*address, line.workflow, line.state))));
    if !ended.is_empty() {
        let cards: String = ended.iter().map(|line| card(line, "")).collect();
        html += &format!("<details><summary>{} ended or replaced</summary>{cards}</details>", ended.len());
    }
    if *has_sessions {
        html +=
            &format!("<p><button data-action=revoke data-account={address}>Revoke all of this account</button></p>");
    }
    html + "</section>"
}

fn card(line: &Line, buttons: &str) -> String {
    let next = line.next.map_or_else(String::new, |next| format!("; next {}", date(next.unsigned_abs())));
    format!(
        "<article><div><h3>{} {}</h3>Due {}{next}<br><small>Executed {}</small></div>{buttons}</article>",
        name(line),
        badge(line.state, line.failing),
        Text(line.triggers.join(", and ")),
        crate::trial::listing::executed(line.executed, line.executed_earlier)
    )
}

fn of_vault(vault: &Vault) -> String {
    let mut html = format!("<section><h2>Vault <small>{}</small></h2>", link(vault.vault));
    for workflow in &vault.workflows {
        let does = match &workflow.next {
            Some(next) => format!("{}; next {}", Text(&next.call), date(next.next)),
            None => "The vault's own code decides what happens, and when.".to_owned(),
        };
        let state = badge(State::Active, workflow.hindrance.is_some());
        html += &format!("<article><div><h3>Workflow {} {state}</h3>{does}</div></article>", workflow.workflow);
    }
    let has = Amount(vault.balance_wei).rounded();
    html + &format!("<p><small>It has {has}. Only the vault's own functions stop its workflows.</small></p></section>")
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;
    use ditto_workflow::history::recent::Run;

    use super::*;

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
        let account = Account { address: Address::ZERO, kind: String::new(), lines: vec![line], has_sessions: true };
        let shown = render(Address::ZERO, &[account], &[], &[format!("`{evil}`")]);
        assert!(shown.contains("0 of 1 workflows") && !shown.contains("class=good"), "{shown}");
        let text = layout::run(&Run { slot: 1, attempt: 1, at: 1, state: evil.clone(), reason: Some(evil) });
        for page in [shown, text] {
            assert!(page.contains("&lt;img") && !page.contains("<img"), "{page}");
        }
    }
}
