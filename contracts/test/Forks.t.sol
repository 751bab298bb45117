// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {GasTerms} from "../src/Protocol.sol";
import {ArgumentRule, CallRule, Limits} from "../src/interfaces/IDittoValidatorModule.sol";
import {IWorkflowRegistry, Policy, Rule, Trigger, Workflow} from "../src/interfaces/IWorkflowRegistry.sol";
import "./ForkFiles.sol";
import "./Network.sol";
import "./Scratch.sol";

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

    /// The chains: nothing has executed yet; every workflow has, and its next occurrence fits its storage; it needs a new
    /// word; and the same with gas terms for expensive storage.
    /// @dev Deployed here and not in setUp: only the state that this test changes is written out.
    function test_write_submissions() public {
        files.createDir(FOLDER, true);
        files.writeFile(SUBMISSIONS, "");
        deployNetwork(4);
        addAccounts(BATCH);
        addAll("first", uint64(SLOT));
        this.run(SLOT);
        addAll("later", SLOT + 256);
        for (uint64 i = 1; i < 9; ++i) {
            this.run(SLOT + 256 * i);
        }
        addAll("next-word", SLOT + 256 * 9);
        GasTerms memory terms = center.gasTerms();
        (terms.reserveBase, terms.alone, terms.base) = (170_000, 320_000, 350_000);
        center.setGasTerms(terms);
        addAll("dear-terms", SLOT + 256 * 9);
        string memory numbers = string.concat(vm.toString(block.timestamp), " ", vm.toString(block.chainid));
        string memory at = vm.toString(uint160(address(center)));
        files.writeFile(string.concat(FOLDER, "chain.txt"), string.concat(numbers, " ", at));
    }

    /// Batches of three operations. The second clears `slots` of the storage that the first has created, and the third is
    /// unrelated.
    function test_write_refills() public {
        deployNetwork(4);
        addAccounts(3);
        address scratch = address(new Scratch());
        for (uint256 slots = 0; slots <= 4; ++slots) {
            PackedUserOperation[] memory ops = new PackedUserOperation[](3);
            for (uint256 i = 0; i < ops.length; ++i) {
                ops[i] = operation(i, uint64(SLOT), 500_000, BATCH);
            }
            ops[0].callData = operationTo(accounts[0], 1, scratch, abi.encodeCall(Scratch.fill, (4))).callData;
            ops[0].accountGasLimits = bytes32((uint256(500_000) << 128) | 600_000);
            ops[1].callData = operationTo(accounts[1], 2, scratch, abi.encodeCall(Scratch.clear, (slots))).callData;
            Submission memory s = submissionOf(ops, approvals(3), firstOf(4));
            bytes memory data =
                abi.encodeCall(IAttestationCenter.submit, (s.proposal, s.performerSignature, s.batch, s.certificate));
            writeCall(string.concat("refill-", vm.toString(slots)), AGGREGATOR, address(center), data);
        }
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

    /// The other transactions of `workflow publish`, for a new account without a deposit.
    function test_write_publication() public {
        deployNetwork(1);
        IWorkflowRegistry registry = IWorkflowRegistry(vm.deployCode("WorkflowRegistry.sol:WorkflowRegistry"));
        address account = factory.createAccount(vm.addr(OWNER_KEY), address(module), new Session[](0), 0);
        vm.deal(account, 1 ether);
        bytes memory policy = abi.encode(Policy(new Rule[](1), 0, 500_000, 100 gwei));
        writeCall("policy", AGGREGATOR, address(registry), abi.encodeCall(registry.publishPolicy, (policy)));
        writeCall("deposit", AGGREGATOR, ENTRY_POINT, abi.encodeCall(IEntryPointDeposits.depositTo, (account)));

        Limits memory limits;
        limits.rules = new CallRule[](2);
        (limits.rules[0].target, limits.rules[0].arguments) = (address(counter), new ArgumentRule[](2));
        Session memory session = Session(SESSION_KEY, 0, 0, registry.publishPolicy(policy));
        Workflow memory workflow = Workflow(account, registry.publishCode("1"), SESSION_KEY, new Trigger[](1), "{}", 0, 0);
        workflow.triggers[0] = Trigger(1, "0 9 * * *");
        Execution[] memory calls = new Execution[](2);
        calls[0] = Execution(address(module), 0, abi.encodeCall(module.enableSessionWithLimits, (session, limits)));
        calls[1] = Execution(address(registry), 0, abi.encodeCall(registry.publish, (workflow)));
        writeCall("publish", ENTRY_POINT, account, abi.encodeCall(IExecute.execute, (hex"01", abi.encode(calls))));
    }

    /// Executes one operation of every workflow.
    function run(uint64 slot) external {
        PackedUserOperation[] memory ops = new PackedUserOperation[](BATCH);
        for (uint256 i = 0; i < BATCH; ++i) {
            ops[i] = operation(i, slot, 100_000, BATCH);
        }
        submit(submissionOf(ops, approvals(BATCH), firstOf(4)));
    }
}
