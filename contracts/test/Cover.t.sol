// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TwoChains.sol";

/// An earlier conviction must not protect an operator from a later one.
contract CoverTest is TwoChains {
    function setUp() public {
        deployTwoChains();
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0);
    }

    function challenge(uint64 slot) internal returns (bytes4) {
        SignedVote memory first = approve(5, proposalIn(slot, 1), 7, 1);
        return attempt(
            address(challenges),
            abi.encodeCall(challenges.challengeVotes, (1, 5, first, approve(5, proposalIn(slot, 2), 7, 2)))
        );
    }

    /// Signs twice now, and convicts itself for `decoy` first. Operators relay what was logged.
    function decoyFirst(uint64 decoy) internal {
        uint256 stake = stakeOf(5);
        if (challenge(decoy) == 0) attempt(address(slasher), twoVotes(5, 5, decoy));
        if (challenge(slotNow()) == 0) attempt(address(slasher), twoVotes(5, 5, slotNow()));
        check(stakeOf(5) < stake, "a conviction that L1 refuses shuts out the witness");
    }

    function test_decoy_before_the_target_counts() public {
        Target[] memory targets = new Target[](1);
        targets[0] = Target(5, address(1), GENESIS, SLOT_SECONDS);
        slasher = ISlasher(vm.deployCode("Slasher.sol:Slasher", abi.encode(avs, keys, targets, WAD, 0)));
        avs.proposeSlasher(address(slasher));
        elapse(18 days);
        slasher.addTarget(Target(uint64(block.chainid), address(center), GENESIS, SLOT_SECONDS));
        elapse(19 days);
        decoyFirst(slotNow() - 2 days / SLOT_SECONDS);
    }

    function test_decoy_within_the_last_cover() public {
        eq(attempt(address(slasher), twoVotes(5, 5, slotNow())), 0, "slashed");
        elapse(19 days);
        avs.setStanding(onL1(5), Standing.Admitted);
        decoyFirst(slotNow() - 2 days / SLOT_SECONDS);
    }

    function test_released_operator_cannot_be_jailed() public {
        convict(5);
        handler.release(operators[5].controller);
        elapse(1 days);
        check(challenge(slotNow()) == 0, "a released operator signs twice, and cannot be jailed");
    }

    function test_a_release_forgives_votes_made_while_jailed() public {
        convict(5);
        elapse(1 days);
        uint64 whileJailed = slotNow();
        elapse(1 days);
        handler.release(operators[5].controller);
        eq(challenge(whileJailed), IChallengeManager.AlreadyConvicted.selector, "forgiven");
    }

    /// Convicts for votes, releases, and a day later convicts for proposals.
    function convictAfterRelease() internal returns (uint64) {
        convict(5);
        handler.release(operators[5].controller);
        elapse(1 days);
        (uint64 slot, uint256 key) = (slotNow(), operators[5].signerKey);
        return challenges.challengeProposals(1, 5, propose(key, proposalIn(slot, 1)), propose(key, proposalIn(slot, 2)));
    }

    function test_neither_proposals_nor_another_release_restore_the_cover_of_votes() public {
        convictAfterRelease();
        uint64 slot = slotNow();
        elapse(1 days);
        handler.release(operators[5].controller);
        eq(challenge(slot), 0, "convicted for votes too");
    }

    function test_a_released_conviction_does_not_outlast_the_refusal_of_a_later_one() public {
        challenges.refuse(convictAfterRelease());
        check(!handler.isConvicted(operators[5].controller), "acquitted");
    }

    function test_one_accident_convicts_once() public {
        elapse(1 days);
        uint64 first = slotNow() - 2 hours / SLOT_SECONDS;
        eq(challenge(first), 0, "convicted");
        check(challenge(first + 1) != 0 && challenge(first - 1) != 0, "neighbouring slots are covered");
        elapse(1 days);
        check(challenge(slotNow()) != 0, "votes while jailed are covered");
    }

    function test_the_logged_proof_is_canonical() public {
        SignedVote memory first = approve(5, proposalIn(slotNow(), 1), 7, 1);
        bytes memory proof =
            abi.encodeCall(challenges.challengeVotes, (1, 5, first, approve(5, proposalIn(slotNow(), 2), 7, 2)));
        bytes memory odd = bytes.concat(proof);
        uint256 field = abi.encode(first.proposal).length + 32;
        // The second vote's `rejected` points back to the first one's.
        assembly {
            let one := add(add(odd, 36), mload(add(odd, 100)))
            let other := add(add(odd, 36), mload(add(odd, 132)))
            mstore(add(other, field), sub(add(one, mload(add(one, field))), other))
        }
        vm.recordLogs();
        eq(attempt(address(challenges), odd), 0, "convicted");
        eq(keccak256(vm.getRecordedLogs()[1].data), keccak256(abi.encode(proof)), "ProofLogged");
    }

    function test_a_slasher_with_another_genesis_takes_nothing_for_a_known_proof() public {
        bytes memory proof = twoVotes(5, 5, slotNow());
        eq(attempt(address(slasher), proof), 0, "slashed");
        Target[] memory targets = new Target[](1);
        targets[0] = Target(uint64(block.chainid), address(center), GENESIS + 19 days, SLOT_SECONDS);
        address next = vm.deployCode("Slasher.sol:Slasher", abi.encode(avs, keys, targets, WAD, 0));
        avs.proposeSlasher(next);
        elapse(20 days);
        eq(attempt(next, proof), IAvsGovernance.AlreadySlashed.selector, "again");
    }

    function test_without_a_minimum_power_there_is_no_bounty() public {
        Terms memory terms = openTerms();
        terms.minimumPower = 0;
        avs.setTerms(terms);
        elapse(7 days);
        avs.setTerms(terms);
        avs.setBounty(1 ether);
        vm.deal(address(avs), 1 ether);
        bytes memory proof = twoVotes(5, 5, slotNow());
        vm.prank(address(0xbeef));
        (bool slashed,) = address(slasher).call(proof);
        check(slashed && address(avs).balance == 1 ether, "only the stake is taken");
    }

    function test_a_target_is_one_contract_on_one_chain() public {
        slasher.addTarget(Target(uint64(block.chainid + 1), address(center), GENESIS, SLOT_SECONDS));
        slasher.addTarget(Target(uint64(block.chainid - 1), address(center), GENESIS, SLOT_SECONDS));
        eq(slasher.targets().length, 3, "the same address on other chains is another target");
    }
}
