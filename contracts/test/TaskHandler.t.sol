// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Member} from "../src/interfaces/IOBLS.sol";
import {IInternalTaskHandler, JailList, NextSet} from "../src/stake/IInternalTaskHandler.sol";
import "./Network.sol";

/// A network whose power source is the InternalTaskHandler. Operator i registered as controller 0xc0000 + i, so
/// controllers ascend with i.
abstract contract StakedNetwork is Network {
    uint64 constant SETTLE = 1 hours;
    uint64 constant VALID = 2 hours;
    address constant RESCUER = address(0x4e5c);

    IInternalTaskHandler handler;

    function beforeAppointment() internal virtual {}

    function deployStaked(uint256 size) internal {
        deployNetwork(size);
        handler = IInternalTaskHandler(
            deployArtifact("InternalTaskHandler.sol:InternalTaskHandler", abi.encode(obls, RESCUER))
        );
        beforeAppointment();
        obls.setPowerSource(address(handler));
        obls.setSettleSeconds(SETTLE);
    }

    /// The next set with one power for each of the first operators; 0: none.
    function nextSet(uint96[] memory powers, uint64 l1Block) internal view returns (NextSet memory next) {
        uint256 size;
        for (uint256 i = 0; i < powers.length; ++i) {
            if (powers[i] != 0) ++size;
        }
        next = NextSet(
            obls.currentSetId() + 1,
            l1Block,
            keccak256(abi.encode(l1Block)),
            uint64(block.timestamp) + VALID,
            new address[](size),
            new uint96[](size)
        );
        size = 0;
        for (uint256 i = 0; i < powers.length; ++i) {
            if (powers[i] == 0) continue;
            (next.controllers[size], next.powers[size++]) = (operators[i].controller, powers[i]);
        }
    }

    function jailList(uint64 l1Block, uint256 size) internal view returns (JailList memory) {
        return JailList(l1Block, keccak256(abi.encode(l1Block)), uint64(block.timestamp) + VALID, new address[](size));
    }

    /// A certificate of a set by the operators with these numbers; non-members sign without a bit.
    function certifyUnder(uint32 setId, bytes32 digest, uint256[] memory signers)
        internal
        view
        returns (Certificate memory)
    {
        uint256 secret;
        for (uint256 i = 0; i < signers.length; ++i) {
            secret = addmod(secret, operators[signers[i]].secret, Signing.R);
        }
        return Certificate(bitmapOf(setId, signers), Signing.vote(secret, digest));
    }

    function bitmapOf(uint32 setId, uint256[] memory signers) internal view returns (bytes memory bitmap) {
        Member[] memory members = obls.membersOf(setId);
        bitmap = new bytes((members.length + 7) / 8);
        for (uint256 i = 0; i < signers.length; ++i) {
            for (uint256 j = 0; j < members.length; ++j) {
                if (members[j].controller == operators[signers[i]].controller) {
                    bitmap[j / 8] |= bytes1(uint8(1 << (j % 8)));
                }
            }
        }
    }

    function certifyNow(bytes32 digest, uint256[] memory signers) internal view returns (Certificate memory) {
        return certifyUnder(handler.setInForce(), digest, signers);
    }

    function commit(NextSet memory next, uint256[] memory signers) internal returns (uint32) {
        return handler.commitSet(next, certifyNow(handler.nextSetDigest(next), signers));
    }

    function pass(uint256 seconds_) internal {
        vm.warp(block.timestamp + seconds_);
    }

    function four(uint96 a, uint96 b, uint96 c, uint96 d) internal pure returns (uint96[] memory powers) {
        powers = new uint96[](4);
        (powers[0], powers[1], powers[2], powers[3]) = (a, b, c, d);
    }
}

