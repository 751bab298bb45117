//! Metrics of the sandbox. All workers update the same gauges, each by its own changes.

use metrics::{Counter, Gauge, Unit, counter, describe_counter, describe_gauge, gauge};

use super::{run::Origin, templates::Templates};
use crate::config::SandboxConfig;

const ZYGOTES: &str = "ditto_sandbox_zygotes";
const LOST: &str = "ditto_sandbox_zygotes_lost_total";
const CHILDREN: &str = "ditto_sandbox_children";
const CHILDREN_LIMIT: &str = "ditto_sandbox_children_limit";
const FORKS: &str = "ditto_sandbox_forks_total";
const SPARED: &str = "ditto_sandbox_forks_spared_total";
const TEMPLATES: &str = "ditto_sandbox_templates";
const TEMPLATES_BYTES: &str = "ditto_sandbox_templates_bytes";
const TEMPLATES_LIMIT: &str = "ditto_sandbox_templates_limit_bytes";
const GIVEN_UP: &str = "ditto_sandbox_templates_given_up_total";
const QUEUE_DEPTH: &str = "ditto_sandbox_queue_depth";
const QUEUE_CAPACITY: &str = "ditto_sandbox_queue_capacity";

pub fn describe_metrics() {
    describe_gauge!(ZYGOTES, Unit::Count, "Zygotes that can fork; one per worker (sandbox.workers).");
    describe_counter!(LOST, Unit::Count, "Zygotes that died, hung or did not start; each was replaced.");
    describe_gauge!(CHILDREN, Unit::Count, "Runs that have a process or wait for it.");
    describe_gauge!(CHILDREN_LIMIT, Unit::Count, "The limit of ditto_sandbox_children.");
    describe_counter!(
        FORKS,
        Unit::Count,
        "Forked runs, by origin: a template, which has compiled the code, or the zygote, whose child compiles it."
    );
    describe_counter!(
        SPARED,
        Unit::Count,
        "Runs without a fork, in a process with an earlier run of the same code that left no state behind."
    );
    describe_gauge!(
        TEMPLATES,
        Unit::Count,
        "Templates: processes that have compiled one workflow, or are compiling it."
    );
    describe_gauge!(TEMPLATES_BYTES, Unit::Bytes, "Private memory of the templates, measured after compilation.");
    describe_gauge!(TEMPLATES_LIMIT, Unit::Bytes, "Most memory for templates (sandbox.templates_bytes).");
    describe_counter!(GIVEN_UP, Unit::Count, "Failed templates; their workflows are compiled in every run.");
    describe_gauge!(QUEUE_DEPTH, Unit::Count, "Jobs that wait for a worker, at a worker's last check.");
    describe_gauge!(QUEUE_CAPACITY, Unit::Count, "Most jobs that can wait (sandbox.queue).");
}

/// One worker's metrics.
pub(crate) struct Meter {
    zygotes: Share,
    children: Share,
    templates: Share,
    templates_bytes: Share,
    queue_depth: Gauge,
    lost: Counter,
    given_up: Counter,
    from_zygote: Counter,
    from_template: Counter,
    spared: Counter,
}

impl Meter {
    pub(crate) fn new(config: &SandboxConfig) -> Meter {
        gauge!(CHILDREN_LIMIT).set(config.children_per_worker.saturating_mul(config.workers) as f64);
        gauge!(TEMPLATES_LIMIT).set(config.templates_bytes as f64);
        gauge!(QUEUE_CAPACITY).set(config.queue as f64);
        Meter {
            zygotes: Share::new(gauge!(ZYGOTES)),
            children: Share::new(gauge!(CHILDREN)),
            templates: Share::new(gauge!(TEMPLATES)),
            templates_bytes: Share::new(gauge!(TEMPLATES_BYTES)),
            queue_depth: gauge!(QUEUE_DEPTH),
            lost: zero(counter!(LOST)),
            given_up: zero(counter!(GIVEN_UP)),
            from_zygote: zero(counter!(FORKS, "origin" => "zygote")),
            from_template: zero(counter!(FORKS, "origin" => "template")),
            spared: zero(counter!(SPARED)),
        }
    }

    pub(crate) fn update_gauges(&mut self, ready: bool, children: usize, templates: &Templates, waiting: usize) {
        let (count, bytes) = templates.size();
        self.zygotes.set(u64::from(ready));
        self.children.set(children as u64);
        self.templates.set(count);
        self.templates_bytes.set(bytes);
        self.queue_depth.set(waiting as f64);
    }

    pub(crate) fn forked(&self, origin: Origin) {
        match origin {
            Origin::Zygote => self.from_zygote.increment(1),
            Origin::Template { .. } => self.from_template.increment(1),
        }
    }

    pub(crate) fn spared_fork(&self) {
        self.spared.increment(1);
    }

    pub(crate) fn lost_zygote(&self) {
        self.lost.increment(1);
    }

    pub(crate) fn lost_template(&self) {
        self.given_up.increment(1);
    }
}

/// One worker's contribution to a gauge, subtracted again when the worker ends.
struct Share {
    gauge: Gauge,
    value: u64,
}

impl Share {
    fn new(gauge: Gauge) -> Share {
        gauge.increment(0.0);
        Share { gauge, value: 0 }
    }

    fn set(&mut self, value: u64) {
        if value != self.value {
            self.gauge.increment(value as f64 - self.value as f64);
            self.value = value;
        }
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// The recorder exports a counter only after its first use.
fn zero(counter: Counter) -> Counter {
    counter.increment(0);
    counter
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_exported_beside_usage() {
        let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
        let config = SandboxConfig {
            workers: 3,
            children_per_worker: 5,
            queue: 7,
            templates_bytes: 11,
            ..SandboxConfig::default()
        };
        let _meter = metrics::with_local_recorder(&recorder, || Meter::new(&config));
        let shown = recorder.handle().render();
        for line in [
            "ditto_sandbox_children_limit 15",
            "ditto_sandbox_queue_capacity 7",
            "ditto_sandbox_templates_limit_bytes 11",
        ] {
            assert!(shown.lines().any(|shown| shown == line), "no {line:?} in\n{shown}");
        }
    }
}
