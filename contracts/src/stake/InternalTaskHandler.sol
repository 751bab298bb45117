// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {IOBLS} from "../interfaces/IOBLS.sol";
import {IStakeSource} from "../interfaces/IStakeSource.sol";
import {STAKE_NOTICE, UNBONDING, hasLapsed} from "../Notice.sol";
import {Certificate} from "../Protocol.sol";
import {ExecutorVerdicts} from "./ExecutorVerdicts.sol";
import {IInternalTaskHandler, JailList, NextSet, RewardsRoot} from "./IInternalTaskHandler.sol";
import {Earned, IRewards} from "./IRewards.sol";
import {PerformerRests} from "./PerformerRests.sol";

bytes32 constant NEXT_SET_TYPEHASH = keccak256(
    "NextSet(uint32 setId,uint64 l1Block,bytes32 l1BlockHash,uint64 validUntil,address[] controllers,uint96[] powers)"
);
bytes32 constant JAIL_LIST_TYPEHASH =
    keccak256("JailList(uint64 l1Block,bytes32 l1BlockHash,uint64 validUntil,address[] controllers)");
bytes32 constant REWARDS_ROOT_TYPEHASH =
    keccak256("RewardsRoot(address rewards,uint64 epoch,uint64 lastBlock,bytes32 root,uint64 validUntil)");

