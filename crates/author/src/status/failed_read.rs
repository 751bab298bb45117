//! What an assessment could not find out, and why.

use ditto_chain::{Rpc, RpcError};
use ditto_evaluator::{Code, Diagnostic, Join};

use crate::chain::block::Block;
use crate::chain::nodes::{self, At};
use crate::chain::read_error::{ReadError, public_cause};
use crate::dry_run::script_run::MissingEndpoint;
use crate::model::due;
use crate::model::units::date;

/// The head's timestamp may be this far from the clock. Public chains miss a few blocks at most.
const CLOCK_TOLERANCE_SECONDS: u64 = 120;

/// A fact that could not be read. A variant has the request's error if a request has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FailedRead {
    #[error("it is unknown whether it has missed a run, because the endpoint fails, or does not serve enough history")]
    Publication(ReadError),
    #[error(
        "it is unknown whether its last execution succeeded, because the endpoint fails, or does not serve enough history"
    )]
    LastResult(Option<RpcError>),
    #[error(
        "it is unknown whether its last run has finished, because the endpoint fails, or does not serve enough history"
    )]
    Progress,
    #[error("it is unknown which events wait for it, because the endpoint fails, or does not serve enough history")]
    Events(Option<RpcError>),
    #[error("it is unknown whether it is due, because the endpoint fails, or does not serve enough history")]
    Triggers(Option<RpcError>),
    #[error("it is unknown whether it is due, because there is no endpoint for a trigger's chain")]
    OtherChain,
    /// The endpoint lacks the state at which a condition began to hold.
    #[error(
        "it is unknown since when its triggers have fired, because the endpoint fails, or does not serve enough history"
    )]
    Lateness,
    #[error("it is unknown whether its next run works: its code cannot be read")]
    Code(Option<RpcError>),
    #[error("it is unknown whether its next run works: a request to the endpoint failed")]
    Request(Option<RpcError>),
    #[error(
        "it is unknown whether its next run works, because there is no endpoint for chain {0}, which its script reads"
    )]
    ScriptChain(u64),
    /// The script's dry run failed with this message. The public page runs no scripts, so it may name an endpoint.
    #[error("it is unknown whether its next run works: {0}")]
    DryRun(String),
    #[error(
        "the newest block is from {}, but it is {} now. The endpoint is behind, or the chain has stalled",
        date(*.timestamp),
        date(*.now)
    )]
    HeadBehind { timestamp: u64, now: u64 },
    #[error(
        "the newest block is from {}, but it is {} now. Operators do not follow a chain that is ahead of the clock",
        date(*.timestamp),
        date(*.now)
    )]
    HeadAhead { timestamp: u64, now: u64 },
}

impl From<RpcError> for FailedRead {
    fn from(error: RpcError) -> Self {
        Self::Request(Some(error))
    }
}

impl FailedRead {
    /// Why a script's dry run was not possible.
    pub(super) fn from_dry_run(error: &anyhow::Error) -> Self {
        match error.downcast_ref::<MissingEndpoint>() {
            Some(missing) => Self::ScriptChain(missing.chain),
            None => Self::DryRun(format!("{error:#}")),
        }
    }

    pub(super) fn diagnostic(&self) -> Diagnostic {
        let message = match self {
            Self::Publication(ReadError::Request(error))
            | Self::LastResult(Some(error))
            | Self::Events(Some(error))
            | Self::Triggers(Some(error))
            | Self::Code(Some(error))
            | Self::Request(Some(error)) => {
                format!("{self} ({})", public_cause(error))
            }
            Self::Publication(error) => format!("{self} ({error})"),
            _ => self.to_string(),
        };
        let unknown = |fact: &str| Code::EndpointIncomplete.note(&message).with("unknown", fact);
        let lacks_history = |fact: &str| {
            unknown(fact)
                .remedy(Join::Sentence, "Try again, or use one that keeps more, and searches more blocks at once")
        };
        match self {
            Self::Publication(_) => lacks_history("publication"),
            Self::LastResult(_) => lacks_history("result"),
            Self::Progress => lacks_history("progress"),
            Self::Events(_) => lacks_history("events"),
            Self::Triggers(_) => lacks_history("triggers"),
            Self::Lateness => lacks_history("lateness"),
            Self::OtherChain => unknown("chain").command(Join::Colon, "name one with `--rpc CHAIN=URL`"),
            Self::ScriptChain(chain) => unknown("chain")
                .with("chain", *chain)
                .command(Join::Colon, format!("name one with `--rpc {chain}=URL`")),
            Self::Code(_) | Self::Request(_) | Self::DryRun(_) => unknown("run"),
            Self::HeadBehind { timestamp, .. } | Self::HeadAhead { timestamp, .. } => {
                Code::StaleChain.warning(&message).with("timestamp", *timestamp)
            }
        }
    }
}

/// Reports a head whose timestamp is far from the clock.
pub(super) async fn check_head(rpc: &Rpc, block: Block) -> Option<FailedRead> {
    if is_current(&block) {
        return None;
    }
    // A slow command's own block is old too, so the head is read again. If that fails, the old block is reported.
    let Block { timestamp, .. } = nodes::block(rpc, At::Latest).await.unwrap_or(block);
    let now = due::now();
    if timestamp.abs_diff(now) <= CLOCK_TOLERANCE_SECONDS {
        None
    } else if timestamp < now {
        Some(FailedRead::HeadBehind { timestamp, now })
    } else {
        Some(FailedRead::HeadAhead { timestamp, now })
    }
}

/// Whether a block's time is close to the clock.
pub(crate) fn is_current(block: &Block) -> bool {
    block.timestamp.abs_diff(due::now()) <= CLOCK_TOLERANCE_SECONDS
}

/// Warns if the head is far behind the clock. Vaults' executors do follow a chain that is ahead of it.
pub(crate) async fn stalled_chain(rpc: &Rpc, block: Block) -> Option<Diagnostic> {
    let stale = check_head(rpc, block).await?;
    (block.timestamp < due::now()).then(|| stale.diagnostic())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chain::read_error::rpc_cause;

    #[test]
    fn a_script_without_an_endpoint_is_no_error_and_gets_the_flag() {
        let error = anyhow::Error::from(MissingEndpoint { chain: 10 });
        let found = FailedRead::from_dry_run(&error).diagnostic();
        assert_eq!(found.code, Code::EndpointIncomplete);
        assert!(!found.is_error());
        assert!(found.to_string().ends_with("which its script reads: name one with `--rpc 10=URL`"), "{found}");
        assert_eq!(FailedRead::from_dry_run(&anyhow::anyhow!("crashed")), FailedRead::DryRun("crashed".into()));
    }

    #[test]
    fn a_cause_names_neither_the_endpoint_nor_its_message() {
        let secret = "https://private.example";
        let unreachable = RpcError::Transport { chain: 1, urls: secret.into(), cause: secret.into() };
        let refused = RpcError::Node { chain: 1, code: -32_603, message: secret.into() };
        for (error, cause) in [
            (unreachable, "no endpoint answered"),
            (refused, "the endpoint answered with error -32603"),
            (RpcError::shape(1, secret), "the endpoint gave an unexpected answer"),
        ] {
            let wrapped = anyhow::Error::from(error).context(secret);
            let found = FailedRead::Request(rpc_cause(&wrapped)).diagnostic();
            let expected =
                format!("it is unknown whether its next run works: a request to the endpoint failed ({cause})");
            assert_eq!(found.to_string(), expected);
            assert!(!serde_json::to_string(&found).unwrap().contains("private"));
        }
    }
}
