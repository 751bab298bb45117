//! Runs a call on `revm`, as nodes run an `eth_call`.

use std::cell::Cell;
use std::marker::PhantomData;

use alloy_core::primitives::{TxKind, U256};
use revm::bytecode::opcode;
use revm::context::result::{EVMError, ExecutionResult, HaltReason};
use revm::context::{BlockEnv, Context, ContextError, Evm, FrameStack, JournalTr, TxEnv};
use revm::handler::instructions::EthInstructions;
use revm::handler::{EthFrame, EthPrecompiles, EvmTr, FrameResult, Handler, ItemOrResult, MainnetContext, MainnetEvm};
use revm::interpreter::instructions::{block_info, system};
use revm::interpreter::interpreter_action::FrameInit;
use revm::interpreter::interpreter_types::Jumps;
use revm::interpreter::{CreateScheme, FrameInput, Instruction, InstructionExecResult, InstructionResult};
use revm::primitives::eip7825::TX_GAS_LIMIT_CAP;

use crate::inputs::{self, OpcodeContext};
use crate::trace::Trace;
use crate::view::{UNKNOWN_NONCE, View};
use crate::{Block, Call, Elsewhere, GasProfile, Limits, Outcome, Rules, State, StateKey, Step};

type Machine<'call> = MainnetEvm<MainnetContext<View<'call>>>;

/// The price of the instruction GAS, in all forks.
const GAS_OPCODE_COST: u16 = 2;
/// The price of KECCAK256, before its words are counted.
const KECCAK_BASE_COST: u16 = 30;
/// Most frames that a thread keeps. Each has a stack of 32 KiB, and few calls nest deeper.
const KEPT_FRAMES: usize = 16;

thread_local! {
    /// The frames of this thread's last call: making them takes longer than a short call.
    static FRAMES: Cell<Option<FrameStack<EthFrame>>> = const { Cell::new(None) };
}

/// Runs a call on a block's state. It blocks for as long as the call's gas lasts: at worst some tenths of a second.
#[must_use]
pub fn call(call: &Call, block: &Block, rules: Rules, state: &dyn State, limits: &Limits) -> Outcome {
    call_with_gas_profile(call, block, rules, state, limits).0
}

/// Like [`call`], and also returns how the call depended on its gas.
#[must_use]
pub fn call_with_gas_profile(
    call: &Call,
    block: &Block,
    rules: Rules,
    state: &dyn State,
    limits: &Limits,
) -> (Outcome, GasProfile) {
    let mut gas_profile = GasProfile::default();
    let outcome = run(call, block, rules, state, limits, &mut gas_profile, None).unwrap_or_else(Outcome::Elsewhere);
    (outcome, gas_profile)
}

/// Runs a call and records its steps in the order in which they begin. If state is missing, the steps are based on
/// guessed values.
#[must_use]
pub fn trace(call: &Call, block: &Block, rules: Rules, state: &dyn State, limits: &Limits) -> (Outcome, Vec<Step>) {
    let mut trace = Trace::default();
    let outcome = run(call, block, rules, state, limits, &mut GasProfile::default(), Some(&mut trace));
    (outcome.unwrap_or_else(Outcome::Elsewhere), trace.steps)
}

