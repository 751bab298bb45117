//! `workflow new`: creates a directory that passes all checks and runs without changes.

use std::path::{Path, PathBuf};

use alloy::primitives::Address;
use anyhow::{Context, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::terminal::{BOLD, GOOD};

use crate::commands::package_copy;
use crate::commands::placeholders::fill;
use crate::lint::written::PLACEHOLDER_RECIPIENT;
use crate::model::project::MANIFEST;
use crate::system::{self, PROGRAM, println};

const WORKFLOW: &str = include_str!("template/workflow.ts");
const TABLE: &str = include_str!("template/workflow.toml");
const TSCONFIG: &str = include_str!("template/tsconfig.json");
const README: &str = include_str!("template/README.md");
/// For editors. Like the package, it describes the release that created the directory.
const SCHEMA: (&str, &str) =
    ("sdk/workflow.schema.json", include_str!("../../../../docs/schemas/workflow.schema.json"));
const TEST: &str = include_str!("template/workflow.test.ts");
/// The project's own npm files. The dependency on `sdk/` matches this program, and needs no registry.
const NPM: [(&str, &str); 2] = [
    ("package.json", include_str!("template/package.json")),
    (".gitignore", "node_modules/\ndist/\n*.key\n.feed-*\n.program\n"),
];
/// The chain's endpoint if no network is named: a local anvil.
const LOCAL: &str = "[chains.31337]\nrpc = [\"http://127.0.0.1:8545\"]\n\n\
                     # To publish: Ditto's contracts on the target chain, and when its slots begin. Your network's\n\
                     # announcement has both; `workflow new --network FILE` copies them from a node's configuration,\n\
                     # or from the `network.toml` whose path `ditto-devnet --keep` prints.\n\
                     # [chains.31337.contracts]\n# [network]\n";

const PLACEHOLDER_NOTE: &str = "   # put your own address here: nobody has the key of this one";

#[derive(Args)]
pub(crate) struct NewOptions {
    /// Directory to create; its last part becomes the workflow's name
    pub path: PathBuf,
    /// Copy the network's slots and chains from this file: an operator's or aggregator's configuration, or a devnet's
    /// `network.toml`
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Smart account that the workflow acts for
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// The address that the example tops up
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub recipient: Option<Address>,
}

/// Creates a workflow's directory.
///
/// # Errors
/// When the directory is not empty or cannot be written.
pub(crate) fn new(options: &NewOptions) -> anyhow::Result<()> {
    let path = &options.path;
    let network = Network::read_or_local(options.network.as_deref())?;
    let table = options.recipient.map_or(TABLE.into(), |recipient| {
        TABLE.replace(PLACEHOLDER_NOTE, "").replace(&PLACEHOLDER_RECIPIENT.to_string(), &recipient.to_string())
    });
    make(path, &network, options.account, WORKFLOW, &table, &[])?;
    write(&path.join("workflow.test.ts"), TEST)?;
    println!("{GOOD}made{GOOD:#} {}", path.display());
    println!("  workflow.ts       what it does: the template keeps an account's balance above a floor");
    println!("  {MANIFEST}     when it runs, for which account, with which arguments, and what it may call");
    println!("  workflow.test.ts  its unit test");
    println!("  sdk/              the package @ditto/workflow: types and test harness");
    println!("\nNext, in that directory:");
    let step = |command: &str, effect: &str| println!("  {BOLD}{command:<40}{BOLD:#} {effect}");
    step(&format!("{PROGRAM} check"), "compiles it, and checks policy and triggers");
    step(&format!("{PROGRAM} run --rpc URL"), "runs it once; nothing is sent");
    step("npm install && npm test", "runs the unit test; needs no chain");
    Ok(())
}

/// Writes a workflow's directory: this script, its npm project, and the manifest from the template `table`.
///
/// # Errors
/// When the directory is not empty or cannot be written.
pub(crate) fn make(
    path: &Path,
    network: &Network,
    account: Option<Address>,
    script: &str,
    table: &str,
    values: &[(&str, String)],
) -> anyhow::Result<()> {
    make_manifest(path, network, account, table, values)?;
    let readme = fill(README, &[("PROGRAM", PROGRAM.to_owned())]);
    let files = [("workflow.ts", script), ("tsconfig.json", TSCONFIG), ("README.md", &readme)];
    package_copy::write(path).with_context(|| format!("cannot write {}/sdk", path.display()))?;
    for (file, content) in files.iter().chain(&NPM) {
        write(&path.join(file), content)?;
    }
    Ok(())
}

/// Writes a directory with only a manifest and its schema. `values` fill the table's own placeholders.
///
/// # Errors
/// As [`make`].
pub(crate) fn make_manifest(
    path: &Path,
    network: &Network,
    account: Option<Address>,
    table: &str,
    values: &[(&str, String)],
) -> anyhow::Result<()> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    if name.is_empty() || name.contains(['"', '\\']) || name.chars().any(char::is_control) {
        bail!("{} does not end in a name for the workflow", path.display());
    }
    if system::entry(path).is_ok() && !system::is_empty_dir(path) {
        bail!("{} is there already, and not an empty directory; choose another name", path.display());
    }
    let first = network.first_block.map_or_else(String::new, |first| format!("registry_first_block = {first}\n"));
    let account = match account {
        Some(account) => format!("account = \"{account}\""),
        None => "# account = \"0x…\"                 # the smart account it acts for; publishing needs it".into(),
    };
    let common = [
        ("NAME", name.to_owned()),
        ("PROGRAM", PROGRAM.to_owned()),
        ("ACCOUNT", account),
        ("TARGET", network.target.to_string()),
        ("FIRST", first),
        ("CHAINS", network.tables.trim_end().to_owned()),
    ];
    let table = fill(table, &[&common[..], values].concat());
    write(&path.join(MANIFEST), &format!("#:schema ./{}\n{table}", SCHEMA.0))?;
    write(&path.join(SCHEMA.0), SCHEMA.1)
}

