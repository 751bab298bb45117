//! Both releases of `ethrex-crypto` export the same assembly routines for Keccak and BLAKE2.

fn main() {
    println!("cargo::rustc-link-arg=-Wl,--allow-multiple-definition");
}
