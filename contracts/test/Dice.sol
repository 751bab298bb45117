// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// Random numbers from one seed, which forge prints when a test fails.
struct Dice {
    uint256 state;
}

using {roll, any, oneIn, magnitude, someBytes} for Dice global;

/// Any 256 bits.
function any(Dice memory dice) pure returns (uint256) {
    return dice.state = uint256(keccak256(abi.encode(dice.state)));
}

/// 0 .. sides - 1
function roll(Dice memory dice, uint256 sides) pure returns (uint256) {
    return any(dice) % sides;
}

function oneIn(Dice memory dice, uint256 sides) pure returns (bool) {
    return roll(dice, sides) == 0;
}

/// 1 .. 2^bits, each order of magnitude as likely as another: edges lie among the small ones, and the large ones cost time.
function magnitude(Dice memory dice, uint256 bits) pure returns (uint256) {
    return 1 + roll(dice, 2 ** roll(dice, bits + 1));
}

function someBytes(Dice memory dice, uint256 length) pure returns (bytes memory bytes_) {
    bytes_ = new bytes(length);
    for (uint256 i = 0; i < length; i += 32) {
        uint256 word = any(dice);
        uint256 left = length - i;
        if (left < 32) word = word >> (256 - 8 * left) << (256 - 8 * left);
        assembly ("memory-safe") {
            mstore(add(add(bytes_, 0x20), i), word)
        }
    }
}
