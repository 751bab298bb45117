//! Finds a network's contracts on L1, and reads an operator's state in them.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_announcement::{Addresses, Announcement};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{ContractsConfig, Header, LATEST, Rpc, RpcError};
use ditto_stake::BEACON_ETHER;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler::oblsCall;
use futures::future::try_join_all;

use super::eigenlayer as eigen;
use crate::config::OperatorConfig;

/// Most sets that are searched for a former member. Few are accepted or settling at any time.
const RECENT_SETS: usize = 32;

/// The contracts on L1, at one block.
pub struct L1 {
    pub(crate) rpc: Arc<Rpc>,
    pub(super) block: Header,
    pub(crate) governance: Address,
    pub(crate) obls: Address,
    directory: Address,
    pub(super) delegation: Address,
    pub(super) allocations: Address,
}

/// An operator's state on L1.
pub struct Position {
    pub(crate) l1: L1,
    pub(crate) controller: Address,
    /// Its entry in L1's OBLS.
    pub(crate) key: Option<OBLS::Member>,
    pub(crate) is_eigenlayer_operator: bool,
    pub(super) in_operator_set: bool,
    /// Registered through the AVSDirectory instead.
    pub(super) by_signature: bool,
    pub(crate) slashable: bool,
    /// Whether an accepted or future set of L1's OBLS has it.
    pub(crate) counted: bool,
    pub(crate) power: u128,
    pub(crate) holdings: Vec<Holding>,
    /// Its own queued withdrawals of the network's tokens, each with the first block that can complete it.
    pub(crate) withdrawals: Vec<(eigen::Withdrawal, u64)>,
}

/// An operator's stake in one of the network's strategies.
pub(crate) struct Holding {
    pub strategy: Address,
    /// The token that stakers hold; `None` for validators' ether.
    pub token: Option<Address>,
    /// The token that the strategy keeps. Only that of EIGEN keeps another one, bEIGEN, and takes both.
    pub underlying: Option<Address>,
    pub decimals: u8,
    /// The power of a whole token.
    pub weight: u128,
    /// Including those of its delegators.
    pub shares: U256,
    pub own_shares: U256,
    pub allocation: eigen::Allocation,
    /// The magnitude that stands for all shares. Slashing lowers it.
    pub max_magnitude: u64,
    /// The part of it that is not allocated to any service.
    pub free_magnitude: u64,
}

impl L1 {
    /// Connects to the L1 that the configuration or the announcement names; `None` if neither names one.
    pub(crate) async fn connect(config: &OperatorConfig) -> anyhow::Result<Option<Self>> {
        // With `[stake]`, an operator can leave L1 while the target chain is down.
        let announced = match announced(config).await {
            Err(_) if config.stake.is_some() => Addresses::default(),
            announced => announced?,
        };
        let (chain, governance, endpoints) = match (&config.stake, announced.l1_chain.zip(announced.avs_governance)) {
            (Some(stake), _) => (stake.chain, stake.governance, stake.l1(&config.chains)),
            (None, Some((chain, governance))) => (chain, governance, config.chains.get(&chain).cloned()),
            (None, None) => return Ok(None),
        };
        let endpoints = endpoints.with_context(|| {
            format!(
                "the stake is on chain {chain}, with AvsGovernance at {governance}: give its endpoints in `stake.rpc`"
            )
        })?;
        let rpc = Arc::new(Rpc::new(chain, &endpoints)?);
        rpc.check_chain_ids().await.context("`stake.rpc`")?;
        if config.stake.as_ref().is_none_or(|stake| stake.is_announced) {
            crate::config::StakeConfig::check_announced(&rpc, governance, rpc.header(LATEST).await?.hash).await?;
        }
        // The announced OBLS belongs to the announced AvsGovernance only.
        let obls = if announced.avs_governance == Some(governance) { announced.l1_obls } else { None };
        Self::find(rpc, governance, obls).await.map(Some)
    }

