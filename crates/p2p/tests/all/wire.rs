//! Messages that independent implementations encoded, hashed and signed: `contracts/test/vectors/wire.mjs` made
//! them.

use alloy::hex;
use alloy::primitives::{Address, B256, Bytes, U256};
use serde_json::{Value, json};

use ditto_p2p::admission::{AcceptedSets, SetAdmission};
use ditto_p2p::{Admission, Claim, ClaimKind, Ends, Identity, PeerId, fuzz_api};
use ditto_protocol::bls::{PublicKey, Purpose, Signature};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::paymaster::Paymaster;
use ditto_protocol::proposal::{Malformed, ProposedBatch};
use ditto_protocol::task::Task;
use ditto_protocol::wire::{Split, VERSION, Vote, WireError, decode_batch, encode_batch};

/// A decoded message: its fields, our encoding, and the signed digest, if its signature is checked.
type Read = (Value, Vec<u8>, Option<B256>);

struct Vectors {
    all: Value,
    domain: SigningDomain,
    key: PublicKey,
}

fn number(number: impl ToString) -> Value {
    number.to_string().into()
}

fn plain(bytes: impl AsRef<[u8]>) -> Value {
    hex::encode_prefixed(bytes).into()
}

fn bytes(value: &Value) -> Vec<u8> {
    hex::decode(value.as_str().unwrap()).unwrap()
}

fn address(value: &Value) -> Address {
    value.as_str().unwrap().parse().unwrap()
}

fn task_fields(task: &Task) -> Value {
    let (op, terms) = (&task.op, &task.terms);
    let evidence = task.evidence.iter().map(|seen| {
        let (kind, log_index) = seen.observed.parts();
        json!({
            "trigger": number(seen.trigger), "kind": number(kind), "chain_id": number(seen.chain_id),
            "block_number": number(seen.block_number), "block_hash": plain(seen.block_hash), "log_index": number(log_index),
            "digest": plain(seen.digest),
        })
    });
    let fields = json!({
        "workflow": number(task.occurrence.workflow), "slot": number(task.terms.share.code(task.occurrence.slot)), "sender": plain(op.sender),
        "nonce": number(op.nonce), "call_data": plain(&op.call_data), "verification_gas": number(op.verification_gas),
        "call_gas": number(op.call_gas), "pre_verification_gas": number(op.pre_verification_gas),
        "max_fee": number(op.max_fee), "max_priority_fee": number(op.max_priority_fee),
        "session_key": plain(terms.session_key), "valid_after": number(terms.valid_after),
        "valid_until": number(terms.valid_until), "run": plain(task.run), "evidence": evidence.collect::<Vec<_>>(),
    });
    match op.paymaster {
        Some(_) => json!({ "task": fields, "paymaster_and_data": plain(op.paymaster_and_data()) }),
        None => fields,
    }
}

fn batch_fields(batch: &ProposedBatch) -> Value {
    let header = &batch.proposal;
    let pins = batch.pins.iter();
    let pins =
        pins.map(|p| json!({ "chain_id": number(p.chain_id), "number": number(p.number), "hash": plain(p.hash) }));
    json!({
        "slot": number(header.slot), "set_id": number(header.setId), "task_definition_id": number(header.taskDefinitionId),
        "performer": plain(header.performer), "aggregator": plain(header.aggregator), "pins_hash": plain(header.pins),
        "tasks_hash": plain(header.tasks), "target_chain_id": number(header.targetChainId),
        "signature": plain(batch.signature), "engine_id": plain(batch.engine_id), "pins": pins.collect::<Vec<_>>(),
        "batch_hashes": batch.batch_hashes.iter().map(plain).collect::<Vec<_>>(), "index": number(batch.index),
        "tasks": batch.tasks.iter().map(task_fields).collect::<Vec<_>>(),
    })
}

/// The name of an answer in the protocol.
fn answer_name<T: std::fmt::Debug, E: std::fmt::Debug>(answer: Result<T, E>) -> String {
    let name = answer.map_or_else(|refusal| format!("{refusal:?}"), |taken| format!("{taken:?}"));
    let spelled =
        name.chars().flat_map(|letter| letter.is_uppercase().then_some('_').into_iter().chain(letter.to_lowercase()));
    match spelled.collect::<String>().trim_start_matches('_') {
        "()" => "admitted".to_owned(),
        other => other.to_owned(),
    }
}

