//! The web page: an account's workflows and their states, as `workflow list` and `workflow status` show them.
//!
//! The server renders it without any script, so untrusted text cannot run one. Each visit makes this operator's
//! endpoint work, so only a few visitors are served at a time, and recent answers are cached.

use std::collections::HashMap;
use std::fmt::Write;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U256};
use alloy::transports::http::reqwest;
use axum::extract::{Path, RawQuery, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use ditto_chain::{ContractsConfig, Rpc, StoragePrice};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::WorkflowId;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use super::html::Text;
use super::server::Shown;
use crate::workflow::amount::Amount;
use crate::workflow::cost::Rules;
use crate::workflow::nodes::{self, At};
use crate::workflow::units::date;
use crate::workflow::watch::executions::{Ended, Execution};
use crate::workflow::watch::list::{self, Line};
use crate::workflow::watch::nearby::Nearby;
use crate::workflow::watch::network::Network;
use crate::workflow::watch::operator::Report;
use crate::workflow::watch::state::State as WorkflowState;
use crate::workflow::watch::status::{self, Status};
use ditto_core::terminal::with_causes;
use ditto_workflow::history::recent::Run;

/// Maximum number of visitors for whom the chain is queried at the same time.
const MAX_CONCURRENT: usize = 2;
/// The time for which an answer is cached.
const CACHE_TTL: Duration = Duration::from_secs(10);
/// The time for which the price of storage is cached. Only a fork changes it.
const STORAGE_TTL: Duration = Duration::from_secs(600);
/// Maximum number of cached answers.
const MAX_CACHED: usize = 256;
/// How long a visitor waits at most.
const MAX_WAIT: Duration = Duration::from_secs(20);
/// Maximum number of executions on a page.
const EXECUTIONS: usize = 10;
/// The page may only load its style sheet and send its form.
const POLICY: &str =
    "default-src 'none'; style-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// The data for pages.
pub struct Pages {
    /// The network's rules.
    network: NetworkConfig,
    rpc: Arc<Rpc>,
    contracts: ContractsConfig,
    /// 0 until it is found, unless it is configured.
    first_block: AtomicU64,
    /// Seconds between the target chain's pin and its slot.
    pin_lag: u64,
    at_once: Semaphore,
    made: Mutex<HashMap<String, CachedPage>>,
    /// The price of storage, and when it was read.
    storage: Mutex<Option<(StoragePrice, Instant)>>,
}

/// A cached page.
struct CachedPage {
    page: String,
    /// Expiry time.
    until: Instant,
}

impl Pages {
    /// Creates pages about this network, with an endpoint of its target chain, whose pins lag by this many seconds.
    #[must_use]
    pub fn new(
        network: NetworkConfig,
        rpc: Arc<Rpc>,
        contracts: ContractsConfig,
        first_block: u64,
        pin_lag: u64,
    ) -> Self {
        let (at_once, made) = (Semaphore::new(MAX_CONCURRENT), Mutex::default());
        Self {
            network,
            rpc,
            contracts,
            first_block: first_block.into(),
            pin_lag,
            at_once,
            made,
            storage: Mutex::default(),
        }
    }

    async fn now(&self) -> anyhow::Result<Network> {
        let (rpc, chain) = (self.rpc.clone(), self.rpc.chain());
        let mut block = nodes::blocks(&[(chain, rpc.clone())].into(), chain, At::Latest, &[]).await?[&chain];
        let schedule = self.network.schedule();
        let slot = schedule.slot_at_ms(block.timestamp.saturating_mul(1_000)).unwrap_or_default();
        block.rules = Rules::at(&self.network, Some(slot), self.pin_lag).with_data_fee(&rpc, block.hash).await;
        block.rules.storage = self.storage_price(block.hash).await;
        let (known, head) = (self.first_block.load(Relaxed), (block.number, block.hash).into());
        let first_block = ditto_chain::first_block(&rpc, &self.contracts, known, head).await.unwrap_or(known);
        self.first_block.store(first_block, Relaxed);
        Ok(Network {
            operator: None,
            rpc,
            contracts: self.contracts,
            schedule: Some(schedule),
            first_block,
            block,
            chains: [].into(),
            account: None,
            flags: String::new(),
        })
    }

    /// Returns a cached page, or creates one. With the page comes the first due time on it, in Unix seconds: after
    /// that, the page is outdated.
    async fn make<F: Future<Output = anyhow::Result<(String, Option<i64>)>>>(
        &self,
        key: String,
        make: impl FnOnce() -> F,
    ) -> Response {
        if let Some(made) = self.made.lock().get(&key).filter(|made| Instant::now() < made.until) {
            return answer(StatusCode::OK, made.page.clone());
        }
        let made = tokio::time::timeout(MAX_WAIT, async {
            let _permit = self.at_once.acquire().await?;
            make().await
        });
        let (page, next) = match made.await {
            Ok(Ok(made)) => made,
            Ok(Err(error)) => {
                // An error may contain the URL of the operator's endpoint, which is private.
                tracing::debug!(error = with_causes(&error), "cannot render a page for authors");
                let body =
                    "<h1>Nothing to show</h1><p>This workflow does not exist, or the chain is not available now.</p>";
                return answer(StatusCode::NOT_FOUND, whole("Nothing to show", body));
            }
            Err(_elapsed) => {
                let body = "<h1>Too busy</h1><p>Too many visitors at the moment: try again soon.</p>";
                return answer(StatusCode::SERVICE_UNAVAILABLE, whole("Too busy", body));
            }
        };
        let mut kept = self.made.lock();
        if kept.len() >= MAX_CACHED {
            kept.retain(|_, made| Instant::now() < made.until);
        }
        if kept.len() < MAX_CACHED {
            let until = Instant::now() + fresh_for(next, SystemClock.now_ms());
            kept.insert(key, CachedPage { page: page.clone(), until });
        }
        answer(StatusCode::OK, page)
    }

    async fn storage_price(&self, block: B256) -> StoragePrice {
        let cached = *self.storage.lock();
        if let Some((price, _)) = cached.filter(|(_, read)| read.elapsed() < STORAGE_TTL) {
            return price;
        }
        let Ok(price) = self.rpc.storage_price(block).await else { return StoragePrice::CHEAP };
        *self.storage.lock() = Some((price, Instant::now()));
        price
    }
}

/// How long a page with this first due time may be cached.
fn fresh_for(next: Option<i64>, now_ms: u64) -> Duration {
    let left = next.map(|next| Duration::from_millis(next.unsigned_abs().saturating_mul(1_000).saturating_sub(now_ms)));
    left.map_or(CACHE_TTL, |left| left.min(CACHE_TTL))
}

/// The form's input.
fn typed(query: Option<&str>) -> String {
    let whole = format!("http://localhost/?{}", query.unwrap_or_default());
    let parsed = whole.parse::<reqwest::Url>().ok();
    let value =
        parsed.and_then(|url| url.query_pairs().find(|(key, _)| key == "q").map(|(_, value)| value.into_owned()));
    value.unwrap_or_default().trim().to_owned()
}

/// The start page with the form.
pub async fn home(RawQuery(query): RawQuery) -> Response {
    let typed = typed(query.as_deref());
    if let Ok(id) = WorkflowId::from_str(&typed) {
        return Redirect::to(&format!("/workflow/{id}")).into_response();
    }
    if let Ok(account) = Address::from_str(&typed) {
        return Redirect::to(&format!("/account/{account}")).into_response();
    }
    let refused = if typed.is_empty() {
        String::new()
    } else {
        format!("<p class=bad>{} is neither a workflow's id nor an account's address.</p>", Text(&typed))
    };
    let body = format!(
        "<h1>Workflows</h1>{refused}{FORM}<p class=quiet>Shows an account's published workflows, or the state of one \
         workflow.</p>"
    );
    answer(StatusCode::OK, whole("Workflows", &body))
}

const FORM: &str = "<form action=\"/\"><input name=q placeholder=\"A workflow's number, or an account's address\" \
                    aria-label=\"A workflow's number, or an account's address\"><button>Show</button></form>";

/// The page about one workflow.
pub async fn workflow(State(shown): State<Shown>, Path(id): Path<WorkflowId>) -> Response {
    let Some(pages) = &shown.pages else { return StatusCode::NOT_FOUND.into_response() };
    let make = || async {
        let mut status = status::look(&pages.now().await?, id, EXECUTIONS, &Nearby::nothing(), None).await?;
        status.add_report(report(&shown, id));
        let page = whole(&format!("Workflow {id}"), &of_workflow(&status, &status.runs));
        Ok((page, status.next.first().map(|next| next.at)))
    };
    pages.make(format!("workflow {id}"), make).await
}

/// The page about an account's workflows.
pub async fn account(State(shown): State<Shown>, Path(account): Path<Address>) -> Response {
    let Some(pages) = &shown.pages else { return StatusCode::NOT_FOUND.into_response() };
    let make = || async {
        let mut lines = list::lines(&pages.now().await?, account, &Nearby::nothing()).await?;
        for line in lines.iter_mut().filter(|line| line.state == WorkflowState::Active) {
            let problems = report(&shown, line.workflow).problems();
            line.failing |= !problems.is_empty();
            line.hindrances.extend(problems);
        }
        let next = lines.iter().filter_map(|line| line.next).min();
        Ok((whole("Workflows of an account", &of_account(account, &lines)), next))
    };
    pages.make(format!("account {account}"), make).await
}

/// This operator's runs replace a dry run, which visitors must not be able to start.
fn report(shown: &Shown, id: WorkflowId) -> Report {
    Report { runs: shown.recent.of(id), failing_checks: Vec::new() }
}

/// The style sheet.
pub async fn style() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "max-age=3600")],
        include_str!("style.css"),
    )
}

