//! The host learns whether an empty run depended on its slot, and the script cannot tell.

use ditto_sandbox::{Job, Observed, Outcome, Report};

use crate::{SHARED, support::*};

fn run(mut job: Job) -> (Report, Observed) {
    job.limits.wall_ms = 20_000;
    SHARED.run_observed(job, always("\"0x7\""))
}

#[test]
fn every_way_to_the_slot_is_noticed_in_the_run_that_takes_it() {
    for expression in [
        "ctx.slot",
        "ctx.timestamp",
        "ctx.occurrence",
        "ctx.events.length",
        "ctx['more' + 'Events']",
        "({ ...ctx })",
        "Object.values(ctx)",
        "Object.assign({}, ctx)",
        "Object.create(ctx).slot",
        "Object.getOwnPropertyDescriptor(ctx, 'slot')",
        "Reflect.defineProperty(ctx, 'slot', { value: 1n })",
        "new Proxy(ctx, { get: () => 1n }).slot",
        "JSON.stringify(ctx, ['timestamp'])",
        "Date.now()",
        "Date()",
        "new (class extends Date {})()",
        "Math.random()",
    ] {
        let mut job = body(&format!(
            "await ctx.chain({CHAIN}).getBalance(ctx.account); if (ctx.args.look) try {{ ctx.log({expression}); }} catch {{}}"
        ));
        // Enough runs for cached code, a template and a reused process.
        for look in [false, true].repeat(4) {
            job.input.args_json = format!(r#"{{"look":{look}}}"#);
            let (report, observed) = run(job.clone());
            let expected = if look { Observed::Slot } else { Observed::ReadsOnly };
            assert_eq!((report.outcome, observed), (Outcome::NothingToDo, expected), "{expression}");
        }
    }
}

#[test]
fn only_empty_runs_hold_in_other_slots() {
    let constant = body("const { workflow, args, log } = ctx; log(workflow, args, new Date(5), 'slot' in ctx);");
    assert_eq!(run(constant).1, Observed::ReadsOnly);
    let early = job("const now = Date.now(); export default { run() {} };");
    for job in [early, body("return [{ to: ctx.account }];"), body("throw 1;")] {
        (0..4).for_each(|_| assert_eq!(run(job.clone()).1, Observed::Slot));
    }
}

#[test]
fn watched_fields_behave_like_those_of_a_frozen_copy() {
    for expression in [
        "Object.getOwnPropertyDescriptors(it)",
        "[Object.isFrozen(it), Object.keys(it), Object.freeze(it) === it, it.events === it.events]",
        "it.slot = 1n",
        "Object.create(it).slot = 1n",
        "Reflect.set({}, 'slot', 1n, it)",
        "delete it.slot",
        "Object.defineProperty(it, 'slot', { get() {} })",
        "Object.defineProperty(it, 'moreEvents', { value: false })",
        "it.slot()",
    ] {
        let code = format!(
            "const show = (it) => {{ try {{ ctx.log({expression}); }} catch (error) {{ ctx.log(error); }} }};
             show(ctx); show(Object.freeze({{ ...ctx }}));"
        );
        let logs = run(body(&code)).0.logs;
        assert_eq!(logs[0], logs[1], "{expression}");
    }
}

#[test]
fn state_is_no_observation_of_the_slot() {
    let with_state = |code: &str| {
        let mut job = body(code);
        job.input.additions.insert("state".into(), serde_json::json!({ "bytes": "0x31" }));
        run(job).1
    };
    assert_eq!(with_state("return { state: ctx.state };"), Observed::ReadsOnly);
    assert_eq!(with_state("if (ctx.slot === 0n) return { state: 2 };"), Observed::Slot);
}
