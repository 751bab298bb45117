//! `ditto-operator register`, `set-signer` and `deregister`: the controller's transactions to OBLS.
//!
//! The controller's key comes from a keystore, or from `OPERATOR_PRIVATE_KEY`; a Safe sends the printed call
//! itself.

use std::path::PathBuf;

use alloy::primitives::{Address, B256, U256};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use anyhow::{Context, bail};
use clap::Args;
use ditto_author::simulate;
use ditto_chain::Rpc;
use ditto_chain::bindings::obls::OBLS;
use ditto_config::address::parse_address;
use ditto_keys::keystore::command::PasswordFlags;
use ditto_keys::keystore::{KeyKind, SecretSource};
use ditto_tx::safe::Batch;
use ditto_tx::sender::Intent;
use serde_json::json;

use crate::commands::leaving::Former;
use crate::config::{KeysConfig, OperatorConfig};
use crate::keyring::Keys;
use crate::membership;
use crate::transactions::{Call, Caller, ContractView, SendFlags, already, block_on, carry_out};

/// The variable that the documented containers use.
const KEY_VARIABLE: &str = "OPERATOR_PRIVATE_KEY";

/// The controller, and whether to send.
#[derive(Args)]
pub struct ControllerOptions {
    /// The controller's keystore, or a file with its private key. Default: the variable OPERATOR_PRIVATE_KEY.
    #[arg(long, value_name = "FILE")]
    pub keystore: Option<PathBuf>,
    #[command(flatten)]
    password: PasswordFlags,
    /// The controller's address, if its key is elsewhere, such as a Safe's: prints the call to send.
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["keystore", "send"], value_parser = parse_address)]
    pub controller: Option<Address>,
    /// Write the transactions to this file, for the Transaction Builder of the Safe that `--controller` names.
    #[arg(long, value_name = "FILE", requires = "controller", conflicts_with_all = ["keystore", "send"])]
    pub safe_file: Option<PathBuf>,
    #[command(flatten)]
    pub sending: SendFlags,
}

impl ControllerOptions {
    /// Shows the transaction, and sends or writes it if requested.
    pub(super) async fn carry_out(
        &self,
        view: &ContractView,
        controller: &Caller,
        call: Call<'_>,
    ) -> anyhow::Result<()> {
        let intent =
            Intent { what: call.what.to_owned(), to: view.address, value: U256::ZERO, data: call.data.clone().into() };
        carry_out(&self.sending, view, controller, call).await?;
        self.write_safe_file(&view.rpc, &[intent]).await
    }

    pub(crate) async fn write_safe_file(&self, rpc: &Rpc, calls: &[Intent]) -> anyhow::Result<()> {
        let (Some(path), Some(safe)) = (&self.safe_file, self.controller) else { return Ok(()) };
        simulate(rpc, safe, calls).await.with_context(|| format!("{} was not written", path.display()))?;
        let chain = rpc.chain();
        let batch = Batch { chain, safe, name: "Ditto operator", calls };
        batch.write(path).with_context(|| format!("`--safe-file`: cannot write {}", path.display()))?;
        eprintln!("Import {} into the Safe's Transaction Builder on chain {chain}.", path.display());
        Ok(())
    }
}

/// The new signer.
#[derive(Args)]
pub struct SetSignerOptions {
    /// The delegated signer's address. Default: the address of the configured key (`keys.signer`).
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub address: Option<Address>,
    #[command(flatten)]
    pub controller: ControllerOptions,
}

/// Registers the configured keys at OBLS.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn register(options: &ControllerOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let controller = load(options)?;
    let consensus = Keys::consensus(config)
        .context("registering takes the consensus key as well, which signs that it is this operator's")?;
    // In the documented container setup, the signer is set afterwards. A configured but missing signer key is an
    // error.
    let is_signer_deferred = config.keys.web3signer.is_none()
        && !config.keys.signer.is_there()
        && config.keys.signer == KeysConfig::default().signer;
    let signer = if is_signer_deferred { controller.address } else { config.keys.open_signer()?.address() };
    block_on(async {
        let view = ContractView::connect(config).await?;
        if let Some(found) = view.operator(controller.address).await? {
            let same = found.member.key.as_ref() == consensus.public().to_eip2537().as_slice();
            let which =
                if same { "with this consensus key" } else { "with another consensus key, which cannot be exchanged" };
            bail!(
                "{} is registered already, {which}; its delegated signer is {} (`ditto-operator set-signer` changes it)",
                controller.address,
                found.member.signer
            );
        }
        let step =
            membership::register(&consensus, signer, controller.address, config.network.target_chain, view.address);
        let (what, next) = if is_signer_deferred {
            (
                "register the configured consensus key; as no signer's key is configured, the controller is its own signer"
                    .to_owned(),
                "Next: `ditto-operator set-signer --address ADDRESS`, so that this key can stay off the server.",
            )
        } else {
            (
                step.intent.what.clone(),
                "Next: governance gives the operator voting power and commits a set; `ditto-operator doctor` shows the progress. \
                 Where power follows stake, `ditto-operator stake status` names the next step instead.",
            )
        };
        let call = Call { what: &what, ..Call::from_step(&step, "OBLS.register", next) };
        options.carry_out(&view, &controller, call).await
    })
}

