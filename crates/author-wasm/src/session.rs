//! Drives the instance's session, one line of the package at a time.

use std::cell::RefCell;
use std::sync::Arc;

use ditto_author::Channel;
use ditto_host::host;
use futures::executor::LocalPool;
use futures::future::LocalBoxFuture;
use futures::task::LocalSpawnExt;
use serde_json::json;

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

/// Turns a session's first line into its last one.
type Answer = fn(String, Arc<Channel>) -> LocalBoxFuture<'static, String>;
/// Takes each further line.
type Receive = fn(&Channel, &str) -> serde_json::Result<()>;

pub(crate) fn serve(answer: Answer, receive: Receive) {
    SESSION.with_borrow_mut(|session| advance(session, answer, receive).unwrap_or_else(fail));
}

fn advance(session: &mut Option<(LocalPool, Arc<Channel>)>, answer: Answer, receive: Receive) -> anyhow::Result<()> {
    let line: String = host(&json!(["line"]))?;
    let (pool, _) = match session {
        Some(session) => {
            receive(&session.1, &line)?;
            session
        }
        None => {
            std::panic::set_hook(Box::new(|panic| fail(panic)));
            let pool = LocalPool::new();
            let channel = Arc::new(Channel::new(write));
            let asking = channel.clone();
            pool.spawner().spawn_local(async move { write(&answer(line, asking).await) })?;
            session.insert((pool, channel))
        }
    };
    pool.run_until_stalled();
    Ok(())
}
