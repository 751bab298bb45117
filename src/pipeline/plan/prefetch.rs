//! Names the state that a slot's operations will read, so that it is fetched with other state.

use ditto_chain::{ContractsConfig, Rpc, Sender};
use ditto_evm::StateKey;
use ditto_protocol::userop::{nonce_keys, nonce_slot};

use super::due::Candidate;
use crate::pipeline::messages::SlotContext;

/// Each operation reads its nonce, and much the same state as its account's last one. Without this hint, every few
/// operations would cost a request.
pub(super) fn expect(node: &Rpc, contracts: ContractsConfig, due: &[Candidate], context: &SlotContext) {
    let entries = due.iter().flat_map(|Candidate { workflow, occurrence, .. }| {
        let lane = workflow.lane(*occurrence, context.edition);
        let nonce = |key| StateKey::Slot(contracts.entry_point, nonce_slot(workflow.account, key));
        let nonces = nonce_keys(contracts.validator_module, lane).map(nonce);
        nonces.into_iter().chain([StateKey::Account(workflow.account)])
    });
    let senders = due.iter().map(|due| Sender { account: due.workflow.account, key: due.workflow.session_key });
    node.expect(context.head.hash, entries);
    node.expect_senders(context.head.hash, senders);
}
