//! The routes of the web page: an owner's workflows, one workflow, and the transactions that pause and revoke.
//!
//! The server renders all text. The only script talks to the browser's wallet. Each visit makes this operator's
//! endpoint work, so only a few visitors are served at a time, and recent answers are cached.
//!
//! The page warns if an account cannot afford its next payment. For steps, the amount is known. For a scheduled script,
//! a payment is assumed to recur if both of the last two runs made it. Incoming ether and NFTs are not counted. The
//! value that a condition compares with is shown only if it is a token's amount or a Chainlink price. Vaults are listed
//! if the operator is an executor, without history or buttons.

use std::collections::HashMap;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256};
use alloy::transports::http::reqwest;
use anyhow::Context;
use axum::extract::{Path, RawQuery, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Json, Redirect, Response};
use ditto_chain::bindings::registry::WorkflowRegistry::countCall;
use ditto_chain::{ChainConfig, ContractsConfig, OtherUsers, Rpc, RpcError, StoragePrice};
use ditto_host::terminal::with_causes;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::history::recent::Recent;
use maud::html;
use parking_lot::Mutex;
use serde_json::json;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout_at;

use crate::author_api::directory::Directory;
use crate::author_api::html::Text;
use crate::author_api::layout::document;
use crate::author_api::{actions, detail, overview};
use crate::chain::block::Rules;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};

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
/// The page may only use its own style sheet, script and routes.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; form-action 'self'; \
                      base-uri 'none'; frame-ancestors 'none'";

/// The served data.
#[derive(Clone)]
pub struct Shown {
    /// The last runs.
    pub recent: Arc<Recent>,
    /// The web page, if it is on.
    pub pages: Option<Arc<Pages>>,
}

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
    /// Limits the visitors for whom the chain is queried.
    visitors: Arc<Semaphore>,
    cache: Mutex<HashMap<String, CachedPage>>,
    /// The price of storage, and when it was read.
    storage: Mutex<Option<(StoragePrice, Instant)>>,
    directory: Directory,
    /// The endpoints, and the DittoEntryPoint whose vaults are listed.
    vaults: Option<(ChainConfig, Address)>,
}

/// The registry has no workflow with the requested number.
#[derive(Debug, thiserror::Error)]
#[error("there is no such workflow")]
struct UnknownWorkflow;

