//! Signs values for consecutive periods, and delivers them to operators.

use std::fs::File;
use std::io::{Seek, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use anyhow::{Context, anyhow};
use ditto_workflow::feeds::signed::{self, FeedValue, MAX_PERIOD_SECONDS};
use ditto_workflow::feeds::{Feed, Source, Value};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;

use crate::chain::feed_client::Operator;
use crate::model::due::now;
use crate::model::units::date;
use crate::system::{eprintln, println};

/// A period begins at least this many seconds after signing, so that all operators have the value by then.
pub(crate) const LEAD: u64 = 2;
/// Most periods that a value of `--value` waits for its turn. Operators accept as many at once.
const PERIODS_AHEAD: u64 = 15;
/// Operators keep values in memory only, so a running command delivers them again after this time.
const REPEAT: Duration = Duration::from_secs(10);
/// How long the other operators may take after one has answered.
const STRAGGLERS: Duration = Duration::from_millis(500);

/// Delivers one feed's values.
pub(crate) struct Courier {
    pub name: String,
    pub source: Source,
    pub chain_id: u64,
    pub operators: Vec<Operator>,
    /// The values whose periods have not ended.
    pub open: Mutex<Vec<Value>>,
}

impl Courier {
    pub(crate) fn feed(&self) -> Feed<'_> {
        Feed { name: &self.name, source: &self.source }
    }

    /// Succeeds if one operator accepts the value, because that one passes it on.
    pub(crate) async fn deliver(&self, value: &Value) -> anyhow::Result<()> {
        self.open.lock().push(value.clone());
        self.send(value).await?;
        println!("delivered a value of `{}` for {} until {}", self.name, date(value.from), date(value.until));
        Ok(())
    }

    async fn send(&self, value: &Value) -> anyhow::Result<()> {
        answers(self.operators.iter().map(|operator| operator.deliver(value)).collect()).await.map(drop)
    }

    /// Keeps delivering the open values.
    pub(crate) async fn repeat(&self) {
        loop {
            tokio::time::sleep(REPEAT).await;
            self.open.lock().retain(|value| value.until > now());
            let open = self.open.lock().clone();
            for value in open {
                self.send(&value).await.unwrap_or_else(warn);
            }
        }
    }

    /// The end of the last period that operators know. Fails if none of them accepts the feed.
    pub(crate) async fn covered_until(&self) -> anyhow::Result<u64> {
        let held = answers(self.operators.iter().map(Operator::held).collect()).await?;
        let last = held.into_iter().filter_map(|held| self.feed().verify(self.chain_id, &held.last?).ok());
        Ok(last.map(|value| value.until).max().unwrap_or_default())
    }
}

/// The successful answers, or the last error if there is none. A silent operator does not delay the values.
async fn answers<T>(mut requests: FuturesUnordered<impl Future<Output = anyhow::Result<T>>>) -> anyhow::Result<Vec<T>> {
    let mut answers = Vec::new();
    loop {
        let patience = if answers.is_empty() { Duration::MAX } else { STRAGGLERS };
        match tokio::time::timeout(patience, requests.next()).await {
            Ok(Some(Ok(answer))) => answers.push(answer),
            Ok(Some(Err(error))) if answers.is_empty() && requests.is_empty() => return Err(error),
            Ok(Some(Err(error))) => warn(error),
            Ok(None) | Err(_) => return Ok(answers),
        }
    }
}

pub(crate) fn warn(error: anyhow::Error) {
    eprintln!("warning: {error:#}");
}

/// Signs one feed's values.
pub(crate) struct Signer {
    pub key: PrivateKeySigner,
    /// Seconds for which a value applies.
    pub period: u64,
    /// The file with the end of the last signed period.
    pub record: PathBuf,
    /// Selects the value in a JSON message (RFC 6901).
    pub pointer: Option<String>,
}

impl Signer {
    /// The text to sign for a message. Numbers keep their digits.
    pub(crate) fn select(&self, message: &str) -> anyhow::Result<String> {
        let text = match &self.pointer {
            Some(pointer) => select(message, pointer)
                .with_context(|| format!("--pointer: the message is not JSON with a value at {pointer}"))?,
            None => message.trim().to_owned(),
        };
        anyhow::ensure!(!text.is_empty(), "the value is empty");
        signed::check_size(text.len()).map_err(|error| anyhow!("{error}; `--pointer` selects a part of JSON"))?;
        Ok(text)
    }

    /// The end of the last period that was signed here, or 0.
    pub(crate) fn recorded(&self) -> u64 {
        std::fs::read_to_string(&self.record).ok().and_then(|text| text.trim().parse().ok()).unwrap_or_default()
    }

    /// Signs a text for the next free period. Operators know the periods that another machine has signed, and the file knows
    /// those that operators have missed or lost.
    pub(crate) async fn sign_next(&self, courier: &Courier, text: String) -> anyhow::Result<Value> {
        let covered = courier.covered_until().await?;
        let recorded = self.recorded();
        if recorded > covered.max(now() + LEAD) && courier.open.lock().is_empty() {
            warn(anyhow!(
                "operators lack an earlier value that applies until {}. To sign that time again, remove {}; either value \
                 may then be used",
                date(recorded),
                self.record.display()
            ));
        }
        let from = reserve(&self.record, now() + LEAD, covered, self.period);
        let from = from.with_context(|| format!("cannot record the period in {}", self.record.display()))?;
        self.sign(courier, text, from..from + self.period)
    }

