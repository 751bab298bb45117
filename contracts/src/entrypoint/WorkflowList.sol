// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint, Workflow} from "../interfaces/IDittoEntryPoint.sol";
import {Credits} from "./Credits.sol";
import {Governed} from "./Governed.sol";
import {OwnBlocks} from "../OwnBlocks.sol";

/// @title The active workflows, and when each may run.
abstract contract WorkflowList is Governed, Credits {
    /// After ten failures in a row a workflow is suspended for 512 slots. It is not cancelled: an executor could make
    /// a swap fail by its own trades around it.
    uint256 private constant MAX_DOUBLINGS = 9;
    /// Vaults pay the deposit that is set when they register, so it needs a ceiling.
    uint256 private constant MAX_DEPOSIT = 0.1 ether;
    /// Longer than the pause of a yearly payment.
    uint256 private constant ABANDONED_AFTER = 400 days;

    /// One storage slot.
    /// @param place in _workflows, from 1; 0: not registered
    /// @param activeAt unix second of the registration or the last run
    struct Entry {
        uint32 place;
        uint40 lastRun;
        uint40 restsUntil;
        uint8 failures;
        uint40 activeAt;
        uint96 deposit;
    }

    /// @inheritdoc IDittoEntryPoint
    uint96 public entryDeposit;
    Workflow[] private _workflows;
    mapping(address vault => mapping(uint256 workflowId => Entry)) private _entries;

    /// @inheritdoc IDittoEntryPoint
    function registerWorkflow(uint256 workflowId) external payable {
        Entry storage entry = _entries[msg.sender][workflowId];
        require(entry.place == 0, DittoEntryPoint_AlreadyRegistered(msg.sender, workflowId));
        uint96 deposit = entryDeposit;
        uint256 funds = _credits[msg.sender] + msg.value;
        require(funds >= deposit, DittoEntryPoint_DepositTooLow(funds, deposit));
        _credits[msg.sender] = funds - deposit;
        _workflows.push(Workflow(msg.sender, workflowId));
        (entry.place, entry.activeAt, entry.deposit) = (uint32(_workflows.length), uint40(block.timestamp), deposit);
        emit DittoEntryPointRegisterWorkflow(msg.sender, workflowId);
    }

    /// @inheritdoc IDittoEntryPoint
    function cancelWorkflow(uint256 workflowId) external {
        _remove(msg.sender, workflowId);
    }

    /// @inheritdoc IDittoEntryPoint
    function removeDeadWorkflow(address vault, uint256 workflowId) external {
        Entry memory entry = _entries[vault][workflowId];
        // A funded vault may wait for its condition for any length of time.
        bool abandoned = block.timestamp > entry.activeAt + ABANDONED_AFTER && vault.balance <= entry.deposit;
        require(vault.code.length == 0 || abandoned, DittoEntryPoint_NotDead(vault, workflowId));
        _remove(vault, workflowId);
    }

    /// Removes an entry, and pays its deposit to the caller.
    function _remove(address vault, uint256 workflowId) private {
        Entry memory entry = _entries[vault][workflowId];
        require(entry.place != 0, DittoEntryPoint_NotRegistered(vault, workflowId));
        Workflow memory last = _workflows[_workflows.length - 1];
        _workflows[entry.place - 1] = last;
        _entries[last.vaultAddress][last.workflowId].place = entry.place;
        _workflows.pop();
        // The block of the last run stays, so that registering again allows no second run in the same block.
        _entries[vault][workflowId] = Entry(0, entry.lastRun, 0, 0, 0, 0);
        emit DittoEntryPointCancelWorkflow(vault, workflowId);
        _send(msg.sender, entry.deposit);
    }

    /// @inheritdoc IDittoEntryPoint
    function setEntryDeposit(uint96 deposit) external onlyOwner {
        require(deposit <= MAX_DEPOSIT, DittoEntryPoint_DepositTooHigh(MAX_DEPOSIT));
        entryDeposit = deposit;
        emit DittoEntryPointEntryDepositChanged(deposit);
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
        uint256 current = OwnBlocks.number();
        return entry.place != 0 && entry.lastRun != current && entry.restsUntil <= current;
    }

    /// Records the run before it begins, because the workflow may cancel itself.
    /// @return failures in a row until now
    function _noteRun(address vault, uint256 workflowId) internal returns (uint256 failures) {
        Entry memory entry = _entries[vault][workflowId];
        failures = entry.failures;
        _entries[vault][workflowId] =
            Entry(entry.place, uint40(OwnBlocks.number()), 0, 0, uint40(block.timestamp), entry.deposit);
    }

    /// The run's changes are undone, so the entry is as _noteRun left it.
    function _noteFailure(address vault, uint256 workflowId, uint256 failures, uint256 slotSize) internal {
        uint256 rest = slotSize << (failures < MAX_DOUBLINGS ? failures : MAX_DOUBLINGS);
        Entry storage entry = _entries[vault][workflowId];
        entry.restsUntil = uint40(OwnBlocks.number() + rest);
        entry.failures = uint8(failures < type(uint8).max ? failures + 1 : failures);
    }
}
