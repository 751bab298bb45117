//! Explains to the author how a run ended: what happened, where, and what to do about it.

use std::ops::Range;
use std::time::Duration;

use ditto_host::counted;
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{LOG_RANGE_BLOCKS, ReadAnswer};

use crate::dry_run::bad_address;
use crate::lint;
use crate::lint::location;
use crate::model::bundle::libraries;
use crate::model::foreign_packages;
use crate::model::recorder::RecordedRead;
use crate::model::units::{bytes, grouped, millis};
use crate::system::compile_module;

/// Advice for a library that uses a global which a run does not have.
const LIBRARY_ADVICE: &str = "A run has nothing of a browser or Node. Import only the package's modules that work without it, \
                              or copy the functions that you need.";

/// Facts about a run besides its outcome.
pub(crate) struct Facts<'a> {
    /// The TypeScript code.
    pub code: &'a str,
    /// The value of `ctx.args`.
    pub args: &'a serde_json::Map<String, serde_json::Value>,
    pub limits: &'a Limits,
    /// Duration of the run.
    pub wall: Duration,
    /// The run's reads.
    pub reads: &'a [RecordedRead],
    /// Errors outside the run, such as an endpoint that did not answer.
    pub notes: &'a [String],
}

/// An explanation of how a run ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Explanation {
    /// A one-sentence summary.
    pub headline: String,
    /// The line in the author's file.
    pub line: Option<u32>,
    /// The columns of the line, in characters from 0; `None` for the whole line.
    pub columns: Option<Range<usize>>,
    pub advice: String,
}

/// Explains an outcome; `None` when the run succeeded.
#[must_use]
pub(crate) fn explain(outcome: &Outcome, facts: &Facts<'_>) -> Option<Explanation> {
    let limits = facts.limits;
    if let Outcome::Threw { message, .. } | Outcome::BadOutput { message } = outcome
        && let Some(advice) = bad_address::advice(message, facts.args)
    {
        // The code is right, so no line of it is shown.
        return Some(Explanation { headline: message.clone(), line: None, columns: None, advice });
    }
    let (headline, line, advice) = match outcome {
        Outcome::Calls(_) | Outcome::NothingToDo => return None,
        Outcome::Threw { message, line: Some(line) }
            if message.contains("is not defined")
                && let Some(package) = libraries::at_line(facts.code, *line) =>
        {
            (format!("{message}, and {package} needs it"), Some(*line), LIBRARY_ADVICE.to_owned())
        }
        Outcome::Threw { message, line, .. } => {
            let text = line.and_then(|line| line_text(facts.code, line));
            let may_be_promise = message.starts_with("TypeError") || message.contains("[object Promise]");
            let unawaited = match *line {
                Some(line) if may_be_promise => lint::code::unawaited_in(facts.code, line),
                _ => None,
            };
            let advice = unawaited.unwrap_or_else(|| exception_advice(message, text.unwrap_or_default(), facts));
            (message.clone(), *line, advice)
        }
        Outcome::TimedOut => (
            format!("The run did not end within {} ms and was stopped.", grouped(limits.wall_ms)),
            None,
            timeout_advice(facts),
        ),
        Outcome::OutOfMemory => (
            format!("The run needed more than {} of memory.", bytes(limits.memory_bytes)),
            None,
            "Keep less at once: read ranges in pieces, do not build large arrays or strings. An endless loop that \
             appends to something ends like this, too."
                .into(),
        ),
        Outcome::TooManyReads => (
            format!("The run asked for more than {} reads.", limits.reads),
            None,
            "Fetch more with each read: a view function that returns several values, or a contract that gathers them. \
             Reads in a loop should end at a fixed number."
                .into(),
        ),
        Outcome::OutputTooLarge => (
            format!("The run returned more than {} of calls.", bytes(limits.output_bytes.into())),
            None,
            "Do the work in several runs: do a part now, and the rest when it is due again.".into(),
        ),
        Outcome::CodeTooLarge => explain_size(facts),
        Outcome::ForbiddenImport { specifier } => (
            format!("{specifier:?} cannot be imported."),
            line_with(facts.code, specifier),
            foreign_packages::instead_of(specifier)
                .unwrap_or(
                    "What is published is one file. It imports \"@ditto/workflow\" and \"viem\", and `build` puts into it what it \
                     imports of yours (`./lib`) and of installed libraries, by `import` at the top. Install a library with `npm install`.",
                )
                .into(),
        ),
        Outcome::UnsupportedChain { id } => (
            format!("Chain {id} is not one that the run may read."),
            line_with(facts.code, &id.to_string()),
            format!(
                "If the network's operators follow chain {id}, add a table [chains.{id}] with its `rpc` to workflow.toml \
                 (or give `--rpc {id}=URL`). If they do not, every run would end like this."
            ),
        ),
        Outcome::ReadFailed => explain_failed_read(facts),
        Outcome::BadOutput { message } if message.starts_with("state") => (
            format!("The state cannot be saved: {message}"),
            None,
            "Keep only what later runs need: numbers, bigints, strings, booleans, arrays and plain objects.".into(),
        ),
        Outcome::BadOutput { message } if message.starts_with("a read's") => (
            format!("A read is too large: {message}"),
            None,
            "Divide its calls into several reads, and start them together with `Promise.all`.".into(),
        ),
        Outcome::BadOutput { message } => (
            format!("The value that `run` returned is not a list of calls: {message}"),
            None,
            "Return `[{ to, value, data }]` with `to` an address, `value` a bigint of wei and `data` 0x-hexadecimal \
             (both may be left out), or return nothing. `{ calls, state }` needs `state = true` in workflow.toml."
                .into(),
        ),
        Outcome::Crashed => (
            "The sandbox process died.".into(),
            None,
            "The cause is this machine or a bug in Ditto, unless your code allocates memory faster than it can \
             be counted. `ditto-operator doctor` says whether the sandbox works here."
                .into(),
        ),
    };
    let columns = line.and_then(|line| location::columns(outcome, line_text(facts.code, line)?));
    Some(Explanation { headline, line, columns, advice })
}