fn answer(status: StatusCode, page: String) -> Response {
    let headers = [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    (status, headers, page).into_response()
}

fn whole(title: &str, body: &str) -> String {
    format!(
        "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content=\"width=device-width, initial-scale=1\">\
         <title>{}</title><link rel=stylesheet href=\"/style.css\"><body>{body}</body></html>",
        Text(title)
    )
}

fn style_of(state: WorkflowState, failing: bool) -> &'static str {
    match state {
        _ if failing => "bad",
        WorkflowState::Active | WorkflowState::Waiting => "good",
        WorkflowState::Done => "quiet",
        _ => "warn",
    }
}

fn of_account(account: Address, lines: &[Line]) -> String {
    let going = lines.iter().filter(|line| line.state.goes_on() && !line.failing).count();
    let mut body =
        format!("{FORM}<h1>{going} of {} workflows are running</h1><p class=quiet>{account}</p><ul>", lines.len());
    for line in lines.iter().rev() {
        let Line { workflow, state, executed, executed_earlier, .. } = line;
        let name = line.name.as_deref().map_or_else(String::new, |name| format!(" {}", Text(name)));
        let due = Text(line.triggers.join(", and "));
        let next = line.next.map_or_else(String::new, |next| format!("<br>next {}", date(next.unsigned_abs())));
        let class = style_of(*state, line.failing);
        let blockers: String =
            line.hindrances.iter().map(|why| format!("<br><span class=bad>{}</span>", Text(why))).collect();
        let blockers = if state.is_over() { String::new() } else { blockers };
        // Writing to a string cannot fail.
        let _written = write!(
            body,
            "<li><a href=\"/workflow/{workflow}\"><b>{workflow}{name}</b></a> <span class={class}>{}</span><br>{due}{next}<br>\
             <small>executed {}</small>{blockers}</li>",
            state.label(line.failing),
            list::executed(*executed, *executed_earlier)
        );
    }
    body + "</ul>"
}

