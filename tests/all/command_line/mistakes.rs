//! Common typing errors: keys in the place of names, values in other programs' formats, misplaced flags. Each is
//! accepted, or refused with a correction, and no key is ever shown.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use super::{BINARY, support};

/// A key without an account.
const KEY: &str = "a1b2c3d4e5f60718a1b2c3d4e5f60718a1b2c3d4e5f60718a1b2c3d4e5f60718";

/// A directory with keys, and a valid configuration.
fn prepare() -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    support::write_keys(directory.path());
    support::private(&directory.path().join("password"), "correct horse");
    // Commands run in this directory.
    let good = support::configuration(Path::new("."));
    fs::write(directory.path().join("operator.toml"), good).unwrap();
    directory
}

fn command(directory: &Path, line: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    command.args(line).current_dir(directory).env_clear().env("DITTO_CONFIG", "operator.toml").stdin(Stdio::null());
    command
}

fn run(directory: &Path, line: &[&str]) -> Output {
    command(directory, line).output().unwrap()
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// Every command below this one, with its options that take a value.
fn commands(path: &[String], found: &mut Vec<(Vec<String>, Vec<String>)>) {
    let help = Command::new(BINARY).args(path).arg("--help").output().unwrap();
    let help = String::from_utf8(help.stdout).unwrap();
    let options = help.lines().filter_map(|line| {
        let (name, value) = line.split_once("--")?.1.split_once(' ')?;
        (line.starts_with("  ") && value.starts_with('<')).then(|| format!("--{name}"))
    });
    found.push((path.to_vec(), options.collect()));
    let below = help.split_once("\nCommands:\n").map_or("", |(_, below)| below.split("\n\n").next().unwrap());
    for name in
        below.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next().filter(|name| !name.is_empty()))
    {
        if name != "help" {
            commands(&[path, &[name.to_owned()]].concat(), found);
        }
    }
}

#[test]
fn no_option_shows_a_key_that_was_typed_into_it() {
    let directory = prepare();
    let mut all = Vec::new();
    commands(&[], &mut all);
    let tried: usize = all.iter().map(|(_, options)| options.len()).sum();
    assert!(all.len() > 30 && tried > 60, "{} commands, {tried} options", all.len());
    for (path, options) in all {
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        // Half of the options in each of the two forms, because every try starts the program.
        let typed = options.iter().enumerate().map(|(at, option)| match at % 2 {
            0 => vec![option.clone(), KEY.to_owned()],
            _ => vec![format!("{option}=0x{KEY}")],
        });
        for typed in typed.chain([vec![KEY.to_owned()]]) {
            let line: Vec<&str> = path.iter().copied().chain(typed.iter().map(String::as_str)).collect();
            let output = run(directory.path(), &line);
            let text = output_text(&output);
            assert!(!text.contains(&KEY[..16]), "{path:?} {:?}: {text}", typed[0]);
            assert!(!output.status.success() && text.contains("treat that key as exposed"), "{path:?}: {text}");
        }
    }
}

#[test]
fn every_option_that_takes_an_address_checks_its_checksum() {
    let directory = prepare();
    let mut all = Vec::new();
    commands(&[], &mut all);
    let mut tried = 0;
    for (path, options) in all {
        let path: Vec<&str> = path.iter().map(String::as_str).collect();
        let help = output_text(&run(directory.path(), &[&path[..], &["--help"]].concat()));
        // The address of `--listen` is a socket's.
        let takes_address = |option: &&String| {
            *option == "--account" || (*option != "--listen" && help.contains(&format!("{option} <ADDRESS>")))
        };
        // These subcommands inherit it from their parent, which is tried too.
        let is_inherited = |option: &str| option == "--contract-addr" && path.len() > 1 && path[0] != "workflow";
        for option in options.iter().filter(takes_address).filter(|option| !is_inherited(option)) {
            // Without a further option, missing arguments would be reported first.
            let typed = [option.as_str(), "0x70997970C51812dc3A010C7d01b50e0d17dc79c8", "--help"];
            let text = output_text(&run(directory.path(), &[&path[..], &typed].concat()));
            assert!(text.contains("is mistyped"), "{path:?} {option}: {text}");
            tried += 1;
        }
    }
    assert!(tried > 40, "{tried} options");
}

