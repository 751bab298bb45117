// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";

/// docs/protocol.md in Solidity, as simple as possible: no assembly, no shortcuts, and nothing from src. Fuzz tests
/// compare the contracts with it. Numbers in brackets are sections of that document.
library References {
    // ---------------------------------------------------------------- eligibility [11]

    /// The weight of a certificate's signers, in power or in seats.
    /// @param entitled how many of the signers have any weight
    struct Count {
        uint256 signed;
        uint256 total;
        uint256 entitled;
    }

    /// A certificate's signers under the rule of a task definition. Powers and jailed members are in the set's
    /// order.
    struct Election {
        uint256[] powers;
        bool[] jailed;
        uint256 minimum;
        uint256 seats;
        bytes32 seed;
        bytes signers;
    }

    /// [12] Bit `member` is bit `member % 8`, lowest first, of byte `member / 8`.
    function isSigner(bytes memory signers, uint256 member) internal pure returns (bool) {
        return uint8(signers[member / 8]) / 2 ** (member % 8) % 2 == 1;
    }

    function signerCount(bytes memory signers) internal pure returns (uint256 count) {
        for (uint256 i = 0; i < 8 * signers.length; ++i) {
            if (isSigner(signers, i)) ++count;
        }
    }

    function eligible(uint256[] memory powers, uint256 minimum) internal pure returns (uint256 count, uint256 power) {
        for (uint256 i = 0; i < powers.length; ++i) {
            if (powers[i] < minimum) continue;
            ++count;
            power += powers[i];
        }
    }

    function isDrawn(Election memory election) internal pure returns (bool) {
        (uint256 count,) = eligible(election.powers, election.minimum);
        return election.seats != 0 && count > election.seats;
    }

    function seedOf(bytes32 randomness, uint256 setId, uint256 slot, uint256 taskDefinitionId)
        internal
        pure
        returns (bytes32)
    {
        return keccak256(abi.encode(keccak256("DITTO-V01-COMMITTEE"), randomness, setId, slot, taskDefinitionId));
    }

    /// Returns the owner of each seat.
    function ownersOf(Election memory election) internal pure returns (uint256[] memory owners) {
        (, uint256 total) = eligible(election.powers, election.minimum);
        owners = new uint256[](election.seats);
        for (uint256 seat = 0; seat < owners.length; ++seat) {
            uint256 point = seat * total + uint256(keccak256(abi.encode(election.seed, seat))) % total;
            uint256 upTo = 0;
            for (uint256 member = 0; member < election.powers.length; ++member) {
                if (election.powers[member] < election.minimum) continue;
                upTo += election.seats * election.powers[member];
                if (point >= upTo) continue;
                owners[seat] = member;
                break;
            }
        }
    }

    /// Seats of the members in `among`.
    function countSeats(uint256[] memory owners, bytes memory signers, bool[] memory among)
        internal
        pure
        returns (Count memory count)
    {
        for (uint256 seat = 0; seat < owners.length; ++seat) {
            if (!among[owners[seat]]) continue;
            ++count.total;
            if (!isSigner(signers, owners[seat])) continue;
            ++count.signed;
            // Points ascend, so the seats of one owner are adjacent.
            if (seat == 0 || owners[seat - 1] != owners[seat]) ++count.entitled;
        }
    }

    /// Power of the eligible members in `among`.
    function countPower(uint256[] memory powers, uint256 minimum, bytes memory signers, bool[] memory among)
        internal
        pure
        returns (Count memory count)
    {
        for (uint256 member = 0; member < powers.length; ++member) {
            if (!among[member] || powers[member] < minimum) continue;
            count.total += powers[member];
            if (!isSigner(signers, member)) continue;
            count.signed += powers[member];
            ++count.entitled;
        }
    }

    /// The numbers that the contract compares with the fractions: jailed members do not count as signers, and
    /// reduce the total by at most a third.
    function countOf(Election memory election) internal pure returns (Count memory counted) {
        bool[] memory all = everybody(election.powers.length);
        Count memory ofJailed;
        if (isDrawn(election)) {
            uint256[] memory owners = ownersOf(election);
            counted = countSeats(owners, election.signers, all);
            ofJailed = countSeats(owners, election.signers, election.jailed);
        } else {
            counted = countPower(election.powers, election.minimum, election.signers, all);
            ofJailed = countPower(election.powers, election.minimum, election.signers, election.jailed);
        }
        counted.signed -= ofJailed.signed;
        counted.total -= 3 * ofJailed.total <= counted.total ? ofJailed.total : counted.total / 3;
    }

    function everybody(uint256 members) internal pure returns (bool[] memory all) {
        all = new bool[](members);
        for (uint256 i = 0; i < members; ++i) {
            all[i] = true;
        }
    }

    /// The default fractions.
    function isQuorum(Count memory counted, bool approvesAnything) internal pure returns (bool) {
        if (counted.signed == 0) return false;
        return approvesAnything ? 3 * counted.signed > 2 * counted.total : 3 * counted.signed >= counted.total;
    }

    // ---------------------------------------------------------------- signed content [5, 7, 8, 9]

    /// A proposed task, with its verdict in a vector.
    struct Task {
        bytes32 userOpHash;
        address smartAccount;
        bytes32 consent;
        bytes32 proof;
        uint8 verdict;
    }

    struct Verdicts {
        bytes32 batchHash;
        bytes32 approvedHash;
        bytes32 rejectedHash;
        uint256 approved;
        uint256 rejected;
    }

    /// The userOpHash of EntryPoint v0.7 (ERC-4337).
    function userOpHash(PackedUserOperation memory op, address entryPoint) internal view returns (bytes32) {
        bytes32 packed = keccak256(
            abi.encode(
                op.sender,
                op.nonce,
                keccak256(op.initCode),
                keccak256(op.callData),
                op.accountGasLimits,
                op.preVerificationGas,
                op.gasFees,
                keccak256(op.paymasterAndData)
            )
        );
        return keccak256(abi.encode(packed, entryPoint, block.chainid));
    }

    /// [5] signature: sessionKey (20) ‖ sessionNonce (32) ‖ validAfter (6) ‖ validUntil (6)
    function consentOf(PackedUserOperation memory op, bytes32 hash) internal view returns (bytes32) {
        bytes32 typehash = keccak256(
            "UserOpConsent(bytes32 userOpHash,address smartAccount,address sessionKey,uint256 sessionNonce,uint48 validAfter,uint48 validUntil,uint256 targetChainId)"
        );
        uint256 sessionKey = number(op.signature, 0, 20);
        uint256 sessionNonce = number(op.signature, 20, 32);
        uint256 validAfter = number(op.signature, 52, 6);
        uint256 validUntil = number(op.signature, 58, 6);
        return keccak256(
            abi.encode(typehash, hash, op.sender, sessionKey, sessionNonce, validAfter, validUntil, block.chainid)
        );
    }

    function rejectionOf(Task memory task) internal pure returns (bytes32) {
        bytes32 typehash = keccak256("UserOpRejection(bytes32 userOpHash,address smartAccount,uint8 reason)");
        return keccak256(abi.encode(typehash, task.userOpHash, task.smartAccount, task.verdict));
    }

    /// The gas for verification and call. A paymaster's two limits follow its address (ERC-4337).
    function executionGas(PackedUserOperation memory op) internal pure returns (uint256 gas_) {
        gas_ = uint256(op.accountGasLimits) / 2 ** 128 + uint256(op.accountGasLimits) % 2 ** 128;
        if (op.paymasterAndData.length >= 52) {
            gas_ += number(op.paymasterAndData, 20, 16) + number(op.paymasterAndData, 36, 16);
        }
    }

    function verdictsOf(Task[] memory tasks) internal pure returns (Verdicts memory verdicts) {
        bytes32[] memory pairs = new bytes32[](2 * tasks.length);
        (uint256 approvals, uint256 rejections) = (0, 0);
        for (uint256 i = 0; i < tasks.length; ++i) {
            (pairs[2 * i], pairs[2 * i + 1]) = (tasks[i].userOpHash, tasks[i].proof);
            if (tasks[i].verdict == 0) ++approvals;
            else if (tasks[i].verdict != 255) ++rejections;
        }
        bytes32[] memory approved = new bytes32[](approvals);
        bytes32[] memory rejected = new bytes32[](rejections);
        (approvals, rejections) = (0, 0);
        for (uint256 i = 0; i < tasks.length; ++i) {
            if (tasks[i].verdict == 0) {
                approved[approvals++] = tasks[i].consent;
                verdicts.approved += 2 ** i;
            } else if (tasks[i].verdict != 255) {
                rejected[rejections++] = rejectionOf(tasks[i]);
                verdicts.rejected += 2 ** i;
            }
        }
        verdicts.batchHash = keccak256(abi.encodePacked(pairs));
        verdicts.approvedHash = keccak256(abi.encodePacked(approved));
        verdicts.rejectedHash = keccak256(abi.encodePacked(rejected));
    }

    /// Returns the number in `size` bytes that start at `from`.
    function number(bytes memory data, uint256 from, uint256 size) internal pure returns (uint256 value) {
        for (uint256 i = from; i < from + size; ++i) {
            value = value * 256 + uint8(data[i]);
        }
    }
}
