// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Epoch, IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {Epochs} from "./Epochs.sol";
import {OwnBlocks} from "../OwnBlocks.sol";

/// @title Decides which executor is on duty.
/// @notice A turn is one slot of blocks, and belongs to the executor that owns the slot's point of the line. If nothing
///         has run in a turn, a second executor may take it over in its second half. From then on, only that one is on
///         duty.
abstract contract Turns is Epochs {
    /// The latest turn with a run or a takeover; one storage slot.
    /// @param first the turn's first block
    /// @param takenAt block of the takeover
    /// @param taker the operator that took it over; zero if its own executor has run a workflow
    struct UsedTurn {
        uint40 first;
        uint40 takenAt;
        address taker;
    }

    /// A block's turn.
    /// @param point the point of the line that is drawn for it
    struct Turn {
        uint256 parity;
        uint256 first;
        uint256 point;
    }

    /// It starts as nonzero, so that the first run does not pay for a new storage slot.
    UsedTurn private _used = UsedTurn(0, 1, address(0));

    /// @inheritdoc IDittoEntryPoint
    function isValidExecutor(uint256 blockNumber, address executor) external view returns (bool) {
        (bool exists, Turn memory turn) = _turnAt(blockNumber);
        return exists && _isOnDuty(turn, blockNumber, executor);
    }

    /// @inheritdoc IDittoEntryPoint
    function executorAt(uint256 blockNumber) external view returns (address signer) {
        (bool exists, Turn memory turn) = _turnAt(blockNumber);
        for (uint256 i = 0; exists && i < _active.length; ++i) {
            signer = _signerOf(_active[i]);
            if (_isOnDuty(turn, blockNumber, signer)) return signer;
        }
        return address(0);
    }

    /// @inheritdoc IDittoEntryPoint
    function takeoverAt(uint256 blockNumber) external view returns (address signer, address absent) {
        (bool exists, Turn memory turn) = _turnAt(blockNumber);
        if (!exists || !_isOpen(turn, blockNumber)) return (address(0), address(0));
        absent = _activeOwner(turn, turn.point);
        address taker = _activeOwner(turn, _secondPoint(turn, absent));
        if (taker == address(0) || taker == absent) return (address(0), address(0));
        return (_signerOf(taker), absent);
    }

    /// Reverts unless the caller is on duty.
    /// @return unused the turn's first block if nothing has run in it; otherwise 0
    function _requireDuty() internal view returns (uint256 unused) {
        uint256 current = OwnBlocks.number();
        (bool exists, Turn memory turn) = _turnAt(current);
        require(exists && _isOnDuty(turn, current, msg.sender), DittoEntryPoint_NotOnDuty(msg.sender));
        return _used.first == turn.first ? 0 : turn.first;
    }

    /// Records that a turn's own executor has run a workflow, so that nobody takes the turn over.
    function _markUsed(uint256 first) internal {
        _used = UsedTurn(uint40(first), 0, address(0));
    }

    /// Gives the rest of the turn to the caller, or reverts.
    function _takeOver(address absent) internal {
        uint256 current = OwnBlocks.number();
        (bool exists, Turn memory turn) = _turnAt(current);
        Duty memory duty = _duties[msg.sender];
        require(
            exists && duty.place != 0 && _isOpen(turn, current) && !_owns(turn, duty.operator, turn.point)
                && _owns(turn, duty.operator, _secondPoint(turn, absent)),
            DittoEntryPoint_NoTakeover(msg.sender)
        );
        _used = UsedTurn(uint40(turn.first), uint40(current), duty.operator);
        emit DittoEntryPointTurnTakenOver(duty.operator, turn.first);
    }

    function _turnAt(uint256 blockNumber) private view returns (bool exists, Turn memory turn) {
        turn.parity = _parityAt(blockNumber);
        Epoch storage epoch = _epochs[turn.parity];
        if (epoch.number == 0 || epoch.startBlock > blockNumber) return (false, turn);
        turn.first = blockNumber - (blockNumber - epoch.startBlock) % epoch.blockSlotSize;
        turn.point = _draw(epoch, blockNumber);
        return (true, turn);
    }

    function _isOnDuty(Turn memory turn, uint256 blockNumber, address signer) private view returns (bool) {
        Duty memory duty = _duties[signer];
        if (duty.place == 0) return false;
        UsedTurn memory used = _used;
        bool isTaken = used.first == turn.first && used.taker != address(0) && used.takenAt <= blockNumber;
        return isTaken ? duty.operator == used.taker : _owns(turn, duty.operator, turn.point);
    }

    /// Whether a block is in the second half of a turn without a run.
    function _isOpen(Turn memory turn, uint256 blockNumber) private view returns (bool) {
        return _used.first < turn.first && blockNumber >= turn.first + _epochs[turn.parity].blockSlotSize / 2;
    }

    /// The point whose owner may take a turn over. If it falls on the turn's own executor, it is drawn again from the rest
    /// of the line. The line is stored by operator, so that needs the operator as `absent`. With any other address the
    /// point stays with the turn's own executor, so a caller cannot choose between two takers.
    function _secondPoint(Turn memory turn, address absent) private view returns (uint256 point) {
        Epoch storage epoch = _epochs[turn.parity];
        uint256 random = uint256(keccak256(abi.encode(epoch.seed, turn.first, "takeover")));
        point = random % epoch.totalStake;
        if (!_owns(turn, absent, turn.point) || !_owns(turn, absent, point)) return point;
        Stretch memory stretch = _stretches[turn.parity][absent];
        uint256 size = stretch.to - stretch.from;
        if (size == epoch.totalStake) return point;
        point = uint256(keccak256(abi.encode(random))) % (epoch.totalStake - size);
        if (point >= stretch.from) point += size;
    }

    function _owns(Turn memory turn, address operator, uint256 point) private view returns (bool) {
        Stretch memory stretch = _stretches[turn.parity][operator];
        return stretch.seedBlock == _epochs[turn.parity].seedBlock && point >= stretch.from && point < stretch.to;
    }

    /// The active operator that owns a point; zero if there is none.
    function _activeOwner(Turn memory turn, uint256 point) private view returns (address) {
        for (uint256 i = 0; i < _active.length; ++i) {
            if (_owns(turn, _active[i], point)) return _active[i];
        }
        return address(0);
    }
}
