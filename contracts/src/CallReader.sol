// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC7579Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {IDittoValidatorModule} from "./interfaces/IDittoValidatorModule.sol";

/// @title Reads which calls an account will make from an operation's callData: ERC-7579 `execute`, one call or a
///        batch.
/// @notice Refuses everything else that an account can execute: other functions, delegatecalls, unknown modes.
/// @dev The encoding must be canonical. Offsets may point anywhere, and an account resolves them in its own
///      calldata, which differs from this one: an encoding that the two could read differently must not pass.
library CallReader {
    bytes32 private constant BATCH = bytes32(uint256(1) << 248);

    /// @param at offset of the call's data in calldata
    struct Call {
        address target;
        uint256 value;
        uint256 at;
        uint256 length;
    }

    /// @notice The target, for a single call: target (20 bytes) ‖ value (32) ‖ data.
    function readSingle(bytes calldata callData) internal pure returns (bool single, address target) {
        bytes4 selector = IERC7579Execution.execute.selector;
        assembly ("memory-safe") {
            let start := callData.offset
            let length := calldataload(add(start, 0x44))
            // mode 0, and data at the canonical position
            let head := or(calldataload(add(start, 0x04)), xor(calldataload(add(start, 0x24)), 0x40))
            if iszero(or(head, shr(224, xor(calldataload(start), selector)))) {
                single := and(and(gt(callData.length, 151), gt(length, 51)), lt(length, sub(callData.length, 99)))
                target := mul(single, shr(96, calldataload(add(start, 0x64))))
            }
        }
    }

    /// @notice The positions of a batch's calls in calldata: abi.encode(Execution[]), each (address target, uint256
    ///         value, bytes data). Empty for an operation without callData, with which the EntryPoint calls
    ///         nothing.
    function readBatch(bytes calldata callData) internal pure returns (uint256[] memory places) {
        if (callData.length == 0) return places;
        bytes4 selector = bytes4(callData);
        require(selector == IERC7579Execution.execute.selector, IDittoValidatorModule.OnlyExecute(selector));
        bytes32 mode;
        // Non-zero if anything is not at its canonical position.
        uint256 wrong;
        assembly ("memory-safe") {
            let start := callData.offset
            mode := calldataload(add(start, 0x04))
            let length := calldataload(add(start, 0x44))
            let heads := add(start, 0xa4)
            let count := calldataload(add(start, 0x84))
            wrong := or(lt(callData.length, 0xa4), gt(add(length, 0x64), callData.length))
            wrong := or(wrong, or(gt(length, 0xffffffff), gt(count, 0xffff)))
            wrong := or(wrong, or(xor(calldataload(add(start, 0x24)), 0x40), xor(calldataload(add(start, 0x64)), 0x20)))
            if iszero(wrong) {
                places := mload(0x40)
                mstore(places, count)
                let to := add(places, 0x20)
                let end := add(add(start, 0x64), length)
                let at := add(heads, shl(5, count))
                for { let head := heads } lt(head, add(heads, shl(5, count))) { head := add(head, 0x20) } {
                    let size := calldataload(add(at, 0x60))
                    wrong := or(wrong, xor(calldataload(head), sub(at, heads)))
                    wrong := or(wrong, or(shr(160, calldataload(at)), xor(calldataload(add(at, 0x40)), 0x60)))
                    mstore(to, at)
                    to := add(to, 0x20)
                    at := add(at, add(0x80, and(add(size, 0x1f), not(0x1f))))
                    if or(wrong, or(gt(size, 0xffffffff), gt(at, end))) {
                        wrong := 1
                        break
                    }
                }
                wrong := or(wrong, gt(at, end))
                mstore(0x40, to)
            }
        }
        require(mode == BATCH || mode == 0, IDittoValidatorModule.ModeRefused(mode));
        // A readable single call was handled before.
        require(wrong == 0 && mode == BATCH, IDittoValidatorModule.CallsMalformed());
    }

    /// @notice The bytes after the arguments of `execute`, which accounts ignore. Call it only for readable callData.
    function trailer(bytes calldata callData) internal pure returns (bytes calldata rest) {
        assembly ("memory-safe") {
            let end := add(0x64, and(add(calldataload(add(callData.offset, 0x44)), 0x1f), not(0x1f)))
            rest.offset := add(callData.offset, end)
            rest.length := mul(and(gt(callData.length, 0x64), gt(callData.length, end)), sub(callData.length, end))
        }
    }

    /// @notice The target of a batch's call.
    function targetAt(uint256 place) internal pure returns (address target) {
        assembly ("memory-safe") {
            target := calldataload(place)
        }
    }

    /// @notice All calls with target, value and data.
    function read(bytes calldata callData) internal pure returns (Call[] memory calls) {
        (bool single,) = readSingle(callData);
        uint256[] memory places = single ? new uint256[](1) : readBatch(callData);
        calls = new Call[](places.length);
        for (uint256 i = 0; i < places.length; ++i) {
            uint256 at = places[i];
            if (single) {
                assembly ("memory-safe") {
                    at := add(callData.offset, 0x64)
                }
                uint256 length = _word(at - 0x20);
                calls[i] = Call(address(uint160(_word(at) >> 96)), _word(at + 20), at + 52, length - 52);
            } else {
                calls[i] = Call(targetAt(at), _word(at + 0x20), at + 0x80, _word(at + 0x60));
            }
        }
    }

    function _word(uint256 at) private pure returns (uint256 word) {
        assembly ("memory-safe") {
            word := calldataload(at)
        }
    }
}
