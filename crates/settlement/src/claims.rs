//! Tracks which certificate carries which operation to the chain.
//!
//! The chain executes one operation per account nonce. A second one fails: it costs the submitter gas, and its
//! neighbours their shared handover. Two certificates can carry operations with the same nonce when a fallback
//! performer proposes an operation again, or when two slots decided on the same state of a workflow. While one of
//! them is in flight, another with nothing else to submit waits; it is submitted if the first one fails.

use std::collections::HashMap;
use std::sync::Arc;

use ditto_protocol::bls::Signature;
use ditto_protocol::verdict::Verdict;
use parking_lot::Mutex;

use crate::batch::{AccountNonce, Certified, PartId};

/// The claims by nonce, with the time at which each expires. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Claims(Arc<Mutex<HashMap<AccountNonce, (Holder, u64)>>>);

/// A certificate. One that replaces another can have the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Holder {
    id: PartId,
    signature: Signature,
}

impl From<&Certified> for Holder {
    fn from(certified: &Certified) -> Self {
        Self { id: certified.id(), signature: certified.signature }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    /// Other certificates have claimed all of its operations.
    Refused,
    /// It had no claim before, and has one now.
    New,
    /// It already had a claim, so a stage is at work on it.
    Held,
}

impl Claims {
    /// Claims the operations that a certificate approves. Returns `false` if other certificates have claimed all of
    /// them.
    pub fn claim(&self, certified: &Certified, now_ms: u64) -> bool {
        self.try_claim(certified, now_ms) != Claim::Refused
    }

    /// As [`Self::claim`]. If two stages find the same waiting certificate, only one gets [`Claim::New`].
    pub(crate) fn try_claim(&self, certified: &Certified, now_ms: u64) -> Claim {
        self.claim_with(certified, now_ms, |_| false)
    }

    /// As [`Self::try_claim`], for a certificate that replaces others of its batch. It takes over their claims.
    pub(crate) fn take_over(&self, certified: &Certified, now_ms: u64) -> Claim {
        self.claim_with(certified, now_ms, |holder| holder.id.batch == certified.batch.id)
    }

    fn claim_with(&self, certified: &Certified, now_ms: u64, is_replaced: impl Fn(&Holder) -> bool) -> Claim {
        let mut claims = self.0.lock();
        claims.retain(|_, (_, until)| until.saturating_mul(1000) > now_ms);
        let own = Holder::from(certified);
        let until = certified.batch.valid_until();
        let approved = certified.batch.nonces().zip(&certified.verdicts.0);
        let mut claim = Claim::Refused;
        for (nonce, _) in approved.filter(|(_, verdict)| **verdict == Verdict::Approve) {
            match claims.get(&nonce) {
                Some((holder, _)) if *holder == own => claim = Claim::Held,
                Some((holder, _)) if !is_replaced(holder) => {}
                _ => {
                    claims.insert(nonce, (own, until));
                    if claim == Claim::Refused {
                        claim = Claim::New;
                    }
                }
            }
        }
        claim
    }

    /// Releases the claims of a certificate that failed or must wait: others may carry its operations.
    pub fn release(&self, certified: &Certified) {
        let own = Holder::from(certified);
        self.0.lock().retain(|_, (holder, _)| *holder != own);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use super::*;
    use crate::batch::Batch;
    use crate::testing::*;
    use ditto_protocol::bls::Purpose;
    use ditto_protocol::verdict::VerdictVector;

    fn certified(batch: Arc<Batch>, verdicts: &[u8]) -> Certified {
        Certified {
            batch,
            part: 0,
            verdicts: VerdictVector::from_bytes(verdicts).unwrap(),
            signers: vec![0],
            members: 1,
            signature: secret(0).sign(&[0; 32], Purpose::Vote),
        }
    }

    #[test]
    fn an_operation_goes_to_the_chain_once() {
        let claims = Claims::default();
        assert!(claims.claim(&certified(batch(0, 2), &[0, 0]), now_ms()));
        assert!(
            !claims.claim(&certified(batch(1, 2), &[0, 0]), now_ms()),
            "the fallback's batch has the same operations"
        );
        assert!(
            !claims.claim(&certified(batch(1, 2), &[0, 255]), now_ms()),
            "a part of the batch has the same operations"
        );
        assert!(!claims.claim(&certified(batch(1, 2), &[0, 3]), now_ms()), "a rejection is not paid");
        assert!(!claims.claim(&certified(batch(1, 2), &[3, 3]), now_ms()));
        assert!(claims.claim(&certified(batch(1, 3), &[0, 0, 0]), now_ms()), "the batch has one more operation");
        let over = network().valid_until(SLOT) * 1000;
        assert!(claims.claim(&certified(batch(1, 2), &[0, 0]), over), "a claim ends with its batch");
    }

    #[test]
    fn a_certificate_that_gains_a_further_claim_is_not_new() {
        let claims = Claims::default();
        let short = certified(batch(0, 1), &[0]);
        let long = certified(batch(1, 2), &[0, 0]);
        assert_eq!([&short, &long].map(|one| claims.try_claim(one, now_ms())), [Claim::New; 2]);
        claims.release(&short);
        assert_eq!(claims.try_claim(&long, now_ms()), Claim::Held);
        assert_eq!(claims.try_claim(&short, now_ms()), Claim::Refused);
    }

    #[test]
    fn a_replacement_takes_over_the_claim_and_is_new_only_once() {
        let claims = Claims::default();
        let powerless = certified(batch(0, 1), &[0]);
        let replacement = Certified { signature: secret(1).sign(&[0; 32], Purpose::Vote), ..powerless.clone() };
        assert!(claims.claim(&powerless, now_ms()));
        assert_eq!(claims.try_claim(&replacement, now_ms()), Claim::Refused);
        assert_eq!(claims.take_over(&replacement, now_ms()), Claim::New);
        assert!(!claims.claim(&powerless, now_ms()));
        claims.release(&powerless);
        assert_eq!(claims.take_over(&replacement, now_ms()), Claim::Held);

        let of_another_batch = certified(batch(1, 1), &[0]);
        assert_eq!(claims.take_over(&of_another_batch, now_ms()), Claim::Refused);
    }

    #[test]
    fn a_second_operation_on_a_nonce_waits_for_the_first_to_fail() {
        let on_the_nonce = |performer, calls: u8| {
            let mut decided = task(1);
            decided.op.call_data = vec![calls].into();
            let proposed = propose(performer, vec![decided]);
            Arc::new(Batch::new(&domain(), proposed.id(&domain()), proposed, now_ms()))
        };
        let (first, second) = (certified(on_the_nonce(0, 1), &[0]), certified(on_the_nonce(1, 2), &[0]));
        assert_ne!(first.batch.hashes, second.batch.hashes);
        let claims = Claims::default();
        assert!(
            claims.claim(&first, now_ms()) && claims.claim(&first, now_ms()),
            "the same batch may be claimed again"
        );
        assert!(!claims.claim(&second, now_ms()));
        claims.release(&second);
        assert!(!claims.claim(&second, now_ms()), "a batch that holds no claim releases none");
        claims.release(&first);
        assert!(claims.claim(&second, now_ms()) && !claims.claim(&first, now_ms()));
    }
}
