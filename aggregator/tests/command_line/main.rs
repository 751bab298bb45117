//! Runs the aggregator's binary by hand: the effective configuration, the output, and the secrets that it must not
//! print.
#![allow(clippy::unwrap_used)]

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

const BINARY: &str = env!("CARGO_BIN_EXE_ditto-aggregator");
/// Anvil's second account, whose address the configuration contains.
const KEY: &str = "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d";

fn run(arguments: &[&str]) -> Output {
    Command::new(BINARY).args(arguments).env_clear().stdin(Stdio::null()).output().unwrap()
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

fn configuration(directory: &Path) -> String {
    let key = directory.join("key");
    fs::write(&key, KEY).unwrap();
    fs::set_permissions(&key, fs::Permissions::from_mode(0o600)).unwrap();
    let text = format!(
        r#"preset = "base"
        state_dir = "{0}/state"
        [network]
        name = "test"
        genesis_seconds = 1
        aggregator = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8"
        [keys.submitter]
        file = "{0}/key"
        [telemetry]
        listen = "127.0.0.1:0"
        [p2p]
        listen = ["/ip4/127.0.0.1/tcp/0"]
        [chains.8453]
        rpc = ["http://user:SECRET@127.0.0.1:1/SECRET"]
        [chains.8453.contracts]
        attestation_center = "0x0000000000000000000000000000000000000002"
        obls = "0x0000000000000000000000000000000000000003"
        hook = "0x0000000000000000000000000000000000000004"
        validator_module = "0x0000000000000000000000000000000000000005"
        registry = "0x0000000000000000000000000000000000000006"
        "#,
        directory.display()
    );
    let path = directory.join("aggregator.toml");
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

#[test]
fn the_effective_config_shows_its_sources_and_no_secret() {
    let directory = tempfile::tempdir().unwrap();
    let config = configuration(directory.path());
    let checked = run(&["config", "check", "--config", &config]);
    assert!(checked.status.success(), "{}", output_text(&checked));
    let shown = run(&["config", "show", "--config", &config, "--set", "submission.poll_ms=200"]);
    let text = output_text(&shown);
    for (line, origin) in [
        ("network.set_settles_blocks = 900", "set by the preset base"),
        ("submission.confirmations = 2", "set by the preset base"),
        ("submission.poll_ms = 200", "set by a flag"),
        ("network.name = \"test\"", "aggregator.toml, line 4"),
        ("submission.max_attempts = 3", "default"),
    ] {
        assert!(text.lines().any(|found| found.starts_with(line) && found.contains(origin)), "{line}: {text}");
    }
    assert!(shown.status.success() && !text.contains("SECRET") && !text.contains(KEY), "{text}");
    let wrong = run(&["config", "check", "--config", &config, "--set", "submission.confirmation=2"]);
    assert!(output_text(&wrong).contains("did you mean `confirmations`"), "{}", output_text(&wrong));
    for (value, named) in [
        ("chains.8453.rpc=[\"ftp://127.0.0.1\"]", "chains.8453.rpc"),
        ("telemetry.log.filter=ditto_telemetry=shouting", "`telemetry.log.filter`"),
    ] {
        let refused = run(&["config", "check", "--config", &config, "--set", value]);
        assert!(
            !refused.status.success() && output_text(&refused).contains(named),
            "{value}: {}",
            output_text(&refused)
        );
    }
    let other = run(&["config", "check", "--config", &config, "--preset", "bas"]);
    assert!(output_text(&other).contains("did you mean `base`"), "{}", output_text(&other));
}

#[test]
fn doctor_reports_missing_prerequisites_and_shows_no_secret() {
    let directory = tempfile::tempdir().unwrap();
    let config = configuration(directory.path());
    let output = run(&["doctor", "--json", "--config", &config]);
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(!output.status.success() && report["ok"] == false, "{report}");
    let findings = report["findings"].as_array().unwrap();
    let status = |section: &str, what: &str| {
        let of = |one: &&serde_json::Value| one["section"] == section && one["what"] == what;
        findings.iter().find(of).map(|one| one["status"].as_str().unwrap())
    };
    assert_eq!(status("submitter", "keys.submitter"), Some("ok"));
    assert_eq!(status("chains", "chain 8453, node 0"), Some("fail"), "{report}");
    assert_eq!(status("network", "rules and contracts"), Some("skip"));
    assert!(!output_text(&output).contains("SECRET") && !output_text(&output).contains(&KEY[..16]), "{report}");
    // This key does not belong to the network's aggregator.
    let output =
        run(&["doctor", "--config", &config, "--set", "network.aggregator=0x00000000000000000000000000000000000000aa"]);
    assert!(
        output_text(&output).contains("keys.submitter") && output.status.code() == Some(1),
        "{}",
        output_text(&output)
    );
    // Without a configuration, the machine is still checked.
    assert!(output_text(&run(&["doctor"])).contains("synchronisation"));
}

#[test]
fn a_running_aggregator_leaks_no_secret_in_log_arguments_or_core_dumps() {
    let directory = tempfile::tempdir().unwrap();
    let (config, log) = (configuration(directory.path()), directory.path().join("log"));
    let mut aggregator = Command::new(BINARY)
        .args([
            "run",
            "--set",
            "telemetry.log.filter=trace",
            "--set",
            "keys.submitter.env=SUBMITTER",
            "--config",
            &config,
        ])
        .env_clear()
        .env("SUBMITTER", KEY)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(fs::File::create(&log).unwrap())
        .spawn()
        .unwrap();
    // By then it has used its key, and reported the endpoint that does not answer.
    let up = |logged: &str| logged.contains("listening for peers") && logged.contains("cannot follow the chain");
    let deadline = Instant::now() + Duration::from_secs(60);
    let logged = loop {
        let logged = fs::read_to_string(&log).unwrap();
        if up(&logged) || Instant::now() > deadline {
            break logged;
        }
        std::thread::sleep(Duration::from_millis(20));
    };
    let proc = |name: &str| fs::read_to_string(format!("/proc/{}/{name}", aggregator.id())).unwrap();
    let (arguments, limits) = (proc("cmdline"), proc("limits"));
    aggregator.kill().unwrap();
    aggregator.wait().unwrap();
    assert!(up(&logged), "{logged}");
    let warned = |line: &str| line.starts_with('{') && line.contains("SUBMITTER") && line.contains("keystore is safer");
    assert!(logged.lines().any(warned), "the log does not warn of a key in the environment: {logged}");
    for text in [logged, arguments] {
        assert!(!text.contains("SECRET") && !text.contains(KEY), "a secret shows in {text}");
    }
    let core = limits.lines().find(|line| line.starts_with("Max core file size")).unwrap();
    assert_eq!(core.split_whitespace().skip(4).take(2).collect::<Vec<_>>(), ["0", "0"], "{core}");
}

#[test]
fn a_listing_exits_quietly_on_a_closed_pipe() {
    let directory = tempfile::tempdir().unwrap();
    let config = configuration(directory.path());
    for list in ["ledger", "evidence"] {
        let mut command = Command::new(BINARY);
        command.args([list, "--config", &config]).env_clear().stdin(Stdio::null());
        let mut listing = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        drop(listing.stdout.take());
        let output = listing.wait_with_output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{list}: {}", output_text(&output));
    }
}

#[test]
fn top_reports_an_unreachable_aggregator() {
    let output = run(&["top", "--once", "--url", "http://user:SECRET@127.0.0.1:1"]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("nothing answers") && !text.contains("SECRET"), "{text}");
}

#[test]
fn completions_end_quietly_when_their_reader_leaves() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = Command::new(BINARY).args(["completions", "bash"]).stdout(writer).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert_ne!(output.status.code(), Some(101));
}

#[tokio::test]
async fn a_file_with_endpoints_address_and_key_is_complete() {
    use alloy::sol_types::SolCall;
    use ditto_chain::bindings::attestation_center::AttestationCenter::announceCall;

    const SUBMITTER: &str = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    let chain = ditto_harness::settlement::Chain::start(1, 0).await;
    let center = chain.contracts.attestation_center;
    let text = format!(
        "chains.10.pin_lag_seconds = 2\nchains.31337.contracts.registry = '{}'\n\
         [network]\nname = 'announced'\naggregator = '{SUBMITTER}'",
        chain.counter
    );
    chain.send(chain.owner, center, announceCall { text }.abi_encode(), 0).await;
    let directory = tempfile::tempdir().unwrap();
    let file = format!(
        "state_dir = '.'\nkeys.submitter.env = 'KEY'\n[chains.31337]\nrpc = ['{}']\ncontracts.attestation_center = '{center}'",
        chain.anvil.url
    );
    std::fs::write(directory.path().join("aggregator.toml"), file).unwrap();
    for (flags, expected) in [(&[][..], "network    announced"), (&["--offline"], "without reading the network's")] {
        let mut command = Command::new(BINARY);
        command.args(["config", "check", "--config", "aggregator.toml"]).args(flags);
        let output = command.current_dir(&directory).env_clear().env("KEY", KEY).output().unwrap();
        assert!(output.status.success() && output_text(&output).contains(expected), "{}", output_text(&output));
    }
}

#[tokio::test]
async fn doctor_accepts_an_announced_key_and_reports_code_at_its_address() {
    use alloy::sol_types::SolCall;
    use ditto_chain::bindings::attestation_center::AttestationCenter::announceCall;

    const NEXT: &str = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";
    let chain = ditto_harness::settlement::Chain::start(1, 0).await;
    let (center, directory) = (chain.contracts.attestation_center, tempfile::tempdir().unwrap());
    let announce = async |change: &str| {
        let text = format!(
            "registry_first_block = 1\nchains.10.pin_lag_seconds = 2\nchains.31337.contracts.registry = '{}'\n\
             [network]\nname = 'test'\naggregator = '{}'\n{change}",
            chain.counter, chain.network.aggregator
        );
        chain.send(chain.owner, center, announceCall { text }.abi_encode(), 0).await;
    };
    let expect = |expected: &str| {
        let own = [
            "state_dir=.",
            "keys.submitter.env=KEY",
            "telemetry.listen=127.0.0.1:0",
            "p2p.listen=['/ip4/127.0.0.1/tcp/0']",
        ];
        let mut command = Command::new(BINARY);
        command.args(["doctor", "--json", "--node-url", &chain.anvil.url, "--contract-addr", &center.to_string()]);
        command.args(own.into_iter().flat_map(|setting| ["--set", setting]));
        let text = output_text(&command.current_dir(&directory).env_clear().env("KEY", KEY).output().unwrap());
        assert!(text.contains(expected), "{expected}: {text}");
    };
    announce("").await;
    expect("have governance announce a change");
    announce(&format!("#: changes.9000.aggregator = '{NEXT}'")).await;
    // STOP, and REVERT.
    for (code, expected) in [("0x00", "has code, which runs"), ("0x5f5ffd", "has code that refuses ether")] {
        chain.ask("anvil_setCode", serde_json::json!([NEXT, code])).await;
        expect(expected);
    }
    chain.end_grace().await;
    expect("raise `graceSeconds`");
}
