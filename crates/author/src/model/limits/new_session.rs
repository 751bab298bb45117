//! The limits that a manifest's first publication would have, for trials before it is published.

use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;

use crate::model::limits::daily;
use crate::model::limits::encoded::added_gas;
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::Manifest;

/// The limits of a new session; without rules if it gets none.
pub(crate) fn limits(manifest: &Manifest) -> Limits {
    let mut manifest = manifest.clone();
    let enforced =
        daily::derive(&mut manifest, false, |_, limit| limit).and_then(|()| Enforced::for_new_session(&manifest));
    match enforced.map(|enforced| enforced.with_steps(&manifest)) {
        Ok(Enforced::Limited(limits)) => limits,
        // `publish` and `check` report invalid limits.
        _ => Limits { rules: Vec::new(), budgets: Vec::new() },
    }
}

/// Gas that a new session's limits add to each operation.
pub(crate) fn gas(manifest: &Manifest) -> u64 {
    added_gas(&limits(manifest))
}
