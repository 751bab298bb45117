//! Ditto workflow documents: imports the declarative format that users already have.
//!
//! A document contains triggers and jobs; a job is a list of contract calls on one chain. [`import`] converts each
//! job of the target chain into a workflow for the registry: its triggers, and its calls, encoded once. No
//! JavaScript is involved: operators execute the [encoded calls](ditto_workflow::registry::declared_calls) unchanged,
//! so exactly the bytes behind the content hash are executed.
//!
//! A document may come from anywhere. Its size and depth are limited, and every error names the field, by its path,
//! and what to write instead.
//!
//! Schedules may have names such as `@daily`, and several are merged if one expression can express them. Seconds other
//! than zero are refused. So is a schedule with both day fields of which one begins with `*`, because crontab(5) and
//! Ditto's executor interpret it differently. An event's `filter` has a value or a list of alternatives for each
//! indexed parameter. A condition with several results compares the first, and `ONE_OF` accepts `a,b` or a JSON list. A
//! step with an empty `abi` is a plain transfer.

mod abi;
mod condition;
mod event;
mod field;
mod forms;
mod jobs;
mod schedule;
pub(crate) mod schema;
pub(crate) mod signature;
mod values;

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Rule;
use ditto_workflow::registry::declared;
use ditto_workflow::registry::triggers::{
    KIND_CONDITION, KIND_CRON, KIND_EVENT, KIND_INTERVAL, KIND_LIMIT, MAX_TRIGGERS, PublishedTrigger, Trigger,
    cron_names_a_day,
};
use serde_json::Value;

use self::condition::DefaultResult;
pub(crate) use self::condition::{implied_result, unnamed_result};
use self::field::Field;
pub use self::field::ImportError;
pub(crate) use self::forms::{MILLISECONDS, any_of};
pub(crate) use self::schedule::mistake as schedule_mistake;
pub(crate) use self::values::{head_words, word};

/// Longest document, in bytes.
pub(crate) const MAX_DOCUMENT: usize = 256 * 1024;

/// Kinds of triggers in documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TriggerKind {
    /// A schedule.
    Cron,
    /// A log of a contract.
    Event,
    /// The result of a view function.
    Onchain,
}

/// Settings for importing documents.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// EIP-155 id of the chain on which the network's operations execute.
    pub target_chain: u64,
    /// The chains that the network's operators read, if known. A trigger on another chain would never be due.
    pub readable: Option<Vec<u64>>,
    /// Leave out the jobs of other chains instead of refusing the document. They are listed, so that each can be
    /// imported for its own chain's network.
    pub split: bool,
}

/// An imported document, ready to be published.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Import {
    /// The document's owner.
    pub owner: Address,
    /// One workflow for every job of the target chain.
    pub jobs: Vec<ImportedJob>,
    /// The jobs left out, with [`Options::split`].
    pub elsewhere: Vec<Elsewhere>,
    /// Descriptions of rules that the document does not contain but Ditto's own executor applies.
    pub added: Vec<String>,
}

/// A job, converted into a workflow for the registry. Its arguments are empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportedJob {
    /// The job's id in the document.
    pub id: String,
    /// The calls, in order.
    pub calls: Vec<Call>,
    /// The code to publish.
    pub code: Vec<u8>,
    /// keccak256 of the code.
    pub code_hash: B256,
    /// The document's triggers and limits.
    pub triggers: Vec<PublishedTrigger>,
    /// Maximum number of executions; zero: unlimited.
    pub count: u64,
    /// Minimum seconds between two executions; zero: none.
    pub interval: u64,
    /// Whether one of its events is enough.
    pub any_event: bool,
    /// First second of its validity; zero: immediately.
    pub valid_after: u64,
    /// Last second of its validity; zero: no end.
    pub valid_until: u64,
    /// Exactly what the session's policy must allow for these calls.
    pub rules: Vec<Rule>,
    /// Wei that one execution sends in all.
    pub value: U256,
}

/// A job of another chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Elsewhere {
    /// The job's id in the document.
    pub id: String,
    /// EIP-155 id of its chain.
    pub chain_id: u64,
}

