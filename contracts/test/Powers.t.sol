// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable2Step} from "@openzeppelin/contracts/access/Ownable2Step.sol";
import {IRewards, Rates} from "../src/stake/IRewards.sol";
import {IStakerPayments} from "../src/stake/IStakerPayments.sol";
import {IAnnouncedCalls} from "./AnnouncedCalls.t.sol";
import {ExecutionTerms, Setting} from "./entrypoint/Setting.sol";
import "./TwoChains.sol";

// One test for each power of governance, named test_<Contract>_<function>. A script compares the names with the table
// "Settings of governance" in docs/contracts.md.

address constant STRANGER = address(0xbad);

/// Makes a call that a stranger cannot make.
function use(address target, bytes memory data) {
    vm.prank(STRANGER);
    (bool ok,) = target.call(data);
    check(!ok, "a stranger has this power");
    (ok,) = target.call(data);
    check(ok, "governance lacks this power");
}

function tooEarly(address target, bytes memory data, bytes4 expected) {
    (bool ok, bytes memory reason) = target.call(data);
    check(!ok, "the call did not wait");
    eq(bytes4(reason), expected, "the call failed for another reason");
}

/// Renouncing has no delay, but the owner must first offer the ownership to the contract itself.
function renounceInTwoSteps(address target) {
    Ownable2Step owned = Ownable2Step(target);
    bytes memory renounce = abi.encodeCall(owned.renounceOwnership, ());
    bytes4 notOffered = bytes4(keccak256("RenunciationNotOffered()"));
    tooEarly(target, renounce, notOffered);
    owned.transferOwnership(STRANGER);
    tooEarly(target, renounce, notOffered);
    owned.transferOwnership(target);
    use(target, renounce);
    check(owned.owner() == address(0) && owned.pendingOwner() == address(0), "no owner");
}

