// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title The functions that the entry point calls on a vault. Both must refuse every other caller.
interface IWorkflowVault {
    /// @notice Sends the money for one run to the caller, or reverts, when the workflow is not due or the gas price is too
    ///         high. 100,000 gas.
    /// @return gasLimit gas for runFromDEP
    function payPrefund(uint256 workflowId) external returns (uint256 gasLimit);

    /// @notice Does the work. A revert is a failure, which the vault pays for in part.
    function runFromDEP(uint256 workflowId) external;
}

/// @title Optional views of a vault. Without these, only a simulation shows whether it would run.
interface IWorkflowVaultViews {
    /// @notice Whether the workflow is due; a reason otherwise.
    function canExecWorkflowCheck(uint256 workflowId) external view returns (bool due, bytes memory reason);

    /// @notice The limits that the workflow's owner has set.
    function workflowLimits(uint256 workflowId) external view returns (uint256 maxGasLimit, uint256 maxGasPrice);
}
