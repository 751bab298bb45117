// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {QueuedWithdrawalParams, SignatureWithExpiry, Withdrawal} from "../src/demo/eigenlayer/DevnetStakers.sol";
import "./Dice.sol";
import "./Restaking.sol";

struct Allocation {
    uint64 currentMagnitude;
    int128 pendingDiff;
    uint32 effectBlock;
}

/// The EigenLayer functions that stakers call, by their own signatures.
interface IStakers {
    error WithdrawalDelayNotElapsed();
    error WithdrawalNotQueued();
    error WithdrawerNotCaller();
    error NotActivelyDelegated();
    error OperatorsCannotUndelegate();
    error CallerCannotUndelegate();

    function depositIntoStrategy(address strategy, address token, uint256 amount) external returns (uint256 shares);
    function delegateTo(address operator, SignatureWithExpiry calldata approval, bytes32 salt) external;
    function undelegate(address staker) external returns (bytes32[] memory roots);
    function queueWithdrawals(QueuedWithdrawalParams[] calldata params) external returns (bytes32[] memory roots);
    function completeQueuedWithdrawal(Withdrawal calldata withdrawal, address[] calldata tokens, bool asTokens) external;
    function getQueuedWithdrawals(address staker) external view returns (Withdrawal[] memory, uint256[][] memory shares);
    function getWithdrawableShares(address staker, address[] calldata strategies)
        external
        view
        returns (uint256[] memory withdrawable, uint256[] memory deposited);
    function getAllocation(address operator, OperatorSet calldata set, address strategy)
        external
        view
        returns (Allocation memory);
    function getMaxMagnitude(address operator, address strategy) external view returns (uint64);
}

interface IMintable is IERC20 {
    function mint(address to, uint256 amount) external;
}

