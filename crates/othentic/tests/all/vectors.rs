//! Vectors that were checked against Othentic's deployed bytecode.

use alloy::hex;
use alloy::primitives::{Address, U256, b256, uint};
use alloy::sol_types::SolValue;
use ditto_othentic::bls::{PublicKey, SecretKey};
use ditto_othentic::certificate::{Certificate, PerformerSignature};
use ditto_othentic::message::{Deployment, Task, Verdict, possession_hash, possession_point};

const OPERATOR: Address = Address::repeat_byte(0x22);
const CENTER: Deployment = Deployment { chain_id: 8453, address: Address::repeat_byte(0x33) };

fn key() -> SecretKey {
    SecretKey::derive(&format!("0x{}", "11".repeat(32)))
}

fn task() -> Task {
    Task { proof_of_task: "proof".into(), data: [0x12, 0x34].into(), performer: OPERATOR, definition: 1 }
}

#[test]
fn the_public_key() {
    let words = uint!([
        0x091b807c1970ef6f5041f689ffee3d74489bb751c15b066e6059b162d3fb208f_U256,
        0x1444906d8b5e1caad0d5f560c59a7acb760e3c95a79d656335a0b2dbcf7ffd79_U256,
        0x046920c0cbcbaa50ac4d779774df0f187e1c7243e2cea37caf630a72af4af38c_U256,
        0x05486addd51e15ead8b4ab88c92a5b15e2539400a0dfee6899012081edb5b0e3_U256,
    ]);
    assert_eq!(key().public().words(), words);
    assert_eq!(PublicKey::from_words(words), Ok(key().public()));
}

#[test]
fn the_vote() {
    assert_eq!(task().hash(), b256!("c8c237ac3dca27d3fa94d93d619c2c728f31b6c902380e870005ca626fb2bb1f"));
    let hash = task().vote_hash(CENTER, Verdict::Approve);
    assert_eq!(hash, b256!("8116ad23b59bbdb1dd3560189adfba3bf65d4703a211a8fd3c1d81f0ffd44844"));
    let point = task().vote_point(CENTER, Verdict::Approve);
    let expected = uint!([
        0x15c179f869ebc19461287018a4959c380f9f03bf98f83910c79d9784cc627693_U256,
        0x05bf8b4d0b22015865b65ce663c030a63a6524120c1242a2b06e0c1304f0d13f_U256,
    ]);
    assert_eq!(point.words(), expected);
    let signature = key().sign(&point);
    let expected = uint!([
        0x2112221358aa42b822eefa6ba2d3b52f174b2c231122897fd581d448d71dc0fa_U256,
        0x13e734b7f31dffae328ca27f29ed92242aaa97f7b9f83c28f9ac5bcb1e0c2f64_U256,
    ]);
    assert_eq!(signature.words(), expected);
    assert!(key().public().verify(&point, &signature));
    assert!(!key().public().verify(&task().vote_point(CENTER, Verdict::Reject), &signature));
}

#[test]
fn the_proof_of_possession() {
    let governance = Deployment { chain_id: 1, address: Address::repeat_byte(0x44) };
    let hash = possession_hash(OPERATOR, governance);
    assert_eq!(hash, b256!("e56b98664960d3972fe049d0d31a827c66e3aa1533debf7c175bc8b7aff8d9c6"));
    let point = possession_point(OPERATOR, governance);
    let expected = uint!([
        0x278165f5364e92a788f817c8ec1db5af1b19e231b614ae6b594dfedfc8cb6fdd_U256,
        0x28b5730b02e17e22f7a9e602d958619d6301f61044c19c9355d5730ecb6e55a0_U256,
    ]);
    assert_eq!(point.words(), expected);
    let expected = uint!([
        0x29ea1d7cec855dd8199103f31ea4ae2770a25b6be04e952740cdd3a2fee915a4_U256,
        0x0389e6bf1a4ec146a926b2abd44c9a148f74b799a526ca32a0cc88ca4e7fc716_U256,
    ]);
    assert_eq!(key().sign(&point).words(), expected);
}

#[test]
fn the_call_data_has_the_deployed_selectors_ascending_ids_and_v_from_27() {
    let vote = key().sign(&task().vote_point(CENTER, Verdict::Approve));
    let ids = [U256::from(2), U256::from(9)];
    let certificate = Certificate { verdict: Verdict::Approve, votes: [(ids[1], vote), (ids[0], vote)].into() };

    let ecdsa = alloy::primitives::Signature::from_raw(&[1; 65]).unwrap();
    let data = certificate.call_data(&task(), &PerformerSignature::Ecdsa(ecdsa));
    assert_eq!(data[..4], hex!("fff768e3"));
    assert!(hex::encode(&data).contains(&format!("{}1c", "01".repeat(64))));
    assert!(data.ends_with(&ids.abi_encode()));
    assert_eq!(certificate.call_data(&task(), &PerformerSignature::Bls(vote))[..4], hex!("8a7ce8a4"));
}
