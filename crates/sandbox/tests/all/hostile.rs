//! Attacks that need more than a script and its outcome to judge. All others are in `corpus` (`hostile_corpus.rs`).

use ditto_sandbox::{Job, Outcome, Sandbox};

use crate::support::*;

/// A job whose `run` has this body.
fn body_for(additions: Additions, code: &str) -> Job {
    let job = body(code);
    Job { input: additions.input(job.input), ..job }
}

/// Runs the code, and checks that the next run is unaffected.
#[track_caller]
fn run(sandbox: &Sandbox, additions: Additions, code: &str) -> Outcome {
    let report = sandbox.run_blocking(body_for(additions, code), always("\"0x1\""));
    let after = sandbox.run_blocking(body_for(additions, "return [{ to: ctx.account }];"), none());
    assert_eq!(after.outcome.kind(), "calls", "{additions:?}, after {code}: {after:?}");
    report.outcome
}

#[test]
fn scripts_cannot_escape_the_sandbox() {
    Additions::ALL.into_iter().for_each(try_to_escape);
}

fn try_to_escape(additions: Additions) {
    let sandbox = sandbox(1);
    let code = "
        const found = [];
        const attempt = (name, f) => { try { const v = f(); if (v !== undefined) found.push(name + ': ' + typeof v); } catch {} };
        for (const name of ['Deno', '__bootstrap', '__ditto', 'WebAssembly', 'Atomics', 'SharedArrayBuffer', 'Intl', 'Temporal', 'gc',
            'ShadowRealm', 'eval', 'WeakRef', 'FinalizationRegistry', 'performance', 'setTimeout', 'setInterval', 'process', 'require',
            'fetch', 'queueMicrotask', 'navigator', 'structuredClone', 'crypto', 'DisposableStack']) {
          attempt(name, () => globalThis[name]);
        }
        const code = 'return globalThis';
        attempt('Function', () => Function(code)());
        attempt('new Function', () => new Function(code)());
        attempt('constructor', () => (() => {}).constructor(code)());
        attempt('async', () => (async () => {}).constructor(code)());
        attempt('generator', () => (function* () {}).constructor(code)().next());
        attempt('asyncgen', () => (async function* () {}).constructor(code)().next());
        attempt('class', () => Reflect.construct((class {}).constructor, [code]));
        attempt('bound', () => (function () {}).bind().constructor(code)());
        attempt('method', () => ctx.log.constructor(code)());
        attempt('proto', () => Object.getPrototypeOf(async () => {}).constructor(code)());
        attempt('date', () => Date.prototype.constructor === Date ? undefined : 1);
        attempt('date2', () => new Date().constructor === Date ? undefined : 1);
        attempt('datenow', () => (new (new Date().constructor)()).getTime() === 1700000000123 ? undefined : 1);
        attempt('stack', () => { try { null.x; } catch (e) { return e.stack.includes('at ') ? 1 : undefined; } });
        attempt('prepare', () => { Error.prepareStackTrace = (e, s) => s; const s = new Error('x').stack; return typeof s === 'string' ? undefined : s; });
        attempt('capture', () => Error.captureStackTrace);
        attempt('caller', () => { function f() { return f.caller; } return f() || undefined; });
        for (const name of Reflect.ownKeys(globalThis)) if (/^__/.test(String(name))) found.push(String(name));
        ctx.log(found.join());
        ctx.log(Object.getOwnPropertyNames(globalThis).sort().join());
    ";
    let report = sandbox.run_blocking(body_for(additions, code), none());
    assert_eq!(report.outcome, Outcome::NothingToDo, "{additions:?}: {report:?}");
    assert_eq!(report.logs[0], "", "{additions:?}: {:?}", report.logs);
    // Constructors at the top level, and changes to what the driver uses.
    for code in [
        "Array.isArray = () => false; JSON.stringify = () => 'x'; Object.freeze = null; Promise.prototype.then = null; return [{ to: ctx.account }];",
        "Array.prototype.map = null; Object.prototype.to = 'x'; String.prototype.toLowerCase = null; return [{ to: ctx.account }];",
        "Object.defineProperty(Object.prototype, '0', { get() { throw 1; } }); throw new Error('x');",
        "globalThis.Error = null; throw 1;",
        "delete globalThis.BigInt; return [{ to: ctx.account }];",
    ] {
        let outcome = run(&sandbox, additions, code);
        assert!(!outcome.trouble(), "{additions:?}, {code}: {outcome:?}");
    }
}

#[test]
fn deep_source_is_refused() {
    let sandbox = sandbox(1);
    // The repeated text before the middle, and the one after it.
    for (before, after) in [
        ("(", ")"),
        ("[", "]"),
        ("if(1)", ""),
        ("do ", ";while(0)"),
        ("x=>", ""),
        ("x=>({a:", "})"),
        ("(x)=>{return ", "}"),
        ("a=", ""),
        ("!", ""),
        ("1+", ""),
        ("void ", ""),
        ("new ", ""),
        ("", ".b"),
        ("", "[0]"),
        ("", "()"),
        ("", "``"),
        ("`${", "}`"),
        ("a?b:", ""),
        ("if(1)1;else ", ""),
        ("class A extends ", "{}"),
        ("class A{a=", "}"),
    ] {
        let source = |depth| format!("let a;{}a{}", before.repeat(depth), after.repeat(depth));
        assert_eq!(run(&sandbox, Additions::Without, &source(20_000)), Outcome::CodeTooLarge, "{before} {after}");
        // The deepest source that is accepted still leaves the compiler enough stack.
        let (mut passes, mut refused) = (1, 20_000);
        while refused - passes > 1 {
            let middle = (passes + refused) / 2;
            let outcome = sandbox.run_blocking(job(&source(middle)), none()).outcome;
            assert_ne!(outcome, Outcome::Crashed, "{before} {after}: {middle}");
            if outcome == Outcome::CodeTooLarge { refused = middle } else { passes = middle }
        }
        assert!(passes >= 100, "{before} {after}: {passes}");
    }
}
