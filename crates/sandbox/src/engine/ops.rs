//! All functions that JavaScript can call. An op that ends the run never returns: it sends the outcome and ends the
//! process, so that no more JavaScript runs. Only if the process may make another run, a normal end lets the
//! remaining microtasks finish; the first of them that calls an op ends the process.

use std::cell::{Cell, RefCell};

use deno_core::{op2, v8};

use crate::engine::port::Port;
use crate::engine::{abi, compile, ens, lines, observed, state};
use crate::limits::Limits;
use crate::message::JobHead;
use crate::outcome::{Call, Outcome};

/// The state of a run, set when the child has its job.
struct Running {
    port: Box<dyn Port>,
    source: String,
    /// Whether this process may make another run.
    repeats: bool,
    /// The run has reported its end, but the process still exists.
    paused: bool,
    max_reads: u32,
    max_output: u32,
    max_log_lines: u32,
    max_log_line: u32,
    reads: u32,
    log_lines: u32,
}

thread_local! {
    static RUNNING: RefCell<Option<Running>> = const { RefCell::new(None) };
    /// Set while a template evaluates the module for all runs, before any run.
    static AHEAD: Cell<bool> = const { Cell::new(false) };
    /// Rejected promises without a handler so far.
    static REJECTED: RefCell<Vec<(v8::Global<v8::Promise>, v8::Global<v8::Value>)>> = const { RefCell::new(Vec::new()) };
}

/// Initialises this thread's storage, so that no run has to.
pub(super) fn rehearse() {
    RUNNING.with_borrow(|_| {});
    REJECTED.with_borrow(|_| {});
}

/// Most unhandled rejections that are remembered; a single one ends the run.
const MAX_REJECTED: usize = 4_096;

/// Starts a run; `limit` sets its limits.
pub(super) fn begin(port: Box<dyn Port>, source: String, repeats: bool) {
    RUNNING.set(Some(Running {
        port,
        source,
        repeats,
        paused: false,
        max_reads: 0,
        max_output: 0,
        max_log_lines: 0,
        max_log_line: 0,
        reads: 0,
        log_lines: 0,
    }));
}

/// Starts a run's limits from zero usage.
pub(super) fn limit(limits: &Limits) {
    with(|running| {
        running.max_reads = limits.reads;
        running.max_output = limits.output_bytes;
        running.max_log_lines = limits.log_lines;
        running.max_log_line = limits.log_line_bytes;
        running.reads = 0;
        running.log_lines = 0;
    });
}

/// Whether the run has reported its end.
pub(super) fn paused() -> bool {
    RUNNING.with_borrow(|running| running.as_ref().is_some_and(|running| running.paused))
}

/// The next job of this process, after the check for leftover state.
pub(super) fn next_job() -> JobHead {
    let job = RUNNING.with_borrow_mut(|running| {
        let running = running.as_mut()?;
        running.paused = false;
        Some(running.port.next_job())
    });
    job.unwrap_or_else(|| leave())
}

/// Ends a process that makes no more runs.
pub(super) fn leave() -> ! {
    RUNNING.with_borrow_mut(|running| {
        if let Some(running) = running {
            running.port.leave();
        }
    });
    // SAFETY: ends the process immediately, so that no more of the module runs.
    unsafe { libc::_exit(0) }
}

/// Calls `use_it` with the run. There is none while the zygote evaluates the SDK or a template evaluates a module;
/// a template that needs one ends.
fn with<T>(use_it: impl FnOnce(&mut Running) -> T) -> Option<T> {
    RUNNING.with_borrow_mut(|running| match running {
        // Leftover work of a finished run tries to use an op.
        Some(running) if running.paused => running.port.leave(),
        Some(running) => Some(use_it(running)),
        None => {
            end_if_ahead();
            None
        }
    })
}

/// Runs `evaluate` in a template: anything in it that depends on the run ends the process.
pub(super) fn ahead<T>(evaluate: impl FnOnce() -> T) -> T {
    AHEAD.set(true);
    let result = evaluate();
    AHEAD.set(false);
    result
}

fn end_if_ahead() {
    if AHEAD.get() {
        // SAFETY: ends the process immediately, so that no more of the module runs. The host then creates a
        // template that leaves the evaluation to the runs.
        unsafe { libc::_exit(103) }
    }
}

/// Whether a promise was rejected without a handler so far.
pub(super) fn has_rejected() -> bool {
    REJECTED.with_borrow(|rejected| !rejected.is_empty())
}

/// Ends the run with `outcome`.
pub(super) fn end(outcome: Outcome) {
    with(|running| running.port.end(outcome));
}

pub(super) fn end_threw(message: String, position: Option<(u32, u32)>) {
    if let Some(outcome) = with(|running| threw(&running.source, message, position)) {
        end(outcome);
    }
}

