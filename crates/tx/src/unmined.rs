//! An account's transactions that may be in bundles, and the choice between a bundle and the public pool.

use alloy::primitives::{B256, Bytes};

use crate::submission::Signed;

/// The last transaction of a call.
pub(crate) struct Unmined {
    /// The hash of its input, which stays the same when it is signed again.
    pub call: B256,
    pub nonce: u64,
    pub signed: Signed,
    /// The first block for which the call was sent, and the last.
    pub first: u64,
    pub block: u64,
    pub is_public: bool,
}

/// Records a transaction, and returns the bundle for its block. `None` if the transaction is public.
pub(crate) fn add(
    unmined: &mut Vec<Unmined>,
    mut own: Unmined,
    mined: u64,
    public_after: Option<u64>,
) -> Option<Vec<Bytes>> {
    let nonce = own.nonce;
    let block = own.block;
    // A private call that was not sent for the last two blocks is forgotten, so its count of blocks starts again. One
    // block would be too few, because the next may arrive while the call is simulated.
    unmined.retain(|tx| tx.nonce >= mined && (tx.is_public || tx.block.saturating_add(2) >= block));
    let earlier = unmined.iter().find(|tx| tx.call == own.call);
    own.first = earlier.map_or(block, |tx| tx.first);
    own.is_public |= earlier.is_some_and(|tx| tx.is_public)
        || (public_after.is_some_and(|blocks| block.saturating_sub(own.first) >= blocks) && is_next(unmined, &own));
    let is_replaced = |tx: &Unmined| tx.nonce == nonce && (tx.is_public || tx.block == block);
    unmined.retain(|tx| !is_replaced(tx) && (tx.is_public || tx.call != own.call));
    let is_public = own.is_public;
    unmined.push(own);
    unmined.sort_by_key(|tx| tx.nonce);
    if is_public {
        return None;
    }
    let bundle = unmined.iter().filter(|tx| tx.block == block || (tx.is_public && tx.nonce < nonce));
    Some(bundle.map(|tx| tx.signed.raw.clone()).collect())
}

/// Makes a recorded transaction public, if it could then be mined. Returns whether it is public.
pub(crate) fn reveal(unmined: &mut [Unmined], hash: B256) -> bool {
    let Some(index) = unmined.iter().position(|tx| tx.signed.hash == hash) else { return false };
    unmined[index].is_public |= is_next(unmined, &unmined[index]);
    unmined[index].is_public
}

/// Whether no private transaction precedes it. Behind one, a public transaction would be revealed, but not mined.
fn is_next(unmined: &[Unmined], own: &Unmined) -> bool {
    !unmined.iter().any(|tx| !tx.is_public && tx.block == own.block && tx.nonce < own.nonce)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends a call with a nonce for a block. Returns the bundle's calls.
    fn send(unmined: &mut Vec<Unmined>, (call, nonce, block): (u8, u64, u64), after: Option<u64>) -> Option<Vec<u8>> {
        let signed = Signed {
            hash: B256::repeat_byte(call),
            raw: vec![call].into(),
            max_fee: 1,
            priority_fee: 1,
            at_ms: 0,
            cancels: false,
        };
        let own = Unmined { call: B256::repeat_byte(call), nonce, signed, first: block, block, is_public: false };
        add(unmined, own, 5, after).map(|bundle| bundle.iter().map(|raw| raw[0]).collect())
    }

    #[test]
    fn a_bundle_has_the_transactions_of_its_block_in_order() {
        let unmined = &mut Vec::new();
        assert_eq!(send(unmined, (2, 6, 10), None), Some(vec![2]));
        assert_eq!(send(unmined, (1, 5, 10), None), Some(vec![1, 2]));
        assert_eq!(send(unmined, (3, 6, 10), None), Some(vec![1, 3]), "a replacement");
        assert_eq!(send(unmined, (3, 5, 11), None), Some(vec![3]), "the first call has expired");
        for block in 12..1_000 {
            send(unmined, (block as u8, 5, block), None);
        }
        assert_eq!(unmined.len(), 3);
    }

    #[test]
    fn only_a_call_that_was_left_out_often_enough_becomes_public() {
        let (unmined, after) = (&mut Vec::new(), Some(2));
        assert_eq!(send(unmined, (9, 5, 1), after), Some(vec![9]));
        assert_eq!(send(unmined, (9, 5, 10), after), Some(vec![9]), "the earlier bundle is forgotten");
        assert_eq!(send(unmined, (9, 5, 11), after), Some(vec![9]));
        assert_eq!(send(unmined, (9, 5, 12), after), None);
        assert_eq!(send(unmined, (1, 6, 12), after), Some(vec![9, 1]));
        assert_eq!(send(unmined, (1, 6, 13), after), Some(vec![9, 1]), "it still needs the public one");
        assert_eq!(send(unmined, (9, 5, 13), after), None, "its replacement is public too");
        assert_eq!(send(unmined, (7, 5, 14), after), Some(vec![7]), "a new call that takes its nonce is not");
        assert_eq!(send(unmined, (1, 6, 14), after), Some(vec![7, 1]), "it would wait for a private one");
    }

    #[test]
    fn transactions_are_revealed_in_nonce_order() {
        let unmined = &mut Vec::new();
        send(unmined, (1, 5, 10), Some(2));
        send(unmined, (2, 6, 10), Some(2));
        assert_eq!([2, 1, 2, 3].map(|call| reveal(unmined, B256::repeat_byte(call))), [false, true, true, false]);
        assert_eq!(send(unmined, (2, 6, 10), Some(2)), None);
    }
}
