//! The task and vote files. Their fields have the names that Othentic's `sendTask` and its logged votes use.

mod json;

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use alloy::primitives::{Address, B256, U256};
use ditto_host::exposed::shown;
use serde_json::value::RawValue;
use serde_json::{Value, json};

pub(crate) use self::json::FormatError;
use self::json::{Field, Object};
use crate::bls::Signature;
use crate::certificate::PerformerSignature;
use crate::message::{Deployment, Task, Verdict};
use crate::quorum::Vote;

/// Nodes relay transactions of up to 128 KiB. This leaves room for hexadecimal, UTF-16, and votes that repeat their task.
const MAX_FILE_BYTES: u64 = 4 << 20;
/// Each vote costs a pairing and four calls. At 24,000 gas per attester, no transaction can list this many.
const MAX_VOTES: usize = 1_000;
/// The parameters of `sendTask`, in order.
const SEND_TASK: [&str; 7] =
    ["proofOfTask", "data", "taskDefinitionId", "performer", "signature", "signatureType", "targetChainId"];

#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    #[error("cannot read {file}: {cause}")]
    Read { file: String, cause: io::Error },
    #[error("{file} brings the number of votes above the limit of {MAX_VOTES}")]
    TooManyVotes { file: String },
    #[error("{file}: {cause}")]
    Format { file: String, cause: FormatError },
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TaskFile {
    pub task: Task,
    /// Only the aggregator needs it.
    pub signature: Option<PerformerSignature>,
    pub chain_id: Option<u64>,
}

/// One entry of a vote file. A malformed entry is not fatal, so that one attester cannot block the others.
pub(crate) struct VoteEntry {
    /// The file, and the position in it if it has several votes.
    pub origin: String,
    pub vote: Result<Vote, FormatError>,
}

pub(crate) fn read_task(path: &Path) -> Result<TaskFile, FileError> {
    parse_task(&read(path)?).map_err(|cause| FileError::Format { file: shown(path), cause })
}

pub(crate) fn read_votes(paths: &[impl AsRef<Path>]) -> Result<Vec<VoteEntry>, FileError> {
    let mut entries = Vec::new();
    for path in paths {
        let file = shown(path.as_ref());
        let text = match read(path.as_ref()) {
            // Concatenated files have byte order marks in the middle.
            Ok(text) => text.replace('\u{feff}', ""),
            Err(FileError::Format { cause, .. }) => {
                entries.push(VoteEntry { origin: file, vote: Err(cause) });
                continue;
            }
            Err(error) => return Err(error),
        };
        let votes: Vec<_> = split_votes(&text).take(MAX_VOTES + 1).collect();
        if entries.len() + votes.len() > MAX_VOTES {
            return Err(FileError::TooManyVotes { file });
        }
        if votes.is_empty() {
            entries.push(VoteEntry { origin: file.clone(), vote: Err(FormatError::Empty) });
        }
        let is_list = votes.len() > 1;
        entries.extend(votes.into_iter().zip(1..).map(|(raw, position)| VoteEntry {
            origin: if is_list { format!("{file}, vote {position}") } else { file.clone() },
            vote: raw.and_then(parse_vote),
        }));
    }
    Ok(entries)
}

/// The content of a vote file.
pub(crate) fn vote_json(task: &Task, center: Deployment, verdict: Verdict, by: Address, signature: Signature) -> Value {
    let [x, y] = signature.words().map(B256::from);
    json!({
        "taskHash": task.hash(),
        "attestationCenter": center.address.to_string(),
        "targetChainId": center.chain_id,
        "isApproved": verdict.is_approved(),
        "attester": { "address": by.to_string(), "signature": { "x": x, "y": y } },
    })
}

fn read(path: &Path) -> Result<String, FileError> {
    let failed = |cause| FileError::Read { file: shown(path), cause };
    let malformed = |cause| FileError::Format { file: shown(path), cause };
    let mut bytes = Vec::new();
    File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)).map_err(failed)?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(malformed(FormatError::TooLarge));
    }
    ditto_host::text::of(&bytes).map_err(|cause| malformed(FormatError::Encoding(cause)))
}

