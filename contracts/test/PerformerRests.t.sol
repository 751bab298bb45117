// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IPerformerRests, PerformerRest, Resting} from "../src/stake/IPerformerRests.sol";
import "./Dice.sol";
import "./TaskHandler.t.sol";

abstract contract RestingNetwork is StakedNetwork {
    IPerformerRests rests;

    function deployResting(uint256 size) internal {
        deployStaked(size);
        rests = IPerformerRests(address(handler));
    }

    function restOf(uint256 operator, uint256 length) internal view returns (PerformerRest memory) {
        uint64 now_ = uint64(block.timestamp);
        return PerformerRest(operators[operator].controller, now_ + uint64(length), now_ + VALID);
    }

    function certified(PerformerRest memory rest, uint256 signers) internal view returns (Certificate memory) {
        return certifyNow(rests.restDigest(rest), firstOf(signers));
    }
}

/// Only a quorum can suspend a performer.
contract PerformerRestsTest is RestingNetwork {
    function setUp() public {
        deployResting(4);
    }

    function refused(PerformerRest memory rest, Certificate memory certificate, bytes memory reason) internal {
        vm.expectRevert(reason);
        rests.certifyRest(rest, certificate);
    }

    function test_a_quorum_suspends_a_performer_until_the_given_time() public {
        PerformerRest memory rest = restOf(3, 1 hours);
        Certificate memory certificate = certified(rest, 3);
        rests.certifyRest(rest, certificate);
        print(string.concat("gas of a rest: ", vm.toString(uint256(vm.lastCallGas().gasTotalUsed))));
        Resting[] memory now_ = rests.resting();
        check(now_.length == 1 && now_[0].operator == rest.operator && now_[0].until == rest.until, "it rests");
        check(!isJailed(3) && obls.isMember(1, operators[3].signer), "and votes");
        refused(
            rest, certificate, abi.encodeWithSelector(IPerformerRests.RestsAlready.selector, rest.operator, rest.until)
        );
        pass(1 hours - 1);
        eq(rests.resting().length, 1, "to the last second");
        pass(1);
        eq(rests.resting().length, 0, "it performs again");
        refused(rest, certificate, abi.encodeWithSelector(IPerformerRests.RestOutOfBounds.selector, rest.until));
        rest = restOf(3, 1 hours);
        rests.certifyRest(rest, certified(rest, 3));
        eq(rests.resting().length, 1, "it was no better");
    }

    function isJailed(uint256 operator) internal view returns (bool jailed) {
        (, jailed,) = obls.operatorOf(operators[operator].controller);
    }

    function test_too_few_too_late_or_too_long() public {
        PerformerRest memory rest = restOf(3, VALID + 2);
        refused(
            rest, certified(rest, 2), abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 400)
        );
        Certificate memory certificate = certified(rest, 3);
        rest.operator = operators[2].controller;
        refused(rest, certificate, abi.encodeWithSelector(IOBLS.SignatureInvalid.selector));
        rest.operator = operators[3].controller;
        pass(VALID + 1);
        refused(rest, certificate, abi.encodeWithSelector(IInternalTaskHandler.Expired.selector, rest.validUntil));
        rest = restOf(3, rests.longestRest() + 1);
        refused(rest, certified(rest, 3), abi.encodeWithSelector(IPerformerRests.RestOutOfBounds.selector, rest.until));
        eq(rests.resting().length, 0, "nobody rests");
    }
}

/// Any sequence of certified, forged, late and repeated messages, compared with a plain model.
contract PerformerRestsInvariantTest is RestingNetwork {
    uint256 constant OPERATORS = 5;

    uint256[OPERATORS] until;
    bytes[] sent;
    uint256 steps;

    function setUp() public {
        deployResting(OPERATORS);
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 40
    /// forge-config: default.invariant.depth = 60
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_only_certified_suspensions_apply() public view {
        Resting[] memory now_ = rests.resting();
        uint256 expected;
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (until[i] > block.timestamp) ++expected;
        }
        eq(now_.length, expected, "number of those who rest");
        for (uint256 i = 0; i < now_.length; ++i) {
            eq(now_[i].until, until[uint160(now_[i].operator) - 0xc0000], "end of a rest");
            for (uint256 j = 0; j < i; ++j) {
                check(now_[i].operator != now_[j].operator, "nobody rests twice");
            }
        }
    }

    function certify(uint256 seed) public {
        Dice memory dice = Dice(uint256(keccak256(abi.encode(seed, ++steps))));
        uint256 who = dice.roll(OPERATORS);
        PerformerRest memory rest = restOf(who, dice.magnitude(20));
        uint256 signers = dice.oneIn(3) ? 1 + dice.roll(OPERATORS) : OPERATORS;
        Certificate memory certificate = certified(rest, signers);
        bool forged = dice.oneIn(6);
        if (forged) ++rest.until;
        else if (signers * 3 > OPERATORS * 2) sent.push(abi.encode(rest, certificate));
        send(rest, certificate, !forged && signers * 3 > OPERATORS * 2);
    }

    function sendAgain(uint256 seed) public {
        if (sent.length == 0) return;
        Dice memory dice = Dice(uint256(keccak256(abi.encode(seed, ++steps))));
        (PerformerRest memory rest, Certificate memory certificate) =
            abi.decode(sent[dice.roll(sent.length)], (PerformerRest, Certificate));
        send(rest, certificate, true);
    }

    function wait(uint256 seed) public {
        pass(Dice(uint256(keccak256(abi.encode(seed, ++steps)))).magnitude(16));
    }

    function send(PerformerRest memory rest, Certificate memory certificate, bool sound) internal {
        uint256 who = uint160(rest.operator) - 0xc0000;
        bool expected = sound && until[who] <= block.timestamp && rest.until > block.timestamp
            && rest.until <= block.timestamp + 7 days && block.timestamp <= rest.validUntil;
        (bool ok,) = address(rests).call(abi.encodeCall(rests.certifyRest, (rest, certificate)));
        check(ok == expected, ok ? "a rest was taken" : "a rest was refused");
        if (ok) until[who] = rest.until;
    }
}
