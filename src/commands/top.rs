//! `ditto-operator top`: the command. [`ditto_service::top`] does the work.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::bail;
use clap::Args;
use ditto_host::console::display_error;
use ditto_host::terminal::with_causes;
use ditto_service::top::{self, TopError, TopOptions};

/// The default address of an operator.
const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9_400);

#[derive(Args)]
pub struct TopFlags {
    /// Address of the operator. Default: the configuration's `telemetry.listen`
    #[arg(long)]
    pub url: Option<String>,
    /// Print one frame and end, for use in pipes
    #[arg(long)]
    pub once: bool,
    /// Milliseconds between two updates
    #[arg(long, value_name = "MS", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(100..))]
    pub every: u64,
}

/// Shows the status until `q`, or once. `listens` reads the configured address. If that fails, the default address is
/// tried, because the file may be readable only by the service's user.
///
/// # Errors
/// When nothing answers.
pub fn run(flags: &TopFlags, listens: impl FnOnce() -> anyhow::Result<SocketAddr>) -> anyhow::Result<()> {
    let configured = match &flags.url {
        Some(url) => Ok(url.clone()),
        None => listens().map(top::url_of),
    };
    let (url, config_error) = match configured {
        Ok(url) => (url, None),
        Err(error) => (top::url_of(DEFAULT_ADDRESS), Some(with_causes(&error))),
    };
    let options = TopOptions { url: url.as_str().into(), once: flags.once, every: Duration::from_millis(flags.every) };
    let result = tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(top::run(&options));
    match (result, config_error) {
        (Err(TopError::Fetch(error)), Some(config_error)) => {
            bail!(
                "the configuration does not say where the operator listens: {config_error}. At the usual address, {error}"
            )
        }
        (result, config_error) => {
            result?;
            if let Some(config_error) = config_error {
                eprintln!("That was the operator at the usual address: {}", display_error(&config_error));
            }
            Ok(())
        }
    }
}
