// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice The terms of executors' pay; one storage slot.
/// @param fixedFee reward for a success, in wei
/// @param fixedGas gas that a vault prefunds beyond its workflow's limit
/// @param uncompensatedGas gas of a success that its executor bears, so that a lower price earns more
/// @param failureShare part of the gas that is paid for a failure, at the base fee, in hundredths of a per cent
/// @param maxPriorityFee highest tip per gas that is paid back, in wei
struct ExecutionTerms {
    uint96 fixedFee;
    uint32 fixedGas;
    uint32 uncompensatedGas;
    uint16 failureShare;
    uint64 maxPriorityFee;
}

/// @title Fees and rewards.
/// @notice A vault's owner limits only gas and price, so the fees that governance can add have ceilings, which never
///         change.
interface IProtocolFees {
    event ExecutionTermsChanged(ExecutionTerms terms);
    /// @notice From `from` on, anybody can put these terms in force, for a week. They raise the cost for vaults.
    event ExecutionTermsAnnounced(ExecutionTerms terms, uint256 from);
    event InstantFeesChanged(uint64 instantFeeGasBps, uint192 instantFeeFix);
    event AutomationFeesChanged(uint64 automationFeeGasBps, uint192 automationFeeFix);
    event TreasuryChanged(address treasury);
    /// @notice From `from` on, these fees are in force. They are higher than the present ones.
    event InstantFeesAnnounced(uint64 instantFeeGasBps, uint192 instantFeeFix, uint256 from);
    event AutomationFeesAnnounced(uint64 automationFeeGasBps, uint192 automationFeeFix, uint256 from);
    /// @notice From `from` on, there is a treasury, and vaults pay the fees.
    event TreasuryAnnounced(address treasury, uint256 from);

    error AboveCeiling();
    /// @notice The announced terms wait until `from`; 0: nothing is announced.
    error TermsNotDue(uint256 from);

    /// @notice A vault's prefund is `gas price * (its limit + depFixedGas) + depFixedFee`.
    function getDEPFee() external view returns (uint256 depFixedFee, uint256 depFixedGas);

    /// @notice The terms in force. A run uses those of its own block.
    function executionTerms() external view returns (ExecutionTerms memory);

    /// @notice Sets the terms. Changes that lower vaults' costs apply at once; changes that raise them are announced,
    ///         replacing any earlier announcement. Only the owner.
    function setExecutionTerms(ExecutionTerms calldata terms) external;

    /// @notice Puts the announced terms in force, in the second week after their announcement. Anybody. Then they lapse.
    function applyAnnouncedTerms() external;

    /// @notice The terms that are announced, and from when they can be put in force (unix seconds); 0: none.
    function announcedTerms() external view returns (ExecutionTerms memory terms, uint256 from);

    /// @notice The highest terms that this contract accepts.
    function ceilings() external view returns (ExecutionTerms memory);

    // ---------------------------------------------------------------- vaults that run without the entry point

    /// @return treasury receives the fee; zero: there is none
    /// @return automationFeeGasBps share of the gas cost, 1e18 is all of it
    /// @return automationFeeFix wei in addition
    function getAutomationFeesAndTreasury()
        external
        view
        returns (address treasury, uint256 automationFeeGasBps, uint256 automationFeeFix);

    /// @notice Like getAutomationFeesAndTreasury, for calls of a vault's owner.
    function getInstantFeesAndTreasury()
        external
        view
        returns (address treasury, uint256 instantFeeGasBps, uint256 instantFeeFix);

    /// @notice The result of getAutomationFeesAndTreasury at a future time (unix seconds), if nothing changes before.
    function automationFeesAt(uint256 time) external view returns (address treasury, uint256 gasBps, uint256 fix);
    function instantFeesAt(uint256 time) external view returns (address treasury, uint256 gasBps, uint256 fix);

    /// @notice Sets the vaults' fees, at most all of the gas cost, and the ceiling of `fixedFee`. Decreases apply at
    ///         once, increases a week later. Only the owner.
    function setAutomationFee(uint64 automationFeeGasBps, uint192 automationFeeFix) external;
    function setInstantFees(uint64 instantFeeGasBps, uint192 instantFeeFix) external;

    /// @notice Sets the recipient of the fees. Only the owner. If there was none, it applies a week later.
    function setTreasury(address treasury) external;
}
