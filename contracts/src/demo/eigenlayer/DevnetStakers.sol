// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";
import {IStrategy} from "../../stake/EigenLayer.sol";
import {DevnetStrategy} from "./DevnetStrategy.sol";

/// @notice The part of the AllocationManager that stakers need.
interface IMagnitudes {
    function setAllocationDelay(address operator, uint32 delay) external;
    function getMaxMagnitudesAtBlock(address operator, address[] calldata strategies, uint32 blockNumber)
        external
        view
        returns (uint64[] memory);
}

/// @param scaledShares the shares' value while none of the operator's magnitude is lost
struct Withdrawal {
    address staker;
    address delegatedTo;
    address withdrawer;
    uint256 nonce;
    uint32 startBlock;
    address[] strategies;
    uint256[] scaledShares;
}

/// @param withdrawer EigenLayer ignores it
struct QueuedWithdrawalParams {
    address[] strategies;
    uint256[] depositShares;
    address withdrawer;
}

struct SignatureWithExpiry {
    bytes signature;
    uint256 expiry;
}

/// @title Stakers of a devnet: deposits, delegation and withdrawals.
/// @notice As on EigenLayer, a slashing takes the same part from all of the operator's delegators, and from
///         withdrawals until their delay is over. Deposited tokens stay in this contract.
abstract contract DevnetStakers {
    using EnumerableSet for EnumerableSet.AddressSet;
    using EnumerableSet for EnumerableSet.Bytes32Set;
    using SafeERC20 for IERC20;

    uint256 private constant WHOLE = 1e18;

    /// @param shares as they were deposited
    /// @param scaled multiplied by the operator's magnitude, this gives the withdrawable shares
    struct Deposit {
        uint256 shares;
        uint256 scaled;
    }

    uint32 public immutable minWithdrawalDelayBlocks;
    IMagnitudes public allocationManager;
    mapping(address staker => address operator) public delegatedTo;
    mapping(address staker => uint256) public cumulativeWithdrawalsQueued;
    mapping(address operator => mapping(address strategy => uint256)) internal _shares;
    mapping(address staker => EnumerableSet.AddressSet) private _strategies;
    mapping(address staker => mapping(address strategy => Deposit)) private _deposits;
    mapping(address staker => EnumerableSet.Bytes32Set) private _roots;
    mapping(bytes32 root => Withdrawal) private _withdrawals;
    mapping(address strategy => bool) private _unlisted;

    event StakerDelegated(address indexed staker, address indexed operator);
    event StakerUndelegated(address indexed staker, address indexed operator);
    event SlashingWithdrawalQueued(bytes32 withdrawalRoot, Withdrawal withdrawal, uint256[] sharesToWithdraw);
    event SlashingWithdrawalCompleted(bytes32 withdrawalRoot);

    error ActivelyDelegated();
    error NotActivelyDelegated();
    error OperatorNotRegistered();
    error OperatorsCannotUndelegate();
    error CallerCannotUndelegate();
    error FullySlashed();
    error InputArrayLengthMismatch();
    error OnlyUnderlyingToken();
    error StrategyNotWhitelisted();
    error WithdrawalNotQueued();
    error WithdrawalDelayNotElapsed();
    error WithdrawerNotCaller();

    constructor(uint32 withdrawalDelay) {
        minWithdrawalDelayBlocks = withdrawalDelay;
    }

    // ---------------------------------------------------------------- the whitelist

    function addStrategiesToDepositWhitelist(address[] calldata strategies) external {
        for (uint256 i = 0; i < strategies.length; ++i) {
            _unlisted[strategies[i]] = false;
        }
    }

    function removeStrategiesFromDepositWhitelist(address[] calldata strategies) external {
        for (uint256 i = 0; i < strategies.length; ++i) {
            _unlisted[strategies[i]] = true;
        }
    }

    /// @notice A strategy is listed from its creation, like those of EigenLayer's factory. Validators' ether never is.
    function strategyIsWhitelistedForDeposit(address strategy) public view returns (bool) {
        return strategy.code.length != 0 && !_unlisted[strategy];
    }

    // ---------------------------------------------------------------- deposits and delegation

    function depositIntoStrategy(address strategy, IERC20 token, uint256 amount) external returns (uint256 shares) {
        require(strategyIsWhitelistedForDeposit(strategy), StrategyNotWhitelisted());
        _checkToken(strategy, token);
        token.safeTransferFrom(msg.sender, address(this), amount);
        shares = Math.mulDiv(amount, WHOLE, IStrategy(strategy).sharesToUnderlyingView(WHOLE));
        _add(msg.sender, strategy, shares);
    }

    function delegateTo(address operator, SignatureWithExpiry calldata, bytes32) external {
        require(!isDelegated(msg.sender), ActivelyDelegated());
        require(isOperator(operator), OperatorNotRegistered());
        _delegate(msg.sender, operator);
    }

    /// Delegates the shares of an undelegated staker to an operator.
    function _delegate(address staker, address operator) internal {
        delegatedTo[staker] = operator;
        emit StakerDelegated(staker, operator);
        address[] memory strategies = _strategies[staker].values();
        for (uint256 i = 0; i < strategies.length; ++i) {
            uint256 shares = _deposits[staker][strategies[i]].shares;
            delete _deposits[staker][strategies[i]];
            _add(staker, strategies[i], shares);
        }
    }

    function _add(address staker, address strategy, uint256 shares) private {
        address operator = delegatedTo[staker];
        uint256 magnitude = _magnitudes(operator, _only(strategy), block.number)[0];
        require(magnitude != 0, FullySlashed());
        _strategies[staker].add(strategy);
        Deposit storage deposit = _deposits[staker][strategy];
        // A staker that joins after a slashing is not affected by it.
        (deposit.shares, deposit.scaled) =
            (deposit.shares + shares, deposit.scaled + Math.mulDiv(shares, WHOLE, magnitude));
        if (operator != address(0)) _shares[operator][strategy] += shares;
    }

    // ---------------------------------------------------------------- withdrawals

    /// @notice Ends the delegation, and queues a withdrawal for each strategy.
    function undelegate(address staker) external returns (bytes32[] memory withdrawalRoots) {
        address operator = delegatedTo[staker];
        require(operator != address(0), NotActivelyDelegated());
        require(operator != staker, OperatorsCannotUndelegate());
        require(msg.sender == staker || msg.sender == operator, CallerCannotUndelegate());
        address[] memory strategies = _strategies[staker].values();
        withdrawalRoots = new bytes32[](strategies.length);
        for (uint256 i = 0; i < strategies.length; ++i) {
            uint256[] memory all = new uint256[](1);
            all[0] = _deposits[staker][strategies[i]].shares;
            withdrawalRoots[i] = _queue(staker, _only(strategies[i]), all);
        }
        delete delegatedTo[staker];
        emit StakerUndelegated(staker, operator);
    }

    function queueWithdrawals(QueuedWithdrawalParams[] calldata params)
        external
        returns (bytes32[] memory withdrawalRoots)
    {
        withdrawalRoots = new bytes32[](params.length);
        for (uint256 i = 0; i < params.length; ++i) {
            require(params[i].strategies.length == params[i].depositShares.length, InputArrayLengthMismatch());
            withdrawalRoots[i] = _queue(msg.sender, params[i].strategies, params[i].depositShares);
        }
    }

    function _queue(address staker, address[] memory strategies, uint256[] memory shares)
        private
        returns (bytes32 root)
    {
        Withdrawal memory withdrawal;
        (withdrawal.staker, withdrawal.withdrawer, withdrawal.delegatedTo) = (staker, staker, delegatedTo[staker]);
        (withdrawal.nonce, withdrawal.startBlock) = (cumulativeWithdrawalsQueued[staker]++, uint32(block.number));
        (withdrawal.strategies, withdrawal.scaledShares) = (strategies, new uint256[](strategies.length));
        for (uint256 i = 0; i < strategies.length; ++i) {
            withdrawal.scaledShares[i] = _remove(staker, strategies[i], shares[i]);
        }
        root = calculateWithdrawalRoot(withdrawal);
        _roots[staker].add(root);
        _withdrawals[root] = withdrawal;
        emit SlashingWithdrawalQueued(root, withdrawal, _worthOf(withdrawal));
    }

    /// Takes shares from a staker, and their value from its operator.
    function _remove(address staker, address strategy, uint256 shares) private returns (uint256 scaled) {
        Deposit storage deposit = _deposits[staker][strategy];
        scaled = Math.mulDiv(deposit.scaled, shares, deposit.shares);
        (deposit.shares, deposit.scaled) = (deposit.shares - shares, deposit.scaled - scaled);
        if (deposit.shares == 0) _strategies[staker].remove(strategy);
        address operator = delegatedTo[staker];
        if (operator == address(0)) return scaled;
        uint256 worth = Math.mulDiv(scaled, _magnitudes(operator, _only(strategy), block.number)[0], WHOLE);
        // setShares may have left less.
        _shares[operator][strategy] = Math.saturatingSub(_shares[operator][strategy], worth);
    }

    function completeQueuedWithdrawals(
        Withdrawal[] calldata withdrawals,
        IERC20[][] calldata tokens,
        bool[] calldata receiveAsTokens
    ) external {
        for (uint256 i = 0; i < withdrawals.length; ++i) {
            completeQueuedWithdrawal(withdrawals[i], tokens[i], receiveAsTokens[i]);
        }
    }

    /// @param receiveAsTokens false: the shares stay, and are delegated to the staker's current operator
    function completeQueuedWithdrawal(Withdrawal calldata withdrawal, IERC20[] calldata tokens, bool receiveAsTokens)
        public
    {
        require(tokens.length == withdrawal.strategies.length, InputArrayLengthMismatch());
        require(msg.sender == withdrawal.withdrawer, WithdrawerNotCaller());
        bytes32 root = calculateWithdrawalRoot(withdrawal);
        require(_roots[msg.sender].remove(root), WithdrawalNotQueued());
        require(block.number > withdrawal.startBlock + minWithdrawalDelayBlocks, WithdrawalDelayNotElapsed());
        delete _withdrawals[root];
        emit SlashingWithdrawalCompleted(root);
        uint256[] memory shares = _worthOf(withdrawal);
        for (uint256 i = 0; i < shares.length; ++i) {
            IStrategy strategy = IStrategy(withdrawal.strategies[i]);
            if (shares[i] == 0) continue;
            if (receiveAsTokens) {
                _checkToken(address(strategy), tokens[i]);
                tokens[i].safeTransfer(msg.sender, strategy.sharesToUnderlyingView(shares[i]));
            } else {
                _add(msg.sender, address(strategy), shares[i]);
            }
        }
    }

    /// A withdrawal's remaining shares after the slashings up to the end of its delay.
    function _worthOf(Withdrawal memory withdrawal) private view returns (uint256[] memory shares) {
        uint256 last = Math.min(block.number, withdrawal.startBlock + minWithdrawalDelayBlocks);
        uint64[] memory magnitudes = _magnitudes(withdrawal.delegatedTo, withdrawal.strategies, last);
        shares = new uint256[](magnitudes.length);
        for (uint256 i = 0; i < shares.length; ++i) {
            shares[i] = Math.mulDiv(withdrawal.scaledShares[i], magnitudes[i], WHOLE);
        }
    }

    // ---------------------------------------------------------------- reading

    function isDelegated(address staker) public view returns (bool) {
        return delegatedTo[staker] != address(0);
    }

    function isOperator(address operator) public view returns (bool) {
        return operator != address(0) && delegatedTo[operator] == operator;
    }

    function getDepositedShares(address staker)
        external
        view
        returns (address[] memory strategies, uint256[] memory shares)
    {
        strategies = _strategies[staker].values();
        (, shares) = getWithdrawableShares(staker, strategies);
    }

    function getWithdrawableShares(address staker, address[] memory strategies)
        public
        view
        returns (uint256[] memory withdrawableShares, uint256[] memory depositShares)
    {
        uint64[] memory magnitudes = _magnitudes(delegatedTo[staker], strategies, block.number);
        (withdrawableShares, depositShares) = (new uint256[](strategies.length), new uint256[](strategies.length));
        for (uint256 i = 0; i < strategies.length; ++i) {
            Deposit memory deposit = _deposits[staker][strategies[i]];
            (withdrawableShares[i], depositShares[i]) =
                (Math.mulDiv(deposit.scaled, magnitudes[i], WHOLE), deposit.shares);
        }
    }

    /// @notice The queued withdrawals, with the shares that each would yield now.
    function getQueuedWithdrawals(address staker)
        external
        view
        returns (Withdrawal[] memory withdrawals, uint256[][] memory shares)
    {
        bytes32[] memory roots = _roots[staker].values();
        (withdrawals, shares) = (new Withdrawal[](roots.length), new uint256[][](roots.length));
        for (uint256 i = 0; i < roots.length; ++i) {
            withdrawals[i] = _withdrawals[roots[i]];
            shares[i] = _worthOf(withdrawals[i]);
        }
    }

    function calculateWithdrawalRoot(Withdrawal memory withdrawal) public pure returns (bytes32) {
        return keccak256(abi.encode(withdrawal));
    }

    function _magnitudes(address operator, address[] memory strategies, uint256 blockNumber)
        private
        view
        returns (uint64[] memory)
    {
        return allocationManager.getMaxMagnitudesAtBlock(operator, strategies, uint32(blockNumber));
    }

    function _checkToken(address strategy, IERC20 token) private view {
        if (IStrategy(strategy).underlyingToken() == address(token)) return;
        require(DevnetStrategy(strategy).wrapper() == address(token), OnlyUnderlyingToken());
    }

    function _only(address strategy) private pure returns (address[] memory list) {
        list = new address[](1);
        list[0] = strategy;
    }
}
