// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable2Step} from "@openzeppelin/contracts/access/Ownable2Step.sol";

/// @title Ownership that takes two calls to give up, as it does to transfer.
abstract contract Governable is Ownable2Step {
    error RenunciationNotOffered();

    /// @notice Leaves the contract without an owner for ever. The owner first offers the ownership to the contract itself.
    function renounceOwnership() public override {
        require(pendingOwner() == address(this), RenunciationNotOffered());
        super.renounceOwnership();
    }
}
