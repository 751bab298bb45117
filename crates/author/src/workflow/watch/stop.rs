//! `workflow cancel` and `workflow revoke`: let the account's owner end one workflow, or everything at once.
//!
//! Ending a workflow also closes its session ([`closing`](super::closing)).
//!
//! Both are operations of the account, like publishing. They offer no payment for their gas, because the owner's
//! own account pays. So an account without a deposit can be stopped too.

use std::path::PathBuf;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use anstream::println;
use anyhow::{Context, bail, ensure};
use clap::Args;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_sandbox::Call;
use serde_json::{Value, json};

use super::chosen::Chosen;
use super::closing::Closing;
use super::network::{Network, NetworkFlags};
use super::residence::Residence;
use super::{published, scheduled, withdraw};
use crate::workflow::amount::Amount;
use crate::workflow::decoder::Decoder;
use crate::workflow::export::{self, SigningFlags};
use crate::workflow::owners::optional;
use crate::workflow::publish::wallet::{Maker, Wallet};
use crate::workflow::publish::{confirmed, operation, owner, plan};
use crate::workflow::units::{counted, grouped};
use crate::workflow::{repeated, revision};
use ditto_core::terminal::{BOLD, DIM, GOOD, WARNING, hanging};
use ditto_tx::Fees;
use ditto_tx::sender::{REPLACEMENT_NOTE, Sender};

#[derive(Args)]
pub struct OwnerFlags {
    /// File with the key of the account's owner: a keystore or 64 hexadecimal digits, mode 600. Default: the variable
    /// OWNER_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    #[command(flatten)]
    pub signing: SigningFlags,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Print the transaction without sending it. Without a key, print the account's calls
    #[arg(long)]
    pub dry_run: bool,
    /// Send without asking
    #[arg(long, short)]
    pub yes: bool,
    /// Print the result as JSON; implies --yes
    #[arg(long)]
    pub json: bool,
}

#[derive(Args)]
pub struct CancelOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

#[derive(Args)]
pub struct RevokeOptions {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long)]
    pub account: Option<Address>,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

/// Cancels a workflow.
///
/// # Errors
/// When there is no such workflow, or the transaction cannot be sent.
pub async fn cancel(options: &CancelOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let id = options.id.id(&network).await?;
    let found = published::find(&network, id).await?;
    let account = found.workflow.account;
    let closing = Closing::of(&network, &found).await;
    let session = match Residence::of(&network, account).await?.warning() {
        Some(warning) => format!("Its session stays open, because {warning}."),
        None => closing.in_words(&network.flags),
    };
    let closes = match closing {
        Closing::Ends(call, _) => Some(call),
        _ => None,
    };
    let cancels = (!found.cancelled).then(|| Call {
        to: network.contracts.registry.into(),
        value: [0; 32],
        data: WorkflowRegistry::cancelCall { id }.abi_encode(),
    });
    let (what, next) = match (&cancels, &closes) {
        (None, None) => {
            nothing(flags, &format!("workflow {id} is cancelled already"), account)?;
            if !flags.json {
                println!("{session}");
            }
            return Ok(());
        }
        (None, Some(_)) => (format!("close the session of workflow {id}, which is cancelled"), session),
        (Some(_), _) => {
            let with = if closes.is_some() { ", and close its session" } else { "" };
            let next = format!(
                "It is not due any more. An operation that is in flight may still execute, for a few slots. {session}"
            );
            (format!("cancel workflow {id}{with}"), next)
        }
    };
    let key = found.workflow.sessionKey;
    // Otherwise an older file could still open the session. On an earlier module, closing writes the whole session.
    let needs_guard = closes.is_none() || revision::of(&network, account, key).await?.is_none();
    let guard = if needs_guard { revision::guard(&network, account, key).await? } else { Vec::new() };
    send(&network, flags, account, &what, guard.into_iter().chain(cancels).chain(closes).collect(), &next).await
}