/// An identity that repeats a claim.
struct ReplayedClaim<'a>(&'a Claim);

impl Identity for ReplayedClaim<'_> {
    fn kind(&self) -> ClaimKind {
        self.0.kind
    }
    fn consensus_key(&self) -> Vec<u8> {
        self.0.key.clone()
    }
    fn sign_binding(&self, _: [u8; 32]) -> Vec<u8> {
        self.0.signature.clone()
    }
}

impl Vectors {
    fn new() -> Self {
        let all: Value = serde_json::from_str(include_str!("../../../protocol/src/wire/vectors.json")).unwrap();
        let signing = &all["signing"];
        let domain = SigningDomain {
            chain_id: signing["chain_id"].as_u64().unwrap(),
            attestation_center: address(&signing["attestation_center"]),
            entry_point: address(&signing["entry_point"]),
        };
        let key = PublicKey::from_bytes(&bytes(&signing["consensus_key"])).unwrap();
        Self { all, domain, key }
    }

    /// The batch that the votes belong to.
    fn batch(&self) -> ProposedBatch {
        decode_batch(&bytes(&self.all["messages"][0]["hex"])).unwrap()
    }

    fn is_signed(&self, signature: &[u8; 96], digest: B256, purpose: Purpose) -> bool {
        Signature::from_bytes(signature).is_some_and(|signature| signature.verify(&self.key, &digest.0, purpose))
    }

    /// Decodes a message like the protocol's handler.
    fn read(&self, kind: &str, message: &[u8]) -> Result<Read, WireError> {
        // Some decoders give no reason.
        let none = || WireError::Malformed(String::new());
        Ok(match kind {
            "batch" => {
                let batch = decode_batch(message)?;
                let id = batch.check(&self.domain).unwrap();
                (batch_fields(&batch), encode_batch(&batch)?, Some(id.proposal))
            }
            "vote" => {
                let vote = Vote::decode(message)?;
                let fields = json!({
                    "proposal": plain(vote.batch.proposal), "index": number(vote.batch.index), "set_id": number(vote.set_id),
                    "attester": number(vote.attester), "verdicts": plain(vote.verdicts.bytes()),
                    "signature": plain(vote.signature),
                });
                let tasks = self.batch().tasks;
                let digest = (vote.verdicts.0.len() == tasks.len())
                    .then(|| self.domain.verdict_digest(vote.batch.proposal, &tasks, &vote.verdicts))
                    .filter(|digest| self.is_signed(&vote.signature, *digest, Purpose::Vote));
                (fields, vote.encode()?, digest)
            }
            "split" => {
                let split = Split::decode(message)?;
                let vectors: Vec<_> = split.vectors.iter().map(|vector| plain(vector.bytes())).collect();
                let fields = json!({
                    "proposal": plain(split.batch.proposal), "index": number(split.batch.index), "round": number(split.round),
                    "vectors": vectors, "signature": plain(split.signature),
                });
                assert!(split.is_signed_by(&self.domain, address(&self.all["signing"]["aggregator"])));
                let digest = Split::digest(&self.domain, split.batch, split.round, &split.vectors);
                (fields, split.encode()?, Some(digest))
            }
            "claim" => self.read_claim(message).ok_or_else(none)?,
            "question" => {
                let again = fuzz_api::question(message).ok_or_else(none)?;
                (json!({ "kind": number(again[1]) }), again, None)
            }
            "peers" => {
                let list = fuzz_api::peer_list(message, false).ok_or_else(none)?;
                let peers = list.iter().map(|(id, addresses)| {
                    json!({ "id": plain(id.to_bytes()), "addresses": addresses.iter().map(plain).collect::<Vec<_>>() })
                });
                (peers.collect(), fuzz_api::peer_list_of(&list), None)
            }
            "claim_answer" => {
                let (answer, again) = fuzz_api::admission(message);
                (json!({ "answer": answer_name(answer) }), again, None)
            }
            "vote_answer" => {
                let (answer, again) = fuzz_api::receipt(message);
                (json!({ "answer": answer_name(answer) }), again, None)
            }
            other => panic!("no message is called {other}"),
        })
    }

