// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IEntryPoint, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Execution} from "@openzeppelin/contracts/interfaces/draft-IERC7579.sol";
import {Limits, CallRule, ArgumentRule, Budget} from "../src/interfaces/IDittoValidatorModule.sol";
import "./Network.sol";

interface IToken {
    function mint(address to, uint256 amount) external;
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
    function approve(address to, uint256 amount) external returns (bool);
    function balanceOf(address account) external view returns (uint256);
}

interface IOwned {
    function installModule(uint256 kind, address module, bytes calldata data) external;
    function setOwner(address owner) external;
    function signer() external view returns (address);
}

/// A module that an account may have installed: a session that could call it as the account could become the
/// account's owner.
contract OwnableExecutor {
    mapping(address account => address) public ownerOf;

    function isModuleType(uint256 kind) external pure returns (bool) {
        return kind == 2;
    }

    function onInstall(bytes calldata) external {}

    function setOwner(address owner) external {
        ownerOf[msg.sender] = owner;
    }
}

/// A paymaster that charges accounts in a token, one unit per wei, like wallets' stablecoin paymasters.
contract TokenPaymaster {
    IToken immutable token;

    constructor(IToken token_) {
        token = token_;
    }

    function validatePaymasterUserOp(PackedUserOperation calldata op, bytes32, uint256 maxCost)
        external
        returns (bytes memory, uint256)
    {
        token.transferFrom(op.sender, address(this), maxCost);
        return ("", 0);
    }
}

