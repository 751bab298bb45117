use std::process::ExitCode;

use clap::Parser;
use ditto_devnet::options::Options;
use ditto_devnet::{internal, limit, overload, run, workers};

// The devnet itself needs few threads: most of the machine is for its child processes.
#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    tracing_subscriber::fmt()
        .with_env_filter(
            tracing_subscriber::EnvFilter::try_from_default_env().unwrap_or_else(|_| "ditto_devnet=info,error".into()),
        )
        .with_writer(std::io::stderr)
        .init();
    let options = Options::parse();
    let outcome = if options.find_limit {
        limit::find(&options).await
    } else if let Some(scripts) = options.measure_workers {
        workers::measure::show(&options, scripts).await
    } else if let Some(changes) = options.reaction {
        internal::show_reaction(&options, changes.into()).await
    } else if options.overload {
        overload::show(&options).await
    } else {
        run::run(options).await
    };
    match outcome {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("ditto-devnet: {error:#}");
            ExitCode::from(2)
        }
    }
}
