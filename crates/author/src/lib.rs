//! For authors of workflows: commands, imported documents, and a web page. No stage of the operator uses them.

pub mod author_api;
pub mod document;
pub mod workflow;
