//! Changes a running proxy's faults, releases held requests, and counts.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::routing::{get, post};
use axum::{Json, Router};
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::oneshot;

use super::batch;
use super::faults::Faults;
use super::provider::{Limit, Provider, RateBudget, Screening};

/// A handle on a running proxy.
#[derive(Clone, Debug)]
pub struct Control(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    faults: Faults,
    counts: Counts,
    held: Vec<Held>,
    budget: RateBudget,
}

/// An HTTP request that waits until this is dropped.
#[derive(Debug)]
struct Held {
    methods: Vec<String>,
    waiting: oneshot::Sender<()>,
}

/// The traffic since the start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    /// A batch is one HTTP request.
    pub http_requests: u64,
    /// The JSON-RPC requests in them.
    pub methods: BTreeMap<String, u64>,
    /// Those of them that exceeded a provider's limit.
    pub refused: BTreeMap<Limit, u64>,
    /// The lengths of the log ranges that a provider passed to its node, added up.
    pub searched_blocks: u64,
    /// The bytes of bodies and of WebSocket frames.
    pub request_bytes: u64,
    pub answer_bytes: u64,
}

impl Control {
    pub(super) fn new(faults: Faults) -> Self {
        Self(Arc::new(Mutex::new(State { faults, ..State::default() })))
    }

    #[must_use]
    pub fn faults(&self) -> Faults {
        self.0.lock().faults.clone()
    }

    /// Changes the faults. Held requests pass if [`Faults::hold`] is then off.
    pub fn change(&self, change: impl FnOnce(&mut Faults)) {
        let mut state = self.0.lock();
        let provider = state.faults.provider;
        change(&mut state.faults);
        if state.faults.provider != provider {
            state.budget = RateBudget::default();
        }
        if !state.faults.hold {
            state.held.clear();
        }
    }

    /// Lets the requests pass that are held now, and returns their methods.
    pub fn release(&self) -> Vec<String> {
        self.0.lock().held.drain(..).flat_map(|held| held.methods).collect()
    }

    #[must_use]
    pub fn counts(&self) -> Counts {
        self.0.lock().counts.clone()
    }

    pub(super) fn count(&self, add: impl FnOnce(&mut Counts)) {
        add(&mut self.0.lock().counts);
    }

    /// Counts an HTTP request, and returns when it may pass.
    pub(super) async fn admit(&self, body: &[u8]) {
        let methods = batch::methods(body);
        let (waiting, released) = oneshot::channel();
        self.0.lock().arrive(Held { methods, waiting }, body.len() as u64);
        released.await.ok();
    }

    /// Charges a body to this proxy's rate budget.
    pub(super) fn screen(&self, provider: &Provider, body: &[u8]) -> Option<Screening> {
        Screening::admit(provider, &mut self.0.lock().budget, body)
    }

    pub(super) fn routes(&self) -> Router {
        type Handle = axum::extract::State<Control>;
        let faults = async |control: Handle| Json(control.faults());
        let replace = async |control: Handle, Json(new): Json<Faults>| {
            control.change(|faults| *faults = new);
            Json(control.faults())
        };
        Router::new()
            .route("/faults", get(faults).put(replace))
            .route("/counts", get(async |control: Handle| Json(control.counts())))
            .route("/release", post(async |control: Handle| Json(control.release())))
            .with_state(self.clone())
    }
}

impl State {
    fn arrive(&mut self, request: Held, bytes: u64) {
        self.counts.http_requests += 1;
        self.counts.request_bytes += bytes;
        for method in &request.methods {
            *self.counts.methods.entry(method.clone()).or_default() += 1;
        }
        if self.faults.hold {
            // Clients give up on requests that are held for long.
            self.held.retain(|held| !held.waiting.is_closed());
            self.held.push(request);
        }
    }
}