#[test]
fn no_message_shows_a_key_from_the_configuration() {
    let directory = prepare();
    let shown = run(directory.path(), &["config", "show", "--json"]);
    let all: Value = serde_json::from_slice(&shown.stdout).unwrap();
    let good = fs::read_to_string(directory.path().join("operator.toml")).unwrap();
    let keys: Vec<&str> = all.as_array().unwrap().iter().map(|one| one["key"].as_str().unwrap()).collect();
    assert!(keys.len() > 100);
    let forms = [KEY.to_owned(), format!("/etc/ditto/0x{KEY}"), format!("[\"{KEY}\"]")];
    for (key, form) in keys.iter().zip(forms.iter().cycle()) {
        // As a variable, because the file already contains some of them.
        let variable = format!("DITTO_{}", key.to_uppercase().replace('.', "__"));
        let output =
            command(directory.path(), &["config", "check", "--offline"]).env(&variable, form).output().unwrap();
        assert!(!output_text(&output).contains(&KEY[..16]), "{variable}: {}", output_text(&output));
    }
    for line in
        [format!("{KEY} = 1"), format!("[{KEY}]\na = 1"), format!("x = {KEY}"), format!("keys.signer.env = '{KEY}'")]
    {
        fs::write(
            directory.path().join("operator.toml"),
            format!("{line}\n{}", good.replace("signer = {", "other = {")),
        )
        .unwrap();
        for what in
            [vec!["config", "check"], vec!["config", "show"], vec!["run"], vec!["journal", "check"], vec!["keys"]]
        {
            let text = output_text(&run(directory.path(), &what));
            assert!(!text.contains(&KEY[..16]), "{what:?} {}: {text}", &line[..5]);
        }
    }
}

#[test]
fn a_key_in_place_of_its_name_is_reported_as_exposed() {
    let directory = prepare();
    let file = directory.path().join("operator.toml");
    let good = fs::read_to_string(&file).unwrap();
    for source in [
        format!("{{ env = \"{KEY}\" }}"),
        format!("{{ file = \"0x{KEY}\" }}"),
        format!("{{ file = \"/etc/ditto/{KEY}\" }}"),
    ] {
        fs::write(&file, good.replace("{ file = \"./signer\" }", &source)).unwrap();
        for what in [vec!["config", "check"], vec!["run", "--new-journal"], vec!["doctor"], vec!["doctor", "--json"]] {
            let text = output_text(&run(directory.path(), &what)).split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(text.contains("`keys.signer`") && text.contains("treat it as exposed"), "{what:?}: {text}");
            assert!(!text.contains(&KEY[..16]), "{what:?}: {text}");
        }
    }
}