#[derive(Debug, thiserror::Error)]
#[error("too many visitors")]
struct TooManyVisitors;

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
        Self {
            network,
            rpc,
            contracts,
            first_block: first_block.into(),
            pin_lag,
            visitors: Arc::new(Semaphore::new(MAX_CONCURRENT)),
            cache: Mutex::default(),
            storage: Mutex::default(),
            directory: Directory::default(),
            vaults: None,
        }
    }

    /// Also lists an owner's vaults at this DittoEntryPoint.
    #[must_use]
    pub fn with_vaults(self, vaults: Option<(ChainConfig, Address)>) -> Self {
        Self { vaults, ..self }
    }

    /// The network at the chain's latest block.
    async fn latest(&self) -> anyhow::Result<Network> {
        let rpc = self.rpc.sharing(OtherUsers::Node);
        let mut block = nodes::block(&rpc, At::Latest).await?;
        let schedule = self.network.schedule();
        let slot = schedule.slot_at_ms(block.timestamp.saturating_mul(1_000)).unwrap_or_default();
        let stored = self.first_block.load(Relaxed);
        let (rules, price, first_block) = futures::join!(
            Rules::at(&self.network, Some(slot), self.pin_lag).with_data_fee(&rpc, block.hash),
            self.storage_price(block.hash),
            ditto_chain::first_block(&rpc, &self.contracts, stored, (block.number, block.hash).into()),
        );
        block.rules = rules;
        match price {
            Ok(price) => block.rules.storage = price,
            Err(_) => block.rules.lacks_prices = true,
        }
        // If the search fails, logs are read from the stored block, and the next visit searches again.
        let first_block = first_block.unwrap_or(stored);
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

    /// Reads the chain for a visitor. That has a thread of its own, so that the operator's work never waits for it.
    async fn visit<T: Send + 'static>(
        self: &Arc<Self>,
        read: impl AsyncFnOnce(&Self, &Network) -> anyhow::Result<T> + Send + 'static,
    ) -> anyhow::Result<T> {
        let deadline = tokio::time::Instant::now() + MAX_WAIT;
        let permit = timeout_at(deadline, self.visitors.clone().acquire_owned()).await.context(TooManyVisitors)??;
        let pages = self.clone();
        // The thread ends when the visitor leaves, the time is up, or the operator stops.
        let (sender, result) = oneshot::channel();
        let serve = async move |mut sender: oneshot::Sender<_>| {
            let reading = async { read(&pages, &pages.latest().await?).await };
            tokio::select! {
                biased;
                () = sender.closed() => {}
                result = reading => drop(sender.send(result)),
            }
            drop(permit);
        };
        tokio::task::spawn_blocking(move || Handle::current().block_on(serve(sender)));
        timeout_at(deadline, result).await??
    }

    /// Returns a cached page, or renders one. `render` also returns the first due time on the page, in Unix seconds:
    /// after that, the page is outdated.
    async fn cached_or_render(
        self: &Arc<Self>,
        key: String,
        render: impl AsyncFnOnce(&Self, &Network) -> anyhow::Result<(String, Option<i64>)> + Send + 'static,
    ) -> Response {
        if let Some(cached) = self.cache.lock().get(&key).filter(|cached| Instant::now() < cached.until) {
            return answer(StatusCode::OK, cached.page.clone());
        }
        let (page, next) = match self.visit(render).await {
            Ok(rendered) => rendered,
            Err(error) if error.is::<UnknownWorkflow>() => return not_found("This workflow does not exist."),
            Err(error) if error.is::<TooManyVisitors>() => {
                let body = html! { h1 { "Too busy" } p { "Too many visitors at the moment: try again soon." } };
                return answer(StatusCode::SERVICE_UNAVAILABLE, document("Too busy", &body));
            }
            Err(error) => {
                // An error may contain the URL of the operator's endpoint, which is private.
                tracing::debug!(error = with_causes(&error), "cannot render a page for authors");
                let body =
                    html! { h1 { "Not available" } p { "This operator cannot read the chain now: try again soon." } };
                return answer(StatusCode::SERVICE_UNAVAILABLE, document("Not available", &body));
            }
        };
        let mut cache = self.cache.lock();
        if cache.len() >= MAX_CACHED {
            cache.retain(|_, cached| Instant::now() < cached.until);
        }
        if cache.len() < MAX_CACHED {
            let until = Instant::now() + fresh_for(next, SystemClock.now_ms());
            cache.insert(key, CachedPage { page: page.clone(), until });
        }
        answer(StatusCode::OK, page)
    }

    async fn storage_price(&self, block: B256) -> Result<StoragePrice, RpcError> {
        let cached = *self.storage.lock();
        if let Some((price, _)) = cached.filter(|(_, read)| read.elapsed() < STORAGE_TTL) {
            return Ok(price);
        }
        let price = self.rpc.storage_price(block).await?;
        *self.storage.lock() = Some((price, Instant::now()));
        Ok(price)
    }
}

/// How long a page with this first due time may be cached.
fn fresh_for(next: Option<i64>, now_ms: u64) -> Duration {
    let left = next.map(|next| Duration::from_millis(next.unsigned_abs().saturating_mul(1_000).saturating_sub(now_ms)));
    left.map_or(CACHE_TTL, |left| left.min(CACHE_TTL))
}

/// The text that the visitor has typed into the search form.
fn search_term(query: Option<&str>) -> String {
    let url = format!("http://localhost/?{}", query.unwrap_or_default());
    let parsed = url.parse::<reqwest::Url>().ok();
    let value =
        parsed.and_then(|url| url.query_pairs().find(|(key, _)| key == "q").map(|(_, value)| value.into_owned()));
    value.unwrap_or_default().trim().to_owned()
}

