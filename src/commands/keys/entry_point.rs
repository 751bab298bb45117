//! The same commands at a `DittoEntryPoint`: an operator's registration, its signer, and its activation.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use anyhow::{Context, ensure};
use ditto_chain::Rpc;
use ditto_executor::contracts::DittoEntryPoint as Dep;
use ditto_tx::Signer;
use serde_json::json;

use super::register::{ControllerOptions, SetSignerOptions, load};
use crate::commands::executor::{ExecutorTarget, settings};
use crate::membership::executor::{self, Registration};
use crate::membership::safe_message::Message;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out};

const NAME: &str = "DittoEntryPoint";

pub(super) async fn view(target: &ExecutorTarget) -> anyhow::Result<ContractView> {
    let rpc = Rpc::new(target.chain, &target.endpoints)?;
    ContractView::latest(Arc::new(rpc), target.entry_point, NAME).await
}

/// Registers the operator as one of this service, with its signature over the digest that the contract gives.
/// A Safe needs its owners' `signatures`. Without any, prints what they have to sign.
///
/// # Errors
/// When something is missing, the signatures are wrong or too few, or the chain would refuse the transaction.
pub fn register(target: &ExecutorTarget, options: &ControllerOptions, signatures: &[Bytes]) -> anyhow::Result<()> {
    let operator = load(options)?;
    block_on(async {
        let view = view(target).await?;
        let registration = Registration::next(&view.rpc, target.entry_point, operator.address).await?;
        let step = if let Some(Signer::Local(key)) = &operator.key {
            registration.signed_by(key)?
        } else {
            let message =
                Message { rpc: &view.rpc, block: view.block(), safe: operator.address, digest: registration.digest };
            let Some(signature) = message.signature(signatures).await? else { return ask_owners(&message, options) };
            registration.with_signature(signature)
        };
        let next = "Next: `ditto-operator set-signer --address ADDRESS`.";
        options.carry_out(&view, &operator, Call::from_step(&step, "DittoEntryPoint.registerOperatorToAVS", next)).await
    })
}

fn ask_owners(message: &Message<'_>, options: &ControllerOptions) -> anyhow::Result<()> {
    println!("{:#}", message.typed_data());
    eprintln!(
        "The Safe's owners must sign this EIP-712 message, for example with `cast wallet sign --data --from-file FILE`.\n\
         Then repeat this command with one `--signature` for each of them, and `--safe-file`."
    );
    ensure!(options.safe_file.is_none(), "`--safe-file` was not written, because there is no `--signature` yet");
    Ok(())
}

/// Changes the operator's delegated signer.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_signer(target: &ExecutorTarget, options: &SetSignerOptions) -> anyhow::Result<()> {
    let operator = load(&options.controller)?;
    let signer: Address = options.address.context("which signer? Give `--address ADDRESS`")?;
    block_on(async {
        let contract_view = view(target).await?;
        let sending = &options.controller.sending;
        if contract_view.ask(&Dep::getAssignedOperatorCall { delegatedSigner: signer }).await? == operator.address {
            let message = format!("{signer} is the delegated signer already");
            return already(sending, &message, &json!({ "signer": signer, "already": true }));
        }
        let step = executor::set_signer(target.entry_point, signer);
        let next = "Next: give it about 0.01 ether, and start `ditto-operator run` with its key.";
        let call = Call::from_step(&step, "DittoEntryPoint.setDelegatedSigner", next);
        options.controller.carry_out(&contract_view, &operator, call).await
    })
}

/// Ends the operator's registration.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn deregister(target: &ExecutorTarget, options: &ControllerOptions) -> anyhow::Result<()> {
    let operator = load(options)?;
    block_on(async {
        let contract_view = view(target).await?;
        let step = executor::deregister(target.entry_point, operator.address);
        let next = "It runs no vaults' workflows any more: take `executor.entry_point` out of its configuration, if that has it.\n\
                    A registration at OBLS goes on. To come back, register again.";
        let call = Call::from_step(&step, "DittoEntryPoint.deregisterOperatorFromAVS", next);
        options.carry_out(&contract_view, &operator, call).await
    })
}

/// Activates or deactivates the executor, with the delegated signer's key.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_active(
    active: bool,
    target: &ExecutorTarget,
    overrides: &[(String, String)],
    flags: &SendFlags,
) -> anyhow::Result<()> {
    let key = settings(overrides)?.keys.open_signer()?;
    let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
    block_on(async {
        let contract_view = view(target).await?;
        if contract_view.ask(&Dep::isActiveExecutorCall { delegatedSigner: signer.address }).await? == active {
            let state = if active { "active" } else { "inactive" };
            let message = format!("the executor is {state} already");
            return already(flags, &message, &json!({ "active": active, "already": true }));
        }
        let step = executor::set_active(target.entry_point, active);
        let call = if active {
            Call::from_step(&step, "DittoEntryPoint.activateExecutor", "Next: it has slots from the next epoch on.")
        } else {
            Call::from_step(&step, "DittoEntryPoint.deactivateExecutor", "It has no slots any more.")
        };
        carry_out(flags, &contract_view, &signer, call).await
    })
}
