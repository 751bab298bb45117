// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {SignatureWithSaltAndExpiry} from "../interfaces/IRestaking.sol";
import {IAVSRegistrar} from "./EigenLayer.sol";

/// @notice The network's requirements for operators.
/// @param minimumPower stake that is worth less gives no power, and registers nobody
/// @param maximumPower more stake gives no more power
/// @param members most members of a set on the target chains; the ones with most power are chosen
/// @param unslashableShare part of the power, in 1/10,000, that stake gives when it was registered with a signature
///        for AVSDirectory, because it cannot be slashed
/// @param permissionless whether operators can register without being admitted
struct Terms {
    uint96 minimumPower;
    uint96 maximumPower;
    uint16 members;
    uint16 unslashableShare;
    bool permissionless;
}

/// @notice The weight of a strategy's tokens.
/// @param perToken voting power of one whole token; 0: stake in it can be slashed, and gives no power
/// @param decimals of the token
struct Weight {
    address strategy;
    uint88 perToken;
    uint8 decimals;
}

/// @notice An operator's voting power, by the key that it votes with.
/// @param keyHash keccak256 of the consensus key; OBLS.controllerOfKey returns the controller on each chain
struct Stake {
    address operator;
    bytes32 keyHash;
    uint96 power;
}

/// @param Barred has no power, cannot register, and is to be jailed on every target chain
enum Standing {
    None,
    Admitted,
    Barred
}

/// @title Ditto as an actively validated service (AVS) of EigenLayer.
/// @notice Once an operator has joined, `setTerms`, `setWeight`, `remove` and a second bar within a week need seven days of
///         notice: the first call only announces itself (AnnouncedCalls).
interface IAvsGovernance is IAVSRegistrar {
    event OperatorJoined(address indexed operator, bytes32 indexed keyHash, bool slashable);
    event OperatorLeft(address indexed operator);
    event StandingChanged(address indexed operator, Standing standing);
    event TermsChanged(Terms terms);
    event WeightChanged(address indexed strategy, uint88 perToken);
    event StrategyRemoved(address indexed strategy);
    event SlasherProposed(address indexed slasher, uint256 fromBlock);
    event StakerPaymentsNamed(address payments);
    event BountySet(uint96 amount);
    event BountyPaid(address indexed operator, address indexed challenger, uint256 amount);

    error OnlyAllocationManager(address caller);
    error OnlySlasher(address caller);
    error OnlyOperator(address caller);
    error NotAdmitted(address operator);
    error KeyMissing(address operator);
    error TooLittleStake(address operator, uint96 minimumPower);
    error AlreadyMember(address operator);
    error NotMember(address operator);
    error TermsInvalid();
    error StrategyUnknown(address strategy);
    error StrategyInUse(address strategy);
    error TooManyStrategies(uint256 most);
    error NothingToClear();
    /// @notice An earlier slashing covers the operator's faults up to this unix second.
    error AlreadySlashed(uint64 coveredUntil);
    error FaultInFuture(uint256 time);
    error PaymentRefused(address to);
    error TooManyDecimals(address strategy, uint8 decimals);

    /// @notice Registers an operator with its signature for AVSDirectory (a Safe's by ERC-1271), the older way. Its stake cannot be slashed,
    ///         so it counts only in part. Anybody may send the signature. A later registration for the operator set
    ///         replaces this one.
    function registerOperatorToAVS(address operator, SignatureWithSaltAndExpiry calldata signature) external;

    /// @notice Ends a registration with a signature. Only the operator.
    function deregisterOperatorFromAVS(address operator) external;

    /// @notice Removes an operator. Only the owner. EigenLayer does not let it return before its stake cannot be
    ///         slashed any more.
    function remove(address operator) external;

    /// @notice Slashes the same part of an operator's stake in every strategy, bars it, and pays the bounty. Only the
    ///         slasher. An operator whose stake cannot be slashed is only barred, and earns nobody a bounty.
    /// @param time unix second of the fault; must be after `provenUntil`, and not in the future
    /// @param wad the part; 1e18 is all that it allocated to this network. It is cut to `slashCap`
    function slashProven(address operator, uint64 time, uint64 wad, string calldata evidence, address challenger) external;

