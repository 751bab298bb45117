//! The recorder for the `metrics` macros.

use std::time::{SystemTime, UNIX_EPOCH};

use metrics::{Unit, describe_gauge, gauge};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use parking_lot::Mutex;

use crate::{TelemetryError, kernel_clock, lossy, process};

/// Seconds: from half a millisecond (waiting in a queue) to ten seconds (a slot or more).
const SECONDS: [f64; 14] = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0];
/// Bytes: from a vote, over the largest gossiped proposal, to a run at its memory limit.
const BYTES: [f64; 12] = [
    256.0,
    1024.0,
    4096.0,
    16_384.0,
    65_536.0,
    262_144.0,
    1_048_576.0,
    4_194_304.0,
    8_388_608.0,
    16_777_216.0,
    33_554_432.0,
    67_108_864.0,
];
/// Gas: from a verification to the most gas of one transaction (EIP-7825).
const GAS: [f64; 10] = [5e3, 1e4, 1.5e4, 2e4, 4e4, 1e5, 5e5, 2e6, 8e6, 16_777_216.0];
/// All others count things, such as the size of a batch or group.
const COUNTS: [f64; 13] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1024.0, 2048.0, 4096.0];

/// The recorder of this process.
#[derive(Clone)]
pub struct Metrics(PrometheusHandle);

static INSTALLED: Mutex<Option<Metrics>> = Mutex::new(None);

/// For tests: the sum of those series of a metric that have all `labels` (name and value). For a histogram, add
/// `_count` or `_sum` to the name. Call it once before the measured code starts, because it installs the recorder.
///
/// All tests of a process would share that recorder, so the calling test needs `#[test_fork::test]`.
#[must_use]
pub fn measured(name: &str, labels: &[(&str, &str)]) -> f64 {
    // Only another recorder causes an error, and tests have none.
    let Ok(metrics) = Metrics::install("test", "0") else { return f64::NAN };
    let labels: Vec<_> = labels.iter().map(|(label, value)| format!("{label}=\"{value}\"")).collect();
    let rendered = metrics.render();
    let series = rendered.lines().filter_map(|line| line.strip_prefix(name)?.rsplit_once(' '));
    let ours = series.filter(|(rest, _)| {
        (rest.is_empty() || rest.starts_with('{')) && labels.iter().all(|label| rest.contains(label.as_str()))
    });
    ours.filter_map(|(_, value)| value.parse::<f64>().ok()).sum()
}

/// Help texts and units of the metrics that every binary has.
pub fn describe() {
    process::describe();
    kernel_clock::describe();
    crate::free_space::describe();
    lossy::describe();
    ditto_daemon::health::describe();
    describe_gauge!("ditto_build_info", Unit::Count, "Always 1; the labels say what is running.");
    describe_gauge!("ditto_network_info", "Always 1; the labels name the network and its target chain.");
    describe_gauge!(
        "process_start_time_seconds",
        Unit::Seconds,
        "When the process started its metrics, in seconds since the Unix epoch."
    );
}

impl Metrics {
    /// Installs the recorder, and registers the metrics of the process itself: build, start, memory, files,
    /// threads. A second call returns the same recorder.
    ///
    /// # Errors
    /// When other code installed a recorder.
    pub fn install(binary: &'static str, version: &'static str) -> Result<Self, TelemetryError> {
        let mut installed = INSTALLED.lock();
        let metrics = match &*installed {
            Some(metrics) => metrics.clone(),
            None => {
                let recorder = PrometheusBuilder::new()
                    .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &SECONDS)
                    .and_then(|builder| builder.set_buckets_for_metric(Matcher::Suffix("_bytes".to_owned()), &BYTES))
                    .and_then(|builder| builder.set_buckets_for_metric(Matcher::Suffix("_gas".to_owned()), &GAS))
                    .and_then(|builder| builder.set_buckets(&COUNTS))
                    .map_err(TelemetryError::Buckets)?
                    .build_recorder();
                let metrics = Self(recorder.handle());
                metrics::set_global_recorder(recorder).map_err(|_other| TelemetryError::RecorderInstalled)?;
                describe();
                let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
                gauge!("process_start_time_seconds").set(now.as_secs_f64());
                *installed = Some(metrics.clone());
                metrics
            }
        };
        gauge!("ditto_build_info", "binary" => binary, "version" => version).set(1.0);
        Ok(metrics)
    }

    /// Exports the network that this process serves. Alerts and dashboards join this one series, because a new label on all
    /// others would break programs that read them as text.
    pub fn set_network(&self, name: &str, target_chain: u64) {
        gauge!("ditto_network_info", "network" => name.to_owned(), "target_chain" => target_chain.to_string()).set(1.0);
    }

    /// All metrics, in Prometheus' format.
    #[must_use]
    pub fn render(&self) -> String {
        process::measure();
        kernel_clock::measure();
        crate::free_space::measure();
        let cpu = process::CPU_SECONDS;
        self.0.render().replacen(&format!("# TYPE {cpu} gauge"), &format!("# TYPE {cpu} counter"), 1)
    }

    /// Sorts the collected values of histograms into their buckets. Otherwise they use more and more memory until
    /// the metrics are scraped.
    pub(super) fn upkeep(&self) {
        self.0.run_upkeep();
    }
}
