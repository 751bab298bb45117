// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../Dice.sol";
import "./Setting.sol";

/// Executors' pay, and when it may change.
contract FeesTest is Setting {
    uint256 constant START = 1_800_000_000;

    function setUp() public {
        vm.warp(START);
        deployEntryPoint();
    }

    function same(ExecutionTerms memory a, ExecutionTerms memory b) private pure returns (bool) {
        return keccak256(abi.encode(a)) == keccak256(abi.encode(b));
    }

    function test_terms_have_ceilings() public {
        for (uint256 i = 0; i < 5; ++i) {
            ExecutionTerms memory above = fees.ceilings();
            if (i == 0) ++above.fixedFee;
            if (i == 1) ++above.fixedGas;
            if (i == 2) ++above.uncompensatedGas;
            if (i == 3) ++above.failureShare;
            if (i == 4) ++above.maxPriorityFee;
            vm.expectRevert(IProtocolFees.AboveCeiling.selector);
            fees.setExecutionTerms(above);
        }
        fees.setExecutionTerms(fees.ceilings());
    }

    function test_a_rise_waits_for_a_week() public {
        ExecutionTerms memory before = fees.executionTerms();
        ExecutionTerms memory dearer = fees.executionTerms();
        dearer.fixedFee *= 2;
        vm.expectRevert(abi.encodeWithSelector(IProtocolFees.TermsNotDue.selector, 0));
        fees.applyAnnouncedTerms();
        vm.recordLogs();
        fees.setExecutionTerms(dearer);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        check(logs.length == 1 && logs[0].topics[0] == IProtocolFees.ExecutionTermsAnnounced.selector, "announced");
        (ExecutionTerms memory announced, uint256 from) = fees.announcedTerms();
        check(same(announced, dearer) && from == START + 7 days, "with the time");
        vm.warp(from - 1);
        vm.expectRevert(abi.encodeWithSelector(IProtocolFees.TermsNotDue.selector, from));
        fees.applyAnnouncedTerms();
        check(same(fees.executionTerms(), before), "as before");
        vm.warp(from);
        check(same(fees.executionTerms(), before), "until somebody puts them in force");
        vm.prank(address(0xa11ce));
        fees.applyAnnouncedTerms();
        (uint256 fixedFee,) = fees.getDEPFee();
        check(same(fees.executionTerms(), dearer) && fixedFee == dearer.fixedFee, "anybody");
        vm.expectRevert(abi.encodeWithSelector(IProtocolFees.TermsNotDue.selector, 0));
        fees.applyAnnouncedTerms();
    }

    /// An owner that registers a vault a month later has not seen the announcement.
    function test_terms_that_are_not_applied_lapse() public {
        ExecutionTerms memory dearer = fees.executionTerms();
        dearer.fixedFee *= 2;
        fees.setExecutionTerms(dearer);
        vm.warp(START + 14 days - 1);
        (, uint256 from) = fees.announcedTerms();
        eq(from, START + 7 days, "still announced");
        vm.warp(START + 14 days);
        (, from) = fees.announcedTerms();
        eq(from, 0, "nothing is announced any more");
        vm.expectRevert(abi.encodeWithSelector(IProtocolFees.TermsNotDue.selector, 0));
        fees.applyAnnouncedTerms();
    }

    function test_a_decrease_applies_at_once() public {
        ExecutionTerms memory mixed = fees.executionTerms();
        uint32 gas_ = mixed.fixedGas;
        (mixed.fixedFee, mixed.fixedGas) = (mixed.fixedFee / 2, gas_ + 1);
        fees.setExecutionTerms(mixed);
        (uint256 fixedFee, uint256 fixedGas) = fees.getDEPFee();
        check(fixedFee == mixed.fixedFee && fixedGas == gas_, "only that");
        mixed.fixedGas = gas_;
        fees.setExecutionTerms(mixed);
        (, uint256 from) = fees.announcedTerms();
        eq(from, 0, "a later call takes an announcement back");
    }

    /// Whatever governance calls, no vault pays more before a week has passed since the announcement.
    function testFuzz_nothing_rises_without_notice(uint256 seed) public {
        Dice memory dice = Dice(seed);
        ExecutionTerms memory most = fees.ceilings();
        for (uint256 i = 0; i < 12; ++i) {
            ExecutionTerms memory before = fees.executionTerms();
            (ExecutionTerms memory announced, uint256 from) = fees.announcedTerms();
            vm.warp(block.timestamp + dice.roll(10 days));
            if (dice.oneIn(3)) {
                (bool ok,) = address(fees).call(abi.encodeCall(fees.applyAnnouncedTerms, ()));
                bool open = from != 0 && block.timestamp >= from && block.timestamp < from + 7 days;
                check(ok == open, "in force in the week after the notice, and not before");
                check(same(fees.executionTerms(), ok ? announced : before), "what was announced");
                continue;
            }
            ExecutionTerms memory next = ExecutionTerms(
                uint96(dice.roll(most.fixedFee + 1)),
                uint32(dice.roll(most.fixedGas + 1)),
                uint32(dice.roll(most.uncompensatedGas + 1)),
                uint16(dice.roll(most.failureShare + 1)),
                uint64(dice.roll(most.maxPriorityFee + 1))
            );
            fees.setExecutionTerms(next);
            ExecutionTerms memory now_ = fees.executionTerms();
            check(now_.fixedFee <= before.fixedFee && now_.fixedFee <= next.fixedFee, "fee");
            check(now_.fixedGas <= before.fixedGas && now_.fixedGas <= next.fixedGas, "gas");
            check(now_.failureShare <= before.failureShare && now_.failureShare <= next.failureShare, "failures");
            check(now_.maxPriorityFee <= before.maxPriorityFee && now_.maxPriorityFee <= next.maxPriorityFee, "tip");
            check(now_.uncompensatedGas >= before.uncompensatedGas, "what the executor bears");
            (announced, from) = fees.announcedTerms();
            if (from == 0) check(same(now_, next), "all in force");
            else check(same(announced, next) && from == block.timestamp + 7 days, "the whole notice");
        }
    }

    function test_only_the_owner_sets_terms() public {
        ExecutionTerms memory terms = fees.executionTerms();
        vm.prank(address(0xbad));
        vm.expectRevert();
        fees.setExecutionTerms(terms);
    }

    // ---------------------------------------------------------------- vaults without the entry point

    /// Such a vault's fee for a call that costs this much.
    function paysAt(uint256 time, bool instant, uint256 cost) private view returns (uint256) {
        (address treasury, uint256 share, uint256 fix) =
            instant ? fees.instantFeesAt(time) : fees.automationFeesAt(time);
        return treasury == address(0) ? 0 : cost * share / 1e18 + fix;
    }

    function paysNow(bool instant) private view returns (uint256) {
        (address treasury, uint256 share, uint256 fix) =
            instant ? fees.getInstantFeesAndTreasury() : fees.getAutomationFeesAndTreasury();
        return treasury == address(0) ? 0 : 100 * share / 1e18 + fix;
    }

    function test_vault_fees_have_ceilings() public {
        uint192 most = fees.ceilings().fixedFee;
        vm.expectRevert(IProtocolFees.AboveCeiling.selector);
        fees.setAutomationFee(1e18 + 1, 0);
        vm.expectRevert(IProtocolFees.AboveCeiling.selector);
        fees.setInstantFees(0, most + 1);
        fees.setInstantFees(1e18, most);
        vm.startPrank(address(0xbad));
        vm.expectRevert();
        fees.setAutomationFee(0, 0);
        vm.expectRevert();
        fees.setInstantFees(0, 0);
        vm.expectRevert();
        fees.setTreasury(address(0));
    }

    function test_vault_fees_rise_after_a_week_and_fall_at_once() public {
        fees.setTreasury(address(7));
        fees.setAutomationFee(0.1e18, 5);
        eq(paysNow(false), 0, "nothing yet");
        eq(paysAt(START + 7 days, false, 100), 15, "announced");
        vm.warp(START + 7 days - 1);
        eq(paysNow(false), 0, "a second too early");
        vm.warp(START + 7 days);
        eq(paysNow(false), 15, "by itself");
        eq(paysNow(true), 0, "the other calls have fees of their own");

        vm.recordLogs();
        fees.setAutomationFee(0.2e18, 1);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        check(logs[1].topics[0] == IProtocolFees.AutomationFeesAnnounced.selector, "announced");
        eq(paysNow(false), 11, "what is less counts at once");
        eq(paysAt(block.timestamp + 7 days, false, 100), 21, "what is more does not");
        fees.setAutomationFee(0.1e18, 1);
        eq(paysAt(block.timestamp + 7 days, false, 100), 11, "taken back");
    }

    function test_the_first_treasury_makes_vaults_pay() public {
        fees.setInstantFees(1e18, 0);
        vm.warp(START + 30 days);
        fees.setTreasury(address(7));
        eq(paysNow(true), 0, "not at once");
        vm.warp(START + 37 days);
        eq(paysNow(true), 100, "after a week");
        fees.setTreasury(address(8));
        eq(paysNow(true), 100, "another one costs them nothing");
        fees.setTreasury(address(0));
        eq(paysNow(true), 0, "none");
        fees.setTreasury(address(8));
        eq(paysNow(true), 0, "and no way around the notice");
    }

    /// Whatever governance calls, a vault's fee is at most the one that was visible a week ago.
    function testFuzz_vaults_never_pay_more_without_notice(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 most = fees.ceilings().fixedFee;
        uint256[2][12] memory paid;
        uint256[12] memory at;
        for (uint256 i = 0; i < 12; ++i) {
            for (uint256 kind = 0; kind < 2; ++kind) {
                uint256 week = paysAt(block.timestamp + 7 days, kind == 1, 100);
                paid[i][kind] = week > paysNow(kind == 1) ? week : paysNow(kind == 1);
            }
            at[i] = block.timestamp;
            uint256 call_ = dice.roll(4);
            if (call_ == 0) fees.setTreasury(address(uint160(dice.roll(3))));
            else if (call_ == 1) fees.setAutomationFee(uint64(dice.roll(1e18 + 1)), uint192(dice.roll(most + 1)));
            else if (call_ == 2) fees.setInstantFees(uint64(dice.roll(1e18 + 1)), uint192(dice.roll(most + 1)));
            vm.warp(block.timestamp + dice.roll(4 days));
            for (uint256 j = 0; j <= i; ++j) {
                // An owner that checked at that time, and waited at most a week, pays no more than the fee that it saw.
                if (block.timestamp >= at[j] + 7 days) continue;
                check(paysNow(false) <= paid[j][0] && paysNow(true) <= paid[j][1], "no surprise");
            }
        }
    }
}
