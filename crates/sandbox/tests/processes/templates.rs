//! Repeated code runs from a template: the result does not show it, and no run is lost when a template dies.

use std::sync::{Arc, mpsc};

use ditto_sandbox::{Job, Limits, Outcome, ReadAnswer, Reads, Report, Sandbox, SandboxConfig};

use crate::{alone, children_of, support::*, templates, waits_to_fork};

fn kill(pid: u32) {
    // SAFETY: a process that this test's sandbox started.
    unsafe { libc::kill(pid as i32, libc::SIGKILL) };
}

fn started(config: SandboxConfig) -> Sandbox {
    Sandbox::start(SandboxConfig { limits: patient(), ..config }).unwrap()
}

/// Long enough for a busy machine.
fn patient() -> Limits {
    Limits { wall_ms: 20_000, ..Limits::default() }
}

fn run(sandbox: &Sandbox, job: &Job) -> Report {
    sandbox.run_blocking(
        Job { limits: Limits { wall_ms: 20_000, ..job.limits.clone() }, ..job.clone() },
        always("\"0x7\""),
    )
}

/// Submits a run, whose outcome is sent to `outcomes`.
fn submit(sandbox: &Sandbox, job: &Job, reads: Arc<dyn Reads>, outcomes: &mpsc::Sender<Outcome>) {
    let outcomes = outcomes.clone();
    let done = Box::new(move |report: Report| outcomes.send(report.outcome).unwrap());
    sandbox.submit(Job { limits: patient(), ..job.clone() }, reads, done).unwrap();
}

/// Runs the job until its template can take the next run.
fn warm(sandbox: &Sandbox, job: &Job) -> u32 {
    let before = templates();
    run(sandbox, job);
    run(sandbox, job);
    let mut made = None;
    wait_until(|| {
        // The template shows that it is ready by waiting in the kernel, and the host learns of this immediately.
        made = templates().into_iter().find(|pid| !before.contains(pid) && waits_to_fork(*pid));
        made.is_some()
    });
    run(sandbox, job);
    made.unwrap()
}

#[test]
fn a_run_from_a_template_equals_a_run_from_the_zygote() {
    let _alone = alone();
    let probes = [
        // The module's evaluation sees the time, random numbers and log of its run.
        "console.log('top', Date.now(), Math.random(), new Date().toISOString());\nlet n = 0;\nexport default { run(ctx) { ctx.log(++n, Math.random()); } };",
        "const made = [1, 2, 3].map((x) => x * Math.random());\nexport default { async run(ctx) { ctx.log(...made, await ctx.chain(31337).getBlockNumber()); return [{ to: ctx.account }]; } };",
        // Errors are the same, including their line.
        "\n\nthrow new TypeError('at the top');",
        "export default {\n  run() {\n    null.x;\n  },\n};",
        "let x = ;",
        "import fs from 'node:fs'; fs.x();",
        "import { nothing } from 'viem'; nothing();",
        "const a = 1; const a = 2;",
        "Promise.reject(new Error('lost'));\nexport default { run() {} };",
        "await null; globalThis.late = 1;\nexport default { run(ctx) { ctx.log(globalThis.late); } };",
        "await new Promise(() => {});",
        "const deep = () => deep();\nexport default { run() { deep(); } };",
        "const a = []; for (;;) a.push(new Array(1000).fill(1));",
    ];
    let sandbox = started(config(1));
    for probe in probes {
        let job = job(probe);
        let observable = |report: Report| (report.outcome, report.logs, report.reads);
        let first = observable(run(&sandbox, &job));
        for number in 2..8 {
            assert_eq!(observable(run(&sandbox, &job)), first, "run {number} of {probe}");
        }
    }
    // Another seed is another run, with or without a template.
    let mut job = job(probes[0]);
    let first = run(&sandbox, &job);
    job.input.seed = [9; 32];
    job.input.timestamp_ms += 1;
    assert_ne!(run(&sandbox, &job).logs, first.logs);
    assert!(!templates().is_empty(), "no run got a template");
}

