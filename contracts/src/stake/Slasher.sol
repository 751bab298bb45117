// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Strings} from "@openzeppelin/contracts/utils/Strings.sol";
import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {UNBONDING} from "../Notice.sol";
import {Certificate} from "../Protocol.sol";
import {Contradictions} from "./Contradictions.sol";
import {IAvsGovernance} from "./IAvsGovernance.sol";
import {Fault, SignedVote} from "./IChallengeManager.sol";
import {IMessageHandler, Message, MESSAGE_TYPEHASH, PENALTY_SELECTOR} from "./IMessageHandler.sol";
import {ISlasher, Target} from "./ISlasher.sol";
import {IStakerPayments} from "./IStakerPayments.sol";
import {TargetSignatures} from "./TargetSignatures.sol";

/// @title Slashes on L1, for proofs that it verifies itself.
/// @notice Its terms are fixed: other terms need another Slasher. That and a new target wait until stake could leave.
///         A proof depends on no operator set, no standing and no other chain's state.
contract Slasher is ISlasher, EIP712 {
    uint64 private constant WHOLE = 1e18;
    /// L1 cannot verify dissent, and an honest operator with a faulty node dissents too: 1%.
    uint64 private constant MAX_PENALTY_CAP = 0.01e18;

    /// @inheritdoc IMessageHandler
    /// @dev The wait of proposeSlasher on Ethereum: 126,000 blocks.
    uint64 public constant notice = 17.5 days;

    IAvsGovernance private immutable _avs;
    IOBLS private immutable _obls;
    /// @inheritdoc ISlasher
    uint64 public immutable wad;
    /// @inheritdoc ISlasher
    uint64 public immutable penaltyCap;

    Target[] private _targets;
    /// @inheritdoc ISlasher
    mapping(uint256 index => uint256) public targetFrom;
    /// @inheritdoc IMessageHandler
    mapping(bytes32 id => bool) public isDelivered;

    /// @param obls_ L1's OBLS
    /// @param penaltyCap_ 0 unless the network punishes dissent or rejected proposals; at most 1%, and below wad_
    constructor(IAvsGovernance avs, IOBLS obls_, Target[] memory targets_, uint64 wad_, uint64 penaltyCap_)
        EIP712("Ditto", "1")
    {
        require(
            penaltyCap_ <= MAX_PENALTY_CAP && penaltyCap_ < wad_ && wad_ <= WHOLE && targets_.length != 0,
            TermsInvalid()
        );
        // Reverts for an earlier release's AvsGovernance, with which no proof would slash.
        avs.provenUntil(address(0));
        (_avs, _obls, wad, penaltyCap) = (avs, obls_, wad_, penaltyCap_);
        for (uint256 i = 0; i < targets_.length; ++i) {
            _add(targets_[i]);
        }
    }

    /// @inheritdoc ISlasher
    function addTarget(Target calldata target) external {
        require(msg.sender == Ownable(address(_avs)).owner(), OnlyGovernance(msg.sender));
        targetFrom[_targets.length] = block.timestamp + notice;
        emit TargetAdded(target, block.timestamp + notice);
        _add(target);
    }

    function _add(Target memory target) private {
        (bool known,) = _find(target.chainId, target.attestationCenter);
        require(!known && target.genesis != 0 && target.slotSeconds != 0, TermsInvalid());
        _targets.push(target);
    }

    // ---------------------------------------------------------------- proofs

    /// @inheritdoc ISlasher
    function slashVotes(
        address attestationCenter,
        bytes calldata key,
        SignedVote calldata first,
        SignedVote calldata second
    ) external {
        require(Contradictions.inVotes(first, second), NoContradiction());
        address operator = _operatorOf(key);
        bytes32 domain = TargetSignatures.domainOf(first.proposal.targetChainId, attestationCenter);
        require(
            TargetSignatures.isSignedBy(domain, first, key) && TargetSignatures.isSignedBy(domain, second, key),
            SignatureInvalid()
        );
        (uint256 chainId, uint64 slot) = (first.proposal.targetChainId, first.proposal.slot);
        uint256 start = _slotStart(chainId, attestationCenter, slot);
        require(start <= block.timestamp, TooEarly(slot));
        // Later on, the stake at risk may be other people's.
        require(block.timestamp <= start + UNBONDING, TooOld(slot));
        emit DoubleSigningProven(operator, chainId, slot, Fault.Votes);
        string memory evidence = _evidence("double signing ", keccak256(abi.encode(chainId, attestationCenter, slot)));
        _avs.slashProven(operator, uint64(start), wad, evidence, msg.sender);
    }

    /// A key stays with its operator after it has left.
    function _operatorOf(bytes calldata key) private view returns (address operator) {
        operator = _obls.controllerOfKey(keccak256(key));
        require(operator != address(0), OperatorUnknown());
    }

    function _slotStart(uint256 chainId, address center, uint256 slot) private view returns (uint256 start) {
        (bool known, uint256 index) = _find(chainId, center);
        require(known, TargetUnknown(chainId, center));
        start = _targets[index].genesis + slot * _targets[index].slotSeconds;
        require(start >= targetFrom[index], TargetUnknown(chainId, center));
    }

    function _find(uint256 chainId, address center) private view returns (bool known, uint256 index) {
        for (uint256 count = _targets.length; index < count; ++index) {
            if (_targets[index].chainId == chainId && _targets[index].attestationCenter == center) return (true, index);
        }
    }

    function _evidence(string memory kind, bytes32 id) private pure returns (string memory) {
        return string.concat(kind, Strings.toHexString(uint256(id), 32));
    }

    // ---------------------------------------------------------------- messages of a quorum

    /// @inheritdoc IMessageHandler
    function deliver(Message calldata message, uint32 setId, Certificate calldata certificate) external {
        require(!isDelivered[message.id], AlreadyDelivered(message.id));
        require(_obls.isAccepted(setId), SetNotAccepted(setId));
        (uint256 signed, uint256 total) =
            _obls.verify(setId, messageDigest(message), certificate.signers, certificate.signature);
        require(signed * 3 > total * 2, QuorumNotReached(signed, total));
        _checkStake(setId, certificate.signers, total);
        isDelivered[message.id] = true;
        emit Delivered(message.id, message.to);

        bytes4 selector = bytes4(message.data);
        if (selector == IStakerPayments.pay.selector) {
            Address.functionCall(message.to, message.data);
            return;
        }
        require(
            penaltyCap != 0 && message.to == address(_avs) && selector == PENALTY_SELECTOR,
            MessageRefused(message.to, selector)
        );
        (address operator, uint256 penalty) = abi.decode(message.data[4:], (address, uint256));
        _avs.penalize(operator, uint64(Math.min(penalty, penaltyCap)), _evidence("penalty ", message.id));
    }

    /// Counts each signer with the lower of its power in the set and its stake now, so stake that has left decides
    /// nothing. The threshold is a half, so that ordinary withdrawals do not invalidate a bare quorum.
    function _checkStake(uint32 setId, bytes calldata signers, uint256 total) private view {
        Member[] memory members = _obls.membersOf(setId);
        uint256[] memory powers = new uint256[](members.length);
        for (uint256 i = 0; i < powers.length; ++i) {
            if (uint8(signers[i / 8]) >> (i % 8) & 1 != 0) powers[i] = members[i].power;
        }
        address[] memory one = new address[](1);
        for (uint256 held = 0; held * 2 <= total;) {
            // Reading stake is expensive, so the largest signers come first.
            uint256 next = _largest(powers);
            require(powers[next] != 0, StakeGone(held, total));
            one[0] = members[next].controller;
            held += Math.min(powers[next], _avs.stakesOf(one)[0].power);
            powers[next] = 0;
        }
    }

    function _largest(uint256[] memory values) private pure returns (uint256 index) {
        uint256 largest = 0;
        for (uint256 i = 0; i < values.length; ++i) {
            if (values[i] > largest) (index, largest) = (i, values[i]);
        }
    }

    // ---------------------------------------------------------------- reading

    /// @inheritdoc IMessageHandler
    function messageDigest(Message calldata message) public view returns (bytes32) {
        return
            _hashTypedDataV4(keccak256(abi.encode(MESSAGE_TYPEHASH, message.id, message.to, keccak256(message.data))));
    }

    /// @inheritdoc ISlasher
    function lastSlashing(address operator) external view returns (uint64 lost, uint64 coveredUntil) {
        return _avs.lastSlashing(operator);
    }

    /// @inheritdoc ISlasher
    function provenUntil(address operator) external view returns (uint64) {
        return _avs.provenUntil(operator);
    }

    /// @inheritdoc ISlasher
    function targets() external view returns (Target[] memory) {
        return _targets;
    }

    /// @inheritdoc IMessageHandler
    function obls() external view returns (address) {
        return address(_obls);
    }

    /// @inheritdoc ISlasher
    function avsGovernance() external view returns (address) {
        return address(_avs);
    }
}
