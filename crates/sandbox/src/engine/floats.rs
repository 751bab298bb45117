//! The functions of `Math` that are not implemented in hardware, from one library that is compiled into this
//! executable.
//!
//! By default the engine calls the C library. Its results are exact only to the last place, and differ between
//! libraries, versions, and processors with and without fused multiply-add, for which glibc selects variants at
//! start. Then operators with different machines would disagree about a workflow that raises a float to a power. So
//! this executable defines the C library's names itself, with the Rust port of musl's functions: plain arithmetic,
//! which IEEE 754 specifies to the bit.
//!
//! Operations that hardware rounds exactly (basic arithmetic, roots, remainders, rounding to integers) still use
//! the C library.

/// Defines functions with C's names.
macro_rules! defined {
    ($($name:ident($($argument:ident),+);)+) => {
        $(
            // SAFETY: the C function of this name has the same signature and meaning, and no other definition in
            // the executable: the C library's own is in a shared object, which the linker searches later.
            #[unsafe(no_mangle)]
            extern "C" fn $name($($argument: f64),+) -> f64 {
                libm::$name($($argument),+)
            }
        )+

        /// References each function, so that executables with an engine contain them.
        pub(super) fn keep() {
            $(std::hint::black_box($name as *const ());)+
        }
    };
}

defined! {
    acos(x);
    acosh(x);
    asin(x);
    asinh(x);
    atan(x);
    atan2(y, x);
    atanh(x);
    cbrt(x);
    cos(x);
    cosh(x);
    exp(x);
    expm1(x);
    hypot(x, y);
    log(x);
    log10(x);
    log1p(x);
    log2(x);
    pow(x, y);
    sin(x);
    sinh(x);
    tan(x);
    tanh(x);
}

#[cfg(test)]
mod tests {
    /// The C names, as the engine's C code calls them.
    mod c {
        unsafe extern "C" {
            pub(super) safe fn pow(x: f64, y: f64) -> f64;
            pub(super) safe fn sin(x: f64) -> f64;
            pub(super) safe fn exp(x: f64) -> f64;
        }
    }

    #[test]
    fn c_math_symbols_resolve_to_our_functions() {
        let points = (0..20_000).map(|i| f64::from(i) * 0.137 + 0.001);
        for x in points {
            assert_eq!(c::pow(x, 1.7).to_bits(), libm::pow(x, 1.7).to_bits(), "{x}");
            assert_eq!(c::sin(x).to_bits(), libm::sin(x).to_bits(), "{x}");
            assert_eq!(c::exp(x / 10.0).to_bits(), libm::exp(x / 10.0).to_bits(), "{x}");
        }
    }
}
