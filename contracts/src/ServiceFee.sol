// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";
import {IDittoHook} from "./interfaces/IDittoHook.sol";
import {IOBLS} from "./interfaces/IOBLS.sol";

/// @title Passes a part of the operations' fees on to the operators' rewards.
/// @notice The part comes out of the submitter's refund. Accounts pay only what their operations say.
abstract contract ServiceFee is IDittoHook {
    /// The most that Rewards pays for an operation.
    uint256 private constant MAX_GAS = 20_000;
    /// Enough for the recipient to emit an event, and little for a submitter to lose.
    uint256 private constant RECIPIENT_GAS = 10_000;

    /// One storage slot.
    struct Fee {
        address recipient;
        uint16 gas;
        uint40 from;
    }

    /// @inheritdoc IDittoHook
    address public immutable attestationCenter;
    /// @inheritdoc IDittoHook
    Fee public serviceFee;

    constructor(address attestationCenter_) {
        attestationCenter = attestationCenter_;
    }

    /// The EntryPoint pays here while there is a fee.
    receive() external payable {}

    /// @inheritdoc IDittoHook
    function setServiceFee(address recipient, uint16 gas) external {
        require(msg.sender == Ownable(attestationCenter).owner(), OnlyGovernance(msg.sender));
        require(gas <= MAX_GAS && (gas == 0 || recipient.code.length != 0), ServiceFeeInvalid());
        Fee memory last = serviceFee;
        uint40 from = last.from;
        if (gas > last.gas || (gas != 0 && recipient != last.recipient)) {
            from = uint40(block.timestamp + IOBLS(IAttestationCenter(attestationCenter).obls()).noticeSeconds());
        }
        serviceFee = Fee(recipient, gas, from);
        emit ServiceFeeSet(recipient, gas, from);
    }

    function _hasFee() internal view returns (bool) {
        return serviceFee.gas != 0 && block.timestamp >= serviceFee.from;
    }

    /// Pays the fee for the operations in `done`, and the rest to the submitter. A recipient that refuses forfeits it.
    function _divideFees(uint256 done, address submitter) internal {
        uint256 amount = 0;
        for (uint256 each = serviceFee.gas * block.basefee; done != 0; done &= done - 1) {
            amount += each;
        }
        address recipient = serviceFee.recipient;
        // In assembly, so that no answer is copied. The call also fails if the operations paid less than the fee.
        assembly ("memory-safe") {
            pop(call(RECIPIENT_GAS, recipient, amount, 0, 0, 0, 0))
        }
        Address.sendValue(payable(submitter), address(this).balance);
    }
}
