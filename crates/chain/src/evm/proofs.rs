//! Verifies a contract's reported state against the state root in a block's header (EIP-1186).

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy_rlp::encode;
use alloy_trie::proof::{ProofVerificationError, verify_proof};
use alloy_trie::{Nibbles, TrieAccount};
use ditto_evm::Account;
use rand::seq::IteratorRandom;
use serde::Deserialize;
use serde_json::json;

use super::load::Layer;
use crate::{Anchor, Request, at};

/// Slots of one contract that are proved at a pin.
const SLOTS: usize = 8;

/// The state of one contract, as a node reported it.
pub(super) struct Claim {
    pub address: Address,
    pub account: Account,
    pub slots: Vec<(U256, U256)>,
}

/// The block against which a claim is verified.
pub(super) struct ProofTarget {
    pub block: B256,
    /// Its number among the pins of this process.
    pub pin: u64,
    pub state_root: B256,
}

/// The fields of an `eth_getProof` response that verification needs.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Proof {
    #[serde(with = "alloy::serde::quantity")]
    nonce: u64,
    storage_hash: B256,
    account_proof: Vec<Bytes>,
    storage_proof: Vec<StorageProof>,
}

#[derive(Deserialize)]
struct StorageProof {
    proof: Vec<Bytes>,
}

impl Claim {
    /// Samples a random contract, so that the node cannot predict which one is verified.
    pub(crate) fn sample(layer: &Layer) -> Option<Self> {
        let mut random = rand::rng();
        // Calls may place code, and so storage, where no account exists.
        let exists = |address| layer.accounts.get(address).is_some_and(|account| account.nonce != Some(0));
        let address =
            layer.slots.keys().map(|(address, _)| address).filter(|address| exists(*address)).choose(&mut random)?;
        let own_slots = layer.slots.iter().filter(|((contract, _), _)| contract == address);
        let slots = own_slots.map(|((_, slot), value)| (*slot, *value)).sample(&mut random, SLOTS);
        Some(Self { address: *address, account: *layer.accounts.get(address)?, slots })
    }

    pub(crate) fn request(&self, block: B256) -> Request {
        let slots: Vec<B256> = self.slots.iter().map(|(slot, _)| B256::from(*slot)).collect();
        Request::new("eth_getProof", &json!([self.address, slots, at(block)])).anchored(Anchor::Hash(block))
    }

