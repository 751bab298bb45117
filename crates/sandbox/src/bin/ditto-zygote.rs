//! The smallest executable that embeds the sandbox: only a zygote. Tests and benches use it, because their own
//! executables start threads before `main`.

fn main() {
    ditto_sandbox::enter_if_zygote();
    eprintln!("ditto-zygote is started by the sandbox, not by hand");
    std::process::exit(2);
}