/// A delegator's possible losses and withdrawals, with EigenLayer's delays on Ethereum.
contract DelegatingTest is Restaking {
    address constant ALICE = address(0xa11ce);
    address constant BOB = address(0xb0b);
    address constant STAKER = address(0x57a4e4);

    IStakers stakers;
    IMintable token;
    address strategy;

    /// Alice allocates half of the strategy's stake to this network, and the staker gives her 100.
    function setUp() public {
        deployRestaking(openTerms());
        stakers = IStakers(address(delegation));
        token = IMintable(vm.deployCode("DemoToken.sol:DemoToken", abi.encode("Staked Ether", "STE")));
        strategy = vm.deployCode("DevnetStrategy.sol:DevnetStrategy", abi.encode(token));
        avs.setWeight(strategy, GWEI);
        addOperator(ALICE, 10 ether);
        addOperator(BOB, 10 ether);
        allocate(ALICE, strategy, WHOLE / 2);
        join(ALICE);
        avs.proposeSlasher(address(this));
        vm.roll(block.number + SLASHER_WAITS);
        deposit(STAKER, 100 ether);
        delegate(STAKER, ALICE);
    }

    function deposit(address staker, uint256 amount) internal {
        token.mint(staker, amount);
        vm.startPrank(staker);
        token.approve(address(stakers), amount);
        stakers.depositIntoStrategy(strategy, address(token), amount);
        vm.stopPrank();
    }

    function delegate(address staker, address operator) internal {
        vm.prank(staker);
        stakers.delegateTo(operator, SignatureWithExpiry("", 0), 0);
    }

    function undelegate(address staker) internal returns (Withdrawal memory) {
        vm.prank(staker);
        stakers.undelegate(staker);
        return withdrawalOf(staker);
    }

    function withdrawalOf(address staker) internal view returns (Withdrawal memory) {
        (Withdrawal[] memory waiting,) = stakers.getQueuedWithdrawals(staker);
        return waiting[waiting.length - 1];
    }

    function complete(Withdrawal memory withdrawal, bool asTokens) internal {
        vm.prank(withdrawal.staker);
        stakers.completeQueuedWithdrawal(withdrawal, only(address(token)), asTokens);
    }

    function completeReverts(Withdrawal memory withdrawal, bytes4 reason) internal {
        vm.prank(withdrawal.staker);
        vm.expectRevert(reason);
        stakers.completeQueuedWithdrawal(withdrawal, only(address(token)), true);
    }

    function test_leaving_takes_fourteen_days() public {
        eq(powerOf(ALICE), 60 * GWEI, "half of the staker's 100, and her own");
        Withdrawal memory withdrawal = undelegate(STAKER);
        eq(powerOf(ALICE), 10 * GWEI, "it counts no more");
        vm.roll(block.number + LEAVING);
        completeReverts(withdrawal, IStakers.WithdrawalDelayNotElapsed.selector);
        vm.roll(block.number + 1);
        vm.prank(BOB);
        vm.expectRevert(IStakers.WithdrawerNotCaller.selector);
        stakers.completeQueuedWithdrawal(withdrawal, only(address(token)), true);
        complete(withdrawal, true);
        eq(token.balanceOf(STAKER), 100 ether, "everything");
        completeReverts(withdrawal, IStakers.WithdrawalNotQueued.selector);
    }

    /// The delegators' guide says how much that is, before it happens.
    function test_a_leaving_staker_can_be_slashed_up_to_the_last_block() public {
        Allocation memory allocation = stakers_().getAllocation(ALICE, OperatorSet(address(avs), 0), strategy);
        uint256 part = uint256(allocation.currentMagnitude) * WHOLE / stakers_().getMaxMagnitude(ALICE, strategy);
        Withdrawal memory withdrawal = undelegate(STAKER);
        uint256 state = vm.snapshotState();
        vm.roll(block.number + LEAVING);
        slash(ALICE, WHOLE / 10, "evidence");
        vm.roll(block.number + 1);
        complete(withdrawal, true);
        eq(token.balanceOf(STAKER), 100 ether - 100 ether * part / WHOLE / 10, "a tenth of the allocated part");
        eq(token.balanceOf(STAKER), 95 ether, "of a half");

        vm.revertToState(state);
        vm.roll(block.number + LEAVING + 1);
        slash(ALICE, WHOLE, "evidence");
        complete(withdrawal, true);
        eq(token.balanceOf(STAKER), 100 ether, "a block later nothing is lost");
    }

    /// The AllocationManager.
    function stakers_() internal view returns (IStakers) {
        return IStakers(address(allocations));
    }

    function test_an_allocation_that_changes() public {
        OperatorSet memory set = OperatorSet(address(avs), 0);
        allocate(ALICE, strategy, WHOLE / 4);
        Allocation memory allocation = stakers_().getAllocation(ALICE, set, strategy);
        check(allocation.currentMagnitude == WHOLE / 2 && allocation.pendingDiff == -0.25e18, "still slashable");
        eq(allocation.effectBlock, block.number + LEAVING + 1, "until then");
        vm.roll(allocation.effectBlock);
        allocation = stakers_().getAllocation(ALICE, set, strategy);
        check(allocation.currentMagnitude == WHOLE / 4 && allocation.effectBlock == 0, "no longer");
    }

    function test_a_part_leaves_and_goes_to_another_operator() public {
        slash(ALICE, WHOLE, "evidence");
        (uint256[] memory worth, uint256[] memory deposited) = stakers.getWithdrawableShares(STAKER, only(strategy));
        check(worth[0] == 50 ether && deposited[0] == 100 ether, "half is lost");
        QueuedWithdrawalParams[] memory params = new QueuedWithdrawalParams[](1);
        params[0] = QueuedWithdrawalParams(only(strategy), new uint256[](1), address(0));
        params[0].depositShares[0] = 40 ether;
        vm.prank(STAKER);
        stakers.queueWithdrawals(params);
        Withdrawal memory part = withdrawalOf(STAKER);
        Withdrawal memory rest = undelegate(STAKER);
        delegate(STAKER, BOB);
        vm.roll(block.number + LEAVING + 1);
        complete(part, true);
        eq(token.balanceOf(STAKER), 20 ether, "40 of 100");
        complete(rest, false);
        eq(sharesOf(BOB, strategy), 30 ether, "the rest belongs to the other one's stake now");
        eq(sharesOf(ALICE, strategy), 0, "and no more to the first one's");
        // A new staker is not affected by earlier slashings.
        deposit(address(0xca401), 10 ether);
        delegate(address(0xca401), ALICE);
        (worth,) = stakers.getWithdrawableShares(address(0xca401), only(strategy));
        eq(worth[0], 10 ether, "all of it");
    }

    function test_permission_to_undelegate() public {
        vm.expectRevert(IStakers.CallerCannotUndelegate.selector);
        stakers.undelegate(STAKER);
        vm.expectRevert(IStakers.NotActivelyDelegated.selector);
        stakers.undelegate(address(0xca401));
        vm.prank(ALICE);
        vm.expectRevert(IStakers.OperatorsCannotUndelegate.selector);
        stakers.undelegate(ALICE);
        vm.prank(ALICE);
        stakers.undelegate(STAKER);
        eq(sharesOf(ALICE, strategy), 0, "an operator can send stakers away");
    }

    /// In any history, an operator's shares match its stakers', and no staker gets more than was deposited.
    function testFuzz_nothing_is_created(uint256 seed) public {
        Dice memory dice = Dice(seed);
        uint256 minted = 100 ether;
        for (uint256 step = 0; step < 16; ++step) {
            address staker = address(uint160(0x57a4e4 + dice.roll(3)));
            uint256 kind = dice.roll(5);
            if (kind == 0) {
                uint256 amount = 1 + dice.roll(10 ether);
                deposit(staker, amount);
                minted += amount;
            } else if (kind == 1) {
                vm.prank(staker);
                try stakers.delegateTo(ALICE, SignatureWithExpiry("", 0), 0) {} catch {}
            } else if (kind == 2) {
                vm.prank(staker);
                try stakers.undelegate(staker) {} catch {}
            } else if (kind == 3) {
                vm.warp(block.timestamp + 19 days);
                slash(ALICE, 1 + dice.roll(WHOLE / 2), vm.toString(step));
            } else {
                vm.roll(block.number + dice.roll(2 * LEAVING));
                (Withdrawal[] memory waiting,) = stakers.getQueuedWithdrawals(staker);
                for (uint256 i = 0; i < waiting.length; ++i) {
                    vm.prank(staker);
                    try stakers.completeQueuedWithdrawal(waiting[i], only(address(token)), dice.oneIn(2)) {} catch {}
                }
            }
            (uint256 held, uint256 delegated) = (0, 0);
            for (uint160 i = 0; i < 3; ++i) {
                staker = address(0x57a4e4 + i);
                held += token.balanceOf(staker);
                (uint256[] memory worth,) = stakers.getWithdrawableShares(staker, only(strategy));
                if (isDelegated(staker)) delegated += worth[0];
            }
            check(held + token.balanceOf(address(stakers)) == minted, "tokens");
            uint256 shares = sharesOf(ALICE, strategy);
            uint256 apart = shares > delegated ? shares - delegated : delegated - shares;
            check(apart < 1_000, "an operator's shares are its stakers'");
        }
    }

    function isDelegated(address staker) internal view returns (bool yes) {
        (, bytes memory answer) =
            address(stakers).staticcall(abi.encodeWithSignature("isDelegated(address)", staker));
        yes = abi.decode(answer, (bool));
    }
}
