//! An operator whose file has only its endpoints, the AttestationCenter and its keys.

use std::fs::{self, File};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::announceCall;
use ditto_harness::settlement::{CHAIN, Chain, bytecode};
use ditto_service::top::fetch;
use serde_json::{Value, json};

use super::BINARY;
use super::support::{private, write_keys};

struct Server {
    chain: Chain,
    directory: tempfile::TempDir,
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Waits for a value. The limit only ends a test that would hang.
async fn eventually<T>(what: &str, mut find: impl FnMut() -> Option<T>) -> T {
    for _ in 0..1_200 {
        if let Some(found) = find() {
            return found;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("still waiting for {what}");
}

impl Server {
    async fn new() -> Self {
        let chain = Chain::start(1, 0).await;
        chain.ask("evm_setAutomine", json!([true])).await;
        let registry =
            chain.create(chain.owner, &bytecode(include_str!("../../../abi/WorkflowRegistry.json")), Vec::new()).await;
        let text = format!(
            "network.name = 'announced'\nnetwork.set_settles_blocks = 1\n\
             network.aggregator = '{}'\nchains.{CHAIN}.contracts.registry = '{registry}'",
            chain.network.aggregator
        );
        chain.send(chain.owner, chain.contracts.attestation_center, announceCall { text }.abi_encode(), 0).await;
        let server = Self { chain, directory: tempfile::tempdir().unwrap() };
        write_keys(server.directory.path());
        server.configure(&[&server.chain.anvil.url]);
        server
    }

    fn configure(&self, endpoints: &[&str]) {
        let text = format!(
            "state_dir = 'state'\nsandbox.workers = 1\ntelemetry.listen = '127.0.0.1:0'\np2p.listen = ['/ip4/127.0.0.1/tcp/0']\n\
             keys.consensus.file = 'consensus'\nkeys.signer.file = 'signer'\n\
             [chains.{CHAIN}]\nrpc = {endpoints:?}\ncontracts.attestation_center = '{}'\n",
            self.chain.contracts.attestation_center
        );
        private(&self.directory.path().join("operator.toml"), &text);
    }

    fn prepare(&self, mut command: Command, arguments: &str) -> Command {
        command.args(arguments.split(' ')).args(["--config", "operator.toml"]);
        command.env_clear().current_dir(&self.directory).stdin(Stdio::null());
        command
    }

    fn command(&self, arguments: &str) -> Command {
        self.prepare(Command::new(BINARY), arguments)
    }

    #[track_caller]
    fn expect(&self, arguments: &str, succeeds: bool, expected: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.success() == succeeds && text.contains(expected), "`{arguments}`, {expected:?}:\n{text}");
        text
    }

    /// Starts the operator with few descriptors, and returns it with its telemetry address.
    async fn start(&self) -> (Running, SocketAddr) {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "ulimit -n 256 && exec \"$0\" \"$@\"", BINARY]);
        let log = File::create(self.directory.path().join("log")).unwrap();
        let running = Running(self.prepare(shell, "run --new-journal").stderr(log).spawn().unwrap());
        let event: Value = serde_json::from_str(&self.logged("serving metrics").await).unwrap();
        (running, event["address"].as_str().unwrap().parse().unwrap())
    }

    fn log(&self) -> String {
        fs::read_to_string(self.directory.path().join("log")).unwrap()
    }

    async fn logged(&self, text: &str) -> String {
        let is_wanted = |line: &&str| line.contains(text) && line.ends_with('\n');
        eventually(text, || self.log().split_inclusive('\n').find(is_wanted).map(str::to_owned)).await
    }
}

#[tokio::test]
async fn it_means_what_the_flags_mean_and_outlasts_its_endpoint() {
    let server = Server::new().await;
    let url = &server.chain.anvil.url;
    // It holds a port without listening.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let dead_endpoint = format!("http://{}", socket.local_addr().unwrap());
    let flags = format!("config show --node-url {url} --contract-addr {}", server.chain.contracts.attestation_center);
    let by_flags: toml::Table = server.expect(&flags, true, "announced").parse().unwrap();
    let by_file: toml::Table = server.expect("config show", true, "announced").parse().unwrap();
    assert_eq!(by_file, by_flags);
    server.configure(&[&dead_endpoint, url]);
    server.expect("config check", true, "the configuration is good");

    server.configure(&[&dead_endpoint]);
    server.expect("run", false, "No earlier start has stored them");
    server.expect("config check --offline", true, "without reading the network's settings");
    server.expect("config check --offline --set p2p.lisen=1", false, "did you mean `listen`");
    assert!(!server.directory.path().join("state").exists(), "only a start stores anything");

    server.configure(&[url]);
    let (running, address) = server.start().await;
    let first = fetch::status(&format!("http://{address}").into()).await.unwrap();
    server.logged("\"running\"").await;
    drop(running);
    let snapshot = server.directory.path().join("state/network.json");
    let aside = server.directory.path().join("network.json");
    fs::rename(&snapshot, &aside).unwrap();
    server.expect("run --set network.name=other", false, "announced/eip155:");
    assert!(!snapshot.exists(), "a refused start stores nothing");
    fs::rename(&aside, &snapshot).unwrap();
    server.configure(&[&dead_endpoint]);
    let (_running, address) = server.start().await;
    let second = fetch::status(&format!("http://{address}").into()).await.unwrap();
    assert!(first.network_id.is_some() && first.network_id == second.network_id, "{first:?} {second:?}");
    server.logged("Using those of the last start").await;
    server.logged("status: not ready").await;
    let checked = server.expect("config check --offline", true, &first.network_id.unwrap());
    assert!(!checked.contains("by default"), "{checked}");
    let other_network =
        format!("config show --set chains.{CHAIN}.contracts.attestation_center=\"0x{}\"", "7".repeat(40));
    server.expect(&other_network, false, "those of another network");

    server.chain.ask("anvil_setCode", json!([server.chain.contracts.attestation_center, "0x"])).await;
    server.configure(&[url]);
    server.expect("config show", false, "finds no AttestationCenter");
    server.configure(&[url, &dead_endpoint]);
    server.expect("config show", true, "Using those of the last start");
}

