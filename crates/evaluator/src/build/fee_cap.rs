//! Shrinks a part of a run until a node with the default cap on fees accepts its transaction.
//!
//! The cap never refuses a run or skips an item: other nodes have a higher one, and fees fall again. If no smaller
//! operation fits, the original one is kept.

use ditto_protocol::FeeCap;
use ditto_protocol::network::NetworkConfig;

use super::simulator::{Script, Simulator};
use super::{Built, Evaluator, Failed};

/// Most smaller operations that are tried. Bisecting 500 events takes nine; equal items need one or two.
const MAX_SIZES: usize = 12;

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
        let mut gas = lone_gas(&whole);
        if gas <= max_gas {
            return Ok(whole);
        }
        let fixed = NetworkConfig::transaction_gas(&[])
            + whole.certificate.surcharge(1)
            + self.pricing.terms.pre_verification_gas
            + self.pricing.terms.verification_gas;
        let mut too_many = count;
        // A script may have nothing to do for its first events.
        let mut too_few = 0;
        let mut smallest = None;
        for _ in 0..MAX_SIZES {
            if too_few + 1 >= too_many {
                break;
            }
            let by_proportion = too_many as u64 * max_gas.saturating_sub(fixed) / gas.saturating_sub(fixed).max(1);
            let size = if too_few == 0 { by_proportion as usize } else { too_few.midpoint(too_many) };
            let size = size.clamp(too_few + 1, too_many - 1);
            match Box::pin(with_first(size)).await {
                Ok(built) if lone_gas(&built) <= max_gas => return Ok(built),
                Ok(built) => {
                    gas = lone_gas(&built);
                    too_many = size;
                    smallest = Some(Box::new(built));
                }
                Err(Failed::Nothing | Failed::Refused(_) | Failed::Unproven(_)) => too_few = size,
                Err(failed) => return Err(failed),
            }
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
