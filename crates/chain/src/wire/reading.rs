//! The routine reads of one caller, while they wait for those of others.

use alloy::primitives::{Address, B256, Bytes};
use serde::Deserialize;
use serde::de::IgnoredAny;
use tokio::sync::oneshot;

use crate::{Answer, Request};

/// A contract, and the data of a call to it.
pub type ContractCall = (Address, Bytes);

#[derive(Debug)]
pub(crate) struct Reading {
    pub block: B256,
    pub calls: Vec<ContractCall>,
    pub asker: oneshot::Sender<Vec<Answer>>,
}

/// The arguments from which [`Request::call`] has made this request. `None` for any other one, such as a call with a sender.
pub(crate) fn plain_call(request: &Request) -> Option<(ContractCall, B256)> {
    #[derive(Deserialize)]
    struct Call {
        to: Address,
        data: Bytes,
    }
    let block = request.anchor.hash()?;
    let (Call { to, data }, _) = serde_json::from_str::<(Call, IgnoredAny)>(&request.params).ok()?;
    let is_plain = *request == Request::call(to, &data, block);
    is_plain.then_some(((to, data), block))
}
