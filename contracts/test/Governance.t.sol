// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Restaking.sol";

/// A wallet with one owner that signs according to ERC-1271, as a Safe does.
contract Wallet {
    address immutable owner = msg.sender;
    bytes32 approved;

    function run(address to, bytes calldata data) external {
        require(msg.sender == owner);
        (bool ok, bytes memory why) = to.call(data);
        if (!ok) {
            assembly {
                revert(add(why, 0x20), mload(why))
            }
        }
    }

    function approve(bytes32 digest) external {
        require(msg.sender == owner);
        approved = digest;
    }

    function isValidSignature(bytes32 digest, bytes calldata) external view returns (bytes4) {
        return digest == approved ? this.isValidSignature.selector : bytes4(0);
    }
}

/// Operators' admission, power and slashing.
contract GovernanceTest is Restaking {
    address constant ALICE = address(0xa11ce);
    address constant BOB = address(0xb0b);
    address constant JUDGE = address(0x10d6e);

    function setUp() public {
        deployRestaking(openTerms());
        addOperator(ALICE, 32 ether);
        addOperator(BOB, 100 ether);
    }

    function test_stake_gives_power_whatever_the_decimals() public {
        join(ALICE);
        eq(powerOf(ALICE), 32 * GWEI, "32 ether");
        setShares(ALICE, dollars, 40_000e6);
        eq(powerOf(ALICE), 32 * GWEI, "stake counts when it is allocated to this network");
        allocate(ALICE, dollars, WHOLE / 2);
        eq(powerOf(ALICE), 37 * GWEI, "and half of 40,000 dollars, which are worth 10 ether");
        IDevnetStake(ether_).setRate(1.5e18);
        eq(powerOf(ALICE), 53 * GWEI, "shares count as the tokens that they are worth");
        avs.setWeight(dollars, 0);
        eq(powerOf(ALICE), 48 * GWEI, "governance may let a strategy count nothing");
        setShares(ALICE, ether_, 10_000 ether);
        eq(powerOf(ALICE), 1_000 * GWEI, "no more than the cap");
        setShares(ALICE, ether_, 0.6 ether);
        eq(powerOf(ALICE), 0, "nothing below the minimum");
    }

    function test_conditions_for_registering() public {
        address carol = address(0xca401);
        vm.prank(carol);
        delegation.registerAsOperator(address(0), 0, "");
        joinReverts(carol, abi.encodeWithSelector(IAvsGovernance.KeyMissing.selector, carol));
        bytes32 keyHash = takeKey(carol);
        joinReverts(carol, abi.encodeWithSelector(IAvsGovernance.TooLittleStake.selector, carol, GWEI));
        setShares(carol, ether_, 1 ether);
        joinReverts(carol, abi.encodeWithSelector(IAvsGovernance.TooLittleStake.selector, carol, GWEI));
        allocate(carol, ether_, WHOLE);
        join(carol);
        eq(avs.keyHashOf(carol), keyHash, "its key");

        Terms memory closed = openTerms();
        closed.permissionless = false;
        avs.setTerms(closed);
        joinReverts(ALICE, abi.encodeWithSelector(IAvsGovernance.NotAdmitted.selector, ALICE));
        avs.setStanding(ALICE, Standing.Admitted);
        join(ALICE);
        eq(powerOf(carol), GWEI, "who is in stays in");
        check(avs.operators().length == 2, "two operators");
    }

    /// Only EigenLayer may report a registration.
    function test_only_the_allocation_manager_registers() public {
        vm.startPrank(ALICE);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.OnlyAllocationManager.selector, ALICE));
        avs.registerOperator(ALICE, address(avs), new uint32[](1), "");
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.OnlyAllocationManager.selector, ALICE));
        avs.deregisterOperator(BOB, address(avs), new uint32[](1));
        vm.stopPrank();
        check(avs.supportsAVS(address(avs)) && !avs.supportsAVS(ALICE), "only itself");
    }

    function test_leaving_ends_the_power_at_once_and_the_risk_later() public {
        nameJudge();
        join(ALICE);
        join(BOB);
        allocate(ALICE, ether_, WHOLE / 2);
        leave(BOB);
        eq(powerOf(BOB), 0, "who left has no power");
        vm.roll(block.number + 1);
        eq(powerOf(ALICE), 16 * GWEI, "what is taken back counts no more");

        vm.roll(block.number + LEAVING - 1);
        uint256 state = vm.snapshotState();
        vm.startPrank(JUDGE);
        slash(ALICE, WHOLE, "evidence");
        slash(BOB, WHOLE / 2, "evidence");
        vm.stopPrank();
        eq(sharesOf(ALICE, ether_), 0, "what is leaving can be slashed");
        eq(sharesOf(BOB, ether_), 50 ether, "so can who left");

        vm.revertToState(state);
        vm.roll(block.number + 1);
        vm.startPrank(JUDGE);
        slash(ALICE, WHOLE, "evidence");
        eq(sharesOf(ALICE, ether_), 16 ether, "what has left is safe");
        slash(BOB, WHOLE, "evidence");
        vm.stopPrank();
        eq(sharesOf(BOB, ether_), 100 ether, "and who left long ago");
        check(avs.standingOf(BOB) == Standing.Barred, "but cannot come back");
    }

    /// Names a slasher, and advances to the block from which it may slash.
    function nameJudge() internal {
        avs.proposeSlasher(JUDGE);
        vm.roll(block.number + SLASHER_WAITS);
    }

    function test_only_the_slasher_may_slash() public {
        join(ALICE);
        check(avs.slasher() == address(0), "nobody at first");
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.OnlySlasher.selector, address(this)));
        slash(ALICE, 1, "");
        avs.proposeSlasher(JUDGE);
        vm.roll(block.number + SLASHER_WAITS - 1);
        vm.prank(JUDGE);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.OnlySlasher.selector, JUDGE));
        slash(ALICE, 1, "");
        vm.roll(block.number + 1);
        check(avs.slasher() == JUDGE, "after the wait");
        avs.proposeSlasher(address(0));
        check(avs.slasher() == JUDGE, "the old one stays until the next may");
        vm.prank(JUDGE);
        slash(ALICE, WHOLE / 4, "evidence");

        eq(sharesOf(ALICE, ether_), 24 ether, "a quarter");
        eq(powerOf(ALICE), 0, "without power");
        Stake[] memory barred = avs.barred();
        check(barred.length == 1 && barred[0].operator == ALICE, "to be jailed");
        eq(barred[0].keyHash, avs.keyHashOf(ALICE), "by its key");

        // Leaving, and leaving OBLS, does not free it.
        vm.prank(ALICE);
        keys.deregister();
        leave(ALICE);
        eq(avs.barred()[0].keyHash, avs.keyHashOf(ALICE), "still by its key");
        vm.roll(block.number + LEAVING + 1);
        joinReverts(ALICE, abi.encodeWithSelector(IAvsGovernance.NotAdmitted.selector, ALICE));
        vm.warp(avs.provenUntil(ALICE) + 1);
        avs.setStanding(ALICE, Standing.None);
        eq(avs.barred().length, 0, "pardoned");
    }

    function test_removing() public {
        join(ALICE);
        vm.prank(BOB);
        vm.expectRevert(abi.encodeWithSignature("OwnableUnauthorizedAccount(address)", BOB));
        avs.remove(ALICE);
        avs.remove(ALICE);
        check(avs.operators().length == 0 && powerOf(ALICE) == 0, "gone");
        joinReverts(ALICE, abi.encodeWithSignature("AlreadyMemberOfSet()"));
        vm.roll(block.number + LEAVING + 1);
        join(ALICE);
    }

    // ---------------------------------------------------------------- Safes, and the older way

    function test_a_safe_as_operator() public {
        Wallet safe = new Wallet();
        address operator = address(safe);
        addOperator(operator, 64 ether);
        safe.run(address(allocations), abi.encodeCall(IEigenLayer.registerForOperatorSets, (operator, registration())));
        eq(powerOf(operator), 64 * GWEI, "by its own call");

        Wallet other = new Wallet();
        operator = address(other);
        addOperator(operator, 64 ether);
        SignatureWithSaltAndExpiry memory signature =
            SignatureWithSaltAndExpiry("", keccak256("salt"), block.timestamp + 1);
        vm.expectRevert();
        avs.registerOperatorToAVS(operator, signature);
        other.approve(digestOf(operator, signature));
        avs.registerOperatorToAVS(operator, signature);
        eq(powerOf(operator), 32 * GWEI, "by its signature: half, because nobody can slash it");
    }

    function digestOf(address operator, SignatureWithSaltAndExpiry memory signature) internal view returns (bytes32) {
        return IEigenLayer(directory)
            .calculateOperatorAVSRegistrationDigestHash(operator, address(avs), signature.salt, signature.expiry);
    }

    function test_the_older_registration() public {
        uint256 key = 0x5afe;
        address operator = vm.addr(key);
        addOperator(operator, 64 ether);
        SignatureWithSaltAndExpiry memory signature =
            SignatureWithSaltAndExpiry("", keccak256("salt"), block.timestamp + 1);
        (uint8 v, bytes32 r, bytes32 s) = vm.sign(key, digestOf(operator, signature));
        signature.signature = abi.encodePacked(r, s, v);
        avs.registerOperatorToAVS(operator, signature);
        eq(powerOf(operator), 32 * GWEI, "half");
        vm.expectRevert();
        avs.registerOperatorToAVS(operator, signature);

        nameJudge();
        uint256 state = vm.snapshotState();
        vm.prank(JUDGE);
        slash(operator, WHOLE, "evidence");
        check(powerOf(operator) == 0 && sharesOf(operator, ether_) == 64 ether, "it loses its power only");
        vm.revertToState(state);

        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.OnlyOperator.selector, address(this)));
        avs.deregisterOperatorFromAVS(operator);
        vm.prank(operator);
        avs.deregisterOperatorFromAVS(operator);
        check(powerOf(operator) == 0 && avs.operators().length == 0, "left");
        vm.revertToState(state);

        join(operator);
        check(powerOf(operator) == 64 * GWEI && avs.operators().length == 1, "the new way replaces the older one");
        signature.salt = 0;
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.AlreadyMember.selector, operator));
        avs.registerOperatorToAVS(operator, signature);
    }

    // ---------------------------------------------------------------- governance

    function test_only_governance_decides() public {
        vm.startPrank(ALICE);
        bytes memory only_ = abi.encodeWithSignature("OwnableUnauthorizedAccount(address)", ALICE);
        vm.expectRevert(only_);
        avs.setTerms(openTerms());
        vm.expectRevert(only_);
        avs.setWeight(ether_, 1);
        vm.expectRevert(only_);
        avs.removeStrategy(ether_);
        vm.expectRevert(only_);
        avs.setStanding(BOB, Standing.Barred);
        vm.expectRevert(only_);
        avs.proposeSlasher(ALICE);
        vm.expectRevert(only_);
        avs.setMetadata("");
        vm.stopPrank();
    }

    function test_terms_have_bounds() public {
        for (uint256 i = 0; i < 6; ++i) {
            Terms memory terms = openTerms();
            if (i == 0) terms.minimumPower = terms.maximumPower + 1;
            if (i == 1) terms.maximumPower = type(uint96).max / 512 + 1;
            if (i == 2) terms.members = 0;
            if (i == 3) terms.members = 513;
            if (i == 4) terms.unslashableShare = 10_001;
            if (i == 5) (terms.minimumPower, terms.maximumPower) = (0, 0);
            vm.expectRevert(IAvsGovernance.TermsInvalid.selector);
            avs.setTerms(terms);
        }
        address absurd = strategyOf(37);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.TooManyDecimals.selector, absurd, 37));
        avs.setWeight(absurd, 1);
    }

    /// Slashing needs the strategies in ascending order, in whatever order governance adds them.
    function test_strategies_come_and_go() public {
        join(ALICE);
        for (uint256 i = 0; i < 5; ++i) {
            avs.setWeight(strategyOf(18), GWEI);
        }
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.StrategyInUse.selector, dollars));
        avs.removeStrategy(dollars);
        retire(dollars);
        vm.expectRevert(abi.encodeWithSelector(IAvsGovernance.StrategyUnknown.selector, dollars));
        avs.removeStrategy(dollars);
        address[] memory strategies = avs.getRestakeableStrategies();
        eq(strategies.length, 6, "strategies");
        for (uint256 i = 1; i < 6; ++i) {
            check(strategies[i - 1] < strategies[i], "ascending");
        }
        eq(avs.getOperatorRestakedStrategies(ALICE).length, 6, "of a member");
        eq(avs.getOperatorRestakedStrategies(BOB).length, 0, "of nobody");
        nameJudge();
        vm.prank(JUDGE);
        slash(ALICE, WHOLE, "evidence");
        eq(sharesOf(ALICE, ether_), 0, "all");
    }
}
