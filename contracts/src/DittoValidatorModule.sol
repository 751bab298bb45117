// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {
    IERC7579Validator,
    MODULE_TYPE_VALIDATOR
} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {CallReader} from "./CallReader.sol";
import {CodeStore} from "./CodeStore.sol";
import {DailyBudgets} from "./DailyBudgets.sol";
import {HookPointer} from "./HookPointer.sol";
import {MODULE_ANSWER_GAS, isModule} from "./IsModule.sol";
import {SessionLimits} from "./SessionLimits.sol";
import {SpentOccurrences} from "./SpentOccurrences.sol";
import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";
import {IDittoHook} from "./interfaces/IDittoHook.sol";
import {IDittoValidatorModule, Session, Limits} from "./interfaces/IDittoValidatorModule.sol";
import {USEROP_CONSENT_TYPEHASH} from "./TypeHashes.sol";

/// The functions that identify a Safe.
interface ISafe {
    function masterCopy() external view returns (address);
    function isModuleEnabled(address module) external view returns (bool);
}

/// @title ERC-7579 validator: an operation is valid only while the operators' certificate for it is being executed.
/// @notice In one transaction, the hook approves consents in transient storage (EIP-1153), lets the EntryPoint
///         execute the operations, and withdraws the approvals. Nobody can execute an approved operation
///         separately, because there is no approval before or after.
/// @dev userOp.signature is abi.encodePacked(address sessionKey, uint256 sessionNonce, uint48 validAfter, uint48
///      validUntil), 64 bytes. userOp.nonce names this module where the account looks for it. For OpenZeppelin's
///      AccountERC7579 and Safe7579 it is <this module, 20 bytes> ‖ <lane, 4 bytes> ‖ <sequence, 8 bytes>, and for
///      Nexus <lane, 3 bytes> ‖ 0 ‖ <this module, 20 bytes> ‖ <sequence, 8 bytes>; the EntryPoint's 192-bit nonce key
///      is the first 24 bytes. The innermost key of every mapping is the account, so that storage is "associated" with
///      it (ERC-7562).
contract DittoValidatorModule is HookPointer, IERC7579Validator {
    using SpentOccurrences for SpentOccurrences.Set;

    /// @notice Most sessions of one account; limits the cost of uninstalling.
    uint256 public constant MAX_SESSIONS = 64;

    /// @dev ERC-4337: the authorizer field of validationData when the signature does not authorize the operation.
    uint256 private constant SIG_VALIDATION_FAILED = 1;
    bytes4 private constant ERC1271_INVALID = 0xffffffff;
    /// How long after midnight an operation of the previous day may still execute.
    uint256 private constant DAY_OVERRUN = 15 minutes;
    /// The bits of `enabled`, `limited` and `ofSafe` in a Grant's first slot.
    uint256 private constant ENABLED = 0xff << 96;
    uint256 private constant LIMITED = 0xff << 104;
    uint256 private constant OF_SAFE = 0xff << 160;
    /// The bits of `limited`, `revision` and `hasDailyBudget` there.
    uint256 private constant OUTLIVES_SESSION = 0xff << 104 | 0xffffffff << 168 | 0xff << 200;

    /// @param hasDailyBudget whether its limits let a call take from a daily budget
    struct Grant {
        uint48 validAfter;
        uint48 validUntil;
        bool enabled;
        bool limited;
        uint48 enabledAt;
        bool ofSafe;
        uint32 revision;
        bool hasDailyBudget;
        bytes32 policyHash;
    }

    /// @param revocations how often the account has ended all its sessions
    struct Installation {
        bool installed;
        uint32 revocations;
    }

    DailyBudgets private immutable _budgets = new DailyBudgets();

    mapping(address account => Installation) private _accounts;
    mapping(address sessionKey => mapping(address account => Grant)) private _grants;
    mapping(address account => address[]) private _sessionKeys;
    SpentOccurrences.Set private _spent;
    /// The contract whose code holds a session's limits: reading code is cheaper than storage, and ERC-7562 allows
    /// it in validation.
    mapping(address sessionKey => mapping(address account => address)) private _limits;
    /// @inheritdoc IDittoValidatorModule
    IDittoValidatorModule public predecessor;

    constructor(address hook_) HookPointer(hook_) {}

    // ---------------------------------------------------------------- approvals

    /// @inheritdoc IDittoValidatorModule
    /// @dev An approval's value contains the addresses that no operation may call: the hook (20 bytes), after the
    ///      EntryPoint's last 12 bytes. So validation knows both without reading storage of other contracts.
    function authorize(bytes32[] calldata consents) external onlyHook {
        bytes4 selector = IDittoHook.entryPoint.selector;
        assembly ("memory-safe") {
            mstore(0, selector)
            let told := staticcall(gas(), caller(), 0, 4, 0, 0x20)
            let value := or(caller(), mul(and(told, gt(returndatasize(), 0x1f)), shl(160, mload(0))))
            let end := add(consents.offset, shl(5, consents.length))
            for { let at := consents.offset } lt(at, end) { at := add(at, 0x20) } { tstore(calldataload(at), value) }
        }
    }

    /// @inheritdoc IDittoValidatorModule
    function clear(bytes32[] calldata consents) external onlyHook {
        assembly ("memory-safe") {
            let end := add(consents.offset, shl(5, consents.length))
            for { let ptr := consents.offset } lt(ptr, end) { ptr := add(ptr, 0x20) } { tstore(calldataload(ptr), 0) }
        }
    }

    // ---------------------------------------------------------------- validation

    /// @notice Validates an operation of the calling account (ERC-4337, called through the account).
    /// @dev Returns SIG_VALIDATION_FAILED only when there is no approval, as ERC-4337 requires for a signature that
    ///      does not match, so that gas estimation works without one. Everything else reverts with a named error.
    ///      The EntryPoint enforces the validity: the result is the intersection of the consent's and the
    ///      session's.
    /// @return validationData <validAfter, 6 bytes> ‖ <validUntil, 6 bytes> ‖ <0 or SIG_VALIDATION_FAILED, 20
    ///         bytes>
    function validateUserOp(PackedUserOperation calldata userOp, bytes32 userOpHash)
        external
        returns (uint256 validationData)
    {
        address sender = userOp.sender;
        if (msg.sender != sender) revert OnlySender(msg.sender, sender);
        (bytes calldata callData, bytes calldata data) = _bytesOf(userOp);
        require(data.length == 64, SignatureLength(data.length));

        address sessionKey;
        uint256 sessionNonce;
        uint256 window;
        assembly ("memory-safe") {
            sessionKey := shr(96, calldataload(data.offset))
            sessionNonce := calldataload(add(data.offset, 20))
            window := calldataload(add(data.offset, 32))
        }
        (uint256 validAfter, uint256 validUntil) = (uint48(window >> 48), uint48(window));

        Grant storage grant = _grants[sessionKey][msg.sender];
        uint256 packed; // the first slot of Grant, read once
        assembly ("memory-safe") {
            packed := sload(grant.slot)
        }
        if (packed & ENABLED == 0) revert SessionUnknown(msg.sender, sessionKey);

        uint256 approval = _approvalOf(userOpHash, sessionKey, sessionNonce, validAfter, validUntil);
        if (approval == 0) return SIG_VALIDATION_FAILED;
        if (packed & (LIMITED | OF_SAFE) == 0) {
            _checkTargets(callData, approval);
        } else {
            CallReader.Call[] memory calls = CallReader.read(callData);
            bool charges = _removeCharge(calls, sessionNonce);
            _checkTargets(calls, approval, packed & OF_SAFE != 0);
            if (packed & LIMITED != 0) {
                validUntil = _spend(sessionKey, sessionNonce, userOp, calls, charges, validAfter, validUntil);
            }
        }

        if (!_spent.add(msg.sender, sessionNonce)) revert OccurrenceAlreadySpent(msg.sender, sessionNonce);
        _recordCursor(callData, sessionNonce);

        if (uint96(packed) != 0) {
            (uint256 grantAfter, uint256 grantUntil) = (uint48(packed), uint48(packed >> 48));
            // 0 means no end, in sessions, consents and the EntryPoint alike.
            if (validUntil == 0 || (grantUntil != 0 && grantUntil < validUntil)) validUntil = grantUntil;
            if (grantAfter > validAfter) validAfter = grantAfter;
        }
        return (validAfter << 208) | (validUntil << 160);
    }

    /// Without the compiler's bounds checks: the caller validates its own operation, which the EntryPoint has hashed.
    function _bytesOf(PackedUserOperation calldata userOp)
        private
        pure
        returns (bytes calldata callData, bytes calldata signature)
    {
        assembly ("memory-safe") {
            let at := add(userOp, calldataload(add(userOp, 0x60)))
            callData.offset := add(at, 0x20)
            callData.length := calldataload(at)
            at := add(userOp, calldataload(add(userOp, 0x100)))
            signature.offset := add(at, 0x20)
            signature.length := calldataload(at)
        }
    }

    /// A log costs half as much as storage, and a cursor matters for no longer than the logs that it points to.
    function _recordCursor(bytes calldata callData, uint256 sessionNonce) private {
        bytes calldata cursor = CallReader.trailer(callData);
        if (cursor.length != 0) emit CursorRecorded(msg.sender, sessionNonce, cursor);
    }

    /// @inheritdoc IDittoValidatorModule
    function recordsCursors() external pure returns (bool) {
        return true;
    }

    /// The hook's approval of the caller's operation; 0 when there is none. Approvals are stored under
    /// hashStruct(UserOpConsent).
    function _approvalOf(
        bytes32 userOpHash,
        address sessionKey,
        uint256 sessionNonce,
        uint256 validAfter,
        uint256 validUntil
    ) private view returns (uint256 approval) {
        bytes32 typehash = USEROP_CONSENT_TYPEHASH;
        assembly ("memory-safe") {
            let buffer := mload(0x40)
            mstore(buffer, typehash)
            mstore(add(buffer, 0x20), userOpHash)
            mstore(add(buffer, 0x40), caller())
            mstore(add(buffer, 0x60), sessionKey)
            mstore(add(buffer, 0x80), sessionNonce)
            mstore(add(buffer, 0xa0), validAfter)
            mstore(add(buffer, 0xc0), validUntil)
            mstore(add(buffer, 0xe0), chainid())
            approval := tload(keccak256(buffer, 0x100))
        }
    }

    /// Reads only the targets, which costs less than reading the calls.
    function _checkTargets(bytes calldata callData, uint256 approval) private view {
        (bool single, address target) = CallReader.readSingle(callData);
        if (single) return _checkTarget(target, approval);
        uint256[] memory places = CallReader.readBatch(callData);
        address last;
        for (uint256 i = 0; i < places.length; ++i) {
            target = CallReader.targetAt(places[i]);
            if (target == last && i != 0) continue;
            _checkTarget(target, approval);
            last = target;
        }
    }

    function _checkTargets(CallReader.Call[] memory calls, uint256 approval, bool ofSafe) private view {
        address last;
        for (uint256 i = 0; i < calls.length; ++i) {
            address target = calls[i].target;
            if (target == last && i != 0) continue;
            _checkTarget(target, approval);
            if (ofSafe) _checkTargetOfSafe(target);
            last = target;
        }
    }

    /// Refuses targets that give full control of the account, beyond any policy: its modules, its deposit at the
    /// EntryPoint, and the account itself.
    function _checkTarget(address target, uint256 approval) private view {
        bool refused;
        assembly ("memory-safe") {
            // Accounts interpret the zero address as themselves.
            refused := or(iszero(target), or(eq(target, caller()), eq(target, address())))
            // The hook, and the EntryPoint by its last 12 bytes.
            refused := or(
                refused,
                or(iszero(shl(96, xor(target, approval))), iszero(shl(160, xor(target, shr(160, approval)))))
            )
        }
        if (refused) revert TargetRefused(target);
        if (isModule(target)) revert TargetRefused(target);
    }

    /// Whether the caller is a Safe: it answers isModuleEnabled, or it is Safe's proxy, which answers masterCopy
    /// while the account is being created.
    function _callerIsSafe() private view returns (bool is_) {
        (is_,) = _ask(msg.sender, ISafe.isModuleEnabled.selector, address(this));
        if (!is_) (is_,) = _ask(msg.sender, ISafe.masterCopy.selector, address(0));
    }

    /// A Safe's own modules control it, too. One of them is the adapter that makes it an ERC-7579 account, which
    /// trusts the sender that the Safe reports.
    function _checkTargetOfSafe(address target) private view {
        (bool told, uint256 answer) = _ask(msg.sender, ISafe.isModuleEnabled.selector, target);
        if (!told || answer != 0) revert TargetRefused(target);
    }

    function _ask(address asked, bytes4 question, address about) private view returns (bool told, uint256 answer) {
        assembly ("memory-safe") {
            mstore(0, question)
            mstore(0x04, about)
            told := staticcall(MODULE_ANSWER_GAS, asked, 0, 0x24, 0, 0x20)
            told := and(told, gt(returndatasize(), 0x1f))
            answer := mload(0)
        }
    }

    /// Checks the calls and the fee against the session's limits, and claims their amounts from its daily budgets. If the
    /// operation `charges` them itself, the calls' amounts are only reserved for that. The fee is always charged here.
    /// @dev The day is that of validAfter, because ERC-7562 forbids TIMESTAMP here. The quorum chooses that
    ///      time, so the operation expires with the day that it is charged to.
    /// @return until validUntil, cut to that day
    function _spend(
        address sessionKey,
        uint256 sessionNonce,
        PackedUserOperation calldata userOp,
        CallReader.Call[] memory calls,
        bool charges,
        uint256 validAfter,
        uint256 validUntil
    ) private returns (uint256 until) {
        until = validUntil;
        Limits memory limits = abi.decode(_limits[sessionKey][msg.sender].code, (Limits));
        uint256[] memory amounts = SessionLimits.amountsOf(limits, calls);
        (uint256 feeBudget, uint256 fee) = SessionLimits.addFee(limits, userOp, amounts);
        for (uint256 i = 0; i < amounts.length; ++i) {
            (uint256 amount, uint256 most) = (amounts[i], limits.budgets[i].maxPerDay);
            if (most == 0 || amount == 0) continue;
            require(validUntil != 0 && validUntil <= validAfter + 1 days, WindowTooLong(validAfter, validUntil));
            uint256 budget = i + 1;
            uint256 ofCalls = budget == feeBudget ? amount - fee : amount;
            DailyBudgets.Claim memory claim =
                DailyBudgets.Claim(_budgetId(sessionKey, budget), validAfter / 1 days, amount, charges ? ofCalls : 0, most);
            uint256 dayEnd = (_budgets.claim(msg.sender, sessionNonce, claim) + 1) * 1 days + DAY_OVERRUN;
            if (dayEnd < until) until = dayEnd;
        }
    }

    /// Removes the last call if it follows others, and charges this operation's budgets. That call needs no rule.
    /// @dev An account executes all calls or none, because CallReader accepts no other mode.
    function _removeCharge(CallReader.Call[] memory calls, uint256 sessionNonce) private view returns (bool charges) {
        if (calls.length < 2) return false;
        CallReader.Call memory last = calls[calls.length - 1];
        if (last.target != address(_budgets) || last.value != 0 || last.length != 36) return false;
        (uint256 at, bytes4 selector) = (last.at, DailyBudgets.chargeBudgets.selector);
        assembly ("memory-safe") {
            charges := and(iszero(shr(224, xor(calldataload(at), selector))), eq(calldataload(add(at, 4)), sessionNonce))
            mstore(calls, sub(mload(calls), charges))
        }
    }

    function _budgetId(address sessionKey, uint256 budget) private pure returns (bytes32) {
        return bytes32(uint256(uint160(sessionKey)) << 8 | budget);
    }

    /// @notice Operators sign operations, never messages: ERC-1271 is refused.
    function isValidSignatureWithSender(address, bytes32, bytes calldata) external pure returns (bytes4) {
        return ERC1271_INVALID;
    }

    /// @inheritdoc IDittoValidatorModule
    function isSpent(address account, uint256 sessionNonce) public view returns (bool) {
        return _spent.contains(account, sessionNonce)
            || (address(predecessor) != address(0) && predecessor.isSpent(account, sessionNonce));
    }

    /// @inheritdoc IDittoValidatorModule
    function spent(address[] calldata accounts, uint256[] calldata sessionNonces)
        external
        view
        returns (bool[] memory answers)
    {
        require(accounts.length == sessionNonces.length, LengthMismatch(accounts.length, sessionNonces.length));
        answers = new bool[](accounts.length);
        for (uint256 i = 0; i < accounts.length; ++i) {
            answers[i] = isSpent(accounts[i], sessionNonces[i]);
        }
    }

    /// @inheritdoc IDittoValidatorModule
    function spentWords(address account, uint256 first, uint256 count) external view returns (uint256[] memory words) {
        words = _spent.words(account, first, count);
        if (address(predecessor) == address(0)) return words;
        uint256[] memory earlier = predecessor.spentWords(account, first, count);
        for (uint256 i = 0; i < count; ++i) {
            words[i] |= earlier[i];
        }
    }

    /// @inheritdoc IDittoValidatorModule
    function setPredecessor(IDittoValidatorModule module) external onlyGovernance {
        require(address(predecessor) == address(0) && IAttestationCenter(_center()).announcedAt() == 0, NetworkStarted());
        predecessor = module;
    }

    // ---------------------------------------------------------------- sessions

    /// @inheritdoc IDittoValidatorModule
    function enableSession(Session calldata session) external {
        require(isInitialized(msg.sender), NotInstalled(msg.sender));
        _enable(session);
    }

    /// @inheritdoc IDittoValidatorModule
    function enableSessionWithLimits(Session calldata session, Limits calldata limits) external {
        require(isInitialized(msg.sender), NotInstalled(msg.sender));
        SessionLimits.check(limits);
        _enable(session);
        Grant storage grant = _grants[session.sessionKey][msg.sender];
        (grant.limited, grant.hasDailyBudget) = (true, SessionLimits.hasDailyBudget(limits));
        bytes memory encoded = abi.encode(limits);
        // The encoding begins with a zero byte, and so does all stored code. So the code is the encoding.
        _limits[session.sessionKey][msg.sender] = CodeStore.write(encoded, 1, encoded.length - 1);
        if (address(predecessor) != address(0)) _inheritSpending(session.sessionKey, limits.budgets.length);
        emit SessionLimited(msg.sender, session.sessionKey, limits);
    }

    /// So that moving here does not renew the day's budgets.
    function _inheritSpending(address sessionKey, uint256 budgets) private {
        for (uint8 budget = 1; budget <= budgets; ++budget) {
            try predecessor.spentOf(msg.sender, sessionKey, budget) returns (uint256 day, uint256 amount) {
                _budgets.inherit(msg.sender, _budgetId(sessionKey, budget), day, amount);
            } catch {
                // The first module has no budgets, and lacks the function.
                return;
            }
        }
    }

    /// @inheritdoc IDittoValidatorModule
    function removeLimits(address sessionKey) external {
        Grant storage grant = _grants[sessionKey][msg.sender];
        (grant.limited, grant.hasDailyBudget) = (false, false);
        _revise(grant);
        emit LimitsRemoved(msg.sender, sessionKey);
    }

    /// @inheritdoc IDittoValidatorModule
    function restrictSession(address sessionKey, uint48 notBefore, uint48 notAfter) external {
        Grant storage grant = _known(msg.sender, sessionKey);
        if (notBefore > grant.validAfter) grant.validAfter = notBefore;
        if (notAfter != 0 && (grant.validUntil == 0 || notAfter < grant.validUntil)) grant.validUntil = notAfter;
        _changed(sessionKey, grant);
    }

    /// @inheritdoc IDittoValidatorModule
    function setSessionStart(address sessionKey, uint48 validAfter, uint256 revision) external {
        Grant storage grant = _known(msg.sender, sessionKey);
        advanceRevision(sessionKey, revision);
        grant.validAfter = validAfter;
        _changed(sessionKey, grant);
    }

    /// @inheritdoc IDittoValidatorModule
    function advanceRevision(address sessionKey, uint256 revision) public {
        uint256 current = revisionOf(msg.sender, sessionKey);
        require(revision == current, RevisionOutdated(sessionKey, revision, current));
        _revise(_grants[sessionKey][msg.sender]);
    }

    /// @inheritdoc IDittoValidatorModule
    function revisionOf(address account, address sessionKey) public view returns (uint256) {
        return uint256(_grants[sessionKey][account].revision) + _accounts[account].revocations;
    }

    /// @inheritdoc IDittoValidatorModule
    function enabledAt(address account, address sessionKey) external view returns (uint256) {
        return _grants[sessionKey][account].enabledAt;
    }

    /// @inheritdoc IDittoValidatorModule
    function limitsOf(address account, address sessionKey) external view returns (Limits memory limits) {
        if (!_grants[sessionKey][account].limited) return limits;
        return abi.decode(_limits[sessionKey][account].code, (Limits));
    }

    /// @inheritdoc IDittoValidatorModule
    function spentOf(address account, address sessionKey, uint8 budget)
        external
        view
        returns (uint256 day, uint256 amount)
    {
        return _budgets.spentOf(account, _budgetId(sessionKey, budget));
    }

    /// @inheritdoc IDittoValidatorModule
    function dailyBudgets() external view returns (address) {
        return address(_budgets);
    }

    /// @inheritdoc IDittoValidatorModule
    function chargeTargetOf(address account, address sessionKey) external view returns (address) {
        return _grants[sessionKey][account].hasDailyBudget ? address(_budgets) : address(0);
    }

    /// @inheritdoc IDittoValidatorModule
    function revokeAllSessions() public {
        address[] storage keys = _sessionKeys[msg.sender];
        for (uint256 i = keys.length; i > 0; --i) {
            _revoke(keys[i - 1]);
            keys.pop();
        }
        ++_accounts[msg.sender].revocations;
    }

    /// @inheritdoc IDittoValidatorModule
    function revokeSession(address sessionKey) external {
        _revoke(sessionKey);
        address[] storage keys = _sessionKeys[msg.sender];
        uint256 last = keys.length - 1;
        for (uint256 i = 0; i < last; ++i) {
            if (keys[i] == sessionKey) {
                keys[i] = keys[last];
                break;
            }
        }
        keys.pop();
    }

    function _revoke(address sessionKey) private {
        Grant storage grant = _known(msg.sender, sessionKey);
        assembly ("memory-safe") {
            sstore(grant.slot, and(sload(grant.slot), OUTLIVES_SESSION))
        }
        delete grant.policyHash;
        _revise(grant);
        emit SessionRevoked(msg.sender, sessionKey);
    }

    /// @inheritdoc IDittoValidatorModule
    function sessionOf(address account, address sessionKey) external view returns (Session memory session) {
        Grant storage grant = _known(account, sessionKey);
        return Session(sessionKey, grant.validAfter, grant.validUntil, grant.policyHash);
    }

    /// @inheritdoc IDittoValidatorModule
    function sessionKeysOf(address account) external view returns (address[] memory) {
        return _sessionKeys[account];
    }

    function _enable(Session memory session) private {
        require(session.sessionKey != address(0), SessionKeyZero());
        require(
            session.validUntil == 0 || session.validAfter <= session.validUntil,
            SessionWindowEmpty(session.validAfter, session.validUntil)
        );
        Grant storage grant = _grants[session.sessionKey][msg.sender];
        if (!grant.enabled) {
            require(_sessionKeys[msg.sender].length < MAX_SESSIONS, TooManySessions(MAX_SESSIONS));
            _sessionKeys[msg.sender].push(session.sessionKey);
            grant.enabledAt = uint48(block.timestamp);
            grant.ofSafe = _callerIsSafe();
        }
        (grant.validAfter, grant.validUntil, grant.enabled) = (session.validAfter, session.validUntil, true);
        grant.policyHash = session.policyHash;
        _changed(session.sessionKey, grant);
    }

    function _changed(address sessionKey, Grant storage grant) private {
        _revise(grant);
        emit SessionEnabled(msg.sender, sessionKey, Session(sessionKey, grant.validAfter, grant.validUntil, grant.policyHash));
    }

    function _revise(Grant storage grant) private {
        // Each step costs the account a call.
        unchecked {
            ++grant.revision;
        }
    }

    function _known(address account, address sessionKey) private view returns (Grant storage grant) {
        grant = _grants[sessionKey][account];
        require(grant.enabled, SessionUnknown(account, sessionKey));
    }

    // ---------------------------------------------------------------- ERC-7579

    /// @param data empty, or abi.encode(Session[])
    function onInstall(bytes calldata data) external {
        require(!isInitialized(msg.sender), AlreadyInstalled(msg.sender));
        _accounts[msg.sender].installed = true;
        if (data.length == 0) return;
        Session[] memory sessions = abi.decode(data, (Session[]));
        for (uint256 i = 0; i < sessions.length; ++i) {
            _enable(sessions[i]);
        }
    }

    /// @notice Ends every session of the caller. Spent occurrences stay spent, so that a new installation replays
    ///         nothing.
    function onUninstall(bytes calldata) external {
        require(isInitialized(msg.sender), NotInstalled(msg.sender));
        revokeAllSessions();
        _accounts[msg.sender].installed = false;
    }

    function isModuleType(uint256 moduleTypeId) external pure returns (bool) {
        return moduleTypeId == MODULE_TYPE_VALIDATOR;
    }

    function isInitialized(address account) public view returns (bool) {
        return _accounts[account].installed;
    }
}
