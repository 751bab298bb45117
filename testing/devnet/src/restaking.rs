//! L1, where the operators have their stake, and its conversion into voting power on the target chain.
//!
//! EigenLayer's contracts are stand-ins. The devnet moves the stake, and the operators certify the powers that follow.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use alloy::eips::BlockId;
use alloy::primitives::{Address, Bytes, U256};
use alloy::providers::Provider;
use alloy::sol_types::{SolCall, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::Rpc;
use ditto_chain::bindings::obls::OBLS;
use ditto_network::Kind;
use ditto_operator::config::StakeConfig;
use ditto_operator::membership::{L1, Step};
use serde::Serialize;
use serde_json::json;

use crate::anvil::{self, Chain};
use crate::bindings::allocation_manager::DevnetAllocationManager;
use crate::bindings::avs_directory::DevnetAVSDirectory;
use crate::bindings::delegation_manager::DevnetDelegationManager;
use crate::bindings::strategy::DevnetStrategy;
use crate::bindings::token::DemoToken;
use crate::convictions::{self, SlashingContracts};
use crate::l1::{ETHER, GOVERNANCE, TIMEOUT, connect, deploy, fund, mined, send, submit, time};
use crate::process::Children;
use crate::rewards::Treasury;
use crate::setup::Network;
use crate::setup::operators::{Conduct, Operator, POWER};
use crate::stakers::StakerFund;
use crate::transactions::{Sender, send_steps};

/// L1's EIP-155 id, and its name among the child processes.
const CHAIN_ID: u64 = 31_336;
const NAME: &str = "anvil-l1";
/// Interval between polls of a chain.
const POLL: Duration = Duration::from_millis(100);

/// L1 with the operators' stake.
#[derive(Clone, Debug)]
pub struct Restaking {
    chain: Chain,
    l1: Arc<Rpc>,
    governance: Address,
    delegation: Address,
    allocations: Address,
    strategy: Address,
    /// The strategy's underlying token.
    token: Address,
    target: Chain,
    obls: Address,
    court: SlashingContracts,
    /// `None` if operators are not paid for their work.
    treasury: Option<Treasury>,
    /// `None` if stakers are not paid for it.
    stakers: Option<StakerFund>,
    pub operators: Vec<Operator>,
    /// Most seconds from L1's finality to the next set, so far.
    synced_seconds: Arc<AtomicU64>,
}

/// The parties that are paid for the operators' work.
#[derive(Clone, Copy, Debug)]
pub struct Pays {
    pub operators: bool,
    /// Stakers are paid on L1, in proportion to the operators' earnings.
    pub stakers: bool,
}

/// The operators' stake and power at the end of a run.
#[derive(Clone, Debug, Serialize)]
pub struct Stake {
    pub operators: Vec<OperatorStake>,
    /// Most slots from the block in which L1 finalized a stake to the one with the set that follows from it.
    pub sync_slots_max: u64,
    /// Honest operators that were slashed; must be 0.
    pub honest_slashed: u64,
}

/// One operator's stake on L1, and its power on the target chain.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct OperatorStake {
    pub stake_wei: u64,
    pub power: u64,
    /// Certified by the operators, and paid.
    pub earned_wei: u64,
    /// Tokens that L1 gave EigenLayer for its stakers: a unit for each wei.
    pub stakers_earned: u64,
    /// Slashed by L1 for a proven fault.
    pub slashed_wei: u64,
}

