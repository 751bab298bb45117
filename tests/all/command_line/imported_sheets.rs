//! What `workflow import payroll` shows of a sheet, and the total that its owner expects.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::BINARY;

const SHEET: &str = "id;address;amount;Pay?\n\
                     101.0;0x4444444444444444444444444444444444444444;4.200;yes\n\
                     102;0x3333333333333333333333333333333333333333;950.50;no\n";

/// Whether the command succeeded, and its output with single spaces.
fn workflow(directory: &Path, arguments: &[&str]) -> (bool, String) {
    let output =
        Command::new(BINARY).arg("workflow").args(arguments).current_dir(directory).env_clear().output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.success(), Vec::from_iter(text.split_whitespace()).join(" "))
}

/// Imports [`SHEET`] for a network without an endpoint.
fn import(directory: &Path, total: &str) -> (bool, String) {
    fs::write(directory.join("staff.csv"), SHEET).unwrap();
    let network = "[network]\ntarget_chain = 1\ngenesis_seconds = 0\nslot_seconds = 12\n[chains.1]\nrpc = []\n";
    fs::write(directory.join("network.toml"), network).unwrap();
    let line = format!(
        "import payroll staff.csv --token 0x7777777777777777777777777777777777777777 --decimals 6 --cron @monthly \
         --id-column id --network network.toml --total {total}"
    );
    workflow(directory, &Vec::from_iter(line.split(' ')))
}

#[test]
fn the_import_shows_the_rows_and_names_the_doubtful_ones() {
    let directory = tempfile::tempdir().unwrap();
    let (is_made, text) = import(directory.path(), "954.70");
    assert!(is_made, "{text}");
    let warnings = [r#"line 2: "4.200" may or may not"#, r#"line 2: the id "101.0""#];
    let overview = [
        r#"line 2 0x4444444444444444444444444444444444444444 4.2 id "101.0" line 3"#,
        "total 954.7 in 2 rows",
        r#"ignored "Pay?" is "no" in 1 row, "yes" in 1 row"#,
    ];
    for expected in overview.iter().chain(&warnings) {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    let (is_good, text) = workflow(directory.path(), &["check", "payroll"]);
    assert!(is_good && warnings.iter().all(|warning| text.contains(warning)), "{text}");
}

#[test]
fn another_total_is_refused_also_after_an_edit() {
    let directory = tempfile::tempdir().unwrap();
    let (is_made, text) = import(directory.path(), "5150.50");
    assert!(!is_made && text.contains("add up to 954.7, and the expected total is 5150.5"), "{text}");
    assert!(!directory.path().join("payroll").exists());

    assert!(import(directory.path(), "954.70").0);
    fs::write(directory.path().join("payroll/payroll.csv"), SHEET.replace("950.50", "9505.00")).unwrap();
    let (is_good, text) = workflow(directory.path(), &["check", "payroll"]);
    assert!(!is_good && text.contains("`payments.total`: the rows add up to 9509.2"), "{text}");
}
