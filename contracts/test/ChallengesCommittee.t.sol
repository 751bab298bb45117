// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Electorate} from "../src/interfaces/IOBLS.sol";
import "./Challenging.sol";

/// Votes against a quorum, where a committee decides in each slot.
contract ChallengesCommitteeTest is ChallengedNetwork {
    uint16 constant SEATS = 6;

    uint64 slot;
    /// The owners of the slot's seats, and a member without one.
    uint256[] seated;
    uint256 unseated;

    function setUp() public {
        deployChallenged(12); // of 100 each: two on every segment of six seats, so every owner has one
        challenges.setPenalty(Fault.Dissent, 0.1e18);
        challenges.setPenalty(Fault.Rejected, 0.1e18);
        rule(TASK, true);
        pass(18 days);
        slot = slotNow();
        uint16[] memory owners = obls.committeeOf(1, Electorate(slot, TASK, SEATS, 0));
        for (uint256 i = 0; i < SEATS; ++i) {
            seated.push(owners[i]);
        }
        unseated = seated[0] ^ 1; // its neighbour in the segment
    }

    function rule(uint16 id, bool active) internal {
        TaskDefinition memory definition = TaskDefinition(2, 3, 1, 3, 0, active, SEATS, 0);
        center.setTaskDefinition(id, definition);
        if (!active) return;
        pass(obls.noticeSeconds());
        center.applyTaskDefinition(id, definition);
    }

    function firstSeats(uint256 count) internal view returns (uint256[] memory list) {
        list = new uint256[](count);
        for (uint256 i = 0; i < count; ++i) {
            list[i] = seated[i];
        }
    }

    function dissentReverts(SignedVote memory own, CertifiedVote memory quorum, bytes memory reason) internal {
        vm.expectRevert(reason);
        challenges.challengeDissent(1, uint16(seated[5]), own, quorum);
    }

    function test_more_than_two_thirds_of_the_seats_outvote_one() public {
        SignedVote memory own = approve(seated[5], proposalIn(slot, 1), 7, 1);
        SignedVote memory common = reject(0, proposalIn(slot, 1), 1);
        bytes4 few = IChallengeManager.QuorumNotReached.selector;
        // In the AttestationCenter, two seats reject. That is no reason to take stake.
        dissentReverts(own, quorumOf(common, firstSeats(2)), abi.encodeWithSelector(few, 2, 6));
        dissentReverts(own, quorumOf(common, firstSeats(4)), abi.encodeWithSelector(few, 4, 6));
        uint256[] memory others = firstSeats(5);
        others[0] = unseated;
        dissentReverts(own, quorumOf(common, others), abi.encodeWithSelector(IOBLS.SignersNotEntitled.selector, 5, 4));
        challenges.challengeDissent(1, uint16(seated[5]), own, quorumOf(common, firstSeats(5)));
        print(string.concat("a challenge by 5 of 6 seats: ", vm.toString(uint256(vm.lastCallGas().gasTotalUsed))));
        check(challenges.convictionOf(1).fault == Fault.Dissent && !isJailed(seated[5]), "convicted, not jailed");
    }

    function test_a_committee_rejects_a_proposal() public {
        SignedProposal memory proposal = propose(operators[unseated].signerKey, proposalIn(slot, 1));
        SignedVote memory common = reject(0, proposal.proposal, 1);
        CertifiedVote memory quorum = quorumOf(common, firstSeats(4));
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.QuorumNotReached.selector, 4, 6));
        challenges.challengeRejected(1, uint16(unseated), proposal, quorum);
        challenges.challengeRejected(1, uint16(unseated), proposal, quorumOf(common, firstSeats(5)));
        check(challenges.convictionOf(1).fault == Fault.Rejected && !isJailed(unseated), "convicted, not jailed");
    }

    /// Nobody may choose a definition whose committee suits it.
    function test_other_definitions_decide_nothing() public {
        Proposal memory elsewhere = proposalIn(slot, 1);
        elsewhere.taskDefinitionId = 2;
        SignedVote memory own = approve(seated[5], proposalIn(slot, 1), 7, 1);
        CertifiedVote memory quorum = quorumOf(reject(0, elsewhere, 1), firstOf(12));
        dissentReverts(own, quorum, abi.encodeWithSelector(IChallengeManager.NoContradiction.selector));
        rule(TASK, false);
        quorum = quorumOf(reject(0, proposalIn(slot, 1), 1), firstSeats(5));
        dissentReverts(own, quorum, abi.encodeWithSelector(IAttestationCenter.TaskDefinitionInactive.selector, TASK));
    }

    function test_gas_of_a_large_committee() public {
        obls.setPowerSource(address(this));
        for (uint256 i = operators.length; i < 512; ++i) {
            addOperator(i, 100);
        }
        uint32 setId = obls.commitSet();
        obls.setPowerSource(address(handler));
        TaskDefinition memory definition = TaskDefinition(2, 3, 1, 3, 0, true, 256, 0);
        center.setTaskDefinition(TASK, definition);
        pass(obls.noticeSeconds());
        center.applyTaskDefinition(TASK, definition);
        slot = slotNow();
        uint16[] memory owners = obls.committeeOf(setId, Electorate(slot, TASK, 256, 0));
        uint256[] memory signers = new uint256[](180);
        for (uint256 i = 0; i < signers.length; ++i) {
            signers[i] = owners[i];
        }
        SignedVote memory own = approve(owners[255], proposalIn(slot, 1), 7, 1);
        CertifiedVote memory quorum = quorumOf(reject(0, proposalIn(slot, 1), 1), signers);
        challenges.challengeDissent(setId, owners[255], own, quorum);
        uint256 used = vm.lastCallGas().gasTotalUsed;
        print(string.concat("by 180 of 256 seats, 512 members: ", vm.toString(used)));
        check(used < 16_777_216, "it fits one transaction (EIP-7825)");
    }
}
