// SPDX-License-Identifier: MIT
pragma solidity 0.8.37;

/// @title Stands in for Othentic's OBLS in the tests of `ditto-othentic`. Only its creator registers operators.
contract DevnetOthenticObls {
    uint256 private constant P = 0x30644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd47;
    uint256 private constant SQRT_MINUS_3 = 0xb3c4d79d41a91759a9e4c7e359b6b89eaec68e62effffffd;
    uint256 private constant CUBE_ROOT_OF_1 = 0x59e26bcea0d48bacd4f263f1acdb5c4f5763473177fffffe;

    address private immutable manager = msg.sender;
    mapping(uint256 id => uint256[4]) private keys;
    mapping(uint256 id => bool) public isActive;
    mapping(uint256 id => uint256) public votingPower;
    /// Zero means that `totalVotingPower` applies.
    mapping(uint256 definition => uint256) public totalVotingPowerPerTaskDefinition;
    uint256 public totalVotingPower;

    error InactiveOperator(uint256 id);
    error InsufficientVotingPower();
    error InvalidAuthSignature();
    error InvalidOBLSSignature();
    error InvalidOperatorIndexes();
    error OperatorDoesNotHaveMinimumVotingPower(uint256 id);

    function setOperator(uint256 id, bool active, uint256 power, uint256[4] calldata key) external {
        require(msg.sender == manager);
        totalVotingPower = totalVotingPower - votingPower[id] + power;
        (isActive[id], votingPower[id], keys[id]) = (active, power, key);
    }

    function setDefinitionTotal(uint256 definition, uint256 total) external {
        require(msg.sender == manager);
        totalVotingPowerPerTaskDefinition[definition] = total;
    }

    function getOperatorBLSPubKey(uint256 id) public view returns (uint256[4] memory) {
        if (!isActive[id]) revert InactiveOperator(id);
        return keys[id];
    }

    /// @dev Pairs the message with each key, which equals pairing it with their sum and needs no addition in G2.
    function verifySignature(
        uint256[2] memory message,
        uint256[2] memory signature,
        uint256[] memory ids,
        uint256 required,
        uint256 minimum
    ) external view {
        bytes memory pairs;
        uint256 power;
        for (uint256 i; i < ids.length; i++) {
            if (i > 0 && ids[i] <= ids[i - 1]) revert InvalidOperatorIndexes();
            pairs = bytes.concat(pairs, pair(message, getOperatorBLSPubKey(ids[i])));
            if (votingPower[ids[i]] < minimum) revert OperatorDoesNotHaveMinimumVotingPower(ids[i]);
            power += votingPower[ids[i]];
        }
        if (power < required) revert InsufficientVotingPower();
        if (!matches(signature, pairs)) revert InvalidOBLSSignature();
    }

    function validateOperatorSignature(uint256 id, uint256[2] memory message, uint256[2] memory signature)
        external
        view
    {
        if (!matches(signature, pair(message, keys[id]))) revert InvalidOBLSSignature();
    }

    function verifyAuthSignature(uint256[2] memory proof, address operator, address verifier, uint256[4] memory key)
        external
        view
    {
        bytes32 hash = keccak256(abi.encode(operator, verifier, block.chainid));
        uint256[2] memory message = hashToPoint(keccak256("OthenticBLSAuth"), abi.encode(hash));
        if (proof[0] == 0 || !matches(proof, pair(message, key))) revert InvalidAuthSignature();
    }

    /// @dev RFC 9380's `hash_to_field` with SHA-256, then the sum of both elements' points.
    function hashToPoint(bytes32 domain, bytes memory message) public view returns (uint256[2] memory) {
        bytes memory tag = abi.encodePacked(domain, uint8(32));
        bytes32 seed = sha256(abi.encodePacked(new bytes(64), message, uint16(96), uint8(0), tag));
        bytes32[4] memory blocks;
        for (uint8 i = 1; i < 4; i++) {
            blocks[i] = sha256(abi.encodePacked(seed ^ blocks[i - 1], i, tag));
        }
        uint256 first = addmod(mulmod(uint256(blocks[1]), 1 << 128, P), uint256(blocks[2]) >> 128, P);
        uint256 second = mulmod(uint256(blocks[2]) << 128, 1 << 128, P);
        second = addmod(second, uint256(blocks[3]), P);
        (, bytes memory sum) = address(6).staticcall(abi.encode(map(first), map(second)));
        return abi.decode(sum, (uint256[2]));
    }

    /// @dev The map of Fouque and Tibouchi.
    function map(uint256 t) private view returns (uint256[2] memory) {
        uint256 w = mulmod(mulmod(SQRT_MINUS_3, t, P), pow(addmod(4, mulmod(t, t, P), P), P - 2), P);
        uint256 x = addmod(CUBE_ROOT_OF_1, P - mulmod(t, w, P), P);
        if (!isSquare(curve(x))) x = P - 1 - x;
        if (!isSquare(curve(x))) x = addmod(1, pow(mulmod(w, w, P), P - 2), P);
        uint256 y = pow(curve(x), (P + 1) / 4);
        return [x, isSquare(t) ? y : P - y];
    }

    function curve(uint256 x) private pure returns (uint256) {
        return addmod(mulmod(mulmod(x, x, P), x, P), 3, P);
    }

    function isSquare(uint256 value) private view returns (bool) {
        return pow(value, (P - 1) / 2) != P - 1;
    }

    function pow(uint256 base, uint256 exponent) private view returns (uint256) {
        (, bytes memory result) = address(5).staticcall(abi.encode(32, 32, 32, base, exponent, P));
        return abi.decode(result, (uint256));
    }

    /// @dev Keys are stored with the real parts first. The precompile takes the imaginary parts first.
    function pair(uint256[2] memory point, uint256[4] memory key) private pure returns (bytes memory) {
        return abi.encode(point, key[1], key[0], key[3], key[2]);
    }

    function matches(uint256[2] memory signature, bytes memory pairs) private view returns (bool) {
        uint256[4] memory negatedGenerator = [
            0x1800deef121f1e76426a00665e5c4479674322d4f75edadd46debd5cd992f6ed,
            0x198e9393920d483a7260bfb731fb5d25f1aa493335a9e71297e485b7aef312c2,
            P - 0x12c85ea5db8c6deb4aab71808dcb408fe3d1e7690c43d37b4ce6cc0166fa7daa,
            P - 0x090689d0585ff075ec9e99ad690c3395bc4b313370b38ef355acdadcd122975b
        ];
        (bool ok, bytes memory result) = address(8).staticcall(bytes.concat(pair(signature, negatedGenerator), pairs));
        return ok && abi.decode(result, (bool));
    }
}

