//! Prepares a running network for workflow authors: a smart account, its owner's key, and the network's
//! configuration file.

use std::path::{Path, PathBuf};

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use anyhow::Context;

use crate::anvil::CHAIN_ID;
use crate::bindings::token::DemoToken;
use crate::keys;
use crate::setup::Network;
use crate::transactions::{Sender, TxGroup, fund};

/// The amount of the token that the account gets.
const TOKENS: u128 = 1_000 * 10_u128.pow(18);

/// Writes the network's configuration for `ditto-operator workflow new --network`.
///
/// # Errors
/// When it cannot be written.
pub fn configuration(network: &Network, path: &Path) -> anyhow::Result<()> {
    let mut table = toml::Table::new();
    table.insert("network".into(), toml::Value::try_from(&network.config)?);
    let chain = toml::Value::try_from(network.chain_config()?)?;
    let chains = toml::Table::from_iter([(CHAIN_ID.to_string(), chain)]);
    table.insert("chains".into(), toml::Value::Table(chains));
    crate::config_file::write(path, &table)
}

/// A funded account, and its owner's files.
pub(crate) struct Author {
    pub account: Address,
    pub owner: Address,
    pub key_file: PathBuf,
    pub network_file: PathBuf,
}

/// Funds the last account and its owner, and writes the files.
pub(crate) async fn prepare(network: &Network, dir: &Path) -> anyhow::Result<Author> {
    let account = network.accounts.last().context("a network without workflows has no accounts")?;
    let key_file = dir.join("owner.key");
    keys::write(&key_file, &account.owner.to_bytes().0)?;
    let network_file = dir.join("network.toml");
    configuration(network, &network_file)?;
    fund(&network.chain, account.address).await?;
    let token = network.demo.token;
    let mut owner = Sender::funded(&network.chain, account.owner.clone()).await?;
    let mint = DemoToken::mintCall { to: account.address, amount: U256::from(TOKENS) }.abi_encode();
    let mut row = TxGroup::new(&network.chain);
    row.add(owner.call("mint tokens for the author's account", token, U256::ZERO, mint, 120_000).await?).await?;
    row.finish().await?;
    Ok(Author { account: account.address, owner: account.owner.address(), key_file, network_file })
}

/// Provides an account: funds its owner, writes the files, and returns instructions.
///
/// # Errors
/// When there is no account, or a file cannot be written.
pub async fn introduce(network: &Network, dir: &Path, page: Option<&str>) -> anyhow::Result<String> {
    let author = prepare(network, dir).await?;
    let key = author.key_file.display();
    let file = author.network_file.display();
    let address = author.account;
    let token = network.demo.token;
    let page = page.map_or_else(String::new, |page| {
        format!(
            "\n\nTheir states, in a browser: {page}/account/{address}\nWhy a run was not executed: --operator {page}"
        )
    });
    Ok(format!(
        "A workflow of your own, for the account {address}. It has ether, a deposit for gas, and at least {} of the token\n{token}, \
         which anybody can mint (`mint(address to, uint256 amount)`):\n\
         \x20 ditto-operator workflow new my-workflow --network {file} --account {address}\n\
         \x20 cd my-workflow\n\
         \x20 ditto-operator workflow run\n\
         \x20 ditto-operator workflow publish --key {key}\n\
         \x20 ditto-operator workflow list{page}",
        TOKENS / 10_u128.pow(18)
    ))
}
