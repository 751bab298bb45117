//! The released `--json` and `--end-grants` of `ditto-workflow`, whose plans and output are those of the package's actions.

use alloy::primitives::{Address, Bytes};
use anyhow::{Context, bail, ensure};
use clap::parser::ValueSource;
use clap::{ArgMatches, Command, FromArgMatches};
use ditto_evaluator::{Code, Diagnostic};
use ditto_tx::sender::Intent;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::chain::chosen::Chosen;
use crate::chain::locate::NetworkFlags;
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::nodes;
use crate::commands::account::transactions::Transactions;
use crate::commands::network_file::urls;
use crate::commands::sending::OwnerFlags;
use crate::model::amount::Amount;
use crate::model::manifest::Manifest;
use crate::model::project::Project;
use crate::package::description::Description;
use crate::package::{self};
use crate::send::options::PublishOptions;
use crate::system::{PROGRAM, host_task, println};
use crate::trial::listing::{View, entries};
use crate::trial::{ScriptRunner, compile, expected, hazards};

/// The flags that the actions honour in every command that has them.
const COMMON_FLAGS: &str =
    "json yes dry_run key password_file node_url contract_addr network account id end-grants operator";

pub(super) struct Action<'a> {
    /// The command's name.
    name: &'a str,
    flags: &'a ArgMatches,
}

#[derive(Deserialize)]
struct Plan {
    from: Address,
    transactions: Vec<Transaction>,
    permits: Vec<String>,
    warnings: Vec<String>,
}

#[derive(Deserialize)]
struct Transaction {
    to: Address,
    value: Amount,
    data: Bytes,
}

impl<'a> Action<'a> {
    /// `None` if the common command is meant.
    pub(super) fn requested(command: &'a Command, flags: &'a ArgMatches) -> anyhow::Result<Option<Self>> {
        let name = command.get_name();
        let own_flags = match name {
            "status" | "list" => "all check",
            "publish" => "path rpc overrides deposit min_deposit reset_state keep_state beside values",
            "pause" | "resume" | "cancel" | "revoke" => "until",
            // Only `account new` has `--json`.
            "new" => "salt",
            "top-up" => "repeated",
            "close" => "to token keep_grants",
            _ => return Ok(None),
        };
        let given = || {
            command
                .get_arguments()
                .filter(|flag| flags.value_source(flag.get_id().as_str()) == Some(ValueSource::CommandLine))
        };
        let Some(released) = given().map(|flag| flag.get_id()).find(|id| *id == "json" || *id == "end-grants") else {
            return Ok(None);
        };
        let accepted = Vec::from_iter(
            COMMON_FLAGS.split(' ').chain(own_flags.split(' ')).filter(|id| (name, *id) != ("publish", "network")),
        );
        if let Some(other) = given().find(|flag| !accepted.contains(&flag.get_id().as_str())) {
            let instead = if released == "json" { "--format json" } else { "account end-grants" };
            bail!("`--{}` cannot be used with `--{released}`: use `{instead}`", other.get_long().unwrap_or_default());
        }
        Ok(Some(Self { name, flags }))
    }

    pub(super) async fn run(&self) -> anyhow::Result<bool> {
        match self.name {
            "status" | "list" => self.status().await,
            "publish" => self.publish().await.map(|()| true),
            _ => self.change().await.map(|()| true),
        }
    }

