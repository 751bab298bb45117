//! The operator's guide for vaults' workflows, with the container's entry point on a real chain: register, set a signer, run,
//! stop, leave.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use alloy::primitives::{Address, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_executor::contracts::DittoEntryPoint::isActiveExecutorCall;
use ditto_harness::executor::{Fixture, GWEI, OWNER};
use rustix::process::{Pid, Signal, kill_process};

const PAYEE: Address = Address::repeat_byte(0x77);

struct Guide {
    network: [String; 4],
    directory: tempfile::TempDir,
    /// The executor's telemetry address.
    listens: String,
}

impl Guide {
    /// A command of the guide, as `docker run IMAGE COMMAND` starts it.
    fn command(&self, command: &str, more: &[&str], key: (&str, &PrivateKeySigner)) -> Command {
        let program = PathBuf::from(env!("CARGO_BIN_EXE_ditto-operator"));
        let path = format!("{}:{}", program.parent().unwrap().display(), std::env::var("PATH").unwrap());
        let mut process = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("packaging/docker-entrypoint.sh"));
        process.arg(command).args(&self.network).args(more);
        process.env("PATH", path).env(key.0, alloy::hex::encode(key.1.to_bytes()));
        process.env("DITTO_TELEMETRY__LISTEN", &self.listens).current_dir(self.directory.path());
        process
    }

    /// Runs a command to its end, while the chain makes blocks. Returns what it prints.
    async fn done(&self, stand: &Fixture, command: &str, more: &[&str], key: (&str, &PrivateKeySigner)) -> String {
        let mut command_line = self.command(command, more, key);
        let running = tokio::task::spawn_blocking(move || command_line.output().unwrap());
        stand.mine_until(command, async || running.is_finished()).await;
        let Output { status, stdout, stderr } = running.await.unwrap();
        let (text, errors) = (String::from_utf8_lossy(&stdout).into_owned(), String::from_utf8_lossy(&stderr));
        assert!(status.success(), "{command}: {text}{errors}");
        text
    }

    /// The output of `workflow list` for a payer.
    async fn listed(&self, whose: &str, address: Address) -> serde_json::Value {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-operator"));
        command.args(["workflow", "list", "--json", whose, &address.to_string()]).args(&self.network);
        command.env_clear().current_dir(self.directory.path());
        let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// The error of `workflow watch` for an owner without vaults or workflows.
    async fn refused(&self, owner: &str) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ditto-operator"));
        command.args(["workflow", "watch", "--once", "--owner", owner]).args(&self.network);
        command.env_clear().current_dir(self.directory.path());
        let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
        assert!(!output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
        String::from_utf8_lossy(&output.stderr).into_owned()
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("log")).unwrap()
    }

    fn daemon(&self, key: &PrivateKeySigner) -> Daemon {
        let log = File::create(self.directory.path().join("log")).unwrap();
        let mut command = self.command("run", &[], ("EXECUTOR_PRIVATE_KEY", key));
        Daemon(command.stdout(Stdio::null()).stderr(log).spawn().unwrap())
    }
}

