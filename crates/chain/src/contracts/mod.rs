//! The bindings of Ditto's contracts, and common reads of them.

pub mod bindings;
pub(crate) mod deployment;
pub(crate) mod intent;
pub(crate) mod known_code;
pub(crate) mod outcomes;
pub(crate) mod refusals;
pub(crate) mod spent_words;
pub(crate) mod submission;

cfg_select! {
    target_family = "wasm" => {}
    _ => {
        pub(crate) mod call_sequence;
        pub(crate) mod registration;
        pub(crate) mod routine;
        pub(crate) mod rules;
        pub(crate) mod sets;
    }
}
