//! The author's tools, without a chain.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;
use tempfile::TempDir;

use super::BINARY;

/// Runs `ditto-operator workflow …` with an empty environment: no key, no colours, no tsc.
fn workflow(arguments: &[&str]) -> Output {
    Command::new(BINARY).arg("workflow").args(arguments).env_clear().output().unwrap()
}

fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}

/// A new workflow, with `code` instead of the template's, if given.
fn fresh(code: Option<&str>) -> (TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("top-up");
    let made = workflow(&["new", path.to_str().unwrap()]);
    assert!(made.status.success(), "{}", output_text(&made));
    if let Some(code) = code {
        fs::write(path.join("workflow.ts"), code).unwrap();
    }
    (directory, path)
}

fn check(path: &Path) -> (bool, Value) {
    let output = workflow(&["check", path.to_str().unwrap(), "--json"]);
    let json =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {}", output_text(&output)));
    (output.status.success(), json)
}

fn finding<'a>(report: &'a Value, what: &str) -> &'a Value {
    let found = report["checks"].as_array().unwrap().iter().find(|finding| finding["what"] == what);
    found.unwrap_or_else(|| panic!("no {what} in {report:#}"))
}

fn change(path: &Path, from: &str, to: &str) {
    let manifest = path.join("workflow.toml");
    let text = fs::read_to_string(&manifest).unwrap();
    assert!(text.contains(from), "{from}");
    fs::write(&manifest, text.replacen(from, to, 1)).unwrap();
}

#[test]
fn a_new_workflow_passes_the_check() {
    let (_directory, path) = fresh(None);
    let (good, report) = check(&path);
    assert!(good, "{report:#}");
    assert_eq!(finding(&report, "start")["status"], "ok");
    assert_eq!(finding(&report, "types")["status"], "skipped");
    assert!(finding(&report, "types")["detail"].as_str().unwrap().contains("tsc"));
    assert_eq!(finding(&report, "manifest")["status"], "warning", "the account is not set yet");
    assert!(fs::read_to_string(path.join("README.md")).unwrap().contains("ditto-operator workflow check"));
    for file in ["tsconfig.json", "sdk/viem.d.ts", "sdk/workflow.d.ts"] {
        assert!(path.join(file).is_file(), "{file}");
    }
    let again = workflow(&["new", path.to_str().unwrap()]);
    assert!(
        !again.status.success() && output_text(&again).contains("there already"),
        "existing files are not overwritten"
    );
}

#[test]
fn a_network_is_taken_over_from_a_node_s_configuration() {
    let directory = tempfile::tempdir().unwrap();
    let config = directory.path().join("operator.toml");
    let text = r#"
        registry_first_block = 77
        [network]
        name = "n"
        target_chain = 8453
        genesis_seconds = 1700000000
        slot_seconds = 12
        [chains.8453]
        rpc = ["http://127.0.0.1:1"]
        [chains.8453.contracts]
        registry = "0x0000000000000000000000000000000000000006"
        attestation_center = "0x0000000000000000000000000000000000000002"
        obls = "0x0000000000000000000000000000000000000003"
        hook = "0x0000000000000000000000000000000000000004"
        validator_module = "0x0000000000000000000000000000000000000005"
    "#;
    fs::write(&config, text).unwrap();
    let path = directory.path().join("flow");
    let account = "0x00000000000000000000000000000000000000aa";
    let arguments = ["new", path.to_str().unwrap(), "--network", config.to_str().unwrap(), "--account", account];
    let made = workflow(&arguments);
    assert!(made.status.success(), "{}", output_text(&made));
    // The template pays somebody who has no key: not on a chain where ether is worth something.
    let (good, report) = check(&path);
    assert!(
        !good && finding(&report, "mistakes")["detail"].as_str().unwrap().contains("nobody has its key"),
        "{report:#}"
    );
    let text = fs::read_to_string(path.join("workflow.toml")).unwrap();
    let mine = "0x0000000000000000000000000000000000000b0b";
    fs::write(path.join("workflow.toml"), text.replace("0x000000000000000000000000000000000000dEaD", mine)).unwrap();
    let (good, report) = check(&path);
    assert!(good, "{report:#}");
    assert_eq!(finding(&report, "manifest")["status"], "ok");
    assert!(finding(&report, "triggers")["detail"].as_str().unwrap().contains("slot"), "{report:#}");
    // The network's contracts are known, so the policy must not name one of them.
    change(
        &path,
        "0x0000000000000000000000000000000000000b0b\"\nmax",
        "0x0000000000000000000000000000000000000005\"\nmax",
    );
    let (good, report) = check(&path);
    assert!(!good && finding(&report, "policy")["detail"].as_str().unwrap().contains("never call"), "{report:#}");
}

