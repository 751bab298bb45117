//! Plans the transactions by comparing the wanted state with the chain.

mod calls;
mod funds;
mod target;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use anyhow::bail;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{RpcError, StoragePrice};
use ditto_sandbox::Call;
use ditto_tx::Fees;
use ditto_tx::sender::{Intent, Payer, TRANSACTION_GAS};
use serde_json::json;

pub(crate) use self::calls::is_same;
pub(crate) use self::target::{Target, wanted};
use crate::chain::network::Network;
use crate::chain::wallet::Maker;
use crate::model::decoder::Decoder;
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::Manifest;
use crate::model::units::{bytes, grouped};
use crate::send::gas;
use crate::send::onchain::{Earlier, OnChain};
use crate::send::options::PublishOptions;

/// Validation gas that the default limits leave for an account that pays from its balance.
const PREFUND_GAS: u64 = 35_000;
/// The same for a Safe or a Nexus, which take more than a DittoAccount.
const WALLET_VALIDATION_GAS: u64 = 60_000;
/// A Kernel also writes a new storage slot for each operation.
const KERNEL_VALIDATION_GAS: u64 = 80_000;
/// With `overlap`, an operation opens a nonce lane even when it also writes two words of spent occurrences.
const OVERLAP_GAS: u64 = 5_500;

/// One transaction.
#[derive(Debug)]
pub(crate) enum Step {
    /// A transaction of the owner's own account.
    Transaction { intent: Intent, gas: u64 },
    /// An operation of the smart account.
    Operation {
        /// Purpose, for messages.
        what: String,
        /// The account's calls.
        calls: Vec<Call>,
        gas: u64,
    },
}

impl Step {
    /// Purpose, for messages.
    #[must_use]
    pub(crate) fn what(&self) -> &str {
        match self {
            Self::Transaction { intent, .. } => &intent.what,
            Self::Operation { what, .. } => what,
        }
    }

    /// Estimated gas.
    #[must_use]
    pub(crate) fn gas(&self) -> u64 {
        match self {
            Self::Transaction { gas, .. } | Self::Operation { gas, .. } => *gas,
        }
    }

    /// The account's calls, for owners who execute them with another tool.
    pub(crate) fn account_calls(&self) -> Vec<serde_json::Value> {
        let Self::Operation { calls, .. } = self else { return Vec::new() };
        calls
            .iter()
            .map(|call| {
                let (to, value) = (Address::from(call.to), U256::from_be_bytes(call.value));
                json!({ "to": to, "value": value.to_string(), "data": Bytes::from(call.data.clone()) })
            })
            .collect()
    }
}

/// The inputs of planning.
#[derive(Clone, Copy)]
pub(crate) struct Inputs<'a> {
    pub network: &'a Network,
    pub manifest: &'a Manifest,
    pub options: &'a PublishOptions,
    pub found: &'a OnChain,
    pub payer: &'a Payer,
    pub known: &'a Decoder,
}

/// The planned steps.
#[derive(Debug)]
pub(crate) struct Plan {
    /// The wanted state on the chain.
    pub wanted: Target,
    /// Descriptions of the items that already exist.
    pub already: Vec<String>,
    /// The steps to send, in order.
    pub steps: Vec<Step>,
    /// The workflow's id, if exactly this one is already published.
    pub published: Option<u64>,
    /// Otherwise, the publication, with the ones that it continues.
    pub publishes: Option<WorkflowRegistry::Workflow>,
    /// The earlier versions that it cancels.
    pub replaced: Vec<Earlier>,
    /// The version that was cancelled before, and that it continues.
    pub resumed: Option<Earlier>,
    /// Whether it clears the saved state.
    pub resets_state: bool,
    /// When the session will end, in Unix seconds; zero if it does not end by itself.
    pub session_until: u64,
    /// The session's limits.
    pub enforced: Enforced,
    /// Consequences that the author may not expect.
    pub warnings: Vec<String>,
    /// Whether the account's calls are sent as an operation, and not by a wallet.
    pub sends_operation: bool,
    storage: StoragePrice,
    fees: Fees,
    value: U256,
}