#[tokio::test]
async fn its_mistakes_are_named() {
    let server = Server::new().await;
    let redacted = format!("{}/…", server.chain.anvil.url);
    let unescaped = format!("{}/SECRET@node.example", server.chain.anvil.url.replace("://", "://user:SECRET@"));
    for (url, problem) in [(&redacted, "`config show` prints"), (&unescaped, "%40")] {
        server.configure(&[url]);
        assert!(!server.expect("config check --offline", false, problem).contains("SECRET"));
    }
    server.configure(&[&server.chain.anvil.url]);
    server.expect(
        &format!("config check --offline --set standby.submission.rpc={redacted}"),
        false,
        "`config show` prints",
    );
    let other_contract =
        format!("config check --set chains.{CHAIN}.contracts.attestation_center=\"{}\"", server.chain.contracts.obls);
    server.expect(&other_contract, false, "finds no AttestationCenter");

    let file = server.directory.path().join("operator.toml");
    private(&file, &fs::read_to_string(&file).unwrap().replace(&format!("chains.{CHAIN}"), "chains.10"));
    server.expect("config check", false, &format!("its table must be `[chains.{CHAIN}]`"));
}

#[tokio::test]
async fn a_further_instance_can_be_derived_from_it() {
    let server = Server::new().await;
    let keys = server.directory.path().join("keys");
    fs::create_dir(&keys).unwrap();
    private(&keys.join("consensus.json"), &"33".repeat(32));
    private(&keys.join("signer.json"), &"44".repeat(32));
    server.configure(&["http://127.0.0.1:1"]);
    let other_center = format!("0x{}", "7".repeat(40));
    let set = format!("--set chains.{CHAIN}.contracts.attestation_center=\"{other_center}\"");
    server.expect(&format!("instance add other {set}"), true, "operator-other.toml");
    server.expect("instance add second --keys keys", true, "operator-second.toml");

    let center = server.chain.contracts.attestation_center.to_string();
    for (name, center) in [("operator-other.toml", other_center), ("operator-second.toml", center)] {
        let file: Value = toml::from_str(&fs::read_to_string(server.directory.path().join(name)).unwrap()).unwrap();
        assert_eq!(file["chains"][CHAIN.to_string()]["contracts"], json!({ "attestation_center": center }));
        assert!(file["network"].is_null() && file["p2p"]["bootstrap"].is_null(), "{file}");
    }
}

#[tokio::test]
async fn rust_log_replaces_the_filter_of_the_file() {
    let server = Server::new().await;
    let file = server.directory.path().join("operator.toml");
    private(&file, &format!("telemetry.log.filter = 'error'\n{}", fs::read_to_string(&file).unwrap()));
    for (variable, arguments, expected) in [
        ("debug", "config show", "debug"),
        ("debug", "config show --set telemetry.log.filter=warn", "warn"),
        ("", "config show", "error"),
        ("verbose", "config show", "error"),
    ] {
        let output = server.command(arguments).env("RUST_LOG", variable).output().unwrap();
        let shown = String::from_utf8(output.stdout).unwrap();
        assert!(shown.contains(&format!("telemetry.log.filter = \"{expected}\"")), "{variable}: {shown}");
        assert_eq!(String::from_utf8(output.stderr).unwrap().contains("RUST_LOG is ignored"), variable == "verbose");
    }
}

#[tokio::test]
async fn a_running_operator_survives_idle_connections_and_stops_without_its_state() {
    let server = Server::new().await;
    let (mut running, address) = server.start().await;
    server.logged("\"running\"").await;

    // The kernel queues at least 128 of them for the server.
    let idle: Vec<TcpStream> = (0..300).map(|_| TcpStream::connect(address).unwrap()).collect();
    let url = format!("http://{address}").into();
    let mut attempts = 0;
    while let Err(error) = fetch::status(&url).await {
        attempts += 1;
        assert!(attempts < 20, "{error}");
    }
    assert!(!server.log().contains("Too many open files"), "{}", server.log());
    drop(idle);

    let doctor = format!("doctor --set telemetry.listen={address}");
    server.expect(&doctor, false, "the service is running");
    server.expect(
        &format!("{doctor} --set keys.consensus.file=signer"),
        false,
        "an operator with another key or network",
    );

    fs::rename(server.directory.path().join("state"), server.directory.path().join("moved")).unwrap();
    let exit = eventually("the exit", || running.0.try_wait().unwrap()).await;
    assert_eq!(exit.code(), Some(1));
    server.logged("deleted, moved or replaced").await;
}
