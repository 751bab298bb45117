// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title The power source of L1's OBLS: stake is on the same chain, so nobody has to certify it.
interface IStakePowers {
    /// @notice Gives every operator the power that its stake has now, and commits the set. Anybody. A large network
    ///         needs several calls.
    /// @return setId 0 if another call is needed
    function sync() external returns (uint32 setId);

    /// @notice Whether a sync is unfinished, or an operator's power has changed by more than a tenth.
    function isStale() external view returns (bool);

    function obls() external view returns (address);
    function avsGovernance() external view returns (address);
}
