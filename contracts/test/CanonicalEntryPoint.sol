// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Vm.sol";

/// Deploys EntryPoint v0.7 at its canonical address, with the bytecode of its npm package.
function deployCanonicalEntryPoint() {
    string memory deployment = vm.readFile("../abi/EntryPoint.json");
    string memory artifact = vm.readFile("../node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json");
    (bool ok,) = vm.parseJsonAddress(deployment, ".create2.deployer").call(
        abi.encodePacked(vm.parseJsonBytes32(deployment, ".create2.salt"), vm.parseJsonBytes(artifact, ".bytecode"))
    );
    check(ok && vm.parseJsonAddress(deployment, ".create2.address").code.length != 0, "EntryPoint at its canonical address");
}
