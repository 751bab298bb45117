//! The entry point of the WebAssembly module. An instance serves one session.

use std::cell::RefCell;
use std::sync::Arc;

use futures::executor::LocalPool;
use futures::future::LocalBoxFuture;
use futures::task::LocalSpawnExt;
use serde_json::json;

use super::channel::Channel;
use crate::model::system::host;

thread_local! {
    static SESSION: RefCell<Option<(LocalPool, Arc<Channel>)>> = const { RefCell::new(None) };
}

fn write(line: &str) {
    // The host's function cannot fail.
    drop(host::<()>(&json!(["write", line])));
}

fn fail(problem: impl ToString) {
    write(&json!({ "error": { "message": problem.to_string() } }).to_string());
}

/// Reads the package's next line, and works until the session needs another one.
#[unsafe(no_mangle)]
extern "C" fn step() {
    serve(|request, channel| Box::pin(async move { super::answer(&request, channel).await }));
}

/// Turns a session's first line into its last one.
type Answer = fn(String, Arc<Channel>) -> LocalBoxFuture<'static, String>;

pub(crate) fn serve(answer: Answer) {
    SESSION.with_borrow_mut(|session| advance(session, answer).unwrap_or_else(fail));
}

fn advance(session: &mut Option<(LocalPool, Arc<Channel>)>, answer: Answer) -> anyhow::Result<()> {
    let line: String = host(&json!(["line"]))?;
    let (pool, _) = match session {
        Some(session) => {
            session.1.receive(&line)?;
            session
        }
        None => {
            std::panic::set_hook(Box::new(|panic| fail(panic)));
            let (pool, channel) = (LocalPool::new(), Arc::new(Channel::new(write)));
            let asking = channel.clone();
            pool.spawner().spawn_local(async move { write(&answer(line, asking).await) })?;
            session.insert((pool, channel))
        }
    };
    pool.run_until_stalled();
    Ok(())
}
