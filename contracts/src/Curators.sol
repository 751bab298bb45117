// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {ICurators, Version} from "./interfaces/ICurators.sol";
import {IWorkflowRegistry} from "./interfaces/IWorkflowRegistry.sol";

/// @title Names under which curators keep workflows up to date for the accounts that follow them.
/// @dev No owner and no constructor arguments: anyone can deploy it, at the same address on every chain (CREATE2), and
///      operators read it there. So this contract's bytecode is part of the protocol.
contract Curators is ICurators {
    /// @notice Most versions of a name within `PERIOD`: limits how far `inForce` looks back.
    uint256 public constant MOST_VERSIONS = 64;
    uint256 public constant PERIOD = 90 days;

    // Written through storage references.
    // slither-disable-next-line uninitialized-state
    mapping(bytes32 publication => Version[]) private _versions;

    /// @inheritdoc ICurators
    function announce(IWorkflowRegistry registry, bytes32 name, bytes32 codeHash, bytes32 policyHash)
        external
        returns (uint256 number)
    {
        require(name != 0, NameEmpty());
        // Both revert when the registry does not have the content.
        registry.codeOf(codeHash);
        registry.decodePolicy(registry.policyOf(policyHash));

        Version[] storage all = _versionsOf(registry, msg.sender, name);
        uint256 count = all.length;
        if (count >= MOST_VERSIONS) {
            uint256 again = all[count - MOST_VERSIONS].announcedAt + PERIOD;
            require(again <= block.timestamp, TooManyVersions(MOST_VERSIONS, again));
        }
        Version memory version = Version(codeHash, policyHash, uint64(block.timestamp), 0);
        all.push(version);
        number = count + 1;
        emit VersionAnnounced(msg.sender, name, address(registry), number, version);
    }

    /// @inheritdoc ICurators
    /// @dev The first version cannot be withdrawn: it is in force at once, because the name had no followers before.
    function withdraw(IWorkflowRegistry registry, bytes32 name, uint256 number) external {
        Version[] storage all = _versionsOf(registry, msg.sender, name);
        require(number > 1 && number <= all.length && all[number - 1].withdrawnAt == 0, NothingToWithdraw(number));
        all[number - 1].withdrawnAt = uint64(block.timestamp);
        emit VersionWithdrawn(msg.sender, name, address(registry), number);
    }

    /// @inheritdoc ICurators
    function versions(IWorkflowRegistry registry, address curator, bytes32 name)
        external
        view
        returns (Version[] memory)
    {
        return _versionsOf(registry, curator, name);
    }

    /// @inheritdoc ICurators
    function inForce(IWorkflowRegistry registry, address curator, bytes32 name, uint64 notice, uint256 time)
        external
        view
        returns (uint256 number, Version memory version)
    {
        Version[] storage all = _versionsOf(registry, curator, name);
        for (number = all.length; number > 1; --number) {
            version = all[number - 1];
            uint256 from = uint256(version.announcedAt) + notice;
            // Withdrawn in time: it was never in force for these followers. A later withdrawal does not affect them,
            // because a rollback would come without notice.
            bool withdrawn = version.withdrawnAt != 0 && version.withdrawnAt < from;
            if (from <= time && !withdrawn) return (number, version);
        }
        if (number == 1) version = all[0];
    }

    function _versionsOf(IWorkflowRegistry registry, address curator, bytes32 name)
        private
        view
        returns (Version[] storage)
    {
        return _versions[keccak256(abi.encode(registry, curator, name))];
    }
}
