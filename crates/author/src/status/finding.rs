//! What a report can say about a workflow. A finding's sentence, code and JSON follow from its fields.

use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use serde::{Serialize, Serializer};

use super::failed_read::FailedRead;
use crate::chain::published::times;
use crate::model::units::date;
use crate::status::losses::Loss;
use crate::status::overdue::Overdue;

/// Times are in Unix seconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Finding {
    Cancelled,
    Done {
        executed: u64,
        earlier: u64,
    },
    Expired {
        at: u64,
    },
    NoSession {
        ended: Option<u64>,
    },
    Paused {
        workflow: WorkflowId,
        until: Option<u64>,
    },
    NotBegun {
        at: u64,
    },
    Suspended,
    IntervalWait {
        until: u64,
    },
    RevertPause {
        reverts: usize,
        until: u64,
    },
    LastRunReverted {
        due: u64,
        reason: String,
    },
    Unconfirmed {
        due: u64,
        transfers: usize,
    },
    Overdue(Overdue),
    Skipped {
        due: u64,
        items: usize,
        advice: String,
    },
    GivenUp(Loss),
    /// Its session was closed during a run, whose open items are given up at `until`.
    LeftOpen {
        due: u64,
        items: usize,
        until: u64,
    },
    Congestion(String),
    /// Only the script could show whether the next run works, or whether one is owed since that time.
    ScriptNotRun {
        late_since: Option<u64>,
    },
    UnknownLosses {
        cause: String,
    },
    Unread(FailedRead),
    /// The network does not run workflows by this release's rules.
    Unsupported(Diagnostic),
    /// The script's dry run shows that the next run fails.
    Predicted(Diagnostic),
    /// Any other result of a dry run.
    Tried(Diagnostic),
    /// The result of a check that `run` or `publish` make too, or an operator's report.
    Checked(Diagnostic),
}

impl Finding {
    pub(crate) fn diagnostic(&self) -> Diagnostic {
        match *self {
            Self::Cancelled => Code::Cancelled
                .error("the account cancelled or replaced it")
                .command(Join::Semicolon, "`workflow publish` makes it run again"),
            Self::Done { executed, earlier } => {
                let earlier = if earlier == 0 { String::new() } else { format!(", {earlier} of them by earlier versions") };
                let message = format!("it executed {}{earlier}, as often as its `count` allows", times(executed));
                Code::Done.note(message).with("executed", executed)
            }
            Self::Expired { at } => Code::Expired.error(format!("its time was over at {}", date(at))).with("valid_until", at),
            Self::NoSession { ended: Some(end) } => Code::NoSession
                .error(format!("its session ended at {}", date(end)))
                .with("ended", end)
                .command(Join::Colon, "`workflow publish` opens it again"),
            Self::NoSession { ended: None } => Code::NoSession
                .error("the account has no session for it (revoked?)")
                .command(Join::Colon, "`workflow publish` opens one"),
            Self::Paused { workflow, until: Some(end) } => Code::Paused
                .error(format!("it is paused until {}", date(end)))
                .with("until", end)
                .command(Join::Semicolon, format!("`workflow resume {workflow}` resumes it at once")),
            Self::Paused { workflow, until: None } => {
                Code::Paused.error("it is paused").command(Join::Colon, format!("`workflow resume {workflow}` resumes it"))
            }
            Self::NotBegun { at } => Code::NotBegun.note(format!("its time begins at {}", date(at))).with("valid_after", at),
            Self::Suspended => Code::Suspended
                .error("its last operations reverted, so it is suspended")
                .command(
                    Join::Colon,
                    "correct the cause, and run `workflow publish`, which makes it run again even if nothing has changed",
                )
                .without_commands(Join::Colon, "correct the cause, and publish it again"),
            Self::IntervalWait { until } => Code::IntervalWait
                .note(format!("it waits until {}, because of its `interval`", date(until)))
                .with("until", until),
            Self::RevertPause { reverts, until } => Code::RevertPause
                .error(format!(
                    "its last {reverts} operations reverted, so it pauses until {}, and then tries again once its budgets allow",
                    date(until)
                ))
                .with("until", until)
                .with("reverts", reverts),
            Self::LastRunReverted { due, ref reason } => {
                Code::LastRunReverted.error(format!("its last execution reverted: {reason}")).with("due", due)
            }
            Self::Unconfirmed { due, transfers } => Code::Unconfirmed
                .warning(format!(
                    "its run of {} is unconfirmed: the token logged nothing for {}",
                    date(due),
                    counted(transfers, "transfer")
                ))
                .with("due", due)
                .with("count", transfers)
                .remedy(Join::Sentence, "Nothing repeats that, so check the balances, and pay by hand what is missing"),
            Self::Overdue(ref overdue) => overdue.diagnostic(),
            Self::Skipped { due, items, ref advice } => Code::ItemsSkipped
                .warning(format!("it skipped {} in the run that was due at {}", counted(items, "item"), date(due)))
                .with("due", due)
                .with("count", items)
                .command(Join::Semicolon, advice),
            Self::GivenUp(ref loss) => loss.diagnostic(),
            Self::LeftOpen { due, items, until } => Code::NoSession
                .warning(format!(
                    "the run that was due at {} has {}. Unless it continues, they are given up at {}",
                    date(due),
                    counted(items, "open item"),
                    date(until)
                ))
                .with("due", due)
                .with("count", items)
                .with("until", until),
            Self::Congestion(ref text) => Code::Congestion.warning(text),
            Self::ScriptNotRun { late_since: None } => {
                Code::ScriptNotRun.note("its script was not run, so it is unknown whether a due run would fail")
            }
            Self::ScriptNotRun { late_since: Some(due) } => Code::ScriptNotRun
                .note(format!(
                    "nothing has executed since it was due at {}; its script was not run, so it is unknown whether it had \
                     anything to do",
                    date(due)
                ))
                .with("due", due),
            Self::UnknownLosses { ref cause } => {
                Code::EndpointIncomplete.note(format!("what it skipped or gave up is not fully known: {cause}"))
            }
            Self::Unread(ref failed) => failed.diagnostic(),
            Self::Unsupported(ref found) | Self::Predicted(ref found) | Self::Tried(ref found) | Self::Checked(ref found) => {
                found.clone()
            }
        }
    }

    pub(crate) fn code(&self) -> Code {
        self.diagnostic().code
    }

    /// Whether it prevents the next run. An overdue run is only a symptom.
    pub(crate) fn is_refusal(&self) -> bool {
        !matches!(self, Self::Overdue(_)) && self.diagnostic().is_error()
    }

    /// Whether it says why the workflow does not run now.
    pub(crate) fn is_hindrance(&self) -> bool {
        self.is_refusal() || matches!(self, Self::Done { .. } | Self::NotBegun { .. } | Self::IntervalWait { .. })
    }

    /// Whether something was skipped, given up, or may not have been paid.
    pub(crate) fn is_loss(&self) -> bool {
        matches!(self, Self::Skipped { .. } | Self::GivenUp(_) | Self::LeftOpen { .. } | Self::Unconfirmed { .. })
    }

    /// Whether it says what the report could not find out.
    pub(crate) fn is_gap(&self) -> bool {
        matches!(self, Self::ScriptNotRun { .. } | Self::UnknownLosses { .. } | Self::Unread(_))
    }
}

impl std::fmt::Display for Finding {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.diagnostic().fmt(out)
    }
}

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.diagnostic().serialize(serializer)
    }
}
