// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {RewardsRoot} from "../src/stake/IInternalTaskHandler.sol";
import {Earned, IRewards, Rates} from "../src/stake/IRewards.sol";
import {EarningsProofs} from "./EarningsProofs.sol";
import "./Dice.sol";
import "./TwoChains.sol";

/// Both governance keys and a third of the operators (0 and 1) act together against the others. forge calls the public
/// functions in any order. The tests show that the same checks fail with the slasher and Rewards of release eb6ccadc.
contract TwoChainsInvariantTest is TwoChains {
    uint256 constant CORRUPT = 2;
    uint96 constant PAY = 1 ether;

    IRewards rewards;
    /// When governance first proposed another slasher; 0: never.
    uint256 noticeAt;
    bool escaped;

    function setUp() public {
        deployTwoChains();
        startPaying(vm.deployCode("Rewards.sol:Rewards", rewardsArguments()));
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0);
    }

    function targetContracts() external view returns (address[] memory) {
        return only(address(this));
    }

    /// forge-config: default.invariant.runs = 24
    /// forge-config: default.invariant.depth = 30
    /// forge-config: default.invariant.fail-on-revert = true
    function invariant_stake_and_pay_are_safe() public view {
        check(honestStakeIsSafe(), "honest stake was lost without notice");
        check(!escaped, "a double signer kept its stake");
        check(honestPayIsSafe(), "certified pay is gone");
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
        elapse(12 + Dice(seed).roll(6 days));
    }

    function governL1(uint256 seed) public {
        Dice memory dice = Dice(seed);
        address operator = onL1(dice.roll(SIZE));
        uint256 action = dice.roll(7);
        if (action == 0) attempt(address(avs), abi.encodeCall(avs.setStanding, (operator, Standing(dice.roll(3)))));
        if (action == 1) attempt(address(avs), abi.encodeCall(avs.remove, (operator)));
        if (action == 2) avs.setWeight(ether_, dice.oneIn(2) ? 0 : GWEI);
        if (action == 3) attempt(address(avs), abi.encodeCall(avs.removeStrategy, (ether_)));
        if (action == 4) keys.setSettleSeconds(dice.oneIn(2) ? 0 : 18 days);
        if (action == 5) installSet(keys, onL1(0));
        if (action == 6 && dice.oneIn(3)) {
            avs.proposeSlasher(address(this));
            if (noticeAt == 0) noticeAt = block.timestamp;
        }
    }

    function governTarget(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 action = dice.roll(5);
        if (action == 0) installSet(obls, operators[0].controller);
        if (action == 1) handler.setChallenges(dice.oneIn(2) ? address(0) : address(this));
        if (action == 2) attempt(address(handler), abi.encodeCall(handler.convict, (operators[5].controller)));
        if (action == 3) rewards.announceWithdrawal(rewards.free());
        if (action == 4) attempt(address(rewards), abi.encodeCall(rewards.withdraw, (AGGREGATOR)));
    }

    /// Tries every way to an honest operator's stake.
    function frame(uint256 seed) public {
        uint256 victim = CORRUPT + seed % (SIZE - CORRUPT);
        attempt(address(avs), abi.encodeCall(avs.slash, (onL1(victim), WHOLE, "")));
        attempt(address(slasher), penalty(0, CORRUPT, victim, WHOLE));
        attempt(address(slasher), twoProposals(0, victim, slotNow()));
        SignedVote memory honest = approve(victim, proposalIn(slotNow(), 1), 7, 1);
        attempt(address(slasher), votesCall(victim, honest, approve(0, proposalIn(slotNow(), 2), 7, 2)));
    }

    /// An operator with power signs twice. It and governance get their moves before the honest operators react.
    function doubleSign(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 cheat = dice.roll(CORRUPT);
        if (powerOf(onL1(cheat)) == 0) return;
        uint256 stake = stakeOf(cheat);
        bytes memory proof = dice.oneIn(2) ? twoVotes(cheat, cheat, slotNow()) : twoProposals(cheat, cheat, slotNow());
        if (dice.oneIn(2)) {
            leave(onL1(cheat));
            vm.prank(onL1(cheat));
            keys.deregister();
        }
        for (uint256 moves = dice.roll(5); moves > 0; --moves) {
            governL1(dice.any());
            governTarget(dice.any());
            elapse(dice.roll(3 days));
        }
        attempt(address(slasher), proof);
        attempt(address(slasher), penalty(CORRUPT, SIZE, cheat, WAD));
        if (stakeOf(cheat) > stake / 2 && !noticeIsOver()) escaped = true;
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

    // ---------------------------------------------------------------- steps

    /// Commits a set that one operator dominates.
    function installSet(IOBLS sets, address controller) internal {
        sets.setPowerSource(address(this));
        uint96[] memory power = new uint96[](1);
        power[0] = 1e20;
        sets.setVotingPower(only(controller), power);
        attempt(address(sets), abi.encodeCall(sets.commitSet, ()));
    }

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
        elapse(1 hours);
        RewardsRoot memory root =
            RewardsRoot(address(rewards), epoch, uint64(block.number), EarningsProofs.root(earned), type(uint64).max);
        uint256[] memory signers = new uint256[](count);
        for (uint256 i = 0; i < count; ++i) {
            signers[i] = i;
        }
        Certificate memory certificate = certifyNow(handler.rewardsRootDigest(root), signers);
        return attempt(address(handler), abi.encodeCall(handler.certifyRewards, (root, earned, certificate)));
    }

    // ---------------------------------------------------------------- the same adversary against eb6ccadc

    function released(string memory name, bytes memory arguments) internal returns (address deployed) {
        string memory all = vm.readFile("../tests/released/eb6ccadc/bytecode.json");
        bytes memory code = bytes.concat(vm.parseJsonBytes(all, string.concat(".", name)), arguments);
        assembly {
            deployed := create(0, add(code, 0x20), mload(code))
        }
    }

    function playKnownAttacks() internal {
        keys.setSettleSeconds(18 days);
        doubleSign(1);
        keys.setSettleSeconds(0);
        elapse(18 days);
        installSet(keys, onL1(stakeOf(0) == STAKE && powerOf(onL1(0)) != 0 ? 0 : 1));
        keys.setSettleSeconds(18 days);
        frame(0);
        installSet(obls, operators[0].controller);
        stealPay();
    }

    function test_the_known_attacks_fail() public {
        playKnownAttacks();
        invariant_stake_and_pay_are_safe();
    }

    function test_eb6ccadc_breaks_all_three_properties() public {
        slasher = ISlasher(released("MessageHandler", abi.encode(keys, 18 days)));
        avs.proposeSlasher(address(slasher));
        elapse(18 days);
        startPaying(released("Rewards", rewardsArguments()));
        playKnownAttacks();
        check(!honestStakeIsSafe(), "stake");
        check(escaped, "double signing");
        check(!honestPayIsSafe(), "pay");
    }
}