    /// `None` also if the command has no such flag.
    fn value<T: Clone + Send + Sync + 'static>(&self, id: &str) -> Option<T> {
        self.flags.try_get_one(id).ok().flatten().cloned()
    }

    fn account(&self, network: &Network) -> anyhow::Result<Address> {
        self.value("account")
            .or(network.account)
            .context("no account given. Name the smart account with `--account ADDRESS`")
    }

    async fn id(&self, network: &Network) -> anyhow::Result<Option<u64>> {
        match self.value::<Chosen>("id") {
            Some(chosen) => chosen.id(network).await.map(Some),
            None => Ok(None),
        }
    }

    async fn status(&self) -> anyhow::Result<bool> {
        let flags = NetworkFlags::from_arg_matches(self.flags)?;
        let network = flags.open().await?;
        let account = self.account(&network)?;
        let id = self.id(&network).await?;
        let mut workflows = list(&network, account, id.is_some() || self.flags.get_flag("all")).await?;
        if let Some(id) = id {
            workflows.retain(|workflow| id_of(workflow) == Some(id));
            ensure!(
                !workflows.is_empty(),
                "account {account} has no workflow {id}: name another account with `--account ADDRESS`"
            );
        }
        // The actions run no scripts, so the verdict is that of `list`.
        let mut is_good = true;
        for entry in entries(&network, account, &Nearby::of(&flags), View::DryRun).await? {
            if let Some(workflow) = workflows.iter_mut().find(|workflow| id_of(workflow) == Some(entry.line.workflow)) {
                workflow["assessment"] = json!(entry.verdict);
                workflow["failing"] = json!(entry.line.failing);
                workflow["hindrances"] = json!(entry.line.hindrances);
                workflow["diagnostics"] = json!(entry.diagnostics);
                is_good &= !entry.fails_check();
            }
        }
        println!("{:#}", json!({ "workflows": workflows }));
        Ok(is_good)
    }

    async fn change(&self) -> anyhow::Result<()> {
        let flags = OwnerFlags::from_arg_matches(self.flags)?;
        let network = flags.network.open().await?;
        let mut sending = Transactions::new(&network, &flags).await?;
        let id = self.id(&network).await?;
        let end_grants = self.value::<bool>("end-grants");
        let (action, mut parameters) = match self.name {
            "pause" => ("preparePause", json!({ "id": id, "until": self.value::<u64>("until") })),
            "resume" => ("prepareResume", json!({ "id": id })),
            "cancel" => ("prepareCancel", json!({ "id": id, "endGrants": end_grants })),
            "revoke" => ("prepareRevoke", json!({ "account": self.account(&network)?, "endGrants": end_grants })),
            "top-up" => (
                "prepareDeposit",
                json!({ "account": self.account(&network)?, "amount": self.value::<Amount>("repeated") }),
            ),
            "new" => {
                let owner = sending.signer().context("the owner's key is needed: pass `--key FILE`")?;
                ("prepareAccount", json!({ "owner": owner, "salt": self.value::<u64>("salt") }))
            }
            _ => {
                let parameters = json!({
                    "account": self.account(&network)?,
                    "to": self.value::<Address>("to"),
                    "tokens": Vec::from_iter(self.flags.get_many::<Address>("token").unwrap_or_default()),
                    "endGrants": !self.flags.get_flag("keep_grants"),
                });
                ("prepareClose", parameters)
            }
        };
        let wallet = if flags.dry_run { None } else { sending.signer() };
        let mut plan = call(&network, action, &parameters, wallet).await?;
        let sent = send(&mut sending, &plan, &flags).await;
        if self.name == "close" && !sending.hashes.is_empty() {
            // A last run or a token may have changed the balances.
            parameters["tokens"] = concat_arrays(&parameters["tokens"], &plan["tokens"]);
            send(&mut sending, &call(&network, action, &parameters, None).await?, &flags).await?;
            let left = call(&network, action, &parameters, None).await?;
            if left["transactions"] != json!([]) {
                plan["warnings"] =
                    concat_arrays(&plan["warnings"], &json!(["The account is not empty yet: close it again."]));
            }
            plan["stuck"] = concat_arrays(&left["stuck"], &left["returned"]);
            plan["grants"] = left["grants"].clone();
            plan["allowances"] = left["allowances"].clone();
        } else {
            sent?;
        }
        report(plan, &sending, &flags);
        Ok(())
    }

    async fn publish(&self) -> anyhow::Result<()> {
        let options = PublishOptions::from_arg_matches(self.flags)?;
        let mut project = Project::open(&options.path, &options.settings())?;
        ensure!(project.manifest.follow.is_none(), "`follow`: use `--format json` or `account end-grants`");
        let account = project
            .manifest
            .account
            .with_context(|| format!("`account` is not set: `{PROGRAM} account new` creates one"))?;
        let session_key = project.manifest.session_key(account).to_string();
        nodes::apply(&mut project.manifest, &options.rpc)?;
        nodes::contracts(&project.manifest)?;
        compile::build(&project)?;
        if let Some(wrong) =
            hazards::find(&project).iter().map(|hazard| hazard.diagnostic(&project)).find(Diagnostic::is_error)
        {
            bail!("{wrong}\n`{PROGRAM} check` shows where");
        }
        let node_url = nodes::url_for(&options.rpc, project.manifest.target_chain).map(String::from);
        let layers = Manifest::layers(&project.manifest_path, &options.settings())?;
        let PublishOptions { key, signing, dry_run, yes, json, .. } = options;
        let flags = OwnerFlags {
            key,
            signing,
            dry_run,
            yes,
            json,
            network: NetworkFlags { node_url, ..NetworkFlags::default() },
        };
        let network = flags.network.connect(layers, String::new()).await?;
        let mut sending = Transactions::new(&network, &flags).await?;
        // The plan tries steps itself.
        let tried = match project.declared {
            Some(_) => Vec::new(),
            None => {
                expected::estimate::<ScriptRunner>(&project, &network.block, options.feeds, options.reset_state)
                    .await
                    .warnings
            }
        };
        let parameters = json!({
            "manifest": hazards::written::read_file(&project.manifest_path),
            "deposit": options.deposit.or(options.min_deposit),
            "resetState": options.reset_state,
            "keepState": options.keep_state,
            "endGrants": self.flags.get_flag("end-grants"),
        });
        let mut plan = package::publication(&network, project, &parameters, tried).await?;
        let mut diagnostics = plan["diagnostics"].as_array().into_iter().flatten();
        if let Some(twin) = diagnostics.find(|found| found["code"] == Code::Duplicate.name()) {
            let sends_unasked = (yes || json) && !dry_run && plan["transactions"] != json!([]);
            ensure!(
                options.beside || !sends_unasked,
                "nothing was sent: {}. To have both, add `--beside`",
                twin["message"]
            );
        }
        send(&mut sending, &plan, &flags).await?;
        if json && !dry_run {
            let listed = list(&network, account, false).await?;
            plan["id"] = json!(listed.iter().rfind(|workflow| workflow["sessionKey"] == session_key).and_then(id_of));
        }
        report(plan, &sending, &flags);
        Ok(())
    }
}

