// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Earned, IRewards, Rates} from "../src/stake/IRewards.sol";
import {EarningsProofs} from "./EarningsProofs.sol";
import "./Dice.sol";
import "./Vm.sol";

/// The treasury under any sequence of epochs, claims with old and new proofs, forged claims, withdrawals and lapses.
/// Each account's payments are compared with a plain model. This contract is governance and the handler.
contract RewardsInvariantTest {
    uint256 constant ACCOUNTS = 7;
    uint32 constant EPOCH = 1 days;

    IRewards rewards;
    uint256 steps;
    uint64 lastBlock = 1_000;
    uint256 funded;
    uint256 withdrawn;
    uint256[ACCOUNTS] performed;
    uint256[ACCOUNTS] attested;
    uint256[ACCOUNTS] paid;
    uint256[ACCOUNTS] lapsed;
    /// All certified epochs.
    bytes[] epochs;

    function setUp() public {
        vm.deal(address(this), 1e36);
        Rates memory most = Rates(1, 1, 1);
        rewards = IRewards(
            vm.deployCode("Rewards.sol:Rewards", abi.encode(address(this), address(this), address(1), EPOCH, most))
        );
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 60
    /// forge-config: default.invariant.depth = 60
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_nobody_is_paid_more_than_certified_and_funded() public view {
        uint256 out = withdrawn;
        uint256 owed;
        for (uint256 i = 0; i < ACCOUNTS; ++i) {
            eq(account(i).balance, paid[i], "balance");
            uint256 certified = certifiedOf(i);
            check(paid[i] + lapsed[i] <= certified, "more than was certified");
            owed += certified - paid[i] - lapsed[i];
            out += paid[i];
        }
        check(out <= funded, "more than was funded");
        eq(address(rewards).balance, funded - out, "what is left");
        eq(rewards.free(), funded - out - owed, "what is free");
    }

    function account(uint256 i) internal pure returns (address) {
        return address(uint160(0xacc0000 + i));
    }

    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    function sum(Earned memory one) internal pure returns (uint256) {
        return uint256(one.asPerformer) + one.asAttester + one.asAggregator;
    }

    function certifiedOf(uint256 i) internal view returns (uint256) {
        if (epochs.length == 0) return 0;
        return sum(abi.decode(epochs[epochs.length - 1], (Earned[]))[i]);
    }

    // ---------------------------------------------------------------- called by forge

    function fund(uint256 seed) public {
        uint256 amount = diceOf(seed).magnitude(70);
        (bool ok,) = address(rewards).call{value: amount}("");
        check(ok, "funded");
        funded += amount;
    }

    /// The earnings of some epochs, which may be more than there is.
    function certify(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint64 epoch = rewards.currentEpoch() + uint64(dice.roll(3));
        vm.warp(rewards.epochEnd(epoch) + dice.roll(EPOCH));
        Earned[] memory earned = new Earned[](ACCOUNTS);
        uint256[ACCOUNTS] memory more;
        uint256 owed;
        for (uint256 i = 0; i < ACCOUNTS; ++i) {
            more[i] = dice.oneIn(3) ? 0 : dice.magnitude(64);
            earned[i] = Earned(account(i), uint96(performed[i] + more[i]), uint96(attested[i] + 2 * more[i]), 0);
            owed += sum(earned[i]) - paid[i] - lapsed[i];
        }
        bool payable_ = owed <= address(rewards).balance;
        bytes32 root = EarningsProofs.root(earned);
        (bool ok,) = address(rewards).call(abi.encodeCall(IRewards.certify, (epoch, ++lastBlock, root, earned)));
        check(ok == payable_, ok ? "a root that cannot be paid" : "a root was refused");
        if (!ok) return;
        epochs.push(abi.encode(earned));
        for (uint256 i = 0; i < ACCOUNTS; ++i) {
            (performed[i], attested[i]) = (performed[i] + more[i], attested[i] + 2 * more[i]);
        }
    }

    /// A claim under any certified root, now and then with a changed leaf or another's proof.
    function claim(uint256 seed) public {
        if (epochs.length == 0) return;
        Dice memory dice = diceOf(seed);
        Earned[] memory earned = abi.decode(epochs[dice.roll(epochs.length)], (Earned[]));
        uint256 who = dice.roll(ACCOUNTS);
        bytes32[] memory proof = EarningsProofs.proof(earned, dice.oneIn(6) ? (who + 1) % ACCOUNTS : who);
        bytes32[] memory own = EarningsProofs.proof(earned, who);
        bool sound = keccak256(abi.encode(proof)) == keccak256(abi.encode(own));
        uint256 total = sum(earned[who]);
        uint256 before = paid[who] + lapsed[who];
        if (dice.oneIn(6)) (earned[who].asAggregator, sound) = (1, false);
        bool lapses = dice.oneIn(4);
        if (lapses) vm.warp(block.timestamp + 730 days);
        (bool ok,) = address(rewards)
            .call(
                lapses
                    ? abi.encodeCall(IRewards.lapse, (earned[who], proof))
                    : abi.encodeCall(IRewards.claim, (earned[who], proof))
            );
        check(ok == (sound && total > before), ok ? "a claim was paid" : "a claim was refused");
        if (!ok) return;
        if (lapses) lapsed[who] += total - before;
        else paid[who] += total - before;
    }

    function withdraw(uint256 seed) public {
        uint256 free = rewards.free();
        if (free == 0) return;
        rewards.announceWithdrawal(1 + diceOf(seed).roll(free));
        vm.warp(block.timestamp + 2 * EPOCH + 7 days);
        uint256 before = address(rewards).balance;
        rewards.withdraw(payable(address(0xfee)));
        withdrawn += before - address(rewards).balance;
    }
}
