// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Governable} from "../Governable.sol";
import {IAttestationCenter} from "../interfaces/IAttestationCenter.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {STAKE_NOTICE, UNBONDING} from "../Notice.sol";
import {Conviction, Fault, IChallengeManager} from "./IChallengeManager.sol";
import {IInternalTaskHandler} from "./IInternalTaskHandler.sol";

/// @title The consequences of a proof: double signing jails the operator, and an optional penalty is recorded for L1.
/// @notice Governance may refuse either. A proof of contradictory votes stays valid on L1, which slashes and pays the bounty.
abstract contract Convictions is IChallengeManager, Governable {
    uint64 private constant WHOLE = 1e18;
    /// Leaves two days to reach L1 before stake can have left.
    uint256 private constant MAX_PERIODS = UNBONDING - 2 days;
    /// Votes within this time convict once, which bounds the convictions that relayers read.
    uint256 private constant ONE_ACCIDENT = 1 hours;

    /// @param from unix second; earlier slots cost nothing
    struct Penalty {
        uint64 wad;
        uint64 from;
    }

    /// @param last an operator's last conviction for one kind of fault
    /// @param coveredUntil such faults in slots up to this unix second are punished or forgiven
    /// @param jailedAt the time of the first conviction under this cover; 0 after a refusal
    struct Record {
        uint64 last;
        uint64 coveredUntil;
        uint64 jailedAt;
    }

    IAttestationCenter internal immutable _center;
    IOBLS internal immutable _obls;
    IInternalTaskHandler private immutable _handler;
    /// Earlier slots may have been punished by a ChallengeManager before this one.
    uint256 private immutable _since = block.timestamp;
    /// @inheritdoc IChallengeManager
    uint64 public immutable challengeableFor;
    /// @inheritdoc IChallengeManager
    uint64 public immutable refusableFor;
    /// @inheritdoc IChallengeManager
    uint64 public immutable wad;
    /// @inheritdoc IChallengeManager
    mapping(address operator => uint64) public lastConvictionOf;

    Conviction[] private _convictions;
    mapping(address operator => mapping(Fault => Record)) private _records;
    mapping(Fault => Penalty) private _penalties;

    constructor(
        address owner_,
        IAttestationCenter center_,
        IInternalTaskHandler handler_,
        uint64 challengeableFor_,
        uint64 refusableFor_,
        uint64 wad_
    ) Ownable(owner_) {
        require(wad_ != 0 && wad_ <= WHOLE, WadOutOfBounds(wad_));
        require(uint256(challengeableFor_) + refusableFor_ <= MAX_PERIODS, PeriodsTooLong(MAX_PERIODS));
        (_center, _handler, _obls) = (center_, handler_, IOBLS(center_.obls()));
        (challengeableFor, refusableFor, wad) = (challengeableFor_, refusableFor_, wad_);
    }

    /// Call this only with a proof.
    /// @param proof the call, encoded again: Solidity accepts calldata that other decoders refuse
    function _convict(Member memory accused, Fault fault, uint64 slot, bytes memory proof)
        internal
        returns (uint64 conviction)
    {
        uint256 start = _center.slotStart(slot);
        // L1 refuses a future slot, so its conviction would cost nothing.
        require(start <= block.timestamp, TooEarly(slot));
        require(start >= _since && block.timestamp <= start + challengeableFor, TooOld(slot));
        uint64 penalty = penaltyOf(fault, slot);
        require(penalty != 0 || _jails(fault), NotPunished(fault, slot));
        address operator = accused.controller;
        Record storage record = _records[operator][fault];
        uint64 now_ = uint64(block.timestamp);
        _endReleasedCover(operator, Fault.Votes);
        _endReleasedCover(operator, Fault.Proposals);
        if (start > record.coveredUntil) {
            record.jailedAt = now_;
        } else {
            // L1 refuses slots under an earlier slashing or before a target's notice. A proof for such a slot must not
            // hide a later one from the operators that relay it.
            bool isLater = start >= _center.slotStart(_known(record.last).slot) + ONE_ACCIDENT;
            require(fault == Fault.Votes && isLater && start <= record.jailedAt, AlreadyConvicted(record.last));
        }
        bytes32 keyHash = keccak256(accused.key);
        _convictions.push(
            Conviction(operator, keyHash, fault, slot, penalty, now_, now_ + refusableFor, false, msg.sender, 0)
        );
        conviction = uint64(_convictions.length);
        // A convicted operator's node may keep signing. L1 takes nothing more for that time either.
        (record.last, record.coveredUntil) = (conviction, now_ + STAKE_NOTICE);
        lastConvictionOf[operator] = conviction;
        emit Convicted(conviction, operator, fault, slot, msg.sender);
        emit ProofLogged(conviction, proof);
        if (_jails(fault)) _handler.convict(operator);
    }

    /// A release ends a jailing, and its cover with it.
    function _endReleasedCover(address operator, Fault fault) private {
        Record storage record = _records[operator][fault];
        uint256 releasedAt = _handler.releasedAt(operator);
        if (record.jailedAt != 0 && record.jailedAt <= releasedAt && releasedAt < record.coveredUntil) {
            record.coveredUntil = uint64(releasedAt);
        }
    }

    /// An honest operator with a faulty node commits the other faults too.
    function _jails(Fault fault) private pure returns (bool) {
        return fault == Fault.Votes || fault == Fault.Proposals;
    }

    /// @inheritdoc IChallengeManager
    function refuse(uint64 conviction) external onlyOwner {
        Conviction storage refused = _known(conviction);
        require(!refused.refused && block.timestamp < refused.finalFrom, ConvictionFinal(conviction));
        refused.refused = true;
        (address operator, Fault fault) = (refused.operator, refused.fault);
        emit Refused(conviction, operator);
        Record storage record = _records[operator][fault];
        (record.coveredUntil, record.jailedAt) = (uint64(block.timestamp), 0);
        Fault other = fault == Fault.Votes ? Fault.Proposals : Fault.Votes;
        if (_jails(fault) && _records[operator][other].coveredUntil <= block.timestamp) _handler.acquit(operator);
    }

    /// @inheritdoc IChallengeManager
    function setPenalty(Fault fault, uint64 wad_) external onlyOwner {
        require(!_jails(fault), PenaltyFixed(fault));
        require(wad_ <= WHOLE, WadOutOfBounds(wad_));
        uint64 from = uint64(block.timestamp) + STAKE_NOTICE;
        _penalties[fault] = Penalty(wad_, from);
        emit PenaltySet(fault, wad_, from);
    }

    // ---------------------------------------------------------------- reading

    function _known(uint64 conviction) private view returns (Conviction storage) {
        require(conviction != 0 && conviction <= _convictions.length, ConvictionUnknown(conviction));
        return _convictions[conviction - 1];
    }

    /// @inheritdoc IChallengeManager
    function penaltyOf(Fault fault, uint64 slot) public view returns (uint64) {
        if (_jails(fault)) return fault == Fault.Votes ? wad : 0;
        Penalty memory penalty = _penalties[fault];
        return _center.slotStart(slot) < penalty.from ? 0 : penalty.wad;
    }

    /// @inheritdoc IChallengeManager
    function convictionCount() external view returns (uint64) {
        return uint64(_convictions.length);
    }

    /// @inheritdoc IChallengeManager
    function convictionOf(uint64 conviction) external view returns (Conviction memory) {
        return _known(conviction);
    }

    /// @inheritdoc IChallengeManager
    function messageId(uint64 conviction) external view returns (bytes32) {
        return keccak256(abi.encode(block.chainid, address(this), conviction));
    }

    /// @inheritdoc IChallengeManager
    function attestationCenter() external view returns (address) {
        return address(_center);
    }

    /// @inheritdoc IChallengeManager
    function handler() external view returns (address) {
        return address(_handler);
    }
}
