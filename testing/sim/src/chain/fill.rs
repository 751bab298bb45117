//! Fills a block from the pool, to mine it or to show it as the pending one.

use super::{Chain, Demand, Log, Receipt, State, Transaction, market};

/// A block's content.
pub(super) struct Filled {
    pub logs: Vec<Log>,
    pub receipts: Vec<Receipt>,
    pub demand: Vec<Demand>,
    /// The transactions that remain for later blocks.
    pub waiting: Vec<Transaction>,
}

impl Chain {
    /// Executes the pool's transactions that a block with this number and time takes. It already has these `logs`.
    pub(super) fn fill(&mut self, state: &mut State, mut logs: Vec<Log>, (number, time): (u64, u64)) -> Filled {
        let mut receipts = Vec::new();
        let mut demand = Vec::new();
        let mut waiting = Vec::new();
        let mut pool = self.pool.clone();
        pool.sort_by_key(|transaction| (transaction.from, transaction.nonce, u128::MAX - transaction.max_fee));
        for transaction in pool {
            let next = state.nonces.get(&transaction.from).copied().unwrap_or_default();
            if transaction.nonce < next {
                continue;
            }
            let tip = transaction.tip(self.base_fee);
            let has_room =
                self.market.includes(&demand, Demand { tip, gas: transaction.gas }) && !self.market.skips(&transaction);
            if transaction.nonce > next || transaction.max_fee < self.base_fee || !has_room {
                waiting.push(transaction);
                continue;
            }
            state.nonces.insert(transaction.from, next + 1);
            let mut after = state.clone();
            let written = if transaction.to == self.terms.contracts.attestation_center {
                self.submit(&mut after, (number, time), transaction.from, &transaction.data)
            } else {
                Ok(Vec::new())
            };
            let from = logs.len();
            let ok = written.is_ok();
            let (gas_used, earned) = market::bill(&transaction.data, written.as_deref().unwrap_or_default());
            demand.push(Demand { tip, gas: gas_used });
            if let Ok(written) = written {
                *state = after;
                let log = |(address, data)| Log { address, data, transaction: transaction.hash };
                logs.extend(written.into_iter().map(log));
            }
            receipts.push(Receipt {
                transaction,
                ok,
                logs: (from, logs.len() - from),
                gas_used,
                gas_price: self.base_fee + tip,
                earned,
            });
        }
        Filled { logs, receipts, demand, waiting }
    }
}
