// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IInternalTaskHandler, RewardsRoot} from "../src/stake/IInternalTaskHandler.sol";
import {Earned, IRewards, Rates} from "../src/stake/IRewards.sol";
import {EarningsProofs} from "./EarningsProofs.sol";
import "./Dice.sol";
import "./TaskHandler.t.sol";

/// A controller that cannot receive ether.
contract Stubborn {}

/// A controller that claims again while it is paid.
contract Greedy {
    IRewards rewards;
    bytes again;
    bool public succeeded;

    function take(IRewards rewards_, Earned calldata earned, bytes32[] calldata proof) external {
        (rewards, again) = (rewards_, abi.encodeCall(IRewards.claim, (earned, proof)));
        rewards.claim(earned, proof);
    }

    receive() external payable {
        (succeeded,) = address(rewards).call(again);
    }
}

/// Certification and payment of rewards. This contract is governance, and the handler where no quorum is needed.
contract RewardsTest is StakedNetwork {
    uint32 constant EPOCH = 1 days;
    uint64 constant MOST = 1 ether;
    uint64 constant CLAIMABLE = 730 days;

    IRewards rewards;
    uint64 lastBlock = 1_000;

    function setUp() public {
        deployStaked(4);
        vm.roll(100);
        rewards = deploy(address(this));
        vm.deal(address(this), 1e30);
    }

    function deploy(address authority) internal returns (IRewards) {
        return IRewards(
            vm.deployCode(
                "Rewards.sol:Rewards", abi.encode(address(this), authority, center, EPOCH, Rates(MOST, MOST, MOST))
            )
        );
    }

    function fund(uint256 value) internal {
        (bool ok,) = address(rewards).call{value: value}("");
        check(ok, "funded");
    }

    /// Earnings of accounts 0xa001, 0xa002, ... in the three roles.
    function earnings(uint256 size, uint96 each) internal pure returns (Earned[] memory earned) {
        earned = new Earned[](size);
        for (uint256 i = 0; i < size; ++i) {
            earned[i] = Earned(address(uint160(0xa001 + i)), each, 2 * each, uint96(i));
        }
    }

    function certify(Earned[] memory earned) internal {
        uint64 epoch = rewards.currentEpoch();
        vm.warp(rewards.epochEnd(epoch));
        rewards.certify(epoch, ++lastBlock, EarningsProofs.root(earned), earned);
    }

    function claim(Earned[] memory earned, uint256 who) internal returns (uint256) {
        return rewards.claim(earned[who], EarningsProofs.proof(earned, who));
    }

    function claimReverts(Earned memory one, bytes32[] memory proof, bytes memory reason) internal {
        vm.expectRevert(reason);
        rewards.claim(one, proof);
    }

    // ---------------------------------------------------------------- certified by operators

    function signed(IRewards by, Earned[] memory earned, uint256 signers)
        internal
        view
        returns (RewardsRoot memory next, Certificate memory certificate)
    {
        uint64 until = uint64(block.timestamp) + VALID;
        next = RewardsRoot(address(by), by.currentEpoch() - 1, 1_000, EarningsProofs.root(earned), until);
        certificate = certifyNow(handler.rewardsRootDigest(next), firstOf(signers));
    }

    function test_a_quorum_certifies_earnings() public {
        rewards = deploy(address(handler));
        fund(1 ether);
        pass(EPOCH);
        Earned[] memory earned = earnings(3, 100);
        (RewardsRoot memory next, Certificate memory certificate) = signed(rewards, earned, 2);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 400));
        handler.certifyRewards(next, earned, certificate);

        (next, certificate) = signed(rewards, earned, 3);
        // The signed root cannot be changed, and leaves that are not in the tree are refused.
        ++next.lastBlock;
        vm.expectRevert(IOBLS.SignatureInvalid.selector);
        handler.certifyRewards(next, earned, certificate);
        --next.lastBlock;
        ++earned[1].asPerformer;
        vm.expectRevert(abi.encodeWithSelector(IRewards.RootMismatch.selector, next.root, EarningsProofs.root(earned)));
        handler.certifyRewards(next, earned, certificate);
        --earned[1].asPerformer;
        handler.certifyRewards(next, earned, certificate);
        (uint64 epoch, uint64 last,, bytes32 root) = rewards.lastCertified();
        check(epoch == 1 && last == 1_000 && root == next.root, "certified");
        eq(claim(earned, 2), 302, "paid");
        eq(earned[2].account.balance, 302, "to the account, whoever sends the claim");

        vm.expectRevert(abi.encodeWithSelector(IRewards.EpochNotNewer.selector, 1, 1));
        handler.certifyRewards(next, earned, certificate);
        pass(VALID + 1);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.Expired.selector, next.validUntil));
        handler.certifyRewards(next, earned, certificate);
    }

    function test_only_the_handler_certifies() public {
        Earned[] memory earned = earnings(1, 1);
        bytes32 root = EarningsProofs.root(earned);
        pass(EPOCH);
        vm.prank(address(0xbad));
        vm.expectRevert(abi.encodeWithSelector(IRewards.OnlyHandler.selector, address(0xbad)));
        rewards.certify(1, 1_000, root, earned);
    }

    function test_governance_sets_the_rewards_contract() public {
        vm.prank(address(0xbad));
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.OnlyGovernance.selector, address(0xbad)));
        handler.setRewards(address(0xbad));
        handler.setRewards(address(rewards));
        eq(handler.rewards(), address(rewards), "named");
    }

    function test_roots_that_are_refused() public {
        fund(1 ether);
        Earned[] memory earned = earnings(3, 100);
        bytes32 root = EarningsProofs.root(earned);
        vm.expectRevert(abi.encodeWithSelector(IRewards.EpochNotOver.selector, 1));
        rewards.certify(1, 1_000, root, earned);
        pass(EPOCH);
        vm.expectRevert(abi.encodeWithSelector(IRewards.BlockNotNewer.selector, 100, 100));
        rewards.certify(1, 100, root, earned);
        // No account is in the tree twice: one of the two entries would be paid on top of the other.
        earned[1].account = earned[0].account;
        vm.expectRevert(abi.encodeWithSelector(IRewards.AccountsNotAscending.selector, 1));
        rewards.certify(1, 1_000, root, earned);
        earned = earnings(3, 100);
        rewards.certify(1, 1_000, root, earned);
        pass(EPOCH);
        earned = earnings(3, 99);
        vm.expectRevert(abi.encodeWithSelector(IRewards.TotalFell.selector, 894, 903));
        rewards.certify(2, 1_001, EarningsProofs.root(earned), earned);
    }

    /// A root that cannot be paid in full would pay only the first claimants.
    function test_an_unfunded_root_is_not_certified() public {
        Earned[] memory earned = earnings(2, 100); // 601
        fund(600);
        pass(EPOCH);
        bytes32 root = EarningsProofs.root(earned);
        vm.expectRevert(abi.encodeWithSelector(IRewards.NotFunded.selector, 601, 600));
        rewards.certify(1, 1_000, root, earned);
        fund(1);
        rewards.certify(1, 1_000, root, earned);
        eq(rewards.free(), 0, "all of it is owed");
    }

    function test_epochs_without_work() public {
        certify(new Earned[](0));
        fund(1 ether);
        Earned[] memory earned = earnings(2, 100);
        certify(earned);
        uint64 first = rewards.certifiedAt(EarningsProofs.root(earned));
        certify(earned);
        eq(rewards.certifiedAt(EarningsProofs.root(earned)), first, "what nobody claims lapses in time");
        (uint64 epoch,,,) = rewards.lastCertified();
        eq(epoch, 3, "each is certified");
    }

    // ---------------------------------------------------------------- claims

    function test_an_epoch_that_was_left_out_is_paid_with_the_next() public {
        fund(1 ether);
        certify(earnings(3, 100));
        pass(5 * EPOCH);
        Earned[] memory old = earnings(3, 200);
        certify(old);
        Earned[] memory newest = earnings(4, 300);
        certify(newest);
        // A claim that was made for an older root still works, and the newest pays the rest.
        eq(claim(old, 0), 600, "the old root");
        claimReverts(
            old[0],
            EarningsProofs.proof(old, 0),
            abi.encodeWithSelector(IRewards.NothingToClaim.selector, old[0].account)
        );
        eq(claim(newest, 0), 300, "the rest");
        eq(claim(newest, 3), 903, "who came later");
    }

    function testFuzz_proofs(uint256 seed) public {
        Dice memory dice = Dice(seed);
        Earned[] memory earned = new Earned[](1 + dice.roll(40));
        uint256 total;
        for (uint256 i = 0; i < earned.length; ++i) {
            address account = address(uint160(0x10000 * (i + 1) + dice.roll(0x10000)));
            earned[i] = Earned(account, amount(dice), amount(dice), amount(dice));
            total += sum(earned[i]);
        }
        fund(total);
        certify(earned);
        eq(rewards.free(), 0, "all is owed");

        // Nobody gets more, another's, or anything with another's proof.
        uint256 who = dice.roll(earned.length);
        bytes32[] memory proof = EarningsProofs.proof(earned, who);
        Earned memory forged = abi.decode(abi.encode(earned[who]), (Earned));
        uint256 what = dice.roll(4);
        if (what == 0) forged.account = address(0xbad);
        if (what == 1) ++forged.asPerformer;
        if (what == 2) (forged.asAttester, forged.asAggregator) = (forged.asAttester + 1, forged.asAggregator + 1);
        if (what == 3) forged = earned[(who + 1) % earned.length];
        if (what != 3 || earned.length > 1) {
            vm.expectRevert();
            rewards.claim(forged, proof);
        }
        // An inner node is no leaf.
        if (proof.length != 0) {
            bytes32[] memory shorter = new bytes32[](proof.length - 1);
            for (uint256 i = 0; i < shorter.length; ++i) {
                shorter[i] = proof[i + 1];
            }
            vm.expectRevert();
            rewards.claim(earned[who], shorter);
        }
        for (uint256 i = 0; i < earned.length; ++i) {
            if (sum(earned[i]) != 0) eq(claim(earned, i), sum(earned[i]), "everybody is paid");
        }
        eq(address(rewards).balance, 0, "nothing is left");
    }

    function amount(Dice memory dice) internal pure returns (uint96) {
        return dice.oneIn(4) ? 0 : uint96(dice.magnitude(80));
    }

    function sum(Earned memory one) internal pure returns (uint256) {
        return uint256(one.asPerformer) + one.asAttester + one.asAggregator;
    }

    function test_accounts_that_cannot_receive_ether() public {
        fund(1 ether);
        Earned[] memory earned = new Earned[](1);
        earned[0] = Earned(address(new Stubborn()), 7, 0, 0);
        certify(earned);
        bytes32[] memory proof = new bytes32[](0);
        claimReverts(earned[0], proof, abi.encodeWithSelector(IRewards.PaymentRefused.selector, earned[0].account));
        vm.expectRevert(abi.encodeWithSelector(IRewards.OnlyAccount.selector, address(this)));
        rewards.claimTo(earned[0], proof, payable(address(this)));
        vm.prank(earned[0].account);
        rewards.claimTo(earned[0], proof, payable(address(0xfee)));
        eq(address(0xfee).balance, 7, "elsewhere");
    }

    function test_a_recipient_that_calls_back() public {
        fund(1 ether);
        Greedy greedy = new Greedy();
        Earned[] memory earned = new Earned[](1);
        earned[0] = Earned(address(greedy), 7, 0, 0);
        certify(earned);
        greedy.take(rewards, earned[0], new bytes32[](0));
        check(!greedy.succeeded() && address(greedy).balance == 7, "once");
    }

    /// Money that nobody can claim pays later work.
    function test_unclaimed_money_lapses() public {
        fund(2_000);
        Earned[] memory earned = earnings(2, 100);
        certify(earned);
        bytes32[] memory proof = EarningsProofs.proof(earned, 0);
        uint256 from = block.timestamp + CLAIMABLE;
        vm.expectRevert(abi.encodeWithSelector(IRewards.NotLapsed.selector, from));
        rewards.lapse(earned[0], proof);
        vm.warp(from);
        eq(rewards.free(), 1_399, "before");
        rewards.lapse(earned[0], proof);
        eq(rewards.free(), 1_699, "after");
        claimReverts(earned[0], proof, abi.encodeWithSelector(IRewards.NothingToClaim.selector, earned[0].account));
        // Its earnings from now on can be claimed again.
        Earned[] memory later = earnings(2, 200);
        certify(later);
        eq(claim(later, 0), 300, "later earnings");
    }

    // ---------------------------------------------------------------- governance

    function ratesRevert(Rates memory rates, uint16 attention, bytes memory reason) internal {
        vm.expectRevert(reason);
        rewards.setRates(TASK, rates, attention);
    }

    function test_rates() public {
        bytes memory above = abi.encodeWithSelector(IRewards.AboveCeiling.selector);
        ratesRevert(Rates(MOST + 1, 0, 0), 0, above);
        ratesRevert(Rates(0, MOST + 1, 0), 0, above);
        ratesRevert(Rates(0, 0, MOST + 1), 0, above);
        ratesRevert(Rates(0, 1, 0), 16, abi.encodeWithSelector(IRewards.AttentionRetired.selector));
        vm.prank(address(0xbad));
        vm.expectRevert();
        rewards.setRates(TASK, Rates(1, 0, 0), 0);

        rewards.setRates(TASK, Rates(1, 0, 3), 0);
        rewards.setRates(TASK, Rates(1, 2, 3), 0); // replaces the first
        expectRates(2, 0);
        expectRates(3, 1);
        pass(3 * EPOCH);
        rewards.setRates(TASK, Rates(5, 0, 0), 0);
        pass(EPOCH);
        // Epochs that have begun keep their rates, so a late computation finds the same.
        expectRates(2, 0);
        expectRates(3, 1);
        expectRates(5, 1);
        expectRates(6, 5);
        expectRates(99, 5);

        // Where committees attest, pay follows their seats.
        obls.setSettleSeconds(0);
        pass(obls.noticeSeconds());
        center.setTaskDefinition(TASK, TaskDefinition(2, 3, 1, 3, 0, true, 16, 0));
        rewards.setRates(TASK, Rates(5, 0, 0), 0);
        (,, uint16 seats) = rewards.ratesOf(TASK, 13);
        eq(seats, 0, "before");
        (,, seats) = rewards.ratesOf(TASK, 14);
        eq(seats, 16, "after");
    }

    function expectRates(uint64 epoch, uint64 performer) internal view {
        (Rates memory rates, uint16 attention,) = rewards.ratesOf(TASK, epoch);
        check(rates.performer == performer && attention == 0, string.concat("epoch ", vm.toString(epoch)));
    }

    /// Operators keep the pay for their current work, even while governance withdraws funds.
    function test_withdrawals() public {
        fund(1_000);
        vm.expectRevert(abi.encodeWithSelector(IRewards.NotFree.selector, 1_001, 1_000));
        rewards.announceWithdrawal(1_001);
        rewards.announceWithdrawal(1_000);
        address payable to = payable(address(0xfee));
        vm.expectRevert(IRewards.NothingAnnounced.selector);
        rewards.withdraw(to);
        certify(earnings(2, 100)); // 601
        pass(2 * EPOCH + 7 days);
        vm.prank(address(0xbad));
        vm.expectRevert();
        rewards.withdraw(to);
        rewards.withdraw(to);
        eq(to.balance, 399, "what nobody has earned");
        vm.expectRevert(IRewards.NothingAnnounced.selector);
        rewards.withdraw(to);

        fund(10);
        rewards.announceWithdrawal(10);
        pass(2 * EPOCH + 14 days);
        vm.expectRevert(IRewards.NothingAnnounced.selector);
        rewards.withdraw(to); // An old announcement warns nobody.
    }

    // ---------------------------------------------------------------- gas

    function test_gas_of_an_epoch() public {
        fund(1e27);
        print("accounts | certifying an epoch | a claim");
        uint256[3] memory sizes = [uint256(4), 64, 512];
        for (uint256 i = 0; i < 3; ++i) {
            Earned[] memory earned = earnings(sizes[i], uint96(1e15 + i));
            certify(earned);
            uint256 certified = vm.lastCallGas().gasTotalUsed;
            claim(earned, sizes[i] / 2);
            uint256 claimed = vm.lastCallGas().gasTotalUsed;
            print(string.concat(vm.toString(sizes[i]), " | ", vm.toString(certified), " | ", vm.toString(claimed)));
            check(certified < 14_000_000, "the largest set's first epoch fits a transaction, with the sender's margin");
        }
    }
}