#[test]
fn check_names_the_location_and_fix_of_code_errors() {
    let define = "import { defineWorkflow } from \"@ditto/workflow\";\n";
    for (code, what, line, words) in [
        (format!("{define}export default defineWorkflow({{ run: ( => 5 }});\n"), "code", Some(2), "does not compile"),
        (
            "import { nonsense } from \"viem\";\nexport default { run: () => nonsense() };\n".into(),
            "code",
            Some(1),
            "nonsense",
        ),
        ("import fs from \"node:fs\";\nexport default { run: () => fs.x() };\n".into(), "code", Some(1), "node:fs"),
        ("\nimport { a } from \"./a.ts\";\nexport default { run: () => a() };\n".into(), "code", Some(2), "one file"),
        (
            format!(
                "{define}\nexport default defineWorkflow({{\n  run() {{\n    throw new Error(\"oh no\");\n  }},\n}});\n"
            ),
            "start",
            Some(5),
            "oh no",
        ),
        ("export const nothing = 1;\n".into(), "start", None, "export default defineWorkflow"),
        ("export default { run: () => { for (;;); } };\n".into(), "start", None, "1,000 ms"),
        ("export default { run: () => fetch(\"x\") };\n".into(), "start", Some(1), "nothing of a browser"),
        ("export default { run: () => [{ to: 5 }] };\n".into(), "start", None, "not an address"),
        (
            format!("{define}export default defineWorkflow(async () => []);\n"),
            "start",
            Some(2),
            "defineWorkflow({ async run",
        ),
    ] {
        let (_directory, path) = fresh(Some(&code));
        let (good, report) = check(&path);
        assert!(!good, "{code}");
        let finding = finding(&report, what);
        assert_eq!(finding["status"], "failed", "{code}: {report:#}");
        assert_eq!(finding["line"].as_u64(), line, "{code}: {report:#}");
        assert!(finding["detail"].as_str().unwrap().contains(words), "{words}: {report:#}");
    }
}

#[test]
fn check_shows_the_line_with_a_caret() {
    let (_directory, path) = fresh(Some("export default {\n  run() {\n    throw new Error(\"oh no\");\n  },\n};\n"));
    let output = workflow(&["check", path.to_str().unwrap()]);
    let printed = output_text(&output);
    assert!(printed.contains("3 |     throw new Error(\"oh no\");\n"), "{printed}");
    assert!(printed.contains("|     ^^^^^^^^^^^^^^^^^^^^^^^^^\n"), "{printed}");
    assert!(printed.contains("workflow.ts:3:5\n"), "{printed}");
    // Only the faulty expression is underlined.
    fs::write(path.join("workflow.ts"), "export default { async run() { return await fetch(\"x\"); } };\n").unwrap();
    let text = self::output_text(&workflow(&["check", path.to_str().unwrap()]));
    assert!(text.contains(&format!("| {:44}^^^^^\n", "")), "{text}");
    assert!(!printed.contains('\u{1b}'), "without a terminal the output has no colours");
}

