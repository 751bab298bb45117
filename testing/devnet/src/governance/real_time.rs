//! The released functions that add to contracts which their caller has deployed.
#![allow(clippy::unwrap_used)]

use alloy::primitives::{Address, Bytes, U256};
use alloy::providers::Provider;
use alloy::sol_types::SolValue;
use clap::Parser;
use ditto_chain::bindings::obls::OBLS;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler;
use ditto_stake::bindings::payments::StakerPayments;

use crate::anvil;
use crate::bindings::allocation_manager::DevnetAllocationManager;
use crate::bindings::avs_directory::DevnetAVSDirectory;
use crate::bindings::delegation_manager::DevnetDelegationManager;
use crate::convictions::{Court, allow_slashing};
use crate::keys::Seed;
use crate::l1::{self, ETHER, GOVERNANCE};
use crate::options::Options;
use crate::process::Children;
use crate::rewards::Treasury;
use crate::setup::{self, operators};
use crate::stakers::StakerFund;
use crate::transactions::{Row, Sender};

#[tokio::test(flavor = "multi_thread")]
async fn released_functions_deploy_and_wire_their_contracts() {
    let (dir, mut children) = (tempfile::tempdir().unwrap(), Children::default());
    let options = Options::parse_from(["ditto-devnet", "--operators", "1", "--workflows", "1"]);
    let chain = anvil::start(&mut children, None, dir.path()).await.unwrap();
    let network = setup::prepare(chain.clone(), &options).await.unwrap();
    let (provider, contracts) = (&chain.provider, &network.contracts);
    for switch in ["anvil_autoImpersonateAccount", "evm_setAutomine"] {
        let () = provider.raw_request(switch.into(), [true]).await.unwrap();
    }
    l1::fund(provider, GOVERNANCE).await.unwrap();
    let deploy = async |code: &Bytes, arguments| l1::deploy(provider, code, arguments).await.unwrap();

    let delegation = deploy(&DevnetDelegationManager::BYTECODE, 20.abi_encode()).await;
    let allocations = deploy(&DevnetAllocationManager::BYTECODE, (delegation, 20, 25).abi_encode()).await;
    let directory = deploy(&DevnetAVSDirectory::BYTECODE, delegation.abi_encode()).await;
    let obls = deploy(&OBLS::BYTECODE, (GOVERNANCE, 600).abi_encode()).await;
    let arguments = (GOVERNANCE, allocations, delegation, directory, obls, "", Address::ZERO, (1, 1_000, 16, 0, true));
    let governance = deploy(&AvsGovernance::BYTECODE, arguments.abi_encode_params()).await;
    let avs = AvsGovernance::new(governance, provider);
    let powers = allow_slashing(provider, obls, governance).await.unwrap();
    assert_eq!(OBLS::new(obls, provider).powerSource().call().await.unwrap(), powers);
    for contract in [powers, avs.slasher().call().await.unwrap()] {
        assert!(!provider.get_code_at(contract).await.unwrap().is_empty());
    }
    StakerFund::start(provider, governance, allocations, Address::repeat_byte(1)).await.unwrap();
    let payments = StakerPayments::new(avs.stakerPayments().call().await.unwrap(), provider);
    assert_eq!(payments.fundsFor(Default::default()).call().await.unwrap().available, U256::from(ETHER));

    let mut owner = Sender::funded(&chain, network.governance.key.clone()).await.unwrap();
    let handler = deploy(&InternalTaskHandler::BYTECODE, (contracts.obls, Address::ZERO).abi_encode()).await;
    let rpc = l1::connect(anvil::CHAIN_ID, &chain).unwrap();
    Treasury::start(&mut owner, &network, handler, rpc.clone()).await.unwrap();
    Court::open(&mut owner, &network, handler, (rpc, governance, allocations)).await.unwrap();
    let handler = InternalTaskHandler::new(handler, provider);
    for contract in [handler.rewards().call().await.unwrap(), handler.challenges().call().await.unwrap()] {
        assert!(!contract.is_zero() && !provider.get_balance(contract).await.unwrap().is_zero());
    }

    let (more, mut row) = (operators::derive(&Seed::new("more"), &options).unwrap(), Row::new(&chain));
    operators::register(&chain, &mut owner, contracts, &more, &mut row).await.unwrap();
    row.finish().await.unwrap();
    assert_eq!(OBLS::new(contracts.obls, provider).membersOf(2).call().await.unwrap().len(), 2);
}
