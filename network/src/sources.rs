//! Writes each contract's compiler input and constructor arguments, for Sourcify and block explorers.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::deployment::Deployment;
use crate::error::{Error, Result};
use crate::planner::Planner;

/// The compiler of `abi/`. A test compares it with the installed one.
const COMPILER: &str = "0.8.37+commit.f401782d";
/// The directories that have deployed contracts.
const DIRECTORIES: [&str; 4] = ["src", "src/account", "src/entrypoint", "src/stake"];

#[derive(Deserialize)]
struct Foundry {
    profile: Profiles,
}

#[derive(Deserialize)]
struct Profiles {
    default: Profile,
}

#[derive(Deserialize)]
struct Profile {
    remappings: Vec<String>,
    evm_version: String,
    optimizer_runs: u64,
    compilation_restrictions: Vec<Restriction>,
}

/// Settings for the files of a pattern such as `src/{A,b/C}.sol`.
#[derive(Deserialize)]
struct Restriction {
    paths: String,
    #[serde(default)]
    via_ir: bool,
    optimizer_runs: Option<u64>,
}

/// Writes `NAME.json` (standard JSON input) for each contract, and the index `contracts.json`. Returns their number.
pub fn write(planner: &mut Planner, deployment: &Deployment, root: &Path, out: &Path) -> Result<usize> {
    deployment.require_l1()?;
    let foundry: Foundry =
        toml::from_str(&read(root, "foundry.toml")?).map_err(|error| Error::invalid("--from", error))?;
    fs::create_dir_all(out).map_err(Error::file(out))?;
    let save =
        |name: &str, json: Value| fs::write(out.join(name), format!("{json:#}\n")).map_err(Error::file(out.join(name)));
    let mut index = Vec::new();
    for contract in deployment.all() {
        let Some(origin) = deployment.origin(planner, contract)?.filter(|origin| origin.earlier.is_none()) else {
            planner.note(format!("{} is skipped, because this release did not deploy it", contract.kind.name()));
            continue;
        };
        let name = &contract.kind.artifact().contract_name;
        let path = DIRECTORIES
            .iter()
            .map(|directory| format!("{directory}/{name}.sol"))
            .find(|path| root.join(path).is_file());
        let path = path.ok_or_else(|| {
            Error::invalid("--from", format!("{name}.sol is missing; name this release's `contracts`"))
        })?;
        let file = format!("{name}.json");
        save(&file, compiler_input(root, &foundry.profile.default, name, &path)?)?;
        index.push(json!({
            "name": contract.kind.name(), "chainId": contract.chain, "address": contract.address, "input": file,
            "contractIdentifier": format!("{path}:{name}"), "compilerVersion": COMPILER,
            "constructorArguments": alloy::hex::encode(origin.arguments),
        }));
    }
    save("contracts.json", json!(index))?;
    Ok(index.len())
}

fn compiler_input(root: &Path, profile: &Profile, name: &str, path: &str) -> Result<Value> {
    let mut sources = BTreeMap::new();
    let mut queue = vec![path.to_owned()];
    while let Some(file) = queue.pop() {
        if let std::collections::btree_map::Entry::Vacant(entry) = sources.entry(file.clone()) {
            let content = read(root, &file)?;
            let imports = content.split("\nimport ").skip(1).filter_map(|statement| statement.split('"').nth(1));
            queue.extend(imports.map(|import| resolve(&file, import, &profile.remappings)));
            entry.insert(json!({ "content": content }));
        }
    }
    let applies =
        |restriction: &&Restriction| restriction.paths.split(['/', '{', ',', '}', '.']).any(|word| word == name);
    let restrictions = || profile.compilation_restrictions.iter().filter(applies);
    let runs = restrictions().find_map(|restriction| restriction.optimizer_runs).unwrap_or(profile.optimizer_runs);
    Ok(json!({
        "language": "Solidity",
        "sources": sources,
        "settings": {
            "remappings": profile.remappings,
            "optimizer": { "enabled": true, "runs": runs },
            "viaIR": restrictions().any(|restriction| restriction.via_ir),
            "evmVersion": profile.evm_version,
            "metadata": { "bytecodeHash": "none", "appendCBOR": false },
            "outputSelection": { path: { name: ["abi", "metadata", "evm.bytecode", "evm.deployedBytecode"] } },
        },
    }))
}

/// The source unit name of an import, as solc computes it.
fn resolve(importer: &str, import: &str, remappings: &[String]) -> String {
    if !import.starts_with('.') {
        let mut remappings = remappings.iter().filter_map(|remapping| remapping.split_once('='));
        return remappings
            .find_map(|(from, to)| Some(format!("{to}{}", import.strip_prefix(from)?)))
            .unwrap_or_else(|| import.to_owned());
    }
    let mut parts: Vec<_> = importer.split('/').collect();
    parts.pop();
    for part in import.split('/').filter(|part| *part != ".") {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

fn read(root: &Path, file: &str) -> Result<String> {
    fs::read_to_string(root.join(file)).map_err(|error| {
        let path = root.join(file);
        Error::invalid(
            "--from",
            format!("{}: {error}; name the `contracts` directory of this release, after `npm ci`", path.display()),
        )
    })
}
