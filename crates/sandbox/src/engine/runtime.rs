//! One engine, created once: loads the SDK, locks itself down, and makes one run, or several that leave no state
//! behind.

use deno_core::{JsRuntime, RuntimeOptions, v8};
use thiserror::Error;

use crate::engine::large_pages::LargePages;
use crate::engine::port::Port;
use crate::engine::stack::{Watched, Watermark};
use crate::engine::{WORKFLOW_FILE, abi, compile, floats, holes, lines, observed, ops, program_text, sdk, state};
use crate::event;
use crate::message::{self, JobHead};
use crate::outcome::Outcome;

#[derive(Debug, Error)]
pub(crate) enum EngineError {
    #[error("{0}: does not load: {1}")]
    Load(&'static str, String),
    #[error("globals that cannot be removed: {0}")]
    Lockdown(String),
    #[error("the end of the engine's stack is not to be found")]
    Stack,
}

pub(crate) struct Engine {
    runtime: JsRuntime,
    prepare: v8::Global<v8::Function>,
    drive: v8::Global<v8::Function>,
    answer: v8::Global<v8::Function>,
    stack: Watermark,
}

/// A source with its compiled module; or how every run of it ends.
pub(crate) struct Compiled {
    source: String,
    module: Result<v8::Global<v8::Module>, Outcome>,
    /// Whether everything that the module holds is reachable from its namespace.
    open: bool,
    /// The promise of its evaluation and its namespace, if it is already evaluated.
    evaluated: Option<(v8::Global<v8::Promise>, v8::Global<v8::Value>)>,
    /// Whether leftover state of a run can be detected, so that one process may make several runs.
    repeats: bool,
}

impl Compiled {
    /// Whether the failure is caused by the source, and so the same everywhere, rather than by this process.
    pub(crate) fn repeatable(&self) -> bool {
        !self.module.as_ref().is_err_and(Outcome::trouble)
    }
}

/// Heap, in bytes, in which a template may evaluate a module: the few MiB of the engine and the SDK, and about as
/// much again. All its runs inherit it, and it counts towards their limits.
const AHEAD_BYTES: usize = 10 << 20;

thread_local! {
    static MODULES: std::cell::RefCell<Vec<(&'static str, v8::Global<v8::Module>)>> = const { std::cell::RefCell::new(Vec::new()) };
    /// Set when the SDK is loaded: every later import comes from a workflow.
    static LOADED: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

impl Engine {
    /// Loads the SDK and locks the engine down. `memory_bytes` is the maximum; a run may lower it.
    pub(crate) fn new(memory_bytes: u64) -> Result<Engine, EngineError> {
        floats::keep();
        let large_pages = LargePages::begin();
        let bytes = usize::try_from(memory_bytes).unwrap_or(usize::MAX);
        let mut runtime = JsRuntime::new(RuntimeOptions {
            extensions: vec![ops::extension()],
            create_params: Some(v8::CreateParams::default().heap_limits(0, bytes)),
            ..Default::default()
        });
        script(&mut runtime, "ditto:boot", "globalThis.__ditto = Deno.core.ops; undefined")?;
        // The C library looks for the time zone's file at its first use, which a confined process must not do.
        script(&mut runtime, "ditto:zone", "new Date(0).toString()")?;
        compile::rehearse();
        // Most runs use neither the compiler nor the code that started the process.
        program_text::unmap();
        ops::rehearse();
        abi::rehearse();
        lines::rehearse();
        message::rehearse();
        // Maps the C library's formatting, with which the engine escapes the mark of a bigint.
        script(&mut runtime, "ditto:escape", r"JSON.stringify('\0')")?;
        for (name, source) in sdk::MODULES {
            deno_core::scope!(scope, runtime);
            load(scope, name, source)?;
        }
        let [prepare, drive, answer] = {
            deno_core::scope!(scope, runtime);
            let driver = load(scope, sdk::DRIVER.0, sdk::DRIVER.1)?;
            [function(scope, driver, "prepare")?, function(scope, driver, "drive")?, function(scope, driver, "answer")?]
        };
        LOADED.set(true);
        let mut overflown = Ok(String::new());
        let overflow = "try { (function deeper() { deeper(); })(); } catch {} undefined";
        let stack = Watermark::find(|| overflown = script(&mut runtime, "ditto:stack", overflow));
        overflown?;
        let stack = stack.ok_or(EngineError::Stack)?;
        let left = script(&mut runtime, sdk::LOCKDOWN.0, sdk::LOCKDOWN.1)?;
        if !left.is_empty() {
            return Err(EngineError::Lockdown(left));
        }
        let isolate = runtime.v8_isolate();
        isolate.set_prepare_stack_trace_callback(lines::prepare_stack_trace);
        isolate.set_promise_reject_callback(ops::note_rejection);
        let mut engine = Engine { runtime, prepare, drive, answer, stack };
        {
            deno_core::scope!(scope, engine.runtime);
            holes::postpone_collection(scope);
            holes::make_immortal(scope);
        }
        program_text::share();
        engine.about_to_fork();
        large_pages.collapse();
        Ok(engine)
    }

    /// Makes forks of this process cheaper.
    pub(crate) fn about_to_fork(&mut self) {
        deno_core::scope!(scope, self.runtime);
        holes::fill(scope);
    }

    /// Compiles and links a module for a template, without evaluating it. So a run cannot tell whether this happened
    /// in its own process. The module is opened, so that its runs can be followed by others.
    pub(crate) fn compile(&mut self, source: String, nesting: u32) -> Compiled {
        let javascript = compile::compile(&source, nesting).map(compile::Compiled::opened);
        self.load(source, javascript)
    }

    /// Links a source's JavaScript, which comes with whether it is opened.
    pub(crate) fn load(&mut self, source: String, javascript: Result<(String, bool), Outcome>) -> Compiled {
        let linked = javascript.and_then(|(javascript, open)| Ok((self.link(&source, &javascript)?, open)));
        let (module, open) = match linked {
            Ok((module, open)) => (Ok(module), open),
            Err(outcome) => (Err(self.with_regex_line(outcome, &source)), false),
        };
        Compiled { source, module, open, evaluated: None, repeats: false }
    }

    /// Evaluates a module before its runs. Returns whether no run can notice that: a module that accesses anything
    /// of its run ends the process, and one that does not end normally makes the process useless.
    ///
    /// Remaining microtasks are left to the runs. So the only difference is that `ctx` is created after the
    /// evaluation instead of before it, and neither can observe the other.
    pub(crate) fn evaluate_ahead(&mut self, compiled: &mut Compiled) -> bool {
        let Ok(module) = &compiled.module else { return true };
        self.limit_heap(AHEAD_BYTES);
        self.stack.clear();
        let evaluated = {
            deno_core::scope!(scope, self.runtime);
            v8::tc_scope!(let scope, scope);
            let module = v8::Local::new(scope, module);
            let promise = ops::ahead(|| module.evaluate(scope));
            let promise = promise.filter(|_| !scope.is_execution_terminating());
            let promise = promise.and_then(|promise| v8::Local::<v8::Promise>::try_from(promise).ok());
            let fulfilled = promise.filter(|promise| promise.state() == v8::PromiseState::Fulfilled);
            fulfilled.map(|promise| {
                let namespace = module.get_module_namespace();
                (v8::Global::new(scope, promise), v8::Global::new(scope, namespace))
            })
        };
        compiled.evaluated = evaluated;
        if compiled.evaluated.is_none() || ops::has_rejected() || self.stack.reached() {
            return false;
        }
        compiled.repeats = compiled.open && self.remember(compiled);
        // The recorded state may have used too much memory, and every fork would start with that.
        !self.runtime.v8_isolate().is_execution_terminating()
    }

    /// Records the module's state before its first run.
    fn remember(&mut self, compiled: &Compiled) -> bool {
        let Some((_, namespace)) = &compiled.evaluated else { return false };
        deno_core::scope!(scope, self.runtime);
        let namespace = v8::Local::new(scope, namespace);
        state::remember(scope, namespace)
    }

    /// Whether the next run would find the same state as the finished one.
    fn untouched(&mut self, context: &v8::Global<v8::Context>) -> bool {
        if ops::has_rejected() || self.stack.reached() || self.runtime.v8_isolate().is_execution_terminating() {
            return false;
        }
        v8::scope_with_context!(scope, self.runtime.v8_isolate(), context);
        state::unchanged(scope)
    }

    fn limit_heap(&mut self, bytes: usize) {
        // Without a registered callback this only sets the limit; no other function of the interface does.
        self.runtime.v8_isolate().remove_near_heap_limit_callback(no_callback, bytes);
    }

    fn link(&mut self, source: &str, javascript: &str) -> Result<v8::Global<v8::Module>, Outcome> {
        deno_core::scope!(scope, self.runtime);
        v8::tc_scope!(let scope, scope);
        let module = compile_module(scope, WORKFLOW_FILE, javascript);
        if let Some(module) = module.filter(|module| module.instantiate_module(scope, resolve) == Some(true)) {
            return Ok(v8::Global::new(scope, module));
        }
        // The engine terminates execution for only one reason.
        if scope.is_execution_terminating() {
            return Err(Outcome::OutOfMemory);
        }
        let message = caught(scope).unwrap_or_else(|| "the module does not load".into());
        // An error that the engine reports but the compiler accepts; its first frame has the position.
        let position = scope.exception().and_then(|exception| {
            let stack = v8::String::new(scope, "stack")?;
            v8::Local::<v8::Object>::try_from(exception).ok()?.get(scope, stack.into())?;
            lines::position_of(scope, exception)
        });
        Err(ops::threw(source, message, position))
    }

    /// The engine does not report the position of a regular expression that only it refuses: it is the first one
    /// that it refuses again.
    fn with_regex_line(&mut self, outcome: Outcome, source: &str) -> Outcome {
        let Outcome::Threw { message, line: None } = outcome else { return outcome };
        deno_core::scope!(scope, self.runtime);
        let mut expressions = compile::regular_expressions(source).into_iter();
        let line = expressions.find(|expression| refuses(scope, expression) == Some(true));
        Outcome::Threw { message, line: line.map(|expression| expression.line) }
    }

    /// Makes a run, and further ones while none leaves state behind. Never returns: an outcome ends the process, or
    /// the host does.
    pub(crate) fn run(mut self, compiled: Compiled, mut job: JobHead, mut port: Box<dyn Port>) -> ! {
        let Compiled { source, module, evaluated, repeats, .. } = compiled;
        let module = match module {
            Ok(module) => module,
            Err(outcome) => port.end(outcome),
        };
        ops::begin(Box::new(Watched { port, mark: self.stack }), source, repeats);
        // Once is enough: a run that reached the end of the stack is never followed by another.
        self.stack.clear();
        // Created once, because the engine scans all its handles when one is released.
        let context = self.runtime.main_context();
        loop {
            ops::limit(&job.limits);
            self.limit_heap(usize::try_from(job.limits.memory_bytes).unwrap_or(usize::MAX));
            self.evaluate(&context, &module, evaluated.as_ref(), &job);
            if !ops::paused() {
                // In any case the engine gave up: it terminates execution for only one reason.
                ops::end(if self.runtime.v8_isolate().is_execution_terminating() {
                    Outcome::OutOfMemory
                } else {
                    Outcome::Threw {
                        message: "the run never finished: it waits for a promise that nothing will settle".into(),
                        line: None,
                    }
                });
            }
            if !self.untouched(&context) {
                ops::leave();
            }
            job = ops::next_job();
        }
    }

    /// Returns when nothing is left to do; a run that ended has already ended the process.
    fn evaluate(
        &mut self,
        context: &v8::Global<v8::Context>,
        module: &v8::Global<v8::Module>,
        evaluated: Option<&(v8::Global<v8::Promise>, v8::Global<v8::Value>)>,
        job: &JobHead,
    ) -> Option<()> {
        let Engine { runtime, prepare, drive, answer, .. } = self;
        v8::scope_with_context!(scope, runtime.v8_isolate(), context);
        v8::tc_scope!(let scope, scope);
        let undefined: v8::Local<v8::Value> = v8::undefined(scope).into();
        let operands = operands(scope, job)?;
        let prepare = v8::Local::new(scope, &*prepare);
        if let Some(ctx) = prepare.call(scope, undefined, &operands) {
            observed::watch(scope, ctx);
        } else {
            if scope.is_execution_terminating() {
                return None;
            }
            let message = caught(scope).unwrap_or_default();
            ops::end_threw(format!("ctx cannot be made of the input: {message}"), None);
        }
        let module = v8::Local::new(scope, module);
        let (evaluated, namespace) = match evaluated {
            Some((evaluated, namespace)) => (v8::Local::new(scope, evaluated).into(), v8::Local::new(scope, namespace)),
            None => (module.evaluate(scope)?, module.get_module_namespace()),
        };
        let drive = v8::Local::new(scope, &*drive);
        drive.call(scope, undefined, &[evaluated, namespace])?;
        let answer = v8::Local::new(scope, &*answer);
        let mut number = 0;
        loop {
            scope.perform_microtask_checkpoint();
            if scope.is_execution_terminating() || ops::paused() {
                return None;
            }
            let Some(next) = ops::next_answer() else { break };
            let id = v8::Integer::new_from_unsigned(scope, number).into();
            let kind = v8::Integer::new_from_unsigned(scope, next.kind).into();
            let text = v8::String::new(scope, &next.text)?.into();
            answer.call(scope, undefined, &[id, kind, text])?;
            number += 1;
        }
        ops::end_if_rejected(scope);
        Some(())
    }
}

fn refuses(scope: &mut v8::PinScope<'_, '_>, expression: &compile::RegularExpression) -> Option<bool> {
    v8::tc_scope!(let scope, scope);
    let global = scope.get_current_context().global(scope);
    let name = v8::String::new(scope, "RegExp")?;
    let constructor: v8::Local<v8::Function> = global.get(scope, name.into())?.try_into().ok()?;
    let pattern = v8::String::new(scope, &expression.pattern)?.into();
    let flags = v8::String::new(scope, &expression.flags)?.into();
    Some(constructor.new_instance(scope, &[pattern, flags]).is_none())
}

/// The arguments of the driver's `prepare`.
fn operands<'s>(
    scope: &mut v8::PinScope<'s, '_>,
    JobHead { input, limits }: &JobHead,
) -> Option<Vec<v8::Local<'s, v8::Value>>> {
    let chains = input.chains.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
    let text = |text: &str| Some(v8::Local::<v8::Value>::from(v8::String::new(scope, text)?));
    let [workflow, occurrence, account] = [text(&input.workflow)?, text(&input.occurrence)?, text(&input.account)?];
    let [slot, chains, args] = [text(&input.slot.to_string())?, text(&chains)?, text(&input.args_json)?];
    // Exact for the next 285,000 years.
    let timestamp = v8::Number::new(scope, input.timestamp_ms as f64).into();
    let (words, _) = input.seed.as_chunks::<4>();
    let word = |at: usize| -> Option<v8::Local<'s, v8::Value>> {
        Some(v8::Integer::new(scope, i32::from_le_bytes(*words.get(at)?)).into())
    };
    let [w0, w1, w2, w3] = [word(0)?, word(1)?, word(2)?, word(3)?];
    let [w4, w5, w6, w7] = [word(4)?, word(5)?, word(6)?, word(7)?];
    let mut operands =
        vec![workflow, occurrence, account, slot, timestamp, chains, args, w0, w1, w2, w3, w4, w5, w6, w7];
    operands.push(v8::String::new(scope, &event::for_script(&input.events))?.into());
    operands.push(v8::Boolean::new(scope, input.more_events).into());
    operands.push(v8::String::new(scope, &input.priority_fee_wei.to_string())?.into());
    operands.push(v8::Integer::new_from_unsigned(scope, limits.output_bytes).into());
    if !input.additions.is_empty() {
        operands.push(v8::String::new(scope, &serde_json::to_string(&input.additions).ok()?)?.into());
    }
    Some(operands)
}

