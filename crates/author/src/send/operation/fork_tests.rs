//! The transactions of `publish` with its own gas limits, before and after Glamsterdam.

#![allow(clippy::unwrap_used)]

use ditto_chain::OutcomeDecoder;
use ditto_chain::storage_price::{PROBE, PROBE_GAS};
use ditto_forks::{GAS_PRICE, Recorded, SpecId, Transaction};

use super::*;
use crate::send::gas;

/// As in `contracts/test/Network.sol`.
const OWNER_KEY: u64 = 0x0123;

#[test]
#[ignore = "needs the files that forge writes: `make forks`"]
fn publishing_fits_its_gas_limits() {
    let recorded = Recorded::read();
    let owner = PrivateKeySigner::from_bytes(&U256::from(OWNER_KEY).into()).unwrap();
    for fork in [SpecId::OSAKA, SpecId::AMSTERDAM] {
        let storage = StoragePrice(recorded.run(&PROBE, PROBE_GAS, fork).to());
        let send = |name: &str, transaction: &Transaction, limit: u64| {
            let result = recorded.replay(transaction, limit, fork);
            println!("{fork:?}, {name}: {} of {limit} gas", result.gas().tx_gas_used());
            assert!(result.is_success(), "{fork:?}, {name}: {result:?}");
            result
        };
        let mut deposit = Transaction::read("deposit");
        deposit.value = U256::ONE;
        send("deposit", &deposit, gas::deposit(storage));
        for name in ["code", "policy"] {
            let content = Transaction::read(name);
            send(name, &content, gas::content(storage, content.data.len()));
        }

        // The account's calls, as the EntryPoint makes them.
        let mut transaction = Transaction::read("publish");
        let (entry_point, account, data) = (transaction.from, transaction.to, transaction.data.clone());
        let (call_gas, fees) = (gas::operation(storage, data.len()), Fees { max: GAS_PRICE, priority: GAS_PRICE });
        let operation = build(account, U256::ZERO, data, verification_gas(storage), call_gas, fees);
        let signature = owner.sign_hash_sync(&operation.hash(entry_point, recorded.chain)).unwrap();
        let ops = vec![operation.signed(signature.as_bytes().to_vec().into())];
        (transaction.from, transaction.to) = (owner.address(), entry_point);
        transaction.data = handleOpsCall { ops, beneficiary: owner.address() }.abi_encode().into();
        let limit = with_handling(storage, call_gas, NetworkConfig::calldata_gas(&transaction.data));
        let (result, mut decoder) = (send("publish", &transaction, limit), OutcomeDecoder::default());
        let outcome = result.logs().iter().find_map(|log| decoder.decode(log.topics(), &log.data.data)).unwrap();
        assert!(outcome.failure.is_none(), "{fork:?}: {:?}", outcome.failure);
    }
}
