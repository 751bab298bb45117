// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title A power source whose powers follow stake. OBLS lets its sets wait less than those of a key.
interface IStakeSource {
    /// @notice Three times the settling time plus the grace time must be fewer seconds than this.
    function maxSetLifetime() external pure returns (uint64);
}
