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
}