/// An exception at this position of the code that `source` compiles to.
pub(super) fn threw(source: &str, message: String, position: Option<(u32, u32)>) -> Outcome {
    let line = position.and_then(|(line, column)| compile::original_line(source, line, column));
    Outcome::Threw { message: cut(message, 2_000), line }
}

/// The next answer of a read, in the order of the requests; `None` when no read is pending.
pub(super) fn next_answer() -> Option<crate::engine::Answer> {
    with(|running| running.port.next_answer()).flatten()
}

/// Shortens a text to `limit` bytes, including the dots that mark the omission.
fn cut(mut text: String, limit: usize) -> String {
    const DOTS: &str = "...";
    if text.len() > limit {
        let most = limit.saturating_sub(DOTS.len());
        let end = (0..=most).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
        text.truncate(end);
        text.push_str(DOTS.get(..limit).unwrap_or(DOTS));
    }
    text
}

fn reply(answer: Result<String, String>) -> String {
    match answer {
        Ok(text) => format!("={text}"),
        Err(text) => format!("!{text}"),
    }
}

#[op2]
#[string]
fn op_parse_abi(#[string] signatures: String) -> String {
    reply(abi::parse(&signatures))
}

#[op2]
#[string]
fn op_parse_parameters(#[string] lists: String) -> String {
    reply(abi::parse_parameters(&lists))
}

#[op2]
#[string]
fn op_encode_function(#[string] item: String, #[string] args: String) -> String {
    reply(abi::encode_function(&item, &args))
}

#[op2]
#[string]
fn op_encode_params(#[string] parameters: String, #[string] args: String) -> String {
    reply(abi::encode_params(&parameters, &args))
}

#[op2]
#[string]
fn op_decode_params(#[string] parameters: String, #[string] data: String) -> String {
    reply(abi::decode_params(&parameters, &data))
}

#[op2]
#[string]
fn op_encode_packed(#[string] types: String, #[string] args: String) -> String {
    reply(abi::encode_packed(&types, &args))
}

#[op2]
#[string]
fn op_hash_typed_data(#[string] data: String) -> String {
    reply(abi::hash_typed_data(&data))
}

#[op2]
#[string]
fn op_hash_text(#[string] text: String) -> String {
    reply(abi::hash_text(&text))
}

#[op2]
#[string]
fn op_keccak256(#[string] data: String) -> String {
    reply(abi::keccak(&data))
}

#[op2]
#[string]
fn op_checksum(#[string] address: String, #[string] chain: String) -> String {
    reply(abi::checksum(&address, &chain))
}

#[op2]
#[string]
fn op_create_address(#[string] from: String, #[string] nonce: String) -> String {
    reply(abi::create_address(&from, &nonce))
}

#[op2]
#[string]
fn op_create2_address(#[string] from: String, #[string] salt: String, #[string] code_hash: String) -> String {
    reply(abi::create2_address(&from, &salt, &code_hash))
}

#[op2]
#[string]
fn op_utf8_to_hex(#[string] text: String) -> String {
    reply(abi::utf8_to_hex(&text))
}

#[op2]
#[string]
fn op_hex_to_utf8(#[string] data: String) -> String {
    reply(abi::hex_to_utf8(&data))
}

#[op2]
#[string]
fn op_normalize_name(#[string] name: String) -> String {
    reply(ens::normalize(&name))
}

#[op2(fast)]
fn op_log(#[string] line: String) {
    with(|running| {
        if running.log_lines < running.max_log_lines {
            running.log_lines += 1;
            let line = cut(line, running.max_log_line as usize);
            running.port.log(&line);
        }
    });
}

/// Requests a read; returns its number.
#[op2(fast)]
fn op_chain_read(#[string] chain: String, #[string] method: String, #[string] params: String) -> u32 {
    let Ok(chain_id) = chain.parse::<u64>() else {
        end(Outcome::BadOutput { message: format!("chain {chain} is not a chain id") });
        return 0;
    };
    with(|running| {
        if running.reads >= running.max_reads {
            running.port.end(Outcome::TooManyReads);
        }
        running.reads += 1;
        running.port.read(chain_id, &method, &params);
        running.reads - 1
    })
    .unwrap_or(0)
}

/// Called by functions whose result depends on the run.
#[op2(fast)]
fn op_of_the_run() {
    end_if_ahead();
    observed::report();
}