#[test]
fn check_names_the_key_of_manifest_errors() {
    for (from, to, words) in [
        ("cron = \"*/5 * * * *\"", "cron = \"*/5 * * * 9\"", "triggers[0]"),
        ("max_fee_per_gas = \"100 gwei\"", "max_fee_per_gas = \"100 euro\"", "policy.max_fee_per_gas"),
        ("cron = \"*/5 * * * *\"", "every = \"5 weeks\"", "triggers[0].every"),
        ("target_chain = 31337", "target_chain = \"mainnet\"", "write the chain's id: 1"),
        (
            "max_value = \"0.1 ether\"             #",
            "max_value = \"0.01 ether\"             #",
            "policy.allow[0].max_value",
        ),
        ("name =", "nmae =", "did you mean `name`"),
        ("code = \"workflow.ts\"", "code = \"other.ts\"", "other.ts"),
        ("[policy]", "[policy", "TOML"),
    ] {
        let (_directory, path) = fresh(None);
        change(&path, from, to);
        let output = workflow(&["check", path.to_str().unwrap()]);
        let text = output_text(&output).replace("\n                  ", " ");
        assert!(!output.status.success() && text.contains(words), "{to}: {text}");
    }
}

#[test]
fn check_shows_the_session_s_on_chain_policy() {
    let (_directory, path) = fresh(None);
    let token = "# The chains it reads";
    let entry = "[[policy.allow]]\ntarget = \"0x0000000000000000000000000000000000000002\"\ncall = \"transfer(address to, uint256 \
                 amount)\"\nwhere.amount.max = 1000\nbudget = { amount = \"amount\", per_day = 2500 }\n\n";
    change(&path, token, &format!("{entry}{token}"));
    let (good, report) = check(&path);
    let policy = finding(&report, "policy")["detail"].as_str().unwrap().to_owned();
    assert!(good && policy.contains("`amount` is 1000 at most; in all 2500 of `amount` a day"), "{report:#}");
    change(&path, "where.amount", "where.amuont");
    let (good, report) = check(&path);
    let policy = finding(&report, "policy")["detail"].as_str().unwrap().to_owned();
    assert!(!good && policy.contains("`policy.allow[1].where.amuont`: there is no argument"), "{policy}");
}

#[test]
fn a_type_checker_s_complaints_are_passed_on() {
    let (_directory, path) = fresh(None);
    let bin = path.join("node_modules/.bin");
    fs::create_dir_all(&bin).unwrap();
    let script =
        "#!/bin/sh\n[ \"$1\" = --noEmit ] || exit 1\necho \"workflow.ts(3,1): error TS2322: no such thing\"\nexit 2\n";
    fs::write(bin.join("tsc"), script).unwrap();
    fs::set_permissions(bin.join("tsc"), fs::Permissions::from_mode(0o755)).unwrap();
    let (good, report) = check(&path);
    assert!(!good);
    assert!(finding(&report, "types")["detail"].as_str().unwrap().contains("TS2322"), "{report:#}");
}

#[test]
fn build_writes_the_published_code_and_its_hash() {
    let (_directory, path) = fresh(None);
    let build = |extra: &[&str]| {
        let output = workflow(&[&["build", path.to_str().unwrap(), "--json"], extra].concat());
        serde_json::from_slice::<Value>(&output.stdout)
            .unwrap_or_else(|error| panic!("{error}: {}", output_text(&output)))
    };
    let source = build(&[]);
    assert_eq!(fs::read(source["file"].as_str().unwrap()).unwrap(), fs::read(path.join("workflow.ts")).unwrap());
    let compiled = build(&["--set", "publish=compiled"]);
    assert!(compiled["bytes"].as_u64() < source["bytes"].as_u64());
    assert_ne!(compiled["code_hash"], source["code_hash"]);
    assert_eq!(build(&["--set", "publish=compiled"]), compiled, "the same code gives the same bytes");
    let bytes = fs::read(compiled["file"].as_str().unwrap()).unwrap();
    assert_eq!(compiled["code_hash"], alloy::primitives::keccak256(&bytes).to_string());
    assert!(!String::from_utf8(bytes).unwrap().contains("interface"), "the types are removed");
}

