// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {IAttestationCenter} from "../interfaces/IAttestationCenter.sol";
import {Electorate, Member} from "../interfaces/IOBLS.sol";
import {Proposal, TaskDefinition, UserOpConsent, UserOpRejection} from "../Protocol.sol";
import {Convictions} from "./Convictions.sol";
import {CertifiedVote, Fault, IChallengeManager, SignedProposal, SignedVote} from "./IChallengeManager.sol";
import {IInternalTaskHandler} from "./IInternalTaskHandler.sol";

/// @title Checks proofs against operators.
/// @notice An honest operator never commits the faults Votes and Proposals, whatever its node returns and however often
///         it crashes: its signing journal refuses both. An approval and a rejection of one operation are no such
///         fault: a rejection does not name its occurrence, and the operation may also have been proposed for a wrong
///         one.
contract ChallengeManager is Convictions {
    /// A verdict as its vote contains it. Only approvals name their occurrence.
    struct Verdict {
        bool approves;
        bytes32 userOpHash;
        uint256 occurrence;
    }

    /// @param owner_ governance
    /// @param handler_ the power source of the center's OBLS
    /// @param challengeableFor_ together with refusableFor_ and the time that L1 needs, it must be shorter than the time
    ///        for which stake that has left can be slashed (14 days)
    /// @param wad_ the penalty for contradictory signatures, up to 1e18
    /// @param bounty_ must be less than the smallest operator's loss, or it pays to convict oneself. So it must be 0
    ///        where stake that cannot be slashed gives power
    constructor(
        address owner_,
        IAttestationCenter center_,
        IInternalTaskHandler handler_,
        uint64 challengeableFor_,
        uint64 refusableFor_,
        uint64 wad_,
        uint96 bounty_
    ) payable Convictions(owner_, center_, handler_, challengeableFor_, refusableFor_, wad_, bounty_) {}

    /// @inheritdoc IChallengeManager
    function challengeVotes(uint32 setId, uint16 member, SignedVote calldata first, SignedVote calldata second)
        external
        returns (uint64 conviction)
    {
        Verdict memory one = _verdictAt(first.approved, first.rejected, first.index);
        Verdict memory other = _verdictAt(second.approved, second.rejected, second.index);
        // The same occurrence may have another operation in a later slot.
        require(first.proposal.slot == second.proposal.slot && _approvesAnother(one, other), NoContradiction());
        (Member memory accused, bytes memory alone) = _memberOf(setId, member);
        _checkVote(setId, alone, first);
        _checkVote(setId, alone, second);
        return _convict(accused, Fault.Votes, first.proposal.slot);
    }

    /// @inheritdoc IChallengeManager
    function challengeProposals(
        uint32 setId,
        uint16 member,
        SignedProposal calldata first,
        SignedProposal calldata second
    ) external returns (uint64 conviction) {
        require(
            first.proposal.slot == second.proposal.slot && first.proposal.targetChainId == second.proposal.targetChainId
                && keccak256(abi.encode(first.proposal)) != keccak256(abi.encode(second.proposal)),
            NoContradiction()
        );
        Member memory accused = _performerOf(setId, member, first);
        _checkProposal(accused.signer, second);
        return _convict(accused, Fault.Proposals, first.proposal.slot);
    }

    /// @inheritdoc IChallengeManager
    function challengeDissent(uint32 setId, uint16 member, SignedVote calldata vote, CertifiedVote calldata quorum)
        external
        returns (uint64 conviction)
    {
        Verdict memory own = _verdictAt(vote.approved, vote.rejected, vote.index);
        Verdict memory common = _verdictAt(quorum.approved, quorum.rejected, quorum.index);
        bool opposite = own.userOpHash == common.userOpHash && own.approves != common.approves;
        // Another definition may have other attesters, with other rules.
        bool together = vote.proposal.slot == quorum.proposal.slot
            && vote.proposal.taskDefinitionId == quorum.proposal.taskDefinitionId;
        require(together && (opposite || _approvesAnother(own, common)), NoContradiction());
        (Member memory accused, bytes memory alone) = _memberOf(setId, member);
        _checkVote(setId, alone, vote);
        _checkQuorum(quorum);
        return _convict(accused, Fault.Dissent, vote.proposal.slot);
    }

    /// @inheritdoc IChallengeManager
    function challengeRejected(
        uint32 setId,
        uint16 member,
        SignedProposal calldata proposal,
        CertifiedVote calldata quorum
    ) external returns (uint64 conviction) {
        require(
            !_verdictAt(quorum.approved, quorum.rejected, quorum.index).approves
                && keccak256(abi.encode(proposal.proposal)) == keccak256(abi.encode(quorum.proposal)),
            NoContradiction()
        );
        Member memory accused = _performerOf(setId, member, proposal);
        _checkQuorum(quorum);
        return _convict(accused, Fault.Rejected, proposal.proposal.slot);
    }

    // ---------------------------------------------------------------- verdicts

    function _verdictAt(UserOpConsent[] calldata approved, UserOpRejection[] calldata rejected, uint256 index)
        private
        pure
        returns (Verdict memory)
    {
        if (index >= approved.length) return Verdict(false, rejected[index - approved.length].userOpHash, 0);
        return Verdict(true, approved[index].userOpHash, _occurrenceOf(approved[index].sessionNonce));
    }

    /// Workflow and slot. An operation that leaves events to the next run spends another number of the same occurrence: with
    /// the 64th bit, and two numbers for each slot.
    function _occurrenceOf(uint256 number) private pure returns (uint256) {
        uint256 place = uint64(number);
        return number - place + (place >> 63 == 0 ? place : uint64(place << 1) >> 2);
    }

    function _approvesAnother(Verdict memory one, Verdict memory other) private pure returns (bool) {
        return
            one.approves && other.approves && one.occurrence == other.occurrence && one.userOpHash != other.userOpHash;
    }

    // ---------------------------------------------------------------- signatures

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
