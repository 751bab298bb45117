//! Creates the operators: keys, and registration with proof of possession.

use alloy::primitives::Address;
use alloy::primitives::aliases::U96;
use alloy::providers::Provider;
use alloy::signers::local::PrivateKeySigner;
use ditto_operator::membership;
use ditto_protocol::bls::SecretKey;

use crate::anvil::Chain;
use crate::keys::{Role, Seed};
use crate::options::Options;
use crate::transactions::{fund, send_steps};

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

/// Registers the operators, in the order of their indexes.
pub(crate) async fn enrol(chain: &Chain, obls: Address, operators: &[Operator]) -> anyhow::Result<()> {
    let chain_id = chain.provider.get_chain_id().await?;
    for operator in operators {
        let (signer, controller) = (operator.signer_address(), &operator.controller);
        let step = membership::register(&operator.consensus, signer, controller.address(), chain_id, obls);
        send_steps(chain, controller, &[step]).await?;
        // Any operator may submit if the aggregator does not.
        fund(chain, signer).await?;
    }
    Ok(())
}

/// The operators' initial powers, by controller.
pub(crate) fn powers(operators: &[Operator]) -> Vec<(Address, U96)> {
    operators.iter().map(|operator| (operator.controller.address(), U96::from(POWER))).collect()
}
