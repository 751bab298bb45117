// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint} from "../interfaces/IDittoEntryPoint.sol";

/// The ether that a vault sends with registerWorkflow: the deposit, less its credit. The first entry points take none.
function depositDue(address entryPoint, address vault) view returns (uint256) {
    try IDittoEntryPoint(entryPoint).entryDeposit() returns (uint96 deposit) {
        uint256 credit = IDittoEntryPoint(entryPoint).creditOf(vault);
        uint256 due = deposit > credit ? deposit - credit : 0;
        // A vault that is short sends what it has, so that the entry point's error names the amounts.
        return due < vault.balance ? due : vault.balance;
    } catch {
        return 0;
    }
}