#[test]
fn run_names_the_missing_node_and_needs_none_for_code_that_does_not_compile() {
    let (_directory, path) = fresh(None);
    let output = workflow(&["run", path.to_str().unwrap(), "--rpc", "http://127.0.0.1:1"]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("127.0.0.1:1") && text.contains("--rpc"), "{text}");
    fs::write(path.join("workflow.ts"), "export default {\n").unwrap();
    let output = workflow(&["run", path.to_str().unwrap(), "--rpc", "http://127.0.0.1:1", "--json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert!(!output.status.success());
    assert_eq!(report["outcome"], "threw");
    assert!(report["problem"]["advice"].as_str().unwrap().contains("compile"), "{report:#}");
}

#[test]
fn publish_reports_missing_settings_before_it_acts() {
    let (directory, path) = fresh(None);
    let publish = |extra: &[&str]| {
        let output = workflow(&[&["publish", path.to_str().unwrap()], extra].concat());
        assert!(!output.status.success());
        output_text(&output)
    };
    assert!(publish(&[]).contains("[chains.31337.contracts]"));
    change(
        &path,
        "# [chains.31337.contracts]",
        "[chains.31337.contracts]\nregistry = \"0x0000000000000000000000000000000000000006\"\n\
         attestation_center = \"0x0000000000000000000000000000000000000002\"\n\
         obls = \"0x0000000000000000000000000000000000000003\"\nhook = \"0x0000000000000000000000000000000000000004\"\n\
         validator_module = \"0x0000000000000000000000000000000000000005\"",
    );
    let text = publish(&[]);
    assert!(text.contains("--key FILE") && text.contains("OWNER_PRIVATE_KEY"), "{text}");
    let key = directory.path().join("key");
    fs::write(&key, "11".repeat(32)).unwrap();
    fs::set_permissions(&key, fs::Permissions::from_mode(0o644)).unwrap();
    let text = publish(&["--key", key.to_str().unwrap()]);
    assert!(text.contains("chmod 600"), "{text}");
    fs::set_permissions(&key, fs::Permissions::from_mode(0o600)).unwrap();
    let node = no_node();
    let text = publish(&["--key", key.to_str().unwrap(), "--rpc", &node]);
    assert!(text.contains(&node[7..]) && !text.contains(&"11".repeat(32)), "{text}");
    // A dry run goes on to the chain without a key.
    let text = publish(&["--dry-run", "--rpc", &node]);
    assert!(text.contains(&node[7..]) && !text.contains("--key"), "{text}");
}

/// The URL of a server that closes every connection.
fn no_node() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || listener.incoming().for_each(drop));
    url
}

const TOKEN: &str = "0x00000000000000000000000000000000000000AA";
const BOB: &str = "0x00000000000000000000000000000000000000bb";

/// A Ditto workflow document as its own tools write it: two jobs on two chains.
fn document() -> Value {
    let pay = serde_json::json!({
        "id": "pay", "chainId": 31337, "session": "eyJ…",
        "steps": [
            { "target": TOKEN, "abi": "transfer(address,uint256)", "args": [BOB, "18446744073709551616"], "value": "0" },
            { "target": BOB, "abi": "", "args": [], "value": "7", "type": "contract" },
            { "target": TOKEN, "abi": "function mark(uint64 at, string why)", "args": [18_446_744_073_709_551_615_u64, "a \"b\"\n"] },
        ],
    });
    let bridge = serde_json::json!({
        "id": "../bri dge", "chainId": 10, "steps": [{ "target": BOB, "abi": "", "value": 1 }],
    });
    serde_json::json!({
        "workflow": {
            "owner": "0x00000000000000000000000000000000000000cc",
            "triggers": [
                { "type": "cron", "params": { "schedule": "*/5  * * * *" } },
                { "type": "event", "params": {
                    "signature": "Transfer(address indexed from, address indexed to, uint256 value)",
                    "contractAddress": TOKEN, "chainId": 31337, "filter": { "to": [BOB, TOKEN], "from": null },
                } },
                { "type": "onchain", "params": {
                    "target": TOKEN, "abi": "balanceOf(address) view returns (uint256)", "args": [BOB], "chainId": 1,
                    "value": null, "onchainCondition": { "condition": 3, "value": "1000" },
                } },
            ],
            "jobs": [pay, bridge],
            "count": 3, "validAfter": 1_700_000_000, "validUntil": 4_000_000_000_u64, "interval": "3600",
        },
        "metadata": { "createdAt": 1_700_000_000_000_u64, "version": "1.0.0" },
    })
}

