//! `workflow withdraw`: takes the account's deposit out of the EntryPoint.
//!
//! Only the account can do this, by an operation of its owner. The owner's own account pays for the gas, so the whole
//! deposit can be taken out.

use alloy::primitives::{Address, U256};
use anyhow::Context;
use clap::Args;
use ditto_chain::{Rpc, at};
use ditto_config::address::parse_address;
use ditto_host::terminal::WARNING;
use serde_json::{Value, json};

use crate::chain::block::Block;
use crate::chain::network::deposit;
use crate::commands::addresses::recipient;
use crate::commands::sending::{NO_ACCOUNT, OwnerCalls, OwnerFlags, as_flag, nothing, pay};
use crate::model::amount::{Amount, with_unit};
use crate::send::stopping;
use crate::system::{PROGRAM, println};
use crate::vaults::scheduled::entry_point_of;
use crate::vaults::sources;

/// Options of `workflow withdraw`.
#[derive(Args)]
pub(crate) struct WithdrawOptions {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// The recipient. Default: the smart account itself
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub to: Option<Address>,
    /// How much, such as "0.05 ether". Default: the whole deposit
    #[arg(long, value_parser = with_unit)]
    pub amount: Option<Amount>,
    /// Withdraw although the same amount went to the same recipient in the last 20 hours
    #[arg(long)]
    pub again: bool,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

/// Takes the deposit out.
///
/// # Errors
/// When the account is unknown, has less, or the transaction fails.
pub(crate) async fn withdraw(options: &WithdrawOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    // A vault's owner knows this address, but not the network's.
    if let Some(registry) = sources::lone_entry_point(&flags.network).await? {
        return without_deposit(flags, &registry.rpc, &registry.block, options.account.context(NO_ACCOUNT)?).await;
    }
    let network = flags.network.open().await?;
    let account = options.account.or(network.account).context(NO_ACCOUNT)?;
    let deposit = deposit(&network, account).await?;
    if deposit.is_zero() {
        return without_deposit(flags, &network.rpc, &network.block, account).await;
    }
    let to = options.to.unwrap_or(account);
    let amount = options.amount.map_or(deposit, |amount| amount.0);
    let calls = vec![stopping::withdraw(&network, deposit, to, amount).map_err(as_flag)?];
    let destination = if to == account { "the balance".to_owned() } else { to.to_string() };
    let what = format!("withdraw {} of the deposit to {destination}", Amount(amount));
    let next = if amount == deposit {
        "Nothing remains at the EntryPoint. The account's workflows can only run while it has ether of its own."
            .to_owned()
    } else {
        format!("{} remain at the EntryPoint for the account's gas.", Amount(deposit - amount))
    };
    let once = !options.again && options.amount.is_some();
    pay(&network, flags, OwnerCalls { account, what: &what, calls, next: &next, fields: &[], once }).await
}

/// Reports that there is no deposit, and how to withdraw the account's or vault's own ether.
async fn without_deposit(flags: &OwnerFlags, rpc: &Rpc, block: &Block, account: Address) -> anyhow::Result<()> {
    let balance = rpc.balance(account, at(block.hash)).await.context("cannot fetch the account's balance")?;
    let is_vault = entry_point_of(rpc, account, block.hash).await?.is_some();
    let next = own_balance_advice(account, balance, is_vault);
    if flags.json {
        let text =
            json!({ "account": account, "transaction": Value::Null, "balance_wei": balance.to_string(), "next": next });
        println!("{}", serde_json::to_string_pretty(&text)?);
        return Ok(());
    }
    let text = "the account has no deposit at the EntryPoint";
    match next {
        Some(next) => println!("{WARNING}{text}{WARNING:#}, and this command takes out nothing else. {next}"),
        None => nothing(flags, text, account)?,
    }
    Ok(())
}

/// Explains how an owner withdraws ether that is not a deposit; `None` if there is none.
fn own_balance_advice(account: Address, balance: U256, is_vault: bool) -> Option<String> {
    if balance.is_zero() {
        return None;
    }
    let has = Amount(balance);
    Some(if is_vault {
        format!(
            "{account} is a vault and has {has}. The owner of a RecurringVault takes it out with its own function, to any address, here \
             all of it:\n  cast send --rpc-url $RPC --interactive {account} \"withdraw(address,uint256)\" $TO {balance}\nIts workflows \
             cannot pay after that: docs/workflows/vaults.md says how to cancel them, and how to get tokens."
        )
    } else {
        format!("{account} has {has} itself. `{PROGRAM} account send` takes it out.")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ether_outside_the_deposit_is_reported() {
        let account = Address::repeat_byte(7);
        let wei = U256::from(500_000_000_000_000_000_u64);
        assert_eq!(own_balance_advice(account, U256::ZERO, true), None);
        let vault = own_balance_advice(account, wei, true).unwrap();
        assert!(
            vault.contains("has 0.5 ether") && vault.contains("\"withdraw(address,uint256)\" $TO 500000000000000000")
        );
        assert!(own_balance_advice(account, wei, false).unwrap().contains("account send"));
    }

    #[test]
    fn a_mistyped_recipient_is_refused() {
        assert!(recipient("0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045").is_ok());
        assert!(recipient("0xd8da6bf26964af9d7eed9e03e53415d37aa96045").is_ok(), "without capitals");
        for wrong in ["0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046", "0x0000000000000000000000000000000000000000", "me"]
        {
            assert!(recipient(wrong).is_err(), "{wrong}");
        }
    }
}
