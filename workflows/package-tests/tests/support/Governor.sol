// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

/// A queue with a governor's interface.
contract Governor {
    uint8 private constant CANCELLED = 2;
    uint8 private constant QUEUED = 5;
    uint8 private constant EXECUTED = 7;

    mapping(uint256 id => uint8) public state;
    mapping(uint256 id => uint256) public eta;

    event ProposalQueued(uint256 id, uint256 eta);

    function queue(uint256 id, uint256 delay) external {
        state[id] = QUEUED;
        eta[id] = block.timestamp + delay;
        emit ProposalQueued(id, eta[id]);
    }

    function cancel(uint256 id) external {
        state[id] = CANCELLED;
    }

    function execute(uint256 id) external {
        require(state[id] == QUEUED && block.timestamp >= eta[id], "not ready");
        state[id] = EXECUTED;
    }
}
