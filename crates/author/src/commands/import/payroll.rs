//! `workflow import payroll FILE`: creates a workflow that pays the list in a CSV file on a schedule.

use std::path::PathBuf;

use alloy::primitives::Address;
use anyhow::Context;
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::counted;
use ditto_host::terminal::hanging;
use serde_json::json;

use crate::chain::nodes::{self, At};
use crate::commands::import::destination::{Destination, directory_in, keep_if_valid};
use crate::commands::import::endpoint::Endpoint;
use crate::commands::placeholders::quoted;
use crate::commands::scaffold::{self, Network};
use crate::lint::payments::Token;
use crate::model::payments::columns::Choices;
use crate::model::payments::list::List;
use crate::model::tokens::decimal;
use crate::system;

const TABLE: &str = include_str!("../template/payroll.toml");
/// The name of the file's copy.
const COPY: &str = "payroll.csv";
/// The width of a line's label.
const INDENT: usize = 11;

#[derive(Args)]
pub(crate) struct PayrollFlags {
    /// CSV file with a column of addresses, and one of amounts in whole tokens
    file: PathBuf,
    /// The ERC-20 token that is paid
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    token: Address,
    /// What one run pays in all, in whole tokens. Take it from your books: a file with another sum is refused
    #[arg(long, value_name = "AMOUNT")]
    total: String,
    /// When to pay, such as "0 9 L * *" for nine o'clock on a month's last day
    #[arg(long, value_name = "SCHEDULE")]
    cron: String,
    /// The schedule's time zone, such as Europe/Berlin. Default: UTC
    #[arg(long, value_name = "ZONE")]
    time_zone: Option<String>,
    /// The token's decimals. Default: read from the token
    #[arg(long, value_name = "N")]
    decimals: Option<u8>,
    /// The name of the workflow and its directory. Publishing replaces the workflow of the same name, so a second list
    /// needs its own. Default: payroll
    #[arg(long, value_name = "NAME", value_parser = plain_name)]
    name: Option<String>,
    /// The column that identifies people, so that a change of address does not pay them again. These ids become public
    #[arg(long, value_name = "COLUMN")]
    id_column: Option<String>,
    /// Pay only the rows that have this value in this column, such as Active=yes. Repeat it for further values or columns
    #[arg(long, value_name = "COLUMN=VALUE")]
    pay_if: Vec<String>,
    /// A column that seems to mark rows as paid or inactive, but does not decide who is paid. Can be repeated
    #[arg(long, value_name = "COLUMN")]
    ignore_column: Vec<String>,
    /// Let the chain limit only the total, and not who gets it. Needed above 735 recipients
    #[arg(long)]
    any_recipient: bool,
}

