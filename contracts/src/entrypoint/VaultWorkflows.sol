// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {IProtocolFees} from "../interfaces/IProtocolFees.sol";
import {IWorkflowVault, IWorkflowVaultViews} from "../interfaces/IWorkflowVault.sol";
import {depositDue} from "./EntryDeposit.sol";

/// @title Base contract for vaults whose workflows the entry point runs.
/// @notice Implement `_runWorkflow`, and `_isDue` if the workflow has a condition. Register with `_registerWorkflow`. The
///         contract needs ether for deposits and runs; unused ether comes back through `receive`.
/// @dev The most that a run can cost is `maxGasPrice * (maxGasLimit + fixed gas) + fixed fee`. Both fixed parts are within
///      the ceilings of ProtocolFees.
abstract contract VaultWorkflows is IWorkflowVault, IWorkflowVaultViews {
    struct Limits {
        uint64 maxGasLimit;
        uint128 maxGasPrice;
    }

    address public immutable dittoEntryPoint;
    address private immutable _fees;
    mapping(uint256 workflowId => Limits) private _limits;

    error OnlyDittoEntryPoint(address caller);
    error WorkflowUnknown(uint256 workflowId);
    error GasPriceTooHigh(uint256 gasPrice, uint256 maxGasPrice);
    error NotDue(uint256 workflowId);
    error PrefundFailed(uint256 amount);

    constructor(address dittoEntryPoint_) {
        dittoEntryPoint = dittoEntryPoint_;
        _fees = IDittoEntryPoint(dittoEntryPoint_).protocolFees();
    }

    modifier onlyDittoEntryPoint() {
        require(msg.sender == dittoEntryPoint, OnlyDittoEntryPoint(msg.sender));
        _;
    }

    /// @dev Refunds come with 12,300 gas.
    receive() external payable virtual {}

    /// @inheritdoc IWorkflowVault
    function payPrefund(uint256 workflowId) external onlyDittoEntryPoint returns (uint256 gasLimit) {
        Limits memory limits = _limits[workflowId];
        require(limits.maxGasLimit != 0, WorkflowUnknown(workflowId));
        require(tx.gasprice <= limits.maxGasPrice, GasPriceTooHigh(tx.gasprice, limits.maxGasPrice));
        // Here it costs the vault nothing; a run that reverts because it is not due costs gas.
        require(_isDue(workflowId), NotDue(workflowId));
        gasLimit = limits.maxGasLimit;
        (uint256 fixedFee, uint256 fixedGas) = IProtocolFees(_fees).getDEPFee();
        uint256 amount = tx.gasprice * (gasLimit + fixedGas) + fixedFee;
        (bool ok,) = msg.sender.call{value: amount}("");
        require(ok, PrefundFailed(amount));
    }

    /// @inheritdoc IWorkflowVault
    function runFromDEP(uint256 workflowId) external onlyDittoEntryPoint {
        _runWorkflow(workflowId);
    }

    /// @inheritdoc IWorkflowVaultViews
    function canExecWorkflowCheck(uint256 workflowId) external view returns (bool due, bytes memory reason) {
        due = _limits[workflowId].maxGasLimit != 0 && _isDue(workflowId);
        if (!due) reason = abi.encodeWithSelector(NotDue.selector, workflowId);
    }

    /// @inheritdoc IWorkflowVaultViews
    function workflowLimits(uint256 workflowId) external view returns (uint256 maxGasLimit, uint256 maxGasPrice) {
        return (_limits[workflowId].maxGasLimit, _limits[workflowId].maxGasPrice);
    }

    /// Does the work. Must change the state that makes the workflow due, or it runs again in the next block.
    function _runWorkflow(uint256 workflowId) internal virtual;

    /// Whether the workflow may run now, within some 50,000 gas.
    function _isDue(uint256 workflowId) internal view virtual returns (bool);

    /// @param maxGasLimit gas for `_runWorkflow`, up to 10,000,000
    /// @param maxGasPrice in wei; no run begins while the price is higher
    function _registerWorkflow(uint256 workflowId, uint64 maxGasLimit, uint128 maxGasPrice) internal {
        _limits[workflowId] = Limits(maxGasLimit, maxGasPrice);
        uint256 deposit = depositDue(dittoEntryPoint, address(this));
        IDittoEntryPoint(dittoEntryPoint).registerWorkflow{value: deposit}(workflowId);
    }

    /// Also from `_runWorkflow`, when a workflow is finished.
    function _cancelWorkflow(uint256 workflowId) internal {
        delete _limits[workflowId];
        IDittoEntryPoint(dittoEntryPoint).cancelWorkflow(workflowId);
    }
}
