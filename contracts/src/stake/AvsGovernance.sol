// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {EnumerableSet} from "@openzeppelin/contracts/utils/structs/EnumerableSet.sol";
import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {IOBLS, Member} from "../interfaces/IOBLS.sol";
import {IAVSDirectory, SignatureWithSaltAndExpiry} from "../interfaces/IRestaking.sol";
import {NOTICE, noticeFor} from "../Notice.sol";
import {AnnouncedCalls} from "./AnnouncedCalls.sol";
import {
    CreateSetParamsV2,
    DeregisterParams,
    IAVSRegistrar,
    IAllocationManager,
    IDelegationManager,
    IPermissionController,
    IRewardsCoordinator,
    IStrategyManager,
    OperatorSet,
    SlashingParams
} from "./EigenLayer.sol";
import {IAvsGovernance, Stake, Standing, Terms} from "./IAvsGovernance.sol";
import {IStakerPayments} from "./IStakerPayments.sol";
import {Slashings} from "./Slashings.sol";
import {StakeWeights} from "./StakeWeights.sol";

/// @title Decides on L1 which operators may register, and how much power their stake gives.
/// @notice EigenLayer records the registrations and their stake, and this contract queries it: there is no second
///         record that could differ. Operators of the target chains read the powers here, and certify them there
///         (InternalTaskHandler). A key identifies an operator on all chains, so its controllers may be different
///         addresses, such as Safes that do not exist on every chain.
contract AvsGovernance is IAvsGovernance, StakeWeights, Slashings, AnnouncedCalls {
    using EnumerableSet for EnumerableSet.AddressSet;

    /// A slashing covers the operator's faults until this time, so it could sign twice for free.
    error BarredUntil(uint256 time);

    /// The network's only operator set.
    uint32 private constant SET = 0;
    /// Most members of a set in OBLS. No sum of powers may exceed what it can store.
    uint256 private constant MAX_MEMBERS = 512;
    uint256 private constant WHOLE = 10_000;

    IAllocationManager private immutable _allocations;
    IDelegationManager private immutable _delegation;
    /// @inheritdoc IAvsGovernance
    address public immutable avsDirectory;
    /// Where operators registered their keys on this chain.
    IOBLS private immutable _keys;

    Terms private _terms;
    /// @inheritdoc IAvsGovernance
    mapping(address operator => Standing) public standingOf;
    /// @inheritdoc IAvsGovernance
    mapping(address operator => bytes32) public keyHashOf;
    EnumerableSet.AddressSet private _barred;
    /// Operators that registered with a signature. AVSDirectory has no list of them.
    EnumerableSet.AddressSet private _signed;

    mapping(bytes32 case_ => bool) private _punished;
    /// @inheritdoc IAvsGovernance
    uint96 public bounty;
    /// The time from which the owner may bar another operator without notice.
    uint256 private _nextBar;
    address private _slasher;
    address private _nextSlasher;
    uint256 private _nextSlasherFrom;
    /// @inheritdoc IAvsGovernance
    address public stakerPayments;
    /// Until an operator has joined, no stake is at risk, and the setup need not wait.
    bool private _hasOperators;
    /// The block from which a strategy without weight can be removed.
    mapping(address strategy => uint256) private _removableFrom;
    /// EigenLayer numbers an operator set's slashings from 1.
    uint256 private _lastSlashId;
    uint256 private _lastClearedId;

    /// @param owner_ governance
    /// @param keys OBLS on this chain
    /// @param recipient receives slashed stake; zero: it is burnt. It cannot be changed, and with a recipient
    ///        EigenLayer refuses native ether and EIGEN as strategies
    /// @param slashCap_ see `slashCap`
    constructor(
        address owner_,
        IAllocationManager allocations,
        IDelegationManager delegation,
        address directory,
        IOBLS keys,
        string memory metadataUri,
        address recipient,
        Terms memory terms_,
        uint64 slashCap_
    ) Ownable(owner_) Slashings(slashCap_) {
        (_allocations, _delegation, avsDirectory, _keys) = (allocations, delegation, directory, keys);
        _setTerms(terms_);
        allocations.updateAVSMetadataURI(address(this), metadataUri);
        CreateSetParamsV2[] memory sets = new CreateSetParamsV2[](1);
        sets[0] = CreateSetParamsV2(SET, new address[](0), address(this));
        if (recipient == address(0)) {
            allocations.createOperatorSets(address(this), sets);
        } else {
            address[] memory recipients = new address[](1);
            recipients[0] = recipient;
            allocations.createRedistributingOperatorSets(address(this), sets, recipients);
        }
    }

    // ---------------------------------------------------------------- registration

    /// @inheritdoc IAVSRegistrar
    function registerOperator(address operator, address avs, uint32[] calldata, bytes calldata)
        external
        onlyAllocationManager(avs)
    {
        if (_signed.remove(operator)) IAVSDirectory(avsDirectory).deregisterOperatorFromAVS(operator);
        _join(operator, true);
    }

    /// @inheritdoc IAVSRegistrar
    /// @dev Never reverts for a registered operator: EigenLayer would not let its stake go.
    function deregisterOperator(address operator, address avs, uint32[] calldata) external onlyAllocationManager(avs) {
        emit OperatorLeft(operator);
    }

    /// @inheritdoc IAVSRegistrar
    function supportsAVS(address avs) external view returns (bool) {
        return avs == address(this);
    }

    /// @inheritdoc IAvsGovernance
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata signature) external {
        require(!_inSet(operator), AlreadyMember(operator));
        IAVSDirectory(avsDirectory).registerOperatorToAVS(operator, signature);
        _signed.add(operator);
        _join(operator, false);
    }

    /// @inheritdoc IAvsGovernance
    function deregisterOperatorFromAVS(address operator) external {
        require(msg.sender == operator, OnlyOperator(msg.sender));
        require(_signed.contains(operator), NotMember(operator));
        _remove(operator);
    }

    /// @inheritdoc IAvsGovernance
    function remove(address operator) external onlyOwner {
        if (_isDue(_notice())) _remove(operator);
    }

    modifier onlyAllocationManager(address avs) {
        require(msg.sender == address(_allocations) && avs == address(this), OnlyAllocationManager(msg.sender));
        _;
    }

    /// EigenLayer has registered the operator already, so that its power can be asked; a revert undoes that.
    function _join(address operator, bool slashable) private {
        Standing standing = standingOf[operator];
        require(
            standing == Standing.Admitted || (standing == Standing.None && _terms.permissionless), NotAdmitted(operator)
        );
        (Member memory member,,) = _keys.operatorOf(operator);
        require(member.key.length != 0, KeyMissing(operator));
        require(_powerOf(operator) != 0, TooLittleStake(operator, _terms.minimumPower));
        bytes32 keyHash = keccak256(member.key);
        keyHashOf[operator] = keyHash;
        _hasOperators = true;
        emit OperatorJoined(operator, keyHash, slashable);
    }

    function _remove(address operator) private {
        if (_signed.remove(operator)) {
            IAVSDirectory(avsDirectory).deregisterOperatorFromAVS(operator);
            emit OperatorLeft(operator);
        } else {
            _allocations.deregisterFromOperatorSets(DeregisterParams(operator, address(this), new uint32[](1)));
        }
    }

    // ---------------------------------------------------------------- power

    /// @inheritdoc IAvsGovernance
    function operators() external view returns (address[] memory all) {
        address[] memory inSet = _allocations.getMembers(_set());
        address[] memory signed = _signed.values();
        all = new address[](inSet.length + signed.length);
        for (uint256 i = 0; i < all.length; ++i) {
            all[i] = i < inSet.length ? inSet[i] : signed[i - inSet.length];
        }
    }

    /// @inheritdoc IAvsGovernance
    function stakesOf(address[] calldata operators_) external view returns (Stake[] memory stakes) {
        stakes = new Stake[](operators_.length);
        for (uint256 i = 0; i < stakes.length; ++i) {
            address operator = operators_[i];
            stakes[i] = Stake(operator, keyHashOf[operator], _powerOf(operator));
        }
    }

    /// @inheritdoc IAvsGovernance
    function barred() external view returns (Stake[] memory stakes) {
        stakes = new Stake[](_barred.length());
        for (uint256 i = 0; i < stakes.length; ++i) {
            address operator = _barred.at(i);
            stakes[i] = Stake(operator, keyHashOf[operator], 0);
        }
    }

    function _powerOf(address operator) private view returns (uint96) {
        if (standingOf[operator] == Standing.Barred) return 0;
        Terms memory terms_ = _terms;
        address[] memory one = new address[](1);
        one[0] = operator;
        address[] memory strategies = _strategies();
        uint256[] memory shares = _delegation.getOperatorsShares(one, strategies)[0];
        uint256 power = 0;
        if (_signed.contains(operator)) {
            uint256 whole = _weigh(shares);
            // Divided first, because the power may be the largest number.
            power = whole / WHOLE * terms_.unslashableShare + whole % WHOLE * terms_.unslashableShare / WHOLE;
        } else if (_inSet(operator)) {
            _keepSlashable(one, strategies, shares);
            power = _weigh(shares);
        }
        if (power < terms_.minimumPower) return 0;
        return power < terms_.maximumPower ? uint96(power) : terms_.maximumPower;
    }

    /// Reduces an operator's delegated shares to those that it has allocated. Allocations are expensive to read, so
    /// strategies without shares are left out.
    function _keepSlashable(address[] memory operator, address[] memory strategies, uint256[] memory shares)
        private
        view
    {
        uint256 held = 0;
        for (uint256 i = 0; i < shares.length; ++i) {
            if (shares[i] != 0) strategies[held++] = strategies[i];
        }
        assembly ("memory-safe") {
            mstore(strategies, held)
        }
        // Deallocated stake stops counting from the next block on, and can be slashed for the whole delay: so it
        // stays slashable while sets that counted it are accepted.
        uint32 until = uint32(block.number) + _allocations.DEALLOCATION_DELAY();
        uint256[] memory slashable = _allocations.getMinimumSlashableStake(_set(), operator, strategies, until)[0];
        for (uint256 i = shares.length; i > 0; --i) {
            if (shares[i - 1] != 0) shares[i - 1] = slashable[--held];
        }
    }

    function _inSet(address operator) private view returns (bool) {
        return _allocations.isMemberOfOperatorSet(operator, _set());
    }

    function _set() private view returns (OperatorSet memory) {
        return OperatorSet(address(this), SET);
    }

    // ---------------------------------------------------------------- slashing

    modifier onlySlasher() {
        require(msg.sender == slasher(), OnlySlasher(msg.sender));
        _;
    }

    /// @inheritdoc IAvsGovernance
    function slashProven(address operator, uint64 time, uint64 wad, string calldata evidence, address challenger)
        external
        onlySlasher
    {
        require(_isNew(operator, evidence), AlreadySlashed(provenUntil[operator]));
        _setStanding(operator, Standing.Barred);
        uint256 taken = _take(operator, _raiseProvenLoss(operator, time, wad), evidence);
        // In full only for as much as the smallest operator loses. Otherwise a rest of stake could earn it.
        if (_terms.minimumPower == 0) return;
        uint256 full = Math.max(uint256(_terms.minimumPower) * wad / ALL, 1);
        uint256 amount = Math.min(bounty * Math.min(taken, full) / full, address(this).balance);
        if (amount == 0) return;
        // Everything is written. A challenger that refuses the bounty does not stop the slashing.
        // slither-disable-next-line arbitrary-send-eth
        (bool paid,) = challenger.call{value: amount}("");
        if (paid) emit BountyPaid(operator, challenger, amount);
    }

    /// @inheritdoc IAvsGovernance
    function penalize(address operator, uint64 wad, string calldata evidence) external onlySlasher {
        if (_isNew(operator, evidence)) _take(operator, _raiseLoss(operator, block.timestamp, wad), evidence);
    }

    /// A new slasher does not know which evidence the previous one has used.
    function _isNew(address operator, string calldata evidence) private returns (bool isNew) {
        bytes32 case_ = keccak256(abi.encode(operator, evidence));
        isNew = !_punished[case_];
        _punished[case_] = true;
    }

    /// @return power that the slashed stake was worth
    function _take(address operator, uint256 wad, string calldata evidence) private returns (uint256 power) {
        if (wad == 0 || !_allocations.isOperatorSlashable(operator, _set())) return 0;
        address[] memory strategies = _strategies();
        uint256[] memory wads = new uint256[](strategies.length);
        for (uint256 i = 0; i < wads.length; ++i) {
            wads[i] = wad;
        }
        uint256[] memory shares;
        (_lastSlashId, shares) =
            _allocations.slashOperator(address(this), SlashingParams(operator, SET, strategies, wads, evidence));
        // A strategy that reverts must not stop a slashing.
        try this.powerOfShares(shares) returns (uint256 worth) {
            power = worth;
        } catch {}
    }

    /// @inheritdoc IAvsGovernance
    function powerOfShares(uint256[] calldata shares) external view returns (uint256) {
        return _weigh(shares);
    }

    /// @inheritdoc IAvsGovernance
    function setBounty(uint96 amount) external onlyOwner {
        bounty = amount;
        emit BountySet(amount);
    }

    /// Ether for bounties.
    receive() external payable {}

    /// @inheritdoc IAvsGovernance
    function withdraw(address payable to) external onlyOwner {
        // slither-disable-next-line arbitrary-send-eth
        (bool paid,) = to.call{value: address(this).balance}("");
        require(paid, PaymentRefused(to));
    }

    /// @inheritdoc IAvsGovernance
    function clearSlashed() external {
        require(_lastClearedId < _lastSlashId, NothingToClear());
        IStrategyManager(_delegation.strategyManager()).clearBurnOrRedistributableShares(_set(), ++_lastClearedId);
    }

    /// @inheritdoc IAvsGovernance
    function slasher() public view returns (address) {
        return _nextSlasherFrom != 0 && block.number >= _nextSlasherFrom ? _nextSlasher : _slasher;
    }

    /// @inheritdoc IAvsGovernance
    function nextSlasher() external view returns (address next, uint256 fromBlock) {
        return (_nextSlasher, _nextSlasherFrom);
    }

    /// @inheritdoc IAvsGovernance
    function proposeSlasher(address slasher_) external onlyOwner {
        _slasher = slasher();
        uint256 delay = _hasOperators || _nextSlasherFrom != 0 ? _allocations.SLASHER_CONFIGURATION_DELAY() : 0;
        (_nextSlasher, _nextSlasherFrom) = (slasher_, block.number + delay);
        emit SlasherProposed(slasher_, _nextSlasherFrom);
    }

    // ---------------------------------------------------------------- governance

    /// @inheritdoc IAvsGovernance
    function terms() external view returns (Terms memory) {
        return _terms;
    }

    /// @inheritdoc IAvsGovernance
    function setTerms(Terms calldata terms_) external onlyOwner {
        if (_isDue(_notice())) _setTerms(terms_);
    }

    /// @inheritdoc IAvsGovernance
    function setWeight(address strategy, uint88 perToken) external onlyOwner {
        if (!_isDue(_notice())) return;
        _removableFrom[strategy] = perToken == 0 ? block.number + _allocations.DEALLOCATION_DELAY() : type(uint256).max;
        if (_setWeight(strategy, perToken)) {
            _allocations.addStrategiesToOperatorSet(address(this), SET, _only(strategy));
        }
        emit WeightChanged(strategy, perToken);
    }

    /// @inheritdoc IAvsGovernance
    function removeStrategy(address strategy) external onlyOwner {
        _removeWeight(strategy);
        require(!_hasOperators || block.number >= _removableFrom[strategy], StrategyInUse(strategy));
        _allocations.removeStrategiesFromOperatorSet(address(this), SET, _only(strategy));
        emit StrategyRemoved(strategy);
    }

    /// @inheritdoc IAvsGovernance
    function setStanding(address operator, Standing standing) external onlyOwner {
        if (standing != Standing.Barred) {
            require(block.timestamp > provenUntil[operator], BarredUntil(provenUntil[operator]));
        } else if (standingOf[operator] != Standing.Barred) {
            // One bar a week serves an emergency. With more, the owner could choose who remains.
            bool isUrgent = block.timestamp >= _nextBar;
            if (!_isDue(isUrgent ? 0 : _notice())) return;
            if (isUrgent) _nextBar = block.timestamp + NOTICE;
        }
        _setStanding(operator, standing);
    }

    /// @inheritdoc IAvsGovernance
    function setStakerPayments(address payments) external onlyOwner {
        stakerPayments = payments;
        emit StakerPaymentsNamed(payments);
        if (payments == address(0)) return;
        IRewardsCoordinator coordinator = IStakerPayments(payments).coordinator();
        // EigenLayer refunds rewards that were meant for operators that were not registered.
        coordinator.setClaimerFor(IStakerPayments(payments).payer());
        _appoint(payments, coordinator, IRewardsCoordinator.createOperatorDirectedOperatorSetRewardsSubmission.selector);
        _appoint(payments, coordinator, IRewardsCoordinator.createOperatorDirectedAVSRewardsSubmission.selector);
    }

    function _appoint(address payments, IRewardsCoordinator coordinator, bytes4 selector) private {
        IPermissionController permissions = coordinator.permissionController();
        if (permissions.canCall(address(this), payments, address(coordinator), selector)) return;
        permissions.setAppointee(address(this), payments, address(coordinator), selector);
    }

    /// @inheritdoc IAvsGovernance
    function setMetadata(string calldata uri) external onlyOwner {
        _allocations.updateAVSMetadataURI(address(this), uri);
    }

    /// Terms, weights and removals decide who approves operations on the target chains.
    function _notice() private view returns (uint256) {
        return _hasOperators ? noticeFor(_keys.settleSeconds()) : 0;
    }

    function _setTerms(Terms memory terms_) private {
        require(
            terms_.minimumPower <= terms_.maximumPower && terms_.maximumPower != 0
                && terms_.maximumPower <= type(uint96).max / MAX_MEMBERS && terms_.members != 0
                && terms_.members <= MAX_MEMBERS && terms_.unslashableShare <= WHOLE,
            TermsInvalid()
        );
        _terms = terms_;
        emit TermsChanged(terms_);
    }

    function _setStanding(address operator, Standing standing) private {
        if (standing == Standing.Barred) _barred.add(operator);
        else _barred.remove(operator);
        standingOf[operator] = standing;
        emit StandingChanged(operator, standing);
    }

    function _only(address strategy) private pure returns (address[] memory list) {
        list = new address[](1);
        list[0] = strategy;
    }

    // ---------------------------------------------------------------- wiring

    /// @inheritdoc IAvsGovernance
    function obls() external view returns (address) {
        return address(_keys);
    }

    /// @inheritdoc IAvsGovernance
    function allocationManager() external view returns (address) {
        return address(_allocations);
    }

    /// @inheritdoc IAvsGovernance
    function delegationManager() external view returns (address) {
        return address(_delegation);
    }

    // ---------------------------------------------------------------- EigenLayer's site

    /// @inheritdoc IAvsGovernance
    function getRestakeableStrategies() external view returns (address[] memory) {
        return _strategies();
    }

    /// @inheritdoc IAvsGovernance
    function getOperatorRestakedStrategies(address operator) external view returns (address[] memory) {
        return _signed.contains(operator) || _inSet(operator) ? _strategies() : new address[](0);
    }
}
