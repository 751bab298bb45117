// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Makes the calls of several operations in order, on one state, for simulations only.
/// @notice eth_call's state override places it at the EntryPoint's address, so that accounts accept its calls.
contract CallSequence {
    /// @param nonce the operation's EntryPoint nonce
    /// @param callGas its callGasLimit
    struct Step {
        address account;
        uint256 nonce;
        uint256 callGas;
        bytes callData;
    }

    uint8 private constant SUCCEEDS = 1;
    uint8 private constant REVERTS = 2;
    uint8 private constant NONCE_USED = 3;

    /// @dev The storage layout of EntryPoint v0.7, whose storage the override keeps.
    uint256 private _deposits;
    mapping(address account => mapping(uint192 key => uint256)) private _nonces;

    /// @param untilSuccess whether to stop after the first step that succeeds
    /// @return results one byte for each of the first steps, as many as the gas allowed
    function run(Step[] calldata steps, bool untilSuccess) external returns (bytes memory results) {
        results = new bytes(steps.length);
        uint256 done;
        while (done < steps.length) {
            Step calldata step = steps[done];
            // EIP-150 silently gives a call less gas than requested if there is not enough.
            if (gasleft() < step.callGas + step.callGas / 63 + 50_000 + step.callData.length) break;
            uint8 result = _try(step);
            results[done++] = bytes1(result);
            if (untilSuccess && result == SUCCEEDS) break;
        }
        assembly ("memory-safe") {
            mstore(results, done)
        }
    }

    function _try(Step calldata step) private returns (uint8) {
        address account = step.account;
        if (_nonces[account][uint192(step.nonce >> 64)] > uint64(step.nonce)) return NONCE_USED;
        bytes calldata data = step.callData;
        // The EntryPoint makes no call without data.
        if (data.length == 0) return SUCCEEDS;
        uint256 callGas = step.callGas;
        bool ok;
        assembly ("memory-safe") {
            let scratch := mload(0x40)
            calldatacopy(scratch, data.offset, data.length)
            ok := call(callGas, account, 0, scratch, data.length, 0, 0)
        }
        return ok ? SUCCEEDS : REVERTS;
    }
}