impl Restaking {
    /// Starts L1, registers the operators there with equal stake, and makes stake the target chain's only source of
    /// power. Payments follow the earnings that operators certify. Withdrawn stake can still be slashed for
    /// `unbonding` blocks.
    ///
    /// # Errors
    /// Names the step that failed.
    pub async fn start(
        children: &mut Children,
        program: Option<&Path>,
        dir: &Path,
        owner: &mut Sender,
        network: &Network,
        pays: Pays,
        unbonding: u32,
    ) -> anyhow::Result<Self> {
        let (target, obls) = (network.chain.clone(), network.contracts.obls);
        let chain = anvil::start_as(children, program, dir, NAME, CHAIN_ID).await?;
        let provider = chain.provider.clone();
        let () = provider.raw_request("anvil_autoImpersonateAccount".into(), [true]).await?;
        // One block per transaction until the setup is complete.
        let () = provider.raw_request("evm_setAutomine".into(), [true]).await?;
        fund(&provider, GOVERNANCE).await?;

        let code = &DevnetDelegationManager::BYTECODE;
        let delegation = deploy(&provider, code, (unbonding,).abi_encode_params()).await?;
        // As on Ethereum, a change of slasher takes a quarter longer than unbonding.
        let arguments = (delegation, unbonding, unbonding + unbonding / 4).abi_encode_params();
        let allocations = deploy(&provider, &DevnetAllocationManager::BYTECODE, arguments).await?;
        let call = DevnetDelegationManager::setAllocationManagerCall { allocationManager_: allocations };
        send(&provider, GOVERNANCE, delegation, &call).await?;
        let directory = deploy(&provider, &DevnetAVSDirectory::BYTECODE, (delegation,).abi_encode_params()).await?;
        let arguments = ("Staked Ether", "STE").abi_encode_params();
        let token = deploy(&provider, &DemoToken::BYTECODE, arguments).await?;
        let strategy = deploy(&provider, &DevnetStrategy::BYTECODE, (token,).abi_encode_params()).await?;
        let founder = &network.governance;
        fund(&provider, founder.founder()).await?;
        founder.use_l1(&chain);
        let stake = json!({
            "chain": CHAIN_ID, "allocation_manager": allocations, "delegation_manager": delegation,
            "avs_directory": directory, "metadata_uri": "devnet", "settle_seconds": 1, "minimum_power": 1,
            "maximum_power": 1_000 * POWER, "members": 256, "permissionless": true,
            "weights": { strategy.to_string(): POWER },
        });
        founder.apply(json!({ "stake": stake, "challenges": convictions::table() })).await?;
        let layout = founder.spec()?.layout();
        let [keys, governance] = [Kind::L1Obls, Kind::Avs].map(|kind| layout.address(kind));
        let treasury = match connect(anvil::CHAIN_ID, &target)? {
            rpc if pays.operators => Some(Treasury::start(owner, network, rpc).await?),
            _ => None,
        };
        let stakers = if pays.stakers {
            Some(StakerFund::enable(&provider, founder, allocations, strategy).await?)
        } else {
            None
        };

        let l1 = connect(CHAIN_ID, &chain)?;
        let court = SlashingContracts::open(owner, network, (l1.clone(), governance, allocations)).await?;
        let operators = network.operators.clone();
        let synced_seconds = Arc::default();
        let restaking = Self {
            chain,
            l1,
            governance,
            delegation,
            allocations,
            strategy,
            token,
            target,
            obls,
            court,
            treasury,
            stakers,
            operators,
            synced_seconds,
        };
        for operator in &restaking.operators {
            restaking.join(operator, keys).await?;
        }
        // Now that the operators have stake, this makes it the power source.
        founder.apply(json!({})).await?;
        restaking.chain.mine_every(1).await?;
        Ok(restaking)
    }

    /// Registers an operator with one token of stake, by the steps of `ditto-operator stake`.
    async fn join(&self, operator: &Operator, keys: Address) -> anyhow::Result<()> {
        let account = operator.controller.address();
        let provider = &self.chain.provider;
        // This account sends the operators' certified messages to L1.
        fund(provider, operator.signer_address()).await?;
        send(provider, GOVERNANCE, self.token, &DemoToken::mintCall { to: account, amount: U256::from(ETHER) }).await?;
        let position =
            async || anyhow::Ok(L1::find(self.l1.clone(), self.governance, Some(keys)).await?.position(account).await?);
        let execute = async |steps: Vec<Step>| send_steps(&self.chain, &operator.controller, &steps).await;
        let newcomer = position().await?;
        execute(newcomer.register(&operator.consensus, operator.signer_address(), 0, "")?).await?;
        execute(newcomer.deposit(None, "1").await?).await?;
        let staked = position().await?;
        execute(staked.allocate(None, 100)?).await?;
        execute(staked.join()).await
    }

    fn shares(&self, operator: Address, ether: u64) -> DevnetDelegationManager::setSharesCall {
        let shares = U256::from(ether) * U256::from(ETHER);
        DevnetDelegationManager::setSharesCall { operator, strategy: self.strategy, shares }
    }

    /// Sets these operators' stakes, in ether, in one block, and returns its number: no set should follow from half of the
    /// change.
    ///
    /// # Errors
    /// When L1 refuses a transaction.
    pub async fn shift(&self, stakes: &[(Address, u64)]) -> anyhow::Result<u64> {
        let provider = &self.chain.provider;
        self.chain.stop_mining().await?;
        let mut hashes = Vec::new();
        for (operator, ether) in stakes {
            let data = Bytes::from(self.shares(*operator, *ether).abi_encode());
            hashes.push(submit(provider, json!({ "from": operator, "to": self.delegation, "data": data })).await?);
        }
        let _: serde_json::Value = provider.raw_request("evm_mine".into(), ()).await?;
        self.chain.mine_every(1).await?;
        let mut block = 0;
        for hash in hashes {
            block = mined(provider, hash).await?.block_number.unwrap_or_default().max(block);
        }
        Ok(block)
    }

    /// Waits until L1 has finalized this block, and the operators have committed the set that follows.
    ///
    /// # Errors
    /// When they do not within a minute, or a chain does not answer.
    pub async fn followed(&self, changed: u64) -> anyhow::Result<()> {
        let (l1, target) = (&self.chain.provider, &self.target.provider);
        let rpc = connect(anvil::CHAIN_ID, &self.target)?;
        let set = async || anyhow::Ok(rpc.call(self.obls, &OBLS::currentSetIdCall {}, time(target).await?.0).await?);
        let before = set().await?;
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        let mut finalized = None;
        while set().await? == before {
            if finalized.is_none() {
                let last = l1.get_block(BlockId::finalized()).await?.context("L1 has no finalized block")?;
                finalized = if last.header.number >= changed { Some(time(l1).await?.1) } else { None };
            }
            ensure!(tokio::time::Instant::now() < deadline, "the operators have certified no set within {TIMEOUT:?}");
            tokio::time::sleep(POLL).await;
        }
        let committed = time(target).await?.1;
        self.synced_seconds.fetch_max(committed.saturating_sub(finalized.unwrap_or(committed)), Ordering::Relaxed);
        Ok(())
    }

