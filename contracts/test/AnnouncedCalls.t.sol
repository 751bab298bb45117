// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Restaking.sol";

interface IAnnouncedCalls {
    function announcedFrom(bytes32 hash) external view returns (uint256);
    function noticeEnds() external view returns (uint256);
    function withdrawCall(bytes32 hash) external;
}

/// Calls of AvsGovernance's owner that need notice.
contract AnnouncedCallsTest is Restaking {
    address constant ALICE = address(0xa11ce);
    uint256 constant START = 1_700_000_000;

    IAnnouncedCalls calls;

    function setUp() public {
        vm.warp(START);
        deployRestaking(openTerms());
        keys.setSettleSeconds(1 days);
        addOperator(ALICE, 1 ether);
        calls = IAnnouncedCalls(address(avs));
    }

    function hashOf(uint88 weight) internal view returns (bytes32) {
        return keccak256(abi.encodeCall(avs.setWeight, (ether_, weight)));
    }

    function test_nothing_waits_before_the_first_operator() public {
        avs.setWeight(ether_, 2 * GWEI);
        join(ALICE);
        check(powerOf(ALICE) == 2 * GWEI && calls.noticeEnds() == 0, "at once");
    }

    function test_an_announcement_serves_one_call_with_the_same_data() public {
        join(ALICE);
        vm.recordLogs();
        avs.setWeight(ether_, 2 * GWEI);
        (bytes memory data, uint256 from) = abi.decode(vm.getRecordedLogs()[0].data, (bytes, uint256));
        check(keccak256(data) == hashOf(2 * GWEI) && from == START + 7 days, "the event");
        check(calls.announcedFrom(hashOf(2 * GWEI)) == from && calls.noticeEnds() == from, "the getters");
        vm.warp(from);
        avs.setWeight(ether_, 3 * GWEI);
        eq(powerOf(ALICE), GWEI, "other data is only announced");
        avs.setWeight(ether_, 2 * GWEI);
        check(powerOf(ALICE) == 2 * GWEI && calls.announcedFrom(hashOf(2 * GWEI)) == 0, "made");
        vm.warp(from + 7 days);
        avs.setWeight(ether_, 3 * GWEI);
        eq(calls.noticeEnds(), 0, "none is open");
        avs.setWeight(ether_, 2 * GWEI);
        eq(powerOf(ALICE), 3 * GWEI, "a repeated call needs a new notice");
    }

    function test_an_announcement_lapses_after_a_week() public {
        join(ALICE);
        avs.setWeight(ether_, 2 * GWEI);
        avs.setWeight(ether_, 3 * GWEI);
        vm.warp(START + 14 days - 1);
        avs.setWeight(ether_, 2 * GWEI);
        vm.warp(START + 14 days);
        avs.setWeight(ether_, 3 * GWEI);
        check(powerOf(ALICE) == 2 * GWEI && calls.noticeEnds() == START + 21 days, "announced again");
    }

    function test_the_notice_is_reported_while_any_call_is_open() public {
        join(ALICE);
        avs.setWeight(ether_, 2 * GWEI);
        avs.setWeight(ether_, 3 * GWEI);
        calls.withdrawCall(hashOf(2 * GWEI));
        calls.withdrawCall(hashOf(2 * GWEI));
        eq(calls.noticeEnds(), START + 7 days, "one is open");
        calls.withdrawCall(hashOf(3 * GWEI));
        eq(calls.noticeEnds(), 0, "none is open");
    }

    function test_a_longer_settling_time_is_the_notice() public {
        join(ALICE);
        keys.setSettleSeconds(18 days);
        avs.setWeight(ether_, 2 * GWEI);
        eq(calls.noticeEnds(), START + 18 days, "notice");
    }
}
