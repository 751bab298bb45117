//! `workflow account send`. The owner's key pays the gas, so the account can send everything that it has.

use alloy::primitives::{Address, U256};
use anyhow::{Context, anyhow, bail, ensure};
use clap::Args;
use ditto_chain::at;
use ditto_config::address::parse_address;

use crate::chain::network::Network;
use crate::chain::rehearsal;
use crate::commands::addresses::recipient;
use crate::commands::sending::{NO_ACCOUNT, OwnerCalls, OwnerFlags, as_flag, nothing, pay};
use crate::model::amount::{Amount, with_unit};
use crate::model::erc20::balanceOfCall;
use crate::send::transfer;

#[derive(Args)]
pub(crate) struct SendOptions {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// The recipient
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub to: Address,
    /// The ERC-20 token. Default: ether
    #[arg(long, value_name = "ADDRESS", value_parser = recipient)]
    pub token: Option<Address>,
    /// `all`, ether with its unit ("0.5 ether"), or a number of whole tokens (12.5)
    #[arg(long)]
    pub amount: String,
    /// Send although the same amount went to the same recipient in the last 20 hours
    #[arg(long)]
    pub again: bool,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

pub(crate) async fn run(options: &SendOptions) -> anyhow::Result<()> {
    let SendOptions { to, token, ref flags, .. } = *options;
    let network = flags.network.open().await?;
    let Network { rpc, block, .. } = &network;
    let account = options.account.or(network.account).context(NO_ACCOUNT)?;
    transfer::check_recipient(&network, account, token, to).map_err(|error| as_flag(error.into()))?;
    let (balance, unit): (U256, _) = match token {
        Some(token) => {
            let balance = rpc.call(token, &balanceOfCall { account }, block.hash).await;
            let balance = balance.with_context(|| format!("--token: {token} does not answer as an ERC-20 token"))?;
            (balance, rehearsal::units(rpc, block.hash, &[token]).await.remove(&token))
        }
        None => (rpc.balance(account, at(block.hash)).await?, None),
    };
    let format = |amount: U256| match (token, &unit) {
        (None, _) => Amount(amount).to_string(),
        (Some(token), Some(unit)) => format!("{} ({token})", unit.in_words(amount)),
        (Some(token), None) => format!("{amount} of {token}"),
    };
    let all = options.amount == "all";
    let amount = match token {
        _ if all && balance.is_zero() => return nothing(flags, "the account has none", account),
        _ if all => balance,
        None => with_unit(&options.amount).map_err(|problem| anyhow!("--amount: {problem}"))?.0,
        Some(_) => {
            let decimals =
                unit.as_ref().context("--amount: the token states no decimals, so only `all` can be sent")?.decimals;
            token_amount(&options.amount, decimals).with_context(|| {
                format!("--amount: write `all`, or a number of tokens such as 12.5, with at most {decimals} decimals")
            })?
        }
    };
    ensure!(!amount.is_zero(), "--amount: name more than 0");
    ensure!(amount <= balance, "--amount: the account has only {}", format(balance));
    let what = format!("send {} to {to}", format(amount));
    let call = transfer::call(token, to, amount);
    if token.is_some()
        && let Some(failure) = transfer::failure(&network, account, &call).await?
    {
        bail!("{what}: {failure}");
    }
    let deposit = if token.is_none() { " `workflow withdraw` takes out its deposit for gas." } else { "" };
    let next = format!("The account keeps {}.{deposit}", format(balance - amount));
    let once = !options.again && !all;
    pay(&network, flags, OwnerCalls { account, what: &what, calls: vec![call], next: &next, fields: &[], once }).await
}

/// Converts whole tokens to the smallest unit. Unlike alloy's parser, it refuses signs and never drops digits.
fn token_amount(text: &str, decimals: u8) -> Option<U256> {
    let (whole, fraction) = text.trim().split_once('.').unwrap_or((text.trim(), ""));
    let padding = usize::from(decimals).checked_sub(fraction.len())?;
    let digits = format!("{whole}{fraction}{}", "0".repeat(padding));
    let is_number = !whole.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { U256::from_str_radix(&digits, 10).ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_amounts_are_refused() {
        for text in ["", "1,5", "-1", "1e6", "0x10", "1.2.3", "0.0000001", "5 ether", &"9".repeat(80)] {
            assert_eq!(token_amount(text, 6), None, "{text}");
        }
    }

    proptest::proptest! {
        #[test]
        fn a_displayed_amount_reads_back(amount: u128, decimals in 0_u8..30) {
            let text = crate::model::tokens::Unit::new(decimals, "").in_words(U256::from(amount));
            assert_eq!(token_amount(&text, decimals), Some(U256::from(amount)));
        }
    }
}