    /// L1.
    #[must_use]
    pub fn chain(&self) -> &Chain {
        &self.chain
    }

    /// The contract that receives the service fee, if the network pays its operators.
    pub(crate) fn rewards_contract(&self) -> Option<Address> {
        self.treasury.as_ref().map(|treasury| treasury.contract().1)
    }

    /// The contracts on L1, as the delegators' guide names them.
    #[must_use]
    pub fn contracts(&self) -> [(&'static str, Address); 5] {
        [
            ("GOVERNANCE", self.governance),
            ("DELEGATION", self.delegation),
            ("ALLOCATIONS", self.allocations),
            ("STRATEGY", self.strategy),
            ("TOKEN", self.token),
        ]
    }

    /// The operators' `[stake]` table, with short rounds.
    #[must_use]
    pub fn table(&self) -> StakeConfig {
        StakeConfig {
            governance: self.governance,
            chain: CHAIN_ID,
            rpc: vec![self.chain.url.clone().into()],
            round_seconds: 2,
            // Anvil finalizes two blocks behind its head, and makes one every second.
            lag_seconds: 3,
            step_seconds: 2,
            stored_challenge: false,
            is_announced: false,
        }
    }
}

impl Restaking {
    /// Waits until lying operators have lost their power, with a timeout: they may never have been elected.
    ///
    /// # Errors
    /// When the target chain does not answer.
    pub async fn judged(&self) -> anyhow::Result<()> {
        let target = connect(anvil::CHAIN_ID, &self.target)?;
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        for liar in self.operators.iter().filter(|operator| operator.conduct == Conduct::Lying) {
            let call = OBLS::operatorOfCall { controller: liar.controller.address() };
            while tokio::time::Instant::now() < deadline {
                let registered = target.call(self.obls, &call, time(&self.target.provider).await?.0).await?;
                if registered.member.power.is_zero() {
                    break;
                }
                tokio::time::sleep(POLL).await;
            }
        }
        Ok(())
    }

    /// Reads the report's stake section, after the operators were paid.
    ///
    /// # Errors
    /// When a chain does not answer, or the operators do not certify their earnings.
    pub async fn report(&self, slot_seconds: u64) -> anyhow::Result<Stake> {
        let target = connect(anvil::CHAIN_ID, &self.target)?;
        let (on_target, stakes) = ((&*target, &self.target.provider), (self.delegation, self.strategy));
        let slashed = self.court.slashed(on_target, &self.chain.provider, stakes).await?;
        let (now, there) = (time(&self.target.provider).await?.1, time(&self.chain.provider).await?.0);
        let accounts: Vec<Address> = self.operators.iter().map(|operator| operator.controller.address()).collect();
        let call = DevnetDelegationManager::getOperatorsSharesCall {
            operators: accounts.clone(),
            strategies: vec![self.strategy],
        };
        let shares = self.l1.call(self.delegation, &call, there).await?;
        let earned = match &self.treasury {
            Some(treasury) => treasury.pay_out(now, &accounts).await?,
            None => vec![0; accounts.len()],
        };
        let stakers = match (&self.treasury, &self.stakers) {
            (Some(treasury), Some(fund)) => {
                fund.paid((&self.chain.provider, &self.l1), treasury.contract(), now).await?
            }
            _ => BTreeMap::new(),
        };
        // Operators certify earnings when there is no new set to certify.
        let here = time(&self.target.provider).await?.0;
        let mut operators = Vec::new();
        for ((controller, shares), earned_wei) in accounts.into_iter().zip(shares).zip(earned) {
            let registered = target.call(self.obls, &OBLS::operatorOfCall { controller }, here).await?;
            let stake_wei = shares.first().map_or(0, U256::saturating_to);
            let power = registered.member.power.saturating_to();
            let slashed_wei = slashed.get(&controller).copied().unwrap_or_default();
            let stakers_earned = stakers.get(&controller).copied().unwrap_or_default();
            operators.push(OperatorStake { stake_wei, power, earned_wei, stakers_earned, slashed_wei });
        }
        let sync_slots_max = self.synced_seconds.load(Ordering::Relaxed).div_ceil(slot_seconds);
        let honest = self.operators.iter().filter(|operator| operator.conduct != Conduct::Lying);
        let honest_slashed = honest.filter(|one| slashed.contains_key(&one.controller.address())).count() as u64;
        Ok(Stake { operators, sync_slots_max, honest_slashed })
    }
}
