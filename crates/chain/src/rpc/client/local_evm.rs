//! What a client leaves to the EVM in this process.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_evm::{Call, GasProfile, Override, StateKey};

use crate::evm::OwnCalls;
use crate::evm::mirror::Mirror;
use crate::{DRY_RUN_ORIGIN, Request, Rpc, RpcError};

impl Rpc {
    /// Whether calls can run in this process, on this block's state.
    ///
    /// # Errors
    /// When the node does not answer, or does not have the block.
    pub async fn own_calls(&self, block: B256) -> Result<OwnCalls, RpcError> {
        let Some(evm) = &self.evm else { return Ok(OwnCalls::UnknownChain) };
        evm.supported(|request| self.ask(request), &self.endpoints(), block).await
    }

    /// Whether this process runs calls.
    pub(crate) fn runs_calls(&self) -> bool {
        self.evm.as_ref().is_some_and(|evm| evm.runs_calls())
    }

    /// Runs independent calls of a contract in this process, with `code` overriding its own. `None`
    /// stands for a call that reverts, or that the node has to run.
    pub(crate) async fn run_each(
        &self,
        to: Address,
        code: &Bytes,
        data: Vec<Bytes>,
        block: B256,
        gas: u64,
        request: impl Fn(&[u8]) -> Request,
    ) -> Vec<Option<(Bytes, GasProfile)>> {
        let Some(evm) = &self.evm else { return vec![None; data.len()] };
        let changed = Override { code: Some(evm.override_code(code.clone())), ..Override::default() };
        let overrides = BTreeMap::from([(to, changed)]);
        let call = |data| Call {
            from: DRY_RUN_ORIGIN,
            to: Some(to),
            data,
            gas: Some(gas),
            overrides: overrides.clone(),
            ..Call::default()
        };
        let calls = data.into_iter().map(call).collect();
        evm.run_each(&self.endpoints(), block, calls, |call| request(&call.data)).await
    }

    /// Storage slots of a contract at a recent pin or head, from the state of local calls. `None` if the node runs calls.
    pub async fn stored(&self, contract: Address, slots: &[U256], block: B256) -> Option<Vec<U256>> {
        self.evm.as_ref()?.stored(&self.endpoints(), block, contract, slots).await
    }

    /// Storage slots of a contract, thousands with one request. `None` if no endpoint delivers them.
    pub async fn load_slots(&self, contract: Address, slots: &[U256], block: B256) -> Option<Vec<U256>> {
        self.mirrored.load_slots(&self.endpoints(), block, contract, slots).await
    }

    /// An empty mirror of this chain, which uses traces once it has `trace_from` storage slots.
    #[must_use]
    pub fn mirror(self: &Arc<Self>, trace_from: usize) -> Mirror {
        let rpc = self.clone();
        Mirror::new(self.mirrored.clone(), Box::new(move || rpc.endpoints()), trace_from)
    }

    /// The call trace of a call by block hash; `None` if it cannot run locally.
    pub async fn trace(&self, request: &Request) -> Option<Vec<ditto_evm::Step>> {
        self.evm.as_ref()?.trace(&self.endpoints(), request).await
    }

    /// Begins to load the state at a new pin, on which its calls will run.
    pub(crate) fn prepare(&self, pin: B256) {
        if let Some(evm) = &self.evm {
            evm.prepare(&self.endpoints(), pin);
        }
    }

    /// Announces state entries that calls at this pin will read. The next load fetches them, along with the entries
    /// that earlier calls read together with them.
    pub fn expect(&self, pin: B256, keys: impl Iterator<Item = StateKey>) {
        if let Some(evm) = &self.evm {
            evm.expect(pin, keys);
        }
    }

    /// Announces senders whose operations will be dry-run at this pin. For new or rarely seen senders, the next load
    /// fetches the storage slots predicted from other accounts.
    pub fn expect_senders(&self, pin: B256, senders: impl Iterator<Item = crate::Sender>) {
        if let Some(evm) = &self.evm {
            evm.expect_senders(pin, senders);
        }
    }

    /// Lets calls at this head run locally too: several components query each new head.
    pub(crate) fn follows(&self, head: B256) {
        if let Some(evm) = &self.evm {
            evm.follow(head);
        }
    }
}