impl Plan {
    /// Compares the wanted state with the chain.
    ///
    /// # Errors
    /// When something is impossible.
    pub(crate) async fn make(inputs: Inputs<'_>, wanted: Target) -> anyhow::Result<Self> {
        let Inputs { network, manifest, options, found, payer, .. } = inputs;
        let reserve = match wanted.wallet.maker {
            Maker::Other => PREFUND_GAS,
            Maker::Safe | Maker::Nexus => WALLET_VALIDATION_GAS,
            Maker::Kernel => KERNEL_VALIDATION_GAS,
        };
        let reserve = reserve + if manifest.overlap { OVERLAP_GAS } else { 0 };
        let verification_gas = network.block.rules.terms.verification_gas.saturating_sub(reserve);
        let enforced = Enforced::of(manifest, found.limits.as_ref(), verification_gas)?;
        let mut plan = Self {
            // Versions that stay share the session, and have other steps.
            enforced: if options.keep_earlier { enforced } else { enforced.with_steps(manifest, verification_gas) },
            warnings: Vec::new(),
            sends_operation: wanted.wallet.signs_here() && options.signing.file().is_none(),
            storage: network.block.rules.storage,
            already: Vec::new(),
            steps: Vec::new(),
            published: None,
            publishes: None,
            replaced: Vec::new(),
            resumed: None,
            resets_state: false,
            session_until: 0,
            fees: payer.fees(),
            value: U256::ZERO,
            wanted,
        };
        plan.content(inputs).await?;
        plan.operation(inputs).await?;
        plan.pay(inputs).await?;
        Ok(plan)
    }

    async fn content(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let Inputs { network: Network { contracts, .. }, found, payer, known, .. } = inputs;
        let code = WorkflowRegistry::publishCodeCall { code: self.wanted.code.clone() }.abi_encode();
        let policy = WorkflowRegistry::publishPolicyCall { policy: self.wanted.policy.clone() }.abi_encode();
        let sizes = (bytes(self.wanted.code.len() as u64), bytes(self.wanted.policy.len() as u64));
        let contents = match &self.wanted.follows {
            Some(_) => vec![(found.code, "the terms for following the curator".to_owned(), code)],
            None => vec![
                (found.code, format!("the code, {}", sizes.0), code),
                (found.policy, format!("the policy, {}", sizes.1), policy),
            ],
        };
        for (there, what, data) in contents {
            if there {
                self.already.push(what);
                continue;
            }
            let estimate = gas::content(self.storage, data.len());
            // Under Glamsterdam, gas for state does not count towards the cap.
            if estimate > TRANSACTION_GAS && !self.storage.is_dear() {
                bail!(
                    "{what}: storing it takes about {} gas, and a transaction may use at most {} (EIP-7825). \
                     `publish = \"compiled\"` leaves types and comments out",
                    grouped(estimate),
                    grouped(TRANSACTION_GAS)
                );
            }
            let intent = Intent {
                what: format!("publish {what}"),
                to: contracts.registry,
                value: U256::ZERO,
                data: data.into(),
            };
            let gas = payer.estimate(&intent).await.map_err(|error| {
                let error = would_fail(&intent.what, error, known);
                if estimate <= TRANSACTION_GAS {
                    return error;
                }
                error.context(format!(
                    "storing {what} takes about {} gas, more than the endpoint or a block allows. `publish = \
                     \"compiled\"` leaves types and comments out",
                    grouped(estimate)
                ))
            })?;
            self.steps.push(Step::Transaction { intent, gas });
        }
        Ok(())
    }
}

/// Explains an endpoint's refusal to estimate gas.
pub(crate) fn would_fail(what: &str, error: RpcError, known: &Decoder) -> anyhow::Error {
    match error {
        RpcError::Reverted(data) => anyhow::anyhow!("{what}: it would revert: {}", known.revert(&data)),
        error => anyhow::Error::new(error).context(format!("{what}: the endpoint does not estimate it")),
    }
}
