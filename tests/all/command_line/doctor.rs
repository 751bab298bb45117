//! `doctor` on a machine with problems.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use axum::routing::post;
use axum::{Json, Router};
use serde_json::{Value, json};

use super::{BINARY, support};

fn prepare(directory: &Path, telemetry: u16) -> PathBuf {
    support::write_keys(directory);
    let text = support::configuration(directory)
        .replace("listen = \"127.0.0.1:0\"", &format!("listen = \"127.0.0.1:{telemetry}\""))
        .replace("[chains.31337]\n", "bootstrap = [\"/ip4/127.0.0.1/tcp/1\"]\n[chains.31337]\n");
    let config = directory.join("operator.toml");
    fs::write(&config, text).unwrap();
    config
}

fn examine(config: &Path) -> (bool, Vec<Value>) {
    let output = Command::new(BINARY).args(["doctor", "--json", "--config"]).arg(config).env_clear().output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["ok"].as_bool().unwrap(), output.status.success());
    (output.status.success(), report["findings"].as_array().unwrap().clone())
}

fn find<'a>(findings: &'a [Value], section: &str, what: &str) -> &'a Value {
    let found = findings.iter().find(|finding| finding["section"] == section && finding["what"] == what);
    found.unwrap_or_else(|| panic!("no {section}, {what} in {findings:#?}"))
}

#[test]
fn every_fault_is_found_and_comes_with_a_fix() {
    let directory = tempfile::tempdir().unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let config = prepare(directory.path(), taken.local_addr().unwrap().port());
    let (good, findings) = examine(&config);
    assert!(!good);
    assert_eq!(find(&findings, "sandbox", "a run")["status"], "ok", "the check runs a real workflow");
    let writes = find(&findings, "disk", "durable writes");
    assert!(writes["detail"].as_str().unwrap().contains(" ms "), "a slow disk is measured, too: {writes:#}");
    assert_eq!(find(&findings, "chains", "chain 31337, node 0")["status"], "fail");
    assert_eq!(find(&findings, "ports", "telemetry.listen")["status"], "fail");
    assert_eq!(find(&findings, "ports", "p2p.bootstrap")["status"], "warn");
    assert_eq!(find(&findings, "keys", "keys.signer")["status"], "warn", "the key is not in a keystore");
    assert_eq!(find(&findings, "keys", "signer")["detail"], "0x1563915e194D8CfBA1943570603F7606A3115508");
    assert_eq!(find(&findings, "operator", "registration")["status"], "skip");
    for finding in &findings {
        let to_do = finding["fix"].as_str().is_some_and(|fix| fix.len() > 10);
        assert_eq!(to_do, ["warn", "fail"].contains(&finding["status"].as_str().unwrap()), "{finding:#}");
    }
    let text = format!("{findings:?}");
    assert!(!text.contains(&"11".repeat(32)) && !text.contains(&"22".repeat(32)), "a key was printed");
}

#[test]
fn the_machine_is_checked_even_without_a_configuration() {
    let (good, findings) = examine(Path::new("/nonexistent/operator.toml"));
    assert!(!good);
    assert_eq!(findings[0]["status"], "fail");
    assert!(findings[0]["detail"].as_str().unwrap().contains("/nonexistent/operator.toml"));
    assert_eq!(find(&findings, "sandbox", "a run")["status"], "ok");
}

#[test]
fn a_key_that_others_may_read_is_a_fault() {
    let directory = tempfile::tempdir().unwrap();
    let config = prepare(directory.path(), 0);
    fs::set_permissions(directory.path().join("signer"), fs::Permissions::from_mode(0o644)).unwrap();
    let (good, findings) = examine(&config);
    assert!(!good);
    let keys = find(&findings, "keys", "keys");
    assert!(keys["status"] == "fail" && keys["detail"].as_str().unwrap().contains("chmod 600"), "{keys:#}");
}

#[test]
fn a_journal_that_prevents_the_start_is_a_fault() {
    let directory = tempfile::tempdir().unwrap();
    let config = prepare(directory.path(), 0);
    let state = directory.path().join("state");
    let journal = |words: &[&str]| {
        let output =
            Command::new(BINARY).arg("journal").args(words).arg("--config").arg(&config).env_clear().output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    let journal_finding = || {
        let (_, findings) = examine(&config);
        let found = find(&findings, "disk", "journal");
        (found["status"].as_str().unwrap().to_owned(), found["detail"].as_str().unwrap().to_owned())
    };
    assert_eq!(journal_finding().0, "warn", "there is no journal yet");
    journal(&["init"]);
    assert_eq!(journal_finding().0, "ok");
    journal(&["export", "--retire"]);
    let (status, detail) = journal_finding();
    assert!(status == "fail" && detail.contains("signs elsewhere"), "{detail}");
    fs::remove_dir_all(&state).unwrap();
    journal(&["init"]);
    fs::remove_file(state.join("journal.redb.marks")).unwrap();
    let (status, detail) = journal_finding();
    assert!(status == "fail" && detail.contains("marks"), "{detail}");
    fs::write(state.join("journal.redb"), [7; 9_000]).unwrap();
    let (status, detail) = journal_finding();
    assert!(status == "fail" && detail.contains("damaged"), "{detail}");
    // The journal of another key.
    fs::remove_dir_all(&state).unwrap();
    journal(&["init"]);
    fs::write(directory.path().join("consensus"), "12".repeat(32)).unwrap();
    let (_, findings) = examine(&config);
    let found = find(&findings, "disk", "journal");
    let advice = "`keys.consensus` is probably the wrong key: restore";
    assert!(found["status"] == "fail" && found["fix"].as_str().unwrap().starts_with(advice), "{found:#}");
    let mut replace = Command::new(BINARY);
    let output = replace.args(["journal", "init", "--replace", "--config"]).arg(&config).env_clear().output().unwrap();
    let journal_finding = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success()
            && journal_finding.contains(advice)
            && journal_finding.contains("protects the key's stake"),
        "{journal_finding}"
    );
}

