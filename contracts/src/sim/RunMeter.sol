// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {CappedWorkflow, IDittoEntryPoint, Workflow} from "../interfaces/IDittoEntryPoint.sol";

/// @title Tries workflows one after the other, for simulations only.
/// @notice eth_call's state override places it at the address of the signer on duty, so that the entry point accepts its
///         calls, and pays it.
/// @dev No storage, no immutables: the deployed bytecode works at any address.
contract RunMeter {
    /// Below this, no run can begin.
    uint256 private constant LEAST_GAS = 700_000;

    /// @param ok whether the workflow succeeded
    /// @param gasUsed gas of its run, with a little more than its part of a transaction for many
    /// @param result as runWorkflowWithoutRevert returns it
    struct Tried {
        bool ok;
        uint256 gasUsed;
        bytes result;
    }

    receive() external payable {}

    /// @notice tryRuns for a signer that has to take the turn over first.
    function tryTakeover(address entryPoint, address absent, Workflow[] calldata workflows)
        external
        returns (Tried[] memory tried)
    {
        IDittoEntryPoint(entryPoint).takeOver(absent, new CappedWorkflow[](0));
        return tryRuns(entryPoint, workflows);
    }

    /// @return tried results of the first workflows, as many as the gas allowed
    function tryRuns(address entryPoint, Workflow[] calldata workflows) public returns (Tried[] memory tried) {
        tried = new Tried[](workflows.length);
        uint256 done;
        for (; done < workflows.length && gasleft() > LEAST_GAS; ++done) {
            uint256 left = gasleft();
            (tried[done].ok, tried[done].result) = IDittoEntryPoint(entryPoint)
                .runWorkflowWithoutRevert(workflows[done].vaultAddress, workflows[done].workflowId);
            tried[done].gasUsed = Math.saturatingSub(left, gasleft());
        }
        assembly ("memory-safe") {
            mstore(tried, done)
        }
    }
}
