//! The next call of a vault's workflow, and its due time. `RecurringVault` and `AccountWorkflows` expose both; other
//! vaults can only be inspected by a dry run.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol;
use alloy::sol_types::SolCall;
use ditto_chain::RpcError;
use ditto_sandbox_api::Call;
use serde::Serialize;

use crate::chain::curated_calls::CuratedCalls;
use crate::chain::owners::optional;
use crate::chain::{curators, run_report};
use crate::model::decoder::Decoder;
use crate::model::erc20;
use crate::model::units::{digits, grouped};
use crate::system::{PROGRAM, TracedCall};
use crate::vaults::VaultRegistry;
use crate::vaults::payments::Tokens;
use crate::vaults::runs::Registration;

sol! {
    struct RecurringCall { address target; uint96 value; uint40 next; uint32 every; uint32 left; bytes data; }
    struct Item { uint64 maxGasLimit; uint128 maxGasPrice; RecurringCall call_; }
    interface RecurringVault {
        function calls(uint256 workflowId)
            external
            view
            returns (address target, uint96 value, uint40 next, uint32 every, uint32 left, bytes data);
        function workflowLimits(uint256 workflowId) external view returns (uint256 maxGasLimit, uint256 maxGasPrice);
    }
    interface AccountWorkflows {
        function workflowOf(address account, uint256 workflowId) external view returns (Item);
        function payPrefund(uint256 workflowId) external returns (uint256 gasLimit);
    }
    /// Both vaults and `AccountWorkflows`.
    interface Schedules {
        function schedule(RecurringCall call_, uint64 maxGasLimit, uint128 maxGasPrice) external returns (uint256);
    }
}

/// The next of a workflow's recurring calls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Next {
    /// As text.
    pub call: String,
    pub target: Address,
    /// The ether that it sends, in wei.
    #[serde(serialize_with = "digits")]
    pub value_wei: U256,
    pub data: Bytes,
    /// The recipient of the ether or tokens, if it is a plain payment.
    pub payee: Option<Address>,
    /// The tokens that it pays, if it is a `transfer` of a token.
    pub pays: Option<Tokens>,
    /// Its due time, in Unix seconds.
    pub next: u64,
    /// Seconds between two runs.
    pub every_seconds: u32,
    /// How many runs are left, this one included.
    pub left: u32,
    /// The maximum gas of a run; 0 if it is unknown.
    #[serde(skip)]
    pub gas_limit: u64,
    /// The `AccountWorkflows` that stores it, if the vault is an account.
    #[serde(skip)]
    pub module: Option<Address>,
}

impl From<RecurringCall> for Next {
    fn from(call: RecurringCall) -> Self {
        let transfer = erc20::transferCall::abi_decode(&call.data).ok();
        let payee =
            if call.data.is_empty() { Some(call.target) } else { transfer.as_ref().map(|transfer| transfer.to) };
        Self {
            payee,
            pays: transfer.map(|transfer| Tokens::new(call.target, transfer.amount)),
            call: String::new(),
            target: call.target,
            value_wei: U256::from(call.value),
            data: call.data,
            next: call.next.to(),
            every_seconds: call.every,
            left: call.left,
            gas_limit: 0,
            module: None,
        }
    }
}

impl Next {
    /// The call as text.
    #[must_use]
    pub(crate) fn in_words(&self, decoder: &Decoder) -> String {
        if let Ok(CuratedCalls::runCall { curator, name }) = CuratedCalls::runCall::abi_decode(&self.data) {
            let curated = format!("{curator}/{}", curators::text(name));
            return format!("the calls of {curated}, which `{PROGRAM} curated {curated}` shows");
        }
        let call = Call { to: self.target.into(), value: self.value_wei.to_be_bytes(), data: self.data.to_vec() };
        run_report::of_calls(&[call], decoder).iter().map(run_report::in_words).collect()
    }

    /// Warnings about probable mistakes that the contracts accept.
    #[must_use]
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut found = Vec::new();
        if self.target.is_zero() || self.payee.is_some_and(|payee| payee.is_zero()) {
            found.push(
                "it goes to the zero address, whose key nobody has: what it pays is lost. Cancel it, and schedule it with the \
                 right address"
                    .to_owned(),
            );
        }
        // A payment that happens once needs no time until the next.
        if self.every_seconds == 0 && self.left > 1 {
            found.push(format!(
                "its `every` is 0, so all {} payments follow each other within minutes from the time when it is due. If that is not \
                 meant, cancel it, and schedule it with the seconds between two payments",
                grouped(self.left.into())
            ));
        }
        found
    }
}

/// The next call, if the vault exposes it.
pub(crate) async fn read(registry: &VaultRegistry, vault: Address, id: U256) -> Result<Option<Next>, RpcError> {
    let rpc = &registry.rpc;
    let block = registry.block.hash;
    let request = RecurringVault::callsCall { workflowId: id };
    if let Some(stored) = optional(rpc.call(vault, &request, block).await)? {
        let RecurringVault::callsReturn { target, value, next, every, left, data } = stored;
        let request = RecurringVault::workflowLimitsCall { workflowId: id };
        let limits = optional(rpc.call(vault, &request, block).await)?;
        let gas_limit = limits.map_or(0, |limits| limits.maxGasLimit.saturating_to::<u64>());
        return Ok(Some(Next { gas_limit, ..Next::from(RecurringCall { target, value, next, every, left, data }) }));
    }
    let Some(module) = find_module(registry, vault, id).await else { return Ok(None) };
    let request = AccountWorkflows::workflowOfCall { account: vault, workflowId: id };
    let item = optional(rpc.call(module, &request, block).await)?;
    Ok(item.filter(|item| item.maxGasLimit != 0).map(|item| Next {
        gas_limit: item.maxGasLimit,
        module: Some(module),
        ..Next::from(item.call_)
    }))
}

