//! `ditto-operator activate` and `deactivate`, with the delegated signer's key.

use alloy::sol_types::SolCall;
use anyhow::{Context, bail};
use ditto_chain::bindings::obls::OBLS;
use serde_json::json;

use crate::config::OperatorConfig;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out};

/// Activates or deactivates the operator for future operator sets.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_active(active: bool, flags: &SendFlags, config: &OperatorConfig) -> anyhow::Result<()> {
    let key = config.keys.open_signer()?;
    let signer = Caller { address: key.address(), key: Some(key), role: "delegated signer" };
    block_on(async {
        let view = ContractView::connect(config).await?;
        let controller = view.controller_of(signer.address).await?;
        if controller.is_zero() {
            bail!(
                "{} is no operator's delegated signer at OBLS {}: `ditto-operator register` or `set-signer` makes it one",
                signer.address,
                view.address
            );
        }
        let found = view.operator(controller).await?.context("OBLS changed while it was read: try again")?;
        if found.active == active {
            let state = if active { "active" } else { "inactive" };
            return already(
                flags,
                &format!("the operator is {state} already"),
                &json!({ "active": active, "already": true }),
            );
        }
        let (what, next) = if active {
            (
                "have this operator taken into the operator sets to come",
                "Next: it counts from the next operator set on.",
            )
        } else {
            (
                "have this operator left out of the operator sets to come",
                "Next: until there is a set without it, it is counted, and its silence is a missing vote.",
            )
        };
        let data = OBLS::setActiveCall { active }.abi_encode();
        carry_out(flags, &view, &signer, Call { what, name: "OBLS.setActive", data, next }).await
    })
}