    /// Finds the other contracts through AvsGovernance, at the latest block. Operators must be able to leave any
    /// network, and an AvsGovernance of release 0.2 or older names its OBLS only through its slasher.
    ///
    /// # Errors
    /// When the endpoint does not answer, or the address has another contract.
    pub async fn find(rpc: Arc<Rpc>, governance: Address, announced_obls: Option<Address>) -> anyhow::Result<Self> {
        let block = rpc.header(LATEST).await?;
        let directory = rpc.call(governance, &AvsGovernance::avsDirectoryCall {}, block.hash).await;
        let directory =
            directory.with_context(|| format!("`stake.governance`: cannot read an AvsGovernance at {governance}"))?;
        let delegation = rpc.call(directory, &eigen::delegationCall {}, block.hash).await?;
        let allocations = rpc.call(delegation, &eigen::allocationManagerCall {}, block.hash).await?;
        let obls = match rpc.call(governance, &oblsCall {}, block.hash).await {
            Err(RpcError::Reverted(_)) => {
                let slasher = rpc.call(governance, &AvsGovernance::slasherCall {}, block.hash).await?;
                match rpc.call(slasher, &oblsCall {}, block.hash).await {
                    Ok(obls) => obls,
                    // The slasher may lack this function too, so fall back to the announcement.
                    Err(error) => announced_obls
                        .ok_or(error)
                        .context("cannot find the OBLS on L1: ask governance to announce `addresses.l1_obls`")?,
                }
            }
            obls => obls?,
        };
        Ok(Self { rpc, block, governance, obls, directory, delegation, allocations })
    }

    pub(crate) async fn call<C: SolCall>(&self, to: Address, call: C) -> Result<C::Return, RpcError> {
        self.rpc.call(to, &call, self.block.hash).await
    }

    /// The network's only operator set.
    pub(super) fn set(&self) -> eigen::OperatorSet {
        eigen::OperatorSet { avs: self.governance, id: 0 }
    }

