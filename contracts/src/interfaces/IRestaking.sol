// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice An operator's consent to a registration, as EigenLayer's AVSDirectory takes it.
struct SignatureWithSaltAndExpiry {
    bytes signature;
    bytes32 salt;
    uint256 expiry;
}

/// @title The part of EigenLayer's DelegationManager that the entry point uses.
interface IDelegationShares {
    /// @notice The shares that are delegated to an operator, one number per strategy.
    function getOperatorShares(address operator, address[] calldata strategies)
        external
        view
        returns (uint256[] memory shares);
}

/// @title The part of EigenLayer's AVSDirectory that the entry point uses. The caller is the service.
interface IAVSDirectory {
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata operatorSignature) external;
    function deregisterOperatorFromAVS(address operator) external;
    function updateAVSMetadataURI(string calldata metadataURI) external;

    /// @notice The digest that an operator signs. Query it rather than compute it: its domain differs between versions.
    function calculateOperatorAVSRegistrationDigestHash(address operator, address avs, bytes32 salt, uint256 expiry)
        external
        view
        returns (bytes32);
}
