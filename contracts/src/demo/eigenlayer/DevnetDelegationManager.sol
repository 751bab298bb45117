// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDelegationManager, OperatorSet} from "../../stake/EigenLayer.sol";
import {DevnetPermissionController} from "./DevnetPermissionController.sol";
import {DevnetStakers, IMagnitudes} from "./DevnetStakers.sol";

/// @title Stands in for EigenLayer's DelegationManager on devnets, and for its StrategyManager, which takes deposits.
/// @notice Has EigenLayer's signatures. It has no pausing, and operators need not approve their delegators.
contract DevnetDelegationManager is IDelegationManager, DevnetStakers {
    struct Slashed {
        address strategy;
        uint256 shares;
        uint256 clearableFrom;
    }

    DevnetPermissionController public immutable permissionController = new DevnetPermissionController();

    mapping(address avs => mapping(uint256 slashId => Slashed[])) private _slashed;

    event BurnOrRedistributableSharesDecreased(
        OperatorSet operatorSet, uint256 slashId, address strategy, uint256 shares
    );
    event OperatorMetadataURIUpdated(address indexed operator, string metadataURI);

    error InvalidPermissions();
    error OnlyAllocationManager();
    error SlashResolutionDelayNotElapsed();

    /// @param withdrawalDelay blocks for which a withdrawal waits, and can be slashed; 100,800 on Ethereum
    constructor(uint32 withdrawalDelay) DevnetStakers(withdrawalDelay) {}

    function setAllocationManager(IMagnitudes allocationManager_) external {
        allocationManager = allocationManager_;
    }

    /// @notice Sets the shares that are delegated to an operator, whatever was delegated before. Only devnets have this function.
    function setShares(address operator, address strategy, uint256 shares) external {
        _shares[operator][strategy] = shares;
    }

    function registerAsOperator(address, uint32 allocationDelay, string calldata) external {
        require(!isDelegated(msg.sender), ActivelyDelegated());
        allocationManager.setAllocationDelay(msg.sender, allocationDelay);
        _delegate(msg.sender, msg.sender);
    }

    function updateOperatorMetadataURI(address operator, string calldata metadataURI) external {
        require(permissionController.isAdmin(operator, msg.sender), InvalidPermissions());
        require(isOperator(operator), OperatorNotRegistered());
        emit OperatorMetadataURIUpdated(operator, metadataURI);
    }

    /// @notice The contract in which stakers deposit.
    function strategyManager() external view returns (address) {
        return address(this);
    }

    function getOperatorsShares(address[] calldata operators, address[] calldata strategies)
        external
        view
        returns (uint256[][] memory shares)
    {
        shares = new uint256[][](operators.length);
        for (uint256 i = 0; i < operators.length; ++i) {
            shares[i] = new uint256[](strategies.length);
            for (uint256 j = 0; j < strategies.length; ++j) {
                shares[i][j] = _shares[operators[i]][strategies[j]];
            }
        }
    }

    /// @notice Removes the part of the shares that the magnitude lost. Queued withdrawals lose theirs on completion.
    function slashOperatorShares(
        address operator,
        OperatorSet calldata operatorSet,
        uint256 slashId,
        address strategy,
        uint64 prevMaxMagnitude,
        uint64 newMaxMagnitude
    ) external returns (uint256 lost) {
        require(msg.sender == address(allocationManager), OnlyAllocationManager());
        uint256 shares = _shares[operator][strategy];
        lost = shares - shares * newMaxMagnitude / prevMaxMagnitude;
        _shares[operator][strategy] = shares - lost;
        // 50,400 blocks on Ethereum.
        _slashed[operatorSet.avs][slashId].push(Slashed(strategy, lost, block.number + minWithdrawalDelayBlocks / 2));
    }

    /// @notice Writes off a slashing's shares. No tokens move, because `setShares` creates shares without any.
    function clearBurnOrRedistributableShares(OperatorSet calldata operatorSet, uint256 slashId) external {
        Slashed[] memory all = _slashed[operatorSet.avs][slashId];
        delete _slashed[operatorSet.avs][slashId];
        for (uint256 i = 0; i < all.length; ++i) {
            require(block.number > all[i].clearableFrom, SlashResolutionDelayNotElapsed());
            emit BurnOrRedistributableSharesDecreased(operatorSet, slashId, all[i].strategy, all[i].shares);
        }
    }
}
