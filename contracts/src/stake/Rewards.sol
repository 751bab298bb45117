// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {MerkleProof} from "@openzeppelin/contracts/utils/cryptography/MerkleProof.sol";
import {EarningsTree} from "./EarningsTree.sol";
import {Earned, IRewards, Rates} from "./IRewards.sol";
import {RewardRates} from "./RewardRates.sol";
import {OwnBlocks} from "../OwnBlocks.sol";

/// @title Pays operators in ether.
/// @notice Operators compute their earnings from the certificates on this chain, and certify them once per epoch. All
///         amounts are cumulative: an epoch that is never certified is part of the next one, and earlier payments are
///         subtracted, so nothing is paid twice. A root that this contract could not pay is refused, so the order of
///         claims does not matter.
contract Rewards is RewardRates {
    /// @inheritdoc IRewards
    uint64 public constant claimableFor = 730 days;
    /// In addition to two epochs: for an epoch that is certified late.
    uint64 private constant NOTICE = 7 days;
    uint64 private constant WITHDRAWABLE_FOR = 7 days;

    /// One storage slot.
    struct Last {
        uint64 epoch;
        uint64 lastBlock;
        uint64 inBlock;
    }

    /// All that was ever certified, and the part of it that was paid or has lapsed.
    struct Totals {
        uint128 certified;
        uint128 settled;
    }

    struct Withdrawal {
        uint128 amount;
        uint64 from;
        uint64 until;
    }

    /// @inheritdoc IRewards
    address public immutable handler;

    Last private _last;
    bytes32 private _root;
    Totals private _totals;
    Withdrawal private _withdrawal;
    /// @inheritdoc IRewards
    mapping(bytes32 root => uint64) public certifiedAt;
    /// @inheritdoc IRewards
    mapping(address account => uint256) public settledOf;
    mapping(address account => uint256) private _certifiedOf;

    /// @param owner_ governance
    /// @param handler_ the InternalTaskHandler of this chain
    /// @param ceilings_ the highest rates, for ever
    constructor(
        address owner_,
        address handler_,
        address attestationCenter_,
        uint32 epochSeconds_,
        Rates memory ceilings_
    ) payable RewardRates(owner_, attestationCenter_, epochSeconds_, ceilings_) {
        handler = handler_;
        _last.lastBlock = uint64(OwnBlocks.number());
    }

    receive() external payable {
        emit Funded(msg.sender, msg.value);
    }

    // ---------------------------------------------------------------- earning

    /// @inheritdoc IRewards
    function certify(uint64 epoch, uint64 lastBlock, bytes32 root, Earned[] calldata earned) external {
        require(msg.sender == handler, OnlyHandler(msg.sender));
        require(epoch > _last.epoch, EpochNotNewer(epoch, _last.epoch));
        require(block.timestamp >= epochEnd(epoch), EpochNotOver(epoch));
        require(lastBlock > _last.lastBlock, BlockNotNewer(lastBlock, _last.lastBlock));
        (bytes32 computed, uint256 total) = EarningsTree.read(earned);
        require(computed == root, RootMismatch(root, computed));
        Totals memory totals = _totals;
        require(total >= totals.certified, TotalFell(total, totals.certified));
        // Otherwise a later quorum could give unclaimed earnings to other accounts.
        require(totals.certified + _recordIncreases(earned) == total, EarningsFell());
        require(
            total - totals.settled <= address(this).balance, NotFunded(total - totals.settled, address(this).balance)
        );
        _totals.certified = uint128(total); // at most 2^96 in each of three parts, of fewer accounts than 2^30
        _last = Last(epoch, lastBlock, uint64(OwnBlocks.number()));
        _root = root;
        // An epoch without work has the root of the one before.
        if (certifiedAt[root] == 0) certifiedAt[root] = uint64(block.timestamp);
        emit EpochCertified(epoch, lastBlock, root, earned);
    }

    function _recordIncreases(Earned[] calldata earned) private returns (uint256 increase) {
        for (uint256 i = 0; i < earned.length; ++i) {
            (uint256 sum, uint256 before) = (EarningsTree.sumOf(earned[i]), _certifiedOf[earned[i].account]);
            if (sum <= before) continue;
            _certifiedOf[earned[i].account] = sum;
            increase += sum - before;
        }
    }

    // ---------------------------------------------------------------- claiming

    /// @inheritdoc IRewards
    function claim(Earned calldata earned, bytes32[] calldata proof) external returns (uint256 amount) {
        return _claim(earned, proof, payable(earned.account));
    }

    /// @inheritdoc IRewards
    function claimTo(Earned calldata earned, bytes32[] calldata proof, address payable to)
        external
        returns (uint256 amount)
    {
        require(msg.sender == earned.account, OnlyAccount(msg.sender));
        return _claim(earned, proof, to);
    }

    function _claim(Earned calldata earned, bytes32[] calldata proof, address payable to)
        private
        returns (uint256 amount)
    {
        (amount,) = _settle(earned, proof);
        emit Claimed(earned.account, to, amount);
        _pay(to, amount);
    }

    /// @inheritdoc IRewards
    function lapse(Earned calldata earned, bytes32[] calldata proof) external returns (uint256 amount) {
        uint64 since;
        (amount, since) = _settle(earned, proof);
        require(block.timestamp >= since + claimableFor, NotLapsed(since + claimableFor));
        emit Lapsed(earned.account, amount);
    }

    /// Marks this leaf as settled, and returns the amount that was not yet. Any certified root will do: sums only
    /// grow, so an old one contains nothing that the newest does not, and claims need not hurry.
    function _settle(Earned calldata earned, bytes32[] calldata proof) private returns (uint256 amount, uint64 since) {
        bytes32 root = MerkleProof.processProofCalldata(proof, EarningsTree.leafOf(earned));
        since = certifiedAt[root];
        require(since != 0, RootUnknown(root));
        uint256 total = EarningsTree.sumOf(earned);
        uint256 before = settledOf[earned.account];
        require(total > before, NothingToClaim(earned.account));
        amount = total - before;
        settledOf[earned.account] = total;
        _totals.settled += uint128(amount);
    }

    /// Everything is written before this, so a recipient that calls back finds nothing left to take.
    function _pay(address payable to, uint256 amount) private {
        // The account, its own choice, or the owner's for unearned funds.
        // slither-disable-next-line arbitrary-send-eth
        (bool paid,) = to.call{value: amount}("");
        require(paid, PaymentRefused(to));
    }

    // ---------------------------------------------------------------- governance

    /// @inheritdoc IRewards
    function announceWithdrawal(uint256 amount) external onlyOwner {
        require(amount <= free(), NotFree(amount, free()));
        uint64 from = uint64(block.timestamp) + 2 * uint64(epochSeconds) + NOTICE;
        _withdrawal = Withdrawal(uint128(amount), from, from + WITHDRAWABLE_FOR);
        emit WithdrawalAnnounced(amount, from, from + WITHDRAWABLE_FOR);
    }

    /// @inheritdoc IRewards
    function withdraw(address payable to) external onlyOwner {
        Withdrawal memory withdrawal = _withdrawal;
        require(
            withdrawal.amount != 0 && block.timestamp >= withdrawal.from && block.timestamp < withdrawal.until,
            NothingAnnounced()
        );
        delete _withdrawal;
        // Operators may have earned some of it in the meantime.
        uint256 amount = withdrawal.amount < free() ? withdrawal.amount : free();
        emit Withdrawn(to, amount);
        _pay(to, amount);
    }

    // ---------------------------------------------------------------- reading

    /// @inheritdoc IRewards
    function free() public view returns (uint256) {
        Totals memory totals = _totals;
        return address(this).balance - (totals.certified - totals.settled);
    }

    /// @inheritdoc IRewards
    function lastCertified() external view returns (uint64 epoch, uint64 lastBlock, uint64 inBlock, bytes32 root) {
        Last memory last = _last;
        return (last.epoch, last.lastBlock, last.inBlock, _root);
    }
}