fn run(
    call: &Call,
    block: &Block,
    rules: Rules,
    state: &dyn State,
    limits: &Limits,
    gas_profile: &mut GasProfile,
    trace: Option<&mut Trace>,
) -> Result<Outcome, Elsewhere> {
    // Nodes differ in their default gas limit, so callers cannot rely on a particular one.
    let gas = call.gas.unwrap_or_else(|| rules.usual_gas(block).min(limits.gas));
    if gas > limits.gas {
        return Err(Elsewhere::TooLarge);
    }
    // geth 1.17.12 and reth let a call use the gas beyond the cap, but other clients may reserve it for new state. All
    // agree on a call that fits into the cap and does not depend on its gas.
    let is_capped = rules.has_state_gas() && gas > TX_GAS_LIMIT_CAP;
    let gas = if is_capped { TX_GAS_LIMIT_CAP } else { gas };
    gas_profile.has_state_gas = rules.has_state_gas();
    let precompiles = rules.precompiles();
    // geth runs the code that replaces a precompile, reth the precompile.
    if call.overrides.keys().any(|address| precompiles.contains(address)) {
        return Err(Elsewhere::Request);
    }
    let view = View { call, block, rules, state, code_owners: Vec::new(), missing: Vec::new(), read_gas: false };
    let mut context: MainnetContext<View<'_>> = Context::new(view, rules.spec());
    context.modify_cfg(|cfg| {
        cfg.chain_id = rules.chain;
        cfg.memory_limit = limits.memory;
        // Nodes run calls that could not be transactions: from contracts, without fees, and with more gas than EIP-7825
        // allows.
        cfg.tx_gas_limit_cap = Some(u64::MAX);
        cfg.disable_nonce_check = true;
        cfg.disable_eip3607 = true;
        cfg.disable_block_gas_limit = true;
        cfg.disable_base_fee = true;
    });
    context.block = BlockEnv {
        number: U256::from(block.number),
        beneficiary: block.beneficiary,
        timestamp: U256::from(block.timestamp),
        gas_limit: block.gas_limit,
        basefee: rules.base_fee(block),
        prevrandao: Some(block.prev_randao),
        ..BlockEnv::default()
    };
    context.tx = TxEnv {
        caller: call.from,
        gas_limit: gas,
        gas_price: 0,
        kind: call.to.map_or(TxKind::Create, TxKind::Call),
        value: call.value,
        data: call.data.clone(),
        chain_id: Some(rules.chain),
        ..TxEnv::default()
    };
    let mut machine: Machine<'_> = Evm {
        ctx: context,
        inspector: (),
        instruction: EthInstructions::new_mainnet_with_spec(rules.spec()),
        precompiles: EthPrecompiles { precompiles, spec: rules.spec() },
        frame_stack: FRAMES.take().unwrap_or_default(),
    };
    // BLOBBASEFEE follows a schedule that changes without a fork, and Base's nodes have their own.
    machine.instruction.insert_instruction(opcode::BLOBBASEFEE, Instruction::new(leave_to_node), 0);
    machine.instruction.instruction_table_mut()[usize::from(opcode::SLOTNUM)] = Instruction::new(slot_number);
    machine.instruction.insert_instruction(opcode::GAS, Instruction::new(gas_left), GAS_OPCODE_COST);
    machine.instruction.insert_instruction(opcode::KECCAK256, Instruction::new(keccak), KECCAK_BASE_COST);
    inputs::report(machine.instruction.instruction_table_mut());
    let result = CallHandler { trace, gas_profile, depth: 0, view: PhantomData }.run(&mut machine);
    gas_profile.spent = result.as_ref().map_or(gas, |result| result.gas().total_gas_spent());
    if gas_profile.deepest < KEPT_FRAMES {
        FRAMES.set(Some(machine.frame_stack));
    }
    let state_keys = std::mem::take(&mut machine.ctx.journaled_state.db_mut().missing);
    let outcome = match into_outcome(result, limits) {
        Ok(_) if is_capped && gas_profile.depends_on_gas() => Err(Elsewhere::Request),
        outcome => outcome,
    };
    if state_keys.is_empty() {
        return outcome;
    }
    // An account that has code is not empty, and no block's hash is.
    let may_be_empty = state_keys.iter().all(|key| matches!(key, StateKey::Account(_) | StateKey::Slot(..)));
    let if_empty = match outcome {
        Ok(Outcome::Returned(data)) if may_be_empty => Some(Ok(data)),
        Ok(Outcome::Reverted(data)) if may_be_empty => Some(Err(data)),
        _ => None,
    };
    Ok(Outcome::Lacks { places: state_keys, if_empty })
}

/// Converts revm's result.
fn into_outcome(
    result: Result<ExecutionResult<HaltReason>, EVMError<Elsewhere>>,
    limits: &Limits,
) -> Result<Outcome, Elsewhere> {
    let outcome = match result {
        Ok(ExecutionResult::Success { output, .. }) => Outcome::Returned(output.into_data()),
        Ok(ExecutionResult::Revert { output, .. }) => Outcome::Reverted(output),
        Ok(ExecutionResult::Halt { reason, .. }) => match reason {
            HaltReason::OutOfGas(_) => return Err(Elsewhere::OutOfGas),
            HaltReason::OpcodeNotFound
            | HaltReason::InvalidFEOpcode
            | HaltReason::NotActivated
            | HaltReason::InvalidJump
            | HaltReason::StackUnderflow
            | HaltReason::StackOverflow
            | HaltReason::OutOfOffset => Outcome::Reverted(Default::default()),
            _ => return Err(Elsewhere::Refused),
        },
        Err(EVMError::Database(reason)) => return Err(reason),
        Err(EVMError::Transaction(_) | EVMError::Header(_)) => return Err(Elsewhere::Refused),
        Err(EVMError::Custom(_) | EVMError::CustomAny(_)) => return Err(Elsewhere::Native),
    };
    match &outcome {
        Outcome::Returned(data) | Outcome::Reverted(data) if data.len() > limits.returned => Err(Elsewhere::TooLarge),
        _ => Ok(outcome),
    }
}

