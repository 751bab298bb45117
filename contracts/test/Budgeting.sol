// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {ArgumentRule, Budget, CallRule, Limits} from "../src/interfaces/IDittoValidatorModule.sol";
import "./Network.sol";
import "./Simulators.sol";

interface IDemoToken {
    function mint(address to, uint256 amount) external;
    function transfer(address to, uint256 amount) external returns (bool);
    function balanceOf(address account) external view returns (uint256);
}

/// Builds the limits and the calls of sessions with daily budgets.
abstract contract Budgeting is Network {
    /// In place of an argument's index: the ether that a call sends.
    uint16 constant ETHER = type(uint16).max;

    function deployToken() internal returns (IDemoToken) {
        return IDemoToken(vm.deployCode("DemoToken.sol:DemoToken", abi.encode("Demo", "DEMO")));
    }

    function payee(uint256 i) internal pure returns (address) {
        return address(uint160(uint256(keccak256(abi.encode("payee", i)))));
    }

    /// Allows any call of one function, without ether.
    function ruleFor(address target, bytes4 selector) internal pure returns (CallRule memory rule) {
        (rule.target, rule.selector) = (target, selector);
    }

    function transferRule(address token, uint8 budget) internal pure returns (CallRule memory rule) {
        rule = ruleFor(token, IDemoToken.transfer.selector);
        (rule.budget, rule.amountArgument) = (budget, 1);
    }

    /// For the zero address, this is the rule of the fee.
    function etherRule(address recipient, uint8 budget) internal pure returns (CallRule memory rule) {
        (rule.target, rule.maxValue, rule.budget, rule.amountArgument) = (recipient, 1 ether, budget, ETHER);
    }

    /// The limits that `publish` sets by default for a step that transfers one unit: its call with both arguments, and the fee.
    function stepLimits(address token, address payee) internal pure returns (Limits memory limits) {
        limits.rules = new CallRule[](2);
        limits.rules[0] = transferRule(token, 0);
        limits.rules[0].arguments = new ArgumentRule[](2);
        limits.rules[0].arguments[0] = ArgumentRule(0, uint160(payee), uint160(payee));
        limits.rules[0].arguments[1] = ArgumentRule(1, 1, 1);
        limits.rules[1] = etherRule(address(0), 0);
    }

    /// The same, with a daily budget of one unit.
    function budgetedStepLimits(address token, address payee) internal pure returns (Limits memory limits) {
        limits = stepLimits(token, payee);
        limits.rules[0].budget = 1;
        limits.budgets = new Budget[](1);
        limits.budgets[0] = Budget(1, 1);
    }

    function setLimits(address account, Limits memory limits) internal {
        vm.prank(account);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, 0), limits);
    }

    function transferOf(address token, address to, uint256 amount) internal pure returns (Execution memory) {
        return Execution(token, 0, abi.encodeCall(IDemoToken.transfer, (to, amount)));
    }

    function chargeOf(uint256 number) internal view returns (Execution memory) {
        return Execution(module.dailyBudgets(), 0, abi.encodeWithSignature("chargeBudgets(uint256)", number));
    }

    function listOf(Execution memory call) internal pure returns (Execution[] memory) {
        return followedBy(new Execution[](0), call);
    }

    function followedBy(Execution[] memory first, Execution memory last) internal pure returns (Execution[] memory calls) {
        calls = new Execution[](first.length + 1);
        for (uint256 i = 0; i < first.length; ++i) {
            calls[i] = first[i];
        }
        calls[first.length] = last;
    }

    function callDataOf(Execution[] memory calls) internal pure returns (bytes memory) {
        if (calls.length != 1) return abi.encodeCall(IExecute.execute, (hex"01", abi.encode(calls)));
        return abi.encodeCall(IExecute.execute, (0, abi.encodePacked(calls[0].target, calls[0].value, calls[0].callData)));
    }

    /// The call data that operators build: with the charging call, if the session has a daily budget.
    function builtCallData(address account, uint256 number, Execution[] memory calls) internal view returns (bytes memory) {
        bool charges = module.chargeTargetOf(account, SESSION_KEY) != address(0);
        return callDataOf(charges ? followedBy(calls, chargeOf(number)) : calls);
    }

    /// Submits a batch of which validation may refuse every operation.
    function submitOrRefuse(Submission memory s) internal {
        vm.prank(AGGREGATOR);
        try center.submit(s.proposal, s.performerSignature, s.batch, s.certificate) {}
        catch (bytes memory reason) {
            eq(bytes4(reason), IAttestationCenter.NothingExecuted.selector, "the only reason to revert");
        }
    }

    /// The gas of the calls as operators measure it: without a validation.
    function meteredGas(address account, bytes memory callData) internal returns (uint256) {
        ICallMeter.Execution[] memory executions = new ICallMeter.Execution[](1);
        executions[0] = ICallMeter.Execution(account, callData, 1_000_000);
        bytes memory entryPoint = ENTRY_POINT.code;
        vm.etch(ENTRY_POINT, vm.getDeployedCode("CallMeter.sol:CallMeter"));
        Tried memory tried = ICallMeter(ENTRY_POINT).meter(executions)[0];
        vm.etch(ENTRY_POINT, entryPoint);
        check(tried.ok, "the calls work");
        return tried.gasUsed;
    }

    /// As in crates/workflow/src/margin.rs, before it rounds up.
    function withMargin(uint256 gas_) internal pure returns (uint256) {
        return gas_ * 5 / 4 + 10_000;
    }
}
