//! EigenLayer's errors, and its whitelist of strategies.

use alloy::primitives::{Address, B256, address, keccak256};
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::bindings::governance::AvsGovernance::{stakerPaymentsCall, weightsCall};
use crate::bindings::payments::StakerPayments::coordinatorCall;

/// The strategy that stands for validators' ether. It has no contract and no token.
pub const BEACON_ETHER: Address = address!("beac0eeeeeeeeeeeeeeeeeeeeeeeeeeeeeebeac0");

alloy::sol! {
    // RewardsCoordinator
    function strategyManager() returns (address);
    // StrategyManager
    function strategyIsWhitelistedForDeposit(address strategy) returns (bool);
}

/// Explains that an address is no operator. Registering an admin would bind the consensus key to it for good.
pub const NOT_AN_OPERATOR: &str = "this address is not an EigenLayer operator. An operator's admin must not register: it \
    adds `--operator ADDRESS` to `stake` commands. A new operator first runs `ditto-operator stake register`";
const NOT_PERMITTED: &str = "the sender is neither an admin nor an appointee of this account at EigenLayer";

/// Errors of EigenLayer, of OblsRestaking in its place, and those of AvsGovernance that it passes on.
const ERRORS: &[(&str, &str)] = &[
    ("OperatorNotRegisteredToEigenLayer()", NOT_AN_OPERATOR),
    ("OperatorNotRegistered()", NOT_AN_OPERATOR),
    ("InvalidOperator()", NOT_AN_OPERATOR),
    ("OperatorAlreadyRegisteredToAVS()", "the operator is registered already"),
    ("OperatorNotRegisteredToAVS()", "the operator is not registered, or has deregistered already"),
    ("ActivelyDelegated()", "this address delegates to an operator; undelegate first, or use another controller"),
    (
        "AlreadyMemberOfSet()",
        "an operator that has left can return only after the deallocation delay (14 days on Ethereum)",
    ),
    ("NotMemberOfSet()", "the operator has not joined, or has left already"),
    ("UninitializedAllocationDelay()", "call `AllocationManager.setAllocationDelay`, and wait until it applies"),
    ("ModificationAlreadyPending()", "an earlier change of this allocation is pending; `stake status` shows its block"),
    ("InsufficientMagnitude()", "other services have part of this stake; allocate a lower `--percent`"),
    ("SameMagnitude()", "this much is allocated already"),
    ("InvalidOperatorSet()", "EigenLayer does not know this network; check `stake.governance`"),
    ("InvalidCaller()", NOT_PERMITTED),
    ("InvalidPermissions()", NOT_PERMITTED),
    (
        "StrategyNotWhitelisted()",
        "a strategy is off EigenLayer's deposit whitelist, so it takes no deposits, and no payment to stakers may name it",
    ),
    ("MaxPerDepositExceedsMax()", "the amount is above the strategy's limit for one deposit"),
    ("BalanceExceedsMaxTotalDeposits()", "the strategy is full"),
    ("NewSharesZero()", "the amount is too small for one share"),
    ("FullySlashed()", "the operator has lost all its stake in this strategy, and can take no more"),
    ("WithdrawalDelayNotElapsed()", "the withdrawal is not due yet; `stake status` shows its block"),
    ("WithdrawalNotQueued()", "the withdrawal is completed already"),
    ("CurrentlyPaused()", "EigenLayer has paused this function; try again later"),
    ("SaltSpent()", "the signature was used before; repeat the command"),
    ("SignatureExpired()", "the signature has expired; repeat the command"),
    ("InvalidSignature()", "the signature is not the operator's"),
    ("PreviousSplitPending()", "an earlier change of the split is pending; wait until it applies (7 days on Ethereum)"),
    ("AlreadyRegistered(address)", "the operator is registered already"),
    ("NotRegistered(address)", "the operator is not registered, or has deregistered already"),
    ("NotAnOperator(address)", "first run `ditto-operator register` with the AttestationCenter as `--contract-addr`"),
    ("NotAdmitted(address)", "the network's governance must admit this operator first"),
    (
        "KeyMissing(address)",
        "the consensus key is not registered on L1; the operator's own address, not an admin, must send `stake register`",
    ),
    (
        "TooLittleStake(address,uint96)",
        "the allocated stake is below the network's minimum, or not in effect yet; see `stake status`",
    ),
    (
        "InvalidStrategy()",
        "EigenLayer passes no slashed native ether or EIGEN to a recipient; with `stake.slashed_to`, leave both out of \
         `stake.weights`",
    ),
    ("InvalidRedistributionRecipient()", "`stake.slashed_to` is EigenLayer's burn address; leave it out to burn stake"),
    ("OnlyUnderlyingToken()", "the strategy does not take this token"),
    ("OperatorNotSlashable()", "the operator has left, and its deallocation delay is over"),
    ("SlashResolutionDelayNotElapsed()", "the slashed tokens cannot be cleared yet"),
    ("StartTimestampTooFarInPast()", "the payment is for a time that EigenLayer no longer accepts"),
    ("SubmissionNotRetroactive()", "the payment's last interval is not over yet"),
    ("AmountExceedsMax()", "the payment is above EigenLayer's limit; lower `stakers.units_per_ether`"),
];