fn import(from: &Path, out: &Path, more: &[&str]) -> (bool, Value) {
    let output =
        workflow(&[&["import", from.to_str().unwrap(), "--out", out.to_str().unwrap(), "--json"], more].concat());
    let json =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {}", output_text(&output)));
    (output.status.success(), json)
}

#[test]
fn a_document_s_jobs_become_workflows_that_check_and_build() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("monthly.json");
    fs::write(&file, document().to_string()).unwrap();
    let out = directory.path().join("imported");
    let (good, report) = import(&file, &out, &["--account", "0x00000000000000000000000000000000000000dd"]);
    assert!(good, "{report:#}");
    let made = report["documents"][0]["workflows"].as_array().unwrap();
    assert_eq!(made.iter().map(|made| made["chain"].as_u64().unwrap()).collect::<Vec<_>>(), [31_337, 10]);
    let due: Vec<&str> = made[0]["due"].as_array().unwrap().iter().map(|due| due.as_str().unwrap()).collect();
    assert_eq!(due[0], "by the clock: */5  * * * * (UTC)");
    assert!(
        due[1].starts_with("on Transfer of ") && due[1].ends_with(&format!("to is one of {BOB}, {TOKEN}")),
        "{}",
        due[1]
    );
    assert!(due[2].ends_with("on chain 1 is at least 1000"), "{}", due[2]);
    let limits = made[0]["limits"].as_str().unwrap();
    assert!(limits.contains("3 times") && limits.contains("3600 s") && limits.contains("2023-11-14"), "{limits}");
    let call = made[0]["calls"][0]["decoded"].as_str().unwrap();
    assert!(call.starts_with("transfer(") && call.ends_with(", 18446744073709551616)"), "{call}");
    assert_eq!(made[0]["calls"][1]["value"], "0x7");
    assert!(made[0]["calls"][2]["decoded"].as_str().unwrap().contains("at: 18446744073709551615"), "{report:#}");

    // The second job's id must not lead outside the directory.
    let bridge = PathBuf::from(made[1]["directory"].as_str().unwrap());
    assert_eq!(bridge, out.join("monthly----bri-dge"));
    for made in made {
        let path = PathBuf::from(made["directory"].as_str().unwrap());
        let (good, report) = check(&path);
        assert!(good, "{report:#}");
        assert_eq!(finding(&report, "manifest")["status"], "ok");
        assert!(finding(&report, "triggers")["detail"].as_str().unwrap().contains("on Transfer of"), "{report:#}");
        let steps = finding(&report, "steps")["detail"].as_str().unwrap();
        assert!(steps.contains(made["code_hash"].as_str().unwrap()) && steps.contains("no script"), "{steps}");
        let built = workflow(&["build", path.to_str().unwrap(), "--json"]);
        let built: Value = serde_json::from_slice(&built.stdout).unwrap();
        assert_eq!((&built["code_hash"], &built["form"]), (&made["code_hash"], &Value::from("calls")));
        let bytes = fs::read(built["file"].as_str().unwrap()).unwrap();
        assert_eq!(made["code_hash"], alloy::primitives::keccak256(&bytes).to_string());
        let ran = output_text(&workflow(&["run", path.to_str().unwrap()]));
        assert!(ran.contains("rpc"), "the message names the missing endpoint: {ran}");
        let published = output_text(&workflow(&["publish", path.to_str().unwrap()]));
        assert!(published.contains("contracts] is missing"), "{published}");
    }

    // Existing files are not overwritten.
    let again = workflow(&["import", file.to_str().unwrap(), "--out", out.to_str().unwrap()]);
    assert!(!again.status.success() && output_text(&again).contains("--out"), "{}", output_text(&again));
}

