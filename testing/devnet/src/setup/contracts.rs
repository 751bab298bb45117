//! The example workflows' targets.

use alloy::primitives::{Address, Bytes, I256};
use alloy::sol_types::SolValue;

use crate::anvil::Chain;
use crate::bindings::counter::OccurrenceCounter;
use crate::bindings::oracle::DemoOracle;
use crate::bindings::pool::DemoPool;
use crate::bindings::token::DemoToken;
use crate::bindings::vault::DemoVault;
use crate::transactions::{Sender, TxGroup};

/// The oracle's price, and the floor below which the example rebalances, in 1e-8 dollars.
pub const ORACLE_ANSWER: u64 = 1_900 * 100_000_000;
/// See [`ORACLE_ANSWER`].
pub const ORACLE_FLOOR: u64 = 2_000 * 100_000_000;

/// The targets of the example workflows.
#[derive(Clone, Copy, Debug)]
pub struct Demo {
    /// Counts executions by account and occurrence, independent of the nodes.
    pub counter: Address,
    /// The token that workflows transfer.
    pub token: Address,
    /// The oracle that workflows read.
    pub oracle: Address,
    /// The vault that workflows rebalance.
    pub vault: Address,
    /// The oracle for events and conditions, which counts.
    pub signal: Address,
    /// A pool in which a trade can be front-run.
    pub pool: Address,
}

/// Deploys the targets.
///
/// # Errors
/// Names the step that failed.
pub async fn deploy(chain: &Chain, sender: &mut Sender) -> anyhow::Result<Demo> {
    let mut all = Deployment { sender, row: TxGroup::new(chain) };
    let demo = Demo {
        counter: all.deploy("OccurrenceCounter", &OccurrenceCounter::BYTECODE, Vec::new()).await?,
        token: all.deploy("DemoToken", &DemoToken::BYTECODE, ("Demo Dollar", "DEMO").abi_encode_params()).await?,
        oracle: all
            .deploy("DemoOracle", &DemoOracle::BYTECODE, (I256::unchecked_from(ORACLE_ANSWER),).abi_encode_params())
            .await?,
        vault: all.deploy("DemoVault", &DemoVault::BYTECODE, Vec::new()).await?,
        signal: all.deploy("signal", &DemoOracle::BYTECODE, (I256::ZERO,).abi_encode_params()).await?,
        pool: all.deploy("DemoPool", &DemoPool::BYTECODE, Vec::new()).await?,
    };
    all.row.finish().await?;
    Ok(demo)
}

/// Deploys the contracts.
struct Deployment<'a> {
    sender: &'a mut Sender,
    row: TxGroup,
}

impl Deployment<'_> {
    async fn deploy(&mut self, what: &str, bytecode: &Bytes, arguments: Vec<u8>) -> anyhow::Result<Address> {
        let (at, pending) = self.sender.deploy(what, bytecode, arguments).await?;
        self.row.add(pending).await?;
        Ok(at)
    }
}
