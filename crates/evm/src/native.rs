//! Precompiles and other code that nodes run natively.
//!
//! Base is an OP chain, but calls need no EVM of its own. They pay no L1 fee, L1's attributes and Base's clock are
//! storage of plain contracts, and its rules are Osaka's. Two things differ. Some precompiles take only short inputs, and
//! since Beryl some accounts are run by the node: B20 tokens, their factory and registries. Calls that reach either go to
//! the node: <https://docs.base.org/specifications/b20/architecture>.

use std::sync::OnceLock;

use alloy_core::primitives::Address;
use revm::precompile::{Precompile, PrecompileError, PrecompileFn, PrecompileResult, PrecompileSpecId, Precompiles};

use crate::Rules;
use crate::rules::NodeKind;

/// Base's precompiles with a limit on their input: the pairings and the multi-scalar multiplications. The limits are Jovian's.
const BOUNDED: [(u8, PrecompileFn); 4] = [
    (0x08, bounded::<0x08, 81_984>),
    (0x0c, bounded::<0x0c, 288_960>),
    (0x0e, bounded::<0x0e, 278_784>),
    (0x0f, bounded::<0x0f, 156_672>),
];

impl Rules {
    /// The precompiles, by address.
    pub(crate) fn precompiles(self) -> &'static Precompiles {
        static BASE: OnceLock<Precompiles> = OnceLock::new();
        match self.nodes {
            NodeKind::Ethereum | NodeKind::Anvil => Precompiles::new(PrecompileSpecId::from_spec_id(self.spec())),
            NodeKind::Base => BASE.get_or_init(|| {
                let mut all = Precompiles::osaka().clone();
                all.extend(BOUNDED.into_iter().filter_map(|(address, run)| {
                    let address = Address::with_last_byte(address);
                    Some(Precompile::new(Precompiles::osaka().get(&address)?.id().clone(), address, run))
                }));
                all
            }),
        }
    }

    /// Whether the node itself runs the account at this address.
    pub(crate) fn is_native(self, address: &Address) -> bool {
        if self.nodes != NodeKind::Base {
            return false;
        }
        let is_token = address[0] == 0xb2 && address[1..10] == [0; 9];
        // The chain's own addresses are a prefix, zeros and a number. At 0x4200… are contracts, and at 0xd177… is nothing: there
        // operators put code for a single call.
        let is_reserved = address[2..18] == [0; 16]
            && ![[0x42, 0], [0xd1, 0x77]].contains(&[address[0], address[1]])
            && !address.is_zero();
        is_token || (is_reserved && !self.precompiles().contains(address))
    }
}

/// Runs Ethereum's precompile at this address, unless the input is too long for Base.
fn bounded<const ADDRESS: u8, const MAX_INPUT: usize>(input: &[u8], gas: u64, reservoir: u64) -> PrecompileResult {
    match Precompiles::osaka().get(&Address::with_last_byte(ADDRESS)) {
        Some(precompile) if input.len() <= MAX_INPUT => precompile.execute(input, gas, reservoir),
        _ => Err(PrecompileError::Fatal("only the node knows the result".into())),
    }
}

#[cfg(test)]
mod tests {
    use alloy_core::primitives::{U256, address, hex};

    use super::*;
    use crate::{Block, Fork};

    #[test]
    fn base_runs_some_accounts_itself() {
        let base = Rules::of(8453, &Block { timestamp: u64::MAX, ..Block::default() }).unwrap();
        for native in [
            address!("b20f000000000000000000000000000000000000"),
            address!("b200000000000000000001d0f1e2d3c4b5a69788"),
            address!("8453000000000000000000000000000000000002"),
            address!("813000000000000000000000000000000000aa02"),
        ] {
            assert!(base.is_native(&native), "{native}");
            assert!(!Rules::anvil(31_337, Fork::Osaka).is_native(&native));
        }
        for plain in [
            Address::ZERO,
            address!("0000000000000000000000000000000000000100"),
            address!("4200000000000000000000000000000000000006"),
            address!("d177000000000000000000000000000000000001"),
            address!("833589fcd6edb6e08f4c7c32d4f71b54bda02913"),
        ] {
            assert!(!base.is_native(&plain), "{plain}");
        }
    }

    /// It runs on `blst`, without the setup that other libraries load for it.
    #[test]
    fn a_proof_of_a_blob_is_verified() {
        let rules = Rules::anvil(31_337, Fork::Prague);
        let verify = rules.precompiles().get(&Address::with_last_byte(0x0a)).unwrap();
        // A blob of zeros is 0 at 7. Its commitment and proof are the point at infinity.
        let versioned_hash = hex!("010657f37554c781402a22917dee2f75def7ab966d7b770905398eba3c444014");
        let infinity = [&[0xc0][..], &[0; 47]].concat();
        let verify_value = |value: u64| {
            let words = [U256::from(7), U256::from(value)].map(|word| word.to_be_bytes::<32>()).concat();
            let input = [&versioned_hash[..], &words, &infinity, &infinity].concat();
            verify.execute(&input, 50_000, 0).unwrap()
        };
        // The numbers that EIP-4844 returns for a valid proof.
        let field = hex!("73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001");
        let valid = [&U256::from(4_096).to_be_bytes::<32>()[..], &field].concat();
        assert_eq!((verify_value(0).bytes.as_ref(), verify_value(0).gas_used), (valid.as_slice(), 50_000));
        assert!(verify_value(1).halt_reason().is_some());
    }

    #[test]
    fn base_limits_the_input_of_a_pairing() {
        let base = Rules::of(8453, &Block { timestamp: u64::MAX, ..Block::default() }).unwrap();
        let pairing = base.precompiles().get(&Address::with_last_byte(0x0f)).unwrap();
        assert!(pairing.execute(&vec![0; 384], 1_000_000, 0).is_ok());
        assert!(pairing.execute(&vec![0; 156_672 + 384], u64::MAX, 0).is_err());
    }
}
