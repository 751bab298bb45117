//! Finds approvals that outlive a run. The spender can take the tokens later, even after the owner has revoked every
//! session.
//!
//! Only the allowance left after the calls counts: a swap that approves the amount it spends leaves none.

use alloy::primitives::{Address, U256};
use alloy::sol;
use alloy::sol_types::SolCall;
use ditto_chain::Simulated;
use ditto_sandbox_api::Call;

use crate::chain::rehearsal::Rehearsal;
use crate::model::erc20;

sol! {
    /// Ways to approve besides ERC-20's.
    interface Token {
        function increaseAllowance(address spender, uint256 added) external returns (bool);
        function increaseApproval(address spender, uint256 added) external returns (bool);
        /// Aave: the spender may borrow in the account's name.
        function approveDelegation(address spender, uint256 amount) external;
        /// ERC-721 and ERC-1155.
        function setApprovalForAll(address operator, bool approved) external;
        /// ERC-6909.
        function setOperator(address operator, bool approved) external returns (bool);
        /// ERC-777.
        function authorizeOperator(address operator) external;
    }
    interface Permit2 {
        function approve(address token, address spender, uint160 amount, uint48 expiration) external;
        function allowance(address owner, address token, address spender)
            external
            view
            returns (uint160 amount, uint48 expiration, uint48 nonce);
    }
}

/// From this amount on, an approval is meant to be without a limit: some tokens have 96 bits for it.
const UNLIMITED_BITS: usize = 95;

/// An approval in a run's calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Approval {
    /// The call's index.
    index: usize,
    token: Address,
    spender: Address,
    /// In the token's smallest unit; `None` for everything that the account has there.
    amount: Option<U256>,
    /// The contract that reports the remaining allowance, if any.
    kept_by: Option<AllowanceSource>,
}

/// The contract that keeps an allowance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AllowanceSource {
    Token,
    Permit2(Address),
}

/// Reads a call; `None` if it approves nothing.
fn read(index: usize, call: &Call) -> Option<Approval> {
    let to = Address::from(call.to);
    let data = call.data.as_slice();
    let approval = |token, spender, amount: Option<U256>, kept_by| {
        let takes_back = amount.is_some_and(|amount| amount.is_zero());
        (!takes_back).then_some(Approval { index, token, spender, amount, kept_by })
    };
    let erc20_approval = |spender, amount: U256| approval(to, spender, Some(amount), Some(AllowanceSource::Token));
    if let Ok(call) = erc20::approveCall::abi_decode(data) {
        return erc20_approval(call.spender, call.amount);
    }
    if let Ok(call) = Token::increaseAllowanceCall::abi_decode(data) {
        return erc20_approval(call.spender, call.added);
    }
    if let Ok(call) = Token::increaseApprovalCall::abi_decode(data) {
        return erc20_approval(call.spender, call.added);
    }
    if let Ok(call) = Permit2::approveCall::abi_decode(data) {
        let amount = U256::from(call.amount);
        return approval(call.token, call.spender, Some(amount), Some(AllowanceSource::Permit2(to)));
    }
    if let Ok(call) = Token::approveDelegationCall::abi_decode(data) {
        return approval(to, call.spender, Some(call.amount), None);
    }
    let operator = Token::setApprovalForAllCall::abi_decode(data)
        .map(|call| (call.operator, call.approved))
        .or_else(|_| Token::setOperatorCall::abi_decode(data).map(|call| (call.operator, call.approved)))
        .or_else(|_| Token::authorizeOperatorCall::abi_decode(data).map(|call| (call.operator, true)));
    let (operator, approved) = operator.ok()?;
    if approved { approval(to, operator, None, None) } else { None }
}

impl Approval {
    /// The call that returns the remaining allowance.
    fn allowance_query(&self, account: Address) -> Option<Call> {
        let (to, data) = match self.kept_by? {
            AllowanceSource::Token => {
                (self.token, erc20::allowanceCall { owner: account, spender: self.spender }.abi_encode())
            }
            AllowanceSource::Permit2(permit2) => {
                let token = self.token;
                let spender = self.spender;
                (permit2, Permit2::allowanceCall { owner: account, token, spender }.abi_encode())
            }
        };
        Some(Call { to: to.into(), value: [0; 32], data })
    }

    /// Decodes the remaining allowance.
    fn left(&self, answer: &Simulated) -> Option<U256> {
        if !answer.works() {
            return None;
        }
        match self.kept_by? {
            AllowanceSource::Token => erc20::allowanceCall::abi_decode_returns(&answer.return_data).ok(),
            AllowanceSource::Permit2(_) => {
                let left = Permit2::allowanceCall::abi_decode_returns(&answer.return_data).ok()?;
                Some(U256::from(left.amount))
            }
        }
    }

