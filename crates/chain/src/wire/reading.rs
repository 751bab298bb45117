//! The routine reads of one caller, while they wait for those of others.

use alloy::primitives::{Address, B256, Bytes};
use tokio::sync::oneshot;

use crate::Answer;

/// A contract, and the data of a call to it.
pub type ContractCall = (Address, Bytes);

#[derive(Debug)]
pub(crate) struct Reading {
    pub block: B256,
    pub calls: Vec<ContractCall>,
    pub asker: oneshot::Sender<Vec<Answer>>,
}
