//! Starts anvil on loopback.

use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};

use crate::wait;

/// The command line for a quiet anvil on this port, followed by `flags`, which are separated by spaces.
#[must_use]
pub fn arguments(port: u16, flags: &str) -> Vec<String> {
    format!("--host 127.0.0.1 --port {port} --quiet {flags}").split_whitespace().map(str::to_owned).collect()
}

/// A test's anvil. Dropping it kills it.
pub struct Anvil {
    child: Child,
    pub url: String,
}

#[allow(clippy::expect_used)]
impl Anvil {
    /// Returns once it listens.
    #[must_use]
    pub fn start(flags: &str) -> Self {
        Self::start_at(ditto_daemon::ports::free_port().expect("a free port"), flags)
    }

    #[must_use]
    pub fn start_at(port: u16, flags: &str) -> Self {
        let mut command = Command::new(ditto_fixtures::npm::foundry("anvil").expect("anvil is installed"));
        let child = command.args(arguments(port, flags)).stdout(Stdio::null()).spawn().expect("anvil starts");
        let anvil = Self { child, url: format!("http://127.0.0.1:{port}") };
        wait::blocking("anvil listens", || TcpStream::connect((Ipv4Addr::LOCALHOST, port)).ok());
        anvil
    }
}

impl Drop for Anvil {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}
