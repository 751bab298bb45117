//! Fingerprints the EVM rules of a node, without knowing the name or date of a fork.
//!
//! The probe runs every instruction and calls every precompile, each with little gas, and returns the hash of what that cost
//! and of whether it succeeded. A fork that changes a price, or brings an instruction or a precompile, gives another hash.

use alloy_core::primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256};
use ditto_protocol::{BASE_ID, Chain};
use revm::bytecode::opcode::{
    ADD, ADDRESS, BLOBBASEFEE, CALL, CALLDATALOAD, CALLER, DUP1, DUP2, DUP6, EQ, GAS, GT, ISZERO, JUMP, JUMPDEST,
    JUMPI, KECCAK256, LT, MSTORE, MUL, OR, POP, PUSH0, PUSH1, PUSH2, PUSH3, PUSH32, RETURN, SHL, SSTORE, STATICCALL,
    STOP, SUB, SWAP1, XOR,
};

use crate::{Account, Code, State};

/// Code offsets: an initial jump, the routine that runs one instruction on a self-call, a table with an entry per
/// instruction, and the loops.
const RUN_ONE: u8 = 10;
const TABLE: u16 = 33;
const LOOPS: u16 = TABLE + 4 * 256;
/// Gas for an instruction: 50,000, more than a new contract costs before Amsterdam.
const FOR_INSTRUCTION: [u8; 3] = [0x00, 0xc3, 0x50];
/// Gas for a precompile: 100,000, more than a pairing with empty input costs.
const FOR_PRECOMPILE: [u8; 3] = [0x01, 0x86, 0xa0];
/// The measured price of a new slot before Amsterdam. Only another price changes the result.
const NEW_SLOT: [u8; 2] = 22_108_u16.to_be_bytes();
/// Precompiles are looked for up to this address, and at 0x100. Base's node may run other accounts between them itself, and calls of
/// those go to the node anyway.
fn last_precompile(chain: u64) -> u8 {
    if Chain::by_id(chain).is_some_and(|chain| chain.mainnet == BASE_ID) { 0x11 } else { 0xff }
}

/// The probe's code for a chain, to be placed at an unused address without a balance. A call of it needs some 7 million gas.
#[must_use]
pub fn probe(chain: u64) -> Bytes {
    let [loops, loops_low] = LOOPS.to_be_bytes();
    let [table, table_low] = TABLE.to_be_bytes();
    let mut code = vec![CALLER, ADDRESS, EQ, PUSH1, RUN_ONE, JUMPI, PUSH2, loops, loops_low, JUMP];
    // The instruction finds the second word of the call data 17 times on the stack.
    code.extend([JUMPDEST, PUSH1, 0x20, CALLDATALOAD]);
    code.extend([DUP1; 16]);
    code.extend([PUSH0, CALLDATALOAD, JUMP]);
    for instruction in 0..=u8::MAX {
        // A PUSH would take the following bytes as its data, and this engine does not know the blob base fee.
        let is_left_out = matches!(instruction, PUSH1..=PUSH32 | BLOBBASEFEE);
        // A later fork's instruction may have data, too.
        code.extend([JUMPDEST, if is_left_out { JUMPDEST } else { instruction }, STOP, STOP]);
    }

    // The remaining gas reveals the transaction's intrinsic cost.
    code.extend([JUMPDEST, GAS, PUSH1, 0x40, MSTORE, PUSH0]);
    let loop_start = next_offset(&code);
    code.extend([JUMPDEST, DUP1, PUSH1, 2, SHL, PUSH2, table, table_low, ADD, PUSH0, MSTORE]);
    // The word is 1, but 0 for CALL: sending something costs more if the receiver does not exist.
    code.extend([DUP1, PUSH1, CALL, XOR, ISZERO, ISZERO, PUSH1, 0x20, MSTORE]);
    code.extend([GAS, PUSH0, PUSH0, PUSH1, 0x40, PUSH0, PUSH0, ADDRESS, PUSH3]);
    code.extend(FOR_INSTRUCTION);
    code.push(CALL);
    code.extend(COST);
    code.extend(RECORD_COST);
    code.extend([DUP1, PUSH2, 1, 0, GT, PUSH2, loop_start[0], loop_start[1], JUMPI]);

    let loop_start = next_offset(&code);
    let last = last_precompile(chain);
    let [end, end_low] = (257 + u16::from(last)).to_be_bytes();
    // The address after the last one is 0x100.
    code.extend([JUMPDEST, PUSH1, 255, DUP2, SUB, DUP1, PUSH1, last, LT, PUSH1, 255 - last, MUL, ADD]);
    code.extend([GAS, PUSH0, PUSH0, PUSH0, PUSH0, DUP6, PUSH3]);
    code.extend(FOR_PRECOMPILE);
    code.push(STATICCALL);
    code.extend(COST);
    code.extend([SWAP1, POP]);
    code.extend(RECORD_COST);
    code.extend([DUP1, PUSH2, end, end_low, GT, PUSH2, loop_start[0], loop_start[1], JUMPI]);

    code.extend([PUSH1, 5, SHL, PUSH1, 0x20, ADD, PUSH1, 0x40, KECCAK256]);
    // Since Amsterdam, a new slot costs more than an instruction gets above.
    code.extend([GAS, PUSH1, 1, PUSH1, 2, SSTORE, GAS, SWAP1, SUB, PUSH2, NEW_SLOT[0], NEW_SLOT[1], XOR, XOR]);
    code.extend([PUSH0, MSTORE, PUSH1, 0x20, PUSH0, RETURN]);
    code.into()
}

