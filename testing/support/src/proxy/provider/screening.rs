//! Decides which requests of a body a provider refuses, and joins its errors with the node's answers.

use std::collections::{BTreeMap, BTreeSet};

use axum::body::Bytes;
use axum::http::StatusCode;
use serde_json::Value;

use super::presets::Limits;
use super::vendor::Refusal;
use super::{Limit, Provider, RateBudget, RateRefusal};
use crate::proxy::batch::{Batch, failure};
use crate::proxy::blocks;

/// One body on its way through a provider. It does no I/O.
pub struct Screening {
    limits: Limits,
    /// The requests that have not been refused.
    passing: Batch,
    errors: Vec<Value>,
    pub(in crate::proxy) status: StatusCode,
    pub(in crate::proxy) refused: BTreeMap<Limit, u64>,
    pub(in crate::proxy) searched_blocks: u64,
}

impl Screening {
    /// Applies the limits on batches and on the rate. `None` if the body is not JSON.
    pub fn admit(provider: &Provider, budget: &mut RateBudget, body: &[u8]) -> Option<Self> {
        let limits = provider.limits();
        let passing = Batch::parse(body)?;
        let mut screening = Self {
            limits,
            passing,
            errors: Vec::new(),
            status: StatusCode::OK,
            refused: BTreeMap::new(),
            searched_blocks: 0,
        };
        let requests = &screening.passing.messages;
        let units = |request: &Value| limits.vendor.units(blocks::method(request));
        let too_fast = || limits.vendor.refusal(Limit::Rate, limits.rate.unwrap_or_default());
        if let Some(refusal) = limits.check(Limit::Batch, limits.batch, Some(requests.len() as u64)) {
            screening.refuse_all(&refusal);
        } else if limits.rate_refuses == RateRefusal::Request {
            screening.refuse_each(|request| (!budget.spend(units(request), &limits)).then(too_fast));
        } else if !budget.spend(requests.iter().map(units).sum(), &limits) {
            screening.refuse_all(&too_fast());
        }
        Some(screening)
    }

    /// The tags and hashes whose numbers [`Self::check_blocks`] needs.
    pub(in crate::proxy) fn block_names(&self) -> BTreeSet<String> {
        let Limits { log_depth, state_depth, .. } = self.limits;
        let mut names = BTreeSet::new();
        for request in &self.passing.messages {
            if let Some(range) = blocks::log_range(request) {
                names.extend(range);
                names.extend(log_depth.map(|_| "latest"));
            }
            if let Some(block) = state_depth.and(blocks::state_block(request)) {
                names.extend([block, "latest"]);
            }
        }
        names.into_iter().filter(|name| blocks::parse_number(name).is_none()).map(str::to_owned).collect()
    }

    /// Applies the limits on ranges and depths. A request passes if `resolve` has no number for its tag or hash.
    pub fn check_blocks(&mut self, resolve: impl Fn(&str) -> Option<u64>) {
        let limits = self.limits;
        let number = |name: &str| blocks::parse_number(name).or_else(|| resolve(name));
        let span = |first: &str, last: &str| Some(number(last)?.checked_sub(number(first)?)?.saturating_add(1));
        self.refuse_each(|request| match blocks::log_range(request) {
            Some([first, last]) => limits
                .check(Limit::LogBlocks, limits.log_blocks, span(first, last))
                .or_else(|| limits.check(Limit::LogDepth, limits.log_depth, span(first, "latest"))),
            None => limits.check(Limit::StateDepth, limits.state_depth, span(blocks::state_block(request)?, "latest")),
        });
        let ranges = self.passing.messages.iter().filter_map(blocks::log_range);
        self.searched_blocks = ranges.filter_map(|[first, last]| span(first, last)).fold(0, u64::saturating_add);
    }

    /// The body for the node; `None` if everything is refused.
    #[must_use]
    pub fn passing(&self) -> Option<Bytes> {
        (self.errors.is_empty() || !self.passing.messages.is_empty()).then(|| self.passing.to_body())
    }

    /// The client's answer, given the node's answer to [`Self::passing`].
    pub fn finish(&mut self, answer: Option<Bytes>) -> Bytes {
        let Some(answer) = answer else {
            return Batch { messages: std::mem::take(&mut self.errors), is_array: self.passing.is_array }.to_body();
        };
        let is_search = |request: &Value| blocks::log_range(request).is_some();
        let counts_logs = self.limits.log_results.is_some() && self.passing.messages.iter().any(is_search);
        if self.errors.is_empty() && !counts_logs {
            return answer;
        }
        let Some(mut answers) = Batch::parse(&answer) else { return answer };
        for answer in &mut answers.messages {
            let results = answer["result"].as_array().map(|logs| logs.len() as u64);
            if let Some(refusal) = self.limits.check(Limit::LogResults, self.limits.log_results, results)
                && self.passing.counterpart(answer).is_some_and(is_search)
            {
                *answer = self.record(answer, &refusal, 1);
            }
        }
        // JSON-RPC allows any order.
        answers.messages.append(&mut self.errors);
        answers.to_body()
    }

    /// A batch gets a single error, without an id.
    fn refuse_all(&mut self, refusal: &Refusal) {
        let requests = std::mem::take(&mut self.passing.messages);
        let single = requests.first().filter(|_| !self.passing.is_array);
        self.passing.is_array = false;
        self.errors = vec![self.record(single.unwrap_or(&Value::Null), refusal, requests.len() as u64)];
    }

    fn refuse_each(&mut self, mut judge: impl FnMut(&Value) -> Option<Refusal>) {
        for request in std::mem::take(&mut self.passing.messages) {
            match judge(&request) {
                Some(refusal) => {
                    let error = self.record(&request, &refusal, 1);
                    self.errors.push(error);
                }
                None => self.passing.messages.push(request),
            }
        }
    }

    /// Counts refused requests, and returns the error with this message's id.
    fn record(&mut self, message: &Value, refusal: &Refusal, requests: u64) -> Value {
        *self.refused.entry(refusal.limit).or_default() += requests;
        if !self.passing.is_array {
            self.status = refusal.status;
        }
        failure(message, refusal.code, &refusal.message)
    }
}

impl Limits {
    fn check(&self, limit: Limit, most: Option<u64>, asked: Option<u64>) -> Option<Refusal> {
        let most = most?;
        (asked? > most).then(|| self.vendor.refusal(limit, most))
    }
}
