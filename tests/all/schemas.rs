//! The JSON Schemas in `docs/schemas` follow from the types that read the files. `UPDATE_SCHEMAS=1` writes them.

use std::fs;
use std::path::{Path, PathBuf};

use ditto_aggregator::config::AggregatorConfig;
use ditto_author::Manifest;
use ditto_network::Spec;
use ditto_operator::config::OperatorConfig;
use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform};
use schemars::{JsonSchema, Schema};
use serde_json::{Value, json};

fn path(relative: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(relative)
}

/// In draft 7, which editors of TOML support.
fn schema<T: JsonSchema>(title: &str, without: &[&str]) -> Value {
    let mut schema = SchemaSettings::draft07().into_generator().into_root_schema_for::<T>();
    let simplify = |schema: &mut Schema| {
        // Formats such as `uint64` are unknown to editors.
        for keyword in without.iter().chain(&["format"]) {
            schema.remove(*keyword);
        }
        // TOML has no null.
        if schema.get("default") == Some(&Value::Null) {
            schema.remove("default");
        }
    };
    RecursiveTransform(simplify).transform(&mut schema);
    schema.insert("title".into(), title.into());
    schema.into()
}

/// Any key can also come from the announcement, a preset or a variable, and some defaults depend on the machine.
fn node_schema<T: JsonSchema>(title: &str) -> Value {
    let mut schema = schema::<T>(title, &["required", "default"]);
    schema["properties"]["preset"] = json!({ "description": "Presets with chains' values; the first is the target chain's.", "type": ["array", "string"] });
    schema
}

fn schemas() -> [(&'static str, Value); 4] {
    [
        // Variables can supply any key here too.
        ("workflow", schema::<Manifest>("workflow.toml", &["required"])),
        ("network", schema::<Spec>("network.toml", &[])),
        ("operator", node_schema::<OperatorConfig>("operator.toml")),
        ("aggregator", node_schema::<AggregatorConfig>("aggregator.toml")),
    ]
}

#[test]
fn the_schemas_are_current() {
    for (name, schema) in schemas() {
        let (file, text) = (path(&format!("docs/schemas/{name}.schema.json")), format!("{schema:#}\n"));
        if std::env::var_os("UPDATE_SCHEMAS").is_some() {
            fs::write(&file, &text).unwrap();
        }
        assert!(fs::read_to_string(&file).unwrap() == text, "{name}: run this test with UPDATE_SCHEMAS=1");
    }
}

/// The problem with a file's text, by the schema with this name.
fn problem(name: &str, text: &str) -> Option<String> {
    let (mut compiler, mut compiled) = (boon::Compiler::new(), boon::Schemas::new());
    compiler.add_resource("schema.json", schemas().into_iter().find(|one| one.0 == name).unwrap().1).unwrap();
    let index = compiler.compile("schema.json", &mut compiled).unwrap();
    // Editors treat a TOML date as a string.
    fn as_json(value: toml::Value) -> Value {
        match value {
            toml::Value::Datetime(time) => time.to_string().into(),
            toml::Value::Array(items) => items.into_iter().map(as_json).collect(),
            toml::Value::Table(table) => table.into_iter().map(|(key, value)| (key, as_json(value))).collect(),
            other => json!(other),
        }
    }
    let value = as_json(toml::from_str(text).unwrap());
    compiled.validate(&value, index).err().map(|error| format!("{error:#}"))
}

#[test]
fn the_schemas_accept_the_examples_and_refuse_mistakes() {
    let examples = fs::read_dir(path("workflows/examples")).unwrap().map(|entry| entry.unwrap().path());
    let manifests =
        examples.map(|directory| ("workflow", directory.join("workflow.toml"))).filter(|one| one.1.exists());
    let others = [
        ("operator", "systemd/operator.toml"),
        ("aggregator", "systemd/aggregator.toml"),
        ("operator", "tests/released/9e081520/state/operator-0.toml"),
        ("aggregator", "tests/released/9e081520/state/aggregator.toml"),
        ("workflow", "tests/released/9e081520/state/workflow/workflow.toml"),
        ("network", "tests/released/9e081520/state/network.toml"),
        ("operator", "tests/released/f9175a91/state/operator-0.toml"),
        ("aggregator", "tests/released/f9175a91/state/aggregator.toml"),
        ("workflow", "tests/released/f9175a91/state/workflow/workflow.toml"),
        ("operator", "tests/released/5a7c8152/state/operator-0.toml"),
        ("aggregator", "tests/released/5a7c8152/state/aggregator.toml"),
        ("workflow", "tests/released/5a7c8152/state/workflow/workflow.toml"),
        ("operator", "tests/released/9974996a/state/operator-0.toml"),
        ("aggregator", "tests/released/9974996a/state/aggregator.toml"),
        ("workflow", "tests/released/9974996a/state/workflow/workflow.toml"),
        ("operator", "tests/released/7fdf426e/state/operator-0.toml"),
        ("aggregator", "tests/released/7fdf426e/state/aggregator.toml"),
        ("workflow", "tests/released/7fdf426e/state/workflow/workflow.toml"),
    ];
    let files: Vec<_> = manifests.chain(others.map(|(name, file)| (name, path(file)))).collect();
    assert!(files.len() > 10, "{files:?}");
    for (name, file) in files {
        let text = fs::read_to_string(&file).unwrap();
        assert_eq!(problem(name, &text), None, "{}", file.display());
        assert!(problem(name, &format!("unknown_key = 1\n{text}")).is_some(), "{}", file.display());
    }
    for mistake in ["late_hours = 'one'", "[[triggers]]\ncorn = '* * * * *'", "publish = 'zip'"] {
        assert!(problem("workflow", mistake).is_some(), "{mistake}");
    }
}

#[test]
fn the_manifests_schema_checks_events_conditions_and_steps() {
    let address = "0x1111111111111111111111111111111111111111";
    let manifest = format!(
        "[[triggers]]
         event = {{ signature = 'Paid(uint8 indexed id)', contractAddress = '{address}', chainId = 1, filter.id = 7 }}
         [[triggers]]
         onchain.target = '{address}'
         onchain.abi = 'price() returns (uint256)'
         onchain.chainId = '10'
         onchain.onchainCondition = {{ condition = 'less_than', value = '2000' }}
         [[steps]]
         target = '{address}'
         abi = 'sell(uint256)'
         args = [5]
         type = 'contract'"
    );
    assert_eq!(problem("workflow", &manifest), None);
    assert_eq!(problem("workflow", &manifest.replace(address, "$args.market")), None);
    assert_eq!(problem("workflow", "triggers = [{ every = '5m' }, { every = 5 }]"), None);
    for (right, wrong) in [
        ("filter", "filters"),
        ("chainId = 1", "chainId = 'base'"),
        (address, "0x1111"),
        ("onchain.target", "onchain.to"),
        ("less_than", "below"),
        ("args = [5]", "args = 5"),
        ("args", "arguments"),
    ] {
        assert!(problem("workflow", &manifest.replace(right, wrong)).is_some(), "{wrong}");
    }
}
