//! `workflow feed`: signs what an API or a webhook delivers, or fetches Pyth's prices, and hands the values to operators.
//!
//! If the API fails, nothing is signed for that period. A number that `--pointer` selects, such as `1.2e-05`, is signed
//! as a plain decimal. The last signed period is recorded in a file `.feed-…` beside the manifest. While the command
//! runs, it delivers its values again every ten seconds. A webhook's messages go through a [`queue`].

mod courier;
mod dispatch;
mod failure;
mod progress;
mod queue;
mod store;
mod webhook;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use alloy::signers::local::PrivateKeySigner;
use alloy::transports::http::reqwest::header::HeaderMap;
use anyhow::{Context, bail, ensure};
use clap::{ArgGroup, Args};
use ditto_config::address::parse_address;
use ditto_keys::keystore::{KeyKind, SecretSource};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_workflow::feeds::Source;
use ditto_workflow::feeds::pyth::Pyth;
use ditto_workflow::feeds::signed::MAX_PERIOD_SECONDS;

use self::courier::{Courier, LEAD, Signer, warn};
use self::dispatch::Dispatcher;
use self::progress::Recipients;
use self::store::Store;
use crate::chain::feed_client::{ErrorBody, Operator, TIMEOUT};
use crate::chain::feeds::{PERIOD, named, pyth_update, text_of};
use crate::chain::http::Endpoint;
use crate::chain::locate::NetworkFlags;
use crate::model::due::now;
use crate::model::project::Project;
use crate::model::publication::feed_triggers;

/// The variable that holds the key when no file is named.
const KEY_VARIABLE: &str = "FEED_PRIVATE_KEY";
/// Seconds that an API may take without causing a gap between two periods.
const FETCH: u64 = 3;
/// Seconds after its time at which a price is requested. In Pyth's examples, Hermes has the proof after two.
const HERMES_LAG: u64 = 3;
/// The pause after a failure doubles from the first to the longest.
const FIRST_RETRY_SECONDS: u64 = 1;
const LONGEST_RETRY_SECONDS: u64 = 16;

#[derive(Args)]
#[command(group(ArgGroup::new("from").required(true).args(["value", "url", "listen"])))]
pub(crate) struct FeedOptions {
    /// The feed's name in workflow.toml
    pub name: String,
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// An operator's server for authors. It passes values on to the other operators. Repeatable
    #[arg(long, env = "DITTO_OPERATOR_URL", value_name = "URL", required = true)]
    pub operator: Vec<String>,
    /// Deliver this one value, and exit
    #[arg(long, value_name = "TEXT|@FILE", allow_negative_numbers = true)]
    pub value: Option<String>,
    /// Keep fetching values from this API, once in each period. For Pyth: the base URL of Hermes
    #[arg(long, value_name = "URL|@FILE")]
    pub url: Option<String>,
    /// A header for --url, such as "Authorization: Bearer …". Other users cannot see a secret in a file. Repeatable
    #[arg(long, value_name = "NAME: VALUE|@FILE", conflicts_with_all = ["value", "listen"])]
    pub header: Vec<String>,
    /// Queue the messages that are posted to this address with the secret in FEED_WEBHOOK_TOKEN, until each has executed
    #[arg(long, value_name = "IP:PORT")]
    pub listen: Option<SocketAddr>,
    /// Where a JSON message has its id, by which a repeat is recognised. Default: a header such as Idempotency-Key, or /id
    #[arg(long, value_name = "POINTER", conflicts_with_all = ["value", "url"])]
    pub id_pointer: Option<String>,
    /// An account besides the manifest's, whose workflows must execute each message too. Repeatable
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["value", "url"], value_parser = parse_address)]
    pub account: Vec<Address>,
    /// Sign only this part of a JSON message, such as /data/0/price
    #[arg(long)]
    pub pointer: Option<String>,
    /// Seconds for which each value applies; the next one waits until then. Default: 60
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=MAX_PERIOD_SECONDS))]
    pub period: Option<u64>,
    /// File with the key of the feed's signer: a keystore or 64 hexadecimal digits, mode 600. Default: the variable
    /// FEED_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    /// File with the keystore's password
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    #[command(flatten)]
    pub network: NetworkFlags,
}