pub(crate) fn write(file: &Path, content: &str) -> anyhow::Result<()> {
    system::write(file, content).with_context(|| format!("cannot write {}", file.display()))
}

/// Settings copied from a node's configuration.
pub(crate) struct Network {
    /// The target chain.
    pub target: u64,
    /// The first block that can hold a publication.
    pub first_block: Option<i64>,
    /// `[network]` and `[chains.…]`.
    pub tables: String,
    /// The chains in the tables.
    pub chains: Vec<u64>,
}

impl Network {
    /// The network in this file, or else a local anvil without further information.
    pub(crate) fn read_or_local(file: Option<&Path>) -> anyhow::Result<Self> {
        match file {
            Some(file) => network(file),
            None => Ok(Self { target: 31_337, first_block: None, tables: LOCAL.to_owned(), chains: vec![31_337] }),
        }
    }
}

/// Reads an operator's or aggregator's configuration.
pub(crate) fn network(file: &Path) -> anyhow::Result<Network> {
    let text = system::read_text(file).with_context(|| format!("cannot read {}", file.display()))?;
    let mut table: toml::Table = text.parse().with_context(|| format!("{} is not TOML", file.display()))?;
    let missing = |key: &str| {
        format!(
            "{}: `{key}` is missing; a node's short file is not enough. Save the output of `ditto-operator config show --node-url \
             URL --contract-addr ADDRESS` in another file, and write out each URL in it that contains `…`",
            file.display()
        )
    };
    let network = table.get("network").and_then(toml::Value::as_table).with_context(|| missing("network"))?;
    let target = network.get("target_chain").and_then(toml::Value::as_integer);
    let target = target.and_then(|id| u64::try_from(id).ok()).with_context(|| missing("network.target_chain"))?;
    let slots = ["genesis_seconds", "slot_seconds"];
    let slots = slots.into_iter().filter_map(|key| Some((key.to_owned(), network.get(key)?.clone()))).collect();
    let first_block = table.get("registry_first_block").and_then(toml::Value::as_integer);
    let chains = table.remove("chains").with_context(|| missing("chains"))?;
    let chain_ids =
        chains.as_table().with_context(|| missing("chains"))?.keys().filter_map(|id| id.parse().ok()).collect();
    let kept =
        toml::Table::from_iter([("network".to_owned(), toml::Value::Table(slots)), ("chains".to_owned(), chains)]);
    Ok(Network { target, first_block, tables: toml::to_string(&kept)?, chains: chain_ids })
}
