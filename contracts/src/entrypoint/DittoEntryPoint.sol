// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IDittoEntryPoint, Workflow} from "../interfaces/IDittoEntryPoint.sol";
import {ExecutionTerms, IProtocolFees} from "../interfaces/IProtocolFees.sol";
import {IWorkflowVault, IWorkflowVaultViews} from "../interfaces/IWorkflowVault.sol";
import {Epochs} from "./Epochs.sol";
import {Executors} from "./Executors.sol";
import {Governed} from "./Governed.sol";
import {WorkflowList} from "./WorkflowList.sol";
import {OwnBlocks} from "../OwnBlocks.sol";

/// @title Runs vaults' workflows, and pays their executors.
/// @notice For every workflow: the vault sends the money for its whole limit, the workflow runs with exactly its gas limit,
///         the executor's pay is computed from the gas used, and the vault gets the rest back. The pay is never more than
///         the vault sent, so there is neither a deficit nor a common pool. Between transactions this contract holds only
///         credits and the entries' deposits.
/// @dev No vault can harm the others in a transaction: every call to one has a gas limit, and no step begins without
///      the gas for the steps after it. Deploy it without a proxy: an upgrade could ask vaults for prefunds repeatedly.
contract DittoEntryPoint is Epochs, WorkflowList {
    /// Gas of payPrefund.
    uint256 private constant PREFUND_GAS = 100_000;

    /// The highest limit of a workflow. A transaction has at most 16,777,216 gas (EIP-7825).
    uint256 private constant MAX_GAS_LIMIT = 10_000_000;

    /// Gas that is left when a call to a vault begins: for its refund or credit, and the executor's pay.
    uint256 private constant RESERVE = 120_000;

    /// Gas that cannot be measured: per transaction (shared by its workflows), and per workflow. With these the pay
    /// equals the transaction's cost; a test fails when they drift.
    uint256 private constant BASE_GAS = 50_770;
    uint256 private constant ITEM_GAS = 9_140;

    /// Most bytes of a reason.
    uint256 private constant MAX_REASON = 256;

    /// Values that apply to all workflows of a transaction.
    /// @param price pay per unit of gas for a success
    /// @param burned pay per unit of gas for a failure, before the share. It excludes the tip: the block's proposer
    ///        gets that back, and could profit from failures
    /// @param shared gas of the transaction that each workflow bears
    /// @param explains whether the caller reads the reasons
    struct Round {
        ExecutionTerms terms;
        uint256 price;
        uint256 burned;
        uint256 shared;
        bool explains;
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

    /// Only the signer on duty, and one run at a time: a workflow cannot run others.
    modifier onDuty() {
        require(!_running, DittoEntryPoint_AlreadyRunning());
        require(_isOnDuty(OwnBlocks.number(), msg.sender), DittoEntryPoint_NotOnDuty(msg.sender));
        _running = true;
        _;
        _running = false;
    }

    // ---------------------------------------------------------------- runs

    /// @inheritdoc IDittoEntryPoint
    function runMultipleWorkflows(Workflow[] calldata workflows) external onDuty returns (bool[] memory done) {
        uint256 count = workflows.length;
        done = new bool[](count);
        if (count == 0) return done;
        Round memory round = _newRound(count, false);
        uint256 earned;
        // With less gas the rest is not touched, so that the last ones of a long list cannot undo the first.
        for (uint256 i = 0; i < count && gasleft() >= PREFUND_GAS + RESERVE; ++i) {
            uint256 paid;
            (done[i], paid,) = _run(round, workflows[i].vaultAddress, workflows[i].workflowId);
            earned += paid;
        }
        _payExecutor(earned);
    }

    /// @inheritdoc IDittoEntryPoint
    function runWorkflowWithoutRevert(address vault, uint256 workflowId)
        external
        onDuty
        returns (bool success, bytes memory result)
    {
        uint256 paid;
        (success, paid, result) = _run(_newRound(1, true), vault, workflowId);
        _payExecutor(paid);
    }

    /// @inheritdoc IDittoEntryPoint
    function runWorkflowWithRevert(address vault, uint256 workflowId) external onDuty {
        (bool success, uint256 paid,) = _run(_newRound(1, false), vault, workflowId);
        require(success, DittoEntryPoint_WorkflowReverted());
        _payExecutor(paid);
    }

    function _newRound(uint256 count, bool explains) private returns (Round memory round) {
        round.terms = IProtocolFees(_settings.fees).executionTerms();
        round.price = Math.min(tx.gasprice, block.basefee + round.terms.maxPriorityFee);
        round.burned = Math.min(tx.gasprice, block.basefee);
        if (!_based) (_based, round.shared) = (true, BASE_GAS / count);
        round.explains = explains;
    }

    /// Runs a workflow, and returns the executor's pay for it.
    function _run(Round memory round, address vault, uint256 workflowId)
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
        (gasLimit, got, reason) = _takePrefund(round, vault, workflowId);
        if (gasLimit == 0) return (false, 0, reason);

        // With less, the workflow would fail because of its executor.
        uint256 available = gasleft() - gasleft() / 64;
        if (available < gasLimit + RESERVE) {
            _send(vault, got);
            return (false, 0, _why(round, DittoEntryPoint_NotEnoughGas.selector, available, gasLimit + RESERVE));
        }
        uint256 failures = _noteRun(vault, workflowId);
        (success, reason) =
            _call(vault, IWorkflowVault.runFromDEP.selector, workflowId, gasLimit, round.explains ? MAX_REASON : 0);
        if (success) emit DittoEntryPointWorkflowSuccess(vault, workflowId);
        else _noteFailure(vault, workflowId, failures, _slotSize());

        uint256 used = start - gasleft() + round.shared + ITEM_GAS;
        // A higher amount could exceed the vault's prefund.
        used = Math.min(used, gasLimit + round.terms.fixedGas);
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
    function _takePrefund(Round memory round, address vault, uint256 workflowId)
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
        if (gasLimit != 0 && gasLimit <= MAX_GAS_LIMIT) {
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
