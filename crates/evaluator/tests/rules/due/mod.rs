//! Whether a serial workflow is due, and with which events: section 3 of the protocol.

mod attempts;
mod conditions;
mod continuing;
mod earlier_editions;
mod events;
mod executions;
mod expiry;
mod finality;
mod pauses;
mod scenario;
mod serial;
