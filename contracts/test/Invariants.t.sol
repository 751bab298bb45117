// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {IEntryPoint, IEntryPointNonces, PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Member} from "../src/interfaces/IOBLS.sol";
import {References} from "./libraries/References.sol";
import "./Dice.sol";
import "./Witness.sol";

/// The handover, from the AttestationCenter to the accounts, under any sequence of submissions, thefts, new sets,
/// jailings and revocations. forge calls the public functions in any order, and `invariant_handover` after each.
contract HandoverInvariantTest is Witness {
    uint256 constant OPERATORS = 6;
    uint256 constant ACCOUNTS = 5;
    address constant STRANGER = address(0xbad);
    uint256 constant AMPLE = 30_000_000;

    /// A proposal of one batch, with its operations. It may be submitted any number of times, with any verdicts.
    struct Round {
        Proposal proposal;
        PackedUserOperation[] ops;
    }

    /// A submission and its expected result.
    /// @param certified whether a quorum signed it and everything else about it is valid
    /// @param able operations that can execute
    struct Attempt {
        Submission submission;
        address submitter;
        bool certified;
        uint256 able;
    }

    bytes[] rounds;
    Follower follower;
    /// By set: its members in order, with their power, and the time at which another set replaced it.
    mapping(uint32 setId => Member[]) members;
    mapping(uint32 setId => uint256) supersededAt;
    mapping(address controller => bool) jailed;
    uint256 jailedCount;
    uint256 steps;
    /// Transactions that succeeded and should have failed.
    uint256 admitted;
    /// Submissions that left executable operations undone.
    uint256 stalled;

    function setUp() public {
        deployNetwork(OPERATORS);
        addAccounts(ACCOUNTS);
        noteSet();
        follower = new Follower();
    }

    /// Tells forge to call the functions of this contract.
    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 40
    /// forge-config: default.invariant.depth = 60
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_handover() public view {
        eq(uncertified, 0, "operations executed that no quorum certified in their transaction");
        eq(repeated, 0, "occurrences executed twice");
        eq(outlived, 0, "approvals outlived their handover");
        eq(unexplained, 0, "accounts' funds changed by other than their own operations");
        check(received <= paid, "submitters received more than accounts paid");
        eq(admitted, 0, "transactions succeeded that must fail");
        eq(stalled, 0, "submissions left executable operations undone");
    }

    /// A seed that never repeats, because forge likes to repeat its numbers.
    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    // ---------------------------------------------------------------- called by forge

    function submitNew(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        rounds.push(abi.encode(propose(dice)));
        deliver(attempt(dice, rounds.length - 1), AMPLE);
    }

    /// Resubmits a batch that was executed, partly executed, superseded or refused before.
    function submitAgain(uint256 seed) public {
        if (rounds.length == 0) return;
        Dice memory dice = diceOf(seed);
        uint256 latest = rounds.length < 4 ? rounds.length : 4;
        deliver(attempt(dice, rounds.length - 1 - dice.roll(latest)), AMPLE);
    }

    function submitWithLittleGas(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        rounds.push(abi.encode(propose(dice)));
        Attempt memory a = attempt(dice, rounds.length - 1);
        // At times less gas than the handover and the work before it need.
        uint256 gas_ = center.requiredGas(a.submission.batch.approved) + dice.roll(900_000);
        if (dice.oneIn(4)) gas_ = 100_000 + dice.roll(gas_);
        // The follower must restore the module's code, so it gets enough gas.
        deliver(a, a.submitter == address(follower) ? AMPLE : gas_);
    }

    /// An outsider tries to execute approved operations in every possible way.
    function trespass(uint256 seed) public {
        if (rounds.length == 0) return;
        Dice memory dice = diceOf(seed);
        PackedUserOperation[] memory ops = roundAt(dice.roll(rounds.length)).ops;
        bytes32[] memory consents = consentsOf(ops);
        (address to, bytes memory call) = (address(module), abi.encodeCall(IDittoValidatorModule.clear, (consents)));
        uint256 door = dice.roll(4);
        if (door == 0) call = abi.encodeCall(IDittoValidatorModule.authorize, (consents));
        if (door == 1) (to, call) = (ENTRY_POINT, abi.encodeCall(IEntryPoint.handleOps, (ops, payable(STRANGER))));
        if (door == 2) (to, call) = (address(hook), abi.encodeCall(IDittoHook.handover, (ops, consents, STRANGER)));
        (bool ok,) = transact(STRANGER, STRANGER, AMPLE, to, call, new bytes32[](0));
        if (ok) ++admitted;
    }

    /// Commits a new set, or jails or frees an operator; at most a third are jailed.
    function govern(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        address controller = operators[dice.roll(OPERATORS)].controller;
        if (dice.oneIn(2)) {
            setPower(controller, uint96(1 + dice.roll(300)));
            supersededAt[obls.currentSetId()] = block.timestamp;
            obls.commitSet();
            noteSet();
        } else if (jailed[controller] || jailedCount < OPERATORS / 3) {
            jailed[controller] = !jailed[controller];
            jailedCount = jailed[controller] ? jailedCount + 1 : jailedCount - 1;
            obls.setJailed(controller, jailed[controller]);
        }
    }

    /// An owner ends its session or begins another, or withdraws most of its deposit.
    function own(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        address account = accounts[dice.roll(ACCOUNTS)];
        if (dice.oneIn(4)) {
            uint256 deposit = IEntryPointDeposits(ENTRY_POINT).balanceOf(account);
            vm.prank(account);
            IWithdraw(ENTRY_POINT).withdrawTo(payable(STRANGER), deposit);
            IEntryPointDeposits(ENTRY_POINT).depositTo{value: dice.roll(0.002 ether)}(account);
            return;
        }
        bool open = module.sessionKeysOf(account).length != 0;
        vm.prank(account);
        if (open && dice.oneIn(2)) module.revokeSession(SESSION_KEY);
        else module.enableSession(Session(SESSION_KEY, 0, 0, 0));
    }

    function pass(uint256 seed) public {
        vm.warp(block.timestamp + diceOf(seed).roll(120));
    }

    // ---------------------------------------------------------------- proposals

    function noteSet() internal {
        uint32 id = obls.currentSetId();
        Member[] memory list = obls.membersOf(id);
        for (uint256 i = 0; i < list.length; ++i) {
            members[id].push(Member(list[i].controller, list[i].signer, list[i].power, ""));
        }
    }

    function roundAt(uint256 i) internal view returns (Round memory) {
        return abi.decode(rounds[i], (Round));
    }

    /// Up to five operations, each of another account.
    function propose(Dice memory dice) internal view returns (Round memory round) {
        round.ops = new PackedUserOperation[](1 + dice.roll(ACCOUNTS));
        uint256 first = dice.roll(ACCOUNTS);
        for (uint256 i = 0; i < round.ops.length; ++i) {
            round.ops[i] = operation(dice, accounts[(first + i) % ACCOUNTS], round.ops[0]);
        }
        Batch memory batch = batchOf(round.ops, approvals(round.ops.length));
        round.proposal = proposalOf(keccak256(abi.encodePacked(batchHash(round.ops, batch.proofs))));
        if (round.proposal.setId > 1 && dice.oneIn(4)) --round.proposal.setId;
        round.proposal.performer = operators[dice.roll(OPERATORS)].signer;
        if (dice.oneIn(3)) round.proposal.aggregator = address(follower);
    }

    /// An operation of one of few occurrences, on its workflow's nonce lane or a lane of its own. So several
    /// operations compete for an occurrence or a nonce.
    function operation(Dice memory dice, address account, PackedUserOperation memory neighbour)
        internal
        view
        returns (PackedUserOperation memory op)
    {
        uint256 workflow = 1 + dice.roll(2);
        uint256 number = occurrence(workflow) + dice.roll(4);
        (address target, bytes memory call) = (address(counter), abi.encodeCall(ICounter.record, (number)));
        if (dice.oneIn(6)) (target, call) = (mischief, mischiefOf(dice, neighbour));
        op = operationTo(account, dice.oneIn(3) ? number : workflow, target, call);
        op.signature = sessionData(
            SESSION_KEY, number, uint48(block.timestamp - 60), uint48(block.timestamp + 60 + dice.roll(600))
        );
    }

    /// The call that the target makes while the approvals exist.
    function mischiefOf(Dice memory dice, PackedUserOperation memory neighbour) internal view returns (bytes memory) {
        uint256 kind = dice.roll(4);
        if (kind == 0) return abi.encodeCall(IMischief.fail, ("no"));
        if (kind == 1) return abi.encodeCall(IMischief.burn, ());
        PackedUserOperation[] memory ops = new PackedUserOperation[](1);
        ops[0] = neighbour;
        bytes memory call = abi.encodeCall(IEntryPoint.handleOps, (ops, payable(mischief)));
        if (kind == 2) return abi.encodeCall(IMischief.reenter, (ENTRY_POINT, call));
        call = abi.encodeCall(IDittoValidatorModule.authorize, (new bytes32[](1)));
        return abi.encodeCall(IMischief.reenter, (address(module), call));
    }

    // ---------------------------------------------------------------- submissions

    /// Any verdicts, signers and submitter; most submissions are valid.
    function attempt(Dice memory dice, uint256 index) internal view returns (Attempt memory a) {
        Round memory round = roundAt(index);
        Submission memory s = a.submission;
        s.proposal = round.proposal;
        bytes memory verdicts = approvals(round.ops.length);
        bool mixed = dice.oneIn(3);
        for (uint256 i = 0; mixed && i < verdicts.length; ++i) {
            verdicts[i] = [bytes1(0), 0xff, 0x07][dice.roll(3)];
        }
        s.batch = batchOf(round.ops, verdicts);
        s.batch.batchHashes = new bytes32[](1);
        s.batch.batchHashes[0] = batchHash(round.ops, s.batch.proofs);
        bytes32 digest = center.proposalDigest(s.proposal);
        s.performerSignature = ecdsa(signerKeyOf(s.proposal.performer), digest);

        References.Election memory election = electionOf(s.proposal.setId);
        uint256 silent = dice.oneIn(5) ? 2 : 20;
        bool forged = dice.oneIn(12); // they signed something else
        s.certificate = sign(dice, forged ? digest : verdictDigest(digest, s.batch), s.proposal.setId, silent);
        election.signers = s.certificate.signers;
        a.submitter = dice.oneIn(8) ? operators[dice.roll(OPERATORS)].signer : s.proposal.aggregator;
        if (dice.oneIn(16)) a.submitter = STRANGER;
        a.certified = !forged && isAccepted(s.proposal.setId) && isMember(s.proposal.setId, s.proposal.performer)
            && maySubmit(s.proposal, a.submitter)
            && References.isQuorum(References.countOf(election), s.batch.approved.length != 0);
        a.able = ableOf(round.ops, verdicts, center.done(digest, 0));
    }

    function signerKeyOf(address signer) internal view returns (uint256) {
        for (uint256 i = 0; i < OPERATORS; ++i) {
            if (operators[i].signer == signer) return operators[i].signerKey;
        }
        revert("nobody's signer");
    }

    function electionOf(uint32 setId) internal view returns (References.Election memory election) {
        Member[] storage list = members[setId];
        election.powers = new uint256[](list.length);
        election.jailed = new bool[](list.length);
        for (uint256 i = 0; i < list.length; ++i) {
            (election.powers[i], election.jailed[i]) = (list[i].power, jailed[list[i].controller]);
        }
    }

    /// One in `silent` members does not sign.
    function sign(Dice memory dice, bytes32 digest, uint32 setId, uint256 silent)
        internal
        view
        returns (Certificate memory)
    {
        uint256 secret;
        bytes memory bitmap = new bytes(1);
        for (uint256 i = 0; i < members[setId].length; ++i) {
            if (dice.oneIn(silent)) continue;
            bitmap[0] |= bytes1(uint8(2 ** i));
            secret = addmod(secret, operators[uint160(members[setId][i].controller) - 0xc0000].secret, Signing.R);
        }
        return Certificate(bitmap, Signing.vote(secret, digest));
    }

    function isAccepted(uint32 setId) internal view returns (bool) {
        uint32 current = obls.currentSetId();
        return setId == current || (setId + 1 == current && block.timestamp <= supersededAt[setId] + GRACE);
    }

    function isMember(uint32 setId, address signer) internal view returns (bool) {
        for (uint256 i = 0; i < members[setId].length; ++i) {
            if (members[setId][i].signer == signer) return !jailed[members[setId][i].controller];
        }
        return false;
    }

    function maySubmit(Proposal memory proposal, address submitter) internal view returns (bool) {
        if (submitter == proposal.aggregator) return true;
        uint256 deadline = GENESIS + proposal.slot * SLOT_SECONDS + AGGREGATOR_DEADLINE;
        return block.timestamp >= deadline && isMember(proposal.setId, submitter);
    }

    /// Approved operations that can execute now: not done, in time, next in their nonce lane, unspent, with a
    /// session and funds.
    function ableOf(PackedUserOperation[] memory ops, bytes memory verdicts, uint256 done)
        internal
        view
        returns (uint256 able)
    {
        for (uint256 i = 0; i < ops.length; ++i) {
            PackedUserOperation memory op = ops[i];
            UserOpConsent memory consent = consentOf(op);
            if (verdicts[i] != 0 || done / 2 ** i % 2 == 1 || block.timestamp > consent.validUntil) continue;
            if (IEntryPointNonces(ENTRY_POINT).getNonce(op.sender, uint192(op.nonce >> 64)) != op.nonce) continue;
            if (module.isSpent(op.sender, consent.sessionNonce)) continue;
            if (module.sessionKeysOf(op.sender).length == 0) continue;
            uint256 prefund = (References.executionGas(op) + op.preVerificationGas) * 1 gwei;
            if (IEntryPointDeposits(ENTRY_POINT).balanceOf(op.sender) >= prefund) ++able;
        }
    }

    function consentsOf(PackedUserOperation[] memory ops) internal view returns (bytes32[] memory consents) {
        consents = new bytes32[](ops.length);
        for (uint256 i = 0; i < ops.length; ++i) {
            consents[i] = center.consentHash(consentOf(ops[i]));
        }
    }

    function deliver(Attempt memory a, uint256 gas_) internal {
        Submission memory s = a.submission;
        bytes32[] memory certified = new bytes32[](a.certified ? s.batch.approved.length : 0);
        for (uint256 i = 0; i < certified.length; ++i) {
            certified[i] = hashOf(s.batch.approved[i]);
        }
        (address from, address to) = (a.submitter, address(center));
        bytes memory call =
            abi.encodeCall(IAttestationCenter.submit, (s.proposal, s.performerSignature, s.batch, s.certificate));
        if (from == address(follower)) {
            (from, to) = (STRANGER, address(follower));
            bytes32[] memory consents = consentsOf(s.batch.approved);
            call = abi.encodeCall(Follower.run, (address(center), call, s.batch.approved, address(module), consents));
        }
        (bool ok, uint256 count) = transact(from, a.submitter, gas_, to, call, certified);
        if (to == address(follower)) (ok, outlived) = (follower.went(), follower.found());
        if (ok && !a.certified) ++admitted;
        if (gas_ == AMPLE && count != (a.certified ? a.able : 0)) ++stalled;
    }
}

interface IWithdraw {
    function withdrawTo(address payable to, uint256 amount) external;
}
