// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable, Ownable2Step} from "@openzeppelin/contracts/access/Ownable2Step.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IAttestationCenter} from "../interfaces/IAttestationCenter.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {STAKE_NOTICE, UNBONDING} from "../Notice.sol";
import {Conviction, Fault, IChallengeManager} from "./IChallengeManager.sol";
import {IInternalTaskHandler} from "./IInternalTaskHandler.sol";

/// @title The consequences of a proof: the operator is jailed, governance may refuse, the challenger is paid.
/// @notice A refusal releases the operator here. A proof of double signing stays valid on L1.
abstract contract Convictions is IChallengeManager, Ownable2Step {
    uint64 private constant WHOLE = 1e18;
    /// Leaves two days to reach L1 before stake can have left.
    uint256 private constant MAX_PERIODS = UNBONDING - 2 days;

    /// @param from unix second; earlier slots cost nothing
    struct Penalty {
        uint64 wad;
        uint64 from;
    }

    /// @param last its last conviction
    /// @param coveredUntil its signatures for slots up to this unix second are punished or forgiven
    struct Record {
        uint64 last;
        uint64 coveredUntil;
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
    uint96 public immutable bounty;

    Conviction[] private _convictions;
    mapping(address operator => Record) private _records;
    mapping(Fault => Penalty) private _penalties;
    /// Ether for bounties that are not paid yet.
    uint256 private _promised;

    constructor(
        address owner_,
        IAttestationCenter center_,
        IInternalTaskHandler handler_,
        uint64 challengeableFor_,
        uint64 refusableFor_,
        uint64 wad_,
        uint96 bounty_
    ) Ownable(owner_) {
        require(wad_ != 0 && wad_ <= WHOLE, WadOutOfBounds(wad_));
        require(uint256(challengeableFor_) + refusableFor_ <= MAX_PERIODS, PeriodsTooLong(MAX_PERIODS));
        (_center, _handler, _obls) = (center_, handler_, IOBLS(center_.obls()));
        (challengeableFor, refusableFor, wad, bounty) = (challengeableFor_, refusableFor_, wad_, bounty_);
    }

    receive() external payable {
        emit Funded(msg.sender, msg.value);
    }

    /// Call this only with a proof.
    function _convict(Member memory accused, Fault fault, uint64 slot) internal returns (uint64 conviction) {
        uint256 start = _center.slotStart(slot);
        require(start >= _since && block.timestamp <= start + challengeableFor, TooOld(slot));
        uint64 penalty = penaltyOf(fault, slot);
        require(penalty != 0, NotPunished(fault, slot));
        address operator = accused.controller;
        Record memory record = _records[operator];
        require(!_isCovered(operator, record, start, penalty), AlreadyConvicted(record.last));
        uint96 promised = uint96(Math.min(bounty, free()));
        _promised += promised;
        uint64 now_ = uint64(block.timestamp);
        _convictions.push(
            Conviction(
                operator,
                keccak256(accused.key),
                fault,
                slot,
                penalty,
                now_,
                now_ + refusableFor,
                false,
                msg.sender,
                promised
            )
        );
        conviction = uint64(_convictions.length);
        _records[operator] = Record(conviction, now_);
        emit Convicted(conviction, operator, fault, slot, msg.sender);
        _handler.convict(operator);
    }

    /// Whether the operator's last conviction also settles a fault at this time. It never settles a more costly one.
    function _isCovered(address operator, Record memory record, uint256 start, uint64 penalty)
        private
        view
        returns (bool)
    {
        if (record.last == 0) return false;
        Conviction storage last = _convictions[record.last - 1];
        if (penalty > last.wad) return false;
        // A convicted operator's node may keep signing: that is one fault, and is punished once.
        (, bool jailed,) = _obls.operatorOf(operator);
        return start <= record.coveredUntil || (jailed && !last.refused);
    }

    /// @inheritdoc IChallengeManager
    function refuse(uint64 conviction) external onlyOwner {
        Conviction storage refused = _known(conviction);
        require(!refused.refused && block.timestamp < refused.finalFrom, ConvictionFinal(conviction));
        _promised -= refused.bounty;
        (refused.refused, refused.bounty) = (true, 0);
        emit Refused(conviction, refused.operator);
        Record storage record = _records[refused.operator];
        // A later conviction stands.
        if (record.last != conviction) return;
        record.coveredUntil = uint64(block.timestamp);
        _handler.acquit(refused.operator);
    }

    /// @inheritdoc IChallengeManager
    function setPenalty(Fault fault, uint64 wad_) external onlyOwner {
        require(fault == Fault.Dissent || fault == Fault.Rejected, PenaltyFixed(fault));
        require(wad_ <= WHOLE, WadOutOfBounds(wad_));
        uint64 from = uint64(block.timestamp) + STAKE_NOTICE;
        _penalties[fault] = Penalty(wad_, from);
        emit PenaltySet(fault, wad_, from);
    }

    // ---------------------------------------------------------------- money

    /// @inheritdoc IChallengeManager
    function payBounty(uint64 conviction) external {
        Conviction storage due = _known(conviction);
        require(block.timestamp >= due.finalFrom, ConvictionNotFinal(conviction));
        uint96 amount = due.bounty;
        require(amount != 0, NothingToPay(conviction));
        due.bounty = 0;
        _promised -= amount;
        emit BountyPaid(conviction, due.challenger, amount);
        _pay(payable(due.challenger), amount);
    }

    /// @inheritdoc IChallengeManager
    function withdraw(address payable to) external onlyOwner {
        uint256 amount = free();
        emit Withdrawn(to, amount);
        _pay(to, amount);
    }

    /// Everything is written before this, so a recipient that calls back finds nothing left to take.
    function _pay(address payable to, uint256 amount) private {
        // The challenger, or the owner's choice for free funds.
        // slither-disable-next-line arbitrary-send-eth
        (bool paid,) = to.call{value: amount}("");
        require(paid, PaymentRefused(to));
    }

    /// @inheritdoc IChallengeManager
    function free() public view returns (uint256) {
        return address(this).balance - _promised;
    }

    // ---------------------------------------------------------------- reading

    function _known(uint64 conviction) private view returns (Conviction storage) {
        require(conviction != 0 && conviction <= _convictions.length, ConvictionUnknown(conviction));
        return _convictions[conviction - 1];
    }

    /// @inheritdoc IChallengeManager
    function penaltyOf(Fault fault, uint64 slot) public view returns (uint64) {
        if (fault == Fault.Votes || fault == Fault.Proposals) return wad;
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
    function lastConvictionOf(address operator) external view returns (uint64) {
        return _records[operator].last;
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
