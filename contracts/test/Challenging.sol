// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {
    CertifiedVote,
    Conviction,
    Fault,
    IChallengeManager,
    SignedProposal,
    SignedVote
} from "../src/stake/IChallengeManager.sol";
import "./TaskHandler.t.sol";

/// A network whose operators can be convicted, and everything that they sign. Operations are only hashes here.
abstract contract ChallengedNetwork is StakedNetwork {
    uint64 constant CHALLENGEABLE = 5 days;
    uint64 constant REFUSABLE = 3 days;
    uint64 constant WAD = 0.5e18;
    uint96 constant BOUNTY = 1 ether;

    IChallengeManager challenges;

    function deployChallenged(uint256 size) internal {
        deployStaked(size);
    }

    function beforeAppointment() internal override {
        challenges = IChallengeManager(
            deployArtifact(
                "ChallengeManager.sol:ChallengeManager",
                abi.encode(address(this), center, handler, CHALLENGEABLE, REFUSABLE, WAD, BOUNTY)
            )
        );
        handler.setChallenges(address(challenges));
    }

    function slotNow() internal view returns (uint64) {
        return uint64((block.timestamp - GENESIS) / SLOT_SECONDS);
    }

    /// Any number makes another proposal.
    function proposalIn(uint64 slot, uint256 number) internal view returns (Proposal memory proposal) {
        proposal = proposalOf(bytes32(number));
        proposal.slot = slot;
    }

    function approval(uint256 occurrence_, uint256 operation) internal view returns (UserOpConsent memory) {
        return UserOpConsent(bytes32(operation), address(1), SESSION_KEY, occurrence_, 0, 0, block.chainid);
    }

    /// A vote that approves one operation.
    function approve(uint256 operator, Proposal memory proposal, uint256 occurrence_, uint256 operation)
        internal
        view
        returns (SignedVote memory vote)
    {
        vote.proposal = proposal;
        vote.approved = new UserOpConsent[](1);
        vote.approved[0] = approval(occurrence_, operation);
        signVote(operator, center, vote);
    }

    /// A vote that rejects one operation.
    function reject(uint256 operator, Proposal memory proposal, uint256 operation)
        internal
        view
        returns (SignedVote memory vote)
    {
        vote.proposal = proposal;
        vote.rejected = new UserOpRejection[](1);
        vote.rejected[0] = UserOpRejection(bytes32(operation), address(1), 1);
        signVote(operator, center, vote);
    }

    function signVote(uint256 operator, IAttestationCenter center_, SignedVote memory vote) internal view {
        vote.signature = Signing.vote(operators[operator].secret, digestOf(center_, vote));
    }

    function digestOf(IAttestationCenter center_, SignedVote memory vote) internal view returns (bytes32) {
        return center_.verdictDigest(center_.proposalDigest(vote.proposal), vote.approved, vote.rejected);
    }

    /// The same vote with the signatures of several operators.
    function quorumOf(SignedVote memory vote, uint256[] memory signers) internal view returns (CertifiedVote memory) {
        Certificate memory certificate = certifyUnder(vote.proposal.setId, digestOf(center, vote), signers);
        return CertifiedVote(vote.proposal, vote.approved, vote.rejected, vote.index, certificate);
    }

    function propose(uint256 signerKey, Proposal memory proposal) internal view returns (SignedProposal memory) {
        proposal.performer = vm.addr(signerKey);
        return SignedProposal(proposal, ecdsa(signerKey, center.proposalDigest(proposal)));
    }

    /// Convicts an operator of two approvals in this slot.
    function convict(uint16 operator) internal returns (uint64) {
        uint64 slot = slotNow();
        SignedVote memory first = approve(operator, proposalIn(slot, 1), 7, 1);
        return challenges.challengeVotes(1, operator, first, approve(operator, proposalIn(slot, 2), 7, 2));
    }

    function isJailed(uint256 operator) internal view returns (bool jailed) {
        (, jailed,) = obls.operatorOf(operators[operator].controller);
    }
}
