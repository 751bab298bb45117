// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../ForkFiles.sol";
import "../Scratch.sol";
import "./Examples.sol";
import "./Vaults.sol";

/// Overpays, burns its limit, and burns the gas of its refund.
contract Spoiler {
    constructor(IDittoEntryPoint dep) payable {
        dep.registerWorkflow(0);
    }

    function payPrefund(uint256) external returns (uint256) {
        (bool ok,) = msg.sender.call{value: 0.1 ether}("");
        return ok ? 400_000 : 0;
    }

    fallback() external payable {
        while (true) {}
    }
}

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

    /// The second vault clears the storage that the first one has created.
    function test_write_refill() public {
        deployExamples();
        address scratch = address(new Scratch());
        bytes[2] memory calls = [abi.encodeCall(Scratch.fill, (3)), abi.encodeCall(Scratch.clear, (3))];
        Workflow[] memory due = new Workflow[](2);
        for (uint256 i = 0; i < due.length; ++i) {
            address vault = vm.deployCode("RecurringVault.sol:RecurringVault", abi.encode(address(this), dep));
            vm.deal(vault, 1 ether);
            RecurringCall memory call_ = RecurringCall(scratch, 0, 0, 60, 9, calls[i]);
            due[i] = Workflow(vault, IRecurringVault(vault).schedule(call_, 500_000, uint128(2 * GWEI)));
        }
        writeCall("vault-refill", signer, address(dep), abi.encodeCall(dep.runMultipleWorkflows, (due)));
    }

    /// After an ordinary vault, one burns its whole limit and refuses its refund.
    function test_write_reserve() public {
        deployExamples();
        Workflow[] memory due = new Workflow[](2);
        due[0] = Workflow(address(new TestVault{value: 1 ether}(dep, Manner.Works, 200_000)), 0);
        due[1] = Workflow(address(new Spoiler{value: 1 ether}(dep)), 0);
        writeCall("vault-reserve", signer, address(dep), abi.encodeCall(dep.runMultipleWorkflows, (due)));
    }
}
