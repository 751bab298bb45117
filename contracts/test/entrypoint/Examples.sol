// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {RecurringCall} from "../../src/entrypoint/RecurringCall.sol";
import {Session} from "../../src/interfaces/IDittoValidatorModule.sol";
import {IWorkflowVault, IWorkflowVaultViews} from "../../src/interfaces/IWorkflowVault.sol";
import "./Setting.sol";

interface IRecurringVault is IWorkflowVault, IWorkflowVaultViews {
    function schedule(RecurringCall calldata call_, uint64 maxGasLimit, uint128 maxGasPrice) external returns (uint256);
    function cancel(uint256 workflowId) external;
    function withdraw(address payable to, uint256 amount) external;
}

interface IAccount {
    function execute(bytes32 mode, bytes calldata executionCalldata) external;
    function installModule(uint256 moduleTypeId, address module, bytes calldata initData) external;
}

interface IAccountFactory {
    function createAccount(address owner, address module, Session[] calldata sessions, bytes32 salt)
        external
        returns (address);
}

/// The target of the recurring calls.
contract Payee {
    uint256 public payments;
    address public payer;
    bool public closed;

    function close() external {
        closed = true;
    }

    function pay() external payable {
        require(!closed, "closed");
        (payments, payer) = (payments + msg.value, msg.sender);
    }
}

/// An entry point with an executor, an ERC-7579 account that is a vault, and a payee.
abstract contract ExampleSetting is Setting {
    uint256 constant DAY = 86_400;
    uint256 constant START = 1_800_000_000;
    address signer = signerOf(0);
    Payee payee;
    address account;
    address workflows;

    function deployExamples() internal {
        vm.warp(START);
        vm.fee(GWEI);
        vm.txGasPrice(GWEI);
        deployEntryPoint();
        addExecutor(0, 1 ether);
        nextEpoch(keccak256("first"));
        payee = new Payee();

        // This test is the account's EntryPoint, so it can act for the account.
        address validator = vm.deployCode("DittoValidatorModule.sol:DittoValidatorModule", abi.encode(address(1)));
        IAccountFactory factory =
            IAccountFactory(vm.deployCode("DittoAccountFactory.sol:DittoAccountFactory", abi.encode(address(this))));
        account = factory.createAccount(address(0xa11ce), validator, new Session[](0), 0);
        vm.deal(account, 1 ether);
        workflows = vm.deployCode("AccountWorkflows.sol:AccountWorkflows", abi.encode(dep));
        IAccount(account).installModule(2, workflows, "");
        IAccount(account).installModule(3, workflows, abi.encodePacked(IWorkflowVault.payPrefund.selector));
        IAccount(account).installModule(3, workflows, abi.encodePacked(IWorkflowVault.runFromDEP.selector));
    }

    function fromAccount(address target, bytes memory data) internal {
        IAccount(account).execute(0, abi.encodePacked(target, uint256(0), data));
    }

    function fromAccount(bytes memory data) internal {
        fromAccount(workflows, data);
    }

    /// Runs the first workflow of a vault or account.
    function run(address payer) internal returns (bool) {
        Workflow[] memory one = new Workflow[](1);
        one[0] = Workflow(payer, 1);
        vm.prank(signer);
        bool[] memory done = dep.runMultipleWorkflows(one);
        vm.roll(block.number + 1);
        return done[0];
    }
}