/// Ends all sessions of an account, and with them everything that Ditto may do for it.
///
/// # Errors
/// When the account is unknown, or the transaction cannot be sent.
pub async fn revoke(options: &RevokeOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let account = options
        .account
        .or(network.account)
        .context("no account given. Name the smart account with `--account ADDRESS`")?;
    let module = network.contracts.validator_module;
    let request = DittoValidatorModule::sessionKeysOfCall { account };
    let keys = network.rpc.call(module, &request, network.block.hash).await;
    let keys = keys.context("cannot read the account's sessions from the validator module")?;
    let deposit = withdraw::deposit(&network, account).await.unwrap_or_default();
    let remains = if deposit.is_zero() {
        String::new()
    } else {
        let whose = options.account.map_or_else(String::new, |account| format!(" --account {account}"));
        format!(
            " The account still has {} at the EntryPoint: `ditto-operator workflow withdraw{}{whose}` takes it out.",
            Amount(deposit),
            network.flags
        )
    };
    let active = scheduled::active(&network, &flags.network, account).await;
    // A file that executes later then ends the sessions of that time. The first release's module lacks this function.
    let all = revision::call(module, &DittoValidatorModule::revokeAllSessionsCall {});
    let trial = operation::call_from(&network.rpc, account, module, &all.data.clone().into(), network.block.hash).await;
    let revokes_all = optional(trial)?.is_some();
    // Without a session, it still voids the files that were prepared to open one.
    let residence = Residence::of(&network, account).await?;
    if keys.is_empty() && !(revokes_all && can_send(flags) && residence != Residence::Elsewhere) {
        if let Some(warning) = residence.warning() {
            let (registry, first) = (network.contracts.registry, network.first_block);
            let all = super::index::publications(&network.rpc, registry, &network.block, first, account).await?;
            ensure!(all.iter().all(|one| one.cancelled), "nothing was revoked: {warning}");
        }
        let ids: Option<Vec<U256>> = active.as_ref().map(|all| all.iter().map(|one| one.workflow).collect());
        flags.signing.discard()?;
        let warning = scheduled::warning(ids.as_deref());
        if flags.json {
            let output = json!({
                "account": account, "transaction": Value::Null, "still_active": active, "warning": warning,
            });
            println!("{}", serde_json::to_string_pretty(&output)?);
            return Ok(());
        }
        nothing(
            flags,
            "no published workflow has a session of this account; with a key, this voids prepared files",
            account,
        )?;
        let mind = format!("{}{remains}", warning.unwrap_or_default());
        if !mind.is_empty() {
            println!("{WARNING}mind{WARNING:#}  {}", hanging(mind.trim_start(), 6));
        }
        return Ok(());
    }
    let what = match keys.len() {
        0 if residence == Residence::Here => "void the prepared files".to_owned(),
        0 => "revoke the preceding network's sessions".to_owned(),
        count => format!("revoke {}", counted(count, "session")),
    };
    let revoked = |key| revision::call(module, &DittoValidatorModule::revokeSessionCall { sessionKey: key });
    let mut calls = if revokes_all { vec![all] } else { keys.into_iter().map(revoked).collect() };
    if let Residence::Predecessor(old) = residence {
        calls.push(revision::call(old, &DittoValidatorModule::revokeAllSessionsCall {}));
    }
    if residence != Residence::Here || revision::of(&network, account, Address::ZERO).await?.is_none() {
        calls.push(revision::supersede(&network, Address::ZERO));
    }
    let next = format!(
        "From this block on operators execute no published workflow for the account. `workflow publish` opens a workflow's session \
         again.{remains} What the account scheduled at a DittoEntryPoint goes on, until it calls `cancel` there. \
         Allowances that its workflows approved stay: only `approve` with 0 ends them."
    );
    send_and_report(
        &network,
        flags,
        account,
        &what,
        calls,
        &next,
        Extras { fields: &[("still_active", json!(active))], once: false },
    )
    .await
}

/// Whether the command has a key, or a file to write.
pub(super) fn can_send(flags: &OwnerFlags) -> bool {
    flags.key.is_some() || std::env::var_os(owner::VARIABLE).is_some() || flags.signing.file().is_some()
}

