//! Decides who may send an operator's transactions on L1.
//!
//! Once an operator has an admin at EigenLayer, only admins and their appointees may allocate, join, split and leave.
//! The consensus key and the operator's own tokens stay with the operator's address.

use alloy::primitives::{Address, FixedBytes};
use ditto_chain::RpcError;

use super::eigenlayer as eigen;
use super::l1::Position;
use super::steps::Step;

const ACCEPT: &str = "A pending admin must first call EigenLayer's `PermissionController.acceptAdmin`";

/// A step that needs another sender.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OtherSender {
    #[error(
        "only the operator's own address can {what}. Repeat the command with the key of {operator}, or with \
         `--controller {operator}`"
    )]
    Operator { what: String, operator: Address },
    #[error(
        "{sender} is no admin of {operator}, which has none, so it cannot {what}. {ACCEPT}. Or repeat the command with the \
         operator's key, or with `--controller {operator}`"
    )]
    NoAdmins { what: String, operator: Address, sender: Address },
    #[error(
        "{sender} is no admin of {operator}, and only the operator's admins {admins:?} can {what}. Repeat the command with \
         `--operator {operator}`, and give an admin's key as `--keystore`, or its address as `--controller`. {ACCEPT}"
    )]
    Admin { what: String, operator: Address, sender: Address, admins: Vec<Address> },
}

impl Position {
    /// The operator's admins at EigenLayer. Without any, that is the operator itself.
    pub(crate) async fn admins(&self) -> Result<Vec<Address>, RpcError> {
        self.l1.call(self.permission_controller().await?, eigen::getAdminsCall { account: self.controller }).await
    }

    /// Truncates `steps` at the first one that `sender` may not send, and returns who may. Later steps go too, because
    /// their order matters: a member must not lose its key before it has left.
    pub(crate) async fn keep_permitted(
        &self,
        sender: Address,
        steps: &mut Vec<Step>,
    ) -> Result<Option<OtherSender>, RpcError> {
        for index in 0..steps.len() {
            if let Some(other) = self.required_sender(sender, &steps[index]).await? {
                steps.truncate(index);
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    async fn required_sender(&self, sender: Address, step: &Step) -> Result<Option<OtherSender>, RpcError> {
        let operator = self.controller;
        let what = step.intent.what.clone();
        if !step.needs_admin {
            return Ok((sender != operator).then_some(OtherSender::Operator { what, operator }));
        }
        let selector = FixedBytes::from_slice(&step.intent.data[..4]);
        let can_call = eigen::canCallCall { account: operator, caller: sender, target: step.intent.to, selector };
        if self.l1.call(self.permission_controller().await?, can_call).await? {
            return Ok(None);
        }
        let admins = self.admins().await?;
        if admins == [operator] {
            return Ok(Some(OtherSender::NoAdmins { what, operator, sender }));
        }
        Ok(Some(OtherSender::Admin { what, operator, sender, admins }))
    }

    async fn permission_controller(&self) -> Result<Address, RpcError> {
        self.l1.call(self.l1.delegation, eigen::permissionControllerCall {}).await
    }
}