/// Replaces the gas before a call and its success flag on the stack with `cost << 1 | success`.
const COST: [u8; 8] = [SWAP1, GAS, SWAP1, SUB, PUSH1, 1, SHL, OR];
/// Writes the cost to this round's memory offset, and increments the round.
const RECORD_COST: [u8; 11] = [DUP2, PUSH1, 5, SHL, PUSH1, 0x60, ADD, MSTORE, PUSH1, 1, ADD];

/// The offset of the next instruction.
fn next_offset(code: &[u8]) -> [u8; 2] {
    u16::try_from(code.len()).unwrap_or(u16::MAX).to_be_bytes()
}

/// An empty state. The probe's result does not depend on a chain's state.
#[derive(Clone, Copy, Debug)]
pub struct EmptyState;

impl State for EmptyState {
    fn account(&self, _: Address) -> Option<Account> {
        Some(Account::default())
    }

    fn code(&self, hash: B256) -> Option<Code> {
        (hash == KECCAK256_EMPTY).then(|| Code::new(Bytes::new()))
    }

    fn slot(&self, _: Address, _: U256) -> Option<U256> {
        Some(U256::ZERO)
    }

    fn block_hash(&self, _: u64) -> Option<B256> {
        Some(B256::ZERO)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use alloy_core::primitives::{address, hex};

    use super::*;
    use crate::{Block, Call, Fork, Limits, Outcome, Override, Rules};

    const AT: Address = address!("d177000000000000000000000000000000000005");

    fn run(chain: u64, rules: Rules) -> Bytes {
        let changed = Override { code: Some(Code::new(probe(chain))), ..Override::default() };
        let gas = if rules.has_state_gas() { 1 << 24 } else { 30_000_000 };
        let call = Call { to: Some(AT), gas: Some(gas), overrides: BTreeMap::from([(AT, changed)]), ..Call::default() };
        match crate::call(&call, &Block::default(), rules, &EmptyState, &Limits::default()) {
            Outcome::Returned(hash) if hash.len() == 32 => hash,
            outcome => panic!("{outcome:?}"),
        }
    }

    #[test]
    fn each_fork_has_its_own_result() {
        let [prague, osaka] = [Fork::Prague, Fork::Osaka].map(|fork| run(1, Rules::anvil(1, fork)));
        // EthereumJS 10.1 returns the same for both, so they do not depend on the client.
        assert_eq!(prague, Bytes::from(hex!("8b439c03190e8a0dafaa2734d88cd86bfb9ce6309fa0b38c0acc6cc28eef3a87")));
        assert_eq!(osaka, Bytes::from(hex!("b067eb2bb892f2b5ce328f56149f003961096c6d5de76d90f5e747f433cd5391")));
        // EthereumJS 10.1.3 differs only in CREATE and CREATE2 without funds, where geth and revm charge no state gas.
        let amsterdam = hex!("e6bbe6abb262b8348e07012519db2bebfef68bb84069b534716296321c418436");
        assert_eq!(run(1, Rules::ethereum(revm::primitives::hardfork::SpecId::AMSTERDAM)), Bytes::from(amsterdam));
        let now = |chain| Rules::of(chain, &Block { timestamp: 1_800_000_000, ..Block::default() }).unwrap();
        assert_eq!(run(1, now(1)), osaka, "the result depends on the rules alone");
        assert_eq!(run(8_453, now(8_453)), run(8_453, Rules::anvil(1, Fork::Osaka)));
    }
}
