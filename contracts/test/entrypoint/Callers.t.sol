// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {RecurringCall} from "../../src/entrypoint/RecurringCall.sol";
import "./Examples.sol";

/// Who may run, register and cancel, with an account whose payment is due.
/// forge-config: default.isolate = false
contract CallersTest is ExampleSetting {
    function setUp() public {
        deployExamples();
        RecurringCall memory payment = RecurringCall(address(payee), 1, 0, 1, 9, abi.encodeCall(Payee.pay, ()));
        string memory schedule = "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)";
        fromAccount(abi.encodeWithSignature(schedule, payment, 250_000, 2 * GWEI));
    }

    function test_strangers_run_nothing() public {
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_NotOnDuty.selector, this));
        dep.runWorkflowWithRevert(account, 1);
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_OnlyOperator.selector, signer));
        dep.registerOperatorToAVS(signer, SignatureWithSaltAndExpiry("", 0, 0));
        bytes4[2] memory functions = [IWorkflowVault.payPrefund.selector, IWorkflowVault.runFromDEP.selector];
        for (uint256 i = 0; i < functions.length; ++i) {
            // The account appends the real caller after the claimed one.
            (bool ok, bytes memory reason) = account.call(abi.encodePacked(functions[i], uint256(1), dep));
            check(!ok && bytes4(reason) == bytes4(keccak256("OnlyDittoEntryPoint(address)")), "refused");
        }
        check(run(account), "the executor can");
    }

    function test_an_account_limits_the_price_and_cancels() public {
        vm.txGasPrice(3 * GWEI);
        check(!run(account), "too expensive");
        vm.txGasPrice(GWEI);
        fromAccount(abi.encodeWithSignature("cancel(uint256)", 1));
        check(!run(account) && account.balance == 1 ether && dep.getAllActiveWorkflows().length == 0, "cancelled");
    }

    function test_an_entry_is_listed_and_refunded_once() public {
        dep.registerWorkflow(7);
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_AlreadyRegistered.selector, this, 7));
        dep.registerWorkflow(7);
        Workflow[] memory page = dep.getActiveWorkflows(1, 99);
        check(page.length == 1 && page[0].workflowId == 7 && dep.getActiveWorkflows(3, 99).length == 0, "pages");
        dep.cancelWorkflow(7);
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_NotRegistered.selector, this, 7));
        dep.cancelWorkflow(7);
    }
}
