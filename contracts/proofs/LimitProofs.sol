// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./LimitHarness.sol";

/// A call with two arguments.
struct Call {
    address target;
    uint256 value;
    bytes4 selector;
    uint256 recipient;
    uint256 amount;
}

/// A session's limits hold for operations that a quorum has approved.
contract LimitProofs is LimitHarness {
    /// @custom:bound one transfer rule with any budget; any call with two arguments
    function check_limits_bind_a_call(Budget memory budget, Call memory call) public {
        limit(transferRule(), budget);
        vm.assume(approveAndValidate(consentFor(1), singleCall(call.target, call.value, dataOf(call))).valid);
        assertPaysPayee(call);
        assert(call.amount <= budget.maxPerOperation);
        assert(budget.maxPerDay == 0 || call.amount <= budget.maxPerDay);
        reachable(call.amount != 0 && call.amount == budget.maxPerOperation);
    }

    /// @custom:bound one transfer rule, 100 per operation; a canonical batch of any two calls with two arguments
    function check_limits_bind_a_batch(Call memory first, Call memory second) public {
        limit(transferRule(), Budget(100, 0));
        PackedUserOperation memory operation = twoCalls(
            Execution(first.target, first.value, dataOf(first)), Execution(second.target, second.value, dataOf(second))
        );
        vm.assume(approveAndValidate(consentFor(1), operation).valid);
        assertPaysPayee(first);
        assertPaysPayee(second);
        assert(first.amount + second.amount <= 100);
        reachable(first.amount == 60 && second.amount == 40);
    }

    /// @custom:bound one transfer rule, 100 per operation and 250 per day; any three amounts on one day
    function check_a_daily_budget_binds_operations(uint256[3] memory amounts) public {
        uint256 total = payAll(amounts);
        assert(total <= 250);
        reachable(total == 250);
    }

    /// @custom:bound as for the daily budget, which can be spent in full
    function check_false_a_daily_budget_is_never_used_up(uint256[3] memory amounts) public {
        assert(payAll(amounts) < 250);
    }

    /// @custom:bound one transfer from a daily budget, valid from noon until any time
    function check_an_operation_expires_with_its_day(uint48 validUntil) public {
        limit(transferRule(), Budget(100, 250));
        Consent memory consent = consentFor(1);
        consent.validUntil = validUntil;
        Validation memory result = approveAndValidate(consent, payment(1));
        vm.assume(result.valid);
        assert(result.validAfter == NOON);
        assert(result.validUntil != 0 && result.validUntil <= NOON + 12 hours + 15 minutes);
        reachable(result.validUntil < validUntil);
    }

    /// @custom:bound one transfer rule, 100 per operation and 150 per day; any two amounts around a pause with any times
    function check_a_pause_keeps_limits_and_spending(uint256[2] memory amounts, uint48 from, uint48 until) public {
        limit(transferRule(), Budget(100, 150));
        vm.assume(approveAndValidate(consentFor(1), payment(amounts[0])).valid);
        assert(succeeds(ACCOUNT, abi.encodeCall(module.restrictSession, (SESSION_KEY, from, until))));
        vm.assume(approveAndValidate(consentFor(2), payment(amounts[1])).valid);
        assert(amounts[0] + amounts[1] <= 150);
        reachable(amounts[0] + amounts[1] == 150);
    }

    /// @custom:bound one fee rule with any maximum; any three gas limits of 32 bits, at 2^30 wei; no paymaster
    function check_limits_bind_the_fee(uint256 maximum, uint32 verification, uint32 execution, uint32 overhead) public {
        CallRule memory rule;
        rule.maxValue = maximum;
        limit(rule, Budget(0, 0));
        PackedUserOperation memory operation;
        operation.accountGasLimits = bytes32(uint256(verification) << 128 | execution);
        operation.preVerificationGas = overhead;
        operation.gasFees = bytes32(uint256(1 << 30));
        vm.assume(approveAndValidate(consentFor(1), operation).valid);
        uint256 fee = (uint256(execution) + verification + overhead) << 30;
        assert(fee <= maximum);
        reachable(fee != 0 && fee == maximum);
    }

    /// @custom:bound a session without limits; any call with two arguments
    function check_no_session_calls_what_controls_the_account(Call memory call) public {
        vm.assume(approveAndValidate(consentFor(1), singleCall(call.target, call.value, dataOf(call))).valid);
        assert(call.target != address(0));
        assert(call.target != ACCOUNT);
        assert(call.target != address(module));
        assert(call.target != address(hook));
        assert(call.target != hook.entryPoint());
        reachable(true);
    }

    function payAll(uint256[3] memory amounts) private returns (uint256 total) {
        limit(transferRule(), Budget(100, 250));
        for (uint256 i = 0; i < amounts.length; ++i) {
            vm.assume(approveAndValidate(consentFor(i), payment(amounts[i])).valid);
            total += amounts[i];
        }
    }

    function dataOf(Call memory call) private pure returns (bytes memory) {
        return abi.encodePacked(call.selector, call.recipient, call.amount);
    }

    function assertPaysPayee(Call memory call) private pure {
        assert(call.target == TOKEN);
        assert(call.value == 0);
        assert(call.selector == TRANSFER);
        assert(call.recipient == uint160(PAYEE));
    }
}
