// Messages between peers, made by independent implementations (@chainsafe/ssz encodes, ethers and noble-curves hash
// and sign) that follow docs/protocol.md alone.
//   node contracts/test/vectors/wire.mjs          writes crates/protocol/src/wire/vectors.json
// The Rust core's tests read that file, and another implementation's tests can, too. The output is deterministic.
import fs from "node:fs";
import { ByteListType, ByteVectorType, ContainerType, ListCompositeType, UintBigintType, UintNumberType } from "@chainsafe/ssz";
import { bls12_381 as bls } from "@noble/curves/bls12-381.js";
import { ed25519 } from "@noble/curves/ed25519.js";
import { AbiCoder, SigningKey, TypedDataEncoder, computeAddress, concat, getBytes, hexlify, keccak256, toBeHex, toUtf8Bytes, zeroPadValue } from "ethers";

const VERSION = 3;
const hash = (text) => keccak256(toUtf8Bytes(text));
const word = (n) => toBeHex(n, 32);
const coder = AbiCoder.defaultAbiCoder();

// ------------------------------------------------------------------ types
const uint8 = new UintNumberType(1), uint16 = new UintNumberType(2), uint32 = new UintNumberType(4);
const uint64 = new UintBigintType(8), uint128 = new UintBigintType(16), uint256 = new UintBigintType(32);
const address = new ByteVectorType(20), bytes32 = new ByteVectorType(32), bytes65 = new ByteVectorType(65), bytes96 = new ByteVectorType(96);
// With `slack`, lists may exceed the protocol's limits: for messages that must be refused.
const types = (slack) => {
  const bytes = (most) => new ByteListType(most + slack);
  const list = (type, most) => new ListCompositeType(type, most + slack);
  const pin = new ContainerType({ chain_id: uint64, number: uint64, hash: bytes32 });
  const observation = new ContainerType({
    trigger: uint8, kind: uint8, chain_id: uint64, block_number: uint64, block_hash: bytes32, log_index: uint64, digest: bytes32,
  });
  const task = new ContainerType({
    workflow: uint64, slot: uint64, sender: address, nonce: uint256, call_data: bytes(65536), verification_gas: uint64, call_gas: uint64,
    pre_verification_gas: uint64, max_fee: uint128, max_priority_fee: uint128, session_key: address, valid_after: uint64,
    valid_until: uint64, run: bytes32, evidence: list(observation, 32),
  });
  const sponsored = new ContainerType({ task, paymaster_and_data: bytes(1024) });
  const batch = (task) => new ContainerType({
    slot: uint64, set_id: uint32, task_definition_id: uint16, performer: address, aggregator: address, pins_hash: bytes32,
    tasks_hash: bytes32, target_chain_id: uint256, signature: bytes65, engine_id: bytes32, pins: list(pin, 32),
    batch_hashes: list(bytes32, 64), index: uint16, tasks: list(task, 256),
  });
  const peer = new ContainerType({ id: bytes(64), addresses: list(bytes(128), 8) });
  return {
    batch: batch(task), sponsored_batch: batch(sponsored),
    vote: new ContainerType({ proposal: bytes32, index: uint16, set_id: uint32, attester: uint32, verdicts: bytes(256), signature: bytes96 }),
    split: new ContainerType({ proposal: bytes32, index: uint16, round: uint8, vectors: list(bytes(256), 256), signature: bytes65 }),
    claim: new ContainerType({ kind: uint8, chain_id: uint64, realm: bytes(64), key: bytes(256), signature: bytes(256) }),
    question: new ContainerType({ kind: uint8 }),
    peers: list(peer, 128),
  };
};
const strict = types(0), lax = types(64);