/// Everything below a directory that does not belong to this user.
fn not_of(user: u32, directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap());
    let below = entries.flat_map(|entry| {
        let mut found = if entry.file_type().unwrap().is_dir() { not_of(user, &entry.path()) } else { Vec::new() };
        found.extend((entry.metadata().unwrap().uid() != user).then(|| entry.path()));
        found
    });
    below.collect()
}

#[test]
fn files_that_root_writes_into_the_state_directory_belong_to_the_service() {
    let directory = tempfile::tempdir().unwrap();
    if directory.path().metadata().unwrap().uid() != 0 {
        return;
    }
    let config = prepare(directory.path(), 0);
    let state = directory.path().join("state");
    fs::create_dir(&state).unwrap();
    let service = 997;
    chown(&state, Some(service), Some(service)).unwrap();
    let export = state.join("moved/journal.json");
    let commands = [
        vec!["journal", "init"],
        vec!["journal", "init", "--replace"],
        vec!["journal", "export", "--retire", "--to", export.to_str().unwrap()],
        vec!["journal", "import", "--signs-nowhere-else", export.to_str().unwrap()],
        vec!["journal", "check"],
    ];
    for words in commands {
        let output = Command::new(BINARY).args(&words).arg("--config").arg(&config).env_clear().output().unwrap();
        assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
        let foreign = not_of(service, &state);
        assert!(foreign.is_empty(), "{words:?}: {foreign:?}");
    }
    // An older release left a file of root's.
    chown(state.join("journal.redb"), Some(0), Some(0)).unwrap();
    let (_, findings) = examine(&config);
    let owner = find(&findings, "disk", "owner");
    assert!(owner["status"] == "fail" && owner["fix"].as_str().unwrap().contains("chown -R --reference="), "{owner:#}");
}

/// Has 100 blocks, two seconds apart, and answers as if the last one were the newest, whatever the time.
fn frozen_node() -> String {
    let last = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() - 40;
    let hash = |number: u64| format!("0x{:064x}", number + 1);
    let one = move |asked: &Value| {
        let first = asked["params"][0].as_str().unwrap_or_default();
        let number = u64::from_str_radix(first.trim_start_matches("0x"), 16).unwrap_or(100);
        let result = match asked["method"].as_str().unwrap() {
            "eth_chainId" => json!("0x7a69"),
            "eth_getBlockByNumber" => json!({
                "number": format!("0x{number:x}"), "hash": hash(number), "parentHash": hash(number - 1),
                "timestamp": format!("0x{:x}", last - 2 * (100 - number)),
            }),
            _ => json!("0x0"),
        };
        json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result })
    };
    let answer = move |Json(asked): Json<Value>| async move {
        Json(asked.as_array().map_or_else(|| one(&asked), |all| all.iter().map(one).collect()))
    };
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    std::thread::spawn(move || {
        runtime.block_on(async {
            let listener = tokio::net::TcpListener::from_std(listener).unwrap();
            axum::serve(listener, Router::new().route("/", post(answer))).await.unwrap();
        });
    });
    url
}

#[test]
fn a_node_that_answers_and_has_no_new_block_is_a_fault() {
    let directory = tempfile::tempdir().unwrap();
    let config = prepare(directory.path(), 0);
    let text = fs::read_to_string(&config).unwrap();
    fs::write(&config, text.replace("http://127.0.0.1:1", &frozen_node())).unwrap();
    let (_, findings) = examine(&config);
    let node = find(&findings, "chains", "chain 31337, node 0");
    assert!(node["status"] == "fail" && node["detail"].as_str().unwrap().starts_with("no block since 2"), "{node:#}");
    assert_eq!(find(&findings, "clock", "against chain 31337")["status"], "skip");
}

#[test]
fn an_implausible_value_is_a_fault() {
    let directory = tempfile::tempdir().unwrap();
    let config = prepare(directory.path(), 0);
    let text = fs::read_to_string(&config).unwrap();
    fs::write(&config, text.replace("genesis_seconds = 1", "genesis_seconds = 1797967148000")).unwrap();
    let (good, findings) = examine(&config);
    let found = find(&findings, "config", "network.genesis_seconds");
    assert!(
        !good && found["status"] == "fail" && found["detail"].as_str().unwrap().contains("milliseconds"),
        "{found:#}"
    );
}
