// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {IOBLS} from "../interfaces/IOBLS.sol";
import {Certificate} from "../Protocol.sol";
import {IMessageHandler, Message, MESSAGE_TYPEHASH} from "./IMessageHandler.sol";

/// @title Retired: deploy Slasher instead. This is the slasher of the first deployments, which trusts any quorum.
/// @notice It has no rights of its own. Contracts on L1 decide which calls they accept from it: AvsGovernance slashes.
///         So other kinds of messages need no other handler.
contract MessageHandler is IMessageHandler, EIP712 {
    IOBLS private immutable _obls;
    /// @inheritdoc IMessageHandler
    uint64 public immutable notice;
    /// @inheritdoc IMessageHandler
    mapping(bytes32 id => bool) public isDelivered;

    /// @param obls_ L1's OBLS, whose powers follow stake
    /// @param notice_ STAKE_NOTICE, where stake needs 14 days to leave
    constructor(IOBLS obls_, uint64 notice_) EIP712("Ditto", "1") {
        (_obls, notice) = (obls_, notice_);
    }

    /// @inheritdoc IMessageHandler
    function deliver(Message calldata message, uint32 setId, Certificate calldata certificate) external {
        require(!isDelivered[message.id], AlreadyDelivered(message.id));
        // Governance decides whose stake counts and who commits sets, and a set's members can slash all stake. So new
        // sets must wait at least `notice`. This checks only the current setting, not how long the signing set waited:
        // governance can shorten the wait (after the old one has passed), commit a set, and restore the wait at once.
        uint64 settles = _obls.settleSeconds();
        require(settles >= notice, SetsSettleTooFast(settles, notice));
        // The previous set stays accepted for some time, so that a new one does not invalidate signatures.
        require(_obls.isAccepted(setId), SetNotAccepted(setId));
        (uint256 signed, uint256 total) =
            _obls.verify(setId, messageDigest(message), certificate.signers, certificate.signature);
        require(signed * 3 > total * 2, QuorumNotReached(signed, total));
        isDelivered[message.id] = true;
        emit Delivered(message.id, message.to);
        Address.functionCall(message.to, message.data);
    }

    /// @inheritdoc IMessageHandler
    function messageDigest(Message calldata message) public view returns (bytes32) {
        return
            _hashTypedDataV4(keccak256(abi.encode(MESSAGE_TYPEHASH, message.id, message.to, keccak256(message.data))));
    }

    /// @inheritdoc IMessageHandler
    function obls() external view returns (address) {
        return address(_obls);
    }
}
