// SPDX-License-Identifier: MIT
pragma solidity ^0.8.0;

import {MockPyth} from "@pythnetwork/pyth-sdk-solidity/MockPyth.sol";

/// Pyth publishes only a mock on npm, which takes unsigned prices. This verifies an update with one price in Pyth's real
/// format, and stores it in that mock.
contract PythReceiver {
    MockPyth private immutable store;
    address[] private signers;

    constructor(MockPyth store_, address[] memory signers_) {
        (store, signers) = (store_, signers_);
    }

    function updatePriceFeeds(bytes[] calldata updates) external payable {
        bytes calldata update = updates[0];
        uint256 end = 10 + uint16(bytes2(update[8:]));
        require(bytes4(update) == "PNAU" && update[end] == 0x01, "format");
        bytes[] memory prices = new bytes[](1);
        prices[0] = converted(proven(update[end + 1:], signedRoot(update[10:end])));
        store.updatePriceFeeds{value: msg.value}(prices);
    }

    fallback(bytes calldata data) external returns (bytes memory) {
        (bool success, bytes memory result) = address(store).staticcall(data);
        require(success, "store");
        return result;
    }

    function signedRoot(bytes calldata signed) private view returns (bytes20) {
        uint256 count = uint8(signed[5]);
        require(count > signers.length / 2, "quorum");
        bytes32 hash = keccak256(abi.encode(keccak256(signed[6 + 66 * count:])));
        for (uint256 i; i < count; i++) {
            bytes calldata one = signed[6 + 66 * i:];
            require(ecrecover(hash, uint8(one[65]) + 27, bytes32(one[1:]), bytes32(one[33:])) == signers[uint8(one[0])], "signer");
        }
        return bytes20(signed[signed.length - 20:]);
    }

    function proven(bytes calldata entry, bytes20 root) private pure returns (bytes calldata message) {
        message = entry[2:2 + uint16(bytes2(entry))];
        bytes20 node = bytes20(keccak256(bytes.concat(hex"00", message)));
        for (uint256 offset = 3 + message.length; offset < entry.length; offset += 20) {
            bytes20 sibling = bytes20(entry[offset:]);
            node = bytes20(keccak256(node < sibling ? bytes.concat(hex"01", node, sibling) : bytes.concat(hex"01", sibling, node)));
        }
        require(node == root, "proof");
    }

    function converted(bytes calldata message) private pure returns (bytes memory) {
        bytes memory price = abi.encode(
            int64(uint64(bytes8(message[33:]))), uint64(bytes8(message[41:])), int32(uint32(bytes4(message[49:]))), uint64(bytes8(message[53:]))
        );
        return bytes.concat(message[1:33], price, price, bytes32(0));
    }
}