// ------------------------------------------------------------------ messages
const messages = [];
const encode = (type, fields) => concat([toBeHex(VERSION, 1), hexlify(type.serialize(type.fromJson(fields)))]);
/// A valid message. `more`: further expected values. `form`: its SSZ type, if the message has several.
const sound = (type, name, fields, more = {}, form = type) => {
  const hex = encode(strict[form], fields);
  messages.push({ type, name, fields: strict[form].toJson(strict[form].deserialize(getBytes(hex).slice(1))), hex, ...more });
};
/// A message that must be refused. Errors: empty; version; malformed (not SSZ of this type, or a list too long);
/// range (a field's value).
const refused = (type, name, error, hex) => messages.push({ type, name, hex, error });
const changed = (fields, change) => { const copy = structuredClone(fields); change(copy); return copy; };
const refusedFields = (type, name, error, fields, change) => refused(type, name, error, encode(lax[type], changed(fields, change)));
const flipped = (hex, at, byte) => { const bytes = getBytes(hex); bytes[at] = byte; return hexlify(bytes); };

// ------------------------------------------------------------------ who signs
const chainId = 31337, center = "0x00000000000000000000000000000000000ce27e", entryPoint = "0x0000000071727De22E5E9d8BAf0edAc6f37da032";
const performer = new SigningKey(hash("performer")), aggregator = new SigningKey(hash("aggregator"));
const addressOf = (key) => computeAddress(key).toLowerCase();
const ecdsa = (key, digest) => key.sign(digest).serialized;
const consensus = BigInt(hash("consensus")) % bls.fields.Fr.ORDER;
const consensusKey = hexlify(bls.G2.Point.BASE.multiply(consensus).toBytes(true));
const signed = (digest, purpose) => {
  const tag = `DITTO-V01-${purpose}-BLS12381G1_XMD:SHA-256_SSWU_RO_POP_`;
  const point = bls.G1.Point.fromAffine(bls.G1.hashToCurve(getBytes(digest), { DST: tag }).toAffine());
  return hexlify(point.multiply(consensus).toBytes(false));
};

const domain = { name: "Ditto", version: "1", chainId, verifyingContract: center };
const field = (text) => { const [type, name] = text.split(" "); return { type, name }; };
const struct = (text) => text.split(",").map(field);
const Proposal = struct("uint64 slot,uint32 setId,uint16 taskDefinitionId,address performer,address aggregator,bytes32 pins,bytes32 tasks,uint256 targetChainId");
const UserOpConsent = struct("bytes32 userOpHash,address smartAccount,address sessionKey,uint256 sessionNonce,uint48 validAfter,uint48 validUntil,uint256 targetChainId");
const UserOpRejection = struct("bytes32 userOpHash,address smartAccount,uint8 reason");
const VerdictBatch = struct("bytes32 proposal,UserOpConsent[] approved,UserOpRejection[] rejected");
const SplitRequest = struct("bytes32 proposal,uint16 index,uint8 round,bytes32 vectors");

