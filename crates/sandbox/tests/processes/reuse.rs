//! A process whose run left no state behind makes the next run of the same code, and the result does not show it.

use std::sync::{Arc, mpsc};

use ditto_sandbox::{Job, Limits, Outcome, ReadAnswer, Report, Sandbox, SandboxConfig};

use crate::{alone, support::*, templates, waits_to_fork};

const SPARED: &str = "ditto_sandbox_forks_spared_total";

/// Modules whose runs leave nothing behind, whatever they hold.
const CLEAN: [&str; 7] = [
    "export default { run(ctx) { ctx.log(ctx.occurrence, ctx.timestamp, Date.now(), Math.random()); } };",
    "import { defineWorkflow } from '@ditto/workflow'; import { encodeFunctionData, parseAbi } from 'viem';
     const abi = parseAbi(['function f(uint256 x)']), config = { floor: 10n ** 18n, list: [1, { a: 2 }], pattern: /a+/ };
     class Problem extends Error { constructor(text) { super(text); this.name = 'Problem'; } }
     const ensure = (ok) => { if (!ok) throw new Problem('no'); };
     export default defineWorkflow({ async run(ctx) {
       ensure(config.pattern.test('caat'));
       try { ensure(false); } catch (error) { ctx.log(`${error}`); }
       const number = await ctx.chain(31337).getBlockNumber();
       return [{ to: ctx.account, data: encodeFunctionData({ abi, functionName: 'f', args: [number + ctx.occurrence] }) }];
     } });",
    // TypeScript's additions to the language, and private class members.
    "enum Mood { Calm, Wild = 5, Name = 'x' } const WIDTHS: Record<number, number> = { [Mood.Calm]: 1, [Mood.Wild]: 4 };
     class Ring<T> { readonly #items: T[] = []; constructor(private readonly most: number) {}
       push(item: T): this { this.#items.push(item); if (this.#items.length > this.most) this.#items.shift(); return this; }
       *[Symbol.iterator](): Generator<T> { yield* this.#items; } }
     export default { run(ctx) { const ring = new Ring<unknown>(2); for (const item of [1, Mood.Name, ctx.occurrence]) ring.push(item);
       ctx.log(Mood[5], WIDTHS[Mood.Wild], ...ring); } };",
    // A run may change its own objects.
    "export default { async run(ctx) { const seen = new Map(); seen.set(1, [ctx]); seen.get(1).push(seen); ctx.log(seen.size); } };",
    // Work that it does not wait for but that ends.
    "const nothing = async () => { for (let i = 0; i < 9; i++) await null; }; export default { run() { nothing(); } };",
    "const state = { n: 0 }; export default { run(ctx) { state.n++; ctx.log(state.n); state.n--; } };",
    "export default { async run(ctx) { await Promise.all([1, 2].map(() => ctx.chain(31337).getBlockNumber())); } };",
];

/// Modules that leave something behind for the next run, in every possible place.
const LEAVING: [&str; 31] = [
    "import { fromHex } from 'viem'; const b = fromHex('0x00', 'bytes'); export default { run(ctx) { ctx.log(b.buffer.kept); b.buffer.kept = 1; } };",
    "const table = [1, 2, 3]; export default { run(ctx) { ctx.log(table.length); table.length = 0; } };",
    "let n = 0; export default { run(ctx) { ctx.log(++n); } };",
    "const list = []; export default { run(ctx) { ctx.log(list.push(1)); } };",
    "const state = { deep: { n: 0 } }; export default { run(ctx) { ctx.log(state.deep.n++); } };",
    "function f() {} export default { run(ctx) { ctx.log(f.n); f.n = 1; } };",
    "function f() {} export default { run(ctx) { ctx.log(`${f}`); f = 1; } };",
    "function f() {} export default { run(ctx) { ctx.log(f.prototype.n); f.prototype.n = 1; } };",
    "const w = { n: 0, run(ctx) { ctx.log(this.n++, w.run.n); w.run.n = 2; } }; export default w;",
    "export default { run(ctx) { ctx.log(typeof globalThis.kept); globalThis.kept = 1; } };",
    "export default { run(ctx) { ctx.log(`${{}}`); Object.prototype.toString = () => 'kept'; } };",
    "export default { run(ctx) { ctx.log(`${new TypeError('x')}`); TypeError.prototype.name = 'Kept'; } };",
    "export default { run(ctx) { ctx.log(delete Error.prototype.message); } };",
    "export default { run(ctx) { Object.setPrototypeOf(globalThis, { kept: 1 }); ctx.log(1); } };",
    "const all = /a/g; export default { run(ctx) { ctx.log(all.test('aa'), all.lastIndex); } };",
    "const o = { n: 0 }; export default { run(ctx) { ctx.log(Object.isFrozen(o)); Object.freeze(o); } };",
    "const o = { n: 0, m: 0 }; export default { run(ctx) { ctx.log(Object.getOwnPropertyDescriptor(o, 'n').writable); Object.defineProperty(o, 'n', { writable: false }); } };",
    "const o = {}; export default { run(ctx) { ctx.log(o.kept); Object.setPrototypeOf(o, { kept: 1 }); } };",
    "const o = {}; export default { run(ctx) { const key = Symbol.iterator; ctx.log(key in o); o[key] = 1; } };",
    "class Point { x = 1; get y() { return 2; } } export default { run(ctx) { ctx.log(new Point().z); Point.prototype.z = 1; } };",
    "enum Mood { Calm } export default { run(ctx) { ctx.log(Mood[0]); Mood[0] = 'kept'; } };",
    "class Ring { *[Symbol.iterator]() {} } export default { run(ctx) { const each = Ring.prototype[Symbol.iterator]; ctx.log(each.prototype.n); each.prototype.n = 1; } };",
    "const all = []; class Ring { #n = 0; next() { return this.#n++; } } export default { run(ctx) { all[0] ??= new Ring(); ctx.log(all[0].next()); } };",
    // Private methods are objects, too, and a private field can mark any object.
    "class Ring { #next() {} kept() { const was = this.#next.n; this.#next.n = 1; return was; } } export default { run(ctx) { ctx.log(new Ring().kept()); } };",
    "const o = {}; class Same { constructor(o) { return o; } } class Mark extends Same { #n = 1; marks(o) { return #n in o; } }
     export default { run(ctx) { ctx.log(Mark.prototype.marks(o)); new Mark(o); } };",
    // Changes after the end of the run.
    "const o = { n: 0 }; export default { run(ctx) { ctx.log(o.n); Promise.resolve().then(() => null).then(() => null).then(() => null).then(() => { o.n++; }); } };",
    "export default { run(ctx) { (async () => { for (;;) await null; })(); ctx.log(1); } };",
    "export default { run(ctx) { (async () => { for (let i = 0; i < 20; i++) await null; ctx.log('late'); })(); ctx.log(1); } };",
    "export default { run(ctx) { ctx.chain(31337).getBlockNumber(); ctx.log(1); } };",
    // State that cannot be inspected gets a new process for every run.
    "const next = (() => { let n = 0; return () => n++; })(); export default { run(ctx) { ctx.log(next()); } };",
    "const seen = new Map(); export default { run(ctx) { ctx.log(seen.size); seen.set(seen.size, 1); } };",
];

/// Places that cannot be changed at all.
const LOCKED: &str = "import { parseAbi, keccak256 } from 'viem';
const abi = parseAbi(['function f(uint256 x)']);
const places = () => [Math.max, [].map, keccak256, parseAbi, console.log, Date.now, abi, abi[0].inputs,
  Object.getOwnPropertyDescriptor(Map.prototype, 'size').get, Object.getPrototypeOf(Iterator.from({ next() {} })), RegExp.prototype.exec,
  Array.prototype[Symbol.unscopables], Iterator.concat ? Object.getPrototypeOf(Iterator.concat()) : Math];
export default { run(ctx) {
  ctx.log(places().map((place) => { const was = place.kept; try { place.kept = 1; return `${was}`; } catch (error) { return `${was} ${error.name}`; } }).join());
  ctx.log(typeof /a/.compile);
} };";

fn started(config: SandboxConfig) -> Sandbox {
    Sandbox::start(SandboxConfig { limits: Limits { wall_ms: 20_000, ..Limits::default() }, ..config }).unwrap()
}

fn run(sandbox: &Sandbox, job: &Job) -> Report {
    sandbox.run_blocking(job.clone(), always("\"0x7\""))
}

/// The same code for another occurrence, with another time and seed.
fn nth_job(code: &str, number: u8) -> Job {
    let mut job = job(code);
    job.limits.wall_ms = 20_000;
    job.input.occurrence = number.to_string();
    job.input.timestamp_ms += u64::from(number) * 1_000;
    job.input.seed = [number; 32];
    job
}

/// Runs the code repeatedly, compares each run with one in a fresh process, and counts the forks that were saved.
fn compared(reusing: &Sandbox, plain: &Sandbox, code: &str) -> u32 {
    let observable = |report: Report| (report.outcome, report.logs, report.reads);
    let compare = |number| {
        let job = nth_job(code, number);
        assert_eq!(observable(run(reusing, &job)), observable(run(plain, &job)), "run {number} of {code}");
    };
    let (before, others) = (measured(SPARED), templates());
    // The first runs compile for themselves, and the second one creates the template. Only its forks can make further runs.
    (0..2).for_each(compare);
    wait_until(|| templates().into_iter().any(|pid| !others.contains(&pid) && waits_to_fork(pid)));
    (2..10).for_each(compare);
    (measured(SPARED) - before) as u32
}

#[test]
fn runs_in_a_reused_process_equal_runs_in_fresh_ones() {
    let _alone = alone();
    let plain = started(SandboxConfig { templates_bytes: 0, ..config(1) });
    let reusing = started(config(1));
    let before = measured("ditto_sandbox_forks_spared_total");
    for code in CLEAN.into_iter().chain([LOCKED]) {
        assert!(compared(&reusing, &plain, code) > 0, "no process was reused: {code}");
    }
    for code in LEAVING {
        assert_eq!(compared(&reusing, &plain, code), 0, "a process was reused although it kept state: {code}");
    }
    assert!(measured("ditto_sandbox_forks_spared_total") > before);
}

#[test]
fn runs_that_wait_together_leave_their_processes_to_the_next_ones() {
    const TOGETHER: u8 = 40;
    let _alone = alone();
    let reusing = started(config(1));
    let code = "export default { async run(ctx) { await ctx.chain(31337).getBlockNumber(); } };";
    let others = templates();
    (0..2).for_each(|number| drop(run(&reusing, &nth_job(code, number))));
    wait_until(|| templates().into_iter().any(|pid| !others.contains(&pid) && waits_to_fork(pid)));
    let spared_together = || {
        let (before, held, (sender, ended)) = (measured(SPARED), Arc::new(Held::default()), mpsc::channel());
        for number in 0..TOGETHER {
            let sender = sender.clone();
            let done = Box::new(move |report: Report| sender.send(report.outcome).unwrap());
            reusing.submit(nth_job(code, number), held.clone(), done).unwrap();
        }
        wait_until(|| held.0.lock().unwrap().len() == usize::from(TOGETHER));
        held.0.lock().unwrap().drain(..).for_each(|(_, reply)| reply.answer(ReadAnswer::Ok("\"0x1\"".into())));
        assert!(ended.iter().take(TOGETHER.into()).all(|outcome| outcome == Outcome::NothingToDo));
        measured(SPARED) - before
    };
    // A busy machine may end some whose check takes too long.
    let most = (0..5).map(|_| spared_together()).fold(0.0, f64::max);
    assert!(most > f64::from(TOGETHER / 2), "{most} of {TOGETHER} needed no fork");
}

#[test]
fn resources_of_earlier_runs_do_not_count_against_the_next() {
    let _alone = alone();
    let reusing = started(config(1));
    // Objects that refer to each other stay until the next collection: 4 MiB of each run, for 24 runs.
    let code = "export default { run(ctx) { const all = []; for (let i = 0; i < 64; i++) all.push({ all, block: new Uint8Array(1 << 16).fill(1) }); ctx.log(all.length); } };";
    for number in 0..60 {
        let mut job = nth_job(code, number);
        job.limits.memory_bytes = 24 << 20;
        let report = run(&reusing, &job);
        assert_eq!((report.outcome, report.logs), (Outcome::NothingToDo, vec!["64".to_string()]), "run {number}");
    }
    // Every run reports its own processor time.
    let idle = "export default { run(ctx) { ctx.log(1); } };";
    let busy = (0..30).map(|number| run(&reusing, &nth_job(idle, number)).cpu).max().unwrap();
    let heavy = run(
        &reusing,
        &nth_job("let s = 0; for (let i = 0; i < 3_000_000; i++) s += i % 7; export default { run() {} };", 0),
    )
    .cpu;
    assert!(busy < heavy, "{busy:?} of a run that does nothing, {heavy:?} of one that does much");
}
