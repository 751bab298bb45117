//! The functions of EigenLayer that an operator calls.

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
    function permissionController() returns (address);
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
    function getAllocatableMagnitude(address operator, address strategy) returns (uint64);
    function modifyAllocations(address operator, Allocate[] all);
    function registerForOperatorSets(address operator, Join join);
    function deregisterFromOperatorSets(Leave leave);

    // PermissionController
    function getAdmins(address account) returns (address[]);
    function canCall(address account, address caller, address target, bytes4 selector) returns (bool);

    // RewardsCoordinator
    function activationDelay() returns (uint32);
    function getOperatorSetSplit(address operator, OperatorSet set) returns (uint16);
    function setOperatorSetSplit(address operator, OperatorSet set, uint16 split);

    // StrategyManager, a strategy, and its token
    function depositIntoStrategy(address strategy, address token, uint256 amount);
    function strategyIsWhitelistedForDeposit(address strategy) returns (bool);
    function underlyingToken() returns (address);
    function EIGEN() returns (address);
    function balanceOf(address owner) returns (uint256);
    function allowance(address owner, address spender) returns (uint256);
    function approve(address spender, uint256 amount);
}
