//! What the owner's commands share: their flags, and showing, confirming and sending an operation.

use std::path::PathBuf;

use alloy::primitives::{Address, B256, U256};
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, bail, ensure};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::counted;
use ditto_host::terminal::{BOLD, DIM, GOOD, WARNING};
use ditto_sandbox_api::Call;
use ditto_tx::Fees;
use ditto_tx::sender::{REPLACEMENT_NOTE, Sender};
use serde_json::{Value, json};

use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::wallet::{self, Maker, Wallet};
use crate::chain::{repeated, revision};
use crate::commands::lines::print_dry_run;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::manifest::ManifestError;
use crate::model::units::grouped;
use crate::send::options::SigningFlags;
use crate::send::steps::would_fail;
use crate::send::{modules, operation, owner};
use crate::system::{self, println};

pub(crate) const NO_ACCOUNT: &str = "no account given. Name the smart account with `--account ADDRESS`";

#[derive(Args)]
pub(crate) struct OwnerFlags {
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

impl OwnerFlags {
    /// As [`owner::load_if_needed`].
    pub(crate) fn load_key(&self) -> anyhow::Result<Option<PrivateKeySigner>> {
        owner::load_if_needed(self.dry_run, self.key.as_ref(), &self.signing)
    }
}

#[derive(Args)]
pub(crate) struct AccountFlags {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    #[command(flatten)]
    pub owner: OwnerFlags,
}

impl AccountFlags {
    pub(crate) async fn open(&self) -> anyhow::Result<(Network, Address)> {
        let network = self.owner.network.open().await?;
        let account = self.account.or(network.account).context(NO_ACCOUNT)?;
        Ok((network, account))
    }
}

/// The sender of a command's transactions.
pub(crate) async fn sender_for(network: &Network, key: PrivateKeySigner) -> anyhow::Result<Sender> {
    let base_fee = network.block.base_fee_per_gas.unwrap_or_default();
    Ok(Sender::new(network.rpc.clone(), key, base_fee).await?.for_command())
}

/// Whether the command has a key, or a file to write.
pub(crate) fn can_send(flags: &OwnerFlags) -> bool {
    flags.key.is_some() || system::variable(owner::VARIABLE).is_some() || flags.signing.file().is_some()
}

/// Rewrites an error about a key so that it names the flag of that name. A workflow's id has no flag.
pub(crate) fn as_flag(error: anyhow::Error) -> anyhow::Error {
    match error.downcast::<ManifestError>() {
        Ok(ManifestError { key, problem }) if key == "id" => anyhow::anyhow!(problem),
        Ok(ManifestError { key, problem }) => anyhow::anyhow!("--{key}: {problem}"),
        Err(error) => error,
    }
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

/// Calls that an account makes at its owner's request, and the texts that report them.
pub(crate) struct OwnerCalls<'a> {
    pub account: Address,
    /// What they do, such as `pause workflow 5`.
    pub what: &'a str,
    pub calls: Vec<Call>,
    /// Printed after they were sent.
    pub next: &'a str,
    /// The command's own fields for the JSON output.
    pub fields: &'a [(&'a str, Value)],
    /// Whether to send nothing if the same calls were made recently. An unsigned file then gets nonces.
    pub once: bool,
}

/// Like [`send`], for calls that move funds.
pub(crate) async fn pay(network: &Network, flags: &OwnerFlags, mut request: OwnerCalls<'_>) -> anyhow::Result<()> {
    // An operation has the account's nonce, but a wallet may execute a file or printed calls twice.
    if flags.signing.file().is_some() || flags.dry_run {
        let guard = revision::once(network, request.account, &operation::call_data(&request.calls)).await?;
        request.calls = [guard, request.calls].concat();
    }
    send(network, flags, request).await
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
    if flags.json {
        println!("{:#}", json!({ "account": account, "transaction": Value::Null, "earlier_transaction": hash }));
    } else {
        println!(
            "{WARNING}nothing was sent{WARNING:#}: transaction {hash} made the same payment. `--again` repeats it"
        );
    }
    Ok(true)
}

