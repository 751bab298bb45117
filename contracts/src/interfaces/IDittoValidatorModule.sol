// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice An account's permission for the operators, under an identifier (the session key signs nothing).
/// @param validAfter unix seconds, inclusive
/// @param validUntil unix seconds, inclusive; 0 means no end
/// @param policyHash keccak256 of a policy published in the WorkflowRegistry, checked by operators
struct Session {
    address sessionKey;
    uint48 validAfter;
    uint48 validUntil;
    bytes32 policyHash;
}

/// @notice Limits an argument of a call: the 32-byte word `number` after the selector must be between two bounds;
///         equal bounds fix it.
struct ArgumentRule {
    uint16 number;
    uint256 least;
    uint256 most;
}

/// @notice Calls that a session may make. Arguments are numbered by their 32-byte word after the selector, from 0.
/// @param target the zero address stands for no call, but for the fee of the operation's gas
/// @param selector 0 for a call without data
/// @param maxValue most ether per call, in wei; or the highest fee, by the operation's gas limits and price
/// @param arguments all of these rules must match
/// @param recipients allowed values of argument `recipientArgument`; empty: any
/// @param budget the budget that the call takes from, counted from 1; 0: none
/// @param amountArgument the argument with the amount; 65,535 for the ether that the call sends
struct CallRule {
    address target;
    bytes4 selector;
    uint256 maxValue;
    ArgumentRule[] arguments;
    uint16 recipientArgument;
    address[] recipients;
    uint8 budget;
    uint16 amountArgument;
}

/// @notice Limits a session's spending of one asset, in its smallest unit.
/// @param maxPerDay per UTC day of the operation's validAfter; 0: unlimited
struct Budget {
    uint256 maxPerOperation;
    uint256 maxPerDay;
}

/// @notice Limits of a session that the module itself enforces.
struct Limits {
    CallRule[] rules;
    Budget[] budgets;
}

/// @title The validator module's interface for the hook and the operators.
interface IDittoValidatorModule {
    event SessionEnabled(address indexed account, address indexed sessionKey, Session session);
    event SessionRevoked(address indexed account, address indexed sessionKey);
    event SessionLimited(address indexed account, address indexed sessionKey, Limits limits);
    event LimitsRemoved(address indexed account, address indexed sessionKey);
    /// @notice From `from` on, another hook can approve operations. Account owners who reject that must revoke
    ///         their sessions before.
    event HookProposed(address indexed hook, uint256 from);
    event HookChanged(address indexed hook);
    /// @notice The first events that an operation leaves to its workflow's next run. It counts only if the operation
    ///         succeeds.
    /// @param cursor the bytes that follow the arguments of `execute` in the operation's callData
    event CursorRecorded(address indexed account, uint256 indexed sessionNonce, bytes cursor);

    error OnlyHook(address caller);
    error OnlySender(address caller, address sender);
    error AlreadyInstalled(address account);
    error NotInstalled(address account);
    error SessionKeyZero();
    error SessionWindowEmpty(uint48 validAfter, uint48 validUntil);
    error SessionUnknown(address account, address sessionKey);
    error SignatureLength(uint256 length);
    error TooManySessions(uint256 limit);
    error OccurrenceAlreadySpent(address account, uint256 sessionNonce);
    error LengthMismatch(uint256 accounts, uint256 nonces);
    error OnlyExecute(bytes4 selector);
    error ModeRefused(bytes32 mode);
    error CallsMalformed();
    /// @notice No session may call the account itself, its modules, this module, the hook or the EntryPoint.
    error TargetRefused(address target);
    error LimitsInvalid();
    error CallOutOfLimits(uint256 index, address target);
    error BudgetExceeded(uint256 budget, uint256 amount, uint256 limit);
    error FeeOutOfLimits(uint256 fee, uint256 limit);
    error WindowTooLong(uint256 validAfter, uint256 validUntil);
    error OnlyGovernance(address caller);
    error HookNotDue(address hook, uint256 from);
    error WrongHook(address hook);
    /// @notice The account has made another change since this call was prepared.
    error RevisionOutdated(address sessionKey, uint256 expected, uint256 current);
    error NetworkStarted();