// ------------------------------------------------------------------ a batch
const task = (workflow, change = {}) => ({
  workflow: String(workflow), slot: "1233", sender: "0xacc0000000000000000000000000000000000001", nonce: String((0xd1770n << 96n) | BigInt(workflow)),
  call_data: "0xe9ae5c53deadbeef", verification_gas: "120000", call_gas: "200000", pre_verification_gas: "60000", max_fee: "2000000000",
  max_priority_fee: "1000000000", session_key: "0x5e55000000000000000000000000000000000001", valid_after: "1700000000",
  valid_until: "1700000600", run: hash(`run ${workflow}`), evidence: [], ...change,
});
const tasks = [
  task(7, { evidence: [
    { trigger: "0", kind: "0", chain_id: "31337", block_number: "98", block_hash: hash("block 98"), log_index: "3", digest: hash("log") },
    { trigger: "1", kind: "1", chain_id: "1", block_number: "18000000", block_hash: hash("block"), log_index: "0", digest: hash("answer") },
  ] }),
  task(8, { call_data: "0x", valid_after: "0", valid_until: "281474976710655" }),
  task("18446744073709551615", { slot: "18446744073709551615", max_fee: String((1n << 128n) - 1n), nonce: String((1n << 256n) - 1n) }),
];
const both = (a, b) => concat([zeroPadValue(toBeHex(BigInt(a)), 16), zeroPadValue(toBeHex(BigInt(b)), 16)]);
const userOpHash = (t, paymaster = "0x") => {
  const inner = coder.encode(["address", "uint256", "bytes32", "bytes32", "bytes32", "uint256", "bytes32", "bytes32"],
    [t.sender, t.nonce, keccak256("0x"), keccak256(t.call_data), both(t.verification_gas, t.call_gas), t.pre_verification_gas, both(t.max_priority_fee, t.max_fee), keccak256(paymaster)]);
  return keccak256(coder.encode(["bytes32", "address", "uint256"], [keccak256(inner), entryPoint, chainId]));
};
const proof = (t) => {
  const seen = t.evidence.flatMap((o) => [word(o.trigger), word(o.kind), word(o.chain_id), word(o.block_number), o.block_hash, word(o.log_index), o.digest]);
  const terms = [t.session_key, word((BigInt(t.workflow) << 64n) | BigInt(t.slot)), toBeHex(BigInt(t.valid_after), 6), toBeHex(BigInt(t.valid_until), 6)];
  return keccak256(concat([t.run, keccak256(concat(seen)), ...terms]));
};
const pins = [{ chain_id: "1", number: "18000000", hash: hash("block") }, { chain_id: "31337", number: "99", hash: hash("block 99") }];
const batchHash = (list, paymaster) => keccak256(concat(list.flatMap((t) => [userOpHash(t, paymaster), proof(t)])));
const batch = {
  slot: "1234", set_id: "7", task_definition_id: "1", performer: addressOf(performer), aggregator: addressOf(aggregator),
  pins_hash: keccak256(concat(pins.flatMap((pin) => [word(pin.chain_id), word(pin.number), pin.hash]))),
  batch_hashes: [hash("another batch"), batchHash(tasks)], target_chain_id: String(chainId), engine_id: hash("engine"), pins, index: "1", tasks,
};
const propose = (batch) => {
  batch.tasks_hash = keccak256(concat(batch.batch_hashes));
  const digest = TypedDataEncoder.hash(domain, { Proposal }, {
    slot: batch.slot, setId: batch.set_id, taskDefinitionId: batch.task_definition_id, performer: batch.performer, aggregator: batch.aggregator,
    pins: batch.pins_hash, tasks: batch.tasks_hash, targetChainId: batch.target_chain_id,
  });
  batch.signature = ecdsa(performer, digest);
  return digest;
};
const proposal = propose(batch);
sound("batch", "the second of two batches, on two chains' pins", batch, { digest: proposal });
const wholeBatch = messages.at(-1).hex;
refused("batch", "nothing", "empty", "0x");
refused("batch", "of version 2", "version", flipped(wholeBatch, 0, 2));
refused("batch", "cut within its fixed part", "malformed", hexlify(getBytes(wholeBatch).slice(0, 200)));
refusedFields("batch", "33 pins", "malformed", batch, (b) => { b.pins = Array(33).fill(pins[0]); });
refusedFields("batch", "65 batch hashes", "malformed", batch, (b) => { b.batch_hashes = Array(65).fill(hash("")); });
refusedFields("batch", "a time of 49 bits", "range", batch, (b) => { b.tasks[0].valid_until = String(1n << 48n); });
refusedFields("batch", "evidence of kind 2", "range", batch, (b) => { b.tasks[0].evidence[0].kind = "2"; });
refusedFields("batch", "an answer with a log's index", "range", batch, (b) => { b.tasks[0].evidence[1].log_index = "1"; });

// The same tasks, and a paymaster pays for them: its address, two gas limits, and data.
const paymaster = concat(["0x9a40000000000000000000000000000000000001", zeroPadValue(toBeHex(60000), 16), zeroPadValue(toBeHex(50000), 16), "0xda7a"]);
const sponsored = {
  ...batch, batch_hashes: [batchHash(tasks, paymaster)], index: "0", tasks: tasks.map((task) => ({ task, paymaster_and_data: paymaster })),
};
sound("batch", "with a paymaster", sponsored, { digest: propose(sponsored) }, "sponsored_batch");
for (const [name, error, bytes] of [
  ["a paymaster without gas limits", "range", "0x9a40000000000000000000000000000000000001"], ["the zero address as paymaster", "range", "0x" + "00".repeat(52)],
  ["1025 bytes for a paymaster", "malformed", "0x" + "9a".repeat(1025)],
]) refused("batch", name, error, encode(lax.sponsored_batch, changed(sponsored, (b) => { b.tasks[0].paymaster_and_data = bytes; })));

