// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {IAVSDirectory} from "./interfaces/IRestaking.sol";

/// @title The digest that an operator signs to register for an AVS, as in EigenLayer's AVSDirectory.
/// @notice Contracts that stand in for the directory differ in the name of their EIP-712 domain only.
abstract contract RegistrationDigest is IAVSDirectory, EIP712 {
    bytes32 internal constant REGISTRATION_TYPEHASH =
        keccak256("OperatorAVSRegistration(address operator,address avs,bytes32 salt,uint256 expiry)");

    /// @inheritdoc IAVSDirectory
    function calculateOperatorAVSRegistrationDigestHash(address operator, address avs, bytes32 salt, uint256 expiry)
        public
        view
        returns (bytes32)
    {
        return _hashTypedDataV4(keccak256(abi.encode(REGISTRATION_TYPEHASH, operator, avs, salt, expiry)));
    }
}
