//! Whether a network runs workflows by this release's rules.
//!
//! Publishing needs that, and views report it. Whatever stops a workflow or takes funds out must not ask.

use ditto_announcement::{ContractsError, check_contracts};
use ditto_chain::{ContractsConfig, Rpc, RpcError};
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::edition::OutsideEdition;

use crate::chain::block::Block;
use crate::chain::network::Network;
use crate::model::units::date;

/// Why a network does not run workflows by this release's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsupported {
    /// Its contracts are too old, so nothing about a run can be predicted.
    Contracts,
    /// It is in another edition. Views still predict this release's rules, so that owners can prepare for them.
    Edition(OutsideEdition),
}

impl Unsupported {
    /// Needs no request for a network in this release's edition.
    pub(crate) async fn find(rpc: &Rpc, contracts: &ContractsConfig, block: &Block) -> Result<Option<Self>, RpcError> {
        let Some(outside) = block.rules.outside else { return Ok(None) };
        match check_contracts(rpc, contracts.validator_module, contracts.attestation_center, block.hash).await {
            Ok(()) => Ok(Some(Self::Edition(outside))),
            Err(ContractsError::TooOld) => Ok(Some(Self::Contracts)),
            Err(ContractsError::Rpc(error)) => Err(error),
        }
    }

    pub(crate) fn diagnostic(self, schedule: Option<SlotSchedule>) -> Diagnostic {
        let Self::Edition(outside) = self else {
            return Code::NeedsEdition.warning(format!("its runs cannot be predicted: {}", ContractsError::TooOld));
        };
        let begins = match outside {
            OutsideEdition::NotBegun { from } => schedule.map(|schedule| schedule.start_seconds(from)),
            OutsideEdition::Unannounced | OutsideEdition::Ended { .. } => None,
        };
        let Some(begins) = begins else {
            return Code::NeedsEdition.warning(format!("this report predicts rules that are not in force: {outside}"));
        };
        let message = format!("this report predicts the rules that are in force from {}: {outside}", date(begins));
        Code::NeedsEdition.warning(message).with("begins", begins)
    }
}

/// Refuses a network that would not run a new publication by this release's rules.
pub(crate) async fn require(network: &Network) -> anyhow::Result<()> {
    let Network { rpc, contracts, block, .. } = network;
    // The contracts come first, because no edition helps if they are too old.
    match check_contracts(rpc, contracts.validator_module, contracts.attestation_center, block.hash).await {
        Ok(()) => {}
        Err(ContractsError::Rpc(error)) => return Err(error.into()),
        Err(too_old @ ContractsError::TooOld) => return Err(too_old.into()),
    }
    match block.rules.outside {
        Some(outside) => Err(outside.into()),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;
    use serde_json::{Value, json};

    use super::*;
    use crate::fixtures::{endpoint, network, revert};

    const NOT_BEGUN: OutsideEdition = OutsideEdition::NotBegun { from: 50 };

    /// A network whose contracts give this answer to every call.
    fn answering(answer: Result<Value, Value>, outside: Option<OutsideEdition>) -> Network {
        let mut network = network(endpoint(move |_, _| answer.clone()));
        network.block.rules.outside = outside;
        network
    }

    fn current(outside: Option<OutsideEdition>) -> Network {
        answering(Ok(json!(B256::ZERO)), outside)
    }

    async fn find(network: Network) -> Result<Option<Unsupported>, RpcError> {
        Unsupported::find(&network.rpc, &network.contracts, &network.block).await
    }

    #[tokio::test]
    async fn publishing_needs_the_edition() {
        require(&current(None)).await.unwrap();
        for outside in [OutsideEdition::Unannounced, NOT_BEGUN, OutsideEdition::Ended { from: 9 }] {
            assert_eq!(require(&current(Some(outside))).await.unwrap_err().to_string(), outside.to_string());
        }
    }

    #[tokio::test]
    async fn publishing_refuses_old_contracts_in_any_edition() {
        for outside in [None, Some(OutsideEdition::Unannounced)] {
            let refused = require(&answering(Err(revert(&[])), outside)).await.unwrap_err();
            assert_eq!(refused.to_string(), ContractsError::TooOld.to_string());
        }
    }

    #[tokio::test]
    async fn a_failed_request_says_nothing_about_the_contracts() {
        let failing = |outside| answering(Err(json!({ "code": -32_603, "message": "internal error" })), outside);
        assert!(require(&failing(None)).await.unwrap_err().is::<RpcError>());
        assert!(find(failing(Some(NOT_BEGUN))).await.is_err());
        assert_eq!(find(failing(None)).await, Ok(None));
    }

    #[tokio::test]
    async fn a_view_says_when_the_edition_begins_or_what_is_missing() {
        let waiting = find(current(Some(NOT_BEGUN))).await.unwrap().unwrap();
        let text = waiting.diagnostic(Some(SlotSchedule { genesis_seconds: 1_000, slot_seconds: 2 })).to_string();
        assert!(text.contains(&date(1_100)) && text.contains("slot 50"), "{text}");

        let old = answering(Err(revert(&[])), Some(OutsideEdition::Unannounced));
        assert_eq!(find(old).await, Ok(Some(Unsupported::Contracts)));
    }
}
