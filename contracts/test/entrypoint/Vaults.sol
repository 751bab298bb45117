// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IDittoEntryPoint, Workflow} from "../../src/interfaces/IDittoEntryPoint.sol";
import {IProtocolFees} from "../../src/interfaces/IProtocolFees.sol";
import {IWorkflowVault} from "../../src/interfaces/IWorkflowVault.sol";

/// A vault's behaviour when the entry point calls it.
enum Manner {
    Works,
    Reverts,
    BurnsAll,
    ReturnsMuch,
    Reenters,
    PaysWhileRunning,
    CancelsItself,
    Underpays,
    Overpays,
    RefusesPrefund,
    RefusesSilently,
    BurnsPrefund,
    PrefundReturnsMuch,
    PrefundReenters,
    CancelsInPrefund,
    NamesHugeLimit,
    NamesNoLimit,
    RefusesRefund,
    BurnsRefund,
    WithdrawsInPrefund
}

/// A vault written only against the interface, as third parties write theirs, with every kind of misbehaviour.
contract TestVault is IWorkflowVault {
    IDittoEntryPoint private immutable _dep;
    Manner public manner;
    uint256 public immutable limit;
    uint256 public runs;
    uint256 private _sink;

    constructor(IDittoEntryPoint dep, Manner manner_, uint256 limit_) payable {
        (_dep, manner, limit) = (dep, manner_, limit_);
        dep.registerWorkflow(0);
    }

    function setManner(Manner manner_) external {
        manner = manner_;
    }

    function register(uint256 id) external {
        _dep.registerWorkflow(id);
    }

    function payPrefund(uint256 id) external returns (uint256) {
        require(msg.sender == address(_dep), "only the entry point");
        Manner is_ = manner;
        if (is_ == Manner.RefusesPrefund) revert("too dear");
        if (is_ == Manner.RefusesSilently) revert();
        if (is_ == Manner.BurnsPrefund) _burn();
        if (is_ == Manner.NamesHugeLimit) return type(uint256).max;
        if (is_ == Manner.NamesNoLimit) return 0;
        if (is_ == Manner.CancelsInPrefund) _dep.cancelWorkflow(id);
        if (is_ == Manner.WithdrawsInPrefund) _dep.withdrawCredit(address(this));
        if (is_ == Manner.PrefundReenters) _dep.runWorkflowWithRevert(address(this), id);
        (uint256 fixedFee, uint256 fixedGas) = IProtocolFees(_dep.protocolFees()).getDEPFee();
        uint256 amount = tx.gasprice * (limit + fixedGas) + fixedFee;
        if (is_ == Manner.Underpays) --amount;
        if (is_ == Manner.Overpays) amount *= 3;
        (bool ok,) = msg.sender.call{value: amount}("");
        require(ok, "short of ether");
        if (is_ == Manner.PrefundReturnsMuch) _returnMuch(limit, 150_000);
        return limit;
    }

    function runFromDEP(uint256 id) external {
        require(msg.sender == address(_dep), "only the entry point");
        Manner is_ = manner;
        ++runs; // about 5,000 gas after the first
        if (is_ == Manner.Reverts) revert("no");
        if (is_ == Manner.BurnsAll) _burn();
        if (is_ == Manner.ReturnsMuch) _returnMuch(0, 200_000);
        if (is_ == Manner.Reenters) _dep.runWorkflowWithRevert(address(this), id);
        if (is_ == Manner.CancelsItself) _dep.cancelWorkflow(id);
        if (is_ == Manner.PaysWhileRunning) {
            (bool ok,) = msg.sender.call{value: 1}("");
            require(ok, "not accepted");
        }
    }

    receive() external payable {
        if (manner == Manner.RefusesRefund) revert("no, thanks");
        if (manner == Manner.BurnsRefund) _burn();
    }

    function _burn() private {
        while (true) {
            ++_sink;
        }
    }

    function _returnMuch(uint256 first, uint256 size) private pure {
        assembly ("memory-safe") {
            let at := mload(0x40)
            mstore(at, first)
            return(at, size)
        }
    }
}
