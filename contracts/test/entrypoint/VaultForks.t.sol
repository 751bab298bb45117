// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../ForkFiles.sol";
import "./Examples.sol";

/// Writes the entry point's transactions for `contracts/forks`.
/// forge-config: default.isolate = false
contract VaultForksTest is ExampleSetting {
    function test_write_vault_calls() public {
        deployExamples();
        dep.setEntryDeposit(0.001 ether);
        address vault = vm.deployCode("RecurringVault.sol:RecurringVault", abi.encode(address(this), dep));
        vm.deal(vault, 1 ether);
        vm.deal(signer, 1 ether);
        Workflow[] memory due = new Workflow[](2);
        // A last run, which gets its deposit back, and an ordinary one.
        for (uint32 i = 0; i < due.length; ++i) {
            RecurringCall memory call_ = RecurringCall(address(payee), 1, 0, 60, i + 1, abi.encodeCall(Payee.pay, ()));
            due[i] = Workflow(vault, IRecurringVault(vault).schedule(call_, 400_000, uint128(2 * GWEI)));
        }
        writeCall("vault-runs", signer, address(dep), abi.encodeCall(dep.runMultipleWorkflows, (due)));
        vm.roll(block.number + EPOCH);
        writeCall("arrange", signer, address(dep), abi.encodeCall(dep.arrangeExecutors, ()));
    }
}
