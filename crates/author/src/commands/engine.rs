//! `workflow engine`: serves a copy of the npm package that has no WebAssembly module.

use std::sync::Arc;

use anyhow::Context;
use tokio::sync::oneshot;

use crate::npm;
use crate::npm::channel::Channel;

/// Serves one session on the standard input and output.
pub(super) async fn run() -> anyhow::Result<()> {
    let request = std::io::stdin().lines().next().context("the input has no request")??;
    let channel = Arc::new(Channel::new(|line| std::println!("{line}")));
    let receiving = channel.clone();
    let (input_end_tx, input_end_rx) = oneshot::channel();
    std::thread::spawn(move || {
        let read = std::io::stdin().lines().try_for_each(|line| anyhow::Ok(receiving.receive(&line?)?));
        // The receiver is gone if the session has ended first.
        drop(input_end_tx.send(read));
    });
    tokio::select! {
        biased;
        last = npm::answer(&request, channel) => std::println!("{last}"),
        read = input_end_rx => return read?.and(Err(anyhow::anyhow!("the input ended before the session"))),
    }
    Ok(())
}
