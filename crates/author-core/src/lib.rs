//! The part of the authors' tools that runs both natively, in `ditto-author`, and as WebAssembly, in `ditto-author-wasm`.
//!
//! Each layer imports only those before it: `system`, `model`, `chain`, `trial`, `send`, `package` and `commands`. Only
//! `commands` prints.
//!
//! Only `system` has code for a single target. Callers pass in what else differs, such as the `Runner` of scripts.

#![warn(unreachable_pub)]
// Callers name concrete types, whose futures show whether they are `Send`.
#![allow(async_fn_in_trait)]

mod chain;
mod commands;
mod model;
mod package;
mod send;
mod system;
mod trial;

/// For the other crates of this repository. No release promises these paths: `ditto-author` has the released ones.
#[doc(hidden)]
pub mod internal {
    pub mod chain {
        pub use crate::chain::*;
    }
    pub mod commands {
        pub use crate::commands::*;
    }
    pub mod model {
        pub use crate::model::*;
    }
    pub mod package {
        pub use crate::package::*;
    }
    pub mod send {
        pub use crate::send::*;
    }
    pub mod system {
        pub use crate::system::*;
    }
    pub mod trial {
        pub use crate::trial::*;
    }
}
