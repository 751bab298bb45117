// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable, Ownable2Step} from "@openzeppelin/contracts/access/Ownable2Step.sol";

import {ContractCreator} from "./ContractCreator.sol";

/// @title Deploys a network's contracts at addresses that depend only on their names, and records their origin.
/// @notice Contracts can therefore refer to each other, an interrupted deployment can resume, and a Safe can deploy.
///         This contract has no rights in the contracts that it deploys.
/// @dev Every network's addresses derive from this bytecode, so it must not change.
contract NetworkDeployer is Ownable2Step {
    struct Record {
        bytes32 codeHash;
        bytes arguments;
    }

    /// @notice The hash of a contract's creation code, and its constructor's arguments.
    mapping(address deployed => Record) public recordOf;

    event Deployed(string name, address indexed deployed);

    constructor(address owner_) Ownable(owner_) {}

    /// @notice Deploys a contract. Each name can be used once.
    function deploy(string calldata name, bytes calldata code, bytes calldata arguments)
        external
        onlyOwner
        returns (address deployed)
    {
        deployed = new ContractCreator{salt: keccak256(bytes(name))}().create(bytes.concat(code, arguments));
        recordOf[deployed] = Record(keccak256(code), arguments);
        emit Deployed(name, deployed);
    }
}
