//! Requests and answers: their types, their encoding, and what an error means.

pub(crate) mod answers;
pub(crate) mod eth_call;
pub(crate) mod jsonrpc;
pub(crate) mod log_filter;
pub(crate) mod methods;
pub(crate) mod node_error;
pub(crate) mod page_size;
pub(crate) mod refused;
pub(crate) mod request;
pub(crate) mod url;

cfg_select! {
    target_family = "wasm" => {}
    _ => {
        pub(crate) mod behind;
        pub(crate) mod headers;
        pub mod http;
        pub(crate) mod mock_transport;
        pub(crate) mod obstacle;
        pub(crate) mod reading;
        pub(crate) mod slow;
        pub(crate) mod state_calls;
    }
}
