//! Attacks on `ditto_daemon::stage`: each test tries to break one of its guarantees.

mod drain;
mod kinds;
mod overflow;
mod scrape;