/// Imports a document.
///
/// # Errors
/// Names the field by its path, and the fix.
pub fn import(document: &[u8], options: &Options) -> Result<Import, ImportError> {
    let parsed = parse(document)?;
    let root = Field::root(&parsed);
    root.allow_keys(&["workflow", "metadata"])?;
    let workflow = root.required("workflow")?;
    workflow.allow_keys(&["owner", "triggers", "jobs", "count", "validAfter", "validUntil", "interval"])?;
    let owner = workflow.required("owner")?.address()?;
    let (valid_after, valid_until) = window(&workflow)?;
    let TriggersAndLimits { triggers, count, interval, any_event, added } = triggers(&workflow, options)?;
    let (jobs, elsewhere) = jobs::read(&workflow.required("jobs")?, options)?;
    let jobs = jobs.into_iter().map(|job| {
        let code = declared::encode(&job.calls);
        ImportedJob {
            id: job.id,
            code_hash: keccak256(&code),
            code,
            triggers: triggers.clone(),
            count,
            interval,
            any_event,
            valid_after,
            valid_until,
            rules: jobs::rules(&job.calls),
            value: jobs::value(&job.calls),
            calls: job.calls,
        }
    });
    Ok(Import { owner, jobs: jobs.collect(), elsewhere, added })
}

/// The chains on which a document's jobs execute, each once, in the order of the jobs.
///
/// # Errors
/// As [`import`], for the part of the document that is read.
pub(crate) fn chains(document: &[u8]) -> Result<Vec<u64>, ImportError> {
    let parsed = parse(document)?;
    let mut chains = Vec::new();
    for job in Field::root(&parsed).required("workflow")?.required("jobs")?.items()? {
        let chain_id = job.required("chainId")?.positive()?;
        if !chains.contains(&chain_id) {
            chains.push(chain_id);
        }
    }
    Ok(chains)
}

/// Reads the parameters of a single trigger at `path`. Authors also write them in a workflow's manifest.
///
/// # Errors
/// Names the field by its path, and the fix.
pub(crate) fn single_trigger(kind: TriggerKind, params: &Value, path: &str) -> Result<PublishedTrigger, ImportError> {
    published(kind, &Field::named(params, path), &Options::default(), DefaultResult::FirstUnlessPrice)
}

/// Reads a job's steps at `path`, `[{target, abi, args?, value?}]`, and returns the calls and the code to publish.
/// Authors also write steps in a workflow's manifest.
///
/// # Errors
/// Names the field by its path, and the fix.
pub(crate) fn declared_steps(steps: &Value, path: &str) -> Result<(Vec<Call>, Vec<u8>), ImportError> {
    let calls = jobs::steps(&Field::named(steps, path))?;
    let code = declared::encode(&calls);
    Ok((calls, code))
}

/// Parses the document as JSON, with limited size and depth.
///
/// # Errors
/// When it is too long or not JSON.
pub(crate) fn parse(document: &[u8]) -> Result<Value, ImportError> {
    if document.len() > MAX_DOCUMENT {
        let problem = format!("the document has {} bytes; at most {MAX_DOCUMENT} are allowed", document.len());
        return Err(ImportError::new("", problem));
    }
    // Windows editors write a byte order mark.
    let document = document.trim_prefix("\u{feff}".as_bytes());
    // The parser limits the depth.
    serde_json::from_slice(document)
        .map(forms::normalize)
        .map_err(|error| ImportError::new("", format!("this is not JSON that can be read: {error}")))
}

/// First and last second of the validity, or zero.
fn window(workflow: &Field<'_>) -> Result<(u64, u64), ImportError> {
    let seconds = |name| {
        let Some(field) = workflow.optional(name) else { return Ok(0) };
        match field.positive()? {
            seconds if seconds < MILLISECONDS => Ok(seconds),
            found => Err(field.wrong(format!("{found} looks like milliseconds: write Unix seconds"))),
        }
    };
    let after = seconds("validAfter")?;
    let until = seconds("validUntil")?;
    if until != 0 && after >= until {
        let problem = format!("it is not after validAfter ({after}), so the workflow would never run");
        return Err(ImportError::new("workflow.validUntil", problem));
    }
    Ok((after, until))
}

/// The triggers of a document's workflows, and their limits.
struct TriggersAndLimits {
    triggers: Vec<PublishedTrigger>,
    count: u64,
    interval: u64,
    any_event: bool,
    added: Vec<String>,
}

/// Seconds that Ditto's own executor waits after an execution if there is no schedule.
const PAUSE: u64 = 60;

