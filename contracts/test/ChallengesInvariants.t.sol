// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import "./Challenging.sol";
import "./Dice.sol";

/// Operators under a performer that proposes anything, and a challenger that tries everything that was ever signed.
/// Each honest operator has a different failure. All of them follow the rules that define honesty: they approve at most
/// one operation for an occurrence in a slot, never both approve and reject an operation for it, and sign at most one
/// proposal for a slot. The model assumes nothing else about their nodes.
contract ChallengesInvariantTest is ChallengedNetwork {
    uint256 constant STEADY = 0;
    uint256 constant CRASHED = 1; // has forgotten everything but its journal
    uint256 constant SLOW = 2; // votes about slots that are long over
    uint256 constant RESTORED = 3; // has lost its journal, and signs only for later slots than before
    uint256 constant MISCONFIGURED = 4; // has a wrong clock, and also runs a node for another chain with the same key
    uint256 constant DISHONEST = 5; // has no journal
    uint256 constant OPERATORS = 6;

    struct Entry {
        uint256 approved;
        mapping(uint256 operation => bool) rejected;
    }

    /// An operator's journal, by the number of journals that it has lost, the domain's chain, slot and occurrence.
    mapping(bytes32 place => Entry) journal;
    mapping(bytes32 place => uint256) proposed;
    uint64 first; // slot from which the restored operator signs
    uint64 last; // the last slot that it may have signed for
    uint256 losses;

    struct Vote {
        uint256 signer;
        uint256 chain;
        SignedVote vote;
    }

    struct Proposed {
        uint256 signer;
        uint256 chain;
        SignedProposal proposal;
    }

    bytes[] votes;
    bytes[] proposals;
    uint256 steps;
    uint256 convictions;
    /// A pardon covers only faults of its own kind.
    mapping(bytes4 challenge => uint256) forgivenUntil;

    function setUp() public {
        deployChallenged(OPERATORS);
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(this);
    }

    /// forge-config: default.invariant.runs = 30
    /// forge-config: default.invariant.depth = 80
    /// forge-config: default.invariant.fail-on-revert = true
    /// forge-config: default.invariant.shrink-run-limit = 50
    function invariant_no_honest_operator_is_convicted() public view {
        for (uint256 i = 0; i < DISHONEST; ++i) {
            eq(challenges.lastConvictionOf(operators[i].controller), 0, "an honest operator was convicted");
            check(!isJailed(i), "an honest operator was jailed");
        }
        eq(challenges.convictionCount(), convictions, "convictions");
    }

    function diceOf(uint256 seed) internal returns (Dice memory) {
        return Dice(uint256(keccak256(abi.encode(seed, ++steps))));
    }

    // ---------------------------------------------------------------- called by forge

    /// Several performers' batches in one slot.
    function judge(uint256 seed) public {
        for (uint256 i = 0; i < 3; ++i) {
            judgeBatch(diceOf(seed));
        }
    }

    /// A batch with a few operations for a few occurrences, right or wrong, on which everybody votes.
    function judgeBatch(Dice memory dice) internal {
        uint256 tasks = 1 + dice.roll(3);
        uint256[] memory occurrences = new uint256[](tasks);
        uint256[] memory offered = new uint256[](tasks);
        for (uint256 i = 0; i < tasks; ++i) {
            // No batch has an occurrence twice; nodes refuse it.
            occurrences[i] = i == 0 ? 1 + dice.roll(2) : occurrences[i - 1] + 1;
            offered[i] = 1 + dice.roll(3);
        }
        uint256 number = dice.any();
        for (uint256 who = 0; who < OPERATORS; ++who) {
            if (dice.oneIn(4)) continue;
            (uint64 slot, uint256 chain) = placeOf(who, dice);
            if (who == RESTORED && slot < first) continue;
            if (who == RESTORED && slot > last) last = slot;
            vote(who, chain, proposalIn(slot, number), occurrences, offered, dice);
        }
    }

    /// A proposal by anybody.
    function perform(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        uint256 who = dice.roll(OPERATORS);
        (uint64 slot, uint256 chain) = placeOf(who, dice);
        if (who == RESTORED && slot < first) return;
        if (who == RESTORED && slot > last) last = slot;
        uint256 number = 1 + dice.roll(3);
        bytes32 place = keccak256(abi.encode(who, who == RESTORED ? losses : 0, chain, slot));
        if (who != DISHONEST) {
            if (proposed[place] != 0) number = proposed[place]; // the same again
            proposed[place] = number;
        }
        Proposal memory proposal = proposalIn(slot, number);
        vm.chainId(chain);
        SignedProposal memory signed = propose(operators[who].signerKey, proposal);
        vm.chainId(31337);
        proposals.push(abi.encode(Proposed(who, chain, signed)));
    }

    /// The restored operator's disk is gone.
    function restore(uint256) public {
        (first, losses) = (last + 1, losses + 1);
    }

    function wait(uint256 seed) public {
        pass(diceOf(seed).roll(3) * SLOT_SECONDS);
    }

    /// Any two votes, usually of one operator, as they are or changed.
    function challengeVotes(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        if (votes.length < 2) return;
        for (uint256 tries = 0; tries < 12; ++tries) {
            Vote memory a = abi.decode(votes[recent(votes.length, dice)], (Vote));
            Vote memory b = abi.decode(votes[recent(votes.length, dice)], (Vote));
            for (uint256 more = 0; more < 20 && a.signer != b.signer; ++more) {
                b = abi.decode(votes[recent(votes.length, dice)], (Vote));
            }
            a.vote.index = uint16(dice.roll(a.vote.approved.length + a.vote.rejected.length));
            b.vote.index = uint16(dice.roll(b.vote.approved.length + b.vote.rejected.length));
            bool forged = dice.oneIn(6);
            if (forged) {
                b.vote.proposal.slot = a.vote.proposal.slot + (b.vote.proposal.slot == a.vote.proposal.slot ? 1 : 0);
            }
            uint256 accused = dice.oneIn(8) ? dice.roll(OPERATORS) : a.signer;
            bool proven = !forged && accused == a.signer && accused == b.signer && contradict(a, b);
            bytes memory call = abi.encodeCall(challenges.challengeVotes, (1, uint16(accused), a.vote, b.vote));
            attempt(call, accused, a.vote.proposal.slot, proven);
        }
    }

    function challengeProposals(uint256 seed) public {
        Dice memory dice = diceOf(seed);
        if (proposals.length < 2) return;
        for (uint256 tries = 0; tries < 8; ++tries) {
            Proposed memory a = abi.decode(proposals[recent(proposals.length, dice)], (Proposed));
            Proposed memory b = abi.decode(proposals[recent(proposals.length, dice)], (Proposed));
            uint256 accused = dice.oneIn(8) ? dice.roll(OPERATORS) : a.signer;
            Proposal memory one = a.proposal.proposal;
            Proposal memory other = b.proposal.proposal;
            bool proven = accused == a.signer && accused == b.signer && a.chain == 31337 && b.chain == 31337
                && one.slot == other.slot && one.tasks != other.tasks;
            bytes memory call =
                abi.encodeCall(challenges.challengeProposals, (1, uint16(accused), a.proposal, b.proposal));
            attempt(call, accused, one.slot, proven);
        }
    }

    /// Usually one of the last signatures: the others are for slots of their own.
    function recent(uint256 size, Dice memory dice) internal pure returns (uint256) {
        return dice.oneIn(8) || size < 30 ? dice.roll(size) : size - 1 - dice.roll(30);
    }

    // ---------------------------------------------------------------- the model

    /// The slot and the chain for which an operator signs.
    function placeOf(uint256 who, Dice memory dice) internal view returns (uint64 slot, uint256 chain) {
        (slot, chain) = (slotNow(), 31337);
        if (who == SLOW) slot -= uint64(dice.roll(3));
        if (who != MISCONFIGURED) return (slot, chain);
        slot = slot + 2 - uint64(dice.roll(5));
        if (dice.oneIn(2)) chain = 5;
    }

    /// Signs any verdicts that the operator's journal allows.
    function vote(
        uint256 who,
        uint256 chain,
        Proposal memory proposal,
        uint256[] memory occurrences,
        uint256[] memory offered,
        Dice memory dice
    ) internal {
        uint256 tasks = offered.length;
        SignedVote memory signed;
        signed.proposal = proposal;
        signed.approved = new UserOpConsent[](tasks);
        signed.rejected = new UserOpRejection[](tasks);
        (uint256 yes, uint256 no) = (0, 0);
        for (uint256 i = 0; i < tasks; ++i) {
            bool approves = dice.oneIn(2);
            if (who != DISHONEST && !allows(who, chain, proposal.slot, occurrences[i], offered[i], approves)) continue;
            if (approves) signed.approved[yes++] = approval(occurrences[i], offered[i]);
            else signed.rejected[no++] = UserOpRejection(bytes32(offered[i]), address(1), 1);
        }
        if (yes + no == 0) return;
        UserOpConsent[] memory approved = signed.approved;
        UserOpRejection[] memory rejected = signed.rejected;
        assembly ("memory-safe") {
            mstore(approved, yes)
            mstore(rejected, no)
        }
        vm.chainId(chain);
        signVote(who, center, signed);
        vm.chainId(31337);
        votes.push(abi.encode(Vote(who, chain, signed)));
    }

    /// Asks the journal, and writes the verdict into it. It is about an occurrence, and not about an operation: the same
    /// operation may be rejected for another one.
    function allows(uint256 who, uint256 chain, uint64 slot, uint256 occurrence_, uint256 operation, bool approves)
        internal
        returns (bool)
    {
        uint256 lost = who == RESTORED ? losses : 0;
        Entry storage entry = journal[keccak256(abi.encode(who, lost, chain, slot, occurrence_))];
        if (!approves) {
            if (entry.approved == operation) return false;
            entry.rejected[operation] = true;
            return true;
        }
        if (entry.rejected[operation] || (entry.approved != 0 && entry.approved != operation)) return false;
        entry.approved = operation;
        return true;
    }

    function contradict(Vote memory a, Vote memory b) internal pure returns (bool) {
        if (a.chain != 31337 || b.chain != 31337 || a.vote.proposal.slot != b.vote.proposal.slot) return false;
        if (a.vote.index >= a.vote.approved.length || b.vote.index >= b.vote.approved.length) return false;
        UserOpConsent memory one = a.vote.approved[a.vote.index];
        UserOpConsent memory other = b.vote.approved[b.vote.index];
        return one.sessionNonce == other.sessionNonce && one.userOpHash != other.userOpHash;
    }

    /// A proof must convict, and nothing else may. Governance pardons, so that there is a next time.
    function attempt(bytes memory call, uint256 accused, uint64 slot, bool proven) internal {
        bool covered = center.slotStart(slot) <= forgivenUntil[bytes4(call)];
        (bool ok,) = address(challenges).call(call);
        check(ok == (proven && !covered), ok ? "convicted without a proof" : "a proof was refused");
        if (!ok) return;
        eq(accused, DISHONEST, "an honest operator contradicted itself");
        ++convictions;
        check(isJailed(accused), "jailed");
        challenges.refuse(challenges.convictionCount());
        forgivenUntil[bytes4(call)] = block.timestamp;
        pass(SLOT_SECONDS);
    }
}
