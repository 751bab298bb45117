//! The public paths of each release (docs/design/compatibility.md). The lists only have to compile. The newest one contains those since 0.3.

#![expect(clippy::too_many_lines, reason = "generated lists")]

mod all_9974996a;
mod core_7162939;
mod methods_eb6ccadc;
mod operator_7162939;
mod programs;
