//! Finds the words of the bitmap that can be in use, from the storage of `contracts/src/SpentOccurrences.sol`.
//!
//! The module appends a number to its span's list if it is at least [`GAP`] above the last listed one. So every spent
//! number is close to a listed one. No function returns the lists.

use std::ops::Range;

use alloy::primitives::{Address, B256, U256, b256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::{Request, RpcError, at};

use super::Bitmap;
use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::{residence, wallet};

/// The code hashes of the modules with this layout: those of 0.3 and 0.4, and the current one. See [`compiled_hash`].
const MODULES: [B256; 3] = [
    b256!("35d5f0901c5ad8e996e5cb1daf66673282b2089b5c0d9de2efc809c44cab64b3"),
    b256!("9fef3e0964c4112158f0c707fa000ec558543bbb564d5f1d314af5556cf0f55e"),
    b256!("de7fb9da8933a453f8ec3f0d662ab267d910417dc02c756c29bbc80edbc91731"),
];
/// The storage slots of `_spent.heads` and `_spent.pages`.
const HEADS: u64 = 6;
const PAGES: u64 = 7;
/// The contract's constants of the same names.
const BITS: usize = 23;
const PAGE: usize = 10;
const GAP: u64 = 64;
/// The bitmap's words in one span.
const SPAN_WORDS: u64 = 1 << (BITS - 8);
/// More pages would take more requests than the span's whole bitmap.
const MAX_PAGES: usize = 16;
/// With `overlap`, a retry can execute after a later occurrence. This covers 1,024 slots; retries end within minutes.
const EARLIER_WORDS: u64 = 4;

impl Bitmap<'_> {
    /// The parts of a range of words that can have bits, in order.
    pub(super) async fn listed_words(self, words: Range<u64>) -> Result<Vec<Range<u64>>, ReadError> {
        let modules = residence::modules(self.network).await?;
        let layout = cache::once(self.network, Key::HasLists, Box::pin(check_layout(self.network, &modules)));
        let mut reads = Vec::new();
        for &module in &modules {
            for span in words.start / SPAN_WORDS..words.end.div_ceil(SPAN_WORDS) {
                reads.push(self.span_words(module, span * SPAN_WORDS));
            }
        }
        let (layout, spans) = futures::join!(layout, futures::future::join_all(reads));
        layout?;
        let spans: Result<Vec<_>, ReadError> = spans.into_iter().collect();
        Ok(merged(spans?.concat(), &words))
    }

    /// The words around the entries of the span that begins with word `start`.
    async fn span_words(self, module: Address, start: u64) -> Result<Vec<Range<u64>>, ReadError> {
        let span = self.region.word(self.workflow, start) >> (BITS - 8);
        // A dense list needs no other page, so this saves it a round trip. A page that is not written has no entries.
        let (head, first_page) =
            futures::try_join!(self.stored(module, HEADS, vec![span]), self.stored(module, PAGES, vec![span << BITS]))?;
        let head = *head.first().ok_or(ReadError::UnknownLayout)?;
        let pages = length(head).saturating_sub(1) / PAGE;
        let is_dense = pages > MAX_PAGES;
        let keys = (1..if is_dense { 1 } else { pages }).map(|index| (span << BITS) | U256::from(index)).collect();
        let stored = self.stored(module, PAGES, keys).await?;
        let listed = Vec::from_iter(first_page.into_iter().chain(stored).chain([head]).flat_map(entries));
        let around =
            |first: u64, last: u64| start + (first >> 8).saturating_sub(EARLIER_WORDS)..start + ((last + GAP) >> 8) + 1;
        if is_dense {
            let (first, last) = listed.iter().min().zip(listed.iter().max()).ok_or(ReadError::UnknownLayout)?;
            return Ok(vec![around(*first, *last)]);
        }
        Ok(listed.into_iter().map(|entry| around(entry, entry)).collect())
    }

    /// The account's values in one of the module's mappings.
    async fn stored(self, module: Address, mapping: u64, keys: Vec<U256>) -> Result<Vec<U256>, RpcError> {
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        let request = |key: U256| {
            let slot = keccak256((self.account, keccak256((key, mapping).abi_encode())).abi_encode());
            Request::storage(module, slot.into(), at(self.network.block.hash))
        };
        self.network.rpc.ask_for_all(keys.into_iter().map(request).collect()).await
    }
}

async fn check_layout(network: &Network, modules: &[Address]) -> Result<(), ReadError> {
    for module in modules {
        let code = wallet::code(&network.rpc, *module, network.block.hash).await?;
        if !MODULES.contains(&compiled_hash(*module, code.to_vec())) {
            return Err(ReadError::UnknownLayout);
        }
    }
    Ok(())
}

/// The hash of a module's code without the address of its `DailyBudgets`, which its constructor has created and filled in.
fn compiled_hash(module: Address, mut code: Vec<u8>) -> B256 {
    let budgets = module.create(1);
    while let Some(at) = code.windows(Address::len_bytes()).position(|window| window == budgets.as_slice()) {
        code[at..at + Address::len_bytes()].fill(0);
    }
    keccak256(code)
}

/// The length of the list when the page was written.
fn length(page: U256) -> usize {
    (page >> (PAGE * BITS)).saturating_to()
}

fn entries(page: U256) -> impl Iterator<Item = u64> {
    (0..length(page).min(PAGE)).map(move |index| (page >> (index * BITS)).wrapping_to::<u64>() % (1 << BITS))
}

/// The union of the ranges within `bounds`.
fn merged(mut ranges: Vec<Range<u64>>, bounds: &Range<u64>) -> Vec<Range<u64>> {
    ranges.sort_unstable_by_key(|range| range.start);
    let bounded = ranges.into_iter().map(|range| range.start.max(bounds.start)..range.end.min(bounds.end));
    let mut union: Vec<Range<u64>> = Vec::new();
    for range in bounded.filter(|range| !range.is_empty()) {
        match union.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => union.push(range),
        }
    }
    union
}

#[cfg(test)]
mod tests {
    use ditto_chain::bindings::validator_module::DittoValidatorModule::DEPLOYED_BYTECODE;

    use super::*;

    #[test]
    fn the_current_module_is_recognised() {
        assert!(MODULES.contains(&keccak256(&DEPLOYED_BYTECODE)), "check its storage layout, and add its hash");
    }

    #[test]
    fn only_the_address_of_the_modules_own_budgets_is_left_out() {
        let module = Address::repeat_byte(7);
        let code = |address: Address| [&[0x7f][..], address.into_word().as_slice(), &[0x16]].concat().repeat(2);
        assert_eq!(compiled_hash(module, code(module.create(1))), keccak256(code(Address::ZERO)));
        assert_eq!(compiled_hash(module, code(module.create(2))), keccak256(code(module.create(2))));
    }

    #[test]
    fn ranges_are_joined_and_bounded() {
        assert_eq!(merged(vec![20..40, 0..9, 3..5, 9..11, 50..60], &(2..30)), [2..11, 20..30]);
    }
}