/// A line of the code, from 1.
fn line_text(code: &str, line: u32) -> Option<&str> {
    code.lines().nth((line as usize).checked_sub(1)?)
}

/// Advice for an uncaught exception. `text` is the line that threw.
fn exception_advice(message: &str, text: &str, facts: &Facts<'_>) -> String {
    let wording = message.to_lowercase();
    if wording.contains("bigint") && text.contains("JSON.stringify") {
        return "JSON has no bigint: write `JSON.stringify(value, (_, v) => (typeof v === \"bigint\" ? v.toString() : v))`.".into();
    }
    // The engine's message for `undefined` and `null`.
    if message.ends_with("cannot convert to BigInt") {
        return "BigInt(…) was given `undefined` or `null`: is the name right, and is it set under [args] in workflow.toml?"
            .into();
    }
    if wording.contains("bigint") && message.starts_with("TypeError") {
        return "A bigint and a number do not mix: write `2n` for 2, or make one of the other with BigInt(…) or Number(…).".into();
    }
    if wording.contains("call stack size") {
        return "A function calls itself endlessly or too deeply: use a loop instead.".into();
    }
    if message.starts_with("ReadRefused") && text.contains("getLogs") {
        return format!(
            "getLogs takes {} blocks at a time, and none after the run's own: `fromBlock` and `toBlock` are bigints of such blocks. \
             Ask for longer ranges in parts; {} reads are allowed.",
            grouped(LOG_RANGE_BLOCKS),
            facts.limits.reads
        );
    }
    let compiled = compile_module(facts.code, facts.limits.code_nesting);
    // Besides wrong syntax, the compiler throws only for an imported name that does not exist.
    if matches!(compiled, Err(Outcome::Threw { .. })) && !message.starts_with("SyntaxError") {
        return "Operators provide a part of viem; the types in sdk/viem.d.ts list all of it.".into();
    }
    // The engine also throws a SyntaxError when these two functions cannot parse their argument.
    if message.starts_with("SyntaxError") && compiled.is_ok() {
        return "The code itself is right: BigInt(…) or JSON.parse(…) was given a text that it cannot read. BigInt takes whole \
                numbers in digits, such as \"1000\"; an amount with a point is read by parseEther or parseUnits of viem. \
                `ctx.args` is parsed already."
            .into();
    }
    if message.ends_with("is not a function") {
        return "Is the name right, and is it in scope here? The types in sdk/ list what `ctx`, a chain and viem have."
            .into();
    }
    if message.starts_with("SyntaxError") && wording.contains("'return' statement") {
        return "The code of a run belongs in a function: `export default defineWorkflow({ async run(ctx) { … } })`."
            .into();
    }
    if message.starts_with("SyntaxError") {
        return "The code does not compile: correct the line.".into();
    }
    if message.starts_with("CallReverted") {
        return "A contract that was read reverted. If that is to be expected, catch it: \
                `try { … } catch (e) { if (e.name !== \"CallReverted\") throw e; … }`. If not, is the address right, on this \
                chain and at this block?"
            .into();
    }
    if message.contains("is not defined") {
        return "A run has JavaScript, @ditto/workflow and viem, and nothing of a browser or Node: no fetch, process, \
                setTimeout or require. Data from an API arrives as signed values (docs/workflows/scripts.md)."
            .into();
    }
    if facts.reads.iter().any(is_empty_call) {
        return "A call returned nothing. Is the address right, on this chain and at this block? If it is, the function has \
                no result, like USDT's `transfer` and `approve`: use an ABI without `returns`."
            .into();
    }
    // No line of `run` threw, so it did not start or did not end.
    if text.is_empty() || (text.contains("defineWorkflow(") && !text.contains("defineWorkflow({")) {
        return "The file must end with `export default defineWorkflow({ async run(ctx) { … } })`, and `run` must return. \
                Await only promises that settle, such as reads; there are no timers and no network."
            .into();
    }
    if (message.starts_with("TypeError") || message.contains("convert")) && text.contains("args") {
        return "Is everything that the code takes from `ctx.args` under [args] in workflow.toml, and of the right type? \
                Large numbers are written as strings there, and made with BigInt(…) here."
            .into();
    }
    if message.starts_with("TypeError") {
        return "Is each value on this line what the code takes it for? `ctx.log(typeof value, value)` shows one."
            .into();
    }
    "The exception was not caught. Operators refuse an occurrence whose run throws, so return nothing when there is nothing to do."
        .into()
}

