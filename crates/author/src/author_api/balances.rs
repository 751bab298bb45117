//! An account's ether, its deposit, and the tokens that its workflows name.

use alloy::primitives::{Address, U256};
use maud::{Html, html};

use crate::author_api::html::Text;
use crate::chain::network::Network;
use crate::chain::{assets, cost, index};
use crate::model::sentence::{self, short};
use crate::model::tokens::{Units, decimal};

/// Most addresses that a visit asks for a balance. Those that sessions and grants name come first.
const CANDIDATES: usize = 64;
const ETHER_DECIMALS: u8 = 18;
/// An amount keeps this many decimal places, or significant digits if it is small.
const DIGITS: usize = 4;

#[derive(Default)]
pub(crate) struct Balances {
    deposit: U256,
    ether: U256,
    /// Each token with its balance as text.
    tokens: Vec<(Address, String)>,
}

impl Balances {
    pub(crate) async fn read(network: &Network, account: Address) -> anyhow::Result<Self> {
        let Network { rpc, contracts, block, .. } = network;
        let (funds, published) = futures::join!(
            cost::funds(rpc, contracts.entry_point, block.hash, account),
            index::published(network, account)
        );
        let ((deposit, ether), published) = (funds?, published?);
        let mut named = assets::named(network, account, &published).await?;
        named.truncate(CANDIDATES);
        let held = assets::balances(network, account, &named).await?;
        let mut units = Units::on(rpc.chain());
        units.learn(rpc, block.hash, Vec::from_iter(held.iter().map(|(token, _)| *token))).await;
        let tokens = held.into_iter().filter_map(|(token, amount)| {
            Some((token, sentence::amount(Some(token), shortened(amount, units.here(token)?.decimals), &units)))
        });
        Ok(Self { deposit, ether, tokens: tokens.collect() })
    }

    pub(crate) fn render(&self) -> Html {
        html! {
            div.balances {
                // Any token can have any symbol, so its address is shown too.
                @for (token, amount) in &self.tokens { p { small title=(token) { "Token " (short(*token)) } b { (Text(amount)) } } }
                p { small { "Ether" } b { (ether(self.ether)) } }
                p { small { "Deposit for fees" } b { (ether(self.deposit)) } }
            }
        }
    }
}

/// An amount of ether, never in wei or gwei.
pub(crate) fn ether(wei: U256) -> String {
    format!("{} ether", decimal(shortened(wei, ETHER_DECIMALS), ETHER_DECIMALS))
}

/// Rounds down, so that a balance is never overstated.
fn shortened(amount: U256, decimals: u8) -> U256 {
    let dropped = amount.to_string().len().min(decimals.into()).saturating_sub(DIGITS);
    amount - amount % U256::from(10).pow(U256::from(dropped))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_and_large_amounts_keep_their_leading_digits() {
        let shown = [0_u128, 4_137_999_999_999, 12_345_678_999_999_999_999].map(|wei| ether(U256::from(wei)));
        assert_eq!(shown, ["0 ether", "0.000004137 ether", "12.3456 ether"]);
    }
}
