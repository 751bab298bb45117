//! The layer `model` of `ditto-author-core`, and its modules that only native programs use.

pub(crate) mod trouble;

pub(crate) use ditto_author_core::internal::model::*;