/// Operations that the module refuses despite the operators' approval, and the limits of sessions.
contract GuardsTest is Network {
    address constant FRIEND = address(0xf1);
    uint128 constant LIMIT = 400_000;
    IToken token;
    uint256 next;

    function setUp() public {
        deployNetwork(4);
        addAccounts(1);
        token = IToken(vm.deployCode("DemoToken.sol:DemoToken", abi.encode("Demo", "DEMO")));
        token.mint(accounts[0], 1e30);
        vm.deal(accounts[0], 10 ether);
    }

    // ---------------------------------------------------------------- operations

    function withCallData(bytes memory callData) internal returns (PackedUserOperation memory op) {
        uint256 workflow = ++next + 100;
        op = operationTo(accounts[0], workflow, address(counter), "");
        op.callData = callData;
        op.accountGasLimits = bytes32((uint256(LIMIT) << 128) | LIMIT);
    }

    function one(address target, uint256 value, bytes memory data) internal pure returns (bytes memory) {
        return abi.encodeCall(IExecute.execute, (bytes32(0), abi.encodePacked(target, value, data)));
    }

    function several(Execution[] memory calls) internal pure returns (bytes memory) {
        return abi.encodeCall(IExecute.execute, (bytes32(uint256(1) << 248), abi.encode(calls)));
    }

    /// Submits an approved operation; returns the module's refusal, or nothing if it was executed.
    function attempt(PackedUserOperation memory op) internal returns (bytes memory refusal) {
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = op;
        Submission memory s = submissionOf(ops, approvals(1), firstOf(4));
        vm.prank(AGGREGATOR);
        try center.submit(s.proposal, s.performerSignature, s.batch, s.certificate) {}
        catch (bytes memory data) {
            eq(bytes4(data), IAttestationCenter.NothingExecuted.selector, "NothingExecuted is the only reason to revert");
            (, bytes memory reason) = abi.decode(tail(data), (bytes32, bytes));
            // Cut to 256 bytes: FailedOpWithRevert(index, "AA23 reverted", inner), whose inner data begin at 4 + 6 words.
            check(bytes4(reason) == IEntryPoint.FailedOpWithRevert.selector, "the module reverted");
            refusal = new bytes(reason.length - 196);
            for (uint256 i = 0; i < refusal.length; ++i) {
                refusal[i] = reason[i + 196];
            }
        }
    }

    function tail(bytes memory data) internal pure returns (bytes memory rest) {
        rest = new bytes(data.length - 4);
        for (uint256 i = 0; i < rest.length; ++i) {
            rest[i] = data[i + 4];
        }
    }

    function refused(bytes memory callData, bytes4 reason, string memory what) internal {
        bytes memory refusal = attempt(withCallData(callData));
        check(refusal.length != 0, string.concat(what, ": went through"));
        eq(bytes4(refusal), reason, what);
    }

    function goes(bytes memory callData, string memory what) internal {
        eq(attempt(withCallData(callData)).length, 0, what);
    }

    // ---------------------------------------------------------------- forbidden targets

    function test_no_session_calls_a_contract_that_controls_the_account() public {
        OwnableExecutor executor = new OwnableExecutor();
        vm.prank(accounts[0]);
        IOwned(accounts[0]).installModule(2, address(executor), "");
        address[6] memory targets =
            [accounts[0], address(0), address(module), address(hook), ENTRY_POINT, address(executor)];
        string[6] memory names =
            ["the account", "zero, the account too", "the module", "the hook", "the EntryPoint", "another module"];
        Execution[] memory batch = new Execution[](2);
        batch[0] = Execution(address(counter), 0, abi.encodeCall(ICounter.record, (1)));
        for (uint256 i = 0; i < targets.length; ++i) {
            bytes memory data = abi.encodeCall(IOwned.setOwner, (address(0xbad)));
            refused(one(targets[i], 0, data), IDittoValidatorModule.TargetRefused.selector, names[i]);
            batch[1] = Execution(targets[i], 0, data);
            refused(several(batch), IDittoValidatorModule.TargetRefused.selector, names[i]);
        }
        eq(counter.total(), 0, "nothing executed");
        eq(IOwned(accounts[0]).signer(), vm.addr(OWNER_KEY), "the owner did not change");
    }

    function test_only_execute_with_calls() public {
        bytes memory install = abi.encodeCall(IOwned.installModule, (1, address(0xbad), ""));
        refused(install, IDittoValidatorModule.OnlyExecute.selector, "installModule");
        bytes memory execution = abi.encodePacked(address(counter), uint256(0), abi.encodeCall(ICounter.record, (1)));
        bytes32[4] memory modes = [
            bytes32(uint256(0xff) << 248),
            bytes32(uint256(0xfe) << 248),
            bytes32(uint256(1) << 240),
            bytes32(uint256(1))
        ];
        for (uint256 i = 0; i < modes.length; ++i) {
            refused(
                abi.encodeCall(IExecute.execute, (modes[i], execution)),
                IDittoValidatorModule.ModeRefused.selector,
                "mode"
            );
        }
        // The account would read the calls from another position than the module.
        bytes memory shifted = abi.encodeCall(IExecute.execute, (bytes32(0), execution));
        shifted[67] = 0x60;
        refused(shifted, IDittoValidatorModule.CallsMalformed.selector, "offset");
        goes("", "a batch without calls");
    }

    /// Changes any single byte of a batch's encoding: either the module refuses it, or only the two counters' calls
    /// are made.
    function testFuzz_an_encoding_that_is_not_canonical(uint256 at, uint8 flip) public {
        Execution[] memory batch = new Execution[](2);
        batch[0] = Execution(address(counter), 0, abi.encodeCall(ICounter.record, (1)));
        batch[1] = Execution(address(counter), 0, abi.encodeCall(ICounter.record, (2)));
        bytes memory callData = several(batch);
        // Heads, offsets and lengths, but not the calls themselves.
        uint256[11] memory words = [uint256(1), 2, 3, 4, 5, 6, 9, 10, 14, 15, 0];
        uint256 place = 4 + 32 * words[at % 10] + (at >> 8) % 32;
        callData[place] ^= bytes1(flip == 0 ? 1 : flip);
        bytes memory refusal = attempt(withCallData(callData));
        check(refusal.length != 0 || counter.total() <= 2, "nothing else is called");
        if (refusal.length != 0) eq(counter.total(), 0, "nothing is called");
    }

    /// Batches of any size with any data: the account makes exactly the calls that the module reads. The last call
    /// is refused only if it targets the account.
    function testFuzz_batches(uint256 seed) public {
        uint256 count = seed % 7;
        Execution[] memory batch = new Execution[](count + 1);
        for (uint256 i = 0; i < count; ++i) {
            bytes memory record = abi.encodeCall(ICounter.record, (i + 1));
            batch[i] = Execution(address(counter), 0, bytes.concat(record, new bytes((seed >> (8 * i + 8)) & 0xff)));
        }
        bool own = seed >> 255 == 1;
        batch[count] = Execution(own ? accounts[0] : FRIEND, 0, new bytes((seed >> 100) % 70));
        if (own) refused(several(batch), IDittoValidatorModule.TargetRefused.selector, "calls to the account itself");
        else goes(several(batch), "others");
        eq(counter.total(), own ? 0 : count, "every call executes once");
    }

    function test_all_sessions_end_in_one_call() public {
        vm.startPrank(accounts[0]);
        for (uint160 i = 1; i < 64; ++i) {
            module.enableSession(Session(address(i), 0, 0, 0));
        }
        module.revokeAllSessions();
        uint256 used = vm.lastCallGas().gasTotalUsed;
        module.revokeAllSessions();
        vm.stopPrank();
        print(string.concat("revokeAllSessions of 64: ", vm.toString(used)));
        eq(module.sessionKeysOf(accounts[0]).length, 0, "no session key is left");
        refused(one(address(counter), 0, ""), IDittoValidatorModule.SessionUnknown.selector, "revoked");
    }

    function test_an_owner_changes_its_key() public {
        vm.expectRevert();
        IOwned(accounts[0]).setOwner(address(0xbad));
        vm.prank(accounts[0]);
        IOwned(accounts[0]).setOwner(FRIEND);
        eq(IOwned(accounts[0]).signer(), FRIEND, "the owner has changed");
    }

    // ---------------------------------------------------------------- limits

    /// transfer to a friend: at most 100 at once and 250 a day; ether to the friend, at most 1 a day; record(7).
    function friendly() internal view returns (Limits memory limits) {
        address[] memory friends = new address[](2);
        (friends[0], friends[1]) = (address(0xf0), FRIEND);
        limits.budgets = new Budget[](2);
        limits.budgets[0] = Budget(100, 250);
        limits.budgets[1] = Budget(1 ether, 1 ether);
        limits.rules = new CallRule[](3);
        limits.rules[0] = CallRule(address(token), IToken.transfer.selector, 0, new ArgumentRule[](0), 0, friends, 1, 1);
        limits.rules[1] =
            CallRule(FRIEND, 0, type(uint256).max, new ArgumentRule[](0), 0, new address[](0), 2, type(uint16).max);
        ArgumentRule[] memory seven = new ArgumentRule[](1);
        seven[0] = ArgumentRule(0, 7, 7);
        limits.rules[2] = CallRule(address(counter), ICounter.record.selector, 0, seven, 0, new address[](0), 0, 0);
    }

    function limit() internal {
        vm.prank(accounts[0]);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, keccak256("policy")), friendly());
    }

    function transfer(address to, uint256 amount) internal view returns (bytes memory) {
        return one(address(token), 0, abi.encodeCall(IToken.transfer, (to, amount)));
    }

    function test_a_limited_session() public {
        limit();
        bytes4 out = IDittoValidatorModule.CallOutOfLimits.selector;
        bytes4 over = IDittoValidatorModule.BudgetExceeded.selector;
        goes(transfer(FRIEND, 100), "within");
        refused(transfer(FRIEND, 101), over, "the limit per operation");
        refused(transfer(address(0xbad), 1), out, "another recipient");
        refused(one(address(token), 0, abi.encodeCall(IToken.approve, (FRIEND, 1))), out, "another function");
        refused(one(address(token), 1, abi.encodeCall(IToken.transfer, (FRIEND, 1))), out, "a transfer with ether");
        refused(
            one(address(token), 0, abi.encodePacked(IToken.transfer.selector, uint256(uint160(FRIEND)))), out, "cut off"
        );
        refused(one(address(counter), 0, abi.encodeCall(ICounter.record, (8))), out, "another argument");
        goes(one(address(counter), 0, abi.encodeCall(ICounter.record, (7))), "the allowed argument");
        goes(one(FRIEND, 1 ether, ""), "ether");
        refused(one(FRIEND, 1, ""), over, "all ether of the day is spent");
        refused(one(FRIEND, 0, hex"00000000"), out, "four zeros are no selector");

        // The amounts of one operation's calls add up.
        Execution[] memory batch = new Execution[](2);
        batch[0] = Execution(address(token), 0, abi.encodeCall(IToken.transfer, (FRIEND, 60)));
        batch[1] = batch[0];
        refused(several(batch), over, "60 and 60 in one operation");
        batch[1] = Execution(address(token), 0, abi.encodeCall(IToken.transfer, (FRIEND, 40)));
        goes(several(batch), "60 and 40 in one operation");
        refused(transfer(FRIEND, 51), over, "251 in one day");
        (uint256 day, uint256 amount) = module.spentOf(accounts[0], SESSION_KEY, 1);
        check(day == (block.timestamp - 60) / 1 days && amount == 200, "spent");
        vm.warp(block.timestamp + 1 days);
        goes(transfer(FRIEND, 100), "the next day has a new budget");
        eq(token.balanceOf(FRIEND), 300, "received");
    }

    /// The certificate's signers also choose the operation's validity: they must not be able to use an earlier
    /// day's budget.
    function test_budgets_of_past_days_cannot_be_used() public {
        limit();
        PackedUserOperation memory op = withCallData(transfer(FRIEND, 100));
        uint256 occurrence_ = occurrence(next + 100);
        op.signature = sessionData(SESSION_KEY, occurrence_, uint48(block.timestamp - 2 days), uint48(block.timestamp));
        eq(bytes4(attempt(op)), IDittoValidatorModule.WindowTooLong.selector, "a validity of two days");
        op.signature = sessionData(SESSION_KEY, occurrence_, uint48(block.timestamp - 60), 0);
        eq(bytes4(attempt(op)), IDittoValidatorModule.WindowTooLong.selector, "a validity without end");
        goes(transfer(FRIEND, 100), "today");
        goes(transfer(FRIEND, 100), "today");
        op = withCallData(transfer(FRIEND, 100));
        op.signature = sessionData(
            SESSION_KEY, occurrence(next + 100), uint48(block.timestamp - 1 days + 1), uint48(block.timestamp + 1)
        );
        eq(bytes4(attempt(op)), IDittoValidatorModule.BudgetExceeded.selector, "what was spent yesterday counts for today");
    }

    function test_an_unused_budget_ends_with_its_day() public {
        limit();
        uint48 midnight = uint48(block.timestamp / 1 days + 1) * 1 days;
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = withCallData(transfer(FRIEND, 100));
        ops[0].signature = sessionData(SESSION_KEY, occurrence(next + 100), midnight - 1, midnight + 12 hours);
        Submission memory s = submissionOf(ops, approvals(1), firstOf(4));
        vm.warp(midnight + 15 minutes + 1);
        vm.prank(AGGREGATOR);
        vm.expectRevert();
        center.submit(s.proposal, s.performerSignature, s.batch, s.certificate);
        vm.warp(midnight + 15 minutes);
        eq(attempt(ops[0]).length, 0, "valid until a quarter past midnight");
    }

    function test_limits_stay_until_they_are_removed() public {
        uint256 first = module.enabledAt(accounts[0], SESSION_KEY);
        vm.warp(block.timestamp + 5);
        limit();
        eq(module.enabledAt(accounts[0], SESSION_KEY), first, "a change keeps the beginning");
        vm.prank(accounts[0]);
        module.enableSession(Session(SESSION_KEY, 0, 0, keccak256("another policy")));
        eq(module.limitsOf(accounts[0], SESSION_KEY).rules.length, 3, "kept");
        refused(transfer(address(0xbad), 1), IDittoValidatorModule.CallOutOfLimits.selector, "still");
        vm.startPrank(accounts[0]);
        module.revokeSession(SESSION_KEY);
        module.enableSession(Session(SESSION_KEY, 0, 0, 0));
        Limits memory none;
        vm.expectRevert(IDittoValidatorModule.LimitsInvalid.selector);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, 0), none);
        none = friendly();
        none.rules[0].budget = 3;
        vm.expectRevert(IDittoValidatorModule.LimitsInvalid.selector);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, 0), none);
        vm.stopPrank();
        refused(transfer(address(0xbad), 1), IDittoValidatorModule.CallOutOfLimits.selector, "after a revocation");
        vm.prank(accounts[0]);
        module.removeLimits(SESSION_KEY);
        eq(module.limitsOf(accounts[0], SESSION_KEY).rules.length, 0, "gone");
        eq(module.enabledAt(accounts[0], SESSION_KEY), first + 5, "the session begins again");
        goes(transfer(address(0xbad), 1), "like a session without limits");
    }

    /// Random transfers: the friend never gets more than 100 at once or 250 a day, and nobody else anything.
    function testFuzz_budgets(uint256 seed) public {
        limit();
        for (uint256 day = 0; day < 2; ++day) {
            uint256 before = token.balanceOf(FRIEND);
            uint256 expected;
            for (uint256 i = 0; i < 5; ++i) {
                seed = uint256(keccak256(abi.encode(seed)));
                uint256 amount = seed % 8 == 0 ? type(uint256).max - seed % 300 : (seed >> 8) % 130;
                bool friend = (seed >> 64) % 4 != 0;
                bool went = attempt(withCallData(transfer(friend ? FRIEND : address(0xbad), amount))).length == 0;
                bool may = friend && amount <= 100 && expected + amount <= 250;
                check(went == may, "the limits alone decide");
                if (may) expected += amount;
            }
            eq(token.balanceOf(FRIEND) - before, expected, "received");
            vm.warp(block.timestamp + 1 days);
        }
        eq(token.balanceOf(address(0xbad)), 0, "strangers");
    }

    /// Limits the fee of an operation, and that of a day together with the ether that is sent.
    function test_a_lower_bound_and_missing_arguments() public {
        Limits memory limits = friendly();
        limits.rules[0].budget = 0;
        limits.rules[2].arguments[0].most = type(uint256).max;
        vm.prank(accounts[0]);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, 0), limits);
        bytes[3] memory calls = [
            one(address(counter), 0, abi.encodeCall(ICounter.record, (6))),
            one(address(counter), 0, abi.encodePacked(ICounter.record.selector, bytes1(0xff))),
            one(address(token), 0, abi.encodePacked(IToken.transfer.selector))
        ];
        for (uint256 i = 0; i < calls.length; ++i) {
            eq(bytes4(attempt(withCallData(calls[i]))), IDittoValidatorModule.CallOutOfLimits.selector, "refused");
        }
        eq(attempt(withCallData(one(address(counter), 0, abi.encodeCall(ICounter.record, (7))))).length, 0, "the bound");
    }

    function limitFee(uint256 most) internal {
        Limits memory limits = friendly();
        CallRule[] memory rules = new CallRule[](4);
        (rules[0], rules[1], rules[2]) = (limits.rules[0], limits.rules[1], limits.rules[2]);
        rules[3] = CallRule(address(0), 0, most, new ArgumentRule[](0), 0, new address[](0), 2, type(uint16).max);
        limits.rules = rules;
        vm.prank(accounts[0]);
        module.enableSessionWithLimits(Session(SESSION_KEY, 0, 0, keccak256("policy")), limits);
    }

    /// The same by way of a paymaster that may take the account's tokens.
    function test_a_limited_fee_that_a_paymaster_takes_in_tokens() public {
        address paymaster = address(new TokenPaymaster(token));
        IEntryPointDeposits(ENTRY_POINT).depositTo{value: 10 ether}(paymaster);
        vm.prank(accounts[0]);
        token.approve(paymaster, type(uint256).max);
        PackedUserOperation memory op = withCallData(transfer(FRIEND, 1));
        op.paymasterAndData = abi.encodePacked(paymaster, uint128(200_000), uint128(0));
        uint256 gas_ = 2 * uint256(LIMIT) + 50_000 + 200_000;
        limitFee(gas_ * 2 gwei);
        op.gasFees = bytes32(uint256(2 gwei + 1));
        uint256 before = token.balanceOf(accounts[0]);
        eq(bytes4(attempt(op)), IDittoValidatorModule.FeeOutOfLimits.selector, "one wei more");
        eq(token.balanceOf(accounts[0]), before, "nothing is taken");
        op.gasFees = bytes32(uint256(2 gwei));
        eq(attempt(op).length, 0, "the highest price");
        eq(before - token.balanceOf(accounts[0]), gas_ * 2 gwei + 1, "the fee, and the transfer");
    }

    /// A quorum that sets a very high gas price would otherwise pay an account's ether to the submitter.
    function test_a_limited_fee() public {
        limitFee((2 * uint256(LIMIT) + 50_000) * 2 gwei); // withCallData
        PackedUserOperation memory op = withCallData(transfer(FRIEND, 1));
        op.gasFees = bytes32(uint256(2 gwei));
        eq(attempt(op).length, 0, "the highest price");
        op = withCallData(transfer(FRIEND, 1));
        op.gasFees = bytes32(uint256(2 gwei + 1));
        eq(bytes4(attempt(op)), IDittoValidatorModule.FeeOutOfLimits.selector, "one wei more");
        refused(one(FRIEND, 1 ether, ""), IDittoValidatorModule.BudgetExceeded.selector, "ether and fee share a budget");
        goes(one(FRIEND, 0.9 ether, ""), "both fit");
        refused(one(address(0), 0, ""), IDittoValidatorModule.TargetRefused.selector, "the rule allows no call");
    }

    /// The cost of limits: the first and the second transfer of a day, with and without them.
    function test_gas_of_limits() public {
        uint256[4] memory used;
        for (uint256 i = 0; i < 4; ++i) {
            if (i == 2) limit();
            goes(transfer(FRIEND, 10), "goes");
            used[i] = vm.lastCallGas().gasTotalUsed;
        }
        print(
            string.concat(
                "limits cost ", vm.toString(used[2] - used[1]), ", later that day ", vm.toString(used[3] - used[1])
            )
        );
        check(used[2] - used[1] < 50_000 && used[3] - used[1] < 32_000, "the limits fit a verification limit of 100,000");
    }

    // ---------------------------------------------------------------- the hook

    /// Deploys a contract to the address that belongs to this nonce: every call in between takes one. From outside, because a test ends at a
    /// deployment that is expected to revert.
    function deployCenter(uint64 nonce, bytes calldata arguments) external returns (address) {
        (bool ok,) = address(vm).call(abi.encodeWithSignature("setNonce(address,uint64)", address(this), nonce));
        check(ok, "setNonce");
        return vm.deployCode("AttestationCenter.sol:AttestationCenter", arguments);
    }

    function test_another_hook_waits_a_week() public {
        // A later deployment: its hook for the same module, and its AttestationCenter.
        uint64 nonce = vm.getNonce(address(this)) + 100;
        address centerAt = vm.computeCreateAddress(address(this), nonce);
        address other = vm.deployCode("DittoHook.sol:DittoHook", abi.encode(ENTRY_POINT, centerAt, module));
        bytes memory arguments =
            abi.encode(address(this), obls, other, ENTRY_POINT, GENESIS, SLOT_SECONDS, AGGREGATOR_DEADLINE);
        uint256 state = vm.snapshotState();
        try this.deployCenter(nonce, arguments) returns (address) {
            revert("a center whose hook nobody proposed");
        } catch {}
        vm.revertToState(state);

        vm.prank(address(0xbad));
        vm.expectRevert(abi.encodeWithSelector(IDittoValidatorModule.OnlyGovernance.selector, address(0xbad)));
        module.proposeNextHook(other);
        vm.expectRevert();
        module.proposeNextHook(address(counter));
        module.proposeNextHook(other);
        (address next_, uint256 from) = module.nextHook();
        check(next_ == other && from == block.timestamp + 7 days && module.hook() == address(hook), "proposed");
        state = vm.snapshotState();
        module.proposeNextHook(address(0));
        vm.warp(from);
        vm.expectRevert(abi.encodeWithSelector(IDittoValidatorModule.HookNotDue.selector, address(0), 0));
        module.applyNextHook();
        vm.revertToState(state);

        IAttestationCenter old = center;
        center = IAttestationCenter(this.deployCenter(nonce, arguments));
        eq(address(center), centerAt, "the contract is at the predicted address");
        center.setTaskDefinition(TASK, TaskDefinition(2, 3, 1, 3, 1, true, 0, 0));
        vm.warp(from - 1);
        vm.expectRevert(abi.encodeWithSelector(IDittoValidatorModule.HookNotDue.selector, other, from));
        module.applyNextHook();
        // Until then the old hook serves the account, and the new one cannot.
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = withCallData(one(address(counter), 0, abi.encodeCall(ICounter.record, (1))));
        submitReverts(
            submissionOf(ops, approvals(1), firstOf(4)),
            abi.encodeWithSelector(IDittoValidatorModule.OnlyHook.selector, other)
        );
        // Accounts created since the announcement may not know of it.
        state = vm.snapshotState();
        vm.warp(from + 7 days);
        vm.expectRevert(abi.encodeWithSelector(IDittoValidatorModule.HookNotDue.selector, address(0), 0));
        module.applyNextHook();
        vm.revertToState(state);
        vm.warp(from);
        vm.prank(address(0xbad));
        module.applyNextHook();
        eq(module.hook(), other, "the module has the new hook");
        goes(one(address(counter), 0, abi.encodeCall(ICounter.record, (1))), "the account needs no change");
        center = old;
        ops[0] = withCallData(one(address(counter), 0, abi.encodeCall(ICounter.record, (2))));
        submitReverts(
            submissionOf(ops, approvals(1), firstOf(4)),
            abi.encodeWithSelector(IDittoValidatorModule.OnlyHook.selector, address(hook))
        );
        eq(counter.total(), 1, "only the new center executed");
    }
}
