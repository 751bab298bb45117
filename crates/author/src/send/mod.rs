//! The layer `send` of `ditto-author-core`, and its modules that only commands and the page use.

pub(crate) mod elsewhere;
pub(crate) mod gas;
pub(crate) mod modules;
pub(crate) mod operation;
pub(crate) mod options;
pub(crate) mod owner;
pub(crate) mod permits;
pub(crate) mod preparation;
mod preview;
pub(crate) mod renewal;
mod retries;
pub(crate) mod safe;
pub(crate) mod sessions;
pub(crate) mod steps;

pub(crate) use ditto_author_core::internal::send::*;