fn of_workflow(status: &Status, runs: &[Run]) -> String {
    let name = status.name.as_deref().map_or_else(String::new, |name| format!(" {}", Text(name)));
    let (id, class, word) =
        (status.workflow, style_of(status.state, status.is_failing()), status.state.label(status.is_failing()));
    let mut body = format!("{FORM}<h1>{id}{name} <span class={class}>{word}</span></h1>");
    for blocker in &status.hindrances {
        let class = if status.state == WorkflowState::Done { "quiet" } else { "bad" };
        let _written = write!(body, "<p class={class}>{}</p>", Text(blocker));
    }
    let next: Vec<String> = status.next.iter().map(|next| date(next.at.unsigned_abs())).collect();
    let next = match status.state.goes_on() {
        true if next.is_empty() => "when an event or condition on a chain makes it due".to_owned(),
        true => next.join("<br>"),
        false => "not as it is".to_owned(),
    };
    let has = match status.paymaster {
        Some(paymaster) => {
            format!("{} deposited by paymaster {}", Amount(paymaster.deposit_wei).rounded(), paymaster.address)
        }
        None => {
            let (deposit, balance) = (Amount(status.deposit_wei).rounded(), Amount(status.balance_wei).rounded());
            format!("{deposit} deposited, {balance} of its own")
        }
    };
    let left = match status.runs_left {
        Some(left) if left > U256::from(1_000_000) => "enough for more than a million runs".to_owned(),
        Some(left) => format!("enough for about {left} runs"),
        None => String::new(),
    };
    let _written = write!(
        body,
        "<dl><dt>due</dt><dd>{}</dd><dt>next</dt><dd>{next}</dd><dt>account</dt><dd><a href=\"/account/{account}\">{account}</a></dd>\
         <dt>gas money</dt><dd>{has}: {left}</dd><dt>executed</dt><dd>{}</dd></dl>",
        Text(status.triggers.join(", and ")),
        list::executed(status.executed, status.executed_earlier),
        account = status.account,
    );
    if !status.executions.is_empty() {
        body += "<h2>Last executions</h2><ul>";
        body.extend(status.executions.iter().map(execution));
        body += "</ul>";
    }
    if !status.earlier_executions.is_empty() {
        body += "<h2>Last executions of earlier versions</h2><ul>";
        body.extend(status.earlier_executions.iter().map(execution));
        body += "</ul>";
    }
    if !runs.is_empty() {
        body += "<h2>Last runs, as this operator saw them</h2><ul>";
        body.extend(runs.iter().map(run));
        body += "</ul>";
    }
    body
}