// ------------------------------------------------------------------ votes on it
const verdictDigest = (verdicts) => {
  const said = (wanted) => tasks.filter((_, at) => wanted(verdicts[at]));
  const approved = said((byte) => byte === 0).map((t) => ({
    userOpHash: userOpHash(t), smartAccount: t.sender, sessionKey: t.session_key, sessionNonce: (BigInt(t.workflow) << 64n) | BigInt(t.slot),
    validAfter: t.valid_after, validUntil: t.valid_until, targetChainId: chainId,
  }));
  const rejected = tasks.flatMap((t, at) => [0, 255].includes(verdicts[at]) ? [] : [{ userOpHash: userOpHash(t), smartAccount: t.sender, reason: verdicts[at] }]);
  return TypedDataEncoder.hash(domain, { VerdictBatch, UserOpConsent, UserOpRejection }, { proposal, approved, rejected });
};
const vote = (verdicts) => ({
  proposal, index: "1", set_id: "7", attester: "3", verdicts: hexlify(Uint8Array.from(verdicts)), signature: signed(verdictDigest(verdicts), "VOTE"),
});
for (const [name, verdicts] of [["approves all", [0, 0, 0]], ["approves, rejects by policy, abstains", [0, 4, 255]], ["only rejects", [255, 8, 10]]])
  sound("vote", name, vote(verdicts), { digest: verdictDigest(verdicts) });
const aVote = vote([0, 0, 0]), voteBytes = encode(strict.vote, aVote);
sound("vote", "the longest", { ...aVote, verdicts: "0x" + "ff".repeat(256) });
refused("vote", "nothing", "empty", "0x");
refused("vote", "of version 9", "version", flipped(voteBytes, 0, 9));
refused("vote", "cut within its signature", "malformed", hexlify(getBytes(voteBytes).slice(0, 100)));
refused("vote", "verdicts that begin within the fixed part", "malformed", flipped(voteBytes, 43, 141));
refused("vote", "verdicts that begin after a gap", "malformed", flipped(voteBytes, 43, 143));
refusedFields("vote", "257 verdicts", "malformed", aVote, (v) => { v.verdicts = "0x" + "00".repeat(257); });
refusedFields("vote", "a verdict that does not exist", "range", aVote, (v) => { v.verdicts = "0x000b00"; });

// ------------------------------------------------------------------ a request for votes in parts
const split = (vectors) => {
  const digest = TypedDataEncoder.hash(domain, { SplitRequest }, { proposal, index: 1, round: 2, vectors: keccak256(concat(vectors.map((v) => keccak256(v)))) });
  return [{ proposal, index: "1", round: "2", vectors, signature: ecdsa(aggregator, digest) }, { digest }];
};
sound("split", "two parts", ...split(["0x00ff00", "0xff04ff"]));
const [aSplit] = split(["0x00ff00", "0xff04ff"]);
for (const [name, vectors] of [
  ["no vectors", []], ["a vector of no verdicts", ["0x"]], ["a vector that decides nothing", ["0x00ff", "0xffff"]],
  ["two vectors that decide the same task", ["0x00ff", "0x0000"]], ["vectors of different lengths", ["0x00ff", "0xff00ff"]], ["a verdict that does not exist", ["0x0b"]],
]) refusedFields("split", name, "range", aSplit, (s) => { s.vectors = vectors; });
refusedFields("split", "257 vectors", "malformed", aSplit, (s) => { s.vectors = Array(257).fill("0x00"); });
refused("split", "of version 1", "version", flipped(encode(strict.split, aSplit), 0, 1));