/// Reports that there is nothing to do.
pub(crate) fn nothing(flags: &OwnerFlags, text: &str, account: Address) -> anyhow::Result<()> {
    flags.signing.discard()?;
    if flags.json {
        println!("{}", serde_json::to_string_pretty(&json!({ "account": account, "transaction": Value::Null }))?);
    } else {
        println!("{GOOD}{text}{GOOD:#}: nothing to do");
    }
    Ok(())
}

/// Prints the operation, and sends it unless only printing was requested.
pub(crate) async fn send(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    what: &str,
    calls: Vec<Call>,
    next: &str,
) -> anyhow::Result<()> {
    send_and_report(network, flags, account, what, calls, next, Extras::default()).await
}

/// As [`send`], for calls that move funds. They are not sent if they were made recently, unless `again` is set.
pub(crate) async fn pay(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    what: &str,
    mut calls: Vec<Call>,
    next: &str,
    again: bool,
) -> anyhow::Result<()> {
    // An operation has the account's nonce, but a wallet may execute a file or printed calls twice.
    if flags.signing.file().is_some() || flags.dry_run {
        calls = [revision::once(network, account, &operation::call_data(&calls)).await?, calls].concat();
    }
    send_and_report(network, flags, account, what, calls, next, Extras { fields: &[], once: !again }).await
}

/// Reports a recent operation with the same calls, and returns whether there is one.
async fn is_repetition(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    calls: &[Call],
) -> anyhow::Result<bool> {
    let Some(hash) = repeated::earlier_operation(network, account, &operation::call_data(calls)).await? else {
        return Ok(false);
    };
    match flags.json {
        true => {
            println!("{:#}", json!({ "account": account, "transaction": Value::Null, "earlier_transaction": hash }))
        }
        false => println!(
            "{WARNING}nothing was sent{WARNING:#}: transaction {hash} made the same payment. `--again` repeats it"
        ),
    }
    Ok(true)
}

#[derive(Default)]
struct Extras<'a> {
    /// Further fields for the JSON.
    fields: &'a [(&'a str, Value)],
    /// Whether a repetition is refused.
    once: bool,
}

