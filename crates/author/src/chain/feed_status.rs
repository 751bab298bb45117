//! Whether an operator has values for a workflow's feeds.

use anyhow::Context;
use ditto_evaluator::{Code, Diagnostic};
use ditto_workflow::feeds::{Missing, Source};
use ditto_workflow::registry::Workflow;
use serde::Serialize;

use crate::chain::feed_client::Operator;
use crate::chain::feeds::describe;
use crate::model::units::date;

/// A feed in the report of `workflow status`.
#[derive(Debug, Serialize)]
pub(crate) struct FeedStatus {
    pub name: String,
    pub source: Source,
    pub state: FeedState,
    /// The state in words.
    pub detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FeedState {
    Current,
    Missing,
    Conflict,
    /// No operator has answered.
    Unknown,
}

impl FeedStatus {
    /// The states of a workflow's feeds at an operator.
    pub(crate) async fn read_all(workflow: &Workflow, chain_id: u64, operator: Option<&str>) -> Vec<Self> {
        let mut all = Vec::new();
        for feed in workflow.feeds() {
            let current = async {
                let url = operator
                    .context("runs are deferred while it has no value; `--operator URL` shows whether it has one")?;
                Operator::new(url, feed)?.current(feed, chain_id).await
            };
            let (state, detail) = match current.await {
                Ok(Ok(value)) => (FeedState::Current, format!("it has a value until {}", date(value.until))),
                Ok(Err(why @ Missing::None)) => (
                    FeedState::Missing,
                    format!("{why}, so runs are deferred; `workflow feed {}` delivers values", feed.name),
                ),
                Ok(Err(why @ Missing::Conflict)) => (FeedState::Conflict, format!("{why}, so runs are deferred")),
                Err(error) => (FeedState::Unknown, format!("{error:#}")),
            };
            all.push(Self { name: feed.name.to_owned(), source: feed.source.clone(), state, detail });
        }
        all
    }

    pub(crate) fn in_words(&self) -> String {
        format!("{}: {}", describe(&self.name, &self.source), self.detail)
    }

    /// A missing value is a problem only when a run is due, which the operator's report shows.
    pub(crate) fn problem(&self) -> Option<Diagnostic> {
        (self.state == FeedState::Conflict)
            .then(|| Code::FeedConflict.error(format!("feed `{}`: {}", self.name, self.detail)))
    }
}
