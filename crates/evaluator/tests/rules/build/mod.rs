//! The operation for a script's outcome: section 5 of the protocol.

mod events;
mod failures;
mod gas;
mod items;
mod ledger;
mod limits;
mod lists;
mod parts;
mod run;
mod session;
mod without_script;
