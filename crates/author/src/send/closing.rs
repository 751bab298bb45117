//! Closes the session of a workflow that ends. Otherwise its permissions would outlive it.
//!
//! That also stops an operation that is in flight. The session stays open while another workflow of the account uses it,
//! and the owner then has to wait until such an operation has expired.

use alloy::sol_types::SolEvent;
use ditto_chain::RpcError;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowCancelled;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::task::WorkflowId;

use crate::chain::index::{self, Publication};
use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::chain::residence::Residence;
use crate::chain::{inspect, recent};
use crate::model::session::Opening;
use crate::system::PROGRAM;

/// Seconds for which an operation may be in flight, if the network's slots are unknown: more than on any known one.
const IN_FLIGHT_SECONDS: u64 = 120;

/// The effect on the session.
#[derive(Debug)]
pub(crate) enum Closing {
    /// There is none, or it has ended.
    Closed,
    /// These workflows use it, too.
    Used(Vec<WorkflowId>),
    /// It is unknown whether other workflows use it.
    Unknown(String),
    /// It ends with the cancellation.
    Ends,
    /// The account's workflows may run on another network, whose session stays open. `ends`: the one here ends.
    Elsewhere { why: &'static str, ends: bool },
}

impl Closing {
    /// Decides what to do with the session of a workflow that is or will be cancelled.
    pub(crate) async fn of(network: &Network, found: &Registered) -> Result<Self, RpcError> {
        Self::with_editions(network, found, async { Ok(network.clone()) }).await
    }

    /// As [`Self::of`], for a network whose editions may be unknown. `complete` gives it with them. It is awaited only if
    /// other workflows share the session, because their past depends on the editions.
    pub(crate) async fn with_editions(
        network: &Network,
        found: &Registered,
        complete: impl Future<Output = anyhow::Result<Network>>,
    ) -> Result<Self, RpcError> {
        let residence = Residence::read(network, found.workflow.account).await?;
        let here = Self::here(network, found, complete).await;
        Ok(match residence.warning() {
            Some(why) => Self::Elsewhere { why, ends: here.ends() },
            None => here,
        })
    }

    /// Whether the cancellation ends the session on this network.
    pub(crate) fn ends(&self) -> bool {
        matches!(self, Self::Ends | Self::Elsewhere { ends: true, .. })
    }

    async fn here(
        network: &Network,
        found: &Registered,
        complete: impl Future<Output = anyhow::Result<Network>>,
    ) -> Self {
        if !found.opening(network.block.timestamp).is_some_and(Opening::goes_on) {
            return Self::Closed;
        }
        match other_users(network, found, complete).await {
            Ok(others) if others.is_empty() => Self::Ends,
            Ok(others) => Self::Used(others),
            Err(error) => Self::Unknown(format!("{error:#}")),
        }
    }

    /// Why the session stays open, if it does.
    pub(crate) fn stays_open(&self, network: &Network) -> Option<Diagnostic> {
        match self {
            Self::Closed | Self::Ends => None,
            Self::Used(others) => Some(stays_open(network, &format!("{} it, too", using(others)))),
            Self::Elsewhere { why, .. } => Some(stays_open(network, why)),
            Self::Unknown(why) => {
                let remedy = format!("`{PROGRAM} revoke{}` ends all sessions of the account", network.flags);
                let why = format!("it is unknown whether another workflow uses it ({why})");
                Some(stays_open(network, &why).command(Join::Sentence, remedy))
            }
        }
    }
}

/// For how many seconds after a cancellation an operation can still execute, if its session stays open.
pub(crate) fn in_flight_seconds(network: &Network) -> u64 {
    network.under_way_seconds().unwrap_or(IN_FLIGHT_SECONDS)
}

/// The Unix time by which a cancelled workflow's operations have expired, unless it has passed.
pub(crate) async fn in_flight_until(network: &Network, id: WorkflowId) -> Option<u64> {
    let now = network.block.timestamp;
    // If the time of the cancellation cannot be read, it may be now.
    let cancelled = recent::event(network, WorkflowCancelled::SIGNATURE_HASH, id).await.unwrap_or(Some(now))?;
    Some(cancelled.saturating_add(in_flight_seconds(network))).filter(|until| *until > now)
}

/// Warns that a cancelled workflow's session stays open for this reason.
fn stays_open(network: &Network, why: &str) -> Diagnostic {
    Code::SessionOpen.warning(format!(
        "Its session stays open, because {why}. So an operation that is in flight can execute for {} seconds after the \
         cancellation",
        in_flight_seconds(network)
    ))
}

/// `workflow 7 uses`, `workflows 7, 9 use`.
fn using(workflows: &[WorkflowId]) -> String {
    let ids: Vec<String> = workflows.iter().map(WorkflowId::to_string).collect();
    match ids.as_slice() {
        [one] => format!("workflow {one} uses"),
        _ => format!("workflows {} use", ids.join(", ")),
    }
}

/// The account's other publications under the same session that are not cancelled. Authors may give several workflows
/// the same `session_key`.
pub(crate) async fn sharing(network: &Network, found: &Registered) -> anyhow::Result<Vec<Publication>> {
    let mut all = index::from_state(network, found.workflow.account).await?;
    all.retain(|other| {
        !other.cancelled && other.id != found.id && other.workflow.sessionKey == found.workflow.sessionKey
    });
    Ok(all)
}

/// The workflows that share the session and have not ended.
async fn other_users(
    network: &Network,
    found: &Registered,
    complete: impl Future<Output = anyhow::Result<Network>>,
) -> anyhow::Result<Vec<WorkflowId>> {
    let others = sharing(network, found).await?;
    if others.is_empty() {
        return Ok(Vec::new());
    }
    let network = complete.await?;
    let mut running = Vec::new();
    for other in others {
        let other =
            Registered { id: other.id, workflow: other.workflow, cancelled: false, published_at: 0, ..found.clone() };
        if Box::pin(inspect::may_run(&network, &other)).await {
            running.push(other.id);
        }
    }
    Ok(running)
}
