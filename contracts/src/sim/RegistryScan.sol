// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IWorkflowRegistry} from "../interfaces/IWorkflowRegistry.sol";

/// @title Searches a range of the registry's workflows, which have no index by account or by curator.
/// @notice Runs as a creation in eth_call, which needs neither a deployment nor a state override. The constructor
///         returns the matching ids, ascending, in 8 bytes each. It reverts if the registry gives an unexpected answer.
contract RegistryScan {
    enum Search {
        /// The workflows of an account, including cancelled ones. `wanted` is the account.
        Account,
        /// The workflows that are not cancelled, and whose code begins with certain bytes. `wanted` is their hash.
        CodePrefix
    }

    /// @dev The bytes of a follower's code up to the end of the curated name.
    uint256 private constant PREFIX = 0x70;
    /// @dev An encoded `bytes` or `Workflow` has two words before the code, or before its hash.
    uint256 private constant HEAD = 0x40;
    /// @dev A selector and two addresses.
    uint256 private constant ONLY_ACCOUNT_SIZE = 0x44;

    error UnexpectedAnswer(uint64 id);

    constructor(IWorkflowRegistry registry, Search search, bytes32 wanted, uint64 first, uint64 end) {
        // All answers share one buffer. Copying each in full would need memory for all workflows' code.
        bytes memory answer = new bytes(HEAD + PREFIX);
        uint256 ids;
        assembly ("memory-safe") {
            ids := mload(0x40)
        }
        uint256 next = ids;
        for (uint64 id = first; id < end; ++id) {
            bool matches = search == Search.Account
                ? _account(registry, id, answer) == wanted
                : _hasPrefix(registry, id, wanted, answer);
            if (matches) {
                assembly {
                    mstore(next, shl(192, id))
                    next := add(next, 8)
                }
            }
        }
        assembly {
            return(ids, sub(next, ids))
        }
    }

    /// @dev The registry refuses a stranger's `cancel` with `OnlyAccount(account, caller)`, after one storage read.
    function _account(IWorkflowRegistry registry, uint64 id, bytes memory answer) private view returns (bytes32) {
        (, uint256 size) = _ask(registry, IWorkflowRegistry.cancel.selector, id, answer);
        require(size == ONLY_ACCOUNT_SIZE, UnexpectedAnswer(id));
        return _word(answer, 4);
    }

    function _hasPrefix(IWorkflowRegistry registry, uint64 id, bytes32 wanted, bytes memory answer)
        private
        view
        returns (bool matches)
    {
        (bool success,) = _ask(registry, IWorkflowRegistry.isCancelled.selector, id, answer);
        require(success, UnexpectedAnswer(id));
        if (_word(answer, 0) != 0) return false;

        (success,) = _ask(registry, IWorkflowRegistry.workflowOf.selector, id, answer);
        require(success, UnexpectedAnswer(id));
        uint256 codeHash = uint256(_word(answer, HEAD));

        (success,) = _ask(registry, IWorkflowRegistry.codeOf.selector, codeHash, answer);
        require(success, UnexpectedAnswer(id));
        // Shorter code leaves a part of the previous workflow's in the buffer.
        if (uint256(_word(answer, 0x20)) < PREFIX) return false;
        assembly ("memory-safe") {
            matches := eq(keccak256(add(add(answer, 0x20), HEAD), PREFIX), wanted)
        }
    }

    /// @dev Calls a function with one argument, and keeps as much of its answer or its error as fits `answer`.
    function _ask(IWorkflowRegistry registry, bytes4 selector, uint256 argument, bytes memory answer)
        private
        view
        returns (bool success, uint256 size)
    {
        assembly ("memory-safe") {
            mstore(0, selector)
            mstore(4, argument)
            success := staticcall(gas(), registry, 0, 0x24, add(answer, 0x20), mload(answer))
            size := returndatasize()
        }
    }

    function _word(bytes memory answer, uint256 offset) private pure returns (bytes32 word) {
        assembly ("memory-safe") {
            word := mload(add(add(answer, 0x20), offset))
        }
    }
}
