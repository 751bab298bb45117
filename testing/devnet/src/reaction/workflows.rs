//! The measured workflows. Each passes on the tokens that its account receives.

use alloy::primitives::{Address, B256, U256, Uint, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::registry::WorkflowRegistry::{ConditionTrigger, EventTrigger, Trigger, Workflow};
use ditto_workflow::registry::triggers::{KIND_CONDITION, KIND_CRON, KIND_EVENT, KIND_INTERVAL};

use crate::anvil::CHAIN_ID;
use crate::bindings::token::DemoToken;
use crate::setup::accounts::TOKENS;
use crate::setup::watchers::{GREATER, publish_each};
use crate::setup::workflows::Example;
use crate::setup::{Account, Network};

const CODE: &str = include_str!("sweep.ts");
/// The workflows, in the order of their accounts. All but the last react to changes.
pub(super) const KINDS: [&str; 4] = ["event", "condition", "script", "schedule"];

/// Publishes one workflow of each kind, and returns their accounts.
pub(super) async fn publish(network: &mut Network) -> anyhow::Result<Vec<Account>> {
    let all = std::mem::take(&mut network.accounts);
    let paying = all.iter().filter(|account| account.example == Example::RecurringTransfer);
    network.accounts = paying.take(KINDS.len()).cloned().collect();
    anyhow::ensure!(network.accounts.len() == KINDS.len(), "--reaction needs at least 8 --workflows");
    let token = network.demo.token;
    publish_each(network, CODE, KINDS.len() as u64, |number, account| workflow(number, account, token)).await?;
    Ok(std::mem::replace(&mut network.accounts, all))
}

fn workflow(number: u64, account: &Account, token: Address) -> Workflow {
    let (kind, data) = match KINDS[number as usize] {
        "event" => {
            let topics = vec![Vec::new(), vec![account.address.into_word()]];
            let signature = DemoToken::Transfer::SIGNATURE_HASH;
            (KIND_EVENT, EventTrigger { chainId: CHAIN_ID, emitter: token, signature, topics }.abi_encode())
        }
        "condition" => {
            let condition = ConditionTrigger {
                chainId: CHAIN_ID,
                target: token,
                data: DemoToken::balanceOfCall::new((account.address,)).abi_encode().into(),
                position: 0,
                result: 0,
                comparison: GREATER,
                operands: vec![B256::from(U256::from(TOKENS)).into()],
            };
            (KIND_CONDITION, condition.abi_encode())
        }
        "script" => (KIND_INTERVAL, (1_u64, 0_u64).abi_encode()),
        _ => (KIND_CRON, b"* * * * *".to_vec()),
    };
    let mut args = serde_json::json!({ "chainId": CHAIN_ID, "token": token, "to": account.recipient });
    if kind != KIND_CRON {
        args["keeps"] = TOKENS.to_string().into();
    }
    Workflow {
        account: account.address,
        codeHash: keccak256(CODE),
        sessionKey: account.session_key,
        triggers: vec![Trigger { kind, data: data.into() }],
        args: args.to_string().into_bytes().into(),
        validAfter: Uint::ZERO,
        validUntil: Uint::ZERO,
    }
}
