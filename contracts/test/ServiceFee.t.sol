// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Network.sol";

contract Recipient {
    uint256 private _mode;

    function setMode(uint256 mode) external {
        _mode = mode;
    }

    receive() external payable {
        require(_mode != 1);
        while (_mode == 2) {}
    }
}

/// The fee comes out of the submitter's refund. Isolated calls would have no base fee.
/// forge-config: default.isolate = false
contract ServiceFeeTest is Network {
    uint256 constant BASE_FEE = 1_000;

    Recipient recipient = new Recipient();

    function setUp() public {
        deployNetwork(4);
        addAccounts(3);
        vm.fee(BASE_FEE);
    }

    /// Executes three operations, and checks how their fees are divided.
    function expectFee(uint256 fee) internal {
        (uint256 before, uint256 deposits) = (AGGREGATOR.balance, ENTRY_POINT.balance);
        submit(submissionOf(recordOperations(3), approvals(3), firstOf(4)));
        eq(recorded(0) + recorded(1) + recorded(2), 3, "executed");
        eq(address(recipient).balance, fee, "the fee");
        eq(AGGREGATOR.balance - before, deposits - ENTRY_POINT.balance - fee, "the submitter gets the rest");
    }

    function test_each_executed_operation_pays_it() public {
        hook.setServiceFee(address(recipient), 20_000);
        expectFee(3 * 20_000 * BASE_FEE);
    }

    function test_a_recipient_cannot_stop_a_batch(bool loops) public {
        hook.setServiceFee(address(recipient), 20_000);
        recipient.setMode(loops ? 2 : 1);
        expectFee(0);
    }

    function test_nothing_is_taken_during_the_notice() public {
        obls.setSettleSeconds(1 days);
        hook.setServiceFee(address(recipient), 20_000);
        expectFee(0);
    }

    function test_bounds() public {
        vm.expectRevert(IDittoHook.ServiceFeeInvalid.selector);
        hook.setServiceFee(address(recipient), 20_001);
        vm.expectRevert(IDittoHook.ServiceFeeInvalid.selector);
        hook.setServiceFee(address(0xbad), 1);
    }
}
