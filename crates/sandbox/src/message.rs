//! The messages between host and child, one per frame.
//!
//! All messages of a child are parsed here, with the job's limits: a message that an honest child could not send is
//! an error, and the host kills its sender.

use ditto_sandbox_api::calls::MULTICALL;
use thiserror::Error;

use crate::{
    event, frame,
    job::Input,
    limits::Limits,
    outcome::{Call, Outcome},
};

/// Zygotes of release 1.0.0-rc.3 and earlier refuse this tag. They have other SDKs, and `sandbox.program` could name one.
const JOB: u8 = 6;
const ANSWER: u8 = 2;
const READ: u8 = 1;
const LOG: u8 = 2;
const END: u8 = 3;
const PAUSE: u8 = 4;
const AGAIN: u8 = 5;
const READS_ONLY: u8 = 6;
/// In both directions: from a child that compiled its source, and to later ones before their job.
pub(crate) const JAVASCRIPT: u8 = 16;

/// Output bytes of a call besides its data: recipient and value count, the length does not.
const CALL_HEAD: usize = 52;

#[derive(Debug, Error, PartialEq, Eq)]
pub(crate) enum MessageError {
    #[error("unknown tag {0}")]
    Tag(u8),
    #[error("{0}: cut short or too long")]
    Malformed(&'static str),
    #[error("{0}: beyond the job's limits")]
    Limit(&'static str),
}

/// A checked message from a child.
#[derive(Debug, PartialEq, Eq)]
pub enum FromChild {
    Read {
        chain_id: u64,
        /// The number of answers that the run had consumed by then.
        consumed: u32,
        method: String,
        params: String,
    },
    Log(String),
    /// The run's outcome, and the number of answers that it had consumed.
    End {
        outcome: Outcome,
        consumed: u32,
        /// Whether the process checks for leftover state, to make another run if there is none.
        stays: bool,
    },
    /// The last run left no state behind: the process can make another one of the same code.
    Again,
    /// The outcome that follows depends only on the workflow and the answers to its reads.
    ReadsOnly,
    /// The compiled source; empty if it is too long to send.
    JavaScript(String),
}

/// Longest frame with the JavaScript of a source of this length. Indentation makes minified code grow.
pub(crate) fn javascript_bound(source_bytes: usize) -> usize {
    2 * source_bytes + 4_096
}

/// Longest frame of an honest child with these limits.
pub fn frame_bound(limits: &Limits) -> usize {
    // Each call has a length of four bytes in addition to its 52 of output, hence the additional eighth.
    let output = limits.output_bytes as usize;
    let largest =
        (output + output / 8).max(limits.request_bytes(MULTICALL)).max(limits.log_line_bytes as usize).max(4_096);
    largest + 64
}

/// The child's job, without the code.
#[derive(Debug, PartialEq)]
pub(crate) struct JobHead {
    pub(crate) input: Input,
    pub(crate) limits: Limits,
}

/// Writes the job: the limits and the input's numbers, its texts and chains with their lengths, the events, the additions,
/// then the source. Uses words and bytes instead of JSON, because every run reads it.
pub(crate) fn write_job(out: &mut Vec<u8>, input: &Input, limits: &Limits, code: &[u8]) {
    let mut head = Vec::new();
    let words = [
        limits.wall_ms,
        limits.memory_bytes,
        limits.reads.into(),
        limits.read_request_bytes.into(),
        limits.read_answer_bytes.into(),
        limits.output_bytes.into(),
        limits.code_bytes.into(),
        limits.code_nesting.into(),
        limits.log_lines.into(),
        limits.log_line_bytes.into(),
        input.slot,
        input.timestamp_ms,
    ];
    for word in words {
        head.extend_from_slice(&word.to_le_bytes());
    }
    head.extend_from_slice(&input.seed);
    let length = |length: usize| u32::try_from(length).unwrap_or(u32::MAX).to_le_bytes();
    for text in [&input.workflow, &input.occurrence, &input.account, &input.args_json] {
        head.extend_from_slice(&length(text.len()));
        head.extend_from_slice(text.as_bytes());
    }
    head.extend_from_slice(&length(input.chains.len()));
    for chain in &input.chains {
        head.extend_from_slice(&chain.to_le_bytes());
    }
    head.extend_from_slice(&input.priority_fee_wei.to_le_bytes());
    head.push(u8::from(input.more_events));
    event::write(&input.events, &mut head);
    let additions = serde_json::to_vec(&input.additions).unwrap_or_default();
    frame::write(out, JOB, &[&head, &length(additions.len()), &additions, code]);
}

pub(crate) fn read_job(tag: u8, payload: &[u8]) -> Option<(JobHead, &[u8])> {
    if tag != JOB {
        return None;
    }
    let mut rest = payload;
    let mut words = [0u64; 12];
    for word in &mut words {
        *word = u64::from_le_bytes(take(&mut rest)?);
    }
    let [wall_ms, memory_bytes, small @ .., slot, timestamp_ms] = words;
    let [
        reads,
        read_request_bytes,
        read_answer_bytes,
        output_bytes,
        code_bytes,
        code_nesting,
        log_lines,
        log_line_bytes,
    ] = small.map(|word| u32::try_from(word).unwrap_or(u32::MAX));
    let seed = take(&mut rest)?;
    let mut text = || -> Option<String> {
        let length = u32::from_le_bytes(take(&mut rest)?) as usize;
        let (text, after) = rest.split_at_checked(length)?;
        rest = after;
        String::from_utf8(text.to_vec()).ok()
    };
    let [workflow, occurrence, account, args_json] = [text()?, text()?, text()?, text()?];
    let chains = u32::from_le_bytes(take(&mut rest)?) as usize;
    let (chains, mut code) = rest.split_at_checked(chains.checked_mul(8)?)?;
    let chains = chains.as_chunks::<8>().0.iter().map(|chain| u64::from_le_bytes(*chain)).collect();
    let priority_fee_wei = u64::from_le_bytes(take(&mut code)?);
    let more_events = take(&mut code)? != [0];
    let events = event::read(&mut code)?;
    let length = u32::from_le_bytes(take(&mut code)?) as usize;
    let additions = serde_json::from_slice(code.split_off(..length)?).ok()?;
    let input = Input {
        workflow,
        occurrence,
        account,
        slot,
        timestamp_ms,
        seed,
        args_json,
        chains,
        events,
        more_events,
        priority_fee_wei,
        additions,
    };
    let limits = Limits {
        wall_ms,
        memory_bytes,
        reads,
        read_request_bytes,
        read_answer_bytes,
        output_bytes,
        code_bytes,
        code_nesting,
        log_lines,
        log_line_bytes,
    };
    Some((JobHead { input, limits }, code))
}

/// Takes the next `N` bytes.
fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (bytes, after) = rest.split_first_chunk::<N>()?;
    *rest = after;
    Some(*bytes)
}

/// Writes an answer: one byte for its kind, then JSON (0), revert data (1) or nothing (2: the read failed).
pub(crate) fn write_answer(out: &mut Vec<u8>, kind: u8, body: &[u8]) {
    frame::write(out, ANSWER, &[&[kind], body]);
}

pub(crate) fn read_answer(tag: u8, payload: &[u8]) -> Option<(u8, &[u8])> {
    if tag != ANSWER {
        return None;
    }
    let (kind, body) = payload.split_first()?;
    Some((*kind, body))
}

pub fn write_read(out: &mut Vec<u8>, chain_id: u64, consumed: u32, method: &str, params: &str) {
    let length = u16::try_from(method.len()).unwrap_or(u16::MAX);
    let head = [&chain_id.to_le_bytes()[..], &consumed.to_le_bytes(), &length.to_le_bytes()].concat();
    frame::write(out, READ, &[&head, method.as_bytes(), params.as_bytes()]);
}

pub fn write_log(out: &mut Vec<u8>, line: &str) {
    frame::write(out, LOG, &[line.as_bytes()]);
}

/// Writes the end: one byte for the outcome, the number of consumed answers, then the outcome's data.
pub fn write_end(out: &mut Vec<u8>, outcome: &Outcome, consumed: u32, stays: bool) {
    let mut body = Vec::new();
    let code = match outcome {
        Outcome::Calls(calls) => {
            for call in calls {
                body.extend_from_slice(&call.to);
                body.extend_from_slice(&call.value);
                body.extend_from_slice(&u32::try_from(call.data.len()).unwrap_or(u32::MAX).to_le_bytes());
                body.extend_from_slice(&call.data);
            }
            0
        }
        Outcome::NothingToDo => 1,
        Outcome::Threw { message, line } => {
            body.extend_from_slice(&line.unwrap_or(0).to_le_bytes());
            body.extend_from_slice(message.as_bytes());
            2
        }
        Outcome::OutOfMemory => 3,
        Outcome::TooManyReads => 4,
        Outcome::OutputTooLarge => 5,
        Outcome::CodeTooLarge => 6,
        Outcome::ForbiddenImport { specifier } => {
            body.extend_from_slice(specifier.as_bytes());
            7
        }
        Outcome::UnsupportedChain { id } => {
            body.extend_from_slice(&id.to_le_bytes());
            8
        }
        Outcome::BadOutput { message } => {
            body.extend_from_slice(message.as_bytes());
            9
        }
        Outcome::ReadFailed => 10,
        // Only the host can determine these; a child that sends one is treated as crashed.
        Outcome::TimedOut | Outcome::Crashed => 255,
    };
    frame::write(out, if stays { PAUSE } else { END }, &[&[code], &consumed.to_le_bytes(), &body]);
}

pub fn write_again(out: &mut Vec<u8>) {
    frame::write(out, AGAIN, &[]);
}

pub fn write_reads_only(out: &mut Vec<u8>) {
    frame::write(out, READS_ONLY, &[]);
}

pub fn write_javascript(out: &mut Vec<u8>, javascript: &str) {
    frame::write(out, JAVASCRIPT, &[javascript.as_bytes()]);
}

/// Parses one frame of a child.
pub(crate) fn from_child(tag: u8, payload: &[u8], limits: &Limits) -> Result<FromChild, MessageError> {
    match tag {
        READ => {
            let short = MessageError::Malformed("read");
            let Some((chain, rest)) = payload.split_first_chunk::<8>() else { return Err(short) };
            let Some((consumed, rest)) = rest.split_first_chunk::<4>() else { return Err(short) };
            let Some((length, rest)) = rest.split_first_chunk::<2>() else { return Err(short) };
            let Some((method, params)) = rest.split_at_checked(u16::from_le_bytes(*length) as usize) else {
                return Err(short);
            };
            let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).map_err(|_| MessageError::Malformed("read"));
            let method = text(method)?;
            if rest.len() > limits.request_bytes(&method) {
                return Err(MessageError::Limit("read"));
            }
            let chain_id = u64::from_le_bytes(*chain);
            Ok(FromChild::Read { chain_id, consumed: u32::from_le_bytes(*consumed), method, params: text(params)? })
        }
        LOG if payload.len() > limits.log_line_bytes as usize => Err(MessageError::Limit("log")),
        LOG => Ok(FromChild::Log(String::from_utf8_lossy(payload).into_owned())),
        AGAIN if payload.is_empty() => Ok(FromChild::Again),
        AGAIN => Err(MessageError::Malformed("again")),
        READS_ONLY if payload.is_empty() => Ok(FromChild::ReadsOnly),
        READS_ONLY => Err(MessageError::Malformed("reads only")),
        JAVASCRIPT => String::from_utf8(payload.to_vec())
            .map(FromChild::JavaScript)
            .map_err(|_| MessageError::Malformed("javascript")),
        END | PAUSE => {
            let (code, rest) = payload.split_first().ok_or(MessageError::Malformed("end"))?;
            let (consumed, body) = rest.split_first_chunk::<4>().ok_or(MessageError::Malformed("end"))?;
            let outcome = outcome(*code, body, limits)?;
            let consumed = u32::from_le_bytes(*consumed);
            Ok(FromChild::End { outcome, consumed, stays: tag == PAUSE })
        }
        other => Err(MessageError::Tag(other)),
    }
}

