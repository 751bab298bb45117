// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {CappedWorkflow, IDittoEntryPoint, Workflow} from "../interfaces/IDittoEntryPoint.sol";
import {ExecutionTerms, IProtocolFees} from "../interfaces/IProtocolFees.sol";
import {IWorkflowVault, IWorkflowVaultViews} from "../interfaces/IWorkflowVault.sol";
import {Executors} from "./Executors.sol";
import {Governed} from "./Governed.sol";
import {Turns} from "./Turns.sol";
import {WorkflowList} from "./WorkflowList.sol";

/// @title Runs vaults' workflows, and pays their executors.
/// @notice For every workflow: the vault sends the money for its whole limit, the workflow runs with exactly its gas limit,
///         the executor's pay is computed from the gas used, and the vault gets the rest back. The pay is never more than
///         the vault sent, so there is neither a deficit nor a common pool. Between transactions this contract holds only
///         credits and the entries' deposits.
/// @dev No vault can harm the others in a transaction: every call to one has a gas limit, and no step begins without
///      the gas for the steps after it. Deploy it without a proxy: an upgrade could ask vaults for prefunds repeatedly.
contract DittoEntryPoint is Turns, WorkflowList {
    /// Gas of payPrefund.
    uint256 private constant PREFUND_GAS = 100_000;

    /// The highest limit of a workflow. A transaction has at most 16,777,216 gas (EIP-7825).
    uint256 private constant MAX_GAS_LIMIT = 10_000_000;

    /// Gas that is left when a call to a vault begins: for its refund or credit, and the executor's pay. Each can
    /// need a new storage slot, which costs 110,020 gas under EIP-8037.
    uint256 private constant RESERVE = 300_000;

    /// Gas that cannot be measured: per transaction (shared by its workflows), and per workflow. With these the pay
    /// equals the transaction's cost; a test fails when they drift.
    uint256 private constant BASE_GAS = 54_060;
    uint256 private constant ITEM_GAS = 9_035;

    /// The part of BASE_GAS that reads who is on duty. A takeover has read the same storage already.
    uint256 private constant DUTY_GAS = 12_000;

    /// Most bytes of a reason.
    uint256 private constant MAX_REASON = 256;

    /// Values that apply to all workflows of a transaction.
    /// @param price pay per unit of gas for a success
    /// @param burned pay per unit of gas for a failure, before the share. It excludes the tip: the block's proposer
    ///        gets that back, and could profit from failures
    /// @param shared gas of the transaction that each workflow bears
    /// @param explains whether the caller reads the reasons
    /// @param unusedTurn the turn's first block, until something has run in the turn
    struct Round {
        ExecutionTerms terms;
        uint256 price;
        uint256 burned;
        uint256 shared;
        bool explains;
        uint256 unusedTurn;
    }

    /// The vault that may send ether now, and the amount that it has sent.
    address private transient _payer;
    uint256 private transient _received;
    bool private transient _running;
    /// Whether the transaction's base is shared out already. A contract can call several times in a transaction.
    bool private transient _based;

    /// @param deployer calls initialize
    /// @param avsDirectory_ EigenLayer's AVSDirectory, or a contract that answers like it
    constructor(address deployer, address avsDirectory_) Governed(deployer) Executors(avsDirectory_) {}

    /// One run at a time: a workflow cannot run others.
    modifier alone() {
        require(!_running, DittoEntryPoint_AlreadyRunning());
        _running = true;
        _;
        _running = false;
    }

    // ---------------------------------------------------------------- runs

    /// @inheritdoc IDittoEntryPoint
    function runMultipleWorkflows(Workflow[] calldata workflows) external alone returns (bool[] memory done) {
        Round memory round = _newRound(workflows.length, false, 0);
        done = new bool[](workflows.length);
        uint256 earned;
        for (uint256 i = 0; i < workflows.length && _canBegin(); ++i) {
            uint256 paid;
            (done[i], paid,) = _run(round, workflows[i].vaultAddress, workflows[i].workflowId, MAX_GAS_LIMIT);
            earned += paid;
        }
        _payExecutor(earned);
    }

    /// @inheritdoc IDittoEntryPoint
    function runCappedWorkflows(CappedWorkflow[] calldata workflows) external alone returns (bool[] memory done) {
        return _runCapped(workflows, 0);
    }

    /// @inheritdoc IDittoEntryPoint
    function takeOver(address absent, CappedWorkflow[] calldata workflows)
        external
        alone
        returns (bool[] memory done)
    {
        uint256 start = gasleft();
        _takeOver(absent);
        return _runCapped(workflows, Math.saturatingSub(start - gasleft(), DUTY_GAS));
    }

    /// @inheritdoc IDittoEntryPoint
    function runWorkflowWithoutRevert(address vault, uint256 workflowId)
        external
        alone
        returns (bool success, bytes memory result)
    {
        uint256 paid;
        (success, paid, result) = _run(_newRound(1, true, 0), vault, workflowId, MAX_GAS_LIMIT);
        _payExecutor(paid);
    }

    /// @inheritdoc IDittoEntryPoint
    function runWorkflowWithRevert(address vault, uint256 workflowId) external alone {
        (bool success, uint256 paid,) = _run(_newRound(1, false, 0), vault, workflowId, MAX_GAS_LIMIT);
        require(success, DittoEntryPoint_WorkflowReverted());
        _payExecutor(paid);
    }

    function _runCapped(CappedWorkflow[] calldata workflows, uint256 takeoverGas) private returns (bool[] memory done) {
        Round memory round = _newRound(workflows.length, false, takeoverGas);
        done = new bool[](workflows.length);
        uint256 earned;
        for (uint256 i = 0; i < workflows.length && _canBegin(); ++i) {
            uint256 cap = Math.min(workflows[i].gasCap, MAX_GAS_LIMIT);
            uint256 paid;
            (done[i], paid,) = _run(round, workflows[i].vaultAddress, workflows[i].workflowId, cap);
            earned += paid;
        }
        _payExecutor(earned);
    }

    /// With less gas the rest of a list is not touched, so that its last workflows cannot undo the first.
    function _canBegin() private view returns (bool) {
        return gasleft() >= PREFUND_GAS + RESERVE;
    }

    /// Reverts unless the caller is on duty.
    function _newRound(uint256 count, bool explains, uint256 takeoverGas) private returns (Round memory round) {
        round.unusedTurn = _requireDuty();
        if (count == 0) return round;
        round.terms = IProtocolFees(_settings.fees).executionTerms();
        round.price = Math.min(tx.gasprice, block.basefee + round.terms.maxPriorityFee);
        round.burned = Math.min(tx.gasprice, block.basefee);
        if (!_based) (_based, round.shared) = (true, (BASE_GAS + takeoverGas) / count);
        round.explains = explains;
    }

    /// Runs a workflow, and returns the executor's pay for it.
    function _run(Round memory round, address vault, uint256 workflowId, uint256 cap)
        private
        returns (bool success, uint256 paid, bytes memory reason)
    {
        uint256 start = gasleft();
        if (!_isRunnable(vault, workflowId)) {
            if (round.explains) reason = abi.encodeWithSelector(DittoEntryPoint_NotRunnable.selector);
            return (false, 0, reason);
        }
        uint256 gasLimit;
        uint256 got;
        (gasLimit, got, reason) = _takePrefund(round, vault, workflowId, cap);
        if (gasLimit == 0) return (false, 0, reason);

        // With less, the workflow would fail because of its executor.
        uint256 available = gasleft() - gasleft() / 64;
        if (available < gasLimit + RESERVE) {
            _send(vault, got);
            return (false, 0, _why(round, DittoEntryPoint_NotEnoughGas.selector, available, gasLimit + RESERVE));
        }
        if (round.unusedTurn != 0) {
            _markUsed(round.unusedTurn);
            round.unusedTurn = 0;
        }
        uint256 failures = _noteRun(vault, workflowId);
        (success, reason) =
            _call(vault, IWorkflowVault.runFromDEP.selector, workflowId, gasLimit, round.explains ? MAX_REASON : 0);
        if (success) emit DittoEntryPointWorkflowSuccess(vault, workflowId);
        else _noteFailure(vault, workflowId, failures, _slotSize());

        // Under EIP-8037, clearing a slot that this transaction created returns its gas, so gasleft() can rise.
        uint256 used = Math.saturatingSub(start, gasleft()) + round.shared + ITEM_GAS;
        // A higher amount could exceed the vault's prefund.
        if (used > gasLimit + round.terms.fixedGas) {
            emit DittoEntryPointGasUnpaid(vault, workflowId, used - gasLimit - round.terms.fixedGas);
            used = gasLimit + round.terms.fixedGas;
        }
        if (success) {
            paid = Math.saturatingSub(used, round.terms.uncompensatedGas) * round.price + round.terms.fixedFee;
        } else {
            paid = (used * round.burned * round.terms.failureShare) / 10_000;
            emit DittoEntryPointWorkflowFailed(vault, workflowId, used, paid);
        }
        _send(vault, got - paid);
        if (success && round.explains) reason = abi.encode(gasLimit, paid);
    }

    /// Asks a vault for the money of one run, and gives it back if that does not suffice.
    /// @return gasLimit 0: the workflow does not run
    function _takePrefund(Round memory round, address vault, uint256 workflowId, uint256 cap)
        private
        returns (uint256 gasLimit, uint256 got, bytes memory reason)
    {
        (_payer, _received) = (vault, 0);
        bool ok;
        (ok, reason) =
            _call(vault, IWorkflowVault.payPrefund.selector, workflowId, PREFUND_GAS, round.explains ? MAX_REASON : 32);
        (_payer, got) = (address(0), _received);
        // An answer of no bytes comes from an address without code, or from a contract that is no vault.
        if (ok && reason.length >= 32) gasLimit = uint256(bytes32(reason));
        uint256 needed;
        if (gasLimit != 0 && gasLimit <= cap) {
            needed = (gasLimit + round.terms.fixedGas) * tx.gasprice + round.terms.fixedFee;
            // The vault may have cancelled the workflow just now.
            if (got >= needed && _isRunnable(vault, workflowId)) return (gasLimit, got, "");
        }
        emit DittoEntryPointPrefundRefused(vault, workflowId, got, needed);
        _send(vault, got);
        // Many vaults that are short of ether revert without a reason.
        if (ok || reason.length == 0) reason = _why(round, DittoEntryPoint_PrefundTooLow.selector, got, needed);
        return (0, got, reason);
    }

    function _why(Round memory round, bytes4 error, uint256 got, uint256 needed) private pure returns (bytes memory) {
        return round.explains ? abi.encodeWithSelector(error, got, needed) : bytes("");
    }

    /// Calls a function of a vault, with a gas limit, and copies at most `most` bytes of its answer: copying costs the
    /// executor, and the vault decides about the length.
    function _call(address vault, bytes4 selector, uint256 workflowId, uint256 gas_, uint256 most)
        private
        returns (bool ok, bytes memory answer)
    {
        assembly ("memory-safe") {
            mstore(0, selector)
            mstore(4, workflowId)
            ok := call(gas_, vault, 0, 0, 0x24, 0, 0)
            let size := returndatasize()
            if gt(size, most) { size := most }
            answer := mload(0x40)
            mstore(answer, size)
            returndatacopy(add(answer, 0x20), 0, size)
            mstore(0x40, add(answer, and(add(size, 0x3f), not(0x1f))))
        }
    }

    // ---------------------------------------------------------------- money

    /// Only the vault that is asked for its prefund: any other sender's ether would be lost here. Within 2,300 gas.
    receive() external payable {
        require(msg.sender == _payer, DittoEntryPoint_UnexpectedEther(msg.sender));
        _received += msg.value;
    }

    function _payExecutor(uint256 earned) private {
        if (earned == 0) return;
        emit DittoEntryPointExecutorPaid(msg.sender, earned);
        _send(msg.sender, earned);
    }

    // ---------------------------------------------------------------- views

    /// @inheritdoc IDittoEntryPoint
    function canExecWorkflowCheck(address vault, uint256 workflowId, uint256 gasPrice) external view returns (bool) {
        if (!_isRunnable(vault, workflowId) || vault.code.length == 0) return false;
        // Vaults need not answer these.
        (bool ok, bytes memory answer) =
            vault.staticcall(abi.encodeCall(IWorkflowVaultViews.canExecWorkflowCheck, (workflowId)));
        if (ok && answer.length >= 32 && uint256(bytes32(answer)) == 0) return false;
        (ok, answer) = vault.staticcall(abi.encodeCall(IWorkflowVaultViews.workflowLimits, (workflowId)));
        if (!ok || answer.length < 64) return true;
        (, uint256 maxGasPrice) = abi.decode(answer, (uint256, uint256));
        return gasPrice <= maxGasPrice;
    }
}