fn triggers(workflow: &Field<'_>, options: &Options) -> Result<TriggersAndLimits, ImportError> {
    let list = workflow.required("triggers")?;
    let mut triggers = list.items()?.map(|field| trigger(&field, options)).collect::<Result<Vec<_>, _>>()?;
    let several = |kind| triggers.iter().filter(|trigger| trigger.kind == kind).count() > 1;
    if several(KIND_CRON) {
        return Err(list.wrong(
            "any one of its schedules is enough in Ditto's own system, and here all triggers must hold together: make a document for \
             each of them",
        ));
    }
    let any_event = several(KIND_EVENT);
    let positive =
        |name| workflow.optional(name).map(|field| field.positive()).transpose().map(Option::unwrap_or_default);
    let mut count = positive("count")?;
    let mut interval = positive("interval")?;
    let mut added = Vec::new();
    if any_event {
        added.push("any_event = true: any one of the document's events is enough".to_owned());
    }
    if triggers.is_empty() {
        // Such documents run as soon as they are valid, and only once unless they contain a count.
        if count == 0 {
            count = 1;
            added.push("count = 1: the document has no trigger, and such documents run once".to_owned());
        }
        triggers.push(PublishedTrigger { kind: KIND_INTERVAL, data: (1u64, 0u64).abi_encode() });
    }
    let scheduled = triggers.iter().any(|trigger| trigger.kind == KIND_CRON);
    if !scheduled && interval == 0 && count != 1 {
        interval = PAUSE;
        added.push(format!(
            "interval = {PAUSE}: the document has no schedule, and such documents pause a minute after each run"
        ));
    }
    if count != 0 || interval != 0 {
        triggers.push(PublishedTrigger { kind: KIND_LIMIT, data: (count, interval).abi_encode() });
    }
    if triggers.len() > MAX_TRIGGERS {
        let problem =
            format!("they come to {} with count and interval, the registry takes {MAX_TRIGGERS}", triggers.len());
        return Err(list.wrong(problem));
    }
    Ok(TriggersAndLimits { triggers, count, interval, any_event, added })
}

fn trigger(field: &Field<'_>, options: &Options) -> Result<PublishedTrigger, ImportError> {
    field.allow_keys(&["type", "params"])?;
    let kind = field.required("type")?;
    let params = field.required("params")?;
    let found = match kind.text()? {
        "cron" => TriggerKind::Cron,
        "event" => TriggerKind::Event,
        "onchain" => TriggerKind::Onchain,
        "time" => {
            return Err(
                kind.wrong("an instant is not a trigger here: write it as workflow.validAfter, with a count of 1")
            );
        }
        other => return Err(kind.wrong(format!("{other:?} is not known: cron, event and onchain are"))),
    };
    if found == TriggerKind::Cron
        && let Some(field) = params.optional("schedule")
        && let Some(problem) = field.text().ok().and_then(schedule::ambiguity)
    {
        return Err(field.wrong(problem));
    }
    published(found, &params, options, DefaultResult::First)
}

fn published(
    kind: TriggerKind,
    params: &Field<'_>,
    options: &Options,
    default_result: DefaultResult,
) -> Result<PublishedTrigger, ImportError> {
    match kind {
        TriggerKind::Cron => cron(params),
        TriggerKind::Event => {
            let (event, field) = event::read(params, options)?;
            let data = event.published().map_err(|problem| field.wrong(problem))?;
            Ok(PublishedTrigger { kind: KIND_EVENT, data })
        }
        TriggerKind::Onchain => {
            let condition = condition::read(params, options, default_result)?;
            let data = condition.published().map_err(|problem| params.wrong(problem))?;
            Ok(PublishedTrigger { kind: KIND_CONDITION, data })
        }
    }
}

fn cron(params: &Field<'_>) -> Result<PublishedTrigger, ImportError> {
    params.allow_keys(&["schedule"])?;
    let field = params.required("schedule")?;
    let text = field.text()?;
    let text = forms::named(text).unwrap_or(text);
    // The registry requires single spaces between fields.
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    Trigger::parse(KIND_CRON, text.as_bytes()).map_err(|error| {
        let example = "write minute, hour, day of month, month and day of week: \"*/5 * * * *\"";
        field.wrong(match schedule::mistake(&text) {
            Some(mistake) => format!("{text:?}: {mistake}"),
            None => format!("{error}; {example}"),
        })
    })?;
    if !cron_names_a_day(&text) {
        return Err(field.wrong(format!("{text:?} names a date that no year has, so the workflow would never run")));
    }
    Ok(PublishedTrigger { kind: KIND_CRON, data: text.into_bytes() })
}

/// Reads the chain id of a trigger, and checks that operators read that chain.
fn readable(field: &Field<'_>, options: &Options) -> Result<u64, ImportError> {
    let chain_id = field.positive()?;
    match &options.readable {
        Some(chains) if !chains.contains(&chain_id) => {
            let listed = chains.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
            Err(field.wrong(format!("operators of this network do not read chain {chain_id}; they read {listed}")))
        }
        _ => Ok(chain_id),
    }
}

#[cfg(test)]
mod tests;
