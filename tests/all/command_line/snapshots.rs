//! Whole outputs of the commands that need no chain. `INSTA_UPDATE=always` accepts changed ones.

use std::fs;
use std::path::Path;
use std::process::Command;

use insta::assert_snapshot;

use super::BINARY;
use super::support::{configuration, write_keys};

/// The command line, what it printed and its exit code, with the directory's path replaced by a dot.
fn session(directory: &Path, line: &str) -> String {
    let output = Command::new(BINARY).args(line.split(' ')).current_dir(directory).env_clear().output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    format!("$ ditto-operator {line}\n{}{}", printed.replace(directory.to_str().unwrap(), "."), output.status)
}

#[test]
fn an_author_creates_checks_and_builds_a_workflow() {
    let directory = tempfile::tempdir().unwrap();
    let run = |line: &str| session(directory.path(), line);
    let address = |byte: &str| format!("0x{}", byte.repeat(20));
    assert_snapshot!(
        "new",
        run(&format!("workflow new top-up --account {} --recipient {}", address("11"), address("22")))
    );
    let (manifest, code) = (directory.path().join("top-up/workflow.toml"), directory.path().join("top-up/workflow.ts"));
    // A cron schedule's next times would depend on the clock.
    let good = fs::read_to_string(&manifest).unwrap().replace("cron = \"*/5 * * * *\"", "every = 30");
    fs::write(&manifest, &good).unwrap();
    assert_snapshot!("check", run("workflow check top-up"));
    assert_snapshot!("build", run("workflow build top-up"));
    let condition = |abi: &str| {
        let comparison = "onchainCondition = { condition = 'LESS_THAN', value = '5' }";
        format!("onchain = {{ target = '{}', abi = '{abi}', args = [], chainId = 31337, {comparison} }}", address("33"))
    };
    for (name, mistake) in [
        ("unknown_key", "evrey = 30"),
        ("impossible_schedule", "cron = '0 9 30 2 *'"),
        ("unnamed_result", &condition("getReserves() returns (uint112 reserve0, uint112 reserve1)")),
        ("price_feed", &condition("latestRoundData() returns (uint80 roundId, int256 answer)")),
        ("unknown_zone", "cron = '0 9 * * *'\ntime_zone = 'Berlin'"),
    ] {
        fs::write(&manifest, good.replacen("every = 30", mistake, 1)).unwrap();
        assert_snapshot!(name, run("workflow check top-up"));
    }
    fs::write(&manifest, &good).unwrap();
    fs::write(code, "export default {\n  async run(ctx) {\n    return [;\n  },\n};\n").unwrap();
    assert_snapshot!("syntax_error", run("workflow check top-up"));
}

#[test]
fn an_operator_checks_its_configuration_and_keys() {
    let directory = tempfile::tempdir().unwrap();
    write_keys(directory.path());
    fs::write(directory.path().join("operator.toml"), configuration(directory.path())).unwrap();
    let run = |line: &str| session(directory.path(), &format!("{line} --config operator.toml"));
    assert_snapshot!("config_check", run("config check --offline"));
    assert_snapshot!("misspelled_key", run("config check --offline --set p2p.lisen=1"));
    assert_snapshot!("keys", run("keys"));
    assert_snapshot!("missing_journal", run("journal check"));
}