pub(super) async fn run(flags: &PayrollFlags, destination: &Destination) -> anyhow::Result<()> {
    let network = destination.network()?;
    let token = read_token(flags.token, &network, destination).await;
    let decimals = match &token {
        Ok(token) => token.decimals(flags.decimals)?,
        Err(error) => flags.decimals.with_context(|| {
            format!("cannot read the token's decimals (check the endpoint, or pass `--decimals`): {error:#}")
        })?,
    };
    let choices =
        Choices { id: flags.id_column.clone(), pay_if: flags.pay_if.clone(), ignored: flags.ignore_column.clone() };
    let list = List::read(&flags.file, flags.token, decimals, &choices)?;
    list.check_total(&flags.total).context("--total")?;
    let summary = list.summary();
    let directory = directory_in(&destination.out, flags.name.as_deref().unwrap_or("payroll"));
    let copy = directory.join(COPY);
    let public = if flags.id_column.is_some() { "ids, addresses" } else { "addresses" };
    let mut warnings = vec![
        format!("the workflow reads {}: change that copy, and publish again", copy.display()),
        format!("publishing makes the {public} and amounts public, but not the file's other columns"),
    ];
    warnings.extend_from_slice(&list.review.warnings);
    match token {
        Ok(token) => warnings.extend(token.check(&flags.file, &list.stated)?),
        Err(error) => warnings.push(format!("only `publish` can compare the file with the token: {error:#}")),
    }
    let zone = match &flags.time_zone {
        Some(zone) => format!("time_zone = {}", quoted(zone)),
        None => "# time_zone = \"Europe/Berlin\"       # default: UTC".to_owned(),
    };
    let values = [
        ("CRON", quoted(&flags.cron)),
        ("ZONE", zone),
        ("FILE", quoted(COPY)),
        ("TOKEN", flags.token.to_string()),
        ("DECIMALS", decimals.to_string()),
        ("TOTAL", quoted(&flags.total)),
        ("OPTIONS", optional_keys(choices, flags.any_recipient)),
    ];
    scaffold::make_manifest(&directory, &network, destination.account, TABLE, &values)?;
    // The copy must be writable even if the original is not.
    let content = system::read_limited(&flags.file, system::MAX_FILE_BYTES)
        .with_context(|| format!("cannot read {}", flags.file.display()))?;
    system::write(&copy, content).with_context(|| format!("cannot write {}", copy.display()))?;
    keep_if_valid(&directory)?;
    let fields = json!({
        "token": flags.token, "decimals": decimals, "recipients": summary.recipients, "total": summary.total.to_string(),
        "columns": list.columns, "rows": list.review.rows, "left_out_lines": list.review.left_out,
        "ignored_values": list.review.ignored,
    });
    destination.report(&directory, &overview(&list), fields, &warnings);
    Ok(())
}

/// The last lines of `[payments]`.
fn optional_keys(choices: Choices, any_recipient: bool) -> String {
    let mut lines = vec![match &choices.id {
        Some(column) => format!("id_column = {}", quoted(column)),
        None => "# id_column = \"id\"                  # identifies a person whose address changes".to_owned(),
    }];
    if !choices.pay_if.is_empty() {
        lines.push(format!("pay_if = {}", toml::Value::from(choices.pay_if)));
    }
    if !choices.ignored.is_empty() {
        lines.push(format!("ignore_columns = {}", toml::Value::from(choices.ignored)));
    }
    if any_recipient {
        lines.push("any_recipient = true                # the chain limits the total, but not who gets it".to_owned());
    }
    lines.join("\n")
}

/// What was read, for comparison with the sheet.
fn overview(list: &List) -> String {
    let summary = list.summary();
    let total = decimal(summary.total, summary.decimals);
    let rows = &list.review.rows;
    let width = rows.iter().map(|row| row.amount.len()).max().unwrap_or_default();
    let mut lines = vec![summary.to_string(), format!("  columns  {}", hanging(&list.columns.to_string(), INDENT))];
    for row in rows {
        let id = row.id.as_ref().map_or_default(|id| format!("  id {id:?}"));
        lines.push(format!("  line {:<3} {}  {:>width$}{id}", row.line, row.address, row.amount));
    }
    lines.push(format!("  total    {total} in {}", counted(rows.len(), "row")));
    if !list.review.left_out.is_empty() {
        let numbers = Vec::from_iter(list.review.left_out.iter().map(|line| format!("line {line}")));
        lines.push(format!("  left out {}", hanging(&numbers.join(", "), INDENT)));
    }
    for column in &list.review.ignored {
        lines.push(format!("  ignored  {}", hanging(&column.to_string(), INDENT)));
    }
    lines.join("\n")
}

async fn read_token(token: Address, network: &Network, destination: &Destination) -> anyhow::Result<Token> {
    let Endpoint(rpc) = Endpoint::new(network, &destination.rpc)?;
    let block = nodes::block(&rpc, At::Latest).await?;
    Ok(Token::read(&rpc, token, block.hash).await?)
}

fn plain_name(text: &str) -> Result<String, &'static str> {
    if text.trim().is_empty() || text.starts_with('.') || text.contains(['/', '\\']) {
        return Err("write a name such as contractors; `--out` takes a path");
    }
    Ok(text.to_owned())
}
