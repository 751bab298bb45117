// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IEntryPoint, IEntryPointNonces, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";
import {IDittoHook} from "./interfaces/IDittoHook.sol";
import {IDittoValidatorModule} from "./interfaces/IDittoValidatorModule.sol";
import {OperationReader} from "./OperationReader.sol";
import {HandoverGas} from "./HandoverGas.sol";
import {GasTerms} from "./Protocol.sol";
import {ServiceFee} from "./ServiceFee.sol";

/// @title Hands approved operations from the AttestationCenter to the EntryPoint (v0.7).
/// @notice One handleOps call executes them all. The EntryPoint reverts the whole call if a single operation fails
///         validation. So operations with a used nonce are skipped first: several operations of one workflow share
///         a nonce, and the chain accepts one. If another operation fails, the EntryPoint names it; it is set
///         aside, the others are executed together, and it is retried alone at the end. A failed handover uses up
///         nothing: no nonce, no occurrence.
/// @dev Gas: every attempt has a limit, and the gas for the work after it is reserved first. So no operation can
///      prevent this function from withdrawing the approvals and reporting the results to the AttestationCenter.
///      Reentrancy: the AttestationCenter and the EntryPoint are both non-reentrant, and only the AttestationCenter
///      can call handover, so while operations run no second handleOps can use their approvals.
contract DittoHook is ServiceFee {
    /// @notice Most bytes of revert data in OperationFailed.
    uint256 public constant MAX_REASON = 256;

    /// Most attempts with several operations. Each failed attempt costs the validations up to the operation that
    /// made it fail.
    uint256 private constant ATTEMPTS = 4;

    /// @inheritdoc IDittoHook
    address public immutable entryPoint;
    /// @inheritdoc IDittoHook
    address public immutable module;

    /// A handover in progress.
    /// @param start position of the operations' offsets in calldata
    /// @param end position after the last operation
    /// @param left operations without a result
    /// @param failed consent of the first operation that failed alone, with the reason
    struct Handover {
        uint256 start;
        uint256 end;
        uint256 count;
        uint256 left;
        address beneficiary;
        GasTerms gasTerms;
        bytes32 failed;
        bytes reason;
    }

    /// @param attestationCenter_ may be an address that is deployed later; its constructor checks that the
    ///        addresses match
    constructor(address entryPoint_, address attestationCenter_, address module_) ServiceFee(attestationCenter_) {
        entryPoint = entryPoint_;
        module = module_;
    }

    /// @inheritdoc IDittoHook
    /// @dev The operations must be canonical (OperationReader) and followed by the consents, as the AttestationCenter writes them.
    function handover(PackedUserOperation[] calldata operations, bytes32[] calldata consents, address beneficiary)
        external
        returns (uint256 done)
    {
        require(msg.sender == attestationCenter, OnlyAttestationCenter(msg.sender));
        uint256 count = operations.length;
        require(count == consents.length && count <= 256, ConsentCount(consents.length, count));
        if (count == 0) return 0;
        Handover memory all;
        (all.count, all.left, all.beneficiary) = (count, count, _hasFee() ? address(this) : beneficiary);
        (uint256 start, uint256 end) = (0, 0);
        assembly ("memory-safe") {
            start := operations.offset
            end := sub(consents.offset, 0x20)
        }
        (all.start, all.end) = (start, end);
        require(start + 32 * count <= end, MalformedHandover());
        all.gasTerms = IAttestationCenter(msg.sender).gasTerms();

        IDittoValidatorModule(module).authorize(consents);
        done = _handleTogether(all, _timely(start, count));
        if (done != type(uint256).max >> (256 - count)) done |= _handleRest(all, done, consents);
        IDittoValidatorModule(module).clear(consents);
        if (all.beneficiary != beneficiary) _divideFees(done, beneficiary);
    }

    // ---------------------------------------------------------------- selection

    /// The operations whose nonce is the next of its lane; of neighbours with the same nonce, the first. A batch is
    /// sorted by workflow, so operations that share a nonce are neighbours; others with a shared nonce make the
    /// EntryPoint revert. Operations that are not chosen are tried alone.
    /// @dev Every operation pays for this loop. The cold slot that getNonce reads is warm in handleOps.
    function _timely(uint256 start, uint256 count) private view returns (uint256 chosen) {
        address target = entryPoint;
        bytes4 selector = IEntryPointNonces.getNonce.selector;
        assembly ("memory-safe") {
            let buffer := mload(0x40)
            mstore(buffer, selector)
            let before := 0
            let sender := 0
            let end := add(start, shl(5, count))
            let bit := 1
            for { let offset := start } lt(offset, end) { offset := add(offset, 0x20) } {
                let from := add(start, calldataload(offset))
                let nonce := calldataload(add(from, 0x20))
                if iszero(and(eq(nonce, before), eq(calldataload(from), sender))) {
                    sender := calldataload(from)
                    before := nonce
                    mstore(add(buffer, 0x04), sender)
                    mstore(add(buffer, 0x24), shr(64, nonce))
                    mstore(0, 0) // Without an answer, the EntryPoint itself decides in handleOps.
                    pop(staticcall(gas(), target, buffer, 0x44, 0, 0x20))
                    let current := mload(0)
                    if or(eq(current, nonce), iszero(current)) { chosen := or(chosen, bit) }
                }
                bit := shl(1, bit)
            }
        }
    }

    /// Whether the operation at `from` can never execute any more.
    function _isSuperseded(uint256 from) private view returns (bool) {
        (address sender, uint256 nonce, uint256 occurrence) = (address(0), 0, 0);
        assembly ("memory-safe") {
            sender := calldataload(from)
            nonce := calldataload(add(from, 0x20))
            // after the signature's length and the session key
            occurrence := calldataload(add(add(from, calldataload(add(from, 0x100))), 0x34))
        }
        return IEntryPointNonces(entryPoint).getNonce(sender, uint192(nonce >> 64)) > nonce
            || IDittoValidatorModule(module).isSpent(sender, occurrence);
    }

    /// The position of operation `i` in calldata.
    function _at(Handover memory all, uint256 i) private pure returns (uint256 from) {
        (uint256 start, uint256 end) = (all.start, all.end);
        if (i == all.count) return end;
        assembly ("memory-safe") {
            from := add(start, calldataload(add(start, shl(5, i))))
        }
        require(from >= start && from < end, MalformedHandover());
    }

    // ---------------------------------------------------------------- handleOps

    /// Calls handleOps with the chosen operations, and again without the one that made it fail, while there is gas
    /// for all of them.
    /// @return done the operations of the successful attempt, if any
    function _handleTogether(Handover memory all, uint256 chosen) private returns (uint256 done) {
        for (uint256 attempt = 0; chosen != 0 && attempt < ATTEMPTS; ++attempt) {
            // The AttestationCenter checks the first attempt's gas.
            if (attempt != 0 && gasleft() < _neededFor(all, chosen)) break;
            (bool ok, uint256 place) = _handleAll(all, chosen);
            if (ok) return chosen;
            uint256 named = _bitAt(chosen, place);
            if (named == 0) break;
            chosen &= ~named;
        }
    }

    /// Executes the remaining operations one by one.
    function _handleRest(Handover memory all, uint256 gone, bytes32[] calldata consents)
        private
        returns (uint256 done)
    {
        for (uint256 i = 0; i < all.count; ++i) {
            if (gone & (1 << i) != 0) continue;
            // Check again: an operation in between may have used the nonce.
            if (_isSuperseded(_at(all, i))) emit OperationSuperseded(consents[i]);
            else if (_handleOne(all, i, consents[i])) done |= 1 << i;
            --all.left;
        }
        // The revert gives a simulation the reason, and avoids paying for a transaction that executes nothing.
        require(gone | done != 0 || all.failed == 0, IAttestationCenter.NothingExecuted(all.failed, all.reason));
    }

    function _neededFor(Handover memory all, uint256 chosen) private pure returns (uint256) {
        uint256 limits;
        uint256 count;
        for (uint256 i = 0; i < all.count; ++i) {
            if (chosen & (1 << i) == 0) continue;
            limits += OperationReader.executionGas(_at(all, i));
            ++count;
        }
        return HandoverGas.required(all.gasTerms, count, limits) + HandoverGas.reserve(all.gasTerms, all.count);
    }

    /// The bit of `mask` that has `place` set bits below it; 0 if there are too few.
    function _bitAt(uint256 mask, uint256 place) private pure returns (uint256) {
        for (; mask != 0 && place != 0; --place) {
            mask &= mask - 1;
        }
        return mask ^ (mask & (mask == 0 ? 0 : mask - 1));
    }

    /// Calls handleOps with the chosen operations.
    /// @return ok whether it succeeded
    /// @return place index among them of the operation that made it fail; 256 when the EntryPoint named none
    function _handleAll(Handover memory all, uint256 chosen) private returns (bool ok, uint256 place) {
        bytes4 selector = IEntryPoint.handleOps.selector;
        address target = entryPoint;
        uint256 reserve = HandoverGas.reserve(all.gasTerms, all.left);
        (uint256 buffer, uint256 size) = _bundle(all, chosen);
        address beneficiary = all.beneficiary;
        uint256 error;
        uint256 reason;
        assembly ("memory-safe") {
            mstore(buffer, selector)
            mstore(add(buffer, 0x04), 0x40)
            mstore(add(buffer, 0x24), beneficiary)
            let left := gas()
            if gt(left, reserve) { ok := call(sub(left, reserve), target, 0, buffer, size, 0, 0) }
            place := 256
            if iszero(ok) {
                if gt(returndatasize(), 0x83) {
                    returndatacopy(buffer, 0, 0x84)
                    error := shr(224, mload(buffer))
                    place := mload(add(buffer, 0x04))
                    reason := shr(224, mload(add(buffer, 0x64)))
                }
            }
        }
        if (ok) return (true, 0);
        bool named = bytes4(uint32(error)) == IEntryPoint.FailedOp.selector
            || bytes4(uint32(error)) == IEntryPoint.FailedOpWithRevert.selector;
        // AA95: the shared gas ran out, whichever operation was running.
        if (!named || place > 255 || bytes4(uint32(reason)) == "AA95") place = 256;
    }

    /// Writes the calldata of handleOps with the chosen operations, after 0x44 bytes for its head. If all are
    /// chosen, one copy suffices, because calldata contains them in this form.
    function _bundle(Handover memory all, uint256 chosen) private pure returns (uint256 buffer, uint256 size) {
        uint256 count = all.count;
        uint256 to;
        assembly ("memory-safe") {
            buffer := mload(0x40)
            to := add(buffer, 0x64)
        }
        if (chosen == type(uint256).max >> (256 - count)) {
            (uint256 start, uint256 end) = (all.start, all.end);
            assembly ("memory-safe") {
                mstore(add(buffer, 0x44), count)
                calldatacopy(to, start, sub(end, start))
                size := add(0x64, sub(end, start))
            }
            return (buffer, size);
        }
        uint256 chosenCount;
        for (uint256 rest = chosen; rest != 0; rest &= rest - 1) {
            ++chosenCount;
        }
        uint256 heads = to;
        uint256 tail = to + 32 * chosenCount;
        for (uint256 i = 0; i < count; ++i) {
            if (chosen & (1 << i) == 0) continue;
            (uint256 from, uint256 until) = (_at(all, i), _at(all, i + 1));
            require(from < until, MalformedHandover());
            assembly ("memory-safe") {
                mstore(heads, sub(tail, to))
                calldatacopy(tail, from, sub(until, from))
                heads := add(heads, 0x20)
                tail := add(tail, sub(until, from))
            }
        }
        assembly ("memory-safe") {
            mstore(add(buffer, 0x44), chosenCount)
            size := sub(tail, buffer)
        }
    }

    /// Calls handleOps with one operation, with a gas limit based on that operation's limits.
    function _handleOne(Handover memory all, uint256 i, bytes32 consent) private returns (bool ok) {
        (uint256 from, uint256 to) = (_at(all, i), _at(all, i + 1));
        require(from < to, MalformedHandover());

        uint256 bound = HandoverGas.alone(all.gasTerms, OperationReader.executionGas(from));
        uint256 needed = HandoverGas.withForwarding(bound) + HandoverGas.reserve(all.gasTerms, all.left);
        uint256 available = gasleft();
        bytes memory reason;
        if (available < needed) {
            reason = abi.encodeWithSelector(NotEnoughGas.selector, available, needed);
        } else {
            bytes4 selector = IEntryPoint.handleOps.selector;
            address target = entryPoint;
            address beneficiary = all.beneficiary;
            assembly ("memory-safe") {
                let buffer := mload(0x40)
                mstore(buffer, selector)
                mstore(add(buffer, 0x04), 0x40)
                mstore(add(buffer, 0x24), beneficiary)
                mstore(add(buffer, 0x44), 1)
                mstore(add(buffer, 0x64), 0x20)
                calldatacopy(add(buffer, 0x84), from, sub(to, from))
                ok := call(bound, target, 0, buffer, add(0x84, sub(to, from)), 0, 0)
                if iszero(ok) {
                    let size := returndatasize()
                    if gt(size, MAX_REASON) { size := MAX_REASON }
                    reason := buffer
                    mstore(reason, size)
                    returndatacopy(add(reason, 0x20), 0, size)
                    mstore(0x40, add(reason, and(add(size, 0x3f), not(0x1f))))
                }
            }
            if (ok) return true;
        }
        emit OperationFailed(consent, reason);
        if (all.failed == 0) (all.failed, all.reason) = (consent, reason);
    }
}
