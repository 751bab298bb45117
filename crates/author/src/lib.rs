//! Tools for workflow authors: commands, document import, and a web page. No pipeline stage uses them.

#![warn(unreachable_pub)]

pub mod author_api;
pub mod document;
pub mod workflow;
