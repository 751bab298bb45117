//! Reads many accounts' balances with one `eth_call`.

use alloy::primitives::{Address, B256, Bytes, U256};

use crate::wire::request::decode;
use crate::wire::state_calls::{READ_ACCOUNTS, READER, accounts_request};
use crate::{Rpc, RpcError};

impl Rpc {
    /// The balances of these accounts, in their order. Its gas suffices for some thousand.
    ///
    /// # Errors
    /// When the endpoint does not answer, or lacks state overrides.
    pub async fn balances(&self, accounts: &[Address], block: B256) -> Result<Vec<U256>, RpcError> {
        let request = accounts_request(READER, READ_ACCOUNTS, accounts, block);
        let output: Bytes = decode(self.chain(), self.ask(request).await)?;
        let (balances_and_codes, _) = output.as_chunks::<64>();
        if balances_and_codes.len() != accounts.len() {
            return Err(self.shape("it ignores state overrides"));
        }
        Ok(balances_and_codes.iter().map(|account| U256::from_be_slice(&account[..32])).collect())
    }
}