unsafe extern "C" fn no_callback(_: *mut std::ffi::c_void, limit: usize, _: usize) -> usize {
    limit
}

fn compile_module<'s>(scope: &mut v8::PinScope<'s, '_>, name: &str, source: &str) -> Option<v8::Local<'s, v8::Module>> {
    let source = v8::String::new(scope, source)?;
    let name = v8::String::new(scope, name)?;
    let origin = v8::ScriptOrigin::new(scope, name.into(), 0, 0, false, 0, None, false, false, true, None);
    let mut source = v8::script_compiler::Source::new(source, Some(&origin));
    v8::script_compiler::compile_module(scope, &mut source)
}

fn load<'s>(
    scope: &mut v8::PinScope<'s, '_>,
    name: &'static str,
    source: &str,
) -> Result<v8::Local<'s, v8::Object>, EngineError> {
    v8::tc_scope!(let scope, scope);
    let module = compile_module(scope, name, source);
    let evaluated = module.and_then(|module| {
        module.instantiate_module(scope, resolve)?;
        let promise: v8::Local<v8::Promise> = module.evaluate(scope)?.try_into().ok()?;
        scope.perform_microtask_checkpoint();
        (promise.state() == v8::PromiseState::Fulfilled).then_some(module)
    });
    let Some(module) = evaluated else {
        let mut message = caught(scope).unwrap_or_else(|| "no exception".into());
        if let Some(module) = module
            && module.get_status() == v8::ModuleStatus::Errored
        {
            message = module.get_exception().to_rust_string_lossy(scope);
        }
        return Err(EngineError::Load(name, message));
    };
    MODULES.with_borrow_mut(|modules| modules.push((name, v8::Global::new(scope, module))));
    module.get_module_namespace().try_into().map_err(|_| EngineError::Load(name, "no namespace".into()))
}

