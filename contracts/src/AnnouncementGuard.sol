// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";

/// @title Makes a batch of transactions revert if the announcement in it is outdated.
/// @notice The batch creates this contract before it announces. The contract has no further use.
contract AnnouncementGuard {
    error AnnouncementTooLate(uint256 deadline);
    error AnnouncementReplaced();

    /// @param replaces the hash of the text for which the batch was planned
    constructor(IAttestationCenter center, bytes32 replaces, uint256 deadline) {
        require(block.timestamp <= deadline, AnnouncementTooLate(deadline));
        require(keccak256(bytes(center.announcement())) == replaces, AnnouncementReplaced());
    }
}
