// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./TaskHandler.t.sol";

/// The last resort, for a network that lost more than a third of its power for good.
contract RescueTest is StakedNetwork {
    NextSet next;
    bytes32 id;
    uint64 from;

    function setUp() public {
        deployStaked(4);
        next = nextSet(four(0, 0, 100, 100), 10);
        vm.prank(RESCUER);
        handler.proposeRescue(next.controllers, next.powers);
        (id, from) = handler.pendingRescue();
    }

    function applyReverts(bytes memory reason) internal {
        vm.expectRevert(reason);
        handler.applyRescue(next.controllers, next.powers);
    }

    function test_a_dead_network_gets_another_set() public {
        eq(from, block.timestamp + 7 days, "a week");
        pass(7 days - 1);
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueTooEarly.selector, from));
        pass(1);
        uint32 setId = handler.applyRescue(next.controllers, next.powers);
        eq(obls.membersOf(setId).length, 2, "members");
        check(!obls.isAccepted(setId), "which waits like all others");
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueUnknown.selector, id));
        pass(SETTLE);
        uint256[] memory two = new uint256[](2);
        (two[0], two[1]) = (2, 3);
        commit(nextSet(four(0, 1, 1, 1), 11), two);
    }

    function test_a_rescue_lapses() public {
        pass(14 days);
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueLapsed.selector, from));
    }

    function test_a_new_set_voids_the_rescue() public {
        commit(nextSet(four(100, 100, 100, 100), 10), firstOf(3));
        pass(7 days);
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueUnknown.selector, id));
    }

    /// Members whose stake has left would sign these.
    function test_other_certificates_do_not_void_the_rescue() public {
        JailList memory list = jailList(11, 0);
        handler.setJailed(list, certifyNow(handler.jailListDigest(list), firstOf(4)));
        pass(7 days);
        handler.applyRescue(next.controllers, next.powers);
    }

    function test_another_rescuer_voids_the_rescue() public {
        handler.setRescuer(RESCUER);
        (, uint64 pending) = handler.pendingRescue();
        eq(pending, from, "naming the same one changes nothing");
        handler.setRescuer(address(this));
        pass(7 days);
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueUnknown.selector, id));
        vm.prank(RESCUER);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyRescuer.selector, RESCUER));
        handler.proposeRescue(next.controllers, next.powers);
    }

    function test_only_the_announced_rescue_applies() public {
        pass(7 days);
        next.powers[0] = 101;
        applyReverts(
            abi.encodeWithSelector(
                IInternalTaskHandler.RescueUnknown.selector, keccak256(abi.encode(next.controllers, next.powers))
            )
        );
        vm.prank(RESCUER);
        handler.proposeRescue(next.controllers, next.powers);
        applyReverts(abi.encodeWithSelector(IInternalTaskHandler.RescueTooEarly.selector, block.timestamp + 7 days));
    }
}
