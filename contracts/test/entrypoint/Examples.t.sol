// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {RecurringCall} from "../../src/entrypoint/RecurringCall.sol";
import {VaultWorkflows} from "../../src/entrypoint/VaultWorkflows.sol";
import {IOBLS, Member} from "../../src/interfaces/IOBLS.sol";
import {RunMeter} from "../../src/sim/RunMeter.sol";
import "./Examples.sol";

/// The vaults that others can use as they are: a contract, and a module that makes an account a vault.
/// forge-config: default.isolate = false
contract ExamplesTest is ExampleSetting {
    IRecurringVault vault;

    function setUp() public {
        deployExamples();
        vault = IRecurringVault(vm.deployCode("RecurringVault.sol:RecurringVault", abi.encode(address(this), dep)));
        vm.deal(address(vault), 1 ether);
    }

    /// Pays 1 finney a day, three times, from tomorrow on.
    function salary() internal view returns (RecurringCall memory) {
        return RecurringCall(address(payee), 1e15, uint40(START + DAY), uint32(DAY), 3, abi.encodeCall(Payee.pay, ()));
    }

    /// Three payments on three days, and none in between.
    function checkSalary(address payer) internal {
        check(!run(payer) && payee.payments() == 0, "not due yet");
        for (uint256 day = 1; day <= 3; ++day) {
            check(dep.getAmountActiveWorkflows() == 1, "active");
            vm.warp(START + day * DAY + 60);
            uint256 before = payer.balance;
            uint256 earned = signer.balance;
            check(run(payer), "due");
            eq(payee.payments(), day * 1e15, "paid");
            eq(payee.payer(), payer, "by the vault itself");
            eq(before - payer.balance, 1e15 + signer.balance - earned, "and its run");
            check(!run(payer), "once a day");
            vm.warp(START + day * DAY + DAY - 1);
            check(!run(payer), "until tomorrow");
        }
        eq(dep.getAmountActiveWorkflows(), 0, "finished");
        eq(address(dep).balance, 0, "nothing is left behind");
    }

    function test_vault() public {
        eq(vault.schedule(salary(), 150_000, uint128(2 * GWEI)), 1, "numbered from 1");
        checkSalary(address(vault));
    }

    /// The executor's METER_GAS: the part of a simulated run that a real one does not cost.
    function test_overhead_of_a_simulation() public {
        Workflow[] memory two = new Workflow[](2);
        for (uint256 i = 0; i < 2; ++i) {
            two[i] = Workflow(address(vault), vault.schedule(salary(), 150_000, uint128(2 * GWEI)));
        }
        vm.warp(START + DAY);
        vm.etch(signer, type(RunMeter).runtimeCode);
        RunMeter.Tried memory tried = RunMeter(payable(signer)).tryRuns(address(dep), two)[1];
        (, uint256 paid) = abi.decode(tried.result, (uint256, uint256));
        uint256 overhead = tried.gasUsed - (paid - REWARD) / GWEI;
        print(string.concat("overhead of a simulation: ", vm.toString(overhead)));
        check(overhead < 20_000, "executors would skip ordinary runs");
    }

    function test_an_entry_locks_a_deposit() public {
        dep.setEntryDeposit(0.01 ether);
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        eq(address(dep).balance, 0.01 ether, "locked");
        dep.setEntryDeposit(0.1 ether);
        vault.cancel(1);
        eq(address(vault).balance, 1 ether, "returned as it was paid");

        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_DepositTooLow.selector, 0, 0.1 ether));
        dep.registerWorkflow(1);
        vm.deal(address(this), 1 ether);
        dep.addCredit{value: 0.15 ether}(address(this));
        dep.registerWorkflow(1);
        eq(dep.creditOf(address(this)), 0.05 ether, "a vault that sends no ether pays from its credit");
        vm.expectRevert(abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_DepositTooHigh.selector, 0.1 ether));
        dep.setEntryDeposit(0.1 ether + 1);
    }

    function test_anybody_removes_dead_entries_only() public {
        dep.setEntryDeposit(0.01 ether);
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        (address noVault, address finder) = (address(0xdead), address(0xf1d));
        vm.deal(noVault, 1 ether);
        vm.prank(noVault);
        dep.registerWorkflow{value: 0.01 ether}(1);
        vm.startPrank(finder);
        dep.removeDeadWorkflow(noVault, 1);

        bytes memory alive = abi.encodeWithSelector(IDittoEntryPoint.DittoEntryPoint_NotDead.selector, vault, 1);
        vm.deal(address(vault), 0);
        vm.warp(START + 400 days);
        vm.expectRevert(alive);
        dep.removeDeadWorkflow(address(vault), 1);
        vm.deal(address(vault), 1 ether);
        vm.warp(START + 401 days);
        vm.expectRevert(alive);
        dep.removeDeadWorkflow(address(vault), 1);
        vm.deal(address(vault), 0);
        dep.removeDeadWorkflow(address(vault), 1);
        check(finder.balance == 0.02 ether && dep.getAmountActiveWorkflows() == 0, "both deposits");
    }

    function test_a_transfer_that_returns_false_is_not_made() public {
        vm.etch(address(0x70ce), hex"60205ff3");
        bytes memory transfer = abi.encodeWithSignature("transfer(address,uint256)", payee, 1);
        vault.schedule(RecurringCall(address(0x70ce), 0, 0, 0, 1, transfer), 150_000, uint128(2 * GWEI));
        check(!run(address(vault)) && dep.getAmountActiveWorkflows() == 1, "still due");
    }

    function test_ownership_moves_in_two_steps() public {
        dep.transferOwnership(signer);
        eq(dep.owner(), address(this), "not yet");
        vm.expectRevert();
        dep.acceptOwnership();
        vm.prank(signer);
        dep.acceptOwnership();
        check(dep.owner() == signer && dep.pendingOwner() == address(0), "accepted");
    }

    function test_account() public {
        fromAccount(
            abi.encodeWithSignature(
                "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)", salary(), 250_000, 2 * GWEI
            )
        );
        uint256 before = gasleft();
        vm.prank(address(dep));
        (bool ok,) = account.call{gas: 100_000}(abi.encodeCall(IWorkflowVault.payPrefund, (1)));
        check(!ok, "not due");
        check(before - gasleft() < 100_000, "within its gas");
        checkSalary(account);
    }

    function test_a_vault_reports_whether_it_would_run() public {
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        check(!dep.canExecWorkflowCheck(address(vault), 1, GWEI), "not due");
        vm.warp(START + DAY);
        check(dep.canExecWorkflowCheck(address(vault), 1, GWEI), "due");
        check(!dep.canExecWorkflowCheck(address(vault), 1, 3 * GWEI), "too dear");
        (uint256 gasLimit, uint256 gasPrice) = vault.workflowLimits(1);
        check(gasLimit == 150_000 && gasPrice == 2 * GWEI, "its limits");
        vm.txGasPrice(3 * GWEI);
        vm.prank(signer);
        (bool ok, bytes memory reason) = dep.runWorkflowWithoutRevert(address(vault), 1);
        check(!ok && bytes4(reason) == VaultWorkflows.GasPriceTooHigh.selector, "and does it");
    }

    /// A vault reports a shortage of funds, and so does an account.
    function test_a_vault_reports_missing_funds() public {
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        fromAccount(
            abi.encodeWithSignature(
                "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)", salary(), 250_000, 2 * GWEI
            )
        );
        vm.warp(START + DAY);
        vault.withdraw(payable(address(0xcafe)), 1 ether - 1);
        vm.deal(account, 1);
        (uint256 fixedFee, uint256 fixedGas) = fees.getDEPFee();
        for (uint256 i = 0; i < 2; ++i) {
            (address payer, uint256 limit) = i == 0 ? (address(vault), 150_000) : (account, 250_000);
            vm.prank(signer);
            (bool ok, bytes memory reason) = dep.runWorkflowWithoutRevert(payer, 1);
            uint256 needed = GWEI * (limit + fixedGas) + fixedFee;
            bytes memory expected = abi.encodeWithSelector(VaultWorkflows.PrefundFailed.selector, needed);
            check(!ok && keccak256(reason) == keccak256(expected), "with the sum that it needs");
        }
    }

    function test_a_vault_obeys_its_owner_and_the_entry_point() public {
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        vm.warp(START + DAY);
        vm.expectRevert(abi.encodeWithSelector(VaultWorkflows.OnlyDittoEntryPoint.selector, address(this)));
        vault.payPrefund(1);
        vm.expectRevert(abi.encodeWithSelector(VaultWorkflows.OnlyDittoEntryPoint.selector, address(this)));
        vault.runFromDEP(1);
        vm.startPrank(address(0xbad));
        vm.expectRevert();
        vault.cancel(1);
        vm.expectRevert();
        vault.withdraw(payable(address(0xbad)), 1);
        vm.stopPrank();
        vault.cancel(1);
        check(!run(address(vault)), "cancelled");
        vault.withdraw(payable(address(0xcafe)), 1 ether);
        eq(address(0xcafe).balance, 1 ether, "everything is the owner's");
    }

    /// Calls that claim to come from the entry point reach only their sender's own data.
    function test_a_forged_sender_reaches_nobody() public {
        fromAccount(
            abi.encodeWithSignature(
                "schedule((address,uint96,uint40,uint32,uint32,bytes),uint64,uint128)", salary(), 250_000, 2 * GWEI
            )
        );
        vm.warp(START + DAY);
        (bool ok,) = account.call(abi.encodeCall(IWorkflowVault.runFromDEP, (1)));
        check(!ok, "through the account");
        (ok,) = workflows.call(abi.encodePacked(abi.encodeCall(IWorkflowVault.runFromDEP, (1)), address(dep)));
        check(!ok && payee.payments() == 0, "directly");
    }

    /// A failure leaves everything as it was: the payment is due again after the suspension.
    function test_a_failed_payment_is_tried_again() public {
        vault.schedule(salary(), 150_000, uint128(2 * GWEI));
        vm.warp(START + DAY);
        payee.close();
        check(!run(address(vault)), "the payee refuses");
        (,, uint256 rests, uint256 failures) = dep.runsOf(address(vault), 1);
        eq(failures, 1, "a failure");
        check(!run(address(vault)), "rests");
        vm.roll(rests);
        vm.etch(address(payee), type(Payee).runtimeCode);
        check(!run(address(vault)), "still closed");
    }
}

