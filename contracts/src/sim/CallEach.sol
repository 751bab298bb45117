// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Makes several view calls in one eth_call, for reads only.
/// @notice A state override places it at an unused address, so it works on every chain and at every block.
contract CallEach {
    struct Call {
        address target;
        bytes data;
    }

    struct Returned {
        bool success;
        bytes data;
    }

    /// @dev A call that runs out of gas leaves a 64th, which is less than this for any gas cap up to 64 million.
    uint256 private constant LEAST_GAS = 1_000_000;

    /// @notice A call may have run out of gas, which must not be taken for a revert.
    error OutOfGas();

    function callEach(Call[] calldata calls) external view returns (Returned[] memory results) {
        results = new Returned[](calls.length);
        for (uint256 i; i < calls.length; ++i) {
            (bool success, bytes memory data) = calls[i].target.staticcall(calls[i].data);
            if (gasleft() <= LEAST_GAS) revert OutOfGas();
            results[i] = Returned(success, data);
        }
    }
}
