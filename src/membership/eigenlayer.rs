//! The functions of EigenLayer that an operator calls, and the meaning of their errors.

use alloy::primitives::{Address, address, keccak256};

/// The strategy that stands for validators' ether. It has no contract and no token.
pub(super) const BEACON_ETHER: Address = address!("beac0eeeeeeeeeeeeeeeeeeeeeeeeeeeeeebeac0");

alloy::sol! {
    struct OperatorSet { address avs; uint32 id; }
    struct Allocate { OperatorSet set; address[] strategies; uint64[] magnitudes; }
    struct Join { address avs; uint32[] sets; bytes data; }
    struct Leave { address operator; address avs; uint32[] sets; }
    struct Allocation { uint64 magnitude; int128 pending; uint32 effectBlock; }
    struct Queue { address[] strategies; uint256[] shares; address withdrawer; }
    struct Withdrawal {
        address staker; address delegatedTo; address withdrawer; uint256 nonce; uint32 startBlock;
        address[] strategies; uint256[] scaledShares;
    }

    // AVSDirectory
    function delegation() returns (address);
    function operatorSaltIsSpent(address operator, bytes32 salt) returns (bool);
    function avsOperatorStatus(address avs, address operator) returns (uint8);

    // DelegationManager
    function allocationManager() returns (address);
    function strategyManager() returns (address);
    function isOperator(address operator) returns (bool);
    function minWithdrawalDelayBlocks() returns (uint32);
    function getOperatorsShares(address[] operators, address[] strategies) returns (uint256[][]);
    function getWithdrawableShares(address staker, address[] strategies) returns (uint256[] worth, uint256[] deposited);
    function getQueuedWithdrawals(address staker) returns (Withdrawal[] withdrawals, uint256[][] shares);
    function registerAsOperator(address approver, uint32 allocationDelay, string metadata);
    function queueWithdrawals(Queue[] all);
    function completeQueuedWithdrawal(Withdrawal withdrawal, address[] tokens, bool asTokens);

    // AllocationManager
    function isMemberOfOperatorSet(address operator, OperatorSet set) returns (bool);
    function isOperatorSlashable(address operator, OperatorSet set) returns (bool);
    function getAllocation(address operator, OperatorSet set, address strategy) returns (Allocation);
    function getMaxMagnitude(address operator, address strategy) returns (uint64);
    function modifyAllocations(address operator, Allocate[] all);
    function registerForOperatorSets(address operator, Join join);
    function deregisterFromOperatorSets(Leave leave);

    // RewardsCoordinator
    function activationDelay() returns (uint32);
    function getOperatorSetSplit(address operator, OperatorSet set) returns (uint16);
    function setOperatorSetSplit(address operator, OperatorSet set, uint16 split);

    // StrategyManager, a strategy, and its token
    function depositIntoStrategy(address strategy, address token, uint256 amount);
    function underlyingToken() returns (address);
    function balanceOf(address owner) returns (uint256);
    function allowance(address owner, address spender) returns (uint256);
    function approve(address spender, uint256 amount);
}

const NOT_AN_OPERATOR: &str = "this address is not an EigenLayer operator; `ditto-operator stake register` or EigenLayer's `registerAsOperator` makes it one";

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
    ("InvalidCaller()", "the operator has appointed an admin at EigenLayer, which must send this call"),
    ("InvalidPermissions()", "the operator has appointed an admin at EigenLayer, which must send this call"),
    ("StrategyNotWhitelisted()", "this strategy takes no deposits"),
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
    ("KeyMissing(address)", "the consensus key is not registered on L1; run `ditto-operator stake register`"),
    (
        "TooLittleStake(address,uint96)",
        "the allocated stake is below the network's minimum, or not in effect yet; see `stake status`",
    ),
];

/// The name and meaning of revert data, if it is one of these errors.
pub(crate) fn explain(data: &[u8]) -> Option<String> {
    let (signature, meaning) = ERRORS.iter().find(|(signature, _)| data.starts_with(&keccak256(signature)[..4]))?;
    Some(format!("{meaning} ({})", signature.split('(').next()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selectors_of_the_contracts_on_ethereum_are_explained() {
        for (selector, expected) in
            [(0x9f88_c8af_u32, "stake register"), (0x354a_5176, "registered already"), (0x52df_45c9, "not registered")]
        {
            assert!(explain(&selector.to_be_bytes()).is_some_and(|text| text.contains(expected)), "{expected}");
        }
        assert_eq!(explain(&[0x9f]), None);
    }
}
