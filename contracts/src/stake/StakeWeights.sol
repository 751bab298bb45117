// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20Metadata} from "@openzeppelin/contracts/token/ERC20/extensions/IERC20Metadata.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {BEACON_ETHER, IStrategy} from "./EigenLayer.sol";
import {IAvsGovernance, Weight} from "./IAvsGovernance.sol";

/// @title How much voting power stake is worth.
/// @notice A weight is the power of a whole token, so tokens with 6 and with 18 decimals have comparable weights.
abstract contract StakeWeights is IAvsGovernance {
    uint8 private constant MAX_DECIMALS = 36;
    /// A slashing covers all strategies, and must fit a transaction.
    uint256 private constant MAX_STRATEGIES = 32;

    /// In ascending order of the strategies, as AllocationManager.slashOperator wants them.
    Weight[] private _weights;

    /// @inheritdoc IAvsGovernance
    function weights() external view returns (Weight[] memory) {
        return _weights;
    }

    /// The strategies, in ascending order.
    function _strategies() internal view returns (address[] memory strategies) {
        strategies = new address[](_weights.length);
        for (uint256 i = 0; i < strategies.length; ++i) {
            strategies[i] = _weights[i].strategy;
        }
    }

    /// The power that shares of all strategies are worth, in their order.
    function _weigh(uint256[] memory shares) internal view returns (uint256 power) {
        for (uint256 i = 0; i < shares.length; ++i) {
            Weight memory weight = _weights[i];
            if (shares[i] == 0 || weight.perToken == 0) continue;
            uint256 amount = weight.strategy == BEACON_ETHER
                ? shares[i]
                : IStrategy(weight.strategy).sharesToUnderlyingView(shares[i]);
            // A strategy with absurd numbers must not stop all others' sync by an overflow.
            uint256 worth = Math.saturatingMul(amount, weight.perToken) / 10 ** weight.decimals;
            power = Math.saturatingAdd(power, worth);
        }
    }

    /// @return added whether the strategy is new
    function _setWeight(address strategy, uint88 perToken) internal returns (bool added) {
        (bool known, uint256 place) = _find(strategy);
        if (!known) {
            require(_weights.length < MAX_STRATEGIES, TooManyStrategies(MAX_STRATEGIES));
            uint8 decimals =
                strategy == BEACON_ETHER ? 18 : IERC20Metadata(IStrategy(strategy).underlyingToken()).decimals();
            require(decimals <= MAX_DECIMALS, TooManyDecimals(strategy, decimals));
            _weights.push();
            for (uint256 i = _weights.length - 1; i > place; --i) {
                _weights[i] = _weights[i - 1];
            }
            _weights[place] = Weight(strategy, 0, decimals);
        }
        _weights[place].perToken = perToken;
        return !known;
    }

    function _removeWeight(address strategy) internal {
        (bool known, uint256 place) = _find(strategy);
        require(known, StrategyUnknown(strategy));
        for (uint256 i = place + 1; i < _weights.length; ++i) {
            _weights[i - 1] = _weights[i];
        }
        _weights.pop();
    }

    /// The strategy's index, or the one that it would have.
    function _find(address strategy) private view returns (bool known, uint256 place) {
        while (place < _weights.length && _weights[place].strategy < strategy) {
            ++place;
        }
        known = place < _weights.length && _weights[place].strategy == strategy;
    }
}
