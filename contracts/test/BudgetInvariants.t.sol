// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./BudgetedSession.sol";
import "./Dice.sol";

/// A quorum approves any batches, with and without the charging call, with reverts and across midnight. forge calls the public
/// functions in any order, and `invariant_budgets` after each.
contract BudgetInvariantTest is BudgetedSession {
    uint256 constant DAY_OVERRUN = 15 minutes;

    /// The most tokens that can have moved: one budget for each day whose operations could execute.
    uint256 allowed;
    uint256 lastAllowedDay;
    /// Tokens that moved after a day's overrun, when no other day's operations execute.
    mapping(uint256 day => uint256) movedOn;
    /// Batches after which the budget was charged less than had moved, or more although all operations had the charging call.
    uint256 mischarged;
    /// Batches in which an operation passed validation, and then failed although its calls work.
    uint256 failedAfterValidation;
    /// What the account has paid in ether and fees after a day's overrun.
    mapping(uint256 day => uint256) etherOn;
    uint256 steps;

    function setUp() public {
        deployAccount();
        IEntryPointDeposits(ENTRY_POINT).depositTo{value: 50 ether}(account);
        setLimits(account, sessionLimits());
    }

    /// Tells forge to call the functions of this contract.
    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 30
    /// forge-config: default.invariant.depth = 50
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_budgets() public view {
        uint256 today = block.timestamp / 1 days;
        check(movedOn[today] <= BUDGET, "more tokens moved in a day than its budget");
        check(etherOn[today] <= 1 ether, "more ether and fees were paid in a day than its budget");
        check(received() <= allowed, "more tokens moved than the budgets of all days");
        eq(mischarged, 0, "batches whose charge differs from their payments");
        eq(failedAfterValidation, 0, "batches in which the budget failed a valid operation");
    }

    /// A seed that never repeats, because forge likes to repeat its numbers.
    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    // ---------------------------------------------------------------- called by forge

    /// Every operation has the charging call, as honest operators build it.
    function submitCharging(uint256 seed) public {
        submitBatch(diceOf(seed), true);
    }

    function submitMixed(uint256 seed) public {
        submitBatch(diceOf(seed), false);
    }

    /// Only the budget can stop these operations.
    function submitPayments(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        PackedUserOperation[] memory ops = new PackedUserOperation[](2 + dice.roll(3));
        uint256[] memory amounts = new uint256[](ops.length);
        for (uint256 i = 0; i < ops.length; ++i) {
            amounts[i] = 1 + dice.roll(60);
            ops[i] = charging(payment(amounts[i]));
            uint256 validAfter = block.timestamp - dice.roll(2 * DAY_OVERRUN);
            setValidity(ops[i], validAfter, validAfter + 1 days);
        }
        uint256 expected = received();
        deliverAndCount(ops, true);
        for (uint256 i = 0; i < ops.length; ++i) {
            if (passedValidation(ops[i])) expected += amounts[i];
        }
        if (received() != expected) ++failedAfterValidation;
    }

    /// The owner sets the same limits again, at times for a new session.
    function renew(uint256 seed) public {
        if (diceOf(seed).oneIn(2)) {
            vm.prank(account);
            module.revokeSession(SESSION_KEY);
        }
        setLimits(account, sessionLimits());
    }

    /// Lets time pass, often to just after midnight.
    function pass(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint256 from = dice.oneIn(2) ? (block.timestamp / 1 days + 1) * 1 days : block.timestamp;
        vm.warp(from + dice.roll(2 * DAY_OVERRUN));
    }

    // ---------------------------------------------------------------- batches

    function callsOf(Dice memory dice) internal view returns (Execution[] memory calls) {
        calls = payment(dice.roll(50));
        if (dice.oneIn(3)) calls = followedBy(calls, payment(dice.roll(50))[0]);
        if (dice.oneIn(3)) calls = followedBy(calls, Execution(FRIEND, dice.roll(0.6 ether), ""));
        if (dice.oneIn(3)) calls = thenFailure(calls);
    }

    function operation(Dice memory dice, bool charges) internal returns (PackedUserOperation memory op) {
        op = operationOf(callsOf(dice), charges);
        if (dice.oneIn(8)) op.accountGasLimits = bytes32(VERIFICATION_GAS << 128 | dice.roll(60_000));
        if (dice.oneIn(8)) op.gasFees = bytes32(uint256(300 gwei) << 128 | 300 gwei);
        uint256 validAfter = block.timestamp - dice.roll(2 * DAY_OVERRUN);
        if (dice.oneIn(8)) validAfter = block.timestamp - 1 days + dice.roll(2 days);
        setValidity(op, validAfter, validAfter + 1 days);
    }

    function submitBatch(Dice memory dice, bool allCharge) internal {
        PackedUserOperation[] memory ops = new PackedUserOperation[](1 + dice.roll(4));
        for (uint256 i = 0; i < ops.length; ++i) {
            ops[i] = operation(dice, allCharge || dice.oneIn(2));
        }
        deliverAndCount(ops, allCharge);
    }

    function deliverAndCount(PackedUserOperation[] memory ops, bool allCharge) internal {
        allowDay((block.timestamp - DAY_OVERRUN - 1) / 1 days);
        allowDay(block.timestamp / 1 days);

        (uint256 dayBefore, uint256 spentBefore) = module.spentOf(account, SESSION_KEY, TOKENS);
        (uint256 tokensBefore, uint256 etherBefore) = (received(), etherOfAccount());
        deliver(ops);
        uint256 moved = received() - tokensBefore;
        (uint256 day, uint256 spentAfter) = module.spentOf(account, SESSION_KEY, TOKENS);

        bool isOverrun = block.timestamp % 1 days <= DAY_OVERRUN;
        if (!isOverrun) {
            movedOn[block.timestamp / 1 days] += moved;
            etherOn[block.timestamp / 1 days] += etherBefore - etherOfAccount();
        }
        // A batch that begins a day in its overrun may have charged the day before, too.
        if (day != dayBefore && isOverrun) return;
        uint256 charged = day == dayBefore ? spentAfter - spentBefore : spentAfter;
        if (charged < moved || (allCharge && charged != moved)) ++mischarged;
    }

    function allowDay(uint256 day) internal {
        if (day > lastAllowedDay) (lastAllowedDay, allowed) = (day, allowed + BUDGET);
    }
}
