// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {SignatureWithSaltAndExpiry} from "./IRestaking.sol";

/// @notice A workflow: the vault that runs it, and the vault's own number for it.
struct Workflow {
    address vaultAddress;
    uint256 workflowId;
}

/// @notice A workflow, and the highest gas limit that its vault may name for this run.
struct CappedWorkflow {
    address vaultAddress;
    uint256 workflowId;
    uint256 gasCap;
}

/// @notice A period in which the shares of the executors do not change.
/// @param number counted from 1; 0: no such epoch
/// @param startBlock its first block; the largest number while its order is not drawn yet
/// @param blockSlotSize blocks for which an executor is on duty
/// @param epochSize blocks after which the next epoch can be arranged; until that one starts, this one goes on
/// @param seedBlock the block whose randomness orders the slots, fixed by the arrangement
/// @param totalStake length of the line on which every executor owns a segment
/// @param seed decides, with a slot's number, which point of that line is drawn
struct Epoch {
    uint32 number;
    uint40 startBlock;
    uint16 blockSlotSize;
    uint24 epochSize;
    uint40 seedBlock;
    uint96 totalStake;
    bytes32 seed;
}

/// @title The entry point for workflows of vaults (DEP).
/// @notice Vaults register workflows. In every slot of blocks one executor is on duty: it runs the due workflows, and
///         is paid from each vault's prefund. The vault sets the limits; this contract can take nothing.
/// @dev Functions, events and errors that existing operators and vaults know keep their names, spelling included.
interface IDittoEntryPoint {
    event DittoEntryPointRegisterWorkflow(address indexed vault, uint256 workflowId);
    event DittoEntryPointCancelWorkflow(address indexed vault, uint256 workflowId);
    event DittoEntryPointWorkflowSuccess(address indexed vault, uint256 workflowId);
    event DittoEntryPointExecuterRegister(address indexed executor);
    event DittoEntryPointExecuterUnregister(address indexed executor);

    /// @notice The run reverted. The vault paid `paid` wei, a part of the gas.
    event DittoEntryPointWorkflowFailed(address indexed vault, uint256 workflowId, uint256 gasUsed, uint256 paid);
    /// @notice The vault did not send enough for its run, so it did not run, and was refunded. `needed` is 0 if
    ///         the vault refused, or its gas limit is out of bounds or above the executor's cap.
    event DittoEntryPointPrefundRefused(address indexed vault, uint256 workflowId, uint256 got, uint256 needed);
    /// @notice The run used this much more gas than its limit and the terms' fixed gas, which its executor bears.
    event DittoEntryPointGasUnpaid(address indexed vault, uint256 workflowId, uint256 gas);
    event DittoEntryPointExecutorPaid(address indexed executor, uint256 amount);
    /// @notice The account did not accept its money. It can withdraw it.
    event DittoEntryPointCredited(address indexed account, uint256 amount);
    event DittoEntryPointSignerChanged(address indexed operator, address signer);
    event DittoEntryPointEpochArranged(uint256 indexed epoch, uint256 seedBlock, uint256 totalStake);
    event DittoEntryPointEpochBegun(uint256 indexed epoch, uint256 startBlock);
    /// @notice The operator is on duty for the rest of the turn that began with this block.
    event DittoEntryPointTurnTakenOver(address indexed operator, uint256 firstBlock);
    event DittoEntryPointParamsChanged(uint256 blockSlotSizeNext, uint256 epochSizeNext);
    event DittoEntryPointStrategyChanged(address indexed strategy, uint256 multiplier);
    event DittoEntryPointMinimumStakeChanged(uint256 minimumStake);
    event DittoEntryPointEntryDepositChanged(uint256 deposit);
    event OwnershipTransferStarted(address indexed previousOwner, address indexed newOwner);
    event OwnershipTransferred(address indexed previousOwner, address indexed newOwner);

