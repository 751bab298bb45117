//! Sends bare requests to an endpoint that refuses every batch, even one of a single request.
//!
//! Guards then arrive before and after their request, but may reach other machines. So a client whose answers decide runs
//! keeps to batches, and fails with the endpoint's refusal.

use std::sync::atomic::Ordering;

use super::{Endpoint, Fault};
use crate::Request;
use crate::wire::jsonrpc::Reply;
use crate::wire::node_error::{Kind, NodeError};
use crate::wire::refused::InParts;

/// JSON-RPC's code for a body that is no valid request. Providers also use it for other errors, such as a wrong key.
const INVALID_REQUEST: i64 = -32_600;

/// The JSON form of a body.
#[derive(Clone, Copy)]
pub(super) enum Form {
    Array,
    /// For a single request.
    Object,
}

impl Endpoint {
    /// Whether the endpoint has refused a batch of one, and answered the same request without a batch.
    pub(crate) fn refuses_batches(&self) -> bool {
        self.refuses_batches.load(Ordering::Relaxed)
    }

    /// Sends requests in one body, in the form that the endpoint accepts.
    pub(super) async fn exchange_at_once(&self, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let needs_batches = self.block_proofs.are_required();
        if needs_batches || !self.refuses_batches() {
            let outcome = self.exchange_as(Form::Array, requests).await;
            if needs_batches || !may_refuse_batches(&outcome) {
                return outcome;
            }
            Box::pin(self.test_batches()).await?;
            if !self.refuses_batches() {
                return outcome;
            }
        }
        if requests.len() > 1 {
            return Err(Fault::TooMany);
        }
        self.exchange_as(Form::Object, requests).await
    }

    /// Learns whether the endpoint refuses all batches. A refusal alone does not show that, because it may have another cause.
    async fn test_batches(&self) -> Result<(), Fault> {
        if may_refuse_batches(&self.probe(Form::Array).await?)
            && matches!(self.probe(Form::Object).await?.as_deref(), Ok([Reply::Result(_)]))
        {
            self.lower_batch_limit(1, None);
            self.refuses_batches.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// The outcome of a request that every endpoint answers. Fails at a rate limit, which shows nothing about the form.
    async fn probe(&self, form: Form) -> Result<Result<Vec<Reply>, Fault>, Fault> {
        let request = Request::chain_id();
        self.pacer.wait(1).await;
        self.meters.count(self.chain, &[&request]);
        match self.exchange_as(form, &[&request]).await {
            Err(fault @ Fault::Limited(_)) => Err(fault),
            Ok(replies) if replies.iter().any(Reply::is_rate_limit) => Err(Fault::Limited(None)),
            outcome => Ok(outcome),
        }
    }
}

/// Whether an error that belongs to no single request may mean that the endpoint accepts no arrays.
pub(super) fn may_concern_form(error: &NodeError) -> bool {
    is_too_many(error) || (error.kind == Kind::Other && error.code == INVALID_REQUEST)
}

fn may_refuse_batches(outcome: &Result<Vec<Reply>, Fault>) -> bool {
    match outcome.as_deref() {
        Ok([Reply::Error(error)]) => is_too_many(error),
        Err(Fault::Refused { may_concern_form, .. }) => *may_concern_form,
        _ => false,
    }
}

fn is_too_many(error: &NodeError) -> bool {
    matches!(error.kind, Kind::InParts(InParts::TooMany(_)))
}
