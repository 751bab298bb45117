// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IAccount, IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {RecurringCall} from "../../src/entrypoint/RecurringCall.sol";
import {VaultWorkflows} from "../../src/entrypoint/VaultWorkflows.sol";
import {deployCanonicalEntryPoint} from "../CanonicalEntryPoint.sol";
import "./Setting.sol";

interface ISchedules {
    function schedule(RecurringCall calldata call_, uint64 maxGasLimit, uint128 maxGasPrice) external returns (uint256);
}

interface IDeposits {
    function depositTo(address account) external payable;
}

/// A vault whose workflow does nothing, so all gas is overhead.
contract EmptyVault is VaultWorkflows {
    constructor(address dep) payable VaultWorkflows(dep) {
        _registerWorkflow(0, 50_000, type(uint128).max);
    }

    function _runWorkflow(uint256) internal override {}

    function _isDue(uint256) internal pure override returns (bool) {
        return true;
    }
}

/// The same as an account of ERC-4337. It accepts every operation: real accounts check a signature, too.
contract EmptyAccount is IAccount {
    function validateUserOp(PackedUserOperation calldata, bytes32, uint256) external pure returns (uint256) {
        return 0;
    }

    fallback() external {}
}

/// The target of recurring calls: it does nothing, too.
contract Nothing {
    fallback() external {}
}

/// A run's cost besides its work: at the DittoEntryPoint, with ERC-4337, and as a plain transaction. The figures are in
/// contracts/README.md. Each test is one transaction, so that it pays for cold accesses.
/// forge-config: default.isolate = false
contract OverheadTest is Setting {
    address constant ENTRY_POINT = 0x0000000071727De22E5E9d8BAf0edAc6f37da032;
    uint256 constant MOST = 32;

    address payable signer = payable(signerOf(0));
    Workflow[] workflows;
    Workflow[] recurring;
    PackedUserOperation[] operations;
    address nothing = address(new Nothing());
    /// With two arguments, as most calls.
    bytes transfer = abi.encodeWithSignature("transfer(address,uint256)", signerOf(1), 1 ether);

    function setUp() public {
        vm.fee(0.9e9);
        vm.txGasPrice(1.1e9);
        deployEntryPoint();
        addExecutor(0, 1 ether);
        nextEpoch(keccak256("first"));
        deployCanonicalEntryPoint();
        for (uint256 i = 0; i < MOST; ++i) {
            workflows.push(Workflow(address(new EmptyVault{value: 1 ether}(address(dep))), 0));
            address vault = vm.deployCode("RecurringVault.sol:RecurringVault", abi.encode(address(this), dep));
            vm.deal(vault, 1 ether);
            // Due in every block.
            ISchedules(vault).schedule(RecurringCall(nothing, 0, 0, 0, 100, transfer), 100_000, type(uint128).max);
            recurring.push(Workflow(vault, 1));
            address account = address(new EmptyAccount());
            IDeposits(ENTRY_POINT).depositTo{value: 1 ether}(account);
            operations.push(
                PackedUserOperation({
                    sender: account,
                    nonce: 0,
                    initCode: "",
                    callData: hex"12345678",
                    accountGasLimits: bytes32(uint256(50_000) << 128 | 50_000),
                    preVerificationGas: 50_000,
                    gasFees: bytes32(uint256(1e9) << 128 | 2e9),
                    paymasterAndData: "",
                    signature: ""
                })
            );
        }
        // First runs write new slots; only later ones are measured.
        perWorkflow(workflows, MOST);
        perWorkflow(recurring, MOST);
        perOperation(MOST);
        for (uint256 i = 0; i < MOST; ++i) {
            operations[i].nonce = 1;
        }
        vm.roll(block.number + 1);
    }

    function perWorkflow(Workflow[] storage all, uint256 count) internal returns (uint256) {
        Workflow[] memory some = new Workflow[](count);
        for (uint256 i = 0; i < count; ++i) {
            some[i] = all[i];
        }
        return gasOf(address(dep), abi.encodeCall(dep.runMultipleWorkflows, (some))) / count;
    }

    function perOperation(uint256 count) internal returns (uint256) {
        PackedUserOperation[] memory some = new PackedUserOperation[](count);
        for (uint256 i = 0; i < count; ++i) {
            some[i] = operations[i];
        }
        return gasOf(ENTRY_POINT, abi.encodeCall(IEntryPoint.handleOps, (some, signer))) / count;
    }

    /// The gas that the sender pays for: the base, the call data and the execution.
    function gasOf(address to, bytes memory data) internal returns (uint256 gas) {
        vm.prank(signer);
        (bool ok,) = to.call(data);
        gas = vm.lastCallGas().gasTotalUsed + 21_000;
        check(ok, "reverted");
        for (uint256 i = 0; i < data.length; ++i) {
            gas += data[i] == 0 ? 4 : 16;
        }
    }

    function show(string memory what, uint256 count, uint256 gas) internal view {
        print(string.concat(what, ", ", vm.toString(count), " at once, each | ", vm.toString(gas)));
    }

    function checkWorkflow(uint256 count, uint256 most) internal {
        uint256 gas = perWorkflow(workflows, count);
        show("DittoEntryPoint", count, gas);
        // The table in contracts/README.md is rounded to hundreds.
        check(gas < most + 50, "more gas than contracts/README.md states");
    }

    function test_workflow_1() public {
        checkWorkflow(1, 88_400);
    }

    function test_workflow_8() public {
        checkWorkflow(8, 41_100);
    }

    function test_workflow_32() public {
        checkWorkflow(32, 36_100);
    }

    function test_recurring_1() public {
        show("RecurringVault", 1, perWorkflow(recurring, 1));
    }

    function test_recurring_8() public {
        show("RecurringVault", 8, perWorkflow(recurring, 8));
    }

    function test_recurring_32() public {
        show("RecurringVault", 32, perWorkflow(recurring, 32));
    }

    function test_oneself() public {
        show("the same call, sent by oneself", 1, gasOf(nothing, transfer));
    }

    function test_operation_1() public {
        show("ERC-4337", 1, perOperation(1));
    }

    function test_operation_8() public {
        show("ERC-4337", 8, perOperation(8));
    }

    function test_operation_32() public {
        show("ERC-4337", 32, perOperation(32));
    }
}
