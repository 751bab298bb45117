// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// Storage that one call creates, and another one clears. Under EIP-8037, that raises gasleft() in the second call.
contract Scratch {
    mapping(uint256 => uint256) private _slots;

    function fill(uint256 count) external {
        for (uint256 i = 0; i < count; ++i) {
            _slots[i] = 1;
        }
    }

    function clear(uint256 count) external {
        for (uint256 i = 0; i < count; ++i) {
            delete _slots[i];
        }
    }
}