#[test]
fn common_mistakes_are_accepted_or_refused_with_a_correction() {
    let directory = prepare();
    let file = directory.path().join("operator.toml");
    let good = fs::read_to_string(&file).unwrap();
    let utf16 =
        |text: &str| [0xfeff].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect::<Vec<u8>>();
    for (bytes, expected) in [
        (utf16(&good), "the configuration is good"),
        (format!("\u{feff}{good}").into_bytes(), "the configuration is good"),
        (good.replace('\n', "\r\n").into_bytes(), "the configuration is good"),
        (good.replace("\"test\"", "\u{201c}test\u{201d}").into_bytes(), "column 8 is a typographic one: write \""),
        (good.replace("name = ", "name =\u{a0}").into_bytes(), "column 7 is not a plain space"),
        (vec![0xff, 0x00, 0x80], "not UTF-8 text: save it as UTF-8"),
        (format!("```toml\n{good}```\n").into_bytes(), "copied from: leave it out"),
        (Vec::new(), "or an empty one"),
    ] {
        fs::write(&file, bytes).unwrap();
        let output = run(directory.path(), &["config", "check", "--offline"]);
        assert!(output_text(&output).contains(expected), "{expected}: {}", output_text(&output));
    }
    fs::write(&file, &good).unwrap();
    for (set, expected) in [
        ("p2p.bootstrap=[\"192.0.2.1:9100\"]", "write /ip4/192.0.2.1/tcp/9100"),
        ("p2p.bootstrap=[\"node.example:9100\"]", "write /dns4/node.example/tcp/9100"),
        ("telemetry.listen=localhost:9400", "such as 127.0.0.1:9400"),
        ("chains.31337.rpc=[\"127.0.0.1:8545\"]", "write http:// or https:// before it"),
        ("chains.31337.rpc=[\"localhost:8545\"]", "write http:// or https:// before it"),
        (
            "chains.31337.contracts.obls=0x9bd9f93af1794aa0f6f61a543926516b4fbb216",
            "40 digits after 0x, and this one 39",
        ),
        ("network.slot_seconds=\"two\"", "`network.slot_seconds`"),
        ("network.genesis_seconds=1797967148000", "seconds: 1797967148"),
        ("network.name=\"devnet \"", "white space"),
        ("chains.31337.contracts.obls=0x0000000000000000000000000000000000000000", "zero address"),
        ("chains.31337.contracts.obls=0x0000000000000000000000000000000000000004", "the address of `hook` as well"),
        ("chains.31337.contracts.obls=0x70997970C51812dc3A010C7d01b50e0d17dc79c8", "typing error"),
        ("chains.31337.rpc=[\"https://node.example/v3/YOUR-API-KEY\"]", "an example's URL"),
    ] {
        let output = run(directory.path(), &["config", "check", "--offline", "--set", set]);
        assert!(!output.status.success() && output_text(&output).contains(expected), "{set}: {}", output_text(&output));
    }
    fs::write(&file, good.replace("slot_seconds = 2", "slot_seconds = \"2\"")).unwrap();
    assert!(output_text(&run(directory.path(), &["config", "check"])).contains("without quotation marks"));
    fs::write(&file, &good).unwrap();
    for (line, expected) in [
        (vec!["status"], "ditto-operator top"),
        (vec!["start"], "ditto-operator run"),
        (vec!["version"], "--version"),
        (vec!["workflow", "stop"], "workflow pause ID"),
        (vec!["workflow", "init"], "workflow new DIRECTORY"),
        (vec!["config", "check", "operator.toml"], "--config operator.toml"),
    ] {
        let output = run(directory.path(), &line);
        assert!(
            !output.status.success() && output_text(&output).contains(expected),
            "{line:?}: {}",
            output_text(&output)
        );
    }
}

#[test]
fn configuration_options_may_precede_or_follow_every_command() {
    let directory = prepare();
    fs::rename(directory.path().join("operator.toml"), directory.path().join("mine.toml")).unwrap();
    for line in [
        "journal init --config mine.toml",
        "journal --config mine.toml check",
        "--config mine.toml journal check",
        "journal --set state_dir=state check --config=mine.toml --set telemetry.listen=127.0.0.1:0",
        "keys registration --controller 0x70997970C51812dc3A010C7d01b50e0d17dc79C8 --config mine.toml",
        "config check --offline -c mine.toml",
        "-c mine.toml config show",
    ] {
        let words: Vec<&str> = line.split(' ').collect();
        let output = command(directory.path(), &words).env_remove("DITTO_CONFIG").output().unwrap();
        assert!(output.status.success(), "{line}: {}", output_text(&output));
    }
}

