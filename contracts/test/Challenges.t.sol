// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Challenging.sol";

/// Valid and invalid proofs against operators, and the consequences of a conviction.
contract ChallengesTest is ChallengedNetwork {
    address payable constant GUEST = payable(address(0x90e57));

    function setUp() public {
        deployChallenged(5);
    }

    function votesRevert(uint16 member, SignedVote memory first, SignedVote memory second, bytes memory reason)
        internal
    {
        vm.expectRevert(reason);
        challenges.challengeVotes(1, member, first, second);
    }

    function proposalsRevert(uint16 member, SignedProposal memory first, SignedProposal memory second, bytes4 reason)
        internal
    {
        vm.expectRevert(reason);
        challenges.challengeProposals(1, member, first, second);
    }

    // ---------------------------------------------------------------- votes

    function test_two_approvals_for_one_occurrence() public {
        SignedVote memory first = approve(2, proposalIn(SLOT, 1), 7, 1);
        SignedVote memory second = reject(2, proposalIn(SLOT, 1), 3);
        // The contradiction may be any of a vote's approvals.
        second.approved = new UserOpConsent[](2);
        (second.approved[0], second.approved[1], second.index) = (approval(8, 1), approval(7, 2), 1);
        signVote(2, center, second);
        vm.prank(GUEST);
        uint64 id = challenges.challengeVotes(1, 2, first, second);

        Conviction memory conviction = challenges.convictionOf(id);
        check(id == 1 && challenges.convictionCount() == 1, "the first");
        eq(conviction.operator, operators[2].controller, "operator");
        eq(conviction.keyHash, keccak256(Signing.publicKey(operators[2].secret)), "key");
        check(conviction.fault == Fault.Votes && conviction.slot == SLOT && conviction.wad == WAD, "fault");
        eq(conviction.finalFrom, block.timestamp + REFUSABLE, "final");
        eq(conviction.challenger, GUEST, "challenger");
        eq(challenges.messageId(id), keccak256(abi.encode(block.chainid, challenges, uint256(1))), "message");
        check(!obls.isMember(1, operators[2].signer), "jailed at once");
        check(obls.isMember(1, operators[1].signer), "nobody else");
    }

    /// One operation handles all waiting events, the other some of them. They spend different numbers.
    function test_two_shares_of_one_occurrence() public {
        uint256 all = 9 << 64 | SLOT;
        uint256 some = 9 << 64 | 1 << 63 | uint256(SLOT) << 1 | 1;
        SignedVote memory first = approve(2, proposalIn(SLOT, 1), all, 1);
        bytes memory none = abi.encodeWithSelector(IChallengeManager.NoContradiction.selector);
        votesRevert(2, first, approve(2, proposalIn(SLOT, 2), some + 2, 2), none); // of the next slot
        votesRevert(2, first, approve(2, proposalIn(SLOT, 2), some + (1 << 64), 2), none); // of another workflow
        challenges.challengeVotes(1, 2, first, approve(2, proposalIn(SLOT, 2), some, 2));
    }

    /// Honest operators sign all of these pairs.
    function test_honest_vote_pairs_are_no_contradiction() public {
        SignedVote memory first = approve(2, proposalIn(SLOT, 1), 7, 1);
        bytes memory none = abi.encodeWithSelector(IChallengeManager.NoContradiction.selector);
        votesRevert(2, first, first, none);
        votesRevert(2, first, approve(2, proposalIn(SLOT, 2), 7, 1), none); // the same operation in another proposal
        votesRevert(2, first, approve(2, proposalIn(SLOT + 5, 2), 7, 2), none); // another attempt
        votesRevert(2, first, approve(2, proposalIn(SLOT, 2), 8, 2), none); // another occurrence
        votesRevert(2, first, reject(2, proposalIn(SLOT, 2), 1), none); // it may be for another occurrence
        votesRevert(2, first, reject(2, proposalIn(SLOT, 2), 2), none);
    }

    function test_forged_votes() public {
        SignedVote memory first = approve(2, proposalIn(SLOT, 1), 7, 1);
        SignedVote memory second = approve(2, proposalIn(SLOT, 2), 7, 2);
        bytes memory invalid = abi.encodeWithSelector(IOBLS.SignatureInvalid.selector);
        votesRevert(1, first, second, invalid); // another operator's
        votesRevert(2, first, approve(1, proposalIn(SLOT, 2), 7, 2), invalid);
        votesRevert(5, first, second, abi.encodeWithSelector(IChallengeManager.MemberUnknown.selector, 1, 5));
        second.proposal.slot = SLOT + 1;
        first.proposal.slot = SLOT + 1;
        votesRevert(2, first, second, invalid);
        first = approve(2, proposalIn(SLOT, 1), 7, 1);
        second = approve(2, proposalIn(SLOT, 2), 8, 2);
        second.approved[0].sessionNonce = 7;
        votesRevert(2, first, second, invalid);
        second.approved[0].sessionNonce = 8;
        second.index = 1; // beyond its verdicts
        vm.expectRevert();
        challenges.challengeVotes(1, 2, first, second);
        eq(challenges.convictionCount(), 0, "nobody");
    }

    /// An operator signs for each chain and deployment in another domain, with a journal for each.
    function test_votes_for_another_chain() public {
        SignedVote memory first = approve(2, proposalIn(SLOT, 1), 7, 1);
        SignedVote memory second = approve(2, proposalIn(SLOT, 2), 7, 2);
        vm.chainId(5);
        signVote(2, center, second);
        vm.chainId(31337);
        votesRevert(2, first, second, abi.encodeWithSelector(IOBLS.SignatureInvalid.selector));
    }

    // ---------------------------------------------------------------- proposals

    function test_two_proposals_for_one_slot() public {
        uint256 key = operators[3].signerKey;
        SignedProposal memory first = propose(key, proposalIn(SLOT, 1));
        SignedProposal memory second = propose(key, proposalIn(SLOT, 2));
        bytes4 none = IChallengeManager.NoContradiction.selector;
        bytes4 invalid = IChallengeManager.SignatureInvalid.selector;
        proposalsRevert(3, first, first, none);
        proposalsRevert(3, first, propose(key, proposalIn(SLOT + 1, 2)), none);
        Proposal memory elsewhere = proposalIn(SLOT, 2);
        elsewhere.targetChainId = 5;
        proposalsRevert(3, first, propose(key, elsewhere), none);
        proposalsRevert(2, first, second, invalid);
        proposalsRevert(3, first, propose(operators[2].signerKey, proposalIn(SLOT, 2)), invalid);
        second.proposal.pins = 0;
        proposalsRevert(3, first, second, invalid);
        second = propose(key, proposalIn(SLOT, 2));
        eq(challenges.challengeProposals(1, 3, first, second), 1, "convicted");
        check(challenges.convictionOf(1).fault == Fault.Proposals && isJailed(3), "jailed");
    }

    /// An operator's leaked old signer is harmless once the set with that signer is no longer accepted.
    function test_a_former_signer() public {
        uint256 old = operators[3].signerKey;
        vm.prank(operators[3].controller);
        obls.setSigner(address(0x5157));
        commit(nextSet(four(100, 100, 100, 100), 10), firstOf(4));
        pass(SETTLE + GRACE + SLOT_SECONDS);
        SignedProposal memory first = propose(old, proposalIn(slotNow(), 1));
        SignedProposal memory second = propose(old, proposalIn(slotNow(), 2));
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.SetNotInOffice.selector, 1, slotNow()));
        challenges.challengeProposals(1, 3, first, second);
        vm.expectRevert(IChallengeManager.SignatureInvalid.selector);
        challenges.challengeProposals(2, 3, first, second);
        // Signatures from the time when the old signer was valid still count.
        challenges.challengeProposals(1, 3, propose(old, proposalIn(SLOT, 1)), propose(old, proposalIn(SLOT, 2)));
    }

    // ---------------------------------------------------------------- time

    function test_expired_sets_and_old_faults() public {
        SignedVote memory first = approve(4, proposalIn(SLOT, 1), 7, 1);
        SignedVote memory second = approve(4, proposalIn(SLOT, 2), 7, 2);
        vm.prank(operators[4].controller);
        obls.deregister();
        commit(nextSet(four(100, 100, 100, 100), 10), firstOf(4));
        vm.warp(center.slotStart(SLOT) + CHALLENGEABLE + 1);
        votesRevert(4, first, second, abi.encodeWithSelector(IChallengeManager.TooOld.selector, SLOT));
        vm.warp(center.slotStart(SLOT) + CHALLENGEABLE);
        check(!obls.isAccepted(1), "it has left, with its set");
        challenges.challengeVotes(1, 4, first, second);
        check(isJailed(4), "and is convicted");
    }

    /// It may have been punished for them already.
    function test_faults_before_this_contract() public {
        SignedVote memory first = approve(4, proposalIn(SLOT - 1, 1), 7, 1);
        SignedVote memory second = approve(4, proposalIn(SLOT - 1, 2), 7, 2);
        votesRevert(4, first, second, abi.encodeWithSelector(IChallengeManager.TooOld.selector, SLOT - 1));
    }

    // ---------------------------------------------------------------- after a conviction

    function test_governance_can_only_refuse() public {
        uint64 id = convict(2);
        vm.prank(GUEST);
        vm.expectRevert(abi.encodeWithSignature("OwnableUnauthorizedAccount(address)", GUEST));
        challenges.refuse(id);
        uint64 until = slotNow() + 5;
        SignedVote memory first = approve(2, proposalIn(until, 1), 7, 1);
        SignedVote memory second = approve(2, proposalIn(until, 2), 7, 2);
        bytes memory again = abi.encodeWithSelector(IChallengeManager.AlreadyConvicted.selector, id);
        pass(5 * SLOT_SECONDS);
        votesRevert(2, first, second, again); // nobody counts its votes
        challenges.refuse(id);
        check(!isJailed(2) && obls.isMember(1, operators[2].signer), "released");
        votesRevert(2, first, second, again); // forgiven
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.ConvictionFinal.selector, id));
        challenges.refuse(id);

        pass(SLOT_SECONDS);
        id = convict(2);
        check(id == 2 && isJailed(2), "later faults are faults");
        pass(REFUSABLE);
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.ConvictionFinal.selector, id));
        challenges.refuse(id);
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.ConvictionUnknown.selector, 3));
        challenges.refuse(3);
    }

    function jail(uint64 l1Block, uint256[] memory who) internal {
        JailList memory list = jailList(l1Block, who.length);
        for (uint256 i = 0; i < who.length; ++i) {
            list.controllers[i] = operators[who[i]].controller;
        }
        uint256[] memory signers = new uint256[](4);
        (signers[0], signers[1], signers[2], signers[3]) = (0, 1, 3, 4);
        handler.setJailed(list, certifyNow(handler.jailListDigest(list), signers));
    }

    function test_jailed_until_L1_has_slashed_it() public {
        uint256[] memory nobody;
        uint256[] memory it = new uint256[](1);
        it[0] = 2;
        convict(2);
        jail(10, nobody);
        check(isJailed(2) && handler.isConvicted(operators[2].controller), "L1 does not know it yet");
        jail(11, it);
        pass(18 days);
        check(isJailed(2) && !handler.isConvicted(operators[2].controller), "now only L1 bars it");
        jail(12, nobody);
        check(!isJailed(2), "and has pardoned it");
        votesRevert(
            2,
            approve(2, proposalIn(slotNow(), 1), 8, 1),
            approve(2, proposalIn(slotNow(), 2), 8, 2),
            abi.encodeWithSelector(IChallengeManager.AlreadyConvicted.selector, 1)
        );
        pass(SLOT_SECONDS);
        eq(convict(2), 2, "it came back, and did it again");
    }

    /// Governance on L1 barred it for something else: a refused conviction does not release it.
    function test_refused_but_barred() public {
        uint256[] memory it = new uint256[](1);
        it[0] = 2;
        uint64 id = convict(2);
        jail(10, it);
        challenges.refuse(id);
        check(isJailed(2), "still barred");
        pass(SLOT_SECONDS);
        eq(convict(2), id + 1, "a bar voids no proof");
        jail(11, it);
        jail(12, new uint256[](0));
        check(isJailed(2), "the conviction outlasts the earlier entry");
        jail(13, it);
        pass(18 days);
        jail(14, new uint256[](0));
        check(!isJailed(2), "L1 can still release it");
    }

    function test_a_cheaper_conviction_voids_no_proof() public {
        challenges.setPenalty(Fault.Dissent, 1e15);
        pass(18 days);
        Proposal memory proposal = proposalIn(slotNow(), 1);
        uint256[] memory all = new uint256[](operators.length);
        for (uint256 i = 0; i < all.length; ++i) {
            all[i] = i;
        }
        challenges.challengeDissent(1, 2, reject(2, proposal, 1), quorumOf(approve(0, proposal, 7, 1), all));
        eq(challenges.convictionOf(convict(2)).wad, WAD, "the full penalty");
    }

    function test_only_the_challenge_manager_may_jail() public {
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyChallenges.selector, address(this)));
        handler.convict(operators[1].controller);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyChallenges.selector, address(this)));
        handler.acquit(operators[1].controller);
        vm.prank(GUEST);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyGovernance.selector, GUEST));
        handler.setChallenges(GUEST);
    }

    function test_another_manager_has_to_wait() public {
        address present = handler.challenges();
        check(present == address(challenges), "the first one is in force at once");
        handler.setChallenges(GUEST);
        pass(18 days - 1);
        check(handler.challenges() == present, "delegators can still leave");
        vm.prank(GUEST);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyChallenges.selector, GUEST));
        handler.convict(operators[1].controller);
        pass(1);
        check(handler.challenges() == GUEST, "after the notice");
        handler.setChallenges(address(0));
        check(handler.challenges() == address(0), "none is in force at once");
        handler.setChallenges(GUEST);
        check(handler.challenges() == address(0), "and no way around the notice");
    }

    // ---------------------------------------------------------------- opinions

    function test_a_vote_against_a_quorum() public {
        SignedVote memory own = approve(2, proposalIn(SLOT, 1), 7, 1);
        CertifiedVote memory quorum = quorumOf(reject(0, proposalIn(SLOT, 1), 1), firstOf(4));
        bytes memory off = abi.encodeWithSelector(IChallengeManager.NotPunished.selector, Fault.Dissent, SLOT);
        dissentReverts(own, quorum, off);
        challenges.setPenalty(Fault.Dissent, 0.1e18);
        pass(18 days - SLOT_SECONDS);
        dissentReverts(own, quorum, abi.encodeWithSelector(IChallengeManager.TooOld.selector, SLOT));
        // Stake that left at the announcement is gone after 14 days.
        uint64 slot = slotNow();
        bytes memory early = abi.encodeWithSelector(IChallengeManager.NotPunished.selector, Fault.Dissent, slot);
        own = approve(2, proposalIn(slot, 1), 7, 1);
        dissentReverts(own, quorumOf(reject(0, proposalIn(slot, 1), 1), firstOf(4)), early);
        pass(SLOT_SECONDS);

        slot = slotNow();
        own = approve(2, proposalIn(slot, 1), 7, 1);
        bytes memory none = abi.encodeWithSelector(IChallengeManager.NoContradiction.selector);
        dissentReverts(own, quorumOf(approve(0, proposalIn(slot, 1), 7, 1), firstOf(4)), none);
        dissentReverts(own, quorumOf(approve(0, proposalIn(slot, 1), 8, 2), firstOf(4)), none);
        dissentReverts(own, quorumOf(reject(0, proposalIn(slot, 1), 2), firstOf(4)), none);
        dissentReverts(own, quorumOf(reject(0, proposalIn(slot + 1, 1), 1), firstOf(4)), none);
        dissentReverts(
            own,
            quorumOf(reject(0, proposalIn(slot, 1), 1), firstOf(3)),
            abi.encodeWithSelector(IChallengeManager.QuorumNotReached.selector, 300, 500)
        );
        // It approved a rejected operation or another operation, or rejected an approved one.
        uint256 state = vm.snapshotState();
        challenges.challengeDissent(1, 2, own, quorumOf(reject(0, proposalIn(slot, 1), 1), firstOf(4)));
        eq(challenges.convictionOf(1).wad, 0.1e18, "penalty");
        vm.revertToState(state);
        challenges.challengeDissent(1, 2, own, quorumOf(approve(0, proposalIn(slot, 2), 7, 2), firstOf(4)));
        vm.revertToState(state);
        own = reject(2, proposalIn(slot, 1), 1);
        quorum = quorumOf(approve(0, proposalIn(slot, 1), 7, 1), firstOf(4));
        challenges.challengeDissent(1, 2, own, quorum);
        vm.revertToState(state);
        challenges.setPenalty(Fault.Dissent, 0);
        dissentReverts(own, quorum, abi.encodeWithSelector(IChallengeManager.NotPunished.selector, Fault.Dissent, slot));
    }

    function dissentReverts(SignedVote memory own, CertifiedVote memory quorum, bytes memory reason) internal {
        vm.expectRevert(reason);
        challenges.challengeDissent(1, 2, own, quorum);
    }

    function test_a_rejected_proposal() public {
        challenges.setPenalty(Fault.Rejected, 0.1e18);
        pass(18 days);
        uint64 slot = slotNow();
        SignedProposal memory proposal = propose(operators[3].signerKey, proposalIn(slot, 1));
        CertifiedVote memory quorum = quorumOf(approve(0, proposal.proposal, 7, 1), firstOf(4));
        bytes memory none = abi.encodeWithSelector(IChallengeManager.NoContradiction.selector);
        vm.expectRevert(none);
        challenges.challengeRejected(1, 3, proposal, quorum);
        quorum = quorumOf(reject(0, proposalIn(slot, 1), 1), firstOf(4)); // of another performer
        vm.expectRevert(none);
        challenges.challengeRejected(1, 3, proposal, quorum);
        quorum = quorumOf(reject(0, proposal.proposal, 1), firstOf(4));
        vm.expectRevert(IChallengeManager.SignatureInvalid.selector);
        challenges.challengeRejected(1, 2, proposal, quorum);
        challenges.challengeRejected(1, 3, proposal, quorum);
        check(challenges.convictionOf(1).fault == Fault.Rejected && !isJailed(3), "convicted, not jailed");
    }

    /// Two thirds of a set that is no longer accepted may have no stake any more.
    function test_a_quorum_of_an_expired_set() public {
        challenges.setPenalty(Fault.Dissent, 1e18);
        commit(nextSet(four(0, 0, 100, 100), 10), firstOf(4));
        pass(18 days);
        uint64 slot = slotNow();
        Proposal memory proposal = proposalIn(slot, 1);
        proposal.setId = 1;
        CertifiedVote memory quorum = quorumOf(reject(0, proposal, 1), firstOf(4));
        SignedVote memory own = approve(2, proposalIn(slot, 1), 7, 1);
        // A verdict on another proposal is no dissent.
        dissentReverts(own, quorum, abi.encodeWithSelector(IChallengeManager.NoContradiction.selector));
        own = approve(2, proposal, 7, 1);
        dissentReverts(own, quorum, abi.encodeWithSelector(IChallengeManager.SetNotInOffice.selector, 1, slot));
    }

    function test_limits_of_governance_settings() public {
        for (uint8 fault = 0; fault < 2; ++fault) {
            vm.expectRevert(abi.encodeWithSelector(IChallengeManager.PenaltyFixed.selector, fault));
            challenges.setPenalty(Fault(fault), 0);
        }
        vm.expectRevert(abi.encodeWithSelector(IChallengeManager.WadOutOfBounds.selector, 1e18 + 1));
        challenges.setPenalty(Fault.Dissent, 1e18 + 1);
        vm.prank(GUEST);
        vm.expectRevert(abi.encodeWithSignature("OwnableUnauthorizedAccount(address)", GUEST));
        challenges.setPenalty(Fault.Dissent, 1);
    }

    // ---------------------------------------------------------------- gas

    function test_gas_of_a_challenge() public {
        convict(1);
        print(string.concat("a challenge of votes, 5 members: ", vm.toString(vm.lastCallGas().gasTotalUsed)));
        challenges.refuse(1);
        obls.setPowerSource(address(this));
        for (uint256 i = operators.length; i < 512; ++i) {
            addOperator(i, 100);
        }
        uint32 setId = obls.commitSet();
        obls.setPowerSource(address(handler));
        uint64 slot = slotNow();
        SignedVote memory first = approve(500, proposalIn(slot, 1), 7, 1);
        challenges.challengeVotes(setId, 500, first, approve(500, proposalIn(slot, 2), 7, 2));
        uint256 used = vm.lastCallGas().gasTotalUsed;
        print(string.concat("of 512: ", vm.toString(used)));
        check(used < 16_777_216, "it fits one transaction (EIP-7825)");
    }
}
