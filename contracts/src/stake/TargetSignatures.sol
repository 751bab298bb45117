// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {MessageHashUtils} from "@openzeppelin/contracts/utils/cryptography/MessageHashUtils.sol";
import {Bls} from "../Bls.sol";
import {Proposal} from "../Protocol.sol";
import {
    PROPOSAL_TYPEHASH,
    USEROP_CONSENT_TYPEHASH,
    USEROP_REJECTION_TYPEHASH,
    VERDICT_BATCH_TYPEHASH
} from "../TypeHashes.sol";
import {SignedVote} from "./IChallengeManager.sol";

/// @title Verifies signatures that were made for another chain's AttestationCenter.
library TargetSignatures {
    bytes32 private constant DOMAIN_TYPEHASH =
        keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");

    function domainOf(uint256 chainId, address attestationCenter) internal pure returns (bytes32) {
        return keccak256(abi.encode(DOMAIN_TYPEHASH, keccak256("Ditto"), keccak256("1"), chainId, attestationCenter));
    }

    /// @param key a registered key, so it has 256 bytes and is not the point at infinity
    function isSignedBy(bytes32 domain, SignedVote calldata vote, bytes memory key) internal view returns (bool) {
        bytes32[] memory approvals = new bytes32[](vote.approved.length);
        for (uint256 i = 0; i < approvals.length; ++i) {
            approvals[i] = keccak256(abi.encode(USEROP_CONSENT_TYPEHASH, vote.approved[i]));
        }
        bytes32[] memory rejections = new bytes32[](vote.rejected.length);
        for (uint256 i = 0; i < rejections.length; ++i) {
            rejections[i] = keccak256(abi.encode(USEROP_REJECTION_TYPEHASH, vote.rejected[i]));
        }
        bytes32 verdicts = keccak256(
            abi.encode(
                VERDICT_BATCH_TYPEHASH,
                _digest(domain, vote.proposal),
                keccak256(abi.encodePacked(approvals)),
                keccak256(abi.encodePacked(rejections))
            )
        );
        uint256 pointer;
        assembly ("memory-safe") {
            pointer := add(key, 0x20)
        }
        bytes32 digest = MessageHashUtils.toTypedDataHash(domain, verdicts);
        // No fixed gas limit, which a repricing of the pairing could exceed. Only the sender pays for a bad point.
        return Bls.verify(Bls.DST_VOTE, digest, vote.signature, pointer, gasleft());
    }

    function _digest(bytes32 domain, Proposal calldata proposal) private pure returns (bytes32) {
        return MessageHashUtils.toTypedDataHash(domain, keccak256(abi.encode(PROPOSAL_TYPEHASH, proposal)));
    }
}
