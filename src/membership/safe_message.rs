//! A Safe's signature of a digest (ERC-1271), made of its owners' signatures.
//!
//! Signing on the chain takes a delegatecall, which a file for the Transaction Builder cannot express.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, Signature};
use alloy::sol_types::{SolCall, SolStruct, eip712_domain};
use anyhow::{bail, ensure};
use ditto_chain::{Rpc, RpcError};
use serde_json::{Value, json};

alloy::sol! {
    struct SafeMessage { bytes message; }
    function isValidSignature(bytes32 digest, bytes signature) returns (bytes4);
    function getThreshold() returns (uint64);
    function getOwners() returns (address[]);
}

/// A digest that a Safe is to sign.
pub(crate) struct Message<'a> {
    pub rpc: &'a Rpc,
    pub block: B256,
    pub safe: Address,
    pub digest: B256,
}

impl Message<'_> {
    /// What each owner signs, as `eth_signTypedData_v4` takes it.
    pub(crate) fn typed_data(&self) -> Value {
        let field = |name: &str, kind: &str| json!({ "name": name, "type": kind });
        json!({
            "types": {
                "EIP712Domain": [field("chainId", "uint256"), field("verifyingContract", "address")],
                "SafeMessage": [field("message", "bytes")],
            },
            "primaryType": "SafeMessage",
            "domain": { "chainId": self.rpc.chain(), "verifyingContract": self.safe },
            "message": { "message": self.digest },
        })
    }

    /// Builds the Safe's signature from its owners' signatures, given in any order. A complete ERC-1271 signature of any
    /// contract is returned as it is. `None` if no signature is given and the Safe needs some.
    pub(crate) async fn signature(&self, given: &[Bytes]) -> anyhow::Result<Option<Bytes>> {
        let safe = self.safe;
        let digest = self.digest;
        let concatenated: Bytes = given.iter().flatten().collect();
        if self.accepts(&concatenated).await? {
            return Ok(Some(concatenated));
        }
        let owners = self.try_call(getOwnersCall {}).await?.unwrap_or_default();
        ensure!(
            !owners.is_empty(),
            "`--controller`: {safe} is not a Safe on this chain. A key signs its registration with `--keystore`; \
             another contract needs its ERC-1271 `--signature` of {digest}"
        );
        if given.is_empty() {
            return Ok(None);
        }
        let domain = eip712_domain! { chain_id: self.rpc.chain(), verifying_contract: safe, };
        let hash = SafeMessage { message: digest.into() }.eip712_signing_hash(&domain);
        let recover = |bytes: &[u8]| {
            let signature = Signature::from_raw(bytes).ok()?;
            let owner = signature.recover_address_from_prehash(&hash).ok()?;
            owners.contains(&owner).then(|| (owner, signature.as_bytes()))
        };
        // A Safe wants them in the order of the owners' addresses.
        let mut by_owner = BTreeMap::new();
        for (number, bytes) in (1..).zip(given) {
            let Some((owner, signature)) = recover(bytes) else {
                bail!(
                    "`--signature` {number} is not an owner's signature of the current message; without `--signature`, \
                     this command prints that"
                );
            };
            by_owner.insert(owner, signature);
        }
        let count = by_owner.len() as u64;
        let needed = self.try_call(getThresholdCall {}).await?.unwrap_or_default();
        ensure!(count >= needed, "`--signature`: the Safe needs {needed} owners' signatures, and has {count}");
        let sorted: Bytes = by_owner.into_values().flatten().collect();
        ensure!(
            self.accepts(&sorted).await?,
            "the Safe does not confirm its owners' signatures: it needs version 1.3 or later, and the default fallback handler"
        );
        Ok(Some(sorted))
    }

    async fn accepts(&self, signature: &Bytes) -> Result<bool, RpcError> {
        let call = isValidSignatureCall { digest: self.digest, signature: signature.clone() };
        Ok(self.try_call(call).await?.is_some_and(|magic| magic == isValidSignatureCall::SELECTOR))
    }

    /// Calls the Safe. `None` if the address lacks the function, or the call reverts.
    async fn try_call<C: SolCall>(&self, call: C) -> Result<Option<C::Return>, RpcError> {
        match self.rpc.call(self.safe, &call, self.block).await {
            Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => Ok(None),
            answer => answer.map(Some),
        }
    }
}
