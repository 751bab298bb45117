// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Dice.sol";
import "./TaskHandler.t.sol";

/// The handler under any sequence of certified, forged, late and repeated messages, with operators that leave, pause
/// and are jailed, and governance that withdraws sets. Each transaction's outcome is compared with a plain model, which
/// was written from docs/contracts.md.
contract StakeInvariantTest is StakedNetwork {
    uint256 constant OPERATORS = 6;

    /// A set as the model knows it; operators by number.
    struct SetModel {
        uint256 from;
        bool withdrawn;
        uint256[OPERATORS] powers;
    }

    SetModel[] sets; // by id, from 1 on
    bool[OPERATORS] registered;
    bool[OPERATORS] paused;
    bool[OPERATORS] isJailed;
    uint64 lastOfSet;
    uint64 lastOfList;
    /// Messages that were sent before, with their certificates.
    bytes[] sent;
    uint256 steps;

    function setUp() public {
        deployStaked(OPERATORS);
        sets.push();
        SetModel storage first = sets.push();
        for (uint256 i = 0; i < OPERATORS; ++i) {
            (registered[i], first.powers[i]) = (true, 100);
        }
    }

    /// Tells forge to call the functions of this contract.
    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 60
    /// forge-config: default.invariant.depth = 50
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_power_is_certified_stake() public view {
        eq(obls.currentSetId(), sets.length - 1, "sets");
        eq(handler.setInForce(), inForce(), "the set in force");
        (uint64 ofSet, uint64 ofList) = handler.lastBlocks();
        check(ofSet == lastOfSet && ofList == lastOfList, "blocks only grow");
        Member[] memory members = obls.membersOf(obls.currentSetId());
        uint256[OPERATORS] memory powers;
        for (uint256 i = 0; i < members.length; ++i) {
            powers[uint160(members[i].controller) - 0xc0000] = members[i].power;
        }
        for (uint256 i = 0; i < OPERATORS; ++i) {
            eq(powers[i], sets[sets.length - 1].powers[i], "power");
        }
    }

    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    // ---------------------------------------------------------------- called by forge

    /// A next set, mostly right, with the signatures of some operators.
    function sendSet(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint96[] memory powers = new uint96[](OPERATORS);
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (!dice.oneIn(5)) powers[i] = uint96(dice.magnitude(80));
        }
        NextSet memory next = nextSet(powers, uint64(lastOfSet + dice.roll(4)));
        if (dice.oneIn(8)) next.setId = uint32(dice.roll(sets.length + 2));
        uint256[] memory signers = pick(dice);
        uint32 signedUnder = uint32(dice.oneIn(8) ? 1 + dice.roll(sets.length - 1) : inForce());
        Certificate memory certificate = certifyUnder(signedUnder, handler.nextSetDigest(next), signers);
        bool forged = dice.oneIn(8);
        if (forged) next.l1BlockHash = bytes32(dice.any());
        // Where the signers have the same indices in both sets, it is a certificate of both.
        bool sound = !forged && allIn(signers, inForce())
            && keccak256(certificate.signers) == keccak256(bitmapOf(inForce(), signers));
        if (!forged) sent.push(abi.encode(next, certificate));
        deliver(next, certificate, sound && reaches(signers));
    }

    /// Everything that was sent before is refused for ever, unless it was refused only because it came too early.
    function sendAgain(uint256 seed) public {
        if (sent.length == 0) return;
        (NextSet memory next, Certificate memory certificate) =
            abi.decode(sent[diceOf(seed).roll(sent.length)], (NextSet, Certificate));
        if (next.setId == sets.length && next.l1Block > lastOfSet) return;
        deliver(next, certificate, false);
    }

    function sendJailList(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        bool[OPERATORS] memory chosen;
        uint256 size;
        for (uint256 i = 0; i < OPERATORS; ++i) {
            chosen[i] = dice.oneIn(5);
            if (chosen[i]) ++size;
        }
        JailList memory list = jailList(uint64(lastOfList + dice.roll(4)), size);
        size = 0;
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (chosen[i]) list.controllers[size++] = operators[i].controller;
        }
        uint256[] memory signers = pick(dice);
        Certificate memory certificate = certifyNow(handler.jailListDigest(list), signers);
        bool expected = list.l1Block > lastOfList && allIn(signers, inForce()) && reaches(signers);
        (bool ok,) = address(handler).call(abi.encodeCall(handler.setJailed, (list, certificate)));
        check(ok == expected, ok ? "a jail list was taken" : "a jail list was refused");
        if (ok) (lastOfList, isJailed) = (list.l1Block, chosen);
    }

    /// Operators pause, go on or leave; governance withdraws a set; time passes.
    function live(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint256 i = dice.roll(OPERATORS);
        uint256 what = dice.roll(8);
        if (what == 0 && registered[i]) {
            vm.prank(operators[i].controller);
            obls.deregister();
            registered[i] = false;
        } else if (what == 1 && registered[i]) {
            paused[i] = !paused[i];
            vm.prank(operators[i].signer);
            obls.setActive(!paused[i]);
        } else if (what == 2 && sets[sets.length - 1].from > block.timestamp && !sets[sets.length - 1].withdrawn) {
            obls.withdrawSet();
            sets[sets.length - 1].withdrawn = true;
        } else {
            pass(dice.roll(SETTLE));
        }
    }

    // ---------------------------------------------------------------- the model

    function deliver(NextSet memory next, Certificate memory certificate, bool certified) internal {
        SetModel memory set;
        uint256 size;
        for (uint256 j = 0; j < next.controllers.length; ++j) {
            uint256 i = uint160(next.controllers[j]) - 0xc0000;
            if (!registered[i] || paused[i] || isJailed[i]) continue;
            set.powers[i] = next.powers[j];
            ++size;
        }
        bool expected = certified && next.setId == sets.length && next.l1Block > lastOfSet && size != 0 && isSettled()
            && block.timestamp <= next.validUntil;
        (bool ok,) = address(handler).call(abi.encodeCall(handler.commitSet, (next, certificate)));
        check(ok == expected, ok ? "a set was taken" : "a set was refused");
        if (!ok) return;
        set.from = block.timestamp + SETTLE;
        sets.push(set);
        lastOfSet = next.l1Block;
    }

    function inForce() internal view returns (uint32 id) {
        id = uint32(sets.length - 1);
        while (sets[id].withdrawn || sets[id].from > block.timestamp) {
            --id;
        }
    }

    /// Whether no set waits.
    function isSettled() internal view returns (bool) {
        for (uint256 id = 1; id < sets.length; ++id) {
            if (!sets[id].withdrawn && sets[id].from > block.timestamp) return false;
        }
        return true;
    }

    /// More than two thirds of the set in force; jailed members do not sign, and leave the total, up to a third.
    function reaches(uint256[] memory signers) internal view returns (bool) {
        uint256[OPERATORS] memory powers = sets[inForce()].powers;
        (uint256 total, uint256 lost, uint256 signed) = (0, 0, 0);
        for (uint256 i = 0; i < OPERATORS; ++i) {
            total += powers[i];
            if (isJailed[i]) lost += powers[i];
        }
        for (uint256 i = 0; i < signers.length; ++i) {
            if (!isJailed[signers[i]]) signed += powers[signers[i]];
        }
        total -= lost < total / 3 ? lost : total / 3;
        return signed * 3 > total * 2;
    }

    function allIn(uint256[] memory signers, uint32 id) internal view returns (bool) {
        for (uint256 i = 0; i < signers.length; ++i) {
            if (sets[id].powers[signers[i]] == 0) return false;
        }
        return signers.length != 0;
    }

    /// Usually nearly all operators, so that many sets are certified.
    function pick(Dice memory dice) internal view returns (uint256[] memory signers) {
        uint256 most = dice.oneIn(3) ? 2 : 12;
        uint256 size;
        signers = new uint256[](OPERATORS);
        for (uint256 i = 0; i < OPERATORS; ++i) {
            bool strange = sets[inForce()].powers[i] == 0;
            if (strange ? dice.oneIn(20) : !dice.oneIn(most)) signers[size++] = i;
        }
        assembly ("memory-safe") {
            mstore(signers, size)
        }
    }
}
