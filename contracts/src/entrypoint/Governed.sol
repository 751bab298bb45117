// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";

/// @title Owner and initialization of the entry point.
/// @notice The owner decides whose stake counts and how long slots last. It has no access to money.
abstract contract Governed is IDittoEntryPoint {
    /// One storage slot, which every run reads.
    /// @param fees where fees and rewards are set
    /// @param blockSlotSize for the next epoch to be arranged, like epochSize
    /// @param epoch the latest epoch that began
    struct Settings {
        address fees;
        uint16 blockSlotSize;
        uint24 epochSize;
        uint32 epoch;
    }

    /// The only address that may call initialize, so that the call cannot be front-run.
    address private immutable _deployer;

    /// @inheritdoc IDittoEntryPoint
    address public owner;
    Settings internal _settings;
    /// @inheritdoc IDittoEntryPoint
    address public pendingOwner;

    constructor(address deployer) {
        _deployer = deployer;
    }

    modifier onlyOwner() {
        require(msg.sender == owner, Ownable_SenderIsNotOwner(msg.sender));
        _;
    }

    /// @inheritdoc IDittoEntryPoint
    function initialize(address newOwner, address protocolFees_) external {
        require(owner == address(0), DittoEntryPoint_AlreadyInitialized());
        require(msg.sender == _deployer, Ownable_SenderIsNotOwner(msg.sender));
        _settings.fees = protocolFees_;
        _setOwner(newOwner);
    }

    /// @inheritdoc IDittoEntryPoint
    function protocolFees() external view returns (address) {
        return _settings.fees;
    }

    /// @inheritdoc IDittoEntryPoint
    function transferOwnership(address newOwner) external onlyOwner {
        require(newOwner != address(0), Ownable_NewOwnerCannotBeAddressZero());
        pendingOwner = newOwner;
        emit OwnershipTransferStarted(owner, newOwner);
    }

    /// @inheritdoc IDittoEntryPoint
    function acceptOwnership() external {
        require(msg.sender == pendingOwner, Ownable_SenderIsNotOwner(msg.sender));
        delete pendingOwner;
        _setOwner(msg.sender);
    }

    function _setOwner(address newOwner) private {
        require(newOwner != address(0), Ownable_NewOwnerCannotBeAddressZero());
        emit OwnershipTransferred(owner, newOwner);
        owner = newOwner;
    }
}
