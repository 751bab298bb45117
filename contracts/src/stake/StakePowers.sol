// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {IAvsGovernance, Stake} from "./IAvsGovernance.sol";
import {IStakePowers} from "./IStakePowers.sol";

/// @title Gives operators on L1 the voting power that their stake has there.
/// @notice It has no owner and no settings. The settling time of OBLS limits how often a set can change.
contract StakePowers is IStakePowers {
    /// A smaller change, such as a better exchange rate of a staked token, is not worth a set: a tenth.
    uint256 private constant WORTH_A_SET = 10;

    IOBLS private immutable _obls;
    IAvsGovernance private immutable _avs;

    constructor(IOBLS obls_, IAvsGovernance avs) {
        (_obls, _avs) = (obls_, avs);
    }

    /// @inheritdoc IStakePowers
    function sync() external returns (uint32 setId) {
        address[] memory operators = _avs.operators();
        _dropOthers(operators);
        Stake[] memory stakes = _avs.stakesOf(operators);
        uint96[] memory powers = new uint96[](stakes.length);
        for (uint256 i = 0; i < powers.length; ++i) {
            powers[i] = stakes[i].power;
        }
        _obls.setVotingPower(operators, powers);
        return _obls.commitSet();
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

    /// @inheritdoc IStakePowers
    function obls() external view returns (address) {
        return address(_obls);
    }

    /// @inheritdoc IStakePowers
    function avsGovernance() external view returns (address) {
        return address(_avs);
    }
}
