// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice A task definition's pay for every operation that a certificate executed, in wei.
/// @param performer for the proposal's performer
/// @param attesters for all attesters together, if all signed: a signer gets its share of the whole set's power, so
///        leaving out other signers gains nothing
/// @param aggregator for the certificate's submitter
struct Rates {
    uint64 performer;
    uint64 attesters;
    uint64 aggregator;
}

/// @notice All that an account has earned since the beginning, in wei, whether it was paid or not.
/// @param account an operator's controller, or an aggregator that is no operator
struct Earned {
    address account;
    uint96 asPerformer;
    uint96 asAttester;
    uint96 asAggregator;
}

/// @title Pays operators their certified earnings, from funds that governance provides.
interface IRewards {
    event RatesSet(uint16 indexed taskDefinitionId, uint64 fromEpoch, Rates rates, uint16 attention, uint16 seats);
    event EpochCertified(uint64 indexed epoch, uint64 lastBlock, bytes32 root, Earned[] earned);
    event Claimed(address indexed account, address to, uint256 amount);
    event Lapsed(address indexed account, uint256 amount);
    event Funded(address indexed from, uint256 amount);
    event WithdrawalAnnounced(uint256 amount, uint64 from, uint64 until);
    event Withdrawn(address to, uint256 amount);

    error AboveCeiling();
    error AttentionRetired();
    error EpochZero();
    error OnlyHandler(address caller);
    error EpochNotNewer(uint64 epoch, uint64 last);
    error EpochNotOver(uint64 epoch);
    error BlockNotNewer(uint64 lastBlock, uint64 last);
    error AccountsNotAscending(uint256 index);
    error RootMismatch(bytes32 root, bytes32 computed);
    error TotalFell(uint256 total, uint256 last);
    /// @notice An account is missing, or has less than in an earlier root.
    error EarningsFell();
    error NotFunded(uint256 owed, uint256 balance);
    error RootUnknown(bytes32 root);
    error NothingToClaim(address account);
    error OnlyAccount(address caller);
    error NotLapsed(uint256 from);
    error PaymentRefused(address to);
    error NothingAnnounced();
    error NotFree(uint256 amount, uint256 free);

    /// @notice Pays an account its unpaid earnings. Anybody may call it for any account.
    /// @param earned as certified in this or any earlier epoch
    /// @param proof the siblings on the way to that epoch's root
    function claim(Earned calldata earned, bytes32[] calldata proof) external returns (uint256 amount);

    /// @notice The same to another address, for accounts that cannot receive ether. Only the account itself.
    function claimTo(Earned calldata earned, bytes32[] calldata proof, address payable to)
        external
        returns (uint256 amount);

    /// @notice Takes back earnings that are unclaimed `claimableFor` seconds after their certification, to pay later
    ///         earnings with them. Anybody.
    function lapse(Earned calldata earned, bytes32[] calldata proof) external returns (uint256 amount);

    /// @notice Records operators' earnings up to an epoch's end. Only the handler, with a quorum's certificate.
    /// @param lastBlock the epoch's last block on this chain; the next epoch begins after it
    /// @param earned every account that ever earned anything, ascending
    function certify(uint64 epoch, uint64 lastBlock, bytes32 root, Earned[] calldata earned) external;

    /// @notice Sets a task definition's rates, from the epoch after the next one on. Only the owner, within the
    ///         ceilings. Records the definition's cap on attesters, so call it again after a change of the cap.
    /// @param attention must be 0
    function setRates(uint16 taskDefinitionId, Rates calldata rates, uint16 attention) external;

    /// @notice All rates together pay at most this much gas for an operation, at its block's base fee. So operations
    ///         that exist only to earn rewards lose money. Operators apply the limit.
    function maxGasRewarded() external view returns (uint32);

    /// @notice Announces that governance takes ether out that nobody has earned. Only the owner. `withdraw` is possible
    ///         once everything that was earned before the announcement can have been certified, and for a week.
    function announceWithdrawal(uint256 amount) external;
    function withdraw(address payable to) external;

    /// @notice A task definition's rates in an epoch. They never change for the running epoch and the next one.
    /// @param seats the cap on attesters; where committees are drawn, each seat earns at least an equal part
    function ratesOf(uint16 taskDefinitionId, uint64 epoch)
        external
        view
        returns (Rates memory rates, uint16 attention, uint16 seats);
    function ceilings() external view returns (Rates memory);

    /// @notice The running epoch; the first one is 1.
    function currentEpoch() external view returns (uint64);

    /// @notice Unix second at which an epoch is over: the first one that does not belong to it.
    function epochEnd(uint64 epoch) external view returns (uint64);
    function epochSeconds() external view returns (uint32);

    /// @notice The last certified epoch, and its last block; 0 and the block of the deployment before the first one.
    /// @param inBlock the block with its EpochCertified event
    function lastCertified() external view returns (uint64 epoch, uint64 lastBlock, uint64 inBlock, bytes32 root);

    /// @notice Unix second at which a root was certified first; 0 if it never was.
    function certifiedAt(bytes32 root) external view returns (uint64);

    /// @notice The part of an account's earnings that was paid or has lapsed.
    function settledOf(address account) external view returns (uint256);

    /// @notice Ether that no certified earnings need.
    function free() external view returns (uint256);
    function claimableFor() external view returns (uint64);

    /// @notice The InternalTaskHandler of this chain.
    function handler() external view returns (address);

    /// @notice The AttestationCenter whose certificates are paid.
    function attestationCenter() external view returns (address);
}
