//! What `workflow import payroll` shows of a sheet, and the total that its owner expects.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::BINARY;

const SHEET: &str = "id;address;amount;Incl.\n\
                     101.0;0x4444444444444444444444444444444444444444;4200;yes\n\
                     102;0x3333333333333333333333333333333333333333;950.50;yes\n\
                     103;0x5555555555555555555555555555555555555555;3900;no\n";

/// Whether the command succeeded, and its output with single spaces.
fn workflow(directory: &Path, arguments: &[&str]) -> (bool, String) {
    let output =
        Command::new(BINARY).arg("workflow").args(arguments).current_dir(directory).env_clear().output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.success(), Vec::from_iter(text.split_whitespace()).join(" "))
}

/// Imports [`SHEET`] for a network without an endpoint.
fn import(directory: &Path, flags: &str) -> (bool, String) {
    fs::write(directory.join("staff.csv"), SHEET).unwrap();
    let network = "[network]\ntarget_chain = 1\ngenesis_seconds = 0\nslot_seconds = 12\n[chains.1]\nrpc = []\n";
    fs::write(directory.join("network.toml"), network).unwrap();
    let line = format!(
        "import payroll staff.csv --token 0x7777777777777777777777777777777777777777 --decimals 6 --cron @monthly \
         --id-column id --network network.toml {flags}"
    );
    workflow(directory, &Vec::from_iter(line.split(' ')))
}

const EXPLAINED: &str = "--total 5150.50 --pay-if Incl.=yes";

#[test]
fn the_import_shows_the_rows_and_names_the_doubtful_ones() {
    let directory = tempfile::tempdir().unwrap();
    let (is_made, text) = import(directory.path(), EXPLAINED);
    assert!(is_made, "{text}");
    let warning = r#"line 2: the id "101.0""#;
    let row = r#"line 2 0x4444444444444444444444444444444444444444 4200 id "101.0" line 3"#;
    for expected in [row, "total 5150.5 in 2 rows left out line 4", warning] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    let (is_good, text) = workflow(directory.path(), &["check", "payroll"]);
    assert!(is_good && text.contains(warning) && text.contains("2 recipients a total of 5150.5"), "{text}");
}

#[test]
fn the_import_needs_the_total_and_the_meaning_of_a_status() {
    let directory = tempfile::tempdir().unwrap();
    for (flags, refusal) in [
        ("--pay-if Incl.=yes", "--total <AMOUNT>"),
        ("--total 9050.50", r#"line 4: the column "Incl." has "no" here"#),
        ("--total 5150.50 --ignore-column Incl.", "add up to 9050.5, and the expected total is 5150.5"),
    ] {
        let (is_made, text) = import(directory.path(), flags);
        assert!(!is_made && text.contains(refusal), "{flags}: {text}");
        assert!(!directory.path().join("payroll").exists());
    }
    assert!(import(directory.path(), "--total 9050.50 --ignore-column Incl.").0);
}

#[test]
fn an_edit_is_checked_like_the_import() {
    let directory = tempfile::tempdir().unwrap();
    assert!(import(directory.path(), EXPLAINED).0);
    for (from, to, refusal) in [
        ("950.50", "9505.00", "`payments.total`: the rows to pay add up to 13705"),
        ("950.50;yes", "950.50;yse", "`payments.total`: the rows to pay add up to 4200"),
        ("4200", "4.200", r#"line 2: the amount "4.200" could mean 4.2 or 4200"#),
    ] {
        fs::write(directory.path().join("payroll/payroll.csv"), SHEET.replace(from, to)).unwrap();
        let (is_good, text) = workflow(directory.path(), &["check", "payroll"]);
        assert!(!is_good && text.contains(refusal), "{text}");
    }
}