/// Both chains' sets settle in one day.
contract PowersTest is TwoChains {
    address payable constant PAYEE = payable(address(0x9a1d));
    uint32 constant EPOCH = 1 days;

    IRewards rewards;

    function setUp() public {
        deployTwoChains();
        obls.setSettleSeconds(1 days);
        eq(keys.settleSeconds(), 1 days, "L1");
        bytes memory arguments = abi.encode(this, handler, center, EPOCH, Rates(9, 9, 9));
        rewards = IRewards(vm.deployCode("Rewards.sol:Rewards", arguments));
        vm.deal(address(rewards), 1 ether);
    }

    function newSlasher() internal override returns (address) {
        return slasherWith(0);
    }

    function countsAfter(uint32 setId, uint256 delay) internal {
        pass(delay - 1);
        check(!obls.isAccepted(setId), "the set did not wait");
        pass(1);
        check(obls.isAccepted(setId), "the set counts");
    }

    /// Makes this contract the power source, and lets that notice end.
    function governByHand() internal {
        obls.setPowerSource(address(this));
        pass(7 days);
    }

    // ---------------------------------------------------------------- OBLS

    /// Seven days, even for a source that follows stake.
    function test_OBLS_setPowerSource() public {
        handler = IInternalTaskHandler(
            vm.deployCode("InternalTaskHandler.sol:InternalTaskHandler", abi.encode(obls, RESCUER))
        );
        use(address(obls), abi.encodeCall(obls.setPowerSource, (address(handler))));
        eq(obls.powerSourceNoticeEnds(), block.timestamp + 7 days, "reported");
        countsAfter(commit(nextSet(four(1, 1, 1, 1), 1), firstOf(SIZE)), 7 days);
        obls.setPowerSource(address(handler));
        countsAfter(commit(nextSet(four(1, 1, 1, 2), 2), firstOf(4)), 1 days);
    }

    function test_OBLS_setVotingPower() public {
        governByHand();
        uint96[] memory power = new uint96[](1);
        power[0] = 1e20;
        use(address(obls), abi.encodeCall(obls.setVotingPower, (only(operators[0].controller), power)));
        eq(obls.membersOf(1)[0].power, 100, "the set in force keeps its powers");
        countsAfter(obls.commitSet(), 7 days);
        eq(obls.membersOf(2)[0].power, 1e20, "the next one has the new power");
    }

    /// The settling time for a source that follows stake, and seven days for a key.
    function test_OBLS_commitSet() public {
        countsAfter(commit(nextSet(four(1, 1, 1, 1), 1), firstOf(SIZE)), 1 days);
        governByHand();
        use(address(obls), abi.encodeCall(obls.commitSet, ()));
        countsAfter(3, 7 days);
    }

    /// Immediate, once the notice of the power source has ended.
    function test_OBLS_setJailed() public {
        obls.setPowerSource(address(this));
        pass(7 days - 1);
        bytes memory jail = abi.encodeCall(obls.setJailed, (operators[0].controller, true));
        tooEarly(address(obls), jail, IOBLS.PowerSourceUnderNotice.selector);
        pass(1);
        use(address(obls), jail);
        check(!obls.isMember(1, operators[0].signer), "immediate");
    }

    function test_OBLS_withdrawSet() public {
        uint32 setId = commit(nextSet(four(1, 1, 1, 1), 1), firstOf(SIZE));
        use(address(obls), abi.encodeCall(obls.withdrawSet, ()));
        eq(obls.countsFrom(setId), type(uint64).max, "immediate");
    }

    function test_OBLS_setGraceSeconds() public {
        vm.expectRevert(IOBLS.SetsOutliveStake.selector);
        obls.setGraceSeconds(11 days);
        use(address(obls), abi.encodeCall(obls.setGraceSeconds, (11 days - 1)));
        (uint64 next, uint64 from) = obls.nextGraceSeconds();
        check(next == 11 days - 1 && from == block.timestamp + 7 days, "reported");
        pass(7 days - 1);
        eq(obls.graceSeconds(), GRACE, "an increase waits");
        pass(1);
        eq(obls.graceSeconds(), next, "increased");
        obls.setGraceSeconds(1);
        eq(obls.graceSeconds(), 1, "a decrease is immediate");
    }

    function test_OBLS_setSettleSeconds() public {
        vm.expectRevert(IOBLS.SetsOutliveStake.selector);
        obls.setSettleSeconds(5 days);
        use(address(obls), abi.encodeCall(obls.setSettleSeconds, (1 hours)));
        pass(7 days - 1);
        eq(obls.settleSeconds(), 1 days, "a decrease waits");
        pass(1);
        eq(obls.settleSeconds(), 1 hours, "decreased");
        obls.setSettleSeconds(4 days);
        eq(obls.settleSeconds(), 4 days, "an increase is immediate");
    }

    function test_OBLS_setPairingGas() public {
        use(address(obls), abi.encodeCall(obls.setPairingGas, (900_000)));
        eq(obls.pairingGas(), 900_000, "immediate");
    }

    function test_OBLS_renounceOwnership() public {
        renounceInTwoSteps(address(obls));
    }

    // ---------------------------------------------------------------- AttestationCenter and module

    function test_AttestationCenter_setTaskDefinition() public {
        TaskDefinition memory rule = TaskDefinition(2, 3, 1, 3, 0, true, 1, 0);
        use(address(center), abi.encodeCall(center.setTaskDefinition, (TASK, rule)));
        pass(7 days - 1);
        bytes memory apply_ = abi.encodeCall(center.applyTaskDefinition, (TASK, rule));
        tooEarly(address(center), apply_, IAttestationCenter.TaskDefinitionNotDue.selector);
        pass(1);
        eq(center.definitionNoticeEnds(), block.timestamp, "reported until it is applied");
        center.applyTaskDefinition(TASK, rule);
        check(center.taskDefinition(TASK).maxAttesters == 1 && center.definitionNoticeEnds() == 0, "applied");
        center.setTaskDefinition(TASK, TaskDefinition(3, 4, 1, 3, 0, true, 1, 0));
        center.setTaskDefinition(TASK, rule);
        eq(center.definitionNoticeEnds(), 0, "the current rule withdraws a proposal");
        rule.active = false;
        center.setTaskDefinition(TASK, rule);
        check(!center.taskDefinition(TASK).active, "deactivating is immediate");
    }

    function test_AttestationCenter_setGasTerms() public {
        GasTerms memory terms = center.gasTerms();
        terms.base *= 2;
        use(address(center), abi.encodeCall(center.setGasTerms, (terms)));
        eq(center.gasTerms().base, terms.base, "immediate");
    }

    /// Immediate on chain. Nodes count their notice from `announcedAt`.
    function test_AttestationCenter_announce() public {
        use(address(center), abi.encodeCall(center.announce, ("text")));
        eq(keccak256(bytes(center.announcement())), keccak256("text"), "immediate");
        eq(center.announcedAt(), block.timestamp, "dated");
    }

    function test_AttestationCenter_renounceOwnership() public {
        renounceInTwoSteps(address(center));
    }

    function test_DittoValidatorModule_proposeNextHook() public {
        address next = vm.deployCode("DittoHook.sol:DittoHook", abi.encode(ENTRY_POINT, center, module));
        use(address(module), abi.encodeCall(module.proposeNextHook, (next)));
        pass(7 days - 1);
        tooEarly(address(module), abi.encodeCall(module.applyNextHook, ()), IDittoValidatorModule.HookNotDue.selector);
        pass(1);
        module.applyNextHook();
        eq(module.hook(), next, "applied");
    }

    /// Only before the first announcement: see Predecessor.t.sol.
    function test_DittoValidatorModule_setPredecessor() public {
        use(address(module), abi.encodeCall(module.setPredecessor, (IDittoValidatorModule(PAYEE))));
        eq(address(module.predecessor()), PAYEE, "immediate");
    }

    // ---------------------------------------------------------------- InternalTaskHandler

    /// Seven days, and then the settling time.
    function test_InternalTaskHandler_proposeRescue() public {
        handler.setRescuer(address(this));
        NextSet memory next = nextSet(four(1, 0, 0, 0), 1);
        use(address(handler), abi.encodeCall(handler.proposeRescue, (next.controllers, next.powers)));
        pass(7 days - 1);
        bytes memory apply_ = abi.encodeCall(handler.applyRescue, (next.controllers, next.powers));
        tooEarly(address(handler), apply_, IInternalTaskHandler.RescueTooEarly.selector);
        pass(1);
        countsAfter(handler.applyRescue(next.controllers, next.powers), 1 days);
    }

    function test_InternalTaskHandler_setRescuer() public {
        use(address(handler), abi.encodeCall(handler.setRescuer, (PAYEE)));
        eq(handler.rescuer(), PAYEE, "immediate");
    }

    function test_InternalTaskHandler_setRewards() public {
        use(address(handler), abi.encodeCall(handler.setRewards, (PAYEE)));
        eq(handler.rewards(), PAYEE, "immediate");
    }

    function test_InternalTaskHandler_setChallenges() public {
        use(address(handler), abi.encodeCall(handler.setChallenges, (PAYEE)));
        pass(18 days - 1);
        eq(handler.challenges(), address(challenges), "waits");
        pass(1);
        eq(handler.challenges(), PAYEE, "in force");
        handler.setChallenges(address(0));
        eq(handler.challenges(), address(0), "naming none is immediate");
    }

    function test_InternalTaskHandler_release() public {
        convict(0);
        use(address(handler), abi.encodeCall(handler.release, (operators[0].controller)));
        check(!isJailed(0), "immediate");
    }

    // ---------------------------------------------------------------- ChallengeManager

    function test_ChallengeManager_refuse() public {
        use(address(challenges), abi.encodeCall(challenges.refuse, (convict(0))));
        check(!isJailed(0), "immediate");
    }

    function test_ChallengeManager_setPenalty() public {
        use(address(challenges), abi.encodeCall(challenges.setPenalty, (Fault.Dissent, 1e15)));
        pass(18 days);
        eq(challenges.penaltyOf(Fault.Dissent, slotNow() - 1), 0, "slots during the notice");
        eq(challenges.penaltyOf(Fault.Dissent, slotNow()), 1e15, "later slots");
        challenges.setPenalty(Fault.Dissent, 0);
        eq(challenges.penaltyOf(Fault.Dissent, slotNow()), 0, "ending it is immediate");
    }

    function test_ChallengeManager_renounceOwnership() public {
        renounceInTwoSteps(address(challenges));
    }

    // ---------------------------------------------------------------- Rewards

    function test_Rewards_setRates() public {
        use(address(rewards), abi.encodeCall(rewards.setRates, (TASK, Rates(1, 2, 3), 0)));
        (Rates memory next,,) = rewards.ratesOf(TASK, rewards.currentEpoch() + 1);
        (Rates memory later,,) = rewards.ratesOf(TASK, rewards.currentEpoch() + 2);
        check(next.performer == 0 && later.performer == 1, "from the epoch after next");
    }

    function test_Rewards_announceWithdrawal() public {
        use(address(rewards), abi.encodeCall(rewards.announceWithdrawal, (1 ether)));
        pass(2 * EPOCH + 7 days - 1);
        tooEarly(address(rewards), abi.encodeCall(rewards.withdraw, (PAYEE)), IRewards.NothingAnnounced.selector);
        pass(1);
        rewards.withdraw(PAYEE);
    }

    function test_Rewards_withdraw() public {
        bytes memory withdraw = abi.encodeCall(rewards.withdraw, (PAYEE));
        tooEarly(address(rewards), withdraw, IRewards.NothingAnnounced.selector);
        rewards.announceWithdrawal(0.4 ether);
        pass(2 * EPOCH + 7 days);
        use(address(rewards), withdraw);
        eq(PAYEE.balance, 0.4 ether, "as announced");
    }

    function test_Rewards_renounceOwnership() public {
        renounceInTwoSteps(address(rewards));
    }

    // ---------------------------------------------------------------- L1

    /// Shows that a call changes an operator's power only when it is repeated after seven days.
    function changesPowerAfterNotice(bytes memory call_, uint256 operator, uint256 power) internal {
        use(address(avs), call_);
        elapse(7 days - 1);
        tooEarly(address(avs), call_, bytes4(keccak256("CallNotDue(uint256)")));
        elapse(1);
        eq(powerOf(onL1(operator)), 100 * GWEI, "only announced");
        use(address(avs), call_);
        eq(powerOf(onL1(operator)), power, "in effect");
    }

    function test_AvsGovernance_setTerms() public {
        Terms memory terms = openTerms();
        terms.maximumPower = GWEI;
        changesPowerAfterNotice(abi.encodeCall(avs.setTerms, (terms)), 0, GWEI);
    }

    function test_AvsGovernance_setWeight() public {
        changesPowerAfterNotice(abi.encodeCall(avs.setWeight, (ether_, 2 * GWEI)), 0, 200 * GWEI);
    }

    function test_AvsGovernance_remove() public {
        changesPowerAfterNotice(abi.encodeCall(avs.remove, (onL1(0))), 0, 0);
    }

    /// Admissions and one bar a week are immediate. Further bars wait seven days.
    function test_AvsGovernance_setStanding() public {
        use(address(avs), abi.encodeCall(avs.setStanding, (onL1(0), Standing.Barred)));
        eq(powerOf(onL1(0)), 0, "the first bar");
        avs.setStanding(onL1(0), Standing.Admitted);
        eq(powerOf(onL1(0)), 100 * GWEI, "an admission");
        changesPowerAfterNotice(abi.encodeCall(avs.setStanding, (onL1(1), Standing.Barred)), 1, 0);
        elapse(7 days);
        avs.setStanding(onL1(2), Standing.Barred);
        eq(powerOf(onL1(2)), 0, "a week later");
    }

    /// The notice of a weight of 0, and then EigenLayer's deallocation delay.
    function test_AvsGovernance_removeStrategy() public {
        bytes memory remove = abi.encodeCall(avs.removeStrategy, (ether_));
        tooEarly(address(avs), remove, IAvsGovernance.StrategyInUse.selector);
        changesPowerAfterNotice(abi.encodeCall(avs.setWeight, (ether_, 0)), 0, 0);
        vm.roll(block.number + LEAVING - 1);
        tooEarly(address(avs), remove, IAvsGovernance.StrategyInUse.selector);
        vm.roll(block.number + 1);
        use(address(avs), remove);
        eq(avs.weights().length, 1, "removed");
    }

    function test_AvsGovernance_withdrawCall() public {
        avs.remove(onL1(0));
        bytes32 hash = keccak256(abi.encodeCall(avs.remove, (onL1(0))));
        use(address(avs), abi.encodeCall(IAnnouncedCalls.withdrawCall, (hash)));
        elapse(7 days);
        avs.remove(onL1(0));
        eq(powerOf(onL1(0)), 100 * GWEI, "the call needs a new notice");
    }

    function test_AvsGovernance_proposeSlasher() public {
        use(address(avs), abi.encodeCall(avs.proposeSlasher, (address(this))));
        bytes memory slash = abi.encodeCall(avs.slashProven, (onL1(0), uint64(block.timestamp), WAD, "", PAYEE));
        vm.roll(block.number + SLASHER_WAITS - 1);
        tooEarly(address(avs), slash, IAvsGovernance.OnlySlasher.selector);
        tooEarly(address(avs), abi.encodeCall(avs.penalize, (onL1(0), WAD, "")), IAvsGovernance.OnlySlasher.selector);
        vm.roll(block.number + 1);
        use(address(avs), slash);
        eq(stakeOf(0), STAKE / 2, "in force");
    }

    function test_AvsGovernance_setBounty() public {
        use(address(avs), abi.encodeCall(avs.setBounty, (5)));
        eq(avs.bounty(), 5, "immediate");
    }

    function test_AvsGovernance_withdraw() public {
        vm.deal(address(avs), 1 ether);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.PaymentRefused.selector, slasher));
        avs.withdraw(payable(address(slasher)));
        use(address(avs), abi.encodeCall(avs.withdraw, (PAYEE)));
        eq(PAYEE.balance, 1 ether, "immediate");
    }

    function stakerPayments() internal returns (IStakerPayments) {
        address coordinator = vm.deployCode(
            "DevnetRewardsCoordinator.sol:DevnetRewardsCoordinator", abi.encode(allocations, 1 days, 730 days, 168 days)
        );
        bytes memory arguments = abi.encode(avs, coordinator, address(1), PAYEE, 1);
        return IStakerPayments(vm.deployCode("StakerPayments.sol:StakerPayments", arguments));
    }

    function test_AvsGovernance_setStakerPayments() public {
        address payments = address(stakerPayments());
        use(address(avs), abi.encodeCall(avs.setStakerPayments, (payments)));
        eq(avs.stakerPayments(), payments, "immediate");
    }

    /// Immediate.
    function test_AvsGovernance_setMetadata() public {
        vm.expectCall(address(allocations), abi.encodeWithSignature("updateAVSMetadataURI(address,string)", avs, "uri"));
        use(address(avs), abi.encodeCall(avs.setMetadata, ("uri")));
    }

    function test_AvsGovernance_renounceOwnership() public {
        renounceInTwoSteps(address(avs));
    }

    /// A decrease is immediate.
    function test_DittoHook_setServiceFee() public {
        use(address(hook), abi.encodeCall(hook.setServiceFee, (address(rewards), 2)));
        uint256 end = block.timestamp + 7 days;
        pass(1 days);
        hook.setServiceFee(address(rewards), 1);
        (, uint16 gas, uint40 from) = hook.serviceFee();
        check(gas == 1 && from == end, "a decrease keeps the start");
        hook.setServiceFee(address(center), 1);
        (,, from) = hook.serviceFee();
        eq(from, block.timestamp + 7 days, "another recipient waits");
    }

    function test_Slasher_addTarget() public {
        use(address(slasher), abi.encodeCall(slasher.addTarget, (Target(5, address(center), GENESIS, SLOT_SECONDS))));
        vm.chainId(5);
        elapse(17.5 days);
        tooEarly(address(slasher), twoVotes(0, 0, slotNow() - 1), ISlasher.TargetUnknown.selector);
        eq(attempt(address(slasher), twoVotes(0, 0, slotNow())), 0, "slots after the notice count");
    }

    function test_StakerPayments_setRate() public {
        IStakerPayments payments = stakerPayments();
        use(address(payments), abi.encodeCall(payments.setRate, (5)));
        eq(payments.perEther(), 5, "immediate");
    }

    function test_StakerPayments_setProtocolFee() public {
        IStakerPayments payments = stakerPayments();
        use(address(payments), abi.encodeCall(payments.setProtocolFee, (true)));
        check(payments.paysProtocolFee(), "immediate");
    }

    // ---------------------------------------------------------------- NetworkDeployer

    function test_NetworkDeployer_deploy() public {
        address deployer = vm.deployCode("NetworkDeployer.sol:NetworkDeployer", abi.encode(this));
        vm.recordLogs();
        use(deployer, abi.encodeWithSignature("deploy(string,bytes,bytes)", "", type(Coin).creationCode, abi.encode(6)));
        eq(Coin(address(uint160(uint256(vm.getRecordedLogs()[0].topics[1])))).decimals(), 6, "immediate");
    }

    /// One step, because this contract's bytecode must not change.
    function test_NetworkDeployer_renounceOwnership() public {
        Ownable2Step deployer = Ownable2Step(vm.deployCode("NetworkDeployer.sol:NetworkDeployer", abi.encode(this)));
        use(address(deployer), abi.encodeCall(deployer.renounceOwnership, ()));
        eq(deployer.owner(), address(0), "immediate");
    }
}

