// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Electorate, Member} from "../src/interfaces/IOBLS.sol";
import {References} from "./libraries/References.sol";
import "./Dice.sol";
import "./Network.sol";

/// Compares operator sets and the verification of certificates with their plain reference: any powers, jailed
/// members, signers, minimums and seats, and any error in a certificate. From 100 members on, the set's keys need
/// more than one chunk of code.
contract OperatorsFuzzTest is Network {
    uint256 constant OPERATORS = 108;

    /// A set as expected, with its members in the order of membersOf.
    struct Expected {
        uint32 id;
        uint256[] operators;
        bytes32 randomness;
        References.Election election;
    }

    /// A certificate, and whether its signature matches its signers.
    struct Attempt {
        uint32 id;
        Electorate electorate;
        uint256 secret;
        bytes32[4] signature;
        bool sound;
    }

    bytes32[] keys;

    function setUp() public {
        deployNetwork(1);
        for (uint256 i = 1; i < OPERATORS - 1; ++i) {
            addOperator(i, 0);
        }
        addTwin();
        for (uint256 i = 0; i < OPERATORS; ++i) {
            keys.push(keccak256(Signing.publicKey(operators[i].secret)));
        }
    }

    /// Adds an operator with the first operator's key negated: both keys add up to the point at infinity.
    function addTwin() internal {
        Operator memory twin =
            Operator(Signing.R - operators[0].secret, 0, address(0xc0000 + uint160(OPERATORS - 1)), address(0x7717));
        bytes memory key = Signing.publicKey(twin.secret);
        bytes32[4] memory possession = Signing.possession(twin.secret, obls.possessionMessage(twin.controller, key));
        vm.prank(twin.controller);
        obls.register(key, possession, twin.signer);
        operators.push(twin);
    }

    // ---------------------------------------------------------------- sets

    /// Sets powers, jails some operators, and commits the set. Returns nothing if the commit must revert, which it
    /// checks.
    function commit(Dice memory dice) internal returns (bool committed, Expected memory set) {
        address[] memory controllers = new address[](OPERATORS);
        uint96[] memory powers = new uint96[](OPERATORS);
        bool[] memory jailed = new bool[](OPERATORS);
        uint256 members = dice.oneIn(3) ? OPERATORS : dice.magnitude(6);
        // The range goes from so small that most operators have no power to so large that the sum overflows.
        uint256 bits = dice.roll(91);
        if (dice.oneIn(16)) bits = 96;
        (uint256 size, uint256 total) = (0, 0);
        for (uint256 i = 0; i < OPERATORS; ++i) {
            controllers[i] = operators[i].controller;
            if (i < members) powers[i] = uint96(dice.roll(2 ** bits));
            if (dice.oneIn(20)) {
                jailed[i] = true;
                obls.setJailed(controllers[i], true);
            } else if (powers[i] != 0) {
                ++size;
                total += powers[i];
            }
        }
        // Half of the sets have the members of the one before, whose keys they use.
        if (size != 0 && dice.oneIn(2)) {
            obls.setVotingPower(controllers, otherPowers(dice, powers));
            obls.commitSet();
        }
        obls.setVotingPower(controllers, powers);
        set.randomness = bytes32(dice.any() >> (dice.oneIn(10) ? 192 : 0));
        vm.prevrandao(set.randomness);
        bytes memory why;
        if (size == 0) why = abi.encodeWithSelector(IOBLS.EmptySet.selector);
        else if (total >= 2 ** 96) why = abi.encodeWithSelector(IOBLS.PowerOverflow.selector, total);
        if (why.length != 0) vm.expectRevert(why);
        set.id = obls.commitSet();
        if (why.length != 0) return (false, set);
        readMembers(set, powers, jailed, size);
        return (true, set);
    }

    /// Other powers for the same operators.
    function otherPowers(Dice memory dice, uint96[] memory powers) internal pure returns (uint96[] memory others) {
        others = new uint96[](powers.length);
        for (uint256 i = 0; i < powers.length; ++i) {
            if (powers[i] != 0) others[i] = uint96(1 + dice.roll(2 ** 80));
        }
    }

    /// The members are the operators with power that are not jailed, each once, in the order of registration.
    function readMembers(Expected memory set, uint96[] memory powers, bool[] memory jailed, uint256 size)
        internal
        view
    {
        Member[] memory members = obls.membersOf(set.id);
        eq(members.length, size, "members");
        bool[] memory seen = new bool[](OPERATORS);
        set.operators = new uint256[](size);
        set.election.powers = new uint256[](size);
        set.election.jailed = new bool[](size);
        for (uint256 i = 0; i < size; ++i) {
            uint256 operator = uint256(uint160(members[i].controller)) - 0xc0000;
            check(!seen[operator] && !jailed[operator] && powers[operator] != 0, "each counted signer is a member and occurs once");
            seen[operator] = true;
            eq(members[i].power, powers[operator], "power");
            eq(members[i].signer, operators[operator].signer, "signer");
            eq(keccak256(members[i].key), keys[operator], "key");
            (set.operators[i], set.election.powers[i]) = (operator, powers[operator]);
        }
    }

    function jail(Dice memory dice, Expected memory set) internal {
        uint256 one = dice.magnitude(6);
        for (uint256 i = 0; i < set.operators.length; ++i) {
            if (!dice.oneIn(one)) continue;
            set.election.jailed[i] = true;
            obls.setJailed(operators[set.operators[i]].controller, true);
        }
    }

    // ---------------------------------------------------------------- certificates

    /// Signers of whom none, some or all count, and a signature by them, or something else.
    function attempt(Dice memory dice, Expected memory set) internal view returns (Attempt memory a) {
        References.Election memory e = set.election;
        uint256 size = set.operators.length;
        a.id = dice.oneIn(30) ? set.id + 1 : set.id;
        if (dice.oneIn(2)) a.electorate.minimumPower = uint96(e.powers[dice.roll(size)]);
        if (dice.oneIn(2)) a.electorate.seats = uint16(dice.oneIn(20) ? 257 : dice.magnitude(7));
        (a.electorate.slot, a.electorate.taskDefinitionId) = (uint64(dice.any()), uint16(dice.any()));
        (e.minimum, e.seats) = (a.electorate.minimumPower, a.electorate.seats);
        e.seed = References.seedOf(set.randomness, set.id, a.electorate.slot, a.electorate.taskDefinitionId);

        bool[] memory counts = countsOf(e);
        bool twins = dice.oneIn(10);
        uint256 strangers = dice.oneIn(4) ? 3 : 0;
        uint256 silent = dice.magnitude(4);
        bytes memory signers = new bytes((size + 7) / 8);
        for (uint256 i = 0; i < size; ++i) {
            if (counts[i] ? silent != 1 && dice.oneIn(silent) : strangers == 0 || !dice.oneIn(strangers)) continue;
            if (twins && set.operators[i] % (OPERATORS - 1) != 0) continue;
            signers[i / 8] |= bytes1(uint8(2 ** (i % 8)));
            a.secret = addmod(a.secret, operators[set.operators[i]].secret, Signing.R);
        }
        e.signers = signers;
        a.sound = !dice.oneIn(6);
        a.signature = Signing.vote(a.sound ? a.secret : 1 + dice.roll(2 ** 64), keccak256("message"));
        if (dice.oneIn(8)) damage(dice, e, size);
    }

    /// The members that have a seat, or the minimum.
    function countsOf(References.Election memory e) internal pure returns (bool[] memory counts) {
        counts = new bool[](e.powers.length);
        if (e.seats <= 256 && References.isDrawn(e)) {
            uint256[] memory owners = References.ownersOf(e);
            for (uint256 i = 0; i < owners.length; ++i) {
                counts[owners[i]] = true;
            }
        } else {
            for (uint256 i = 0; i < counts.length; ++i) {
                counts[i] = e.powers[i] >= e.minimum;
            }
        }
    }

    /// A bitmap that is none of this set's.
    function damage(Dice memory dice, References.Election memory e, uint256 size) internal pure {
        uint256 kind = dice.roll(4);
        if (kind == 0) e.signers = new bytes(e.signers.length);
        else if (kind == 1) e.signers = bytes.concat(e.signers, hex"00");
        else if (kind == 2) e.signers = new bytes(e.signers.length - 1);
        else if (size % 8 != 0) e.signers[size / 8] |= bytes1(uint8(2 ** (size % 8 + dice.roll(8 - size % 8))));
    }

    /// Why no committee is drawn; nothing when one is, or none is needed.
    function refusalToDraw(Expected memory set, Attempt memory a) internal pure returns (bytes memory) {
        if (a.id != set.id) return abi.encodeWithSelector(IOBLS.SetUnknown.selector, a.id);
        uint256 seats = set.election.seats;
        if (seats > 256) return abi.encodeWithSelector(IOBLS.TooManySeats.selector, seats, 256);
        if (References.isDrawn(set.election) && uint256(set.randomness) < 2 ** 64) {
            return abi.encodeWithSelector(IOBLS.NoRandomness.selector, a.id);
        }
        return "";
    }

    /// Why a certificate is refused; nothing when it counts.
    function refusal(Expected memory set, Attempt memory a) internal pure returns (bytes memory) {
        References.Election memory e = set.election;
        uint256 size = e.powers.length;
        if (keccak256(abi.encode(a.signature)) == keccak256(new bytes(128))) {
            return abi.encodeWithSelector(IOBLS.SignatureAtInfinity.selector);
        }
        if (a.id != set.id) return abi.encodeWithSelector(IOBLS.SetUnknown.selector, a.id);
        if (e.signers.length != (size + 7) / 8) {
            return abi.encodeWithSelector(IOBLS.BitmapLength.selector, e.signers.length, (size + 7) / 8);
        }
        for (uint256 i = size; i < 8 * e.signers.length; ++i) {
            if (References.isSigner(e.signers, i)) return abi.encodeWithSelector(IOBLS.SignerOutOfSet.selector, size);
        }
        uint256 signers = References.signerCount(e.signers);
        if (signers == 0) return abi.encodeWithSelector(IOBLS.NoSigners.selector);
        bytes memory undrawn = refusalToDraw(set, a);
        if (undrawn.length != 0) return undrawn;
        uint256 entitled = References.countOf(e).entitled;
        if (entitled != signers) return abi.encodeWithSelector(IOBLS.SignersNotEntitled.selector, signers, entitled);
        if (a.secret == 0) return abi.encodeWithSelector(IOBLS.AggregateAtInfinity.selector);
        if (!a.sound) return abi.encodeWithSelector(IOBLS.SignatureInvalid.selector);
        return "";
    }

    function compare(bytes memory call, bytes memory refusal_, bytes memory answer, string memory what) internal view {
        (bool ok, bytes memory returned) = address(obls).staticcall(call);
        check(ok == (refusal_.length == 0), string.concat(what, ok ? ": taken" : ": refused"));
        eq(keccak256(returned), keccak256(ok ? answer : refusal_), what);
    }

    function testFuzz_certificates(uint256 seed) public {
        Dice memory dice = Dice(seed);
        (bool committed, Expected memory set) = commit(dice);
        if (!committed) return;
        if (dice.oneIn(2)) jail(dice, set);
        References.Election memory e = set.election;
        for (uint256 i = 0; i < 4; ++i) {
            Attempt memory a = attempt(dice, set);
            bytes memory why = refusalToDraw(set, a);
            bytes memory answer = abi.encode(References.ownersOf(e));
            if (why.length == 0 && !References.isDrawn(e)) answer = abi.encode(new uint256[](0));
            compare(abi.encodeCall(IOBLS.committeeOf, (a.id, a.electorate)), why, answer, "committeeOf");

            why = refusal(set, a);
            if (why.length == 0) answer = counted(e);
            bytes32 message = keccak256("message");
            compare(
                abi.encodeCall(IOBLS.verifyAmong, (a.id, a.electorate, message, e.signers, a.signature)),
                why,
                answer,
                "verifyAmong"
            );

            (e.minimum, e.seats) = (0, 0); // everybody by power
            why = refusal(set, a);
            if (why.length == 0) answer = counted(e);
            compare(abi.encodeCall(IOBLS.verify, (a.id, message, e.signers, a.signature)), why, answer, "verify");
        }
    }

    function counted(References.Election memory e) internal pure returns (bytes memory) {
        References.Count memory count = References.countOf(e);
        return abi.encode(count.signed, count.total);
    }
}
