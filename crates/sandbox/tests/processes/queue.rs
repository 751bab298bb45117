//! A queue that is full, and configurations that do not work.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use ditto_sandbox::{Job, Limits, ReadAnswer, Sandbox, SandboxConfig, SandboxError};

use crate::{alone, support::*};

#[test]
fn a_full_queue_returns_busy_and_a_bad_config_names_its_field() {
    let _alone = alone();
    let waiting = || measured("ditto_sandbox_queue_depth");
    assert!(waiting() < 0.5);
    let sandbox = Sandbox::start(SandboxConfig { queue: 1, children_per_worker: 1, ..config(1) }).unwrap();
    let held = Arc::new(Held::default());
    let ended = Arc::new(AtomicUsize::new(0));
    let twice = body("await ctx.chain(31337).getBlockNumber(); await ctx.chain(31337).getBlockNumber();");
    let mut busy = 0;
    for number in 0..10 {
        let job = Job { limits: Limits { wall_ms: 20_000, ..Limits::default() }, ..twice.clone() };
        let ended = ended.clone();
        let done = Box::new(move |_| ended.store(ended.load(Ordering::SeqCst) + 1, Ordering::SeqCst));
        busy += usize::from(sandbox.submit(job, held.clone(), done).is_err());
        if number == 0 {
            // The first job runs, the next one waits in the queue, and the queue has no room for another.
            wait_until(|| !held.0.lock().unwrap().is_empty());
        }
    }
    assert_eq!(busy, 8);
    // A worker checks its run whenever something happens: here one read is answered, and the run requests another.
    let (_, reply) = held.0.lock().unwrap().remove(0);
    reply.answer(ReadAnswer::Ok("\"0x1\"".into()));
    wait_until(|| waiting() > 0.5);
    wait_until(|| {
        held.0.lock().unwrap().clear();
        ended.load(Ordering::SeqCst) == 10 - busy
    });
    sandbox.shutdown();
    let error = Sandbox::start(SandboxConfig { queue: 0, ..config(1) }).err().unwrap();
    assert_eq!(error.to_string(), "sandbox.queue must be at least 1, is 0");
    let wrong = SandboxConfig { program: Some("/bin/true".into()), ..config(1) };
    assert!(matches!(Sandbox::start(wrong), Err(SandboxError::Zygote { .. })));
    assert_ne!(ditto_sandbox::engine_id(&Limits::default()), [0; 32]);
}
