// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {
    BEACON_ETHER,
    IAVSRegistrations,
    IRewardsCoordinator,
    IStrategy,
    IStrategyManager,
    OperatorDirectedRewardsSubmission,
    OperatorReward,
    OperatorSet,
    StrategyAndMultiplier
} from "./EigenLayer.sol";
import {IAvsGovernance, Weight} from "./IAvsGovernance.sol";
import {IStakerPayments, Work} from "./IStakerPayments.sol";

/// @title Passes tokens on to EigenLayer, which divides them among operators and their stakers.
/// @notice Sums are cumulative, and earlier payments are subtracted: so messages can be lost, late or reordered.
///         Times are rounded to EigenLayer's intervals. The tokens stay with their payer until they are due.
contract StakerPayments is IStakerPayments {
    using SafeERC20 for IERC20;

    /// The largest multiplier, which EigenLayer recommends as the usual one. The others are in proportion.
    uint256 private constant LARGEST = 1e18;
    /// So many that a share of a token with few decimals, or of little worth, still has an exact proportion.
    uint256 private constant MANY_SHARES = 1e36;

    struct Source {
        uint64 until;
        uint128 last; // the amount of the last payment
        mapping(address operator => uint256) paid; // wei that are paid for
    }

    IAvsGovernance private immutable _avs;
    /// @inheritdoc IStakerPayments
    IRewardsCoordinator public immutable coordinator;
    /// @inheritdoc IStakerPayments
    address public immutable token;
    /// @inheritdoc IStakerPayments
    address public immutable payer;
    uint64 private immutable _begin;

    /// @inheritdoc IStakerPayments
    uint96 public perEther;
    mapping(bytes32 source => Source) private _sources;

    /// @param token_ must not charge a fee on transfers
    constructor(
        IAvsGovernance avs,
        IRewardsCoordinator coordinator_,
        address token_,
        address payer_,
        uint96 perEther_
    ) {
        (_avs, coordinator, token, payer) = (avs, coordinator_, token_, payer_);
        (_begin, perEther) = (uint64(block.timestamp), perEther_);
    }

    // ---------------------------------------------------------------- paying

    /// @inheritdoc IStakerPayments
    /// @dev The slasher relays the sums that a quorum of L1's operator set signed.
    function pay(bytes32 source, uint64 until, Work[] calldata work) external {
        require(msg.sender == _avs.slasher(), OnlySlasher(msg.sender));
        require(_avs.stakerPayments() == address(this), NotNamed());
        uint64 due = dueFrom(source);
        require(until >= due && until <= block.timestamp, NotDue(source, due));
        Source storage books = _sources[source];
        uint64 from = books.until;
        books.until = until;
        if (from == 0) {
            for (uint256 i = 0; i < work.length; ++i) {
                books.paid[work[i].operator] = work[i].earned;
            }
            emit StakersPaid(source, until, until, 0);
        } else {
            _pay(source, from, until, work);
        }
    }

    function _pay(bytes32 source, uint64 from, uint64 until, Work[] calldata work) private {
        (OperatorReward[] memory inSet, OperatorReward[] memory signed, uint256 total) = _settle(source, work);
        _sources[source].last = uint128(total); // EigenLayer takes less than 1e38 at once
        OperatorDirectedRewardsSubmission[] memory one = new OperatorDirectedRewardsSubmission[](1);
        (one[0].startTimestamp, one[0].duration) = _intervals(from, until);
        emit StakersPaid(source, one[0].startTimestamp, one[0].startTimestamp + one[0].duration, total);
        if (total == 0) return;
        // The payer is fixed, and approved this contract for these payments.
        // slither-disable-next-line arbitrary-send-erc20
        IERC20(token).safeTransferFrom(payer, address(this), total);
        IERC20(token).forceApprove(address(coordinator), total);
        one[0].strategiesAndMultipliers = _multipliers();
        one[0].token = token;
        one[0].description = "Ditto: work on target chains";
        if (inSet.length != 0) {
            one[0].operatorRewards = inSet;
            coordinator.createOperatorDirectedOperatorSetRewardsSubmission(OperatorSet(address(_avs), 0), one);
        }
        if (signed.length != 0) {
            one[0].operatorRewards = signed;
            coordinator.createOperatorDirectedAVSRewardsSubmission(address(_avs), one);
        }
    }

    /// Records the earnings that are paid for now, and returns the tokens for them: for members of the operator set,
    /// and for operators that registered with a signature, which EigenLayer keeps in another list.
    function _settle(bytes32 source, Work[] calldata work)
        private
        returns (OperatorReward[] memory inSet, OperatorReward[] memory signed, uint256 total)
    {
        (inSet, signed) = (new OperatorReward[](work.length), new OperatorReward[](work.length));
        (uint256 members, uint256 others) = (0, 0);
        IAVSRegistrations directory = IAVSRegistrations(_avs.avsDirectory());
        for (uint256 i = 0; i < work.length; ++i) {
            OperatorReward memory reward = OperatorReward(work[i].operator, _owed(source, work[i]));
            // Earnings worth less than the token's smallest unit wait.
            if (reward.amount == 0) continue;
            _sources[source].paid[reward.operator] = work[i].earned;
            total += reward.amount;
            if (directory.avsOperatorStatus(address(_avs), reward.operator)) signed[others++] = reward;
            else inSet[members++] = reward;
        }
        assembly ("memory-safe") {
            mstore(inSet, members)
            mstore(signed, others)
        }
    }

    function _owed(bytes32 source, Work calldata one) private view returns (uint256) {
        uint256 paid = _sources[source].paid[one.operator];
        return one.earned > paid ? (one.earned - paid) * perEther / 1 ether : 0;
    }

    /// EigenLayer's whole intervals between two times, cut to the length and the age that it accepts. Work that is
    /// older altogether is paid for the oldest interval that it accepts.
    function _intervals(uint64 from, uint64 until) private view returns (uint32 start, uint32 duration) {
        uint256 interval = coordinator.CALCULATION_INTERVAL_SECONDS();
        uint256 oldest = Math.ceilDiv(block.timestamp - coordinator.MAX_RETROACTIVE_LENGTH(), interval);
        uint256 first = Math.max(from / interval, oldest);
        uint256 end = Math.max(until / interval, first + 1);
        uint256 count = Math.min(end - first, coordinator.MAX_REWARDS_DURATION() / interval);
        return (uint32((end - count) * interval), uint32(count * interval));
    }

    /// How much a share of each strategy counts among an operator's stakers: as much as in its power. Strategies that give no
    /// power are left out, and so are those for which EigenLayer would refuse the whole payment.
    function _multipliers() private view returns (StrategyAndMultiplier[] memory multipliers) {
        Weight[] memory weights = _avs.weights();
        IStrategyManager manager = coordinator.strategyManager();
        uint256[] memory worths = new uint256[](weights.length);
        (uint256 most, uint256 found) = (0, 0);
        for (uint256 i = 0; i < worths.length; ++i) {
            Weight memory weight = weights[i];
            if (weight.perToken == 0) continue;
            if (weight.strategy != BEACON_ETHER && !manager.strategyIsWhitelistedForDeposit(weight.strategy)) continue;
            uint256 tokens = weight.strategy == BEACON_ETHER
                ? MANY_SHARES
                : IStrategy(weight.strategy).sharesToUnderlyingView(MANY_SHARES);
            worths[i] = Math.mulDiv(tokens, weight.perToken, 10 ** weight.decimals);
            if (worths[i] > most) most = worths[i];
        }
        multipliers = new StrategyAndMultiplier[](worths.length);
        for (uint256 i = 0; i < worths.length; ++i) {
            uint256 multiplier = worths[i] == 0 ? 0 : Math.mulDiv(worths[i], LARGEST, most);
            if (multiplier == 0) continue;
            multipliers[found++] = StrategyAndMultiplier(weights[i].strategy, uint96(multiplier));
        }
        assembly ("memory-safe") {
            mstore(multipliers, found)
        }
    }

    // ---------------------------------------------------------------- governance

    modifier onlyGovernance() {
        require(msg.sender == Ownable(address(_avs)).owner(), OnlyGovernance(msg.sender));
        _;
    }

    /// @inheritdoc IStakerPayments
    function setRate(uint96 perEther_) external onlyGovernance {
        perEther = perEther_;
        emit RateSet(perEther_);
    }

    /// @inheritdoc IStakerPayments
    /// @dev EigenLayer charges by a submission's sender, which is this contract and not AvsGovernance.
    function setProtocolFee(bool optIn) external onlyGovernance {
        coordinator.setOptInForProtocolFee(address(this), optIn);
    }

    // ---------------------------------------------------------------- reading

    /// @inheritdoc IStakerPayments
    function paysProtocolFee() external view returns (bool) {
        return coordinator.isOptedInForProtocolFee(address(this));
    }

    /// @inheritdoc IStakerPayments
    function dueFrom(bytes32 source) public view returns (uint64) {
        uint64 until = _sources[source].until;
        if (until == 0) return _begin;
        uint64 interval = coordinator.CALCULATION_INTERVAL_SECONDS();
        return until - until % interval + interval;
    }

    /// @inheritdoc IStakerPayments
    function costOf(bytes32 source, Work[] calldata work) external view returns (uint256 total) {
        if (_sources[source].until == 0) return 0;
        for (uint256 i = 0; i < work.length; ++i) {
            total += _owed(source, work[i]);
        }
    }

    /// @inheritdoc IStakerPayments
    function fundsFor(bytes32 source) external view returns (uint256 available, uint256 last) {
        available = Math.min(IERC20(token).balanceOf(payer), IERC20(token).allowance(payer, address(this)));
        last = _sources[source].last;
    }

    /// @inheritdoc IStakerPayments
    function avsGovernance() external view returns (address) {
        return address(_avs);
    }
}
