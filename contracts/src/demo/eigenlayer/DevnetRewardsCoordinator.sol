// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {
    BEACON_ETHER,
    IPermissionController,
    IRewardsCoordinator,
    IStrategyManager,
    OperatorDirectedRewardsSubmission,
    OperatorReward,
    OperatorSet
} from "../../stake/EigenLayer.sol";
import {DevnetAllocationManager} from "./DevnetAllocationManager.sol";

/// @title Stands in for EigenLayer's RewardsCoordinator on devnets.
/// @notice Has EigenLayer's signatures, and its checks of an AVS's submissions. Its intervals can be short. It has no
///         pausing and no claims: on a real chain, EigenLayer's own server divides the tokens. It also
///         keeps the appointees for its own functions, and forwards the StrategyManager's functions for the whitelist.
contract DevnetRewardsCoordinator is IRewardsCoordinator, IPermissionController {
    using SafeERC20 for IERC20;

    uint256 private constant MAX_REWARDS_AMOUNT = 1e38 - 1;
    uint256 private constant PROTOCOL_FEE_BIPS = 2_000;
    address public constant feeRecipient = address(0xfee);
    uint16 public constant defaultOperatorSplitBips = 1_000;
    uint32 public constant activationDelay = 7 days;

    /// An operator's share of the pay, in basis points, before and from a time.
    struct Split {
        uint16 before;
        uint16 next;
        uint32 from;
    }

    DevnetAllocationManager public immutable allocationManager;
    uint32 public immutable CALCULATION_INTERVAL_SECONDS;
    uint32 public immutable MAX_REWARDS_DURATION;
    uint32 public immutable MAX_RETROACTIVE_LENGTH;

    mapping(address avs => uint256) public submissionNonce;
    mapping(address earner => address) public claimerFor;
    mapping(address submitter => bool) public isOptedInForProtocolFee;
    mapping(address account => mapping(address appointee => mapping(bytes32 call_ => bool))) private _appointed;
    mapping(bytes32 operatorInSet => Split) private _splits;

    event ClaimerForSet(address indexed earner, address indexed oldClaimer, address indexed claimer);
    event OptInForProtocolFeeSet(address indexed submitter, bool indexed oldValue, bool indexed newValue);
    event OperatorDirectedAVSRewardsSubmissionCreated(
        address indexed caller,
        address indexed avs,
        bytes32 indexed operatorDirectedRewardsSubmissionHash,
        uint256 submissionNonce,
        OperatorDirectedRewardsSubmission operatorDirectedRewardsSubmission
    );
    event OperatorDirectedOperatorSetRewardsSubmissionCreated(
        address indexed caller,
        bytes32 indexed operatorDirectedRewardsSubmissionHash,
        OperatorSet operatorSet,
        uint256 submissionNonce,
        OperatorDirectedRewardsSubmission operatorDirectedRewardsSubmission
    );

    error NotAdmin();
    error InvalidPermissions();
    error SplitExceedsMax();
    error PreviousSplitPending();
    error AppointeeAlreadySet();
    error UnauthorizedCaller();
    error InvalidOperatorSet();
    error InputArrayLengthZero();
    error DurationExceedsMax();
    error DurationIsZero();
    error InvalidDurationRemainder();
    error InvalidStartTimestampRemainder();
    error StartTimestampTooFarInPast();
    error StrategyNotWhitelisted();
    error StrategiesNotInAscendingOrder();
    error SubmissionNotRetroactive();
    error InvalidAddressZero();
    error OperatorsNotInAscendingOrder();
    error AmountIsZero();
    error AmountExceedsMax();

    constructor(DevnetAllocationManager allocationManager_, uint32 interval, uint32 duration, uint32 retroactive) {
        (allocationManager, CALCULATION_INTERVAL_SECONDS) = (allocationManager_, interval);
        (MAX_REWARDS_DURATION, MAX_RETROACTIVE_LENGTH) = (duration, retroactive);
    }

    function strategyManager() external view returns (IStrategyManager) {
        return IStrategyManager(address(allocationManager.delegation()));
    }

    function addStrategiesToDepositWhitelist(address[] calldata strategies) external {
        allocationManager.delegation().addStrategiesToDepositWhitelist(strategies);
    }

    function removeStrategiesFromDepositWhitelist(address[] calldata strategies) external {
        allocationManager.delegation().removeStrategiesFromDepositWhitelist(strategies);
    }

    function strategyIsWhitelistedForDeposit(address strategy) public view returns (bool) {
        return allocationManager.delegation().strategyIsWhitelistedForDeposit(strategy);
    }

    function permissionController() external view returns (IPermissionController) {
        return this;
    }

    function setAppointee(address account, address appointee, address target, bytes4 selector) external {
        require(_isAdmin(account, msg.sender), NotAdmin());
        bytes32 call_ = keccak256(abi.encode(target, selector));
        require(!_appointed[account][appointee][call_], AppointeeAlreadySet());
        _appointed[account][appointee][call_] = true;
    }

    function canCall(address account, address caller, address target, bytes4 selector) public view returns (bool) {
        return _isAdmin(account, caller) || _appointed[account][caller][keccak256(abi.encode(target, selector))];
    }

    function _isAdmin(address account, address caller) private view returns (bool) {
        return allocationManager.delegation().permissionController().isAdmin(account, caller);
    }

    function setClaimerFor(address claimer) external {
        emit ClaimerForSet(msg.sender, claimerFor[msg.sender], claimer);
        claimerFor[msg.sender] = claimer;
    }

    function setOptInForProtocolFee(address submitter, bool optIn) external {
        require(canCall(submitter, msg.sender, address(this), msg.sig), InvalidPermissions());
        emit OptInForProtocolFeeSet(submitter, isOptedInForProtocolFee[submitter], optIn);
        isOptedInForProtocolFee[submitter] = optIn;
    }

    function setOperatorSetSplit(address operator, OperatorSet calldata operatorSet, uint16 split) external {
        require(canCall(operator, msg.sender, address(this), msg.sig), InvalidPermissions());
        require(allocationManager.isOperatorSet(operatorSet), InvalidOperatorSet());
        require(split <= 10_000, SplitExceedsMax());
        bytes32 key = keccak256(abi.encode(operator, operatorSet));
        require(block.timestamp > _splits[key].from, PreviousSplitPending());
        _splits[key] = Split(getOperatorSetSplit(operator, operatorSet), split, uint32(block.timestamp) + activationDelay);
    }

    function getOperatorSetSplit(address operator, OperatorSet calldata operatorSet) public view returns (uint16) {
        Split memory split = _splits[keccak256(abi.encode(operator, operatorSet))];
        if (split.from == 0) return defaultOperatorSplitBips;
        return block.timestamp < split.from ? split.before : split.next;
    }

    function createOperatorDirectedOperatorSetRewardsSubmission(
        OperatorSet calldata operatorSet,
        OperatorDirectedRewardsSubmission[] calldata submissions
    ) external {
        require(canCall(operatorSet.avs, msg.sender, address(this), msg.sig), UnauthorizedCaller());
        require(allocationManager.isOperatorSet(operatorSet), InvalidOperatorSet());
        for (uint256 i = 0; i < submissions.length; ++i) {
            OperatorDirectedRewardsSubmission memory submission = submissions[i];
            (uint256 nonce, bytes32 hash) = _take(operatorSet.avs, submission);
            emit OperatorDirectedOperatorSetRewardsSubmissionCreated(msg.sender, hash, operatorSet, nonce, submission);
        }
    }

    function createOperatorDirectedAVSRewardsSubmission(
        address avs,
        OperatorDirectedRewardsSubmission[] calldata submissions
    ) external {
        require(canCall(avs, msg.sender, address(this), msg.sig), UnauthorizedCaller());
        for (uint256 i = 0; i < submissions.length; ++i) {
            OperatorDirectedRewardsSubmission memory submission = submissions[i];
            (uint256 nonce, bytes32 hash) = _take(avs, submission);
            emit OperatorDirectedAVSRewardsSubmissionCreated(msg.sender, avs, hash, nonce, submission);
        }
    }

    /// Leaves the amounts without the fee in the submission, as its event reports them.
    function _take(address avs, OperatorDirectedRewardsSubmission memory submission)
        private
        returns (uint256 nonce, bytes32 hash)
    {
        _checkTimes(submission.startTimestamp, submission.duration);
        _checkStrategies(submission);
        uint256 total = _total(submission.operatorRewards);
        uint256 fee = isOptedInForProtocolFee[msg.sender] ? _deductFee(submission.operatorRewards) : 0;
        nonce = submissionNonce[avs]++;
        hash = keccak256(abi.encode(avs, nonce, submission));
        IERC20(submission.token).safeTransferFrom(msg.sender, address(this), total);
        if (fee != 0) IERC20(submission.token).safeTransfer(feeRecipient, fee);
    }

    function _deductFee(OperatorReward[] memory rewards) private pure returns (uint256 total) {
        for (uint256 i = 0; i < rewards.length; ++i) {
            uint256 fee = rewards[i].amount * PROTOCOL_FEE_BIPS / 10_000;
            rewards[i].amount -= fee;
            total += fee;
        }
    }

    function _checkTimes(uint32 start, uint32 duration) private view {
        require(duration <= MAX_REWARDS_DURATION, DurationExceedsMax());
        require(duration % CALCULATION_INTERVAL_SECONDS == 0, InvalidDurationRemainder());
        require(duration > 0, DurationIsZero());
        require(start % CALCULATION_INTERVAL_SECONDS == 0, InvalidStartTimestampRemainder());
        require(block.timestamp - MAX_RETROACTIVE_LENGTH <= start, StartTimestampTooFarInPast());
        require(start + duration < block.timestamp, SubmissionNotRetroactive());
    }

    function _checkStrategies(OperatorDirectedRewardsSubmission memory submission) private view {
        require(submission.strategiesAndMultipliers.length > 0, InputArrayLengthZero());
        address last;
        for (uint256 i = 0; i < submission.strategiesAndMultipliers.length; ++i) {
            address strategy = submission.strategiesAndMultipliers[i].strategy;
            require(strategyIsWhitelistedForDeposit(strategy) || strategy == BEACON_ETHER, StrategyNotWhitelisted());
            require(last < strategy, StrategiesNotInAscendingOrder());
            last = strategy;
        }
    }

    function _total(OperatorReward[] memory rewards) private pure returns (uint256 total) {
        require(rewards.length > 0, InputArrayLengthZero());
        address last;
        for (uint256 i = 0; i < rewards.length; ++i) {
            require(rewards[i].operator != address(0), InvalidAddressZero());
            require(last < rewards[i].operator, OperatorsNotInAscendingOrder());
            require(rewards[i].amount > 0, AmountIsZero());
            (total, last) = (total + rewards[i].amount, rewards[i].operator);
        }
        require(total <= MAX_REWARDS_AMOUNT, AmountExceedsMax());
    }
}
