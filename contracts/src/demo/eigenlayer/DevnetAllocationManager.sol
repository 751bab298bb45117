// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Checkpoints} from "@openzeppelin/contracts/utils/structs/Checkpoints.sol";
import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";
import {
    BEACON_ETHER,
    CreateSetParamsV2,
    DeregisterParams,
    IAVSRegistrar,
    IAllocationManager,
    OperatorSet,
    SlashingParams
} from "../../stake/EigenLayer.sol";
import {DevnetDelegationManager} from "./DevnetDelegationManager.sol";

struct RegisterParams {
    address avs;
    uint32[] operatorSetIds;
    bytes data;
}

struct AllocateParams {
    OperatorSet operatorSet;
    address[] strategies;
    uint64[] newMagnitudes;
}

/// @notice An operator's allocation to a set, as EigenLayer reports it.
/// @param pendingDiff the change that applies from effectBlock on
/// @param effectBlock 0: nothing is pending
struct Allocation {
    uint64 currentMagnitude;
    int128 pendingDiff;
    uint32 effectBlock;
}

/// @title Stands in for EigenLayer's AllocationManager on devnets.
/// @notice Has EigenLayer's signatures and its delays: stake that an operator takes back, or leaves with, can be slashed
///         until DEALLOCATION_DELAY blocks later. It has no pausing, no appointees, and one pending change for each
///         allocation. A new allocation delay applies at once.
contract DevnetAllocationManager is IAllocationManager {
    using Checkpoints for Checkpoints.Trace224;
    using EnumerableSet for EnumerableSet.AddressSet;
    using EnumerableSet for EnumerableSet.Bytes32Set;

    uint64 private constant WHOLE = 1e18;

    struct Allocated {
        uint64 magnitude;
        uint64 next;
        uint32 effectBlock; // 0: no pending change
    }

    uint32 public immutable DEALLOCATION_DELAY;
    uint32 public immutable SLASHER_CONFIGURATION_DELAY;
    DevnetDelegationManager public immutable delegation;

    mapping(address avs => bool) private _described;
    mapping(address avs => address) private _registrars;
    mapping(bytes32 set => address) private _slashers;
    mapping(bytes32 set => address) private _recipients;
    mapping(bytes32 set => EnumerableSet.AddressSet) private _strategies;
    mapping(bytes32 set => EnumerableSet.AddressSet) private _members;
    mapping(bytes32 set => mapping(address operator => uint256 block_)) private _slashableUntil;
    mapping(bytes32 set => uint256) private _slashes;
    mapping(address operator => uint32) private _delays;
    /// By block, because a withdrawal bears the slashings of its delay.
    mapping(address operator => mapping(address strategy => Checkpoints.Trace224)) private _lost;
    mapping(bytes32 set => mapping(address operator => mapping(address strategy => Allocated))) private _allocations;
    /// The sets to which an operator has ever allocated.
    mapping(address operator => EnumerableSet.Bytes32Set) private _setsOf;

    event OperatorAddedToOperatorSet(address indexed operator, OperatorSet operatorSet);
    event OperatorRemovedFromOperatorSet(address indexed operator, OperatorSet operatorSet);
    event AllocationUpdated(
        address operator, OperatorSet operatorSet, address strategy, uint64 magnitude, uint32 effectBlock
    );
    event OperatorSlashed(
        address operator, OperatorSet operatorSet, address[] strategies, uint256[] wadSlashed, string description
    );

    error InvalidCaller();
    error InvalidOperator();
    error InvalidOperatorSet();
    error InvalidPermissions();
    error InvalidStrategy();
    error InvalidWadToSlash();
    error NonexistentAVSMetadata();
    error AlreadyMemberOfSet();
    error NotMemberOfSet();
    error OperatorNotSlashable();
    error InsufficientMagnitude();
    error ModificationAlreadyPending();
    error StrategiesMustBeInAscendingOrder();
    error StrategyNotInOperatorSet();

    modifier onlyAdmin(address account) {
        require(_isAdmin(account), InvalidPermissions());
        _;
    }

    constructor(DevnetDelegationManager delegation_, uint32 deallocationDelay, uint32 slasherDelay) {
        (delegation, DEALLOCATION_DELAY, SLASHER_CONFIGURATION_DELAY) = (delegation_, deallocationDelay, slasherDelay);
    }

    // ---------------------------------------------------------------- AVSs

    function updateAVSMetadataURI(address avs, string calldata) external onlyAdmin(avs) {
        _described[avs] = true;
    }

    function setAVSRegistrar(address avs, address registrar) external onlyAdmin(avs) {
        require(IAVSRegistrar(registrar).supportsAVS(avs), InvalidCaller());
        _registrars[avs] = registrar;
    }

    function getAVSRegistrar(address avs) public view returns (address) {
        return _registrars[avs] == address(0) ? avs : _registrars[avs];
    }

    function createOperatorSets(address avs, CreateSetParamsV2[] calldata params) external onlyAdmin(avs) {
        for (uint256 i = 0; i < params.length; ++i) {
            _create(avs, params[i], address(0));
        }
    }

    function createRedistributingOperatorSets(
        address avs,
        CreateSetParamsV2[] calldata params,
        address[] calldata redistributionRecipients
    ) external onlyAdmin(avs) {
        for (uint256 i = 0; i < params.length; ++i) {
            _create(avs, params[i], redistributionRecipients[i]);
        }
    }

    function addStrategiesToOperatorSet(address avs, uint32 operatorSetId, address[] calldata strategies)
        external
        onlyAdmin(avs)
    {
        for (uint256 i = 0; i < strategies.length; ++i) {
            _addStrategy(_existing(OperatorSet(avs, operatorSetId)), strategies[i]);
        }
    }

    function removeStrategiesFromOperatorSet(address avs, uint32 operatorSetId, address[] calldata strategies)
        external
        onlyAdmin(avs)
    {
        for (uint256 i = 0; i < strategies.length; ++i) {
            _strategies[_existing(OperatorSet(avs, operatorSetId))].remove(strategies[i]);
        }
    }

    function slashOperator(address avs, SlashingParams calldata params)
        external
        returns (uint256 slashId, uint256[] memory shares)
    {
        OperatorSet memory operatorSet = OperatorSet(avs, params.operatorSetId);
        bytes32 set = _existing(operatorSet);
        require(isOperatorSlashable(params.operator, operatorSet), OperatorNotSlashable());
        require(msg.sender == _slashers[set], InvalidCaller());
        slashId = ++_slashes[set];
        shares = new uint256[](params.strategies.length);
        for (uint256 i = 0; i < shares.length; ++i) {
            address strategy = params.strategies[i];
            require(i == 0 || strategy > params.strategies[i - 1], StrategiesMustBeInAscendingOrder());
            require(_strategies[set].contains(strategy), StrategyNotInOperatorSet());
            require(params.wadsToSlash[i] != 0 && params.wadsToSlash[i] <= WHOLE, InvalidWadToSlash());
            (uint64 before, uint64 left) = _slashAllocation(set, params.operator, strategy, params.wadsToSlash[i]);
            if (before == left) continue;
            shares[i] = delegation.slashOperatorShares(params.operator, operatorSet, slashId, strategy, before, left);
        }
        emit OperatorSlashed(params.operator, operatorSet, params.strategies, params.wadsToSlash, params.description);
    }

    /// Takes a part of an allocation. Returns the operator's whole magnitude in the strategy before and after.
    function _slashAllocation(bytes32 set, address operator, address strategy, uint256 wad)
        private
        returns (uint64 before, uint64 left)
    {
        Allocated storage allocation = _settle(set, operator, strategy);
        before = getMaxMagnitude(operator, strategy);
        uint64 lost = uint64((uint256(allocation.magnitude) * wad + WHOLE - 1) / WHOLE);
        // A pending allocation is not slashed; a pending deallocation is.
        if (allocation.next > allocation.magnitude) allocation.next -= lost;
        else allocation.next = uint64(uint256(allocation.next) * (WHOLE - wad) / WHOLE);
        allocation.magnitude -= lost;
        left = before - lost;
        _lost[operator][strategy].push(uint32(block.number), WHOLE - left);
    }

    function _create(address avs, CreateSetParamsV2 calldata params, address recipient) private {
        require(_described[avs], NonexistentAVSMetadata());
        bytes32 set = _key(OperatorSet(avs, params.operatorSetId));
        require(_slashers[set] == address(0), InvalidOperatorSet());
        (_slashers[set], _recipients[set]) = (params.slasher, recipient);
        for (uint256 i = 0; i < params.strategies.length; ++i) {
            _addStrategy(set, params.strategies[i]);
        }
    }

    /// Validators' ether cannot be passed on to a recipient.
    function _addStrategy(bytes32 set, address strategy) private {
        require(strategy != BEACON_ETHER || _recipients[set] == address(0), InvalidStrategy());
        _strategies[set].add(strategy);
    }

    // ---------------------------------------------------------------- operators

    function setAllocationDelay(address operator, uint32 delay) external {
        require(msg.sender == address(delegation) || _isAdmin(operator), InvalidPermissions());
        _delays[operator] = delay;
    }

    function modifyAllocations(address operator, AllocateParams[] calldata params) external onlyAdmin(operator) {
        for (uint256 i = 0; i < params.length; ++i) {
            for (uint256 j = 0; j < params[i].strategies.length; ++j) {
                _allocate(operator, params[i].operatorSet, params[i].strategies[j], params[i].newMagnitudes[j]);
            }
        }
    }

    function _allocate(address operator, OperatorSet calldata operatorSet, address strategy, uint64 magnitude) private {
        bytes32 set = _existing(operatorSet);
        Allocated storage allocation = _settle(set, operator, strategy);
        require(allocation.effectBlock == 0, ModificationAlreadyPending());
        bool more = magnitude > allocation.magnitude;
        if (more) {
            uint64 free = getAllocatableMagnitude(operator, strategy);
            require(magnitude - allocation.magnitude <= free, InsufficientMagnitude());
            _setsOf[operator].add(set);
        }
        uint32 delay = more ? _delays[operator] : DEALLOCATION_DELAY + 1;
        // Stake that cannot be slashed is free at once.
        if (!more && !isOperatorSlashable(operator, operatorSet)) delay = 0;
        (allocation.next, allocation.effectBlock) = (magnitude, uint32(block.number) + delay);
        emit AllocationUpdated(operator, operatorSet, strategy, magnitude, allocation.effectBlock);
        _settle(set, operator, strategy);
    }

    function registerForOperatorSets(address operator, RegisterParams calldata params) external onlyAdmin(operator) {
        require(delegation.isOperator(operator), InvalidOperator());
        for (uint256 i = 0; i < params.operatorSetIds.length; ++i) {
            OperatorSet memory operatorSet = OperatorSet(params.avs, params.operatorSetIds[i]);
            bytes32 set = _existing(operatorSet);
            require(!isOperatorSlashable(operator, operatorSet), AlreadyMemberOfSet());
            _members[set].add(operator);
            emit OperatorAddedToOperatorSet(operator, operatorSet);
        }
        IAVSRegistrar(getAVSRegistrar(params.avs))
            .registerOperator(operator, params.avs, params.operatorSetIds, params.data);
    }

    function deregisterFromOperatorSets(DeregisterParams calldata params) external {
        require(_isAdmin(params.operator) || _isAdmin(params.avs), InvalidCaller());
        for (uint256 i = 0; i < params.operatorSetIds.length; ++i) {
            OperatorSet memory operatorSet = OperatorSet(params.avs, params.operatorSetIds[i]);
            bytes32 set = _existing(operatorSet);
            require(_members[set].remove(params.operator), NotMemberOfSet());
            _slashableUntil[set][params.operator] = block.number + DEALLOCATION_DELAY;
            emit OperatorRemovedFromOperatorSet(params.operator, operatorSet);
        }
        IAVSRegistrar(getAVSRegistrar(params.avs))
            .deregisterOperator(params.operator, params.avs, params.operatorSetIds);
    }

    // ---------------------------------------------------------------- reading

    function isOperatorSet(OperatorSet calldata operatorSet) external view returns (bool) {
        return _slashers[_key(operatorSet)] != address(0);
    }

    function isMemberOfOperatorSet(address operator, OperatorSet memory operatorSet) public view returns (bool) {
        return _members[_key(operatorSet)].contains(operator);
    }

    function isOperatorSlashable(address operator, OperatorSet memory operatorSet) public view returns (bool) {
        return
            isMemberOfOperatorSet(operator, operatorSet) || block.number <= _slashableUntil[_key(operatorSet)][operator];
    }

    function getMembers(OperatorSet calldata operatorSet) external view returns (address[] memory) {
        return _members[_key(operatorSet)].values();
    }

    function getSlasher(OperatorSet calldata operatorSet) external view returns (address) {
        return _slashers[_key(operatorSet)];
    }

    function getMinimumSlashableStake(
        OperatorSet calldata operatorSet,
        address[] calldata operators,
        address[] calldata strategies,
        uint32 futureBlock
    ) external view returns (uint256[][] memory stake) {
        bytes32 set = _key(operatorSet);
        stake = delegation.getOperatorsShares(operators, strategies);
        for (uint256 i = 0; i < operators.length; ++i) {
            bool slashable = isOperatorSlashable(operators[i], operatorSet);
            for (uint256 j = 0; j < strategies.length; ++j) {
                uint64 whole = getMaxMagnitude(operators[i], strategies[j]);
                Allocated memory allocation = _allocations[set][operators[i]][strategies[j]];
                uint64 magnitude = allocation.magnitude;
                // An increase counts when it has happened, a decrease as soon as it will have.
                if (allocation.effectBlock != 0) {
                    bool less = allocation.next < magnitude;
                    if (allocation.effectBlock <= (less ? futureBlock : block.number)) magnitude = allocation.next;
                }
                stake[i][j] = slashable && whole != 0 ? stake[i][j] * magnitude / whole : 0;
            }
        }
    }

    function getAllocation(address operator, OperatorSet calldata operatorSet, address strategy)
        external
        view
        returns (Allocation memory)
    {
        Allocated memory allocation = _allocations[_key(operatorSet)][operator][strategy];
        if (allocation.effectBlock == 0) return Allocation(allocation.magnitude, 0, 0);
        if (block.number >= allocation.effectBlock) return Allocation(allocation.next, 0, 0);
        int128 change = int128(uint128(allocation.next)) - int128(uint128(allocation.magnitude));
        return Allocation(allocation.magnitude, change, allocation.effectBlock);
    }

    function getAllocationDelay(address operator) external view returns (bool isSet, uint32 delay) {
        return (delegation.isOperator(operator), _delays[operator]);
    }

    /// @notice The magnitude that no set has. A pending increase takes it at once, and a decrease frees it when it applies.
    function getAllocatableMagnitude(address operator, address strategy) public view returns (uint64 free) {
        free = getMaxMagnitude(operator, strategy);
        for (uint256 i = 0; i < _setsOf[operator].length(); ++i) {
            Allocated memory allocation = _allocations[_setsOf[operator].at(i)][operator][strategy];
            bool isDue = allocation.effectBlock != 0 && block.number >= allocation.effectBlock;
            free -= isDue || allocation.next > allocation.magnitude ? allocation.next : allocation.magnitude;
        }
    }

    /// @notice An operator's magnitude in a strategy after slashings.
    function getMaxMagnitude(address operator, address strategy) public view returns (uint64) {
        return WHOLE - uint64(_lost[operator][strategy].latest());
    }

    /// @notice The same at the end of an earlier block.
    function getMaxMagnitudesAtBlock(address operator, address[] calldata strategies, uint32 blockNumber)
        external
        view
        returns (uint64[] memory magnitudes)
    {
        magnitudes = new uint64[](strategies.length);
        for (uint256 i = 0; i < magnitudes.length; ++i) {
            magnitudes[i] = WHOLE - uint64(_lost[operator][strategies[i]].upperLookup(blockNumber));
        }
    }

    // ---------------------------------------------------------------- helpers

    /// The allocation, after a pending change that is due.
    function _settle(bytes32 set, address operator, address strategy) private returns (Allocated storage allocation) {
        allocation = _allocations[set][operator][strategy];
        if (allocation.effectBlock == 0) {
            allocation.next = allocation.magnitude;
        } else if (block.number >= allocation.effectBlock) {
            (allocation.magnitude, allocation.effectBlock) = (allocation.next, 0);
        }
    }

    function _isAdmin(address account) private view returns (bool) {
        return delegation.permissionController().isAdmin(account, msg.sender);
    }

    function _existing(OperatorSet memory operatorSet) private view returns (bytes32 set) {
        set = _key(operatorSet);
        require(_slashers[set] != address(0), InvalidOperatorSet());
    }

    function _key(OperatorSet memory operatorSet) private pure returns (bytes32) {
        return keccak256(abi.encode(operatorSet));
    }
}