/// The start page with the form.
pub(super) async fn home(RawQuery(query): RawQuery) -> Response {
    let typed = search_term(query.as_deref());
    if let Ok(id) = WorkflowId::from_str(typed.trim_start_matches('#')) {
        return Redirect::to(&format!("/workflow/{id}")).into_response();
    }
    if let Ok(account) = Address::from_str(&typed) {
        return Redirect::to(&format!("/account/{account}")).into_response();
    }
    let body = html! {
        h1 { "Your workflows" }
        @if !typed.is_empty() {
            p.bad { (Text(&typed)) " is neither a workflow's id nor an address: write a number, or 0x and 40 hexadecimal digits." }
        }
        p { "Enter the address of your wallet or smart account to see its balances and workflows, stop them, or get your funds back." }
        p { button data-connect { "Use my browser wallet" } }
    };
    answer(StatusCode::OK, document("Workflows", &body))
}

/// The page about one workflow.
pub(super) async fn workflow(State(shown): State<Shown>, Path(id): Path<String>) -> Response {
    let Some(pages) = &shown.pages else { return StatusCode::NOT_FOUND.into_response() };
    let Ok(id) = WorkflowId::from_str(&id) else { return not_found("A workflow's id is a number.") };
    let recent = shown.recent.clone();
    let render = async move |_: &Pages, network: &Network| {
        let page = detail::page(network, id, &recent).await;
        if page.is_err() {
            let count = network.rpc.call(network.contracts.registry, &countCall {}, network.block.hash).await?;
            anyhow::ensure!((1..=count).contains(&id), UnknownWorkflow);
        }
        page
    };
    pages.cached_or_render(format!("workflow {id}"), render).await
}

/// The page about the workflows of an address, and of the accounts that it owns.
pub(super) async fn account(State(shown): State<Shown>, Path(account): Path<String>) -> Response {
    let Some(pages) = &shown.pages else { return StatusCode::NOT_FOUND.into_response() };
    let Ok(account) = Address::from_str(&account) else {
        return not_found("An address is 0x and 40 hexadecimal digits.");
    };
    let recent = shown.recent.clone();
    let render = async move |pages: &Pages, network: &Network| {
        overview::page(network, account, &pages.directory, pages.vaults.as_ref(), &recent).await
    };
    pages.cached_or_render(format!("account {account}"), render).await
}

/// The next request to a wallet for an action. It is never cached: an outdated pause would reopen a revoked session.
pub(crate) async fn action(State(shown): State<Shown>, Json(request): Json<actions::Request>) -> Response {
    let Some(pages) = &shown.pages else { return StatusCode::NOT_FOUND.into_response() };
    let account = request.account.to_string();
    match pages.visit(async move |_: &Pages, network: &Network| actions::next(network, &request).await).await {
        Ok(step) => {
            // Any request may follow a transaction, also of an action that is left unfinished.
            pages.cache.lock().retain(|_, cached| !cached.page.contains(&account));
            Json(step).into_response()
        }
        Err(error) => {
            tracing::debug!(error = with_causes(&error), "cannot prepare an owner's action");
            let reason =
                "This operator cannot prepare the transaction now. Try again, or use `ditto-operator workflow`.";
            (StatusCode::SERVICE_UNAVAILABLE, Json(json!({ "step": "refused", "reason": reason }))).into_response()
        }
    }
}

pub(crate) async fn script() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "text/javascript; charset=utf-8"), (header::CACHE_CONTROL, "no-cache")],
        include_str!("wallet.js"),
    )
}

/// The style sheet.
pub(super) async fn style() -> impl IntoResponse {
    (
        [(header::CONTENT_TYPE, "text/css; charset=utf-8"), (header::CACHE_CONTROL, "no-cache")],
        include_str!("style.css"),
    )
}

fn not_found(reason: &str) -> Response {
    answer(StatusCode::NOT_FOUND, document("Nothing to show", &html! { h1 { "Nothing to show" } p { (reason) } }))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn form_input_is_parsed() {
        assert_eq!(search_term(Some("x=1&q=+%3Cb%3E+5")), "<b> 5");
        assert_eq!((search_term(None), search_term(Some("q"))), (String::new(), String::new()));
    }

    #[test]
    fn a_page_is_kept_until_its_first_due_time() {
        assert_eq!(fresh_for(Some(1_000), 997_500), Duration::from_millis(2_500));
        assert_eq!(fresh_for(Some(1_000), 1_000_500), Duration::ZERO);
        assert_eq!((fresh_for(Some(9_000), 997_500), fresh_for(None, 0)), (CACHE_TTL, CACHE_TTL));
    }
}
