//! The binary in unusual surroundings: a reader that leaves, a proxy, a machine without CA certificates.

use std::process::{Command, Stdio};

use super::BINARY;

#[test]
fn completions_end_quietly_when_their_reader_leaves() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let output = Command::new(BINARY).args(["completions", "bash"]).stdout(writer).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert_ne!(output.status.code(), Some(101));
}

#[test]
fn a_proxy_and_missing_certificates_are_named() {
    let closed = format!("127.0.0.1:{}", ditto_daemon::ports::free_port().unwrap());
    let error = |scheme: &str, variables: &[(&str, &str)]| {
        let mut command = Command::new(BINARY);
        command.args([
            "config",
            "show",
            "--node-url",
            &format!("{scheme}://{closed}"),
            "--contract-addr",
            &"11".repeat(20),
        ]);
        let output = command.env_clear().envs(variables.iter().copied()).stdin(Stdio::null()).output().unwrap();
        String::from_utf8(output.stderr).unwrap()
    };
    let proxy = format!("http://user:SECRET@{closed}");
    let text = error("http", &[("http_proxy", &proxy)]);
    assert!(text.contains(&format!("the proxy {closed}")) && !text.contains("SECRET"), "{text}");
    assert!(!error("http", &[("http_proxy", &proxy), ("no_proxy", "127.0.0.1")]).contains("proxy"));
    let empty = tempfile::NamedTempFile::new().unwrap();
    let no_certificates = [("SSL_CERT_FILE", empty.path().to_str().unwrap())];
    assert!(error("http", &no_certificates).contains("Connection refused"));
    assert!(error("https", &no_certificates).contains("ca-certificates"));
}
