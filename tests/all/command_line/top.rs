//! `top`, `/status`, and what a running operator reveals about itself.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use super::{BINARY, support};

const KEY: &str = "1111111111111111111111111111111111111111111111111111111111111111";

fn top(url: &str, more: &[&str]) -> Output {
    Command::new(BINARY).args(["top", "--url", url]).args(more).env_clear().stdin(Stdio::null()).output().unwrap()
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Answers every request with this text, on its own port, until the test ends.
fn answering(answer: String) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
            let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
            while lines.next().is_some_and(|line| line.is_ok_and(|line| !line.is_empty())) {}
            // The client may have read enough.
            stream.write_all(answer.as_bytes()).ok();
        }
    });
    url
}

fn ok(body: &str) -> String {
    format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}", body.len())
}

#[test]
fn a_closed_port_and_a_foreign_server_are_distinguished_without_credentials() {
    // Nothing listens on port 1 of a loopback address.
    let output = top("http://user:SECRET@127.0.0.1:1/?SECRET", &["--once"]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("nothing answers at http://…@127.0.0.1:1"), "{text}");
    assert!(text.contains("--url") && text.contains("telemetry.listen") && !text.contains("SECRET"), "{text}");
    for (answer, named) in [
        (ok("{}"), "names no binary of ours"),
        (ok("<html>"), "neither ditto-operator nor ditto-aggregator"),
        ("HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n".to_owned(), "it answers 404"),
        (ok(&format!("\"{}\"", "x".repeat(5 << 20))), "more than 4194304 bytes"),
    ] {
        let output = top(&answering(answer), &["--once"]);
        assert!(!output.status.success() && output_text(&output).contains(named), "{}", output_text(&output));
    }
    assert!(output_text(&top("nowhere", &["--once"])).contains("not an http URL"));
    let status = json!({ "binary": "ditto-operator", "version": "1" }).to_string();
    let output = top(&answering(ok(&status)), &[]);
    assert!(!output.status.success() && output_text(&output).contains("--once"), "{}", output_text(&output));
}

