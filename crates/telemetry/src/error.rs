//! Errors at the start of telemetry.

use std::net::SocketAddr;

/// Why telemetry cannot start. Each error names its configuration key, if it has one.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// Cannot listen on the address.
    #[error(
        "`telemetry.listen`: cannot listen on {listen}: {cause}; is this node already running? Otherwise choose another address, or stop what uses it"
    )]
    Bind {
        listen: SocketAddr,
        /// The operating system's error.
        #[source]
        cause: std::io::Error,
    },
    /// The log filter is invalid.
    #[error("`telemetry.log.filter`: invalid filter {filter:?} ({cause}); write for example `info,ditto_p2p=debug`")]
    Filter {
        filter: String,
        /// The parser's error.
        #[source]
        cause: tracing_subscriber::filter::ParseError,
    },
    /// The running log refuses the new filter.
    #[error("`telemetry.log.filter`: cannot change the filter of the running log: {0}")]
    FilterChange(String),
    /// This process already has a log.
    #[error("this process already has a log")]
    LogInstalled,
    /// This process already has a metrics recorder.
    #[error("this process already has a metrics recorder")]
    RecorderInstalled,
    /// The recorder refuses its settings.
    #[error("the metrics recorder refuses its buckets: {0}")]
    Buckets(#[source] metrics_exporter_prometheus::BuildError),
}
