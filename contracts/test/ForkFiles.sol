// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Vm.sol";

interface IFiles {
    function createDir(string calldata path, bool recursive) external;
    function dumpState(string calldata path) external;
    function writeFile(string calldata path, string calldata data) external;
    function writeLine(string calldata path, string calldata data) external;
    function toString(bytes calldata value) external pure returns (string memory);
}

IFiles constant files = IFiles(address(vm));
string constant FOLDER = "cache/forks/";

/// Writes the chain's state and one transaction for `contracts/forks`: block, time, sender, recipient, calldata.
function writeCall(string memory name, address from, address to, bytes memory data) {
    files.createDir(FOLDER, true);
    files.dumpState(string.concat(FOLDER, name, ".json"));
    string memory when = string.concat(vm.toString(block.number), " ", vm.toString(block.timestamp));
    string memory who = string.concat(files.toString(abi.encodePacked(from)), " ", files.toString(abi.encodePacked(to)));
    files.writeFile(string.concat(FOLDER, name, ".call"), string.concat(when, " ", who, " ", files.toString(data)));
}
