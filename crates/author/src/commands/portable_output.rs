//! Prints through the host of the WebAssembly module.

use serde_json::json;

use crate::model::system::host;

pub(crate) fn print(line: &str) {
    // There is nowhere to report that.
    drop(host::<()>(&json!(["print", line])));
}

macro_rules! print_line {
    () => { $crate::commands::portable_output::print("") };
    ($($format:tt)+) => { $crate::commands::portable_output::print(&format!($($format)+)) };
}
pub(crate) use print_line as println;
