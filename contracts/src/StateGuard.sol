// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Makes a batch of calls revert if the chain has changed since the batch was prepared.
/// @notice For an owner's payments, and for modules without `advanceRevision`. The batch creates this contract through the
///         CREATE2 proxy. It removes itself, so it stores nothing, and nobody can block the batch by creating it first.
contract StateGuard {
    /// @param answer keccak256 of what the call returned; of empty bytes if it reverted
    struct Expectation {
        address target;
        bytes data;
        bytes32 answer;
    }

    error StateChanged(uint256 index);

    constructor(Expectation[] memory expectations) {
        for (uint256 i = 0; i < expectations.length; ++i) {
            (bool ok, bytes memory answer) = expectations[i].target.staticcall(expectations[i].data);
            // A call that ran out of gas has no error.
            require(ok || answer.length != 0, StateChanged(i));
            require(keccak256(ok ? answer : bytes("")) == expectations[i].answer, StateChanged(i));
        }
        selfdestruct(payable(msg.sender));
    }
}
