//! Reports a call's inputs other than code and storage to its [`State`](crate::State).

use alloy_core::primitives::Address;
use revm::bytecode::opcode;
use revm::handler::MainnetContext;
use revm::interpreter::instructions::{block_info, host};
use revm::interpreter::interpreter::EthInterpreter;
use revm::interpreter::{Instruction, InstructionContext, InstructionExecResult, InstructionTable};

use crate::view::View;

pub(crate) type OpcodeContext<'now, 'call> = InstructionContext<'now, MainnetContext<View<'call>>, EthInterpreter>;

/// Wraps the instructions that read such inputs. Their gas stays the same.
pub(crate) fn report(table: &mut InstructionTable<EthInterpreter, MainnetContext<View<'_>>>) {
    let mut wrap = |opcode: u8, instruction| table[usize::from(opcode)] = instruction;
    wrap(opcode::BALANCE, Instruction::new(balance));
    wrap(opcode::SELFBALANCE, Instruction::new(own_balance));
    wrap(opcode::BLOCKHASH, Instruction::new(|context| host::blockhash(volatile(context))));
    wrap(opcode::COINBASE, Instruction::new(|context| block_info::coinbase(volatile(context))));
    wrap(opcode::TIMESTAMP, Instruction::new(|context| block_info::timestamp(volatile(context))));
    wrap(opcode::NUMBER, Instruction::new(|context| block_info::block_number(volatile(context))));
    wrap(opcode::DIFFICULTY, Instruction::new(|context| block_info::difficulty(volatile(context))));
    wrap(opcode::GASLIMIT, Instruction::new(|context| block_info::gaslimit(volatile(context))));
    wrap(opcode::BASEFEE, Instruction::new(|context| block_info::basefee(volatile(context))));
    wrap(opcode::SELFDESTRUCT, Instruction::new(|context| host::selfdestruct(volatile(context))));
}

fn volatile<'now, 'call>(context: OpcodeContext<'now, 'call>) -> OpcodeContext<'now, 'call> {
    context.host.journaled_state.database.state.read_volatile();
    context
}

fn balance(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    let address = Address::from_word(context.interpreter.stack.peek(0)?.into());
    context.host.journaled_state.database.state.read_balance(address);
    host::balance(context)
}

fn own_balance(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    context.host.journaled_state.database.state.read_balance(context.interpreter.input.target_address);
    host::selfbalance(context)
}
