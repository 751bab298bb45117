// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {GasTerms} from "../src/Protocol.sol";
import {IWorkflowRegistry} from "../src/interfaces/IWorkflowRegistry.sol";
import "./ForkFiles.sol";
import "./Network.sol";

interface IBurner {
    function burn() external;
}

/// Writes chains and submissions for `contracts/forks`, which runs them under the rules of forks that forge does not know.
contract ForksTest is Network {
    string constant SUBMISSIONS = "cache/forks/submissions.txt";
    uint256 constant BATCH = 24;
    uint256 constant CALL_GAS = 400_000;

    /// An operation of workflow `i + 1` for its occurrence of `slot`. The operation `burner` burns all its gas.
    function operation(uint256 i, uint64 slot, uint256 verification, uint256 burner)
        internal
        view
        returns (PackedUserOperation memory op)
    {
        uint256 which = ((i + 1) << 64) | slot;
        op = i == burner
            ? operationTo(accounts[i], i + 1, mischief, abi.encodeCall(IBurner.burn, ()))
            : operationTo(accounts[i], i + 1, address(counter), abi.encodeCall(ICounter.record, (which)));
        op.accountGasLimits = bytes32((verification << 128) | CALL_GAS);
        op.signature = sessionData(SESSION_KEY, which, uint48(block.timestamp - 60), uint48(block.timestamp + 60));
    }

    /// Writes a line: chain, operations, burning ones, gas for validation, the contract's required gas, calldata.
    function add(string calldata state, uint256 count, uint64 slot, uint256 verification, uint256 burner) external {
        PackedUserOperation[] memory ops = new PackedUserOperation[](count);
        for (uint256 i = 0; i < count; ++i) {
            ops[i] = operation(i, slot, verification, burner);
        }
        Submission memory s = submissionOf(ops, approvals(count), firstOf(4));
        bytes memory data =
            abi.encodeCall(IAttestationCenter.submit, (s.proposal, s.performerSignature, s.batch, s.certificate));
        string memory numbers = string.concat(
            vm.toString(count), " ", vm.toString(burner < count ? 1 : 0), " ", vm.toString(verification)
        );
        string memory required = vm.toString(center.requiredGas(s.batch.approved));
        files.writeLine(SUBMISSIONS, string.concat(state, " ", numbers, " ", required, " ", files.toString(data)));
    }

    function addAll(string memory state, uint64 slot) internal {
        files.dumpState(string.concat(FOLDER, state, ".json"));
        for (uint256 verification = 100_000; verification <= 300_000; verification += 20_000) {
            this.add(state, 1, slot, verification, BATCH);
        }
        this.add(state, BATCH, slot, 100_000, BATCH);
        this.add(state, BATCH / 2, slot, 300_000, BATCH);
        this.add(state, 4, slot, 300_000, 2);
    }

    /// The chains: nothing has executed yet; every workflow has, and its occurrences have a slot of storage; they need
    /// another one; and the same with gas terms for expensive storage.
    /// @dev Deployed here and not in setUp: only the state that this test changes is written out.
    function test_write_submissions() public {
        files.createDir(FOLDER, true);
        files.writeFile(SUBMISSIONS, "");
        deployNetwork(4);
        addAccounts(BATCH);
        addAll("first", uint64(SLOT));
        this.run();
        addAll("later", uint64(SLOT) + 1);
        addAll("next-word", uint64(SLOT) + 256);
        GasTerms memory terms = center.gasTerms();
        (terms.reserveBase, terms.alone, terms.base) = (170_000, 320_000, 350_000);
        center.setGasTerms(terms);
        addAll("dear-terms", uint64(SLOT) + 256);
        string memory numbers = string.concat(vm.toString(block.timestamp), " ", vm.toString(block.chainid));
        string memory at = vm.toString(uint160(address(center)));
        files.writeFile(string.concat(FOLDER, "chain.txt"), string.concat(numbers, " ", at));
    }

    function test_write_setup_calls() public {
        deployNetwork(127);
        addOperator(127, 100);
        writeCall("new-set", address(this), address(obls), abi.encodeCall(obls.commitSet, ()));
        bytes memory create = abi.encodeCall(factory.createAccount, (AGGREGATOR, address(module), new Session[](0), 0));
        writeCall("new-account", AGGREGATOR, address(factory), create);
        address registry = vm.deployCode("WorkflowRegistry.sol:WorkflowRegistry");
        writeCall("code", AGGREGATOR, registry, abi.encodeCall(IWorkflowRegistry.publishCode, (new bytes(30 * 1024))));
    }

    /// Executes one operation of every workflow.
    function run() external {
        submit(submissionOf(recordOperations(BATCH), approvals(BATCH), firstOf(4)));
    }
}
