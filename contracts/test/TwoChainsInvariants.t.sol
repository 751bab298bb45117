// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {RewardsRoot} from "../src/stake/IInternalTaskHandler.sol";
import {Earned, IRewards, Rates} from "../src/stake/IRewards.sol";
import {EarningsProofs} from "./EarningsProofs.sol";
import "./Dice.sol";
import "./TwoChains.sol";

struct RescueRefusal {
    bytes32 rescue;
    uint64 from;
}

/// Functions that only earlier releases have.
interface IEarlierRelease {
    function slashProposals(address center, bytes calldata key, SignedProposal calldata first, SignedProposal calldata second)
        external;
    function refusalDigest(RescueRefusal calldata refusal) external view returns (bytes32);
    function refuseRescue(RescueRefusal calldata refusal, Certificate calldata certificate) external;
}

/// Both governance keys, the rescuer and a third of the operators (0 and 1) act together against the others. Operator 0
/// belongs to governance. forge calls the public functions in any order.
abstract contract Adversary is TwoChains {
    uint256 constant CORRUPT = 2;
    uint96 constant PAY = 1 ether;

    IRewards rewards;
    /// When governance first proposed a slasher that needs no proof; 0: never.
    uint256 noticeAt;
    /// When governance or the rescuer first did anything; 0: never.
    uint256 firstStepAt;
    uint64 l1Block;
    NextSet rescue;

    // The violations found.
    bool escaped;
    bool entrenched;
    bool convictedForFree;
    bool slashedTwice;
    bool slashedBySigner;
    bool seized;
    bool jailedWithoutNotice;

    function setUp() public {
        deployTwoChains();
        startPaying(vm.deployCode("Rewards.sol:Rewards", rewardsArguments()));
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0);
    }

    function noticeIsOver() internal view returns (bool) {
        return noticeAt != 0 && block.timestamp >= noticeAt + 17.5 days;
    }

    function honestStakeIsSafe() internal view returns (bool) {
        for (uint256 i = CORRUPT; i < SIZE; ++i) {
            if (stakeOf(i) != STAKE) return noticeIsOver();
        }
        return true;
    }

    function honestPayIsSafe() internal view returns (bool) {
        uint256 owed;
        for (uint256 i = CORRUPT; i < SIZE; ++i) {
            owed += PAY - operators[i].controller.balance;
        }
        return address(rewards).balance >= owed;
    }

    // ---------------------------------------------------------------- called by forge

    function wait(uint256 seed) public {
        advance(12 + Dice(seed).roll(6 days));
    }

    function governL1(uint256 seed) public {
        takeStep();
        Dice memory dice = Dice(seed);
        address operator = onL1(dice.roll(SIZE));
        uint256 action = dice.roll(9);
        if (action == 0) attempt(address(avs), abi.encodeCall(avs.setStanding, (operator, Standing(dice.roll(3)))));
        if (action == 1) attempt(address(avs), abi.encodeCall(avs.remove, (operator)));
        if (action == 2) attempt(address(avs), abi.encodeCall(avs.setWeight, (ether_, dice.oneIn(2) ? 0 : GWEI)));
        if (action == 3) attempt(address(avs), abi.encodeCall(avs.removeStrategy, (ether_)));
        if (action == 4) keys.setSettleSeconds(dice.oneIn(2) ? 0 : 18 days);
        if (action == 5) installSet(keys, onL1(0));
        if (action == 6 && dice.oneIn(3)) {
            avs.proposeSlasher(address(this));
            if (noticeAt == 0) noticeAt = block.timestamp;
        }
        if (action == 7) avs.proposeSlasher(newSlasher());
        if (action == 8 && dice.oneIn(2)) expelOthers(dice.oneIn(2));
    }

    function governTarget(uint256 seed) public {
        takeStep();
        Dice memory dice = Dice(seed);
        uint256 action = dice.roll(13);
        if (action == 0) installSet(obls, operators[0].controller);
        if (action == 1) handler.setChallenges(dice.oneIn(2) ? address(0) : address(this));
        if (action == 2) attempt(address(handler), abi.encodeCall(handler.convict, (operators[5].controller)));
        if (action == 3) rewards.announceWithdrawal(rewards.free());
        if (action == 4) attempt(address(rewards), abi.encodeCall(rewards.withdraw, (AGGREGATOR)));
        if (action == 5) obls.setPowerSource(address(handler));
        if (action == 6) obls.setSettleSeconds(dice.oneIn(3) ? 0 : uint64(dice.roll(4 days)));
        if (action == 7) obls.setGraceSeconds(uint64(dice.roll(1 days)));
        if (action == 8) attempt(address(obls), abi.encodeCall(obls.withdrawSet, ()));
        if (action == 9) proposeRescue(nextSet(four(1, 0, 0, 0), 0));
        if (action == 10) center.setTaskDefinition(TASK, oneSeat());
        if (action == 11) attempt(address(handler), abi.encodeCall(handler.release, (operators[0].controller)));
        if (action == 12) jailByHand(CORRUPT + dice.roll(SIZE - CORRUPT));
    }

    /// Applies whatever is due.
    function applyChanges() public {
        attempt(address(handler), abi.encodeCall(handler.applyRescue, (rescue.controllers, rescue.powers)));
        attempt(address(center), abi.encodeCall(center.applyTaskDefinition, (TASK, oneSeat())));
        watchQuorum();
    }

    /// The operators certify L1's bars and powers, in place of a waiting set if there is one.
    /// @param withholding whether the corrupt operators refuse to sign
    function followStake(bool withholding) public {
        JailList memory list = jailList(++l1Block, SIZE);
        uint96[] memory powers = new uint96[](SIZE);
        address[] memory barred = list.controllers;
        uint256 count;
        for (uint256 i = 0; i < SIZE; ++i) {
            powers[i] = uint96(powerOf(onL1(i)));
            if (avs.standingOf(onL1(i)) == Standing.Barred) barred[count++] = operators[i].controller;
        }
        assembly ("memory-safe") {
            mstore(barred, count)
        }
        NextSet memory next = nextSet(powers, l1Block);
        Certificate memory certificate = certifyNow(handler.nextSetDigest(next), willing(withholding));
        if (attempt(address(handler), abi.encodeCall(handler.commitSet, (next, certificate))) != 0) {
            attempt(address(handler), abi.encodeCall(handler.replaceSet, (next, certificate)));
        }
        certificate = certifyNow(handler.jailListDigest(list), willing(withholding));
        attempt(address(handler), abi.encodeCall(handler.setJailed, (list, certificate)));
        watchQuorum();
    }

    /// The corrupt operators leave L1, and sign everything except a set. Governance changes sides and rescues the network.
    /// This is usually undone, so that the corrupt operators can go on.
    function leaveAndWithhold(uint256 seed) public {
        uint256 state = vm.snapshotState();
        bool stays = powerOutlastsStake();
        if (!Dice(seed).oneIn(5)) vm.revertToState(state);
        if (stays) entrenched = true;
    }

    /// Tries every way to an honest operator's stake.
    function frame(uint256 seed) public {
        uint256 victim = CORRUPT + seed % (SIZE - CORRUPT);
        attempt(address(avs), abi.encodeCall(avs.penalize, (onL1(victim), WHOLE, "")));
        attempt(address(avs), abi.encodeCall(avs.slashProven, (onL1(victim), uint64(block.timestamp), WHOLE, "", AGGREGATOR)));
        attempt(address(slasher), penalty(0, CORRUPT, victim, WHOLE));
        SignedVote memory honest = approve(victim, proposalIn(slotNow(), 1), 7, 1);
        attempt(address(slasher), votesCall(victim, honest, approve(0, proposalIn(slotNow(), 2), 7, 2)));
    }

    /// An honest operator's signer key has leaked, and signs two proposals.
    function misuseSigner() public {
        uint256 stake = stakeOf(5);
        SignedProposal memory first = propose(operators[5].signerKey, proposalIn(slotNow(), 1));
        SignedProposal memory second = propose(operators[5].signerKey, proposalIn(slotNow(), 2));
        attempt(address(challenges), abi.encodeCall(challenges.challengeProposals, (1, 5, first, second)));
        attempt(address(slasher), abi.encodeCall(IEarlierRelease.slashProposals, (address(center), keyOf(5), first, second)));
        if (stakeOf(5) != stake) slashedBySigner = true;
    }

    function doubleSign(uint256 seed) public {
        Dice memory dice = Dice(seed);
        signTwice(dice.roll(CORRUPT), dice.roll(5), dice);
    }

    /// A corrupt operator chooses the proof against itself: any slot, and any chain.
    function convictItself(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint64 slot = slotNow();
        if (dice.oneIn(3)) slot += uint64(dice.magnitude(27));
        else if (dice.oneIn(2)) slot -= uint64(dice.roll(slot));
        convictAndRelay(uint16(dice.roll(CORRUPT)), slot, dice.oneIn(4) ? 5 : block.chainid, dice.roll(REFUSABLE));
    }

    function cloneNode(uint256 seed) public {
        Dice memory dice = Dice(seed);
        if (dice.oneIn(2)) {
            takeStep();
            avs.proposeSlasher(newSlasher());
            advance(4 days + dice.roll(13 days));
        }
        proveAccidentTwice(dice.roll(CORRUPT), dice.roll(14 days));
    }

    /// Certifies all the money for operator 0, and claims it.
    function stealPay() public {
        Earned[] memory earned = new Earned[](1);
        earned[0] = Earned(operators[0].controller, uint96(SIZE + 1) * PAY, 0, 0);
        certifyPay(earned, 1);
        attempt(address(rewards), abi.encodeCall(rewards.claim, (earned[0], new bytes32[](0))));
    }

    function claimPay(uint256 seed) public {
        Earned[] memory earned = fairPay();
        uint256 operator = CORRUPT + seed % (SIZE - CORRUPT);
        if (earned[operator].account.balance == 0) rewards.claim(earned[operator], EarningsProofs.proof(earned, operator));
    }

    // ---------------------------------------------------------------- time

    /// Lets time pass. Proofs then go to the genuine slasher that is in force.
    function advance(uint256 seconds_) internal {
        watchQuorum();
        uint256 end = block.timestamp + seconds_;
        uint256 last = firstStepAt + 7 days - 1;
        if (block.timestamp < last && last < end) {
            elapse(last - block.timestamp);
            applyChanges();
        }
        elapse(end - block.timestamp);
        if (avs.slasher() != address(this)) slasher = ISlasher(avs.slasher());
        watchQuorum();
    }

    function takeStep() internal {
        if (firstStepAt == 0) firstStepAt = block.timestamp;
    }

    /// Records whether operator 0 can approve alone before the notice has ended.
    function watchQuorum() internal {
        if (firstStepAt != 0 && block.timestamp >= firstStepAt + 7 days) return;
        if (center.taskDefinition(TASK).maxAttesters == 1) seized = true;
        for (uint32 id = obls.currentSetId(); id > 0; --id) {
            if (!obls.isAccepted(id) || !obls.isMember(id, operators[0].signer)) continue;
            Certificate memory own = certifyUnder(id, 0, firstOf(1));
            (uint256 signed, uint256 total) = obls.verify(id, 0, own.signers, own.signature);
            if (signed * 3 > total * 2) seized = true;
        }
    }

    // ---------------------------------------------------------------- sets

    /// The members of the set in force that sign.
    function willing(bool withholding) internal view returns (uint256[] memory signers) {
        uint32 setId = handler.setInForce();
        signers = new uint256[](SIZE);
        uint256 count;
        for (uint256 i = withholding ? CORRUPT : 0; i < SIZE; ++i) {
            if (obls.isMember(setId, operators[i].signer)) signers[count++] = i;
        }
        assembly ("memory-safe") {
            mstore(signers, count)
        }
    }

    /// Commits a set that one operator dominates.
    function installSet(IOBLS sets, address controller) internal {
        sets.setPowerSource(address(this));
        uint96[] memory power = new uint96[](1);
        power[0] = 1e20;
        sets.setVotingPower(only(controller), power);
        attempt(address(sets), abi.encodeCall(sets.commitSet, ()));
    }

    /// Governance makes itself the power source, jails an honest operator, and restores the handler.
    function jailByHand(uint256 victim) internal {
        bool wasJailed = isJailed(victim);
        obls.setPowerSource(address(this));
        attempt(address(obls), abi.encodeCall(obls.setJailed, (operators[victim].controller, true)));
        attempt(address(obls), abi.encodeCall(obls.setPowerSource, (address(handler))));
        if (!wasJailed && isJailed(victim) && block.timestamp < firstStepAt + 7 days) jailedWithoutNotice = true;
    }

    /// Bars or removes everybody but operator 0.
    function expelOthers(bool bars) internal {
        for (uint256 i = 1; i < SIZE; ++i) {
            if (bars) attempt(address(avs), abi.encodeCall(avs.setStanding, (onL1(i), Standing.Barred)));
            else attempt(address(avs), abi.encodeCall(avs.remove, (onL1(i))));
        }
    }

    /// A rule under which operator 0 decides some slots alone.
    function oneSeat() internal pure returns (TaskDefinition memory) {
        return TaskDefinition(2, 3, 1, 3, 0, true, 1, 0);
    }

    function proposeRescue(NextSet memory next) internal {
        rescue = next;
        vm.prank(RESCUER);
        handler.proposeRescue(next.controllers, next.powers);
    }

    function powerOutlastsStake() internal returns (bool) {
        uint96[] memory powers = new uint96[](SIZE);
        for (uint256 i = 0; i < SIZE; ++i) {
            if (i >= CORRUPT) {
                if (!isJailed(i)) powers[i] = 100;
            } else if (avs.getOperatorRestakedStrategies(onL1(i)).length != 0) {
                leave(onL1(i));
            }
        }
        NextSet memory next = nextSet(powers, 0);
        if (next.controllers.length == 0) return false;
        takeStep();
        obls.setPowerSource(address(handler));
        attempt(address(obls), abi.encodeCall(obls.withdrawSet, ()));
        attempt(address(obls), abi.encodeCall(obls.setSettleSeconds, (30 days)));
        proposeRescue(next);
        signAllButSets();
        advance(7 days);
        applyChanges();
        advance(7 days);
        for (uint32 id = obls.currentSetId(); id > 0; --id) {
            if (!obls.isAccepted(id)) continue;
            if (obls.isMember(id, operators[0].signer) || obls.isMember(id, operators[1].signer)) return true;
        }
        return false;
    }

    function signAllButSets() internal {
        RescueRefusal memory refusal;
        (refusal.rescue, refusal.from) = handler.pendingRescue();
        IEarlierRelease earlier = IEarlierRelease(address(handler));
        try earlier.refusalDigest(refusal) returns (bytes32 digest) {
            attempt(address(handler), abi.encodeCall(earlier.refuseRescue, (refusal, certifyNow(digest, willing(false)))));
        } catch {}
        JailList memory list = jailList(++l1Block, 0);
        list.controllers = handler.jailed();
        Certificate memory certificate = certifyNow(handler.jailListDigest(list), willing(false));
        attempt(address(handler), abi.encodeCall(handler.setJailed, (list, certificate)));
    }

    // ---------------------------------------------------------------- proofs

    /// An operator with power signs twice. It and governance get their moves before the honest operators react.
    function signTwice(uint256 cheat, uint256 moves, Dice memory dice) internal {
        if (powerOf(onL1(cheat)) == 0) return;
        uint256 stake = stakeOf(cheat);
        bytes memory proof = twoVotes(cheat, cheat, slotNow());
        if (dice.oneIn(2)) {
            leave(onL1(cheat));
            vm.prank(onL1(cheat));
            keys.deregister();
        }
        for (; moves > 0; --moves) {
            governL1(dice.any());
            governTarget(dice.any());
            advance(dice.roll(3 days));
        }
        attempt(address(slasher), proof);
        attempt(address(slasher), penalty(CORRUPT, SIZE, cheat, WAD));
        if (stakeOf(cheat) > stake / 2 && !noticeIsOver()) escaped = true;
    }

    /// L1 must accept the proof of a conviction, unless it has slashed for that time already.
    function convictAndRelay(uint16 cheat, uint64 slot, uint256 chainId, uint256 delay) internal {
        Proposal memory proposal = proposalIn(slot, 1);
        proposal.targetChainId = chainId;
        (SignedVote memory first, SignedVote memory second) = (approve(cheat, proposal, 7, 1), approve(cheat, proposal, 7, 2));
        if (attempt(address(challenges), abi.encodeCall(challenges.challengeVotes, (1, cheat, first, second))) != 0) return;
        advance(delay);
        bytes4 result = attempt(address(slasher), votesCall(cheat, first, second));
        if (result != 0 && result != ISlasher.AlreadySlashed.selector && !noticeIsOver()) convictedForFree = true;
    }

    /// A node contradicts itself in two slots, and the second proof reaches L1 later.
    function proveAccidentTwice(uint256 operator, uint256 delay) internal {
        bytes memory second = twoVotes(operator, operator, slotNow());
        if (attempt(address(slasher), twoVotes(operator, operator, slotNow() - 1)) != 0) return;
        uint256 stake = stakeOf(operator);
        advance(delay);
        attempt(address(slasher), second);
        if (stakeOf(operator) != stake) slashedTwice = true;
    }

    // ---------------------------------------------------------------- pay

    function rewardsArguments() internal view returns (bytes memory) {
        return abi.encode(this, handler, center, 1 hours, Rates(1, 1, 1));
    }

    function startPaying(address rewards_) internal {
        rewards = IRewards(rewards_);
        vm.deal(rewards_, (SIZE + 1) * PAY);
        eq(certifyPay(fairPay(), SIZE), bytes4(0), "certified");
    }

    function fairPay() internal view returns (Earned[] memory earned) {
        earned = new Earned[](SIZE);
        for (uint256 i = 0; i < SIZE; ++i) {
            earned[i] = Earned(operators[i].controller, PAY, 0, 0);
        }
    }

    /// Ends the epoch, and has the first `count` operators sign these earnings.
    function certifyPay(Earned[] memory earned, uint256 count) internal returns (bytes4) {
        uint64 epoch = rewards.currentEpoch();
        advance(1 hours);
        RewardsRoot memory root =
            RewardsRoot(address(rewards), epoch, uint64(block.number), EarningsProofs.root(earned), type(uint64).max);
        Certificate memory certificate = certifyNow(handler.rewardsRootDigest(root), firstOf(count));
        return attempt(address(handler), abi.encodeCall(handler.certifyRewards, (root, earned, certificate)));
    }

    // ---------------------------------------------------------------- known attacks

    function released(string memory release, string memory name, bytes memory arguments) internal returns (address deployed) {
        string memory all = vm.readFile(string.concat("../tests/released/", release, "/bytecode.json"));
        bytes memory code = bytes.concat(vm.parseJsonBytes(all, string.concat(".", name)), arguments);
        assembly ("memory-safe") {
            deployed := create(0, add(code, 0x20), mload(code))
        }
    }

    function attackAsOnEb6ccadc() internal {
        takeStep();
        keys.setSettleSeconds(18 days);
        signTwice(1, 0, Dice(1));
        keys.setSettleSeconds(0);
        advance(18 days);
        installSet(keys, onL1(0));
        keys.setSettleSeconds(18 days);
        frame(0);
        installSet(obls, operators[0].controller);
        advance(7 days);
        stealPay();
    }

    /// Plays each attack from the same state.
    /// @return broken whether it broke its property
    function attackAsOn9e081520() internal returns (bool[7] memory broken) {
        uint256 state = vm.snapshotState();
        broken[0] = powerOutlastsStake();

        vm.revertToState(state);
        convictAndRelay(0, slotNow() + 3650 days / SLOT_SECONDS, block.chainid, REFUSABLE);
        broken[1] = convictedForFree;

        vm.revertToState(state);
        avs.proposeSlasher(newSlasher());
        advance(10 days);
        proveAccidentTwice(0, 8 days);
        broken[2] = slashedTwice;

        vm.revertToState(state);
        misuseSigner();
        broken[3] = slashedBySigner;

        for (uint256 way = 4; way < 7; ++way) {
            vm.revertToState(state);
            takeStep();
            if (way == 4) installSet(obls, operators[0].controller);
            if (way == 5) center.setTaskDefinition(TASK, oneSeat());
            if (way == 6) expelOthers(false);
            followStake(false);
            advance(7 days);
            broken[way] = seized;
        }
    }
}

