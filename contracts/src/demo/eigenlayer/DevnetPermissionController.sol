// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";

/// @title Stands in for EigenLayer's PermissionController on devnets.
/// @notice An account administers itself until its first admin accepts, and has no rights of its own from then on.
///         Admins cannot be removed. Only DevnetRewardsCoordinator knows appointees.
contract DevnetPermissionController {
    using EnumerableSet for EnumerableSet.AddressSet;

    mapping(address account => EnumerableSet.AddressSet) private _accepted;
    mapping(address account => mapping(address admin => bool)) private _invited;

    error NotAdmin();
    error AdminNotPending();

    function addPendingAdmin(address account, address admin) external {
        require(isAdmin(account, msg.sender), NotAdmin());
        _invited[account][admin] = true;
    }

    function acceptAdmin(address account) external {
        require(_invited[account][msg.sender], AdminNotPending());
        delete _invited[account][msg.sender];
        _accepted[account].add(msg.sender);
    }

    function getAdmins(address account) public view returns (address[] memory admins) {
        admins = _accepted[account].values();
        if (admins.length != 0) return admins;
        admins = new address[](1);
        admins[0] = account;
    }

    function isAdmin(address account, address caller) public view returns (bool) {
        address[] memory admins = getAdmins(account);
        for (uint256 i = 0; i < admins.length; ++i) {
            if (admins[i] == caller) return true;
        }
        return false;
    }

    function canCall(address account, address caller, address, bytes4) external view returns (bool) {
        return isAdmin(account, caller);
    }
}