async fn send_and_report(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    what: &str,
    calls: Vec<Call>,
    next: &str,
    Extras { fields: further, once }: Extras<'_>,
) -> anyhow::Result<()> {
    let Network { rpc, contracts, block, .. } = network;
    let mut wallet = Wallet::of(rpc, account, block.hash).await?;
    let mut owner = match wallet.maker {
        Maker::Safe => None,
        _ => owner::load_unless(flags.dry_run, flags.key.as_ref(), &flags.signing)?,
    };
    wallet.try_key(rpc, owner.as_ref(), block.hash).await?;
    owner.take_if(|_| !wallet.signs_here());
    if owner.is_none() && !flags.dry_run && flags.signing.file().is_none() {
        let key = if wallet.maker == Maker::Safe { "" } else { " that does not accept this key" };
        bail!(
            "nothing was sent: account {account} is a {:?}{key}, so its own wallet must {what}. Replace `--key` with \
             `--safe-file FILE` or `--unsigned FILE`, and send that file's transactions",
            wallet.maker
        );
    }
    let (known, data) = (Decoder::standard(), operation::call_data(&calls));
    let gas = operation::estimate(rpc, contracts, account, &data).await;
    let gas = gas.map_err(|error| plan::would_fail(what, error, &known))?;
    let account_calls: Vec<Value> = calls
        .iter()
        .map(|call| {
            let (data, value) = (alloy::hex::encode_prefixed(&call.data), U256::from_be_bytes(call.value));
            json!({ "to": Address::from(call.to), "data": data, "value": value.to_string() })
        })
        .collect();
    if flags.signing.file().is_some() {
        let (from, intents) = export::account_calls(network, account, what, &calls).await?;
        match once {
            true => flags.signing.write_once(rpc, from, &intents, flags.json).await?,
            false => flags.signing.write(rpc, from, &intents, flags.json).await?,
        }
        if !flags.json {
            return Ok(());
        }
    }
    let Some(owner) = owner else {
        return unsigned(flags, account, what, &account_calls, gas, further);
    };
    let sender = Sender::new(rpc.clone(), owner.clone(), block.base_fee_per_gas.unwrap_or_default()).await?;
    let free = Fees { max: 0, priority: 0 };
    let signed =
        operation::sign(network, account, (&owner, sender.address()), what.to_owned(), data, gas, free).await?;
    // After signing: an earlier attempt that is mined from now on takes the nonce of this operation.
    if once && is_repetition(network, flags, account, &calls).await? {
        return Ok(());
    }
    signed.rehearse(rpc, sender.address()).await?;
    let cost = U256::from(signed.gas).saturating_mul(U256::from(sender.fees().max));
    let balance = sender.balance().await?;
    if !flags.json {
        println!("{BOLD}{what}{BOLD:#} of account {account}\n");
        println!("  {DIM}chain{DIM:#}  {}", rpc.chain());
        println!("  {DIM}from{DIM:#}   {}, the account's owner", sender.address());
        println!("  {DIM}to{DIM:#}     {}, the EntryPoint", signed.intent.to);
        println!("  {DIM}calls{DIM:#}  {} of the account", calls.len());
        println!("  {DIM}gas{DIM:#}    {} at most", grouped(signed.gas));
        println!(
            "  {DIM}cost{DIM:#}   {} at most; the owner has {}",
            Amount(cost).rounded(),
            Amount(balance).rounded()
        );
        println!("         {DIM}{REPLACEMENT_NOTE}{DIM:#}");
    }
    let mut output = json!({
        "what": what, "account": account, "from": sender.address(), "to": signed.intent.to, "data": signed.intent.data,
        "account_calls": account_calls, "gas": signed.gas, "cost_wei": cost.to_string(), "transaction": Value::Null,
        "next": next,
    });
    further.iter().for_each(|(field, value)| output[*field] = value.clone());
    if flags.dry_run {
        match flags.json {
            true => println!("{}", serde_json::to_string_pretty(&output)?),
            false => println!("\n{DIM}nothing was sent (--dry-run){DIM:#}"),
        }
        return Ok(());
    }
    if balance < cost {
        bail!("the owner {} has {}, and this costs at most {}", sender.address(), Amount(balance), Amount(cost));
    }
    if !flags.yes && !flags.json && !confirmed()? {
        bail!("nothing was sent");
    }
    let receipt = sender.send(&signed.intent, signed.gas).await?;
    signed.succeeded(&receipt, &known)?;
    if flags.json {
        output["transaction"] = json!(receipt.transaction_hash);
        println!("{}", serde_json::to_string_pretty(&output)?);
    } else {
        println!("\n{GOOD}done{GOOD:#}  {}\n{next}", receipt.transaction_hash);
    }
    Ok(())
}

/// Prints the account's calls. Building a transaction needs the owner's key.
fn unsigned(
    flags: &OwnerFlags,
    account: Address,
    what: &str,
    calls: &[Value],
    gas: u64,
    further: &[(&str, Value)],
) -> anyhow::Result<()> {
    if flags.json {
        let mut output = json!({
            "what": what, "account": account, "account_calls": calls, "gas": gas, "transaction": Value::Null,
        });
        further.iter().for_each(|(field, value)| output[*field] = value.clone());
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    println!("{BOLD}{what}{BOLD:#} of account {account}\n");
    for call in calls {
        println!(
            "  {DIM}call{DIM:#}   {}: {}",
            call["to"].as_str().unwrap_or_default(),
            call["data"].as_str().unwrap_or_default()
        );
    }
    println!("  {DIM}gas{DIM:#}    about {} for the calls", grouped(gas));
    println!(
        "\n{DIM}nothing was sent (--dry-run); `--unsigned FILE` or `--safe-file FILE` writes it for a wallet{DIM:#}"
    );
    Ok(())
}
