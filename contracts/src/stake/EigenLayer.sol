// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

// The functions of EigenLayer's contracts (v1.9) that Ditto calls, and the ones that EigenLayer calls here. Only the
// signatures are theirs; see https://docs.eigenlayer.xyz for what they do. AVSDirectory is in interfaces/IRestaking.sol.

// EigenLayer's name for ether that validators restake; it is no contract.
address constant BEACON_ETHER = 0xbeaC0eeEeeeeEEeEeEEEEeeEEeEeeeEeeEEBEaC0;

/// @notice One of an AVS's sets of operators; stake is allocated to sets.
struct OperatorSet {
    address avs;
    uint32 id;
}

/// @param slasher the only address that may slash the set's operators
struct CreateSetParamsV2 {
    uint32 operatorSetId;
    address[] strategies;
    address slasher;
}

/// @param strategies ascending
/// @param wadsToSlash part of the allocated stake for each strategy; 1e18 is all of it
struct SlashingParams {
    address operator;
    uint32 operatorSetId;
    address[] strategies;
    uint256[] wadsToSlash;
    string description;
}

struct DeregisterParams {
    address operator;
    address avs;
    uint32[] operatorSetIds;
}

/// @notice How much a share of a strategy counts when a reward is divided among an operator's stakers.
struct StrategyAndMultiplier {
    address strategy;
    uint96 multiplier;
}

struct OperatorReward {
    address operator;
    uint256 amount;
}

/// @param strategiesAndMultipliers ascending
/// @param operatorRewards ascending, none of them zero
/// @param startTimestamp a multiple of CALCULATION_INTERVAL_SECONDS, like the duration
struct OperatorDirectedRewardsSubmission {
    StrategyAndMultiplier[] strategiesAndMultipliers;
    address token;
    OperatorReward[] operatorRewards;
    uint32 startTimestamp;
    uint32 duration;
    string description;
}

interface IAllocationManager {
    function updateAVSMetadataURI(address avs, string calldata metadataURI) external;
    function createOperatorSets(address avs, CreateSetParamsV2[] calldata params) external;
    function createRedistributingOperatorSets(
        address avs,
        CreateSetParamsV2[] calldata params,
        address[] calldata redistributionRecipients
    ) external;
    function addStrategiesToOperatorSet(address avs, uint32 operatorSetId, address[] calldata strategies) external;
    function removeStrategiesFromOperatorSet(address avs, uint32 operatorSetId, address[] calldata strategies) external;
    function deregisterFromOperatorSets(DeregisterParams calldata params) external;
    function slashOperator(address avs, SlashingParams calldata params)
        external
        returns (uint256 slashId, uint256[] memory shares);

    function isMemberOfOperatorSet(address operator, OperatorSet calldata operatorSet) external view returns (bool);

    /// @notice Also for some time after the operator left.
    function isOperatorSlashable(address operator, OperatorSet calldata operatorSet) external view returns (bool);
    function getMembers(OperatorSet calldata operatorSet) external view returns (address[] memory operators);

    /// @return slashableStake shares by operator and strategy that stay slashable up to that block
    function getMinimumSlashableStake(
        OperatorSet calldata operatorSet,
        address[] calldata operators,
        address[] calldata strategies,
        uint32 futureBlock
    ) external view returns (uint256[][] memory slashableStake);

    /// @notice Blocks for which stake stays slashable after its operator took it back or left.
    function DEALLOCATION_DELAY() external view returns (uint32);

    /// @notice Blocks for which a change of a set's slasher waits; longer than DEALLOCATION_DELAY.
    function SLASHER_CONFIGURATION_DELAY() external view returns (uint32);
}

interface IStrategyManager {
    /// @notice Burns a slashing's tokens, or sends them to the set's recipient. Does nothing if they are gone.
    function clearBurnOrRedistributableShares(OperatorSet calldata operatorSet, uint256 slashId) external;

    /// @notice The RewardsCoordinator refuses a submission that names any other strategy, except BEACON_ETHER.
    function strategyIsWhitelistedForDeposit(address strategy) external view returns (bool);
}

interface IDelegationManager {
    function strategyManager() external view returns (address);

    /// @return shares delegated to each operator, by strategy
    function getOperatorsShares(address[] calldata operators, address[] calldata strategies)
        external
        view
        returns (uint256[][] memory shares);
}

/// @notice Takes tokens for operators and their stakers. Off the chain, EigenLayer divides them by the stake that each staker
///         had on each day, and posts roots under which they claim.
interface IRewardsCoordinator {
    /// @notice For operators that were in the set. Tokens that cannot be paid out go back to the AVS.
    function createOperatorDirectedOperatorSetRewardsSubmission(
        OperatorSet calldata operatorSet,
        OperatorDirectedRewardsSubmission[] calldata submissions
    ) external;

    /// @notice For operators that AVSDirectory has.
    function createOperatorDirectedAVSRewardsSubmission(
        address avs,
        OperatorDirectedRewardsSubmission[] calldata submissions
    ) external;

    /// @notice Sets the address that claims for the caller.
    function setClaimerFor(address claimer) external;

    /// @notice Sets whether EigenLayer keeps its fee out of the submissions that this address sends. Later than v1.9.
    function setOptInForProtocolFee(address submitter, bool optInForProtocolFee) external;
    function isOptedInForProtocolFee(address submitter) external view returns (bool);

    function strategyManager() external view returns (IStrategyManager);

    /// @notice The contract that decides which other addresses may submit for an AVS.
    function permissionController() external view returns (IPermissionController);

    function CALCULATION_INTERVAL_SECONDS() external view returns (uint32);
    function MAX_RETROACTIVE_LENGTH() external view returns (uint32);
    function MAX_REWARDS_DURATION() external view returns (uint32);
}

/// @notice Decides which addresses may call EigenLayer's contracts for others.
interface IPermissionController {
    /// @notice Reverts when that was set before.
    function setAppointee(address account, address appointee, address target, bytes4 selector) external;
    function canCall(address account, address caller, address target, bytes4 selector) external view returns (bool);
}

/// @notice The list of AVSDirectory.
interface IAVSRegistrations {
    /// @notice Whether the operator registered with a signature, and has not left.
    function avsOperatorStatus(address avs, address operator) external view returns (bool);
}

interface IStrategy {
    function sharesToUnderlyingView(uint256 amountShares) external view returns (uint256);
    function underlyingToken() external view returns (address);
}

/// @notice The callbacks of the AllocationManager when operators register and deregister.
interface IAVSRegistrar {
    function registerOperator(address operator, address avs, uint32[] calldata operatorSetIds, bytes calldata data)
        external;
    function deregisterOperator(address operator, address avs, uint32[] calldata operatorSetIds) external;
    function supportsAVS(address avs) external view returns (bool);
}