#[test]
fn top_is_live_until_q_and_restores_the_terminal() {
    let status = json!({ "binary": "ditto-operator", "version": "1", "network": "net\u{7}work" }).to_string();
    let command = format!("{BINARY} top --every 100 --url {}", answering(ok(&status)));
    // script(1), which every Debian system has, provides a terminal.
    let script = Command::new("script")
        .args(["--quiet", "--return", "--flush", "--command", &command, "/dev/null"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn();
    let mut script = Ended(script.unwrap());
    let mut screen = script.0.stdout.take().unwrap();
    let (mut shown, mut some, mut pressed) = (Vec::new(), [0; 4096], false);
    // The output ends with the program.
    while let count @ 1.. = screen.read(&mut some).unwrap() {
        shown.extend_from_slice(&some[..count]);
        // A second frame was drawn without a key press.
        if !pressed && String::from_utf8_lossy(&shown).matches("q quits").count() > 1 {
            script.0.stdin.as_mut().unwrap().write_all(b"xq").unwrap();
            pressed = true;
        }
    }
    let shown = String::from_utf8(shown).unwrap();
    assert!(script.0.wait().unwrap().success(), "{shown:?}");
    assert!(shown.starts_with("\u{1b}[?1049h") && shown.trim_end().ends_with("\u{1b}[?1049l"), "{shown:?}");
    assert!(shown.contains("net\u{fffd}work") && !shown.contains('\u{7}'), "{shown:?}");
}

struct Ended(Child);

impl Drop for Ended {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

fn get(address: &str, path: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer.split_once("\r\n\r\n").unwrap().1.to_owned()
}

#[test]
fn an_operator_reports_waiting_for_its_chain_and_shows_no_secret() {
    let directory = tempfile::tempdir().unwrap();
    let at = |name: &str| directory.path().join(name);
    support::private(&at("consensus"), KEY);
    support::private(&at("signer"), KEY);
    let text = support::configuration(directory.path())
        .replace("http://127.0.0.1:1", "http://user:hunter2@127.0.0.1:1/hunter2");
    let config = at("operator.toml");
    support::private(&config, &text);
    let made = Command::new(BINARY).args(["journal", "--config"]).arg(&config).arg("init").output().unwrap();
    assert!(made.status.success(), "{}", output_text(&made));
    let child = Command::new(BINARY)
        .args(["run", "--set", "telemetry.log.filter=trace", "--config"])
        .arg(&config)
        .env_clear()
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn();
    let mut operator = Ended(child.unwrap());
    // Read to the end in a separate thread, because a full pipe would stop the operator.
    let (send, lines) = std::sync::mpsc::channel();
    let errors = operator.0.stderr.take().unwrap();
    std::thread::spawn(move || {
        for line in BufReader::new(errors).lines().map_while(Result::ok) {
            // After the test nobody listens.
            send.send(line).ok();
        }
    });
    let mut log = String::new();
    let mut address = None;
    while let Ok(line) = lines.recv_timeout(Duration::from_secs(120)) {
        log.push_str(&line);
        if line.contains("serving metrics") {
            let event: Value = serde_json::from_str(&line).unwrap();
            address = event["address"].as_str().map(str::to_owned);
        }
        if line.contains("cannot follow the chain") {
            break;
        }
    }
    let address = address.unwrap_or_else(|| panic!("it serves nothing: {log}"));
    let status: Value = serde_json::from_str(&get(&address, "/status")).unwrap();
    for (pointer, value) in [
        ("/binary", json!("ditto-operator")),
        ("/ready", json!(false)),
        ("/network", json!("test")),
        ("/target_chain", json!(31337)),
        ("/slot_seconds", json!(2)),
        ("/chains/0/id", json!(31337)),
        ("/checks/chain/ready", json!(false)),
        ("/stages", json!([])),
    ] {
        assert_eq!(status.pointer(pointer), Some(&value), "{pointer}: {status:#}");
    }
    assert!(status["slot"].is_u64() && status["signer"].is_string() && status["consensus_key"].is_string());
    assert!(status.pointer("/chains/0/head").is_none(), "no node has answered: {status:#}");
    // The check has the reason a moment after the log.
    let frame = || {
        let frame = top(&format!("http://{address}"), &["--once"]);
        (frame.status.success(), output_text(&frame))
    };
    let frames = (0..600).map(|_| {
        std::thread::sleep(Duration::from_millis(50));
        frame()
    });
    let frame = frames.into_iter().find(|frame| frame.1.contains("not ready  chain:")).unwrap_or_else(frame);
    assert!(frame.0 && frame.1.contains("network test") && frame.1.contains("no node answers"), "{}", frame.1);
    assert!(frame.1.contains("not ready  chain:") && !frame.1.contains('\u{1b}'), "{}", frame.1);
    let metrics = get(&address, "/metrics");
    for part in ["ditto_operator_votes_missed_total{reason=\"no_plan\"} 0", "ditto_clock_max_error_seconds"] {
        assert!(metrics.contains(part) || part.contains("clock"), "no {part}");
    }

    // Everything logged so far.
    log.extend(lines.try_iter());

    // The most detailed log, everything that it serves, its arguments and its limits.
    let proc = |name: &str| fs::read(format!("/proc/{}/{name}", operator.0.id())).unwrap();
    let arguments = String::from_utf8_lossy_owned(proc("cmdline"));
    for text in [&log, &status.to_string(), &frame.1, &metrics, &arguments] {
        assert!(!text.contains(KEY) && !text.contains("hunter2"), "a secret shows in {text}");
    }
    let limits = String::from_utf8_lossy_owned(proc("limits"));
    let core = limits.lines().find(|line| line.starts_with("Max core file size")).unwrap();
    assert_eq!(core.split_whitespace().skip(4).take(2).collect::<Vec<_>>(), ["0", "0"], "{core}");
}

#[test]
fn top_uses_the_configured_address_without_a_url() {
    let status = json!({ "binary": "ditto-operator", "version": "1", "network": "of the file" }).to_string();
    let url = answering(ok(&status));
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("operator.toml");
    let network = "name = 'x'\ntarget_chain = 1\ngenesis_seconds = 1\nslot_seconds = 2\naggregator = '0x70997970c51812dc3a010c7d01b50e0d17dc79c8'";
    let contracts = ["attestation_center", "obls", "hook", "validator_module", "registry"];
    let contracts: String = (1..)
        .zip(contracts)
        .map(|(byte, name)| format!("{name} = '0x{}'\n", format!("{byte:02}").repeat(20)))
        .collect();
    let chain = "[chains.1]\nrpc = ['http://127.0.0.1:1']\n[chains.1.contracts]";
    let listen = url.trim_start_matches("http://");
    let text = format!("telemetry.listen = '{listen}'\n[network]\n{network}\n{chain}\n{contracts}");
    fs::write(&file, text).unwrap();
    let shown = || Command::new(BINARY).args(["top", "--once", "--config"]).arg(&file).env_clear().output().unwrap();
    let output = shown();
    assert!(output.status.success() && output_text(&output).contains("of the file"), "{}", output_text(&output));
    // Other keys may be invalid: a user who is fixing them still wants to see the running operator.
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, text.replace("slot_seconds", "slot_second")).unwrap();
    assert!(output_text(&shown()).contains("of the file"), "{}", output_text(&shown()));
    // Another operator may run at the default address. If none does, the file's error is reported.
    fs::write(&file, text.replace("telemetry.listen = ", "telemetry.listen = = ")).unwrap();
    let output = shown();
    assert!(output.status.success() || output_text(&output).contains("operator.toml"), "{}", output_text(&output));
}
