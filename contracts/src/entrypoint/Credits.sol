// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";

/// @title Ether that the entry point holds for an account.
abstract contract Credits is IDittoEntryPoint {
    /// Gas for receiving money. Proxies need some 3,000.
    uint256 private constant RECEIVE_GAS = 10_000;

    mapping(address account => uint256) internal _credits;

    /// Sends money, or keeps it as a credit, so that a recipient cannot stop a run by refusing.
    function _send(address to, uint256 amount) internal {
        if (amount == 0) return;
        bool ok;
        assembly ("memory-safe") {
            ok := call(RECEIVE_GAS, to, amount, 0, 0, 0, 0)
        }
        if (ok) return;
        _credits[to] += amount;
        emit DittoEntryPointCredited(to, amount);
    }

    /// @inheritdoc IDittoEntryPoint
    function creditOf(address account) external view returns (uint256) {
        return _credits[account];
    }

    /// @inheritdoc IDittoEntryPoint
    function withdrawCredit(address to) external {
        uint256 amount = _credits[msg.sender];
        _credits[msg.sender] = 0;
        (bool ok,) = to.call{value: amount}("");
        require(ok, TransferHelper_SafeTransferNativeError());
    }

    /// @inheritdoc IDittoEntryPoint
    function addCredit(address account) external payable {
        _credits[account] += msg.value;
        emit DittoEntryPointCredited(account, msg.value);
    }
}
