//! Reads the processes' `/metrics` and `/status`.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use futures::future::join_all;
use serde::Deserialize;
use serde_json::Value;

use crate::nodes::{Node, Nodes};

/// How often `/metrics` is read. Each time costs an operator more than a millisecond, which the report counts as its work.
const METRICS: Duration = Duration::from_secs(2);

/// A slot's counts according to one process, which omits fields that it does not know.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct SlotCounts {
    pub slot: u64,
    /// Whether the operator had no plan for it.
    pub(crate) missed: bool,
    /// Due occurrences, including those carried over.
    pub due: u64,
    /// Finished runs.
    pub simulated: u64,
    pub proposed: u64,
    /// Tasks approved.
    pub approved: u64,
    /// Tasks rejected.
    pub rejected: u64,
    /// Tasks without a decision in time.
    pub expired: u64,
    /// Tasks whose occurrence another operation executed.
    pub superseded: u64,
    /// Milliseconds from each batch's proposal to its certificate.
    pub quorum_ms: Vec<u64>,
}

/// The last data of one process.
#[derive(Clone, Debug, Default)]
pub struct Scraped {
    /// Its slots, collected over the run, because a process remembers only the last ones.
    pub slots: BTreeMap<u64, SlotCounts>,
    pub metrics: Metrics,
}

/// The last data of all processes, by name.
#[derive(Debug, Default)]
pub struct Scraper {
    http: reqwest::Client,
    heard: HashMap<String, Scraped>,
    /// When it last read `/metrics`.
    measured: Option<Instant>,
}

impl Scraper {
    /// Reads all processes at once, and their metrics from time to time. One that does not respond (perhaps killed) keeps
    /// its last data.
    pub async fn scrape(&mut self, nodes: &Nodes) {
        self.read(nodes, self.measured.is_none_or(|last| last.elapsed() >= METRICS)).await;
    }

    /// Reads everything now.
    pub async fn scrape_all(&mut self, nodes: &Nodes) {
        self.read(nodes, true).await;
    }

    async fn read(&mut self, nodes: &Nodes, with_metrics: bool) {
        if with_metrics {
            self.measured = Some(Instant::now());
        }
        let asked = join_all(nodes.all().map(|node| self.ask(node, with_metrics))).await;
        for (name, status, metrics) in asked {
            let heard = self.heard.entry(name).or_default();
            if let Some(slots) = status.as_ref().and_then(|status| status.get("slots")) {
                heard.slots.extend(read_slots(slots));
            }
            if let Some(text) = metrics {
                heard.metrics = Metrics::parse(&text);
            }
        }
    }

    async fn ask(&self, node: &Node, with_metrics: bool) -> (String, Option<Value>, Option<String>) {
        let get = async |path: &str| {
            let request = self.http.get(format!("{}{path}", node.http)).timeout(Duration::from_millis(500));
            request.send().await.ok()?.error_for_status().ok()?.text().await.ok()
        };
        let metrics = async { if with_metrics { get("/metrics").await } else { None } };
        let (status, metrics) = futures::future::join(get("/status"), metrics).await;
        (node.name.clone(), status.and_then(|text| serde_json::from_str(&text).ok()), metrics)
    }

    /// When it last read the metrics.
    #[must_use]
    pub fn measured(&self) -> Option<Instant> {
        self.measured
    }

    /// The last data of a process.
    #[must_use]
    pub fn of(&self, name: &str) -> Option<&Scraped> {
        self.heard.get(name)
    }
}

/// Operators return a list of slots, the aggregator an object by slot.
fn read_slots(slots: &Value) -> Vec<(u64, SlotCounts)> {
    let counts = |slots: &Value| SlotCounts::deserialize(slots).unwrap_or_default();
    match slots {
        Value::Array(list) => list.iter().map(counts).map(|counts| (counts.slot, counts)).collect(),
        Value::Object(table) => {
            table.iter().filter_map(|(slot, shown)| Some((slot.parse().ok()?, counts(shown)))).collect()
        }
        _ => Vec::new(),
    }
}

/// One sample.
#[derive(Clone, Debug, PartialEq)]
struct Sample {
    name: String,
    labels: HashMap<String, String>,
    value: f64,
}

/// Metrics in the text format of Prometheus.
#[derive(Clone, Debug, Default)]
pub struct Metrics(Vec<Sample>);

impl Metrics {
    /// Parses the text format; ignores other lines.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        Self(text.lines().filter(|line| !line.starts_with('#')).filter_map(sample).collect())
    }

    /// A counter's value, summed over all labels.
    #[must_use]
    pub fn total(&self, name: &str) -> u64 {
        // Counters are integers far below 2^53.
        self.0.iter().filter(|sample| sample.name == name).map(|sample| sample.value as u64).sum()
    }

    /// A counter's values by a label.
    #[must_use]
    pub fn by_label(&self, name: &str, label: &str) -> BTreeMap<String, u64> {
        // Counters are integers far below 2^53.
        self.sums(name, label).into_iter().map(|(value, sum)| (value, sum as u64)).collect()
    }

    /// Sums by a label, for values that need not be integers, such as seconds.
    #[must_use]
    pub fn sums(&self, name: &str, label: &str) -> BTreeMap<String, f64> {
        let mut sums = BTreeMap::new();
        for sample in self.0.iter().filter(|sample| sample.name == name) {
            if let Some(value) = sample.labels.get(label) {
                *sums.entry(value.clone()).or_default() += sample.value;
            }
        }
        sums
    }
}

fn sample(line: &str) -> Option<Sample> {
    let (series, value) = line.rsplit_once(' ')?;
    let value = value.parse().ok()?;
    let Some((name, labels)) = series.split_once('{') else {
        return Some(Sample { name: series.trim().to_owned(), labels: HashMap::new(), value });
    };
    let labels = labels.trim().strip_suffix('}')?;
    // Our label values contain no commas or quotes.
    let labels = labels
        .split(',')
        .filter_map(|label| label.split_once('='))
        .map(|(key, value)| (key.trim().to_owned(), value.trim().trim_matches('"').to_owned()))
        .collect();
    Some(Sample { name: name.to_owned(), labels, value })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"
# HELP ditto_tasks_total Tasks.
# TYPE ditto_tasks_total counter
ditto_tasks_total{state="executed",chain="1"} 3
ditto_tasks_total{state="expired"} 2
ditto_wait_seconds_sum{stage="a",node="1"} 0.25
ditto_wait_seconds_sum{stage="a",node="2"} 0.5
up 1
"#;

    #[test]
    fn slots_are_read_from_lists_and_tables() {
        let list = serde_json::json!([{ "slot": 7, "due": 3, "rank": null }]);
        let table = serde_json::json!({ "8": { "proposed": 2, "quorum_ms": [41] } });
        assert_eq!(read_slots(&list)[0].1.due, 3);
        let (slot, counts) = read_slots(&table).remove(0);
        assert_eq!((slot, counts.proposed, counts.quorum_ms), (8, 2, vec![41]));
    }

    #[test]
    fn counters_are_summed_by_label() {
        let metrics = Metrics::parse(TEXT);
        assert_eq!(metrics.by_label("ditto_tasks_total", "state")["executed"], 3);
        assert!(metrics.by_label("up", "state").is_empty());
        assert_eq!(metrics.by_label("ditto_tasks_total", "state")["expired"], 2);
        assert_eq!(metrics.sums("ditto_wait_seconds_sum", "stage"), BTreeMap::from([("a".to_owned(), 0.75)]));
    }
}