#[test]
fn a_directory_of_documents_is_imported_and_refusals_name_their_path() {
    let directory = tempfile::tempdir().unwrap();
    let from = directory.path().join("documents");
    fs::create_dir(&from).unwrap();
    fs::write(from.join("a.json"), document().to_string()).unwrap();
    let mut wrong = document();
    wrong["workflow"]["jobs"][1]["steps"][0]["type"] = "wasm".into();
    fs::write(from.join("b.json"), wrong.to_string()).unwrap();
    fs::write(from.join("c.json"), "{").unwrap();
    let mut privileged = document();
    privileged["workflow"]["jobs"].as_array_mut().unwrap().remove(1);
    privileged["workflow"]["jobs"][0]["steps"][2]["target"] = "0x00000000000000000000000000000000000000dd".into();
    fs::write(from.join("d.json"), privileged.to_string()).unwrap();
    fs::write(from.join("e.json"), " ".repeat(300_000)).unwrap();
    fs::write(from.join("notes.txt"), "none").unwrap();
    let out = directory.path().join("out");
    let (good, report) = import(&from, &out, &["--account", "0x00000000000000000000000000000000000000dd"]);
    assert!(!good);
    let refused: Vec<_> = report["documents"].as_array().unwrap().iter().map(|item| &item["refused"]).collect();
    assert!(refused[0].is_null(), "{report:#}");
    for (at, path, problem) in [
        (1, "workflow.jobs[1].steps[0].type", "TypeScript"),
        (2, "", "JSON"),
        (3, "workflow.jobs[0]", "never call"),
        (4, "", "262144"),
    ] {
        assert_eq!(refused[at]["path"], path, "{report:#}");
        assert!(refused[at]["problem"].as_str().unwrap().contains(problem), "{report:#}");
    }
    let names = fs::read_dir(&out).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<_> = names.collect();
    names.sort();
    assert_eq!(names, ["a----bri-dge", "a-pay"], "refused documents leave no files");
    let item = workflow(&["import", from.to_str().unwrap(), "--out", directory.path().join("again").to_str().unwrap()]);
    let item = output_text(&item);
    assert!(
        item.contains("refused") && item.contains("`workflow.jobs[1].steps[0].type`: only contract calls"),
        "{item}"
    );
}

#[test]
fn with_a_network_its_chain_s_jobs_are_imported_and_the_others_named() {
    let directory = tempfile::tempdir().unwrap();
    let (file, config) = (directory.path().join("monthly.json"), directory.path().join("operator.toml"));
    fs::write(&file, document().to_string()).unwrap();
    let text = "registry_first_block = 77\n[network]\ntarget_chain = 10\ngenesis_seconds = 1700000000\nslot_seconds = 12\n\
                [chains.10]\nrpc = [\"http://127.0.0.1:1\"]\n[chains.1]\nrpc = [\"http://127.0.0.1:1\"]\n";
    fs::write(&config, text).unwrap();
    let out = directory.path().join("out");
    let network = ["--network", config.to_str().unwrap()];
    let (good, report) = import(&file, &out, &network);
    assert!(!good, "no endpoint is configured for chain 31337: {report:#}");
    let refused = &report["documents"][0]["refused"];
    assert_eq!(refused["path"], "workflow.triggers[1].params.chainId", "{report:#}");
    assert!(!out.exists());

    fs::write(&config, format!("{text}[chains.31337]\nrpc = [\"http://127.0.0.1:1\"]\n")).unwrap();
    let (good, report) = import(&file, &out, &network);
    assert!(good, "{report:#}");
    let entry = &report["documents"][0];
    assert_eq!(entry["left_out"][0]["path"], "workflow.jobs[0].chainId", "{report:#}");
    assert!(entry["left_out"][0]["advice"].as_str().unwrap().contains("--network"));
    let path = PathBuf::from(entry["workflows"][0]["directory"].as_str().unwrap());
    assert!(fs::read_to_string(path.join("workflow.toml")).unwrap().contains("registry_first_block = 77"));
    assert!(check(&path).0);
}

