//! Opens the files in the state directory whose content an operator can get again.

use std::path::Path;

use ditto_daemon::store::{Store, StoreError, StoreIdentity, Writer, WriterConfig};

/// Opens `NAME.redb`. An unusable file is replaced. If that fails too, the operator continues without the file.
pub(crate) fn open(name: &'static str, state_dir: &Path, identity: StoreIdentity) -> Option<Writer> {
    let path = state_dir.join(format!("{name}.redb"));
    let open = || {
        let path = path.clone();
        let identity = identity.clone();
        Writer::reopening(name, &WriterConfig::default(), move || Store::open(&path, &identity))
    };
    let opened = open().or_else(|error| match error {
        StoreError::Damaged { .. }
        | StoreError::Foreign { .. }
        | StoreError::NotOurs { .. }
        | StoreError::Newer { .. } => {
            tracing::warn!(%error, "rebuilding the {name}");
            std::fs::remove_file(&path).map_err(|_| error).and_then(|()| open())
        }
        error => Err(error),
    });
    match opened {
        Ok(writer) => Some(writer),
        Err(error) => {
            tracing::error!(%error, "cannot open {name}.redb; a restart loses its content");
            None
        }
    }
}
