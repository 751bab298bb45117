//! The client of one chain, which chooses among its endpoints.

pub(crate) mod ask;
pub(crate) mod hosted;

cfg_select! {
    target_family = "wasm" => {
        pub(crate) mod wasm_rpc;
    }
    _ => {
        pub(crate) mod arrivals;
        pub(crate) mod client;
        pub(crate) mod clients;
        pub(crate) mod endpoint_watch;
        pub(crate) mod endpoints;
        pub(crate) mod gathering;
        pub(crate) mod priority_queues;
    }
}