/// SLOTNUM, which [`Block`] does not have. The probe stops right after it, so there the value does not matter.
fn slot_number(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    let OpcodeContext { interpreter, host } = context;
    block_info::slot_num(OpcodeContext { interpreter, host })?;
    if interpreter.bytecode.opcode() == opcode::STOP {
        Ok(())
    } else {
        leave_to_node(OpcodeContext { interpreter, host })
    }
}

fn leave_to_node(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    context.host.error = Err(ContextError::Db(Elsewhere::Native));
    Err(InstructionResult::FatalExternalError)
}

/// GAS; records the read unless the next instruction only forwards the gas.
fn gas_left(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    let next = context.interpreter.bytecode.opcode();
    if !matches!(next, opcode::CALL | opcode::CALLCODE | opcode::DELEGATECALL | opcode::STATICCALL) {
        context.host.journaled_state.db_mut().read_gas = true;
    }
    system::gas(context)
}

/// KECCAK256; records hashes of two words.
fn keccak(context: OpcodeContext<'_, '_>) -> InstructionExecResult {
    let OpcodeContext { interpreter, host } = context;
    let offset = interpreter.stack.peek(0)?;
    let length = interpreter.stack.peek(1)?;
    system::keccak256(OpcodeContext { interpreter, host })?;
    if length == U256::from(64) {
        // The instruction has succeeded, so the memory has these bytes.
        let bytes = interpreter.memory.slice_len(offset.saturating_to(), 64);
        let (first, second) = bytes.split_at(32);
        let parts = [first, second].map(U256::from_be_slice);
        host.journaled_state.db().state.hashed(parts, interpreter.stack.peek(0)?);
    }
    Ok(())
}

/// Runs calls as transactions without fees, and aborts where only the node can continue.
struct CallHandler<'notes, 'call> {
    trace: Option<&'notes mut Trace>,
    gas_profile: &'notes mut GasProfile,
    /// The depth of the contract that began last and has not ended.
    depth: usize,
    view: PhantomData<View<'call>>,
}

impl<'call> CallHandler<'_, 'call> {
    fn begin(&mut self, evm: &mut Machine<'call>, next: &FrameInit) -> Result<(), EVMError<Elsewhere>> {
        self.depth = next.depth;
        self.gas_profile.deepest = self.gas_profile.deepest.max(next.depth);
        if let Some(trace) = &mut self.trace {
            trace.begin(&evm.ctx, next);
        }
        if !matches!(&next.frame_input, FrameInput::Call(inputs) if !inputs.transfers_value()) {
            evm.ctx.journaled_state.db().state.read_volatile();
        }
        // The address of a contract that CREATE makes depends on its creator's nonce.
        if let FrameInput::Create(inputs) = &next.frame_input
            && matches!(inputs.scheme(), CreateScheme::Create)
            && evm.ctx.journaled_state.load_account(inputs.caller())?.data.info.nonce >= UNKNOWN_NONCE
        {
            return Err(Elsewhere::Native.into());
        }
        Ok(())
    }

    fn end(&mut self, result: &FrameResult) -> Result<(), EVMError<Elsewhere>> {
        if let Some(trace) = &mut self.trace {
            trace.end(result);
        }
        if !result.instruction_result().is_ok_or_revert() {
            self.gas_profile.record_gas_read(self.depth);
        }
        self.depth = self.depth.saturating_sub(1);
        // The calling contract could go on, and return something that no node would.
        if result.instruction_result() == InstructionResult::MemoryLimitOOG {
            return Err(Elsewhere::TooLarge.into());
        }
        Ok(())
    }
}

