//! The commands of `ditto-operator`. Those for authors of workflows are in [`ditto_author`].

pub mod arguments;
pub mod challenge;
pub mod check;
pub mod doctor;
pub mod executor;
pub mod journal;
pub mod keys;
pub mod leaving;
pub mod rewards;
pub mod run;
pub mod source;
pub mod stake;
pub mod status;
pub mod top;
pub mod trace;
mod verify;
mod verify_position;
pub mod worker;

use std::sync::Arc;

use ditto_chain::{ContractsConfig, Rpc};

pub use self::verify::{VerifyOptions, verify};
use crate::config::OperatorConfig;
use crate::membership::target_chain;

/// As [`target_chain`], but refuses endpoints of another chain.
async fn connect_target(config: &OperatorConfig) -> anyhow::Result<(Arc<Rpc>, ContractsConfig)> {
    let (rpc, contracts) = target_chain(config)?;
    rpc.check_chain_ids().await?;
    Ok((Arc::new(rpc), contracts))
}
