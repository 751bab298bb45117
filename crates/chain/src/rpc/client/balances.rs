//! Reads many accounts' balances with one `eth_call`.

use alloy::primitives::{Address, B256, U256};

use crate::wire::state_calls::{READ_ACCOUNTS, READER, accounts_request};
use crate::{Rpc, RpcError};

impl Rpc {
    /// The balances of these accounts. `None` if they have to be read separately. Its gas suffices for some thousand.
    pub async fn balances_together(&self, accounts: &[Address], block: B256) -> Option<Result<Vec<U256>, RpcError>> {
        let output = match self.ask_combined(accounts_request(READER, READ_ACCOUNTS, accounts, block)).await? {
            Ok(output) => output,
            Err(error) => return Some(Err(error)),
        };
        let (balances_and_codes, _) = output.as_chunks::<64>();
        let balances = Vec::from_iter(balances_and_codes.iter().map(|account| U256::from_be_slice(&account[..32])));
        (balances.len() == accounts.len()).then_some(Ok(balances))
    }
}
