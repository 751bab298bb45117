// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IStrategy} from "../../stake/EigenLayer.sol";

/// @title Stands in for a strategy of EigenLayer on devnets: shares of one token, at a rate that anybody sets.
contract DevnetStrategy is IStrategy {
    address public immutable underlyingToken;
    /// Tokens for 1e18 shares.
    uint256 public rate = 1e18;
    /// A second token that is deposited and withdrawn like the underlying one, or zero.
    address public wrapper;

    constructor(address token) {
        underlyingToken = token;
    }

    function setRate(uint256 rate_) external {
        rate = rate_;
    }

    function setWrapper(address wrapper_) external {
        wrapper = wrapper_;
    }

    /// @notice On EigenLayer, only the strategy for EIGEN has this function.
    function EIGEN() external view returns (address) {
        require(wrapper != address(0));
        return wrapper;
    }

    function sharesToUnderlyingView(uint256 amountShares) external view returns (uint256) {
        return amountShares * rate / 1e18;
    }
}
