// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Creates a contract for the NetworkDeployer, at an address that does not depend on the contract's code.
/// @dev Needs no access control: only its first creation counts, which happens in the call that deploys it.
contract ContractCreator {
    function create(bytes calldata code) external returns (address created) {
        assembly {
            calldatacopy(0, code.offset, code.length)
            created := create(0, 0, code.length)
            if iszero(created) {
                returndatacopy(0, 0, returndatasize())
                revert(0, returndatasize())
            }
            mstore(0, created)
            return(0, 32)
        }
    }
}
