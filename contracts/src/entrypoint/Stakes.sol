// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {IDelegationShares} from "../interfaces/IRestaking.sol";
import {Governed} from "./Governed.sol";

/// @title How much an operator's delegated stake counts.
/// @notice Shares of different strategies are different tokens, so each strategy has a multiplier.
abstract contract Stakes is Governed {
    struct Strategy {
        address at;
        uint96 multiplier; // 1e18 counts a share as 1
    }

    /// Every arrangement asks for all of them, for every executor.
    uint256 private constant MAX_STRATEGIES = 16;

    /// The most that an operator counts, so that 128 of them fit 96 bits.
    uint256 private constant MAX_STAKE = type(uint96).max >> 7;

    Strategy[] private _strategies;
    /// @inheritdoc IDittoEntryPoint
    address public delegationManager;
    uint96 private _minimumStake;
    /// @inheritdoc IDittoEntryPoint
    address public strategyManager;

    /// @inheritdoc IDittoEntryPoint
    function stakeOf(address operator) external view returns (uint256) {
        (address[] memory strategies, uint256[] memory multipliers) = _readStrategies();
        return _stakeOf(operator, strategies, multipliers);
    }

    /// @inheritdoc IDittoEntryPoint
    function getRestakeableStrategies() external view returns (address[] memory strategies) {
        (strategies,) = _readStrategies();
    }

    /// @inheritdoc IDittoEntryPoint
    function getOperatorRestakedStrategies(address operator) external view returns (address[] memory strategies) {
        (strategies,) = _readStrategies();
        uint256[] memory shares = IDelegationShares(delegationManager).getOperatorShares(operator, strategies);
        uint256 count;
        for (uint256 i = 0; i < strategies.length; ++i) {
            if (shares[i] != 0) strategies[count++] = strategies[i];
        }
        assembly ("memory-safe") {
            mstore(strategies, count)
        }
    }

    /// @inheritdoc IDittoEntryPoint
    function setStrategies(address[] calldata strategies) external onlyOwner {
        _setStrategies(strategies);
    }

    /// @inheritdoc IDittoEntryPoint
    function addStrategy(address strategy) external onlyOwner {
        _addStrategy(strategy);
    }

    /// @inheritdoc IDittoEntryPoint
    function setMultiplier(address strategy, uint96 multiplier) external onlyOwner {
        for (uint256 i = 0; i < _strategies.length; ++i) {
            if (_strategies[i].at != strategy) continue;
            _strategies[i].multiplier = multiplier;
            emit DittoEntryPointStrategyChanged(strategy, multiplier);
            return;
        }
        revert DittoEntryPoint_StrategyUnknown(strategy);
    }

    /// @inheritdoc IDittoEntryPoint
    function setMinimumStake(uint96 minimumStake) external onlyOwner {
        _minimumStake = minimumStake;
        emit DittoEntryPointMinimumStakeChanged(minimumStake);
    }

    function _setStakeSource(address[] calldata strategies, address delegationManager_, address strategyManager_)
        internal
    {
        (delegationManager, strategyManager) = (delegationManager_, strategyManager_);
        _setStrategies(strategies);
    }

    function _setStrategies(address[] calldata strategies) private {
        while (_strategies.length != 0) {
            emit DittoEntryPointStrategyChanged(_strategies[_strategies.length - 1].at, 0);
            _strategies.pop();
        }
        for (uint256 i = 0; i < strategies.length; ++i) {
            _addStrategy(strategies[i]);
        }
    }

    function _addStrategy(address strategy) private {
        uint256 count = _strategies.length;
        require(count < MAX_STRATEGIES, DittoEntryPoint_TooManyStrategies(count + 1));
        // A duplicate would count twice.
        for (uint256 i = 0; i < count; ++i) {
            require(_strategies[i].at != strategy, DittoEntryPoint_StrategyInUse(strategy));
        }
        _strategies.push(Strategy(strategy, 1e18));
        emit DittoEntryPointStrategyChanged(strategy, 1e18);
    }

    function _readStrategies() internal view returns (address[] memory strategies, uint256[] memory multipliers) {
        uint256 count = _strategies.length;
        (strategies, multipliers) = (new address[](count), new uint256[](count));
        for (uint256 i = 0; i < count; ++i) {
            Strategy memory strategy = _strategies[i];
            (strategies[i], multipliers[i]) = (strategy.at, strategy.multiplier);
        }
    }

    /// @return stake 0 below the minimum
    function _stakeOf(address operator, address[] memory strategies, uint256[] memory multipliers)
        internal
        view
        returns (uint256 stake)
    {
        uint256[] memory shares = IDelegationShares(delegationManager).getOperatorShares(operator, strategies);
        for (uint256 i = 0; i < strategies.length; ++i) {
            // An absurd number of one token's shares must not block the arrangement.
            uint256 counted = shares[i] > type(uint128).max ? type(uint128).max : shares[i];
            stake += (counted * multipliers[i]) / 1e18;
        }
        if (stake < _minimumStake) return 0;
        return stake > MAX_STAKE ? MAX_STAKE : stake;
    }

    function _minimum() internal view returns (uint256) {
        return _minimumStake;
    }
}
