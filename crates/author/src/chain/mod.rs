//! The layer `chain` of `ditto-author-core`, and its modules that only commands and the page use.

pub(crate) mod chosen;
pub(crate) mod feed_client;
pub(crate) mod feed_status;
pub(crate) mod governance;
pub(crate) mod http;
pub(crate) mod operator;
pub(crate) mod webhook;

pub(crate) use ditto_author_core::internal::chain::*;
