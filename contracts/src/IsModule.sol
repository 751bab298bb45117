// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC7579Module} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";

// Gas for asking a target whether it is a module. Old contracts burn all of it.
uint256 constant MODULE_ANSWER_GAS = 15_000;

// Whether a contract is an ERC-7579 module of any type, installed or not: a module must report its type to be
// installable.
// The target will be called anyway, so this call costs little more than reading the account's own cold
// storage for each module type. It happens only for approved operations, so no bundler traces it.
function isModule(address target) view returns (bool is_) {
    bytes4 selector = IERC7579Module.isModuleType.selector;
    assembly ("memory-safe") {
        for { let kind := 1 } lt(kind, 5) { kind := add(kind, 1) } {
            mstore(0, selector)
            mstore(0x04, kind)
            let told := staticcall(MODULE_ANSWER_GAS, target, 0, 0x24, 0, 0x20)
            if iszero(and(told, gt(returndatasize(), 0x1f))) { break }
            if eq(mload(0), 1) {
                is_ := 1
                break
            }
        }
    }
}