fn execution(execution: &Execution) -> String {
    let (class, ended) = match execution.ended {
        Ended::Succeeded => ("good", "succeeded"),
        Ended::Reverted => ("bad", "reverted"),
        Ended::Unknown => ("quiet", "executed; its result is no longer known"),
    };
    let reason = execution.reason.as_deref().map_or_else(String::new, |reason| format!(": {}", Text(reason)));
    let cost = execution.cost_wei.map_or_else(String::new, |wei| format!("for {} of gas", Amount(wei).rounded()));
    let hash = execution.transaction.map_or_else(String::new, |hash| hash.to_string());
    format!(
        "<li>{} <span class={class}>{ended}</span>{reason}<br><small>{cost} {hash}</small></li>",
        date(execution.due)
    )
}

fn run(run: &Run) -> String {
    let class = match run.state.as_str() {
        "executed" => "good",
        "refused" | "reverted" => "bad",
        _ => "quiet",
    };
    let reason = run.reason.as_deref().map_or_else(String::new, |reason| format!(": {}", Text(reason)));
    let state = run.state.replace('_', " ");
    format!("<li>{} <span class={class}>{}</span>{reason}</li>", date(run.at), Text(state))
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    #[test]
    fn form_input_is_parsed() {
        assert_eq!(typed(Some("x=1&q=+%3Cb%3E+5")), "<b> 5");
        assert_eq!((typed(None), typed(Some("q"))), (String::new(), String::new()));
    }

    #[test]
    fn a_page_is_kept_until_its_first_due_time() {
        assert_eq!(fresh_for(Some(1_000), 997_500), Duration::from_millis(2_500));
        assert_eq!(fresh_for(Some(1_000), 1_000_500), Duration::ZERO);
        assert_eq!((fresh_for(Some(9_000), 997_500), fresh_for(None, 0)), (CACHE_TTL, CACHE_TTL));
    }

    #[test]
    fn untrusted_text_is_escaped_in_pages() {
        let evil = "<img src=x onerror=alert(1)>".to_owned();
        let line = Line {
            workflow: 5,
            name: Some(evil.clone()),
            state: WorkflowState::Active,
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
        let shown = of_account(Address::ZERO, &[line]);
        assert!(shown.contains("0 of 1 workflows") && !shown.contains("class=good"), "{shown}");
        let text = run(&Run { slot: 1, attempt: 1, at: 1, state: evil.clone(), reason: Some(evil) });
        for page in [shown, text] {
            assert!(page.contains("&lt;img") && !page.contains("<img"), "{page}");
        }
    }
}
