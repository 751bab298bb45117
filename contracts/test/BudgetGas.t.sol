// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Budgeting.sol";

/// The gas of daily budgets, for operations that are built as operators build them.
contract BudgetGasTest is Budgeting {
    uint256 constant BATCH = 24;
    uint256 constant MAX_BUDGETS = 8;
    /// The default terms of crates/protocol.
    uint256 constant VERIFICATION_GAS = 200_000;
    uint256 constant PRE_VERIFICATION_GAS = 80_000;
    /// The most that the charging call may add to an operation.
    uint256 constant CHARGING_GAS = 17_000;

    /// Gas per operation.
    /// @param burnt what the chain takes from the submitter
    /// @param paid what the account pays, before the price is adjusted to the batch
    struct Bill {
        uint256 burnt;
        uint256 paid;
    }

    IDemoToken token;
    uint256 day;

    function setUp() public {
        deployNetwork(4);
        addAccounts(BATCH);
        token = deployToken();
        for (uint256 i = 0; i < BATCH; ++i) {
            token.mint(accounts[i], 100);
        }
    }

    function built(uint256 i, Execution[] memory calls) private returns (PackedUserOperation memory op) {
        uint256 number = occurrence(i + 1) + day * 1 days / SLOT_SECONDS;
        op = operationTo(accounts[i], i + 1, address(0), "");
        op.callData = builtCallData(accounts[i], number, calls);
        op.accountGasLimits = bytes32(VERIFICATION_GAS << 128 | withMargin(meteredGas(accounts[i], op.callData)));
        op.preVerificationGas = PRE_VERIFICATION_GAS + 16 * op.callData.length;
        op.signature = sessionData(SESSION_KEY, number, uint48(block.timestamp - 1), uint48(block.timestamp + 9));
    }

    /// One transfer of each of the first `count` accounts, on the next day.
    function transfers(uint256 count) private returns (Bill memory bill) {
        vm.warp(GENESIS + SLOT * SLOT_SECONDS + ++day * 1 days);
        PackedUserOperation[] memory ops = new PackedUserOperation[](count);
        for (uint256 i = 0; i < count; ++i) {
            ops[i] = built(i, listOf(transferOf(address(token), payee(i), 1)));
        }
        uint256 before = AGGREGATOR.balance;
        submit(submissionOf(ops, approvals(count), firstOf(4)));
        bill = Bill(vm.lastCallGas().gasTotalUsed / count, (AGGREGATOR.balance - before) / 1 gwei / count);
        for (uint256 i = 0; i < count; ++i) {
            eq(token.balanceOf(payee(i)), day, "one transfer a day");
        }
    }

    /// Measures a batch and then a lone operation, after a first day that creates the storage.
    function costsAtMost(uint256 more, Bill memory earlierInBatch, Bill memory earlierAlone) private {
        transfers(BATCH);
        Bill memory inBatch = transfers(BATCH);
        Bill memory alone = transfers(1);
        print(string.concat("one of 24 burns ", vm.toString(inBatch.burnt), ", and costs ", vm.toString(inBatch.paid)));
        print(string.concat("alone it burns ", vm.toString(alone.burnt), ", and costs ", vm.toString(alone.paid)));
        check(inBatch.burnt <= earlierInBatch.burnt + more && inBatch.paid <= earlierInBatch.paid + more, "in a batch");
        check(alone.burnt <= earlierAlone.burnt + more && alone.paid <= earlierAlone.paid + more, "alone");
    }

    // The earlier bills are those of the contracts of release 1.0.0-rc.3, in these same tests.

    function test_without_limits() public {
        costsAtMost(0, Bill(74_379, 130_702), Bill(315_828, 135_509));
    }

    function test_with_limits_but_no_daily_budget() public {
        for (uint256 i = 0; i < BATCH; ++i) {
            setLimits(accounts[i], stepLimits(address(token), payee(i)));
        }
        costsAtMost(0, Bill(89_686, 146_009), Bill(331_135, 150_816));
    }

    function test_with_a_daily_budget() public {
        for (uint256 i = 0; i < BATCH; ++i) {
            setLimits(accounts[i], budgetedStepLimits(address(token), payee(i)));
        }
        costsAtMost(CHARGING_GAS, Bill(98_042, 154_365), Bill(339_491, 159_172));
    }

    function test_with_daily_budgets_for_the_call_and_the_fee() public {
        for (uint256 i = 0; i < BATCH; ++i) {
            Limits memory limits = budgetedStepLimits(address(token), payee(i));
            limits.rules[1].budget = 2;
            limits.budgets = new Budget[](2);
            (limits.budgets[0], limits.budgets[1]) = (Budget(1, 1), Budget(1 ether, 1 ether));
            setLimits(accounts[i], limits);
        }
        costsAtMost(CHARGING_GAS, Bill(105_916, 162_239), Bill(347_365, 167_046));
    }

    /// The cheapest calls that take from `count` budgets: they send no ether, and their one target has no code.
    function cheapestCalls(uint256 count) private returns (Execution[] memory calls) {
        Limits memory limits = Limits(new CallRule[](count), new Budget[](count));
        calls = new Execution[](count);
        for (uint8 i = 0; i < count; ++i) {
            bytes4 selector = bytes4(uint32(i + 1));
            limits.rules[i] = ruleFor(payee(0), selector);
            limits.rules[i].budget = i + 1;
            limits.budgets[i] = Budget(1, 1);
            calls[i] = Execution(payee(0), 0, abi.encodeWithSelector(selector, 1));
        }
        setLimits(accounts[0], limits);
    }

    /// Whether the operation charges its last budget with these gas limits. Undoes it.
    function charges(PackedUserOperation memory op, uint8 budgets, uint256 verificationGas, uint256 callGas)
        private
        returns (bool)
    {
        uint256 state = vm.snapshotState();
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = op;
        op.accountGasLimits = bytes32(verificationGas << 128 | callGas);
        submitOrRefuse(submissionOf(ops, approvals(1), firstOf(4)));
        (, uint256 spent) = module.spentOf(op.sender, SESSION_KEY, budgets);
        vm.revertToState(state);
        return spent == 1;
    }

    /// Operators measure `chargeBudgets` without a reservation, so their margin must pay for the real charge. Half of it does.
    function test_the_margin_covers_the_charge_of_any_number_of_budgets() public {
        for (uint8 count = 1; count <= MAX_BUDGETS; ++count) {
            PackedUserOperation memory op = built(0, cheapestCalls(count));
            uint256 metered = meteredGas(op.sender, op.callData);
            check(charges(op, count, 1_000_000, (metered + withMargin(metered)) / 2), "charged");
        }
    }

    /// With more budgets, operators measure the validation of a session's first operation.
    function test_the_default_verification_gas_covers_the_first_use_of_three_budgets() public {
        PackedUserOperation memory op = built(0, cheapestCalls(3));
        check(charges(op, 3, VERIFICATION_GAS, 100_000), "charged");
    }
}
