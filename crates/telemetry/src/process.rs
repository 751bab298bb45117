//! Operating system metrics of this process, by the names that common Prometheus dashboards use.

use std::time::{SystemTime, UNIX_EPOCH};

use metrics::{Unit, describe_gauge, gauge};
use procfs::ProcResult;
use procfs::process::{LimitValue, Process};

/// Semantically a counter, but exported as a gauge: the recorder's counters are integers, and an idle node needs
/// minutes for one CPU second.
pub(super) const CPU_SECONDS: &str = "process_cpu_seconds_total";

pub(super) fn describe() {
    describe_gauge!("process_resident_memory_bytes", Unit::Bytes, "Memory of the process that is in RAM.");
    describe_gauge!("process_open_fds", Unit::Count, "Open file descriptors.");
    describe_gauge!("process_max_fds", Unit::Count, "File descriptors that may be open.");
    describe_gauge!("process_threads", Unit::Count, "Threads.");
    describe_gauge!(CPU_SECONDS, Unit::Seconds, "CPU time used, user and system, since the start.");
    describe_gauge!(
        "ditto_clock_seconds",
        Unit::Seconds,
        "This machine's clock when it was scraped, in seconds since the Unix epoch. Compare it with Prometheus' own time to find drift."
    );
}

/// Unreadable values keep their last state: a metric is no reason to fail.
pub(super) fn measure() {
    if let Ok(now) = SystemTime::now().duration_since(UNIX_EPOCH) {
        gauge!("ditto_clock_seconds").set(now.as_secs_f64());
    }
    if let Err(error) = measure_usage() {
        tracing::debug!(%error, "cannot read this process's use of resources");
    }
}

#[allow(clippy::cast_precision_loss)] // none of these comes near 2^53
fn measure_usage() -> ProcResult<()> {
    let process = Process::myself()?;
    let stat = process.stat()?;
    gauge!("process_resident_memory_bytes").set((stat.rss * procfs::page_size()) as f64);
    gauge!("process_threads").set(stat.num_threads as f64);
    gauge!(CPU_SECONDS).set((stat.utime + stat.stime) as f64 / procfs::ticks_per_second() as f64);
    if let LimitValue::Value(most) = process.limits()?.max_open_files.soft_limit {
        gauge!("process_max_fds").set(most as f64);
    }
    gauge!("process_open_fds").set(process.fd_count()? as f64);
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {

    #[test_fork::test]
    fn resource_usage_is_updated_at_each_scrape() {
        let used = |name| crate::measured(name, &[]);
        let before = used("process_cpu_seconds_total");
        // Two clock ticks of a hundredth of a second, however long they take.
        while used("process_cpu_seconds_total") < before + 0.02 {
            std::hint::black_box((0..100_000u64).sum::<u64>());
        }
        assert!(used("ditto_clock_seconds") > 1.7e9);
        assert!((3.0..used("process_max_fds")).contains(&used("process_open_fds")));
        assert!(used("process_threads") >= 1.0 && used("process_resident_memory_bytes") > 1e5);
    }
}