    /// @notice Enables a session, or changes it. Its limits stay.
    function enableSession(Session calldata session) external;

    /// @notice Enables a session with limits that this module enforces, whatever operators approve.
    function enableSessionWithLimits(Session calldata session, Limits calldata limits) external;

    /// @notice Removes a session's limits. Nothing else does: they outlive a revocation.
    function removeLimits(address sessionKey) external;

    /// @notice Pauses or shortens an existing session. It never widens the validity, so it is safe at any time.
    /// @param notAfter 0 keeps the end
    function restrictSession(address sessionKey, uint48 notBefore, uint48 notAfter) external;

    /// @notice Resumes an existing session at a time, unless `revision` is outdated.
    function setSessionStart(address sessionKey, uint48 validAfter, uint256 revision) external;

    /// @notice Reverts unless `revision` is the caller's current one, and then raises it. A batch that begins with this call
    ///         executes at most once, and only on the state for which it was prepared.
    function advanceRevision(address sessionKey, uint256 revision) external;

    /// @notice A number that rises with every change of a session, and when the account revokes all.
    function revisionOf(address account, address sessionKey) external view returns (uint256);

    function revokeSession(address sessionKey) external;

    /// @notice Ends all sessions of the caller.
    function revokeAllSessions() external;

    /// @notice Unix second at which the account enabled the session for the first time since its last revocation; 0
    ///         when it has none. Earlier occurrences may have been executed through another module.
    function enabledAt(address account, address sessionKey) external view returns (uint256);

    /// @notice The limits of a session; without rules if it has none.
    function limitsOf(address account, address sessionKey) external view returns (Limits memory);

    /// @notice The amount taken from a session's budget (from 1) on the last day with an operation that could take from it.
    ///         Days since 1970, UTC.
    function spentOf(address account, address sessionKey, uint8 budget)
        external
        view
        returns (uint256 day, uint256 amount);

    /// @notice The DailyBudgets contract, which holds these amounts. Modules up to release 1.0.0-rc.3 lack this function.
    function dailyBudgets() external view returns (address);

    /// @notice The same contract if the session's calls take from a daily budget, and otherwise zero. An operation whose last
    ///         call is its `chargeBudgets(sessionNonce)` pays for its calls only if they succeed.
    function chargeTargetOf(address account, address sessionKey) external view returns (address);

    function sessionKeysOf(address account) external view returns (address[] memory);
    function sessionOf(address account, address sessionKey) external view returns (Session memory);

    /// @notice Approves consents (hashStruct(UserOpConsent)) for the rest of the transaction. Only the hook.
    function authorize(bytes32[] calldata consents) external;

    /// @notice Withdraws approvals. Only the hook.
    function clear(bytes32[] calldata consents) external;

    /// @notice Words of an account's bitmap of spent occurrences: bit `n & 255` of word `n >> 8` is occurrence `n`.
    /// @param first index of the first word
    /// @param count number of words
    function spentWords(address account, uint256 first, uint256 count) external view returns (uint256[] memory words);

    function isSpent(address account, uint256 sessionNonce) external view returns (bool);

    /// @notice The module of the network that this one succeeds; zero if none. `isSpent`, `spent` and `spentWords` include
    ///         its occurrences, so operators do not repeat them.
    function predecessor() external view returns (IDittoValidatorModule);

    /// @notice Names the predecessor. Only the AttestationCenter's owner, once, and before the first announcement.
    function setPredecessor(IDittoValidatorModule module) external;

    /// @notice Whether the module emits CursorRecorded. Those of earlier releases lack this function.
    function recordsCursors() external pure returns (bool);
    function spent(address[] calldata accounts, uint256[] calldata sessionNonces) external view returns (bool[] memory);
    function hook() external view returns (address);

    /// @notice The next hook, and the time from which it can take over; zeros when there is none, or when nobody applied it within a
    ///         week from then on.
    function nextHook() external view returns (address hook, uint256 from);

    /// @notice Proposes the hook of a later deployment. Only the owner of the current hook's AttestationCenter.
    ///         Zero withdraws a proposal.
    function proposeNextHook(address hook) external;

    /// @notice Replaces the hook by the proposed one, in the week after the notice period. Anybody.
    function applyNextHook() external;
}
