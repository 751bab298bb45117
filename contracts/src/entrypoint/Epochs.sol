// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Epoch, IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {Executors} from "./Executors.sol";
import {HeaderReader} from "./HeaderReader.sol";
import {OwnBlocks} from "../OwnBlocks.sol";

/// @title Draws the order of executors, for an epoch at a time.
/// @notice An arrangement lays the executors' stakes end to end on a line. In every slot a point of the line is drawn,
///         and the executor that owns it is on duty. The draws follow from the RANDAO value of a block that comes after
///         the arrangement, so nobody can know them while stakes can still change, or choose among them.
/// @dev An epoch begins in two calls: arrangeExecutors fixes the stakes and the block, beginEpoch brings that block's
///      header. Until both have been called, the old epoch continues with new draws.
abstract contract Epochs is Executors {
    /// Blocks between an arrangement and the block with its randomness. The proposer of the arrangement's block could
    /// choose between two results only if it also controlled the next three blocks.
    uint256 private constant SEED_DELAY = 4;

    /// The OP Stack's record of L1. Such a chain repeats an earlier RANDAO value of L1, which everybody knows.
    address private constant L1_BLOCK = 0x4200000000000000000000000000000000000015;

    /// How far back a contract can see a block's hash.
    uint256 private constant HASHES = 256;

    /// A slot must be long enough for a few transactions one after the other.
    uint256 private constant MIN_SLOT = 8;

    uint40 private constant NOT_BEGUN = type(uint40).max;

    /// An executor's segment of the line, `from` to `to - 1`.
    /// @param seedBlock identifies its arrangement; an arrangement that never began leaves stale segments behind
    struct Stretch {
        uint40 seedBlock;
        uint96 from;
        uint96 to;
    }

    /// Two tables alternate, so that the next epoch can be arranged while one is in force.
    Epoch[2] internal _epochs;
    mapping(uint256 parity => mapping(address operator => Stretch)) internal _stretches;

    // ---------------------------------------------------------------- governance

    /// @inheritdoc IDittoEntryPoint
    function startParamsInit(
        uint256 blockSlotSize,
        uint256 epochSize,
        address[] calldata strategies,
        address delegateManager,
        address strategyManager_
    ) external onlyOwner {
        require(_settings.blockSlotSize == 0, DittoEntryPoint_AlreadyStartParamsInitialized());
        _setParams(blockSlotSize, epochSize);
        _setStakeSource(strategies, delegateManager, strategyManager_);
    }

    /// @inheritdoc IDittoEntryPoint
    function setParams(uint256 blockSlotSizeNext, uint256 epochSizeNext) external onlyOwner {
        // Otherwise startParamsInit could never be called.
        require(_settings.blockSlotSize != 0, DittoEntryPoint_StartParamsMissing());
        _setParams(blockSlotSizeNext, epochSizeNext);
    }

    function _setParams(uint256 blockSlotSize, uint256 epochSize) private {
        require(
            blockSlotSize >= MIN_SLOT && blockSlotSize <= type(uint16).max && epochSize != 0
                && epochSize <= type(uint24).max && epochSize % blockSlotSize == 0,
            DittoEntryPoint_ParamsOutOfBounds(blockSlotSize, epochSize)
        );
        (_settings.blockSlotSize, _settings.epochSize) = (uint16(blockSlotSize), uint24(epochSize));
        emit DittoEntryPointParamsChanged(blockSlotSize, epochSize);
    }

    // ---------------------------------------------------------------- arrangement

    /// @inheritdoc IDittoEntryPoint
    function arrangeExecutors() external {
        Settings memory settings = _settings;
        Epoch storage last = _epochs[settings.epoch & 1];
        uint256 end = uint256(last.startBlock) + _sizeOf(last);
        require(OwnBlocks.number() >= end, DittoEntryPoint_EpochNotOver(end));
        uint32 number = settings.epoch + 1;
        Epoch storage next = _epochs[number & 1];
        // The order may change only if the header was not supplied in time.
        require(
            next.number != number || OwnBlocks.number() > uint256(next.seedBlock) + HASHES,
            DittoEntryPoint_AlreadyArranged(next.seedBlock)
        );

        uint40 seedBlock = uint40(OwnBlocks.number() + SEED_DELAY);
        uint96 total = _layOut(_stretches[number & 1], seedBlock);
        // The old epoch continues, so that there is still an executor on duty.
        require(total != 0, DittoEntryPoint_NoStake());
        _epochs[number & 1] = Epoch(number, NOT_BEGUN, settings.blockSlotSize, settings.epochSize, seedBlock, total, 0);
        emit DittoEntryPointEpochArranged(number, seedBlock, total);
    }

    /// Gives every active executor its segment of the line.
    function _layOut(mapping(address => Stretch) storage stretches, uint40 seedBlock) private returns (uint96 total) {
        (address[] memory strategies, uint256[] memory multipliers) = _readStrategies();
        for (uint256 i = 0; i < _active.length; ++i) {
            uint96 stake = uint96(_stakeOf(_active[i], strategies, multipliers));
            if (stake == 0) continue;
            stretches[_active[i]] = Stretch(seedBlock, total, total + stake);
            total += stake;
        }
    }

    /// @inheritdoc IDittoEntryPoint
    function beginEpoch(bytes calldata header) external {
        uint32 number = _settings.epoch + 1;
        Epoch storage next = _epochs[number & 1];
        require(next.number == number, DittoEntryPoint_NotArranged());
        bytes32 hash = OwnBlocks.hashOf(next.seedBlock);
        require(hash != 0 && keccak256(header) == hash, DittoEntryPoint_WrongHeader(next.seedBlock));
        bool hasRandao = L1_BLOCK.code.length == 0 && !OwnBlocks.isArbitrum();
        bytes32 randomness = hasRandao ? HeaderReader.randomness(header) : bytes32(0);
        // A chain without its own RANDAO has a sequencer, which can choose the hash; it decides what is executed anyway.
        next.seed = keccak256(abi.encode(randomness == 0 ? hash : randomness, number));
        // A slot that is longer than the whole new epoch was a mistake.
        next.startBlock = uint40(Math.min(_nextSlot(_epochs[(number - 1) & 1]), OwnBlocks.number() + next.epochSize));
        _settings.epoch = number;
        emit DittoEntryPointEpochBegun(number, next.startBlock);
    }

    /// The next slot's first block, so that no executor loses the rest of a slot.
    function _nextSlot(Epoch storage epoch) private view returns (uint256) {
        uint256 next = OwnBlocks.number() + 1;
        if (epoch.number == 0) return next;
        uint256 size = epoch.blockSlotSize;
        uint256 into = (next - epoch.startBlock) % size;
        return into == 0 ? next : next + size - into;
    }

    /// An epoch's blocks. A shorter setting applies at once, so that governance can end a mistaken, long epoch.
    function _sizeOf(Epoch storage epoch) private view returns (uint24) {
        return uint24(Math.min(epoch.epochSize, _settings.epochSize));
    }

    // ---------------------------------------------------------------- views

    /// @inheritdoc IDittoEntryPoint
    function currentEpoch() external view returns (Epoch memory current) {
        Epoch storage epoch = _epochs[_parityAt(OwnBlocks.number())];
        current = epoch;
        current.epochSize = _sizeOf(epoch);
    }

    /// @inheritdoc IDittoEntryPoint
    function nextEpoch() external view returns (Epoch memory next) {
        uint256 parity = _settings.epoch & 1;
        if (_epochs[parity].startBlock > OwnBlocks.number()) return _epochs[parity];
        if (_epochs[parity ^ 1].number > _epochs[parity].number) return _epochs[parity ^ 1];
    }

    /// @inheritdoc IDittoEntryPoint
    function isExecutor() external view returns (bool) {
        uint256 parity = _parityAt(OwnBlocks.number());
        Duty memory duty = _duties[msg.sender];
        Stretch memory stretch = _stretches[parity][duty.operator];
        return duty.place != 0 && stretch.to != 0 && stretch.seedBlock == _epochs[parity].seedBlock;
    }

    /// @inheritdoc IDittoEntryPoint
    function getSeedExternal(uint256 blockNumber) external view returns (uint256 seed) {
        Epoch storage epoch = _epochs[_parityAt(blockNumber)];
        if (epoch.startBlock > blockNumber || epoch.number == 0) return 0;
        return _draw(epoch, blockNumber);
    }

    /// The table for a block: the latest epoch's, or the one before it while that one has not started. For earlier blocks
    /// it has an epoch that starts later, or is arranged only.
    function _parityAt(uint256 blockNumber) internal view returns (uint256 parity) {
        parity = _settings.epoch & 1;
        if (_epochs[parity].startBlock > blockNumber) parity ^= 1;
    }

    function _draw(Epoch storage epoch, uint256 blockNumber) internal view returns (uint256) {
        uint256 slot = (blockNumber - epoch.startBlock) / epoch.blockSlotSize;
        // 256 bits are reduced by at most 96, so no point is noticeably more likely.
        return uint256(keccak256(abi.encode(epoch.seed, slot))) % epoch.totalStake;
    }

    function _slotSize() internal view returns (uint256) {
        return _epochs[_settings.epoch & 1].blockSlotSize;
    }
}
