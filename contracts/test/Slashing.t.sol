// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Certificate} from "../src/Protocol.sol";
import {Member} from "../src/interfaces/IOBLS.sol";
import {IMessageHandler, Message} from "../src/stake/IMessageHandler.sol";
import {ISlasher, Target} from "../src/stake/ISlasher.sol";
import {IStakePowers} from "../src/stake/IStakePowers.sol";
import {IStakerPayments, Work} from "../src/stake/IStakerPayments.sol";
import "./Dice.sol";
import "./Restaking.sol";

/// Counts the payments for each source, unless it is out of funds.
contract PaymentCounter {
    bool funded = true;
    mapping(bytes32 source => uint256) public counts;

    function setFunded(bool funded_) external {
        funded = funded_;
    }

    function pay(bytes32 source, uint64, Work[] calldata) external {
        require(funded, "no funds");
        ++counts[source];
    }
}

/// L1's own set, whose powers follow stake, and the messages that it signs for the Slasher.
contract SlashingTest is Restaking {
    uint64 constant SETTLE = 18 days;
    uint64 constant PENALTY = 0.01e18;
    address constant ALICE = address(0xa11ce);
    address constant BOB = address(0xb0b);
    address constant CAROL = address(0xca901);
    address constant DAVE = address(0xda7e);

    IStakePowers powers;
    IMessageHandler messages;

    function setUp() public {
        vm.warp(1_700_000_000);
        deployRestaking(openTerms());
        addOperator(ALICE, 100 ether);
        addOperator(BOB, 100 ether);
        addOperator(CAROL, 100 ether);
        addOperator(DAVE, 50 ether);
        join(ALICE);
        join(BOB);
        join(CAROL);
        join(DAVE);
        powers = IStakePowers(vm.deployCode("StakePowers.sol:StakePowers", abi.encode(keys, avs)));
        messages = handlerOf(keys);
        keys.setPowerSource(address(powers));
        keys.setSettleSeconds(SETTLE);
        avs.proposeSlasher(address(messages));
        vm.roll(block.number + SLASHER_WAITS);
        powers.sync();
        vm.warp(block.timestamp + SETTLE);
    }

    function handlerOf(IOBLS obls) internal returns (IMessageHandler) {
        Target[] memory targets = new Target[](1);
        targets[0] = Target(1, address(0xce27e7), 1, 12);
        return IMessageHandler(vm.deployCode("Slasher.sol:Slasher", abi.encode(avs, obls, targets, WHOLE / 2, PENALTY)));
    }

    function secretOf(address operator) internal pure returns (uint256) {
        return uint256(keccak256(abi.encode(operator))) % Signing.R; // as in Restaking.takeKey
    }

    function certify(Message memory message, uint32 setId, address[] memory signers)
        internal
        view
        returns (Certificate memory)
    {
        Member[] memory members = keys.membersOf(setId);
        bytes memory bitmap = new bytes((members.length + 7) / 8);
        uint256 secret;
        for (uint256 i = 0; i < signers.length; ++i) {
            secret = addmod(secret, secretOf(signers[i]), Signing.R);
            for (uint256 j = 0; j < members.length; ++j) {
                if (members[j].controller == signers[i]) bitmap[j / 8] |= bytes1(uint8(1 << (j % 8)));
            }
        }
        return Certificate(bitmap, Signing.vote(secret, messages.messageDigest(message)));
    }

    function list(address a, address b, address c) internal pure returns (address[] memory all) {
        all = new address[](3);
        (all[0], all[1], all[2]) = (a, b, c);
    }

    function slashing(uint256 id, address operator) internal view returns (Message memory) {
        return Message(bytes32(id), address(avs), penaltyCall(operator, PENALTY, "0x01"));
    }

    function payment(uint256 source) internal pure returns (bytes memory) {
        return abi.encodeCall(IStakerPayments.pay, (bytes32(source), 0, new Work[](0)));
    }

    function deliverReverts(Message memory message, uint32 setId, Certificate memory certificate, bytes memory reason)
        internal
    {
        vm.expectRevert(reason);
        messages.deliver(message, setId, certificate);
    }

    // ---------------------------------------------------------------- messages

    function test_operators_slash_together() public {
        Message memory message = slashing(1, DAVE);
        Certificate memory certificate = certify(message, 1, list(ALICE, BOB, CAROL));
        messages.deliver(message, 1, certificate);
        check(sharesOf(DAVE, ether_) == 49.5 ether && avs.barred().length == 0, "slashed, and not barred");
        check(messages.isDelivered(bytes32(uint256(1))), "delivered");
        deliverReverts(
            message, 1, certificate, abi.encodeWithSelector(IMessageHandler.AlreadyDelivered.selector, message.id)
        );
        // One id, whatever the message says.
        message = slashing(1, CAROL);
        certificate = certify(message, 1, list(ALICE, BOB, CAROL));
        deliverReverts(
            message, 1, certificate, abi.encodeWithSelector(IMessageHandler.AlreadyDelivered.selector, message.id)
        );
    }

    function test_any_order_and_again_after_a_failure() public {
        PaymentCounter counter = new PaymentCounter();
        counter.setFunded(false);
        Message memory first = Message(bytes32(uint256(1)), address(counter), payment(5));
        Message memory second = slashing(2, DAVE);
        Certificate memory ofFirst = certify(first, 1, list(ALICE, BOB, CAROL));
        deliverReverts(first, 1, ofFirst, abi.encodeWithSignature("Error(string)", "no funds"));
        check(!messages.isDelivered(first.id), "not delivered");
        messages.deliver(second, 1, certify(second, 1, list(ALICE, BOB, CAROL)));
        counter.setFunded(true);
        vm.prank(address(0x5742a));
        messages.deliver(first, 1, ofFirst);
        eq(counter.counts(bytes32(uint256(5))), 1, "the second attempt, by a stranger");
        // Calls to nowhere are no success either.
        first = Message(bytes32(uint256(3)), address(0xdead), payment(5));
        deliverReverts(
            first,
            1,
            certify(first, 1, list(ALICE, BOB, CAROL)),
            abi.encodeWithSignature("AddressEmptyCode(address)", address(0xdead))
        );
    }

    function test_forged_messages() public {
        Message memory message = slashing(1, DAVE);
        address[] memory two = new address[](2);
        (two[0], two[1]) = (ALICE, BOB);
        deliverReverts(
            message,
            1,
            certify(message, 1, two),
            abi.encodeWithSelector(IMessageHandler.QuorumNotReached.selector, 200 * GWEI, 350 * GWEI)
        );
        Certificate memory certificate = certify(message, 1, list(ALICE, BOB, CAROL));
        bytes memory invalid = abi.encodeWithSelector(IOBLS.SignatureInvalid.selector);
        deliverReverts(slashing(1, CAROL), 1, certificate, invalid);
        deliverReverts(slashing(2, DAVE), 1, certificate, invalid);
        message.to = address(this);
        deliverReverts(message, 1, certificate, invalid);
        message.to = address(avs);
        vm.chainId(5);
        deliverReverts(message, 1, certificate, invalid);
        vm.chainId(31337);
        IMessageHandler other = handlerOf(keys);
        vm.expectRevert(invalid);
        other.deliver(message, 1, certificate);
        vm.expectRevert(abi.encodeWithSignature("OnlySlasher(address)", address(this)));
        avs.penalize(DAVE, WHOLE, "");
    }

    function test_a_quorum_makes_no_other_call() public {
        Message memory message = Message(0, address(avs), abi.encodeCall(avs.penalize, (DAVE, WHOLE, "")));
        bytes memory refusal = abi.encodeWithSelector(ISlasher.MessageRefused.selector, avs, avs.penalize.selector);
        deliverReverts(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)), refusal);
    }

    /// Any signers, sets, repetitions and changes: a call is made once, and only if more than two thirds signed exactly it.
    function testFuzz_messages(uint256 seed) public {
        Dice memory dice = Dice(seed);
        address[4] memory all = [ALICE, BOB, CAROL, DAVE];
        uint88[4] memory power = [100 * GWEI, 100 * GWEI, 100 * GWEI, 50 * GWEI];
        PaymentCounter counter = new PaymentCounter();
        powers.sync();
        bool[4] memory done;
        for (uint256 step = 0; step < 12; ++step) {
            if (dice.oneIn(4)) vm.warp(block.timestamp + dice.roll(SETTLE));
            uint256 id = dice.roll(4);
            Message memory message = Message(bytes32(id), address(counter), payment(id));
            (uint256 signed, uint256 size) = (0, 0);
            address[] memory signers = new address[](4);
            for (uint256 i = 0; i < 4; ++i) {
                if (dice.oneIn(4)) continue;
                (signers[size++], signed) = (all[i], signed + power[i]);
            }
            assembly ("memory-safe") {
                mstore(signers, size)
            }
            uint32 setId = uint32(1 + dice.roll(2));
            Certificate memory certificate = certify(message, setId, signers);
            bool forged = dice.oneIn(4);
            if (forged) message.data = payment((id + 1) % 4);
            bool expected = !forged && !done[id] && signed * 3 > 350 * uint256(GWEI) * 2 && keys.isAccepted(setId);
            (bool ok,) = address(messages).call(abi.encodeCall(messages.deliver, (message, setId, certificate)));
            check(ok == expected, ok ? "a call was made" : "a call was refused");
            if (ok) done[id] = true;
        }
        for (uint256 id = 0; id < 4; ++id) {
            eq(counter.counts(bytes32(id)), done[id] ? 1 : 0, "calls");
            check(messages.isDelivered(bytes32(id)) == done[id], "delivered");
        }
    }

    /// A new set makes no signature worthless at once, and an old one cannot slash.
    function test_sets_come_and_go() public {
        Message memory message = slashing(1, DAVE);
        Certificate memory certificate = certify(message, 1, list(ALICE, BOB, CAROL));
        powers.sync();
        deliverReverts(message, 2, certificate, abi.encodeWithSelector(IMessageHandler.SetNotAccepted.selector, 2));
        uint256 state = vm.snapshotState();
        vm.warp(block.timestamp + SETTLE + 1);
        messages.deliver(message, 1, certificate);
        vm.revertToState(state);
        vm.warp(block.timestamp + SETTLE + 601);
        deliverReverts(message, 1, certificate, abi.encodeWithSelector(IMessageHandler.SetNotAccepted.selector, 1));
        messages.deliver(message, 2, certify(message, 2, list(ALICE, BOB, CAROL)));
    }

    /// Governance names another handler, which knows nothing: nobody is slashed twice for one conviction.
    function test_another_handler() public {
        Message memory message = slashing(1, DAVE);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        messages = handlerOf(keys);
        avs.proposeSlasher(address(messages));
        vm.roll(block.number + SLASHER_WAITS);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        eq(sharesOf(DAVE, ether_), 49.5 ether, "once");
        message = slashing(2, DAVE);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        eq(sharesOf(DAVE, ether_), 49.5 ether, "covered");
        vm.warp(block.timestamp + 18 days + 1);
        messages = handlerOf(keys);
        avs.proposeSlasher(address(messages));
        vm.roll(block.number + SLASHER_WAITS);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        eq(sharesOf(DAVE, ether_), 49.5 ether, "the same evidence after the cover");
        message = slashing(3, DAVE);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        eq(sharesOf(DAVE, ether_), 49.005 ether, "another conviction");
    }

    /// Its stake cannot be slashed any more, and the message is not tried for ever.
    function test_an_operator_that_left_long_ago() public {
        leave(DAVE);
        vm.roll(block.number + LEAVING + 1);
        Message memory message = slashing(1, DAVE);
        messages.deliver(message, 1, certify(message, 1, list(ALICE, BOB, CAROL)));
        eq(sharesOf(DAVE, ether_), 50 ether, "too late");
        check(messages.isDelivered(message.id), "delivered");
    }

    /// Governance bars everybody but its own operator, which then is L1's whole set, and can sign penalties. Stake needs 14 days to
    /// leave.
    function test_stake_can_leave_before_a_set_that_governance_wanted() public {
        avs.setStanding(ALICE, Standing.Barred);
        avs.setStanding(BOB, Standing.Barred);
        avs.setStanding(CAROL, Standing.Barred);
        vm.warp(block.timestamp + SETTLE);
        avs.setStanding(BOB, Standing.Barred);
        avs.setStanding(CAROL, Standing.Barred);
        eq(powers.sync(), 2, "the next set");
        eq(keys.setOf(2).size, 1, "of one member");
        address[] memory own = new address[](1);
        own[0] = DAVE;
        Message memory message = slashing(1, ALICE);
        Certificate memory certificate = certify(message, 2, own);
        vm.warp(block.timestamp + 18 days - 1);
        deliverReverts(message, 2, certificate, abi.encodeWithSelector(IMessageHandler.SetNotAccepted.selector, 2));
        vm.warp(block.timestamp + 1);
        messages.deliver(message, 2, certificate);
    }

    // ---------------------------------------------------------------- powers

    function memberPower(uint32 setId, address operator) internal view returns (uint256) {
        Member[] memory members = keys.membersOf(setId);
        for (uint256 i = 0; i < members.length; ++i) {
            if (members[i].controller == operator) return members[i].power;
        }
        return 0;
    }

    function test_power_is_stake() public {
        check(!powers.isStale(), "fresh");
        eq(memberPower(1, DAVE), 50 * GWEI, "power");
        setShares(ALICE, ether_, 109 ether);
        check(!powers.isStale(), "less than a tenth more");
        setShares(ALICE, ether_, 120 ether);
        check(powers.isStale(), "more");
        leave(BOB);
        address erin = address(0xe417);
        addOperator(erin, 10 ether);
        join(erin);
        // An operator that left OBLS gets no power, and does not block the others.
        vm.prank(CAROL);
        keys.deregister();
        vm.prank(address(0x5742a));
        eq(powers.sync(), 2, "anybody");
        check(!powers.isStale(), "fresh again");
        eq(memberPower(2, ALICE), 120 * GWEI, "more stake");
        eq(memberPower(2, BOB) + memberPower(2, CAROL), 0, "gone");
        eq(memberPower(2, erin), 10 * GWEI, "new");
        eq(keys.setOf(2).size, 3, "members");
        vm.expectRevert(abi.encodeWithSelector(IOBLS.SetNotSettled.selector, 2, block.timestamp + SETTLE));
        powers.sync();
    }

    function testFuzz_power_is_stake(uint256 seed) public {
        address[4] memory all = [ALICE, BOB, CAROL, DAVE];
        uint256 total;
        for (uint256 i = 0; i < 4; ++i) {
            seed = uint256(keccak256(abi.encode(seed)));
            if (seed % 5 == 0) leave(all[i]);
            else setShares(all[i], ether_, seed % 2_000 ether);
            total += powerOf(all[i]);
        }
        if (total == 0) return;
        powers.sync();
        for (uint256 i = 0; i < 4; ++i) {
            eq(memberPower(2, all[i]), powerOf(all[i]), "power");
        }
        check(!powers.isStale(), "fresh");
        eq(keys.setOf(2).totalPower, total, "total");
    }

    function test_128_operators_with_13_strategies_sync_in_parts() public {
        address[3] memory held;
        for (uint256 i = 2; i < 13; ++i) {
            avs.setWeight(held[i % 3] = strategyOf(18), GWEI);
            vm.warp(block.timestamp + SETTLE);
            avs.setWeight(held[i % 3], GWEI);
        }
        for (uint256 i = 4; i < 128; ++i) {
            address operator = address(uint160(0xe0000 + i));
            addOperator(operator, 100 ether);
            for (uint256 j = 0; j < held.length; ++j) {
                setShares(operator, held[j], 1 ether);
                allocate(operator, held[j], WHOLE);
            }
            join(operator);
        }
        (uint256 calls, uint256 most) = (0, 0);
        for (; powers.isStale(); ++calls) {
            eq(keys.currentSetId(), 1, "no set from a part");
            powers.sync();
            uint256 used = vm.lastCallGas().gasTotalUsed;
            if (used > most) most = used;
        }
        print(string.concat(vm.toString(calls), " calls, the largest: ", vm.toString(most)));
        check(most < 14_000_000, "fits a transaction, with the sender's margin");
        eq(keys.setOf(2).totalPower, (350 + 124 * 103) * GWEI, "all stake");
    }
}
