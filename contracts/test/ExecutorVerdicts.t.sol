// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IExecutorVerdicts, IdleExecutor} from "../src/stake/IExecutorVerdicts.sol";
import "./TaskHandler.t.sol";

/// Verdicts on executors are recorded if a quorum signs them.
contract ExecutorVerdictsTest is StakedNetwork {
    address constant VAULTS = address(0xde9);
    address constant IDLE = address(0x1d1e);

    IExecutorVerdicts verdicts;

    function setUp() public {
        deployStaked(4);
        verdicts = IExecutorVerdicts(address(handler));
    }

    function idle(uint32 epoch) internal view returns (IdleExecutor memory) {
        return IdleExecutor(VAULTS, epoch, IDLE, uint64(block.timestamp) + VALID);
    }

    function test_a_quorum_records_an_idle_executor_once_per_epoch() public {
        IdleExecutor memory said = idle(7);
        Certificate memory certificate = certifyNow(verdicts.idleDigest(said), firstOf(3));
        verdicts.certifyIdle(said, certificate);
        print(string.concat("gas of a verdict: ", vm.toString(uint256(vm.lastCallGas().gasTotalUsed))));
        check(verdicts.wasIdle(VAULTS, 7, IDLE), "recorded");
        check(!verdicts.wasIdle(VAULTS, 8, IDLE), "for this epoch");
        check(!verdicts.wasIdle(address(this), 7, IDLE), "at this entry point");

        vm.expectRevert(abi.encodeWithSelector(IExecutorVerdicts.AlreadyIdle.selector, IDLE));
        verdicts.certifyIdle(said, certificate);
        vm.expectRevert();
        verdicts.certifyIdle(idle(8), certificate);
    }

    function test_too_few_or_too_late_records_nothing() public {
        IdleExecutor memory said = idle(7);
        Certificate memory certificate = certifyNow(verdicts.idleDigest(said), firstOf(2));
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.QuorumNotReached.selector, 200, 400));
        verdicts.certifyIdle(said, certificate);
        certificate = certifyNow(verdicts.idleDigest(said), firstOf(3));
        pass(VALID + 1);
        vm.expectRevert(abi.encodeWithSelector(IInternalTaskHandler.Expired.selector, said.validUntil));
        verdicts.certifyIdle(said, certificate);
        check(!verdicts.wasIdle(VAULTS, 7, IDLE), "nothing");
    }
}
