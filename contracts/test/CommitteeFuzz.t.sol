// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Committee} from "../src/Committee.sol";
import {Electorate, IOBLS} from "../src/interfaces/IOBLS.sol";
import {References} from "./libraries/References.sol";
import "./Dice.sol";
import "./Vm.sol";

/// CommitteeCalls, which is compiled like the contracts.
interface ICommitteeCalls {
    function popcount(bytes calldata data, uint256 length) external pure returns (uint256);
    function seedOf(bytes32 randomness, uint32 setId, Electorate calldata electorate) external pure returns (bytes32);
    function eligible(uint256[] memory words, uint256 minimum) external pure returns (uint256, uint256);
    function weigh(
        uint256[] memory words,
        uint256 minimum,
        bytes calldata data,
        uint256 length,
        uint256[2] memory jailed
    ) external pure returns (References.Count memory all, References.Count memory ofJailed);
    function draw(
        References.Election calldata election,
        uint256[] memory words,
        uint256 power,
        uint256 length,
        uint256[2] memory jailed
    ) external pure returns (uint256[] memory owners, References.Count memory all, References.Count memory ofJailed);
}

/// Compares every function of Committee with its plain reference.
contract CommitteeFuzzTest {
    ICommitteeCalls calls = ICommitteeCalls(vm.deployCode("CommitteeCalls.sol:CommitteeCalls"));

    /// An election, and the form in which the library reads it.
    struct Sample {
        References.Election election;
        uint256[] words;
        uint256 length;
        uint256[2] jailed;
    }

    function sample(Dice memory dice) internal pure returns (Sample memory s) {
        uint256 members = dice.magnitude(9);
        uint256 bits = 1 + dice.roll(96);
        s.election.powers = new uint256[](members);
        s.election.jailed = new bool[](members);
        s.words = new uint256[](members);
        for (uint256 i = 0; i < members; ++i) {
            s.election.powers[i] = dice.roll(2 ** bits);
            // In a set's roster, the signer's address is above the power.
            s.words[i] = dice.any() << 96 | s.election.powers[i];
            if (!dice.oneIn(5)) continue;
            s.election.jailed[i] = true;
            s.jailed[i / 256] |= 1 << (i % 256);
        }
        // No member's power, exactly one member's power (which still counts), or one more (which does not).
        if (!dice.oneIn(3)) s.election.minimum = s.election.powers[dice.roll(members)] + dice.roll(2);
        s.length = (members + 7) / 8;
        s.election.signers = dice.someBytes(s.length + 64);
    }

    function same(References.Count memory got, References.Count memory want, string memory what) internal pure {
        eq(got.signed, want.signed, string.concat(what, ": signed"));
        eq(got.total, want.total, string.concat(what, ": total"));
        eq(got.entitled, want.entitled, string.concat(what, ": entitled"));
    }

    /// jailedSeats and jailedPower do not return how many of the jailed members signed.
    function sameWithoutEntitled(References.Count memory got, References.Count memory want, string memory what)
        internal
        pure
    {
        want.entitled = 0;
        same(got, want, what);
    }

    function testFuzz_power(uint256 seed) public view {
        Sample memory s = sample(Dice(seed));
        References.Election memory e = s.election;
        (uint256 count, uint256 power) = calls.eligible(s.words, e.minimum);
        (uint256 wantCount, uint256 wantPower) = References.eligible(e.powers, e.minimum);
        eq(count, wantCount, "eligible members");
        eq(power, wantPower, "eligible power");
        (References.Count memory all, References.Count memory ofJailed) =
            calls.weigh(s.words, e.minimum, e.signers, s.length, s.jailed);
        same(all, References.countPower(e.powers, e.minimum, e.signers, References.everybody(e.powers.length)), "weigh");
        sameWithoutEntitled(
            ofJailed, References.countPower(e.powers, e.minimum, e.signers, e.jailed), "the jailed members' power"
        );
    }

    function testFuzz_seats(uint256 seed) public view {
        Dice memory dice = Dice(seed);
        Sample memory s = sample(dice);
        References.Election memory e = s.election;
        (uint256 count, uint256 power) = References.eligible(e.powers, e.minimum);
        if (count < 2 || power == 0) return; // no draw
        uint256 most = count - 1 < Committee.MAX_SEATS ? count - 1 : Committee.MAX_SEATS;
        e.seats = dice.oneIn(4) ? most : 1 + dice.roll(most);
        e.seed = bytes32(dice.any());
        (uint256[] memory owners, References.Count memory all, References.Count memory ofJailed) =
            calls.draw(e, s.words, power, s.length, s.jailed);
        uint256[] memory want = References.ownersOf(e);
        for (uint256 i = 0; i < want.length; ++i) {
            eq(owners[i], want[i], string.concat("owner of seat ", vm.toString(i)));
        }
        all.total = e.seats; // tally does not return it
        same(all, References.countSeats(want, e.signers, References.everybody(e.powers.length)), "tally");
        sameWithoutEntitled(ofJailed, References.countSeats(want, e.signers, e.jailed), "the jailed members' seats");
    }

    function testFuzz_popcount(bytes memory data, uint256 length) public view {
        length %= data.length + 1;
        bytes memory bitmap = new bytes(length);
        for (uint256 i = 0; i < length; ++i) {
            bitmap[i] = data[i];
        }
        eq(calls.popcount(data, length), References.signerCount(bitmap), "ones");
    }

    function testFuzz_seed(bytes32 randomness, uint32 setId, Electorate memory electorate, uint8 shift) public view {
        if (shift % 2 == 0) randomness >>= 190 + shift % 4; // about as long as a chain's that has none
        try calls.seedOf(randomness, setId, electorate) returns (bytes32 seed) {
            check(uint256(randomness) >= 2 ** 64, "drawn without randomness");
            eq(seed, References.seedOf(randomness, setId, electorate.slot, electorate.taskDefinitionId), "seed");
        } catch (bytes memory reason) {
            check(uint256(randomness) < 2 ** 64, "randomness refused");
            eq(keccak256(reason), keccak256(abi.encodeWithSelector(IOBLS.NoRandomness.selector, setId)), "reason");
        }
    }
}