#[test]
fn steps_are_checked_like_a_script_is() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("pay.json");
    let mut one = document();
    one["workflow"]["jobs"].as_array_mut().unwrap().remove(1);
    fs::write(&file, one.to_string()).unwrap();
    let (good, report) = import(&file, directory.path(), &[]);
    assert!(good, "{report:#}");
    let path = directory.path().join("pay");
    let text = fs::read_to_string(path.join("workflow.toml")).unwrap();
    let try_with = |from: &str, to: &str| {
        assert!(text.contains(from), "{from}: {text}");
        fs::write(path.join("workflow.toml"), text.replacen(from, to, 1)).unwrap();
        let output = workflow(&["check", path.to_str().unwrap()]);
        (output.status.success(), output_text(&output).replace("\n                  ", " "))
    };
    assert!(try_with("18446744073709551616", "5").0, "an amount may be changed");
    for (from, to, words) in [
        ("18446744073709551616", "much", "`steps[0].args[1]`: \"much\" is not a whole number"),
        ("transfer(address,uint256)\"\nargs", "transfer(address,uint265)\"\nargs", "`steps[0].abi`"),
        ("value = \"7\"", "value = \"8\"", "sends 8 wei, the rule allows 7"),
        ("value = \"7\"", "valeu = \"7\"", "`steps[1].valeu`"),
        (
            "\"transfer(address,uint256)\"\nargs",
            "\"approve(address,uint256)\"\nargs",
            "call = \"approve(address,uint256)\"",
        ),
        ("[policy]", "[args]\na = 1\n[policy]", "`args`"),
        ("target_chain", "code = \"workflow.ts\"\ntarget_chain", "`code`"),
        ("cron = \"*/5", "cron = \"99", "`triggers[0].cron`"),
        ("event.chainId = 31337", "event.chainId = 5", "`triggers[1].event.chainId`"),
    ] {
        let (good, printed) = try_with(from, to);
        assert!(!good && printed.contains(words), "{to}: {printed}");
    }
}

#[test]
fn mistakes_are_reported_with_their_locations_and_not_published() {
    let code = "import { defineWorkflow } from \"@ditto/workflow\";\nimport { pay } from \"./lib\";\nexport default defineWorkflow({ \
                run: () => pay });\n";
    let (_directory, path) = fresh(Some(code));
    let lib =
        "// Who is paid.\nexport const pay = [{ to: \"0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046\", value: 1n }];\n";
    fs::write(path.join("lib.ts"), lib).unwrap();
    let output = workflow(&["check", path.to_str().unwrap()]);
    let text = output_text(&output);
    assert!(!output.status.success() && text.contains("lib.ts:2") && text.contains("EIP-55"), "{text}");
    // The published code contains both files, and compiles.
    fs::write(path.join("lib.ts"), lib.replace("96046", "96045")).unwrap();
    let (good, report) = check(&path);
    assert!(good, "{report:#}");
    let built = workflow(&["build", path.to_str().unwrap(), "--json"]);
    let built: Value = serde_json::from_slice(&built.stdout).unwrap();
    let bytes = fs::read_to_string(built["file"].as_str().unwrap()).unwrap();
    assert!(bytes.contains("const pay = ") && !bytes.contains("./lib"), "{bytes}");

    change(&path, "amount = \"100000000000000000\"", "amount = 100000000000000001");
    let (good, report) = check(&path);
    let mistake = finding(&report, "mistakes")["detail"].as_str().unwrap();
    assert!(!good && mistake.contains("args.amount = \"100000000000000001\""), "{report:#}");
}

#[test]
fn schedules_are_shown_with_their_dates_and_warnings() {
    let (_directory, path) = fresh(None);
    let (_, report) = check(&path);
    let dates = finding(&report, "triggers")["detail"].as_str().unwrap();
    assert_eq!(dates.matches(':').count(), 6, "three dates: {dates}");
    let output = workflow(&["check", path.to_str().unwrap(), "--set", "triggers=[{cron=\"*/90 * * * *\"}]"]);
    assert!(output.status.success() && output_text(&output).contains("first minute"), "{}", output_text(&output));
}

