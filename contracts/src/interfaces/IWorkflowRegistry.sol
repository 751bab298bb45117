// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @notice When a workflow is due. Triggers of a workflow are combined with AND.
/// @param kind 0 interval: data = abi.encode(uint64 everySlots, uint64 phase), everySlots > 0, phase < everySlots;
///             1 cron: data = UTF-8 schedule of five fields, in UTC unless `@` and a time zone follow;
///             2 event: data = abi.encode(EventTrigger);
///             3 condition: data = abi.encode(ConditionTrigger);
///             4 limit: data = abi.encode(LimitTrigger); it never fires by itself
struct Trigger {
    uint8 kind;
    bytes data;
}

/// @notice Fires when a contract emitted a log.
/// @param chainId EIP-155 id of the chain, one that the network's operators read
/// @param emitter the emitting contract
/// @param signature topic 0: keccak256 of the event's canonical signature
/// @param topics the accepted values of topics 1 to 3; an empty list accepts any
struct EventTrigger {
    uint64 chainId;
    address emitter;
    bytes32 signature;
    bytes32[][] topics;
}

/// @notice Fires when the result of a view function satisfies a comparison.
/// @param chainId EIP-155 id of the chain, one that the network's operators read
/// @param target the called contract
/// @param data call data
/// @param position index of the returned head word to compare, from 0
/// @param result how to interpret that word: 0 unsigned, 1 signed, 2 as the offset of bytes or a string
/// @param comparison 0 equal, 1 greater than, 2 less than, 3 greater or equal, 4 less or equal, 5 not equal, 6 one of
/// @param operands the values to compare with: one, or several for 6; 32 bytes each, for result 2 any bytes
struct ConditionTrigger {
    uint64 chainId;
    address target;
    bytes data;
    uint8 position;
    uint8 result;
    uint8 comparison;
    bytes[] operands;
}

/// @notice Limits how often a workflow executes. Zero: unlimited; at least one field is set.
/// @param count executions in total
/// @param interval seconds between the slots of two executions
struct LimitTrigger {
    uint64 count;
    uint64 interval;
}

/// @notice A published workflow.
/// @param account the publisher, and the smart account for which the workflow acts
/// @param codeHash keccak256 of the published TypeScript
/// @param sessionKey identifier of the account's session in the DittoValidatorModule
/// @param triggers 1 to 8 triggers
/// @param args UTF-8 JSON handed to the run, at most 8 KB
/// @param validAfter unix seconds, inclusive
/// @param validUntil unix seconds, inclusive; 0 means no end
struct Workflow {
    address account;
    bytes32 codeHash;
    address sessionKey;
    Trigger[] triggers;
    bytes args;
    uint48 validAfter;
    uint48 validUntil;
}

/// @notice A call that a session may make. `maxValue` in wei.
struct Rule {
    address target;
    bytes4 selector;
    uint256 maxValue;
}

/// @notice The permissions of a session: published as abi.encode(Policy), enforced by operators; the session
///         contains its hash.
/// @param maxValuePerOp wei over all calls of one operation
/// @param maxCallGas upper limit of the operation's callGasLimit
/// @param maxFeePerGas upper limit of the operation's maxFeePerGas, wei
struct Policy {
    Rule[] rules;
    uint256 maxValuePerOp;
    uint128 maxCallGas;
    uint128 maxFeePerGas;
}

/// @title Published code, policies and workflows of a target chain.
interface IWorkflowRegistry {
    event CodePublished(bytes32 indexed codeHash, uint256 size);
    event PolicyPublished(bytes32 indexed policyHash, uint256 size);
    event WorkflowPublished(uint64 indexed id, address indexed account, bytes32 indexed codeHash, Workflow workflow);
    event WorkflowCancelled(uint64 indexed id);
    event StateSaved(address indexed account, address indexed sessionKey, bytes state);

    error EmptyContent();
    error ContentTooLarge(uint256 size, uint256 limit);
    error UnknownContent(bytes32 contentHash);
    error PolicyMalformed();
    error UnknownWorkflow(uint64 id);
    error OnlyAccount(address account, address caller);
    error AlreadyCancelled(uint64 id);
    error SessionKeyZero();
    error TriggerCount(uint256 count, uint256 limit);
    error TriggerKindUnknown(uint256 index, uint8 kind);
    error TriggerMalformed(uint256 index);
    error ArgsTooLarge(uint256 size, uint256 limit);
    error StateTooLarge(uint256 size, uint256 limit);
    error WindowEmpty(uint48 validAfter, uint48 validUntil);

    /// @notice Stores code on chain. Publishing the same bytes again changes nothing.
    function publishCode(bytes calldata code) external returns (bytes32 codeHash);

    /// @notice The bytes behind a code hash.
    function codeOf(bytes32 codeHash) external view returns (bytes memory);

    /// @notice Stores a session policy, abi.encode(Policy). Publishing the same bytes again changes nothing.
    function publishPolicy(bytes calldata policy) external returns (bytes32 policyHash);

    /// @notice The bytes behind a policy hash.
    function policyOf(bytes32 policyHash) external view returns (bytes memory);

    /// @notice Decodes a policy; makes its format part of the ABI. Reverts when malformed.
    function decodePolicy(bytes calldata policy) external pure returns (Policy memory);

    /// @notice Decodes an event trigger; makes its format part of the ABI. Reverts when malformed.
    function decodeEventTrigger(bytes calldata data) external pure returns (EventTrigger memory);

    /// @notice Decodes a condition trigger; makes its format part of the ABI. Reverts when malformed.
    function decodeConditionTrigger(bytes calldata data) external pure returns (ConditionTrigger memory);

    /// @notice Decodes a limit; makes its format part of the ABI. Reverts when malformed.
    function decodeLimitTrigger(bytes calldata data) external pure returns (LimitTrigger memory);

    /// @notice Publishes a workflow of the calling account.
    /// @return id numbered from 1
    function publish(Workflow calldata workflow) external returns (uint64 id);

    /// @notice Cancels a workflow of the calling account permanently.
    function cancel(uint64 id) external;

    function workflowOf(uint64 id) external view returns (Workflow memory);

    /// @notice Number of workflows ever published; ids are 1..count.
    function count() external view returns (uint64);

    /// @notice Whether it is published, not cancelled, and valid at this block.
    function isActive(uint64 id) external view returns (bool);

    /// @notice Whether its account cancelled it.
    function isCancelled(uint64 id) external view returns (bool);

    /// @notice Stores the value that later runs of the calling account's session read. Empty bytes clear it.
    function saveState(address sessionKey, bytes calldata state) external;

    /// @notice The last saved state; empty if there is none.
    function stateOf(address account, address sessionKey) external view returns (bytes memory);
}
