// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {SignatureChecker} from "@openzeppelin/contracts/utils/cryptography/SignatureChecker.sol";
import {RegistrationDigest} from "../RegistrationDigest.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {IAVSDirectory, IDelegationShares, SignatureWithSaltAndExpiry} from "../interfaces/IRestaking.sol";

/// @title Stands in for EigenLayer towards the entry point, on chains without EigenLayer.
/// @notice An operator's shares are its voting power in OBLS, which the power source brings from the restaking chain. There
///         is one strategy: the address of OBLS. Registrations follow the rules of EigenLayer's AVSDirectory.
contract OblsRestaking is IDelegationShares, RegistrationDigest {
    IOBLS public immutable obls;
    mapping(address avs => mapping(address operator => bool)) public isRegistered;
    mapping(address operator => mapping(bytes32 salt => bool)) public isSpent;

    event OperatorRegistrationChanged(address indexed operator, address indexed avs, bool registered);
    event AVSMetadataURIUpdated(address indexed avs, string metadataURI);

    error SignatureExpired(uint256 expiry);
    error SignatureInvalid();
    error SaltSpent(bytes32 salt);
    error AlreadyRegistered(address operator);
    error NotRegistered(address operator);
    /// @notice Operators register with OBLS first.
    error NotAnOperator(address operator);

    constructor(IOBLS obls_) EIP712("DittoRestaking", "1") {
        obls = obls_;
    }

    /// @inheritdoc IDelegationShares
    function getOperatorShares(address operator, address[] calldata strategies)
        external
        view
        returns (uint256[] memory shares)
    {
        shares = new uint256[](strategies.length);
        (Member memory member, bool jailed,) = obls.operatorOf(operator);
        for (uint256 i = 0; i < strategies.length; ++i) {
            if (strategies[i] == address(obls) && !jailed) shares[i] = member.power;
        }
    }

    /// @inheritdoc IAVSDirectory
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata consent) external {
        require(consent.expiry >= block.timestamp, SignatureExpired(consent.expiry));
        require(!isRegistered[msg.sender][operator], AlreadyRegistered(operator));
        require(!isSpent[operator][consent.salt], SaltSpent(consent.salt));
        (Member memory member,,) = obls.operatorOf(operator);
        require(member.signer != address(0), NotAnOperator(operator));
        bytes32 digest = calculateOperatorAVSRegistrationDigestHash(operator, msg.sender, consent.salt, consent.expiry);
        require(SignatureChecker.isValidSignatureNow(operator, digest, consent.signature), SignatureInvalid());
        (isRegistered[msg.sender][operator], isSpent[operator][consent.salt]) = (true, true);
        emit OperatorRegistrationChanged(operator, msg.sender, true);
    }

    /// @inheritdoc IAVSDirectory
    function deregisterOperatorFromAVS(address operator) external {
        require(isRegistered[msg.sender][operator], NotRegistered(operator));
        isRegistered[msg.sender][operator] = false;
        emit OperatorRegistrationChanged(operator, msg.sender, false);
    }

    /// @inheritdoc IAVSDirectory
    function updateAVSMetadataURI(string calldata metadataURI) external {
        emit AVSMetadataURIUpdated(msg.sender, metadataURI);
    }
}
