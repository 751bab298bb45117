//! Creates the operators: keys, and registration with proof of possession.

use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use ditto_chain::ContractsConfig;
use ditto_operator::membership::registration;
use ditto_protocol::bls::SecretKey;

use crate::anvil::{CHAIN_ID, Chain};
use crate::keys::{Role, Seed};
use crate::options::Options;
use crate::transactions::{Sender, TxGroup, fund};

/// Every operator's initial voting power.
pub const POWER: u64 = 1_000;

/// An operator's keys.
#[derive(Clone, Debug)]
pub struct Operator {
    pub index: u64,
    /// Registers the operator.
    pub controller: PrivateKeySigner,
    /// Signs proposals and sends transactions.
    pub signer: PrivateKeySigner,
    /// Signs votes.
    pub consensus: SecretKey,
    /// Whether and how it misbehaves.
    pub conduct: Conduct,
}

/// How an operator behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conduct {
    /// Follows the protocol.
    Honest,
    /// Rejects the operations of every third workflow: those whose id modulo three is this number.
    Dissenting(u64),
    /// Lies, withholds and equivocates.
    Lying,
}

impl Operator {
    /// Its name among the child processes, and in its file names.
    #[must_use]
    pub fn name(&self) -> String {
        format!("operator-{}", self.index)
    }

    #[must_use]
    pub fn signer_address(&self) -> Address {
        self.signer.address()
    }
}

/// Derives the keys of all operators. The last ones misbehave.
///
/// # Errors
/// Practically never.
pub fn derive(seed: &Seed, options: &Options) -> anyhow::Result<Vec<Operator>> {
    let dissenting = options.operators.saturating_sub(options.byzantine);
    let honest = dissenting.saturating_sub(options.dissenting);
    let conduct = |index: u64| match index {
        _ if index >= dissenting => Conduct::Lying,
        _ if index >= honest => Conduct::Dissenting(index - honest),
        _ => Conduct::Honest,
    };
    (0..options.operators)
        .map(|index| {
            Ok(Operator {
                index,
                controller: seed.ecdsa(Role::Controller, index)?,
                signer: seed.ecdsa(Role::Signer, index)?,
                consensus: seed.bls(Role::Consensus, index)?,
                conduct: conduct(index),
            })
        })
        .collect()
}

/// Sends the registrations.
///
/// # Errors
/// When the chain refuses a transaction.
pub async fn register(
    chain: &Chain,
    _sender: &mut Sender,
    contracts: &ContractsConfig,
    operators: &[Operator],
    row: &mut TxGroup,
) -> anyhow::Result<()> {
    for operator in operators {
        let (signer, controller) = (operator.signer_address(), operator.controller.address());
        let call = registration(&operator.consensus, signer, controller, CHAIN_ID, contracts.obls);
        let mut controller = Sender::funded(chain, operator.controller.clone()).await?;
        let what = format!("register {}", operator.name());
        row.add(controller.call(what, contracts.obls, U256::ZERO, call.abi_encode(), 1_000_000).await?).await?;
        // Any operator may submit if the aggregator does not.
        fund(chain, operator.signer_address()).await?;
    }
    Ok(())
}
