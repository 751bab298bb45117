//! The npm package's command, `ditto-workflow`.
//!
//! `new`, `check` and `run` are the commands of `ditto-operator workflow`. The others find their network here, and
//! `workflows/sdk/command` finishes them with the package's actions.

use std::path::Path;
use std::sync::Arc;

use anyhow::{bail, ensure};
use clap::Parser;
use ditto_author_core::internal::chain::locate::NetworkFlags;
use ditto_author_core::internal::chain::network::Network;
use ditto_author_core::internal::chain::nodes;
use ditto_author_core::internal::commands::{check, run, scaffold};
use ditto_author_core::internal::model::manifest::Manifest;
use ditto_author_core::internal::model::project::Project;
use ditto_author_core::internal::package;
use ditto_author_core::internal::package::channel::Channel;
use ditto_author_core::internal::package::description::Description;
use ditto_author_core::internal::system;
use ditto_author_core::internal::trial::notes::Notes;
use ditto_author_core::internal::trial::{compile, expected, hazards};
use ditto_core::exposed;
use ditto_evaluator::internal::{Diagnostic, rendered};
use serde_json::{Value, json};

use crate::network;
use crate::options::{Action, Command, Publish};
use crate::remote::Remote;
use crate::runner::TestEngine;

/// Runs the command with this list of arguments, and returns the last line of the session.
pub(crate) async fn answer(request: String, channel: Arc<Channel>) -> String {
    ditto_chain::internal::connect_with(Box::new(move |urls| {
        Arc::new(Remote { channel: channel.clone(), urls: urls.to_vec() })
    }));
    let result = act(&request)
        .await
        .unwrap_or_else(|error| ended(1, &format!("error: {}\n", ditto_core::terminal::with_causes(&error))));
    json!({ "result": result }).to_string()
}

fn copy_package(project: &Path) -> std::io::Result<()> {
    system::host(&json!(["copyPackage", project.join("sdk")]))
}

fn ended(status: i32, message: &str) -> Value {
    json!({ "status": status, "message": exposed::without_keys(message) })
}

async fn act(request: &str) -> anyhow::Result<Value> {
    let arguments: Vec<String> = serde_json::from_str(request)?;
    arguments.iter().for_each(|argument| exposed::typed(argument));
    let command = match Command::try_parse_from(arguments) {
        Ok(command) => command,
        Err(error) => return Ok(ended(error.exit_code(), &error.to_string())),
    };
    let is_good = match command {
        Command::New(options) => scaffold::new(&options, copy_package).map(|()| true)?,
        Command::Check(options) => check::run::<TestEngine>(&options)?,
        Command::Run(options) => run::run::<TestEngine>(options, &Notes::default()).await?,
        Command::Publish(options) => return publish(options).await,
        Command::Action(Action::Network { save: Some(file), network }) => {
            network::save(&with_variables(network)?.open().await?, &file)?;
            true
        }
        Command::Action(action) => {
            let network = with_variables(action.network().clone())?.open().await?;
            return Ok(task(json!(action), &network, &Description::read(&network).await?));
        }
    };
    Ok(ended((!is_good).into(), ""))
}

/// The parser of flags cannot read variables in WebAssembly.
fn with_variables(mut flags: NetworkFlags) -> anyhow::Result<NetworkFlags> {
    let variable = |name: &str| system::variables().find(|(key, _)| key == name)?.1.into_string().ok();
    flags.node_url = flags.node_url.or_else(|| variable("DITTO_NODE_URL"));
    if flags.contract_addr.is_none() {
        flags.contract_addr = variable("DITTO_CONTRACT_ADDR").map(|text| text.parse()).transpose()?;
    }
    Ok(flags)
}

/// What is left for the package to do.
fn task(options: Value, network: &Network, description: &Description) -> Value {
    json!({ "options": options, "network": description, "urls": network::urls(network), "account": network.account })
}

async fn publish(options: Publish) -> anyhow::Result<Value> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    ensure!(project.manifest.follow.is_none(), "`follow`: only ditto-operator can publish a curator's workflow");
    ensure!(project.manifest.account.is_some(), "`account` is not set: `ditto-workflow account new` creates one");
    nodes::apply(&mut project.manifest, &options.rpc)?;
    nodes::contracts(&project.manifest)?;
    compile::build(&project)?;
    let found = hazards::of(&project).into_iter().map(|hazard| hazard.diagnostic(&project));
    let wrong: Vec<_> = found.filter(Diagnostic::is_error).collect();
    if !wrong.is_empty() {
        bail!("{}\n`ditto-workflow check` shows where", rendered(&wrong).join("\n"));
    }
    let node_url = nodes::url_for(&options.rpc, project.manifest.target_chain).map(String::from);
    let layers = Manifest::layers(&project.manifest_path, &options.overrides)?;
    let network = NetworkFlags { node_url, ..NetworkFlags::default() }.connect(layers, String::new()).await?;
    let description = Description::read(&network).await?;
    // The plan tries steps itself.
    let tried = match project.declared {
        Some(_) => Vec::new(),
        None => {
            expected::of::<TestEngine>(&project, &network.block, options.feeds.clone(), options.reset_state)
                .await
                .warnings
        }
    };
    let mut task = task(json!(options), &network, &description);
    task["tried"] = json!(tried);
    task["sessionKey"] = json!(project.manifest.session_key(project.manifest.account.unwrap_or_default()));
    let mut parameters = json!(options);
    parameters["manifest"] = hazards::written::file(&project.manifest_path);
    task["plan"] = package::publication(&network, &description, project, &parameters).await?;
    Ok(task)
}