fn is_empty_call(read: &RecordedRead) -> bool {
    read.request.method == "eth_call" && matches!(&read.answer, Some(ReadAnswer::Ok(json)) if json == "\"0x\"")
}

fn timeout_advice(facts: &Facts<'_>) -> String {
    let reading: Duration = facts.reads.iter().map(|read| read.took).sum();
    let waiting = facts.reads.iter().filter(|read| read.answer.is_none()).count();
    if waiting > 0 {
        return format!(
            "{} had no answer yet: the endpoint is slow, or does not answer. Try a nearer one with `--rpc`. Reads that do \
             not depend on each other go out together with `await Promise.all([…])`.",
            counted(waiting, "read")
        );
    }
    if reading * 2 > facts.wall {
        return format!(
            "Reads took {} of it. Those that do not depend on each other go out together with `await Promise.all([…])`.",
            millis(reading)
        );
    }
    "The code itself takes that long. Look for a loop that does not end, or does much more than it should; the chain's \
     reads took no time worth mentioning."
        .into()
}

/// The headline, line and advice for code that is too large.
fn explain_size(facts: &Facts<'_>) -> (String, Option<u32>, String) {
    let size = facts.code.len() as u64;
    let limit = u64::from(facts.limits.code_bytes);
    if size > limit {
        let headline = format!("The code has {}, {} are allowed.", bytes(size), bytes(limit));
        return (headline, None, "Take out what is not needed; tables of data are better read from a contract.".into());
    }
    let headline = format!("The code nests deeper than {} brackets.", facts.limits.code_nesting);
    (headline, None, "Write very long expressions and nested literals as several statements.".into())
}

