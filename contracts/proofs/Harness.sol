// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {IERC7579Execution, IERC7579Validator} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {USEROP_CONSENT_TYPEHASH} from "../src/TypeHashes.sol";
import {IDittoValidatorModule, Session} from "../src/interfaces/IDittoValidatorModule.sol";

interface IModule is IDittoValidatorModule, IERC7579Validator {}

interface Vm {
    function assume(bool condition) external;
    function getCode(string calldata path) external returns (bytes memory);
    function prank(address sender) external;
}

interface SymbolicVm {
    function createBool(string calldata name) external returns (bool);
    function createBytes(uint256 size, string calldata name) external returns (bytes memory);
    function enableSymbolicStorage(address target) external;
}

/// What a quorum signs for one operation.
struct Consent {
    bytes32 userOpHash;
    address account;
    address sessionKey;
    uint256 occurrence;
    uint48 validAfter;
    uint48 validUntil;
}

/// The module's answer to the EntryPoint.
/// @param returned false if it reverted
struct Validation {
    bool returned;
    bool valid;
    uint48 validAfter;
    uint48 validUntil;
}

/// Answers the module's one question to its hook.
/// @dev The proof's contract cannot be the hook: halmos drops the paths on which a called symbolic address equals it.
contract Hook {
    address public constant entryPoint = address(0xa003);
}

/// Deploys the module's bytecode, and calls it as its hook. So a proof can approve whatever a dishonest quorum could.
/// @dev scripts/prove.py describes how to write a proof.
abstract contract Harness {
    Vm internal constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    SymbolicVm internal constant svm = SymbolicVm(address(uint160(uint256(keccak256("svm cheat code")))));

    address internal constant ACCOUNT = address(0xa001);
    address internal constant SESSION_KEY = address(0xa002);
    uint48 internal constant NOON = 20_000 days + 12 hours;
    /// A panic code that Solidity does not use. scripts/prove.py has the same number.
    uint256 private constant REACHED = 0xff;

    Hook internal hook;
    IModule internal module;

    function setUp() public virtual {
        hook = new Hook();
        bytes memory creation = bytes.concat(vm.getCode("cache/proofs/module.json"), abi.encode(hook));
        address deployed;
        assembly ("memory-safe") {
            deployed := create(0, add(creation, 0x20), mload(creation))
        }
        module = IModule(deployed);
    }

    /// Ends a proof. Some input must get here with `condition` true, or the proof counts as vacuous.
    function reachable(bool condition) internal {
        if (!svm.createBool("witness") || !condition) return;
        bytes memory panic = abi.encodeWithSignature("Panic(uint256)", REACHED);
        assembly ("memory-safe") {
            revert(add(panic, 0x20), mload(panic))
        }
    }

    /// Installs the module with one session, which has no limits and no end.
    function install() internal {
        Session[] memory sessions = new Session[](1);
        sessions[0].sessionKey = SESSION_KEY;
        vm.prank(ACCOUNT);
        module.onInstall(abi.encode(sessions));
    }

    function succeeds(address sender, bytes memory data) internal returns (bool success) {
        vm.prank(sender);
        (success,) = address(module).call(data);
    }

    function consentFor(uint256 occurrence) internal pure returns (Consent memory) {
        return Consent(0, ACCOUNT, SESSION_KEY, occurrence, NOON, NOON + 1 minutes);
    }

    function hashesOf(Consent memory consent) internal view returns (bytes32[] memory hashes) {
        hashes = new bytes32[](1);
        hashes[0] = keccak256(abi.encode(USEROP_CONSENT_TYPEHASH, consent, block.chainid));
    }

    function approve(Consent memory consent) internal {
        assert(succeeds(address(hook), abi.encodeCall(module.authorize, (hashesOf(consent)))));
    }

    function noCall() internal pure returns (PackedUserOperation memory operation) {}

    function singleCall(address target, uint256 value, bytes memory data)
        internal
        pure
        returns (PackedUserOperation memory operation)
    {
        operation.callData = abi.encodeCall(IERC7579Execution.execute, (0, abi.encodePacked(target, value, data)));
    }

    function validate(Consent memory consent, PackedUserOperation memory operation)
        internal
        returns (Validation memory result)
    {
        operation.sender = consent.account;
        operation.signature =
            abi.encodePacked(consent.sessionKey, consent.occurrence, consent.validAfter, consent.validUntil);
        vm.prank(consent.account);
        try module.validateUserOp(operation, consent.userOpHash) returns (uint256 data) {
            // Only 1 is a refusal. Any other address would name a signature aggregator, which could accept.
            result = Validation(true, uint160(data) != 1, uint48(data >> 208), uint48(data >> 160));
        } catch {}
    }

    function approveAndValidate(Consent memory consent, PackedUserOperation memory operation)
        internal
        returns (Validation memory)
    {
        approve(consent);
        return validate(consent, operation);
    }
}
