// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";

/// @title Tries a list of items in order, and finds which of them fail and why. For simulations only.
/// @notice eth_call's state override places it at the account's address, because an account's `execute` does not return
///         what its calls returned. An item that needs the account's own code fails here, so callers confirm a revert
///         with CallMeter.
/// @dev No storage, no immutables: the deployed bytecode works at any address.
contract ItemMeter {
    struct Call {
        address target;
        uint256 value;
        bytes data;
    }

    /// The causes of a failure, as far as they can be told apart without knowing the contract.
    uint8 private constant UNKNOWN = 0;
    /// The payment is funded, and its token transfers for others.
    uint8 private constant ITEM = 1;
    /// The payer lacks the funds.
    uint8 private constant FUNDS = 2;
    /// The token refuses a transfer from the account to itself.
    uint8 private constant TOKEN = 3;

    /// @param gasUsed the gas of the item's calls
    /// @param call the index of the call that failed
    /// @param returnedFalse whether that call is a token's, and returned `false` instead of reverting
    /// @param reason its revert data, at most REASON_BYTES
    struct Outcome {
        bool ok;
        uint256 gasUsed;
        uint256 call;
        bool returnedFalse;
        uint8 cause;
        bytes reason;
    }

    uint256 private constant REASON_BYTES = 256;
    /// Gas for each question to a token.
    uint256 private constant QUESTION_GAS = 200_000;
    /// Gas for the questions after a failure, and for returning the outcomes.
    uint256 private constant RESERVE_GAS = 2_000_000;

    /// Accepts ether, as accounts do.
    receive() external payable {}

    /// Accepts tokens whose contracts ask the recipient: ERC-721 and ERC-1155 expect their selector back.
    fallback(bytes calldata) external payable returns (bytes memory) {
        require(msg.sig == 0x150b7a02 || msg.sig == 0xf23a6e61 || msg.sig == 0xbc197c81);
        return abi.encode(msg.sig);
    }

    /// @param gasCap the gas of one operation. Each item gets what the successful ones before it have left, and the
    ///        list ends when that is used up
    /// @param payer an address besides the account whose tokens pay for all items; zero if there is none
    /// @return outcomes those of the first items. A failed item has no effect on later ones
    function tryItems(Call[][] calldata items, uint256 gasCap, address payer) external returns (Outcome[] memory outcomes) {
        outcomes = new Outcome[](items.length);
        uint256 done;
        for (uint256 used; done < items.length && used < gasCap; ++done) {
            uint256 left = gasCap - used;
            if (gasleft() < left + left / 31 + RESERVE_GAS) break;
            uint256 given = left + left / 63 + 3 * QUESTION_GAS;
            try this.executeItem{gas: given}(items[done], left, payer) returns (uint256 gasUsed) {
                outcomes[done].ok = true;
                outcomes[done].gasUsed = gasUsed;
                used += gasUsed;
            } catch (bytes memory answer) {
                if (answer.length != 0) outcomes[done] = abi.decode(answer, (Outcome));
            }
        }
        assembly ("memory-safe") {
            mstore(outcomes, done)
        }
    }

    /// @notice Makes an item's calls. If one fails, it reverts with the item's `Outcome`.
    function executeItem(Call[] calldata calls, uint256 gasCap, address payer) external returns (uint256 gasUsed) {
        for (uint256 i = 0; i < calls.length; ++i) {
            uint256 before = gasleft();
            (bool ok, bytes memory answer) =
                _call(calls[i].target, calls[i].value, calls[i].data, gasCap > gasUsed ? gasCap - gasUsed : 0);
            // Under EIP-8037, clearing a slot that an earlier call created returns its gas.
            gasUsed += Math.saturatingSub(before, gasleft());
            bool returnedFalse = ok && _isOfToken(bytes4(calls[i].data)) && _isFalse(answer);
            if (ok && !returnedFalse) continue;
            bytes memory outcome =
                abi.encode(Outcome(false, gasUsed, i, returnedFalse, _cause(calls[i], payer), ok ? bytes("") : answer));
            assembly ("memory-safe") {
                revert(add(outcome, 0x20), mload(outcome))
            }
        }
    }

    function _cause(Call calldata call, address payer) private returns (uint8) {
        if (call.value > address(this).balance) return FUNDS;
        if (call.data.length == 0) return ITEM;
        bytes4 selector = bytes4(call.data);
        address from = address(this);
        uint256 amount;
        if (selector == IERC20.transfer.selector && call.data.length >= 68) {
            amount = uint256(bytes32(call.data[36:68]));
        } else if (selector == IERC20.transferFrom.selector && call.data.length >= 100) {
            from = address(bytes20(call.data[16:36]));
            amount = uint256(bytes32(call.data[68:100]));
        } else {
            return UNKNOWN;
        }
        if (from == address(this) || from == payer) {
            if (_ask(call.target, abi.encodeCall(IERC20.balanceOf, (from))) < amount) return FUNDS;
        }
        if (from == payer && _ask(call.target, abi.encodeCall(IERC20.allowance, (from, address(this)))) < amount) {
            return FUNDS;
        }
        // Some tokens refuse a transfer of nothing.
        uint256 probe = _ask(call.target, abi.encodeCall(IERC20.balanceOf, (address(this)))) == 0 ? 0 : 1;
        (bool ok, bytes memory answer) =
            _call(call.target, 0, abi.encodeCall(IERC20.transfer, (address(this), probe)), QUESTION_GAS);
        return ok && !_isFalse(answer) ? ITEM : TOKEN;
    }

    /// A token's answer; 0 if it gives none.
    function _ask(address token, bytes memory question) private returns (uint256) {
        (bool ok, bytes memory answer) = _call(token, 0, question, QUESTION_GAS / 2);
        return ok && answer.length >= 32 ? uint256(bytes32(answer)) : 0;
    }

    /// The called code chooses the size of its answer, so only its beginning is copied.
    function _call(address target, uint256 value, bytes memory data, uint256 gasGiven)
        private
        returns (bool ok, bytes memory answer)
    {
        assembly ("memory-safe") {
            ok := call(gasGiven, target, value, add(data, 0x20), mload(data), 0, 0)
            let size := returndatasize()
            if gt(size, REASON_BYTES) { size := REASON_BYTES }
            answer := mload(0x40)
            mstore(0x40, add(answer, add(0x20, and(add(size, 0x1f), not(0x1f)))))
            mstore(answer, size)
            returndatacopy(add(answer, 0x20), 0, size)
        }
    }

    /// ERC-20 allows these functions to return `false` in place of a revert.
    function _isOfToken(bytes4 selector) private pure returns (bool) {
        return selector == IERC20.transfer.selector || selector == IERC20.transferFrom.selector
            || selector == IERC20.approve.selector;
    }

    function _isFalse(bytes memory answer) private pure returns (bool) {
        return answer.length == 32 && bytes32(answer) == 0;
    }
}