/// Prints the operation, and sends it unless only printing was requested.
pub(crate) async fn send(network: &Network, flags: &OwnerFlags, request: OwnerCalls<'_>) -> anyhow::Result<()> {
    let OwnerCalls { account, what, ref calls, next, once, .. } = request;
    let Network { rpc, contracts, block, .. } = network;
    let mut wallet = Wallet::read(rpc, account, block.hash).await?;
    let mut owner = match wallet.maker {
        Maker::Safe => None,
        _ => flags.load_key()?,
    };
    if let Some(key) = owner.as_ref().filter(|key| key.address() == account)
        && wallet::is_detached(rpc, contracts.validator_module, account, block.hash).await?
        && modules::is_initialized(network, account).await?
    {
        return send_plainly(network, flags, key, &request).await;
    }
    operation::try_key(&mut wallet, rpc, owner.as_ref(), block.hash).await?;
    if !wallet.signs_here() {
        owner = None;
    }
    if owner.is_none() && !flags.dry_run && flags.signing.file().is_none() {
        let key = if wallet.maker == Maker::Safe { "" } else { " that does not accept this key" };
        bail!(
            "nothing was sent: account {account} is a {:?}{key}, so its own wallet must {what}. Replace `--key` with \
             `--safe-file FILE` or `--unsigned FILE`, and send that file's transactions",
            wallet.maker
        );
    }
    let decoder = Decoder::standard();
    let data = operation::call_data(calls);
    let gas = operation::estimate(rpc, contracts, account, &data).await;
    let gas = gas.map_err(|error| would_fail(what, error, &decoder))?;
    let account_calls = calls_to_json(calls);
    if flags.signing.file().is_some() {
        let (from, intents) = crate::send::direct::account_calls(network, account, what, calls).await?;
        let written = if once {
            flags.signing.write_once(rpc, from, &intents).await?
        } else {
            flags.signing.write(rpc, from, &intents).await?
        };
        if let Some(written) = written
            && !flags.json
        {
            written.show();
            return Ok(());
        }
    }
    let Some(owner) = owner else {
        return print_unsigned(flags, &request, &account_calls, gas);
    };
    let sender = sender_for(network, owner.clone()).await?;
    let no_fees = Fees { max: 0, priority: 0 };
    let draft = operation::Draft { account, call_data: data, call_gas: gas, fees: no_fees };
    let signed = operation::sign(network, draft, &owner, sender.address(), what.to_owned()).await?;
    // After signing: an earlier attempt that is mined from now on takes the nonce of this operation.
    if once && is_repetition(network, flags, account, calls).await? {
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
        print_cost(cost, balance);
    }
    let mut transaction = None;
    if !flags.dry_run {
        if balance < cost {
            bail!("the owner {} has {}, and this costs at most {}", sender.address(), Amount(balance), Amount(cost));
        }
        confirm(flags.yes || flags.json)?;
        let receipt = sender.send(&signed.intent, signed.gas).await?;
        signed.succeeded(&receipt, &decoder)?;
        transaction = Some(receipt.transaction_hash);
    }
    let output = json!({
        "what": what, "account": account, "from": sender.address(), "to": signed.intent.to, "data": signed.intent.data,
        "account_calls": account_calls, "gas": signed.gas, "cost_wei": cost.to_string(), "transaction": transaction,
        "next": next,
    });
    report(flags, &request, output, transaction);
    Ok(())
}

/// Ends the output. `transaction` is the last one, or `None` in a dry run.
fn report(flags: &OwnerFlags, request: &OwnerCalls<'_>, mut output: Value, transaction: Option<B256>) {
    if flags.json {
        add_fields(&mut output, request.fields);
        println!("{output:#}");
    } else if let Some(hash) = transaction {
        println!("\n{GOOD}done{GOOD:#}  {hash}\n{}", request.next);
    } else {
        print_dry_run();
    }
}

fn print_cost(cost: U256, balance: U256) {
    println!("  {DIM}cost{DIM:#}   {} at most; the owner has {}", Amount(cost).rounded(), Amount(balance).rounded());
    println!("         {DIM}{REPLACEMENT_NOTE}{DIM:#}");
}

/// Sends each call as a transaction of the wallet itself, which needs no code at its address.
async fn send_plainly(
    network: &Network,
    flags: &OwnerFlags,
    key: &PrivateKeySigner,
    request: &OwnerCalls<'_>,
) -> anyhow::Result<()> {
    let OwnerCalls { account, what, ref calls, next, once, .. } = *request;
    // A plain transaction leaves no event by which a repetition could be recognised.
    ensure!(!once || flags.dry_run, repeated::UNKNOWN);
    let sender = sender_for(network, key.clone()).await?;
    let intents = crate::send::direct::plain_intents(what, calls);
    if !flags.json {
        println!("{BOLD}{what}{BOLD:#} of account {account}, in {} of its own", counted(intents.len(), "transaction"));
    }
    let mut hashes = Vec::new();
    if !flags.dry_run {
        confirm(flags.yes || flags.json)?;
        for intent in &intents {
            let gas = sender.estimate(intent).await.map_err(|error| would_fail(what, error, &Decoder::standard()))?;
            hashes.push(sender.send(intent, gas).await?.transaction_hash);
        }
    }
    let output = json!({
        "what": what, "account": account, "from": account, "account_calls": calls_to_json(calls), "transaction": hashes.last(),
        "transactions": hashes, "next": next,
    });
    report(flags, request, output, hashes.last().copied());
    Ok(())
}

fn add_fields(output: &mut Value, fields: &[(&str, Value)]) {
    for (field, value) in fields {
        output[*field] = value.clone();
    }
}

fn calls_to_json(calls: &[Call]) -> Vec<Value> {
    let one = |call: &Call| {
        let data = alloy::hex::encode_prefixed(&call.data);
        let value = U256::from_be_bytes(call.value);
        json!({ "to": Address::from(call.to), "data": data, "value": value.to_string() })
    };
    calls.iter().map(one).collect()
}

/// Prints the account's calls. Building a transaction needs the owner's key.
fn print_unsigned(flags: &OwnerFlags, request: &OwnerCalls<'_>, calls: &[Value], gas: u64) -> anyhow::Result<()> {
    let OwnerCalls { account, what, fields, .. } = *request;
    if flags.json {
        let mut output = json!({
            "what": what, "account": account, "account_calls": calls, "gas": gas, "transaction": Value::Null,
        });
        add_fields(&mut output, fields);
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

/// Asks on the terminal whether to send, unless that is confirmed already. Fails if the answer is no.
pub(crate) fn confirm(is_confirmed: bool) -> anyhow::Result<()> {
    if !is_confirmed {
        let answer = system::confirm("Send?")?;
        let agrees = answer.context("say `--yes` to send: cannot prompt, as the input is not a terminal")?;
        ensure!(agrees, "nothing was sent");
    }
    Ok(())
}