struct Daemon(Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_guide_works_word_for_word() {
    let stand = Fixture::new(0).await;
    let (operator, signer) = (PrivateKeySigner::random(), PrivateKeySigner::random());
    for key in [&operator, &signer] {
        // 0.01 ether.
        stand.anvil.set_balance(key.address(), U256::from(10_000_000) * U256::from(GWEI)).await;
    }
    let (url, dep) = (stand.anvil.url.clone(), stand.dep.to_string());
    let guide = Guide {
        network: ["--node-url".into(), url, "--contract-addr".into(), dep],
        directory: tempfile::tempdir().unwrap(),
        listens: format!("127.0.0.1:{}", ditto_daemon::ports::free_port().unwrap()),
    };
    let active = async || stand.view(isActiveExecutorCall { delegatedSigner: signer.address() }).await;

    let own = ("OPERATOR_PRIVATE_KEY", &operator);
    guide.done(&stand, "register", &[], own).await;
    guide.done(&stand, "set-signer", &["--address", &signer.address().to_string()], own).await;

    let mut daemon = guide.daemon(&signer);
    stand.vault(PAYEE, 0, 100 * GWEI).await;
    stand.mine_until("the workflow has run", async || stand.anvil.balance(PAYEE).await == U256::ONE).await;
    let log = guide.log();
    let (waits, works) = (log.find("not executor"), log.find("My turn to execute"));
    assert!(waits.is_some() && waits < works, "{log}");
    assert!(active().await, "it activated itself");
    let delegated = ("EXECUTOR_PRIVATE_KEY", &signer);
    let output = guide.done(&stand, "status", &["--json"], delegated).await;
    let output: serde_json::Value = serde_json::from_str(&output).unwrap();
    assert_eq!((&output["registered"], &output["running"]["ready"]), (&true.into(), &true.into()), "{output:#}");
    assert_eq!((&output["missed_turns"], &output["hindered"]), (&0.into(), &serde_json::Value::Null), "{output:#}");
    let output = guide.done(&stand, "top", &["--once"], delegated).await;
    assert!(output.contains("vaults: ") && output.contains("executor_d…"), "{output}");

    let vault = stand.vault_that_pays(2, PAYEE, 0, 100 * GWEI).await;
    stand.mine_until("the second vault has paid", async || stand.anvil.balance(PAYEE).await == U256::from(2)).await;
    let output = guide.listed("--owner", OWNER).await;
    assert!(output["accounts"].is_null() && output["vaults"].as_array().unwrap().len() == 2, "{output:#}");
    let found = |output: &serde_json::Value| {
        let all = output["vaults"].as_array().unwrap().iter();
        all.filter(|one| one["vault"] == serde_json::json!(vault))
            .map(|one| one["workflows"][0].clone())
            .next()
            .unwrap()
    };
    let next = found(&output);
    assert_eq!((&next["workflow"], &next["state"], &next["succeeded"]), (&"1".into(), &"active".into(), &1.into()));
    assert_eq!((&next["left"], &next["hindrance"]), (&1.into(), &serde_json::Value::Null), "{output:#}");
    assert_eq!((&next["payments_left"], &next["unpaid_from"]), (&1.into(), &serde_json::Value::Null), "{output:#}");
    let wei = |value: &serde_json::Value| value.as_str().unwrap().parse::<u128>().unwrap();
    assert!(next["cost_is_estimated"] == false && wei(&next["cost_wei"]) > 0, "{output:#}");
    // The first run writes new slots, and the base fee may have changed.
    assert!(wei(&next["run_wei"]) < 2 * wei(&next["cost_wei"]), "{output:#}");
    let output = guide.refused("0x0000000000000000000000000000000000000a12").await;
    assert!(output.contains("has no vaults or workflows"), "{output}");
    let output = guide.refused("0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046").await;
    assert!(output.contains("is mistyped"), "{output}");
    // A vault is found by its own address, too. Without money, its next run cannot begin.
    stand.anvil.set_balance(vault, U256::ZERO).await;
    stand.anvil.mine().await;
    let output = guide.listed("--account", vault).await;
    assert!(found(&output)["hindrance"].as_str().unwrap().contains("send it ether"), "{output:#}");

    // The pid is that of the program: the entry point replaces itself with it.
    kill_process(Pid::from_child(&daemon.0), Signal::TERM).unwrap();
    stand.mine_until("it ends", async || !matches!(daemon.0.try_wait(), Ok(None))).await;
    assert!(daemon.0.wait().unwrap().success(), "{}", guide.log());
    stand.mine_until("it is deactivated", async || !active().await).await;

    guide.done(&stand, "activate", &[], delegated).await;
    assert!(active().await);
    guide.done(&stand, "deactivate", &[], delegated).await;
    assert!(!active().await);
    guide.done(&stand, "deregister", &[], own).await;
}