    error DittoEntryPoint_AlreadyInitialized();
    error DittoEntryPoint_AlreadyStartParamsInitialized();
    error DittoEntryPoint_WorkflowReverted();
    error Ownable_SenderIsNotOwner(address sender);
    error Ownable_NewOwnerCannotBeAddressZero();
    error TransferHelper_SafeTransferNativeError();

    error DittoEntryPoint_AlreadyRegistered(address vault, uint256 workflowId);
    error DittoEntryPoint_DepositTooLow(uint256 got, uint256 needed);
    error DittoEntryPoint_DepositTooHigh(uint256 most);
    error DittoEntryPoint_NotDead(address vault, uint256 workflowId);
    error DittoEntryPoint_StartParamsMissing();
    error DittoEntryPoint_NotRegistered(address vault, uint256 workflowId);
    error DittoEntryPoint_OperatorNotRegistered(address operator);
    /// @notice Only the operator itself can do this.
    error DittoEntryPoint_OnlyOperator(address operator);
    error DittoEntryPoint_SignerInUse(address signer);
    error DittoEntryPoint_NoSigner(address sender);
    error DittoEntryPoint_StakeTooLow(uint256 stake, uint256 minimum);
    error DittoEntryPoint_NotOnDuty(address sender);
    /// @notice The turn is in its first half, has had a run, or is another executor's to take.
    error DittoEntryPoint_NoTakeover(address sender);
    error DittoEntryPoint_AlreadyRunning();
    /// @notice Only a vault that is asked for its prefund can send ether.
    error DittoEntryPoint_UnexpectedEther(address sender);
    error DittoEntryPoint_ParamsOutOfBounds(uint256 blockSlotSize, uint256 epochSize);
    error DittoEntryPoint_TooManyStrategies(uint256 count);
    error DittoEntryPoint_StrategyUnknown(address strategy);
    error DittoEntryPoint_StrategyInUse(address strategy);
    error DittoEntryPoint_EpochNotOver(uint256 endBlock);
    /// @notice The next epoch is arranged, and waits for the header of this block.
    error DittoEntryPoint_AlreadyArranged(uint256 seedBlock);
    error DittoEntryPoint_NotArranged();
    error DittoEntryPoint_NoStake();
    error DittoEntryPoint_WrongHeader(uint256 seedBlock);

    /// @notice Reasons that runWorkflowWithoutRevert returns: not registered, run in this block already, or suspended
    ///         after failures.
    error DittoEntryPoint_NotRunnable();
    /// @notice `needed` is 0 if the vault refused without a reason, as some do without ether, or if its gas limit is out of bounds.
    error DittoEntryPoint_PrefundTooLow(uint256 got, uint256 needed);
    error DittoEntryPoint_NotEnoughGas(uint256 available, uint256 needed);

    // ---------------------------------------------------------------- vaults

    /// @notice Registers a workflow of the caller. Its limits for gas and price stay in the vault. The deposit comes
    ///         from the ether sent and the caller's credit; a surplus becomes credit.
    function registerWorkflow(uint256 workflowId) external payable;

    /// @notice Ends a workflow of the caller, at any time, also while it runs, and returns its deposit.
    function cancelWorkflow(uint256 workflowId) external;

    /// @notice Removes an entry whose vault has no code, or that has not run for 400 days while its vault holds no more
    ///         ether than the deposit. Anybody; the caller gets the deposit.
    function removeDeadWorkflow(address vault, uint256 workflowId) external;

    /// @notice The deposit for a new entry, in wei.
    function entryDeposit() external view returns (uint96);

    /// @notice Adds the ether sent to an account's credit, for vaults that cannot send a deposit themselves.
    function addCredit(address account) external payable;

    function getAllActiveWorkflows() external view returns (Workflow[] memory);

    /// @notice The active workflows `from` to `to - 1`, or fewer at the end. Cancelling moves the last one into the gap,
    ///         so read all pages at the same block.
    function getActiveWorkflows(uint256 from, uint256 to) external view returns (Workflow[] memory pageWorkflows);

