//! Searches for logs, in pages that an endpoint accepts.

pub(crate) mod log_probe;
pub(crate) mod old_state;
pub(crate) mod pager;

cfg_select! {
    target_family = "wasm" => {}
    _ => {
        pub(crate) mod log_reader;
        pub(crate) mod outage;
        pub(crate) mod pruning;
    }
}
