//! The commands behind the npm package: `workflow network` and `workflow engine`.

use std::sync::Arc;

use anyhow::Context;
#[cfg(not(target_family = "wasm"))]
use tokio::sync::oneshot;

use crate::chain::locate::NetworkFlags;
use crate::package;
use crate::package::channel::Channel;
use crate::package::description::Description;
use crate::system::println;

/// Prints the network's description.
pub(crate) async fn describe(flags: &NetworkFlags) -> anyhow::Result<()> {
    let network = flags.open().await?;
    let description = Description::read(&network).await?;
    println!("{}", serde_json::to_string_pretty(&description)?);
    Ok(())
}

/// Serves one session on the standard input and output.
#[cfg(not(target_family = "wasm"))]
pub(crate) async fn engine() -> anyhow::Result<()> {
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
        last = package::answer(&request, channel) => std::println!("{last}"),
        read = input_end_rx => return read?.and(Err(anyhow::anyhow!("the input ended before the session"))),
    }
    Ok(())
}