    fn read_claim(&self, message: &[u8]) -> Option<Read> {
        let signing = &self.all["signing"];
        let peer = |name: &str| PeerId::from_bytes(&bytes(&signing[name])).unwrap();
        let (realm, chain_id, from, to) = (signing["realm"].as_str()?, self.domain.chain_id, peer("from"), peer("to"));
        let ends = Ends { from: &from, to: &to };
        let claim = fuzz_api::claim(realm, chain_id, ends, message).ok()?;
        let (controller, signer) = (Address::ZERO, Address::ZERO);
        let sets = AcceptedSets::new();
        let member = Member { controller, signer, power: 1, key: self.key };
        sets.replace(vec![std::sync::Arc::new(OperatorSet::new(1, vec![member], B256::ZERO))]);
        SetAdmission::new(sets, address(&signing["aggregator"])).admit(&claim).unwrap();
        let kind = if claim.kind == ClaimKind::Consensus { 1 } else { 2 };
        let fields = json!({
            "kind": number(kind), "chain_id": number(chain_id), "realm": plain(realm), "key": plain(&claim.key),
            "signature": plain(&claim.signature),
        });
        Some((fields, fuzz_api::claim_of(realm, chain_id, ends, &ReplayedClaim(&claim)), Some(claim.binding.into())))
    }
}

/// The format and the signed content define version 3. Any difference needs a new version.
#[test]
fn every_message_matches_the_encoding_of_other_implementations() {
    let vectors = Vectors::new();
    assert_eq!(vectors.all["version"], VERSION);
    let mut seen = std::collections::BTreeMap::new();
    for message in vectors.all["messages"].as_array().unwrap() {
        let (kind, name) = (message["type"].as_str().unwrap(), &message["name"]);
        let (hex, sound) = (bytes(&message["hex"]), message["error"].is_null());
        *seen.entry((kind, sound)).or_insert(0) += 1;
        match vectors.read(kind, &hex) {
            Ok((fields, again, digest)) => {
                assert!(sound, "{kind} {name} must be refused");
                assert_eq!(fields, message["fields"], "{kind} {name}");
                assert_eq!(again, hex, "{kind} {name}: every message has one encoding");
                assert_eq!(digest.map_or(Value::Null, plain), message["digest"], "{kind} {name}");
            }
            Err(error) => {
                assert!(!sound, "{kind} {name}: {error}");
                let label = match error {
                    WireError::Empty => "empty",
                    WireError::Version { .. } => "version",
                    WireError::Malformed(why) if why.is_empty() => continue,
                    WireError::Malformed(_) => "malformed",
                    WireError::Range { .. } => "range",
                };
                assert_eq!(label, message["error"], "{kind} {name}");
            }
        }
    }
    assert_eq!(seen.len(), 6 * 2 + 2, "six message types, sound and unsound, and two answers: {seen:?}");
}

/// Votes sign the terms and the occurrence of each task. If a relay could change them, honest votes would look
/// forged.
#[test]
fn a_performer_signs_every_field_of_its_tasks() {
    let vectors = Vectors::new();
    let batch = vectors.batch();
    assert!(batch.check(&vectors.domain).is_ok());
    let changes: [fn(&mut Task); 16] = [
        |task| task.occurrence.workflow ^= 1,
        |task| task.occurrence.slot ^= 1,
        |task| task.op.sender = Address::ZERO,
        |task| task.op.nonce = U256::ZERO,
        |task| task.op.call_data = Bytes::new(),
        |task| task.op.verification_gas += 1,
        |task| task.op.call_gas += 1,
        |task| task.op.pre_verification_gas += 1,
        |task| task.op.max_fee += 1,
        |task| task.op.max_priority_fee += 1,
        |task| {
            let address = Address::repeat_byte(1);
            task.op.paymaster = Some(Paymaster { address, verification_gas: 1, post_op_gas: 0, data: Bytes::new() });
        },
        |task| task.terms.session_key = Address::ZERO,
        |task| task.terms.valid_after += 1,
        |task| task.terms.valid_until -= 1,
        |task| task.evidence.clear(),
        |task| task.run = B256::ZERO,
    ];
    for (at, change) in changes.iter().enumerate() {
        let mut changed = batch.clone();
        change(&mut changed.tasks[0]);
        assert_eq!(changed.check(&vectors.domain), Err(Malformed::BatchHash), "change {at}");
    }
}
