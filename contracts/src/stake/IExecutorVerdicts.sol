// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate} from "../Protocol.sol";

/// @notice An executor left a turn idle, although a vault's workflow was due and would have paid for its run. Signed by
///         operators, like every message to the InternalTaskHandler.
/// @param entryPoint the DittoEntryPoint
/// @param epoch the entry point's epoch with that turn
/// @param operator the executor that was on duty
/// @param validUntil last unix second at which it is accepted
struct IdleExecutor {
    address entryPoint;
    uint32 epoch;
    address operator;
    uint64 validUntil;
}

/// @title A quorum's verdicts on the executors of vaults' workflows.
/// @notice The operators judge from their own simulations. That proves no fault, so a verdict may affect executors'
///         pay, but must not be used for slashing.
interface IExecutorVerdicts {
    event ExecutorIdle(address indexed entryPoint, uint256 indexed epoch, address indexed operator);

    error AlreadyIdle(address operator);

    /// @notice Records an idle executor, once for each epoch. Anybody may send it. More than two thirds of the power of the
    ///         set in force must have signed it.
    function certifyIdle(IdleExecutor calldata idle, Certificate calldata certificate) external;

    /// @notice Whether a quorum certified that this operator left a turn of this epoch idle.
    function wasIdle(address entryPoint, uint256 epoch, address operator) external view returns (bool);

    function idleDigest(IdleExecutor calldata idle) external view returns (bytes32);
}
