//! A network's contracts and slots, at one block.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use anyhow::Context;
use ditto_chain::bindings::EntryPoint;
use ditto_chain::{ChainConfig, ContractsConfig, Rpc};
use ditto_protocol::clock::SlotSchedule;
use ditto_workflow::registry::due_slots::Pace;

use crate::chain::block::{Block, Rules};

/// A network and its current state.
#[derive(Clone)]
pub(crate) struct Network {
    /// The chain on which its workflows execute.
    pub rpc: Arc<Rpc>,
    /// Ditto's contracts there.
    pub contracts: ContractsConfig,
    /// Start times of slots, if known.
    pub schedule: Option<SlotSchedule>,
    /// The first block that can hold a publication.
    pub first_block: u64,
    /// The block at which everything is read.
    pub block: Block,
    /// The URL of the operator from which dry runs take signed values.
    pub operator: Option<String>,
    /// The chains in the file, with their endpoints.
    pub chains: BTreeMap<u64, ChainConfig>,
    /// The account in the file.
    pub account: Option<Address>,
    /// The flags for this network, for the next command.
    pub flags: String,
}

impl Network {
    /// How fast its operators act, if its slots are known.
    #[must_use]
    pub(crate) fn pace(&self) -> Option<Pace> {
        let Rules { attempt_every, pin_lag, .. } = self.block.rules;
        self.schedule.map(|schedule| Pace { schedule, attempt_every, pin_lag })
    }

    /// Seconds after which an operation that is in flight cannot execute any more, if the slots are known.
    #[must_use]
    pub(crate) fn under_way_seconds(&self) -> Option<u64> {
        let pace = self.pace()?;
        Some(pace.attempt_every.saturating_mul(pace.schedule.slot_seconds).saturating_add(pace.pin_lag))
    }
}

/// The account's deposit at the EntryPoint, in wei.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn deposit(network: &Network, account: Address) -> anyhow::Result<U256> {
    let request = EntryPoint::balanceOfCall { account };
    let deposit = network.rpc.call(network.contracts.entry_point, &request, network.block.hash).await;
    deposit.context("cannot fetch the account's deposit from the EntryPoint")
}
