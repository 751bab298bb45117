//! Finds the line of an error. JavaScript code sees no stack (`error.stack` is the error's own text); the engine's
//! callback records the topmost frame in the workflow's file here.

use std::cell::RefCell;

use deno_core::v8;

use super::WORKFLOW_FILE;

/// Most errors remembered. Only the last ones matter, because the error that ends the run is read last.
const REMEMBERED: usize = 64;

thread_local! {
    static POSITIONS: RefCell<Vec<(v8::Global<v8::Value>, u32, u32)>> = const { RefCell::new(Vec::new()) };
}

/// Initialises this thread's storage, so that no run has to.
pub(super) fn rehearse() {
    POSITIONS.with_borrow(|_| {});
}

/// The engine calls this on the first access to `stack`. The result becomes the text; the engine prefixes an empty
/// one with "Name: message".
pub(super) fn prepare_stack_trace<'s, 'i>(
    scope: &mut v8::PinScope<'s, 'i>,
    error: v8::Local<'s, v8::Value>,
    sites: v8::Local<'s, v8::Array>,
) -> v8::Local<'s, v8::Value> {
    if let Some((line, column)) = topmost(scope, sites) {
        let error = v8::Global::new(scope, error);
        POSITIONS.with_borrow_mut(|positions| {
            if positions.len() == REMEMBERED {
                positions.remove(0);
            }
            positions.push((error, line, column));
        });
    }
    v8::String::empty(scope).into()
}

fn topmost(scope: &mut v8::PinScope<'_, '_>, sites: v8::Local<'_, v8::Array>) -> Option<(u32, u32)> {
    for index in 0..sites.length() {
        let site = sites.get_index(scope, index)?;
        let site: v8::Local<v8::Object> = site.try_into().ok()?;
        let file = ask(scope, site, "getFileName")?;
        if file.to_rust_string_lossy(scope) != WORKFLOW_FILE {
            continue;
        }
        let line = ask(scope, site, "getLineNumber")?.uint32_value(scope)?;
        let column = ask(scope, site, "getColumnNumber")?.uint32_value(scope)?;
        return Some((line, column));
    }
    None
}

fn ask<'s>(
    scope: &mut v8::PinScope<'s, '_>,
    site: v8::Local<'s, v8::Object>,
    method: &str,
) -> Option<v8::Local<'s, v8::Value>> {
    let name = v8::String::new(scope, method)?;
    let function = site.get(scope, name.into())?;
    let function: v8::Local<v8::Function> = function.try_into().ok()?;
    function.call(scope, site.into(), &[])
}

/// Line and column, in the compiled module, of an error whose `stack` was accessed.
pub(super) fn position_of(scope: &mut v8::PinScope<'_, '_>, error: v8::Local<'_, v8::Value>) -> Option<(u32, u32)> {
    POSITIONS.with_borrow(|positions| {
        let known = positions.iter().rev().find(|(known, _, _)| v8::Local::new(scope, known).strict_equals(error));
        known.map(|(_, line, column)| (*line, *column))
    })
}
