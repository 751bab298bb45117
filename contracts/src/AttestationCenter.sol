// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

import {Ownable} from "@openzeppelin/contracts/access/Ownable.sol";
import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {PackedUserOperation} from "@openzeppelin/contracts/interfaces/IERC4337.sol";
import {Governable} from "./Governable.sol";
import {IAttestationCenter} from "./interfaces/IAttestationCenter.sol";
import {IOBLS, Electorate} from "./interfaces/IOBLS.sol";
import {IDittoHook} from "./interfaces/IDittoHook.sol";
import {IDittoValidatorModule} from "./interfaces/IDittoValidatorModule.sol";
import {Committee} from "./Committee.sol";
import {HandoverGas} from "./HandoverGas.sol";
import {hasLapsed, noticeFor} from "./Notice.sol";
import {SignedTypes} from "./SignedTypes.sol";
import {TargetPin} from "./TargetPin.sol";
import {VerdictVector} from "./VerdictVector.sol";
import {Proposal, Batch, Certificate, TaskDefinition, GasTerms} from "./Protocol.sol";

/// @title Verifies certificates, and executes the approved operations.
/// @notice The caller cannot change what was signed. The proposal's digest covers set, slot, quorum rule and
///         performer. The verdict's digest covers the proposal's digest and every operation's hash, and is what the
///         operators must have signed. The contract computes both from the submitted operations.
contract AttestationCenter is IAttestationCenter, SignedTypes, Governable, ReentrancyGuardTransient {
    /// @inheritdoc IAttestationCenter
    address public immutable obls;
    /// @inheritdoc IAttestationCenter
    address public immutable hook;
    /// @inheritdoc IAttestationCenter
    address public immutable entryPoint;
    /// @inheritdoc IAttestationCenter
    uint64 public immutable genesis;
    /// @inheritdoc IAttestationCenter
    uint32 public immutable slotSeconds;
    /// @inheritdoc IAttestationCenter
    uint32 public immutable aggregatorDeadline;

    /// A task definition in one word. The minimum power per attester is stored separately, because few definitions
    /// have one.
    struct Rule {
        uint32 approveNumerator;
        uint32 approveDenominator;
        uint32 rejectNumerator;
        uint32 rejectDenominator;
        uint96 minimumPower;
        bool active;
        uint16 maxAttesters;
        bool hasAttesterMinimum;
    }

    /// A quorum rule that is not in force yet. Its event contains the whole rule.
    struct ProposedDefinition {
        uint256 from;
        bytes32 hash;
    }

    /// With an attester cap, a certificate is valid only near its slot's start. Otherwise a performer could pick a
    /// slot whose committee it controls. The early limit allows for a chain's clock that is behind; the late limit
    /// is far beyond the validity of operations.
    uint256 private constant SLOT_EARLY = 5 minutes;
    uint256 private constant SLOT_LATE = 1 hours;

    mapping(uint16 id => Rule) private _rules;
    mapping(uint16 id => uint96) private _attesterMinimum;
    mapping(uint16 id => ProposedDefinition) private _proposed;
    /// keccak256(proposalDigest, batch index) => one bit per task
    mapping(bytes32 batch => uint256) private _done;
    GasTerms private _gasTerms;
    /// @inheritdoc IAttestationCenter
    string public announcement;
    /// @inheritdoc IAttestationCenter
    uint256 public definitionNoticeEnds;
    /// @inheritdoc IAttestationCenter
    uint256 public announcedAt;
    /// The number of entries in _proposed.
    uint256 private _proposals;

    /// @param owner_ governance
    /// @param hook_ a DittoHook deployed with this contract's address
    /// @param genesis_ unix second of slot 0
    /// @param aggregatorDeadline_ seconds after a slot's start from which any member may submit
    constructor(
        address owner_,
        address obls_,
        address hook_,
        address entryPoint_,
        uint64 genesis_,
        uint32 slotSeconds_,
        uint32 aggregatorDeadline_
    ) Ownable(owner_) {
        require(genesis_ != 0 && slotSeconds_ != 0, SlotClockZero());
        require(
            IDittoHook(hook_).attestationCenter() == address(this) && IDittoHook(hook_).entryPoint() == entryPoint_
                && _isHookOf(IDittoValidatorModule(IDittoHook(hook_).module()), hook_),
            WrongWiring(hook_)
        );
        obls = obls_;
        hook = hook_;
        entryPoint = entryPoint_;
        genesis = genesis_;
        slotSeconds = slotSeconds_;
        aggregatorDeadline = aggregatorDeadline_;
        _gasTerms = HandoverGas.defaults();
    }

    /// Whether it is the module's hook, or the next one: a new deployment exists before its hook is in force.
    function _isHookOf(IDittoValidatorModule module, address hook_) private view returns (bool) {
        if (module.hook() == hook_) return true;
        (address next,) = module.nextHook();
        return next == hook_;
    }

    // ---------------------------------------------------------------- submission

    /// @inheritdoc IAttestationCenter
    function submit(
        Proposal calldata proposal,
        bytes calldata performerSignature,
        Batch calldata batch,
        Certificate calldata certificate
    ) external nonReentrant {
        bytes32 digest = _checkProposal(proposal, performerSignature);
        VerdictVector.Vector memory vector = VerdictVector.read(batch, entryPoint);
        _checkTasks(proposal.tasks, batch.batchHashes, batch.index, vector.batchHash);
        // This check comes before the signatures, so that the second of two submitters of the same batch pays little.
        uint256 wanted = vector.approved != 0 ? vector.approved : vector.rejected;
        require(wanted & ~_done[_batchKey(digest, batch.index)] != 0, AlreadyDone(digest, batch.index));
        _checkQuorum(proposal, vector, _verdictDigest(digest, vector.approvedHash, vector.rejectedHash), certificate);
        // Rewards are computed from the proposal, which a contract could keep out of the transaction's data.
        if (msg.sender != tx.origin || msg.sender.code.length != 0) emit ProposalRelayed(proposal);
        uint256 handedOver = _settle(digest, batch, vector);
        emit BatchCertified(digest, batch.index, proposal.slot, proposal.setId, certificate.signers, handedOver);
    }

    /// Checks chain, pin, set, performer and submitter.
    function _checkProposal(Proposal calldata proposal, bytes calldata performerSignature)
        private
        view
        returns (bytes32 digest)
    {
        require(proposal.targetChainId == block.chainid, WrongChain(proposal.targetChainId, block.chainid));
        TargetPin.check(proposal.pins);
        require(IOBLS(obls).isAccepted(proposal.setId), SetNotAccepted(proposal.setId));
        digest = proposalDigest(proposal);
        (address recovered,,) = ECDSA.tryRecoverCalldata(digest, performerSignature);
        require(
            recovered == proposal.performer && recovered != address(0),
            PerformerSignatureInvalid(recovered, proposal.performer)
        );
        require(
            IOBLS(obls).isMember(proposal.setId, proposal.performer),
            PerformerNotMember(proposal.performer, proposal.setId)
        );
        if (msg.sender != proposal.aggregator) {
            uint256 deadline = slotStart(proposal.slot) + aggregatorDeadline;
            require(
                block.timestamp >= deadline && IOBLS(obls).isMember(proposal.setId, msg.sender),
                NotAggregator(msg.sender, proposal.aggregator, deadline)
            );
        }
    }

    /// Checks that the batch is the one that the proposal names.
    function _checkTasks(bytes32 tasks, bytes32[] calldata batchHashes, uint16 index, bytes32 batchHash) private pure {
        require(index < batchHashes.length, WrongBatchIndex(index, batchHashes.length));
        require(batchHashes[index] == batchHash, BatchMismatch(batchHashes[index], batchHash));
        bytes32 computed = keccak256(abi.encodePacked(batchHashes));
        require(computed == tasks, TasksMismatch(tasks, computed));
    }

    /// Checks that the signers' power reaches the quorum: for approval if any task is approved, otherwise for
    /// rejection.
    function _checkQuorum(
        Proposal calldata proposal,
        VerdictVector.Vector memory vector,
        bytes32 digest,
        Certificate calldata certificate
    ) private view {
        Rule memory rule = _rules[proposal.taskDefinitionId];
        require(rule.active, TaskDefinitionInactive(proposal.taskDefinitionId));
        (uint256 signed, uint256 total) = rule.maxAttesters == 0 && !rule.hasAttesterMinimum
            ? IOBLS(obls).verify(proposal.setId, digest, certificate.signers, certificate.signature)
            : _verifyAmong(rule, proposal, digest, certificate);
        bool reached = vector.approved != 0
            ? signed * rule.approveDenominator > total * rule.approveNumerator
            : signed * rule.rejectDenominator >= total * rule.rejectNumerator;
        require(reached && signed != 0 && signed >= rule.minimumPower, QuorumNotReached(signed, total));
    }

    /// Counts only eligible operators, and by seats if there is a cap.
    function _verifyAmong(
        Rule memory rule,
        Proposal calldata proposal,
        bytes32 digest,
        Certificate calldata certificate
    ) private view returns (uint256 signed, uint256 total) {
        uint16 id = proposal.taskDefinitionId;
        if (rule.maxAttesters != 0) {
            uint256 start = slotStart(proposal.slot);
            require(
                block.timestamp + SLOT_EARLY >= start && block.timestamp <= start + SLOT_LATE,
                SlotOutOfWindow(proposal.slot, start < SLOT_EARLY ? 0 : start - SLOT_EARLY, start + SLOT_LATE)
            );
        }
        uint96 minimum = rule.hasAttesterMinimum ? _attesterMinimum[id] : 0;
        return IOBLS(obls)
            .verifyAmong(
                proposal.setId,
                Electorate(proposal.slot, id, rule.maxAttesters, minimum),
                digest,
                certificate.signers,
                certificate.signature
            );
    }

    /// Executes the approved tasks and counts the rejected ones, except those that are already done.
    function _settle(bytes32 digest, Batch calldata batch, VerdictVector.Vector memory vector)
        private
        returns (uint256 handedOver)
    {
        bytes32 key = _batchKey(digest, batch.index);
        uint256 before = _done[key];
        uint256 open = (vector.approved | vector.rejected) & ~before;
        // Nothing to execute: the sender wants the proof, and pays for it.
        if (vector.approved != 0) {
            uint256 toHandOver = vector.approved & open;
            (bytes memory data, uint256 count, uint256 limits) =
                VerdictVector.handoverCall(vector, toHandOver, msg.sender);
            handedOver = VerdictVector.spread(_handover(data, count, limits), toHandOver);
            // The hook reverts when operations failed and none was executed, so these operations can never execute
            // any more.
            require(handedOver != 0, AlreadyDone(digest, batch.index));
        }
        uint256 rejected = vector.rejected & open;
        if (rejected != 0) _countRejected(digest, batch, rejected);
        _done[key] = before | handedOver | rejected;
    }

    function _handover(bytes memory data, uint256 count, uint256 limits) private returns (uint256 done_) {
        GasTerms memory terms = _gasTerms;
        uint256 required = HandoverGas.required(terms, count, limits);
        uint256 available = gasleft();
        require(available >= HandoverGas.required(terms, count, 0), InsufficientGas(available, required));
        address target = hook;
        assembly ("memory-safe") {
            if iszero(call(gas(), target, 0, add(data, 0x20), mload(data), 0, 0x20)) {
                returndatacopy(mload(0x40), 0, returndatasize())
                revert(mload(0x40), returndatasize())
            }
            done_ := mload(0)
        }
        // Less than `required` is accepted if it proved to be enough. The EntryPoint starts no call without its whole
        // limit (AA95), and if one of its own frames had run out of gas, only the reserve and three 64ths would be left.
        require(
            available >= required || gasleft() >= available / 16 + HandoverGas.reserve(terms, count),
            InsufficientGas(available, required)
        );
    }

    function _countRejected(bytes32 digest, Batch calldata batch, uint256 rejected) private {
        uint256 place;
        for (uint256 i = 0; i < batch.verdicts.length; ++i) {
            uint8 verdict = uint8(batch.verdicts[i]);
            if (verdict == 0) continue;
            if (rejected & (1 << i) != 0) emit TaskRejected(digest, batch.refused[place].userOpHash, verdict);
            ++place;
        }
    }

    // ---------------------------------------------------------------- reading

    /// @inheritdoc IAttestationCenter
    function done(bytes32 proposal, uint16 index) external view returns (uint256) {
        return _done[_batchKey(proposal, index)];
    }

    /// @inheritdoc IAttestationCenter
    function taskDefinition(uint16 id) public view returns (TaskDefinition memory) {
        Rule memory rule = _rules[id];
        return TaskDefinition(
            rule.approveNumerator,
            rule.approveDenominator,
            rule.rejectNumerator,
            rule.rejectDenominator,
            rule.minimumPower,
            rule.active,
            rule.maxAttesters,
            _attesterMinimum[id]
        );
    }

    /// @inheritdoc IAttestationCenter
    function slotStart(uint64 slot) public view returns (uint256) {
        return uint256(genesis) + uint256(slot) * slotSeconds;
    }

    /// @inheritdoc IAttestationCenter
    function requiredGas(PackedUserOperation[] calldata operations) external view returns (uint256) {
        uint256 limits;
        for (uint256 i = 0; i < operations.length; ++i) {
            PackedUserOperation calldata operation = operations[i];
            uint256 both = uint256(operation.accountGasLimits);
            limits += (both >> 128) + uint128(both) + operation.preVerificationGas;
            bytes calldata paymaster = operation.paymasterAndData;
            if (paymaster.length >= 52) {
                limits += uint128(bytes16(paymaster[20:36])) + uint128(bytes16(paymaster[36:52]));
            }
        }
        return HandoverGas.required(_gasTerms, operations.length, limits);
    }

    /// @inheritdoc IAttestationCenter
    function gasTerms() external view returns (GasTerms memory) {
        return _gasTerms;
    }

    function _batchKey(bytes32 digest, uint16 index) private pure returns (bytes32 key) {
        assembly ("memory-safe") {
            mstore(0, digest)
            mstore(0x20, index)
            key := keccak256(0, 0x40)
        }
    }

    // ---------------------------------------------------------------- governance

    /// @inheritdoc IAttestationCenter
    function setTaskDefinition(uint16 id, TaskDefinition calldata definition) external onlyOwner {
        uint256 an = definition.approveNumerator;
        uint256 ad = definition.approveDenominator;
        uint256 rn = definition.rejectNumerator;
        uint256 rd = definition.rejectDenominator;
        // Approval takes more than an/ad and rejection at least rn/rd. When an/ad + rn/rd >= 1, two disjoint groups
        // cannot reach both. With less than 66%, jailing could let well under half of a set approve.
        require(an < ad && 100 * an >= 66 * ad, TaskDefinitionInvalid());
        require(rn != 0 && rn <= rd && an * rd + rn * ad >= ad * rd, TaskDefinitionInvalid());
        uint256 cap = definition.maxAttesters;
        require(cap <= Committee.MAX_SEATS, TooManyAttesters(cap, Committee.MAX_SEATS));
        require(cap == 0 || definition.minimumPower == 0, MinimumPowerUnderCap(definition.minimumPower));
        // A quorum rule decides who can approve, as an operator set does, so owners of accounts need the same time
        // to leave. Setting the current one withdraws a proposal.
        bytes32 hash = keccak256(abi.encode(definition));
        bool waits = definition.active && hash != keccak256(abi.encode(taskDefinition(id)));
        uint256 from = block.timestamp + (waits ? noticeFor(IOBLS(obls).settleSeconds()) : 0);
        if (from == block.timestamp) {
            _setRule(id, definition);
        } else {
            if (_proposed[id].from == 0) ++_proposals;
            _proposed[id] = ProposedDefinition(from, hash);
            if (from > definitionNoticeEnds) definitionNoticeEnds = from;
            emit TaskDefinitionProposed(id, definition, from);
        }
    }

    /// @inheritdoc IAttestationCenter
    function applyTaskDefinition(uint16 id, TaskDefinition calldata definition) external {
        ProposedDefinition memory proposed = _proposed[id];
        bool known = proposed.hash == keccak256(abi.encode(definition)) && !hasLapsed(proposed.from);
        require(known && block.timestamp >= proposed.from, TaskDefinitionNotDue(id, proposed.from));
        _setRule(id, definition);
    }

    function _setRule(uint16 id, TaskDefinition calldata definition) private {
        if (_proposed[id].from != 0 && --_proposals == 0) delete definitionNoticeEnds;
        delete _proposed[id];
        _rules[id] = Rule(
            definition.approveNumerator,
            definition.approveDenominator,
            definition.rejectNumerator,
            definition.rejectDenominator,
            definition.minimumPower,
            definition.active,
            definition.maxAttesters,
            definition.minimumAttesterPower != 0
        );
        _attesterMinimum[id] = definition.minimumAttesterPower;
        emit TaskDefinitionSet(id, definition);
    }

    /// @inheritdoc IAttestationCenter
    function announce(string calldata text) external onlyOwner {
        announcement = text;
        announcedAt = block.timestamp;
        emit Announced(text);
    }

    /// @inheritdoc IAttestationCenter
    function setGasTerms(GasTerms calldata terms) external onlyOwner {
        require(HandoverGas.isSane(terms), GasTermsOutOfBounds());
        _gasTerms = terms;
        emit GasTermsSet(terms);
    }
}
