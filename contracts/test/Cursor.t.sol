// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import "./Network.sol";

/// The cursor that follows the arguments of `execute`: how the module logs it, and what it costs.
contract CursorTest is Network {
    bytes32 constant BATCH = bytes32(uint256(1) << 248);
    /// One chain's entry: its id, a block and a log's index.
    bytes constant ENTRY = abi.encodePacked(uint64(11_155_111), uint64(24_000_001), uint32(257));

    function setUp() public {
        deployNetwork(4);
        addAccounts(1);
    }

    function batch(uint256 count) private view returns (bytes memory) {
        Execution[] memory calls = new Execution[](count);
        for (uint256 i = 0; i < count; ++i) {
            calls[i] = Execution(address(counter), 0, abi.encodeCall(ICounter.record, (i)));
        }
        return abi.encodeCall(IExecute.execute, (BATCH, abi.encode(calls)));
    }

    /// Executes the call data, and restores the chain. Returns the logged cursors, the calls made and the transaction's gas.
    function run(bytes memory callData) private returns (bytes[] memory cursors, uint256 calls, uint256 gas_) {
        uint256 state = vm.snapshotState();
        PackedUserOperation[] memory ops = recordOperations(1);
        ops[0].callData = callData;
        Submission memory s = submissionOf(ops, approvals(1), firstOf(4));
        vm.recordLogs();
        submit(s);
        gas_ = vm.lastCallGas().gasTotalUsed;
        Vm.Log[] memory logs = vm.getRecordedLogs();
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].topics[0] != IDittoValidatorModule.CursorRecorded.selector) continue;
            check(cursors.length == 0 && logs[i].emitter == address(module), "the module logs it once");
            eq(uint256(logs[i].topics[1]), uint160(accounts[0]), "the account");
            eq(uint256(logs[i].topics[2]), occurrence(1), "the occurrence");
            cursors = new bytes[](1);
            cursors[0] = abi.decode(logs[i].data, (bytes));
        }
        calls = counter.total();
        vm.revertToState(state);
    }

    function logs(bytes memory callData, uint256 count, bytes memory cursor) private {
        (bytes[] memory cursors, uint256 calls,) = run(bytes.concat(callData, cursor));
        eq(calls, count, "the calls are made");
        eq(cursors.length, cursor.length == 0 ? 0 : 1, "only a cursor is logged");
        if (cursor.length != 0) check(keccak256(cursors[0]) == keccak256(cursor), "the cursor's bytes");
    }

    function testFuzz_the_module_logs_what_follows_the_arguments(bytes calldata cursor, uint8 padding) public {
        bytes memory data = bytes.concat(abi.encodeCall(ICounter.record, (1)), new bytes(padding % 40));
        logs(abi.encodeCall(IExecute.execute, (0, abi.encodePacked(counter, uint256(0), data))), 1, cursor);
    }

    function test_batches_carry_a_cursor() public {
        for (uint256 count = 0; count < 3; ++count) {
            logs(batch(count), count, ENTRY);
            logs(batch(count), count, "");
        }
        logs("", 0, "");
    }

    function test_the_gas_of_a_cursor() public {
        (,, uint256 without) = run(batch(1));
        bytes memory cursor;
        for (uint256 chains = 1; chains <= 8; ++chains) {
            cursor = bytes.concat(cursor, ENTRY);
            (,, uint256 gas_) = run(bytes.concat(batch(1), cursor));
            print(string.concat("a cursor for ", vm.toString(chains), " chains: ", vm.toString(gas_ - without)));
            check(gas_ - without <= 6_000, "a cursor above 6,000");
        }
    }
}
