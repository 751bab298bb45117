//! Tracks all balances during a run. The changes must sum to zero, so a missing party is detected.

use std::collections::BTreeMap;

use alloy::eips::{BlockId, BlockNumberOrTag};
use alloy::primitives::{Address, U256};
use alloy::providers::{DynProvider, Provider};
use anyhow::Context;
use futures::future::{try_join_all, try_join3};
use serde::Serialize;

use crate::bindings::entry_point::EntryPoint;
use crate::bindings::token::DemoToken;

/// Most concurrent requests.
const AT_ONCE: usize = 64;
/// The block producer, who receives the tips.
pub const PRODUCER: &str = "block producer";
/// All operators' delegated signers.
pub const OPERATORS: &str = "operators";
/// The vaults, with the DittoEntryPoint, which holds their credits.
pub const VAULTS: &str = "vaults";
/// The EntryPoint, which holds all deposits.
pub const DEPOSITS: &str = "all deposits";

/// An account to track. Parties with the same name are added up.
#[derive(Clone, Debug)]
pub struct Party {
    /// Its name in the result.
    pub name: String,
    pub address: Address,
}

impl Party {
    pub fn new(name: impl Into<String>, address: Address) -> Self {
        Self { name: name.into(), address }
    }
}

/// Balances, or their changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Amounts {
    /// Ether outside of deposits, in wei.
    pub ether: i128,
    /// Deposit at the EntryPoint, in wei.
    pub deposit: i128,
    /// The demo token, in its smallest unit.
    pub tokens: i128,
}

impl Amounts {
    fn add(&mut self, sign: i128, other: Self) {
        self.ether += sign * other.ether;
        self.deposit += sign * other.deposit;
        self.tokens += sign * other.tokens;
    }
}

/// The balances at the start.
#[derive(Clone, Debug)]
pub struct BalanceTracker {
    provider: DynProvider,
    entry_point: Address,
    token: Address,
    parties: Vec<Party>,
    opened_at: u64,
    before: Vec<Amounts>,
}

/// The changes between start and end.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Balance {
    /// By party.
    pub changes: BTreeMap<String, Amounts>,
    /// Wei that the chain burned as base fees.
    pub burnt: i128,
}

impl Balance {
    /// The changes of a party.
    #[must_use]
    pub fn of(&self, name: &str) -> Amounts {
        self.changes.get(name).copied().unwrap_or_default()
    }

    /// Wei and tokens without a known source or destination: (0, 0) unless a party is missing.
    #[must_use]
    pub fn unexplained(&self) -> (i128, i128) {
        let sum = |of: fn(&Amounts) -> i128| self.changes.values().map(of).sum::<i128>();
        (sum(|amounts| amounts.ether) + self.burnt, sum(|amounts| amounts.tokens))
    }
}

impl BalanceTracker {
    /// Reads all balances at the latest block. `parties` must include every address that may send or receive money until
    /// the end; the block producer and the EntryPoint are added automatically.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn open(
        provider: DynProvider,
        entry_point: Address,
        token: Address,
        mut parties: Vec<Party>,
    ) -> anyhow::Result<Self> {
        let latest = provider.get_block_by_number(BlockNumberOrTag::Latest).await.context("cannot fetch the block")?;
        let header = latest.context("the chain has no block")?.header;
        parties.push(Party::new(PRODUCER, header.beneficiary));
        parties.push(Party::new(DEPOSITS, entry_point));
        let opened_at = header.number;
        let mut books = Self { provider, entry_point, token, parties, opened_at, before: Vec::new() };
        books.before = books.read(opened_at).await?;
        Ok(books)
    }

    /// The changes since then.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn close(&self) -> anyhow::Result<Balance> {
        let now = self.provider.get_block_number().await.context("cannot fetch the block number")?;
        let mut balance = Balance { burnt: self.burnt(now).await?, ..Balance::default() };
        // While anvil mines, its answers for the latest block can include the next one's transactions.
        let mut amounts = self.read(now).await?;
        loop {
            let again = self.read(now).await?;
            if std::mem::replace(&mut amounts, again) == amounts {
                break;
            }
        }
        for ((party, before), after) in self.parties.iter().zip(&self.before).zip(amounts) {
            let change = balance.changes.entry(party.name.clone()).or_default();
            change.add(1, after);
            change.add(-1, *before);
        }
        Ok(balance)
    }

    async fn read(&self, block: u64) -> anyhow::Result<Vec<Amounts>> {
        let mut all = Vec::with_capacity(self.parties.len());
        for portion in self.parties.chunks(AT_ONCE) {
            all.extend(try_join_all(portion.iter().map(|party| self.has(party.address, block.into()))).await?);
        }
        Ok(all)
    }

    async fn has(&self, who: Address, block: BlockId) -> anyhow::Result<Amounts> {
        let ether = async { self.provider.get_balance(who).block_id(block).await.context("cannot fetch the balance") };
        let entry_point = EntryPoint::new(self.entry_point, &self.provider);
        let token = DemoToken::new(self.token, &self.provider);
        let (deposit, tokens) = (entry_point.balanceOf(who).block(block), token.balanceOf(who).block(block));
        let deposit = async { deposit.call().await.context("cannot read a deposit at the EntryPoint") };
        let tokens = async { tokens.call().await.context("cannot read a token balance") };
        let (ether, deposit, tokens) = try_join3(ether, deposit, tokens).await?;
        Ok(Amounts { ether: signed(ether)?, deposit: signed(deposit)?, tokens: signed(tokens)? })
    }

    async fn burnt(&self, now: u64) -> anyhow::Result<i128> {
        let mut burnt = 0;
        let numbers: Vec<u64> = (self.opened_at + 1..=now).collect();
        for portion in numbers.chunks(AT_ONCE) {
            let blocks = portion.iter().map(|number| async move {
                let block = self.provider.get_block_by_number((*number).into()).await.context("no block")?;
                let header = block.with_context(|| format!("block {number} is gone"))?.header;
                anyhow::Ok(i128::from(header.gas_used) * i128::from(header.base_fee_per_gas.unwrap_or_default()))
            });
            burnt += try_join_all(blocks).await?.into_iter().sum::<i128>();
        }
        Ok(burnt)
    }
}

fn signed(amount: U256) -> anyhow::Result<i128> {
    i128::try_from(amount).ok().with_context(|| format!("{amount} does not fit i128"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_party_leaves_an_unexplained_amount() {
        let ether = |ether| Amounts { ether, ..Amounts::default() };
        let mut balance = Balance { burnt: 3, ..Balance::default() };
        balance.changes.insert("payer".into(), Amounts { tokens: -5, ..ether(-10) });
        balance.changes.insert(PRODUCER.into(), ether(7));
        assert_eq!(balance.unexplained(), (0, -5));
        balance.changes.insert("payee".into(), Amounts { tokens: 5, ..ether(0) });
        assert_eq!(balance.unexplained(), (0, 0));
    }
}
