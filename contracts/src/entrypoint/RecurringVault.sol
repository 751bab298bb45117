// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {RecurringCall, checkResult} from "./RecurringCall.sol";
import {VaultWorkflows} from "./VaultWorkflows.sol";

/// @title A vault that makes its owner's recurring calls: a complete example.
/// @notice For instance a daily purchase, or a weekly salary. Send it ether for the calls' values and their gas.
contract RecurringVault is VaultWorkflows, Ownable {
    /// @notice The workflows by number, from 1.
    mapping(uint256 workflowId => RecurringCall) public calls;
    uint256 public count;

    constructor(address owner_, address dittoEntryPoint_) VaultWorkflows(dittoEntryPoint_) Ownable(owner_) {}

    /// @notice Adds a workflow, with the limits of VaultWorkflows. Only the owner.
    function schedule(RecurringCall calldata call_, uint64 maxGasLimit, uint128 maxGasPrice)
        external
        onlyOwner
        returns (uint256 workflowId)
    {
        workflowId = ++count;
        calls[workflowId] = call_;
        _registerWorkflow(workflowId, maxGasLimit, maxGasPrice);
    }

    /// @notice Ends a workflow. Only the owner.
    function cancel(uint256 workflowId) external onlyOwner {
        delete calls[workflowId];
        _cancelWorkflow(workflowId);
    }

    /// @notice Only the owner.
    function withdraw(address payable to, uint256 amount) external onlyOwner {
        (bool ok, bytes memory reason) = to.call{value: amount}("");
        _require(ok, reason);
    }

    /// @notice Makes any call from the vault: to take tokens out, to end an allowance, or to follow a curator. Only the owner.
    function execute(address target, uint256 value, bytes calldata data) external onlyOwner returns (bytes memory) {
        return Address.functionCallWithValue(target, data, value);
    }

    function _isDue(uint256 workflowId) internal view override returns (bool) {
        return calls[workflowId].isDue();
    }

    function _runWorkflow(uint256 workflowId) internal override {
        RecurringCall memory call_ = calls[workflowId];
        // First the state, then the call, as always.
        if (calls[workflowId].advance()) {
            delete calls[workflowId];
            _cancelWorkflow(workflowId);
        }
        // The owner scheduled this call.
        // slither-disable-next-line arbitrary-send-eth
        (bool ok, bytes memory reason) = call_.target.call{value: call_.value}(call_.data);
        _require(ok, reason);
        checkResult(call_, reason);
    }

    /// Passes on the reason of a failure.
    function _require(bool ok, bytes memory reason) private pure {
        if (ok) return;
        assembly ("memory-safe") {
            revert(add(reason, 0x20), mload(reason))
        }
    }
}
