// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {
    IEntryPoint,
    IEntryPointNonces,
    IEntryPointStake,
    PackedUserOperation
} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {IERC7579AccountConfig} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {IDittoHook} from "../interfaces/IDittoHook.sol";
import {IDittoValidatorModule, Session} from "../interfaces/IDittoValidatorModule.sol";
import {Trial, Tried} from "./Trial.sol";

/// @title Executes each operation as if it were certified alone, for simulations only.
/// @notice eth_call's state override places it at the DittoHook's address, so that the module accepts its
///         approvals.
/// @dev No storage, no immutables: the deployed bytecode works at any address.
contract DryRun {
    /// @param consent hashStruct(UserOpConsent) of the operation
    struct Certified {
        PackedUserOperation op;
        bytes32 consent;
    }

    /// The prefixes of `accountId` in Nexus and Kernel 3.
    bytes15 private constant NEXUS = "biconomy.nexus.";
    bytes15 private constant KERNEL = "kernel.advanced";
    /// Gas for that answer. A proxy's takes about 10,000.
    uint256 private constant ACCOUNT_ANSWER_GAS = 50_000;

    /// @notice Identifies the state from which an operation is built.
    /// @param nonceKey <validator module, 20 bytes> ‖ <lane, 4 bytes>
    struct Question {
        address account;
        address sessionKey;
        uint192 nonceKey;
    }

    /// @param known whether the account has the session
    /// @param chargeTarget the contract at which its operations charge their daily budgets; zero: validation charges them
    struct Standing {
        bool known;
        Session session;
        uint256 nonce;
        address chargeTarget;
    }

    /// The funds that an account can prepay an operation with.
    /// @param deposit its deposit at the EntryPoint
    /// @param balance its own ether, from which the EntryPoint takes any shortfall of the deposit
    struct Funds {
        uint256 deposit;
        uint256 balance;
    }

    /// @return held one entry per account, in the same order
    function funds(address entryPoint, address[] calldata accounts) external view returns (Funds[] memory held) {
        held = new Funds[](accounts.length);
        for (uint256 i = 0; i < accounts.length; ++i) {
            held[i] = Funds(IEntryPointStake(entryPoint).balanceOf(accounts[i]), accounts[i].balance);
        }
    }

    function standing(address entryPoint, address module, Question[] calldata questions)
        external
        view
        returns (Standing[] memory standings)
    {
        standings = new Standing[](questions.length);
        for (uint256 i = 0; i < questions.length; ++i) {
            Question calldata one = questions[i];
            uint192 key = _keyOf(one.account, one.nonceKey);
            standings[i].nonce = IEntryPointNonces(entryPoint).getNonce(one.account, key);
            try IDittoValidatorModule(module).sessionOf(one.account, one.sessionKey) returns (Session memory session) {
                (standings[i].known, standings[i].session) = (true, session);
            } catch {}
            // Modules up to release 1.0.0-rc.3 lack the function.
            try IDittoValidatorModule(module).chargeTargetOf(one.account, one.sessionKey) returns (address target) {
                standings[i].chargeTarget = target;
            } catch {}
        }
    }

    /// @dev Nexus has 3 bytes of the lane, the mode 0 and the validator. Kernel has the mode 0, the type 1, the
    ///      validator and 2 bytes of the lane.
    function _keyOf(address account, uint192 key) private view returns (uint192) {
        bytes15 maker = _makerOf(account);
        if (maker == NEXUS) return (key & 0xffffff) << 168 | key >> 32;
        if (maker == KERNEL) return uint192(1) << 176 | (key >> 32) << 16 | (key & 0xffff);
        return key;
    }

    function _makerOf(address account) private view returns (bytes15 prefix) {
        bytes4 selector = IERC7579AccountConfig.accountId.selector;
        assembly ("memory-safe") {
            // The answer's offset, length and text, of which 15 bytes count.
            let answer := mload(0x40)
            mstore(answer, selector)
            let told := staticcall(ACCOUNT_ANSWER_GAS, account, answer, 4, answer, 0x60)
            if and(and(told, gt(returndatasize(), 0x5f)), eq(mload(answer), 0x20)) {
                prefix := shl(136, shr(136, mload(add(answer, 0x40))))
            }
        }
    }

    /// @return tried the results of the first operations, as many as the gas allowed: whether handleOps succeeded
    ///         (UserOperationEvent shows whether the execution did), and its gas
    function dryRun(address entryPoint, address module, Certified[] calldata operations, address payable beneficiary)
        external
        returns (Tried[] memory tried)
    {
        tried = new Tried[](operations.length);
        uint256 done;
        for (; done < operations.length; ++done) {
            uint256 limit = _gas(operations[done].op);
            if (gasleft() < limit + limit / 30 + 100_000) break;
            try this.execute(entryPoint, module, operations[done], beneficiary, limit) {}
            catch (bytes memory answer) {
                tried[done] = Trial.read(answer);
            }
        }
        assembly ("memory-safe") {
            mstore(tried, done)
        }
    }

    /// @dev The module asks its hook, which this contract replaces, for the EntryPoint during an approval. A
    ///      fallback answers, because parameters here already use the function's name.
    fallback(bytes calldata) external returns (bytes memory) {
        uint256 at;
        assembly ("memory-safe") {
            at := tload(0)
        }
        require(msg.sig == IDittoHook.entryPoint.selector && at != 0);
        return abi.encode(at);
    }

    /// @notice Executes one operation, and always reverts with its result.
    function execute(
        address entryPoint,
        address module,
        Certified calldata certified,
        address payable beneficiary,
        uint256 gasGiven
    ) external {
        assembly ("memory-safe") {
            tstore(0, entryPoint)
        }
        bytes32[] memory consents = new bytes32[](1);
        consents[0] = certified.consent;
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = certified.op;
        IDittoValidatorModule(module).authorize(consents);

        bytes memory data = abi.encodeCall(IEntryPoint.handleOps, (ops, beneficiary));
        bool ok;
        uint256 before = gasleft();
        assembly ("memory-safe") {
            ok := call(gasGiven, entryPoint, 0, add(data, 0x20), mload(data), 0, 0)
        }
        Trial.end(ok, before - gasleft());
    }

    /// @dev Gas for handleOps with an operation: its limits and its paymaster's, the part that nested calls withhold
    ///      (EIP-150), and the EntryPoint's own work.
    function _gas(PackedUserOperation calldata op) private pure returns (uint256) {
        uint256 limits = uint128(uint256(op.accountGasLimits)) + (uint256(op.accountGasLimits) >> 128);
        bytes calldata paymaster = op.paymasterAndData;
        if (paymaster.length >= 52) {
            limits += uint256(uint128(bytes16(paymaster[20:36]))) + uint128(bytes16(paymaster[36:52]));
        }
        return limits + limits / 15 + 150_000 + 32 * (op.callData.length + paymaster.length);
    }
}
