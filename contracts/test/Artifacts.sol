// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Vm.sol";

/// Lets a test deploy an earlier release's code in place of the current one.
abstract contract Artifacts {
    function deployArtifact(string memory artifact, bytes memory arguments) internal virtual returns (address) {
        return vm.deployCode(artifact, arguments);
    }
}
