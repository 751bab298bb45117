//! The commands that `ditto-operator workflow` and the npm package's `ditto-workflow` share.

pub mod check;
pub mod placeholders;
pub mod run;
pub mod scaffold;