/// @title Gives operators the power that their stake on L1 has, without trusting a bridge.
/// @notice The operators themselves read L1 and sign the resulting set. So each set is certified by the one before
///         it, and nobody has a key that could change the powers. This contract has no owner. Its settings name the
///         rewards contract, the ChallengeManager and the rescuer.
contract InternalTaskHandler is IInternalTaskHandler, IStakeSource, ExecutorVerdicts, PerformerRests {
    /// The waiting set follows a withdrawn one. Further replacements could keep the set in force for ever.
    error AlreadyReplaced();

    /// @inheritdoc IInternalTaskHandler
    uint64 public constant rescueDelay = 7 days;

    /// @inheritdoc IStakeSource
    uint64 public constant maxSetLifetime = UNBONDING;

    IOBLS private immutable _obls;
    /// @inheritdoc IInternalTaskHandler
    address public rescuer;
    /// @inheritdoc IInternalTaskHandler
    address public rewards;
    /// Until `_from` the ChallengeManager is this one.
    address private _formerChallenges;
    address private _challenges;
    uint64 private _from;
    /// @inheritdoc IInternalTaskHandler
    mapping(address controller => uint256) public convictedUntil;
    /// @inheritdoc IInternalTaskHandler
    mapping(address controller => uint256) public releasedAt;

    /// One storage slot.
    struct Blocks {
        uint64 ofSet;
        uint64 ofJailList;
    }

    struct Rescue {
        bytes32 hash;
        uint64 from;
    }

    Blocks private _blocks;
    Rescue private _rescue;
    address[] private _jailed;

    constructor(IOBLS obls_, address rescuer_) EIP712("Ditto", "1") {
        require(3 * obls_.settleSeconds() + obls_.graceSeconds() < UNBONDING, SetsOutliveStake());
        (_obls, rescuer) = (obls_, rescuer_);
    }

    // ---------------------------------------------------------------- certified by operators

    /// @inheritdoc IInternalTaskHandler
    function replaceSet(NextSet calldata next, Certificate calldata certificate) external returns (uint32 setId) {
        require(_obls.currentSetId() <= setInForce() + 1, AlreadyReplaced());
        _obls.withdrawSet();
        return commitSet(next, certificate);
    }

    /// @inheritdoc IInternalTaskHandler
    function commitSet(NextSet calldata next, Certificate calldata certificate) public returns (uint32 setId) {
        uint32 expected = _obls.currentSetId() + 1;
        require(next.setId == expected, SetNotNext(next.setId, expected));
        require(next.l1Block > _blocks.ofSet, BlockNotNewer(next.l1Block, _blocks.ofSet));
        require(block.timestamp <= next.validUntil, Expired(next.validUntil));
        uint32 signedBy = _checkQuorum(nextSetDigest(next), certificate);
        _blocks.ofSet = next.l1Block;
        // Only a new set shows that power still follows stake. Members whose stake has left would sign anything else.
        _voidRescue();
        emit SetCertified(next.setId, next.l1Block, next.l1BlockHash, signedBy);
        return _replace(next.controllers, next.powers);
    }

    /// @inheritdoc IInternalTaskHandler
    function setJailed(JailList calldata list, Certificate calldata certificate) external {
        require(list.l1Block > _blocks.ofJailList, BlockNotNewer(list.l1Block, _blocks.ofJailList));
        require(block.timestamp <= list.validUntil, Expired(list.validUntil));
        _checkAscending(list.controllers);
        _checkQuorum(jailListDigest(list), certificate);
        _blocks.ofJailList = list.l1Block;
        address[] memory before = _jailed;
        for (uint256 i = 0; i < before.length; ++i) {
            if (_contains(list.controllers, before[i]) || isConvicted(before[i])) continue;
            _obls.setJailed(before[i], false);
        }
        for (uint256 i = 0; i < list.controllers.length; ++i) {
            _obls.setJailed(list.controllers[i], true);
        }
        // OBLS calls no other contract.
        // slither-disable-next-line reentrancy-no-eth
        _jailed = list.controllers;
        emit JailListCertified(list.l1Block, list.l1BlockHash, list.controllers);
    }

    /// @inheritdoc IInternalTaskHandler
    function certifyRewards(RewardsRoot calldata next, Earned[] calldata earned, Certificate calldata certificate)
        external
    {
        require(block.timestamp <= next.validUntil, Expired(next.validUntil));
        _checkQuorum(rewardsRootDigest(next), certificate);
        // Rewards accepts each epoch once, so no certificate counts twice here either.
        IRewards(next.rewards).certify(next.epoch, next.lastBlock, next.root, earned);
    }

    /// Checks that more than two thirds of the power of the set in force signed.
    function _checkQuorum(bytes32 digest, Certificate calldata certificate)
        internal
        view
        override(ExecutorVerdicts, PerformerRests)
        returns (uint32 setId)
    {
        setId = setInForce();
        (uint256 signed, uint256 total) = _obls.verify(setId, digest, certificate.signers, certificate.signature);
        require(signed * 3 > total * 2, QuorumNotReached(signed, total));
    }

    // ---------------------------------------------------------------- the last resort

    /// @inheritdoc IInternalTaskHandler
    function proposeRescue(address[] calldata controllers, uint96[] calldata powers) external {
        require(msg.sender == rescuer, OnlyRescuer(msg.sender));
        _rescue = Rescue(keccak256(abi.encode(controllers, powers)), uint64(block.timestamp) + rescueDelay);
        emit RescueProposed(_rescue.hash, _rescue.from, controllers, powers);
    }

    function _voidRescue() private {
        if (_rescue.from == 0) return;
        emit RescueRefused(_rescue.hash);
        delete _rescue;
    }

    /// @inheritdoc IInternalTaskHandler
    function applyRescue(address[] calldata controllers, uint96[] calldata powers) external returns (uint32 setId) {
        Rescue memory rescue = _rescue;
        bytes32 hash = keccak256(abi.encode(controllers, powers));
        require(rescue.from != 0 && hash == rescue.hash, RescueUnknown(hash));
        require(block.timestamp >= rescue.from, RescueTooEarly(rescue.from));
        require(!hasLapsed(rescue.from), RescueLapsed(rescue.from));
        delete _rescue;
        setId = _replace(controllers, powers);
        emit RescueApplied(hash, setId);
    }

    // ---------------------------------------------------------------- convictions

    modifier onlyChallenges() {
        require(msg.sender == challenges(), OnlyChallenges(msg.sender));
        _;
    }

    /// @inheritdoc IInternalTaskHandler
    function convict(address controller) external onlyChallenges {
        // As long as L1's bar lasts at least. Until then no jail list releases it, however old that is.
        convictedUntil[controller] = block.timestamp + STAKE_NOTICE;
        // The conviction must stand even while OBLS refuses to jail, because operators relay its proof to L1.
        if (block.timestamp >= _obls.powerSourceNoticeEnds()) _obls.setJailed(controller, true);
    }

    /// @inheritdoc IInternalTaskHandler
    function jailConvicted(address controller) external {
        require(isConvicted(controller), NotConvicted(controller));
        _obls.setJailed(controller, true);
    }

    /// @inheritdoc IInternalTaskHandler
    function acquit(address controller) external onlyChallenges {
        _release(controller);
    }

    /// @inheritdoc IInternalTaskHandler
    function release(address controller) external {
        require(convictedUntil[controller] != 0, NotConvicted(controller));
        if (isConvicted(controller)) _checkGovernance();
        _release(controller);
    }

    /// @inheritdoc IInternalTaskHandler
    function isConvicted(address controller) public view returns (bool) {
        return block.timestamp < convictedUntil[controller];
    }

    function _release(address controller) private {
        delete convictedUntil[controller];
        releasedAt[controller] = block.timestamp;
        if (!_isListed(controller)) _obls.setJailed(controller, false);
    }

    function _isListed(address controller) private view returns (bool) {
        uint256 count = _jailed.length;
        for (uint256 i = 0; i < count; ++i) {
            if (_jailed[i] == controller) return true;
        }
        return false;
    }

    // ---------------------------------------------------------------- governance

    modifier onlyGovernance() {
        _checkGovernance();
        _;
    }

    function _checkGovernance() private view {
        require(msg.sender == Ownable(address(_obls)).owner(), OnlyGovernance(msg.sender));
    }

    /// @inheritdoc IInternalTaskHandler
    function setRescuer(address rescuer_) external onlyGovernance {
        if (rescuer_ != rescuer) _voidRescue();
        rescuer = rescuer_;
        emit RescuerNamed(rescuer_);
    }

    /// @inheritdoc IInternalTaskHandler
    function setRewards(address rewards_) external onlyGovernance {
        rewards = rewards_;
        emit RewardsNamed(rewards_);
    }

    /// @inheritdoc IInternalTaskHandler
    function setChallenges(address challenges_) external onlyGovernance {
        uint64 from = uint64(block.timestamp);
        // A manager can choose the set by jailing. The first one shares the notice of this contract's appointment.
        bool isAppointed = _obls.powerSource() == address(this) && _obls.noticeSeconds() != 0;
        if (challenges_ != address(0) && (_from != 0 || _blocks.ofSet != 0 || isAppointed)) from += STAKE_NOTICE;
        _formerChallenges = challenges();
        _challenges = challenges_;
        _from = from;
        emit ChallengesNamed(challenges_, from);
    }

    /// @inheritdoc IInternalTaskHandler
    function challenges() public view returns (address) {
        return block.timestamp < _from ? _formerChallenges : _challenges;
    }

    /// @inheritdoc IInternalTaskHandler
    function nextChallenges() external view returns (address next, uint64 from) {
        return (_challenges, _from);
    }

    // ---------------------------------------------------------------- writing powers

    /// Gives exactly these operators power, and commits the set.
    function _replace(address[] calldata controllers, uint96[] calldata powers) private returns (uint32) {
        _checkAscending(controllers);
        for (uint256 i = 0; i < powers.length; ++i) {
            require(powers[i] != 0, PowerZero(i));
        }
        address[] memory others = _others(controllers);
        if (others.length != 0) _obls.setVotingPower(others, new uint96[](others.length));
        _obls.setVotingPower(controllers, powers);
        return _obls.commitSet();
    }

    /// The operators that have power, and are not among these.
    function _others(address[] calldata controllers) private view returns (address[] memory others) {
        uint256 count = _obls.operatorCount();
        others = new address[](count);
        uint256 found;
        for (uint256 i = 0; i < count; ++i) {
            address controller = _obls.operatorAt(i);
            if (!_contains(controllers, controller)) others[found++] = controller;
        }
        assembly ("memory-safe") {
            mstore(others, found)
        }
    }

    function _checkAscending(address[] calldata controllers) private pure {
        for (uint256 i = 1; i < controllers.length; ++i) {
            require(controllers[i - 1] < controllers[i], NotAscending(i));
        }
    }

    /// Binary search in an ascending list.
    function _contains(address[] calldata ascending, address controller) private pure returns (bool) {
        (uint256 low, uint256 high) = (0, ascending.length);
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (ascending[middle] == controller) return true;
            if (ascending[middle] < controller) low = middle + 1;
            else high = middle;
        }
        return false;
    }

    // ---------------------------------------------------------------- reading

    /// @inheritdoc IInternalTaskHandler
    function setInForce() public view returns (uint32 setId) {
        setId = _obls.currentSetId();
        // For a withdrawn set, countsFrom is the largest number.
        while (setId != 0 && _obls.countsFrom(setId) > block.timestamp) {
            --setId;
        }
        require(setId != 0, NoSetInForce());
    }

    /// @inheritdoc IInternalTaskHandler
    function obls() external view returns (address) {
        return address(_obls);
    }

    /// @inheritdoc IInternalTaskHandler
    function pendingRescue() external view returns (bytes32 rescue, uint64 from) {
        return (_rescue.hash, _rescue.from);
    }

    /// @inheritdoc IInternalTaskHandler
    function lastBlocks() external view returns (uint64 ofSet, uint64 ofJailList) {
        return (_blocks.ofSet, _blocks.ofJailList);
    }

    /// @inheritdoc IInternalTaskHandler
    function jailed() external view returns (address[] memory) {
        return _jailed;
    }

    /// @inheritdoc IInternalTaskHandler
    function nextSetDigest(NextSet calldata next) public view returns (bytes32) {
        return _hashTypedDataV4(
            keccak256(
                abi.encode(
                    NEXT_SET_TYPEHASH,
                    next.setId,
                    next.l1Block,
                    next.l1BlockHash,
                    next.validUntil,
                    keccak256(abi.encodePacked(next.controllers)),
                    keccak256(abi.encodePacked(next.powers))
                )
            )
        );
    }

    /// @inheritdoc IInternalTaskHandler
    function jailListDigest(JailList calldata list) public view returns (bytes32) {
        return _hashTypedDataV4(
            keccak256(
                abi.encode(
                    JAIL_LIST_TYPEHASH,
                    list.l1Block,
                    list.l1BlockHash,
                    list.validUntil,
                    keccak256(abi.encodePacked(list.controllers))
                )
            )
        );
    }

    /// @inheritdoc IInternalTaskHandler
    function rewardsRootDigest(RewardsRoot calldata next) public view returns (bytes32) {
        return _hashTypedDataV4(keccak256(abi.encode(REWARDS_ROOT_TYPEHASH, next)));
    }
}
