//! The calls with which an owner takes ether or tokens out of an account.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{RpcError, at};
use ditto_sandbox_api::Call;

use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::rehearsal::eth_call;
use crate::model::decoder::Decoder;
use crate::model::erc20::transferCall;
use crate::model::manifest::ManifestError;

/// The call that sends an amount of `token`, or of ether if that is `None`.
pub(crate) fn call(token: Option<Address>, to: Address, amount: U256) -> Call {
    match token {
        None => Call { to: to.into(), value: amount.to_be_bytes(), data: Vec::new() },
        Some(token) => Call { to: token.into(), value: [0; 32], data: transferCall { to, amount }.abi_encode() },
    }
}

/// Refuses a recipient that is certainly a mistake.
pub(crate) fn check_recipient(
    network: &Network,
    account: Address,
    token: Option<Address>,
    to: Address,
) -> Result<(), ManifestError> {
    let problem = if to == account {
        format!("{to} is the account itself")
    } else if token.is_some_and(|token| to == token || to == network.contracts.entry_point) {
        format!("tokens that are sent to the contract {to} are lost")
    } else {
        return Ok(());
    };
    Err(ManifestError::new("to", problem))
}

/// Why a call of the account would fail now.
pub(crate) async fn failure(network: &Network, account: Address, call: &Call) -> Result<Option<String>, RpcError> {
    let answer = network.rpc.execute(&eth_call(account, call), at(network.block.hash)).await;
    if let Err(RpcError::Reverted(data)) = &answer {
        return Ok(Some(format!("it would revert: {}", Decoder::standard().revert(data))));
    }
    Ok(match optional(answer)? {
        None => Some("it would fail".to_owned()),
        Some(returned) if returned[..] == [0; 32] && !call.data.is_empty() => {
            Some("the token returns false, so nothing would be sent".to_owned())
        }
        Some(_) => None,
    })
}
