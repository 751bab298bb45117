// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// The values that the benchmark's workflows watch.
contract Watched {
    /// Each load has this many keys. Loads share their storage, because anvil keeps 1,500 copies of its state.
    uint256 private constant KEYS = 10_000_000;

    mapping(uint256 position => uint256) private stored;

    event Changed(uint256 indexed key);
    event Acted(uint256 indexed key, uint256 slot);

    function value(uint256 key) public view returns (uint256) {
        return stored[key % KEYS];
    }

    /// Sets the values of `count` consecutive keys.
    function set(uint256 first, uint256 count, uint256 to) external {
        for (uint256 key = first; key < first + count; ++key) {
            stored[key % KEYS] = to;
            emit Changed(key);
        }
    }

    /// A value that grows with time, like a balance that earns interest.
    function accrued(uint256 key) external view returns (uint256) {
        return value(key) + block.timestamp;
    }

    /// Burns some 25 million gas, and depends on the time.
    function heavy(uint256 key) public view returns (uint256) {
        assembly {
            for { let left := 600000 } left { left := sub(left, 1) } {}
        }
        return key + block.timestamp;
    }

    /// The same, but only once it knows a block's hash, which the operator's mirror does not have.
    function unmetered(uint256 key) external view returns (uint256) {
        return blockhash(block.number - 1) == 0 ? 0 : heavy(key);
    }

    function act(uint256 key, uint256 slot) external {
        emit Acted(key, slot);
    }

    function callAll(address target, bytes[] calldata calls) external payable {
        for (uint256 i = 0; i < calls.length; ++i) {
            (bool success,) = target.call{value: msg.value / calls.length}(calls[i]);
            require(success);
        }
    }
}

/// Takes the registry's address, so that workflows which exist only as logs count as not cancelled.
contract RegistryFront {
    function isCancelled(uint64) external pure returns (bool) {
        return false;
    }

    fallback(bytes calldata data) external returns (bytes memory returned) {
        bool success;
        (success, returned) = address(0xc0de01).delegatecall(data);
        require(success);
    }
}