#[test]
fn a_full_or_closed_output_ends_a_command_cleanly() {
    let directory = prepare();
    assert!(run(directory.path(), &["journal", "init"]).status.success());
    for line in [
        vec!["config", "show"],
        vec!["metrics"],
        vec!["keys"],
        vec!["journal", "check"],
        vec!["journal", "export"],
        vec!["doctor"],
    ] {
        let full = File::options().write(true).open("/dev/full").unwrap();
        let output = command(directory.path(), &line).stdout(full).output().unwrap();
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(1), "{line:?}: {text}");
        assert!(text.contains("standard output"), "{line:?}: {text}");
        assert!(!text.contains("panicked"), "{line:?}: {text}");
        // A reader that has ended causes no error and no message.
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let output = command(directory.path(), &line).stdout(writer).output().unwrap();
        assert!(!String::from_utf8_lossy(&output.stderr).contains("panicked"), "{line:?}");
    }
}

#[test]
fn a_journal_is_in_its_file_before_it_retires_and_there_is_no_way_back_by_mistake() {
    let directory = prepare();
    let journal = |line: &str| {
        let words: Vec<&str> = ["journal"].into_iter().chain(line.split(' ')).collect();
        let output = run(directory.path(), &words);
        (output.status.success(), output_text(&output))
    };
    assert!(journal("init").0);
    let mode = fs::metadata(directory.path().join("state")).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode, 0o700, "the directory holds the p2p key");
    // No directory can be created there, so there is no file, and the journal stays active.
    let (good, printed) = journal("export --retire --to /dev/null/journal.json");
    assert!(!good && journal("check").0, "{printed}");
    // The reader of standard output may use the journal at once. So it retires first, and can be exported again.
    let full = File::options().write(true).open("/dev/full").unwrap();
    let output = command(directory.path(), &["journal", "export", "--retire"]).stdout(full).output().unwrap();
    assert!(output_text(&output).contains("run `journal export` again"), "{}", output_text(&output));
    let (good, printed) = journal("export --retire --to journal.json");
    assert!(good, "{printed}");
    for (line, part) in [
        ("check", "signs elsewhere now"),
        ("init --replace", "signs elsewhere now"),
        ("import journal.json", "--signs-nowhere-else"),
    ] {
        let (good, printed) = journal(line);
        assert!(!good && printed.contains(part), "{line}: {printed}");
    }
    // The encoding of Windows shells.
    let text = fs::read_to_string(directory.path().join("journal.json")).unwrap();
    let units = [0xfeff].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes);
    fs::write(directory.path().join("journal.json"), units.collect::<Vec<u8>>()).unwrap();
    assert!(journal("import journal.json --signs-nowhere-else").0 && journal("check").0);
}

/// `status` reads the chain, so it gives advice when no endpoint answers.
#[test]
fn status_needs_no_entry_point_and_reports_a_missing_endpoint() {
    let directory = prepare();
    let output = run(directory.path(), &["status"]);
    let text = output_text(&output);
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(text.contains("none answers at") && text.contains("no endpoint of chain 31337"), "{text}");
    assert!(text.contains("`ditto-operator top` shows a running operator"), "{text}");
    let output = run(directory.path(), &["status", "--config", "nowhere.toml"]);
    assert!(!output.status.success() && output_text(&output).contains("nowhere.toml"), "{}", output_text(&output));
}

#[test]
fn a_node_without_a_contract_is_a_usage_error_and_so_is_the_reverse() {
    let (directory, address) = (prepare(), format!("0x{}", "11".repeat(20)));
    for words in [&["run"][..], &["doctor"], &["config", "show"], &["journal", "check"]] {
        for (flag, missing) in
            [(["--node-url", "unused"], "--contract-addr"), (["--contract-addr", &address], "--node-url")]
        {
            let output = run(directory.path(), &[words, &flag].concat());
            assert!(
                output.status.code() == Some(2) && output_text(&output).contains(&format!("needs `{missing}")),
                "{output:?}"
            );
        }
        let mut without_file = command(directory.path(), words);
        let output = without_file.env_remove("DITTO_CONFIG").env("DITTO_NODE_URL", "unused").output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{output:?}");
    }
    // A founder's shell has the variable for `ditto-network`.
    let output = command(directory.path(), &["config", "show"]).env("DITTO_NODE_URL", "unused").output().unwrap();
    assert!(output.status.success() && !output_text(&output).contains("unused"), "{output:?}");
}