    /// Without a dry run, only approvals without a limit are certain to outlive the run.
    fn is_unlimited(&self) -> bool {
        self.amount.is_none_or(|amount| amount.bit_len() > UNLIMITED_BITS)
    }

    fn in_words(&self, left: Option<U256>) -> String {
        let Self { index, token, spender, .. } = self;
        let amount = match left {
            None => "everything that the account has".to_owned(),
            Some(left) if left.bit_len() > UNLIMITED_BITS => "an unlimited amount".to_owned(),
            Some(left) => format!("{left} (in the smallest unit)"),
        };
        format!(
            "call {index}: afterwards, {spender} may take {amount} of {token} at any time. This outlives the workflow: neither \
             `cancel` nor `revoke` ends it, only another approval does. Approve what the run spends, and no more"
        )
    }
}

/// Finds unlimited approvals without a chain.
#[must_use]
pub(crate) fn unlimited(calls: &[Call]) -> Vec<String> {
    let approvals = calls.iter().enumerate().filter_map(|(index, call)| read(index, call));
    approvals.filter(Approval::is_unlimited).map(|approval| approval.in_words(approval.amount)).collect()
}

/// Finds the approvals that remain after a run's calls, in a block with the time `seconds`.
pub(crate) async fn remaining(rehearsal: &Rehearsal<'_>, seconds: u64) -> Vec<String> {
    let approvals = Vec::from_iter(rehearsal.calls.iter().enumerate().filter_map(|(index, call)| read(index, call)));
    if approvals.is_empty() {
        return Vec::new();
    }
    let queries = Vec::from_iter(approvals.iter().filter_map(|approval| approval.allowance_query(rehearsal.account)));
    let allowances = match rehearsal.between(seconds, &[], &queries).await {
        Ok(rehearsed) if rehearsed.result.is_ok() => rehearsed.after,
        // The calls may succeed later, or the endpoint cannot simulate them. Only unlimited approvals are certain to remain.
        _ => Vec::new(),
    };
    let mut answers = allowances.iter();
    let mut messages = Vec::new();
    for approval in &approvals {
        let answer = if approval.kept_by.is_some() { answers.next() } else { None };
        let left = answer.and_then(|answer| approval.left(answer));
        match left {
            Some(left) if left.is_zero() => {}
            Some(left) => messages.push(approval.in_words(Some(left))),
            None if approval.is_unlimited() => messages.push(approval.in_words(approval.amount)),
            None => {}
        }
    }
    messages
}

#[cfg(test)]
mod tests {
    use alloy::primitives::aliases::{U48, U160};

    use super::*;

    const TOKEN: Address = Address::repeat_byte(1);
    const SPENDER: Address = Address::repeat_byte(2);

    fn call(data: Vec<u8>) -> Call {
        Call { to: TOKEN.into(), value: [0; 32], data }
    }

    #[test]
    fn unlimited_approvals_are_reported_with_their_spender() {
        let token = Address::repeat_byte(3);
        let all = [
            erc20::approveCall { spender: SPENDER, amount: U256::MAX }.abi_encode(),
            erc20::approveCall { spender: SPENDER, amount: (U256::ONE << 96) - U256::ONE }.abi_encode(),
            Token::increaseAllowanceCall { spender: SPENDER, added: U256::MAX }.abi_encode(),
            Token::setApprovalForAllCall { operator: SPENDER, approved: true }.abi_encode(),
            Token::authorizeOperatorCall { operator: SPENDER }.abi_encode(),
            Permit2::approveCall { token, spender: SPENDER, amount: U160::MAX, expiration: U48::MAX }.abi_encode(),
        ];
        let messages = unlimited(&all.map(call));
        assert_eq!(messages.len(), 6, "{messages:#?}");
        assert!(
            messages.iter().all(|messages| messages.contains(&SPENDER.to_string()) && messages.contains("`revoke`")),
            "{messages:#?}"
        );
        assert!(messages[5].contains(&token.to_string()), "permit2 is no token: {messages:#?}");
    }

    #[test]
    fn revocations_and_other_calls_are_not_reported() {
        let none = [
            erc20::approveCall { spender: SPENDER, amount: U256::ZERO }.abi_encode(),
            erc20::approveCall { spender: SPENDER, amount: U256::from(5) }.abi_encode(),
            Token::setApprovalForAllCall { operator: SPENDER, approved: false }.abi_encode(),
            vec![1, 2, 3, 4],
            Vec::new(),
        ];
        assert_eq!(unlimited(&none.map(call)), Vec::<String>::new());
    }
}
