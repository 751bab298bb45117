// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {EIP712} from "@openzeppelin/contracts/utils/cryptography/EIP712.sol";
import {Certificate} from "../Protocol.sol";
import {IInternalTaskHandler} from "./IInternalTaskHandler.sol";
import {IPerformerRests, PerformerRest, Resting} from "./IPerformerRests.sol";

bytes32 constant PERFORMER_REST_TYPEHASH = keccak256("PerformerRest(address operator,uint64 until,uint64 validUntil)");

/// @title The part of the InternalTaskHandler that records suspended performers.
abstract contract PerformerRests is IPerformerRests, EIP712 {
    /// @inheritdoc IPerformerRests
    uint64 public constant longestRest = 7 days;

    /// Expired suspensions stay until the next one begins.
    Resting[] private _resting;

    /// @inheritdoc IPerformerRests
    function certifyRest(PerformerRest calldata rest, Certificate calldata certificate) external {
        require(block.timestamp <= rest.validUntil, IInternalTaskHandler.Expired(rest.validUntil));
        require(
            rest.until > block.timestamp && rest.until <= block.timestamp + longestRest, RestOutOfBounds(rest.until)
        );
        // Backwards, because the last entry replaces an expired one.
        for (uint256 i = _resting.length; i != 0; --i) {
            Resting memory known = _resting[i - 1];
            if (known.until <= block.timestamp) {
                _resting[i - 1] = _resting[_resting.length - 1];
                _resting.pop();
            } else {
                require(known.operator != rest.operator, RestsAlready(known.operator, known.until));
            }
        }
        _checkQuorum(restDigest(rest), certificate);
        _resting.push(Resting(rest.operator, rest.until));
        emit RestCertified(rest.operator, rest.until);
    }

    /// @inheritdoc IPerformerRests
    function resting() external view returns (Resting[] memory now_) {
        now_ = new Resting[](_resting.length);
        uint256 count;
        for (uint256 i = 0; i < now_.length; ++i) {
            if (_resting[i].until > block.timestamp) now_[count++] = _resting[i];
        }
        assembly ("memory-safe") {
            mstore(now_, count)
        }
    }

    /// @inheritdoc IPerformerRests
    function restDigest(PerformerRest calldata rest) public view returns (bytes32) {
        return _hashTypedDataV4(keccak256(abi.encode(PERFORMER_REST_TYPEHASH, rest)));
    }

    function _checkQuorum(bytes32 digest, Certificate calldata certificate) internal virtual returns (uint32 setId);
}
