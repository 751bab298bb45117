//! The contracts: Ditto's, the EntryPoint at its canonical address, and the example workflows' targets.

use alloy::primitives::{Address, B256, Bytes, I256, U256, address, b256};
use alloy::providers::Provider;
use alloy::sol_types::{SolCall, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::ContractsConfig;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_protocol::network::NetworkConfig;

use crate::anvil::Chain;
use crate::bindings::account_factory::DittoAccountFactory;
use crate::bindings::counter::OccurrenceCounter;
use crate::bindings::entry_point;
use crate::bindings::oracle::DemoOracle;
use crate::bindings::pool::DemoPool;
use crate::bindings::token::DemoToken;
use crate::bindings::vault::DemoVault;
use crate::options::Options;
use crate::transactions::{Sender, TxGroup};

/// The deterministic deployer that every chain has, and the salt that leads to EntryPoint v0.7's address.
const CREATE2_DEPLOYER: Address = address!("4e59b44847b379578588920cA78FbF26c0B4956C");
const ENTRY_POINT_SALT: B256 = b256!("90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3");
const ENTRY_POINT: Address = address!("0000000071727De22E5E9d8BAf0edAc6f37da032");
/// Seconds for which a superseded operator set stays accepted.
const GRACE_SECONDS: u64 = 600;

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

/// Everything that was deployed.
#[derive(Clone, Copy, Debug)]
pub struct Contracts {
    /// Ditto's contracts.
    pub ditto: ContractsConfig,
    /// The example workflows' targets.
    pub demo: Demo,
    /// Creates accounts.
    pub factory: Address,
}

/// Deploys everything, one contract after the other. The aggregator will listen on the port `bootstrap`.
///
/// # Errors
/// Names the step that failed.
pub async fn deploy(
    chain: &Chain,
    governance: &mut Sender,
    network: &NetworkConfig,
    options: &Options,
    bootstrap: u16,
) -> anyhow::Result<Contracts> {
    let owner = governance.address();
    let mut all = Deployment { sender: governance, row: TxGroup::new(chain) };

    let entry_point = [ENTRY_POINT_SALT.as_slice(), &entry_point::bytecode()?].concat();
    let deployed = all.sender.call("deploy EntryPoint", CREATE2_DEPLOYER, U256::ZERO, entry_point, 6_000_000).await?;
    all.row.add(deployed).await?;

    let obls = all.deploy("OBLS", &OBLS::BYTECODE, (owner, GRACE_SECONDS).abi_encode_params()).await?;
    let registry = all.deploy("WorkflowRegistry", &WorkflowRegistry::BYTECODE, Vec::new()).await?;
    // Hook, module and AttestationCenter refer to each other; the AttestationCenter comes last and checks the
    // connections.
    let (module, center) = (all.sender.deploys_at(1), all.sender.deploys_at(2));
    let arguments = (ENTRY_POINT, center, module).abi_encode_params();
    let hook = all.deploy("DittoHook", &DittoHook::BYTECODE, arguments).await?;
    let validator_module = all.deploy("module", &DittoValidatorModule::BYTECODE, (hook,).abi_encode_params()).await?;
    let slot_seconds = u32::try_from(network.slot_seconds).context("slot_seconds does not fit 32 bits")?;
    // A proposal at a slot's end is in the block after it, or in the next one. Then any operator may submit.
    let deadline = slot_seconds.saturating_add(slot_seconds.div_ceil(2));
    let arguments =
        (owner, obls, hook, ENTRY_POINT, network.genesis_seconds, slot_seconds, deadline).abi_encode_params();
    let attestation_center = all.deploy("AttestationCenter", &AttestationCenter::BYTECODE, arguments).await?;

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
    let factory =
        all.deploy("DittoAccountFactory", &DittoAccountFactory::BYTECODE, (ENTRY_POINT,).abi_encode_params()).await?;

    let definition = AttestationCenter::TaskDefinition {
        approveNumerator: 2,
        approveDenominator: 3,
        rejectNumerator: 1,
        rejectDenominator: 3,
        minimumPower: alloy::primitives::Uint::ZERO,
        active: true,
        maxAttesters: options.max_attesters,
        minimumAttesterPower: alloy::primitives::Uint::ZERO,
    };
    let call = AttestationCenter::setTaskDefinitionCall { id: network.task_definition, definition };
    all.call("set the task definition", attestation_center, call.abi_encode()).await?;
    let text = announcement(network, registry, options.pin_lag(), bootstrap);
    all.call("announce the network", attestation_center, AttestationCenter::announceCall { text }.abi_encode()).await?;
    all.call("set the power source", obls, OBLS::setPowerSourceCall { powerSource_: owner }.abi_encode()).await?;
    // On other networks, the owners of accounts need a day to notice a new set and to leave, which is the default.
    let settles = OBLS::setSettleSecondsCall { settleSeconds_: network.slot_seconds };
    all.call("set the time for which sets settle", obls, settles.abi_encode()).await?;
    all.row.finish().await?;
    let code = chain.provider.get_code_at(ENTRY_POINT).await.context("cannot read the EntryPoint's code")?;
    ensure!(
        !code.is_empty(),
        "the EntryPoint did not land at {ENTRY_POINT}: @account-abstraction/contracts is not version 0.7.0"
    );
    let ditto =
        ContractsConfig { attestation_center, obls, hook, validator_module, registry, entry_point: ENTRY_POINT };
    Ok(Contracts { ditto, demo, factory })
}

/// The settings that the contracts do not contain. With them, a URL and an address are a sufficient configuration.
fn announcement(network: &NetworkConfig, registry: Address, pin_lag: u64, bootstrap: u16) -> String {
    let NetworkConfig { name, aggregator, target_chain, .. } = network;
    let NetworkConfig { set_settles_blocks, fallback_delay_ms, priority_fee_wei, .. } = network;
    // The first release treats this line as a comment.
    let later = network.edition_2_from.map_or_else(String::new, |from| format!("#: network.edition_2_from = {from}\n"));
    format!(
        "{later}[network]\nname = \"{name}\"\naggregator = \"{aggregator}\"\nset_settles_blocks = {set_settles_blocks}\n\
         fallback_delay_ms = {fallback_delay_ms}\npriority_fee_wei = {priority_fee_wei}\n\n\
         [chains.{target_chain}]\npin_lag_seconds = {pin_lag}\n\n\
         [chains.{target_chain}.contracts]\nregistry = \"{registry}\"\n\n\
         [p2p]\nbootstrap = [\"/ip4/127.0.0.1/tcp/{bootstrap}\"]\n"
    )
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

    async fn call(&mut self, what: &str, to: Address, data: Vec<u8>) -> anyhow::Result<()> {
        let pending = self.sender.call(what, to, U256::ZERO, data, 500_000).await?;
        self.row.add(pending).await
    }
}