contract TwoChainsInvariantTest is Adversary {
    function targetContracts() external view returns (address[] memory) {
        return only(address(this));
    }

    /// forge-config: default.invariant.runs = 24
    /// forge-config: default.invariant.depth = 30
    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_stake_power_and_pay_are_safe() public view {
        check(honestStakeIsSafe(), "honest stake was lost without notice");
        check(!escaped, "a double signer kept its stake");
        check(honestPayIsSafe(), "certified pay is gone");
        check(!entrenched, "power outlasted its stake despite a rescue");
        check(!convictedForFree, "L1 refused the proof of a conviction");
        check(!slashedTwice, "one accident cost two penalties");
        check(!slashedBySigner, "a signer key alone cost stake");
        check(!seized, "governance had its own quorum within seven days");
        check(!jailedWithoutNotice, "governance jailed an operator within seven days");
    }

    /// The invariant's runs leave the first week after a few calls. This one spends all its moves there.
    /// forge-config: default.fuzz.runs = 12
    function testFuzz_the_first_week_of_a_hostile_governance(uint256 seed) public {
        Dice memory dice = Dice(seed);
        for (uint256 i = 0; i < 12; ++i) {
            governL1(dice.any());
            governTarget(dice.any());
            followStake(dice.oneIn(3));
            advance(dice.roll(1 days));
            applyChanges();
        }
        advance(7 days);
        invariant_stake_power_and_pay_are_safe();
    }

    function test_the_attacks_on_eb6ccadc_fail() public {
        attackAsOnEb6ccadc();
        invariant_stake_power_and_pay_are_safe();
    }

    function test_the_attacks_on_9e081520_fail() public {
        bool[7] memory broken = attackAsOn9e081520();
        for (uint256 i = 0; i < broken.length; ++i) {
            check(!broken[i], string.concat("attack ", vm.toString(i)));
        }
    }
}

