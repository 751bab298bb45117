// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Governable} from "../Governable.sol";
import {hasLapsed} from "../Notice.sol";

/// @title Calls that the owner makes twice: once to announce them, and again in the week after the notice.
abstract contract AnnouncedCalls is Governable {
    event CallAnnounced(bytes data, uint256 from);
    event CallWithdrawn(bytes32 indexed hash);

    error CallNotDue(uint256 from);

    /// @notice By the keccak256 of an announced call's data, the unix second from which it takes effect; else 0.
    mapping(bytes32 hash => uint256) public announcedFrom;
    /// @notice The latest such second; 0 if every announced call was made or withdrawn.
    uint256 public noticeEnds;
    uint256 private _open;

    /// @notice Withdraws an announced call. Only the owner.
    function withdrawCall(bytes32 hash) external onlyOwner {
        _close(hash);
        emit CallWithdrawn(hash);
    }

    /// Whether the current call takes effect. If not, it has been announced now.
    function _isDue(uint256 notice) internal returns (bool) {
        bytes32 hash = keccak256(msg.data);
        uint256 from = announcedFrom[hash];
        _close(hash);
        if (notice == 0) return true;
        if (from != 0 && !hasLapsed(from)) {
            require(block.timestamp >= from, CallNotDue(from));
            return true;
        }
        from = block.timestamp + notice;
        announcedFrom[hash] = from;
        if (from > noticeEnds) noticeEnds = from;
        ++_open;
        emit CallAnnounced(msg.data, from);
        return false;
    }

    function _close(bytes32 hash) private {
        if (announcedFrom[hash] == 0) return;
        delete announcedFrom[hash];
        if (--_open == 0) delete noticeEnds;
    }
}
