//! A real Safe from its npm package, which executes batch files as the Transaction Builder does.

use std::path::Path;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use serde::Deserialize;

use crate::chain::{ANYBODY, Chain, read_json};

alloy::sol! {
    #[derive(Default)]
    function setup(address[] owners, uint256 threshold, address to, bytes data, address handler, address token, uint256 payment, address receiver);
    #[derive(Default)]
    function execTransaction(
        address to, uint256 value, bytes data, uint8 operation, uint256 safeTxGas, uint256 baseGas, uint256 gasPrice,
        address gasToken, address refundReceiver, bytes signatures
    );
    #[derive(Default)]
    function getTransactionHash(
        address to, uint256 value, bytes data, uint8 operation, uint256 safeTxGas, uint256 baseGas, uint256 gasPrice,
        address gasToken, address refundReceiver, uint256 nonce
    ) returns (bytes32);
    function nonce() returns (uint256);
    function approveHash(bytes32 hash);
    function multiSend(bytes transactions);
}

#[derive(Deserialize)]
struct Transaction {
    to: Address,
    value: U256,
    data: Bytes,
}

pub struct Safe<'a> {
    pub address: Address,
    owners: Vec<Address>,
    multi_send: Address,
    chain: &'a Chain,
}

impl<'a> Safe<'a> {
    pub fn deploy(chain: &'a Chain) -> Self {
        Self::with_owners(chain, vec![ANYBODY])
    }

    /// All owners must agree.
    pub fn with_owners(chain: &'a Chain, mut owners: Vec<Address>) -> Self {
        owners.sort();
        let deploy = |directory: &str, name: &str, arguments: &[u8]| {
            let file =
                format!("@safe-global/safe-smart-account/build/artifacts/contracts/{directory}/{name}.sol/{name}.json");
            chain.deploy(ditto_fixtures::npm::find(&file).unwrap(), arguments)
        };
        let address = deploy("proxies", "SafeProxy", &deploy(".", "Safe", &[]).abi_encode());
        let (threshold, handler) = (U256::from(owners.len()), deploy("handler", "CompatibilityFallbackHandler", &[]));
        chain.send(ANYBODY, address, setupCall { owners: owners.clone(), threshold, handler, ..Default::default() });
        Self { address, owners, multi_send: deploy("libraries", "MultiSendCallOnly", &[]), chain }
    }

    pub fn execute(&self, file: impl AsRef<Path>) {
        self.chain.send(ANYBODY, self.address, self.approved(file));
    }

    pub fn reverts(&self, file: impl AsRef<Path>) -> bool {
        self.chain.reverts(ANYBODY, self.address, self.approved(file))
    }

    fn approved(&self, file: impl AsRef<Path>) -> execTransactionCall {
        let mut batch = read_json(file);
        assert_eq!(batch["chainId"], self.chain.id.to_string());
        let mut packed = Vec::new();
        for Transaction { to, value, data } in serde_json::from_value::<Vec<_>>(batch["transactions"].take()).unwrap() {
            packed.push(0);
            packed.extend((to, value, U256::from(data.len()), data).abi_encode_packed());
        }
        let data: Bytes = multiSendCall { transactions: packed.into() }.abi_encode().into();
        // Operation 1 is a delegatecall. Signature type 1: the owner is the sender, or has approved the hash.
        let nonce = self.chain.read(self.address, nonceCall {});
        let transaction = getTransactionHashCall {
            to: self.multi_send,
            data: data.clone(),
            operation: 1,
            nonce,
            ..Default::default()
        };
        let hash = self.chain.read(self.address, transaction);
        for owner in self.owners.iter().filter(|owner| **owner != ANYBODY) {
            self.chain.send(*owner, self.address, approveHashCall { hash });
        }
        let signatures =
            self.owners.iter().flat_map(|owner| [&owner.into_word()[..], &[0; 32], &[1]].concat()).collect();
        execTransactionCall { to: self.multi_send, data, operation: 1, signatures, ..Default::default() }
    }
}
