// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Arrays} from "@openzeppelin/contracts/utils/Arrays.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {IStakeSource} from "../interfaces/IStakeSource.sol";
import {IAvsGovernance, Stake} from "./IAvsGovernance.sol";
import {IStakePowers} from "./IStakePowers.sol";

/// @title Gives operators on L1 the voting power that their stake has there.
/// @notice It has no owner and no settings. The settling time of OBLS limits how often a set can change.
contract StakePowers is IStakePowers, IStakeSource {
    /// A smaller change, such as a better exchange rate of a staked token, is not worth a set: a tenth.
    uint256 private constant WORTH_A_SET = 10;
    /// Most operators, and most pairs of operator and strategy, that one call reads: about 5M gas at EigenLayer.
    uint256 private constant PART_OPERATORS = 64;
    uint256 private constant PART_STAKES = 192;

    IOBLS private immutable _obls;
    IAvsGovernance private immutable _avs;
    /// Index of the operator with which the next call continues. If the list changes meanwhile, an operator can keep
    /// its old power for one more set.
    uint256 private _next;

    constructor(IOBLS obls_, IAvsGovernance avs) {
        (_obls, _avs) = (obls_, avs);
    }

    /// @inheritdoc IStakePowers
    function sync() external returns (uint32 setId) {
        address[] memory operators = _avs.operators();
        uint256 strategies = Math.max(_avs.getRestakeableStrategies().length, 1);
        uint256 from = _next;
        uint256 to = Math.min(from + Math.min(PART_OPERATORS, Math.ceilDiv(PART_STAKES, strategies)), operators.length);
        // Storing a large set needs a transaction of its own.
        bool commits = from >= operators.length || (from == 0 && to == operators.length);
        _next = commits ? 0 : to;
        _update(Arrays.slice(operators, from, to));
        if (!commits) return 0;
        _dropOthers(operators);
        return _obls.commitSet();
    }

    function _update(address[] memory operators) private {
        Stake[] memory stakes = _avs.stakesOf(operators);
        uint96[] memory powers = new uint96[](stakes.length);
        for (uint256 i = 0; i < powers.length; ++i) {
            powers[i] = stakes[i].power;
        }
        _obls.setVotingPower(operators, powers);
    }

    /// Takes the power of operators that have left.
    function _dropOthers(address[] memory operators) private {
        address[] memory others = new address[](_obls.operatorCount());
        uint256 found;
        for (uint256 i = 0; i < others.length; ++i) {
            address operator = _obls.operatorAt(i);
            uint256 place;
            while (place < operators.length && operators[place] != operator) {
                ++place;
            }
            if (place == operators.length) others[found++] = operator;
        }
        assembly ("memory-safe") {
            mstore(others, found)
        }
        _obls.setVotingPower(others, new uint96[](found));
    }

    /// @inheritdoc IStakePowers
    function isStale() external view returns (bool) {
        if (_next != 0) return true;
        Stake[] memory stakes = _avs.stakesOf(_avs.operators());
        uint256 empowered;
        for (uint256 i = 0; i < stakes.length; ++i) {
            (Member memory member,,) = _obls.operatorOf(stakes[i].operator);
            // An operator that has left OBLS gets no power there.
            uint256 power = member.key.length == 0 ? 0 : stakes[i].power;
            uint256 change = power > member.power ? power - member.power : member.power - power;
            if (change * WORTH_A_SET > member.power) return true;
            if (power != 0) ++empowered;
        }
        return empowered != _obls.operatorCount();
    }

    /// @inheritdoc IStakeSource
    /// @dev The Slasher checks the signers' stake itself.
    function maxSetLifetime() external pure returns (uint64) {
        return type(uint64).max;
    }

    /// @inheritdoc IStakePowers
    function obls() external view returns (address) {
        return address(_obls);
    }

    /// @inheritdoc IStakePowers
    function avsGovernance() external view returns (address) {
        return address(_avs);
    }
}
