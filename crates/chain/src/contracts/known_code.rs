//! Recognises the contracts of Ditto's releases by their code.
//!
//! Code says nothing about storage, which a constructor may have forged.

use alloy::primitives::{Address, B256, keccak256};

use crate::{Rpc, RpcError, at};

const RELEASED_CODE: &str = include_str!("../../../../abi/code.txt");

/// The values at all uses of immutables, if the address has some release's code for the contract with this name.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn released(rpc: &Rpc, name: &str, address: Address, block: B256) -> Result<Option<Vec<B256>>, RpcError> {
    Ok(immutables(name, &rpc.code(address, at(block)).await?))
}

fn immutables(name: &str, code: &[u8]) -> Option<Vec<B256>> {
    RELEASED_CODE.lines().find_map(|line| {
        let mut fields = line.split(' ').skip(1);
        if fields.next()? != name {
            return None;
        }
        let hash: B256 = fields.next()?.parse().ok()?;
        let mut masked = code.to_vec();
        let mut values = Vec::new();
        for offset in fields {
            let word = masked.get_mut(offset.parse::<usize>().ok()?..)?.get_mut(..32)?;
            values.push(B256::from_slice(word));
            word.fill(0);
        }
        (keccak256(masked) == hash).then_some(values)
    })
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Bytes;

    use super::*;
    use crate::contracts::bindings::registry::WorkflowRegistry::DEPLOYED_BYTECODE as REGISTRY;

    #[test]
    fn only_immutables_may_differ() {
        assert_eq!(immutables("WorkflowRegistry", &REGISTRY), Some(Vec::new()));
        assert_eq!(immutables("DittoAccountFactory", &REGISTRY), None);
        let artifact: serde_json::Value =
            serde_json::from_str(include_str!("../../../../abi/DittoAccountFactory.json")).unwrap();
        let factory: Bytes = serde_json::from_value(artifact["deployedBytecode"].clone()).unwrap();
        let uses = immutables("DittoAccountFactory", &factory).unwrap().len();
        let is_accepted = |index: &usize| {
            let mut changed = factory.to_vec();
            changed[*index] ^= 1;
            immutables("DittoAccountFactory", &changed).is_some_and(|values| values.iter().any(|word| !word.is_zero()))
        };
        assert_eq!((uses, (0..factory.len()).filter(is_accepted).count()), (3, 3 * 32));
        assert_eq!(immutables("DittoAccountFactory", &[]), None);
    }
}
