// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Governable} from "../Governable.sol";
import {IAttestationCenter} from "../interfaces/IAttestationCenter.sol";
import {IRewards, Rates} from "./IRewards.sol";

/// @title Epochs, and the reward rates of each.
/// @notice A rate applies from the epoch after the next one on. So operators always know the rates of the running epoch
///         and the next one, and a later computation of an epoch's earnings finds the same rates.
abstract contract RewardRates is IRewards, Governable {
    /// One storage slot.
    struct Setting {
        uint32 fromEpoch;
        uint16 seats;
        uint64 performer;
        uint64 attesters;
        uint64 aggregator;
    }

    /// @inheritdoc IRewards
    /// @dev The cheapest operation burns more than twice this, which leaves as much again for the stakers' pay.
    uint32 public constant maxGasRewarded = 20_000;

    /// @inheritdoc IRewards
    uint32 public immutable epochSeconds;
    uint64 private immutable _begin;
    /// @inheritdoc IRewards
    address public immutable attestationCenter;
    Rates private _ceilings; // written by the constructor only
    mapping(uint16 taskDefinitionId => Setting[]) private _settings;

    constructor(address owner_, address attestationCenter_, uint32 epochSeconds_, Rates memory ceilings_)
        Ownable(owner_)
    {
        require(epochSeconds_ != 0, EpochZero());
        attestationCenter = attestationCenter_;
        (epochSeconds, _begin, _ceilings) = (epochSeconds_, uint64(block.timestamp), ceilings_);
    }

    /// @inheritdoc IRewards
    function setRates(uint16 taskDefinitionId, Rates calldata rates, uint16 attention) external onlyOwner {
        Rates memory most = _ceilings;
        require(
            rates.performer <= most.performer && rates.attesters <= most.attesters
                && rates.aggregator <= most.aggregator,
            AboveCeiling()
        );
        require(attention == 0, AttentionRetired());
        uint16 seats = IAttestationCenter(attestationCenter).taskDefinition(taskDefinitionId).maxAttesters;
        uint64 from = currentEpoch() + 2;
        Setting[] storage settings = _settings[taskDefinitionId];
        uint256 count = settings.length;
        // A second change in one epoch replaces the first.
        if (count != 0 && settings[count - 1].fromEpoch == from) settings.pop();
        settings.push(Setting(uint32(from), seats, rates.performer, rates.attesters, rates.aggregator));
        emit RatesSet(taskDefinitionId, from, rates, attention, seats);
    }

    /// @inheritdoc IRewards
    function ratesOf(uint16 taskDefinitionId, uint64 epoch)
        external
        view
        returns (Rates memory rates, uint16 attention, uint16 seats)
    {
        Setting[] storage settings = _settings[taskDefinitionId];
        for (uint256 i = settings.length; i != 0; --i) {
            Setting memory setting = settings[i - 1];
            if (setting.fromEpoch > epoch) continue;
            rates = Rates(setting.performer, setting.attesters, setting.aggregator);
            return (rates, 0, setting.seats);
        }
    }

    /// @inheritdoc IRewards
    function ceilings() external view returns (Rates memory) {
        return _ceilings;
    }

    /// @inheritdoc IRewards
    function currentEpoch() public view returns (uint64) {
        return (uint64(block.timestamp) - _begin) / epochSeconds + 1;
    }

    /// @inheritdoc IRewards
    function epochEnd(uint64 epoch) public view returns (uint64) {
        return _begin + epoch * epochSeconds;
    }
}