/// OBLS, as far as OblsRestaking asks it.
contract TestObls {
    mapping(address => Member) private _members;
    mapping(address => bool) private _jailed;

    function set(address controller, uint96 power, bool jailed) external {
        _members[controller] = Member(controller, address(1), power, "");
        _jailed[controller] = jailed;
    }

    function operatorOf(address controller) external view returns (Member memory, bool, bool) {
        return (_members[controller], _jailed[controller], true);
    }
}

interface IOblsRestaking {
    function isRegistered(address avs, address operator) external view returns (bool);
}

/// The entry point on a chain without EigenLayer: stake is the voting power in OBLS.
contract OblsRestakingTest is Setting {
    uint256 constant KEY = 0x0b5;
    TestObls obls;
    address instead;
    address operator;

    function setUp() public {
        deployEntryPoint();
        obls = new TestObls();
        instead = vm.deployCode("OblsRestaking.sol:OblsRestaking", abi.encode(obls));
        dep = IDittoEntryPoint(vm.deployCode("DittoEntryPoint.sol:DittoEntryPoint", abi.encode(address(this), instead)));
        dep.initialize(address(this), address(fees));
        address[] memory strategies = new address[](1);
        strategies[0] = address(obls);
        dep.startParamsInit(SLOT, EPOCH, strategies, instead, address(0));
        operator = vm.addr(KEY);
    }

    function consent(bytes32 salt, uint256 expiry) internal view returns (SignatureWithSaltAndExpiry memory) {
        (uint8 v, bytes32 r, bytes32 s) =
            vm.sign(KEY, dep.calculateOperatorAVSRegistrationDigestHash(operator, salt, expiry));
        return SignatureWithSaltAndExpiry(abi.encodePacked(r, s, v), salt, expiry);
    }

    function refuses(SignatureWithSaltAndExpiry memory signature, string memory error) internal {
        vm.prank(operator);
        (bool ok, bytes memory reason) =
            address(dep).call(abi.encodeCall(dep.registerOperatorToAVS, (operator, signature)));
        check(!ok && bytes4(reason) == bytes4(keccak256(bytes(error))), error);
    }

    function test_registration_and_stake() public {
        uint256 soon = block.timestamp + 1 hours;
        refuses(consent("1", soon), "NotAnOperator(address)");
        obls.set(operator, 100, false);
        refuses(consent("1", block.timestamp - 1), "SignatureExpired(uint256)");
        SignatureWithSaltAndExpiry memory signature = consent("1", soon);
        signature.salt = "2";
        refuses(signature, "SignatureInvalid()");
        signature.salt = "1";
        vm.prank(operator);
        dep.registerOperatorToAVS(operator, signature);
        check(IOblsRestaking(instead).isRegistered(address(dep), operator), "registered");
        refuses(consent("2", soon), "AlreadyRegistered(address)");

        vm.prank(operator);
        dep.setDelegatedSigner(signerOf(0));
        vm.prank(signerOf(0));
        dep.activateExecutor();
        eq(dep.stakeOf(operator), 100, "its voting power");
        nextEpoch(keccak256("first"));
        eq(dep.executorAt(block.number), signerOf(0), "on duty");
        obls.set(operator, 100, true);
        eq(dep.stakeOf(operator), 0, "jailed");

        vm.prank(operator);
        dep.deregisterOperatorFromAVS(operator);
        check(!IOblsRestaking(instead).isRegistered(address(dep), operator), "left");
        refuses(signature, "SaltSpent(bytes32)");
    }
}
