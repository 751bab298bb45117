//! Whether a serial workflow is due, and with which events: section 3 of the protocol.

mod attempts;
mod conditions;
mod continuing;
mod default_wait;
mod events;
mod executions;
mod expiry;
mod finality;
mod old_executions;
mod pauses;
mod scenario;
mod serial;