impl<'call> Handler for CallHandler<'_, 'call> {
    type Evm = Machine<'call>;
    type Error = EVMError<Elsewhere>;
    type HaltReason = HaltReason;

    /// Like the default loop, but records and checks each frame.
    fn run_exec_loop(&mut self, evm: &mut Self::Evm, first: FrameInit) -> Result<FrameResult, Self::Error> {
        self.begin(evm, &first)?;
        if let ItemOrResult::Result(result) = evm.frame_init(first)? {
            self.end(&result)?;
            return Ok(result);
        }
        loop {
            let ran = evm.frame_run()?;
            if std::mem::take(&mut evm.ctx.journaled_state.db_mut().read_gas) {
                self.gas_profile.record_gas_read(self.depth);
            }
            let result = match ran {
                ItemOrResult::Item(next) => {
                    self.begin(evm, &next)?;
                    match evm.frame_init(next)? {
                        ItemOrResult::Item(_) => continue,
                        ItemOrResult::Result(result) => result,
                    }
                }
                ItemOrResult::Result(result) => result,
            };
            self.end(&result)?;
            if let Some(result) = evm.frame_return_result(result)? {
                return Ok(result);
            }
        }
    }

    fn reimburse_caller(&self, _: &mut Self::Evm, _: &mut FrameResult) -> Result<(), Self::Error> {
        Ok(())
    }

    /// The default would read the beneficiary's account, to pay it nothing.
    fn reward_beneficiary(&self, _: &mut Self::Evm, _: &mut FrameResult) -> Result<(), Self::Error> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use alloy_core::primitives::{Address, Bytes};
    use revm::bytecode::opcode::{GAS, MLOAD, MSTORE, PUSH0, PUSH1, PUSH3, RETURN, SLOTNUM, SSTORE};
    use revm::primitives::hardfork::SpecId;

    use super::*;
    use crate::{Code, EmptyState, Override};

    /// Runs code, and returns the top of its stack.
    fn run(spec: SpecId, code: &[u8], gas: u64) -> (Outcome, GasProfile) {
        let code = Some(Code::new([code, &[PUSH0, MSTORE, PUSH1, 32, PUSH0, RETURN]].concat().into()));
        let to = Address::repeat_byte(0xc0);
        let overrides = [(to, Override { code, ..Override::default() })].into();
        let call = Call { to: Some(to), gas: Some(gas), overrides, ..Call::default() };
        call_with_gas_profile(&call, &Block::default(), Rules::ethereum(spec), &EmptyState, &Limits::default())
    }

    fn returned(word: u64) -> Outcome {
        Outcome::Returned(U256::from(word).to_be_bytes::<32>().into())
    }

    #[test]
    fn amsterdam_leaves_calls_to_the_node_if_gas_beyond_the_cap_matters() {
        assert_eq!(run(SpecId::AMSTERDAM, &[PUSH1, 7], 30_000_000).0, returned(7));
        assert_eq!(run(SpecId::AMSTERDAM, &[GAS], TX_GAS_LIMIT_CAP).0, returned(TX_GAS_LIMIT_CAP - 15_002));
        assert_eq!(run(SpecId::AMSTERDAM, &[GAS], TX_GAS_LIMIT_CAP + 1).0, Outcome::Elsewhere(Elsewhere::Request));
        // 3 MB of memory cost 19 million gas.
        let heavy = [PUSH3, 0x30, 0, 0, MLOAD];
        assert_eq!(run(SpecId::OSAKA, &heavy, 30_000_000).0, returned(0));
        assert_eq!(run(SpecId::AMSTERDAM, &heavy, 30_000_000).0, Outcome::Elsewhere(Elsewhere::OutOfGas));
    }

    #[test]
    fn no_gas_limit_is_derived_where_state_gas_returns() {
        let lock = [PUSH1, 1, PUSH0, SSTORE, PUSH0, PUSH0, SSTORE, PUSH0];
        let (outcome, profile) = run(SpecId::AMSTERDAM, &lock, 200_000);
        assert_eq!((outcome, profile.depends_on_gas()), (returned(0), false));
        assert_eq!(run(SpecId::AMSTERDAM, &lock, 2 * profile.spent()).0, Outcome::Elsewhere(Elsewhere::OutOfGas));
        assert_eq!(profile.enough_gas(0, profile.spent()), None);
    }

    #[test]
    fn only_the_node_knows_the_slot_number() {
        assert_eq!(run(SpecId::AMSTERDAM, &[SLOTNUM], 100_000).0, Outcome::Elsewhere(Elsewhere::Native));
        assert_eq!(run(SpecId::OSAKA, &[SLOTNUM], 100_000).0, Outcome::Reverted(Bytes::new()));
    }
}