/// Delivers one value, or values until the process is stopped.
///
/// # Errors
/// When the options are wrong, or the one value is not delivered.
pub(crate) async fn run(options: &FeedOptions) -> anyhow::Result<()> {
    let project = Project::open(&options.path, &[])?;
    let feed = named(&project.manifest, &options.name)?;
    let courier = Arc::new(Courier {
        name: options.name.clone(),
        source: feed.source.clone(),
        chain_id: project.manifest.target_chain,
        operators: options.operator.iter().map(|url| Operator::new(url, feed)).collect::<Result<_, _>>()?,
        open: Default::default(),
    });
    let repeating = courier.clone();
    tokio::spawn(async move { repeating.repeat().await });
    let api = options.url.as_ref().map(|url| api(url, &options.header)).transpose()?;
    let given = text_of(options.value.as_deref().unwrap_or_default()).context("--value")?;
    match feed.source {
        Source::Signer(address) => {
            let signer = signer(options, &project, *address)?;
            if let Some(listen) = options.listen {
                let dispatcher = dispatcher(options, &project, courier, signer)?;
                return webhook::serve(listen, dispatcher, options.id_pointer.clone()).await;
            }
            let _store = Store::exclude_listeners(&signer.record)?;
            match api {
                Some(api) => poll(async || sign_answer(&api, &courier, &signer).await).await,
                None => {
                    let value = signer.sign_next(&courier, signer.select(&given)?).await?;
                    courier.deliver(&value).await.context("the value is signed, but no operator has confirmed it")
                }
            }
        }
        Source::Pyth(pyth) => {
            let FeedOptions { listen: None, pointer: None, period: None, key: None, .. } = options else {
                bail!(
                    "Pyth signs this feed, and `every_seconds` is its period: leave out --listen, --pointer, --period and --key"
                );
            };
            match api {
                Some(api) => poll(async || relay_price(&api, &courier, pyth).await).await,
                None => courier.deliver(&pyth_update(feed, courier.chain_id, &given).context("--value")?).await,
            }
        }
    }
}

fn signer(options: &FeedOptions, project: &Project, address: Address) -> anyhow::Result<Signer> {
    let source = match &options.key {
        Some(file) => SecretSource::file(file),
        None if std::env::var_os(KEY_VARIABLE).is_some() => SecretSource::env(KEY_VARIABLE),
        None => bail!("the key of {address} is needed: name its file with `--key FILE`, or put it into {KEY_VARIABLE}"),
    };
    let secret =
        SecretSource { password_file: options.password_file.clone(), ..source }.load_key("--key", KeyKind::Ecdsa)?;
    let key = PrivateKeySigner::from_bytes(&B256::from(*secret.expose())).ok().context("--key: not a secp256k1 key")?;
    let name = &options.name;
    let period = options.period.unwrap_or(PERIOD);
    ensure!(key.address() == address, "--key: it belongs to {}, but `feeds.{name}.signer` is {address}", key.address());
    let slot = project.manifest.network.map_or(0, |schedule| schedule.slot_seconds);
    ensure!(period >= slot, "--period: a value could fall between two slots: write at least {slot}");
    let record = project.dir.join(format!(".feed-{name}-{}-{address:x}", project.manifest.target_chain));
    Ok(Signer { key, period, record, pointer: options.pointer.clone() })
}

