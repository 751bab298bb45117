//! `ditto-operator top`: the command. [`ditto_core::top`] does the work.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use anyhow::bail;
use clap::Args;
use ditto_core::console::display_error;
use ditto_core::top::{self, TopError, TopOptions};

use ditto_core::terminal::with_causes;

/// The default address of an operator.
const DEFAULT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9_400);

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
    let (url, unread) = match flags.url.clone().map_or_else(|| listens().map(top::url_of), Ok) {
        Ok(url) => (url, None),
        Err(error) => (top::url_of(DEFAULT), Some(with_causes(&error))),
    };
    let options = TopOptions { url: url.as_str().into(), once: flags.once, every: Duration::from_millis(flags.every) };
    let shown = tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(top::run(&options));
    match (shown, unread) {
        (Err(TopError::Fetch(error)), Some(unread)) => {
            bail!("the configuration does not say where the operator listens: {unread}. At the usual address, {error}")
        }
        (shown, unread) => {
            shown?;
            if let Some(unread) = unread {
                eprintln!("That was the operator at the usual address: {}", display_error(&unread));
            }
            Ok(())
        }
    }
}
