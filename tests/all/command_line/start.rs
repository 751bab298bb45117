//! How `config check` and `run` report configuration problems, and which settings SIGHUP reloads.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use axum::{Json, Router};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{BINARY, support};

/// A directory with a valid configuration, changed by `change`.
fn prepare(change: impl FnOnce(String) -> String) -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    support::write_keys(directory.path());
    let config = directory.path().join("operator.toml");
    fs::write(&config, change(support::configuration(directory.path()))).unwrap();
    (directory, config)
}

fn check(config: &PathBuf) -> Output {
    Command::new(BINARY).args(["config", "check", "--config"]).arg(config).env_clear().output().unwrap()
}

#[test]
fn a_good_configuration_is_good_and_shows_no_secret() {
    let (_directory, config) = prepare(|good| good);
    let output = check(&config);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let shown = Command::new(BINARY).args(["config", "show", "--config"]).arg(&config).output().unwrap();
    assert!(shown.status.success());
    assert!(!String::from_utf8_lossy(&shown.stdout).contains(&"22".repeat(32)));
}

#[test]
fn an_error_names_its_field() {
    for (from, to, named) in [
        ("slot_seconds = 2", "slot_seconds = \"two\"", "network.slot_seconds"),
        ("name = \"test\"", "nmae = \"test\"", "name"),
        ("/signer\"", "/nothing\"", "keys.signer"),
        ("http://127.0.0.1:1", "ftp://127.0.0.1:1", "chains.31337.rpc"),
        ("[\"/ip4/127.0.0.1/tcp/0\"]", "[\"/ip4/127.0.0.1/udp/9100\"]", "`p2p.listen`"),
        ("[telemetry]", "[sandbox]\nqueue = 0\n[telemetry]", "sandbox.queue"),
        ("[telemetry]", "[telemetry]\nlog.filter = \"ditto_telemetry=shouting\"", "`telemetry.log.filter`"),
    ] {
        let (_directory, config) = prepare(|good| good.replace(from, to));
        let output = check(&config);
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && text.contains(named), "{to}: {text}");
    }
}

/// A configuration of an earlier release with such a value must still start.
#[test]
fn an_unusable_value_is_refused_by_the_check_and_reported_at_the_start() {
    let (_directory, config) = prepare(|good| {
        let fee = "[standby.submission]\nmin_priority_fee_wei = 1\nmax_fee_wei = 500\n[telemetry]";
        good.replace("[telemetry]", fee).replace("rpc = [", "timeout_ms = 3\nrpc = [")
    });
    let checked = check(&config);
    let started = Command::new(BINARY).args(["run", "--config"]).arg(&config).output().unwrap();
    let errors = [&checked, &started].map(|output| String::from_utf8_lossy(&output.stderr).into_owned());
    for errors in &errors {
        for part in [
            "`chains.31337.timeout_ms` (set in",
            "For 3 s, write 3000",
            "`standby.submission.max_fee_wei`",
            "(200 gwei)",
        ] {
            assert!(errors.contains(part), "{part}: {errors}");
        }
    }
    assert!(
        !checked.status.success() && errors[1].contains("journal init"),
        "it goes on to the journal: {}",
        errors[1]
    );
}

#[test]
fn a_cause_is_printed_once() {
    let output = check(&PathBuf::from("/nonexistent/operator.toml"));
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(text.matches("No such file").count(), 1, "{text}");
}

#[test]
fn a_rule_that_nothing_confirms_is_named_and_the_file_is_not_called_good() {
    for rule in ["attempts = 5", "task_definition = 2", "ranks = 2", "validity_slots = 4", "batch_gas = 9000000"] {
        let (_directory, config) =
            prepare(|good| good.replace("slot_seconds = 2", &format!("slot_seconds = 2\n{rule}")));
        for more in [&[][..], &["--offline"]] {
            let output =
                Command::new(BINARY).args(["config", "check", "--config"]).arg(&config).args(more).output().unwrap();
            let (text, warned) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
            let key = rule.split(' ').next().unwrap();
            assert!(output.status.success() && !text.contains("is good"), "{text}");
            assert!(warned.contains(&format!("`network.{key}`")) && warned.contains("by default"), "{warned}");
        }
    }
}

