//! Key management: creates, opens and changes keystores, and checks that no key or password leaks.

use std::fs;
use std::io::Read;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

use tempfile::TempDir;

use super::{BINARY, support};

const PASSWORD: &str = "correct horse battery";
const KEY: &str = "1111111111111111111111111111111111111111111111111111111111111111";

fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    command.args(arguments).env_clear().stdin(Stdio::null());
    command
}

fn run(arguments: &[&str]) -> Output {
    command(arguments).output().unwrap()
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

fn good(output: Output) -> String {
    assert!(output.status.success(), "{}", output_text(&output));
    output_text(&output)
}

fn private(path: &Path, content: &str) -> String {
    support::private(path, content);
    path.to_str().unwrap().to_owned()
}

/// A directory with a password file, and keystores of all three keys in `keys`.
fn generated() -> (TempDir, String, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let password = private(&directory.path().join("password"), PASSWORD);
    let keys = directory.path().join("keys");
    let made = run(&["generate", "--out", keys.to_str().unwrap(), "--password-file", &password, "--light"]);
    let text = good(made);
    for name in ["controller.json", "signer.json", "consensus.json", "ditto-operator doctor"] {
        assert!(text.contains(name), "{text}");
    }
    (directory, password, keys)
}

fn config(directory: &Path, keys: &str) -> String {
    let text = support::configuration(directory);
    let (begin, end) = (text.find("[keys]").unwrap(), text.find("[telemetry]").unwrap());
    let text = format!("{}{keys}\n{}", &text[..begin], &text[end..]);
    private(&directory.join("operator.toml"), &text)
}

fn keystores(keys: &Path, password: &str) -> String {
    let keys = keys.display();
    format!(
        "[keys.consensus]\nfile = \"{keys}/consensus.json\"\npassword_file = \"{password}\"\n\
         [keys.signer]\nfile = \"{keys}/signer.json\"\npassword_file = \"{password}\"\n"
    )
}

#[test]
fn an_operator_runs_with_generated_keystores() {
    let (directory, password, keys) = generated();
    for name in ["controller.json", "signer.json", "consensus.json"] {
        assert_eq!(fs::metadata(keys.join(name)).unwrap().permissions().mode() & 0o777, 0o600);
    }
    let config = config(directory.path(), &keystores(&keys, &password));
    good(run(&["config", "check", "--config", &config]));
    let shown = good(run(&["keys", "--config", &config]));
    let signer = keys.join("signer.json");
    let described = good(run(&["keys", "show", signer.to_str().unwrap()]));
    let address = described.split_whitespace().last().unwrap();
    assert!(address.starts_with("0x") && shown.contains(address), "{shown} {described}");
    let registration = good(run(&[
        "keys",
        "--config",
        &config,
        "registration",
        "--controller",
        "0x00000000000000000000000000000000000000aa",
    ]));
    assert!(registration.contains("0x0000000000000000000000000000000000000003") && registration.contains(address));
    // With a wrong password, the error says so and names the key.
    private(Path::new(&password), "something else");
    let output = run(&["config", "check", "--config", &config]);
    assert!(!output.status.success() && output_text(&output).contains("`keys.consensus`"), "{}", output_text(&output));
}

#[test]
fn exchanged_keystores_are_noticed() {
    let (directory, password, keys) = generated();
    let exchanged = keystores(&keys, &password).replace("consensus.json", "controller.json");
    let config = config(directory.path(), &exchanged);
    let output = run(&["config", "check", "--config", &config]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("`keys.consensus`") && text.contains("exchanged"), "{text}");
}

#[test]
fn a_key_is_imported_exported_and_gets_a_new_password() {
    let directory = tempfile::tempdir().unwrap();
    let at = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
    let (bare, password) = (private(Path::new(&at("bare")), KEY), private(Path::new(&at("password")), PASSWORD));
    let newer = private(Path::new(&at("newer")), "another password");
    let keystore = at("signer.json");
    let imported = run(&[
        "keys",
        "import",
        &keystore,
        "--kind",
        "ecdsa",
        "--from",
        &bare,
        "--password-file",
        &password,
        "--light",
    ]);
    let text = good(imported);
    assert!(text.contains("0x19E7E376E7C213B7E7e7e46cc70A5dD086DAff2A") && !text.contains(KEY), "{text}");
    let again = run(&["keys", "import", &keystore, "--kind", "ecdsa", "--from", &bare, "--password-file", &password]);
    assert!(!again.status.success() && output_text(&again).contains("there already"));
    assert!(!fs::read_to_string(&keystore).unwrap().contains(KEY));

    let change =
        ["keys", "password", &keystore, "--password-file", &password, "--new-password-file", &newer, "--light"];
    good(run(&change));
    assert!(!run(&change).status.success(), "the old password no longer opens it");
    assert_eq!(fs::metadata(&keystore).unwrap().permissions().mode() & 0o777, 0o600);
    let exported = run(&["keys", "export", &keystore, "--password-file", &newer]);
    assert_eq!(String::from_utf8_lossy(&exported.stdout).trim(), KEY);
    let out = at("out");
    good(run(&["keys", "export", &keystore, "--password-file", &newer, "--out", &out]));
    assert_eq!(fs::metadata(&out).unwrap().permissions().mode() & 0o777, 0o600);

    // Not below the order of BLS12-381, so not a consensus key.
    let high = private(Path::new(&at("high")), &"ee".repeat(32));
    let output =
        run(&["keys", "import", &at("c.json"), "--kind", "bls", "--from", &high, "--password-file", &password]);
    assert!(
        !output.status.success()
            && output_text(&output).contains("order")
            && !output_text(&output).contains(&"ee".repeat(32))
    );
    let short = private(Path::new(&at("short")), "short");
    let output = run(&["keys", "import", &at("s.json"), "--kind", "ecdsa", "--from", &bare, "--password-file", &short]);
    assert!(!output.status.success() && output_text(&output).contains("8"), "{}", output_text(&output));
}

#[test]
fn no_password_prompt_appears_without_a_terminal() {
    let output = run(&["generate", "--out", "/nonexistent/keys"]);
    let text = output_text(&output);
    assert!(
        !output.status.success() && text.contains("--password-file") && text.contains("--show-private-keys"),
        "{text}"
    );
    let (directory, _password, keys) = generated();
    let without =
        keystores(&keys, "x").lines().filter(|line| !line.contains("password_file")).collect::<Vec<_>>().join("\n");
    let config = config(directory.path(), &without);
    let output = run(&["config", "check", "--config", &config]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("`keys.consensus.password_file`"), "{text}");
    // One systemd credential serves both keys.
    private(&directory.path().join("keystore-password"), PASSWORD);
    let mut check = command(&["config", "check", "--config", &config]);
    good(check.env("CREDENTIALS_DIRECTORY", directory.path()).output().unwrap());
}

/// Reads a process's output until a line contains `until`. Bounded, because the process ends by itself on a
/// failure.
fn wait_for(output: &mut impl Read, until: &str) -> String {
    let (mut received, mut byte) = (Vec::new(), [0]);
    while output.read(&mut byte).is_ok_and(|count| count == 1) {
        received.push(byte[0]);
        if byte[0] == b'\n' && String::from_utf8_lossy(&received).contains(until) {
            break;
        }
    }
    String::from_utf8_lossy_owned(received)
}

#[test]
fn keys_of_the_environment_work_with_a_warning_and_nothing_shows_them() {
    let directory = tempfile::tempdir().unwrap();
    let config = config(directory.path(), "");
    let missing = run(&["config", "check", "--config", &config]);
    assert!(output_text(&missing).contains("CONSENSUS_PRIVATE_KEY"), "{}", output_text(&missing));
    let keys = [("EXECUTOR_PRIVATE_KEY", KEY), ("CONSENSUS_PRIVATE_KEY", KEY)];
    let text = good(command(&["journal", "--config", &config, "init"]).envs(keys).output().unwrap());
    // Commands without a log warn, too.
    assert!(text.contains("CONSENSUS_PRIVATE_KEY") && text.contains("keystore is safer"), "{text}");
    let mut operator =
        command(&["run", "--config", &config]).envs(keys).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut errors = operator.stderr.take().unwrap();
    // It waits for its chain: everything before that is printed.
    let text = wait_for(&mut errors, "127.0.0.1:1");
    assert!(text.contains("EXECUTOR_PRIVATE_KEY") && text.contains("keystore is safer"), "{text}");
    assert!(!text.contains(KEY), "a key was printed");
    let arguments = fs::read(format!("/proc/{}/cmdline", operator.id())).unwrap();
    assert!(!String::from_utf8_lossy(&arguments).contains(KEY));
    // In /proc, the files of a non-dumpable process belong to root: its memory, and this one. (The check proves
    // nothing when root runs the tests.)
    assert_eq!(fs::metadata(format!("/proc/{}/environ", operator.id())).unwrap().uid(), 0);
    operator.kill().unwrap();
    operator.wait().unwrap();
}

/// Ends a process with SIGQUIT, whose default is a core dump, without any limits; returns whether it dumped.
fn dumps(mut process: std::process::Child) -> bool {
    Command::new("kill").args(["-QUIT", &process.id().to_string()]).status().unwrap();
    let deadline = Instant::now() + Duration::from_secs(30);
    loop {
        if let Some(status) = process.try_wait().unwrap() {
            return status.core_dumped();
        }
        assert!(Instant::now() < deadline, "the process does not end");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn the_operator_leaves_no_core_dump() {
    let (directory, password, keys) = generated();
    let config = config(directory.path(), &keystores(&keys, &password));
    let made = command(&["journal", "--config", &config, "init"]).output().unwrap();
    assert!(made.status.success(), "{}", output_text(&made));
    let unlimited = |program: &str| {
        let mut shell = Command::new("/bin/sh");
        shell.arg("-c").arg(format!("ulimit -c unlimited; exec {program}")).current_dir(directory.path());
        shell.stdout(Stdio::null()).stderr(Stdio::piped()).stdin(Stdio::null());
        shell.spawn().unwrap()
    };
    let mut operator = unlimited(&format!("{BINARY} run --config {config}"));
    wait_for(&mut operator.stderr.take().unwrap(), "127.0.0.1:1");
    assert!(!dumps(operator), "the operator left a core dump");
    // If nothing can dump on this machine, report that the test proves nothing.
    if !dumps(unlimited("sleep 60")) {
        println!("this machine dumps no process at all, so the above proves nothing here");
    }
}