    /// @notice Raises an operator's loss of the last 18 days to `wad`, without barring it. Only the slasher. The same evidence
    ///         counts once, even under another slasher.
    function penalize(address operator, uint64 wad, string calldata evidence) external;

    /// @notice Sets the bounty in wei. Only the owner. It must be worth less than an operator with `minimumPower` loses.
    function setBounty(uint96 amount) external;

    /// @notice Withdraws the ether for bounties. Only the owner.
    function withdraw(address payable to) external;

    function bounty() external view returns (uint96);

    /// @notice The largest part of its stake that an operator can lose in 18 days, under any slasher. It never changes.
    function slashCap() external view returns (uint64);

    /// @notice An operator's last loss, and the unix second up to which it covers faults that cost no more.
    function lastSlashing(address operator) external view returns (uint64 lost, uint64 coveredUntil);

    /// @notice The cover of the last proof. The operator stays barred until then.
    function provenUntil(address operator) external view returns (uint64);

    /// @notice The power that shares of all strategies are worth, in the order of `weights`.
    function powerOfShares(uint256[] calldata shares) external view returns (uint256);

    /// @notice The slasher that was proposed last, and the block from which it is in force.
    function nextSlasher() external view returns (address next, uint256 fromBlock);

    /// @notice Has EigenLayer burn or pass on the tokens of the oldest slashing that still holds them. Anybody.
    ///         EigenLayer refuses for 50,400 blocks after the slashing.
    function clearSlashed() external;

    /// @notice Sets the terms. Only the owner.
    function setTerms(Terms calldata terms) external;

    /// @notice Sets the weight of a strategy's whole token; adds the strategy if it is new. Only the owner.
    function setWeight(address strategy, uint88 perToken) external;

    /// @notice Removes a strategy; from then on, stake in it cannot be slashed. Only the owner. Its weight must have
    ///         been 0 for the deallocation delay, so that a removal cannot void a proof.
    function removeStrategy(address strategy) external;

    /// @notice Admits or bars an operator, or neither. Only the owner.
    function setStanding(address operator, Standing standing) external;

    /// @notice Names the only address that may slash. Only the owner. It waits as long as EigenLayer lets a change of
    ///         slasher wait, so that operators who do not trust it can withdraw their stake before. The first one
    ///         applies at once if no operator has joined yet.
    function proposeSlasher(address slasher) external;

    /// @notice Names the contract that pays stakers, and lets it submit rewards to EigenLayer for this AVS; zero: they are not paid. Only the
    ///         owner.
    function setStakerPayments(address payments) external;

    /// @notice Changes the description that EigenLayer shows. Only the owner.
    function setMetadata(string calldata uri) external;

    function terms() external view returns (Terms memory);

    /// @notice The strategies, in ascending order.
    function weights() external view returns (Weight[] memory);

    /// @notice The address that may slash; zero: none.
    function slasher() external view returns (address);

    /// @notice The contract that pays stakers; zero if they are not paid.
    function stakerPayments() external view returns (address);

    function standingOf(address operator) external view returns (Standing);

    /// @notice The key with which an operator registered last; it stays after leaving.
    function keyHashOf(address operator) external view returns (bytes32);

    /// @notice All registered operators, in no order, whether their stake gives power or not.
    function operators() external view returns (address[] memory);

    /// @notice Keys and present powers of some operators; power 0 for those that are not registered.
    function stakesOf(address[] calldata operators_) external view returns (Stake[] memory);

    /// @notice All barred operators with their keys, registered or not.
    function barred() external view returns (Stake[] memory);

    /// @notice L1's OBLS, where operators register their keys.
    function obls() external view returns (address);
    function allocationManager() external view returns (address);
    function delegationManager() external view returns (address);

    // Views that EigenLayer's site calls.
    function avsDirectory() external view returns (address);
    function getRestakeableStrategies() external view returns (address[] memory);
    function getOperatorRestakedStrategies(address operator) external view returns (address[] memory);
}
