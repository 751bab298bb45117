//! Where programs without a configured state directory keep their files.

use std::env;
use std::path::PathBuf;

/// The directory with this name in `$XDG_STATE_HOME`, or else in `~/.local/state`.
#[must_use]
pub fn state_home(name: &str) -> Option<PathBuf> {
    let configured = env::var_os("XDG_STATE_HOME").map(PathBuf::from);
    let home = env::home_dir().map(|home| home.join(".local/state"));
    configured.into_iter().chain(home).find(|base| base.is_absolute()).map(|base| base.join(name))
}