fn outcome(code: u8, body: &[u8], limits: &Limits) -> Result<Outcome, MessageError> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes.get(..4_096).unwrap_or(bytes)).into_owned();
    Ok(match code {
        0 => Outcome::Calls(calls(body, limits.output_bytes as usize)?),
        1 => Outcome::NothingToDo,
        2 => {
            let (line, message) = body.split_first_chunk::<4>().ok_or(MessageError::Malformed("threw"))?;
            let line = u32::from_le_bytes(*line);
            Outcome::Threw { message: text(message), line: (line > 0).then_some(line) }
        }
        3 => Outcome::OutOfMemory,
        4 => Outcome::TooManyReads,
        5 => Outcome::OutputTooLarge,
        6 => Outcome::CodeTooLarge,
        7 => Outcome::ForbiddenImport { specifier: text(body) },
        8 => {
            let id = body.first_chunk::<8>().ok_or(MessageError::Malformed("unsupported chain"))?;
            Outcome::UnsupportedChain { id: u64::from_le_bytes(*id) }
        }
        9 => Outcome::BadOutput { message: text(body) },
        10 => Outcome::ReadFailed,
        other => return Err(MessageError::Tag(other)),
    })
}

fn calls(mut body: &[u8], limit: usize) -> Result<Vec<Call>, MessageError> {
    let short = || MessageError::Malformed("calls");
    let mut calls = Vec::new();
    let mut output = 0;
    while !body.is_empty() {
        let (to, rest) = body.split_first_chunk::<20>().ok_or_else(short)?;
        let (value, rest) = rest.split_first_chunk::<32>().ok_or_else(short)?;
        let (length, rest) = rest.split_first_chunk::<4>().ok_or_else(short)?;
        let (data, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize).ok_or_else(short)?;
        output += CALL_HEAD + data.len();
        if output > limit {
            return Err(MessageError::Limit("calls"));
        }
        calls.push(Call { to: *to, value: *value, data: data.to_vec() });
        body = rest;
    }
    Ok(calls)
}

/// Decodes an empty job, which faults in the decoder's code pages before the fork, so that no run pays for that.
pub(crate) fn rehearse() {
    let mut job = Vec::new();
    let mut decoder = frame::Decoder::new(usize::MAX);
    write_job(&mut job, &Input::default(), &Limits::default(), &[]);
    decoder.push(&job);
    std::hint::black_box(decoder.next().ok().flatten().and_then(|(tag, payload)| read_job(tag, payload)));
}

#[cfg(test)]
mod tests;
