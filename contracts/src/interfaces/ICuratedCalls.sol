// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Version} from "./ICurators.sol";
import {Limits} from "./IDittoValidatorModule.sol";

/// A follower's settings for a name.
/// @param number the version to begin with
/// @param since when the follower joined, in unix seconds
struct Following {
    uint256 number;
    Version first;
    uint256 since;
    uint64 notice;
    Limits limits;
}

/// @title The calls that a curator publishes, for accounts and vaults that follow it.
interface ICuratedCalls {
    event Followed(
        address indexed follower,
        address indexed curator,
        bytes32 indexed name,
        uint256 version,
        uint64 notice,
        Limits limits
    );
    event Left(address indexed follower, address indexed curator, bytes32 indexed name);

    error NotFollowed(address curator, bytes32 name);
    /// @notice There is no such version, or it is withdrawn.
    error NothingToFollow(address curator, bytes32 name, uint256 version);
    /// @notice The version is a script, which only operators can run.
    error NoCalls(uint256 version);

    /// @notice The caller follows a name from now on, or changes how.
    /// @param version the version to begin with, at once: one that the follower has read, usually the last one. A
    ///        follower that only changes its limits keeps the version that it runs
    /// @param notice seconds between the announcement of a later version and its first run. The follower can leave meanwhile
    /// @param limits bounds every version's calls. Its budgets are per run; how often there is one, the follower decides
    function follow(address curator, bytes32 name, uint256 version, uint64 notice, Limits calldata limits) external;

    /// @notice The caller follows a name no longer: its runs revert from now on.
    function leave(address curator, bytes32 name) external;

    /// @notice Makes the calls that are in force, from the caller, which must accept `executeFromExecutor` from this contract.
    function run(address curator, bytes32 name) external;

    /// @notice The calls of a run at this time (unix seconds), unless a version is announced or withdrawn before.
    ///         Reverts like that run, if the version exceeds the follower's limits or its own policy.
    /// @return number of the version
    /// @return calls `abi.encode(Execution[])`
    function callsAt(address follower, address curator, bytes32 name, uint256 time)
        external
        view
        returns (uint256 number, bytes memory calls);

    /// @notice A follower's settings for a name; `number` is 0 if it does not follow it.
    function followingOf(address follower, address curator, bytes32 name)
        external
        view
        returns (Following memory following);
}
