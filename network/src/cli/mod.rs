//! The commands.

mod args;
mod session;

use std::io::Write;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context, anyhow, ensure};
pub use args::Cli;
use args::{Command, Common, Delivery, Fund, Sending};
use clap::CommandFactory;
use ditto_config::address::parse_address;
use ditto_config::presets::Preset;
use ditto_network::spec_file::{self, Founding};
use ditto_network::units::date;
use ditto_network::{
    Deployment, Error, FirstNodes, Kind, Load, NewTarget, add_target, check, govern, operators, pending, preset_of,
    setup, sources, who_pays_whom,
};
use serde_json::json;

/// The JSON schema with which editors check a network file, and the name of its copy beside that file.
const SCHEMA: &str = include_str!("../../../docs/schemas/network.schema.json");
const SCHEMA_FILE: &str = "network.schema.json";

pub async fn run(Cli { command, mut common }: Cli) -> anyhow::Result<ExitCode> {
    read_contract_variable(&mut common, &command)?;
    match command {
        Command::Found(arguments) => found(&common, arguments).await?,
        Command::Init(arguments) => {
            let path = init(&common, arguments).await?;
            common.print(&json!({ "file": path }), &format!("Wrote {path}. Review it, then run `ditto-network plan`."));
        }
        Command::AddTarget { aggregator, bootstrap, preset, read_chain } => {
            let read_chains = read_chain.into_iter().collect();
            append_target(&common, NewTarget { preset, aggregator, bootstrap, read_chains }).await?;
        }
        Command::Plan(args::Preview { prerequisites, runs_per_day, monthly_cost }) => {
            let load =
                Load { runs_per_day, monthly_cost_wei: monthly_cost.unwrap_or(Load::default().monthly_cost_wei) };
            apply(&common, prerequisites, &Delivery { dry_run: true, ..Delivery::default() }, load).await?
        }
        Command::Apply(Sending { arguments: args::Apply { prerequisites, accept }, delivery }) => {
            apply(&common, prerequisites, &Delivery { accepted: accept, ..delivery }, Load::default()).await?
        }
        Command::Check => {
            let file = common.checked_file()?;
            let findings = common.inspect(move |planner, network| check::run(planner, network, file.as_ref())).await?;
            if !ditto_service::doctor::show(&findings, common.json) {
                return Ok(ExitCode::FAILURE);
            }
        }
        Command::Address { contract } => {
            let names = || Kind::ALL.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", ");
            let kind = Kind::ALL
                .iter()
                .find(|kind| kind.name().eq_ignore_ascii_case(&contract))
                .with_context(|| format!("name one of {}", names()))?;
            let address = match common.contract_addr {
                Some(center) => common.read(move |planner| Deployment::find(planner, center)?.address(*kind)).await?,
                None => common.spec()?.layout().address(*kind),
            };
            common.print(&json!({ "address": address }), &address.to_string());
        }
        Command::Operators => list_operators(&common).await?,
        Command::Power(Sending { arguments, delivery }) if common.contract_addr.is_none() => {
            let spec = common.spec()?;
            common.deliver(&delivery, move |planner, _| setup::power(planner, &spec, &arguments.powers)).await?;
        }
        Command::Power(Sending { arguments, delivery }) => {
            common
                .govern(&delivery, move |planner, network| govern::power(planner, network, &arguments.powers))
                .await?;
        }
        Command::Jail(command) => set_jailed(&common, command, true).await?,
        Command::Release(command) => set_jailed(&common, command, false).await?,
        Command::Admit(Sending { arguments, delivery }) => {
            common
                .govern(&delivery, move |planner, network| govern::admit(planner, network, arguments.controller))
                .await?;
        }
        Command::Schedule { rules, after } => {
            common.spec()?;
            let file = common.file().to_owned();
            let (slot, start) = common.read(move |planner| spec_file::schedule(planner, &file, &rules, after)).await?;
            let text =
                format!("Added a change for slot {slot}, at {}. `ditto-network apply` announces it.", date(start));
            common.print(&json!({ "slot": slot, "from": start }), &text);
        }
        Command::Pending(command) => handle_pending(&common, command).await?,
        Command::Handover(Sending { arguments: args::Handover { to, l1_to }, delivery }) => {
            common.govern(&delivery, move |planner, network| govern::handover(planner, network, to, l1_to)).await?;
        }
        Command::Fund(Fund::Rewards(command)) => fund(&common, Kind::Rewards, command).await?,
        Command::Fund(Fund::Bounties(command)) => fund(&common, Kind::Challenges, command).await?,
        Command::Fund(Fund::Stakers(Sending { arguments, delivery })) => {
            common
                .govern(&delivery, move |planner, network| govern::allow_staker_pay(planner, network, arguments.units))
                .await?;
        }
        Command::Call(Sending { arguments: args::Call { function, arguments }, delivery }) => {
            common
                .govern(&delivery, move |planner, network| govern::call(planner, network, &function, &arguments))
                .await?;
        }
        Command::Sources { out, from } => {
            let index = out.join("contracts.json");
            let count = common.inspect(move |planner, network| sources::write(planner, network, &from, &out)).await?;
            common.print(
                &json!({ "index": index.to_string_lossy() }),
                &format!("{} lists {count} contracts.", index.display()),
            );
        }
        Command::Keys(command) => ditto_keys::keystore::command::act(&command)?,
        Command::Completions { shell } => {
            // `generate` panics if its output fails.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "ditto-network", &mut script);
            print!("{}", String::from_utf8_lossy(&script));
        }
        Command::Man { directory } => clap_mangen::generate_to(Cli::command(), directory)?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn found(common: &Common, arguments: args::Found) -> anyhow::Result<()> {
    let nodes_password = arguments.nodes_password_file.clone().or_else(|| arguments.password_file.clone());
    let args::Found {
        key, password_file, name, bootstrap, nodes: directory, cost, gas_money, prerequisites, yes, ..
    } = arguments;
    let delivery = Delivery { key: Some(key), password_file, yes, ..Delivery::default() };
    let key = session::load_key(&delivery)?;
    let founder = key.as_ref().map_or_default(|key| key.address());
    let url = common.node_url()?;
    let nodes = Arc::new(FirstNodes::open(&directory, nodes_password.as_deref(), cost.cost())?);
    if !common.file().exists() {
        let preset = common.read(|planner| Ok(preset_of(planner))).await?;
        ensure!(
            preset.is_some(),
            "there is no preset for the node's chain; write {} with `network.aggregator = \"{}\"`, and repeat this",
            common.file().display(),
            nodes.submitter
        );
        let new = args::Init {
            preset,
            name: name.clone().unwrap_or("ditto".into()),
            founder,
            aggregator: nodes.submitter,
            bootstrap: bootstrap.iter().cloned().collect(),
            succeeds: None,
        };
        eprintln!(
            "Wrote {}. To change it before anything is sent, answer no and repeat this.",
            init(common, new).await?
        );
    }
    let spec = common.spec()?;
    let file = common.file().display();
    ensure!(spec.founder == founder, "{file} has the founder {}; give its `--key`, or another `--file`", spec.founder);
    let is_announced = |address| spec.p2p.bootstrap.iter().flatten().any(|announced| *announced == address);
    ensure!(
        name.is_none_or(|name| name == spec.network.name) && bootstrap.is_none_or(is_announced),
        "{file} has another `--name` or `--bootstrap`; edit it, or name another `--file`"
    );
    let build = {
        let nodes = nodes.clone();
        let spec = spec.clone();
        move |planner: &mut ditto_network::Planner, _| {
            nodes.plan(planner, &spec, &prerequisites.entry_point_artifact, gas_money)
        }
    };
    common.deliver_with(key, &delivery, build).await?;
    nodes.configure(&spec, url)?;
    let directory = directory.display();
    eprintln!(
        "The network's address, for `--contract-addr`: {}\nBack up the keys in {directory}, and their password. Next, run:\n  \
         ditto-aggregator run --config {directory}/aggregator.toml\n  \
         ditto-operator run --config {directory}/operator.toml --new-journal",
        spec.layout().address(Kind::Center)
    );
    Ok(())
}

/// Reads DITTO_CONTRACT_ADDR, for `check` or if there is no file. A variable that was exported for a node must not
/// redirect the transactions for a file's network.
fn read_contract_variable(common: &mut Common, command: &Command) -> anyhow::Result<()> {
    if let Ok(text) = std::env::var("DITTO_CONTRACT_ADDR")
        && common.contract_addr.is_none()
        && common.file.is_none()
        && (matches!(command, Command::Check) || !common.file().exists())
    {
        common.contract_addr = Some(parse_address(&text).map_err(|problem| anyhow!("DITTO_CONTRACT_ADDR: {problem}"))?);
    }
    Ok(())
}

/// Writes a new file, and returns its path.
async fn init(common: &Common, arguments: args::Init) -> anyhow::Result<String> {
    let args::Init { preset, name, founder, aggregator, bootstrap, succeeds } = arguments;
    let path = common.file().display();
    ensure!(!common.file().exists(), "{path} exists already; name another `--file`");
    let text = common.read(move |planner| {
        // A successor inherits its timing, and takes only values such as the vaults' terms from the preset.
        let preset = preset.or_else(|| preset_of(planner)).unwrap_or(Preset::ETHEREUM);
        let founding = Founding { preset, name, founder, aggregator, bootstrap };
        match succeeds {
            Some(center) => ditto_network::init_successor(planner, &founding, center),
            None => spec_file::init(planner, &founding),
        }
    });
    let text = text.await?;
    let written = std::fs::write(common.file().with_file_name(SCHEMA_FILE), SCHEMA)
        .and_then(|()| write!(std::fs::File::create_new(common.file())?, "#:schema ./{SCHEMA_FILE}\n{text}"));
    written.map_err(|error| anyhow!("cannot write {path}: {error}"))?;
    Ok(path.to_string())
}

async fn append_target(common: &Common, target: NewTarget) -> anyhow::Result<()> {
    let file = common.file().to_owned();
    let chain = common.read(move |planner| add_target(planner, &file, target)).await?;
    let text = format!("Added [targets.{chain}]. Review it, then run `ditto-network plan` with this node.");
    common.print(&json!({ "chain": chain }), &text);
    Ok(())
}

/// A dry run also estimates an operator's income under this load.
async fn apply(common: &Common, arguments: args::Prerequisites, delivery: &Delivery, load: Load) -> anyhow::Result<()> {
    let spec = common.spec()?;
    let center = spec.layout().address(Kind::Center);
    let is_preview = delivery.dry_run;
    let build = move |planner: &mut ditto_network::Planner, _| {
        setup::plan(planner, &spec, &arguments.entry_point_artifact)?;
        Ok(if is_preview { json!({ "income": who_pays_whom(planner, &spec, load)? }) } else { json!({}) })
    };
    common.deliver(delivery, build).await?;
    eprintln!("The network's address, for `--contract-addr`: {center}");
    Ok(())
}

async fn list_operators(common: &Common) -> anyhow::Result<()> {
    let operators = common.inspect(operators::list).await?;
    let mut text = format!("{:<42}  {:<42}  {:>10}  {:>10}  state\n", "controller", "signer", "power", "next power");
    for operators::Operator { controller, signer, power, next_power, state } in &operators {
        text += &format!("{controller}  {signer}  {power:>10}  {next_power:>10}  {state}\n");
    }
    // Not through `Value`, which cannot hold a power above 2^64.
    println!("{}", if common.json { serde_json::to_string_pretty(&operators)? } else { text }.trim_end());
    Ok(())
}

async fn set_jailed(common: &Common, command: Sending<args::Operator>, jailed: bool) -> anyhow::Result<()> {
    let controller = command.arguments.controller;
    common
        .govern(&command.delivery, move |planner, network| govern::set_jailed(planner, network, controller, jailed))
        .await
}

async fn fund(common: &Common, kind: Kind, command: Sending<args::Ether>) -> anyhow::Result<()> {
    let find = common.finder();
    let wei = command.arguments.wei;
    common
        .deliver(&command.delivery, move |planner, key| {
            find(planner).and_then(|network| govern::fund(planner, &network, kind, key, wei))
        })
        .await
}

async fn handle_pending(common: &Common, command: Sending<args::Pending>) -> anyhow::Result<()> {
    let args::Pending { names, apply, withdraw } = command.arguments;
    if apply || withdraw {
        let resolved = common.govern(&command.delivery, move |planner, network| {
            for change in select(pending::list(planner, network)?, &names)? {
                if apply && change.due {
                    change.apply(planner)?;
                } else if withdraw {
                    change.withdraw(planner, network)?;
                }
            }
            Ok(())
        });
        return resolved.await;
    }
    let changes = select(common.inspect(pending::list).await?, &names)?;
    let mut text = if changes.is_empty() { "Nothing is pending." } else { "" }.to_owned();
    for change in &changes {
        let state = if change.due { "due since" } else { "from" };
        let lapses = change.lapses.map_or_default(|time| format!("; lapses unless applied by {}", date(time)));
        text += &format!("{}: {}\n  {state} {}{lapses}\n", change.name, change.detail, date(change.from));
    }
    common.print(&json!(changes), &text);
    Ok(())
}

fn select(mut changes: Vec<pending::Pending>, names: &[String]) -> Result<Vec<pending::Pending>, Error> {
    if let Some(name) = names.iter().find(|name| changes.iter().all(|change| change.name != **name)) {
        return Err(Error::Invalid {
            key: name.clone(),
            problem: "it is not pending; `pending` lists the names".into(),
        });
    }
    changes.retain(|change| names.is_empty() || names.contains(&change.name));
    Ok(changes)
}
