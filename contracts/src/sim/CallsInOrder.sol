// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Makes a script's calls in order, on one state, for simulations only.
/// @notice A state override places it at the calls' sender, and moves the sender's own code to `DISPLACED`.
contract CallsInOrder {
    address private constant DISPLACED = 0xd17700000000000000000000000000000000000c;
    /// @dev The most bytes that `callInOrder` returns.
    uint256 private constant MAX_OUTPUT = 512 * 1024;
    /// @dev Pays for that much memory, and for the 64th that each call withholds.
    uint256 private constant RESERVE = 2_000_000;

    /// @notice The node gives a call less gas than requested, so the results would differ from other nodes'.
    error TooLittleGas();

    receive() external payable {
        _passOn();
    }

    fallback() external payable {
        _passOn();
    }

    /// @notice Gives each call the rest of `gasForAll`, while that is at least an eighth of it. Stops after a call that leaves
    ///         less than an eighth of its gas, fails with less than half, or whose data does not fit, because it may end
    ///         differently at the start of another request.
    /// @param calls for each: target (20 bytes), value (32), length (4), data
    /// @dev Returns without ABI encoding, for each: flags (1 byte), gas used (4), length (4), data. The flags are 1 for
    ///      success, 2 for little gas left, and 4 for data that was left out.
    function callInOrder(bytes calldata calls, uint256 gasForAll) external {
        // A real account has run before its calls, so a transfer with 2,300 gas finds its code warm.
        assembly ("memory-safe") {
            pop(extcodesize(DISPLACED))
            pop(call(100000, address(), 0, 0, 0, 0, 0))
        }
        if (gasleft() < gasForAll + RESERVE) revert TooLittleGas();
        assembly {
            let floor := sub(gas(), gasForAll)
            let end := add(calls.offset, calls.length)
            let out := 0
            for { let next := calls.offset } lt(next, end) {} {
                let length := shr(224, calldataload(add(next, 52)))
                calldatacopy(out, add(next, 56), length)
                let before := gas()
                if lt(before, add(floor, shr(3, gasForAll))) { break }
                let given := sub(before, floor)
                let flags := call(given, shr(96, calldataload(next)), calldataload(add(next, 20)), out, length, 0, 0)
                next := add(next, add(56, length))

                // Under Glamsterdam, clearing storage returns gas.
                let left := gas()
                let used := mul(gt(before, left), sub(before, left))
                let spare := shr(1, given)
                if flags { spare := shr(3, given) }
                if gt(used, sub(given, spare)) { flags := or(flags, 2) }
                length := returndatasize()
                if gt(add(out, length), MAX_OUTPUT) {
                    flags := or(flags, 4)
                    length := 0
                }
                mstore(out, or(shl(248, flags), or(shl(216, used), shl(184, length))))
                returndatacopy(add(out, 9), 0, length)
                out := add(out, add(9, length))
                if gt(flags, 1) { break }
            }
            return(0, out)
        }
    }

    /// @dev Ends as the sender's own code does.
    function _passOn() private {
        assembly {
            calldatacopy(0, 0, calldatasize())
            let success := delegatecall(gas(), DISPLACED, 0, calldatasize(), 0, 0)
            returndatacopy(0, 0, returndatasize())
            if success { return(0, returndatasize()) }
            revert(0, returndatasize())
        }
    }
}