/// The call as scheduled, decoded from the scheduling transaction, because vaults delete ended workflows. `None` if the
/// endpoint does not have the transaction, or the workflow was created another way.
pub(crate) async fn scheduled(registry: &VaultRegistry, registration: &Registration) -> Option<Next> {
    // It only describes a workflow that has ended, so the listing is useful without it.
    let found = registry.rpc.transaction(registration.transaction).await.ok()?;
    find_in_input(&found?.input, registration)
}

/// Finds the scheduled call in a transaction's input. An account's wallet wraps it, and may schedule several at once.
fn find_in_input(input: &[u8], registration: &Registration) -> Option<Next> {
    let positions =
        input.windows(4).enumerate().filter(|(_, four)| *four == Schedules::scheduleCall::SELECTOR.as_slice());
    let calls = positions.filter_map(|(at, _)| Schedules::scheduleCall::abi_decode(&input[at..]).ok());
    let mut calls: Vec<RecurringCall> = calls.map(|scheduled| scheduled.call_).collect();
    // With more or fewer calls than workflows, they cannot be matched.
    (calls.len() == registration.count && registration.index < registration.count)
        .then(|| calls.swap_remove(registration.index).into())
}

/// The module that answers the entry point for an ERC-7579 account. Accounts do not name their fallback handlers, so a
/// call shows it.
async fn find_module(registry: &VaultRegistry, account: Address, id: U256) -> Option<Address> {
    let request = AccountWorkflows::payPrefundCall { workflowId: id }.abi_encode();
    let steps = registry.traced(registry.entry_point, account, request).await;
    let handles =
        |step: &&TracedCall| step.to != account && step.data.starts_with(&AccountWorkflows::payPrefundCall::SELECTOR);
    steps.iter().find(handles).map(|step| step.to)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    fn next(data: Vec<u8>) -> Next {
        let (target, value) = (Address::repeat_byte(7), 500_000_000_000_000_000_u64);
        let call = RecurringCall {
            target,
            value: alloy::primitives::Uint::from(value),
            next: alloy::primitives::Uint::from(5),
            every: 60,
            left: 2,
            data: data.into(),
        };
        call.into()
    }

    #[test]
    fn the_next_call_is_described() {
        let decoder = Decoder::standard();
        let target = Address::repeat_byte(7);
        assert_eq!(next(Vec::new()).in_words(&decoder), format!("{target} receives 0.5 ether"));
        let curator = Address::repeat_byte(9);
        let run = CuratedCalls::runCall { curator, name: B256::right_padding_from(b"saver\x1b") };
        let text = next(run.abi_encode()).in_words(&decoder);
        assert!(text.starts_with(&format!("the calls of {curator}/saver\u{fffd}, which")), "{text}");
    }

    fn call(target: Address, data: Vec<u8>, (every, left): (u32, u32)) -> RecurringCall {
        let (value, next) = (alloy::primitives::Uint::from(7), alloy::primitives::Uint::from(5));
        RecurringCall { target, value, next, every, left, data: data.into() }
    }

    #[test]
    fn an_ended_workflow_is_found_in_its_scheduling_transaction() {
        let scheduled = |payee: u8| {
            let call_ = call(Address::repeat_byte(payee), Vec::new(), (60, 12));
            Schedules::scheduleCall { call_, maxGasLimit: 100_000, maxGasPrice: 9 }.abi_encode()
        };
        let payee = |input: &[u8], index, of| {
            find_in_input(input, &Registration { transaction: B256::ZERO, index, count: of })
                .and_then(|next| next.payee)
        };
        assert_eq!(payee(&scheduled(1), 0, 1), Some(Address::repeat_byte(1)));
        let wrapped = [vec![9; 37], scheduled(1), vec![0; 28], scheduled(2), vec![9; 70]].concat();
        assert_eq!([0, 1].map(|index| payee(&wrapped, index, 2)), [1, 2].map(|of| Some(Address::repeat_byte(of))));
        assert_eq!(payee(&wrapped, 0, 1), None, "one of them belongs to somebody else");
        assert_eq!(payee(&[1, 2, 3], 0, 1), None);
    }

    #[test]
    fn a_payment_reports_its_payee_and_probable_mistakes() {
        let warning_count = |target, data, plan| Next::from(call(target, data, plan)).warnings().len();
        let (token, payee) = (Address::repeat_byte(7), Address::repeat_byte(8));
        let transfer = |to| erc20::transferCall { to, amount: U256::from(25) }.abi_encode();
        let paid = Next::from(call(token, transfer(payee), (60, 2)));
        assert_eq!((paid.payee, paid.pays), (Some(payee), Some(Tokens::new(token, U256::from(25)))));
        assert_eq!(warning_count(token, transfer(payee), (60, 2)), 0);
        assert_eq!(warning_count(payee, Vec::new(), (0, 1)), 0, "it happens once");
        assert_eq!(warning_count(payee, Vec::new(), (0, 2)), 1);
        assert_eq!(warning_count(Address::ZERO, Vec::new(), (0, 2)), 2);
        assert_eq!(warning_count(token, transfer(Address::ZERO), (60, 2)), 1);
    }
}