/// The headline, line and advice for a failed read.
fn explain_failed_read(facts: &Facts<'_>) -> (String, Option<u32>, String) {
    let failed = facts.reads.iter().find(|read| matches!(read.answer, Some(ReadAnswer::Failed)));
    let what = failed.map_or_else(String::new, |read| {
        let params: String = read.request.params.chars().take(200).collect();
        format!(" {} {params}", read.request.method)
    });
    let headline = format!("A read of chain {} failed:{what}", failed.map_or(0, |read| read.request.chain_id));
    let text = facts.notes.join("; ");
    // Messages of Ethereum clients for a block whose state was pruned.
    let pruned = ["missing trie node", "header not found", "state not available", "pruned", "historical state"];
    let advice = if pruned.iter().any(|words| text.contains(words)) {
        format!(
            "The endpoint does not keep the state of that block ({text}). Choose a newer one, or an archive endpoint with `--rpc`."
        )
    } else if text.is_empty() {
        format!(
            "The endpoint gave no usable answer, or one of more than {}.",
            bytes(facts.limits.read_answer_bytes.into())
        )
    } else {
        format!("The endpoint said: {text}")
    };
    (headline, None, advice)
}

/// The first line that contains the text.
fn line_with(code: &str, text: &str) -> Option<u32> {
    code.lines().position(|line| line.contains(text)).and_then(|index| u32::try_from(index + 1).ok())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use ditto_sandbox::ReadRequest;

    use super::*;

    const CODE: &str = "import { a } from \"./a.ts\";\nexport default {};\n";

    fn explanation_of(outcome: &Outcome, reads: &[RecordedRead], notes: &[String]) -> Explanation {
        let limits = Limits::default();
        let wall = Duration::from_millis(100);
        let args = serde_json::Map::new();
        explain(outcome, &Facts { code: CODE, args: &args, limits: &limits, wall, reads, notes }).unwrap()
    }

    fn read(answer: Option<ReadAnswer>, ms: u64) -> RecordedRead {
        let request = ReadRequest { chain_id: 7, method: "eth_getCode".into(), params: "[\"0x01\"]".into() };
        RecordedRead { request, answer, took: Duration::from_millis(ms) }
    }

    #[test]
    fn every_outcome_has_a_summary_and_advice() {
        let all = [
            Outcome::TimedOut,
            Outcome::OutOfMemory,
            Outcome::TooManyReads,
            Outcome::OutputTooLarge,
            Outcome::CodeTooLarge,
            Outcome::ForbiddenImport { specifier: "./a.ts".into() },
            Outcome::UnsupportedChain { id: 10 },
            Outcome::ReadFailed,
            Outcome::BadOutput { message: "calls[0].to: 5 is not an address".into() },
            Outcome::Crashed,
        ];
        for outcome in all {
            let explanation = explanation_of(&outcome, &[], &[]);
            assert!(explanation.headline.len() > 10 && explanation.advice.len() > 30, "{outcome:?}: {explanation:?}");
        }
    }

    #[test]
    fn advice_follows_from_the_run_and_not_from_the_sandboxs_wording() {
        let threw = |line| Outcome::Threw { message: "Error: any wording".into(), line };
        let mut empty = read(Some(ReadAnswer::Ok("\"0x\"".into())), 1);
        empty.request.method = "eth_call".into();
        assert!(explanation_of(&threw(Some(2)), &[empty], &[]).advice.contains("returned nothing"));
        assert!(explanation_of(&threw(Some(2)), &[], &[]).advice.contains("not caught"));
        assert!(explanation_of(&threw(None), &[], &[]).advice.contains("export default"));
    }

    #[test]
    fn the_location_is_found_if_the_engine_reports_none() {
        let explanation = explanation_of(&Outcome::ForbiddenImport { specifier: "./a.ts".into() }, &[], &[]);
        assert_eq!((explanation.line, explanation.columns), (Some(1), Some(18..26)));
    }

    #[test]
    fn a_runtime_parse_error_is_not_reported_as_a_syntax_error() {
        let advice = |message: &str, code: &str| {
            let limits = Limits::default();
            let wall = Duration::ZERO;
            let outcome = Outcome::Threw { message: message.into(), line: Some(1) };
            let args = serde_json::Map::new();
            explain(&outcome, &Facts { code, args: &args, limits: &limits, wall, reads: &[], notes: &[] })
                .unwrap()
                .advice
        };
        let good = "export default { run: (ctx) => BigInt(ctx.args.a) };\n";
        assert!(advice("SyntaxError: invalid BigInt literal", good).contains("whole numbers"));
        assert!(advice("SyntaxError: Unexpected token", "export default {").contains("does not compile"));
        let script = "SyntaxError: A 'return' statement can only be used within a function body.";
        assert!(advice(script, "return 5;\n").contains("async run(ctx)"));
        assert!(advice("TypeError: getPrice is not a function", good).contains("name right"));
        assert!(advice("TypeError: cannot convert to BigInt", good).contains("`undefined`"));
        assert!(advice("TypeError: cannot convert BigInt to number", "const a = 5n * 2;\n").contains("`2n` for 2"));
        let forgotten = "const half = ctx.chain(1).getBalance(a) / 2n;\n";
        assert!(advice("TypeError: Cannot mix BigInt and other types", forgotten).contains("without `await`"));
        assert!(!advice("TypeError: it is no number", "const a = f(1);\n").contains("[args]"));
        let bare = "TypeError: defineWorkflow: expected an object with a function `run`";
        assert!(
            advice(bare, "export default defineWorkflow(async (ctx) => []);\n").contains("{ async run(ctx) { … } }")
        );
    }

    #[test]
    fn a_package_that_needs_a_missing_global_is_named() {
        let headline = |sources: &str, line| {
            let code = format!(
                "// From npm: {sources}\nconst [a] = (() => {{\nvar b=new URL(c);\nreturn [b];\n}})();\n// workflow.ts\nnew URL(a);\n"
            );
            let outcome = Outcome::Threw { message: "URL is not defined".into(), line: Some(line) };
            let limits = Limits::default();
            let args = serde_json::Map::new();
            let facts =
                Facts { code: &code, args: &args, limits: &limits, wall: Duration::ZERO, reads: &[], notes: &[] };
            explain(&outcome, &facts).unwrap().headline
        };
        assert_eq!(headline("@some/sdk", 3), "URL is not defined, and the package @some/sdk needs it");
        assert_eq!(headline("a, b", 3), "URL is not defined, and one of the packages a, b needs it");
        assert_eq!(headline("@some/sdk", 7), "URL is not defined", "that line is the author's");
    }

    #[test]
    fn a_timeout_is_attributed_to_its_cause() {
        assert!(explanation_of(&Outcome::TimedOut, &[], &[]).advice.contains("code itself"));
        assert!(
            explanation_of(&Outcome::TimedOut, &[read(Some(ReadAnswer::Ok("1".into())), 90)], &[])
                .advice
                .contains("Reads took")
        );
        assert!(explanation_of(&Outcome::TimedOut, &[read(None, 0)], &[]).advice.contains("1 read had no answer"));
    }

    #[test]
    fn a_failed_read_reports_the_request_and_the_node_error() {
        let reads = [read(Some(ReadAnswer::Failed), 1)];
        let when_down = explanation_of(&Outcome::ReadFailed, &reads, &["no endpoint of chain 7 answered".into()]);
        assert!(when_down.headline.contains("chain 7") && when_down.headline.contains("eth_getCode"), "{when_down:?}");
        assert!(when_down.advice.contains("no endpoint of chain 7"), "{when_down:?}");
        let when_pruned =
            explanation_of(&Outcome::ReadFailed, &reads, &["node answered -32000: missing trie node".into()]);
        assert!(when_pruned.advice.contains("archive"), "{when_pruned:?}");
    }
}
