// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Challenging.sol";

/// How convictions and L1's jail lists begin and end an operator's time in jail.
contract JailTest is ChallengedNetwork {
    address constant GUEST = address(0x90e57);

    address accused;

    function setUp() public {
        deployChallenged(5);
        accused = operators[4].controller;
    }

    function listOf(uint64 l1Block, bool listed) internal view returns (JailList memory list) {
        list = jailList(l1Block, listed ? 1 : 0);
        if (listed) list.controllers[0] = accused;
    }

    function certifyList(uint64 l1Block, bool listed) internal {
        JailList memory list = listOf(l1Block, listed);
        handler.setJailed(list, certifyNow(handler.jailListDigest(list), firstOf(4)));
    }

    function test_a_late_jail_list_releases_no_convicted_operator() public {
        JailList memory late = listOf(10, true);
        Certificate memory certificate = certifyNow(handler.jailListDigest(late), firstOf(4));
        convict(4);
        handler.setJailed(late, certificate);
        certifyList(11, false);
        check(isJailed(4) && handler.isConvicted(accused), "still jailed");
    }

    function test_anybody_releases_after_18_days() public {
        convict(4);
        eq(handler.convictedUntil(accused), block.timestamp + 18 days, "until");
        pass(18 days - 1);
        vm.startPrank(GUEST);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyGovernance.selector, GUEST));
        handler.release(accused);
        pass(1);
        check(isJailed(4), "it takes a call");
        handler.release(accused);
        check(!isJailed(4), "released");
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.NotConvicted.selector, accused));
        handler.release(accused);
    }

    function test_a_release_does_not_lift_a_bar() public {
        convict(4);
        certifyList(10, true);
        handler.release(accused);
        check(isJailed(4) && !handler.isConvicted(accused), "L1 bars it");
        certifyList(11, false);
        check(!isJailed(4), "L1 has pardoned it");
    }

    function test_a_refusal_leaves_the_other_conviction() public {
        uint256 key = operators[4].signerKey;
        challenges.challengeProposals(1, 4, propose(key, proposalIn(SLOT, 1)), propose(key, proposalIn(SLOT, 2)));
        convict(4);
        uint256 state = vm.snapshotState();
        for (uint64 first = 1; first <= 2; ++first) {
            vm.revertToState(state);
            challenges.refuse(first);
            check(isJailed(4), "one conviction stands");
            challenges.refuse(3 - first);
            check(!isJailed(4), "both are refused");
        }
    }

    // ---------------------------------------------------------------- under a power source's notice

    /// Appoints the handler again, which begins its notice.
    /// @return refusal of OBLS to jail
    function reappoint() internal returns (bytes memory refusal) {
        obls.setPowerSource(address(this));
        obls.setPowerSource(address(handler));
        return abi.encodeWithSelector(IOBLS.PowerSourceUnderNotice.selector, block.timestamp + 7 days);
    }

    function test_governance_cannot_shrink_the_quorum_by_jailing() public {
        obls.setPowerSource(address(this));
        vm.expectRevert(abi.encodeWithSelector(IOBLS.PowerSourceUnderNotice.selector, block.timestamp + 7 days));
        obls.setJailed(accused, true);
        obls.setPowerSource(address(handler));
        JailList memory list = jailList(10, 0);
        Certificate memory ofThree = certifyNow(handler.jailListDigest(list), firstOf(3));
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 300, 500));
        handler.setJailed(list, ofThree);
    }

    function test_a_jail_list_waits_for_the_end_of_the_notice() public {
        bytes memory refusal = reappoint();
        JailList memory list = listOf(10, true);
        Certificate memory certificate = certifyNow(handler.jailListDigest(list), firstOf(4));
        vm.expectRevert(refusal);
        handler.setJailed(list, certificate);
        eq(handler.jailed().length, 0, "operators see that the list is still to be certified");
        pass(7 days);
        certifyList(11, true);
        check(isJailed(4), "jailed");
    }

    function test_the_notice_neither_ends_a_jailing_nor_delays_a_release() public {
        certifyList(10, true);
        reappoint();
        certifyList(11, true);
        check(isJailed(4), "still jailed");
        certifyList(12, false);
        check(!isJailed(4), "released");
    }

    /// L1 never bars for two proposals, so no jail list would follow.
    function test_anybody_jails_for_a_conviction_after_the_notice() public {
        bytes memory refusal = reappoint();
        uint256 key = operators[4].signerKey;
        challenges.challengeProposals(1, 4, propose(key, proposalIn(SLOT, 1)), propose(key, proposalIn(SLOT, 2)));
        check(handler.isConvicted(accused) && !isJailed(4), "convicted, and not jailed yet");
        vm.startPrank(GUEST);
        pass(7 days - 1);
        vm.expectRevert(refusal);
        handler.jailConvicted(accused);
        pass(1);
        handler.jailConvicted(accused);
        check(isJailed(4), "jailed");
        pass(11 days);
        handler.release(accused);
        check(!isJailed(4), "released 18 days after the conviction");
    }

    function test_only_a_standing_conviction_jails() public {
        bytes memory notConvicted = abi.encodeWithSelector(IInternalTaskHandler.NotConvicted.selector, accused);
        vm.expectRevert(notConvicted);
        handler.jailConvicted(accused);
        reappoint();
        uint64 conviction = convict(4);
        uint256 state = vm.snapshotState();
        challenges.refuse(conviction);
        pass(7 days);
        vm.expectRevert(notConvicted);
        handler.jailConvicted(accused);
        vm.revertToState(state);
        pass(18 days);
        vm.expectRevert(notConvicted);
        handler.jailConvicted(accused);
    }
}
