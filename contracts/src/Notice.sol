// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

// Notice periods for governance changes that can cost users money. docs/contracts.md lists all such changes.

// For owners of accounts and vaults, who can leave within a block.
uint64 constant NOTICE = 7 days;

// The time that stake needs to leave EigenLayer on Ethereum. It can be slashed all that time.
uint64 constant UNBONDING = 14 days;

// For stake: unbonding, and some days to react.
uint64 constant STAKE_NOTICE = 18 days;

// The notice of a change to whom accounts trust. A network whose sets do not wait is a test network, and gives none.
function noticeFor(uint64 settleSeconds) pure returns (uint64) {
    return settleSeconds == 0 || settleSeconds > NOTICE ? settleSeconds : NOTICE;
}

// Whether a change that became applicable at `from` has lapsed. Without a lapse, it could be applied years later, and
// surprise users who joined after the announcement.
function hasLapsed(uint256 from) view returns (bool) {
    return block.timestamp >= from + NOTICE;
}
