// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Reads a block's randomness from its header.
/// @notice The field `mixHash` holds the RANDAO value since the merge (EIP-4399). Each validator's contribution is
///         determined by its key, so a proposer can only withhold its block. A block's hash, in contrast, can be
///         ground by brute force.
library HeaderReader {
    uint256 private constant DIFFICULTY = 7;
    uint256 private constant MIX_HASH = 13;

    /// @param header RLP encoded, and checked against the block's hash before
    /// @return the RANDAO value; 0 on a chain without it: difficulty other than zero, or a constant below 2^64
    function randomness(bytes calldata header) internal pure returns (bytes32) {
        uint256 at = _skipPrefix(header);
        for (uint256 field = 0; field < MIX_HASH; ++field) {
            uint256 next = _skip(header, at);
            // Zero is encoded as the empty string.
            if (field == DIFFICULTY && header[at] != 0x80) return 0;
            at = next;
        }
        if (header[at] != 0xa0) return 0;
        bytes32 value = bytes32(header[at + 1:at + 33]);
        return uint256(value) >> 64 == 0 ? bytes32(0) : value;
    }

    /// The first item's position in the list.
    function _skipPrefix(bytes calldata header) private pure returns (uint256) {
        uint256 first = uint8(header[0]);
        return first > 0xf7 ? first - 0xf6 : 1;
    }

    /// The position after the item at `at`. Headers contain strings only.
    function _skip(bytes calldata header, uint256 at) private pure returns (uint256) {
        uint256 first = uint8(header[at]);
        if (first < 0x80) return at + 1;
        if (first < 0xb8) return at + 1 + (first - 0x80);
        uint256 width = first - 0xb7;
        return at + 1 + width + uint256(bytes32(header[at + 1:at + 1 + width])) / 256 ** (32 - width);
    }
}
