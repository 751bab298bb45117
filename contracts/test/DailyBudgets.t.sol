// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./BudgetedSession.sol";

/// The cheatcodes that tell which keys of mappings a contract has used.
interface IStorageRecorder {
    function record() external;
    function startMappingRecording() external;
    function accesses(address target) external returns (bytes32[] memory reads, bytes32[] memory writes);
    function getMappingKeyAndParentOf(address target, bytes32 slot) external returns (bool found, bytes32 key, bytes32 parent);
}

/// A daily budget is charged for what executed, and nothing spends more than it.
contract DailyBudgetsTest is BudgetedSession {
    /// What an operation of `plain` can pay for gas.
    uint256 constant FEE = (VERIFICATION_GAS + CALL_GAS + 50_000) * 1 gwei;

    function setUp() public {
        deployAccount();
        setLimits(account, sessionLimits());
    }

    // ---------------------------------------------------------------- reverts

    function test_a_payment_that_the_token_refused_is_retried_on_the_same_day() public {
        uint256 balance = token.balanceOf(account);
        vm.prank(account);
        token.transfer(address(0xbeef), balance);
        PackedUserOperation memory op = charging(payment(BUDGET));
        deliver(op);
        check(passedValidation(op) && received() == 0, "reverted");
        token.mint(account, 10 * BUDGET);
        hasLeft(BUDGET);
        hasLeft(0);
    }

    function test_a_later_revert_undoes_the_payment_and_keeps_earlier_charges() public {
        deliver(charging(payment(30)));
        PackedUserOperation memory op = charging(thenFailure(payment(70)));
        deliver(op);
        check(passedValidation(op) && received() == 30, "reverted");
        hasLeft(70);
    }

    function test_without_the_charging_call_validation_charges() public {
        deliver(plain(payment(30)));
        deliver(plain(thenFailure(payment(50))));
        eq(received(), 30, "one payment");
        hasLeft(20);
    }

    function test_a_revert_is_charged_its_fee_but_not_its_ether() public {
        uint256 deposit = IEntryPointDeposits(ENTRY_POINT).balanceOf(account);
        deliver(charging(thenFailure(listOf(Execution(FRIEND, 0.5 ether, "")))));
        check(IEntryPointDeposits(ENTRY_POINT).balanceOf(account) < deposit, "the fee was paid");
        eq(spent(ETHER_AND_FEES), FEE, "only the fee");
        uint256 left = 1 ether - 2 * FEE;
        deliver(charging(listOf(Execution(FRIEND, left + 1, ""))));
        eq(FRIEND.balance, 0, "more than is left");
        deliver(charging(listOf(Execution(FRIEND, left, ""))));
        eq(FRIEND.balance, left, "all that is left");
        eq(spent(ETHER_AND_FEES), 1 ether, "ether and both fees");
    }

    function test_reverting_operations_cannot_take_more_fees_than_the_budget() public {
        IEntryPointDeposits(ENTRY_POINT).depositTo{value: 10 ether}(account);
        PackedUserOperation[] memory ops = new PackedUserOperation[](4);
        for (uint256 i = 0; i < ops.length; ++i) {
            ops[i] = charging(followedBy(payment(1), Execution(mischief, 0, abi.encodeCall(IMischief.burn, ()))));
            ops[i].gasFees = bytes32(uint256(300 gwei) << 128 | 300 gwei);
        }
        deliver(ops);
        check(AGGREGATOR.balance > 0.6 ether && AGGREGATOR.balance <= 1 ether, "the fees of two operations");
        eq(spent(ETHER_AND_FEES), 2 * 300 * FEE, "charged");
    }

    function test_an_operation_that_exceeds_one_budget_charges_none() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[0] = charging(listOf(Execution(FRIEND, 0.6 ether, "")));
        ops[1] = charging(followedBy(payment(BUDGET), Execution(FRIEND, 0.6 ether, "")));
        deliver(ops);
        check(!passedValidation(ops[1]) && FRIEND.balance == 0.6 ether && received() == 0, "the second was refused");
        hasLeft(BUDGET);
    }

    /// With any gas limit, either the payment and its charge happen, or neither does.
    function test_running_out_of_gas_cannot_skip_the_charge() public {
        PackedUserOperation memory op = charging(payment(BUDGET));
        uint256 metered = meteredGas(account, op.callData);
        (uint256 paid, uint256 unpaid) = (0, 0);
        for (uint256 gas_ = metered - 12_000; gas_ < metered + 6_000; gas_ += 200) {
            uint256 state = vm.snapshotState();
            op.accountGasLimits = bytes32(VERIFICATION_GAS << 128 | gas_);
            deliver(op);
            check(passedValidation(op), "valid");
            eq(spent(TOKENS), received(), "charged as paid");
            if (received() == 0) ++unpaid;
            else ++paid;
            vm.revertToState(state);
        }
        check(paid != 0 && unpaid != 0, "the limits lie on both sides of the need");
    }

    // ---------------------------------------------------------------- batches

    /// The EntryPoint validates all three before it executes any. The bits of `charges` say which have the charging call.
    function test_no_order_in_a_batch_exceeds_the_budget() public {
        for (uint256 charges = 0; charges < 8; ++charges) {
            uint256 state = vm.snapshotState();
            PackedUserOperation[] memory ops = new PackedUserOperation[](3);
            for (uint256 i = 0; i < ops.length; ++i) {
                ops[i] = operationOf(payment(40), charges >> i & 1 != 0);
            }
            deliver(ops);
            eq(received(), 80, "two of three");
            hasLeft(20);
            vm.revertToState(state);
        }
    }

    /// The second offers so high a price that its fee alone would exceed all that the first can pay.
    function test_an_operation_that_fits_only_alone_pays_nothing_and_keeps_its_occurrence() public {
        IEntryPointDeposits(ENTRY_POINT).depositTo{value: 10 ether}(account);
        for (uint256 charges = 0; charges < 4; ++charges) {
            uint256 state = vm.snapshotState();
            PackedUserOperation[] memory ops = new PackedUserOperation[](2);
            ops[0] = operationOf(payment(60), charges & 1 != 0);
            ops[1] = operationOf(payment(60), charges & 2 != 0);
            ops[1].gasFees = bytes32(uint256(300 gwei) << 128 | 300 gwei);
            uint256 before = etherOfAccount();
            deliver(ops);
            eq(received(), 60, "only the first");
            check(before - etherOfAccount() <= FEE, "only the first paid a fee");
            vm.warp(nextMidnight());
            setValidity(ops[1], block.timestamp, block.timestamp + 1 hours);
            vm.warp(block.timestamp + 1);
            deliver(ops[1]);
            eq(received(), 120, "the same occurrence on the next day");
            vm.revertToState(state);
        }
    }

    /// The hook tries the second and the third again, each in a `handleOps` of its own.
    function test_a_charged_reservation_counts_once_in_its_transaction() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](3);
        ops[0] = charging(payment(60));
        ops[1] = charging(payment(41));
        ops[2] = charging(payment(40));
        // The third becomes valid only after the first.
        ops[2].nonce = ops[0].nonce + 1;
        deliver(ops);
        check(!passedValidation(ops[1]), "the second was refused");
        eq(received(), BUDGET, "the first and the third");
        hasLeft(0);
    }

    function test_a_revert_holds_the_budget_only_until_its_transaction_ends() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[0] = charging(thenFailure(payment(BUDGET)));
        ops[1] = charging(payment(BUDGET));
        deliver(ops);
        check(passedValidation(ops[0]) && !passedValidation(ops[1]), "the first reverted, and the second was refused");
        deliver(ops[1]);
        eq(received(), BUDGET, "the second");
        hasLeft(0);
    }

    function test_a_reservation_belongs_to_its_account() public {
        addAccounts(1);
        token.mint(accounts[1], BUDGET);
        setLimits(accounts[1], sessionLimits());
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[0] = charging(payment(60));
        ops[1] = abi.decode(abi.encode(ops[0]), (PackedUserOperation));
        ops[1].sender = accounts[1];
        deliver(ops);
        eq(received(), 120, "both paid under the same number");
        hasLeft(40);
    }

    function changeOfLimits(uint256 kind) private view returns (Execution[] memory) {
        Session memory session = Session(SESSION_KEY, 0, 0, 0);
        Limits memory limits = sessionLimits();
        if (kind == 0) limits.budgets[TOKENS - 1].maxPerDay = 0;
        Execution memory enable =
            Execution(address(module), 0, abi.encodeCall(module.enableSessionWithLimits, (session, limits)));
        if (kind == 0) return listOf(enable);
        bytes memory end = kind == 1
            ? abi.encodeCall(module.revokeSession, (SESSION_KEY))
            : abi.encodeCall(module.removeLimits, (SESSION_KEY));
        return followedBy(listOf(Execution(address(module), 0, end)), enable);
    }

    /// The first operation makes the account's owner lift the daily budget, begin the session again, or replace its limits.
    function test_limits_that_change_inside_a_batch_do_not_free_its_operations() public {
        vm.prank(account);
        (bool ok,) = account.call(abi.encodeWithSignature("setOwner(address)", mischief));
        check(ok, "the owner is a contract");
        for (uint256 kind = 0; kind < 3; ++kind) {
            uint256 state = vm.snapshotState();
            uint256 revision = module.revisionOf(account, SESSION_KEY);
            PackedUserOperation[] memory ops = new PackedUserOperation[](2);
            ops[0] = charging(followedBy(payment(60), throughMischief(account, callDataOf(changeOfLimits(kind)))));
            ops[0].accountGasLimits = bytes32(VERIFICATION_GAS << 128 | 2 * CALL_GAS);
            ops[1] = charging(payment(30));
            deliver(ops);
            check(module.revisionOf(account, SESSION_KEY) > revision && passedValidation(ops[1]), "changed in between");
            eq(received(), 90, "both paid");
            setLimits(account, sessionLimits());
            hasLeft(10);
            vm.revertToState(state);
        }
    }

    // ---------------------------------------------------------------- midnight

    function nextMidnight() private view returns (uint256) {
        return (block.timestamp / 1 days + 1) * 1 days;
    }

    function paymentFrom(uint256 validAfter, uint256 amount, bool charges) private returns (PackedUserOperation memory op) {
        op = operationOf(payment(amount), charges);
        setValidity(op, validAfter, validAfter + 1 hours);
    }

    /// Yesterday's operations count for yesterday, until a validation has begun the new day.
    function test_two_days_in_one_batch_have_a_budget_each() public {
        uint256 midnight = nextMidnight();
        vm.warp(midnight + 5 minutes);
        for (uint256 today = 0; today < 3; ++today) {
            uint256 state = vm.snapshotState();
            PackedUserOperation[] memory ops = new PackedUserOperation[](3);
            for (uint256 i = 0; i < ops.length; ++i) {
                ops[i] = paymentFrom(i == today ? midnight : midnight - 1, 40, true);
            }
            deliver(ops);
            eq(received(), today == 0 ? 80 : 120, "at most two for a day");
            hasLeft(today == 2 ? 60 : 20);
            vm.revertToState(state);
        }
    }

    function test_a_new_day_in_the_batch_does_not_renew_yesterdays_budget() public {
        uint256 midnight = nextMidnight();
        deliver(charging(payment(BUDGET)));
        vm.warp(midnight + 5 minutes);
        PackedUserOperation[] memory ops = new PackedUserOperation[](3);
        ops[0] = paymentFrom(midnight - 1, BUDGET, true);
        ops[1] = paymentFrom(midnight, 1, false);
        ops[2] = paymentFrom(midnight - 1, BUDGET - 1, true);
        deliver(ops);
        eq(received(), 2 * BUDGET, "two days' budgets");
        hasLeft(0);
    }

    function test_tomorrows_operation_does_not_begin_a_new_day() public {
        deliver(charging(payment(BUDGET)));
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[0] = paymentFrom(nextMidnight(), 1, true);
        ops[1] = charging(payment(BUDGET - 1));
        deliver(ops);
        eq(received(), BUDGET, "nothing more");
    }

    function test_a_reserved_amount_expires_with_its_day() public {
        uint256 midnight = nextMidnight();
        PackedUserOperation memory op = paymentFrom(midnight - 1, BUDGET, true);
        vm.warp(midnight + 15 minutes + 1);
        deliver(op);
        eq(received(), 0, "too late");
        vm.warp(midnight + 15 minutes);
        deliver(op);
        eq(received(), BUDGET, "in time");
    }

    // ---------------------------------------------------------------- other calls than the charging call

    /// A payment of 30, with a call that differs from the charging call in one way.
    function nearlyCharging(uint256 kind) private returns (PackedUserOperation memory) {
        Execution memory charge = chargeOf(nextNumber() + (kind == 0 ? 1 : 0));
        if (kind == 1) return plain(followedBy(listOf(charge), payment(30)[0]));
        if (kind == 2) charge.callData = bytes.concat(charge.callData, hex"00");
        if (kind == 3) charge.target = address(0xc0de);
        if (kind == 4) charge.value = 1;
        if (kind == 5) charge.callData = abi.encodeWithSignature("other(uint256)", nextNumber());
        return plain(followedBy(payment(30), charge));
    }

    function test_any_other_call_needs_a_rule() public {
        for (uint256 kind = 0; kind < 6; ++kind) {
            PackedUserOperation memory op = nearlyCharging(kind);
            deliver(op);
            check(!passedValidation(op), "refused");
        }
        eq(received(), 0, "nothing was paid");
    }

    function test_any_other_call_that_a_rule_allows_leaves_the_charge_to_validation() public {
        Limits memory limits = sessionLimits();
        Execution memory charge = chargeOf(0);
        limits.rules[3] = ruleFor(charge.target, bytes4(charge.callData));
        limits.rules[4] = ruleFor(address(0xc0de), bytes4(charge.callData));
        setLimits(account, limits);
        for (uint256 kind = 0; kind < 4; ++kind) {
            uint256 state = vm.snapshotState();
            deliver(nearlyCharging(kind));
            eq(received(), 30, "paid");
            hasLeft(70);
            vm.revertToState(state);
        }
    }

    function test_a_repeated_charge_that_a_rule_allows_frees_nothing() public {
        Limits memory limits = sessionLimits();
        Execution memory charge = chargeOf(nextNumber());
        limits.rules[3] = ruleFor(charge.target, bytes4(charge.callData));
        setLimits(account, limits);
        PackedUserOperation[] memory ops = new PackedUserOperation[](3);
        ops[0] = charging(followedBy(payment(50), charge));
        ops[1] = charging(payment(50));
        ops[2] = charging(payment(1));
        deliver(ops);
        deliver(ops[2]);
        eq(received(), BUDGET, "the first two");
    }

    /// In this mode of ERC-7579, an account would go on after a charge that reverts.
    function test_the_mode_that_ignores_failures_is_refused() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        for (uint256 i = 0; i < ops.length; ++i) {
            Execution[] memory calls = followedBy(payment(BUDGET), chargeOf(nextNumber()));
            ops[i] = plain(calls);
            ops[i].callData = abi.encodeCall(IExecute.execute, (hex"0101", abi.encode(calls)));
        }
        deliver(ops);
        eq(received(), 0, "nothing was paid");
    }

    function test_a_target_cannot_charge_the_accounts_reservation() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        Execution memory charge = chargeOf(nextNumber());
        ops[0] = charging(thenFailure(payment(60)));
        ops[1] = charging(followedBy(payment(10), throughMischief(charge.target, charge.callData)));
        deliver(ops);
        eq(received(), 10, "the second");
        hasLeft(90);
    }

    /// The second operation is approved while the first runs, whose payment has not been charged yet.
    function test_a_target_cannot_execute_an_operation_before_the_charge() public {
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[1] = charging(payment(BUDGET));
        bytes memory nested = abi.encodeCall(IEntryPoint.handleOps, (alone(ops[1]), AGGREGATOR));
        ops[0] = charging(followedBy(payment(BUDGET), throughMischief(ENTRY_POINT, nested)));
        deliver(ops);
        eq(received(), BUDGET, "one payment");
        hasLeft(0);
    }

    function test_a_reservation_ends_with_its_transaction() public {
        Execution memory charge = chargeOf(nextNumber());
        deliver(charging(thenFailure(payment(60))));
        vm.prank(account);
        (bool ok,) = charge.target.call(charge.callData);
        check(ok, "it does nothing");
        hasLeft(BUDGET);
    }

    // ---------------------------------------------------------------- hooks and strangers

    function replaceHook() private returns (LawlessHook lawless) {
        lawless = new LawlessHook(ENTRY_POINT);
        lawless.serve(module);
        module.proposeNextHook(address(lawless));
        vm.warp(block.timestamp + 7 days);
        module.applyNextHook();
    }

    /// The key under which `DailyBudgets` keeps today's total of a transaction.
    function projectionKey() private view returns (uint256) {
        return (uint256(uint160(SESSION_KEY)) << 8 | TOKENS) << 24 | block.timestamp / 1 days;
    }

    /// A hook can write any transient slot of the module. Here it also writes those with the numbers of the projection and
    /// the reservations.
    function paysForty(LawlessHook lawless, uint256 times) private returns (bool ok) {
        PackedUserOperation[] memory ops = new PackedUserOperation[](times);
        bytes32[] memory slots = new bytes32[](4 * times + 1);
        for (uint256 i = 0; i < times; ++i) {
            uint256 first = uint256(keccak256(abi.encode(account, nextNumber())));
            for (uint256 word = 1; word < 4; ++word) {
                slots[4 * i + word] = bytes32(first + word);
            }
            ops[i] = charging(payment(40));
            slots[4 * i] = center.consentHash(consentOf(ops[i]));
        }
        slots[4 * times] = keccak256(abi.encode(account, projectionKey()));
        (ok,) = address(lawless).call(abi.encodeCall(lawless.run, (ops, slots)));
    }

    function test_a_replaced_hook_cannot_exceed_the_budget() public {
        LawlessHook lawless = replaceHook();
        check(!paysForty(lawless, 3), "three are refused");
        check(paysForty(lawless, 2), "two are valid");
        eq(received(), 80, "two payments");
        eq(spent(TOKENS), 80, "charged");
    }

    function test_a_number_that_equals_the_projections_key_changes_no_charge() public {
        LawlessHook lawless = replaceHook();
        PackedUserOperation[] memory ops = new PackedUserOperation[](2);
        ops[0] = plain(followedBy(payment(60), chargeOf(projectionKey())));
        ops[0].signature = sessionData(SESSION_KEY, projectionKey(), uint48(block.timestamp - 1), uint48(block.timestamp + 9));
        ops[1] = charging(payment(40));
        lawless.run(ops, consentsOf(ops));
        eq(received(), BUDGET, "both paid");
        eq(spent(TOKENS), BUDGET, "charged");
    }

    function test_only_the_module_claims_and_inherits() public {
        bytes32 budget = bytes32(uint256(uint160(SESSION_KEY)) << 8 | TOKENS);
        uint256 tomorrow = block.timestamp / 1 days + 1;
        string memory claim = "claim(address,uint256,(bytes32,uint256,uint256,uint256,uint256))";
        bytes[2] memory calls = [
            abi.encodeWithSignature(claim, account, 1, budget, tomorrow, 0, 0, BUDGET),
            abi.encodeWithSignature("inherit(address,bytes32,uint256,uint256)", account, budget, tomorrow, 0)
        ];
        address[3] memory callers = [address(hook), account, address(this)];
        address budgets = module.dailyBudgets();
        deliver(charging(payment(BUDGET)));
        for (uint256 i = 0; i < calls.length * callers.length; ++i) {
            address caller = callers[i / calls.length];
            vm.prank(caller);
            (bool ok, bytes memory reason) = budgets.call(calls[i % calls.length]);
            check(!ok, "refused");
            eq(keccak256(reason), keccak256(abi.encodeWithSignature("OnlyModule(address)", caller)), "by name");
        }
        hasLeft(0);
    }

    /// ERC-7562 allows validation only storage whose innermost key is the account.
    function test_the_budgets_storage_is_associated_with_the_account() public {
        IStorageRecorder recorder = IStorageRecorder(address(vm));
        recorder.record();
        recorder.startMappingRecording();
        deliver(charging(payment(BUDGET)));
        address budgets = module.dailyBudgets();
        (bytes32[] memory reads,) = recorder.accesses(budgets);
        check(reads.length != 0, "storage was used");
        for (uint256 i = 0; i < reads.length; ++i) {
            (bool found, bytes32 key,) = recorder.getMappingKeyAndParentOf(budgets, reads[i]);
            check(found && key == bytes32(uint256(uint160(account))), "associated");
        }
    }

    // ---------------------------------------------------------------- who needs the charging call

    function needsCharge() private view returns (bool) {
        address target = module.chargeTargetOf(account, SESSION_KEY);
        check(target == address(0) || target == module.dailyBudgets(), "the module's own contract");
        return target != address(0);
    }

    function test_only_calls_with_a_daily_budget_have_a_charge_target() public {
        check(needsCharge(), "with a daily budget");
        vm.startPrank(account);
        module.revokeSession(SESSION_KEY);
        module.enableSession(Session(SESSION_KEY, 0, 0, 0));
        check(needsCharge(), "limits outlast their session");
        module.removeLimits(SESSION_KEY);
        vm.stopPrank();
        check(!needsCharge(), "without limits");
        Limits memory limits = sessionLimits();
        limits.budgets[TOKENS - 1].maxPerDay = 0;
        limits.rules[1].budget = 0;
        setLimits(account, limits);
        check(!needsCharge(), "only the fee has a daily budget");
    }

    /// The owner may change the limits after the operators have built an operation.
    function test_a_needless_charging_call_does_no_harm() public {
        Limits memory limits = sessionLimits();
        limits.budgets[TOKENS - 1].maxPerDay = 0;
        setLimits(account, limits);
        deliver(charging(payment(BUDGET)));
        vm.prank(account);
        module.removeLimits(SESSION_KEY);
        deliver(charging(payment(BUDGET)));
        eq(received(), 2 * BUDGET, "both paid");
    }
}
