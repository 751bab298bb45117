//! Shrinks a part of a run until a node with the default cap on fees accepts its transaction.
//!
//! The cap never refuses a run or skips an item: other nodes have a higher one, and fees fall again. If no smaller
//! operation fits, the original one is kept.

use ditto_protocol::FeeCap;
use ditto_protocol::network::NetworkConfig;
use futures::{StreamExt, stream};

use super::simulator::{Script, Simulator};
use super::{Built, Evaluator, Failed};

/// Most rounds of smaller operations. Bisecting 500 events takes nine; equal items need one.
const MAX_ROUNDS: usize = 10;

/// The gas of a transaction that has only this operation.
#[must_use]
pub fn lone_gas(built: &Built) -> u64 {
    NetworkConfig::transaction_gas(std::slice::from_ref(&built.task)).saturating_add(built.certificate.surcharge(1))
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// Shrinks `whole`, which has `count` items or events, to fit the fee cap. `with_first` builds the operation for fewer.
    pub(super) async fn within_fee_cap<F: Future<Output = Result<Built, Failed>>>(
        &self,
        whole: Built,
        count: usize,
        with_first: impl Fn(usize) -> F,
    ) -> Result<Built, Failed> {
        let max_gas = FeeCap::DEFAULT.planned_gas(self.pricing.base_fee, whole.task.op.max_priority_fee);
        let gas = lone_gas(&whole);
        if gas <= max_gas {
            return Ok(whole);
        }
        let fixed = NetworkConfig::transaction_gas(&[])
            + whole.certificate.surcharge(1)
            + self.pricing.terms.pre_verification_gas
            + self.pricing.terms.verification_gas;
        let by_proportion = count as u64 * max_gas.saturating_sub(fixed) / gas.saturating_sub(fixed).max(1);
        let mut sizes = first_sizes(by_proportion as usize, count);
        let mut too_many = count;
        // A script may have nothing to do for its first events.
        let mut too_few = 0;
        let mut smallest = None;
        for _ in 0..MAX_ROUNDS {
            // At a distant endpoint, one size after the other would outlast the operation's validity.
            let at_once = if self.chain.is_distant() { sizes.len().max(1) } else { 1 };
            let trials = Vec::from_iter(sizes.iter().map(|size| Box::pin(with_first(*size))));
            let mut tried = stream::iter(trials).buffered(at_once);
            for size in sizes {
                match tried.next().await.unwrap_or(Err(Failed::Nothing)) {
                    Ok(built) if lone_gas(&built) <= max_gas => return Ok(built),
                    Ok(built) => {
                        too_many = size;
                        smallest = Some(Box::new(built));
                    }
                    Err(Failed::Nothing | Failed::Refused(_) | Failed::Unproven(_)) => {
                        too_few = size;
                        break;
                    }
                    Err(failed) => return Err(failed),
                }
            }
            if too_few + 1 >= too_many {
                break;
            }
            sizes = vec![too_few.midpoint(too_many)];
        }
        // No size leaves room for a rising base fee. The smallest operation may still fit at the pin's own fee.
        let fee = self.pricing.base_fee.saturating_add(whole.task.op.max_priority_fee);
        let fits = |built: &Built| u128::from(FeeCap::DEFAULT.most_fee(lone_gas(built))) >= fee;
        match smallest {
            Some(smallest) if fits(&smallest) && !fits(&whole) => Ok(*smallest),
            _ => Ok(whole),
        }
    }
}

/// The sizes below `count` that are tried first, the largest first: the estimate, a little less, and its halves down to one.
fn first_sizes(estimate: usize, count: usize) -> Vec<usize> {
    let estimate = estimate.max(1).min(count.saturating_sub(1));
    let halves = std::iter::successors(Some(estimate / 2), |size| Some(size / 2));
    let all = [estimate, estimate - estimate.div_ceil(8)].into_iter().chain(halves);
    let mut sizes: Vec<usize> = all.take_while(|size| *size > 0).collect();
    sizes.dedup();
    sizes
}
