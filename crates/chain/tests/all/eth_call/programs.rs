//! Random programs that do something: their operands are mostly small numbers, and their calls reach contracts.

use alloy::primitives::U256;
use proptest::prelude::*;

/// The last bytes of the addresses with random programs.
pub const CONTRACTS: [u8; 3] = [0xa1, 0xa2, 0xa3];

#[derive(Clone, Debug)]
pub enum Step {
    Push(U256),
    Do(u8),
    /// CALL, CALLCODE, DELEGATECALL or STATICCALL of an address, with this much input and output.
    Call(u8, u8, u8),
    /// Writes to a slot.
    Store(u8, u8),
    /// Jumps over an invalid instruction.
    Jump,
    /// CREATE or CREATE2 with the first bytes of memory.
    Create(u8, u8),
}

fn operand() -> impl Strategy<Value = U256> {
    let contracts = proptest::sample::select(CONTRACTS.to_vec());
    prop_oneof![
        8 => (0_u64..70).prop_map(U256::from),
        3 => contracts.prop_map(U256::from),
        2 => any::<u16>().prop_map(U256::from),
        1 => any::<[u64; 4]>().prop_map(U256::from_limbs),
        1 => Just(U256::MAX),
    ]
}

/// Every instruction that goes on to the next one, except those that steps have operands for, and BLOBBASEFEE, which
/// only nodes know. Of the jumps only JUMPDEST.
fn instruction() -> impl Strategy<Value = u8> {
    let all = (0x01..=0x0b).chain(0x10..=0x1e).chain([0x20]).chain(0x30..=0x49).chain(0x50..=0x55).chain(0x58..=0x5f);
    let all: Vec<u8> = all.chain(0x80..=0x9f).chain(0xa0..=0xa4).collect();
    proptest::sample::select(all)
}

fn step() -> impl Strategy<Value = Step> {
    // Contracts, precompiles, and an account without code.
    let callee = prop_oneof![3 => proptest::sample::select(CONTRACTS.to_vec()), 2 => 0_u8..0x13, 1 => Just(0xee)];
    let call = proptest::sample::select(vec![0xf1, 0xf2, 0xf4, 0xfa]);
    prop_oneof![
        10 => operand().prop_map(Step::Push),
        20 => instruction().prop_map(Step::Do),
        4 => (call, callee, 0_u8..200).prop_map(|(kind, to, size)| Step::Call(kind, to, size)),
        3 => (0_u8..4, 0_u8..3).prop_map(|(slot, word)| Step::Store(slot, word)),
        1 => Just(Step::Jump),
        1 => (proptest::sample::select(vec![0xf0, 0xf5]), 0_u8..64).prop_map(|(kind, size)| Step::Create(kind, size)),
        // REVERT, INVALID, SELFDESTRUCT
        1 => proptest::sample::select(vec![0xfd, 0xfe, 0xff]).prop_map(Step::Do),
    ]
}

pub fn program() -> impl Strategy<Value = Vec<u8>> {
    proptest::collection::vec(step(), 0..40).prop_map(|steps| {
        // Something to work with.
        let mut code: Vec<u8> = (1..=10).flat_map(|number| [0x60, number]).collect();
        for step in steps {
            match step {
                Step::Push(number) => push(&mut code, number),
                Step::Do(instruction) => code.push(instruction),
                Step::Call(kind, to, size) => {
                    // Output and input: size, offset.
                    code.extend([0x60, size, 0x5f, 0x60, size, 0x5f]);
                    if matches!(kind, 0xf1 | 0xf2) {
                        code.push(0x5f);
                    }
                    // PUSH1 to, PUSH3 100,000 gas.
                    code.extend([0x60, to, 0x62, 0x01, 0x86, 0xa0, kind]);
                }
                Step::Store(slot, word) => code.extend([0x60, word, 0x60, slot, 0x55]),
                // PC, PUSH1 6, ADD, JUMP, INVALID, JUMPDEST
                Step::Jump => code.extend([0x58, 0x60, 0x06, 0x01, 0x56, 0xfe, 0x5b]),
                Step::Create(kind, size) => {
                    if kind == 0xf5 {
                        code.push(0x5f);
                    }
                    code.extend([0x60, size, 0x5f, 0x5f, kind]);
                }
            }
        }
        // Returns the gas that is left, the word on top, the size of the last returned data, and the memory behind them.
        code.extend([0x5a, 0x5f, 0x52, 0x60, 0x20, 0x52, 0x3d, 0x60, 0x40, 0x52, 0x61, 0x01, 0x00, 0x5f, 0xf3]);
        code
    })
}

fn push(code: &mut Vec<u8>, number: U256) {
    let bytes = number.to_be_bytes_trimmed_vec();
    code.push(0x5f + bytes.len() as u8);
    code.extend(bytes);
}
