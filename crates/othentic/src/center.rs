//! Reads an AttestationCenter and its OBLS at one block.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolError};
use ditto_chain::{Anchor, CallsAt, ChainConfig, EthCall, Header, LATEST, Request, Rpc, RpcError, RpcUrl, at};

use crate::bls::PublicKey;
use crate::message::Deployment;
use crate::quorum::{Operator, Rules};
use crate::revert::explain;

/// Longer than a daemon's timeout: there is no slot to meet, and `submitTask` runs the network's hook.
const TIMEOUT_MS: u64 = 20_000;

// `getActiveOperatorsDetails` would take one call, but its result differs between the deployed versions.
mod abi {
    alloy::sol! {
        // AttestationCenter
        function obls() returns (address);
        function operatorsIdsByAddress(address operator) returns (uint256);
        function getTaskDefinitionMinimumVotingPower(uint16 id) returns (uint256);
        function getTaskDefinitionRestrictedAttesters(uint16 id) returns (uint256[]);
        function getTaskDefinitionMaximumNumberOfAttesters(uint16 id) returns (uint256);
        error OperatorNotRegistered(address operator);

        // The newest AttestationCenter has this in place of the three getters.
        function getTaskDefinitionDetails(uint16 id) returns (Definition);
        struct Definition {
            uint16 id;
            bool isRejectedTaskSlashingEnabled;
            bool isIncorrectAttestationSlashingEnabled;
            string name;
            uint256 blockExpiry;
            uint256 baseRewardFeeForAttesters;
            uint256 baseRewardFeeForPerformer;
            uint256 baseRewardFeeForAggregator;
            uint256 disputePeriodBlocks;
            uint256 minimumVotingPower;
            uint256[] restrictedAttesterIds;
            uint256 maximumNumberOfAttesters;
        }

        // OBLS
        function isActive(uint256 id) returns (bool);
        function votingPower(uint256 id) returns (uint256);
        function getOperatorBLSPubKey(uint256 id) returns (uint256[4]);
        function totalVotingPower() returns (uint256);
        function totalVotingPowerPerTaskDefinition(uint256 id) returns (uint256);
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum CenterError {
    #[error("`--rpc` must be an http(s) URL, such as http://127.0.0.1:8545")]
    Url,
    #[error("`--rpc`: the endpoint is on chain {found}, and the task is for chain {expected}")]
    WrongChain { expected: u64, found: u64 },
    #[error("`--attestation-center`: there is no contract at {} on chain {}", .0.address, .0.chain_id)]
    NoContract(Deployment),
    #[error("`--attestation-center`: {contract} does not answer `{function}` as Othentic's contracts do")]
    Interface { contract: Address, function: &'static str },
    #[error("`{function}` of {contract} reverts: {}", explain(data))]
    Read { contract: Address, function: &'static str, data: Bytes },
    #[error("`submitTask` reverts, so nothing was sent: {}", explain(.0))]
    Refused(Bytes),
    #[error("`--rpc`: {0}")]
    Rpc(#[from] RpcError),
}

impl CenterError {
    /// Converts the error of a dry run or a gas estimate.
    pub(crate) fn from_submission(error: RpcError) -> Self {
        match error {
            RpcError::Reverted(data) => Self::Refused(data),
            other => Self::Rpc(other),
        }
    }
}

/// An AttestationCenter at the block that was the latest when it was connected.
pub(crate) struct Center {
    pub rpc: Arc<Rpc>,
    address: Address,
    obls: Address,
    block: Header,
}

impl Center {
    pub(crate) async fn connect(url: RpcUrl, center: Deployment) -> Result<Self, CenterError> {
        let mut config = ChainConfig { timeout_ms: TIMEOUT_MS, ..ChainConfig::new(vec![url]) };
        config.evm.calls = CallsAt::Node;
        let rpc = Arc::new(Rpc::new(center.chain_id, &config).map_err(|_| CenterError::Url)?);
        let found = rpc.chain_id().await?;
        if found != center.chain_id {
            return Err(CenterError::WrongChain { expected: center.chain_id, found });
        }
        let block = rpc.header(LATEST).await?;
        if rpc.code(center.address, LATEST).await?.is_empty() {
            return Err(CenterError::NoContract(center));
        }
        let mut connected = Self { rpc, address: center.address, obls: Address::ZERO, block };
        connected.obls = connected.read(center.address, abi::oblsCall {}).await?;
        Ok(connected)
    }

    pub(crate) fn base_fee(&self) -> u128 {
        self.block.base_fee()
    }

    /// The rules of a task definition. An unknown definition has the default rules, and fails in the dry run.
    pub(crate) async fn rules(&self, id: u16) -> Result<Rules, CenterError> {
        let getters = tokio::try_join!(
            self.read(self.address, abi::getTaskDefinitionMinimumVotingPowerCall { id }),
            self.read(self.address, abi::getTaskDefinitionRestrictedAttestersCall { id }),
            self.read(self.address, abi::getTaskDefinitionMaximumNumberOfAttestersCall { id }),
        );
        let (minimum_power, restricted, max_attesters) = match getters {
            Err(CenterError::Interface { .. } | CenterError::Read { .. }) => {
                let details = self.read(self.address, abi::getTaskDefinitionDetailsCall { id }).await?;
                (details.minimumVotingPower, details.restrictedAttesterIds, details.maximumNumberOfAttesters)
            }
            read => read?,
        };
        let mut total_power = self.read(self.obls, abi::totalVotingPowerCall {}).await?;
        if !restricted.is_empty() || !minimum_power.is_zero() {
            let definition_power =
                self.read(self.obls, abi::totalVotingPowerPerTaskDefinitionCall { id: U256::from(id) }).await?;
            if !definition_power.is_zero() {
                total_power = definition_power;
            }
        }
        Ok(Rules { total_power, minimum_power, restricted, max_attesters: max_attesters.saturating_to() })
    }

    /// `None` unless the address is an active operator.
    pub(crate) async fn operator(&self, operator: Address) -> Result<Option<Operator>, CenterError> {
        let id = match self.read(self.address, abi::operatorsIdsByAddressCall { operator }).await {
            Err(CenterError::Read { data, .. }) if data.starts_with(&abi::OperatorNotRegistered::SELECTOR) => {
                return Ok(None);
            }
            read => read?,
        };
        if !self.read(self.obls, abi::isActiveCall { id }).await? {
            return Ok(None);
        }
        let key = match self.read(self.obls, abi::getOperatorBLSPubKeyCall { id }).await {
            // It reverts for an operator without a key, which must not stop the others' votes.
            Err(CenterError::Read { .. }) => [U256::ZERO; 4],
            read => read?,
        };
        let power = self.read(self.obls, abi::votingPowerCall { id }).await?;
        Ok(Some(Operator { id, power, key: PublicKey::from_words(key) }))
    }

    /// Runs `submitTask` with `eth_call`.
    pub(crate) async fn dry_run(&self, from: Address, data: &Bytes) -> Result<(), CenterError> {
        let call = EthCall::new(self.address, data.clone()).sent_by(from);
        let request = Request::execute(&call, at(self.block.hash)).anchored(Anchor::Hash(self.block.hash));
        self.rpc.ask(request).await.map(drop).map_err(CenterError::from_submission)
    }

    async fn read<C: SolCall>(&self, contract: Address, call: C) -> Result<C::Return, CenterError> {
        let function = C::SIGNATURE;
        match self.rpc.ask_for::<Bytes>(Request::call(contract, &call.abi_encode(), self.block.hash)).await {
            Ok(returned) => C::abi_decode_returns(&returned).map_err(|_| CenterError::Interface { contract, function }),
            Err(RpcError::Reverted(data)) if data.is_empty() => Err(CenterError::Interface { contract, function }),
            Err(RpcError::Reverted(data)) => Err(CenterError::Read { contract, function, data }),
            Err(other) => Err(other.into()),
        }
    }
}
