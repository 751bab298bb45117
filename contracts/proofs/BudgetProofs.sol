// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./LimitHarness.sol";

/// A transfer in a batch.
/// @param charges whether the operation's last call charges the budget
/// @param reverts whether the token refuses it
struct Transfer {
    uint256 amount;
    bool charges;
    bool reverts;
}

/// A daily budget is charged for what executes, and binds a quorum and a hook.
/// @dev Like the EntryPoint, the proofs validate all operations of a batch before they execute any. Each proof is one
///      transaction, and an operation that reverts is one whose charging call does not run.
contract BudgetProofs is LimitHarness {
    bytes4 private constant CHARGE = bytes4(keccak256("chargeBudgets(uint256)"));

    /// @custom:bound 100 per operation and 250 per day; a batch of any three amounts, each with or without the charge or a revert
    function check_a_batch_stays_within_the_budget(Transfer[3] memory transfers) public {
        limit(transferRule(), Budget(100, 250));
        for (uint256 i = 0; i < transfers.length; ++i) {
            uint256 amount = transfers[i].amount;
            vm.assume(approveAndValidate(consentFor(i), transfers[i].charges ? charging(amount, i) : payment(amount)).valid);
        }
        uint256 moved;
        uint256 chargedInVain;
        for (uint256 i = 0; i < transfers.length; ++i) {
            Transfer memory transfer = transfers[i];
            if (transfer.reverts) chargedInVain += transfer.charges ? 0 : transfer.amount;
            else moved += transfer.amount;
            if (transfer.charges && !transfer.reverts) assert(charge(i));
        }
        assert(spent() == moved + chargedInVain);
        assert(spent() <= 250);
        reachable(moved == 250 && transfers[0].charges && !transfers[1].charges);
    }

    /// @custom:bound any budget; any amount that reverts
    function check_a_revert_leaves_the_whole_budget(uint224 budget, uint256 reverted) public {
        vm.assume(budget != 0);
        limit(transferRule(), Budget(budget, budget));
        assert(approveAndValidate(consentFor(1), charging(reverted, 1)).valid == (reverted <= budget));
        assert(spent() == 0);
        reachable(reverted == budget);
    }

    /// @custom:bound as for the revert
    function check_false_a_revert_spends_the_budget(uint256 reverted) public {
        limit(transferRule(), Budget(100, 100));
        vm.assume(approveAndValidate(consentFor(1), charging(reverted, 1)).valid);
        assert(spent() == reverted);
    }

    /// @custom:bound any budget; any two amounts with the charge, of which the first may execute before the second validation
    function check_validation_accepts_exactly_what_fits(uint224 budget, uint224[2] memory amounts, bool executesFirst) public {
        vm.assume(budget != 0);
        limit(transferRule(), Budget(budget, budget));
        vm.assume(approveAndValidate(consentFor(0), charging(amounts[0], 0)).valid);
        if (executesFirst) assert(charge(0));
        bool valid = approveAndValidate(consentFor(1), charging(amounts[1], 1)).valid;
        assert(valid == (uint256(amounts[0]) + amounts[1] <= budget));
        reachable(!valid && amounts[1] <= budget && !executesFirst);
    }

    /// @custom:bound one transfer; any last call with one argument, which a rule allows, to the budgets or one other address
    function check_only_the_charging_call_defers_the_charge(bool toBudgets, uint256 value, bytes4 selector, uint256 number)
        public
    {
        address target = toBudgets ? module.dailyBudgets() : address(0xb003);
        CallRule[] memory rules = new CallRule[](2);
        rules[0] = transferRule();
        (rules[1].target, rules[1].selector, rules[1].maxValue) = (target, selector, value);
        limit(rules, Budget(100, 250));
        Execution memory last = Execution(target, value, abi.encodeWithSelector(selector, number));
        vm.assume(approveAndValidate(consentFor(1), twoCalls(transferOf(100), last)).valid);
        bool isCharge = toBudgets && value == 0 && selector == CHARGE && number == 1;
        assert(spent() == (isCharge ? 0 : 100));
        reachable(toBudgets && selector == CHARGE && !isCharge);
    }

    /// @custom:bound one budget for a transfer and the fee; any amount, and any gas limit of 32 bits at 2^30 wei
    function check_the_fee_is_charged_even_if_the_calls_revert(uint256 amount, uint32 gas_) public {
        CallRule[] memory rules = new CallRule[](2);
        rules[0] = transferRule();
        (rules[1].maxValue, rules[1].budget) = (1 ether, 1);
        limit(rules, Budget(2 ether, 1 ether));
        PackedUserOperation memory operation = charging(amount, 1);
        (operation.preVerificationGas, operation.gasFees) = (gas_, bytes32(uint256(1 << 30)));
        vm.assume(approveAndValidate(consentFor(1), operation).valid);
        uint256 fee = uint256(gas_) << 30;
        assert(spent() == fee);
        assert(charge(1));
        assert(spent() == fee + amount && spent() <= 1 ether);
        reachable(fee != 0 && amount != 0);
    }

    /// @custom:bound 100 a day; a batch of any two positive amounts with the charge, of which either one belongs to the next day
    function check_each_day_in_a_batch_keeps_its_budget(uint256[2] memory amounts, bool firstIsLater) public {
        // An amount of zero claims nothing, so it begins no day.
        vm.assume(amounts[0] != 0 && amounts[1] != 0);
        limit(transferRule(), Budget(100, 100));
        for (uint256 i = 0; i < amounts.length; ++i) {
            Consent memory consent = consentFor(i);
            if (firstIsLater == (i == 0)) (consent.validAfter, consent.validUntil) = (NOON + 12 hours, NOON + 13 hours);
            vm.assume(approveAndValidate(consent, charging(amounts[i], i)).valid);
        }
        assert(charge(0) && charge(1));
        // Once the later day has begun, an operation of the earlier day counts for it.
        assert(spent() == (firstIsLater ? amounts[0] + amounts[1] : amounts[1]));
        assert(spent() <= 100 && amounts[0] <= 100);
        reachable(amounts[0] == 100 && amounts[1] == 100);
    }

    /// @custom:bound one transfer; before its charge, the hook writes any transient slot, and anybody else calls any charge
    function check_nobody_else_changes_a_reservation(bytes32 slot, bool clears, address stranger, uint256 number) public {
        limit(transferRule(), Budget(100, 250));
        vm.assume(approveAndValidate(consentFor(1), charging(100, 1)).valid);
        bytes32[] memory slots = new bytes32[](1);
        slots[0] = slot;
        assert(succeeds(address(hook), clears ? abi.encodeCall(module.clear, (slots)) : abi.encodeCall(module.authorize, (slots))));
        vm.assume(stranger != ACCOUNT);
        assert(callsBudgets(stranger, abi.encodeWithSelector(CHARGE, number)));
        assert(spent() == 0);
        assert(charge(1));
        assert(spent() == 100);
        reachable(true);
    }

    /// @custom:bound any storage, caller and arguments
    function check_only_the_module_claims_and_inherits(address caller, bool claims) public {
        svm.enableSymbolicStorage(module.dailyBudgets());
        bytes4 selector = claims
            ? bytes4(keccak256("claim(address,uint256,(bytes32,uint256,uint256,uint256,uint256))"))
            : bytes4(keccak256("inherit(address,bytes32,uint256,uint256)"));
        vm.assume(callsBudgets(caller, bytes.concat(selector, svm.createBytes(7 * 32, "arguments"))));
        assert(caller == address(module));
        reachable(claims);
    }

    function charging(uint256 amount, uint256 occurrence) private view returns (PackedUserOperation memory) {
        return twoCalls(transferOf(amount), Execution(module.dailyBudgets(), 0, abi.encodeWithSelector(CHARGE, occurrence)));
    }

    function charge(uint256 occurrence) private returns (bool) {
        return callsBudgets(ACCOUNT, abi.encodeWithSelector(CHARGE, occurrence));
    }

    function callsBudgets(address sender, bytes memory data) private returns (bool success) {
        address budgets = module.dailyBudgets();
        vm.prank(sender);
        (success,) = budgets.call(data);
    }

    function spent() private view returns (uint256 amount) {
        (, amount) = module.spentOf(ACCOUNT, SESSION_KEY, 1);
    }
}