/// Modules that do something when they are evaluated. A template evaluates a module in advance if no run can
/// notice, and each of these modules tries to notice.
const EVALUATED: [&str; 16] = [
    // No state of a run: every run has its own copy, however it was created.
    "const seen = new Map(), list = []; let n = 0;\nexport default { run(ctx) { n++; list.push(n); seen.set(n, list.length); ctx.log(n, list.length, seen.size, ctx.timestamp); } };",
    "class Point { static made = 0; constructor() { Point.made++; } }\nnew Point();\nexport default { run(ctx) { new Point(); ctx.log(Point.made); } };",
    "globalThis.kept = 1;\nexport default { run(ctx) { ctx.log(globalThis.kept++, Object.keys(globalThis).length); } };",
    // Time, randomness and the log, in every way that leads to them.
    "const at = Date.now();\nexport default { run(ctx) { ctx.log(at); } };",
    "const at = new Date();\nexport default { run(ctx) { ctx.log(at.getTime()); } };",
    "const at = Date();\nexport default { run(ctx) { ctx.log(at); } };",
    "class Mine extends Date {}\nconst at = new Mine();\nexport default { run(ctx) { ctx.log(+at); } };",
    "const at = Reflect.construct(Date, [], Array);\nexport default { run(ctx) { ctx.log(Date.prototype.getTime.call(at)); } };",
    "const { now } = Date, { random } = Math;\nlet x; try { x = [now(), random()]; } catch { x = 'caught'; }\nexport default { run(ctx) { ctx.log(x); } };",
    "const dice = [3, 1, 2].sort(() => Math.random() - 0.5);\nexport default { run(ctx) { ctx.log(dice); } };",
    "console.info('at the top');\nexport default { run(ctx) { ctx.log('in run'); } };",
    // After the evaluation and before the run.
    "let at; Promise.resolve().then(() => { at = [Date.now(), Math.random()]; console.log('then', at); });\nexport default { run(ctx) { ctx.log(at); } };",
    "let f = () => 'early'; Promise.resolve().then(() => { f = () => 'late'; });\nlet definition = { run(ctx) { ctx.log(f()); } };\nexport { definition as default };",
    "let definition = { run(ctx) { ctx.log('first'); } };\nPromise.resolve().then(() => { definition = { run(ctx) { ctx.log('second'); } }; });\nexport { definition as default };",
    // Evaluation that does not end normally.
    "let deep = 0; try { (function f() { deep++; f(); })(); } catch {}\nexport default { run(ctx) { ctx.log('survived'); } };",
    "let all = [], n = 0; try { for (; n < 24; n++) all.push(new Uint8Array(1 << 20)); } catch { n = -1; }\nexport default { run(ctx) { ctx.log(n, all.length); } };",
];

#[test]
fn a_run_cannot_detect_evaluation_in_the_template() {
    let _alone = alone();
    let plain = started(SandboxConfig { templates_bytes: 0, ..config(1) });
    let sandbox = started(config(1));
    let observable = |report: Report| (report.outcome, report.logs, report.reads);
    for probe in EVALUATED {
        let first = job(probe);
        let mut second = first.clone();
        second.input.seed = [9; 32];
        second.input.timestamp_ms += 86_400_000;
        warm(&sandbox, &first);
        for (number, job) in [&first, &second, &first, &second].into_iter().enumerate() {
            assert_eq!(observable(run(&sandbox, job)), observable(run(&plain, job)), "run {number} of {probe}");
        }
    }
}

#[test]
fn evaluation_in_the_template_costs_its_runs_nothing() {
    let _alone = alone();
    let sandbox = started(config(1));
    let heavy = job(
        "let sum = 0; for (let i = 0; i < 4_000_000; i++) sum += i % 7;\nexport default { run(ctx) { ctx.log(sum); } };",
    );
    let first = run(&sandbox, &heavy);
    warm(&sandbox, &heavy);
    let further = run(&sandbox, &heavy);
    assert_eq!((&further.outcome, &further.logs), (&first.outcome, &first.logs));
    // Processor time. The loop takes nearly all of it.
    assert!(further.cpu * 4 < first.cpu, "{:?} of a first run's {:?}", further.cpu, first.cpu);
}

