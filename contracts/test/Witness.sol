// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import "./Network.sol";

/// Sends transactions and detects forbidden effects by the EntryPoint's events, the counter's events, and the
/// balances.
abstract contract Witness is Network {
    bytes32 constant EXECUTED = keccak256("UserOperationEvent(bytes32,address,address,uint256,bool,uint256,uint256)");
    bytes32 constant RECORDED = keccak256("Recorded(address,uint256,uint256)");

    /// Operations that executed.
    uint256 executed;
    /// Operations that executed although no quorum certified them in their transaction.
    uint256 uncertified;
    /// Occurrences that executed more than once.
    uint256 repeated;
    /// Approvals that still existed, or still worked, after the handover.
    uint256 outlived;
    /// Accounts whose funds changed by more than the cost of their own operations.
    uint256 unexplained;
    /// The total that accounts paid, and that submitters received.
    uint256 paid;
    uint256 received;

    /// @param certified hashes of the operations that may execute in it, each once
    /// @return ok whether it succeeded
    /// @return count operations that executed
    function transact(
        address from,
        address beneficiary,
        uint256 gas_,
        address to,
        bytes memory data,
        bytes32[] memory certified
    ) internal returns (bool ok, uint256 count) {
        uint256[] memory funds = fundsOfAll();
        uint256 had = beneficiary.balance;
        vm.recordLogs();
        vm.prank(from);
        (ok,) = to.call{gas: gas_}(data);
        Vm.Log[] memory logs = vm.getRecordedLogs();
        for (uint256 i = 0; i < logs.length; ++i) {
            if (logs[i].emitter == address(counter) && logs[i].topics[0] == RECORDED) {
                if (abi.decode(logs[i].data, (uint256)) != 1) ++repeated;
            }
            if (logs[i].emitter != ENTRY_POINT || logs[i].topics[0] != EXECUTED || wasUndone(logs, i)) continue;
            ++count;
            if (!take(certified, logs[i].topics[1])) ++uncertified;
            (,, uint256 cost,) = abi.decode(logs[i].data, (uint256, bool, uint256, uint256));
            charge(funds, address(uint160(uint256(logs[i].topics[2]))), cost);
        }
        uint256[] memory left = fundsOfAll();
        for (uint256 i = 0; i < left.length; ++i) {
            if (left[i] != funds[i]) ++unexplained;
        }
        executed += count;
        received += beneficiary.balance - had;
    }

    /// forge also records the logs of a handleOps that later reverted. Such an operation kept its nonce, or ran again.
    function wasUndone(Vm.Log[] memory logs, uint256 i) private view returns (bool) {
        for (uint256 j = i + 1; j < logs.length; ++j) {
            if (logs[j].topics[0] == EXECUTED && logs[j].topics[1] == logs[i].topics[1]) return true;
        }
        uint256 nonce = abi.decode(logs[i].data, (uint256));
        address sender = address(uint160(uint256(logs[i].topics[2])));
        return IEntryPointNonces(ENTRY_POINT).getNonce(sender, uint192(nonce >> 64)) <= nonce;
    }

    /// Whether the list contains the hash. Removes it from the list.
    function take(bytes32[] memory list, bytes32 hash) private pure returns (bool) {
        for (uint256 i = 0; i < list.length; ++i) {
            if (list[i] != hash) continue;
            list[i] = 0;
            return true;
        }
        return false;
    }

    function charge(uint256[] memory funds, address account, uint256 cost) private {
        for (uint256 i = 0; i < accounts.length; ++i) {
            if (accounts[i] == account) funds[i] -= cost;
        }
        paid += cost;
    }

    /// The sum of deposit and ether of each account.
    function fundsOfAll() private view returns (uint256[] memory funds) {
        funds = new uint256[](accounts.length);
        for (uint256 i = 0; i < funds.length; ++i) {
            funds[i] = IEntryPointDeposits(ENTRY_POINT).balanceOf(accounts[i]) + accounts[i].balance;
        }
    }
}

/// An aggregator that tries to use the approvals again in the transaction of its submission.
contract Follower {
    address constant ENTRY_POINT = 0x0000000071727De22E5E9d8BAf0edAc6f37da032;

    /// Whether the submission succeeded.
    bool public went;
    /// Approvals that remained or let an operation execute.
    uint256 public found;

    function run(
        address center,
        bytes calldata submission,
        PackedUserOperation[] calldata ops,
        address module,
        bytes32[] calldata consents
    ) external {
        (went,) = center.call(submission);
        PackedUserOperation[] memory one = new PackedUserOperation[](1);
        for (uint256 i = 0; i < ops.length; ++i) {
            one[0] = ops[i];
            (bool again,) = ENTRY_POINT.call(abi.encodeCall(IEntryPoint.handleOps, (one, payable(this))));
            if (again) ++found;
        }
        // Only a contract itself can read its transient storage, so other code replaces it for a moment:
        // TLOAD(calldata[0]). This must not revert, because forge does not undo `etch`.
        bytes memory code = module.code;
        vm.etch(module, hex"5f355c5f5260205ff3");
        for (uint256 i = 0; i < consents.length; ++i) {
            (, bytes memory answer) = module.call(abi.encode(consents[i]));
            if (abi.decode(answer, (uint256)) != 0) ++found;
        }
        vm.etch(module, code);
    }

    receive() external payable {}
}
