// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";

/// @title Hands approved operations from the AttestationCenter to the EntryPoint.
interface IDittoHook {
    /// @notice An operation's handover failed and used up nothing. `consent` is hashStruct(UserOpConsent), `reason`
    ///         the EntryPoint's revert data, cut to 256 bytes.
    event OperationFailed(bytes32 indexed consent, bytes reason);

    /// @notice An operation was skipped: its nonce is used or its occurrence spent, so it can never execute any
    ///         more.
    event OperationSuperseded(bytes32 indexed consent);

    event ServiceFeeSet(address recipient, uint16 gas, uint40 from);

    error OnlyAttestationCenter(address caller);
    error OnlyGovernance(address caller);
    /// @notice The fee is above 20,000 gas, or its recipient is not a contract.
    error ServiceFeeInvalid();
    error ConsentCount(uint256 consents, uint256 operations);
    error MalformedHandover();
    /// @notice Reason in OperationFailed: not enough gas was left to try the operation alone.
    error NotEnoughGas(uint256 available, uint256 required);

    /// @notice Executes operations: all with an unused nonce in one handleOps, and those that make it revert alone.
    /// @dev Reverts with IAttestationCenter.NothingExecuted when operations failed and none was executed.
    /// @param consents hashStruct(UserOpConsent) per operation
    /// @param beneficiary receives the operations' fees
    /// @return done bit i is set when the EntryPoint executed operation i (whose calls may have reverted)
    function handover(PackedUserOperation[] calldata operations, bytes32[] calldata consents, address beneficiary)
        external
        returns (uint256 done);

    /// @notice Sets the gas, at the base fee, that `recipient` gets for each executed operation. Only the
    ///         AttestationCenter's owner may call it.
    /// @dev After an increase or a new recipient, there is no fee until the notice has ended.
    function setServiceFee(address recipient, uint16 gas) external;

    function serviceFee() external view returns (address recipient, uint16 gas, uint40 from);
    function attestationCenter() external view returns (address);
    function entryPoint() external view returns (address);
    function module() external view returns (address);
}