#[test]
fn a_module_that_evaluates_for_ever_gets_a_template_that_does_not() {
    let _alone = alone();
    let sandbox = started(config(1));
    let endless = job("for (;;) {}");
    let short = Job { limits: Limits { wall_ms: 50, ..Limits::default() }, ..endless };
    let ends = || assert_eq!(sandbox.run_blocking(short.clone(), none()).outcome, Outcome::TimedOut);
    ends();
    ends();
    wait_until(|| templates().into_iter().any(waits_to_fork));
    ends();
    assert_eq!(run(&sandbox, &body("return;")).outcome, Outcome::NothingToDo);
}

#[test]
fn limits_of_a_job_hold_in_a_template() {
    let _alone = alone();
    let sandbox = started(config(1));
    let job = body("const a = []; for (let i = 0; i < 30; i++) a.push(new Uint8Array(1 << 20).fill(1));");
    warm(&sandbox, &job);
    let tight = Job { limits: Limits { memory_bytes: 24 << 20, ..Limits::default() }, ..job.clone() };
    assert_eq!(run(&sandbox, &tight).outcome, Outcome::OutOfMemory);
    assert_eq!(run(&sandbox, &job).outcome, Outcome::NothingToDo);
    let nested = body("return [[[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]].length ? null : null;");
    warm(&sandbox, &nested);
    let shallow = Job { limits: Limits { code_nesting: 16, ..Limits::default() }, ..nested.clone() };
    assert_eq!(run(&sandbox, &shallow).outcome, Outcome::CodeTooLarge);
    let short = Job { limits: Limits { code_bytes: 16, ..Limits::default() }, ..nested };
    assert_eq!(run(&sandbox, &short).outcome, Outcome::CodeTooLarge);
    let endless = body("for (;;) if (Math.random() < 0) break;");
    for _ in 0..4 {
        let limits = Limits { wall_ms: 50, ..Limits::default() };
        let report = sandbox.run_blocking(Job { limits, ..endless.clone() }, none());
        assert_eq!(report.outcome, Outcome::TimedOut);
    }
}

#[test]
fn a_template_is_confined_like_a_run() {
    let _alone = alone();
    let sandbox = started(config(1));
    let template = warm(&sandbox, &body("return;"));
    let status = std::fs::read_to_string(format!("/proc/{template}/status")).unwrap();
    for line in
        ["Threads:\t1", "NoNewPrivs:\t1", "Seccomp:\t2", "CapEff:\t0000000000000000", "CapPrm:\t0000000000000000"]
    {
        assert!(status.lines().any(|found| found == line), "{line} is not in {status}");
    }
    let limits = std::fs::read_to_string(format!("/proc/{template}/limits")).unwrap();
    let limit = |name: &str| {
        let line = limits.lines().find_map(|line| line.strip_prefix(name)).unwrap();
        line.split_whitespace().map(str::to_string).collect::<Vec<_>>()
    };
    assert_eq!(limit("Max open files")[..2], ["2", "2"]);
    assert_eq!(limit("Max core file size")[..2], ["0", "0"]);
    assert_eq!(limit("Max file size")[..2], ["0", "0"]);
    assert_ne!(limit("Max address space")[1], "unlimited");
    assert_eq!(std::fs::read_dir(format!("/proc/{template}/fd")).unwrap().count(), 1);
    // The template's runs are not its children, because the zygote reaps them.
    assert_eq!(children_of(template), [] as [u32; 0]);
    let group = |pid: u32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap();
        stat.rsplit_once(')').unwrap().1.split_whitespace().nth(2).unwrap().to_string()
    };
    assert_eq!(group(template), children_of(std::process::id())[0].to_string());
}

