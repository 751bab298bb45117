// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TwoChains.sol";

/// Proofs on their way from the target chain to L1, and changes of the Slasher.
contract ProofsTest is TwoChains {
    function setUp() public {
        deployTwoChains();
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0.01e18);
    }

    function challenge(SignedVote memory first, SignedVote memory second) internal returns (bytes4) {
        return attempt(address(challenges), abi.encodeCall(challenges.challengeVotes, (1, 5, first, second)));
    }

    function voteIn(uint64 slot, uint256 number) internal view returns (SignedVote memory) {
        return approve(5, proposalIn(slot, number), 7, number);
    }

    function test_a_future_slot_shuts_out_no_witness() public {
        eq(challenge(voteIn(SLOT + 1, 1), voteIn(SLOT + 1, 2)), IChallengeManager.TooEarly.selector, "the next slot");
        eq(challenge(voteIn(SLOT, 1), voteIn(SLOT, 2)), 0, "the witness");
    }

    function test_the_logged_proof_slashes_even_after_a_refusal() public {
        bytes memory call_ = abi.encodeCall(challenges.challengeVotes, (1, 5, voteIn(SLOT, 1), voteIn(SLOT, 2)));
        vm.recordLogs();
        eq(attempt(address(challenges), call_), 0, "convicted");
        Vm.Log memory log = vm.getRecordedLogs()[1];
        check(log.topics[0] == IChallengeManager.ProofLogged.selector && uint256(log.topics[1]) == 1, "logged");
        bytes memory logged = abi.decode(log.data, (bytes));
        eq(keccak256(logged), keccak256(call_), "the whole call");
        check(isJailed(5) && stakeOf(5) == STAKE, "the target chain only jails");
        challenges.refuse(1);
        eq(attempt(address(slasher), this.relayed(logged)), 0, "relayed");
        eq(stakeOf(5), STAKE / 2, "slashed");
    }

    function relayed(bytes calldata logged) external view returns (bytes memory) {
        (, uint16 member, SignedVote memory first, SignedVote memory second) =
            abi.decode(logged[4:], (uint32, uint16, SignedVote, SignedVote));
        return votesCall(member, first, second);
    }

    function test_a_jailed_operators_votes_are_logged() public {
        uint256 key = operators[5].signerKey;
        challenges.challengeProposals(1, 5, propose(key, proposalIn(SLOT, 1)), propose(key, proposalIn(SLOT, 2)));
        vm.recordLogs();
        convict(5);
        eq(vm.getRecordedLogs()[1].topics[0], IChallengeManager.ProofLogged.selector, "logged");
    }

    function test_votes_that_name_another_chain_convict_nobody() public {
        Proposal memory elsewhere = proposalIn(SLOT, 2);
        elsewhere.targetChainId = 5;
        SignedVote memory foreign = approve(5, elsewhere, 7, 2);
        eq(challenge(foreign, voteIn(SLOT, 1)), IChallengeManager.NoContradiction.selector, "the first");
        eq(challenge(voteIn(SLOT, 1), foreign), IChallengeManager.NoContradiction.selector, "the second");
    }

    function voteOfSize(uint256 number, uint256 approved, uint256 rejected) internal view returns (SignedVote memory v) {
        v.proposal = proposalIn(SLOT, number);
        (v.approved, v.rejected) = (new UserOpConsent[](approved), new UserOpRejection[](rejected));
        v.approved[0] = approval(7, number);
        signVote(5, center, v);
    }

    function test_a_vote_has_at_most_256_verdicts() public {
        bytes4 none = IChallengeManager.NoContradiction.selector;
        eq(challenge(voteOfSize(1, 257, 0), voteIn(SLOT, 2)), none, "approvals");
        eq(challenge(voteIn(SLOT, 1), voteOfSize(2, 1, 256)), none, "rejections count too");
        (SignedVote memory first, SignedVote memory second) = (voteOfSize(1, 256, 0), voteOfSize(2, 256, 0));
        eq(challenge(first, second), 0, "the largest votes");
        bytes memory proof = votesCall(5, first, second);
        check(proof.length < 128 * 1024, "within the nodes' limit for a transaction");
        eq(attempt(address(slasher), proof), 0, "L1 takes them");
    }

    function test_a_signer_key_jails_and_costs_no_stake() public {
        uint256 key = operators[5].signerKey;
        challenges.challengeProposals(1, 5, propose(key, proposalIn(SLOT, 1)), propose(key, proposalIn(SLOT, 2)));
        check(isJailed(5) && challenges.convictionOf(1).wad == 0, "jailed, without a penalty");
        check(stakeOf(5) == STAKE && avs.barred().length == 0, "untouched");
    }

    function test_the_cover_and_the_bar_outlast_the_slasher() public {
        address next = newSlasher();
        avs.proposeSlasher(next);
        elapse(10 days);
        bytes memory second = twoVotes(0, 0, slotNow());
        eq(attempt(address(slasher), twoVotes(0, 0, slotNow() - 1)), 0, "the first proof");
        uint256 until = block.timestamp + 18 days;
        elapse(8 days);
        eq(attempt(address(slasher), twoVotes(1, 1, slotNow())), IAvsGovernance.OnlySlasher.selector, "replaced");
        eq(attempt(next, second), ISlasher.AlreadySlashed.selector, "the second proof");
        check(stakeOf(0) == STAKE / 2 && ISlasher(next).provenUntil(onL1(0)) == until, "one penalty");
        vm.expectRevert(abi.encodeWithSignature("BarredUntil(uint256)", until));
        avs.setStanding(onL1(0), Standing.Admitted);
    }

    function test_an_optional_penalty_neither_jails_nor_bars() public {
        challenges.setPenalty(Fault.Dissent, 0.01e18);
        elapse(18 days);
        Proposal memory proposal = proposalIn(slotNow(), 1);
        challenges.challengeDissent(1, 5, reject(5, proposal, 1), quorumOf(approve(0, proposal, 7, 1), firstOf(5)));
        check(!isJailed(5) && !handler.isConvicted(operators[5].controller), "not jailed");
        eq(attempt(address(slasher), penalty(0, 5, 5, 0.01e18)), 0, "delivered");
        check(stakeOf(5) == 99 ether && powerOf(onL1(5)) == 99 * GWEI && avs.barred().length == 0, "not barred");
    }

    function test_a_target_is_added_once_and_with_a_clock() public {
        Target[3] memory invalid = [slasher.targets()[0], Target(5, address(1), 0, 2), Target(5, address(1), 1, 0)];
        for (uint256 i = 0; i < invalid.length; ++i) {
            vm.expectRevert(ISlasher.TermsInvalid.selector);
            slasher.addTarget(invalid[i]);
        }
    }

    function test_one_cover_serves_all_targets() public {
        slasher.addTarget(Target(5, address(center), GENESIS, SLOT_SECONDS));
        check(slasher.targetFrom(0) == 0 && slasher.targetFrom(1) == block.timestamp + 17.5 days, "from");
        elapse(18 days);
        eq(attempt(address(slasher), twoVotes(0, 0, slotNow())), 0, "the first target");
        vm.chainId(5);
        eq(attempt(address(slasher), twoVotes(0, 0, slotNow())), ISlasher.AlreadySlashed.selector, "the added one");
    }
}
