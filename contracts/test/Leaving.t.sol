// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Member} from "../src/interfaces/IOBLS.sol";
import "./Network.sol";

/// Operators that pause, leave and return, and what they could gain from it.
contract LeavingTest is Network {
    address constant STRANGER = address(0xbad);

    function setUp() public {
        deployNetwork(4);
    }

    function setActive(uint256 i, bool active) internal {
        vm.prank(operators[i].signer);
        obls.setActive(active);
    }

    function leave(uint256 i) internal {
        vm.prank(operators[i].controller);
        obls.deregister();
    }

    function come(uint256 i, bytes memory key) internal {
        bytes32[4] memory possession =
            Signing.possession(operators[i].secret, obls.possessionMessage(operators[i].controller, key));
        vm.prank(operators[i].controller);
        obls.register(key, possession, operators[i].signer);
    }

    function controllersOf(uint32 setId) internal view returns (address[] memory list) {
        Member[] memory members = obls.membersOf(setId);
        list = new address[](members.length);
        for (uint256 i = 0; i < members.length; ++i) {
            list[i] = members[i].controller;
        }
    }

    function test_a_paused_operator_is_in_no_new_set_until_it_resumes() public {
        setActive(1, false);
        (Member memory member, bool jailed, bool active) = obls.operatorOf(operators[1].controller);
        check(!active && !jailed && member.power == 100, "the operator keeps its power");
        (, uint256 total) = obls.verify(1, keccak256("m"), hex"02", Signing.vote(operators[1].secret, keccak256("m")));
        eq(total, 400, "the current set does not change");
        check(obls.isMember(1, operators[1].signer), "the current members do not change");

        address[] memory left = controllersOf(obls.commitSet());
        eq(left.length, 3, "members");
        for (uint256 i = 0; i < 3; ++i) {
            check(left[i] != operators[1].controller, "the paused operator is not in the list");
        }
        setActive(1, true);
        setActive(1, true);
        eq(obls.membersOf(obls.commitSet()).length, 4, "members");
    }

    function test_only_the_delegated_signer_pauses_and_resumes() public {
        address[3] memory others = [STRANGER, operators[0].controller, address(this)];
        for (uint256 i = 0; i < 3; ++i) {
            vm.prank(others[i]);
            vm.expectRevert(abi.encodeWithSelector(IOBLS.OnlySigner.selector, others[i]));
            obls.setActive(false);
        }
        vm.prank(operators[0].controller);
        obls.setSigner(address(0x333));
        vm.prank(operators[0].signer);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.OnlySigner.selector, operators[0].signer));
        obls.setActive(false);
        eq(obls.controllerOf(address(0x333)), operators[0].controller, "the new signer belongs to the operator");
        eq(obls.controllerOf(operators[0].signer), address(0), "the old signer belongs to no operator");
    }

    function test_all_pausing_leaves_the_last_set_in_force() public {
        for (uint256 i = 0; i < 4; ++i) {
            setActive(i, false);
        }
        vm.expectRevert(IOBLS.EmptySet.selector);
        obls.commitSet();
        check(obls.isAccepted(1) && obls.currentSetId() == 1, "set 1 stays current and accepted");
    }

    /// Each leaves from another position in the list: the first, the middle, the last.
    function test_an_operator_that_left_is_in_no_new_set() public {
        for (uint256 i = 4; i < 7; ++i) {
            addOperator(i, 100);
        }
        uint256[3] memory leaving = [uint256(0), 3, 6];
        for (uint256 i = 0; i < 3; ++i) {
            leave(leaving[i]);
            address controller = operators[leaving[i]].controller;
            (Member memory member,, bool active) = obls.operatorOf(controller);
            check(member.key.length == 0 && !active && member.power == 0, "the operator is removed");
            eq(obls.operatorCount(), 6 - i, "registered");
            address[] memory left = controllersOf(obls.commitSet());
            eq(left.length, 6 - i, "members");
            for (uint256 j = 0; j < left.length; ++j) {
                check(left[j] != controller, "the operator that left is not in the list");
                for (uint256 k = 0; k < j; ++k) {
                    check(left[j] != left[k], "no operator is listed twice");
                }
            }
        }
        vm.prank(operators[0].controller);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.NotRegistered.selector, operators[0].controller));
        obls.deregister();
        vm.prank(operators[0].signer);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.OnlySigner.selector, operators[0].signer));
        obls.setActive(true);
        vm.prank(STRANGER);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.NotRegistered.selector, STRANGER));
        obls.deregister();
    }

    /// Leaving does not prevent jailing: neither of a current member, nor of a returning one.
    function test_an_operator_that_left_can_still_be_jailed() public {
        leave(2);
        bytes32 message = keccak256("m");
        bytes32[4] memory vote = Signing.vote(operators[2].secret, message);
        (uint256 signed,) = obls.verify(1, message, hex"04", vote);
        eq(signed, 100, "it stays a member until the next set");
        obls.setJailed(operators[2].controller, true);
        uint256 total;
        (signed, total) = obls.verify(1, message, hex"04", vote);
        check(signed == 0 && total == 300, "jailing takes effect at once");

        come(2, Signing.publicKey(operators[2].secret));
        setPower(operators[2].controller, 100);
        eq(obls.membersOf(obls.commitSet()).length, 3, "the operator is still jailed");
        obls.setJailed(operators[2].controller, false);
        eq(obls.membersOf(obls.commitSet()).length, 4, "pardoned");
    }

    function test_a_returning_operator_has_its_old_key_and_no_power() public {
        setActive(1, false);
        leave(1);
        bytes memory key = Signing.publicKey(operators[1].secret);
        bytes memory other = Signing.publicKey(42);
        bytes32[4] memory possession = Signing.possession(42, obls.possessionMessage(operators[1].controller, other));
        vm.prank(operators[1].controller);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.KeyExchanged.selector, operators[1].controller));
        obls.register(other, possession, operators[1].signer);
        // In the meantime, nobody else can use the key, but anybody can use the signer.
        possession = Signing.possession(operators[1].secret, obls.possessionMessage(STRANGER, key));
        vm.prank(STRANGER);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.KeyInUse.selector, keccak256(key)));
        obls.register(key, possession, address(0x51));

        come(1, key);
        eq(obls.membersOf(obls.commitSet()).length, 3, "the operator has no power yet");
        setPower(operators[1].controller, 7);
        Member[] memory members = obls.membersOf(obls.commitSet());
        eq(members.length, 4, "members");
        check(members[3].controller == operators[1].controller && members[3].power == 7, "the operator is active again");
        vm.prank(operators[1].controller);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.AlreadyRegistered.selector, operators[1].controller));
        obls.register(key, possession, address(0x51));
    }

    /// An operator that leaves just before an update of all powers does not block it.
    function test_leaving_does_not_hold_up_the_others() public {
        address[] memory controllers = new address[](2);
        uint96[] memory powers = new uint96[](2);
        (controllers[0], controllers[1]) = (operators[0].controller, operators[1].controller);
        (powers[0], powers[1]) = (5, 6);
        leave(0);
        obls.setVotingPower(controllers, powers);
        (Member memory member,,) = obls.operatorOf(operators[1].controller);
        eq(member.power, 6, "power");
        eq(obls.membersOf(obls.commitSet()).length, 3, "members");

        // Power that it was given during its absence is gone when it returns.
        come(0, Signing.publicKey(operators[0].secret));
        (member,,) = obls.operatorOf(operators[0].controller);
        eq(member.power, 0, "an operator that returns has no power");
    }

    /// From any position in the list; an operator that leaves without power removes nobody else.
    function test_power_that_goes_and_comes_back() public {
        for (uint256 i = 0; i < 4; ++i) {
            address controller = operators[i].controller;
            setPower(controller, 0);
            setPower(controller, 0);
            eq(obls.operatorCount(), 3, "operators with power");
            address[] memory left = controllersOf(obls.commitSet());
            eq(left.length, 3, "members");
            for (uint256 j = 0; j < 3; ++j) {
                check(left[j] != controller, "an operator without power is not in the list");
            }
            setPower(controller, 7);
            setPower(controller, 100);
            eq(obls.membersOf(obls.commitSet()).length, 4, "members");
        }
        setPower(operators[2].controller, 0);
        leave(2);
        eq(obls.operatorCount(), 3, "operators with power");
        setPower(operators[2].controller, 100);
        eq(obls.membersOf(obls.commitSet()).length, 3, "an operator that left gets no power");
    }

    function test_governance_announces() public {
        vm.prank(STRANGER);
        vm.expectRevert();
        center.announce("[network]");
        eq(bytes(center.announcement()).length, 0, "there is no announcement yet");
        string memory text = "[network]\nname = \"a name that takes more than one word of storage\"\n";
        center.announce(text);
        eq(keccak256(bytes(center.announcement())), keccak256(bytes(text)), "the announcement reads back unchanged");
        center.announce("x");
        eq(keccak256(bytes(center.announcement())), keccak256("x"), "the last one counts");
    }
}
