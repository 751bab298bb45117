//! The second flow of an operator: vaults' workflows at a `DittoEntryPoint`, beside the consensus.
//!
//! Each flow has its own pipeline. They share the target chain's endpoints and heads, and the delegated signer's account,
//! which gives every transaction of this process its nonce.

use std::time::Duration;

use ditto_chain::RpcError;
use ditto_executor::config::ExecutorConfig;
use ditto_executor::service::{Executor, Shared, StartError};
use ditto_executor::skip_reason::SkipReason;

/// Pause between two attempts to reach the contract.
const PAUSE: Duration = Duration::from_millis(500);

/// Starts the executor, if the configuration names an entry point. Waits for an unavailable endpoint, because it
/// answered a moment ago. With a wrong address there is no executor, but the operator still votes.
pub async fn start(config: &ExecutorConfig, shared: Shared) -> Option<Executor> {
    let entry_point = config.entry_point?;
    ditto_executor::metrics::describe();
    loop {
        let why = match Executor::start(shared.clone(), entry_point, config.clone()).await {
            Ok(executor) => {
                tracing::info!(%entry_point, executor = %shared.account.address(), "running vaults' workflows, too");
                return Some(executor);
            }
            Err(StartError::Node(RpcError::Reverted(_) | RpcError::Shape { .. })) => {
                let why = SkipReason::NoEntryPoint(entry_point);
                tracing::error!("{why}");
                shared.turn.blind(why);
                return None;
            }
            Err(error) => error,
        };
        shared.turn.blind(SkipReason::Silent(why.to_string()));
        tokio::time::sleep(PAUSE).await;
    }
}