#[test]
fn structs_are_written_with_their_names() {
    let (_directory, path) = fresh(None);
    fs::remove_file(path.join("workflow.ts")).unwrap();
    let swap = "exactInputSingle((address tokenIn, uint24 fee, uint256 amountOutMinimum) params)";
    let steps = format!(
        "[[steps]]\ntarget = \"{TOKEN}\"\nabi = \"{swap}\"\nargs = [{{ fee = 500, amountOutMinimum = 0, tokenIn = \"{BOB}\" }}]\n"
    );
    let manifest = format!(
        "name = \"swap\"\ntarget_chain = 1\n[[triggers]]\ncron = \"0 9 * * *\"\n{steps}[policy]\nmax_fee_per_gas = \"9 gwei\"\n\
         [[policy.allow]]\ntarget = \"{TOKEN}\"\ncall = \"function {swap} external payable returns (uint256)\"\n"
    );
    fs::write(path.join("workflow.toml"), manifest).unwrap();
    let (good, report) = check(&path);
    let steps = finding(&report, "steps")["detail"].as_str().unwrap();
    assert!(good && steps.contains("fee: 500, amountOutMinimum: 0)"), "{report:#}");
    let mistake = finding(&report, "mistakes")["detail"].as_str().unwrap();
    assert!(mistake.contains("`amountOutMinimum` of exactInputSingle is 0"), "{mistake}");
}

#[test]
fn a_document_that_leaves_something_open_runs_as_it_did() {
    let directory = tempfile::tempdir().unwrap();
    let mut open = document();
    for key in ["count", "interval"] {
        open["workflow"].as_object_mut().unwrap().remove(key);
    }
    open["workflow"]["jobs"].as_array_mut().unwrap().remove(1);
    open["workflow"]["triggers"].as_array_mut().unwrap().remove(0);
    let wanted = &mut open["workflow"]["triggers"][1]["params"];
    wanted["abi"] = "getReserves() returns (uint112 a, uint112 b, uint32 at)".into();
    wanted["args"] = serde_json::json!([]);
    wanted["onchainCondition"] = serde_json::json!({ "condition": "ONE_OF", "value": "5, 7" });
    let file = directory.path().join("open.json");
    // Saved by an editor on Windows.
    fs::write(&file, format!("\u{feff}{open}")).unwrap();
    let (good, report) = import(&file, directory.path(), &[]);
    assert!(good, "{report:#}");
    let made = &report["documents"][0]["workflows"][0];
    assert!(made["added"][0].as_str().unwrap().starts_with("interval = 60"), "{made:#}");
    assert!(made["due"][1].as_str().unwrap().contains("getReserves()"), "{made:#}");

    open["workflow"]["triggers"] = serde_json::json!([]);
    fs::write(&file, open.to_string()).unwrap();
    let (good, report) = import(&file, &directory.path().join("once"), &[]);
    let made = &report["documents"][0]["workflows"][0];
    assert!(good && made["limits"].as_str().unwrap().contains("executes 1 time at most"), "{report:#}");
}

#[test]
fn published_workflows_are_looked_up_at_the_given_location() {
    let directory = tempfile::tempdir().unwrap();
    let look = |words: &[&str]| {
        let mut command = Command::new(BINARY);
        let output = command.arg("workflow").args(words).env_clear().current_dir(directory.path()).output().unwrap();
        assert!(!output.status.success());
        output_text(&output)
    };
    for words in [&["list"][..], &["status", "5"], &["cancel", "5"], &["revoke"]] {
        let text = look(words);
        assert!(text.contains("--node-url URL --contract-addr ADDRESS") && text.contains("--network FILE"), "{text}");
    }
    let text = look(&["status", "5", "--node-url", "http://127.0.0.1:1", "--contract-addr", TOKEN]);
    assert!(text.contains("127.0.0.1:1"), "{text}");
}