// ------------------------------------------------------------------ what an operator can do
// ------------------------------------------------------------------ who a peer is
const seed = (text) => getBytes(hash(text));
// An identity multihash of the protobuf of an Ed25519 key.
const peerId = (text) => concat(["0x002408011220", hexlify(ed25519.getPublicKey(seed(text)))]);
const realm = "vectors.0a1b2c3d", from = peerId("one peer"), to = peerId("another peer");
const length = (bytes) => toBeHex(getBytes(bytes).length, 8);
const binding = (kind) => {
  const name = hexlify(toUtf8Bytes(realm));
  return keccak256(concat([toUtf8Bytes("DITTO-V02-PEER"), length(name), name, toBeHex(chainId, 8), length(from), from, length(to), to, toBeHex(kind, 1)]));
};
const claim = (kind, key, signature) => ({ kind: String(kind), chain_id: String(chainId), realm: hexlify(toUtf8Bytes(realm)), key, signature });
const operatorClaim = claim(1, consensusKey, signed(binding(1), "PEER"));
sound("claim", "an operator", operatorClaim, { digest: binding(1) });
sound("claim", "the aggregator", claim(2, addressOf(aggregator), ecdsa(aggregator, binding(2))), { digest: binding(2) });
refused("claim", "of version 1", "version", flipped(encode(strict.claim, operatorClaim), 0, 1));
refusedFields("claim", "of a kind that does not exist", "range", operatorClaim, (c) => { c.kind = "3"; });
refusedFields("claim", "without a key", "range", operatorClaim, (c) => { c.key = "0x"; });
refusedFields("claim", "a realm of 65 bytes", "malformed", operatorClaim, (c) => { c.realm = "0x" + "61".repeat(65); });
refusedFields("claim", "a key of 257 bytes", "malformed", operatorClaim, (c) => { c.key = "0x" + "61".repeat(257); });
const answers = {
  claim_answer: { admitted: 0, unknown_key: 1, not_whitelisted: 2, bad_signature: 3, wrong_network: 4, malformed: 5, banned: 6, busy: 7, other: 255 },
  vote_answer: { accepted: 0, duplicate: 1, not_authenticated: 2, rate_limited: 3, busy: 4, unwanted: 5, malformed: 6, late: 7, other: 255 },
};
for (const [type, codes] of Object.entries(answers)) for (const [answer, code] of Object.entries(codes))
  messages.push({ type, name: answer, fields: { answer }, hex: toBeHex(code, 1) });

// ------------------------------------------------------------------ whom a peer knows
sound("question", "are you there", { kind: "0" });
sound("question", "whom do you know", { kind: "1" });
refused("question", "of a kind that does not exist", "range", "0x0302");
refused("question", "of version 1", "version", "0x0100");
// /ip4/10.1.2.3/tcp/9100 and /dns4/example.org/udp/9100/quic-v1
const addresses = ["0x040a01020306238c", concat(["0x360b", toUtf8Bytes("example.org"), "0x9102238ccd03"])];
const known = [{ id: from, addresses }, { id: to, addresses: [] }];
sound("peers", "nobody", []);
sound("peers", "two", known);
refused("peers", "of version 1", "version", "0x01");
refusedFields("peers", "129 of them", "malformed", known, (list) => { list.splice(0, 2, ...Array(129).fill({ id: to, addresses: [] })); });
refusedFields("peers", "nine addresses", "malformed", known, (list) => { list[0].addresses = Array(9).fill(addresses[0]); });
refusedFields("peers", "an id that is none", "range", known, (list) => { list[0].id = "0x1234"; });
refusedFields("peers", "an address that is none", "range", known, (list) => { list[0].addresses = ["0xffff"]; });

fs.writeFileSync(new URL("../../../crates/protocol/src/wire/vectors.json", import.meta.url), JSON.stringify({
  about: "Made by contracts/test/vectors/wire.mjs. Integers are decimal, bytes hexadecimal. What each field is: docs/protocol.md, sections 8, 15 and 16.",
  version: VERSION,
  signing: { chain_id: chainId, attestation_center: center, entry_point: entryPoint.toLowerCase(), realm, from, to, consensus_key: consensusKey, performer: addressOf(performer), aggregator: addressOf(aggregator) },
  messages,
}, null, 1) + "\n");
console.log(`${messages.length} messages written`);