/// The run ended without an exception.
#[op2(fast)]
fn op_end(scope: &mut v8::PinScope<'_, '_>, #[string] kind: String, #[string] detail: String) {
    end_if_rejected(scope);
    let outcome = match kind.as_str() {
        "nothing" => Outcome::NothingToDo,
        "discard" => Outcome::Calls(Vec::new()),
        "too_large" => Outcome::OutputTooLarge,
        "unsupported_chain" => match detail.parse() {
            Ok(id) => Outcome::UnsupportedChain { id },
            Err(_) => Outcome::BadOutput { message: format!("{detail} is not a chain id") },
        },
        "calls" => calls(&detail).unwrap_or_else(|message| Outcome::BadOutput { message }),
        _ => Outcome::BadOutput { message: cut(detail, 2_000) },
    };
    let plain = matches!(outcome, Outcome::Calls(_) | Outcome::NothingToDo);
    let over = state::idle(scope);
    with(|running| {
        if outcome == Outcome::NothingToDo && !observed::slot() {
            running.port.reads_only();
        }
        if !plain || !running.repeats {
            running.port.end(outcome);
        }
        running.port.pause(outcome, over);
        running.paused = true;
    });
}

#[op2(fast)]
fn op_threw(scope: &mut v8::PinScope<'_, '_>, error: v8::Local<'_, v8::Value>, #[string] message: String) {
    let position = lines::position_of(scope, error);
    end_threw(message, position);
}

fn calls(detail: &str) -> Result<Outcome, String> {
    let unreadable = || "the calls cannot be read".to_string();
    let list: Vec<(String, String, String)> = serde_json::from_str(detail).map_err(|_| unreadable())?;
    let limit = with(|running| running.max_output).unwrap_or(0) as usize;
    // Two hex digits are one byte; the prefix counts nothing.
    if list.iter().map(|(_, _, data)| 52 + data.len().saturating_sub(2) / 2).sum::<usize>() > limit {
        return Ok(Outcome::OutputTooLarge);
    }
    if list.is_empty() {
        // An object that claimed to have elements, but had none.
        return Ok(Outcome::NothingToDo);
    }
    let mut calls = Vec::with_capacity(list.len());
    for (to, value, data) in list {
        calls.push(Call {
            to: to.parse::<alloy::primitives::Address>().map_err(|_| unreadable())?.into_array(),
            value: alloy::primitives::U256::from_str_radix(&value, 16).map_err(|_| unreadable())?.to_be_bytes(),
            data: hex::decode(data.trim_start_matches("0x")).map_err(|_| unreadable())?,
        });
    }
    Ok(Outcome::Calls(calls))
}

/// The engine reports every rejection without a handler, and every handler that was added later.
pub(super) extern "C" fn note_rejection(message: v8::PromiseRejectMessage) {
    v8::callback_scope!(unsafe scope, &message);
    let promise = message.get_promise();
    match message.get_event() {
        v8::PromiseRejectEvent::PromiseRejectWithNoHandler => {
            let value = message.get_value().unwrap_or_else(|| v8::undefined(scope).into());
            let entry = (v8::Global::new(scope, promise), v8::Global::new(scope, value));
            REJECTED.with_borrow_mut(|rejected| {
                if rejected.len() < MAX_REJECTED {
                    rejected.push(entry);
                }
            });
        }
        v8::PromiseRejectEvent::PromiseHandlerAddedAfterReject => {
            REJECTED.with_borrow_mut(|rejected| {
                rejected.retain(|(known, _)| v8::Local::new(scope, known) != promise);
            });
        }
        _ => {}
    }
}

/// An unhandled rejection is an error, even if `run` itself returned.
pub(super) fn end_if_rejected(scope: &mut v8::PinScope<'_, '_>) {
    let Some((_, value)) = REJECTED.with_borrow(|rejected| rejected.first().cloned()) else { return };
    let value = v8::Local::new(scope, value);
    let mut text = None;
    let mut position = None;
    if value.is_native_error()
        && let Ok(error) = v8::Local::<v8::Object>::try_from(value)
    {
        let property = |scope: &mut v8::PinScope<'_, '_>, name: &str| -> Option<String> {
            let name = v8::String::new(scope, name)?;
            let value = error.get(scope, name.into())?;
            value.is_string().then(|| value.to_rust_string_lossy(scope))
        };
        let _ = property(scope, "stack");
        text = property(scope, "message");
        position = lines::position_of(scope, value);
    } else if value.is_string() {
        text = Some(value.to_rust_string_lossy(scope));
    }
    let what = text.unwrap_or_else(|| "a value that is not an Error".to_string());
    end_threw(format!("a promise was rejected and nobody handled it: {what}"), position);
}

deno_core::extension!(
    ditto_ops,
    ops = [
        op_parse_abi,
        op_parse_parameters,
        op_encode_function,
        op_encode_params,
        op_decode_params,
        op_encode_packed,
        op_hash_typed_data,
        op_hash_text,
        op_keccak256,
        op_checksum,
        op_create_address,
        op_create2_address,
        op_utf8_to_hex,
        op_hex_to_utf8,
        op_normalize_name,
        op_log,
        op_chain_read,
        op_of_the_run,
        op_end,
        op_threw,
    ],
);

pub(super) fn extension() -> deno_core::Extension {
    ditto_ops::init()
}
