// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate} from "../Protocol.sol";

/// @notice Suspends a performer for some time, because operators rejected most of its recent proposals. Signed by
///         operators, like every message to the InternalTaskHandler.
/// @param operator its controller
/// @param until unix second at which the suspension ends
/// @param validUntil last unix second at which it is accepted
struct PerformerRest {
    address operator;
    uint64 until;
    uint64 validUntil;
}

/// @param operator its controller
/// @param until unix second at which the suspension ends
struct Resting {
    address operator;
    uint64 until;
}

/// @title The performers that a quorum of operators has suspended. The ABI calls a suspension a rest.
/// @notice An honest operator's node may have lied to it. So a suspension ends by itself and costs no stake, and a
///         suspended performer votes as before. No contract reads this: operators use it to elect performers.
interface IPerformerRests {
    event RestCertified(address indexed operator, uint64 until);

    error RestsAlready(address operator, uint64 until);
    error RestOutOfBounds(uint64 until);

    /// @notice Suspends a performer from this block on. Anybody may send it. More than two thirds of the power of the
    ///         set in force must have signed it.
    function certifyRest(PerformerRest calldata rest, Certificate calldata certificate) external;

    /// @notice The suspended performers at this block's time, in any order.
    function resting() external view returns (Resting[] memory);

    /// @notice The longest suspension, in seconds.
    function longestRest() external view returns (uint64);

    function restDigest(PerformerRest calldata rest) external view returns (bytes32);
}
