// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Budget, CallRule, Limits} from "../src/interfaces/IDittoValidatorModule.sol";
import "./Network.sol";

/// One account with ether, whose session pays a friend.
abstract contract Sessions is Network {
    address constant FRIEND = address(0xf1);

    address account;
    uint256 private _workflows;

    function deploySessions() internal {
        deployNetwork(4);
        addAccounts(1);
        account = accounts[0];
        vm.deal(account, 100 ether);
    }

    function unbounded() internal pure returns (Session memory) {
        return Session(SESSION_KEY, 0, 0, keccak256("policy"));
    }

    /// Allows only payments to the friend, of three ether a day. The second budget is unused.
    function limit(IDittoValidatorModule module_) internal {
        Limits memory limits = Limits(new CallRule[](1), new Budget[](2));
        CallRule memory rule = limits.rules[0];
        (rule.target, rule.maxValue, rule.budget, rule.amountArgument) = (FRIEND, 3 ether, 1, type(uint16).max);
        limits.budgets[0] = Budget(3 ether, 3 ether);
        vm.prank(account);
        module_.enableSessionWithLimits(unbounded(), limits);
    }

    /// Whether a payment that all operators approved is executed. The n-th call is for `occurrence(n)`.
    function pays(address to, uint256 amount) internal returns (bool) {
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = operationTo(account, ++_workflows, to, "");
        ops[0].callData = abi.encodeCall(IExecute.execute, (bytes32(0), abi.encodePacked(to, amount)));
        ops[0].accountGasLimits = bytes32(uint256(400_000) << 128 | 400_000);
        Submission memory s = submissionOf(ops, approvals(1), firstOf(4));
        uint256 before = to.balance;
        vm.prank(AGGREGATOR);
        try center.submit(s.proposal, s.performerSignature, s.batch, s.certificate) {}
        catch (bytes memory reason) {
            eq(bytes4(reason), IAttestationCenter.NothingExecuted.selector, "the operation was refused");
        }
        return to.balance == before + amount;
    }
}
