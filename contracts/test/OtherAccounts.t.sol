// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import "./Budgeting.sol";
import "./OtherMakers.sol";
import "./Simulators.sol";

interface IMocks {
    function mockCallRevert(address callee, bytes calldata data, bytes calldata reason) external;
}

interface IModules {
    function accountId() external view returns (string memory);
    function installModule(uint256 kind, address module, bytes calldata data) external;
    function uninstallModule(uint256 kind, address module, bytes calldata data) external;
    function isModuleInstalled(uint256 kind, address module, bytes calldata data) external view returns (bool);
}

/// Another validator, which accepts everything.
contract OpenDoor {
    function onInstall(bytes calldata) external {}
    function onUninstall(bytes calldata) external {}

    function isModuleType(uint256 kind) external pure returns (bool) {
        return kind == 1;
    }
}

/// The module in the accounts of other makers, built and tried as operators do it: each account's own layout of the nonce, single calls and
/// batches, and what no session may call.
contract OtherAccountsTest is OtherMakers, Budgeting {
    bytes32 constant BATCH = bytes32(uint256(1) << 248);
    uint32 constant LANE = 0x01020304;

    address[] makers;

    function setUp() public {
        deployNetwork(4);
        makers.push(createNexus());
        makers.push(createSafe());
        vm.deal(address(this), 10 ether);
        for (uint256 i = 0; i < makers.length; ++i) {
            IEntryPointDeposits(ENTRY_POINT).depositTo{value: 1 ether}(makers[i]);
        }
    }

    /// The account's next operation for an occurrence, in its workflow's lane, with the nonce that operators read.
    function built(address account, uint256 workflow, bytes memory callData)
        private
        returns (PackedUserOperation memory op)
    {
        op = operationTo(account, workflow, address(counter), "");
        IDryRun.Question[] memory questions = new IDryRun.Question[](1);
        questions[0] = IDryRun.Question(account, SESSION_KEY, (uint192(uint160(address(module))) << 32) | (LANE + uint32(workflow)));
        uint256 state = asDryRun();
        IDryRun.Standing memory standing = IDryRun(address(hook)).standing(ENTRY_POINT, address(module), questions)[0];
        vm.revertToState(state);
        check(standing.known, "the session is known");
        op.nonce = standing.nonce;
        op.callData = callData;
        op.accountGasLimits = bytes32((uint256(200_000) << 128) | 300_000);
    }

    function asDryRun() private returns (uint256 state) {
        state = vm.snapshotState();
        vm.etch(address(hook), vm.getDeployedCode("DryRun.sol:DryRun"));
    }

    function single(address target, bytes memory data) private pure returns (bytes memory) {
        return abi.encodeCall(IExecute.execute, (bytes32(0), abi.encodePacked(target, uint256(0), data)));
    }

    function several(address target, bytes memory data) private view returns (bytes memory) {
        Execution[] memory calls = new Execution[](2);
        calls[0] = Execution(address(counter), 0, abi.encodeCall(ICounter.record, (7)));
        calls[1] = Execution(target, 0, data);
        return abi.encodeCall(IExecute.execute, (BATCH, abi.encode(calls)));
    }

    function execute(address account, uint256 workflow, bytes memory callData) private {
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = built(account, workflow, callData);
        submit(submissionOf(ops, approvals(1), firstOf(4)));
    }

    function works(address account, bytes memory callData) private returns (bool) {
        return works(built(account, 1, callData));
    }

    function works(PackedUserOperation memory op) private returns (bool ok) {
        IDryRun.Certified[] memory trials = new IDryRun.Certified[](1);
        trials[0].op = op;
        trials[0].consent = center.consentHash(consentOf(trials[0].op));
        uint256 state = asDryRun();
        ok = IDryRun(address(hook)).dryRun(ENTRY_POINT, address(module), trials, payable(address(0xbe)))[0].ok;
        vm.revertToState(state);
    }

    function test_certified_operations_execute() public {
        for (uint256 i = 0; i < makers.length; ++i) {
            address account = makers[i];
            execute(account, 1, single(address(counter), abi.encodeCall(ICounter.record, (1))));
            execute(account, 2, several(address(counter), abi.encodeCall(ICounter.record, (2))));
            for (uint256 n = 1; n < 3; ++n) {
                eq(counter.count(account, n), 1, IModules(account).accountId());
            }
            eq(counter.count(account, 7), 1, "the batch's first call");
        }
    }

    /// A plain wallet that delegates to DittoAccount (EIP-7702).
    function createDelegatingWallet() private returns (address wallet) {
        wallet = vm.addr(0x7702);
        vm.etch(wallet, abi.encodePacked(hex"ef0100", vm.deployCode("DittoAccount.sol:DittoAccount", abi.encode(ENTRY_POINT))));
        string memory initialize = "initialize(address,address,(address,uint48,uint48,bytes32)[])";
        vm.prank(wallet);
        (bool ok,) = wallet.call(abi.encodeWithSignature(initialize, wallet, module, new Session[](0)));
        check(ok, "initialized");
    }

    /// One batch of `count` payments in a row, for the workflows from `first` on.
    function payInOneBatch(address account, Execution memory payment, uint256 first, uint256 count) private {
        PackedUserOperation[] memory ops = new PackedUserOperation[](count);
        for (uint256 i = 0; i < count; ++i) {
            ops[i] = built(account, first + i, builtCallData(account, occurrence(first + i), listOf(payment)));
        }
        submit(submissionOf(ops, approvals(count), firstOf(4)));
        check(module.isSpent(account, occurrence(first)), "the first passed validation");
    }

    /// Each kind of account must undo the payment when the charge reverts, and be the caller of the charge.
    function test_daily_budgets_are_charged_on_success() public {
        address[4] memory all = [makers[0], makers[1], createKernel(address(new OpenDoor())), createDelegatingWallet()];
        for (uint256 i = 0; i < all.length; ++i) {
            IDemoToken token = deployToken();
            IEntryPointDeposits(ENTRY_POINT).depositTo{value: 1 ether}(all[i]);
            setLimits(all[i], budgetedStepLimits(address(token), address(0xf1)));
            Execution memory payment = transferOf(address(token), address(0xf1), 1);
            // The account has no tokens yet.
            payInOneBatch(all[i], payment, 1, 1);
            token.mint(all[i], 10);
            // A real charge can run out of gas.
            IMocks(address(vm)).mockCallRevert(module.dailyBudgets(), chargeOf(occurrence(2)).callData, "");
            payInOneBatch(all[i], payment, 2, 1);
            eq(token.balanceOf(address(0xf1)), 0, "undone with its charge");
            payInOneBatch(all[i], payment, 3, 2);
            check(!module.isSpent(all[i], occurrence(4)), "one more was refused");
            (, uint256 spent) = module.spentOf(all[i], SESSION_KEY, 1);
            eq(spent, 1, "charged");
            eq(token.balanceOf(address(0xf1)), 1, IModules(all[i]).accountId());
        }
    }

    function test_accounts_ignore_a_cursor() public {
        bytes memory cursor = abi.encodePacked(uint64(1), uint64(2), uint32(3));
        bytes memory record = abi.encodeCall(ICounter.record, (1));
        bytes memory empty = abi.encodeCall(IExecute.execute, (BATCH, abi.encode(new Execution[](0))));
        for (uint256 i = 0; i < makers.length; ++i) {
            check(works(makers[i], bytes.concat(empty, cursor)), "an empty batch");
            execute(makers[i], 1, bytes.concat(single(address(counter), record), cursor));
            execute(makers[i], 2, bytes.concat(several(address(counter), record), cursor));
            eq(counter.count(makers[i], 1), 2, IModules(makers[i]).accountId());
        }
    }

    function test_nothing_executes_without_a_certificate() public {
        for (uint256 i = 0; i < makers.length; ++i) {
            PackedUserOperation[] memory ops = new PackedUserOperation[](1);
            ops[0] = built(makers[i], 1, single(address(counter), abi.encodeCall(ICounter.record, (1))));
            vm.expectRevert();
            IEntryPoint(ENTRY_POINT).handleOps(ops, AGGREGATOR);
        }
    }

    /// A Safe's adapter trusts the sender that the Safe reports, so a call to it could install any module.
    function test_no_session_calls_a_contract_that_controls_the_account() public {
        address door = address(new OpenDoor());
        bytes memory opens = abi.encodeCall(IModules.installModule, (1, door, ""));
        address safe = makers[1];
        vm.prank(safe);
        (bool ok,) = safe7579.call(abi.encodePacked(opens, safe));
        check(ok && IModules(safe).isModuleInstalled(1, door, ""), "what the refusal prevents");
        for (uint256 i = 0; i < makers.length; ++i) {
            address account = makers[i];
            address[3] memory targets = [account, address(module), i == 0 ? ENTRY_POINT : safe7579];
            for (uint256 j = 0; j < targets.length; ++j) {
                check(!works(account, single(targets[j], abi.encodePacked(opens, account))), "a single call");
                check(!works(account, several(targets[j], abi.encodePacked(opens, account))), "in a batch");
            }
            // Another account of the same kind is a contract like any other.
            check(works(account, single(makers[1 - i], "")), "a transfer to another account");
        }
    }

    /// A Safe that installs the module while it is created is one afterwards, too: its proxy then still runs the launchpad.
    function test_a_safe_is_recognised_while_it_is_created() public {
        address safe = makers[1];
        bytes32 singleton = vm.load(safe, bytes32(0));
        Session memory later = Session(address(0x1a7e), 0, 0, keccak256("policy"));
        vm.store(safe, bytes32(0), bytes32(uint256(uint160(address(new OpenDoor())))));
        vm.prank(safe);
        module.enableSession(later);
        vm.store(safe, bytes32(0), singleton);
        PackedUserOperation memory op = built(safe, 1, single(safe7579, hex"12345678"));
        op.signature =
            sessionData(later.sessionKey, occurrence(1), uint48(block.timestamp - 60), uint48(block.timestamp + 60));
        check(!works(op), "the adapter");
        op.callData = single(address(counter), abi.encodeCall(ICounter.record, (1)));
        check(works(op), "any other contract");
    }

    function test_an_owner_installs_and_removes_the_module() public {
        for (uint256 i = 0; i < makers.length; ++i) {
            IModules account = IModules(makers[i]);
            // Nexus keeps one validator.
            address door = address(new OpenDoor());
            vm.prank(address(account));
            account.installModule(1, door, "");
            // The list of validators is linked: the one before this module is the last installed.
            vm.prank(address(account));
            account.uninstallModule(1, address(module), abi.encode(door, bytes("")));
            eq(module.sessionKeysOf(address(account)).length, 0, "its sessions end");
            Session[] memory sessions = new Session[](1);
            sessions[0] = Session(SESSION_KEY, 0, 0, keccak256("policy"));
            vm.prank(address(account));
            account.installModule(1, address(module), abi.encode(sessions));
            execute(address(account), 3, single(address(counter), abi.encodeCall(ICounter.record, (3))));
            eq(counter.count(address(account), 3), 1, "it executes again");
        }
    }
}