fn dispatcher(
    options: &FeedOptions,
    project: &Project,
    courier: Arc<Courier>,
    signer: Signer,
) -> anyhow::Result<Dispatcher> {
    let manifest = &project.manifest;
    let is_trigger = feed_triggers(manifest)?.contains(&options.name);
    let accounts = BTreeSet::from_iter(options.account.iter().copied().chain(manifest.account));
    ensure!(
        !accounts.is_empty() || !is_trigger,
        "--listen keeps each message until it has executed: name the workflow's account with `--account ADDRESS`"
    );
    let mut network = options.network.clone();
    if manifest.network.is_some() && manifest.contracts().is_some() {
        network.network.get_or_insert_with(|| project.manifest_path.clone());
    }
    ensure!(
        network.network.is_some() || network.contract_addr.is_some(),
        "--listen reads from the chain what has executed, and the manifest names no network: give `--network FILE`"
    );
    Ok(Dispatcher {
        store: Store::open(&signer.record)?.into(),
        courier,
        signer,
        network,
        operators: options.operator.clone(),
        recipients: Recipients { accounts, is_trigger },
        arrived: Default::default(),
    })
}

/// Repeats a step, which returns the Unix time of the next one.
async fn poll(step: impl AsyncFn() -> anyhow::Result<u64>) -> anyhow::Result<()> {
    let mut pause = FIRST_RETRY_SECONDS;
    loop {
        match step().await {
            Ok(next) => {
                let left = next.saturating_mul(1_000).saturating_sub(SystemClock.now_ms());
                tokio::time::sleep(Duration::from_millis(left)).await;
                pause = FIRST_RETRY_SECONDS;
            }
            Err(error) => {
                warn(error);
                tokio::time::sleep(Duration::from_secs(pause)).await;
                pause = LONGEST_RETRY_SECONDS.min(2 * pause);
            }
        }
    }
}

async fn sign_answer(api: &Endpoint, courier: &Courier, signer: &Signer) -> anyhow::Result<u64> {
    // After a restart, an answer would be old by the time of the next free period.
    let next = courier.covered_until().await?.max(signer.recorded()).saturating_sub(LEAD + FETCH);
    if next > now() {
        return Ok(next);
    }
    let value = signer.sign_next(courier, signer.select(&get(api).await?)?).await?;
    courier.deliver(&value).await.unwrap_or_else(warn);
    Ok(value.until - LEAD - FETCH)
}

async fn relay_price(hermes: &Endpoint, courier: &Courier, pyth: &Pyth) -> anyhow::Result<u64> {
    let time = (SystemClock.now_ms() / 1_000 - HERMES_LAG) / pyth.every_seconds * pyth.every_seconds;
    let mut price = hermes.below(&format!("v2/updates/price/{time}"));
    price.url.query_pairs_mut().append_pair("ids[]", &format!("{:x}", pyth.id));
    let value = pyth_update(courier.feed(), courier.chain_id, &get(&price).await?).context("--url")?;
    courier.deliver(&value).await.unwrap_or_else(warn);
    Ok(time + pyth.every_seconds + HERMES_LAG)
}

fn api(url: &str, headers: &[String]) -> anyhow::Result<Endpoint> {
    let texts = headers.iter().map(|header| text_of(header)).collect::<Result<Vec<_>, _>>().context("--header")?;
    let header = |line: &str| {
        let (name, value) = line.split_once(':')?;
        Some((name.trim().parse().ok()?, value.trim().parse().ok()?))
    };
    let headers: Option<HeaderMap> = texts.iter().flat_map(|text| text.lines()).map(header).collect();
    let mut headers = headers.context("--header: write NAME: VALUE")?;
    // Some APIs refuse requests without it.
    headers.entry("user-agent").or_insert("ditto-operator".parse()?);
    let mut api = Endpoint::new("--url", &text_of(url).context("--url")?, TIMEOUT)?;
    api.headers = headers;
    Ok(api)
}

async fn get(api: &Endpoint) -> anyhow::Result<String> {
    api.text(None, ErrorBody::Hide).await.context("--url")
}
