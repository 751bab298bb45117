#![allow(clippy::unwrap_used)]
use alloy::primitives::{Address, Bytes};
use ditto_protocol::bls::{Purpose, SecretKey};

use super::*;
use crate::evidence::files::record_paths;
use crate::evidence::{Consent, Rejection, SignedProposal, SignedVote};
use crate::testing::operator_set;
use crate::verify::dispute::tests::records;

const PERFORMER: Address = Address::repeat_byte(0x52);

fn secret(seed: u8) -> SecretKey {
    SecretKey::derive(&[seed; 32]).unwrap()
}

/// Three members; the second one performs.
fn set() -> OperatorSet {
    let member = |seed: u8| Member {
        controller: Address::repeat_byte(0x40 + seed),
        signer: Address::repeat_byte(0x50 + seed),
        power: 1,
        key: secret(seed).public(),
    };
    OperatorSet::new(7, (1..=3).map(member).collect(), B256::ZERO)
}

fn header(tasks: u8) -> Header {
    Header {
        slot: 9,
        set_id: 7,
        task_definition_id: 1,
        performer: PERFORMER,
        aggregator: Address::ZERO,
        pins: B256::ZERO,
        tasks: B256::repeat_byte(tasks),
        target_chain_id: U256::from(5),
    }
}

fn consent(operation: u8, occurrence: u64) -> Consent {
    Consent {
        user_op_hash: B256::repeat_byte(operation),
        smart_account: Address::ZERO,
        session_key: Address::ZERO,
        session_nonce: U256::from(occurrence),
        valid_after: 1,
        valid_until: 2,
    }
}

fn record(proof: Proof) -> Record {
    let (attestation_center, operator) = (Address::repeat_byte(1), Address::repeat_byte(0x42));
    Record { chain_id: 5, attestation_center, slot: 9, set_id: 7, operator, seen_ms: 1, proof }
}

/// Two votes of this operator that approve these operations, and reject the first one's.
fn votes(seed: u8, approved: [Vec<Consent>; 2], rejected: Vec<Rejection>) -> Record {
    let signature = Bytes::copy_from_slice(&secret(seed).sign(&[1; 32], Purpose::Vote).to_bytes());
    let [first, second] = approved.map(|approved| SignedVote {
        proposal: header(approved.len() as u8),
        approved,
        rejected: rejected.clone(),
        signature: signature.clone(),
    });
    let key = Bytes::copy_from_slice(&secret(seed).public().to_bytes());
    record(Proof::Votes { key, first, second })
}

#[test]
fn two_proposals_convict_the_member_whose_signer_performed() {
    let signed = |tasks| SignedProposal { proposal: header(tasks), signature: vec![tasks; 65].into() };
    let evidence = record(Proof::Proposals { first: signed(1), second: signed(2) });
    let call = challengeProposalsCall::abi_decode(&encode(&evidence, &set()).unwrap()).unwrap();
    assert_eq!((call.setId, call.member), (7, 1));
    assert_eq!((call.first.proposal.tasks, call.second.signature), (B256::repeat_byte(1), vec![2; 65].into()));
    let others = OperatorSet::new(8, vec![set().members[0].clone()], B256::ZERO);
    assert_eq!(encode(&evidence, &others), Err(Reason::NoMember(8)));
}

#[test]
fn two_approvals_for_one_occurrence_convict_and_nothing_else_does() {
    // The second operation of each vote is for the same occurrence, and the first ones are not.
    let approved = [vec![consent(1, 10), consent(2, 20)], vec![consent(3, 30), consent(4, 20)]];
    let call = encode(&votes(3, approved, vec![]), &set()).unwrap();
    let call = challengeVotesCall::abi_decode(&call).unwrap();
    assert_eq!((call.member, call.first.index, call.second.index), (2, 1, 1));
    assert_eq!(call.first.approved[1].targetChainId, U256::from(5));
    let point = secret(3).sign(&[1; 32], Purpose::Vote).to_eip2537();
    assert_eq!(call.first.signature.concat(), point);

    let rejection = Rejection { user_op_hash: B256::repeat_byte(1), smart_account: Address::ZERO, reason: 4 };
    let turned = votes(3, [vec![consent(1, 10)], vec![]], vec![rejection]);
    assert_eq!(encode(&turned, &set()), Err(Reason::NoFault));
}

#[test]
fn a_quorums_proofs_name_the_disputed_verdict() {
    // The quorum rejects the first of three operations, and the performer approves all.
    let [rejected, dissent] = records(&[&[0, 0, 0], &[3, 0, 0], &[3, 0, 0], &[3, 0, 0]]).try_into().unwrap();
    let set = operator_set(&[1; 4]);
    let call = challengeRejectedCall::abi_decode(&encode(&rejected, &set).unwrap()).unwrap();
    assert_eq!((call.member, call.quorum.index, &call.quorum.certificate.signers[..]), (0, 2, &[0b1110][..]));
    let call = challengeDissentCall::abi_decode(&encode(&dissent, &set).unwrap()).unwrap();
    assert_eq!((call.member, call.vote.index, call.quorum.index), (0, 0, 2));
    assert_eq!(call.vote.approved[0].userOpHash, call.quorum.rejected[0].userOpHash);
}

#[test]
fn records_of_the_standby_are_found_too() {
    let dir = tempfile::tempdir().unwrap();
    for (project_dir, file) in
        [("", "000000000012-b.json"), ("standby/0x01", "000000000007-a.json"), ("", ".000000000001-c.json")]
    {
        let directory = evidence::directory(&dir.path().join(project_dir));
        std::fs::create_dir_all(&directory).unwrap();
        std::fs::write(directory.join(file), "{}").unwrap();
    }
    let found = record_paths(dir.path());
    let names: Vec<_> = found.iter().map(|path| path.file_name().unwrap().to_str().unwrap()).collect();
    assert_eq!(names, ["000000000007-a.json", "000000000012-b.json"], "by slot");
    assert!(record_paths(&dir.path().join("nowhere")).is_empty());
}