#[test]
fn a_dead_template_loses_no_run() {
    let _alone = alone();
    let before = measured("ditto_sandbox_templates_given_up_total");
    let sandbox = started(config(1));
    let job = body("const n = await ctx.chain(31337).getBlockNumber(); return [{ to: ctx.account, value: n }];");
    let template = warm(&sandbox, &job);
    // Runs in flight are not affected.
    let held = Arc::new(Held::default());
    let (sender, receiver) = mpsc::channel();
    for _ in 0..8 {
        submit(&sandbox, &job, held.clone(), &sender);
    }
    wait_until(|| held.0.lock().unwrap().len() == 8);
    kill(template);
    for (_, reply) in std::mem::take(&mut *held.0.lock().unwrap()) {
        reply.answer(ReadAnswer::Ok("\"0x7\"".into()));
    }
    for _ in 0..8 {
        assert_eq!(receiver.recv().unwrap().kind(), "calls");
    }
    // Neither are runs that start while it dies, or afterwards.
    for number in 0..20 {
        assert_eq!(run(&sandbox, &job).outcome.kind(), "calls", "run {number}");
    }
    // The template of another code dies while it is to fork runs.
    let other = body("const n = await ctx.chain(31337).getBlockNumber(); return [{ to: ctx.account, value: n + 1n }];");
    let template = warm(&sandbox, &other);
    for number in 0..200 {
        if number == 100 {
            kill(template);
        }
        submit(&sandbox, &other, always("\"0x7\""), &sender);
    }
    for _ in 0..200 {
        assert_eq!(receiver.recv().unwrap().kind(), "calls");
    }
    assert!(measured("ditto_sandbox_templates_given_up_total") >= before + 2.0);
}

#[test]
fn runs_that_die_with_their_zygote_are_repeated() {
    let _alone = alone();
    let sandbox = started(config(1));
    let job = body("const n = await ctx.chain(31337).getBlockNumber(); return [{ to: ctx.account, value: n }];");
    warm(&sandbox, &job);
    let held = Arc::new(Held::default());
    let (sender, receiver) = mpsc::channel();
    for _ in 0..8 {
        submit(&sandbox, &job, held.clone(), &sender);
    }
    let asked = || held.0.lock().unwrap().len();
    wait_until(|| asked() == 8);
    kill(children_of(std::process::id())[0]);
    // All runs ask once more, in new processes.
    wait_until(|| asked() == 16);
    for (_, reply) in std::mem::take(&mut *held.0.lock().unwrap()) {
        reply.answer(ReadAnswer::Ok("\"0x7\"".into()));
    }
    for _ in 0..8 {
        assert_eq!(receiver.recv().unwrap().kind(), "calls");
    }
}

#[test]
fn templates_die_with_their_zygote_and_are_recreated() {
    let _alone = alone();
    let sandbox = started(config(1));
    let job = body("return [{ to: ctx.account }];");
    let template = warm(&sandbox, &job);
    kill(children_of(std::process::id())[0]);
    assert_eq!(run(&sandbox, &job).outcome.kind(), "calls");
    wait_until(|| !std::path::Path::new(&format!("/proc/{template}")).exists());
    // The code is already known, so its next run creates the next template.
    run(&sandbox, &job);
    wait_until(|| templates().into_iter().any(waits_to_fork));
    assert_eq!(run(&sandbox, &job).outcome.kind(), "calls");
    sandbox.shutdown();
    assert_eq!(children_of(std::process::id()), [] as [u32; 0]);
}

#[test]
fn least_recently_used_templates_are_evicted_when_memory_is_short() {
    let _alone = alone();
    let bytes = 12 << 20;
    let sandbox = started(SandboxConfig { templates_bytes: bytes, ..config(1) });
    let keep = body("return [{ to: ctx.account }];");
    let template = warm(&sandbox, &keep);
    for number in 0..40 {
        let other = body(&format!("return [{{ to: ctx.account, value: {number}n }}];"));
        run(&sandbox, &other);
        run(&sandbox, &other);
        run(&sandbox, &keep);
    }
    // Replaced templates may still be ending.
    let private = || -> u64 { templates().into_iter().map(private_bytes).sum() };
    wait_until(|| private() <= bytes + (4 << 20));
    assert!(templates().contains(&template), "the template in use was dropped");
    let none = started(SandboxConfig { templates_bytes: 0, ..config(1) });
    for _ in 0..5 {
        assert_eq!(run(&none, &keep).outcome.kind(), "calls");
    }
}

fn private_bytes(pid: u32) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/{pid}/smaps_rollup")).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix("Private_Dirty:"));
    line.and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok()).unwrap_or(0) * 1024
}