/// @title Stands in for Othentic's AttestationCenter in the tests of `ditto-othentic`.
/// @notice Has the documented views and checks of `submitTask`, without hooks or fees. Anybody can configure it.
contract DevnetOthentic {
    struct TaskInfo {
        string proofOfTask;
        bytes data;
        address taskPerformer;
        uint16 taskDefinitionId;
    }

    struct EcdsaDetails {
        bool isApproved;
        bytes tpSignature;
        uint256[2] taSignature;
        uint256[] attestersIds;
    }

    struct BlsDetails {
        bool isApproved;
        uint256[2] tpSignature;
        uint256[2] taSignature;
        uint256[] attestersIds;
    }

    struct Definition {
        uint16 id;
        bool[2] slashing;
        string name;
        uint256 blockExpiry;
        uint256[3] fees;
        uint256 disputePeriodBlocks;
        uint256 minimumVotingPower;
        uint256[] restrictedAttesterIds;
        uint256 maximumNumberOfAttesters;
    }

    DevnetOthenticObls public immutable obls = new DevnetOthenticObls();
    uint32 public taskNumber = 1;
    /// The newest deployed version has `getTaskDefinitionDetails`, and older ones have a getter per field.
    bool private newest;
    uint256 private operators;
    mapping(address => uint256) private ids;
    mapping(uint16 => Definition) private definitions;
    mapping(bytes32 => bool) private submitted;

    event TaskSubmitted(
        address indexed operator,
        uint32 number,
        string proofOfTask,
        bytes data,
        uint16 indexed definition,
        uint256[] ids
    );
    event TaskRejected(
        address indexed operator,
        uint32 number,
        string proofOfTask,
        bytes data,
        uint16 indexed definition,
        uint256[] ids
    );

    error ECDSAInvalidSignature();
    error InvalidMaximumNumberOfAttesters();
    error InvalidPerformerSignature();
    error InvalidRestrictedAttester(uint256 definition, uint256 id);
    error MessageAlreadySigned();
    error OperatorNotRegistered(address operator);
    error TaskDefinitionNotFound(uint16 definition);

    function register(address operator, uint256 power, uint256[4] calldata key, uint256[2] calldata proof) external {
        obls.verifyAuthSignature(proof, operator, address(this), key);
        ids[operator] = ++operators;
        obls.setOperator(operators, true, power, key);
    }

    function unregister(address operator) external {
        uint256[4] memory noKey;
        obls.setOperator(ids[operator], false, 0, noKey);
    }

    function setDefinition(uint16 id, uint256 minimum, uint256[] calldata restricted, uint256 most, uint256 total)
        external
    {
        Definition storage definition = definitions[id];
        definition.id = id;
        definition.minimumVotingPower = minimum;
        definition.restrictedAttesterIds = restricted;
        definition.maximumNumberOfAttesters = most;
        obls.setDefinitionTotal(id, total);
    }

    function upgrade() external {
        newest = true;
    }

    function operatorsIdsByAddress(address operator) public view returns (uint256 id) {
        id = ids[operator];
        if (!obls.isActive(id)) revert OperatorNotRegistered(operator);
    }

    function getTaskDefinitionDetails(uint16 id) external view returns (Definition memory) {
        require(newest);
        return definitions[id];
    }

    function getTaskDefinitionMinimumVotingPower(uint16 id) external view returns (uint256) {
        require(!newest);
        return definitions[id].minimumVotingPower;
    }

    function getTaskDefinitionRestrictedAttesters(uint16 id) external view returns (uint256[] memory) {
        require(!newest);
        return definitions[id].restrictedAttesterIds;
    }

    function getTaskDefinitionMaximumNumberOfAttesters(uint16 id) external view returns (uint256) {
        require(!newest);
        return definitions[id].maximumNumberOfAttesters;
    }

    function submitTask(TaskInfo memory task, EcdsaDetails memory details) external {
        (bytes32 r, bytes32 s) = abi.decode(details.tpSignature, (bytes32, bytes32));
        address signer = ecrecover(consume(task), uint8(details.tpSignature[64]), r, s);
        if (signer == address(0)) revert ECDSAInvalidSignature();
        if (signer != task.taskPerformer) revert InvalidPerformerSignature();
        settle(task, details.isApproved, details.taSignature, details.attestersIds);
    }

    function submitTask(TaskInfo memory task, BlsDetails memory details) external {
        uint256[2] memory message = point(consume(task));
        obls.validateOperatorSignature(operatorsIdsByAddress(task.taskPerformer), message, details.tpSignature);
        settle(task, details.isApproved, details.taSignature, details.attestersIds);
    }

    function consume(TaskInfo memory task) private returns (bytes32 hash) {
        hash = keccak256(abi.encode(task.proofOfTask, task.data, task.taskPerformer, task.taskDefinitionId));
        if (submitted[hash]) revert MessageAlreadySigned();
        submitted[hash] = true;
    }

    function settle(TaskInfo memory task, bool approved, uint256[2] memory signature, uint256[] memory signers)
        private
    {
        uint256 required = checkDefinition(task.taskDefinitionId, signers) * (approved ? 2 : 1) / 3;
        uint256 minimum = definitions[task.taskDefinitionId].minimumVotingPower;
        obls.verifySignature(point(voteHash(task, approved)), signature, signers, required, minimum);
        operatorsIdsByAddress(task.taskPerformer);
        operatorsIdsByAddress(msg.sender);
        if (approved) {
            emit TaskSubmitted(
                task.taskPerformer, taskNumber, task.proofOfTask, task.data, task.taskDefinitionId, signers
            );
        } else {
            emit TaskRejected(
                task.taskPerformer, taskNumber, task.proofOfTask, task.data, task.taskDefinitionId, signers
            );
        }
        taskNumber++;
    }

    /// @return total The power from which the definition's quorums are computed.
    function checkDefinition(uint16 id, uint256[] memory signers) private view returns (uint256 total) {
        Definition storage definition = definitions[id];
        if (definition.id != id) revert TaskDefinitionNotFound(id);
        uint256[] memory allowed = definition.restrictedAttesterIds;
        for (uint256 i; allowed.length > 0 && i < signers.length; i++) {
            bool found;
            for (uint256 j; j < allowed.length; j++) {
                found = found || allowed[j] == signers[i];
            }
            if (!found) revert InvalidRestrictedAttester(id, signers[i]);
        }
        uint256 most = definition.maximumNumberOfAttesters;
        if (most > 0 && signers.length > most) revert InvalidMaximumNumberOfAttesters();
        if (allowed.length > 0 || definition.minimumVotingPower > 0) {
            total = obls.totalVotingPowerPerTaskDefinition(id);
        }
        if (total == 0) total = obls.totalVotingPower();
    }

    function voteHash(TaskInfo memory task, bool approved) private view returns (bytes32) {
        return keccak256(
            abi.encode(
                task.proofOfTask, task.data, task.taskPerformer, task.taskDefinitionId, this, block.chainid, approved
            )
        );
    }

    function point(bytes32 hash) private view returns (uint256[2] memory) {
        return obls.hashToPoint(keccak256("TasksManager"), abi.encode(hash));
    }
}
