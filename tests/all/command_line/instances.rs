//! Several instances on one machine. `make packages-test` runs them as services, on two chains.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

use ditto_announcement::ContractFlags;
use ditto_daemon::ports::free_port;
use ditto_operator::config::OperatorConfig;

use super::BINARY;
use super::support::{configuration, private, write_keys};

/// Returns the standard output, or the standard error after a failure.
fn run(directory: &Path, words: &str) -> Result<String, String> {
    let mut command = Command::new(BINARY);
    command.current_dir(directory).env("DITTO_CONFIG", "operator.toml").args(words.split(' '));
    let output = command.output().unwrap();
    if output.status.success() {
        Ok(String::from_utf8(output.stdout).unwrap())
    } else {
        Err(String::from_utf8(output.stderr).unwrap())
    }
}

fn first_instance() -> tempfile::TempDir {
    let directory = tempfile::Builder::new().prefix("my nodes ü").tempdir().unwrap();
    write_keys(directory.path());
    private(&directory.path().join("operator.toml"), &configuration(directory.path()));
    directory
}

fn more_keys(directory: &Path, byte: &str) {
    fs::create_dir(directory).unwrap();
    private(&directory.join("consensus.json"), &byte.repeat(32));
    private(&directory.join("signer.json"), &byte.repeat(32));
}

#[test]
fn each_instance_gets_its_own_keys_state_and_ports() {
    let directory = first_instance();
    let root = directory.path();
    let taken = free_port().unwrap();
    let _listener = TcpListener::bind(("127.0.0.1", taken)).unwrap();
    let text = configuration(root).replace("127.0.0.1:0", &format!("127.0.0.1:{}", taken - 1));
    private(&root.join("operator.toml"), &text.replace("/tcp/0", &format!("/tcp/{}", taken - 2)));

    let mut ports = BTreeSet::from([taken - 2, taken - 1, taken]);
    for (name, byte) in [("b", "12"), ("c", "13")] {
        more_keys(&root.join(name), byte);
        run(root, &format!("instance add {name} --keys {name}")).unwrap();
        run(root, &format!("journal init --config operator-{name}.toml")).unwrap();
        assert!(root.join(format!("operator-{name}/journal.redb")).exists());
        let config =
            OperatorConfig::load(Some(&root.join(format!("operator-{name}.toml"))), &[], &ContractFlags::default())
                .unwrap()
                .value;
        assert_eq!(config.keys.signer.file, Some(root.join(name).join("signer.json")));
        let p2p = config.p2p.listen[0].to_string();
        assert!(ports.insert(p2p.strip_prefix("/ip4/127.0.0.1/tcp/").unwrap().parse().unwrap()));
        assert!(ports.insert(config.telemetry.listen.port()));
    }
    let services = run(root, "instance list --dir . --services").unwrap();
    assert_eq!(services, "ditto-operator\nditto-operator@b\nditto-operator@c\n");
    assert!(run(root, "instance add b --keys c").unwrap_err().contains("not overwritten"));
}

#[test]
fn a_refused_instance_leaves_no_file() {
    let directory = first_instance();
    let root = directory.path();
    more_keys(&root.join("copy"), "11");
    more_keys(&root.join("new"), "12");
    for (words, cause) in [
        ("b", "the same consensus key"),
        ("b --keys copy", "the same consensus key"),
        ("b --keys nowhere", "nowhere/consensus.json"),
        ("b --keys new --set p2p.lisen=1", "did you mean `listen`"),
        ("../b --keys new", "letters, digits"),
    ] {
        let error = run(root, &format!("instance add {words}")).unwrap_err();
        assert!(error.contains(cause), "{words}: {error}");
        assert!(!root.join("operator-b.toml").exists(), "{words}");
    }
}

#[test]
fn trace_refuses_the_history_of_another_network() {
    let directory = first_instance();
    run(directory.path(), "journal init").unwrap();
    let error = run(directory.path(), "trace 1 --set network.name=other").unwrap_err();
    assert!(error.contains("belongs to network test/eip155:31337"), "{error}");
}
