// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {
    IERC7579Execution,
    IERC7579Module,
    MODULE_TYPE_EXECUTOR,
    MODULE_TYPE_FALLBACK
} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {IProtocolFees} from "../interfaces/IProtocolFees.sol";
import {IWorkflowVault} from "../interfaces/IWorkflowVault.sol";
import {depositDue} from "./EntryDeposit.sol";
import {RecurringCall, checkResult} from "./RecurringCall.sol";

/// @title Makes an ERC-7579 account a vault: recurring calls that the entry point runs, paid by the account.
/// @notice Install it as executor (type 2), and as fallback handler (type 3) for `payPrefund(uint256)` and
///         `runFromDEP(uint256)`. Then the account calls `schedule`. Cancel all workflows before uninstalling it; a
///         remaining one costs nothing, because the account no longer answers the entry point.
/// @dev The entry point calls the account, and the account forwards the call with its sender appended (ERC-2771). So
///      here msg.sender is the account. Everything is stored by account, so a caller that forges the sender can reach
///      only its own data.
contract AccountWorkflows is IERC7579Module, IWorkflowVault {
    /// A single call whose revert is passed on (ERC-7579).
    bytes32 private constant SINGLE_CALL = 0;

    struct Item {
        uint64 maxGasLimit;
        uint128 maxGasPrice;
        RecurringCall call_;
    }

    address public immutable dittoEntryPoint;
    address private immutable _fees;
    mapping(address account => mapping(uint256 workflowId => Item)) private _items;
    /// @notice The number of an account's last workflow.
    mapping(address account => uint256) public countOf;

    error OnlyDittoEntryPoint(address caller);
    error WorkflowUnknown(uint256 workflowId);
    error GasPriceTooHigh(uint256 gasPrice, uint256 maxGasPrice);
    error NotDue(uint256 workflowId);
    error PrefundFailed(uint256 amount);

    constructor(address dittoEntryPoint_) {
        dittoEntryPoint = dittoEntryPoint_;
        _fees = IDittoEntryPoint(dittoEntryPoint_).protocolFees();
    }

    /// The entry point, as the account reports it.
    modifier onlyDittoEntryPoint() {
        address caller = msg.data.length < 56 ? address(0) : address(bytes20(msg.data[msg.data.length - 20:]));
        require(caller == dittoEntryPoint, OnlyDittoEntryPoint(caller));
        _;
    }

    /// @notice Adds a workflow of the calling account.
    /// @param maxGasLimit gas for the call, and some 30,000 for the account and this module. The last run also ends
    ///        the workflow, and needs some 90,000 for them
    /// @param maxGasPrice in wei; no run begins while the price is higher
    function schedule(RecurringCall calldata call_, uint64 maxGasLimit, uint128 maxGasPrice)
        external
        returns (uint256 workflowId)
    {
        workflowId = ++countOf[msg.sender];
        _items[msg.sender][workflowId] = Item(maxGasLimit, maxGasPrice, call_);
        uint256 deposit = depositDue(dittoEntryPoint, msg.sender);
        _execute(dittoEntryPoint, deposit, abi.encodeCall(IDittoEntryPoint.registerWorkflow, (workflowId)));
    }

    /// @notice Ends a workflow of the calling account.
    function cancel(uint256 workflowId) external {
        _end(workflowId);
    }

    /// @notice A workflow and its limits.
    function workflowOf(address account, uint256 workflowId) external view returns (Item memory) {
        return _items[account][workflowId];
    }

    /// @inheritdoc IWorkflowVault
    function payPrefund(uint256 workflowId) external onlyDittoEntryPoint returns (uint256 gasLimit) {
        Item storage item = _items[msg.sender][workflowId];
        gasLimit = item.maxGasLimit;
        require(gasLimit != 0, WorkflowUnknown(workflowId));
        require(tx.gasprice <= item.maxGasPrice, GasPriceTooHigh(tx.gasprice, item.maxGasPrice));
        require(item.call_.isDue(), NotDue(workflowId));
        (uint256 fixedFee, uint256 fixedGas) = IProtocolFees(_fees).getDEPFee();
        uint256 amount = tx.gasprice * (gasLimit + fixedGas) + fixedFee;
        // Accounts do not report a shortage of ether.
        require(msg.sender.balance >= amount, PrefundFailed(amount));
        _execute(dittoEntryPoint, amount, "");
    }

    /// @inheritdoc IWorkflowVault
    function runFromDEP(uint256 workflowId) external onlyDittoEntryPoint {
        RecurringCall memory call_ = _items[msg.sender][workflowId].call_;
        if (_items[msg.sender][workflowId].call_.advance()) _end(workflowId);
        checkResult(call_, _execute(call_.target, call_.value, call_.data));
    }

    function _end(uint256 workflowId) private {
        delete _items[msg.sender][workflowId];
        _execute(dittoEntryPoint, 0, abi.encodeCall(IDittoEntryPoint.cancelWorkflow, (workflowId)));
    }

    /// Lets the account make a call.
    function _execute(address target, uint256 value, bytes memory data) private returns (bytes memory result) {
        bytes[] memory results =
            IERC7579Execution(msg.sender).executeFromExecutor(SINGLE_CALL, abi.encodePacked(target, value, data));
        if (results.length != 0) result = results[0];
    }

    // ---------------------------------------------------------------- module

    /// @dev Nothing to set up: an account's workflows begin with `schedule`.
    function onInstall(bytes calldata) external {}

    /// @dev Nothing to do, and nothing that could stop an account from leaving.
    function onUninstall(bytes calldata) external {}

    function isModuleType(uint256 moduleTypeId) external pure returns (bool) {
        return moduleTypeId == MODULE_TYPE_EXECUTOR || moduleTypeId == MODULE_TYPE_FALLBACK;
    }
}