/// Reads an object with named fields, a `sendTask` request, or that request's parameters.
fn parse_task(text: &str) -> Result<TaskFile, FormatError> {
    if text.trim().is_empty() {
        return Err(FormatError::Empty);
    }
    let mut root = Field::new("", serde_json::from_str(text)?);
    if let Ok(request) = root.object()
        && let Some(params) = request.optional(&["params"])?
    {
        root = params;
    }
    let fields = match root.parse::<Vec<&RawValue>>() {
        Some(list) if (5..=SEND_TASK.len()).contains(&list.len()) => {
            Object::new(root.path(), SEND_TASK.map(String::from).into_iter().zip(list).collect())
        }
        Some(_) => return Err(root.must_be("one task: an object, or the 5 to 7 parameters of `sendTask`")),
        None => root.object()?,
    };
    let task = Task {
        proof_of_task: fields.required(&["proofOfTask"])?.string()?,
        data: fields.required(&["data"])?.bytes()?,
        performer: fields.required(&["performer", "performerAddress", "taskPerformer"])?.address()?,
        definition: fields.required(&["taskDefinitionId", "definitionId"])?.number()?,
    };
    let signature = fields.optional(&["signature"])?.map(|field| performer_signature(&field)).transpose()?;
    if let Some(stated) = fields.optional(&["signatureType"])?
        && let Some(signature) = signature
    {
        let actual = if matches!(signature, PerformerSignature::Bls(_)) { "bls" } else { "ecdsa" };
        if !stated.string()?.eq_ignore_ascii_case(actual) {
            return Err(stated.must_be(format!("\"{actual}\" for this `signature`")));
        }
    }
    Ok(TaskFile { task, signature, chain_id: chain_id(&fields)? })
}

/// The votes in a text: one, a list, or several of either in sequence. Ends after a syntax error.
fn split_votes(text: &str) -> impl Iterator<Item = Result<&RawValue, FormatError>> {
    serde_json::Deserializer::from_str(text).into_iter::<&RawValue>().flat_map(|document| {
        let (votes, error) = match document {
            Ok(raw) => (Field::new("", raw).parse().unwrap_or_else(|| vec![raw]), None),
            Err(error) => (Vec::new(), Some(Err(error.into()))),
        };
        votes.into_iter().map(Ok).chain(error)
    })
}

fn parse_vote(raw: &RawValue) -> Result<Vote, FormatError> {
    let fields = Field::new("", raw).object()?;
    let attester = fields.required(&["attester"])?.object()?;
    Ok(Vote {
        attester: attester.required(&["address"])?.address()?,
        verdict: Verdict::from_approved(fields.required(&["isApproved"])?.boolean()?),
        signature: bls_signature(&attester.required(&["signature"])?)?,
        task_hash: fields.optional(&["taskHash"])?.map(|field| field.hash()).transpose()?,
        chain_id: chain_id(&fields)?,
        center: fields.optional(&["attestationCenter"])?.map(|field| field.address()).transpose()?,
    })
}

fn chain_id(fields: &Object<'_>) -> Result<Option<u64>, FormatError> {
    fields.optional(&["targetChainId"])?.map(|field| field.number()).transpose()
}

fn performer_signature(field: &Field<'_>) -> Result<PerformerSignature, FormatError> {
    if field.parse::<String>().is_none_or(|text| text.trim_start().starts_with(['{', '['])) {
        return bls_signature(field).map(PerformerSignature::Bls);
    }
    let signature = alloy::primitives::Signature::from_raw(&field.bytes()?);
    signature.map(PerformerSignature::Ecdsa).map_err(|_| field.must_be("65 bytes: r, s, and v as 27, 28, 0 or 1"))
}

/// Reads `{"x": …, "y": …}` or `[x, y]`. `sendTask` wraps the object in a string.
fn bls_signature(field: &Field<'_>) -> Result<Signature, FormatError> {
    let malformed = || field.must_be(r#"a point: {"x": …, "y": …} or [x, y]"#);
    let wrapped = field.parse::<String>();
    let point = match &wrapped {
        Some(text) => Field::new(field.path(), serde_json::from_str(text).map_err(|_| malformed())?),
        None => field.clone(),
    };
    let coordinates = match point.parse::<[&RawValue; 2]>() {
        Some([x, y]) => Object::new(field.path(), [("x".into(), x), ("y".into(), y)].into()),
        None => point.object().map_err(|_| malformed())?,
    };
    let coordinate = |name| coordinates.required(&[name])?.number::<U256>();
    Signature::from_words([coordinate("x")?, coordinate("y")?])
        .map_err(|cause| field.must_be(format!("a BLS signature, but {cause}")))
}

#[cfg(test)]
mod tests;
