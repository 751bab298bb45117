use ditto_protocol::bls::{KeyError, Purpose, SecretKey, SignatureSum};
use ditto_protocol::committee::Electorate;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::primitives::{Address, B256, U256};
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::{ConsentTerms, Occurrence, Share, Task};
use ditto_protocol::userop::UserOperation;
use ditto_protocol::verdict::{Verdict, VerdictVector};

pub fn main() -> Result<(), KeyError> {
    // Four operators with equal power.
    let keys = (1..=4).map(|seed| SecretKey::derive(&[seed; 32])).collect::<Result<Vec<_>, _>>()?;
    let member =
        |key: &SecretKey| Member { controller: Address::ZERO, signer: Address::ZERO, power: 100, key: key.public() };
    let set = OperatorSet::new(1, keys.iter().map(member).collect(), B256::ZERO);

    // A proposal with the operation of workflow 7 in slot 42.
    let occurrence = Occurrence { workflow: 7, slot: 42 };
    let op = UserOperation {
        sender: Address::repeat_byte(1),
        nonce: U256::from(occurrence.workflow_lane()) << 64,
        call_data: vec![1, 2, 3].into(),
        verification_gas: occurrence.marked_gas(200_000),
        call_gas: 100_000,
        pre_verification_gas: 80_000,
        max_fee: 2_000_000_000,
        max_priority_fee: 1_000_000,
        paymaster: None,
    };
    let terms =
        ConsentTerms { session_key: Address::repeat_byte(2), valid_after: 0, valid_until: 90, share: Share::Whole };
    let tasks = [Task { occurrence, op, terms, evidence: Vec::new(), inputs: Vec::new(), run: B256::ZERO }];
    let proposal = B256::repeat_byte(3);

    // The digest that an attester signs to approve the operation.
    let domain = SigningDomain { chain_id: 1, attestation_center: Address::ZERO, entry_point: Address::ZERO };
    let verdicts = VerdictVector(vec![Verdict::Approve]);
    let digest = domain.verdict_digest(proposal, &tasks, &verdicts);

    // Three sign. Their aggregated signature verifies under the sum of their keys.
    let signers = [0, 1, 3];
    let signatures = signers.map(|signer| keys[signer].sign(&digest.0, Purpose::Vote));
    let sum = SignatureSum::of(signatures.iter(), &set.key_sum(&signers));
    assert!(sum.verified(&digest.0, Purpose::Vote).is_some());

    // Three quarters of the power are enough to approve, and a half is not.
    let electorate = Electorate::new(&set, &TaskRule::default(), occurrence.slot);
    assert!(electorate.decides(&verdicts, electorate.weight_of(&signers)));
    assert!(!electorate.decides(&verdicts, electorate.weight_of(&[0, 1])));
    Ok(())
}
