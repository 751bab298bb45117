// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Governable} from "./Governable.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Bls} from "./Bls.sol";
import {OperatorSets} from "./OperatorSets.sol";
import {IOBLS, Set, Member} from "./interfaces/IOBLS.sol";
import {IStakeSource} from "./interfaces/IStakeSource.sol";

/// @title Operators, and their snapshots as operator sets.
/// @notice Registration and voting power change at any time. A certificate is verified against a set, which never
///         changes, except that jailed members count zero immediately. OperatorSets stores and verifies the sets.
contract OBLS is IOBLS, OperatorSets, Governable {
    /// A record stays after its operator has left, so that the operator can still be jailed in the accepted sets.
    struct Operator {
        address signer; // zero after leaving
        uint96 power;
        address key; // contract whose code is the key, 192 bytes
        bool jailed;
        bool inactive;
        uint32 place; // index in _empowered, while it has power
    }

    /// A longer wait would delay every change of the members by that time.
    uint256 private constant MAX_SETTLE = 30 days;
    /// The stake behind an old set can be gone by then.
    uint256 private constant MAX_GRACE = 14 days;
    uint256 private constant MIN_PAIRING_GAS = 110_000;
    uint256 private constant MAX_PAIRING_GAS = 4_000_000;

    mapping(address controller => Operator) private _operators;
    /// Controllers of the operators with power. Anybody may register, so commitSet must not iterate over all
    /// registered operators: with a few thousand of them, no new set could be created.
    address[] private _empowered;
    /// @inheritdoc IOBLS
    mapping(bytes32 keyHash => address controller) public controllerOfKey;
    /// @inheritdoc IOBLS
    mapping(address signer => address controller) public controllerOf;

    /// @param owner_ governance
    /// @param graceSeconds_ how long a superseded set stays accepted; must be shorter than the unbonding period
    constructor(address owner_, uint64 graceSeconds_) Ownable(owner_) {
        _setGrace(graceSeconds_);
    }

    modifier onlyPowerSource() {
        require(msg.sender == _state.powerSource, OnlyPowerSource(msg.sender));
        _;
    }

    // ---------------------------------------------------------------- operators

    /// @inheritdoc IOBLS
    function register(bytes calldata key, bytes32[4] calldata possession, address signer) external {
        Operator storage operator = _operators[msg.sender];
        require(operator.signer == address(0), AlreadyRegistered(msg.sender));
        if (operator.key == address(0)) {
            operator.key = _newKey(key, possession);
        } else {
            // A returning operator must use its old key, which identifies its faults.
            require(keccak256(key) == keccak256(_keyAt(operator.key)), KeyExchanged(msg.sender));
        }
        _takeSigner(signer);
        (operator.signer, operator.inactive) = (signer, false);
        emit OperatorRegistered(msg.sender, signer, key);
    }

    /// Stores a new key, after checking the caller's proof of possession.
    function _newKey(bytes calldata key, bytes32[4] calldata possession) private returns (address chunk) {
        require(key.length == Bls.G2_SIZE, KeyMalformed());
        bytes32 keyHash = keccak256(key);
        require(controllerOfKey[keyHash] == address(0), KeyInUse(keyHash));
        controllerOfKey[keyHash] = msg.sender;
        bool infinite;
        bool possessed;
        (infinite, possessed, chunk) = _admitKey(key, possessionMessage(msg.sender, key), possession);
        require(!infinite, KeyAtInfinity());
        require(possessed, PossessionInvalid());
    }

    /// @inheritdoc IOBLS
    function deregister() external {
        Operator storage operator = _registered(msg.sender);
        delete controllerOf[operator.signer];
        // The stake behind its power may be withdrawn now: the power must be set again.
        _setPower(operator, msg.sender, 0);
        operator.signer = address(0);
        emit OperatorDeregistered(msg.sender);
    }

    /// @inheritdoc IOBLS
    function setSigner(address signer) external {
        Operator storage operator = _registered(msg.sender);
        delete controllerOf[operator.signer];
        _takeSigner(signer);
        operator.signer = signer;
        emit SignerChanged(msg.sender, signer);
    }

    /// @inheritdoc IOBLS
    function setActive(bool active) external {
        address controller = controllerOf[msg.sender];
        require(controller != address(0), OnlySigner(msg.sender));
        _operators[controller].inactive = !active;
        emit ActiveChanged(controller, active);
    }

    /// @inheritdoc IOBLS
    function setVotingPower(address[] calldata controllers, uint96[] calldata powers) external onlyPowerSource {
        require(controllers.length == powers.length, LengthMismatch(controllers.length, powers.length));
        for (uint256 i = 0; i < controllers.length; ++i) {
            Operator storage operator = _recorded(controllers[i]);
            // Operators that left in the meantime get no power, because they have no stake, and do not block the
            // others' update.
            if (operator.signer == address(0)) continue;
            _setPower(operator, controllers[i], powers[i]);
            emit VotingPowerChanged(controllers[i], powers[i]);
        }
    }

    /// @inheritdoc IOBLS
    function setJailed(address controller, bool jailed) external onlyPowerSource {
        Operator storage operator = _recorded(controller);
        if (operator.jailed == jailed) return;
        require(!jailed || block.timestamp >= _source.trustedFrom, PowerSourceUnderNotice(_source.trustedFrom));
        operator.jailed = jailed;
        _markJailed(controller, jailed);
        emit JailedChanged(controller, jailed);
    }

    /// @inheritdoc IOBLS
    function commitSet() external onlyPowerSource returns (uint32 setId) {
        uint256 empowered = _empowered.length;
        Draft[] memory drafts = new Draft[](empowered);
        uint256 size;
        for (uint256 i = 0; i < empowered; ++i) {
            address controller = _empowered[i];
            Operator storage operator = _operators[controller];
            if (operator.jailed || operator.inactive) continue;
            drafts[size++] = Draft(controller, operator.signer, operator.power, operator.key);
        }
        return _commit(drafts, size);
    }

    /// @inheritdoc IOBLS
    function operatorCount() external view returns (uint256) {
        return _empowered.length;
    }

    /// @inheritdoc IOBLS
    function operatorAt(uint256 index) external view returns (address) {
        return _empowered[index];
    }

    /// @inheritdoc IOBLS
    function operatorOf(address controller) external view returns (Member memory member, bool jailed, bool active) {
        Operator storage operator = _operators[controller];
        bool registered = operator.signer != address(0);
        bytes memory key = registered ? _keyAt(operator.key) : bytes("");
        return
            (
                Member(controller, operator.signer, operator.power, key),
                operator.jailed,
                registered && !operator.inactive
            );
    }

    /// @inheritdoc IOBLS
    function possessionMessage(address controller, bytes calldata key) public view returns (bytes32) {
        return keccak256(abi.encode(controller, block.chainid, address(this), key));
    }

    function _registered(address controller) private view returns (Operator storage operator) {
        operator = _operators[controller];
        require(operator.signer != address(0), NotRegistered(controller));
    }

    /// The record of an operator that is or was registered.
    function _recorded(address controller) private view returns (Operator storage operator) {
        operator = _operators[controller];
        require(operator.key != address(0), NotRegistered(controller));
    }

    /// Sets an operator's power, and adds it to or removes it from _empowered.
    function _setPower(Operator storage operator, address controller, uint96 power) private {
        if (operator.power == 0 && power != 0) {
            operator.place = uint32(_empowered.length);
            _empowered.push(controller);
        } else if (operator.power != 0 && power == 0) {
            address last = _empowered[_empowered.length - 1];
            _empowered[operator.place] = last;
            _operators[last].place = operator.place;
            _empowered.pop();
        }
        operator.power = power;
    }

    function _takeSigner(address signer) private {
        require(signer != address(0), SignerZero());
        require(controllerOf[signer] == address(0), SignerInUse(signer));
        controllerOf[signer] = msg.sender;
    }

    // ---------------------------------------------------------------- governance

    /// @inheritdoc IOBLS
    function setPowerSource(address powerSource_) external onlyOwner {
        if (powerSource_ != _state.powerSource) {
            (bool ok, bytes memory answer) = powerSource_.staticcall(abi.encodeCall(IStakeSource.maxSetLifetime, ()));
            uint64 lifetime = ok && answer.length == 32 ? abi.decode(answer, (uint64)) : 0;
            _source = Source(lifetime, uint64(block.timestamp) + noticeSeconds());
            _checkLifetime();
        }
        _state.powerSource = powerSource_;
        emit PowerSourceChanged(powerSource_);
    }

    /// @inheritdoc IOBLS
    function setGraceSeconds(uint64 graceSeconds_) external onlyOwner {
        _setGrace(graceSeconds_);
    }

    /// @inheritdoc IOBLS
    function setSettleSeconds(uint64 settleSeconds_) external onlyOwner {
        require(settleSeconds_ <= MAX_SETTLE, SettleTooLong(settleSeconds_));
        uint256 now_ = settleSeconds();
        uint256 from = settleSeconds_ < now_ ? block.timestamp + noticeSeconds() : block.timestamp;
        _settling = Settling(uint32(now_), uint32(settleSeconds_), uint40(from));
        _checkLifetime();
        emit SettleSecondsChanged(settleSeconds_, uint64(from));
    }

    /// @inheritdoc IOBLS
    function withdrawSet() external {
        if (msg.sender != _state.powerSource) _checkOwner();
        emit SetWithdrawn(_withdraw());
    }

    /// @inheritdoc IOBLS
    function setPairingGas(uint256 gas_) external onlyOwner {
        require(gas_ >= MIN_PAIRING_GAS && gas_ <= MAX_PAIRING_GAS, PairingGasOutOfBounds(gas_));
        _state.pairingKilogas = uint16((gas_ + 999) / 1_000);
        emit PairingGasChanged(pairingGas());
    }

    /// @inheritdoc IOBLS
    function pairingGas() public view returns (uint256) {
        return _pairingGas();
    }

    /// @inheritdoc IOBLS
    function powerSource() external view returns (address) {
        return _state.powerSource;
    }

    function _setGrace(uint64 graceSeconds_) private {
        require(graceSeconds_ <= MAX_GRACE, GraceTooLong(graceSeconds_));
        uint64 now_ = graceSeconds();
        // A longer grace time can make an old set accepted again, so it needs notice.
        uint256 until = graceSeconds_ > now_ ? block.timestamp + noticeSeconds() : 0;
        _formerGrace = FormerGrace(uint32(now_), uint40(until));
        _state.graceSeconds = uint32(graceSeconds_);
        _checkLifetime();
        emit GraceChanged(graceSeconds_);
    }

    /// Stake must stay slashable while a set that counted it is accepted: that set settles, then the next one, then its
    /// replacement, and then the grace time passes.
    function _checkLifetime() private view {
        uint256 limit = _source.maxSetLifetime;
        uint256 lifetime = 3 * Math.max(settleSeconds(), _settling.next) + _state.graceSeconds;
        require(limit == 0 || lifetime < limit, SetsOutliveStake());
    }
}
