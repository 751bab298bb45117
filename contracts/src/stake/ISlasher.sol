// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Fault, SignedVote} from "./IChallengeManager.sol";
import {IMessageHandler} from "./IMessageHandler.sol";

/// @notice A deployment on a target chain: the domain of its signatures, and its slot clock.
struct Target {
    uint64 chainId;
    address attestationCenter;
    uint64 genesis;
    uint32 slotSeconds;
}

/// @title The only way to lose stake.
/// @notice `deliver` accepts two messages: StakerPayments.pay, and a penalty up to `penaltyCap`.
interface ISlasher is IMessageHandler {
    event DoubleSigningProven(address indexed operator, uint256 indexed chainId, uint64 slot, Fault fault);
    event TargetAdded(Target target, uint256 from);

    error OnlyGovernance(address caller);
    error TermsInvalid();
    error TargetUnknown(uint256 chainId, address attestationCenter);
    error NoContradiction();
    error SignatureInvalid();
    /// @notice The key is not registered in L1's OBLS.
    error OperatorUnknown();
    /// @notice The slot has not begun by L1's clock.
    error TooEarly(uint64 slot);
    /// @notice The slot began more than 14 days ago.
    error TooOld(uint64 slot);
    /// @notice An earlier slashing covers the operator's faults up to this unix second.
    error AlreadySlashed(uint64 coveredUntil);
    error MessageRefused(address to, bytes4 selector);
    /// @notice The signers no longer hold the stake for more than half of the set's power.
    error StakeGone(uint256 heldPower, uint256 totalPower);

    /// @notice Slashes and bars an operator that approved two operations for one occurrence in one slot. Anybody.
    /// @param key its consensus key, 256 bytes
    function slashVotes(
        address attestationCenter,
        bytes calldata key,
        SignedVote calldata first,
        SignedVote calldata second
    ) external;

    /// @notice Adds a target, for its slots from `notice` on. Only the owner of AvsGovernance.
    function addTarget(Target calldata target) external;

    /// @notice The unix second from which the slots of a target count, by its index in `targets`.
    function targetFrom(uint256 index) external view returns (uint256);

    /// @notice The part of the allocated stake that double signing costs; 1e18 is all of it.
    function wad() external view returns (uint64);

    /// @notice The most that a quorum can take from an operator in 18 days, for dissent or rejected proposals.
    function penaltyCap() external view returns (uint64);

    // As in AvsGovernance.
    function provenUntil(address operator) external view returns (uint64);
    function lastSlashing(address operator) external view returns (uint64 lost, uint64 coveredUntil);

    function targets() external view returns (Target[] memory);
    function avsGovernance() external view returns (address);
}