/// Changes the operator's delegated signer at OBLS.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn set_signer(options: &SetSignerOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let controller = load(&options.controller)?;
    let sending = &options.controller.sending;
    let signer = match options.address {
        Some(address) => address,
        None => config.keys.open_signer()?.address(),
    };
    block_on(async {
        let view = ContractView::connect(config).await?;
        let old = require_registration(&view, &controller).await?.member.signer;
        if old == signer {
            let message = format!("{signer} is the delegated signer already");
            return already(sending, &message, &json!({ "signer": signer, "already": true }));
        }
        let call = Call {
            what: &format!("make {signer} the delegated signer, in place of {old}"),
            name: "OBLS.setSigner",
            data: OBLS::setSignerCall { signer }.abi_encode(),
            next: "Next: it counts from the next operator set on. Give it about 0.05 ether, and restart with its\n\
                   key when that set is in force; until then the earlier key counts. With stake on L1, run `stake register`\n\
                   with the new signer now: an operator is jailed while L1 does not know its signer.",
        };
        options.controller.carry_out(&view, &controller, call).await
    })
}

/// Removes the operator from future operator sets.
///
/// # Errors
/// When something is missing, or the chain would refuse the transaction.
pub fn deregister(options: &ControllerOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let controller = load(options)?;
    block_on(async {
        let view = ContractView::connect(config).await?;
        if let Err(error) = require_registration(&view, &controller).await {
            let Some(former) = Former::find(config, |member| member.controller == controller.address).await? else {
                return Err(error);
            };
            bail!("{} has deregistered already: {}. {}", controller.address, former.leaving, former.leaving.advice());
        }
        let mut next = "Next: until there is a set without it, it is counted, and its silence is a missing vote: let it run until\n\
                        `ditto-operator doctor` says that it is in none. Keep the keys and the journal. To come back, register again."
            .to_owned();
        next += &format!("\n{}", crate::commands::leaving::other_chains(config));
        next += "\nA registration on L1 goes on, with its vote and its slashable stake, until `ditto-operator stake leave`.";
        if let Some(entry_point) = config.executor.entry_point {
            next += &format!(
                "\nThe DittoEntryPoint has a registration of its own, which goes on. This ends it:\n\
                 ditto-operator deregister --node-url URL --contract-addr {entry_point} --send"
            );
        }
        let call = Call {
            what: "take this operator out of the operator sets to come",
            name: "OBLS.deregister",
            data: OBLS::deregisterCall {}.abi_encode(),
            next: &next,
        };
        options.carry_out(&view, &controller, call).await
    })
}

async fn require_registration(view: &ContractView, controller: &Caller) -> anyhow::Result<OBLS::operatorOfReturn> {
    let found = view.operator(controller.address).await?;
    found.with_context(|| format!("{} is not registered at OBLS {}: register first", controller.address, view.address))
}

pub(crate) fn load(options: &ControllerOptions) -> anyhow::Result<Caller> {
    let role = "controller";
    if let Some(address) = options.controller {
        return Ok(Caller { address, key: None, role });
    }
    let field = "--keystore";
    let source = match &options.keystore {
        Some(file) => {
            SecretSource { password_file: options.password.password_file.clone(), ..SecretSource::file(file) }
        }
        None if std::env::var_os(KEY_VARIABLE).is_some() => SecretSource::env(KEY_VARIABLE),
        None => bail!(
            "whose operator? Give the controller's key with `--keystore FILE` or the variable {KEY_VARIABLE}, or its \
             address with `--controller ADDRESS` to see the call"
        ),
    };
    let secret = source.load_key(field, KeyKind::Ecdsa)?;
    // Neither the original error nor this one reveals the key.
    let key = PrivateKeySigner::from_bytes(&B256::from(*secret.expose()))
        .map_err(|_| anyhow::anyhow!("`{field}`: not a secp256k1 key"))?;
    Ok(Caller { address: key.address(), key: Some(key.into()), role })
}