/// The meaning and name of revert data, if it is one of EigenLayer's errors.
#[must_use]
pub fn explain_revert(data: &[u8]) -> Option<String> {
    let (signature, meaning) = ERRORS.iter().find(|(signature, _)| data.starts_with(&keccak256(signature)[..4]))?;
    Some(format!("{meaning} ({})", signature.split('(').next()?))
}

/// Describes the failure of a call that may reach EigenLayer.
#[must_use]
pub fn explain_error(error: &RpcError) -> String {
    if let RpcError::Reverted(data) = error
        && let Some(meaning) = explain_revert(data)
    {
        return format!("the call reverted: {meaning}");
    }
    error.to_string()
}

/// The weighted strategies that are off EigenLayer's deposit whitelist; none where stakers are not paid.
///
/// EigenLayer refuses a payment that names one of these, so `StakerPayments` leaves them out. Up to release 1.0.0-rc.3 it
/// names them, and no staker is paid until governance sets their weights to zero.
///
/// # Errors
/// When there is no answer.
pub async fn unlisted_strategies(l1: &Rpc, governance: Address, block: B256) -> Result<Vec<Address>, RpcError> {
    let payments = l1.call(governance, &stakerPaymentsCall {}, block).await?;
    if payments.is_zero() {
        return Ok(Vec::new());
    }
    let coordinator = l1.call(payments, &coordinatorCall {}, block).await?;
    let manager = l1.call(coordinator, &strategyManagerCall {}, block).await?;
    let weights = l1.call(governance, &weightsCall {}, block).await?;
    let weighted = weights.iter().filter(|weight| !weight.perToken.is_zero() && weight.strategy != BEACON_ETHER);
    let reads = weighted.map(|weight| async move {
        let strategy = weight.strategy;
        let is_listed = l1.call(manager, &strategyIsWhitelistedForDepositCall { strategy }, block).await?;
        Ok::<_, RpcError>((!is_listed).then_some(strategy))
    });
    Ok(try_join_all(reads).await?.into_iter().flatten().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selectors_of_the_contracts_on_ethereum_are_explained() {
        for (selector, expected) in [
            (0x9f88_c8af_u32, "stake register"),
            (0x354a_5176, "registered already"),
            (0x52df_45c9, "not registered"),
            (0x5dfb_2ca2, "deposit whitelist"),
            (0x4e23_6e9a, "`stake.slashed_to`"),
        ] {
            let error = RpcError::Reverted(selector.to_be_bytes().into());
            assert!(explain_error(&error).contains(expected), "{expected}");
        }
        assert_eq!(explain_error(&RpcError::Reverted([0x9f].into())), "the call reverted with 0x9f");
    }
}