    /// Verifies the claim against this state root.
    pub(crate) fn check(&self, root: B256, proof: &Proof) -> Result<(), ProofVerificationError> {
        let Account { balance, code_hash, .. } = self.account;
        let account = TrieAccount::new(proof.nonce, balance, proof.storage_hash, code_hash);
        let key = |preimage: &[u8]| Nibbles::unpack(keccak256(preimage));
        verify_proof(root, key(self.address.as_slice()), Some(encode(account)), &proof.account_proof)?;
        for (index, (slot, value)) in self.slots.iter().enumerate() {
            let nodes = proof.storage_proof.get(index).map_or(&[][..], |one| &one.proof);
            let verify = |leaf| verify_proof(proof.storage_hash, key(&slot.to_be_bytes::<32>()), leaf, nodes);
            // A zero has no leaf, except on anvil after the slot was cleared.
            verify(Some(encode(value))).or_else(|error| if value.is_zero() { verify(None) } else { Err(error) })?;
        }
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::b256;

    use super::*;

    /// Of a block of anvil, with three slots: 5, 6, and 7, which is empty.
    const PROOF: &str = r#"{
        "nonce": "0x0",
        "storageHash": "0xc6a5d843f28896abcde0e5b8275966fb61f8edf2e1c038d8a931a3505e23c41f",
        "accountProof": [
         "0xf89180808080a037658e942168bc0b2a5e6b7278ff4aadd9e919f7ae5768dc98b36eb3761508c180a057e63d1bee9dc468527c652009ee80d63b625d8f1a349594c8c3c5257a4e7fa680a090938c7fb6e1111d1ce3acc4a3e113688ba2b395c91b33b4b247f442d8e93a808080808080a0762987ed41064fb5c48182d60becfc99fcdc23211918591b09643b8864373f918080",
         "0xf869a0360e2f2a059defb50824af2b024b4e7a37754d03676b00de684d95d112aefd87b846f8448009a0c6a5d843f28896abcde0e5b8275966fb61f8edf2e1c038d8a931a3505e23c41fa0309c67890bde4c575dc23d2cc3b5c3a3d599e312e980e9b61b5bc8f3cd87c8bb"
        ],
        "storageProof": [
         {
          "proof": [
           "0xf851a0ff7c8215361217b9e13be6d624ab13c28a02027dc99dcc048da7764fb5c4cbe28080808080808080808080808080a00edbd6553b3d7bfe2621f9ac021d18869b8d820cd09e07b529cd2fa150cfd2f980",
           "0xe2a0336b6384b5eca791c62761152d0c79bb0604c104a5fb6f4eb0703f3154bb3db04d"
          ]
         },
         {
          "proof": [
           "0xf851a0ff7c8215361217b9e13be6d624ab13c28a02027dc99dcc048da7764fb5c4cbe28080808080808080808080808080a00edbd6553b3d7bfe2621f9ac021d18869b8d820cd09e07b529cd2fa150cfd2f980",
           "0xf843a03652222313e28459528d920b65115c16c04f3efc82aaedc97be59f3f377c0d3fa1a08000000000000000000000000000000000000000000000000000000000000001"
          ]
         },
         {
          "proof": [
           "0xf851a0ff7c8215361217b9e13be6d624ab13c28a02027dc99dcc048da7764fb5c4cbe28080808080808080808080808080a00edbd6553b3d7bfe2621f9ac021d18869b8d820cd09e07b529cd2fa150cfd2f980"
          ]
         }
        ]
}"#;
    const ROOT: B256 = b256!("0xf543e8d30a447f2842d74b50b359b47ed8abace754c5319de38828b14d423290");

    fn claim() -> Claim {
        let code_hash = keccak256([0x60, 0x01]);
        let slots = [(5, U256::from(77)), (6, (U256::ONE << 255) + U256::ONE), (7, U256::ZERO)];
        Claim {
            address: Address::repeat_byte(0xa1),
            account: Account { nonce: None, balance: U256::from(9), code_hash },
            slots: slots.map(|(slot, value)| (U256::from(slot), value)).to_vec(),
        }
    }

    #[test]
    fn only_state_that_matches_the_root_is_accepted() {
        let proof: Proof = serde_json::from_str(PROOF).unwrap();
        claim().check(ROOT, &proof).unwrap();
        assert!(claim().check(B256::repeat_byte(1), &proof).is_err(), "another block's state");
        let lies: [fn(&mut Claim); 6] = [
            |claim| claim.account.balance += U256::ONE,
            |claim| claim.account.code_hash = B256::repeat_byte(2),
            |claim| claim.address = Address::repeat_byte(0xa2),
            |claim| claim.slots[0].1 = U256::from(78),
            |claim| claim.slots[1].1 = U256::ZERO,
            |claim| claim.slots[2].1 = U256::ONE,
        ];
        for (number, lie) in lies.into_iter().enumerate() {
            let mut claim = claim();
            lie(&mut claim);
            assert!(claim.check(ROOT, &proof).is_err(), "lie {number}");
        }
    }

    #[test]
    fn a_sample_is_of_one_contract_and_bounded() {
        let mut layer = Layer::default();
        assert!(Claim::sample(&layer).is_none());
        for address in [1, 2].map(Address::repeat_byte) {
            layer.accounts.insert(address, claim().account);
            layer.slots.extend((0..20).map(|slot| ((address, U256::from(slot)), U256::from(address[0]))));
        }
        let claim = Claim::sample(&layer).unwrap();
        assert_eq!(claim.slots.len(), SLOTS);
        assert!(claim.slots.iter().all(|(_, value)| *value == U256::from(claim.address[0])));
    }
}
