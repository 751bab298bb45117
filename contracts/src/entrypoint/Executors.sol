// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";
import {IAVSDirectory, SignatureWithSaltAndExpiry} from "../interfaces/IRestaking.sol";
import {Stakes} from "./Stakes.sol";

/// @title Operators, their delegated signers, and which of them are active.
/// @notice Stake and slots belong to operators; signers act for them. So another signer takes over in the same slot.
abstract contract Executors is Stakes {
    /// An arrangement asks for the stake of every active executor, and has to fit a transaction.
    uint256 internal constant MAX_EXECUTORS = 128;

    /// A signer's record; one storage slot, which every run reads.
    /// @param place in _active, from 1; 0: not active
    struct Duty {
        address operator;
        uint32 place;
    }

    struct Operator {
        address signer;
        bool registered;
    }

    /// @inheritdoc IDittoEntryPoint
    address public immutable avsDirectory;

    mapping(address operator => Operator) private _operators;
    mapping(address signer => Duty) internal _duties;
    address[] internal _active; // operators

    constructor(address avsDirectory_) {
        avsDirectory = avsDirectory_;
    }

    // ---------------------------------------------------------------- registration

    /// @inheritdoc IDittoEntryPoint
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata operatorSignature) external {
        require(msg.sender == operator, DittoEntryPoint_OnlyOperator(operator));
        _operators[operator].registered = true;
        IAVSDirectory(avsDirectory).registerOperatorToAVS(operator, operatorSignature);
    }

    /// @inheritdoc IDittoEntryPoint
    function deregisterOperatorFromAVS(address operator) external {
        require(msg.sender == operator, DittoEntryPoint_OnlyOperator(operator));
        address signer = _operators[operator].signer;
        if (signer != address(0)) {
            _deactivate(signer);
            delete _duties[signer];
        }
        delete _operators[operator];
        IAVSDirectory(avsDirectory).deregisterOperatorFromAVS(operator);
    }

    /// @inheritdoc IDittoEntryPoint
    function calculateOperatorAVSRegistrationDigestHash(address operator, bytes32 salt, uint256 expiry)
        external
        view
        returns (bytes32)
    {
        return IAVSDirectory(avsDirectory)
            .calculateOperatorAVSRegistrationDigestHash(operator, address(this), salt, expiry);
    }

    /// @inheritdoc IDittoEntryPoint
    function updateAVSMetadataURI(string calldata metadataURI) external onlyOwner {
        IAVSDirectory(avsDirectory).updateAVSMetadataURI(metadataURI);
    }

    // ---------------------------------------------------------------- signers

    /// @inheritdoc IDittoEntryPoint
    function setDelegatedSigner(address newDelegatedSigner) external {
        Operator storage operator = _operators[msg.sender];
        require(operator.registered, DittoEntryPoint_OperatorNotRegistered(msg.sender));
        address before = operator.signer;
        if (newDelegatedSigner == before) return;
        require(newDelegatedSigner != address(0), DittoEntryPoint_NoSigner(msg.sender));
        require(_duties[newDelegatedSigner].operator == address(0), DittoEntryPoint_SignerInUse(newDelegatedSigner));
        _duties[newDelegatedSigner] = Duty(msg.sender, _duties[before].place);
        delete _duties[before];
        operator.signer = newDelegatedSigner;
        emit DittoEntryPointSignerChanged(msg.sender, newDelegatedSigner);
    }

    /// @inheritdoc IDittoEntryPoint
    function getAssignedOperator(address delegatedSigner) external view returns (address) {
        return _duties[delegatedSigner].operator;
    }

    function _signerOf(address operator) internal view returns (address) {
        return _operators[operator].signer;
    }

    // ---------------------------------------------------------------- activation

    /// @inheritdoc IDittoEntryPoint
    function activateExecutor() external {
        Duty storage duty = _duties[msg.sender];
        require(duty.operator != address(0), DittoEntryPoint_NoSigner(msg.sender));
        if (duty.place != 0) return;
        (address[] memory strategies, uint256[] memory multipliers) = _readStrategies();
        uint256 stake = _stakeOf(duty.operator, strategies, multipliers);
        require(stake != 0, DittoEntryPoint_StakeTooLow(stake, _minimum()));
        if (_active.length == MAX_EXECUTORS) _displaceWeakest(stake, strategies, multipliers);
        _active.push(duty.operator);
        duty.place = uint32(_active.length);
        emit DittoEntryPointExecuterRegister(msg.sender);
    }

    /// @inheritdoc IDittoEntryPoint
    function deactivateExecutor() external {
        require(_duties[msg.sender].operator != address(0), DittoEntryPoint_NoSigner(msg.sender));
        _deactivate(msg.sender);
    }

    /// @inheritdoc IDittoEntryPoint
    function isActiveExecutor(address delegatedSigner) external view returns (bool) {
        return _duties[delegatedSigner].place != 0;
    }

    /// @inheritdoc IDittoEntryPoint
    function getAmountExecutors() external view returns (uint256) {
        return _active.length;
    }

    function _deactivate(address signer) private {
        uint256 place = _duties[signer].place;
        if (place == 0) return;
        address last = _active[_active.length - 1];
        _active[place - 1] = last;
        _duties[_operators[last].signer].place = uint32(place);
        _active.pop();
        _duties[signer].place = 0;
        emit DittoEntryPointExecuterUnregister(signer);
    }

    /// Without this, 128 operators with little stake could keep all others out.
    function _displaceWeakest(uint256 stake, address[] memory strategies, uint256[] memory multipliers) private {
        uint256 least = type(uint256).max;
        address weakest;
        for (uint256 i = 0; i < _active.length; ++i) {
            uint256 other = _stakeOf(_active[i], strategies, multipliers);
            if (other < least) (least, weakest) = (other, _active[i]);
        }
        require(stake > least, DittoEntryPoint_StakeTooLow(stake, least + 1));
        _deactivate(_operators[weakest].signer);
    }
}
