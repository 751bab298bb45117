//! Puts the second flow on the chain: the `DittoEntryPoint` with its fees, one vault after the other, and the operators as
//! executors. Their stake is their voting power in OBLS, as on every chain without EigenLayer.

use alloy::network::TransactionBuilder;
use alloy::primitives::{Address, Bytes, U256, Uint};
use alloy::providers::Provider;
use alloy::rpc::types::TransactionRequest;
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_fixtures::entry_point::{self as creation, RecurringCall};
use ditto_network::Kind;
use ditto_operator::membership::executor::{Registration, set_active, set_signer};
use serde_json::json;

use super::curated::{self, Curated};
use super::payments::{EVERY, Plan};
use super::{PAYMENT, SLOT_BLOCKS};
use crate::anvil::Chain;
use crate::bindings::counter::OccurrenceCounter;
use crate::keys::{Role, Seed};
use crate::options::Options;
use crate::setup::Network;
use crate::setup::workflows::Window;
use crate::transactions::{Sender, TxGroup, fund, send_steps};

/// Slots of an epoch: a run of a few minutes sees more than one epoch.
const EPOCH_SLOTS: u64 = 10;
/// Vaults pay any price that the devnet's chain has.
const MAX_PRICE: u64 = 100_000_000_000;

/// Vaults and executors on the chain.
#[derive(Debug)]
pub struct Vaults {
    /// The `DittoEntryPoint`.
    pub entry_point: Address,
    pub vaults: Vec<Address>,
    /// The last one of them.
    curated: Curated,
    /// Owns the vaults.
    owner: Sender,
}

/// Deploys everything, and registers all operators as active executors.
///
/// # Errors
/// Names the transaction that failed.
pub async fn prepare(network: &Network, options: &Options) -> anyhow::Result<Vaults> {
    let (chain, seed) = (&network.chain, Seed::new(&options.seed));
    let mut owner = Sender::funded(chain, seed.ecdsa(Role::VaultOwner, 0)?).await?;
    let by = owner.address();
    let mut row = TxGroup::new(chain);
    let deploy = async |owner: &mut Sender, row: &mut TxGroup, what: &str, code: Bytes| {
        let (at, pending) = owner.deploy(what, &code, Vec::new()).await?;
        row.add(pending).await?;
        anyhow::Ok(at)
    };
    let terms = json!({
        "fixed_fee_wei": creation::REWARD, "fixed_gas": 80_000, "uncompensated_gas": 500, "failure_share_bps": 8_000,
        "max_priority_fee_wei": 2_000_000_000,
    });
    let table = json!({ "slot_blocks": SLOT_BLOCKS, "epoch_slots": EPOCH_SLOTS, "entry_deposit_wei": 10_u64.pow(15), "terms": terms, "ceilings": terms });
    chain.automining(network.governance.apply(json!({ "vaults": table }))).await?;
    let entry_point = network.governance.address(Kind::DittoEntryPoint)?;
    let mut vaults = Vec::new();
    for index in 1..options.vaults {
        let vault = deploy(&mut owner, &mut row, &format!("vault {index}"), creation::vault(by, entry_point)).await?;
        fund(chain, vault).await?;
        vaults.push(vault);
    }
    let curated = curated::create(network, &mut owner, &mut row, entry_point).await?;
    fund(chain, curated.vault).await?;
    vaults.push(curated.vault);
    row.finish().await?;
    chain.automining(register(network, entry_point)).await?;
    Ok(Vaults { entry_point, vaults, curated, owner })
}

/// Registers the operators with their signatures and their OBLS delegated signers. They are activated now, because an
/// epoch includes only executors that were active when it was arranged, and the first process to start arranges it.
async fn register(network: &Network, entry_point: Address) -> anyhow::Result<()> {
    let chain = &network.chain;
    let rpc = crate::l1::connect(crate::anvil::CHAIN_ID, chain)?;
    for operator in &network.operators {
        let controller = &operator.controller;
        let register = Registration::next(&rpc, entry_point, controller.address()).await?.signed_by(controller)?;
        send_steps(chain, controller, &[register, set_signer(entry_point, operator.signer_address())]).await?;
        send_steps(chain, &operator.signer, &[set_active(entry_point, true)]).await?;
    }
    Ok(())
}

impl Vaults {
    /// The owner of all vaults.
    #[must_use]
    pub fn owner(&self) -> Address {
        self.owner.address()
    }

    /// Registers every vault's workflow: a payment that recurs until the window's end.
    ///
    /// # Errors
    /// Names the vault that failed.
    pub async fn schedule(&mut self, network: &Network, window: Window) -> anyhow::Result<Vec<(Address, Plan)>> {
        let slots = network.config.schedule();
        let counted = (slots.start_seconds(window.first), slots.start_seconds(window.last() + 1));
        let (mut row, mut plans) = (TxGroup::new(&network.chain), Vec::new());
        for (index, vault) in (0..).zip(&self.vaults) {
            let plan = Plan::of(index, self.vaults.len() as u64, counted);
            let (target, data) = if *vault == self.curated.vault {
                (self.curated.calls, curated::run(self.owner.address()))
            } else {
                (network.demo.counter, OccurrenceCounter::recordCall { occurrence: PAYMENT }.abi_encode())
            };
            let payment = RecurringCall {
                target,
                value: Uint::ZERO,
                next: Uint::from(plan.first),
                every: u32::try_from(EVERY)?,
                left: u32::try_from(plan.times)?,
                data: data.into(),
            };
            let (what, call) = (format!("schedule of vault {index}"), creation::schedule(payment, MAX_PRICE));
            row.add(self.owner.call(what, *vault, U256::ZERO, call.to_vec(), 500_000).await?).await?;
            plans.push((*vault, plan));
        }
        row.finish().await?;
        Ok(plans)
    }
}

/// Makes an `eth_call` at the latest block.
///
/// # Errors
/// When the chain does not answer, or the contract refuses.
pub async fn ask<C: SolCall>(chain: &Chain, to: Address, call: &C) -> anyhow::Result<C::Return> {
    let request = TransactionRequest::default().with_to(to).with_input(call.abi_encode());
    let answer =
        chain.provider.call(request).await.with_context(|| format!("{to} does not answer {}", C::SIGNATURE))?;
    C::abi_decode_returns(&answer).with_context(|| format!("{} returned {answer}", C::SIGNATURE))
}
