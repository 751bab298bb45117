// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint, Workflow} from "../interfaces/IDittoEntryPoint.sol";

/// @title The active workflows, and when each may run.
abstract contract WorkflowList is IDittoEntryPoint {
    /// After ten failures in a row a workflow is suspended for 512 slots. It is not cancelled: an executor could make
    /// a swap fail by its own trades around it.
    uint256 private constant MAX_DOUBLINGS = 9;

    /// One storage slot.
    /// @param place in _workflows, from 1; 0: not registered
    struct Entry {
        uint32 place;
        uint40 lastRun;
        uint40 restsUntil;
        uint8 failures;
    }

    Workflow[] private _workflows;
    mapping(address vault => mapping(uint256 workflowId => Entry)) private _entries;

    /// @inheritdoc IDittoEntryPoint
    function registerWorkflow(uint256 workflowId) external {
        Entry storage entry = _entries[msg.sender][workflowId];
        require(entry.place == 0, DittoEntryPoint_AlreadyRegistered(msg.sender, workflowId));
        _workflows.push(Workflow(msg.sender, workflowId));
        entry.place = uint32(_workflows.length);
        emit DittoEntryPointRegisterWorkflow(msg.sender, workflowId);
    }

    /// @inheritdoc IDittoEntryPoint
    function cancelWorkflow(uint256 workflowId) external {
        uint256 place = _entries[msg.sender][workflowId].place;
        require(place != 0, DittoEntryPoint_NotRegistered(msg.sender, workflowId));
        Workflow memory last = _workflows[_workflows.length - 1];
        _workflows[place - 1] = last;
        _entries[last.vaultAddress][last.workflowId].place = uint32(place);
        _workflows.pop();
        // The block of the last run stays, so that registering again allows no second run in the same block.
        _entries[msg.sender][workflowId] = Entry(0, _entries[msg.sender][workflowId].lastRun, 0, 0);
        emit DittoEntryPointCancelWorkflow(msg.sender, workflowId);
    }

    /// @inheritdoc IDittoEntryPoint
    function getAllActiveWorkflows() external view returns (Workflow[] memory) {
        return _workflows;
    }

    /// @inheritdoc IDittoEntryPoint
    function getActiveWorkflows(uint256 from, uint256 to) external view returns (Workflow[] memory pageWorkflows) {
        if (to > _workflows.length) to = _workflows.length;
        if (from >= to) return pageWorkflows;
        pageWorkflows = new Workflow[](to - from);
        for (uint256 i = from; i < to; ++i) {
            pageWorkflows[i - from] = _workflows[i];
        }
    }

    /// @inheritdoc IDittoEntryPoint
    function getAmountActiveWorkflows() external view returns (uint256) {
        return _workflows.length;
    }

    /// @inheritdoc IDittoEntryPoint
    function runsOf(address vault, uint256 workflowId)
        external
        view
        returns (bool registered, uint256 lastRun, uint256 restsUntil, uint256 failures)
    {
        Entry memory entry = _entries[vault][workflowId];
        return (entry.place != 0, entry.lastRun, entry.restsUntil, entry.failures);
    }

    /// Once in a block at most, so that a vault that forgets to check whether it is due is not emptied in one transaction.
    function _isRunnable(address vault, uint256 workflowId) internal view returns (bool) {
        Entry memory entry = _entries[vault][workflowId];
        return entry.place != 0 && entry.lastRun != block.number && entry.restsUntil <= block.number;
    }

    /// Records the run before it begins, because the workflow may cancel itself.
    /// @return failures in a row until now
    function _noteRun(address vault, uint256 workflowId) internal returns (uint256 failures) {
        Entry memory entry = _entries[vault][workflowId];
        failures = entry.failures;
        _entries[vault][workflowId] = Entry(entry.place, uint40(block.number), 0, 0);
    }

    /// The run's changes are undone, so the entry is as _noteRun left it.
    function _noteFailure(address vault, uint256 workflowId, uint256 failures, uint256 slotSize) internal {
        uint256 rest = slotSize << (failures < MAX_DOUBLINGS ? failures : MAX_DOUBLINGS);
        Entry storage entry = _entries[vault][workflowId];
        entry.restsUntil = uint40(block.number + rest);
        entry.failures = uint8(failures < type(uint8).max ? failures + 1 : failures);
    }
}