#[test]
fn a_wrong_key_is_named_and_never_printed() {
    let (directory, config) = prepare(|good| good);
    let key = "ff".repeat(32);
    fs::write(directory.path().join("consensus"), &key).unwrap();
    let output = check(&config);
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && text.contains("keys.consensus"), "{text}");
    assert!(!text.contains(&key), "a key was printed");
    fs::set_permissions(directory.path().join("signer"), fs::Permissions::from_mode(0o644)).unwrap();
    fs::write(directory.path().join("consensus"), "11".repeat(32)).unwrap();
    let text = String::from_utf8_lossy(&check(&config).stderr).into_owned();
    assert!(text.contains("keys.signer") && text.contains("chmod"), "{text}");
}

#[test]
fn a_node_that_is_down_at_start_is_reported_and_tried_again() {
    let (_directory, config) = prepare(|good| good);
    let without = Command::new(BINARY).args(["run", "--config"]).arg(&config).output().unwrap();
    let text = String::from_utf8_lossy(&without.stderr).into_owned();
    assert!(
        !without.status.success() && text.contains("journal init"),
        "without a journal the operator signs nothing: {text}"
    );
    let made = Command::new(BINARY).args(["journal", "--config"]).arg(&config).arg("init").output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let mut operator = Command::new(BINARY)
        .args(["run", "--config"])
        .arg(&config)
        .stderr(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(operator.stderr.take().unwrap()).lines();
    let text = lines.by_ref().map_while(Result::ok).find(|line| line.contains("127.0.0.1:1"));
    assert!(text.is_some_and(|line| line.contains("31337")), "the message names the chain and the endpoint");
    assert!(operator.try_wait().unwrap().is_none(), "the operator keeps trying");
    let pid = operator.id();
    assert!(Command::new("kill").args(["-TERM", &pid.to_string()]).status().unwrap().success());
    assert!(operator.wait().unwrap().success(), "the waiting operator stops cleanly");
    assert!(!lines.map_while(Result::ok).any(|line| line.contains("panicked")));
}

/// An endpoint that only knows its chain id.
async fn chain_id(Json(asked): Json<Vec<Value>>) -> Json<Vec<Value>> {
    let answers = asked.iter().map(|asked| json!({ "jsonrpc": "2.0", "id": asked["id"], "result": "0x7a69" }));
    Json(answers.collect())
}

/// Starts such an endpoint and returns its URL; it stops with the runtime.
fn node(runtime: &tokio::runtime::Runtime) -> String {
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    runtime.spawn(async move { axum::serve(listener, Router::new().fallback(chain_id)).await });
    url
}

#[test]
fn sighup_reloads_filter_and_endpoints_and_names_keys_that_need_a_restart() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (_directory, config) = prepare(|good| good.replace("http://127.0.0.1:1", "http://127.0.0.1:1/v2/OLD"));
    let mut operator = Command::new(BINARY)
        .args(["run", "--new-journal", "--config"])
        .arg(&config)
        .stderr(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let pid = operator.id().to_string();
    let lines = BufReader::new(operator.stderr.take().unwrap()).lines().map_while(Result::ok);
    let mut lines = lines.inspect(|line| assert!(!line.contains("/v2/"), "the log shows a provider's key: {line}"));
    // Signals are handled before it connects to its chain.
    assert!(lines.any(|line| line.contains("127.0.0.1:1")));
    let good = fs::read_to_string(&config).unwrap();
    let moved = good.replace("http://127.0.0.1:1/v2/OLD", &format!("{}/v2/NEW", node(&runtime)));
    for (file, expected) in [
        (format!("{good}\n[telemetry.log]\nfilter = \"info,ditto_operator=debug\""), "log filter updated"),
        (good.replace("slot_seconds = 2", "slot_seconds = 3"), "network.slot_seconds"),
        // A new key of the provider, with no server that accepts it.
        (good.replace("/v2/OLD", "/v2/NEW"), "cannot update the RPC endpoints"),
        (moved.clone(), "RPC endpoints updated"),
        (moved, "the configuration has not changed"),
        (good.replace("slot_seconds", "slot_second"), "nothing changed"),
    ] {
        fs::write(&config, file).unwrap();
        assert!(Command::new("kill").args(["-HUP", &pid]).status().unwrap().success());
        // The log ends with the process, so this cannot wait forever for an operator that SIGHUP ended.
        assert!(lines.any(|line| line.contains(expected)), "{expected}");
    }
    assert!(Command::new("kill").args(["-TERM", &pid]).status().unwrap().success());
    assert!(operator.wait().unwrap().success());
}
