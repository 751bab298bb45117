// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Member, Set} from "../src/interfaces/IOBLS.sol";
import "./Network.sol";

/// Registration, sets and aggregated verification.
contract OperatorsTest is Network {
    function setUp() public {
        deployNetwork(5);
    }

    function candidate(uint256 secret, address controller)
        internal
        view
        returns (bytes memory key, bytes32[4] memory possession)
    {
        key = Signing.publicKey(secret);
        possession = Signing.possession(secret, obls.possessionMessage(controller, key));
    }

    function registerReverts(address controller, bytes memory key, bytes32[4] memory possession, bytes memory reason)
        internal
    {
        vm.prank(controller);
        vm.expectRevert(reason);
        obls.register(key, possession, address(0x51));
    }

    function test_rogue_possession() public {
        address rogue = address(0xbad);
        bytes memory invalid = abi.encodeWithSelector(IOBLS.PossessionInvalid.selector);
        (bytes memory key, bytes32[4] memory possession) = candidate(42, rogue);
        // rogue key: the difference of a chosen key and another operator's; nobody knows its secret key
        bytes memory other = Signing.publicKey(operators[0].secret);
        bytes memory mine = Signing.publicKey(addmod(42, Signing.R - operators[0].secret, Signing.R));
        check(keccak256(other) != keccak256(mine), "the keys differ");
        registerReverts(rogue, mine, possession, invalid);
        // another operator's proof, another controller's, and a vote instead of a proof
        registerReverts(address(0xc), key, possession, invalid);
        bytes32[4] memory vote = Signing.vote(42, obls.possessionMessage(rogue, key));
        registerReverts(rogue, key, vote, invalid);
        // the proof for another chain
        vm.chainId(5);
        registerReverts(rogue, key, possession, invalid);
        vm.chainId(31337);
        vm.prank(rogue);
        obls.register(key, possession, address(0x51));
    }

    function test_infinity() public {
        address rogue = address(0xbad);
        (bytes memory key, bytes32[4] memory possession) = candidate(42, rogue);
        bytes32[4] memory infinity;
        registerReverts(rogue, new bytes(256), infinity, abi.encodeWithSelector(IOBLS.KeyAtInfinity.selector));
        registerReverts(rogue, new bytes(256), possession, abi.encodeWithSelector(IOBLS.KeyAtInfinity.selector));
        registerReverts(rogue, key, infinity, abi.encodeWithSelector(IOBLS.PossessionInvalid.selector));
    }

    function test_malformed_keys() public {
        address rogue = address(0xbad);
        (bytes memory key, bytes32[4] memory possession) = candidate(42, rogue);
        bytes memory invalid = abi.encodeWithSelector(IOBLS.PossessionInvalid.selector);
        registerReverts(rogue, new bytes(192), possession, abi.encodeWithSelector(IOBLS.KeyMalformed.selector));
        key[0] = 0x01; // padding
        registerReverts(rogue, key, possession, invalid);
        key[0] = 0x00;
        key[255] ^= 0x01; // off the curve
        registerReverts(rogue, key, possession, invalid);
    }

    /// A point of the twist that is not in the subgroup: y^2 = x^3 + 4(1+u) at x = 2 has such a point (cofactor is huge).
    function test_key_outside_the_subgroup() public {
        // MAP_FP2_TO_G2 clears the cofactor, so use known coordinates: found with noble, and G2ADD checks that they
        // are on the curve.
        string memory json = vm.readFile("test/vectors/bls.json");
        bytes memory key = vm.parseJsonBytes(json, ".outsideSubgroup.g2");
        (bool onCurve,) = address(0x0d).staticcall(abi.encodePacked(key, new bytes(256)));
        check(onCurve, "the point is on the curve");
        (, bytes32[4] memory possession) = candidate(42, address(0xbad));
        registerReverts(address(0xbad), key, possession, abi.encodeWithSelector(IOBLS.PossessionInvalid.selector));
        // and a signature outside its subgroup
        bytes memory point = vm.parseJsonBytes(json, ".outsideSubgroup.g1");
        (onCurve,) = address(0x0b).staticcall(abi.encodePacked(point, new bytes(128)));
        check(onCurve, "the point is on the curve");
        vm.expectRevert(IOBLS.SignatureInvalid.selector);
        obls.verify(1, keccak256("m"), hex"1f", abi.decode(point, (bytes32[4])));
    }

    function test_registered_once() public {
        (bytes memory key, bytes32[4] memory possession) = candidate(operators[0].secret, address(0xbad));
        registerReverts(
            address(0xbad), key, possession, abi.encodeWithSelector(IOBLS.KeyInUse.selector, keccak256(key))
        );
        (key, possession) = candidate(42, operators[0].controller);
        registerReverts(
            operators[0].controller,
            key,
            possession,
            abi.encodeWithSelector(IOBLS.AlreadyRegistered.selector, operators[0].controller)
        );
        (key, possession) = candidate(42, address(0xd));
        vm.prank(address(0xd));
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SignerInUse.selector, operators[1].signer));
        obls.register(key, possession, operators[1].signer);
        vm.prank(address(0xd));
        vm.expectRevert(IOBLS.SignerZero.selector);
        obls.register(key, possession, address(0));
    }

    function test_rights() public {
        vm.startPrank(address(0xbad));
        bytes memory only = abi.encodeWithSelector(IOBLS.OnlyPowerSource.selector, address(0xbad));
        vm.expectRevert(only);
        obls.setVotingPower(new address[](0), new uint96[](0));
        vm.expectRevert(only);
        obls.setJailed(operators[0].controller, true);
        vm.expectRevert(only);
        obls.commitSet();
        vm.expectRevert();
        obls.setPowerSource(address(0xbad));
        vm.expectRevert();
        obls.setGraceSeconds(1);
        vm.expectRevert(abi.encodeWithSelector(IOBLS.NotRegistered.selector, address(0xbad)));
        obls.setSigner(address(1));
        vm.stopPrank();
    }

    function test_members_and_signer_change() public {
        setPower(operators[1].controller, 0);
        obls.setJailed(operators[2].controller, true);
        vm.prank(operators[3].controller);
        obls.setSigner(address(0x333));
        check(obls.isMember(1, operators[3].signer) && !obls.isMember(1, address(0x333)), "sets do not change");
        check(!obls.isMember(1, operators[2].signer), "except for jailed members");
        uint32 id = obls.commitSet();
        Member[] memory members = obls.membersOf(id);
        eq(members.length, 3, "members");
        eq(members[0].controller, operators[0].controller, "the first member stays the first");
        eq(members[1].controller, operators[4].controller, "the last member replaced the one without power");
        eq(members[1].power, 100, "power");
        eq(keccak256(members[1].key), keccak256(Signing.publicKey(operators[4].secret)), "key");
        eq(members[2].controller, operators[3].controller, "the remaining member");
        eq(members[2].signer, address(0x333), "the new signer is in the set");
        Set memory set = obls.setOf(1);
        check(set.supersededAt == block.timestamp && set.size == 5 && set.totalPower == 500, "set 1 is complete and superseded");
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SetUnknown.selector, 3));
        obls.membersOf(3);
    }

    /// A change of power, signer or jail writes no keys; another member does, and then the next change does not.
    function test_the_same_members_share_their_keys() public {
        for (uint256 i = 5; i < 130; ++i) {
            addOperator(i, 100);
        }
        uint32 whole = obls.commitSet();
        uint256 dear = vm.lastCallGas().gasTotalUsed;
        setPower(operators[129].controller, 7);
        vm.prank(operators[1].controller);
        obls.setSigner(address(0x333));
        uint32 id = obls.commitSet();
        uint256 cheap = vm.lastCallGas().gasTotalUsed;
        check(cheap * 3 < dear, "a set with the same members costs less than a third");
        check(keccak256(abi.encode(obls.setOf(id).keys)) == keccak256(abi.encode(obls.setOf(whole).keys)), "shared");
        Member[] memory members = obls.membersOf(id);
        eq(members[129].power, 7, "its own powers");
        eq(members[1].signer, address(0x333), "its own signers");
        check(obls.isMember(id, address(0x333)) && !obls.isMember(whole, address(0x333)), "each set has its own signers");
        eq(obls.membersOf(whole)[129].power, 100, "the set before keeps its powers");
        eq(members[128].controller, operators[128].controller, "names");
        eq(keccak256(members[129].key), keccak256(Signing.publicKey(operators[129].secret)), "keys");

        Certificate memory c = certify(keccak256("m"), firstOf(129)); // the keys of one missing member are subtracted
        (uint256 signed, uint256 total) = obls.verify(id, keccak256("m"), c.signers, c.signature);
        check(signed == 12_900 && total == 12_907, "power");
        obls.setJailed(operators[129].controller, true);
        eq(obls.jailedOf(id)[0], 1 << 129, "found by its name, which an earlier set stored");

        id = obls.commitSet(); // without the jailed one
        check(obls.setOf(id).keys[0] != obls.setOf(whole).keys[0], "other members need keys of their own");
        setPower(operators[0].controller, 1);
        check(obls.setOf(obls.commitSet()).keys[0] == obls.setOf(id).keys[0], "and share them from then on");
    }

    /// Contracts can query the controllers with power, and the owner of a key.
    function test_operators_can_be_listed() public {
        setPower(operators[1].controller, 0);
        eq(obls.operatorCount(), 4, "with power");
        eq(obls.operatorAt(1), operators[4].controller, "the last took the place");
        bytes32 keyHash = keccak256(Signing.publicKey(operators[1].secret));
        eq(obls.controllerOfKey(keyHash), operators[1].controller, "by its key");
        vm.prank(operators[1].controller);
        obls.deregister();
        eq(obls.controllerOfKey(keyHash), operators[1].controller, "also after leaving");
        eq(obls.controllerOfKey(keccak256("")), address(0), "nobody's");
    }

    /// Anybody may register. If sets were built by iterating over operators without power, some thousands would
    /// make every new set too expensive.
    function test_an_operator_without_power_costs_the_next_set_nothing() public {
        obls.commitSet();
        uint256 before = vm.lastCallGas().gasTotalUsed;
        for (uint256 i = 5; i < 25; ++i) {
            addOperator(i, 0);
        }
        obls.commitSet();
        uint256 used = vm.lastCallGas().gasTotalUsed;
        check(used < before + 1_000, string.concat(vm.toString(before), " gas before, now ", vm.toString(used)));
        eq(obls.operatorCount(), 5, "operators with power");
    }

    /// Every subset of five: with few signers, their keys are added; with many, the others are subtracted.
    function test_every_subset() public {
        bytes32 message = keccak256("subset");
        for (uint256 mask = 1; mask < 32; ++mask) {
            uint256 secret;
            uint256 count;
            for (uint256 i = 0; i < 5; ++i) {
                if (mask & (1 << i) == 0) continue;
                secret = addmod(secret, operators[i].secret, Signing.R);
                ++count;
            }
            bytes32[4] memory signature = Signing.vote(secret, message);
            (uint256 signed, uint256 total) = obls.verify(1, message, abi.encodePacked(uint8(mask)), signature);
            check(signed == 100 * count && total == 500, "power");
            for (uint256 other = 1; other < 32; ++other) {
                if (other == mask || mask > 3) continue;
                vm.expectRevert(IOBLS.SignatureInvalid.selector);
                obls.verify(1, message, abi.encodePacked(uint8(other)), signature);
            }
        }
    }

    function test_another_message() public {
        bytes32[4] memory signature = Signing.vote(operators[0].secret, keccak256("a"));
        vm.expectRevert(IOBLS.SignatureInvalid.selector);
        obls.verify(1, keccak256("b"), hex"01", signature);
        // a proof of possession is not a vote
        signature = Signing.possession(operators[0].secret, keccak256("a"));
        vm.expectRevert(IOBLS.SignatureInvalid.selector);
        obls.verify(1, keccak256("a"), hex"01", signature);
    }

    /// Two operators whose keys cancel each other: their sum is infinity, under which every signature would verify.
    function test_keys_that_cancel() public {
        uint256 secret = Signing.R - operators[0].secret;
        (bytes memory key, bytes32[4] memory possession) = candidate(secret, address(0xbad));
        vm.prank(address(0xbad));
        obls.register(key, possession, address(0x51));
        setPower(address(0xbad), 100);
        uint32 id = obls.commitSet();
        bytes32[4] memory any = Signing.vote(7, keccak256("m"));
        vm.expectRevert(IOBLS.AggregateAtInfinity.selector);
        obls.verify(id, keccak256("m"), hex"21", any);
        // a set whose key sum is infinity still verifies other subsets
        for (uint256 i = 1; i < 5; ++i) {
            setPower(operators[i].controller, 0);
        }
        id = obls.commitSet();
        obls.verify(id, keccak256("m"), hex"01", Signing.vote(operators[0].secret, keccak256("m")));
    }

    /// More than one chunk of code: 130 members, with jailed ones in both halves.
    function test_set_of_several_chunks() public {
        for (uint256 i = 5; i < 130; ++i) {
            addOperator(i, uint96(i));
        }
        uint32 id = obls.commitSet();
        eq(obls.setOf(id).keys.length, 2, "chunks");
        Member[] memory members = obls.membersOf(id);
        for (uint256 i = 0; i < 130; i += 43) {
            eq(members[i].controller, operators[i].controller, "controller");
            eq(members[i].signer, operators[i].signer, "signer");
            eq(keccak256(members[i].key), keccak256(Signing.publicKey(operators[i].secret)), "key");
        }
        check(obls.isMember(id, operators[129].signer), "the last member is in the set");
        uint256[] memory few = new uint256[](3);
        (few[0], few[1], few[2]) = (2, 64, 129);
        Certificate memory c = certify(keccak256("m"), few);
        (uint256 signed, uint256 total) = obls.verify(id, keccak256("m"), c.signers, c.signature);
        eq(signed, 100 + 64 + 129, "signed");
        obls.setJailed(operators[129].controller, true);
        obls.setJailed(operators[64].controller, true);
        uint256 before = total;
        (signed, total) = obls.verify(id, keccak256("m"), c.signers, c.signature);
        check(signed == 100 && total == before - 64 - 129, "jailed members count zero");
        eq(obls.jailedOf(id)[0], (1 << 64) | (1 << 129), "the bits of the jailed members");
        c = certify(keccak256("m"), firstOf(128)); // all but two
        obls.verify(id, keccak256("m"), c.signers, c.signature);
    }
}
