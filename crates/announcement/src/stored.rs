//! Reads the settings that an AttestationCenter and its hook store at one block.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::{Rpc, RpcError};
use ditto_protocol::clock::SlotSchedule;
use serde_json::json;

use super::{Announcement, AnnouncementError, reads};

impl Announcement {
    /// Reads the contract's state without checking the text.
    pub(super) async fn stored(rpc: &Rpc, contract: Address, block: B256) -> Result<Self, AnnouncementError> {
        let chain = rpc.chain();
        let center = Reader { rpc, contract, block };
        let (obls, hook, entry_point, genesis, slot_seconds, text) = futures::try_join!(
            center.read(AttestationCenter::oblsCall {}),
            center.read(AttestationCenter::hookCall {}),
            center.read(AttestationCenter::entryPointCall {}),
            center.read(AttestationCenter::genesisCall {}),
            center.read(AttestationCenter::slotSecondsCall {}),
            center.read(AttestationCenter::announcementCall {}),
        )?;
        let hook_reader = Reader { contract: hook, ..center };
        let (module, announced_at) =
            futures::try_join!(hook_reader.read(DittoHook::moduleCall {}), center.announced_at())?;
        let contract_key = |key: &str| format!("chains.{chain}.contracts.{key}");
        let facts = vec![
            ("network.target_chain".to_owned(), json!(chain)),
            ("network.genesis_seconds".to_owned(), json!(genesis)),
            ("network.slot_seconds".to_owned(), json!(slot_seconds)),
            (contract_key("attestation_center"), json!(contract)),
            (contract_key("obls"), json!(obls)),
            (contract_key("hook"), json!(hook)),
            (contract_key("validator_module"), json!(module)),
            (contract_key("entry_point"), json!(entry_point)),
        ];
        let schedule = SlotSchedule { genesis_seconds: genesis, slot_seconds: slot_seconds.into() };
        Ok(Self {
            chain,
            contract,
            obls,
            facts,
            schedule,
            text: Some(text),
            broken: None,
            notice: None,
            announced_at,
            entries: Vec::new(),
            is_for_report: false,
            foreign_registry: None,
        })
    }

    /// As [`Self::stored`], at another block. Only the text and its time can change.
    #[cfg(not(target_family = "wasm"))]
    pub(super) async fn stored_again(&self, rpc: &std::sync::Arc<Rpc>, block: B256) -> Result<Self, AnnouncementError> {
        use ditto_chain::routine_call;
        let (text, announced_at) = futures::join!(
            routine_call(rpc, self.contract, &AttestationCenter::announcementCall {}, block),
            routine_call(rpc, self.contract, &AttestationCenter::announcedAtCall {}, block),
        );
        let text = text.map_err(|cause| Reader { rpc, contract: self.contract, block }.explain(cause))?;
        let announced_at = reads::if_supported(announced_at).map_err(endpoint_error)?.map(|time| time.saturating_to());
        Ok(Self { text: Some(text), announced_at, ..self.clone() })
    }
}

/// Converts an endpoint's failure. The chain id may still be unknown, so a transport error must not mention one.
pub(super) fn endpoint_error(error: RpcError) -> AnnouncementError {
    AnnouncementError::Node(match error {
        RpcError::Transport { urls, cause, .. } => format!("{urls} does not answer: {cause}"),
        error => error.to_string(),
    })
}

/// Reads one contract at one block.
#[derive(Clone, Copy)]
struct Reader<'a> {
    rpc: &'a Rpc,
    contract: Address,
    block: B256,
}

impl Reader<'_> {
    async fn announced_at(&self) -> Result<Option<u64>, AnnouncementError> {
        let time =
            reads::call_if_supported(self.rpc, self.contract, AttestationCenter::announcedAtCall {}, self.block).await;
        Ok(time.map_err(endpoint_error)?.map(|time| time.saturating_to()))
    }

    async fn read<C: SolCall>(&self, call: C) -> Result<C::Return, AnnouncementError> {
        self.rpc.call(self.contract, &call, self.block).await.map_err(|cause| self.explain(cause))
    }

    fn explain(&self, cause: RpcError) -> AnnouncementError {
        match cause {
            // The contract has no such function, or the address has no contract.
            cause @ (RpcError::Reverted(_) | RpcError::Shape { .. }) => {
                AnnouncementError::Contract { address: self.contract, chain: self.rpc.chain(), cause }
            }
            cause => endpoint_error(cause),
        }
    }
}