    pub(crate) fn sign(&self, courier: &Courier, text: String, period: Range<u64>) -> anyhow::Result<Value> {
        let value =
            FeedValue { feed: courier.name.clone(), validFrom: period.start, validUntil: period.end, value: text };
        let signature = self.key.sign_hash_sync(&value.digest(courier.chain_id))?;
        Ok(courier.feed().verify(courier.chain_id, &value.with_signature(&signature.as_bytes()))?)
    }
}

/// Records the next period before it is signed, and returns its start. Commands that run at once take turns.
fn reserve(record: &Path, earliest: u64, covered: u64, period: u64) -> anyhow::Result<u64> {
    let mut file = File::options().read(true).write(true).create(true).truncate(false).open(record)?;
    file.lock()?;
    let recorded = match ditto_host::text::read_from(&file)?.trim() {
        "" => 0,
        text => text.parse().ok().context("it is damaged: remove it")?,
    };
    let from = earliest.max(covered).max(recorded);
    anyhow::ensure!(
        from - earliest <= (PERIODS_AHEAD * period).min(MAX_PERIOD_SECONDS),
        "signed values already cover the time until {}: try again later, and use a shorter `--period`",
        date(from)
    );
    file.rewind()?;
    file.write_all(format!("{}\n", from + period).as_bytes())?;
    file.sync_all()?;
    Ok(from)
}

/// Unlike `serde_json::Value::pointer`, this does not round large or long numbers. `null` counts as missing.
pub(super) fn select(json: &str, pointer: &str) -> Option<String> {
    use serde_json::value::RawValue;
    let mut part: &RawValue = serde_json::from_str(json).ok()?;
    for key in pointer.trim_prefix('/').split('/') {
        part = match serde_json::from_str::<std::collections::HashMap<String, &RawValue>>(part.get()) {
            Ok(object) => *object.get(&key.replace("~1", "/").replace("~0", "~"))?,
            Err(_) => *serde_json::from_str::<Vec<&RawValue>>(part.get()).ok()?.get(key.parse::<usize>().ok()?)?,
        };
    }
    serde_json::from_str(part.get())
        .unwrap_or_else(|_| Some(plain(part.get()).unwrap_or_else(|| part.get().to_owned())))
}

/// A JSON number with an exponent, as the plain decimal that `parseUnits` and `BigInt` read.
fn plain(number: &str) -> Option<String> {
    let (sign, number) = number.strip_prefix('-').map_or(("", number), |rest| ("-", rest));
    if !number.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let (digits, exponent) = number.split_once(['e', 'E'])?;
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    // No double has a larger exponent.
    let exponent = exponent.parse::<isize>().ok().filter(|exponent| exponent.unsigned_abs() <= 324)?;
    let zeros = "0".repeat(exponent.unsigned_abs());
    let padded = format!("{zeros}{whole}{fraction}{zeros}");
    let (whole, fraction) = padded.split_at_checked((zeros.len() + whole.len()).checked_add_signed(exponent)?)?;
    let whole = whole.trim_start_matches('0');
    let fraction = fraction.trim_end_matches('0');
    Some(format!("{sign}{whole:0>1}{}{fraction}", if fraction.is_empty() { "" } else { "." }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_that_run_at_once_get_different_periods_up_to_a_limit() {
        let dir = tempfile::tempdir().unwrap();
        let next = |earliest, covered| reserve(&dir.path().join("record"), earliest, covered, 10).ok();
        let mut starts: Vec<u64> = std::thread::scope(|scope| {
            let commands: Vec<_> = (0..20).map(|_| scope.spawn(|| next(100, 0))).collect();
            commands.into_iter().filter_map(|command| command.join().unwrap()).collect()
        });
        starts.sort_unstable();
        assert_eq!(starts, (100..=250).step_by(10).collect::<Vec<_>>());
        assert_eq!([next(200, 0), next(200, 300), next(400, 0)], [Some(260), Some(300), Some(400)]);
    }

    #[test]
    fn a_pointer_keeps_digits_and_unquotes_text() {
        let json = r#" {"a": [{"n": 123456789012345678901234.50}], "b/c": "x\"y", "d": null} "#;
        assert_eq!(select(json, "/a/0/n").as_deref(), Some("123456789012345678901234.50"));
        assert_eq!(select(json, "b~1c").as_deref(), Some("x\"y"));
        assert_eq!(["/d", "/e", "/a/1"].map(|pointer| select(json, pointer)), [None, None, None]);
        let numbers = r#"[1.2e-05, -1.25E+1, 5e21, 0e3, 1e999, true, "1e3", {"e": 1}]"#;
        let texts: Vec<String> = (0..8).filter_map(|index| select(numbers, &index.to_string())).collect();
        assert_eq!(texts, ["0.000012", "-12.5", "5000000000000000000000", "0", "1e999", "true", "1e3", r#"{"e": 1}"#]);
    }
}
