//! Signed values from outside the chain: their declaration, their values in dry runs, and `workflow feed`.

use std::collections::BTreeMap;
use std::path::Path;

use alloy::primitives::Bytes;
use alloy::primitives::utils::parse_units;
use anyhow::{Context, bail};
use clap::Args;
use ditto_workflow::feeds::pyth::Price;
use ditto_workflow::feeds::{self, Content, Feed, Source, Value, signed};

use crate::model::manifest::Manifest;
use crate::model::publication::feed_triggers;

/// The decimals of an invented price, as in Pyth's prices of the large coins.
const DECIMALS: u8 = 8;
/// The default period of a signed value, in seconds. It leaves time for retries.
pub(crate) const PERIOD: u64 = 60;

/// Where a dry run gets its signed values.
#[derive(Args, Clone, Default)]
pub(crate) struct FeedFlags {
    /// A feed's value for the dry run: a text, a Pyth price such as 3000.5, or @FILE with a text or an answer of Pyth's
    /// Hermes. Repeatable
    #[arg(long = "feed", value_name = "NAME=VALUE", value_parser = ditto_config::parse_key_value)]
    pub values: Vec<(String, String)>,
    /// Take the other feeds' current values from this operator
    #[arg(long, env = "DITTO_OPERATOR_URL", value_name = "URL")]
    pub operator: Option<String>,
}

/// Takes the values of feeds from an operator.
pub(crate) trait FeedReader {
    /// The verified value that the operator at `url` has for its last slot.
    async fn current_value(url: &str, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Value>;
}

impl FeedFlags {
    /// The feeds' values for a run at this Unix time, as an entry of the sandbox job's additions; `None` without feeds.
    pub(crate) async fn for_script<F: FeedReader>(
        &self,
        manifest: &Manifest,
        time: u64,
    ) -> anyhow::Result<Option<(String, serde_json::Value)>> {
        feed_triggers(manifest)?;
        for (name, _) in &self.values {
            named(manifest, name).context("--feed")?;
        }
        let mut values = serde_json::Map::new();
        for (name, source) in &manifest.feeds {
            let feed = Feed { name, source };
            let chain_id = manifest.target_chain;
            let value = match (self.values.iter().rfind(|(given, _)| given == name), &self.operator) {
                (Some((_, text)), _) => given(feed, chain_id, text, time).with_context(|| format!("--feed {name}"))?,
                (None, Some(url)) => F::current_value(url, feed, chain_id).await?,
                (None, None) => bail!(
                    "feed `{name}` needs a value: `--operator URL` takes the current one, and `workflow run --feed {name}=VALUE` \
                     invents one"
                ),
            };
            values.insert(name.clone(), value.for_script());
        }
        Ok((!values.is_empty()).then(|| (feeds::JOB_KEY.to_owned(), values.into())))
    }

    /// Whether one of the manifest's feeds gets no value, without which its script cannot run.
    pub(crate) fn lacks_value(&self, manifest: &Manifest) -> bool {
        let is_given = |name: &String| self.values.iter().any(|(given, _)| given == name);
        self.operator.is_none() && !manifest.feeds.keys().all(is_given)
    }
}

/// The value of `--feed`. Only a Pyth update has signatures.
fn given(feed: Feed<'_>, chain_id: u64, argument: &str, time: u64) -> anyhow::Result<Value> {
    let text = text_of(argument)?;
    let content = match feed.source {
        Source::Signer(_) => {
            signed::check_size(text.len())?;
            Content::Text(text)
        }
        Source::Pyth(_) if argument.starts_with('@') => return pyth_update(feed, chain_id, &text),
        Source::Pyth(pyth) => {
            let is_number = text.parse::<f64>().is_ok();
            let units = if is_number { parse_units(&text, DECIMALS).ok() } else { None };
            let price = units.and_then(|units| units.to_string().parse().ok());
            let price = price.context("write a price such as 3000.5, or @FILE with an answer of Hermes")?;
            let expo = -i32::from(DECIMALS);
            Content::Price(Price { id: pyth.id, price, ema_price: price, expo, publish_time: time, ..Price::default() })
        }
    };
    Ok(Value { from: time, until: time.saturating_add(PERIOD), content, bytes: Bytes::new() })
}

/// A flag's text, or that of the file after `@`, without surrounding white space.
pub(crate) fn text_of(argument: &str) -> anyhow::Result<String> {
    let Some(path) = argument.strip_prefix('@').map(Path::new) else { return Ok(argument.trim().to_owned()) };
    let text = crate::system::read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(text.trim().to_owned())
}

/// Verifies an answer of Hermes, or an update in hexadecimal.
pub(crate) fn pyth_update(feed: Feed<'_>, chain_id: u64, text: &str) -> anyhow::Result<Value> {
    let answer: serde_json::Value = serde_json::from_str(text).unwrap_or_default();
    let bytes = alloy::hex::decode(answer["binary"]["data"][0].as_str().unwrap_or(text)).ok();
    let bytes = bytes.context("not a Pyth update: `binary.data` of Hermes, in hexadecimal, is expected")?;
    Ok(feed.verify(chain_id, &bytes)?)
}

pub(crate) fn named<'a>(manifest: &'a Manifest, name: &'a str) -> anyhow::Result<Feed<'a>> {
    let source = manifest.feeds.get(name).with_context(|| format!("the manifest has no table [feeds.{name}]"))?;
    Ok(Feed { name, source })
}

/// Whom a workflow trusts, in one line for each feed.
pub(crate) fn in_words(feeds: &BTreeMap<String, Source>) -> impl Iterator<Item = String> {
    feeds.iter().map(|(name, source)| describe(name, source))
}

pub(crate) fn describe(name: &str, source: &Source) -> String {
    match source {
        Source::Signer(signer) => format!("`{name}`, signed by {signer}"),
        Source::Pyth(pyth) => {
            format!("`{name}`, Pyth's price {}, signed by {} of {}", pyth.id, pyth.threshold, pyth.signers.len())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{GOOD, load};

    struct Offline;

    impl FeedReader for Offline {
        async fn current_value(url: &str, _: Feed<'_>, _: u64) -> anyhow::Result<Value> {
            bail!("{url} was asked")
        }
    }

    #[tokio::test]
    async fn the_guides_feeds_load_and_take_invented_values() {
        let page = include_str!("../../../../../docs/workflows/scripts.md");
        let blocks = page.split_once("## Data from outside the chain").unwrap().1.split("```");
        let tables: String = blocks.filter_map(|block| block.strip_prefix("toml")).collect();
        let manifest = load(&format!("{GOOD}{tables}")).unwrap();
        let values = async |price: &str| {
            let values = vec![("nav".into(), "12.5\r\n".into()), ("btc".into(), price.into())];
            FeedFlags { values, operator: None }
                .for_script::<Offline>(&manifest, 100)
                .await
                .map(|entry| entry.unwrap().1)
        };
        let good = values("95000.5").await.unwrap();
        assert_eq!(
            [&good["nav"]["value"], &good["btc"]["price"]],
            ["12.5", "9500050000000"].map(serde_json::Value::from).each_ref()
        );
        for wrong in ["", "95,000", "1e3", "0x10", "100000000000"] {
            assert!(
                format!("{:#}", values(wrong).await.unwrap_err()).starts_with("--feed btc: write a price"),
                "{wrong}"
            );
        }
    }
}