    /// Reads the state of the operator with this controller.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn position(self, operator: Address) -> Result<Position, RpcError> {
        let weights = self.call(self.governance, AvsGovernance::weightsCall {}).await?;
        let holdings = try_join_all(weights.iter().map(|weight| self.read_holding(operator, weight))).await?;
        let delay = u64::from(self.call(self.delegation, eigen::minWithdrawalDelayBlocksCall {}).await?);
        let queued =
            self.call(self.delegation, eigen::getQueuedWithdrawalsCall { staker: operator }).await?.withdrawals;
        let has_token = |strategy: &Address| {
            holdings.iter().any(|holding| holding.strategy == *strategy && holding.token.is_some())
        };
        let queued = queued.into_iter().filter(|withdrawal| withdrawal.strategies.iter().all(has_token));
        let withdrawals = queued
            .map(|withdrawal| {
                let due = u64::from(withdrawal.startBlock) + delay + 1;
                (withdrawal, due)
            })
            .collect();
        let member = self.call(self.obls, OBLS::operatorOfCall { controller: operator }).await?.member;
        let stakes = self.call(self.governance, AvsGovernance::stakesOfCall { operators_: vec![operator] }).await?;
        Ok(Position {
            controller: operator,
            key: (!member.key.is_empty()).then_some(member),
            is_eigenlayer_operator: self.call(self.delegation, eigen::isOperatorCall { operator }).await?,
            in_operator_set: self
                .call(self.allocations, eigen::isMemberOfOperatorSetCall { operator, set: self.set() })
                .await?,
            by_signature: self
                .call(self.directory, eigen::avsOperatorStatusCall { avs: self.governance, operator })
                .await?
                == 1,
            slashable: self
                .call(self.allocations, eigen::isOperatorSlashableCall { operator, set: self.set() })
                .await?,
            counted: self.is_in_recent_set(operator).await?,
            power: stakes.first().map_or(0, |stake| stake.power.to()),
            holdings,
            withdrawals,
            l1: self,
        })
    }

    /// As [`Self::position`], for the controller that has registered the consensus key with this hash.
    pub(crate) async fn position_by_key(self, key: B256) -> Result<Position, RpcError> {
        let controller = self.call(self.obls, OBLS::controllerOfKeyCall::new((key,))).await?;
        self.position(controller).await
    }

    async fn read_holding(&self, operator: Address, weight: &AvsGovernance::Weight) -> Result<Holding, RpcError> {
        let strategy = weight.strategy;
        let underlying = if strategy == BEACON_ETHER {
            None
        } else {
            Some(self.call(strategy, eigen::underlyingTokenCall {}).await?)
        };
        let token = match self.call(strategy, eigen::EIGENCall {}).await {
            Ok(eigen) => Some(eigen),
            Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => underlying,
            Err(error) => return Err(error),
        };
        let total = eigen::getOperatorsSharesCall { operators: vec![operator], strategies: vec![strategy] };
        let own = eigen::getWithdrawableSharesCall { staker: operator, strategies: vec![strategy] };
        Ok(Holding {
            strategy,
            token,
            underlying,
            decimals: weight.decimals,
            weight: weight.perToken.to(),
            shares: self.call(self.delegation, total).await?.concat().pop().unwrap_or_default(),
            own_shares: self.call(self.delegation, own).await?.deposited.pop().unwrap_or_default(),
            allocation: self
                .call(self.allocations, eigen::getAllocationCall { operator, set: self.set(), strategy })
                .await?,
            max_magnitude: self.call(self.allocations, eigen::getMaxMagnitudeCall { operator, strategy }).await?,
            free_magnitude: self
                .call(self.allocations, eigen::getAllocatableMagnitudeCall { operator, strategy })
                .await?,
        })
    }

    /// Whether an accepted or future set contains the operator. Searches the settling sets, and then the accepted ones before them.
    async fn is_in_recent_set(&self, operator: Address) -> Result<bool, RpcError> {
        let mut seen_accepted = false;
        for id in (1..=self.call(self.obls, OBLS::currentSetIdCall {}).await?).rev().take(RECENT_SETS) {
            let accepted = self.call(self.obls, OBLS::isAcceptedCall { setId: id }).await?;
            if seen_accepted && !accepted {
                break;
            }
            seen_accepted = accepted;
            let members = self.call(self.obls, OBLS::membersOfCall { setId: id }).await?;
            if members.iter().any(|member| member.controller == operator) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Position {
    pub(crate) fn is_member(&self) -> bool {
        self.in_operator_set || self.by_signature
    }

    /// Whether it has registered, and has yet to join.
    pub(crate) fn is_candidate(&self) -> bool {
        self.key.is_some() && self.is_eigenlayer_operator && !self.is_member() && !self.slashable
    }

    pub(crate) fn block_number(&self) -> u64 {
        self.l1.block.number
    }
}

impl Holding {
    /// The token to deposit or receive: the underlying one if the user named that, and otherwise the stakers' token.
    pub(super) fn token_for(&self, named: Option<Address>) -> Option<Address> {
        if named == self.underlying { self.underlying } else { self.token }
    }

    /// The allocated magnitude once a pending change applies.
    pub(crate) fn future_magnitude(&self) -> u64 {
        u64::try_from(i128::from(self.allocation.magnitude).saturating_add(self.allocation.pending)).unwrap_or_default()
    }
}

/// A client of the target chain, and Ditto's contracts there.
pub(crate) fn target_chain(config: &OperatorConfig) -> anyhow::Result<(Rpc, ContractsConfig)> {
    let target = config.network.target_chain;
    let (chain, contracts) =
        config.chains.get(&target).zip(config.contracts()).context("the target chain names no contracts")?;
    Ok((Rpc::new(target, chain)?, contracts))
}

pub(crate) async fn announced(config: &OperatorConfig) -> anyhow::Result<Addresses> {
    let (rpc, contracts) = target_chain(config)?;
    Ok(Announcement::at(&rpc, contracts.attestation_center, rpc.header(LATEST).await?.hash).await?.addresses())
}
