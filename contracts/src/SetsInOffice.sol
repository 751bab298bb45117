// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IOBLS} from "./interfaces/IOBLS.sol";
import {noticeFor} from "./Notice.sol";
import {OwnBlocks} from "./OwnBlocks.sol";

/// @title Decides which operator set is in force.
/// @notice A new set comes into force when it has settled. Until then, owners of accounts can see it and leave, and
///         governance can withdraw it. The previous set stays in force until then, and remains accepted for the
///         grace time afterwards.
abstract contract SetsInOffice is IOBLS {
    /// Most gas of a pairing, unless governance sets another value. Two pairs cost 102,900, on Polygon 298,410.
    uint256 private constant PAIRING_GAS = 400_000;

    /// The time for which later sets wait, until governance sets another one. So a new network is safe without a step
    /// that could be forgotten.
    uint32 private constant SETTLE = 1 days;

    /// The value of `countsFrom` for a set that was withdrawn before it came into force.
    uint40 private constant NEVER = type(uint40).max;

    /// One storage slot.
    struct State {
        address powerSource;
        uint32 currentSetId;
        uint32 graceSeconds;
        uint16 jailedCount;
        uint16 pairingKilogas;
    }

    /// How long a new set waits, now and from a later time on. A shorter wait never applies immediately.
    struct Settling {
        uint32 current;
        uint32 next;
        uint40 nextFrom;
    }

    /// The first slot holds everything that a normal verification reads from the set, except the first chunk's
    /// address.
    /// @param countsFrom unix second from which the set is in force
    /// @param supersededAt unix second at which the next set comes into force; 0 if there is none
    /// @param keysOf the set that stored the keys and names of the same members; 0 if this one did
    struct Snapshot {
        uint40 createdAtBlock;
        uint40 countsFrom;
        uint40 supersededAt;
        uint16 size;
        uint96 totalPower;
        uint24 keysOf;
        bytes32 randomness;
        mapping(uint256 index => address) chunks;
        mapping(uint256 word => uint256) jailed;
    }

    /// The grace time before a longer one was set, and the time until which it still applies.
    struct FormerGrace {
        uint32 seconds_;
        uint40 until;
    }

    /// @param maxSetLifetime of a source that follows stake; otherwise 0
    /// @param trustedFrom the end of the notice of its appointment
    struct Source {
        uint64 maxSetLifetime;
        uint64 trustedFrom;
    }

    State internal _state;
    Settling internal _settling;
    FormerGrace internal _formerGrace;
    mapping(uint32 setId => Snapshot) internal _sets;
    Source internal _source;

    /// @inheritdoc IOBLS
    function currentSetId() external view returns (uint32) {
        return _state.currentSetId;
    }

    /// @inheritdoc IOBLS
    function graceSeconds() public view returns (uint64) {
        FormerGrace memory former = _formerGrace;
        return block.timestamp < former.until ? former.seconds_ : _state.graceSeconds;
    }

    /// @inheritdoc IOBLS
    function isAccepted(uint32 setId) external view returns (bool) {
        Snapshot storage snapshot = _sets[setId];
        if (snapshot.size == 0 || block.timestamp < snapshot.countsFrom) return false;
        uint256 left = snapshot.supersededAt;
        if (left == 0 || block.timestamp < left) return true;
        // Not in force any more: accepted only within the grace time, and only if it is the last such set.
        if (block.timestamp > left + graceSeconds()) return false;
        uint32 next = setId + 1;
        while (_sets[next].countsFrom == NEVER) {
            ++next;
        }
        uint256 nextLeft = _sets[next].supersededAt;
        return nextLeft == 0 || block.timestamp < nextLeft;
    }

    /// @inheritdoc IOBLS
    function countsFrom(uint32 setId) external view returns (uint64) {
        uint40 from = _known(setId).countsFrom;
        return from == NEVER ? type(uint64).max : from;
    }

    /// @inheritdoc IOBLS
    function settleSeconds() public view returns (uint64) {
        Settling memory settling = _settling;
        return block.timestamp < settling.nextFrom ? settling.current : settling.next;
    }

    /// @inheritdoc IOBLS
    function nextSettleSeconds() external view returns (uint64 next, uint64 from) {
        return (_settling.next, _settling.nextFrom);
    }

    /// @inheritdoc IOBLS
    function nextGraceSeconds() external view returns (uint64 next, uint64 from) {
        return (_state.graceSeconds, _formerGrace.until);
    }

    /// @inheritdoc IOBLS
    function noticeSeconds() public view returns (uint64) {
        return noticeFor(settleSeconds());
    }

    /// @inheritdoc IOBLS
    function powerSourceNoticeEnds() external view returns (uint64) {
        return _source.trustedFrom;
    }

    function _known(uint32 setId) internal view returns (Snapshot storage snapshot) {
        snapshot = _sets[setId];
        require(snapshot.size != 0, SetUnknown(setId));
    }

    function _pairingGas() internal view returns (uint256) {
        uint256 kilogas = _state.pairingKilogas;
        return kilogas == 0 ? PAIRING_GAS : kilogas * 1_000;
    }

    function _isWithdrawn(Snapshot storage snapshot) internal view returns (bool) {
        return snapshot.countsFrom == NEVER;
    }

    /// Number and storage of the next set. It comes into force when it has settled; until then the last one stays
    /// in force.
    function _succeed() internal returns (uint32 setId, Snapshot storage snapshot) {
        // Of two unsettled sets, the earlier one would never be in force. A waiting set can only be withdrawn while
        // it is the last.
        (uint32 before, uint40 settled) = _last();
        require(block.timestamp >= settled, SetNotSettled(before, settled));
        Source memory source = _source;
        uint40 from = uint40(block.timestamp + (source.maxSetLifetime == 0 ? noticeSeconds() : settleSeconds()));
        if (from < source.trustedFrom) from = uint40(source.trustedFrom);
        if (before != 0) _sets[before].supersededAt = from;
        else if (_settling.nextFrom == 0) _settling = Settling(0, SETTLE, uint40(block.timestamp));
        setId = ++_state.currentSetId;
        snapshot = _sets[setId];
        (snapshot.createdAtBlock, snapshot.countsFrom) = (uint40(OwnBlocks.number()), from);
    }

    /// The newest set that was not withdrawn, and the time from which it is in force; 0 before the first set.
    function _last() private view returns (uint32 setId, uint40 from) {
        setId = _state.currentSetId;
        while ((from = _sets[setId].countsFrom) == NEVER) {
            --setId;
        }
    }

    /// Withdraws the newest set, which must not be in force yet. The previous one stays in force.
    function _withdraw() internal returns (uint32 setId) {
        uint40 from;
        (setId, from) = _last();
        require(block.timestamp < from, SetCounts(setId));
        _sets[setId].countsFrom = NEVER;
        (uint32 before,) = _last();
        _sets[before].supersededAt = 0;
    }
}
