//! The operation for a script's outcome: section 5 of the protocol.

mod events;
mod failures;
mod fee_cap;
mod full_gas;
mod gas;
mod isolation;
mod items;
mod ledger;
mod limits;
mod lists;
mod parts;
mod run;
mod session;
mod urgency;
mod waiting;
mod without_script;
