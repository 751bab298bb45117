//! A long-running devnet and its users. Each has an account, a directory, and the commands of `ditto-operator`.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::{Address, Bytes, U256};
use alloy::providers::{DynProvider, Provider};
use alloy::rpc::types::TransactionRequest;
use alloy::sol_types::SolCall;
use clap::Parser;
use ditto_devnet::bindings::token::DemoToken;
use ditto_devnet::nodes::{self, Nodes};
use ditto_devnet::options::Options;
use ditto_devnet::process::Children;
use ditto_devnet::setup::workflows::{self, Window};
use ditto_devnet::setup::{self, Account, Network};
use ditto_devnet::{anvil, author, keys, vaults};
use ditto_protocol::clock::{Clock, SystemClock};
use futures::executor::block_on;
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use super::chain::{ask, sent};

/// Seed of the network's keys.
pub const SEED: &str = "town";

/// The longest wait: a schedule is due after at most a minute, and all stories share the processors.
pub const LONG: Duration = Duration::from_secs(240);

/// Interval between polls.
const PAUSE: Duration = Duration::from_secs(2);

/// Most commands of users at the same time. A sandbox has to start within seconds, and the network needs processors, too.
const COMMANDS: usize = 2;

/// Ether and tokens of every author, as the network gives them to the one for whom it prints commands.
const FUNDS: u128 = 1_000 * 10_u128.pow(18);

/// The network's own workflows: the first one fails, because its configuration allows it no reads, and the other one runs.
const OWN: u64 = 2;
/// Accounts for users.
const USERS: u64 = 33;

/// The running network.
pub struct Devnet {
    pub network: Network,
    pub nodes: Nodes,
    /// The directory with its files.
    pub dir: PathBuf,
    runtime: Handle,
    /// The error of a node that ended by itself, with its log.
    pub ended: OnceLock<String>,
    /// The commands that it prints for authors.
    introduction: String,
    /// Unassigned accounts.
    free: Mutex<Vec<Account>>,
    commands: Semaphore,
}

impl Devnet {
    /// Starts it, and waits until it works.
    pub async fn start(children: &mut Children, dir: &Path, runtime: Handle, has_vaults: bool) -> Self {
        let (bin_dir, accounts) = (bin_dir().display().to_string(), (OWN + USERS).to_string());
        let line = ["ditto-devnet", "--keep", "--operators", "2", "--seed", SEED, "--workflows", &accounts];
        let mut options = Options::parse_from(line.into_iter().chain(["--bin-dir", &bin_dir]));
        options.sandbox = "[stricter.1]\nreads = 0\n".parse().unwrap();
        let chain = anvil::start(children, None, dir).await.unwrap();
        let mut network = setup::prepare(chain, &options).await.unwrap();
        if has_vaults {
            vaults::setup::prepare(&network, &options).await.unwrap();
        }
        let nodes = nodes::start(children, &options, dir, &network, None).unwrap();
        nodes::ready(children, &nodes, LONG).await.unwrap();
        let users = network.accounts.split_off(usize::try_from(OWN).unwrap());
        let first = network.config.schedule().slot_at_ms(SystemClock.now_ms()).unwrap() + 2;
        let window = Window { first, slots: 1_000, open_ended: true, growth: None };
        let published = workflows::publish(&mut network, window).await.unwrap();
        assert_eq!(published.iter().map(|workflow| workflow.id).collect::<Vec<_>>(), [1, 2]);
        // It introduces the last account.
        network.accounts = users.clone();
        let page = nodes.operators.iter().find_map(|node| node.authors.as_deref());
        let introduction = author::introduce(&network, dir, page).await.unwrap();
        Self {
            network,
            nodes,
            dir: dir.to_owned(),
            runtime,
            ended: OnceLock::new(),
            introduction,
            free: Mutex::new(users),
            commands: Semaphore::new(COMMANDS),
        }
    }

    pub fn provider(&self) -> &DynProvider {
        &self.network.chain.provider
    }

    /// Blocks on a story's request to the chain.
    pub fn wait<T>(&self, asked: impl Future<Output = T>) -> T {
        self.runtime.block_on(asked)
    }

    /// Runs a program to its end, once fewer than [`COMMANDS`] others run.
    pub fn run(&self, command: &mut Command) -> Output {
        let _turn = block_on(self.commands.acquire()).unwrap();
        command.output().unwrap()
    }

    /// An unassigned account. The last one comes first, because the network prints its commands for it.
    pub fn account(&self) -> Account {
        self.free.lock().unwrap().pop().expect("there are too few accounts for users")
    }

    /// Gives an account, its owner and its payee ether, and the account tokens.
    pub fn fund(&self, account: &Account) {
        let (rpc, token) = (&self.network.chain.url, self.network.demo.token);
        for whose in [account.owner.address(), account.address, account.recipient] {
            ask(rpc, "anvil_setBalance", &json!([whose, U256::from(FUNDS)]));
        }
        let mint = Bytes::from(DemoToken::mintCall { to: account.address, amount: U256::from(FUNDS) }.abi_encode());
        sent(rpc, json!({ "to": token, "data": mint }));
    }

    /// Sends a call from any address that has ether, without its key.
    pub async fn send(&self, from: Address, to: Address, data: Vec<u8>) {
        let () = self.provider().raw_request("anvil_impersonateAccount".into(), [from]).await.unwrap();
        let request = TransactionRequest::default().from(from).to(to).input(Bytes::from(data).into());
        let sent = self.provider().send_transaction(request.gas_limit(500_000)).await.unwrap();
        let receipt = sent.get_receipt().await.unwrap();
        assert!(receipt.status(), "{receipt:#?}");
    }

