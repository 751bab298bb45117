//! Call traces, for diagnosing failures.

use alloy_core::primitives::{Address, Bytes, U256};
use revm::context::ContextTr;
use revm::handler::FrameResult;
use revm::interpreter::interpreter_action::FrameInit;
use revm::interpreter::{FrameInput, InstructionResult};

/// Most steps that are recorded. Contracts may call each other some hundred thousand times.
const MAX_STEPS: usize = 1_000;

/// A call of a contract: the traced one, or one that a contract made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// 0 for the traced call, 1 for the calls that it makes, and so on.
    pub depth: usize,
    /// The called contract. For a new contract, the one that creates it.
    pub to: Address,
    /// The address of the code that runs. It differs from `to` in a delegate call, and is `None` for a new contract.
    pub code: Option<Address>,
    pub value: U256,
    /// The call data, or the new contract's constructor.
    pub data: Bytes,
    pub end: End,
}

/// How a step ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    Returned,
    /// With this data.
    Reverted(Bytes),
    /// It broke a rule of the EVM.
    Halted(&'static str),
}

#[derive(Default)]
pub(crate) struct Trace {
    pub steps: Vec<Step>,
    /// The steps that have not ended, by index. `None` for a step that was not recorded.
    open: Vec<Option<usize>>,
}

impl Trace {
    pub fn begin(&mut self, context: &impl ContextTr, next: &FrameInit) {
        let step = match &next.frame_input {
            FrameInput::Call(call) => Some(Step {
                depth: next.depth,
                to: call.target_address,
                code: Some(call.bytecode_address),
                value: call.value.get(),
                data: call.input.bytes(context),
                end: End::Returned,
            }),
            FrameInput::Create(create) => Some(Step {
                depth: next.depth,
                to: create.caller(),
                code: None,
                value: create.value(),
                data: create.init_code().clone(),
                end: End::Returned,
            }),
            FrameInput::Empty => None,
        };
        self.open.push(match step {
            Some(step) if self.steps.len() < MAX_STEPS => {
                self.steps.push(step);
                Some(self.steps.len() - 1)
            }
            _ => None,
        });
    }

    pub fn end(&mut self, result: &FrameResult) {
        let result = result.interpreter_result();
        if let Some(step) = self.open.pop().flatten().and_then(|index| self.steps.get_mut(index)) {
            step.end = match result.result {
                ended if ended.is_ok() => End::Returned,
                InstructionResult::Revert => End::Reverted(result.output.clone()),
                ended => End::Halted(describe_halt(ended)),
            };
        }
    }
}

fn describe_halt(halt: InstructionResult) -> &'static str {
    match halt {
        InstructionResult::OutOfGas
        | InstructionResult::MemoryOOG
        | InstructionResult::PrecompileOOG
        | InstructionResult::InvalidOperandOOG
        | InstructionResult::ReentrancySentryOOG => "out of gas",
        InstructionResult::OutOfFunds => "the caller has less than it sends",
        InstructionResult::CallTooDeep => "too many calls inside each other",
        InstructionResult::StateChangeDuringStaticCall | InstructionResult::CallNotAllowedInsideStatic => {
            "a change during a call that may only read"
        }
        InstructionResult::InvalidFEOpcode => "an invalid instruction, as after a failed assertion of old compilers",
        InstructionResult::PrecompileError => "the precompile refuses its input",
        InstructionResult::CreateCollision => "there is a contract at the new one's address",
        _ => "the code does something invalid",
    }
}
