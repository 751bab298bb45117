// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {Budget, CallRule, Limits} from "../src/interfaces/IDittoValidatorModule.sol";
import "./Harness.sol";

/// An account whose session gets limits with one budget.
abstract contract LimitHarness is Harness {
    address internal constant TOKEN = address(0xb001);
    address internal constant PAYEE = address(0xb002);
    bytes4 internal constant TRANSFER = bytes4(keccak256("transfer(address,uint256)"));
    bytes32 private constant BATCH = hex"01";

    function setUp() public override {
        super.setUp();
        install();
    }

    function limit(CallRule memory rule, Budget memory budget) internal {
        CallRule[] memory rules = new CallRule[](1);
        rules[0] = rule;
        limit(rules, budget);
    }

    function limit(CallRule[] memory rules, Budget memory budget) internal {
        Limits memory limits = Limits(rules, new Budget[](1));
        limits.budgets[0] = budget;
        vm.prank(ACCOUNT);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, 0), limits);
    }

    function transferRule() internal pure returns (CallRule memory rule) {
        rule.target = TOKEN;
        rule.selector = TRANSFER;
        rule.recipients = new address[](1);
        rule.recipients[0] = PAYEE;
        rule.budget = 1;
        rule.amountArgument = 1;
    }

    function transferOf(uint256 amount) internal pure returns (Execution memory) {
        return Execution(TOKEN, 0, abi.encodeWithSelector(TRANSFER, PAYEE, amount));
    }

    function payment(uint256 amount) internal pure returns (PackedUserOperation memory) {
        return singleCall(TOKEN, 0, transferOf(amount).callData);
    }

    function twoCalls(Execution memory first, Execution memory second)
        internal
        pure
        returns (PackedUserOperation memory operation)
    {
        Execution[] memory calls = new Execution[](2);
        (calls[0], calls[1]) = (first, second);
        operation.callData = abi.encodeCall(IERC7579Execution.execute, (BATCH, abi.encode(calls)));
    }
}
