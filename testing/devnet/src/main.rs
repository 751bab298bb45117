use std::process::ExitCode;

use clap::{Parser, Subcommand};
use ditto_devnet::options::Options;
use ditto_devnet::{limit, overload, run, workers};

// The description and the version are those of `Options`.
#[derive(Parser)]
#[command(args_conflicts_with_subcommands = true, disable_help_subcommand = true)]
struct CommandLine {
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    scripted: ditto_devnet::NoNodesOptions,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Serve a proxy with faults in front of a node, and print its URLs as a line of JSON.
    Proxy(ditto_devnet::ProxyOptions),
}

// The devnet itself needs few threads: most of the machine is for its child processes.
#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    tracing_subscriber::fmt()
        .with_env_filter(
            tracing_subscriber::EnvFilter::try_from_default_env().unwrap_or_else(|_| "ditto_devnet=info,error".into()),
        )
        .with_writer(std::io::stderr)
        .init();
    let CommandLine { options, scripted, command } = CommandLine::parse();
    let outcome = if let Some(Command::Proxy(proxy)) = command {
        ditto_devnet::run_proxy(proxy).await.map(|()| true)
    } else if scripted.no_nodes {
        ditto_devnet::run_without_nodes(options, &scripted).await.map(|()| true)
    } else if options.find_limit {
        limit::find(&options).await
    } else if let Some(scripts) = options.measure_workers {
        workers::measure::show(&options, scripts).await
    } else if let Some(changes) = options.reaction {
        ditto_devnet::show_reaction(&options, changes.into()).await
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
