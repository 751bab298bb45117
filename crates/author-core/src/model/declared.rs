//! The calls that a manifest declares as `[[steps]]`, instead of a script.

use ditto_sandbox_api::Call;

use crate::model::document;
use crate::model::manifest::{Manifest, ManifestError};

/// Calls without a script: operators execute them unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declared {
    /// The calls, in order.
    pub calls: Vec<Call>,
    /// The code to publish.
    pub code: Vec<u8>,
}

/// The calls that the manifest declares instead of TypeScript; `None` without steps.
///
/// # Errors
/// Names the step's field, or a key that contradicts steps.
pub fn declared(manifest: &Manifest) -> Result<Option<Declared>, ManifestError> {
    if manifest.steps.is_empty() {
        return Ok(None);
    }
    if manifest.code.is_some() {
        return Err(ManifestError::new("code", "there are [[steps]] as well: keep the script or the steps"));
    }
    if manifest.state {
        return Err(ManifestError::new("state", "only a script can use it, and there are [[steps]]: remove the key"));
    }
    if !manifest.args.is_empty() {
        let problem = "the [[steps]] are made as they are written, nothing reads arguments: remove the table";
        return Err(ManifestError::new("args", problem));
    }
    let steps = serde_json::Value::Array(manifest.steps.clone());
    let (calls, code) = document::declared_steps(&steps, "steps")
        .map_err(|error| ManifestError { key: error.path, problem: error.problem })?;
    Ok(Some(Declared { calls, code }))
}