/// Only a quorum of operators can choose its successors.
contract TaskHandlerTest is StakedNetwork {
    function setUp() public {
        deployStaked(4);
    }

    function commitReverts(NextSet memory next, Certificate memory certificate, bytes memory reason) internal {
        vm.expectRevert(reason);
        handler.commitSet(next, certificate);
    }

    function powersOf(uint32 setId) internal view returns (uint96[] memory powers) {
        powers = new uint96[](operators.length);
        Member[] memory members = obls.membersOf(setId);
        for (uint256 i = 0; i < members.length; ++i) {
            powers[uint160(members[i].controller) - 0xc0000] = members[i].power;
        }
    }

    function same(uint96[] memory a, uint96[] memory b) internal pure returns (bool) {
        return keccak256(abi.encode(a)) == keccak256(abi.encode(b));
    }

    /// Stake was delegated while none could be slashed.
    function test_a_challenge_manager_that_comes_late_has_to_wait() public {
        uint256 state = vm.snapshotState();
        obls.setPowerSource(address(this));
        handler.setChallenges(address(0xc4));
        eq(handler.challenges(), address(0xc4), "before the handler's appointment, it is in force at once");
        vm.revertToState(state);
        handler.setChallenges(address(0xc4));
        pass(18 days - 1);
        eq(handler.challenges(), address(0), "delegators can still leave");
        pass(1);
        eq(handler.challenges(), address(0xc4), "after the notice");
    }

    /// A network that was governed by hand gets its power from stake, without an interruption.
    function test_the_operators_certify_their_successors() public {
        eq(handler.setInForce(), 1, "the set that was made by hand");
        uint32 id = commit(nextSet(four(0, 50, 70, 100), 10), firstOf(3));
        check(same(powersOf(id), four(0, 50, 70, 100)), "exactly these powers; the one that is not listed has none");
        check(!obls.isAccepted(id) && handler.setInForce() == 1, "a set waits before it counts");
        (uint64 ofSet,) = handler.lastBlocks();
        eq(ofSet, 10, "L1's block");

        // Later changes wait for the next set.
        NextSet memory later = nextSet(four(1, 1, 1, 1), 11);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(later), firstOf(4));
        commitReverts(
            later, certificate, abi.encodeWithSelector(IOBLS.SetNotSettled.selector, id, block.timestamp + SETTLE)
        );
        pass(SETTLE);
        eq(handler.setInForce(), id, "now it counts");
        // Its certificates are those of the new set, although the old one is still accepted for operations.
        check(obls.isAccepted(1), "grace");
        vm.expectRevert();
        handler.commitSet(later, certificate);
        uint256[] memory two = new uint256[](2);
        (two[0], two[1]) = (2, 3);
        commit(later, two); // 170 of 220
    }

    function test_only_a_quorum_replaces_a_waiting_set() public {
        NextSet memory next = nextSet(four(900, 1, 1, 1), 10);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(next), firstOf(3));
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SetCounts.selector, 1));
        handler.replaceSet(next, certificate);
        uint32 inflated = handler.commitSet(next, certificate);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.SetNotNext.selector, 2, 3));
        handler.replaceSet(next, certificate);

        pass(SETTLE - 1);
        next = nextSet(four(1, 1, 1, 1), 11);
        certificate = certifyNow(handler.nextSetDigest(next), firstOf(2));
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 400));
        handler.replaceSet(next, certificate);
        uint32 id = handler.replaceSet(next, certifyNow(handler.nextSetDigest(next), firstOf(3)));
        pass(SETTLE - 1);
        check(handler.setInForce() == 1 && !obls.isAccepted(inflated), "the replacement waits anew");
        next = nextSet(four(1, 1, 1, 2), 12);
        certificate = certifyNow(handler.nextSetDigest(next), firstOf(3));
        vm.expectRevert(abi.encodeWithSignature("AlreadyReplaced()"));
        handler.replaceSet(next, certificate);
        pass(1);
        eq(handler.setInForce(), id, "and then counts");
        commit(nextSet(four(900, 1, 1, 1), 13), firstOf(3));
        next = nextSet(four(1, 1, 1, 1), 14);
        eq(handler.replaceSet(next, certifyNow(handler.nextSetDigest(next), firstOf(3))), id + 2, "a later set");
    }

    function test_two_thirds_are_too_few() public {
        NextSet memory next = nextSet(four(100, 100, 100, 0), 10);
        commit(next, firstOf(3));
        pass(SETTLE);
        next = nextSet(four(1, 1, 1, 1), 11);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(next), firstOf(2));
        commitReverts(
            next, certificate, abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 300)
        );
    }

    function test_forged_sets() public {
        NextSet memory next = nextSet(four(100, 100, 100, 100), 10);
        bytes32 digest = handler.nextSetDigest(next);
        Certificate memory certificate = certifyNow(digest, firstOf(4));
        bytes memory invalid = abi.encodeWithSelector(IOBLS.SignatureInvalid.selector);

        // anything changed after signing
        next.powers[0] = 101;
        commitReverts(next, certificate, invalid);
        next.powers[0] = 100;
        next.l1Block = 11;
        commitReverts(next, certificate, invalid);
        next.l1Block = 10;
        next.l1BlockHash = 0;
        commitReverts(next, certificate, invalid);
        next.l1BlockHash = keccak256(abi.encode(10));
        ++next.validUntil;
        commitReverts(next, certificate, invalid);
        next = nextSet(four(100, 100, 100, 100), 10);
        // signed for another chain, or for another handler of this chain
        vm.chainId(5);
        commitReverts(next, certificate, invalid);
        vm.chainId(31337);
        IInternalTaskHandler other = IInternalTaskHandler(
            vm.deployCode("InternalTaskHandler.sol:InternalTaskHandler", abi.encode(obls, RESCUER))
        );
        commitReverts(next, certifyNow(other.nextSetDigest(next), firstOf(4)), invalid);
        // a bit without a signature, and a stranger's signature
        Certificate memory three = certifyNow(digest, firstOf(3));
        three.signers = certificate.signers;
        commitReverts(next, three, invalid);
        // another kind of message
        certificate = certifyNow(handler.jailListDigest(jailList(10, 0)), firstOf(4));
        commitReverts(next, certificate, invalid);
    }

    function test_replays_and_reordered_messages() public {
        NextSet memory first = nextSet(four(100, 100, 100, 1), 10);
        NextSet memory second = nextSet(four(100, 100, 100, 2), 12);
        NextSet memory third = nextSet(four(100, 100, 100, 3), 11);
        third.setId = 3;
        Certificate memory ofFirst = certifyNow(handler.nextSetDigest(first), firstOf(4));
        Certificate memory ofSecond = certifyNow(handler.nextSetDigest(second), firstOf(4));
        Certificate memory ofThird = certifyNow(handler.nextSetDigest(third), firstOf(4));
        commitReverts(third, ofThird, abi.encodeWithSelector(IInternalTaskHandler.SetNotNext.selector, 3, 2));
        handler.commitSet(second, ofSecond);
        pass(SETTLE);
        // The set before was as good, and comes too late. So does everything again.
        commitReverts(first, ofFirst, abi.encodeWithSelector(IInternalTaskHandler.SetNotNext.selector, 2, 3));
        commitReverts(second, ofSecond, abi.encodeWithSelector(IInternalTaskHandler.SetNotNext.selector, 2, 3));
        commitReverts(third, ofThird, abi.encodeWithSelector(IInternalTaskHandler.BlockNotNewer.selector, 11, 12));
    }

    /// A certified message cannot be held back for later use.
    function test_messages_expire() public {
        NextSet memory next = nextSet(four(100, 100, 100, 1), 10);
        JailList memory list = jailList(10, 0);
        Certificate memory ofSet = certifyNow(handler.nextSetDigest(next), firstOf(4));
        Certificate memory ofList = certifyNow(handler.jailListDigest(list), firstOf(4));
        pass(VALID + 1);
        bytes memory expired = abi.encodeWithSelector(IInternalTaskHandler.Expired.selector, next.validUntil);
        commitReverts(next, ofSet, expired);
        vm.expectRevert(expired);
        handler.setJailed(list, ofList);
    }

    /// Governance may still withdraw a set; the same message does not bring it back.
    function test_a_withdrawn_set() public {
        NextSet memory next = nextSet(four(100, 100, 100, 1), 10);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(next), firstOf(4));
        handler.commitSet(next, certificate);
        obls.withdrawSet();
        commitReverts(next, certificate, abi.encodeWithSelector(IInternalTaskHandler.SetNotNext.selector, 2, 3));
        pass(SETTLE);
        eq(handler.setInForce(), 1, "the set before it certifies on");
        eq(commit(nextSet(four(100, 100, 100, 2), 11), firstOf(4)), 3, "the next");
    }

    function test_malformed_sets() public {
        NextSet memory next = nextSet(four(100, 100, 100, 100), 10);
        (next.controllers[1], next.controllers[2]) = (next.controllers[2], next.controllers[1]);
        signedReverts(next, abi.encodeWithSelector(IInternalTaskHandler.NotAscending.selector, 2));
        next.controllers[1] = next.controllers[0];
        signedReverts(next, abi.encodeWithSelector(IInternalTaskHandler.NotAscending.selector, 1));
        next = nextSet(four(100, 100, 100, 100), 10);
        next.powers[3] = 0;
        signedReverts(next, abi.encodeWithSelector(IInternalTaskHandler.PowerZero.selector, 3));
        next.powers = new uint96[](0);
        signedReverts(next, abi.encodeWithSelector(IOBLS.LengthMismatch.selector, 4, 0));
        next.controllers = new address[](0);
        signedReverts(next, abi.encodeWithSelector(IOBLS.EmptySet.selector));
    }

    /// Even a quorum cannot commit it.
    function signedReverts(NextSet memory next, bytes memory reason) internal {
        commitReverts(next, certifyNow(handler.nextSetDigest(next), firstOf(4)), reason);
    }

    /// An operator that left while its set was certified holds nobody up, and one that lost its stake does not stay.
    function test_leaving_in_the_meantime() public {
        NextSet memory next = nextSet(four(100, 100, 100, 0), 10);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(next), firstOf(4));
        vm.prank(operators[0].controller);
        obls.deregister();
        check(same(powersOf(handler.commitSet(next, certificate)), four(0, 100, 100, 0)), "two are left");
    }

    function test_jailing_counts_at_once() public {
        uint32 id = commit(nextSet(four(100, 100, 100, 100), 10), firstOf(4));
        JailList memory list = jailList(11, 1);
        list.controllers[0] = operators[3].controller;
        Certificate memory certificate = certifyNow(handler.jailListDigest(list), firstOf(2));
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 400));
        handler.setJailed(list, certificate);
        certificate = certifyNow(handler.jailListDigest(list), firstOf(3));
        handler.setJailed(list, certificate);
        check(!obls.isMember(1, operators[3].signer), "in the set in force");
        check(!obls.isMember(id, operators[3].signer), "and in the one that waits");
        eq(handler.jailed().length, 1, "listed");

        JailList memory pardon = jailList(12, 0);
        handler.setJailed(pardon, certifyNow(handler.jailListDigest(pardon), firstOf(3)));
        check(obls.isMember(id, operators[3].signer), "released");
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.BlockNotNewer.selector, 11, 12));
        handler.setJailed(list, certificate);
    }

    function test_nobody_else_changes_powers() public {
        vm.expectRevert(abi.encodeWithSelector(IOBLS.OnlyPowerSource.selector, address(this)));
        obls.commitSet();
        NextSet memory next = nextSet(four(1, 1, 1, 1), 10);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyRescuer.selector, address(this)));
        handler.proposeRescue(next.controllers, next.powers);
    }
}