    function getAmountActiveWorkflows() external view returns (uint256);

    /// @notice Whether a run at this gas price may begin, according to the contracts' state. Only a simulation shows
    ///         whether it will succeed.
    function canExecWorkflowCheck(address vault, uint256 workflowId, uint256 gasPrice) external view returns (bool);

    /// @notice The record of a workflow's runs.
    /// @param lastRun block of the last run, whatever its result
    /// @param restsUntil first block in which it may run again after failures; 0 after a success
    /// @param failures failures in a row
    function runsOf(address vault, uint256 workflowId)
        external
        view
        returns (bool registered, uint256 lastRun, uint256 restsUntil, uint256 failures);

    // ---------------------------------------------------------------- runs

    /// @notice Runs workflows, and pays the caller for them. Only the signer on duty.
    /// @return done for each one whether it succeeded; no failure changes anything for the others
    function runMultipleWorkflows(Workflow[] calldata workflows) external returns (bool[] memory done);

    /// @notice Like runMultipleWorkflows. A vault that names a gas limit above its cap is not run, and pays nothing.
    function runCappedWorkflows(CappedWorkflow[] calldata workflows) external returns (bool[] memory done);

    /// @notice Takes the rest of the present turn, and runs workflows like runCappedWorkflows. Only the signer that
    ///         takeoverAt names.
    /// @param absent as takeoverAt returns it
    function takeOver(address absent, CappedWorkflow[] calldata workflows) external returns (bool[] memory done);

    /// @notice Runs one workflow like runMultipleWorkflows.
    /// @return success whether it succeeded
    /// @return result after a success `abi.encode(uint256 gasLimit, uint256 paid)`; otherwise at most 256 bytes: the
    ///         vault's revert data, or one of this contract's errors
    function runWorkflowWithoutRevert(address vault, uint256 workflowId)
        external
        returns (bool success, bytes memory result);

    /// @notice Runs one workflow, or reverts, the payment included.
    function runWorkflowWithRevert(address vault, uint256 workflowId) external;

    /// @notice Money that an account did not accept.
    function creditOf(address account) external view returns (uint256);

    /// @notice Sends the caller's credit to `to`.
    function withdrawCredit(address to) external;

    /// @notice The contract that sets fees and rewards. It never changes.
    function protocolFees() external view returns (address);

    // ---------------------------------------------------------------- executors

