//! The same commands at a `DittoEntryPoint`: an operator's registration, its signer, and its activation.

use std::sync::Arc;

use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_chain::Rpc;
use ditto_executor::contracts::DittoEntryPoint as Dep;
use serde_json::json;

use super::register::{ControllerOptions, SetSignerOptions, load};
use crate::commands::executor::{ExecutorTarget, keys};
use crate::membership::executor_registration;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out};

const NAME: &str = "DittoEntryPoint";

pub(super) async fn view(found: &ExecutorTarget) -> anyhow::Result<ContractView> {
    let rpc = Rpc::new(found.chain, &found.endpoints)?;
    ContractView::of(Arc::new(rpc), found.entry_point, NAME).await
}

/// Registers the operator as one of this service, with its signature over the digest that the contract gives.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn register(found: &ExecutorTarget, options: &ControllerOptions) -> anyhow::Result<()> {
    let operator = load(options)?;
    let Some(ditto_tx::Signer::Local(key)) = operator.key.clone() else {
        anyhow::bail!("the operator's own key has to sign its registration: give `--keystore`")
    };
    block_on(async {
        let contract_view = view(found).await?;
        let data = executor_registration(&contract_view.rpc, found.entry_point, &key).await?;
        let call = Call {
            what: "register this operator for vaults' workflows",
            name: "DittoEntryPoint.registerOperatorToAVS",
            data: data.abi_encode(),
            next: "Next: `ditto-operator set-signer --address ADDRESS`.",
        };
        options.carry_out(&contract_view, &operator, call).await
    })
}

/// Changes the operator's delegated signer.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_signer(found: &ExecutorTarget, options: &SetSignerOptions) -> anyhow::Result<()> {
    let operator = load(&options.controller)?;
    let signer: Address = options.address.context("which signer? Give `--address ADDRESS`")?;
    block_on(async {
        let contract_view = view(found).await?;
        let sending = &options.controller.sending;
        if contract_view.ask(&Dep::getAssignedOperatorCall { delegatedSigner: signer }).await? == operator.address {
            let message = format!("{signer} is the delegated signer already");
            return already(sending, &message, &json!({ "signer": signer, "already": true }));
        }
        let call = Call {
            what: &format!("make {signer} the delegated signer"),
            name: "DittoEntryPoint.setDelegatedSigner",
            data: Dep::setDelegatedSignerCall { newDelegatedSigner: signer }.abi_encode(),
            next: "Next: give it about 0.01 ether, and start `ditto-operator run` with its key.",
        };
        options.controller.carry_out(&contract_view, &operator, call).await
    })
}

/// Ends the operator's registration.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn deregister(found: &ExecutorTarget, options: &ControllerOptions) -> anyhow::Result<()> {
    let operator = load(options)?;
    block_on(async {
        let contract_view = view(found).await?;
        let call = Call {
            what: "end this operator's registration for vaults' workflows",
            name: "DittoEntryPoint.deregisterOperatorFromAVS",
            data: Dep::deregisterOperatorFromAVSCall { operator: operator.address }.abi_encode(),
            next: "It runs no vaults' workflows any more: take `executor.entry_point` out of its configuration, if that has it.\n\
                   A registration at OBLS goes on. To come back, register again.",
        };
        options.carry_out(&contract_view, &operator, call).await
    })
}

/// Activates or deactivates the executor, with the delegated signer's key.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_active(
    active: bool,
    found: &ExecutorTarget,
    overrides: &[(String, String)],
    flags: &SendFlags,
) -> anyhow::Result<()> {
    let key = keys(overrides)?.open_signer()?;
    let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
    block_on(async {
        let contract_view = view(found).await?;
        if contract_view.ask(&Dep::isActiveExecutorCall { delegatedSigner: signer.address }).await? == active {
            let state = if active { "active" } else { "inactive" };
            let message = format!("the executor is {state} already");
            return already(flags, &message, &json!({ "active": active, "already": true }));
        }
        let call = if active {
            Call {
                what: "take part in running vaults' workflows",
                name: "DittoEntryPoint.activateExecutor",
                data: Dep::activateExecutorCall {}.abi_encode(),
                next: "Next: it has slots from the next epoch on.",
            }
        } else {
            Call {
                what: "take no part in running vaults' workflows",
                name: "DittoEntryPoint.deactivateExecutor",
                data: Dep::deactivateExecutorCall {}.abi_encode(),
                next: "It has no slots any more.",
            }
        };
        carry_out(flags, &contract_view, &signer, call).await
    })
}
