//! A founder's directory, key and chain.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use alloy::primitives::{Address, B256, keccak256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};
use serde_json::Value;

use crate::chain::Chain;

pub const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

pub struct Founder {
    pub chain: Chain,
    pub address: Address,
    pub l1_url: Option<String>,
    dir: tempfile::TempDir,
}

impl Founder {
    pub fn new(chain: u64) -> Self {
        let mut founder = Self {
            chain: Chain::start(chain),
            address: Address::ZERO,
            l1_url: None,
            dir: tempfile::tempdir().unwrap(),
        };
        symlink(format!("{REPOSITORY}/node_modules"), founder.path("node_modules")).unwrap();
        founder.address = founder.key("founder.json");
        founder.write_secret("nodes.password", "the nodes' password");
        founder
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn write_secret(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).unwrap();
        fs::set_permissions(self.path(name), fs::Permissions::from_mode(0o600)).unwrap();
    }

    /// Writes a funded key, which is also valid for BLS.
    pub fn key(&self, name: &str) -> Address {
        let secret = secret(name);
        self.write_secret(name, &secret.to_string());
        let address = PrivateKeySigner::from_bytes(&secret).unwrap().address();
        self.chain.fund(address);
        address
    }

    pub fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-network"));
        command.args(line.split(' ')).current_dir(&self.dir).stdin(Stdio::null()).env_clear();
        command.env("DITTO_NODE_URL", &self.chain.url).envs(self.l1_url.iter().map(|url| ("L1_NODE_URL", url)));
        command
    }

    #[track_caller]
    pub fn run(&self, line: &str) -> Value {
        serde_json::from_str(&succeed(self.command(line).arg("--json"))).unwrap()
    }

    #[track_caller]
    pub fn send(&self, line: &str) -> Value {
        self.run(&format!("{line} --key founder.json --yes"))
    }

    /// Asserts that a command fails with this message, and sends nothing.
    #[track_caller]
    pub fn refused(&self, line: &str, expected: &str) {
        let nonce = self.chain.nonce(self.address, "pending");
        let output = self.command(line).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(!output.status.success() && text.contains(expected), "{line}: expected {expected:?} in\n{text}");
        assert_eq!(self.chain.nonce(self.address, "pending"), nonce);
    }

    /// Asserts that `apply` refuses an edit, and reverts it.
    #[track_caller]
    pub fn refuses_edit(&self, from: &str, to: &str, expected: &str) {
        let original = self.edit(from, to);
        self.refused("apply --key founder.json --yes", expected);
        fs::write(self.path("network.toml"), original).unwrap();
    }

    /// Returns the file's previous text.
    #[track_caller]
    pub fn edit(&self, from: &str, to: &str) -> String {
        let text = fs::read_to_string(self.path("network.toml")).unwrap();
        assert!(text.contains(from), "{from}");
        fs::write(self.path("network.toml"), text.replacen(from, to, 1)).unwrap();
        text
    }

    pub fn init(&self, preset: &str, owner: Address) {
        self.run(&format!("init --preset {preset} --founder {owner} --aggregator {}", self.address));
    }

    pub fn contract(&self, name: &str) -> Address {
        serde_json::from_value(self.run(&format!("address {name}"))["address"].take()).unwrap()
    }

    #[track_caller]
    pub fn assert_converged(&self) {
        assert_eq!(column(&self.run("plan")["steps"], "what"), [""; 0]);
    }

    pub fn pending(&self) -> Vec<String> {
        column(&self.run("pending"), "name")
    }

    /// Registers an operator, and returns its controller.
    pub fn register(&self, seed: u8) -> Address {
        let (controller, obls) = (Address::repeat_byte(seed), self.contract("OBLS"));
        let key = SecretKey::derive(&[seed; 32]).unwrap();
        let proof = key
            .sign(&possession_digest(controller, self.chain.id, obls, &key.public()).0, Purpose::Possession)
            .to_eip2537();
        let possession = std::array::from_fn(|word| B256::from_slice(&proof[32 * word..][..32]));
        self.chain.fund(controller);
        self.chain.send(
            controller,
            obls,
            OBLS::registerCall { key: key.public().to_eip2537().to_vec().into(), possession, signer: controller },
        );
        controller
    }
}

pub fn secret(name: &str) -> B256 {
    let mut secret = keccak256(name);
    secret[0] = 1;
    secret
}

#[track_caller]
pub fn succeed(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{:?}\n{text}{}", command.get_args(), String::from_utf8_lossy(&output.stderr));
    text
}

pub fn column(rows: &Value, field: &str) -> Vec<String> {
    rows.as_array().unwrap().iter().map(|row| row[field].to_string().trim_matches('"').to_owned()).collect()
}