    /// @notice Registers the caller as an operator of this service with EigenLayer.
    /// @param operator the caller
    /// @param operatorSignature over calculateOperatorAVSRegistrationDigestHash
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata operatorSignature) external;

    /// @notice Ends the caller's registration, and its duty.
    function deregisterOperatorFromAVS(address operator) external;

    function calculateOperatorAVSRegistrationDigestHash(address operator, bytes32 salt, uint256 expiry)
        external
        view
        returns (bytes32);

    /// @notice Sets the key that runs workflows for the caller, a registered operator. A new one takes over at once.
    function setDelegatedSigner(address newDelegatedSigner) external;

    function getAssignedOperator(address delegatedSigner) external view returns (address);

    /// @notice The caller's operator takes part from the next epoch on; in the present one again if it was arranged with
    ///         it. Only a delegated signer. Does nothing if it is active.
    function activateExecutor() external;

    /// @notice The caller's operator takes no further part: its slots stay empty, unless another executor takes
    ///         them over. Only a delegated signer.
    function deactivateExecutor() external;

    /// @notice Whether a signer's operator is active, so that the next arrangement counts it.
    function isActiveExecutor(address delegatedSigner) external view returns (bool);

    /// @notice Whether the caller has a share of the present epoch. `eth_call` needs a `from`.
    function isExecutor() external view returns (bool);

    /// @notice Whether this signer is on duty at a block. Blocks after the epoch's end are a forecast: they hold unless
    ///         the next epoch starts.
    function isValidExecutor(uint256 blockNumber, address executor) external view returns (bool);

    /// @notice The signer on duty at a block; zero if nobody is. For reading off the chain: it asks every executor.
    function executorAt(uint256 blockNumber) external view returns (address signer);

    /// @notice Who may take a turn over at a block: one other executor, drawn by stake, in the second half of a turn in
    ///         which no vault has paid its prefund. For reading off the chain: it asks every executor.
    /// @return signer zero if nobody may
    /// @return absent the operator whose turn it is; zero if that one is no longer active
    function takeoverAt(uint256 blockNumber) external view returns (address signer, address absent);

    /// @notice Number of active executors.
    function getAmountExecutors() external view returns (uint256);

    /// @notice An operator's stake as the next arrangement would count it.
    function stakeOf(address operator) external view returns (uint256);

    // ---------------------------------------------------------------- epochs

    /// @notice Arranges the next epoch by the stakes of this block, once the present one is over. Anybody may call it.
    ///         beginEpoch follows.
    function arrangeExecutors() external;

    /// @notice Begins the arranged epoch, at the next slot. Anybody may call it, up to 256 blocks after `seedBlock`; then
    ///         the epoch has to be arranged again.
    /// @param header that block's header, RLP encoded
    function beginEpoch(bytes calldata header) external;

    function currentEpoch() external view returns (Epoch memory);

    /// @notice The epoch that is arranged or about to start; number 0 if there is none.
    function nextEpoch() external view returns (Epoch memory);

    /// @notice The point of the line of stake that is drawn for a block's slot.
    function getSeedExternal(uint256 blockNumber) external view returns (uint256 seed);

    // ---------------------------------------------------------------- governance

    /// @notice Sets the owner and the fees' contract, once. Only the address that the deployment names.
    function initialize(address newOwner, address protocolFees) external;

    /// @notice Sets where stake is read, once. Only the owner.
    /// @param strategies whose shares count, each with multiplier 1
    /// @param delegateManager EigenLayer's DelegationManager, or a contract that answers like it
    /// @param strategyManager kept for clients; this contract does not ask it
    function startParamsInit(
        uint256 blockSlotSize,
        uint256 epochSize,
        address[] calldata strategies,
        address delegateManager,
        address strategyManager
    ) external;

    /// @notice Sets the lengths of slots and epochs, from the next arrangement on. A shorter epoch also ends the present
    ///         one earlier. Only the owner.
    /// @param blockSlotSizeNext 8 to 65,535 blocks
    /// @param epochSizeNext a multiple of it, up to 16,777,215
    function setParams(uint256 blockSlotSizeNext, uint256 epochSizeNext) external;

    /// @notice Replaces the strategies; each counts with multiplier 1. Only the owner.
    function setStrategies(address[] calldata strategies) external;

    /// @notice Adds a strategy with multiplier 1. Only the owner.
    function addStrategy(address strategy) external;

    /// @notice Sets the weight of a strategy's shares, because shares are different tokens. Only the owner.
    /// @param multiplier 1e18 counts a share as 1
    function setMultiplier(address strategy, uint96 multiplier) external;

    /// @notice Sets the minimum stake of an executor. Only the owner.
    function setMinimumStake(uint96 minimumStake) external;

    /// @notice Sets this service's metadata URI at EigenLayer. Only the owner.
    function updateAVSMetadataURI(string calldata metadataURI) external;

    /// @notice Sets the deposit for later entries, up to 0.1 ether. Only the owner.
    function setEntryDeposit(uint96 deposit) external;

    /// @notice Names the next owner, which must call acceptOwnership. Only the owner.
    function transferOwnership(address newOwner) external;
    function acceptOwnership() external;
    function pendingOwner() external view returns (address);
    function owner() external view returns (address);
    function avsDirectory() external view returns (address);
    function delegationManager() external view returns (address);
    function strategyManager() external view returns (address);

    /// @notice The strategies in which an operator has shares.
    function getOperatorRestakedStrategies(address operator) external view returns (address[] memory);
    function getRestakeableStrategies() external view returns (address[] memory);
}
