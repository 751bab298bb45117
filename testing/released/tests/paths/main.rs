//! The public paths of each release (docs/promises.md). These files only have to compile.

#![expect(clippy::too_many_lines, reason = "generated lists")]

mod all_9e081520;
mod all_eb6ccadc;
mod all_f9175a91;
mod core_7162939;
mod operator_7162939;
