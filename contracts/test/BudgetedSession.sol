// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Budgeting.sol";

/// A hook that approves and executes whatever it is given.
contract LawlessHook {
    address public immutable entryPoint;
    IDittoValidatorModule public module;

    constructor(address entryPoint_) {
        entryPoint = entryPoint_;
    }

    function serve(IDittoValidatorModule module_) external {
        module = module_;
    }

    function run(PackedUserOperation[] calldata ops, bytes32[] calldata consents) external {
        module.authorize(consents);
        IEntryPoint(entryPoint).handleOps(ops, payable(tx.origin));
    }
}

/// One account whose session may pay a friend 100 tokens a day, and one ether a day with its fees. It may also call `mischief`.
abstract contract BudgetedSession is Budgeting {
    address constant FRIEND = address(0xf1);
    uint8 constant TOKENS = 1;
    uint8 constant ETHER_AND_FEES = 2;
    uint256 constant BUDGET = 100;
    uint256 constant VERIFICATION_GAS = 400_000;
    uint256 constant CALL_GAS = 1_000_000;

    address account;
    IDemoToken token;
    uint256 private _workflows;

    function deployAccount() internal {
        deployNetwork(4);
        addAccounts(1);
        account = accounts[0];
        token = deployToken();
        token.mint(account, 1_000_000);
        vm.deal(account, 100 ether);
    }

    function sessionLimits() internal view returns (Limits memory limits) {
        limits = Limits(new CallRule[](6), new Budget[](2));
        limits.rules[0] = transferRule(address(token), TOKENS);
        limits.rules[1] = etherRule(FRIEND, ETHER_AND_FEES);
        limits.rules[2] = etherRule(address(0), ETHER_AND_FEES);
        limits.rules[3] = ruleFor(mischief, IMischief.fail.selector);
        limits.rules[4] = ruleFor(mischief, IMischief.burn.selector);
        limits.rules[5] = ruleFor(mischief, IMischief.reenter.selector);
        limits.budgets[TOKENS - 1] = Budget(BUDGET, BUDGET);
        limits.budgets[ETHER_AND_FEES - 1] = Budget(1 ether, 1 ether);
    }

    // ---------------------------------------------------------------- calls

    function payment(uint256 amount) internal view returns (Execution[] memory) {
        return listOf(transferOf(address(token), FRIEND, amount));
    }

    function thenFailure(Execution[] memory calls) internal view returns (Execution[] memory) {
        return followedBy(calls, Execution(mischief, 0, abi.encodeCall(IMischief.fail, ("no"))));
    }

    /// Lets `mischief` make a call, whose failure it ignores.
    function throughMischief(address target, bytes memory data) internal view returns (Execution memory) {
        return Execution(mischief, 0, abi.encodeCall(IMischief.reenter, (target, data)));
    }

    // ---------------------------------------------------------------- operations

    /// The number of the operation that is built next.
    function nextNumber() internal view returns (uint256) {
        return occurrence(_workflows + 1);
    }

    /// An operation with exactly these calls, in a nonce lane of its own.
    function plain(Execution[] memory calls) internal returns (PackedUserOperation memory op) {
        op = operationTo(account, ++_workflows, address(0), "");
        op.callData = callDataOf(calls);
        op.accountGasLimits = bytes32(VERIFICATION_GAS << 128 | CALL_GAS);
    }

    function charging(Execution[] memory calls) internal returns (PackedUserOperation memory) {
        return plain(followedBy(calls, chargeOf(nextNumber())));
    }

    function operationOf(Execution[] memory calls, bool charges) internal returns (PackedUserOperation memory) {
        return charges ? charging(calls) : plain(calls);
    }

    function setValidity(PackedUserOperation memory op, uint256 validAfter, uint256 validUntil) internal view {
        op.signature = sessionData(SESSION_KEY, consentOf(op).sessionNonce, uint48(validAfter), uint48(validUntil));
    }

    function alone(PackedUserOperation memory op) internal pure returns (PackedUserOperation[] memory ops) {
        ops = new PackedUserOperation[](1);
        ops[0] = op;
    }

    function consentsOf(PackedUserOperation[] memory ops) internal view returns (bytes32[] memory consents) {
        consents = new bytes32[](ops.length);
        for (uint256 i = 0; i < ops.length; ++i) {
            consents[i] = center.consentHash(consentOf(ops[i]));
        }
    }

    /// Submits operations that all operators approved. Validation may refuse them.
    function deliver(PackedUserOperation[] memory ops) internal {
        submitOrRefuse(submissionOf(ops, approvals(ops.length), firstOf(4)));
    }

    function deliver(PackedUserOperation memory op) internal {
        deliver(alone(op));
    }

    function passedValidation(PackedUserOperation memory op) internal view returns (bool) {
        return module.isSpent(account, consentOf(op).sessionNonce);
    }

    // ---------------------------------------------------------------- results

    function received() internal view returns (uint256) {
        return token.balanceOf(FRIEND);
    }

    function etherOfAccount() internal view returns (uint256) {
        return account.balance + IEntryPointDeposits(ENTRY_POINT).balanceOf(account);
    }

    function spent(uint8 budget) internal view returns (uint256 amount) {
        (, amount) = module.spentOf(account, SESSION_KEY, budget);
    }

    /// Checks that the friend can get exactly this many more tokens today, and pays them.
    function hasLeft(uint256 amount) internal {
        uint256 before = received();
        deliver(charging(payment(amount + 1)));
        eq(received(), before, "more than is left");
        deliver(charging(payment(amount)));
        eq(received(), before + amount, "all that is left");
    }
}
