// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "../Dice.sol";
import "./Setting.sol";

/// Executors, their stakes, and the duty schedule.
contract EpochsTest is Setting {
    function setUp() public {
        deployEntryPoint();
    }

    function add(uint256 count) internal {
        for (uint256 i = 0; i < count; ++i) {
            addExecutor(i, (i + 1) * 1 ether);
        }
    }

    /// Signers that are valid at a block.
    function validAt(uint256 blockNumber, uint256 count) internal view returns (uint256 valid) {
        for (uint256 i = 0; i < count; ++i) {
            if (!dep.isValidExecutor(blockNumber, signerOf(i))) continue;
            ++valid;
            eq(dep.executorAt(blockNumber), signerOf(i), "executorAt names the one that is valid");
        }
        if (valid == 0) eq(dep.executorAt(blockNumber), address(0), "executorAt names nobody");
    }

    function test_nobody_before_the_first_epoch() public {
        add(2);
        eq(validAt(block.number, 2), 0, "valid");
        vm.prank(signerOf(0));
        check(!dep.isExecutor(), "not executor");
        eq(dep.currentEpoch().number, 0, "no epoch");
        eq(dep.getSeedExternal(block.number), 0, "nothing is drawn");
    }

    function test_one_is_on_duty_in_every_block_by_stake() public {
        add(4);
        nextEpoch(keccak256("randomness"));
        uint256 start = block.number;
        uint256[4] memory slots;
        for (uint256 slot = 0; slot < 1_000; ++slot) {
            address signer = dep.executorAt(start + slot * SLOT);
            check(dep.isValidExecutor(start + slot * SLOT + SLOT - 1, signer), "for the whole slot");
            ++slots[uint160(signer) - 0x51600];
        }
        for (uint256 i = 0; i < 4; ++i) {
            uint256 want = (i + 1) * 100;
            check(slots[i] > want - 50 && slots[i] < want + 50, "slots follow stake");
            vm.prank(signerOf(i));
            check(dep.isExecutor(), "all take part");
        }
        for (uint256 at = start; at < start + EPOCH; ++at) {
            eq(validAt(at, 4), 1, "exactly one");
        }
        eq(dep.executorAt(start - 1), address(0), "nobody before");
    }

    function test_arranged_once_and_only_when_over() public {
        add(2);
        nextEpoch(keccak256("first"));
        uint256 end = block.number + EPOCH;
        vm.roll(end - 1);
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_EpochNotOver.selector, end));
        dep.arrangeExecutors();
        vm.roll(end);
        dep.arrangeExecutors();
        vm.roll(end + 1);
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_AlreadyArranged.selector, end + 4));
        dep.arrangeExecutors();
    }

    /// The caller and the time of beginEpoch do not affect the epoch's order.
    function test_only_the_named_block_decides() public {
        add(3);
        vm.expectRevert(IDittoEntryPoint.DittoEntryPoint_NotArranged.selector);
        dep.beginEpoch("");
        bytes memory header = arrange(keccak256("first"));
        uint256 seedBlock = dep.nextEpoch().seedBlock;
        bytes memory wrong = abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_WrongHeader.selector, seedBlock);
        bytes memory other = headerWith(keccak256("another"), 0x80);
        vm.expectRevert(wrong);
        dep.beginEpoch(other);

        uint256 state = vm.snapshotState();
        dep.beginEpoch(header);
        bytes32 seed = dep.nextEpoch().seed;
        vm.revertToState(state);
        vm.roll(block.number + 200);
        vm.setBlockhash(seedBlock, keccak256(header));
        vm.prank(address(0xe15e));
        dep.beginEpoch(header);
        eq(dep.nextEpoch().seed, seed, "the order");
        eq(seed, keccak256(abi.encode(keccak256("first"), uint32(1))), "is the RANDAO value's");
    }

    function test_arranged_again_when_the_header_was_not_supplied() public {
        add(3);
        bytes memory header = arrange(keccak256("forgotten"));
        vm.roll(block.number + 300);
        vm.expectRevert(
            abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_WrongHeader.selector, dep.nextEpoch().seedBlock)
        );
        dep.beginEpoch(header);
        // One leaves before the second arrangement, and comes back after it.
        vm.prank(signerOf(2));
        dep.deactivateExecutor();
        dep.beginEpoch(arrange(keccak256("second")));
        vm.roll(dep.nextEpoch().startBlock);
        vm.prank(signerOf(2));
        dep.activateExecutor();
        vm.prank(signerOf(2));
        check(!dep.isExecutor(), "its stretch in the forgotten arrangement counts for nothing");
        for (uint256 i = 0; i < 30; ++i) {
            eq(validAt(block.number + i * SLOT, 3), 1, "exactly one");
        }
    }

    function test_the_old_epoch_goes_on_until_a_slot_ends() public {
        add(3);
        nextEpoch(keccak256("first"));
        uint256 start = block.number;
        vm.roll(start + EPOCH + 23);
        eq(validAt(block.number, 3), 1, "late, and somebody is on duty");
        dep.beginEpoch(arrange(keccak256("second")));
        uint256 next = dep.nextEpoch().startBlock;
        eq(next, start + EPOCH + 30, "the next slot's first block");
        check(dep.currentEpoch().number == 1 && dep.nextEpoch().number == 2, "both are known");
        for (uint256 at = start; at < next + EPOCH; ++at) {
            eq(validAt(at, 3), 1, "exactly one, before and after");
        }
        vm.roll(next);
        check(dep.currentEpoch().number == 2 && dep.nextEpoch().number == 0, "the second has started");
    }

    function test_joining_leaving_and_returning() public {
        add(2);
        nextEpoch(keccak256("first"));
        addExecutor(2, 5 ether);
        vm.prank(signerOf(2));
        check(!dep.isExecutor() && dep.isActiveExecutor(signerOf(2)), "joins with the next epoch");

        uint256 at = block.number;
        while (dep.executorAt(at) != signerOf(1)) at += SLOT;
        vm.prank(signerOf(1));
        dep.deactivateExecutor();
        eq(dep.executorAt(at), address(0), "its slots are empty");
        check(!dep.isActiveExecutor(signerOf(1)), "inactive");
        vm.prank(signerOf(1));
        dep.deactivateExecutor(); // once more is no error
        vm.prank(signerOf(1));
        dep.activateExecutor();
        eq(dep.executorAt(at), signerOf(1), "a restart costs no slot");

        nextEpoch(keccak256("second"));
        vm.prank(signerOf(2));
        check(dep.isExecutor(), "joined");
        eq(dep.getAmountExecutors(), 3, "active");
    }

    function test_another_signer_takes_over_at_once() public {
        add(2);
        nextEpoch(keccak256("first"));
        uint256 at = block.number;
        while (dep.executorAt(at) != signerOf(1)) at += SLOT;
        vm.prank(operatorOf(1));
        dep.setDelegatedSigner(address(0xbeef));
        eq(dep.executorAt(at), address(0xbeef), "the new one");
        check(!dep.isValidExecutor(at, signerOf(1)), "not the old one");
        eq(dep.getAssignedOperator(address(0xbeef)), operatorOf(1), "assigned");
        vm.prank(operatorOf(0));
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_SignerInUse.selector, address(0xbeef)));
        dep.setDelegatedSigner(address(0xbeef));
    }

    function test_registration_is_the_operators_own() public {
        add(1);
        check(restaking.registered(address(dep), operatorOf(0)), "the directory knows it");
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_OnlyOperator.selector, operatorOf(0)));
        dep.deregisterOperatorFromAVS(operatorOf(0));
        vm.prank(operatorOf(0));
        dep.deregisterOperatorFromAVS(operatorOf(0));
        check(!restaking.registered(address(dep), operatorOf(0)), "gone");
        eq(dep.getAmountExecutors(), 0, "and not active");
        vm.prank(operatorOf(0));
        vm.expectRevert(
            abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_OperatorNotRegistered.selector, operatorOf(0))
        );
        dep.setDelegatedSigner(address(0xbeef));
        vm.prank(signerOf(0));
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_NoSigner.selector, signerOf(0)));
        dep.activateExecutor();
    }

    /// A chain without RANDAO: the order follows from the block's hash.
    function test_without_randomness() public {
        add(2);
        bytes[2] memory headers = [headerWith(keccak256("not random"), 0x01), headerWith(bytes32(uint256(44)), 0x80)];
        for (uint32 i = 0; i < 2; ++i) {
            if (i != 0) vm.roll(block.number + 2 * EPOCH);
            dep.arrangeExecutors();
            uint256 seedBlock = dep.nextEpoch().seedBlock;
            vm.roll(seedBlock + 1);
            vm.setBlockhash(seedBlock, keccak256(headers[i]));
            dep.beginEpoch(headers[i]);
            eq(dep.nextEpoch().seed, keccak256(abi.encode(keccak256(headers[i]), i + 1)), "the hash");
        }
    }

    /// An OP Stack chain repeats a RANDAO value of L1 that everybody knows.
    function test_on_the_op_stack_the_hash_decides() public {
        add(2);
        vm.etch(0x4200000000000000000000000000000000000015, hex"00");
        bytes memory header = arrange(keccak256("known"));
        dep.beginEpoch(header);
        eq(dep.nextEpoch().seed, keccak256(abi.encode(keccak256(header), uint32(1))), "the hash");
    }

    function test_stake() public {
        add(2);
        address second = address(0x57a8);
        dep.addStrategy(second);
        restaking.setShares(operatorOf(0), second, 10 ether);
        eq(dep.stakeOf(operatorOf(0)), 11 ether, "a new strategy counts as it is");
        dep.setMultiplier(second, 5e17);
        eq(dep.stakeOf(operatorOf(0)), 6 ether, "half");
        eq(dep.getOperatorRestakedStrategies(operatorOf(1)).length, 1, "where it has shares");
        dep.setMinimumStake(3 ether);
        eq(dep.stakeOf(operatorOf(1)), 0, "below the minimum");
        restaking.setShares(operatorOf(0), second, type(uint256).max);
        eq(dep.stakeOf(operatorOf(0)), type(uint96).max >> 7, "an absurd number has a limit");
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_StrategyInUse.selector, second));
        dep.addStrategy(second);
        nextEpoch(keccak256("first"));
        eq(dep.executorAt(block.number), signerOf(0), "the only one with enough");

        restaking.setShares(operatorOf(0), second, 0);
        vm.roll(block.number + EPOCH);
        vm.expectRevert(IDittoEntryPoint.DittoEntryPoint_NoStake.selector);
        dep.arrangeExecutors();
        eq(dep.executorAt(block.number), signerOf(0), "the old epoch goes on");
    }

    /// 128 executors fit a transaction, and a stronger one displaces the weakest.
    function test_at_most_128() public {
        print("executors | arrangeExecutors | beginEpoch");
        for (uint256 i = 0; i < 128; ++i) {
            addExecutor(i, (i + 1) * 1 ether);
            if (i != 3 && i != 15 && i != 63 && i != 127) continue;
            bytes memory header = arrange(bytes32(~i));
            uint256 state = vm.snapshotState();
            vm.roll(block.number + 300);
            dep.arrangeExecutors(); // writes the same slots again, as every epoch but the first two does
            uint256 arranging = vm.lastCallGas().gasTotalUsed;
            vm.revertToState(state);
            dep.beginEpoch(header);
            uint256 beginning = vm.lastCallGas().gasTotalUsed;
            vm.revertToState(state);
            vm.roll(block.number + 300);
            print(string.concat(vm.toString(i + 1), " | ", vm.toString(arranging), " | ", vm.toString(beginning)));
            check(arranging < 10_000_000, "fits a transaction");
        }
        restaking.setShares(operatorOf(200), STRATEGY, 1 ether);
        vm.startPrank(operatorOf(200));
        dep.registerOperatorToAVS(operatorOf(200), SignatureWithSaltAndExpiry("", 0, 0));
        dep.setDelegatedSigner(signerOf(200));
        vm.stopPrank();
        vm.prank(signerOf(200));
        vm.expectRevert(
            abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_StakeTooLow.selector, 1 ether, 1 ether + 1)
        );
        dep.activateExecutor();
        restaking.setShares(operatorOf(200), STRATEGY, 2 ether);
        vm.prank(signerOf(200));
        dep.activateExecutor();
        check(vm.lastCallGas().gasTotalUsed < 10_000_000, "fits a transaction");
        eq(dep.getAmountExecutors(), 128, "still");
        nextEpoch(keccak256("next"));
        vm.prank(signerOf(0));
        check(!dep.isExecutor(), "the weakest is out");
        vm.prank(signerOf(200));
        check(dep.isExecutor(), "the stronger is in");
    }

    function test_rights_and_bounds() public {
        vm.expectRevert(IDittoEntryPoint.DittoEntryPoint_AlreadyInitialized.selector);
        dep.initialize(address(1), address(1));
        vm.expectRevert(IDittoEntryPoint.DittoEntryPoint_AlreadyStartParamsInitialized.selector);
        dep.startParamsInit(SLOT, EPOCH, new address[](0), address(0), address(0));
        uint256[2][4] memory wrong = [[uint256(7), 70], [uint256(10), 0], [uint256(10), 105], [uint256(70_000), 70_000]];
        for (uint256 i = 0; i < 4; ++i) {
            vm.expectRevert(
                abi.encodeWithSelector(
                    IDittoEntryPoint.DittoEntryPoint_ParamsOutOfBounds.selector, wrong[i][0], wrong[i][1]
                )
            );
            dep.setParams(wrong[i][0], wrong[i][1]);
        }
        add(1);
        nextEpoch(keccak256("first"));
        dep.setParams(20, 40);
        eq(dep.currentEpoch().blockSlotSize, SLOT, "slots keep their length in this epoch");
        nextEpoch(keccak256("second"));
        eq(dep.currentEpoch().epochSize, 40, "from the next on");

        bytes[7] memory calls = [
            abi.encodeCall(dep.setParams, (10, 100)),
            abi.encodeCall(dep.setMultiplier, (STRATEGY, 1)),
            abi.encodeCall(dep.setStrategies, (new address[](0))),
            abi.encodeCall(dep.addStrategy, (address(1))),
            abi.encodeCall(dep.setMinimumStake, (1)),
            abi.encodeCall(dep.updateAVSMetadataURI, ("")),
            abi.encodeCall(dep.transferOwnership, (address(1)))
        ];
        for (uint256 i = 0; i < calls.length; ++i) {
            vm.prank(address(0xbad));
            (bool ok, bytes memory reason) = address(dep).call(calls[i]);
            check(!ok && bytes4(reason) == IDittoEntryPoint.Ownable_SenderIsNotOwner.selector, "only the owner");
            (ok,) = address(dep).call(calls[i]);
            check(ok, "the owner can");
        }
        eq(dep.pendingOwner(), address(1), "the next owner");
        // Nobody can be quicker than the deployer.
        IDittoEntryPoint fresh = IDittoEntryPoint(
            vm.deployCode("DittoEntryPoint.sol:DittoEntryPoint", abi.encode(address(this), restaking))
        );
        vm.prank(address(0xbad));
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.Ownable_SenderIsNotOwner.selector, address(0xbad)));
        fresh.initialize(address(0xbad), address(fees));
    }

    /// Whatever executors do, at most one is on duty in a block.
    function testFuzz_never_two(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 count = 6;
        for (uint256 i = 0; i < count; ++i) {
            addExecutor(i, dice.magnitude(100));
        }
        for (uint256 step = 0; step < 12; ++step) {
            uint256 what = dice.roll(4);
            uint256 i = dice.roll(count);
            address signer = signerOf(i);
            if (what == 0) nextEpoch(bytes32(dice.any()));
            if (what == 1) restaking.setShares(operatorOf(i), STRATEGY, dice.magnitude(100));
            vm.startPrank(signer);
            if (what == 2) dep.deactivateExecutor();
            if (what == 3) dep.activateExecutor();
            vm.stopPrank();
            for (uint256 j = 0; j < 5; ++j) {
                check(validAt(block.number + dice.roll(2 * EPOCH), count) <= 1, "two on duty");
            }
        }
    }
}
