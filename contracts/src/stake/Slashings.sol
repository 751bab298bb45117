// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {STAKE_NOTICE} from "../Notice.sol";
import {IAvsGovernance} from "./IAvsGovernance.sol";

/// @title What each operator has lost, so that one accident costs one penalty under any slasher.
/// @notice A slashing covers all faults until the operator's stakers could leave. So a stolen key, or a node that keeps
///         signing, costs them no more, and no slasher takes more than `slashCap` in that time.
abstract contract Slashings is IAvsGovernance {
    uint256 internal constant ALL = 1e18;

    struct Slashing {
        uint64 lost;
        uint64 coveredUntil;
    }

    /// @inheritdoc IAvsGovernance
    uint64 public immutable slashCap;
    /// @inheritdoc IAvsGovernance
    mapping(address operator => Slashing) public lastSlashing;
    /// @inheritdoc IAvsGovernance
    mapping(address operator => uint64) public provenUntil;

    constructor(uint64 slashCap_) {
        require(slashCap_ != 0 && slashCap_ <= ALL, TermsInvalid());
        slashCap = slashCap_;
    }

    /// Raises the operator's loss for a fault at `time` to `wad`, or to the cap.
    /// @return ofRemainder the part of its remaining stake to take
    function _raiseLoss(address operator, uint256 time, uint256 wad) internal returns (uint256 ofRemainder) {
        // A later time would lie beyond every cover, so each call could take the cap again.
        require(time <= block.timestamp, FaultInFuture(time));
        wad = Math.min(wad, slashCap);
        Slashing memory last = lastSlashing[operator];
        uint256 lost = time <= last.coveredUntil ? last.lost : 0;
        if (lost >= wad) return 0;
        lastSlashing[operator] = Slashing(uint64(wad), uint64(block.timestamp) + STAKE_NOTICE);
        return (wad - lost) * ALL / (ALL - lost);
    }

    /// The same for a proven fault. Its cover is stored apart, because a later penalty must not shorten or extend it.
    function _raiseProvenLoss(address operator, uint256 time, uint256 wad) internal returns (uint256 ofRemainder) {
        require(time > provenUntil[operator], AlreadySlashed(provenUntil[operator]));
        provenUntil[operator] = uint64(block.timestamp) + STAKE_NOTICE;
        return _raiseLoss(operator, time, wad);
    }
}
