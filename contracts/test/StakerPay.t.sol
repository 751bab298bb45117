// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {BEACON_ETHER, StrategyAndMultiplier} from "../src/stake/EigenLayer.sol";
import "./Dice.sol";
import "./StakerPaying.sol";

/// Payments to the operators' stakers.
contract StakerPayTest is StakerPaying {
    address constant ALICE = address(0xa11ce);
    address constant BOB = address(0xb0b);
    /// Two tokens for each ether.
    uint96 constant RATE = 2e18;

    function setUp() public {
        deployPaying(RATE);
        addOperator(ALICE, 32 ether);
        addOperator(BOB, 32 ether);
        join(ALICE);
        join(BOB);
    }

    /// In ascending order of the operators.
    function sums(uint96 alice, uint96 bob) internal pure returns (Work[] memory work) {
        work = new Work[](2);
        (work[0], work[1]) = (Work(BOB, bob), Work(ALICE, alice));
    }

    function notDue(uint64 from) internal pure returns (bytes memory) {
        return abi.encodeWithSelector(IStakerPayments.NotDue.selector, SOURCE, from);
    }

    /// Records the first sums, and advances to a day's beginning.
    function begin() internal returns (uint64 day) {
        switchOn();
        pay.pay(SOURCE, uint64(block.timestamp), sums(5 ether, 7 ether));
        day = pay.dueFrom(SOURCE);
        vm.warp(day + 1 hours);
        vm.recordLogs();
    }

    function test_nobody_is_paid_unless_governance_wants_it() public {
        eq(avs.stakerPayments(), address(0), "nobody at first");
        vm.expectRevert(IStakerPayments.NotNamed.selector);
        pay.pay(SOURCE, uint64(block.timestamp), sums(1, 1));
        vm.prank(ALICE);
        vm.expectRevert(abi.encodeWithSignature("OwnableUnauthorizedAccount(address)", ALICE));
        avs.setStakerPayments(address(pay));
        switchOn();
        eq(pay.costOf(SOURCE, sums(9 ether, 9 ether)), 0, "the first sums are only noted");
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(IStakerPayments.OnlySlasher.selector, ALICE));
        pay.pay(SOURCE, uint64(block.timestamp), sums(1, 1));
        vm.expectRevert(abi.encodeWithSelector(IStakerPayments.OnlyGovernance.selector, ALICE));
        pay.setRate(1);
        vm.stopPrank();
        eq(coordinator.claimerFor(address(avs)), PAYER, "who gets back what EigenLayer cannot pay out");
    }

    function test_stakers_are_paid_for_whole_days() public {
        fund(100 ether);
        uint64 day = begin();
        eq(day % DAY, 0, "EigenLayer's days");
        eq(token.balanceOf(PAYER), 100 ether, "nobody is paid for what was before");
        vm.expectRevert(notDue(day));
        pay.pay(SOURCE, day - 1, sums(6 ether, 7 ether));
        vm.expectRevert(notDue(day));
        pay.pay(SOURCE, uint64(block.timestamp + 1), sums(6 ether, 7 ether));

        pay.pay(SOURCE, day + 1 minutes, sums(6 ether, 10 ether));
        OperatorDirectedRewardsSubmission[] memory all = submitted(OF_SET);
        eq(all.length, 1, "submissions");
        check(all[0].startTimestamp == day - DAY && all[0].duration == DAY, "the day that is over");
        check(all[0].operatorRewards.length == 2 && all[0].token == address(token), "both");
        check(all[0].operatorRewards[0].operator == BOB && all[0].operatorRewards[0].amount == 6 ether, "Bob");
        check(all[0].operatorRewards[1].operator == ALICE && all[0].operatorRewards[1].amount == 2 ether, "Alice");
        eq(token.balanceOf(address(coordinator)), 8 ether, "all of it");
        eq(token.balanceOf(address(avs)), 0, "nothing stays here");
        (uint256 available, uint256 last) = pay.fundsFor(SOURCE);
        check(available == 92 ether && last == 8 ether, "for eleven more days");

        // Another chain's sums are others.
        bytes32 other = keccak256("another chain");
        pay.pay(other, day + 1 minutes, sums(50 ether, 50 ether));
        eq(token.balanceOf(address(coordinator)), 8 ether, "its first sums");
    }

    /// A share counts for its owner as much as it counts for the operator's power.
    function test_strategies_count_as_in_the_power() public {
        fund(100 ether);
        begin();
        IDevnetStake(ether_).setRate(1.5e18);
        pay.pay(SOURCE, uint64(block.timestamp), sums(6 ether, 7 ether));
        StrategyAndMultiplier[] memory counted = submitted(OF_SET)[0].strategiesAndMultipliers;
        eq(counted.length, 2, "strategies");
        (uint256 first, uint256 second) = counted[0].strategy == ether_ ? (0, 1) : (1, 0);
        // 6,000 dollars of six decimals for a share of ether: 1.5 * 4,000 * 1e6 / 1e18.
        eq(counted[second].multiplier, 1e18, "dollars");
        eq(counted[first].multiplier, 6_000 * 1e6, "ether");

        // A strategy that gives no power earns nothing.
        vm.warp(block.timestamp + DAY);
        avs.setWeight(dollars, 0);
        vm.recordLogs();
        pay.pay(SOURCE, uint64(block.timestamp), sums(7 ether, 7 ether));
        counted = submitted(OF_SET)[0].strategiesAndMultipliers;
        check(counted.length == 1 && counted[0].strategy == ether_ && counted[0].multiplier == 1e18, "ether alone");
    }

    function test_a_strategy_off_the_whitelist_is_left_out() public {
        avs.setWeight(BEACON_ETHER, GWEI);
        fund(100 ether);
        begin();
        coordinator.removeStrategiesFromDepositWhitelist(only(dollars));
        pay.pay(SOURCE, uint64(block.timestamp), sums(6 ether, 7 ether));
        StrategyAndMultiplier[] memory counted = submitted(OF_SET)[0].strategiesAndMultipliers;
        eq(counted.length, 2, "the listed token, and native ether, which needs no listing");
        for (uint256 i = 0; i < counted.length; ++i) {
            check(counted[i].strategy != dollars && counted[i].multiplier == 1e18, "the largest of those that remain");
        }
        eq(token.balanceOf(address(coordinator)), 2 ether, "paid in full");
    }

    function test_pay_waits_while_no_strategy_is_listed() public {
        fund(100 ether);
        begin();
        coordinator.removeStrategiesFromDepositWhitelist(avs.getRestakeableStrategies());
        vm.expectRevert(abi.encodeWithSignature("InputArrayLengthZero()"));
        pay.pay(SOURCE, uint64(block.timestamp), sums(6 ether, 7 ether));
        coordinator.addStrategiesToDepositWhitelist(only(dollars));
        pay.pay(SOURCE, uint64(block.timestamp), sums(6 ether, 7 ether));
        eq(token.balanceOf(address(coordinator)), 2 ether, "nothing is lost");
    }

    function test_the_protocol_fee_comes_out_of_the_payment() public {
        fund(100 ether);
        begin();
        check(!pay.paysProtocolFee(), "off at first");
        pay.setProtocolFee(true);
        check(pay.paysProtocolFee(), "on");
        pay.pay(SOURCE, uint64(block.timestamp), sums(10 ether, 7 ether));
        eq(submitted(OF_SET)[0].operatorRewards[0].amount, 8 ether, "for Alice and her stakers");
        eq(token.balanceOf(PAYER), 90 ether, "the payer gives no more");
        eq(token.balanceOf(coordinator.feeRecipient()), 2 ether, "a fifth");

        pay.setProtocolFee(false);
        vm.warp(block.timestamp + DAY);
        pay.pay(SOURCE, uint64(block.timestamp), sums(15 ether, 7 ether));
        eq(token.balanceOf(address(coordinator)), 18 ether, "without a fee again");
    }

    /// For any tokens, rates and weights, two strategies' shares are in the same proportion as in the power.
    function testFuzz_multipliers(uint256 seed) public {
        Dice memory dice = Dice(seed);
        retire(ether_);
        retire(dollars);
        address[2] memory strategies;
        uint256[2] memory worths;
        for (uint256 i = 0; i < 2; ++i) {
            uint8 decimals = uint8(6 + dice.roll(13));
            strategies[i] = strategyOf(decimals);
            uint256 rate = 1e17 + dice.roll(1e19);
            uint88 perToken = uint88(dice.magnitude(80));
            IDevnetStake(strategies[i]).setRate(rate);
            avs.setWeight(strategies[i], perToken);
            worths[i] = rate * perToken * 10 ** (18 - decimals);
        }
        coordinator.addStrategiesToDepositWhitelist(avs.getRestakeableStrategies());
        fund(100 ether);
        begin();
        pay.pay(SOURCE, uint64(block.timestamp), sums(6 ether, 7 ether));
        StrategyAndMultiplier[] memory counted = submitted(OF_SET)[0].strategiesAndMultipliers;
        uint256[2] memory multipliers;
        for (uint256 i = 0; i < counted.length; ++i) {
            multipliers[counted[i].strategy == strategies[0] ? 0 : 1] = counted[i].multiplier;
        }
        uint256 large = worths[0] < worths[1] ? 1 : 0;
        eq(multipliers[large], 1e18, "the larger one");
        uint256 exact = worths[1 - large] * 1e18 / worths[large];
        uint256 got = multipliers[1 - large];
        check(got <= exact && exact - got <= 1 + exact / 1e9, "the smaller one");
    }

    /// Messages may be lost, or come in any order: nobody is paid twice, and nothing is forgotten.
    function test_a_day_that_is_left_out_is_paid_with_the_next() public {
        fund(100 ether);
        uint64 day = begin();
        vm.warp(day + DAY + 1);
        pay.pay(SOURCE, day + DAY, sums(8 ether, 9 ether));
        OperatorDirectedRewardsSubmission memory both = submitted(OF_SET)[0];
        check(both.startTimestamp == day - DAY && both.duration == 2 * DAY, "two days");
        vm.expectRevert(notDue(day + 2 * DAY));
        pay.pay(SOURCE, day, sums(7 ether, 8 ether));
        eq(token.balanceOf(address(coordinator)), 10 ether, "once");

        // EigenLayer takes nothing older than 168 days.
        vm.warp(day + 800 days + 2);
        vm.recordLogs();
        pay.pay(SOURCE, uint64(block.timestamp) - 1, sums(9 ether, 9 ether));
        OperatorDirectedRewardsSubmission memory last = submitted(OF_SET)[0];
        check(last.startTimestamp == day + 633 days && last.duration == 167 days, "the days that it takes");
        eq(last.operatorRewards[0].amount, 2 ether, "with everything that was earned");
    }

    function test_a_payment_waits_for_its_money() public {
        fund(7 ether);
        uint64 day = begin();
        eq(pay.costOf(SOURCE, sums(6 ether, 10 ether)), 8 ether, "what it takes");
        vm.expectRevert();
        pay.pay(SOURCE, day, sums(6 ether, 10 ether));
        eq(pay.dueFrom(SOURCE), day, "still due");
        fund(8 ether);
        pay.pay(SOURCE, day, sums(6 ether, 10 ether));
        eq(token.balanceOf(address(coordinator)), 8 ether, "the same message");
        (uint256 available,) = pay.fundsFor(SOURCE);
        eq(available, 0, "no more than the payer allowed");
    }

    function test_days_without_work() public {
        uint64 day = begin();
        pay.pay(SOURCE, day, sums(5 ether, 7 ether));
        eq(submitted(OF_SET).length, 0, "nothing to submit");
        eq(pay.dueFrom(SOURCE), day + DAY, "and nothing to ask for again");
        // An amount below the token's smallest unit waits until it is larger.
        pay.setRate(1e17);
        fund(100);
        vm.warp(day + 2 * DAY + 1);
        pay.pay(SOURCE, day + DAY, sums(5 ether + 9, 7 ether + 10));
        eq(token.balanceOf(address(coordinator)), 1, "a tenth of ten");
        pay.pay(SOURCE, day + 2 * DAY, sums(5 ether + 10, 7 ether + 10));
        eq(token.balanceOf(address(coordinator)), 2, "with the tenth wei");
    }

    /// EigenLayer knows operators that registered with a signature from another list.
    function test_the_older_registration() public {
        uint256 key = 0x5afe;
        address carol = vm.addr(key);
        addOperator(carol, 64 ether);
        SignatureWithSaltAndExpiry memory signature =
            SignatureWithSaltAndExpiry("", keccak256("salt"), block.timestamp + 1);
        bytes32 digest = IEigenLayer(directory)
            .calculateOperatorAVSRegistrationDigestHash(carol, address(avs), signature.salt, signature.expiry);
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(key, digest);
        signature.signature = abi.encodePacked(r, s, v);
        avs.registerOperatorToAVS(carol, signature);

        fund(100 ether);
        uint64 day = begin();
        Work[] memory work = new Work[](2);
        (work[0], work[1]) =
            carol < ALICE ? (Work(carol, 3), Work(ALICE, 5 ether + 1)) : (Work(ALICE, 5 ether + 1), Work(carol, 3));
        uint256 state = vm.snapshotState();
        pay.pay(SOURCE, day, work);
        OperatorDirectedRewardsSubmission[] memory all = submitted(OF_AVS);
        check(all.length == 1 && all[0].operatorRewards.length == 1, "one of them");
        check(all[0].operatorRewards[0].operator == carol && all[0].operatorRewards[0].amount == 6, "Carol");
        vm.revertToState(state);
        vm.recordLogs();
        pay.pay(SOURCE, day, work);
        all = submitted(OF_SET);
        check(all.length == 1 && all[0].operatorRewards.length == 1, "the other one");
        check(all[0].operatorRewards[0].operator == ALICE && all[0].operatorRewards[0].amount == 2, "Alice");
    }

    function test_off_and_on_again() public {
        fund(100 ether);
        uint64 day = begin();
        avs.setStakerPayments(address(0));
        vm.expectRevert(IStakerPayments.NotNamed.selector);
        pay.pay(SOURCE, day, sums(6 ether, 7 ether));
        switchOn();
        pay.pay(SOURCE, day, sums(6 ether, 7 ether));
        eq(token.balanceOf(address(coordinator)), 2 ether, "a pause");

        // Another contract starts from scratch, and the old one pays no more.
        IStakerPayments old = pay;
        pay = deployPay(RATE);
        switchOn();
        vm.warp(day + DAY + 1);
        pay.pay(SOURCE, day + DAY, sums(50 ether, 70 ether));
        eq(token.balanceOf(address(coordinator)), 2 ether, "nothing for what was before");
        vm.expectRevert(IStakerPayments.NotNamed.selector);
        old.pay(SOURCE, day + DAY, sums(50 ether, 70 ether));
    }

    function test_gas_of_a_payment() public {
        fund(100_000 ether);
        switchOn();
        print("operators | the first sums | a payment");
        uint256[3] memory sizes = [uint256(4), 64, 200];
        for (uint256 i = 0; i < 3; ++i) {
            bytes32 source = bytes32(i);
            Work[] memory work = new Work[](sizes[i]);
            for (uint256 j = 0; j < work.length; ++j) {
                work[j] = Work(address(uint160(0xa001 + j)), 1 ether);
            }
            pay.pay(source, uint64(block.timestamp), work);
            uint256 first = vm.lastCallGas().gasTotalUsed;
            for (uint256 j = 0; j < work.length; ++j) {
                work[j].earned = 2 ether;
            }
            vm.warp(block.timestamp + DAY);
            pay.pay(source, uint64(block.timestamp), work);
            uint256 paid = vm.lastCallGas().gasTotalUsed;
            print(string.concat(vm.toString(sizes[i]), " | ", vm.toString(first), " | ", vm.toString(paid)));
            check(first < 16_777_216 / 2 && paid < 16_777_216 / 2, "each fits a transaction with its certificate");
        }
    }
}