fn function(
    scope: &mut v8::PinScope<'_, '_>,
    namespace: v8::Local<'_, v8::Object>,
    name: &'static str,
) -> Result<v8::Global<v8::Function>, EngineError> {
    let key = v8::String::new(scope, name).ok_or_else(|| EngineError::Load(name, "no memory".into()))?;
    let value = namespace.get(scope, key.into()).and_then(|value| v8::Local::<v8::Function>::try_from(value).ok());
    value.map(|value| v8::Global::new(scope, value)).ok_or_else(|| EngineError::Load(name, "not a function".into()))
}

/// Resolves an import: between the SDK's modules, and the packages for the workflow. The compiler has already
/// checked the workflow's imports; this is a second protection.
fn resolve<'s>(
    context: v8::Local<'s, v8::Context>,
    specifier: v8::Local<'s, v8::String>,
    _attributes: v8::Local<'s, v8::FixedArray>,
    _referrer: v8::Local<'s, v8::Module>,
) -> Option<v8::Local<'s, v8::Module>> {
    v8::callback_scope!(unsafe scope, context);
    let specifier = specifier.to_rust_string_lossy(scope);
    if LOADED.get() && specifier.starts_with("ditto:") {
        return None;
    }
    MODULES.with_borrow(|modules| {
        let module = modules.iter().find(|(name, _)| *name == specifier).map(|(_, module)| module)?;
        Some(v8::Local::new(scope, module))
    })
}

fn script(runtime: &mut JsRuntime, name: &'static str, source: &'static str) -> Result<String, EngineError> {
    let value = runtime.execute_script(name, source).map_err(|error| EngineError::Load(name, error.to_string()))?;
    deno_core::scope!(scope, runtime);
    let value = v8::Local::new(scope, value);
    Ok(if value.is_string() { value.to_rust_string_lossy(scope) } else { String::new() })
}

fn caught(scope: &mut v8::PinnedRef<'_, v8::TryCatch<'_, '_, v8::HandleScope<'_>>>) -> Option<String> {
    let exception = scope.exception()?;
    Some(exception.to_rust_string_lossy(scope))
}