    /// An address's balance of the demo token.
    pub async fn tokens(&self, whose: Address) -> u128 {
        let token = DemoToken::new(self.network.demo.token, self.provider());
        token.balanceOf(whose).call().await.unwrap().to()
    }

    /// Repeats a request until there is an answer.
    pub async fn eventually<T>(&self, what: &str, ask: impl AsyncFn() -> Option<T>) -> T {
        let begin = Instant::now();
        loop {
            if let Some(answer) = ask().await {
                return answer;
            }
            self.assert_alive(what, begin);
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Panics when a node has ended or the wait has timed out.
    fn assert_alive(&self, what: &str, begin: Instant) {
        if let Some(ended) = self.ended.get() {
            panic!("not any more: {what}; {ended}");
        }
        assert!(begin.elapsed() < LONG, "not in time: {what}; {}", self.log());
    }

    fn log(&self) -> String {
        let log = std::fs::read_to_string(self.dir.join("operator-0.log")).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(30)..].join("\n")
    }
}

/// One user's handle to the shared devnet, with an account and a directory.
pub struct SharedDevnet {
    pub devnet: Arc<Devnet>,
    /// The commands that the network prints for authors.
    pub commands: Vec<String>,
    /// The author's smart account.
    pub account: String,
    /// The demo token.
    pub token: String,
    /// The address of the page.
    pub page: String,
    /// The chain's endpoint.
    pub rpc: String,
    /// The working directory, which contains the owner's key.
    pub dir: tempfile::TempDir,
}

/// The directory of the built programs.
pub fn bin_dir() -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_BIN_EXE_ditto-devnet")).with_file_name("");
    assert!(directory.join("ditto-operator").is_file(), "ditto-operator is not built; run `make e2e`");
    directory
}

impl SharedDevnet {
    /// Creates a user with this account and its owner's key.
    pub fn new(devnet: Arc<Devnet>, account: &Account) -> Self {
        devnet.fund(account);
        let dir = directory("ditto-author-");
        keys::write(&dir.path().join("owner.key"), &account.owner.to_bytes().0).unwrap();
        let commands = devnet.introduction.lines().filter_map(|line| line.strip_prefix("  "));
        let commands = commands.filter(|line| line.starts_with("ditto-operator workflow") || line.starts_with("cd "));
        Self {
            commands: commands.map(str::to_owned).collect(),
            account: account.address.to_string(),
            token: devnet.network.demo.token.to_string(),
            page: devnet.nodes.operators.iter().find_map(|node| node.authors.clone()).unwrap(),
            rpc: devnet.network.chain.url.clone(),
            dir,
            devnet,
        }
    }

    /// Runs a command line in this subdirectory of the working directory.
    pub fn sh(&self, directory: &str, line: &str) -> Output {
        let path = format!("{}:{}", bin_dir().display(), std::env::var("PATH").unwrap_or_default());
        let dir = self.dir.path().join(directory);
        self.devnet.run(Command::new("sh").args(["-c", line]).current_dir(dir).env("PATH", path))
    }

    /// Runs a command line that must succeed, and returns its output.
    pub fn done(&self, dir: &str, line: &str) -> String {
        let output = self.sh(dir, line);
        let text = super::said(&output);
        assert!(output.status.success(), "{line}: {text}");
        text
    }

    /// Returns a command's JSON output, whatever its exit code is.
    pub fn json(&self, dir: &str, line: &str) -> Value {
        super::printed(&self.sh(dir, line))
    }

    /// Runs `ditto-operator workflow run … --json`. Retries, because a busy machine may exceed a run's one-second limit.
    pub fn tried(&self, dir: &str, more: &str) -> Value {
        self.eventually("a run in time", || {
            let run = self.json(dir, &format!("ditto-operator workflow run --json {more}"));
            (run["outcome"] != "timed_out").then_some(run)
        })
    }

    /// Publishes the workflow in this directory. Returns its id, and the command's output.
    pub fn publish(&self, dir: &str) -> (u64, String) {
        let output = self.done(dir, &format!("ditto-operator workflow publish --key {} --yes", self.key()));
        (published(&output), output)
    }

    /// The owner's key.
    pub fn key(&self) -> String {
        self.dir.path().join("owner.key").display().to_string()
    }

    /// The network's file.
    pub fn network(&self) -> String {
        self.devnet.dir.join("network.toml").display().to_string()
    }

    /// Changes a workflow's manifest as an editor would.
    pub fn edit(&self, directory: &str, from: &str, to: &str) {
        let path = self.dir.path().join(directory).join("workflow.toml");
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.contains(from), "{from} is not in {text}");
        std::fs::write(path, text.replacen(from, to, 1)).unwrap();
    }

    /// Repeats a request until there is an answer.
    pub fn eventually<T>(&self, what: &str, ask: impl Fn() -> Option<T>) -> T {
        let begin = Instant::now();
        loop {
            if let Some(answer) = ask() {
                return answer;
            }
            self.devnet.assert_alive(what, begin);
            std::thread::sleep(PAUSE);
        }
    }
}

/// A new directory, removed at the end.
pub fn directory(prefix: &str) -> tempfile::TempDir {
    tempfile::Builder::new().prefix(prefix).tempdir().unwrap()
}

/// The workflow's id in the output of `workflow publish`.
pub fn published(output: &str) -> u64 {
    let digits = |rest: &str| rest.chars().take_while(char::is_ascii_digit).collect::<String>().parse().ok();
    let id = output.split_once(" is workflow ").and_then(|(_, rest)| digits(rest));
    id.unwrap_or_else(|| panic!("no id in {output}"))
}

/// Finds a program, if it is installed.
pub fn installed(names: &[&str]) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    let found = std::env::split_paths(&path).flat_map(|dir| names.iter().map(move |name| dir.join(name)));
    found.into_iter().find(|program: &PathBuf| Path::is_file(program))
}