/// The contracts that serve vaults. They have no settling time.
contract VaultPowersTest is Setting {
    address constant SECOND = address(0x57a8);

    function setUp() public {
        vm.warp(1_700_000_000);
        deployEntryPoint();
        addExecutor(0, 1 ether);
        addExecutor(1, 2 ether);
        restaking.setShares(operatorOf(0), SECOND, 4 ether);
        nextEpoch(keccak256("first"));
    }

    function test_ProtocolFees_setExecutionTerms() public {
        ExecutionTerms memory terms = fees.executionTerms();
        terms.fixedFee = 2 * REWARD;
        use(address(fees), abi.encodeCall(fees.setExecutionTerms, (terms)));
        vm.warp(block.timestamp + 7 days - 1);
        tooEarly(address(fees), abi.encodeCall(fees.applyAnnouncedTerms, ()), bytes4(keccak256("TermsNotDue(uint256)")));
        vm.warp(block.timestamp + 1);
        eq(fees.executionTerms().fixedFee, REWARD, "an increase waits");
        fees.applyAnnouncedTerms();
        eq(fees.executionTerms().fixedFee, 2 * REWARD, "increased");
        terms.fixedFee = 1;
        fees.setExecutionTerms(terms);
        eq(fees.executionTerms().fixedFee, 1, "a decrease is immediate");
    }

    function increaseWaits(
        function(uint64, uint192) external set,
        function() external view returns (address, uint256, uint256) get
    ) internal {
        use(address(fees), abi.encodeCall(set, (5, 6)));
        vm.warp(block.timestamp + 7 days - 1);
        (, uint256 ofGas, uint256 fixedFee) = get();
        check(ofGas == 0 && fixedFee == 0, "an increase waits");
        vm.warp(block.timestamp + 1);
        (, ofGas, fixedFee) = get();
        check(ofGas == 5 && fixedFee == 6, "increased");
        set(1, 2);
        (, ofGas, fixedFee) = get();
        check(ofGas == 1 && fixedFee == 2, "a decrease is immediate");
    }

    function test_ProtocolFees_setAutomationFee() public {
        increaseWaits(fees.setAutomationFee, fees.getAutomationFeesAndTreasury);
    }

    function test_ProtocolFees_setInstantFees() public {
        increaseWaits(fees.setInstantFees, fees.getInstantFeesAndTreasury);
    }

    function treasury() internal view returns (address current) {
        (current,,) = fees.getInstantFeesAndTreasury();
    }

    function test_ProtocolFees_setTreasury() public {
        use(address(fees), abi.encodeCall(fees.setTreasury, (address(1))));
        vm.warp(block.timestamp + 7 days - 1);
        eq(treasury(), address(0), "the first one waits");
        vm.warp(block.timestamp + 1);
        eq(treasury(), address(1), "in force");
        fees.setTreasury(address(2));
        eq(treasury(), address(2), "a change is immediate");
    }

    function test_ProtocolFees_renounceOwnership() public {
        renounceInTwoSteps(address(fees));
    }

    /// Immediate, and only once.
    function test_DittoEntryPoint_startParamsInit() public {
        bytes memory init = abi.encodeCall(dep.startParamsInit, (SLOT, EPOCH, new address[](0), SECOND, address(0)));
        address fresh = vm.deployCode("DittoEntryPoint.sol:DittoEntryPoint", abi.encode(this, restaking));
        (bool ok,) = fresh.call(abi.encodeCall(dep.initialize, (address(this), address(fees))));
        check(ok, "initialized");
        use(fresh, init);
        (ok,) = fresh.call(init);
        check(!ok, "a second time");
    }

    function test_DittoEntryPoint_setParams() public {
        use(address(dep), abi.encodeCall(dep.setParams, (20, 200)));
        eq(dep.currentEpoch().epochSize, EPOCH, "this epoch");
        nextEpoch(keccak256("second"));
        eq(dep.currentEpoch().epochSize, 200, "the next one");
        use(address(dep), abi.encodeCall(dep.setParams, (20, 40)));
        eq(dep.currentEpoch().epochSize, 40, "a shorter one applies at once");
    }

    function changesStakeInNextEpoch(bytes memory call_, uint256 total) internal {
        use(address(dep), call_);
        eq(dep.currentEpoch().totalStake, 3 ether, "this epoch");
        nextEpoch(keccak256("second"));
        eq(dep.currentEpoch().totalStake, total, "the next one");
    }

    function test_DittoEntryPoint_setStrategies() public {
        address[] memory strategies = new address[](1);
        strategies[0] = SECOND;
        changesStakeInNextEpoch(abi.encodeCall(dep.setStrategies, (strategies)), 4 ether);
    }

    function test_DittoEntryPoint_addStrategy() public {
        changesStakeInNextEpoch(abi.encodeCall(dep.addStrategy, (SECOND)), 7 ether);
    }

    function test_DittoEntryPoint_setMultiplier() public {
        changesStakeInNextEpoch(abi.encodeCall(dep.setMultiplier, (STRATEGY, 2e18)), 6 ether);
    }

    function test_DittoEntryPoint_setMinimumStake() public {
        changesStakeInNextEpoch(abi.encodeCall(dep.setMinimumStake, (2 ether)), 2 ether);
    }

    function test_DittoEntryPoint_setEntryDeposit() public {
        use(address(dep), abi.encodeCall(dep.setEntryDeposit, (5)));
        eq(dep.entryDeposit(), 5, "immediate");
    }

    function test_DittoEntryPoint_updateAVSMetadataURI() public {
        use(address(dep), abi.encodeCall(dep.updateAVSMetadataURI, ("ipfs://next")));
        eq(keccak256(bytes(restaking.uri())), keccak256("ipfs://next"), "immediate");
    }
}