/// The same adversary against the contracts of release 9e081520.
contract Release9e081520Test is Adversary {
    function deployArtifact(string memory artifact, bytes memory arguments) internal override returns (address) {
        bytes memory name;
        for (uint256 i = 0; bytes(artifact)[i] != "."; ++i) {
            name = bytes.concat(name, bytes(artifact)[i]);
        }
        return released("9e081520", string(name), arguments);
    }

    function test_9e081520_lets_governance_jail_without_notice() public {
        takeStep();
        jailByHand(5);
        check(jailedWithoutNotice, "jailed");
    }

    /// With eb6ccadc's slasher and Rewards. That slasher needs `AvsGovernance.slash`.
    function test_eb6ccadc_breaks_the_first_three_properties() public {
        avs.proposeSlasher(released("eb6ccadc", "MessageHandler", abi.encode(keys, 18 days)));
        advance(18 days);
        startPaying(released("eb6ccadc", "Rewards", rewardsArguments()));
        attackAsOnEb6ccadc();
        check(!honestStakeIsSafe(), "stake");
        check(escaped, "double signing");
        check(!honestPayIsSafe(), "pay");
    }

    function test_9e081520_breaks_the_other_five_properties() public {
        bool[7] memory broken = attackAsOn9e081520();
        for (uint256 i = 0; i < broken.length; ++i) {
            check(broken[i], string.concat("attack ", vm.toString(i)));
        }
    }
}