/// Calls an action that only reads: `workflows/sdk/command/host.js`.
async fn call(network: &Network, action: &str, parameters: &Value, wallet: Option<Address>) -> anyhow::Result<Value> {
    let mut parameters = parameters.as_object().cloned().unwrap_or_default();
    parameters.retain(|_, value| !value.is_null());
    parameters.insert("network".into(), json!(Description::read(network).await?));
    Ok(host_task(json!(["action", action, urls(network), wallet, parameters])).await?)
}

async fn list(network: &Network, account: Address, all: bool) -> anyhow::Result<Vec<Value>> {
    Ok(serde_json::from_value(call(network, "listWorkflows", &json!({ "account": account, "all": all }), None).await?)?)
}

fn id_of(workflow: &Value) -> Option<u64> {
    workflow["id"].as_str()?.parse().ok()
}

fn concat_arrays(first: &Value, second: &Value) -> Value {
    [first, second].into_iter().filter_map(Value::as_array).flatten().cloned().collect()
}

async fn send(sending: &mut Transactions<'_>, plan: &Value, flags: &OwnerFlags) -> anyhow::Result<()> {
    let Plan { from, transactions, permits, warnings } = Plan::deserialize(plan)?;
    if !flags.json {
        for sentence in permits.iter().chain(&warnings) {
            println!("{}", sentence.replace(char::is_control, " "));
        }
    }
    let intent = |Transaction { to, value, data }| Intent { what: format!("call {to}"), to, value: value.0, data };
    if flags.dry_run { Ok(()) } else { sending.send(from, &Vec::from_iter(transactions.into_iter().map(intent))).await }
}

fn report(mut plan: Value, sending: &Transactions<'_>, flags: &OwnerFlags) {
    plan["hashes"] = json!(sending.hashes);
    if flags.json {
        println!("{plan:#}");
    } else if sending.hashes.is_empty() {
        println!("nothing was sent");
    }
}
