// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {IAttestationCenter} from "../interfaces/IAttestationCenter.sol";
import {Electorate, Member} from "../interfaces/IOBLS.sol";
import {Proposal, TaskDefinition, UserOpConsent, UserOpRejection} from "../Protocol.sol";
import {Contradictions} from "./Contradictions.sol";
import {Convictions} from "./Convictions.sol";
import {CertifiedVote, Fault, IChallengeManager, SignedProposal, SignedVote} from "./IChallengeManager.sol";
import {IInternalTaskHandler} from "./IInternalTaskHandler.sol";

/// @title Checks proofs against operators on a target chain, to jail them at once. L1's Slasher takes their stake.
/// @notice An honest operator never commits the faults Votes and Proposals, whatever its node returns and however often
///         it crashes: its signing journal refuses both. An approval and a rejection of one operation are no such
///         fault: a rejection does not name its occurrence, and the operation may also have been proposed for a wrong
///         one.
contract ChallengeManager is Convictions {
    /// Most verdicts of a vote, as in a batch. Two such votes fit into a transaction on L1.
    uint256 private constant MAX_VERDICTS = 256;

    /// @param owner_ governance
    /// @param handler_ the power source of the center's OBLS
    /// @param challengeableFor_ at most 12 days, together with refusableFor_
    /// @param wad_ the penalty for contradictory votes, as in the Slasher
    /// @param bounty_ ignored: AvsGovernance pays the bounty.
    constructor(
        address owner_,
        IAttestationCenter center_,
        IInternalTaskHandler handler_,
        uint64 challengeableFor_,
        uint64 refusableFor_,
        uint64 wad_,
        uint96 bounty_
    ) Convictions(owner_, center_, handler_, challengeableFor_, refusableFor_, wad_) {
        bounty_;
    }

    /// @inheritdoc IChallengeManager
    function challengeVotes(uint32 setId, uint16 member, SignedVote calldata first, SignedVote calldata second)
        external
        returns (uint64 conviction)
    {
        require(Contradictions.inVotes(first, second), NoContradiction());
        // A proof that L1 cannot take would convict for free. Such votes are in no valid certificate.
        require(_isRelayable(first) && _isRelayable(second), NoContradiction());
        (Member memory accused, bytes memory alone) = _memberOf(setId, member);
        _checkVote(setId, alone, first);
        _checkVote(setId, alone, second);
        bytes memory proof = abi.encodeCall(this.challengeVotes, (setId, member, first, second));
        return _convict(accused, Fault.Votes, first.proposal.slot, proof);
    }

    /// @inheritdoc IChallengeManager
    function challengeProposals(
        uint32 setId,
        uint16 member,
        SignedProposal calldata first,
        SignedProposal calldata second
    ) external returns (uint64 conviction) {
        require(Contradictions.inProposals(first, second), NoContradiction());
        Member memory accused = _performerOf(setId, member, first);
        _checkProposal(accused.signer, second);
        bytes memory proof = abi.encodeCall(this.challengeProposals, (setId, member, first, second));
        return _convict(accused, Fault.Proposals, first.proposal.slot, proof);
    }

    /// @inheritdoc IChallengeManager
    function challengeDissent(uint32 setId, uint16 member, SignedVote calldata vote, CertifiedVote calldata quorum)
        external
        returns (uint64 conviction)
    {
        Contradictions.Verdict memory own = Contradictions.verdictAt(vote.approved, vote.rejected, vote.index);
        Contradictions.Verdict memory common = Contradictions.verdictAt(quorum.approved, quorum.rejected, quorum.index);
        // An operation is rightly rejected in a proposal that names a wrong occurrence for it.
        bool opposite = own.userOpHash == common.userOpHash && own.approves != common.approves
            && keccak256(abi.encode(vote.proposal)) == keccak256(abi.encode(quorum.proposal));
        // Another definition may have other attesters, with other rules.
        bool together = vote.proposal.slot == quorum.proposal.slot
            && vote.proposal.taskDefinitionId == quorum.proposal.taskDefinitionId;
        require(together && (opposite || Contradictions.approvesAnother(own, common)), NoContradiction());
        (Member memory accused, bytes memory alone) = _memberOf(setId, member);
        _checkVote(setId, alone, vote);
        _checkQuorum(quorum);
        bytes memory proof = abi.encodeCall(this.challengeDissent, (setId, member, vote, quorum));
        return _convict(accused, Fault.Dissent, vote.proposal.slot, proof);
    }

    /// @inheritdoc IChallengeManager
    function challengeRejected(
        uint32 setId,
        uint16 member,
        SignedProposal calldata proposal,
        CertifiedVote calldata quorum
    ) external returns (uint64 conviction) {
        require(
            !Contradictions.verdictAt(quorum.approved, quorum.rejected, quorum.index).approves
                && keccak256(abi.encode(proposal.proposal)) == keccak256(abi.encode(quorum.proposal)),
            NoContradiction()
        );
        Member memory accused = _performerOf(setId, member, proposal);
        _checkQuorum(quorum);
        bytes memory proof = abi.encodeCall(this.challengeRejected, (setId, member, proposal, quorum));
        return _convict(accused, Fault.Rejected, proposal.proposal.slot, proof);
    }

    // ---------------------------------------------------------------- signatures

    function _isRelayable(SignedVote calldata vote) private view returns (bool) {
        return vote.proposal.targetChainId == block.chainid && vote.approved.length + vote.rejected.length <= MAX_VERDICTS;
    }

    /// A member, and the bitmap of a certificate that it signed alone. Any set will do: consensus keys do not change.
    function _memberOf(uint32 setId, uint16 index) private view returns (Member memory member, bytes memory alone) {
        Member[] memory members = _obls.membersOf(setId);
        require(index < members.length, MemberUnknown(setId, index));
        alone = new bytes((members.length + 7) / 8);
        alone[index / 8] = bytes1(uint8(1 << (index % 8)));
        return (members[index], alone);
    }

    /// Reverts unless this member signed the vote.
    function _checkVote(uint32 setId, bytes memory alone, SignedVote calldata vote) private view {
        _obls.verify(setId, _digestOf(vote.proposal, vote.approved, vote.rejected), alone, vote.signature);
    }

    /// Signers count as in the AttestationCenter: a slot's committee, if the definition draws one. There a third is
    /// enough to reject; here more than two thirds are required, because stake is at risk.
    function _checkQuorum(CertifiedVote calldata quorum) private view {
        Proposal calldata proposal = quorum.proposal;
        // Members of an old set may have no stake any more.
        _checkOffice(proposal.setId, proposal.slot);
        uint16 id = proposal.taskDefinitionId;
        TaskDefinition memory rule = _center.taskDefinition(id);
        require(rule.active, IAttestationCenter.TaskDefinitionInactive(id));
        (uint256 signed, uint256 total) = _obls.verifyAmong(
            proposal.setId,
            Electorate(proposal.slot, id, rule.maxAttesters, rule.minimumAttesterPower),
            _digestOf(proposal, quorum.approved, quorum.rejected),
            quorum.certificate.signers,
            quorum.certificate.signature
        );
        require(signed * 3 > total * 2 && signed >= rule.minimumPower, QuorumNotReached(signed, total));
    }

    function _digestOf(
        Proposal calldata proposal,
        UserOpConsent[] calldata approved,
        UserOpRejection[] calldata rejected
    ) private view returns (bytes32) {
        return _center.verdictDigest(_center.proposalDigest(proposal), approved, rejected);
    }

    /// The member that signed a proposal. An operator can change its signer, and may have lost the old one, so the set
    /// must have been accepted in the proposal's slot.
    function _performerOf(uint32 setId, uint16 index, SignedProposal calldata signed)
        private
        view
        returns (Member memory member)
    {
        _checkOffice(setId, signed.proposal.slot);
        (member,) = _memberOf(setId, index);
        _checkProposal(member.signer, signed);
    }

    function _checkProposal(address signer, SignedProposal calldata signed) private view {
        (address recovered,,) = ECDSA.tryRecoverCalldata(_center.proposalDigest(signed.proposal), signed.signature);
        require(recovered == signer && recovered != address(0), SignatureInvalid());
    }

    /// Reverts unless the AttestationCenter accepted this set at the slot's start.
    function _checkOffice(uint32 setId, uint64 slot) private view {
        uint256 start = _center.slotStart(slot);
        uint256 left = _obls.setOf(setId).supersededAt;
        require(
            start >= _obls.countsFrom(setId) && (left == 0 || start <= left + _obls.graceSeconds()),
            SetNotInOffice(setId, slot)
        );
    }
}
